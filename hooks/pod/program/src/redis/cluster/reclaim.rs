//! Takes over the slots of a master that was restored to a snapshot from its time as a replica.
//!
//! The cluster drops such a master's slots, and the shard then has only replicas.

use std::time::Duration;

use futures::future::join_all;
use midships_client_redis::{ClusterNodes, Node, NodeId, Slots};
use midships_pod_decisions::redis::shard::is_newer;
use tokio::time::sleep;

use super::returning::Replica;
use crate::outcome::Result;
use crate::redis::facts::Facts;
use crate::redis::session::{Local, Replication};
use crate::redis::shards;
use crate::{environment, files, log};

/// The master and its slots as of this replica's start, until the replica is in sync.
pub(super) const FOLLOWED: &str = "/run/redis/followed";

pub(super) fn remember(nodes: &ClusterNodes) -> Result {
    match shards::master_of(nodes).filter(|master| !master.slots.is_empty()) {
        Some(master) => files::write(
            FOLLOWED,
            &serde_json::to_string(&(&master.id, &master.slots))?,
        ),
        None => Ok(()),
    }
}

pub(in crate::redis) async fn run(local: &Local) {
    local.await_loaded().await;
    let mut complaint = log::Complaint::default();
    while let Ok((master, slots)) = serde_json::from_str(&files::read(FOLLOWED)) {
        sleep(Duration::from_secs(2)).await;
        complaint.note(round(local, &master, &slots).await);
    }
}

async fn round(local: &Local, master: &NodeId, slots: &Slots) -> Result {
    let server = local.get().await?;
    let (info, nodes) = (
        server.info(&["INFO", "replication"]).await?,
        server.nodes().await?,
    );
    if nodes.myself.is_master() || info.is_linked() {
        return files::remove(FOLLOWED);
    } else if nodes.others.get(master).is_none_or(Node::is_master) {
        return Ok(());
    }
    let (peers, own) = (shards::peers(), Facts::own().history.age);
    let gives_way = peers.iter().map(async |pod| {
        Replica::ask(pod)
            .await
            .is_some_and(|peer| match peer.told.facts() {
                // Of equal copies, the first pod's takes over.
                Some(_) => {
                    is_newer(own, peer.age, 0)
                        || (own.is_intact()
                            && !is_newer(peer.age, own, 0)
                            && *pod > environment::pod())
                }
                None => peer.age.time > 0 && is_newer(own, peer.age, 0),
            })
    });
    if join_all(gives_way).await.contains(&false) {
        return Ok(());
    }
    log::say("the master has returned as a replica with older data: taking over its slots");
    let slots: Vec<_> = slots.iter().map(|slot| slot.to_string()).collect();
    let addition: Vec<_> = ["CLUSTER", "ADDSLOTS"]
        .into_iter()
        .chain(slots.iter().map(String::as_str))
        .collect();
    server
        .all(&[&["CLUSTER", "FAILOVER", "TAKEOVER"], &addition])
        .await?;
    // A peer accepts this server as its master only once it has heard of the takeover.
    for pod in &peers {
        for _ in 0..30 {
            let follow = async {
                shards::connect(pod)
                    .await?
                    .tell(&["CLUSTER", "REPLICATE", nodes.myself.id.as_str()])
                    .await
            };
            if follow.await.is_ok() {
                break;
            }
            sleep(Duration::from_secs(1)).await;
        }
    }
    Ok(())
}
