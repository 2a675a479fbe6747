//! Finds the servers that a release runs now, from the values that Helm applied last.

use midships_engine::step::Problem;

use crate::families;
use crate::input::arguments::SecretMounts;
use crate::kubernetes::admission;
use crate::tasks::job::{ReleaseHandle, mismatch};
use crate::tasks::subject::BackupOrRestoreServers;

/// Returns the servers of a release, after waiting for the network policies to admit this pod.
pub(crate) fn servers(
    release: &ReleaseHandle,
    access: &SecretMounts,
) -> Result<BackupOrRestoreServers, Problem> {
    let applied = release.applied()?.ok_or_else(|| {
        let why = format!(
            "no release has this full name in namespace {}",
            release.namespace
        );
        Problem::new(
            &release.full_name,
            why,
            "use the value of the label midships/cluster of its pods, such as orders-redis",
        )
    })?;
    let release = families::release(&applied.file).map_err(mismatch)?;
    admission::wait(&release.addresses());
    release.backup_subject(access)
}
