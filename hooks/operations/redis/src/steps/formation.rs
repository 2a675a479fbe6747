//! Evaluates the steps that form a cluster: assigning slots, `CLUSTER MEET`, attaching replicas and `CLUSTER FORGET`.

use midships_client_redis::{Node, NodeId, Request, Role, Slots};
use midships_engine::remedy::Remedy::Rollback;
use midships_engine::step::{Limits, Memory, Problem, Progress, Verdict};
use midships_operations_workloads::verdict::{act, wait};

use super::addresses;
use super::condition::{Assessment, HANDING_OVER_SECONDS, StepBehavior, limits};
use super::serving::serving;
use crate::desired::{Server, Shard};
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::view::{
    ClusterTopology, ObservationReader, ask_health, ask_nodes, members, without_master,
};
use crate::vocabulary::{Command, Query};
use crate::waits::SINCE;

/// How long to wait for gossip before repeating `CLUSTER MEET`, in milliseconds.
const GOSSIP: i64 = 15_000;
/// Up to this many servers are introduced to each other directly. Gossip takes several seconds, but scales to any size.
const FULL_MESH: usize = 16;

/// Assigns the unassigned slots.
pub(crate) struct AssignSlotsStep<'a> {
    pub shards: &'a [Shard],
    pub slots: &'a [ShardSlots],
}

impl StepBehavior for AssignSlotsStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let landscape = ObservationReader::new(seen).landscape(self.shards)?;
        let owned = landscape.owned();
        let mut commands = Vec::new();
        let mut lacking = 0;
        for shard in landscape.shards() {
            let given = self.slots.iter().find(|given| given.shard == shard.number);
            let (Some(master), Some(given)) = (landscape.master(shard), given) else {
                continue;
            };
            let missing = given.slots.without(&owned);
            if missing.is_empty() {
                continue;
            }
            lacking += missing.len();
            let address = &master.server.address;
            if master.is_virgin() && master.myself().epoch == 0 {
                // Give each new master a distinct configuration epoch, so that the masters need not
                // resolve epoch collisions one by one when they meet.
                let epoch = u64::from(shard.number) + 1;
                commands.push(Command::redis(address, Request::SetEpoch(epoch)));
            }
            commands.push(Command::redis(address, Request::AddSlots(missing)));
        }
        let why = format!("assigning {lacking} unassigned slots");
        Ok(act(commands, why))
    }
}

/// Introduces the servers to each other.
pub(crate) struct ClusterMeetStep<'a>(pub &'a [Shard]);

impl StepBehavior for ClusterMeetStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.0
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(met(&ObservationReader::new(seen).landscape(self.0)?, seen))
    }
}

pub(crate) fn met(landscape: &ClusterTopology<'_>, seen: &Observation) -> Verdict<Command> {
    let servers: Vec<_> = landscape.servers().collect();
    let pairs = servers.len() * servers.len().saturating_sub(1);
    let lacks = |one: usize| {
        let of = &servers[one];
        servers
            .iter()
            .filter(move |other| !of.knows(&other.myself().id))
    };
    let missing: usize = (0..servers.len()).map(|one| lacks(one).count()).sum();
    if missing == 0 {
        return Verdict::Done;
    }
    if let Some(nowhere) = servers
        .iter()
        .find(|one| one.myself().host.is_empty() && servers.len() > 1)
    {
        return Verdict::Fail(Problem {
            object: format!("pod {}", nowhere.server.pod),
            why: "the server does not report an IP address for CLUSTER MEET".to_owned(),
            remedy: "restart the pod so that its start sets `cluster-announce-ip`".to_owned(),
        });
    }
    // The server that knows the most nodes sends `CLUSTER MEET` to the others.
    let first = (0..servers.len())
        .min_by_key(|one| lacks(*one).count())
        .unwrap_or(0);
    let since = seen.memory.get(SINCE).copied();
    let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
    let is_late = since.is_some_and(|since| now - since > GOSSIP);
    let mut commands = Vec::new();
    for (index, one) in servers.iter().enumerate() {
        if index != first && !is_late && servers.len() > FULL_MESH {
            continue;
        }
        let is_met = |host: &str, port: u16| {
            let mut others = one.nodes.others.values();
            others.any(|node| node.is_meeting && node.host == host && node.port == port)
        };
        for other in lacks(index) {
            let myself = other.myself();
            if !is_met(&myself.host, myself.port) {
                commands.push(meet(one.server, myself));
            }
        }
    }
    let why = format!("{missing} of {pairs} cluster bus links are missing");
    if commands.is_empty() {
        let since = if is_late { now } else { since.unwrap_or(now) };
        let done = u64::try_from(pairs - missing).unwrap_or(0);
        return Verdict::Wait {
            why,
            progress: Some(Progress {
                done,
                total: u64::try_from(pairs).unwrap_or(0),
                unit: "links".to_owned(),
            }),
            memory: Memory::from([(SINCE.to_owned(), since)]),
        };
    }
    Verdict::Act { commands, why }
}

fn meet(server: &Server, other: &Node) -> Command {
    let request = Request::Meet {
        host: other.host.clone(),
        port: other.port,
        bus_port: other.bus_port,
    };
    Command::redis(&server.address, request)
}

/// Attaches the replicas to their masters.
pub(crate) struct AttachReplicasStep<'a>(pub &'a [Shard]);

impl StepBehavior for AttachReplicasStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.0
    }

    fn limits(&self) -> Limits {
        limits(HANDING_OVER_SECONDS)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        Ok(attached(
            &ObservationReader::new(seen).landscape(self.0)?,
            |_| false,
        ))
    }
}

/// Attaches each server to its shard's master. A replica of a node outside `landscape` may hold the
/// last copy of that node's keys, so it is reattached only if `known` accepts the node.
pub(crate) fn attached(
    landscape: &ClusterTopology<'_>,
    known: impl Fn(&NodeId) -> bool,
) -> Verdict<Command> {
    let mut commands = Vec::new();
    let mut attaching = Vec::new();
    let mut unknown = Vec::new();
    for shard in landscape.shards() {
        let Some(master) = landscape.master(shard) else {
            return Verdict::Fail(without_master(shard));
        };
        let id = &master.myself().id;
        for one in landscape.of(shard) {
            if one.server == master.server || copies(&one.myself().role, id) {
                continue;
            }
            if let Role::Replica { of: Some(other) } = &one.myself().role
                && !landscape.servers().any(|any| any.myself().id == *other)
                && !known(other)
            {
                return Verdict::Fail(Problem {
                    object: format!("pod {}", one.server.pod),
                    why: format!("it replicates from node {other}, which is not a pod of this release, and may have the last copy of that \
                     node's keys"),
                    remedy: "restore that node, or run CLUSTER FAILOVER FORCE on this pod; then run the upgrade again"
                        .to_owned(),
                });
            }
            if one.knows(id) {
                let request = Request::Replicate(id.clone());
                commands.push(Command::redis(&one.server.address, request));
                attaching.push(one);
            } else {
                unknown.push(one.server.pod.as_str());
            }
        }
    }
    if !commands.is_empty() {
        let why = format!("attaching {} replicas to their masters", commands.len());
        // In a small cluster, make each new replica send `CLUSTER MEET` to the servers that it
        // knows. That announces its new role at once, instead of with its next ping.
        if landscape.servers().count() <= FULL_MESH {
            for one in &attaching {
                let others = landscape
                    .servers()
                    .filter(|other| other.server != one.server && one.knows(&other.myself().id));
                let others = others.filter(|other| !other.myself().host.is_empty());
                commands.extend(others.map(|other| meet(one.server, other.myself())));
            }
        }
        Verdict::Act { commands, why }
    } else if unknown.is_empty() {
        Verdict::Done
    } else {
        wait(format!(
            "{} have not discovered their master yet",
            unknown.join(", ")
        ))
    }
}

/// Makes the remaining servers forget the removed ones. The removed servers still know the cluster,
/// so they redirect clients until their pods are deleted, but their gossip is ignored.
pub(crate) struct ClusterForgetStep<'a> {
    pub staying: &'a [Shard],
    pub leaving: &'a [Shard],
}

impl StepBehavior for ClusterForgetStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.staying
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        let keys = members(self.leaving).map(|server| Query::redis(&server.address, Request::Keys));
        let announced = members(self.leaving).map(addresses::ask);
        ask_nodes(self.leaving)
            .chain(keys)
            .chain(announced)
            .collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let landscape = &view.landscape(self.staying)?;
        let leaving = view.landscape(self.leaving)?;
        let leaves = |id: &NodeId| leaving.servers().any(|other| other.myself().id == *id);
        // Reattach replicas only if one follows a master that is being removed. Servers that have
        // not joined the cluster have no master, and join after the upgrade.
        let follows_leaving = landscape
            .servers()
            .any(|one| one.followed().is_some_and(leaves));
        let attached = attached(landscape, leaves);
        if follows_leaving && !matches!(attached, Verdict::Done) {
            return Ok(attached);
        }
        for one in leaving.servers() {
            if landscape.is_last_copy(&one) && !one.followed().is_some_and(leaves) {
                return Ok(wait(format!(
                    "pod {} may have the last copy of its keys, because its master is down",
                    one.server.pod
                )));
            }
            // A replica has no keys of its own, so removing it loses nothing.
            let is_master = one.myself().is_master();
            let keys = if is_master { view.keys(one.server)? } else { 0 };
            if let Some(problem) = check_removable(one.server, &one.myself().slots, keys) {
                return Ok(Verdict::Fail(problem));
            }
        }

        let (mut commands, mut behind) = (Vec::new(), Vec::new());
        for one in landscape.servers() {
            for (id, node) in one.nodes.others.iter().filter(|(id, _)| leaves(id)) {
                // Forget a node only once this server no longer lists slots under it. Otherwise the
                // server would treat those slots as unassigned.
                if node.slots.is_empty() {
                    let request = Request::Forget(id.clone());
                    commands.push(Command::redis(&one.server.address, request));
                } else {
                    behind.push(one.server.pod.as_str());
                }
            }
        }
        if !behind.is_empty() {
            let pods = behind.join(", ");
            return Ok(wait(format!(
                "{pods} still list slots on the servers to remove"
            )));
        }
        if !commands.is_empty() {
            // First make the servers being removed redirect clients by IP address. A server stops
            // sending its hostname to a node that it has forgotten, and that node would then
            // redirect clients to the host `?`.
            let switches = addresses::redirect_by_ip(members(self.leaving), view)?;
            if !switches.is_empty() {
                let why = "making the servers to remove redirect clients by IP address";
                return Ok(act(switches, why.to_owned()));
            }
        }
        let count = commands.len();
        let why = format!("removing servers from the cluster ({count} CLUSTER FORGET commands)");
        Ok(act(commands, why))
    }
}

/// Refuses to remove a server that still has slots or keys, because they would be lost.
fn check_removable(server: &Server, slots: &Slots, keys: u64) -> Option<Problem> {
    let why = if !slots.is_empty() {
        format!("it cannot be removed, because it still owns slots {slots}")
    } else if keys > 0 {
        format!("it cannot be removed, because it has {keys} keys in slots that it does not own")
    } else {
        return None;
    };
    Some(Problem {
        object: format!("pod {}", server.pod),
        why,
        remedy: format!("{Rollback}, which repairs and rebalances the slots, then scale in again"),
    })
}

fn copies(role: &Role, master: &NodeId) -> bool {
    matches!(role, Role::Replica { of: Some(id) } if id == master)
}

/// Waits until the cluster is healthy.
pub(crate) struct AwaitHealthyClusterStep<'a>(pub &'a [Shard]);

impl StepBehavior for AwaitHealthyClusterStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.0
    }

    fn limits(&self) -> Limits {
        limits(HANDING_OVER_SECONDS)
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        ask_health(self.0).collect()
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        Ok(serving(&view.landscape(self.0)?, view))
    }
}
