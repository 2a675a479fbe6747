//! Remembers a finished restore for as long as the volumes exist. An uninstall deletes the journal, but not the data.

use std::collections::BTreeMap;

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::fields::StorageMode;
use midships_model::view::ReleaseValues;

use super::gate;
use crate::tasks::job::{ReleaseHandle, ReleaseSettings};
use crate::tasks::subject::BackupOrRestoreServers;

const SUFFIX: &str = "restored";
const REQUEST: &str = "request";
const VOLUMES: &str = "volumes";

/// Records that the release's volumes hold the result of this request.
pub(crate) fn write(release: &ReleaseHandle, request: &str) -> Result<(), Problem> {
    let claims = release.claims()?;
    let volumes: Vec<_> = claims.iter().map(|claim| claim.uid.as_str()).collect();
    release.apply(
        SUFFIX,
        &[(REQUEST, request.to_owned()), (VOLUMES, volumes.join(" "))].into(),
        &claims,
    )
}

/// Clears the record of an earlier finished restore. Call it before a new restore writes, so that
/// partial data is never mistaken for the earlier result.
pub(crate) fn revoke(release: &ReleaseHandle) -> Result<(), Problem> {
    release
        .config_map(SUFFIX)?
        .map_or(Ok(()), |_| release.apply(SUFFIX, &BTreeMap::new(), &[]))
}

/// Whether an earlier installation finished this request, and its data is still there.
pub(crate) fn is_valid(
    control: &TaskHandle,
    settings: &ReleaseSettings,
    subject: &BackupOrRestoreServers,
    request: &str,
) -> Result<bool, Problem> {
    let release = &settings.release;
    let receipt = release.config_map(SUFFIX)?.unwrap_or_default().data;
    if receipt
        .get(REQUEST)
        .is_none_or(|recorded| recorded != request)
    {
        return Ok(false);
    }
    let present: Vec<_> = release
        .claims()?
        .into_iter()
        .map(|claim| claim.uid)
        .collect();
    if is_durable(settings.file.desired.view())
        && are_kept(receipt.get(VOLUMES).map_or("", String::as_str), &present)
    {
        return Ok(true);
    }
    // Fall back to checking whether the servers have keys, because the PVC UIDs prove nothing with
    // HostPath storage, or after a replica's PVC was replaced. Clients cannot write to new volumes
    // yet, so any key must come from a volume of the earlier installation.
    Ok(
        matches!(subject, BackupOrRestoreServers::Redis(servers) if gate::is_armed(release)? && servers.keys(control)? > 0),
    )
}

/// Whether the values keep the data on PVCs.
fn is_durable(values: ReleaseValues<'_>) -> bool {
    let storage = [values.persistence().storage(), values.brokers().storage()];
    storage
        .iter()
        .any(|it| it.mode().is(StorageMode::StorageClass))
        && !values.persistence().is_volatile()
}

fn are_kept(recorded: &str, present: &[String]) -> bool {
    recorded
        .split(' ')
        .all(|uid| present.iter().any(|it| it == uid))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_receipt_counts_only_while_all_its_volumes_hold_data() {
        let present = ["a", "b", "added"].map(str::to_owned);
        assert!(are_kept("a b", &present));
        assert!(!are_kept("a deleted", &present));
        assert!(!are_kept("", &present));
        for (mode, storage, expected) in [
            ("Both", "StorageClass", true),
            ("None", "StorageClass", false),
            ("Both", "EmptyDir", false),
        ] {
            let values = json!({"persistence": {"mode": mode, "storage": {"mode": storage}}});
            assert_eq!(is_durable(ReleaseValues::of(&values)), expected);
        }
    }
}
