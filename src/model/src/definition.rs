//! The chart-specific information that shared code needs. Each chart supplies it in its own `definition.rs`.

use serde_json::{Value, json};

use crate::extension::ValuesExtensions;
use crate::fields::certificates::CertificateIssuanceFields;
use crate::fields::network::{NetworkPolicyFields, OperationChartNetworkFields};
use crate::fields::pod::SecurityContextFields;
use crate::fields::root::CommonTopLevelFields;
use crate::fields::self_healing::SelfHealingRestartFields;
use crate::fields::servers::{ReleaseStopFields, ReplacementCheckField};
use crate::monitoring::catalog::MonitoringCatalog;
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::monitoring::values::{CertificateThresholds, ChatBotFields};
use crate::risk::UpgradeAssessment;
use crate::rules::Rule;
use crate::view::ReleaseValues;
use crate::zones::QuorumMembers;

/// A chart's fields, rules and server details that its values struct does not declare. This struct has no defaults, so every chart must set
/// a newly added field.
pub(crate) struct ChartDefinition {
    /// The chart's name.
    pub name: &'static str,
    /// The manifest fields (values declared outside the values struct), by the path of the group that they extend.
    pub extensions: fn() -> ValuesExtensions,
    /// The validation rules that read the fields in `extensions`, and therefore take the values as JSON.
    pub rules: fn() -> Vec<Rule<Value>>,
    /// The details of the chart's Redis, RabbitMQ or RocketMQ servers; `None` if it runs none.
    pub servers: Option<ServerDefinition>,
}

/// The part of a [`ChartDefinition`] that describes servers.
pub(crate) struct ServerDefinition {
    /// The name, English help and Chinese help of each role in `extraServices`.
    pub service_roles: &'static [[&'static str; 3]],
    /// The alerts, dashboard panels and key metrics.
    pub catalog: &'static MonitoringCatalog,
    /// The members that elect leaders by majority, if any do.
    pub quorum: Option<QuorumMembers>,
    /// Adds the risks of an upgrade that depend on fields outside the values struct, given the old and the new values.
    pub assess: fn(ReleaseValues<'_>, ReleaseValues<'_>, &mut UpgradeAssessment),
    /// Returns why a rolling restart is unsafe or disabled with these values, or `None` if it is allowed.
    pub restart_refusal: fn(ReleaseValues<'_>) -> Option<&'static str>,
    /// The `storage` group of the data, if these values give the data only one copy.
    pub single_copy_storage: fn(ReleaseValues<'_>) -> Option<&'static str>,
    /// The facts about the product, which are the same for all of its charts.
    pub product: &'static ProductFacts,
}

/// How a product (Redis, RabbitMQ or RocketMQ) behaves, for code that serves all of them.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "the answers are independent")]
pub struct ProductFacts {
    /// The `midships-hook` subcommand that `helm test` runs.
    pub test_command: &'static str,
    /// What clients notice of a rolling restart.
    pub restart_pause: &'static str,
    /// The time ranges for forecasting volume usage.
    pub forecast: VolumeForecastWindows,
    /// The minor versions (4 for 0.4) in which the startup probe of the server pods changed.
    pub probes_changed_in: &'static [u32],
    /// Whether a running server has all its data in memory, and can write its files again.
    pub is_in_memory: bool,
    /// Whether the server's configuration file spells booleans differently from `true` and `false`, as `redis.conf` does with `yes` and
    /// `no`.
    pub translates_booleans: bool,
    /// Whether there are queue leaders, which the `rebalance` action spreads across the servers.
    pub has_queue_leaders: bool,
    /// Whether a release has a second journal, for topic transfers.
    pub has_transfer_journal: bool,
    /// Whether a server that starts after a long stop drops old transactions and timer messages.
    pub drops_messages_after_stop: bool,
}

impl ChartDefinition {
    /// Adds the manifest fields to the schema and the defaults of the chart's values struct.
    pub(crate) fn extend(&self, schema: &mut Value, defaults: &mut Value) {
        (self.extensions)().attach(schema, defaults);
        if let Some(servers) = &self.servers {
            let roles = servers.service_roles.iter();
            let choices = roles.map(|[name, english, chinese]| json!({ "const": name, "description": english, "x-help-zh": chinese }));
            schema["properties"]["extraServices"]["items"]["properties"]["role"]["oneOf"] =
                choices.collect();
        }
    }

    /// The definition of a chart that runs one Job against another release.
    pub(crate) const fn of_operation(name: &'static str) -> Self {
        Self {
            name,
            extensions: || {
                ValuesExtensions::default()
                    .add::<CommonTopLevelFields>(&[""])
                    .add::<OperationChartNetworkFields>(&[""])
                    .add::<SecurityContextFields>(&["hook"])
                    .resources(&["hook"])
            },
            rules: Vec::new,
            servers: None,
        }
    }
}

/// The manifest fields (values declared outside the values struct) that all charts with servers share. Each chart appends its own.
pub(crate) fn server_extensions() -> ValuesExtensions {
    ValuesExtensions::default()
        .add::<CommonTopLevelFields>(&[""])
        .add::<ReplacementCheckField>(&[""])
        .add::<ReleaseStopFields>(&[""])
        .add::<ChatBotFields>(&["alerts"])
        .add::<CertificateThresholds>(&["alerts.thresholds"])
        .add::<SecurityContextFields>(&["hook"])
        .add::<NetworkPolicyFields>(&["networkPolicy"])
        .add::<SelfHealingRestartFields>(&["selfHealing"])
        .add::<CertificateIssuanceFields>(&["tls"])
        .resources(&["hook"])
}
