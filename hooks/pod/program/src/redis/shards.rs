//! The pods of a Redis Cluster, and when one of its servers is ready.

use midships_client_redis::{ClusterNodes, Health, InfoFields, Node, Role};

use super::session::{Call, Replication, Session};
use super::settings::{Settings, listed};
use crate::environment::{self, split_ordinal, variable};
use crate::files;

/// Exists from a master's start until it is known that no failover has replaced it.
pub(super) const UNCONFIRMED: &str = "/run/redis/unconfirmed";

pub(super) fn host(pod: &str) -> String {
    format!("{pod}.{}", variable("SERVERS"))
}

pub(super) async fn connect(pod: &str) -> Call<Session> {
    Session::peer(&host(pod), Settings::declared().port()).await
}

pub(super) async fn nodes_of(pod: &str) -> Call<ClusterNodes> {
    connect(pod).await?.nodes().await
}

/// The other pods of the release.
pub(super) fn others() -> Vec<String> {
    let own = environment::pod();
    listed("servers")
        .into_iter()
        .filter(|pod| *pod != own)
        .collect()
}

/// The other pods of this pod's shard.
pub(super) fn peers() -> Vec<String> {
    let own = environment::pod();
    others()
        .into_iter()
        .filter(|pod| split_ordinal(pod).0 == split_ordinal(&own).0)
        .collect()
}

/// The other nodes whose handshake is complete.
pub(super) fn known(nodes: &ClusterNodes) -> impl Iterator<Item = &Node> {
    nodes.others.values().filter(|node| !node.is_meeting)
}

pub(super) fn has_slots(node: &Node) -> bool {
    node.is_master() && !node.slots.is_empty()
}

/// The node from which the queried server replicates.
pub(super) fn master_of(nodes: &ClusterNodes) -> Option<&Node> {
    match &nodes.myself.role {
        Role::Replica { of } => nodes.others.get(of.as_ref()?),
        _ => None,
    }
}

/// For how many seconds a replica has had no link, or `None` if it has had none since its start. It then reports -1, or the time since 1970.
pub(super) fn link_down_since(info: &InfoFields) -> Option<u64> {
    let seconds = if info.is_linked() {
        Some(0)
    } else {
        info.value("master_link_down_since_seconds")
    };
    seconds.filter(|seconds| *seconds < 1_000_000_000)
}

/// Whether a replica without a link lacks data that a running master has. One whose master has been silent since has all that there is.
fn lacks_data(info: &InfoFields, nodes: &ClusterNodes, now: u64) -> bool {
    let lost_at = link_down_since(info).map_or(0, |seconds| now.saturating_sub(seconds));
    // Neither time is exact to the second.
    info.truth("master_sync_in_progress") == Some(true)
        || master_of(nodes).is_some_and(|master| {
            master.health == Health::Well && master.last_pong / 1000 > lost_at + 2
        })
}

pub(super) async fn why_unready(server: &Session, info: &InfoFields) -> Call<Option<&'static str>> {
    if files::exists(UNCONFIRMED) {
        return Ok(Some(
            "the other masters have not confirmed yet that no failover has replaced this one",
        ));
    } else if !info.is_master() {
        let lacks_data =
            !info.is_linked() && lacks_data(info, &server.nodes().await?, files::now());
        return Ok(lacks_data.then_some("this replica has not finished syncing with its master"));
    } else if server
        .info(&["CLUSTER", "INFO"])
        .await?
        .text("cluster_state")
        == Some("ok")
    {
        return Ok(None);
    }
    // A member stays ready during an outage of the cluster.
    let nodes = server.nodes().await?;
    let is_member = has_slots(&nodes.myself) && known(&nodes).next().is_some();
    Ok((!is_member).then_some(
        "[awaits-data] this server has not joined the cluster yet; the hook Job of helm install, helm upgrade or selfHealing adds it",
    ))
}
