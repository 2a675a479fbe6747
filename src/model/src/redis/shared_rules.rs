//! Checks and examples that the rule tables of the Redis charts share.

use crate::rules::prelude::*;
use crate::rules::{shared, text};

pub(crate) const HAPROXY_HAS_NODE_PORTS: Bool = all(&[
    is_set("haproxy.enabled"),
    text("haproxy.service.type").is("NodePort"),
]);
pub(crate) const HAPROXY_PORT: Int = int("haproxy.service.nodePort");
pub(crate) const HAPROXY_TLS_PORT: Int = int("haproxy.service.tlsNodePort");

/// Rejects `EmptyDir` for the section's volume.
pub(crate) const VOLUME_PERSISTS: RuleStatement =
    reject(text("{section}.storage.mode")).when(&[text("{section}.storage.mode").is("EmptyDir")]);

/// Rejects `$port` if it is set and equals one of the `$other` ports.
macro_rules! port_differs {
    ($port:expr $(, $other:expr)+) => {
        reject($port).when(&[$port.is_set(), any(&[$($port.equals(&$other)),+])])
    };
}

/// Rejects hard anti-affinity if the node selector matches a single node.
macro_rules! anti_affinity_has_nodes {
    ($field:literal, $selector:literal) => {{
        const LABEL: Text = literal("kubernetes.io/hostname");
        const NODE: Json = json($selector).get(&LABEL);
        report($field, message!("Hard with all pods on node {}", NODE))
            .when(&[text($field).is("Hard"), json($selector).has_key(&LABEL)])
            .because(&[$selector])
    }};
}

pub(crate) use {anti_affinity_has_nodes, port_differs};

pub(crate) const RELEASE_NAME_MAKES_SERVICES: Rule = shared::release_name_makes_services(&[
    named("orders-1", "{}", &[]),
    named("1-orders", "{}", &["Release.Name"]),
    named("shop.orders", "{}", &["Release.Name"]),
]);

pub(crate) const TEXT_IS_PRINTABLE: Rule = text::text_is_printable(&[
    accepted(r#"{"commonAnnotations":{"a":"订单\n\tb\\u0085"}}"#),
    refused(
        r#"{"commonAnnotations":{"a":"x\n\u2028b: c"},"tuning":{"configuration":{"hz":"10\u0085    port 1"}}}"#,
        &["commonAnnotations.a", "tuning.configuration.hz"],
    ),
]);

/// Implements `ChartValues` for the `Values` of a Redis chart.
macro_rules! chart_values {
    ($chart:expr, $rules:expr, $risks:path $(, $advisory:expr)*) => {
        impl $crate::model::ChartValues for Values {
            const CHART: &'static str = $chart;
            const RULES: &'static [&'static [$crate::rules::Rule]] = $rules;
            const SERVERS: Option<&'static $crate::definition::ServerDefinition> =
                Some(&super::definition::SERVERS);
            const ADVISORIES: &'static [$crate::rules::Rule] =
                &[$crate::redis::image_rules::image_matches_version::<Self>() $(, $advisory)*];

            fn helper(&self, name: &str) -> Option<u64> {
                $crate::redis::rules_of_servers::helpers(self, name)
            }

            fn managed_keys() -> Vec<(String, String)> {
                let online =
                    $crate::redis::servers::ServerValues::online_settings(&Self::default());
                $crate::redis::settings::managed_keys(online)
            }

            fn setting_keys() -> Vec<String> {
                $crate::redis::directives::names()
                    .map(|name| format!("tuning.configuration.{name}"))
                    .collect()
            }

            fn assess(&self, new: &Self, assessment: &mut $crate::risk::UpgradeAssessment) {
                $risks(self, new, assessment);
            }

            fn estimate(&self, _: &[String]) -> Option<u32> {
                Some($crate::redis::servers::ServerValues::estimate_seconds(self))
            }
        }
    };
}
pub(crate) use chart_values;
