//! Finds the releases of one cluster that may be linked to other sites, and queries their servers.

use std::time::Duration;

use futures::future::LocalBoxFuture;
use futures::{StreamExt, stream};
use k8s_openapi::api::core::v1::{Node, Service};
use midships_model::desired::DesiredRelease;
use midships_model::model::release_reference;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::addresses::of_services;
use super::links::{LinkDiscovery, LinkedRelease, is_exposed};
use super::site::{FLAGS, Site};
use crate::api::{Api, ReleaseRef, Result, UserFacingError, resources};
use crate::details::CLUSTER;
use crate::doctor::examiners;
use crate::doctor::finding::Diagnosis;
use crate::doctor::observation::ReleaseSnapshot;
use crate::inventory::{AT_ONCE, objects_of, own, with_values};
use crate::partial::{UnreadablePart, value_or_record};
use crate::releases::Release;

/// The time limit for querying one release, so that a slow release does not block the others.
const PATIENCE: Duration = Duration::from_secs(12);

/// The sites in one cluster.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Survey")]
pub struct ClusterSites {
    /// The releases that connect to another site or that one could connect to.
    pub sites: Vec<Site>,
    /// What could not be read.
    pub unknown: Vec<UnreadablePart>,
}

/// Finds the `releases` that may be linked to other sites, and queries their servers. The future is
/// not `Send`.
pub async fn survey(api: &dyn Api, releases: &[Release]) -> ClusterSites {
    read(api, releases).await
}

fn read<'a>(api: &'a dyn Api, releases: &'a [Release]) -> LocalBoxFuture<'a, ClusterSites> {
    Box::pin(async move {
        let mut unknown = Vec::new();
        let releases = with_values(api, releases, &mut unknown).await.into_iter();
        let releases = releases.filter_map(|(release, desired)| {
            let links = &examiners::of_chart(&desired.chart)?.links;
            let is_active = (links.is_active)(desired.view());
            (is_active || is_exposed(desired.view())).then_some((release, desired, links))
        });
        let releases: Vec<_> = releases.collect();
        let listed: Vec<_> = releases.iter().map(|(release, ..)| *release).collect();
        let services = objects_of::<Service>(api, CLUSTER, &listed, &mut unknown).await;
        let nodes = if listed.is_empty() {
            Vec::new()
        } else {
            node_addresses(api).await
        };
        let sites = stream::iter(&releases).map(async |(release, desired, links)| {
            let mut site = describe(api.context(), links, release, desired);
            let mut nodes = nodes.clone();
            let mut result = Ok(());
            if (links.is_active)(desired.view()) {
                let late = |_| {
                    Err(UserFacingError::unusable(format!(
                        "no response within {} s",
                        PATIENCE.as_secs()
                    )))
                };
                let query = Box::pin(query(api, links, &mut site, &mut nodes));
                result = tokio::time::timeout(PATIENCE, query)
                    .await
                    .unwrap_or_else(late);
            }
            if let Err(refusal) = &result {
                site.obstacles
                    .push(format!("it could not be checked: {refusal}"));
            }
            site.addresses =
                of_services(own(&services, release), &nodes, &(links.entrances)(desired));
            (site, result)
        });
        let sites: Vec<_> = sites.buffered(AT_ONCE).collect().await;
        let sites = sites.into_iter().map(|(site, result)| {
            value_or_record(
                &format!("release {}/{}", site.namespace, site.release),
                result,
                &mut unknown,
            );
            site
        });
        ClusterSites {
            sites: sites.collect(),
            unknown,
        }
    })
}

/// Returns the IP addresses of all nodes, or none if the caller may not list nodes, as is usual.
/// The nodes of a release's own pods are added later.
async fn node_addresses(api: &dyn Api) -> Vec<String> {
    let nodes = resources::<Node>(api, None)
        .list("")
        .await
        .unwrap_or_default();
    let addresses = nodes
        .into_iter()
        .filter_map(|node| node.status?.addresses)
        .flatten();
    addresses
        .filter(|it| it.type_.ends_with("IP"))
        .map(|it| it.address)
        .collect()
}

/// Builds a site from the release's values alone.
fn describe(
    cluster: Option<&str>,
    links: &LinkDiscovery,
    release: &Release,
    desired: &DesiredRelease<Value>,
) -> Site {
    let mut site = Site {
        cluster: cluster.unwrap_or_default().to_owned(),
        namespace: release.namespace.clone(),
        release: release_reference(&release.chart, &release.name, &release.full_name),
        full_name: release.full_name.clone(),
        chart: release.chart.clone(),

        version: desired.view().version().to_owned(),
        ..Site::default()
    };
    (links.describe)(desired, &mut site);
    site
}

/// Adds the information from the release's Kubernetes objects and servers to a site.
async fn query(
    api: &dyn Api,
    links: &LinkDiscovery,
    site: &mut Site,
    nodes: &mut Vec<String>,
) -> Result<()> {
    let place = ReleaseRef {
        namespace: site.namespace.clone(),
        full_name: site.full_name.clone(),
    };
    let mut found = Diagnosis::default();
    let observed = Box::pin(ReleaseSnapshot::read(api, &place, &mut found)).await?;
    // Put the IPs of the nodes that run the release's pods first, because those nodes are known to
    // be up.
    let hosts = observed
        .pods
        .iter()
        .filter_map(|pod| pod.status.as_ref()?.host_ip.clone());
    nodes.splice(..0, hosts);
    (site.upgrade, site.inspect) = (observed.upgrade(FLAGS), observed.cli("doctor", ""));
    if observed.is_stopped {
        site.obstacles.push("it is stopped".to_owned());
        return Ok(());
    }
    (links.query)(
        LinkedRelease {
            api,
            place,
            observed,
            found,
        },
        site,
    )
    .await
}
