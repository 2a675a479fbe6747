//! `backup create`: takes a backup, then applies the retention policy.

use std::time::Duration;

use indicatif::HumanBytes;
use midships_backup::catalog::BackupCatalog;
use midships_backup::codec::{Compression, Encoding};
use midships_backup::draft::BackupDestination;
use midships_backup::manifest::{BEFORE_RESTORE, DURING_RESTORE, Manifest};
use midships_backup::metadata;
use midships_backup::retention::Retention;
use midships_engine::remedy::Remedy::Reapply;
use midships_engine::step::Problem;
use midships_engine::task::{TaskHandle, TaskOptions};
use midships_engine::world::StoredJournal;
use midships_model::backup as values;
use midships_model::job_result::JobResult;
use midships_model::redis::cluster_standby;
use midships_model::redis::replication::Role;

use super::arguments::{self as flags, CreateArguments};
use super::running;
use super::{delegate, restore, storage_test};
use crate::families::redis;
use crate::input::arguments::SecretMounts;
use crate::output::context::job_name;
use crate::output::failure::Failure;
use crate::output::log::{self, format_problem};
use crate::tasks::job::{LOCAL_PATIENCE, ReleaseSettings, expect_progress, note, succeeded};
use crate::tasks::storage;
use crate::tasks::subject::BackupOrRestoreServers;

const TASK: TaskOptions = TaskOptions {
    name: "create_backup",
    yields: true,
    log: note,
};

struct BackupRequest {
    subject: BackupOrRestoreServers,
    destination: BackupDestination,
    write_pause_milliseconds: u32,
    retention: Option<Retention>,
}

pub(crate) fn run(arguments: &CreateArguments) -> Result<(), Failure> {
    let Some(path) = &arguments.place.desired else {
        return succeeded(
            TASK.run_detached(&|control| BackupRequest::local(arguments)?.run(control)),
        );
    };
    let (settings, access) = (ReleaseSettings::read(path)?, &arguments.place.access);
    if arguments.test_storage {
        return storage_test::run(&settings);
    }
    if arguments.before_restore {
        return succeeded(TASK.run_detached(&|control| {
            let request = BackupRequest::of_release(
                &settings,
                access,
                &StoredJournal::default(),
                BEFORE_RESTORE,
            )?;
            // Skip the retention policy for the backup before a restore, because it could delete
            // the backup that is about to be restored.
            BackupRequest {
                retention: None,
                ..request
            }
            .run(control)
        }));
    }
    if arguments.before_upgrade {
        // Run without the release's lease. A stuck Job may hold it, and gives it up only to the
        // pre-upgrade Job, which runs after this backup.
        return succeeded(TASK.run_detached(&|control| {
            before_upgrade(control, &settings, access).map_err(|mut problem| {
                problem.remedy += "; to upgrade without a backup, set backup.beforeUpgrade=false";
                problem
            })
        }));
    }
    // Recognize a scheduled Job by its name, to which the CronJob controller appends the scheduled
    // time in minutes since 1970.
    let minutes = job_name().and_then(|name| name.rsplit('-').next()?.parse::<u64>().ok());
    let trigger = if minutes.is_some_and(|it| (25_000_000..100_000_000).contains(&it)) {
        "schedule"
    } else {
        "manual"
    };
    settings.release.run(&TASK, &|control| {
        if restore::is_pending(&settings, control.journal())? {
            let why = "the restore has not finished, so a backup would be incomplete";
            return Err(Problem::new(
                "restore.enabled",
                why,
                format!("to finish it, {Reapply}; or set restore.enabled=false"),
            ));
        }
        BackupRequest::of_release(&settings, access, control.journal(), trigger)?.run(control)
    })
}

/// Whether an upgrade demoted this Redis Cluster to a standby, and then failed before Helm applied
/// its manifests. The retry and the rollback of that upgrade must not depend on a backup.
fn is_demoted(applied: &ReleaseSettings) -> bool {
    if applied.file.desired.cluster_replication().role == Role::None {
        return false;
    }
    // Reading this ConfigMap is forbidden if the applied values have no `replication.role`, so a
    // failed read counts as not demoted. That is safe, because the pre-upgrade Job refuses such
    // values for a standby.
    let stored = applied
        .release
        .config_map(cluster_standby::SUFFIX)
        .unwrap_or_default();
    stored.is_some_and(|it| it.data.contains_key(cluster_standby::HANDOVER))
}

fn before_upgrade(
    control: &TaskHandle,
    settings: &ReleaseSettings,
    access: &SecretMounts,
) -> Result<String, Problem> {
    let journal = settings.release.journal()?;
    // Argo CD also runs pre-upgrade hooks on the first sync.
    let Some(applied) = settings.release.applied()? else {
        return Ok("no backup taken: the release is not installed yet".to_owned());
    };
    if applied.file.desired.is_stopped() {
        return Ok("no backup taken: the release is stopped".to_owned());
    }
    // A standby that has lost its primary serves no snapshot. The upgrade that promotes it must not
    // fail just because no backup can be taken.
    if applied
        .file
        .desired
        .view()
        .replication()
        .role()
        .is(Role::Standby)
        || applied.file.desired.cluster_replication().role == Role::Standby
        || is_demoted(&applied)
    {
        return Ok("no backup taken: the release is a standby".to_owned());
    }
    if restore::is_pending(settings, &journal)? {
        return Ok("WARNING: no backup taken: the restore has not finished".to_owned());
    }
    let second_job = delegate::spec();
    let missing = match second_job {
        Some(_) => delegate::missing_claim(
            &settings.release,
            &settings.backup()?.common.destination.claim_name,
        )?,
        None => storage::missing_secret().filter(|_| settings.file.rendering.creates_secrets),
    };
    let old = applied.backup()?.common;
    match (missing, second_job) {
        (Some(missing), _) if old.enabled && old.before_upgrade => Err(Problem::new(
            "backup.destination",
            format!("{missing} does not exist"),
            "create it first, or correct the name",
        )),
        // This upgrade is the one that enables the pre-upgrade backup, so its destination may not
        // exist yet. Only such an upgrade may continue without a backup.
        (Some(missing), _) => Ok(format!(
            "WARNING: no backup taken: {missing} does not exist yet"
        )),
        (None, Some(spec)) => delegate::run(control, &settings.release, &spec),
        (None, None) => {
            BackupRequest::of_release(settings, access, &journal, "upgrade")?.run(control)
        }
    }
}

impl BackupRequest {
    fn local(arguments: &CreateArguments) -> Result<Self, Problem> {
        let compression = match arguments.compression {
            flags::Compression::Zstd => Compression::Zstd,
            flags::Compression::Gzip => Compression::Gzip,
            flags::Compression::None => Compression::None,
        };
        Ok(Self {
            subject: redis::backup::servers(
                arguments.addresses.servers.clone(),
                &arguments.place.access,
                LOCAL_PATIENCE,
            )?,
            destination: BackupDestination {
                store: super::local_store::open(&arguments.place, arguments.checksums)?
                    .spooling(storage::spool_directory(), u64::MAX),
                encoding: Encoding::new(compression, &arguments.recipient)?,
                installation: "local".to_owned(),
                trigger: "manual",
            },
            write_pause_milliseconds: arguments.write_pause_milliseconds,
            retention: arguments.keep_last.map(|keep_last| Retention {
                keep_last,
                keep_days: 0,
                pinned: Vec::new(),
            }),
        })
    }

    fn of_release(
        settings: &ReleaseSettings,
        access: &SecretMounts,
        journal: &StoredJournal,
        trigger: &'static str,
    ) -> Result<Self, Problem> {
        let backup = settings.backup()?;
        let values::Retention {
            keep_last,
            keep_days,
        } = backup.common.retention;
        Ok(Self {
            subject: running::servers(&settings.release, access)?,
            destination: BackupDestination {
                store: settings.store()?,
                encoding: settings.encoding()?,
                installation: settings.release.installation()?,
                trigger: if restore::is_interrupted(journal) {
                    DURING_RESTORE
                } else {
                    trigger
                },
            },
            write_pause_milliseconds: backup.write_pause_milliseconds,
            retention: Some(Retention {
                keep_last,
                keep_days,
                pinned: restore::backups_in_use(journal),
            }),
        })
    }

    fn run(&self, control: &TaskHandle) -> Result<String, Problem> {
        let Self { destination, .. } = self;
        // Check the store first, so that the servers do not fork for a backup that cannot be
        // stored.
        control.begin(&format!("backing up to {}", destination.store), 0);
        BackupCatalog::read(&destination.store)?;
        let (manifest, unit) = match &self.subject {
            BackupOrRestoreServers::Redis(servers) => {
                expect_progress(control);
                let pause = Duration::from_millis(self.write_pause_milliseconds.into());
                (
                    midships_backup_redis::backup::create(control, servers, destination, pause)?,
                    "keys",
                )
            }
            BackupOrRestoreServers::Metadata(family) => {
                let manifest = destination
                    .create(control, &|draft| metadata::write(draft, family.export()?))?;
                (manifest, "definitions (messages are not included)")
            }
        };
        if let Some(Err(problem)) = self
            .retention
            .as_ref()
            .map(|it| it.apply(control, &destination.store, &manifest))
        {
            control.log(&format!(
                "WARNING: old backups were not deleted: {}",
                format_problem(&problem)
            ));
        }
        log::result(&JobResult::CreatedBackup(manifest.id.clone()));
        summary(&manifest, unit)
    }
}

/// Describes a new backup. Fails if this version cannot restore it, so that an alert fires.
fn summary(manifest: &Manifest, unit: &str) -> Result<String, Problem> {
    let items = manifest.items().ok_or_else(|| Problem::new(
        format!("backup {}", manifest.id),
        "it was stored, but this version cannot restore it",
        "upgrade midships; until then, only a server can load the files from `midships backup download`",
    ))?;
    Ok(format!(
        "created backup {}: {}, {items} {unit}",
        manifest.id,
        HumanBytes(manifest.size_bytes())
    ))
}

#[cfg(test)]
mod tests {
    use midships_model::redis::version::Version;
    use midships_rdb::RdbVersion;

    use super::*;

    #[test]
    fn the_format_of_every_offered_version_is_known() {
        for &version in Version::SUPPORTED {
            assert!(
                RdbVersion(version.snapshot_format().try_into().unwrap()).is_known(),
                "{version:?}"
            );
        }
    }

    #[test]
    fn an_unreadable_backup_is_a_failure() {
        let stored = include_bytes!(
            "../../../backup/store/tests/format-1/20260131T020000Z-0013fa/manifest.json"
        );
        let mut manifest = Manifest::parse(stored, "fixture").unwrap();
        assert!(summary(&manifest, "keys").is_ok());
        manifest.contents.objects[0].items = None;
        assert!(summary(&manifest, "keys").is_err());
    }
}
