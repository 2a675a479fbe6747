//! The chart-specific information that shared code needs. Each chart supplies it in its own `definition.rs`.

use crate::monitoring::catalog::MonitoringCatalog;
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::risk::UpgradeAssessment;
use crate::view::ReleaseValues;
use crate::zones::QuorumMembers;

/// The details of the Redis, RabbitMQ or RocketMQ servers of a chart.
pub struct ServerDefinition {
    /// The name, English help and Chinese help of each role in `extraServices`.
    pub(crate) service_roles: &'static [[&'static str; 3]],
    /// The alerts, dashboard panels and key metrics.
    pub(crate) catalog: &'static MonitoringCatalog,
    /// The members that elect leaders by majority, if any do.
    pub(crate) quorum: Option<QuorumMembers>,
    /// Adds the risks of an upgrade that concern TLS and sites, given the old and the new values.
    pub(crate) assess: fn(ReleaseValues<'_>, ReleaseValues<'_>, &mut UpgradeAssessment),
    /// Returns why a rolling restart is unsafe or disabled with these values, or `None` if it is allowed.
    pub(crate) restart_refusal: fn(ReleaseValues<'_>) -> Option<&'static str>,
    /// The `storage` group of the data, if these values give the data only one copy.
    pub(crate) single_copy_storage: fn(ReleaseValues<'_>) -> Option<&'static str>,
    /// The facts about the product, which are the same for all of its charts.
    pub(crate) product: &'static ProductFacts,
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
