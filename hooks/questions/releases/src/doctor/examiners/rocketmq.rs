//! Examines the name servers, brokers and consumers of RocketMQ.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::api::{Result, UserFacingError};
use crate::doctor::catalog::FindingKind;
use crate::doctor::examiner::{
    ProductChecks, SETTINGS, ServerQueryContext, with_server_timeout, with_timeout,
};
use crate::doctor::finding::Diagnosis;
use crate::doctor::{
    divergence, rocketmq, rocketmq_drift, rocketmq_elections, rocketmq_offsets, rocketmq_replicas,
    rocketmq_routes, rocketmq_survey, rollout, sites,
};
use crate::families;

/// The time limit for comparing replicas with a master that has this many topics. The comparison
/// sends requests for each topic, often through a port-forward.
fn comparison_timeout(topics: usize) -> Duration {
    Duration::from_secs(45 + topics as u64 / 20)
}

pub(super) const EXAMINER: ProductChecks = ProductChecks {
    family: &families::rocketmq::FAMILY,
    servers: |servers, found| Box::pin(examine(servers, found)),
    links: sites::rocketmq::LINKS,
};

async fn examine(servers: ServerQueryContext<'_>, found: &mut Diagnosis) -> Result<()> {
    let ServerQueryContext {
        api,
        seen,
        access,
        is_thorough,
    } = servers;
    let consumers = async {
        if is_thorough {
            with_server_timeout(rocketmq::query_consumers(seen, access)).await
        } else {
            Ok(<_>::default())
        }
    };
    let brokers = async {
        let clusters = with_server_timeout(rocketmq::query(access)).await?;
        let client = api.client(&seen.desired.namespace).filter(|_| is_thorough);
        let pairs =
            with_server_timeout(divergence::query(seen, access, &clusters, client.as_ref())).await;
        Ok::<_, UserFacingError>((rocketmq::name_pods(clusters, access), pairs))
    };
    let (brokers, consumers, survey) = futures::join!(
        brokers,
        consumers,
        with_server_timeout(rocketmq_survey::query(seen, access))
    );
    let (clusters, pairs) = brokers?;
    rocketmq::examine(seen, &clusters, found);
    let pairs = found
        .value_or_record("commit logs", pairs)
        .unwrap_or_default();
    let differing = pairs
        .iter()
        .filter(|(.., difference)| matches!(difference, Ok(Some(_))));
    let explained: Vec<_> = differing.map(|(replica, ..)| replica.clone()).collect();
    divergence::examine(seen, pairs, found);
    if let Some(survey) = found
        .value_or_record(SETTINGS, survey)
        .filter(|_| !found.has(FindingKind::OperationRunning))
    {
        if rollout::is_settled(seen, found) {
            rocketmq_drift::examine(seen, &survey, found);
        }
        rocketmq_elections::examine(seen, &survey, found);
        rocketmq_routes::examine(seen, &survey, found);
        let client = api.client(&seen.desired.namespace);
        let masters = survey.masters().filter(|_| is_thorough);
        let groups = masters.map(|master| {
            let topics = survey.view().topic_configurations(&master.address);
            with_timeout(
                comparison_timeout(topics.map_or(0, BTreeMap::len)),
                rocketmq_replicas::query(access, client.as_ref(), &survey, master),
            )
        });
        for copies in futures::future::join_all(groups).await {
            if let Some(copies) = found.value_or_record(rocketmq_replicas::SUBJECT, copies) {
                rocketmq_replicas::examine(seen, copies, &explained, found);
            }
        }
    }
    let (groups, stuck) = found
        .value_or_record("consumers", consumers)
        .unwrap_or_default();
    rocketmq::examine_consumers(seen, &groups, &stuck, found);
    if is_thorough {
        let overruns = with_server_timeout(rocketmq_offsets::query(seen, access)).await;
        let overruns = found
            .value_or_record("consumer offsets", overruns)
            .unwrap_or_default();
        rocketmq_offsets::examine(seen, &overruns, found);
    }
    Ok(())
}
