//! The values of `manifest.json` that the hook reads, in the structs that declare them.

use std::mem::discriminant;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::backup::continuous::ContinuousBackupFields;
use crate::fields::self_healing::SelfHealingRestartFields;
use crate::fields::servers::ReleaseStopFields;
use crate::rabbitmq::topology::TopologyFields;
use crate::redis_cluster::replication::ClusterReplication;
use crate::redis_cluster::shards::ClientRedirectFields;
use crate::rocketmq::access_control::DeclaredUsers;
use crate::rocketmq::brokers::BrokerFields;
use crate::rocketmq::name_servers::ExtraNameServers;

/// The typed values of `manifest.json`. A field that a chart lacks has its default.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ManifestValues {
    /// The top-level fields that stop and start the release.
    #[serde(flatten)]
    pub stop: ReleaseStopFields,
    /// The confirmation of a Redis upgrade despite streams.
    #[serde(flatten)]
    pub streams: crate::redis::version::StreamBugField,
    /// The confirmation that the clients of a transferred topic may use the target.
    #[serde(flatten)]
    pub clients: crate::rocketmq_topic_transfer::ClientAccessField,
    /// The RocketMQ users that `accessControl.users` declares.
    #[serde(default)]
    pub access_control: DeclaredUsers,
    /// The continuous backup settings, for point-in-time recovery.
    pub backup: ContinuousBackupFields,
    /// The RocketMQ `brokers` fields that `desired.json` omits.
    #[serde(default)]
    pub brokers: BrokerFields,
    /// The additional name servers for a migration from another RocketMQ cluster.
    pub name_servers: ExtraNameServers,
    /// The standby settings of a Redis Cluster.
    pub replication: ClusterReplication,
    /// The optional actions of self-healing, such as pending restarts.
    pub self_healing: SelfHealingRestartFields,
    /// The Redis Cluster `shards` fields that `desired.json` omits.
    #[serde(default)]
    pub shards: ClientRedirectFields,
    /// The RabbitMQ `topology` fields that `desired.json` omits.
    #[serde(default)]
    pub topology: TopologyFields,
}

impl ManifestValues {
    /// Applies `changed`, the non-default values by dotted path, to the defaults. Unknown paths are ignored: only the templates read them,
    /// or they come from a newer chart.
    pub(crate) fn read(changed: &Map<String, Value>) -> serde_json::Result<Self> {
        let mut values = json!(Self::default());
        for (path, value) in changed {
            // Ignore a value of the wrong JSON type, which Helm's `--skip-schema-validation` lets through.
            if let Some(field) = values.pointer_mut(&format!("/{}", path.replace('.', "/")))
                && discriminant(field) == discriminant(value)
            {
                field.clone_from(value);
            }
        }
        serde_json::from_value(values)
    }
}

/// Adds the manifest fields from a release's `manifest.json` to the values from its `desired.json`.
#[must_use]
pub fn restore(mut values: Value, stored: &Value) -> Value {
    for (path, value) in stored["values"].as_object().into_iter().flatten() {
        let place = path.split('.').try_fold(&mut values, |group, key| {
            Some(
                group
                    .as_object_mut()?
                    .entry(key)
                    .or_insert_with(|| json!({})),
            )
        });
        if let Some(place) = place {
            place.clone_from(value);
        }
    }
    values
}
