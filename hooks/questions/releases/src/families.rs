//! The family registry of the console and the release queries. A new family is one module here and one entry in [`FAMILIES`].

pub mod rabbitmq;
pub mod redis;
pub mod rocketmq;

use futures::future::BoxFuture;
use k8s_openapi::api::core::v1::Pod;
use midships_model::desired::DesiredRelease;
use midships_model::fields::network::ServiceType;
use serde_json::Value;

use crate::access::ReleaseConnectionInfo;
use crate::api::{Api, ReleaseRef, Result, UserFacingError};
use crate::details::component_of;
use crate::family::Family;
use crate::places::PodRoutes;

/// Every supported product family.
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
pub(crate) fn is_operation_chart(chart: &str) -> bool {
    FAMILIES
        .iter()
        .any(|family| family.operation_charts.contains(&chart))
}

/// Reads everything that is needed to query a release's servers.
///
/// # Errors
/// When the caller may not read the release, its pods or its Secrets, or the chart has no servers.
pub async fn access(
    api: &dyn Api,
    place: &ReleaseRef,
) -> Result<(&'static Family, ReleaseConnectionInfo)> {
    read(api, place).await
}

pub(crate) fn read<'a>(
    api: &'a dyn Api,
    place: &'a ReleaseRef,
) -> BoxFuture<'a, Result<(&'static Family, ReleaseConnectionInfo)>> {
    Box::pin(async move {
        let (applied, pods) = futures::join!(place.applied(api), place.objects(api));
        let (applied, pods): (_, Vec<Pod>) = (applied?, pods?);
        if applied.desired.is_stopped()
            && pods
                .iter()
                .all(|pod| component_of(&pod.metadata).as_deref() == Some("hook"))
        {
            return Err(UserFacingError::conflict(
                "the release is stopped, so it has no pod to query; set `stopped` to false and deploy it first",
            ));
        }
        reach(api, place, applied.desired, pods).await
    })
}

/// Like [`access`], for a release whose values and pods have already been read.
pub(crate) async fn reach(
    api: &dyn Api,
    place: &ReleaseRef,
    desired: DesiredRelease<Value>,
    mut pods: Vec<Pod>,
) -> Result<(&'static Family, ReleaseConnectionInfo)> {
    let chart = &desired.chart;
    let family = of_chart(chart)
        .ok_or_else(|| UserFacingError::absent(format!("chart {chart} has no servers to query")))?;
    let entrance = (family.entrance)(desired.view());
    if let Some(neighbor) = (family.neighbor)(&desired) {
        let theirs = neighbor.objects::<Pod>(api).await?.into_iter();
        pods.extend(
            theirs.filter(|pod| component_of(&pod.metadata).as_deref() == Some(entrance.0)),
        );
    }
    let outside = desired.view().outside();
    let mut services = Vec::new();
    if outside.r#type().is_other_than(ServiceType::ClusterIP)
        || outside.node_ports()
        || outside.load_balancers()
    {
        // Without permission to list Services, servers are still reached by their pod names.
        services = place.objects(api).await.unwrap_or_default();
    }
    let mut places = PodRoutes::of(&pods, &services);
    places.choose_route(api, &desired, &pods, entrance).await?;
    let secrets = (family.secrets)(&desired);
    Ok((
        family,
        ReleaseConnectionInfo::read(api, place, desired, pods, secrets, places).await?,
    ))
}
