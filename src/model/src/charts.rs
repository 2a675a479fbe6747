//! The models of all built-in charts.

pub use crate::definition::ProductFacts;
pub use crate::definitions::{CHART_COUNT, product, restart_refusal};
use crate::model::ChartModel;
use crate::{
    midships_console, nfs_storage, rabbitmq, redis, redis_cluster, redis_restore, redis_sentinel,
    rocketmq, rocketmq_topic_transfer,
};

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
