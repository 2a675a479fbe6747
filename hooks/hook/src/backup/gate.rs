//! Controls the gate that blocks clients of a new Redis release until its restore has finished.

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::running;
use crate::input::arguments::SecretMounts;
use crate::tasks::job::ReleaseHandle;
use crate::tasks::subject::BackupOrRestoreServers;

const CONFIGURATION: &str = "configuration";
// The ConfigMap keys that the pod program reads. The chart writes `await-restore` to block clients, and the
// hook writes `admit-clients` to let them in.
const AWAIT: &str = "await-restore";
const ADMIT: &str = "admit-clients";

/// Whether servers that start on an empty volume reject clients.
pub(crate) fn is_armed(release: &ReleaseHandle) -> Result<bool, Problem> {
    let keys = release.config_map(CONFIGURATION)?.unwrap_or_default().data;
    Ok(keys.contains_key(AWAIT) && !keys.contains_key(ADMIT))
}

fn disarm(release: &ReleaseHandle) -> Result<(), Problem> {
    release.apply(CONFIGURATION, &[(ADMIT, "true".to_owned())].into(), &[])
}

/// Runs before an upgrade, and keeps the gate open if the release already serves clients, so that
/// the upgrade does not start to reject them.
pub(crate) fn keep_open(release: &ReleaseHandle) -> Result<(), Problem> {
    match release.config_map(CONFIGURATION)? {
        Some(map) if !map.data.contains_key(AWAIT) => disarm(release),
        _ => Ok(()),
    }
}

/// Stops rejecting client connections, on the running servers and on those that start later.
pub(crate) fn open(
    control: &TaskHandle,
    release: &ReleaseHandle,
    access: &SecretMounts,
) -> Result<(), Problem> {
    if is_armed(release)? {
        disarm(release)?;
    }
    match running::servers(release, access)? {
        BackupOrRestoreServers::Redis(servers) => {
            midships_backup_redis::gate::open(control, &servers)
        }
        BackupOrRestoreServers::Metadata(_) => Ok(()),
    }
}
