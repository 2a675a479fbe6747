//! The plugins of the official image, and the ports that a node listens on.

use serde::Serialize;

/// The plaintext AMQP port.
pub const AMQP_PORT: u16 = 5672;
/// The AMQP port with TLS.
pub const AMQP_TLS_PORT: u16 = 5671;
/// The plaintext port of the management UI and HTTP API. It is always open on the pod.
pub const MANAGEMENT_PORT: u16 = 15672;
/// The management port with TLS.
pub const MANAGEMENT_TLS_PORT: u16 = 15671;
/// The port of the agent container.
pub const AGENT_PORT: u16 = 15680;
/// The Prometheus port.
pub const METRICS_PORT: u16 = 15692;

pub(super) const PLUGIN_PATTERN: &str = "^[a-z][a-z0-9_]*$";

/// The bundled plugins that can be enabled, without the prefix `rabbitmq_`. Peer discovery plugins
/// are excluded, because the midships agent container forms the cluster.
pub(crate) const BUNDLED: &str = "amqp1_0 auth_backend_cache auth_backend_http \
    auth_backend_internal_loopback auth_backend_ldap auth_backend_oauth2 auth_mechanism_ssl \
    consistent_hash_exchange event_exchange exchange_federation federation federation_management \
    federation_prometheus jms_topic_exchange management management_agent mqtt prometheus \
    queue_federation random_exchange recent_history_exchange sharding shovel shovel_management \
    shovel_prometheus stomp stream stream_management top tracing trust_store web_dispatch \
    web_mqtt web_mqtt_examples web_stomp web_stomp_examples";

/// A messaging protocol that a plugin adds.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Protocol {
    /// The prefix of its `rabbitmq.conf` keys, and part of the name of every plugin that starts its listener.
    pub name: &'static str,
    /// The plaintext port.
    pub port: u16,
    /// The TLS port.
    pub tls_port: u16,
}

/// The protocols of the bundled plugins.
pub const PROTOCOLS: [Protocol; 5] = [
    Protocol {
        name: "mqtt",
        port: 1883,
        tls_port: 8883,
    },
    Protocol {
        name: "stomp",
        port: 61613,
        tls_port: 61614,
    },
    Protocol {
        name: "stream",
        port: 5552,
        tls_port: 5551,
    },
    Protocol {
        name: "web_mqtt",
        port: 15675,
        tls_port: 15676,
    },
    Protocol {
        name: "web_stomp",
        port: 15674,
        tls_port: 15673,
    },
];
