//! The rule table of the chart `rocketmq`.

mod configuration;
pub(super) mod fields;
mod memory;
mod names;
mod pods;
mod ports;
mod storage;
mod timeouts;
mod topology;
mod versions;

#[cfg(test)]
pub(crate) use self::configuration::{ACCESS_CONFIGURATION, OWNED_CONFIGURATION};
#[cfg(test)]
use self::pods::{OWNED_MOUNT_PATHS, OWNED_VOLUMES};
use super::{CHART, Values, properties, risks};
use crate::definition::ServerDefinition;
use crate::model::ChartValues;
use crate::monitoring::rules as alerts;
use crate::risk::UpgradeAssessment;
use crate::rules::prelude::*;
use crate::rules::text::text_is_printable;
use crate::rules::{common, schedule, shared};

/// The operation that waits for consumers, so that an upgrade takes longer.
const REMOVE_BROKERS: &str = "remove_brokers";

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    topology::SOMETHING_IS_INSTALLED,
    topology::OTHER_RELEASE_IS_ANOTHER,
    topology::ADDRESSES_ARE_DISTINCT,
    topology::KEY_VALUE_NAMESPACES_ARE_ADDITIONAL,
    memory::NAME_SERVER_HEAP_FITS,
    memory::BROKER_MEMORY_FITS,
    memory::PROXY_MEMORY_FITS,
    versions::PROXY_SERVES_BROKERS_OF_VERSION_5,
    versions::METRICS_ARE_OF_VERSION_5_1,
    configuration::METRICS_ARE_SET_ONCE,
    ports::NODE_PORT_IS_ONE,
    ports::NODE_PORTS_REACH_THE_LAST_BROKER,
    ports::NODE_PORTS_ARE_NOT_TAKEN,
    timeouts::PROXY_GRACE_PERIOD_COVERS_ITS_STOP,
    memory::CONTROLLER_MEMORY_FITS,
    topology::CONTROLLERS_ARE_ODD,
    topology::CONTROLLERS_HAVE_SOMEBODY_TO_ELECT,
    versions::CONTROLLERS_ARE_OF_VERSION_5_2,
    versions::ELECTED_BROKERS_KNOW_HOW_FAR_CONSUMERS_ARE,
    storage::ELECTED_BROKERS_KEEP_THEIR_IDENTITY,
    storage::CONTROLLERS_ARE_KEPT_LIKE_BROKERS,
    memory::CONSOLE_MEMORY_FITS,
    shared::requests_are_within_limits(
        &[
            "nameServers",
            "brokers",
            "controllers",
            "proxy",
            "console",
            "hook",
        ],
        &[
            accepted(
                r#"{"brokers":{"resources":{"requests":{"cpu":2,"memory":"2Gi"},"limits":{"cpu":"2000m"}}}}"#,
            ),
            refused(
                r#"{"brokers":{"resources":{"requests":{"cpu":3,"memory":"3Gi"},"limits":{"cpu":"2500m"}}}}"#,
                &[
                    "brokers.resources.requests.cpu",
                    "brokers.resources.requests.memory",
                ],
            ),
            refused(
                r#"{"hook":{"resources":{"requests":{"memory":"1Gi"}}}}"#,
                &["hook.resources.requests.memory"],
            ),
        ],
    ),
    storage::BROKER_VOLUMES_ARE_KEPT_ALIKE,
    storage::COMMIT_LOG_FITS_VOLUME,
    topology::SOURCE_GROUP_EXISTS,
    timeouts::GRACE_PERIOD_COVERS_DRAIN,
    timeouts::DEADLINE_COVERS_ESTIMATE,
    shared::release_name_makes_services(&[
        named("orders-1", "{}", &[]),
        named("1-orders", "{}", &["Release.Name"]),
        named("shop.orders", "{}", &["Release.Name"]),
    ]),
    names::FIT,
    configuration::CONFIGURATION_IS_NOT_OWNED,
    configuration::PROXY_CONFIGURATION_IS_NOT_OWNED,
    versions::ACCESS_CONTROL_IS_OF_VERSION_4_OR_5_3_3,
    versions::ACCESS_CONTROL_OF_VERSION_4_HAS_NO_REPLICAS,
    configuration::ACCESS_CONTROL_IS_SET_ONCE,
    Rule {
        examples: &[
            accepted(r#"{"tls":{"secretName":"certificates","enforced":true}}"#),
            accepted(r#"{"tls":{"secretName":"certificates"}}"#),
            refused(r#"{"tls":{"enforced":true}}"#, &["tls.secretName"]),
        ],
        ..common::TLS_HAS_CERTIFICATES
    },
    pods::LABELS_ARE_NOT_OWNED,
    pods::ANNOTATIONS_ARE_NOT_HOOKS,
    pods::ENVIRONMENT_IS_DISTINCT,
    pods::VOLUMES_ARE_DISTINCT,
    pods::MOUNTED_VOLUMES_EXIST,
    pods::MOUNTS_ARE_NOT_OWNED,
    Rule {
        examples: &[
            accepted(
                r#"{"networkPolicy":{"clients":[{"namespaces":{"team":"orders"}},{"pods":{"app":"shop"}}]}}"#,
            ),
            refused(
                r#"{"networkPolicy":{"clients":[{"pods":{"app":"shop"}},{}]}}"#,
                &["networkPolicy.clients[1]"],
            ),
        ],
        ..common::NETWORK_CLIENTS_SELECT
    },
    text_is_printable(&[
        accepted(r#"{"commonAnnotations":{"a":"订单\n\tb\\u0085"}}"#),
        refused(
            r#"{"commonAnnotations":{"a":"x\n\u2028b: c"}}"#,
            &["commonAnnotations.a"],
        ),
        refused(
            r#"{"brokers":{"configuration":{"a":"1\u0085    brokerId=1","b":"\u0000","c":"\f","d":"\t"}}}"#,
            &[
                "brokers.configuration.a",
                "brokers.configuration.b",
                "brokers.configuration.c",
            ],
        ),
        refused(
            r#"{"brokers":{"pod":{"env":[{"name":"A","value":"\u007f"}],"tolerations":[{"a\u2029":"b"}]}}}"#,
            &["brokers.pod.env[0].value", "brokers.pod.tolerations[0]"],
        ),
    ]),
    super::topics::NAMES_ARE_DISTINCT,
    super::topics::MESSAGE_TYPE_IS_SUPPORTED,
    super::jvm::MEMORY_HAS_FIELDS,
    super::advertising::ADDRESS_IS_EXPOSED,
    super::name_server_settings::KEYS_ARE_NOT_MANAGED,
    alerts::NEED_METRICS,
    alerts::NEED_RECENT_SAMPLES,
    alerts::LABELS_ARE_FREE,
    super::zone_rules::MAJORITY_SURVIVES,
    super::zone_rules::COPIES_SURVIVE,
    super::backup::NEEDS_BROKERS,
    schedule::RANGES_ASCEND,
];

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [&'static [Rule]] = &[RULES, super::definition::RULES];
    const ADVISORIES: &'static [Rule] = properties::ADVISORIES;
    const SERVERS: Option<&'static ServerDefinition> = Some(&super::definition::SERVERS);

    fn helper(&self, name: &str) -> Option<u64> {
        [memory::helpers, ports::helpers, timeouts::helpers]
            .iter()
            .find_map(|helpers| helpers(self, name))
    }

    fn managed_keys() -> Vec<(String, String)> {
        properties::managed_keys()
    }

    fn setting_keys() -> Vec<String> {
        let keys = |section| {
            properties::of_section(section)
                .map(move |(key, _)| format!("{section}.configuration.{key}"))
        };
        ["brokers", "nameServers", "proxy"]
            .into_iter()
            .flat_map(keys)
            .collect()
    }

    fn assess(&self, new: &Self, assessment: &mut UpgradeAssessment) {
        risks::assess(self, new, assessment);
    }

    fn estimate(&self, operations: &[String]) -> Option<u32> {
        let removes = operations.iter().any(|name| name == REMOVE_BROKERS);
        Some(if removes {
            self.removal_seconds()
        } else {
            self.estimate_seconds()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rules::tests::lay_over;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }

    #[test]
    fn what_does_not_matter_breaks_no_rule_and_what_matters_is_not_left_empty() {
        let description = crate::rocketmq::description().unwrap();
        for (given, expected) in [
            (
                r#"{"brokers":{"enabled":false,"heapMegabytes":9000}}"#,
                vec![],
            ),
            (
                r#"{"brokers":{"storage":{"mode":"EmptyDir","onScaleIn":"Delete"}}}"#,
                vec![],
            ),
            (
                r#"{"brokers":{"storage":{"mode":"EmptyDir","className":"fast","hostPath":"/srv"}}}"#,
                vec![],
            ),
            (
                r#"{"nameServers":{"source":"Addresses"},"brokers":{"storage":{"mode":"HostPath"}}}"#,
                vec![
                    "brokers.storage.hostPath: found no value; allowed: a value when brokers.enabled == true && \
                     brokers.storage.mode == HostPath; set the field, or change brokers.storage.mode",
                    "nameServers.addresses: found no value; allowed: a value when nameServers.source == Addresses; \
                     set the field, or change nameServers.source",
                ],
            ),
        ] {
            let mut values = serde_json::to_value(Values::default()).unwrap();
            lay_over(&mut values, serde_json::from_str(given).unwrap());
            let findings =
                crate::model::ChartModel::of::<Values>().check(&values, None, &description);
            let found: Vec<String> = findings.iter().map(ToString::to_string).collect();
            assert_eq!(found, expected, "{given}");
        }
    }

    #[test]
    fn owned_names_are_sorted() {
        assert!(OWNED_CONFIGURATION.is_sorted_by_key(|key| key.to_lowercase()));
        assert!(ACCESS_CONFIGURATION.is_sorted());
        assert!(OWNED_MOUNT_PATHS.is_sorted());
        assert!(OWNED_VOLUMES.is_sorted());
    }
}
