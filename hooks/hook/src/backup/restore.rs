//! `backup restore`: decides whether a restore is new, interrupted or finished.

use std::sync::OnceLock;

use midships_backup_redis::restore::{KEEP_DATA, OverwritePolicy};
use midships_engine::journal::{TaskRecord, hash};
use midships_engine::step::Problem;
use midships_engine::task::TaskOptions;
use midships_engine::world::StoredJournal;
use midships_model::backup::location::StoreType;
use midships_model::{backup as values, redis_restore};
use serde_json::json;

use super::restore_request::{RestoreCheckpoint, RestoreRequest, directory, task_names};
use super::{arguments as flags, gate, live_copy, preview, receipt, running};
use crate::input::arguments::SecretMounts;
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::tasks::job::{ReleaseHandle, ReleaseSettings, note, succeeded};
use crate::tasks::subject::BackupOrRestoreServers;

const REPEAT: &str = "to restore it again, reinstall this release";
const AT_INSTALL: TaskOptions = TaskOptions {
    name: task_names::AT_INSTALL,
    yields: false,
    log: note,
};
pub(crate) const ON_DEMAND: TaskOptions = TaskOptions {
    name: task_names::ON_DEMAND,
    ..AT_INSTALL
};

fn checkpoint(journal: &StoredJournal, task: &TaskOptions) -> RestoreCheckpoint {
    TaskRecord::checkpoint(journal, task.name).unwrap_or_default()
}

/// Whether the release still waits for its restore at install time.
pub(crate) fn is_pending(
    settings: &ReleaseSettings,
    journal: &StoredJournal,
) -> Result<bool, Problem> {
    let is_restored = [AT_INSTALL, ON_DEMAND]
        .iter()
        .any(|task| checkpoint(journal, task).result.is_some());
    Ok(settings.section::<values::Restore>("restore")?.enabled && !is_restored)
}

/// Whether a `redis-restore` release or `backup restore` has begun to write and has not finished.
pub(crate) fn is_interrupted(journal: &StoredJournal) -> bool {
    checkpoint(journal, &ON_DEMAND).is_unfinished()
}

/// The backups that interrupted restores need in order to resume.
pub(crate) fn backups_in_use(journal: &StoredJournal) -> Vec<String> {
    let checkpoints = [AT_INSTALL, ON_DEMAND].map(|task| checkpoint(journal, &task));
    checkpoints
        .into_iter()
        .filter(|it| it.result.is_none())
        .filter_map(|it| it.backup)
        .collect()
}

pub(crate) fn run(arguments: &flags::RestoreArguments) -> Result<(), Failure> {
    let place = &arguments.selection.place;
    match place
        .desired
        .as_deref()
        .map(ReleaseSettings::read)
        .transpose()?
    {
        None => local(arguments),
        Some(settings) if settings.file.chart() == redis_restore::CHART => {
            on_demand(&settings, &place.access)
        }
        Some(settings) => at_install(&settings, &place.access),
    }
}

/// Restores into servers that belong to no release.
fn local(arguments: &flags::RestoreArguments) -> Result<(), Failure> {
    if preview::is_needed(arguments) {
        let (keys, quiet) = (
            OnceLock::new(),
            TaskOptions {
                log: |_| (),
                ..ON_DEMAND
            },
        );
        // Ignore a failed count: the restore itself reports a server that does not respond.
        let _ = quiet.run_detached(&|control| {
            let count = RestoreRequest::local(arguments)?.target_keys(control)?;
            keys.get_or_init(|| count);
            Ok(String::new())
        });
        preview::confirm(
            arguments,
            &arguments.addresses.servers.join(", "),
            keys.into_inner(),
        )?;
    }
    succeeded(ON_DEMAND.run_detached(&|control| {
        RestoreRequest::local(arguments)?.run(control, RestoreCheckpoint::default())
    }))
}

/// Restores once per installation, even if the values change later.
fn at_install(settings: &ReleaseSettings, access: &SecretMounts) -> Result<(), Failure> {
    const FINISHED: &str = "this release was already restored; nothing to do";
    let release = &settings.release;
    if !is_pending(settings, &release.journal()?)? {
        note(FINISHED);
        return conclude(settings, access);
    }
    let wanted: values::Restore = settings.section("restore")?;
    release.run(&AT_INSTALL, &|control| {
        if !is_pending(settings, control.journal())? {
            return Ok(FINISHED.to_owned());
        }
        let fresh = RestoreCheckpoint {
            request: digest(release, &wanted),
            location: location(&wanted.source),
            ..RestoreCheckpoint::default()
        };
        if receipt::is_valid(
            control,
            settings,
            &running::servers(release, access)?,
            &fresh.request,
        )? {
            let result = "the kept volumes were already restored; nothing to do".to_owned();
            control.save(&RestoreCheckpoint {
                result: Some(result.clone()),
                ..fresh
            })?;
            return Ok(result);
        }
        let result = RestoreRequest::of_release(release, &wanted, OverwritePolicy::Never, access)
            .and_then(|mut request| {
                request.revokes = Some(release);
                request.run(control, fresh)
            });
        result.map_err(|mut problem| {
            if problem.remedy == KEEP_DATA {
                "its data may be newer than the source, so restore into a release of another name"
                    .clone_into(&mut problem.remedy);
            }
            problem.remedy += "; to continue without the restore, set restore.enabled=false";
            problem
        })
    })?;
    conclude(settings, access)
}

/// After a finished restore into a release with `restore.enabled`, records that the volumes hold
/// the restored data, and lets clients connect. Later Jobs repeat this, because a Job can be killed
/// just before it.
pub(crate) fn conclude(settings: &ReleaseSettings, access: &SecretMounts) -> Result<(), Failure> {
    let (release, wanted) = (
        &settings.release,
        settings.section::<values::Restore>("restore")?,
    );
    if !wanted.enabled {
        return Ok(());
    }
    if let Err(problem) = receipt::write(release, &digest(release, &wanted)) {
        note(&format!(
            "WARNING: set restore.enabled=false before a reinstall, because the restore was not recorded: {}",
            format_problem(&problem)
        ));
    }
    if !settings.is_redis() {
        return Ok(());
    }
    succeeded(AT_INSTALL.run_detached(&|control| {
        gate::open(control, release, access).map(|()| "clients have access".to_owned())
    }))
}

/// Runs the restore that a release of the `redis-restore` chart requests, once for each request.
fn on_demand(settings: &ReleaseSettings, access: &SecretMounts) -> Result<(), Failure> {
    let (own, values) = (
        &settings.release,
        settings.file.typed::<redis_restore::Values>()?.values,
    );
    let target = ReleaseHandle {
        full_name: values.target,
        ..own.clone()
    };
    let live = Some(&values.live_source).filter(|it| it.enabled);
    let stored = values::Restore {
        source: values.source,
        release: values.release,
        backup: values.backup,
        files: values.files,
        allow_missing_slots: Some(values.allow_missing_slots),
        identity_secret_name: values.identity_secret_name,
        ..values::Restore::default()
    };
    // For a copy of running servers, the chart mounts scratch space where a backup PVC would be.
    // The source's address takes the place of the backup ID, and so identifies the request.
    let wanted = live.map_or(stored, |live| values::Restore {
        source: values::Location {
            kind: StoreType::Pvc,
            ..values::Location::default()
        },
        backup: live_copy::address(live),
        ..values::Restore::default()
    });
    let overwrite = match values.overwrite {
        redis_restore::OverwritePolicy::Never => OverwritePolicy::Never,
        redis_restore::OverwritePolicy::MatchingKeys => OverwritePolicy::MatchingKeys,
        redis_restore::OverwritePolicy::Everything => OverwritePolicy::Everything,
    };
    let fresh = RestoreCheckpoint {
        owner: own.installation()?,
        request: digest(&target, &wanted),
        location: location(&wanted.source),
        ..RestoreCheckpoint::default()
    };
    // The target's journal remembers only its last restore, so this `redis-restore` release also
    // keeps a history of the restores that it has run.
    let finished = own.finished()?;
    if finished.contains(&fresh.request) {
        let last = checkpoint(&target.journal()?, &ON_DEMAND);
        let is_replaced = last.owner == fresh.owner && last.request != fresh.request;
        if is_replaced || finished.last() != Some(&fresh.request) {
            // Under GitOps, reverting a commit brings back an earlier request. That must not
            // overwrite the target again.
            let why = "this release restored it earlier, and then another one";
            return Err(Problem::new("backup", why, REPEAT).into());
        }
        if last.owner == fresh.owner && last.location != fresh.location {
            // A new source location may only mean that the same backups were moved, so do not
            // overwrite the target again.
            let why = format!("this release already restored from {}", last.location);
            let remedy = "uninstall this release; install it again to restore from the new source";
            return Err(Problem::new("source", why, remedy).into());
        }
        note(&format!("this backup was already restored; {REPEAT}"));
        return Ok(());
    }
    if let BackupOrRestoreServers::Metadata(_) = running::servers(&target, access)? {
        return Err(Problem::new("target", "not a Redis release", "name a Redis release").into());
    }
    let began = Clock::start().now();
    target.run(&ON_DEMAND, &|control| {
        let mut request = RestoreRequest::of_release(&target, &wanted, overwrite, access)?;
        request.live = live;
        request.skip_memory_check = values.skip_memory_check;
        request.backup_first = values.backup_first.then_some(&target);
        request.run(control, fresh.clone())
    })?;
    if let Some(applied) = target.applied()? {
        conclude(&applied, access)?;
    }
    Ok(own.add_finished(ON_DEMAND.name, &fresh.request, began)?)
}

fn digest(target: &ReleaseHandle, wanted: &values::Restore) -> String {
    hash(
        &json!([
            target.full_name,
            directory(target, wanted),
            wanted.backup,
            wanted.files
        ])
        .to_string(),
    )
}

fn location(source: &values::Location) -> String {
    match source.kind {
        StoreType::Pvc => format!("PVC {}/{}", source.claim_name, source.prefix),
        StoreType::S3 => format!("s3://{}/{}", source.s3.bucket, source.prefix),
    }
}
