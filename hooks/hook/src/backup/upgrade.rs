//! What the pre-upgrade and post-upgrade Jobs do about the `backup` and `restore` sections.

use midships_engine::task::Task;
use midships_model::backup::Restore;

use super::gate;
use super::job::{Settings, note, succeeded};
use crate::arguments::{self, Phase};
use crate::backup_subject::Subject;
use crate::failure::Failure;
use crate::families;
use crate::operate::told;

const TASK: Task = Task {
    name: "abandon_restore",
    yields: false,
    log: note,
};

/// Runs after the operations of a phase have succeeded.
pub fn follow(arguments: &arguments::Run) -> Result<(), Failure> {
    let settings = Settings::read(&arguments.desired)?;
    let restores = settings.section::<Restore>("restore")?.enabled;
    if arguments.phase == Phase::Before {
        if restores && settings.is_redis() {
            gate::keep_open(&settings.release)?;
        }
        return Ok(());
    }
    let backup = settings.backup()?.common;
    if !(backup.enabled && backup.before_upgrade) {
        delete_hook(&settings, "pre-backup");
    }
    if !restores
        && delete_hook(&settings, "restore")
        && settings.is_redis()
        && let Subject::Redis(servers) =
            families::release(&settings.file)?.backup_subject(&arguments.access)?
    {
        // The pods would also notice the new ConfigMap, but only after Helm has returned.
        return succeeded(TASK.run_detached(&|control| {
            midships_backup_redis::gate::open(control, &servers)?;
            Ok("WARNING: the restore was turned off before it finished".to_owned())
        }));
    }
    Ok(())
}

/// Helm keeps the failed Job of a hook that is no longer rendered, so the release would still count as failed. Returns whether there
/// was one.
fn delete_hook(settings: &Settings, suffix: &str) -> bool {
    let name = format!("{}-{suffix}", settings.release.full_name);
    let deleted = settings.release.request(async |client| {
        client
            .delete_job(&name)
            .await
            .map_err(|error| error.to_string())
    });
    deleted.unwrap_or_else(|problem| {
        note(&format!(
            "WARNING: cannot delete Job {name}: {}",
            told(&problem)
        ));
        false
    })
}
