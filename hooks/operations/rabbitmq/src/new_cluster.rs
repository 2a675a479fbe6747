//! The defaults that a cluster gets when it is created. An existing cluster keeps what it has, because clients depend on it.

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions, no_delivery_limit};
use midships_model::rabbitmq::topology::DEFAULT_VHOST;
use midships_model::rabbitmq::version::Version;
use serde_json::json;

use crate::agent::VolumeRecord;

/// The settings that go with quorum queues, in the format of `advanced.config`.
///
/// A channel discards the messages that it has not yet processed when its connection ends without a handshake, and its first message to
/// a quorum queue takes a Raft commit. With one credit, the connection is read no faster than the channel works, so none are left.
/// MQTT ignores the type of the virtual host, and the node's `default_queue_type` would also apply to its exclusive queues.
const QUORUM_SETTINGS: &str = "[{rabbit, [{credit_flow_default_credit, {1, 1}}]}, {rabbitmq_mqtt, [{durable_queue_type, quorum}]}].\n";

/// Whether the values allow quorum queues in `/`. `stated` is their default queue type for it, or empty.
fn allows_quorum(stated: &str) -> bool {
    matches!(stated, "" | "quorum")
}

/// Whether a new cluster defaults to quorum queues. Before 4.3, they reject the channel-wide prefetch of clients such as Celery.
#[must_use]
pub fn defaults_to_quorum(version: Version, replicas: u32, stated: &str) -> bool {
    version >= Version::V4_3 && replicas >= 3 && allows_quorum(stated)
}

/// The Erlang configuration that a node reads before its own files, which therefore override it.
#[must_use]
pub fn base_configuration(record: &VolumeRecord, stated: &str) -> &'static str {
    if record.defaults_to_quorum && allows_quorum(stated) {
        QUORUM_SETTINGS
    } else {
        "[].\n"
    }
}

/// What the founding node declares before any client can connect. RabbitMQ 3.13 has no delivery limit, and rejects -1.
#[must_use]
pub fn definitions(record: &VolumeRecord, version: Version) -> Definitions {
    let queue_type = json!({"description": "Default virtual host", "default_queue_type": "quorum"});
    let vhost = || DEFAULT_VHOST.to_owned();
    [
        (record.defaults_to_quorum).then(|| (DefinitionId::Vhost(vhost()), queue_type)),
        (version >= Version::V4_0)
            .then(|| (DefinitionId::DeliveryPolicy(vhost()), no_delivery_limit())),
    ]
    .into_iter()
    .flatten()
    .collect()
}

#[cfg(test)]
mod tests {
    use super::Version::{V3_13, V4_2, V4_3};
    use super::*;

    #[test]
    fn only_a_new_replicated_cluster_from_4_3_defaults_to_quorum_queues() {
        for (version, replicas, stated, is_quorum, declared) in [
            (V4_3, 3, "", true, 2),
            (V4_3, 5, "quorum", true, 2),
            (V4_3, 3, "classic", false, 1),
            (V4_3, 1, "", false, 1),
            (V4_2, 3, "", false, 1),
            (V3_13, 3, "", false, 0),
        ] {
            let record = VolumeRecord {
                defaults_to_quorum: defaults_to_quorum(version, replicas, stated),
                ..VolumeRecord::default()
            };
            assert_eq!(record.defaults_to_quorum, is_quorum);
            assert_eq!(definitions(&record, version).len(), declared);
            assert_eq!(
                base_configuration(&record, stated) == QUORUM_SETTINGS,
                is_quorum
            );
            assert_ne!(base_configuration(&record, "classic"), QUORUM_SETTINGS);
        }
    }

    #[test]
    fn a_volume_of_an_earlier_release_keeps_its_settings() {
        let record = serde_json::from_str(r#"{"role": "member", "version": "4.3.6"}"#).unwrap();
        assert_ne!(base_configuration(&record, "quorum"), QUORUM_SETTINGS);
    }
}
