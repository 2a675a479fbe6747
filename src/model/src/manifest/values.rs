//! The manifest fields that the hook reads too, in the structs that declare them.

use std::mem::discriminant;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

pub use super::claims::Claims;
pub use super::cluster_replication::{ClusterReplication, TIME_PATTERN};
pub use super::continuous::{Continuous, ContinuousBackup};
pub use super::moving::ExtraNameServers;
pub use super::operating::{BrokerFields, HealingRestarts, Naming, Stop, TopologyFields};
pub use super::redirects::Redirects;
pub use super::users::{DeclaredUser, DeclaredUsers};

/// The typed values of `manifest.json`. A field that a chart lacks has its default.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ManifestValues {
    /// Top-level fields.
    #[serde(flatten)]
    pub stop: Stop,
    /// Fields of `accessControl`.
    #[serde(default)]
    pub access_control: DeclaredUsers,
    /// Fields of `backup`.
    pub backup: ContinuousBackup,
    /// Fields of `brokers`.
    #[serde(default)]
    pub brokers: BrokerFields,
    /// Fields of `nameServers`.
    pub name_servers: ExtraNameServers,
    /// `replication` of `redis-cluster`.
    pub replication: ClusterReplication,
    /// Fields of `selfHealing`.
    pub self_healing: HealingRestarts,
    /// Fields of `shards`.
    #[serde(default)]
    pub shards: Redirects,
    /// Fields of `topology`.
    #[serde(default)]
    pub topology: TopologyFields,
}

impl ManifestValues {
    /// Applies the changed values, by dotted path, to the defaults. Other paths belong to the templates or to a newer chart.
    pub(crate) fn read(changed: &Map<String, Value>) -> serde_json::Result<Self> {
        let mut values = json!(Self::default());
        for (path, value) in changed {
            // With Helm's `--skip-schema-validation`, a value can have any type.
            if let Some(field) = values.pointer_mut(&format!("/{}", path.replace('.', "/")))
                && discriminant(field) == discriminant(value)
            {
                field.clone_from(value);
            }
        }
        serde_json::from_value(values)
    }
}
