//! Keeps the `restore` section from locking clients out when an upgrade turns it on or off.

use midships_engine::task::TaskOptions;
use midships_model::backup::Restore;

use super::gate;
use crate::families;
use crate::input::arguments::SecretMounts;
use crate::input::desired::DesiredFile;
use crate::output::failure::Failure;
use crate::tasks::job::{ReleaseSettings, note, succeeded};
use crate::tasks::subject::BackupOrRestoreServers;

const TASK: TaskOptions = TaskOptions {
    name: "abandon_restore",
    yields: false,
    log: note,
};

/// Runs before an upgrade, and makes sure that a Redis release which already serves clients does
/// not start to reject them when the upgrade turns on `restore`.
pub(crate) fn keep_open(file: &DesiredFile) -> Result<(), Failure> {
    let settings = ReleaseSettings::of(file.clone());
    if settings.section::<Restore>("restore")?.enabled && settings.is_redis() {
        gate::keep_open(&settings.release)?;
    }
    Ok(())
}

/// Lets clients connect again after an upgrade has turned off an unfinished restore. The pods would
/// also notice that by themselves, but only after Helm has returned.
pub(crate) fn abandon_restore(file: &DesiredFile, access: &SecretMounts) -> Result<(), Failure> {
    if ReleaseSettings::of(file.clone()).is_redis()
        && let BackupOrRestoreServers::Redis(servers) =
            families::release(file)?.backup_subject(access)?
    {
        succeeded(TASK.run_detached(&|control| {
            midships_backup_redis::gate::open(control, &servers)?;
            Ok("WARNING: the restore was turned off before it finished".to_owned())
        }))?;
    }
    Ok(())
}
