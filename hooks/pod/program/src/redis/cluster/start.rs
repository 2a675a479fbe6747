//! Configures a cluster node that is about to start.

use midships_client_redis::ClusterNodes;
use midships_pod_decisions::redis::history;

use super::{reclaim, returning};
use crate::environment::{self, split_ordinal, variable};
use crate::outcome::Result;
use crate::redis::facts::Facts;
use crate::redis::settings::{Keeps, Settings};
use crate::redis::{data, nodes_file, shards};
use crate::{files, log};

const DOMAIN: &str = "midships-domain";

/// The `min-replicas-to-write` of a master until it is confirmed.
pub(super) const UNCONFIRMED_REPLICAS: &str = "999999";

/// Removes what the volume must not remember.
pub(in crate::redis) fn forget_outdated() -> Result {
    // A server that starts with keys in slots that it knows no owner of takes those slots.
    if files::exists(nodes_file::FORGOTTEN) {
        log::say(
            "this server was removed from the cluster; deleting its replicated data and starting as a new node",
        );
        nodes_file::remove()?;
        data::store::remove_all()?;
        [history::FILE, nodes_file::FORGOTTEN]
            .into_iter()
            .try_for_each(files::remove)?;
    }
    // On a volume that was copied from another release, the original would take this server for its own node at a new address.
    let domain = variable("SERVERS");
    if files::read(DOMAIN).trim_end() != domain {
        if files::size(nodes_file::FILE) > 0 {
            nodes_file::readdress(|_| Some("127.0.0.1:1@1".to_owned()))?;
        }
        drop(files::write(DOMAIN, &format!("{domain}\n")));
    }
    [shards::UNCONFIRMED, reclaim::FOLLOWED]
        .into_iter()
        .try_for_each(files::remove)
}

/// Whether the cluster has several servers, and no other announces a host name. Servers before 7.0 drop every message that has one, so a
/// hook Job sets the first after the last restart. A server with an empty volume asks its peers.
async fn may_have_old_peers(mut nodes: Option<ClusterNodes>) -> bool {
    let has_others = |nodes: &ClusterNodes| shards::known(nodes).next().is_some();
    if !nodes.as_ref().is_some_and(has_others) {
        let peers = shards::others();
        let lists =
            futures::future::join_all(peers.iter().take(3).map(|pod| shards::nodes_of(pod))).await;
        nodes = lists.into_iter().flatten().find(has_others);
    }
    nodes.is_some_and(|nodes| nodes.others.values().all(|node| node.host_name.is_empty()))
}

/// Says where the server is. Its master gets the pod's address in any case, because through a node port it would see the node's.
async fn announce(settings: &mut Settings, nodes: Option<ClusterNodes>) -> Result {
    let (pod, address, node) = (
        environment::pod(),
        variable("POD_ADDRESS"),
        variable("NODE_ADDRESS"),
    );
    // The PID file's name tells the hook Jobs where node ports would reach the server.
    settings.add(&format!(
        "replica-announce-ip {address}\npidfile {}/on-{node}",
        files::spelled("/run/redis")
    ));
    let node_ports = files::read("/config/server/node-ports");
    settings.add(&format!(
        "cluster-announce-ip {}",
        if node_ports.is_empty() { address } else { node }
    ));
    // Those of the first server, each raised by the place of this one.
    for (name, first) in node_ports
        .split_whitespace()
        .filter_map(|setting| setting.split_once('='))
    {
        let (shard, ordinal) = split_ordinal(&pod);
        let place =
            split_ordinal(shard).1 * variable("NODE_PORTS_OF_SHARD").parse::<u64>()? + ordinal;
        settings.add(&format!("{name} {}", first.parse::<u64>()? + place));
    }
    if node_ports.is_empty() && settings.value("cluster-preferred-endpoint-type").is_some() {
        if may_have_old_peers(nodes).await {
            settings.add("cluster-preferred-endpoint-type ip");
        } else {
            settings.add(&format!(
                "cluster-announce-hostname {pod}{}",
                files::read("/config/server/name")
            ));
        }
    }
    Ok(())
}

/// `alive_at` is when the volume was last in use.
pub(in crate::redis) async fn prepare(
    settings: &mut Settings,
    alive_at: u64,
    keeps: Keeps,
) -> Result {
    let (nodes, mut history) = (nodes_file::read()?, Facts::own().history);
    announce(settings, nodes.clone()).await?;
    // A server that has never known another is for a hook Job to add.
    let Some(nodes) = nodes.filter(|nodes| shards::known(nodes).next().is_some()) else {
        return Ok(());
    };
    if shards::has_slots(&nodes.myself) && !shards::peers().is_empty() {
        returning::yield_to_replica(&nodes.myself, &mut history, alive_at, keeps).await?;
        Facts {
            history,
            ..Facts::default()
        }
        .publish()?;
        // On its own, a master that a failover has replaced would serve its old data for one node timeout.
        files::mark(shards::UNCONFIRMED)?;
        settings.add(&format!("min-replicas-to-write {UNCONFIRMED_REPLICAS}"));
    } else if history.was_master == Some(false) {
        // A master of chart 0.7 reads the time of a restarted replica's data in this setting, which only Sentinel uses.
        settings.add(&format!("replica-priority {}", history.age.time));
        reclaim::remember(&nodes)?;
    }
    Ok(())
}
