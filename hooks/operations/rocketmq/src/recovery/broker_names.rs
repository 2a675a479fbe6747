//! `check_broker_names`: refuses a broker name that another release has registered. Name servers accept both brokers, and the
//! route then flips between two unrelated message stores.

use midships_client_rocketmq::{ClusterInfo, Request};
use midships_engine::step::{PlanningOutcome, Problem};

use crate::desired::{Broker, DesiredRelease};
use crate::survey::{self, PlanningResult, steps_or};
use crate::view::{ObservationReader, ask_pods, ask_stateful_sets, list_of, settings_query};
use crate::vocabulary::Query;

/// The error that blocks a first install if this name server already lists one of the release's
/// broker names.
#[must_use]
pub fn taken(desired: &DesiredRelease, server: &str, info: &ClusterInfo) -> Option<Problem> {
    desired.brokers.iter().find_map(|broker| {
        let address = info.brokers.get(&broker.name)?.addresses.values().next()?;
        Some(refusal(&broker.name, server, address))
    })
}

pub(super) fn queries(desired: &DesiredRelease) -> Vec<Query> {
    let mut queries = vec![
        ask_stateful_sets(&desired.full_name),
        ask_pods(&desired.full_name),
    ];
    let servers = desired.name_servers.iter();
    queries.extend(servers.map(|server| Query::rocketmq(server, Request::ClusterInfo)));
    if desired.own_name_servers.is_empty() {
        queries.extend(desired.brokers.iter().map(settings_query));
    }
    queries
}

/// Checks only registrations that the upgrade would add, so that an existing conflict never blocks a repair.
pub(super) fn plan(desired: &DesiredRelease, view: ObservationReader<'_>) -> PlanningResult {
    let (sets, pods) = view.sets_and_pods(&desired.full_name)?;
    let exists = |broker: &Broker| {
        // If `brokers.naming` has changed, the group's existing StatefulSets have other names. They
        // still count as this release's, because a later check rejects that change with a clearer
        // message.
        let is_of_group = |set| {
            desired
                .standing_broker(set)
                .is_some_and(|it| it.name == broker.name)
        };
        sets.iter()
            .any(|set| set.name == broker.stateful_set() || is_of_group(set))
            || pods.iter().any(|pod| pod.name == broker.pod)
    };
    for server in &desired.name_servers {
        let Ok(info) = view.cluster_info(server) else {
            continue;
        };
        for members in desired
            .brokers
            .chunk_by(|one, other| one.name == other.name)
        {
            let Some(listed) = info.brokers.get(&members[0].name) else {
                continue;
            };
            let own = if members.iter().any(exists) {
                joining_addresses(members, server, view)
            } else if desired.own_name_servers.is_empty() {
                // With external name servers, treat no registered address as this release's own,
                // because a release of the same name in another Kubernetes cluster has the same
                // Service names.
                Some(Vec::new())
            } else {
                Some(
                    members
                        .iter()
                        .map(|broker| broker.address.clone())
                        .collect(),
                )
            };
            let mut addresses = listed.addresses.values();
            if own.is_some_and(|own| !addresses.clone().any(|address| own.contains(address)))
                && let Some(address) = addresses.next()
            {
                return Ok(PlanningOutcome::Refused(refusal(
                    &members[0].name,
                    server,
                    address,
                )));
            }
        }
    }
    if sets.is_empty() {
        return Ok(survey::release_absent());
    }
    Ok(steps_or(None, "no other release uses these broker names"))
}

/// The addresses that a running group advertises, if it is known not to use this name server yet.
fn joining_addresses(
    members: &[Broker],
    server: &str,
    view: ObservationReader<'_>,
) -> Option<Vec<String>> {
    let advertised = |broker: &Broker| {
        let settings = view.settings(&broker.address).ok()?;
        let host = settings.properties.get("brokerIP1")?;
        let (_, port) = broker.address.rsplit_once(':')?;
        (!list_of(settings.name_servers()).contains(server)).then(|| format!("{host}:{port}"))
    };
    members.iter().map(advertised).collect()
}

fn refusal(name: &str, server: &str, address: &str) -> Problem {
    Problem {
        object: "brokers.namePrefix".to_owned(),
        why: format!("broker name `{name}` is taken: name server {server} lists it at {address}"),
        remedy: "install with a `brokers.namePrefix` that no other release on these name servers \
                 uses. If that broker was just removed, retry in two minutes"
            .to_owned(),
    }
}

#[cfg(test)]
mod tests;
