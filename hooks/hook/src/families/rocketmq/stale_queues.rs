//! Refuses a topic transfer into a group whose replica still has the queues of an earlier topic with that name.
//!
//! A replica keeps them if it is older than 5.1.4, or missed the deletion. While its master is down, it would serve the old messages at
//! the offsets of the new ones, which consumers would then skip.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{ClusterInfo, QueueRange, Reply, Request};
use midships_engine::step::Problem;
use midships_model::rocketmq_topic_transfer::Action;
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::transfer_topic::wish::Wish;

use super::adapter::Rocketmq;
use super::credentials::cluster_infos;
use super::store::queues::bounds;

/// Checks the target's replicas that respond. The transfer itself waits for name servers and masters that do not.
pub async fn check(servers: &Rocketmq, wish: &Wish) -> Result<(), Problem> {
    if wish.action != Action::Transfer {
        return Ok(());
    }
    let infos = cluster_infos(servers.client(), wish).await;
    let route = route(servers, wish).await;
    let counts = route.values();
    let count = counts.map(|range| range.read_queues.max(range.write_queues));
    let queues: BTreeSet<_> = (0..count.max().unwrap_or(0))
        .map(|queue| (wish.topic.clone(), queue))
        .collect();
    let mut stale = Vec::new();
    for master in wish.target.masters(&Vec::from_iter(&infos)) {
        // A group that has the topic is `doctor`'s to compare, and a transfer that has created it there must be able to resume.
        if route.contains_key(&master.name) {
            continue;
        }
        for address in replica_addresses(&infos, &master) {
            let replica = Broker {
                address: address.clone(),
                ..master.clone()
            };
            if let Ok(ends) = bounds(servers, &replica, queues.clone(), true).await
                && let Ok(of_master) = bounds(servers, &master, queues.clone(), true).await
                && ends.iter().any(|(id, end)| Some(end) > of_master.get(id))
            {
                stale.push(format!("{address} of group {}", master.name));
            }
        }
    }
    if stale.is_empty() {
        return Ok(());
    }
    Err(Problem::new(
        "target",
        format!(
            "these replicas still have the queues of an earlier topic {}, and would serve its messages instead of the new ones: {}",
            wish.topic,
            stale.join(", ")
        ),
        "run `kubectl midships rebuild RELEASE POD` for each, and retry the transfer. If midships did not install them, stop each one \
         and delete the topic's directory in `store/consumequeue`",
    ))
}

/// The topic's queues by group, as any name server lists them.
async fn route(servers: &Rocketmq, wish: &Wish) -> BTreeMap<String, QueueRange> {
    let topic = wish.topic.clone();
    let request = Request::TopicRoute { topic };
    let mut queues = BTreeMap::new();
    for server in &wish.name_servers {
        let response = servers.client().call(server, &request).await;
        if let Ok(Reply::Route(Some(route))) = response.map(|response| response.reply) {
            queues.extend(route.queues);
        }
    }
    queues
}

fn replica_addresses<'a>(infos: &'a [ClusterInfo], master: &Broker) -> BTreeSet<&'a String> {
    let groups = infos
        .iter()
        .filter_map(|info| info.brokers.get(&master.name));
    let addresses = groups.flat_map(|group| group.addresses.values());
    addresses
        .filter(|address| **address != master.address)
        .collect()
}
