//! `backup restore`: decides whether a restore is new, interrupted or finished, and runs it.

use midships_backup::catalog::Catalog;
use midships_backup::codec::Identities;
use midships_backup::metadata;
use midships_backup::source::Source;
use midships_backup::store::Store;
use midships_backup_redis::restore::{Overwrite, Position, Restore, Restored};
use midships_engine::journal::{Record, hash};
use midships_engine::step::Problem;
use midships_engine::task::{Control, Task};
use midships_engine::world::Stored;
use midships_model::backup::location::StoreType;
use midships_model::{backup as values, redis_restore};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::job::{LOCAL_PATIENCE, Release, Settings, note, succeeded};
use super::storage;
use crate::arguments::{Access, backup as flags};
use crate::backup_subject::Subject;
use crate::clock::Clock;
use crate::failure::Failure;

const REPEAT: &str = "to restore it again, reinstall this release";
const AT_INSTALL: Task = Task {
    name: "restore_at_install",
    yields: false,
    log: note,
};
const ON_DEMAND: Task = Task {
    name: "restore_backup",
    ..AT_INSTALL
};

/// The state of a restore in the target's journal.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
struct Checkpoint {
    /// The installation of the `redis-restore` release.
    owner: String,
    /// A digest of what was requested. Credentials and endpoints are left out, so that changing them restores nothing again.
    request: String,
    /// The bucket or PVC, and the prefix.
    location: String,
    /// The ID that `latest` resolved to.
    backup: Option<String>,
    position: Option<Position>,
    /// The summary, once finished.
    result: Option<String>,
}

fn checkpoint(journal: &Stored, task: &Task) -> Checkpoint {
    Record::checkpoint(journal, task.name).unwrap_or_default()
}

/// Whether the release still waits for its restore at install time.
pub fn is_pending(settings: &Settings, journal: &Stored) -> Result<bool, Problem> {
    let is_restored = [AT_INSTALL, ON_DEMAND]
        .iter()
        .any(|task| checkpoint(journal, task).result.is_some());
    Ok(settings.section::<values::Restore>("restore")?.enabled && !is_restored)
}

/// Whether a `redis-restore` release has begun to write and has not finished.
pub fn is_interrupted(journal: &Stored) -> bool {
    let state = checkpoint(journal, &ON_DEMAND);
    state.position.is_some() && state.result.is_none()
}

/// The backups that interrupted restores need in order to resume.
pub fn backups_in_use(journal: &Stored) -> Vec<String> {
    let checkpoints = [AT_INSTALL, ON_DEMAND].map(|task| checkpoint(journal, &task));
    checkpoints
        .into_iter()
        .filter(|it| it.result.is_none())
        .filter_map(|it| it.backup)
        .collect()
}

pub fn run(arguments: &flags::Restore) -> Result<(), Failure> {
    let place = &arguments.selection.place;
    match place.desired.as_deref().map(Settings::read).transpose()? {
        None => succeeded(ON_DEMAND.run_detached(&|control| {
            Request::local(arguments)?.run(control, Checkpoint::default())
        })),
        Some(settings) if settings.file.chart() == redis_restore::CHART => {
            on_demand(&settings, &place.access)
        }
        Some(settings) => at_install(&settings, &place.access),
    }
}

/// Runs once per installation, whatever the values become later.
fn at_install(settings: &Settings, access: &Access) -> Result<(), Failure> {
    const FINISHED: &str = "this release was already restored; nothing to do";
    let release = &settings.release;
    if !is_pending(settings, &release.journal()?)? {
        note(FINISHED);
        return Ok(());
    }
    let wanted: values::Restore = settings.section("restore")?;
    release.run(&AT_INSTALL, &|control| {
        if !is_pending(settings, control.journal())? {
            return Ok(FINISHED.to_owned());
        }
        let fresh = Checkpoint {
            request: digest(release, &wanted),
            location: location(&wanted.source),
            ..Checkpoint::default()
        };
        let result = Request::of_release(release, &wanted, Overwrite::Never, access)
            .and_then(|it| it.run(control, fresh));
        result.map_err(|mut problem| {
            problem.remedy += "; to continue without the restore, set restore.enabled=false";
            problem
        })
    })
}

/// Runs once per request of a `redis-restore` release.
fn on_demand(settings: &Settings, access: &Access) -> Result<(), Failure> {
    let (own, values) = (
        &settings.release,
        settings.file.typed::<redis_restore::Values>()?.values,
    );
    let target = Release {
        full_name: values.target,
        ..own.clone()
    };
    let wanted = values::Restore {
        source: values.source,
        release: values.release,
        backup: values.backup,
        files: values.files,
        identity_secret_name: values.identity_secret_name,
        ..values::Restore::default()
    };
    let overwrite = match values.overwrite {
        redis_restore::Overwrite::Never => Overwrite::Never,
        redis_restore::Overwrite::MatchingKeys => Overwrite::MatchingKeys,
        redis_restore::Overwrite::Everything => Overwrite::Everything,
    };
    let fresh = Checkpoint {
        owner: own.installation()?,
        request: digest(&target, &wanted),
        location: location(&wanted.source),
        ..Checkpoint::default()
    };
    // The target remembers only its last restore, so this release also records its own.
    let finished = own.finished()?;
    if finished.contains(&fresh.request) {
        let last = checkpoint(&target.journal()?, &ON_DEMAND);
        let is_replaced = last.owner == fresh.owner && last.request != fresh.request;
        if is_replaced || finished.last() != Some(&fresh.request) {
            // Reverting a commit must not overwrite the target again.
            let why = "this release restored it earlier, and then another one";
            return Err(Problem::new("backup", why, REPEAT).into());
        }
        if last.owner == fresh.owner && last.location != fresh.location {
            // The storage may only have moved, which must not overwrite the target either.
            let why = format!("this release already restored from {}", last.location);
            let remedy = "uninstall this release; install it again to restore from the new source";
            return Err(Problem::new("source", why, remedy).into());
        }
        note(&format!("this backup was already restored; {REPEAT}"));
        return Ok(());
    }
    if let Subject::Metadata(_) = target.subject(access)? {
        return Err(Problem::new("target", "not a Redis release", "name a Redis release").into());
    }
    let began = Clock::start().now();
    target.run(&ON_DEMAND, &|control| {
        Request::of_release(&target, &wanted, overwrite, access)?.run(control, fresh.clone())
    })?;
    Ok(own.add_finished(ON_DEMAND.name, &fresh.request, began)?)
}

fn digest(target: &Release, wanted: &values::Restore) -> String {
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

/// The directory of the source, relative to the prefix.
fn directory(target: &Release, wanted: &values::Restore) -> String {
    match wanted.release.as_str() {
        _ if !wanted.files.is_empty() => String::new(),
        "" => target.directory(),
        release => release.to_owned(),
    }
}

struct Request<'a> {
    subject: Subject,
    store: Store,
    backup: &'a str,
    files: &'a [String],
    identities: Identities,
    overwrite: Overwrite,
}

impl<'a> Request<'a> {
    fn local(arguments: &'a flags::Restore) -> Result<Self, Problem> {
        let flags::Selection {
            place,
            backup,
            identity,
        } = &arguments.selection;
        Ok(Self {
            subject: Subject::redis(
                arguments.addresses.servers.clone(),
                &place.access,
                LOCAL_PATIENCE,
            )?,
            store: storage::local(place)?,
            backup,
            files: &arguments.file,
            identities: storage::local_identities(identity.as_deref())?,
            overwrite: match arguments.overwrite {
                flags::Overwrite::Never => Overwrite::Never,
                flags::Overwrite::MatchingKeys => Overwrite::MatchingKeys,
                flags::Overwrite::Everything => Overwrite::Everything,
            },
        })
    }

    fn of_release(
        target: &Release,
        wanted: &'a values::Restore,
        overwrite: Overwrite,
        access: &Access,
    ) -> Result<Self, Problem> {
        Ok(Self {
            subject: target.subject(access)?,
            store: storage::mounted(&wanted.source)?.child(&directory(target, wanted)),
            backup: &wanted.backup,
            files: &wanted.files,
            identities: storage::mounted_identities(&wanted.identity_secret_name)?,
            overwrite,
        })
    }

    /// Continues the saved checkpoint if it belongs to the same request as `fresh`.
    fn run(self, control: &Control, fresh: Checkpoint) -> Result<String, Problem> {
        let saved = control
            .checkpoint::<Checkpoint>()
            .filter(|it| it.owner == fresh.owner && it.request == fresh.request);
        let mut state = saved.unwrap_or_else(|| fresh.clone());
        if let Some(result) = state.result {
            return Ok(result);
        }
        if state.location != fresh.location {
            (state.location, state.backup) = (fresh.location, None);
        }
        let id = state.backup.as_deref().unwrap_or(self.backup);
        if id == "latest" && self.files.is_empty() {
            Catalog::read(&self.store)?.check_latest()?;
        }
        let source = match self.files {
            [] => Source::backup(&self.store, id, self.identities)?,
            files => Source::files(&self.store, files, self.identities)?,
        };
        state.backup = source.manifest.as_ref().map(|manifest| manifest.id.clone());
        let resumed = state.position.take();
        let summary = match &self.subject {
            Subject::Redis(servers) => {
                let save = |position: &Position| {
                    control.save(&Checkpoint {
                        position: Some(position.clone()),
                        ..state.clone()
                    })
                };
                let restore = Restore {
                    control,
                    servers,
                    source: &source,
                    overwrite: self.overwrite,
                    save: &save,
                };
                let Restored {
                    keys,
                    expired,
                    functions,
                    ..
                } = restore.run(resumed)?;
                format!(
                    "{keys} keys and {functions} function libraries; {expired} keys had expired"
                )
            }
            Subject::Metadata(family) => {
                let documents = metadata::read(control, &source)?;
                // An import only adds, so a retry may use a newer `latest` in which a rejected definition is corrected.
                control.save(&Checkpoint {
                    backup: None,
                    ..state.clone()
                })?;
                control.permit()?;
                family.import(&documents)?
            }
        };
        let result = format!("restored {}: {summary}", source.name());
        control.save(&Checkpoint {
            result: Some(result.clone()),
            ..state
        })?;
        Ok(result)
    }
}
