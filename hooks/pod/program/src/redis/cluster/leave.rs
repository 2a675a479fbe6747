//! What a cluster node does before it stops. A master has a replica take over, so that its slots are served without a break.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use futures::StreamExt;
use midships_client_redis::NodeId;

use super::site;
use crate::outcome::Result;
use crate::redis::facts::Facts;
use crate::redis::keeper::Keeper;
use crate::redis::session::{Local, Replication, Session};
use crate::redis::settings::Settings;
use crate::redis::{departure, nodes_file, shards};
use crate::{files, log, status};

/// Longer than a server gives a manual failover.
const ATTEMPT: Duration = Duration::from_secs(6);
/// An attempt fails if replicas of two shards ask for votes at the same moment, as when a node is drained.
const ATTEMPTS: usize = 5;

pub(in crate::redis) async fn run(local: &Local, keeper: &mut Keeper) -> Result {
    if site::is_standby() {
        return Ok(());
    }
    let (server, info) = local.get_patiently().await?;
    let nodes = server.nodes().await?;
    let mut complaint = log::Complaint::default();
    if shards::has_slots(&nodes.myself) {
        complaint.note(hand_over(local).await);
    } else {
        // The server does not forget the others itself. While it still responds, it would tell clients that there are no slots.
        let has_own_keys =
            info.is_master() && server.ask(&["DBSIZE"]).await? != redis::Value::Int(0);
        if !has_own_keys && is_forgotten(&nodes.myself.id).await {
            log::say("this server was removed from the cluster and will restart as a new node");
            return files::mark(nodes_file::FORGOTTEN);
        } else if info.is_linked() {
            complaint.note(departure::catch_up(&server, &info).await);
        }
    }
    // A replica may have been promoted meanwhile.
    let (server, info) = local.get_patiently().await?;
    if info.is_master() && !info.replicas().is_empty() {
        complaint.note(departure::end_writes(&server).await);
    }
    complaint.note(nodes_file::keep_copy(&server).await);
    keeper.round(local, true).await
}

/// Has the replica with the most data take over. It waits until it has everything.
async fn hand_over(local: &Local) -> Result {
    for attempt in 0..ATTEMPTS {
        let (server, info) = local.get_patiently().await?;
        if !info.is_master() {
            return Ok(());
        }
        let mut replicas = info.replicas();
        replicas.sort_by_key(|(_, offset)| Reverse(*offset));
        let mut staying = Vec::new();
        for (address, _) in replicas {
            if status::ask::<Facts>(&address)
                .await
                .facts()
                .is_none_or(|facts| !facts.is_leaving)
            {
                staying.push(address);
            }
        }
        let Some(address) = staying.iter().cycle().nth(attempt) else {
            break;
        };
        log::say(&format!("switching over to {address}"));
        let (request, began) = (
            async {
                Session::peer(address, Settings::declared().port())
                    .await?
                    .tell(&["CLUSTER", "FAILOVER"])
                    .await
            },
            Instant::now(),
        );
        if let Err(error) = request.await {
            log::say(&error.to_string());
            tokio::time::sleep(Duration::from_secs(1)).await;
            continue;
        }
        while began.elapsed() < ATTEMPT {
            // Before Redis 6.2, the failover pauses this client too.
            if server
                .info(&["INFO", "replication"])
                .await
                .is_ok_and(|info| !info.is_master())
            {
                log::say(&format!("{address} is now the master"));
                return Ok(());
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
    log::say("no replica took over; stopping without a switchover");
    Ok(())
}

/// Whether a master with slots responds, and none that does knows this server.
async fn is_forgotten(own: &NodeId) -> bool {
    let ask_all = async {
        let mut responses = futures::stream::iter(shards::others())
            .map(async |pod| shards::nodes_of(&pod).await)
            .buffer_unordered(8);
        let mut has_response = false;
        while let Some(response) = responses.next().await {
            match response
                .ok()
                .filter(|theirs| shards::has_slots(&theirs.myself))
            {
                Some(theirs) if theirs.others.contains_key(own) => return false,
                theirs => has_response |= theirs.is_some(),
            }
        }
        has_response
    };
    tokio::time::timeout(Duration::from_secs(10), ask_all)
        .await
        .unwrap_or(false)
}
