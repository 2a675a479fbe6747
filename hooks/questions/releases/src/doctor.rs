//! Diagnoses a release: what is wrong, and what to type. It changes nothing.
//!
//! `observation` and the `query` functions read; the `examine` functions only judge what was read.

#[cfg(test)]
mod alert_tests;
pub(crate) mod catalog;
mod cluster_standby;
mod commands;
mod crashes;
mod difference;
mod disks;
mod divergence;
mod drift;
#[cfg(test)]
mod drift_tests;
mod finding;
#[cfg(test)]
mod fixtures;
mod forecast;
mod mounts;
mod nodes;
mod observation;
mod rabbitmq;
mod rabbitmq_drift;
mod rabbitmq_flow;
mod redis;
mod redis_drift;
mod redis_inspection;
mod rendered;
mod rocketmq;
mod rocketmq_drift;
mod rocketmq_elections;
mod rocketmq_offsets;
mod rocketmq_replicas;
mod rocketmq_routes;
mod rocketmq_survey;
mod rollout;
mod secrets;
mod services;
pub mod sites;
mod start_failure;
#[cfg(test)]
mod tests;
mod unready;
mod upkeep;
mod workloads;

use std::time::Duration;

use futures::future::LocalBoxFuture;
use midships_answers::Problem;

use self::catalog::Kind;
pub use self::catalog::Severity;
pub use self::finding::{Diagnosis, Finding};
use self::finding::{Remedy, SERVERS};
use self::observation::Observation;
use crate::access::Access;
use crate::api::{Api, DynApi, Place, Refusal, Result};
use crate::family::Report;
use crate::{families, long_stop};

/// How long the servers may take. A RabbitMQ node responds only after its calls to a dead peer have timed out.
const SERVER_TIMEOUT: Duration = Duration::from_secs(16);
/// Comparing RocketMQ brokers takes a request for each queue.
const COMPARISON_TIMEOUT: Duration = Duration::from_secs(45);

/// The name of the check that compares the servers with the values.
const SETTINGS: &str = "server settings";

/// How much is examined.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
#[non_exhaustive]
pub enum Depth {
    /// Only Kubernetes objects.
    Objects,
    /// Also drift, and whether the servers accept reads and writes.
    Servers,
    /// Also consumers, and the disks that must be measured in the pods.
    Everything,
}

/// Examines everything about a release. The future is not `Send`.
///
/// # Errors
/// When the release or its pods cannot be read.
pub async fn examine(api: &impl Api, place: &Place) -> Result<Diagnosis> {
    diagnose(api, place, Depth::Everything, &[]).await
}

/// Examines a release to a depth.
///
/// # Errors
/// As [`examine`].
pub async fn examine_to(api: &impl Api, place: &Place, depth: Depth) -> Result<Diagnosis> {
    diagnose(api, place, depth, &[]).await
}

/// Like [`examine`], after a test write whose `failures` become a finding.
///
/// # Errors
/// As [`examine`].
pub async fn examine_probed(
    api: &impl Api,
    place: &Place,
    failures: &[String],
) -> Result<Diagnosis> {
    diagnose(api, place, Depth::Everything, failures).await
}

/// The servers and their roles. The report has problems only if the diagnosis has findings about the servers.
///
/// # Errors
/// When the release cannot be read, or its servers cannot be queried.
pub async fn topology(api: &impl Api, place: &Place) -> Result<Report> {
    judged_topology(api, place).await
}

fn judged_topology<'a>(
    api: &'a dyn DynApi,
    place: &'a Place,
) -> LocalBoxFuture<'a, Result<Report>> {
    Box::pin(async move {
        let report = async {
            let (family, access) = families::read(api, place).await?;
            (family.topology)(&access).await
        };
        let (report, found) =
            futures::try_join!(report, diagnose(api, place, Depth::Servers, &[]))?;
        let findings = found
            .findings
            .iter()
            .filter(|finding| finding.is_about_servers());
        let problems: Vec<_> = findings
            .map(|it| Problem::new(it.id, format!("({}): {}", it.title, it.evidence.join("; "))))
            .collect();
        // A diagnosis overlooks what an operation does on purpose.
        let keeps_details =
            !problems.is_empty() || !found.has_queried_servers || found.has(Kind::OperationRunning);
        Ok(report.judged(problems, keeps_details))
    })
}

pub(crate) fn diagnose<'a>(
    api: &'a dyn DynApi,
    place: &'a Place,
    depth: Depth,
    probe_failures: &'a [String],
) -> LocalBoxFuture<'a, Result<Diagnosis>> {
    Box::pin(async move {
        let mut found = Diagnosis::default();
        let mut seen = Box::pin(Observation::read(api, place, &mut found)).await?;
        if depth > Depth::Objects && families::of_chart(&seen.desired.chart).is_some() {
            Box::pin(seen.read_rendered(api, place, &mut found)).await;
        }
        examine_objects(&seen, &mut found);
        for failure in probe_failures {
            let remedy = Remedy::inspect(
                "Fix the other findings first. If there are none, check DNS and the network between the pods.",
                seen.cli("topology", ""),
            );
            found.add(Kind::ProbeFailed, failure, remedy);
        }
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
    // Between an upgrade's hooks, the objects are those of two revisions.
    if !is_operating && !found.has(Kind::HelmPending) {
        drift::examine(seen, found);
        disks::examine_claims(seen, found);
    }
    secrets::examine(seen, found);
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
            Box::pin(examine_rocketmq(api, seen, &access, depth, found)).await
        }
        midships_model::rabbitmq::CHART => {
            Box::pin(examine_rabbitmq(seen, &access, depth, found)).await
        }
        _ => {
            let wanted = found.known(SETTINGS, redis_drift::Wanted::of(seen));
            let names = wanted
                .as_ref()
                .map(redis_drift::Wanted::names)
                .unwrap_or_default();
            let reports = bounded(redis::query(seen, &access, &names)).await?;
            redis::examine(seen, &reports, found);
            if let Some(wanted) = wanted.filter(|_| rollout::is_settled(seen, found)) {
                redis_drift::examine(seen, &wanted, &reports, found);
            }
            Ok(())
        }
    }
}

async fn examine_rocketmq(
    api: &dyn DynApi,
    seen: &Observation,
    access: &Access,
    depth: Depth,
    found: &mut Diagnosis,
) -> Result<()> {
    let is_thorough = depth == Depth::Everything;
    let consumers = async {
        if is_thorough {
            bounded(rocketmq::query_consumers(seen, access)).await
        } else {
            Ok(<_>::default())
        }
    };
    let brokers = async {
        let clusters = bounded(rocketmq::query(access)).await?;
        let client = api.client(&seen.desired.namespace).filter(|_| is_thorough);
        let pairs = bounded(divergence::query(seen, access, &clusters, client.as_ref())).await;
        Ok::<_, Refusal>((rocketmq::name_pods(clusters, access), pairs))
    };
    let (brokers, consumers, survey) = futures::join!(
        brokers,
        consumers,
        bounded(rocketmq_survey::query(seen, access))
    );
    let (clusters, pairs) = brokers?;
    rocketmq::examine(seen, &clusters, found);
    let pairs = found.known("commit logs", pairs).unwrap_or_default();
    let differing = pairs
        .iter()
        .filter(|(.., difference)| matches!(difference, Ok(Some(_))));
    let explained: Vec<_> = differing.map(|(replica, ..)| replica.clone()).collect();
    divergence::examine(seen, pairs, found);
    if let Some(survey) = found
        .known(SETTINGS, survey)
        .filter(|_| !found.has(Kind::OperationRunning))
    {
        if rollout::is_settled(seen, found) {
            rocketmq_drift::examine(seen, &survey, found);
        }
        rocketmq_elections::examine(seen, &survey, found);
        rocketmq_routes::examine(seen, &survey, found);
        let client = api.client(&seen.desired.namespace);
        let masters = survey.masters().filter(|_| is_thorough);
        let groups = masters.map(|master| {
            within(
                COMPARISON_TIMEOUT,
                rocketmq_replicas::query(access, client.as_ref(), &survey, master),
            )
        });
        for copies in futures::future::join_all(groups).await {
            if let Some(copies) = found.known(rocketmq_replicas::SUBJECT, copies) {
                rocketmq_replicas::examine(seen, copies, &explained, found);
            }
        }
    }
    let (groups, stuck) = found.known("consumers", consumers).unwrap_or_default();
    rocketmq::examine_consumers(seen, &groups, &stuck, found);
    if is_thorough {
        let overruns = bounded(rocketmq_offsets::query(seen, access)).await;
        let overruns = found
            .known("consumer offsets", overruns)
            .unwrap_or_default();
        rocketmq_offsets::examine(seen, &overruns, found);
    }
    Ok(())
}

async fn examine_rabbitmq(
    seen: &Observation,
    access: &Access,
    depth: Depth,
    found: &mut Diagnosis,
) -> Result<()> {
    let flow = async {
        if depth == Depth::Everything {
            bounded(rabbitmq_flow::query(seen, access)).await
        } else {
            Ok(<_>::default())
        }
    };
    let (status, queues, flow, survey) = futures::join!(
        bounded(rabbitmq::query(access)),
        bounded(rabbitmq::query_queues(access)),
        flow,
        bounded(rabbitmq_drift::query(seen, access))
    );
    rabbitmq::examine(seen, &status?, found);
    let queues = found.known("queues", queues).unwrap_or_default();
    rabbitmq::examine_queues(seen, &queues, found);
    let flow = found.known("message flow", flow).unwrap_or_default();
    rabbitmq_flow::examine(seen, &flow, found);
    if let Some(survey) = found
        .known(SETTINGS, survey)
        .filter(|_| rollout::is_settled(seen, found))
    {
        rabbitmq_drift::examine(seen, &survey, found);
    }
    Ok(())
}

async fn bounded<T>(query: impl Future<Output = Result<T>>) -> Result<T> {
    within(SERVER_TIMEOUT, query).await
}

async fn within<T>(limit: Duration, query: impl Future<Output = Result<T>>) -> Result<T> {
    let late = |_| Refusal::unusable(format!("no response within {} s", limit.as_secs()));
    tokio::time::timeout(limit, Box::pin(query))
        .await
        .map_err(late)?
}
