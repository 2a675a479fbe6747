//! Restarts a server's pod while all other servers are healthy.

use midships_client_kubernetes::{Pod, StatefulSet};
use midships_client_redis::{Health, Request};
use midships_engine::step::{Limits, RequestFailure, Verdict};
use midships_operations_workloads::restart;
use midships_operations_workloads::verdict::{act, remembering, wait};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, limits};
use super::definitions;
use super::formation::{attached, met};
use crate::desired::{Server, Shard};
use crate::guard::{self, EvictionPermit};
use crate::query::Observation;
use crate::view::{
    ClusterTopology, ObservationReader, ServerClusterView, ask_health, ask_pods, ask_stateful_sets,
    describe_failures, members, without_master,
};
use crate::vocabulary::{Command, Query};

/// The key under which the step remembers, between polls, that the pod was on an outdated revision.
const OUTDATED: &str = "outdated";

/// The restart of one server's pod, as the plan stores it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Renewal {
    /// The release's full name.
    pub cluster: String,
    /// The name of the pod's StatefulSet.
    pub stateful_set: String,
    /// The number of the shard.
    pub shard: u32,
    /// The server and its pod.
    pub server: Server,
    /// The time limit of the restart, in seconds.
    #[serde(default)]
    pub seconds: u64,
}

impl Renewal {
    pub(super) fn limits(&self) -> Limits {
        limits(self.seconds.max(Limits::default().seconds))
    }

    /// The Kubernetes queries that [`stage`] needs, together with the step's other queries in
    /// `own`.
    pub(super) fn queries(&self, own: impl Iterator<Item = Query>) -> Vec<Query> {
        let workloads = [ask_stateful_sets(&self.cluster), ask_pods(&self.cluster)];
        own.chain(workloads).collect()
    }
}
/// The progress of a restart, according to Kubernetes.
pub(crate) enum RestartStage<'a> {
    /// The pod is being replaced, or must be observed once more.
    Waiting(Verdict<Command>),
    /// The pod is on an outdated revision.
    Outdated {
        pod: &'a Pod,
        /// All pods of the release.
        pods: &'a [Pod],
    },
    /// The pod is on the current revision and ready.
    Newest,
}

/// Determines the progress of a restart.
///
/// # Errors
/// Fails if the Kubernetes API did not respond, or the StatefulSet's status is not current.
pub(crate) fn stage<'a>(
    renewal: &Renewal,
    seen: &'a Observation,
) -> Result<RestartStage<'a>, RequestFailure> {
    let view = ObservationReader::new(seen);
    let name = &renewal.server.pod;
    let pods = view.pods(&renewal.cluster)?;
    let sets = view.stateful_sets(&renewal.cluster)?;
    Ok(
        match restart::stage(name, &renewal.stateful_set, pods, sets)? {
            restart::RestartStage::Outdated(pod) if seen.memory.contains_key(OUTDATED) => {
                RestartStage::Outdated { pod, pods }
            }
            restart::RestartStage::Outdated(_) => RestartStage::Waiting(wait_for_confirmation(
                format!("pod {name} is on an outdated revision"),
            )),
            restart::RestartStage::Replacing(why) => RestartStage::Waiting(wait(why)),
            restart::RestartStage::Ready => RestartStage::Newest,
        },
    )
}

/// Whether a server's pod is on an outdated revision. A missing pod is not, because it will be
/// created from the current one.
///
/// # Errors
/// Fails if the StatefulSet is missing or its status is not current.
pub(crate) fn is_outdated(
    server: &Server,
    stateful_set: &str,
    sets: &[StatefulSet],
    pods: &[Pod],
) -> Result<bool, RequestFailure> {
    let unknown = |why: &str| RequestFailure {
        object: format!("StatefulSet {stateful_set}"),
        why: why.to_owned(),
    };
    let set = sets.iter().find(|set| set.name == stateful_set);
    let set = set.ok_or_else(|| unknown("does not exist yet"))?;
    let Some(pod) = pods.iter().find(|pod| pod.name == server.pod) else {
        return Ok(false);
    };
    set.is_newer_than(pod).map_err(unknown)
}

/// Restarts one server of a cluster.
pub(crate) struct RestartClusterNodeStep<'a> {
    pub shards: &'a [Shard],
    pub renewal: &'a Renewal,
}

impl StepBehavior for RestartClusterNodeStep<'_> {
    fn shards(&self) -> &[Shard] {
        self.shards
    }

    fn rejoins(&self) -> bool {
        true
    }

    fn limits(&self) -> Limits {
        self.renewal.limits()
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        let users = definitions::ask_users(members(self.shards));
        self.renewal.queries(ask_health(self.shards).chain(users))
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let (renewal, view) = (self.renewal, ObservationReader::new(seen));
        let landscape = view.landscape(self.shards);
        Ok(match stage(renewal, seen)? {
            RestartStage::Waiting(verdict) => verdict,
            RestartStage::Outdated { pod, pods } => {
                let answers = view.nodes(&renewal.server).is_ok();
                match (guard::clear_silent(pod, answers), landscape) {
                    (Some(clearance), _) => evicting(clearance, &pod.name),
                    (None, Ok(landscape)) => outdated(&landscape, renewal, pod, pods, view),
                    (None, Err(silent)) => wait_for_confirmation(describe_failures(&silent)),
                }
            }
            RestartStage::Newest => renewed(&landscape?, renewal, view, seen),
        })
    }
}

/// Waits, and records that the pod was seen as outdated. Acting takes two observations, because one
/// may predate the last change.
pub(crate) fn wait_for_confirmation(why: String) -> Verdict<Command> {
    remembering(why, OUTDATED, 1)
}

/// Tells the engine to evict a pod that has passed the redundancy checks.
pub(crate) fn evicting(clearance: EvictionPermit, pod: &str) -> Verdict<Command> {
    let why = format!("restarting pod {pod}, which is on an outdated revision");
    act([Command::Restart(clearance)], why)
}

/// Evicts an outdated server. A master with replicas switches over first.
fn outdated(
    landscape: &ClusterTopology<'_>,
    renewal: &Renewal,
    pod: &Pod,
    pods: &[Pod],
    view: ObservationReader<'_>,
) -> Verdict<Command> {
    let server = &renewal.server;
    let Some(shard) = landscape
        .shards()
        .iter()
        .find(|shard| shard.number == renewal.shard)
    else {
        return wait(format!("shard {} is not in the plan", renewal.shard));
    };
    let Some(master) = landscape.master(shard) else {
        return Verdict::Fail(without_master(shard));
    };
    // Run the redundancy check before a switchover as well as before an eviction, because both
    // require that no other server is down.
    let clearance = match guard::clear(server, pod, pods, landscape, view) {
        Ok(clearance) => clearance,
        Err(why) => return wait_for_confirmation(why),
    };
    if master.server != server || shard.servers.len() == 1 {
        return evicting(clearance, &pod.name);
    }
    match guard::heir(shard, server, landscape, view) {
        Ok(heir) => Verdict::Act {
            commands: vec![Command::switchover(&heir.address)],
            why: format!("switching over to pod {} from pod {}", heir.pod, server.pod),
        },
        Err(why) => wait_for_confirmation(why),
    }
}

/// Waits until a restarted server has rejoined the cluster and is connected to its master.
fn renewed(
    landscape: &ClusterTopology<'_>,
    renewal: &Renewal,
    view: ObservationReader<'_>,
    seen: &Observation,
) -> Verdict<Command> {
    // Join the server to the cluster and attach it to its master if needed, because a server that
    // lost its volume with its pod comes back as a new node.
    for verdict in [met(landscape, seen), attached(landscape, |_| false)] {
        if !matches!(verdict, Verdict::Done) {
            return verdict;
        }
    }
    let gone = forget_failed_nodes(landscape);
    if !gone.is_empty() {
        let why = "removing failed nodes that no longer exist (CLUSTER FORGET)";
        return act(gone, why);
    }
    let name = &renewal.server.pod;
    let state = match view.cluster(&renewal.server) {
        Ok(state) => state.text("cluster_state"),
        Err(unanswered) => return wait(describe_failures(&[unanswered])),
    };
    if state != Some("ok") {
        return wait(format!("pod {name} reports cluster_state:fail"));
    }
    let is_replica =
        |one: &ServerClusterView<'_>| one.server == &renewal.server && !one.myself().is_master();
    if landscape.servers().any(|one| is_replica(&one))
        && let Err(why) = guard::copied(&renewal.server, view)
    {
        return wait(why);
    }
    definitions::restore_in_cluster(&renewal.server, landscape, view)
}

/// The commands that forget failed nodes that match no server of the release.
fn forget_failed_nodes(landscape: &ClusterTopology<'_>) -> Vec<Command> {
    let strangers = landscape.strangers();
    let failed = strangers.filter(|(_, node)| node.health == Health::Failed);
    failed
        .map(|(server, node)| Command::redis(&server.address, Request::Forget(node.id.clone())))
        .collect()
}
