//! Brings a server together with those that it knew, at their new addresses. If all pods are recreated at once, none has a right one.
//!
//! Only servers of the release are asked, by the names of their pods. One is met only if this server knows it, and if the server at its
//! new address confirms its ID. So nothing here can merge two clusters.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use futures::StreamExt;
use midships_client_redis::{ClusterBusLinkState, ClusterNodes, Node, NodeId};

use super::start::UNCONFIRMED_REPLICAS;
use crate::outcome::Result;
use crate::redis::session::{self, Local, Session};
use crate::redis::shards::{self, UNCONFIRMED};
use crate::{files, log};

/// How many pods are asked at once.
const AT_ONCE: usize = 16;

struct Meeting {
    began: Instant,
    /// The same, in Unix milliseconds. The server sets the last response of all others to the time at which it reads its list.
    since: u128,
    /// The node in each pod that has been asked.
    met: BTreeMap<String, NodeId>,
    /// The nodes that list this one as a master with slots.
    confirming: BTreeSet<NodeId>,
}

pub(in crate::redis) async fn run(local: &Local) {
    local.await_loaded().await;
    let since = files::since_1970(std::time::SystemTime::now()).as_millis();
    let mut meeting = Meeting {
        began: Instant::now(),
        since,
        met: BTreeMap::new(),
        confirming: BTreeSet::new(),
    };
    let mut complaint = log::Complaint::default();
    loop {
        match meeting.round(local).await {
            Ok(true) => return,
            outcome => complaint.note(outcome.map(drop)),
        }
        let milliseconds = match meeting.began.elapsed().as_secs() {
            0..3 => 250,
            3..120 => 1000,
            _ => 10_000,
        };
        tokio::time::sleep(Duration::from_millis(milliseconds)).await;
    }
}

impl Meeting {
    /// A connection says nothing, because it counts as one before it is made.
    fn is_silent(&self, node: &Node) -> bool {
        u128::from(node.last_pong) <= self.since || node.link != ClusterBusLinkState::Connected
    }

    /// Returns whether all known nodes have responded.
    async fn round(&mut self, local: &Local) -> Result<bool> {
        let server = local.get().await?;
        let nodes = server.nodes().await?;
        if !shards::known(&nodes).any(|node| self.is_silent(node)) {
            return admit_clients(&server).await.map(|()| true);
        }
        self.confirm(&server, &nodes).await?;
        let is_reached = |pod: &String| {
            self.met.get(pod).is_some_and(|id| {
                nodes
                    .others
                    .get(id)
                    .is_none_or(|node| !self.is_silent(node))
            })
        };
        let pods: Vec<_> = shards::others()
            .into_iter()
            .filter(|pod| !is_reached(pod))
            .collect();
        let mut responses = futures::stream::iter(pods)
            .map(async |pod| (shards::nodes_of(&pod).await, pod))
            .buffer_unordered(AT_ONCE);
        while let Some((theirs, pod)) = responses.next().await {
            let Ok(theirs) = theirs else { continue };
            let Node {
                id,
                host,
                port,
                bus_port,
                ..
            } = &theirs.myself;
            if theirs
                .others
                .get(&nodes.myself.id)
                .is_some_and(shards::has_slots)
                && self.confirming.insert(id.clone())
            {
                self.confirm(&server, &nodes).await?;
            }
            let has_moved = nodes.others.get(id).is_some_and(|it| {
                self.is_silent(it) && (&it.host, it.bus_port) != (host, *bus_port)
            });
            // It may have responded before it has learned its own address.
            let found = async {
                Session::peer(host, (*port).into())
                    .await?
                    .ask(&["CLUSTER", "MYID"])
                    .await
            };
            if has_moved
                && found
                    .await
                    .is_ok_and(|found| session::text(&found) == id.as_str())
            {
                log::say(&format!(
                    "pod {pod} moved to {host}:{port}; sending CLUSTER MEET"
                ));
                server
                    .tell(&[
                        "CLUSTER",
                        "MEET",
                        host,
                        &port.to_string(),
                        &bus_port.to_string(),
                    ])
                    .await?;
            }
            self.met.insert(pod, id.clone());
        }
        Ok(false)
    }

    /// Admits clients once a majority of the masters list this one or have gossiped with it, or once Redis rejects their commands itself.
    async fn confirm(&self, server: &Session, nodes: &ClusterNodes) -> Result {
        if !files::exists(UNCONFIRMED) {
            return Ok(());
        }
        let masters = || nodes.all().filter(|node| shards::has_slots(node));
        let votes = masters().filter(|node| {
            node.id == nodes.myself.id
                || self.confirming.contains(&node.id)
                || !self.is_silent(node)
        });
        // A master reports a failed cluster for its first two seconds in any case.
        let is_down = async || {
            Result::Ok(
                server
                    .info(&["CLUSTER", "INFO"])
                    .await?
                    .text("cluster_state")
                    == Some("fail"),
            )
        };
        if votes.count() * 2 > masters().count()
            || (self.began.elapsed() >= Duration::from_secs(4) && is_down().await?)
        {
            admit_clients(server).await?;
        }
        Ok(())
    }
}

async fn admit_clients(server: &Session) -> Result {
    // A hook Job may have set a fence of its own since.
    if files::exists(UNCONFIRMED)
        && server.setting("min-replicas-to-write").await? == UNCONFIRMED_REPLICAS
    {
        server.set("min-replicas-to-write", "0").await?;
    }
    files::remove(UNCONFIRMED)
}
