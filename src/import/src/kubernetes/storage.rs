//! Maps data volumes. The `group` argument of the mappings is the path of a `storage` section in
//! the chart's values.

use crate::prelude::*;

/// The mapping table for a PVC spec, or for the `persistence` section of a Bitnami chart.
pub(crate) const CLAIM: Table = &[
    ("size resources.requests.storage", To(".size")),
    ("storageClass storageClassName", To(".className")),
    ("accessMode accessModes.0", To(".accessMode")),
    ("accessModes", Changed("only the first access mode is used")),
    ("volumeMode", Only("Filesystem", NO_EQUIVALENT)),
    (
        "path mountPath subPath*",
        NotNeeded("the chart has its own volume layout"),
    ),
    (
        "existingClaim selector match* dataSource* volumeName volumes",
        Unsupported("existing volumes are not adopted; the data is moved to new PVCs"),
    ),
    (
        "labels annotations",
        Unsupported("the chart sets no custom metadata on PVCs"),
    ),
];

pub(crate) const TEMPLATE: Table = &[
    (
        "apiVersion kind status metadata.name* metadata.creationTimestamp",
        NotNeeded("the chart names its PVCs"),
    ),
    ("metadata.annotations.*/storage-class", To(".className")),
    ("metadata spec", Group(CLAIM, ".")),
];

pub(crate) const EMPTY_DIR: Table = &[
    ("sizeLimit", To(".size")),
    ("medium", Unsupported("the chart's emptyDir is on disk")),
];

pub(crate) const RETENTION: Table = &[
    ("whenScaled", To(".onScaleIn")),
    ("whenDeleted", To(".onUninstall")),
    ("enabled", NotNeeded("the policy always applies")),
];

/// Maps the storage of an imported deployment that has no PVC; `key` is the input key that says so.
/// Returns whether the generated values use an `emptyDir` too. Pods whose cluster state must
/// survive a restart get PVCs instead.
pub(crate) fn ephemeral(draft: &mut ValuesDraft, key: &InputKey, group: &str) -> bool {
    let needs_identity = group == "sentinels.storage"
        || draft.chart == "redis-cluster"
        || draft.get("replicas").as_u64() > Some(1)
        || (draft.get("controllers.enabled") == true && group != "nameServers.storage");
    if needs_identity {
        draft.change(
            &format!("{group}.mode"),
            "StorageClass",
            key,
            "these pods get PVCs, because their cluster state must survive a restart",
        );
    } else {
        draft.set(&format!("{group}.mode"), "EmptyDir", key);
    }
    !needs_identity
}

/// Maps an operator's setting that keeps PVCs when the resource is deleted.
pub(crate) fn keep(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    let note = if key.switch(false) {
        ""
    } else {
        "PVCs are kept; set Delete to remove them with the release"
    };
    draft.change(&format!("{group}.onUninstall"), "Retain", key, note);
}
