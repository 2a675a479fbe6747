//! `create_cluster`: forms a cluster from the servers of a release, and joins new servers to it.
//!
//! It continues from the current state, such as an interrupted creation or a scale-out. It never
//! creates a cluster over existing data: unassigned slots are assigned only if no server has a key,
//! and a server that knows nodes of another cluster is refused.

use midships_client_redis::{Request, Slots};
use midships_engine::remedy::Remedy::{Rollback, Upgrade};
use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome, Problem};

use crate::desired::DesiredRelease;
use crate::layout;
use crate::query::Observation;
use crate::shard_slots::ShardSlots;
use crate::steps::RedisStep;
use crate::survey::{nothing, patient_limits};
use crate::view::{
    ClusterTopology, ObservationReader, ask_nodes, describe_failures, without_master,
};
use crate::vocabulary::Query;

/// Forms or extends a cluster once Helm has created its pods. Before the upgrade, it only resumes
/// an unfinished plan from the journal.
#[derive(Clone, Debug)]
pub struct CreateCluster {
    desired: DesiredRelease,
    phase: Phase,
}

impl CreateCluster {
    /// Creates the operation for one phase of an install or upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }
}

/// Refuses a topology with a foreign node, or with a shard that has several masters or none.
fn refusal(landscape: &ClusterTopology<'_>) -> Option<Problem> {
    if let Some((server, stranger)) = landscape.strangers().next() {
        return Some(Problem {
            object: format!("pod {}", server.pod),
            why: format!("the server knows the node {} at {}:{}, which is not a pod of this release", stranger.id, stranger.host, stranger.port),
            remedy: "if that node is a pod that is shutting down, run the upgrade again; otherwise run CLUSTER FORGET for it on every server"
                .to_owned(),
        });
    }
    for shard in landscape.shards() {
        let owners = landscape
            .of(shard)
            .filter(|one| !one.myself().slots.is_empty());
        let owners: Vec<&str> = owners.map(|one| one.server.pod.as_str()).collect();
        if owners.len() > 1 {
            return Some(Problem {
                object: format!("shard {}", shard.number),
                why: format!("{} each own slots, but a shard must have one master", owners.join(" and ")),
                remedy: "move all slots of the shard to one of them (redis-cli --cluster reshard), then run the upgrade again".to_owned(),
            });
        }
        if landscape.master(shard).is_none() {
            return Some(without_master(shard));
        }
    }
    None
}

/// The unassigned slots, grouped by the shard that should own them.
fn unowned(landscape: &ClusterTopology<'_>) -> Vec<ShardSlots> {
    let owned = landscape.owned();
    let shards = landscape.shards();
    let ranges = layout::fresh(shards.len());
    let lacking = shards.iter().zip(ranges).map(|(shard, slots)| ShardSlots {
        shard: shard.number,
        slots: slots.without(&owned),
    });
    lacking.filter(|given| !given.slots.is_empty()).collect()
}

impl Operation for CreateCluster {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("create_cluster", self.phase, &self.desired.digest)
            .within(patient_limits(&self.desired))
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        if self.phase == Phase::Before {
            return Vec::new();
        }
        let view = ObservationReader::new(seen);
        let mut wanted: Vec<Query> = ask_nodes(&self.desired.shards).collect();
        let is_lacking = view
            .landscape(&self.desired.shards)
            .is_ok_and(|landscape| !unowned(&landscape).is_empty());
        if is_lacking {
            let servers = self.desired.servers();
            wanted.extend(servers.map(|server| Query::redis(&server.address, Request::Keys)));
        }
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.phase == Phase::Before {
            return nothing("servers join the cluster in the post-upgrade hook");
        }
        let view = ObservationReader::new(seen);
        let landscape = match view.landscape(&self.desired.shards) {
            Ok(landscape) => landscape,
            Err(silent) => return wait_for_unresponsive(&describe_failures(&silent)),
        };
        if let Some(problem) = refusal(&landscape) {
            return PlanningOutcome::Refused(problem);
        }
        let shards = self.desired.shards.clone();
        let mut steps = Vec::new();
        let slots = unowned(&landscape);
        if !slots.is_empty() {
            for server in self.desired.servers() {
                match view.keys(server) {
                    Ok(0) => {}
                    Ok(keys) => {
                        return PlanningOutcome::Refused(with_keys(&server.pod, keys, &slots));
                    }
                    Err(unanswered) => {
                        return wait_for_unresponsive(&describe_failures(&[unanswered]));
                    }
                }
            }
            steps.push(RedisStep::SlotsAssigned {
                shards: shards.clone(),
                slots,
            });
        }
        let is_unmet = landscape.servers().any(|one| {
            let mut others = landscape.servers();
            others.any(|other| !one.knows(&other.myself().id))
        });
        if is_unmet {
            steps.push(RedisStep::NodesMet {
                shards: shards.clone(),
            });
        }
        let is_alone = landscape.shards().iter().any(|shard| {
            let masters = landscape.of(shard).filter(|one| one.myself().is_master());
            masters.count() > 1
        });
        if is_alone {
            steps.push(RedisStep::ReplicasAttached {
                shards: shards.clone(),
            });
        }
        if steps.is_empty() {
            return nothing("all servers are members of the cluster, and all slots are assigned");
        }
        steps.push(RedisStep::ClusterServing { shards });
        PlanningOutcome::Steps(steps)
    }
}

fn with_keys(pod: &str, keys: u64, slots: &[ShardSlots]) -> Problem {
    let slots: Slots = slots.iter().map(|given| &given.slots).collect();
    Problem {
        object: format!("pod {pod}"),
        why: format!("slots {slots} are unassigned, but this server has {keys} keys, so the cluster is not new"),
        remedy: "restore the server that owned these slots, or upgrade once with shards.discardLostSlots=true to serve \
         them without its keys"
            .to_owned(),
    }
}

/// Waits for servers that do not respond, and refuses when the time limit is reached.
fn wait_for_unresponsive(why: &str) -> PlanningOutcome<RedisStep> {
    PlanningOutcome::Wait {
        why: format!("servers are not responding: {why}"),
        otherwise: Problem {
            object: "servers".to_owned(),
            why: format!("not responding: {why}"),
            remedy: format!(
                "check these pods with `kubectl describe pod`, then {Upgrade} with working values, or {Rollback}"
            ),
        },
    }
}
