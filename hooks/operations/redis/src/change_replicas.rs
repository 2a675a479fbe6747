//! `change_replicas`: removes replicas from a cluster or a Sentinel release before Helm deletes
//! their pods.
//!
//! A scale-in deletes the highest ordinals, whatever their roles. A master among them is therefore
//! switched over to a remaining server. In a cluster, the remaining replicas must be in sync before
//! the removed nodes are forgotten. With Sentinels, only the switchover is needed, because they
//! forget servers by themselves.
//!
//! The values may leave a shard with only its master. For adding replicas, see `create_cluster`.

use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome, Verdict};

use crate::departure::{self, ScaleInServers};
use crate::desired::{DesiredRelease, Server, Shard, Watch};
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::condition::StepBehavior;
use crate::steps::leaving::{LEAST, SentinelScaleIn};
use crate::survey::{absent, nothing, waiting};
use crate::view::{ObservationReader, ask_keyspace, ask_stateful_sets, describe_failures};
use crate::vocabulary::Query;

const UNTOLD: &str = "cannot list StatefulSets from the Kubernetes API";

/// Prepares the removal of replicas. After the upgrade, it only resumes an unfinished plan from the
/// journal.
#[derive(Clone, Debug)]
pub struct ChangeReplicas {
    desired: DesiredRelease,
    phase: Phase,
}

/// The existing shards that are kept, and their servers split into remaining and removed ones.
struct KeptAndRemovedServers {
    standing: Vec<Shard>,
    staying: Vec<Shard>,
    leaving: Vec<Shard>,
}

impl ChangeReplicas {
    /// Creates the operation for one phase of an upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// Splits the existing servers into remaining and removed ones. Returns `None` until the
    /// StatefulSets have been listed.
    fn split_servers(&self, view: ObservationReader<'_>) -> Option<KeptAndRemovedServers> {
        let sets = view.stateful_sets(&self.desired.full_name).ok()?;
        let mut standing = self.desired.standing(sets);
        let find = |number| {
            let mut shards = self.desired.shards.iter();
            shards.find(|shard| shard.number == number)
        };
        standing.retain(|shard| find(shard.number).is_some());
        let part = |shard: &Shard, stays: bool| {
            let wanted = find(shard.number).map_or(&[][..], |wanted| &wanted.servers);
            let mut servers = shard.servers.clone();
            servers.retain(|server| wanted.contains(server) == stays);
            Shard {
                number: shard.number,
                servers,
            }
        };
        let parts = |stays| standing.iter().map(move |shard| part(shard, stays));
        let mut leaving: Vec<Shard> = parts(false).collect();
        leaving.retain(|shard| !shard.servers.is_empty());
        Some(KeptAndRemovedServers {
            staying: parts(true).collect(),
            leaving,
            standing,
        })
    }
}

impl ChangeReplicas {
    /// The removed and remaining servers of a Sentinel release, or `None` if none is removed.
    fn leaving(&self, watch: &Watch, view: ObservationReader<'_>) -> Option<SentinelScaleIn> {
        let parted = self.split_servers(view)?;
        let servers = |shards: Vec<Shard>| shards.into_iter().flat_map(|shard| shard.servers);
        let least = self.desired.settings.get(LEAST);
        let set = SentinelScaleIn {
            cluster: self.desired.full_name.clone(),
            staying: servers(parted.staying).collect(),
            leaving: servers(parted.leaving).collect(),
            watch: watch.clone(),
            least: least.and_then(|value| value.parse().ok()).unwrap_or(0),
        };
        (!set.leaving.is_empty()).then_some(set)
    }

    /// Plans the scale-in of a Sentinel release.
    fn plan_sentinel_scale_in(
        &self,
        watch: &Watch,
        seen: &Observation,
    ) -> PlanningOutcome<RedisStep> {
        let view = ObservationReader::new(seen);
        if view.stateful_sets(&self.desired.full_name).is_err() {
            return absent(UNTOLD);
        }
        match self.leaving(watch, view).map(|set| set.without_down(view)) {
            None => nothing("no servers to remove"),
            Some(set) if matches!(set.assess(seen), Ok(Verdict::Done)) => {
                nothing("the master is not among the servers to remove")
            }
            Some(set) if set.has_nothing_to_hand_over(view) => {
                nothing("there is no master, and the servers to remove have no data")
            }
            Some(set)
                if !set.has_master(view)
                    || set.staying.iter().all(|one| view.replication(one).is_err()) =>
            {
                waiting(
                    "the master or all remaining servers are down",
                    &departure::remedy(),
                )
            }
            Some(set) => PlanningOutcome::Steps(vec![RedisStep::WatchedMasterStays { set }]),
        }
    }
}

impl Operation for ChangeReplicas {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("change_replicas", self.phase, &self.desired.digest)
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        if self.phase == Phase::After {
            return Vec::new();
        }
        let mut wanted = vec![ask_stateful_sets(&self.desired.full_name)];
        let view = ObservationReader::new(seen);
        if let Some(watch) = self.desired.watch() {
            let set = self.leaving(watch, view);
            wanted.extend(set.iter().flat_map(|set| set.queries(seen)));
            if let Some(set) = set {
                wanted.push(Query::Inventory(set.cluster.clone()));
                wanted.extend(set.leaving.iter().map(ask_keyspace));
            }
        } else if let Some(parted) = self.split_servers(view)
            && !parted.leaving.is_empty()
        {
            wanted.extend(departure::queries(
                &self.desired.full_name,
                &parted.standing,
            ));
        }
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.phase == Phase::After {
            return nothing("replicas are removed in the pre-upgrade hook");
        }
        let view = ObservationReader::new(seen);
        if let Some(watch) = self.desired.watch() {
            return self.plan_sentinel_scale_in(watch, seen);
        }
        let Some(parted) = self.split_servers(view) else {
            return absent(UNTOLD);
        };
        if parted.leaving.is_empty() {
            return nothing("no replicas to remove");
        }
        let leaves = |_: &Shard, server: &Server| !self.desired.servers().any(|one| one == server);
        let ScaleInServers {
            staying, leaving, ..
        } = match ScaleInServers::of(&self.desired.full_name, &parted.standing, leaves, view) {
            Ok(departure) => departure,
            Err(down) => {
                return waiting(
                    &format!("servers are not responding: {}", describe_failures(&down)),
                    &departure::remedy(),
                );
            }
        };
        if leaving.is_empty() {
            return nothing("the replicas to remove are not running members of the cluster");
        }
        let mut shards = staying.clone();
        for part in &leaving {
            let Some(shard) = shards
                .iter_mut()
                .find(|shard| shard.number == part.number && !shard.servers.is_empty())
            else {
                return waiting(
                    &format!(
                        "shard {} would have no running master without the replicas to remove",
                        part.number
                    ),
                    &departure::remedy(),
                );
            };
            shard.servers.extend(part.servers.iter().cloned());
        }
        PlanningOutcome::Steps(vec![
            RedisStep::MastersStay {
                shards,
                staying: staying.clone(),
            },
            RedisStep::NodesForgotten { staying, leaving },
        ])
    }
}
