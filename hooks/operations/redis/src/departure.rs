//! Decides which servers a scale-in needs, so that it does not wait for a pod that is down and has no data of its own.

use midships_client_kubernetes::DataVolume;
use midships_client_redis::{MigrationDirection, Node};
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::RequestFailure;

use crate::desired::{Server, Shard};
use crate::view::{ClusterTopology, ObservationReader, ask_nodes, ask_pods, ask_stateful_sets};
use crate::vocabulary::Query;

/// The advice shown to the user when a scale-in is blocked by a server that is down.
pub(crate) fn remedy() -> String {
    format!(
        "a scale-in needs the servers that hold data. First {Upgrade} with working values and the current number of shards and \
        replicas, then scale in"
    )
}

/// The servers that take part in a scale-in. All of them responded.
pub(crate) struct ScaleInServers {
    /// The remaining shards that have a master.
    pub(crate) staying: Vec<Shard>,
    /// The servers to remove that are still members of the cluster.
    pub(crate) leaving: Vec<Shard>,
    /// Whether any server to remove owns or imports slots.
    pub(crate) has_slots: bool,
}

/// The queries that [`ScaleInServers::of`] needs for the existing shards.
pub(crate) fn queries(cluster: &str, standing: &[Shard]) -> Vec<Query> {
    ask_nodes(standing)
        .chain([
            ask_stateful_sets(cluster),
            ask_pods(cluster),
            Query::Inventory(cluster.to_owned()),
        ])
        .collect()
}

impl ScaleInServers {
    /// Splits the existing shards into the remaining servers and those to remove.
    ///
    /// # Errors
    /// Returns the unresponsive servers that the scale-in must wait for.
    pub(crate) fn of(
        cluster: &str,
        standing: &[Shard],
        leaves: impl Fn(&Shard, &Server) -> bool,
        view: ObservationReader<'_>,
    ) -> Result<Self, Vec<RequestFailure>> {
        let landscape = view.answering(standing);
        let is_formed = !landscape.assigned().is_empty();
        // Treat the cluster as never created only if no slot is assigned and all servers of shards
        // 0 and 1, which every cluster has, respond. A single empty server is no proof, because it
        // may just have lost its volume.
        let is_uncreated = !is_formed
            && standing
                .iter()
                .filter(|shard| shard.number < 2 && landscape.responding(shard) == **shard)
                .count()
                == 2;
        let mut awaited = Vec::new();
        for shard in standing {
            for server in &shard.servers {
                let Err(silent) = view.nodes(server) else {
                    continue;
                };
                let is_dispensable = !leaves(shard, server)
                    || has_no_volume(cluster, server, view)
                    || if is_formed {
                        owns_nothing(shard, &landscape)
                    } else {
                        is_uncreated || never_served(cluster, server, view)
                    };
                if !is_dispensable || !view.is_unready(cluster, server) {
                    awaited.push(silent);
                }
            }
        }
        if !awaited.is_empty() {
            return Err(awaited);
        }
        let part = |shard, is_leaving: bool| {
            let mut part = landscape.responding(shard);
            part.servers
                .retain(|server| leaves(shard, server) == is_leaving);
            part
        };
        let remaining: Vec<Shard> = standing.iter().map(|shard| part(shard, false)).collect();
        let remaining = view.answering(&remaining);
        let mut departure = Self {
            staying: Vec::new(),
            leaving: Vec::new(),
            has_slots: false,
        };
        for shard in standing {
            let nodes = || {
                landscape
                    .of(shard)
                    .filter(|one| leaves(shard, one.server))
                    .map(|one| one.myself())
            };
            let has_slots =
                nodes().any(|node| !node.slots.is_empty() || !node.migrations.is_empty());
            // Check for a removed replica whose master is gone. It may have the last copy of that
            // master's keys, even if no other server remembers it.
            let has_orphan = landscape
                .of(shard)
                .any(|one| leaves(shard, one.server) && landscape.is_last_copy(&one));
            if has_slots
                || has_orphan
                || nodes().any(|node| remaining.servers().any(|one| one.knows(&node.id)))
            {
                departure.leaving.push(part(shard, true));
            }
            departure.has_slots |= has_slots;
            let is_member = landscape
                .master(shard)
                .is_some_and(|master| !master.is_virgin());
            if is_member && !shard.servers.iter().all(|server| leaves(shard, server)) {
                departure.staying.push(part(shard, false));
            }
        }
        Ok(departure)
    }
}

/// Whether a server's PVC is missing or unbound.
fn has_no_volume(cluster: &str, server: &Server, view: ObservationReader<'_>) -> bool {
    view.inventory(cluster).is_ok_and(|inventory| {
        let is_claimed = inventory
            .workload(server.stateful_set())
            .is_some_and(|workload| matches!(workload.set.data, DataVolume::Claim { .. }));
        is_claimed
            && inventory
                .volume(&server.pod)
                .is_none_or(|volume| volume.is_blank)
    }) && never_served(cluster, server, view)
}

/// Whether no pod has ever been ready on a server's volume. A broken sidecar also keeps a pod with
/// data unready, so callers should prefer what the other servers report.
pub(crate) fn never_served(cluster: &str, server: &Server, view: ObservationReader<'_>) -> bool {
    view.inventory(cluster).is_ok_and(|inventory| {
        inventory
            .workload(server.stateful_set())
            .is_some_and(|workload| inventory.is_unused(workload, &server.pod))
    })
}

/// Whether the responding servers confirm that the unresponsive servers of `shard` neither own nor
/// import slots.
fn owns_nothing<'a>(shard: &'a Shard, landscape: &ClusterTopology<'a>) -> bool {
    if landscape.owner(shard).is_some() {
        return true;
    }

    let is_target = |node: &Node| {
        let mut migrations = landscape
            .servers()
            .flat_map(|one| one.myself().migrations.values());
        migrations
            .any(|migration| matches!(migration, MigrationDirection::To(id) if *id == node.id))
    };
    let is_of = |other: &'a Shard, node: &Node| {
        let pod = node
            .host_name
            .split('.')
            .next()
            .unwrap_or_default()
            .trim_end_matches("-outside");
        other.servers.iter().any(|server| server.pod == pod)
            || landscape
                .of(other)
                .any(|one| one.followed() == Some(&node.id))
    };
    let mut holders = landscape
        .strangers()
        .filter(|(_, node)| !node.slots.is_empty() || is_target(node));
    holders.all(|(_, node)| {
        !is_of(shard, node) && landscape.shards().iter().any(|other| is_of(other, node))
    })
}
