//! The models of all built-in charts.

pub use crate::definition::ProductFacts;
use crate::definition::ServerDefinition;
use crate::description::ChartDescription;
use crate::model::ChartModel;
use crate::monitoring::forecast::VolumeForecastWindows;
use crate::view::ReleaseValues;
use crate::zones::QuorumMembers;
use crate::{
    midships_console, nfs_storage, rabbitmq, redis, redis_cluster, redis_restore, redis_sentinel,
    rocketmq, rocketmq_topic_transfer,
};
use serde_json::Value;
use std::sync::OnceLock;

/// The number of built-in charts. Every table of charts has this length, so none can omit a chart.
pub const CHART_COUNT: usize = 9;

/// The model of every built-in chart. A static makes this crate compile the generic code of each values struct once. The generator, the
/// operations and the hook reuse that code because they are optimized for size; otherwise each would compile its own copy.
pub(crate) static MODELS: [ChartModel; CHART_COUNT] = [
    ChartModel::of::<midships_console::Values>(),
    ChartModel::of::<nfs_storage::Values>(),
    ChartModel::of::<rabbitmq::Values>(),
    ChartModel::of::<redis::Values>(),
    ChartModel::of::<redis_cluster::Values>(),
    ChartModel::of::<redis_restore::Values>(),
    ChartModel::of::<redis_sentinel::Values>(),
    ChartModel::of::<rocketmq::Values>(),
    ChartModel::of::<rocketmq_topic_transfer::Values>(),
];

/// The model of a built-in chart.
#[must_use]
pub fn model(chart: &str) -> Option<&'static ChartModel> {
    MODELS.iter().find(|model| model.chart == chart)
}

/// The description of a built-in chart. It is kept, because building it takes far longer than using it.
#[must_use]
pub fn description(chart: &str) -> Option<&'static ChartDescription> {
    static KNOWN: [OnceLock<Option<ChartDescription>>; CHART_COUNT] =
        [const { OnceLock::new() }; _];
    let (model, known) = MODELS
        .iter()
        .zip(&KNOWN)
        .find(|(model, _)| model.chart == chart)?;
    known.get_or_init(|| model.description().ok()).as_ref()
}

/// The server details of a built-in chart; `None` if it runs no servers.
pub(crate) fn servers(chart: &str) -> Option<&'static ServerDefinition> {
    model(chart)?.servers
}

/// The facts about the product that a chart installs, if it has servers.
#[must_use]
pub fn product(chart: &str) -> Option<&'static ProductFacts> {
    Some(servers(chart)?.product)
}

/// Returns why a rolling restart is unsafe or disabled with these values, or `None` if it is allowed.
#[must_use]
pub fn restart_refusal(chart: &str, values: &Value) -> Option<&'static str> {
    servers(chart).map_or(Some("this chart has no servers to restart"), |servers| {
        (servers.restart_refusal)(ReleaseValues::of(values))
    })
}

impl VolumeForecastWindows {
    /// The forecast time ranges for a product or a chart, by its name. Any other name gets a window of three hours and a horizon of a day.
    #[must_use]
    pub fn of(name: &str) -> Self {
        let other = Self {
            window_hours: 3,
            horizon_hours: 24,
        };
        product(&name.to_ascii_lowercase()).map_or(other, |product| product.forecast)
    }
}

impl ChartDescription {
    /// The facts about the product that a built-in chart installs, if it has servers.
    #[must_use]
    pub fn product(&self) -> Option<&'static ProductFacts> {
        product(&self.chart)
    }
}

impl QuorumMembers {
    /// The quorum of a chart, if it has one.
    #[must_use]
    pub fn of(chart: &str) -> Option<Self> {
        servers(chart)?.quorum
    }
}
