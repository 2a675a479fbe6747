//! The values of the `rabbitmq` chart.

pub mod arguments;
pub mod configuration;
pub(crate) mod definition;
pub mod migration;
pub mod operations;
pub mod plugins;
mod risks;
mod rules;
pub mod security;
pub mod server;
pub mod small_node;
#[cfg(test)]
mod tests;
pub mod topology;
mod values;
pub mod version;

pub use self::plugins::{
    AGENT_PORT, AMQP_PORT, AMQP_TLS_PORT, MANAGEMENT_PORT, MANAGEMENT_TLS_PORT, METRICS_PORT,
};
pub use self::values::{CHART, MAX_REPLICAS, STOP_SECONDS, Values};

/// The content of `desired.json`.
pub type Desired = crate::desired::DesiredRelease<Values>;

/// Describes a pattern of this chart's schema, for error messages.
#[must_use]
pub fn describe_pattern(pattern: &str) -> Option<&'static str> {
    Some(match pattern {
        configuration::KEY_PATTERN => "a rabbitmq.conf key such as log.console.level",
        server::PATH_PREFIX_PATTERN => "empty, or a URL path such as /rabbitmq",
        migration::MANAGEMENT_URL_PATTERN => {
            "a URL without credentials, such as http://old-rabbitmq-headless:15672"
        }
        migration::AMQP_URL_PATTERN => {
            "empty, or a URL without credentials or virtual host, such as amqp://old:5672"
        }
        plugins::PLUGIN_PATTERN => "a plugin name such as rabbitmq_mqtt",
        topology::ENTITY_PATTERN => "a non-empty name on one line, without surrounding spaces",
        topology::REGEX_PATTERN => "a regular expression such as .* or ^orders",
        _ => return None,
    })
}
