//! Decides how servers that lost their volume rejoin a cluster.
//!
//! Such a server comes back empty, under a new node ID, while the others still list the old ID. The order is: promote a surviving replica,
//! attach the empty server, forget the old ID. The old ID goes last because it is the evidence that a repair is needed.

use midships_client_redis::{
    ClusterBusLinkState, FailoverMode, Health, Node, NodeId, Request, Slots,
};
use midships_engine::step::{Limits, Problem, Verdict};
use midships_operations_workloads::verdict::wait;

use super::condition::{Assessment, StepBehavior, repair_limits};
use crate::desired::Shard;
use crate::query::Observation;
use crate::view::{ClusterTopology, ObservationReader, ServerClusterView, ask_replication};
use crate::vocabulary::{Command, Query};

/// Repairs the membership of a cluster.
pub(crate) struct RepairMembershipStep<'a> {
    pub shards: &'a [Shard],
    pub discards_lost_slots: bool,
}

impl StepBehavior for RepairMembershipStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn limits(&self) -> Limits {
        repair_limits()
    }

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        queries(self.shards, ObservationReader::new(seen))
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        Ok(assess(self.shards, self.discards_lost_slots, view))
    }
}

/// The queries that are needed to choose which replica to promote when its master is gone. They
/// depend on the `CLUSTER NODES` responses, so they are sent after those.
pub(crate) fn queries(shards: &[Shard], view: ObservationReader<'_>) -> Vec<Query> {
    let landscape = view.answering(shards);
    let orphans = landscape
        .servers()
        .filter(|one| missing_master(one, &landscape).is_some());
    orphans
        .flat_map(|one| {
            ask_replication([one.server]).chain([Query::redis(&one.server.address, Request::Keys)])
        })
        .collect()
}

/// The next repair, or `Done`. `shards` must list every server of the release.
pub(crate) fn assess(
    shards: &[Shard],
    discards_lost_slots: bool,
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let landscape = view.answering(shards);
    if landscape.assigned().is_empty() {
        return Verdict::Done;
    }
    // Forget no node IDs unless every server responded, because an unknown ID may belong to a
    // server that is down.
    let is_complete = view.landscape(shards).is_ok();
    let verdict = rejoin(&landscape, is_complete, view);
    if !is_complete {
        return verdict.unwrap_or(Verdict::Done);
    }
    verdict
        .or_else(|| foreign(&landscape))
        .or_else(|| reset_drained(&landscape))
        .or_else(|| forget(&landscape, discards_lost_slots))
        .or_else(|| assign_lost(&landscape).filter(|_| discards_lost_slots))
        .unwrap_or(Verdict::Done)
}

/// Promotes surviving replicas and attaches empty servers. `is_complete` says that every server of the release responded.
pub(crate) fn rejoin(
    landscape: &ClusterTopology<'_>,
    is_complete: bool,
    view: ObservationReader<'_>,
) -> Option<Verdict<Command>> {
    landscape.strangers().next()?;
    let shards = || landscape.shards().iter();
    shards()
        .find_map(|shard| promote(shard, landscape, is_complete, view))
        .or_else(|| shards().find_map(|shard| attach(shard, landscape, is_complete)))
}

/// Returns the node ID of a replica's master, if that master is not among the servers that
/// responded.
fn missing_master<'a>(
    replica: &ServerClusterView<'a>,
    landscape: &ClusterTopology<'_>,
) -> Option<&'a Node> {
    let id = replica.followed().filter(|id| !landscape.has(id))?;
    replica.nodes.others.get(id)
}

/// Whether some server cannot reach the node `id`. A disconnected link counts too, because a node
/// whose address was reused may never be flagged as failed.
fn is_unreachable(id: &NodeId, landscape: &ClusterTopology<'_>) -> bool {
    let mut opinions = landscape
        .servers()
        .filter_map(|one| one.nodes.others.get(id));
    opinions
        .any(|node| node.health != Health::Well || node.link == ClusterBusLinkState::Disconnected)
}

/// Whether a server has never joined a cluster, or knows another server of this release. Sending
/// `CLUSTER MEET` to any other server could merge two clusters.
fn belongs(server: &ServerClusterView<'_>, landscape: &ClusterTopology<'_>) -> bool {
    server.is_alone() || server.nodes.others.keys().any(|id| landscape.has(id))
}

/// Refuses a server that knows only foreign nodes, unless it is a master whose slots no other server claims.
fn foreign(landscape: &ClusterTopology<'_>) -> Option<Verdict<Command>> {
    let overlaps = |one: &ServerClusterView<'_>| {
        landscape.servers().any(|other| {
            other.server != one.server && !other.myself().slots.and(&one.myself().slots).is_empty()
        })
    };
    let one = landscape
        .servers()
        .find(|one| !belongs(one, landscape) && (!one.myself().is_master() || overlaps(one)))?;
    Some(Verdict::Fail(Problem {
        object: format!("pod {}", one.server.pod),
        why: "it knows no other server of this release, so its volume seems to be from another \
              cluster"
            .to_owned(),
        remedy: "give this pod its own volume or an empty one, then run the upgrade again"
            .to_owned(),
    }))
}

fn promote<'a>(
    shard: &'a Shard,
    landscape: &ClusterTopology<'a>,
    is_complete: bool,
    view: ObservationReader<'_>,
) -> Option<Verdict<Command>> {
    // Promote a replica only if every pod of the shard responds and none is the old master. Only
    // that proves that the master's pod was replaced, and will not come back with newer data.
    let is_replaced = landscape.of(shard).count() == shard.servers.len()
        && (is_complete || landscape.master(shard).is_some());
    if !is_replaced || landscape.owner(shard).is_some() {
        return None;
    }
    let owned = landscape.owned();
    let mut candidates = Vec::new();
    for one in landscape.of(shard) {
        let Some(master) = missing_master(&one, landscape)
            .filter(|master| !master.slots.without(&owned).is_empty())
        else {
            continue;
        };
        if !is_unreachable(&master.id, landscape) {
            return Some(wait(format!(
                "the former master of shard {} is not yet detected as down",
                shard.number
            )));
        }
        let (Ok(keys), Ok(replication)) = (view.keys(one.server), view.replication(one.server))
        else {
            return Some(wait(format!(
                "pod {} does not report its replication offset",
                one.server.pod
            )));
        };
        // Rank replicas first by whether they have keys, and then by offset, because a restarted
        // replica has data but no replication offset.
        candidates.push((
            (keys > 0, replication.value::<u64>("slave_repl_offset")),
            one,
        ));
    }
    let (_, heir) = candidates.into_iter().max_by_key(|(rank, _)| *rank)?;
    let voters = heir.nodes.owners();
    let has_majority = 2 * voters.keys().filter(|id| landscape.has(id)).count() > voters.len();
    let failover = if has_majority {
        FailoverMode::Forced
    } else {
        is_complete.then_some(FailoverMode::Takeover)?
    };
    Some(act(
        &heir,
        Request::Failover(failover),
        format!(
            "promoting pod {}, because the master of shard {} lost its volume",
            heir.server.pod, shard.number
        ),
    ))
}

fn attach<'a>(
    shard: &'a Shard,
    landscape: &ClusterTopology<'a>,
    is_complete: bool,
) -> Option<Verdict<Command>> {
    let master = landscape.master(shard)?;
    let has_slots = !master.myself().slots.is_empty();
    let joiner = landscape.of(shard).find(|one| {
        let is_empty = one.myself().is_master() && one.myself().slots.is_empty();
        let is_obsolete = is_complete
            && missing_master(one, landscape)
                .is_some_and(|former| former.slots.without(&landscape.owned()).is_empty());
        belongs(one, landscape) && (is_obsolete || (is_empty && has_slots))
    })?;
    let why = format!(
        "pod {} is rejoining as a replica of pod {}",
        joiner.server.pod, master.server.pod
    );
    for (one, other) in [(&master, joiner.myself()), (&joiner, master.myself())] {
        if one.knows(&other.id) {
            continue;
        }
        if one
            .nodes
            .others
            .values()
            .any(|node| node.is_meeting && node.host == other.host)
        {
            return Some(wait(why));
        }
        let meet = Request::Meet {
            host: other.host.clone(),
            port: other.port,
            bus_port: other.bus_port,
        };
        return Some(act(one, meet, why));
    }
    Some(act(
        &joiner,
        Request::Replicate(master.myself().id.clone()),
        why,
    ))
}

/// Resets one server of a shard that an abandoned scale-in has drained, so that the shard has a
/// master again. The server only replicates another shard, so no data is lost.
fn reset_drained(landscape: &ClusterTopology<'_>) -> Option<Verdict<Command>> {
    let shard = landscape
        .shards()
        .iter()
        .find(|shard| landscape.master(shard).is_none())?;
    let first = landscape.of(shard).next()?;
    let why = format!(
        "resetting pod {} to be the master of the empty shard {}",
        first.server.pod, shard.number
    );
    (landscape.owned() == Slots::all()).then(|| act(&first, Request::ResetReplica, why))
}

fn forget(landscape: &ClusterTopology<'_>, discards_lost_slots: bool) -> Option<Verdict<Command>> {
    let owned = landscape.owned();
    let mut commands = Vec::new();
    for (server, node) in landscape.strangers() {
        if !is_unreachable(&node.id, landscape) {
            return Some(wait(format!(
                "pod {} is still connected to node {} at {}:{}, which is not a pod of this release",
                server.pod, node.id, node.host, node.port
            )));
        }
        let lost = node.slots.without(&owned);
        // Forgetting the last owner of a slot gives up its keys, although its volume might still be
        // restored. That needs the user's consent.
        if !lost.is_empty() && !discards_lost_slots {
            return Some(Verdict::Fail(lost_slots(&lost, landscape)));
        }
        commands.push(Command::redis(
            &server.address,
            Request::Forget(node.id.clone()),
        ));
    }
    let why = "removing node IDs that no pod has any more (CLUSTER FORGET)".to_owned();
    (!commands.is_empty()).then_some(Verdict::Act { commands, why })
}

/// Assigns all unassigned slots to the master with the fewest slots. Rebalancing spreads them
/// afterwards. This gives up their keys, so it runs only with `shards.discardLostSlots`.
fn assign_lost(landscape: &ClusterTopology<'_>) -> Option<Verdict<Command>> {
    let lost = Slots::all().without(&landscape.assigned());
    let masters = landscape
        .shards()
        .iter()
        .filter_map(|shard| landscape.master(shard));
    let master = masters.min_by_key(|master| master.myself().slots.len())?;
    let why = format!(
        "the keys of slots {lost} are lost; assigning the empty slots to pod {} \
         (shards.discardLostSlots)",
        master.server.pod
    );
    (!lost.is_empty()).then(|| act(&master, Request::AddSlots(lost), why))
}

fn lost_slots(slots: &Slots, landscape: &ClusterTopology<'_>) -> Problem {
    let empty = landscape
        .shards()
        .iter()
        .filter(|shard| landscape.owner(shard).is_none());
    let pods: Vec<&str> = empty
        .flat_map(|shard| &shard.servers)
        .map(|server| server.pod.as_str())
        .collect();
    Problem {
        object: format!("slots {slots}"),
        why: format!(
            "their master lost its volume and no replica has a copy (empty pods: {})",
            pods.join(", ")
        ),
        remedy: "restore the volume and restart its pod, or upgrade once with \
                 shards.discardLostSlots=true to serve these slots without their keys"
            .to_owned(),
    }
}

fn act(one: &ServerClusterView<'_>, request: Request, why: String) -> Verdict<Command> {
    Verdict::Act {
        commands: vec![Command::redis(&one.server.address, request)],
        why,
    }
}
