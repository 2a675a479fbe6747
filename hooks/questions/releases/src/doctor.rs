//! Diagnoses a release: what is wrong, and what to type. It changes nothing.
//!
//! `observation` and the `query` functions read; the `examine` functions only judge what was read.

mod catalog;
mod commands;
mod disks;
mod divergence;
mod finding;
mod nodes;
mod observation;
mod rabbitmq;
mod redis;
mod rocketmq;
mod rollout;
pub mod sites;
#[cfg(test)]
mod tests;
mod upkeep;
mod workloads;

use std::time::Duration;

use self::catalog::Kind;
pub use self::catalog::Severity;
pub use self::finding::{Diagnosis, Finding};
use self::finding::{Remedy, SERVERS};
use self::observation::Observation;
use crate::api::{Api, DynApi, Place, Refusal, Result};
use crate::{families, long_stop};
use futures::future::LocalBoxFuture;

/// How long the servers may take. A RabbitMQ node responds only after its calls to a dead peer have timed out.
const SERVER_TIMEOUT: Duration = Duration::from_secs(16);

/// How much is examined.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Depth {
    /// Only Kubernetes objects.
    Objects,
    /// Also whether the servers accept reads and writes.
    Servers,
    /// Also consumers, and the disks that must be measured in the pods.
    Everything,
}

/// Examines everything about a release. The future is not `Send`.
///
/// # Errors
/// When the release or its pods cannot be read.
pub async fn examine(api: &impl Api, place: &Place) -> Result<Diagnosis> {
    diagnose(api, place, Depth::Everything).await
}

/// Examines a release to a depth.
///
/// # Errors
/// As [`examine`].
pub async fn examine_to(api: &impl Api, place: &Place, depth: Depth) -> Result<Diagnosis> {
    diagnose(api, place, depth).await
}

pub(crate) fn diagnose<'a>(
    api: &'a dyn DynApi,
    place: &'a Place,
    depth: Depth,
) -> LocalBoxFuture<'a, Result<Diagnosis>> {
    Box::pin(async move {
        let mut found = Diagnosis::default();
        let seen = Box::pin(Observation::read(api, place, &mut found)).await?;
        examine_objects(&seen, &mut found);
        if depth > Depth::Objects
            && !seen.is_stopped
            && families::of_chart(&seen.desired.chart).is_some()
        {
            let client = api
                .client(&place.namespace)
                .filter(|_| depth == Depth::Everything);
            let servers = Box::pin(examine_servers(api, place, &seen, depth, &mut found));
            let (servers, disks) = futures::join!(servers, Box::pin(disks::measure(client, &seen)));
            found.has_queried_servers = found.known(SERVERS, servers).is_some();
            disks::examine(&seen, disks, &mut found);
        }
        Ok(found.ranked())
    })
}

fn examine_objects(seen: &Observation, found: &mut Diagnosis) {
    (found.namespace, found.release) = (seen.desired.namespace.clone(), seen.reference());
    let is_operating = rollout::examine(seen, found);
    if seen.is_stopped {
        found.add(
            Kind::Stopped,
            "the value stopped is true",
            seen.set_value("Start the release.", "stopped", "false"),
        );
        for loss in long_stop::losses(
            &seen.desired,
            seen.lease(long_stop::STOPPED_AT).unwrap_or_default(),
            seen.now,
        ) {
            let advice =
                "Tell the producers, so that they can send these messages again after the start.";
            found.add(
                Kind::LongStop,
                loss,
                Remedy::inspect(advice, seen.cli("status", "")),
            );
        }
        return;
    }
    workloads::examine(seen, is_operating, found);
    upkeep::examine(seen, found);
}

async fn examine_servers(
    api: &dyn DynApi,
    place: &Place,
    seen: &Observation,
    depth: Depth,
    found: &mut Diagnosis,
) -> Result<()> {
    // A connection to a dead node would only run into its timeout.
    let pods = seen
        .pods
        .iter()
        .filter(|pod| seen.dead_node(pod).is_none())
        .cloned()
        .collect();
    let (_, access) = families::reach(api, place, seen.desired.clone(), pods).await?;
    match seen.desired.chart.as_str() {
        midships_model::rocketmq::CHART => {
            let consumers = async {
                if depth == Depth::Everything {
                    bounded(rocketmq::query_consumers(seen, &access)).await
                } else {
                    Ok(<_>::default())
                }
            };
            let brokers = async {
                let clusters = bounded(rocketmq::query(&access)).await?;
                let client = api
                    .client(&place.namespace)
                    .filter(|_| depth == Depth::Everything);
                let pairs =
                    bounded(divergence::query(seen, &access, &clusters, client.as_ref())).await;
                Ok::<_, Refusal>((rocketmq::name_pods(clusters, &access), pairs))
            };
            let (brokers, consumers) = futures::join!(brokers, consumers);
            let (clusters, pairs) = brokers?;
            rocketmq::examine(seen, &clusters, found);
            let pairs = found.known("commit logs", pairs).unwrap_or_default();
            divergence::examine(seen, pairs, found);
            let (groups, stuck) = found.known("consumers", consumers).unwrap_or_default();
            rocketmq::examine_consumers(seen, &groups, &stuck, found);
        }
        midships_model::rabbitmq::CHART => {
            let (status, queues) = futures::join!(
                bounded(rabbitmq::query(&access)),
                bounded(rabbitmq::query_queues(&access))
            );
            rabbitmq::examine(seen, &status?, found);
            let (queues, stuck) = found.known("queues", queues).unwrap_or_default();
            rabbitmq::examine_queues(seen, &queues, &stuck, found);
        }
        _ => redis::examine(seen, &bounded(redis::query(seen, &access)).await?, found),
    }
    Ok(())
}

async fn bounded<T>(query: impl Future<Output = Result<T>>) -> Result<T> {
    let late = |_| Refusal::unusable(format!("no response within {} s", SERVER_TIMEOUT.as_secs()));
    tokio::time::timeout(SERVER_TIMEOUT, Box::pin(query))
        .await
        .map_err(late)?
}
