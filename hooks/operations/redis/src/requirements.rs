//! The values that take effect at a restart, and so must be checked against the running servers beforehand.

use std::collections::{BTreeMap, BTreeSet};

use midships_model::fields::{Storage, StorageMode};
use midships_model::redis::persistence::PersistenceMode;
use midships_model::redis::replication::Replication;
use midships_model::redis::servers::SharedFieldGroups;
use midships_model::redis::takeover::TakeoverSettings;
use midships_model::zones::Zones;

/// The requirements that a release's values place on its servers. A missing value is not checked.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
#[allow(clippy::struct_excessive_bools, reason = "they vary independently")]
pub struct ServerRequirements {
    /// The number of databases, from `tuning.databases` in the Helm values.
    pub databases: Option<u32>,
    /// `server.resources.limits.memory`, in MiB.
    pub memory_mebibytes: Option<u64>,
    /// `server.image.tag`; empty for the tag that `version` implies.
    pub image_tag: String,
    /// The `tls.secretName` field of the Helm values.
    pub tls_secret: String,
    /// The `persistence.storage` field of the Helm values.
    pub storage: Option<Storage>,
    /// Whether `server.pod.affinity` has a required node affinity.
    pub has_node_affinity: bool,
    /// The `sentinels.storage` field of the Helm values.
    pub sentinel_storage: Option<Storage>,
    /// Whether switchovers spread the masters of a cluster over its zones or nodes.
    pub spreads_masters: bool,
    /// Whether a recreated pod starts without its data.
    pub is_ephemeral: bool,
    /// The digest of each component's pod template.
    pub templates: BTreeMap<String, String>,
    /// Whether `shards.discardLostSlots` allows giving up the keys of slots that have no surviving
    /// copy.
    pub discards_lost_slots: bool,
    /// Whether `shards.allowSearchIndexes` lets slots move although that breaks search indexes.
    pub allows_search_indexes: bool,
    /// Whether `allowUnsafeStreams` permits an upgrade to a version with the stream bug.
    pub allows_unsafe_streams: bool,
    /// The `replication` values, which make the release a primary or a standby of another site.
    pub replication: Replication,
    /// The `takeover` values, if the release is to replace a Redis master that midships does not
    /// manage.
    pub takeover: Option<TakeoverSettings>,
    /// The `zones` values of a Redis Cluster.
    pub zones: Zones,
    /// The settings whose values have not changed since a Job applied them. Another live value was therefore set by hand.
    pub unchanged_settings: BTreeSet<String>,
    /// If the pods have a lower memory limit than the values: the `maxmemory` of the values, and that limit, both in MiB.
    pub lowered_memory: Option<(u64, u64)>,
}

impl ServerRequirements {
    /// The storage of the servers, if it is HostPath.
    pub(crate) fn host_path(&self) -> Option<&Storage> {
        self.storage
            .as_ref()
            .filter(|storage| storage.mode == StorageMode::HostPath)
    }

    pub(crate) fn of(groups: &SharedFieldGroups<'_>, templates: &BTreeMap<String, String>) -> Self {
        let persistence = groups.persistence;
        Self {
            databases: Some(groups.tuning.databases),
            memory_mebibytes: groups.server.resources.limits.memory.mebibytes(),
            image_tag: groups.server.image.tag.clone(),
            tls_secret: groups.tls.secret_name.clone(),
            storage: Some(persistence.storage.clone()),
            allows_unsafe_streams: groups.allow_unsafe_streams,
            is_ephemeral: persistence.mode == PersistenceMode::None
                || persistence.storage.mode == StorageMode::EmptyDir,
            templates: templates.clone(),
            has_node_affinity: serde_json::to_value(&groups.server.pod.affinity).is_ok_and(
                |affinity| {
                    affinity
                        .pointer("/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution")
                        .is_some()
                },
            ),
            ..Self::default()
        }
    }
}
