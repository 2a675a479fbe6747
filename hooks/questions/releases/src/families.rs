//! The family registry of the console and the release queries. A new family is one module here and one entry in [`FAMILIES`].

pub mod rabbitmq;
pub mod redis;
pub mod rocketmq;

use crate::access::Access;
use crate::api::{Api, Place, Refusal, Result};
use crate::details::{desired, pods_of};
use crate::family::Family;

/// All families.
pub const FAMILIES: &[Family] = &[rocketmq::FAMILY, redis::FAMILY, rabbitmq::FAMILY];

/// The family of a chart that installs servers.
#[must_use]
pub fn of_chart(chart: &str) -> Option<&'static Family> {
    FAMILIES
        .iter()
        .find(|family| family.charts.contains(&chart))
}

/// Whether a chart only runs an operation and has no pods of its own.
#[must_use]
pub fn is_operation_chart(chart: &str) -> bool {
    FAMILIES
        .iter()
        .any(|family| family.operation_charts.contains(&chart))
}

/// Reads everything that is needed to query a release's servers.
///
/// # Errors
/// When the caller may not read the release, its pods or its Secrets, or the chart has no servers.
pub async fn access(api: &impl Api, place: &Place) -> Result<(&'static Family, Access)> {
    let (desired, pods) = futures::join!(desired(api, place), pods_of(api, place));
    let (desired, pods) = (desired?, pods?);
    let chart = &desired.chart;
    let family = of_chart(chart)
        .ok_or_else(|| Refusal::absent(format!("chart {chart} has no servers to query")))?;
    let secrets = (family.secrets)(&desired);
    Ok((
        family,
        Access::read(api, place, desired, pods, secrets).await?,
    ))
}
