//! `restart_servers`: a rolling restart of the servers outside a cluster, and then of the
//! Sentinels.
//!
//! The StatefulSets use the `OnDelete` strategy, so this operation controls the order. Each server
//! restarts only while all others are ready and in sync. The master goes last, and its own script
//! switches over before it stops. A standalone server is down while it restarts.

use midships_client_kubernetes::{Pod, StatefulSet};
use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome, RequestFailure};

use crate::desired::{DesiredRelease, Server};
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::restart::{Renewal, is_outdated};
use crate::survey::{absent, nothing, patient_limits};
use crate::view::{
    ObservationReader, ask_pods, ask_replication, ask_stateful_sets, describe_failures,
};
use crate::vocabulary::Query;

/// Restarts the outdated pods of a standalone or Sentinel release, one at a time.
#[derive(Clone, Debug)]
pub struct RestartServers {
    desired: DesiredRelease,
    phase: Phase,
}

impl RestartServers {
    /// Creates the operation. It only plans steps after the upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The restarts for those of `servers` whose pods are on an outdated revision.
    fn outdated(
        &self,
        servers: &[Server],
        stateful_set: &str,
        sets: &[StatefulSet],
        pods: &[Pod],
    ) -> Result<Vec<Renewal>, RequestFailure> {
        let mut outdated = Vec::new();
        for server in servers {
            if is_outdated(server, stateful_set, sets, pods)? {
                outdated.push(Renewal {
                    cluster: self.desired.full_name.clone(),
                    stateful_set: stateful_set.to_owned(),
                    shard: 0,
                    server: server.clone(),
                    seconds: self.desired.renewal_seconds,
                });
            }
        }
        Ok(outdated)
    }

    /// The servers of the release, in the order of their pods.
    fn servers(&self) -> Vec<Server> {
        self.desired.servers().cloned().collect()
    }

    fn steps(&self, view: ObservationReader<'_>) -> Result<Vec<RedisStep>, RequestFailure> {
        let sets = view.stateful_sets(&self.desired.full_name)?;
        let pods = view.pods(&self.desired.full_name)?;
        let servers = self.servers();
        let mut outdated = Vec::new();
        for shard in &self.desired.shards {
            let set = self.desired.stateful_set(shard.number);
            outdated.extend(self.outdated(&shard.servers, &set, sets, pods)?);
        }
        // The sort is stable, so ties stay in pod order.
        outdated.sort_by_key(
            |Renewal {
                 cluster, server, ..
             }| (!view.is_unready(cluster, server), turn(server, view)),
        );
        if self.desired.is_standby() {
            // A standby has no master to switch over and no Sentinel quorum to keep, so each pod
            // only has to be ready before the next one stops.
            if let Some(watch) = self.desired.watch() {
                outdated.extend(self.outdated(
                    &watch.sentinels,
                    &watch.stateful_set,
                    sets,
                    pods,
                )?);
            }
            let alone = |renewal: Renewal| RedisStep::ServerRestarted {
                servers: vec![renewal.server.clone()],
                watch: None,
                renewal,
            };
            return Ok(outdated.into_iter().map(alone).collect());
        }
        let replicas = servers.len().saturating_sub(1);
        let of_servers = outdated
            .into_iter()
            .map(|renewal| RedisStep::ServerRestarted {
                servers: servers.clone(),
                watch: self.desired.watch().cloned(),
                renewal,
            });
        let mut steps: Vec<RedisStep> = of_servers.collect();
        if let Some(watch) = self.desired.watch() {
            let outdated = self.outdated(&watch.sentinels, &watch.stateful_set, sets, pods);
            let of_sentinels = outdated?.into_iter();
            steps.extend(of_sentinels.map(|renewal| RedisStep::SentinelRestarted {
                watch: watch.clone(),
                replicas,
                renewal,
            }));
        }
        Ok(steps)
    }
}

/// The restart order: unresponsive servers first, because the others wait for them, and the master
/// last.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
enum RestartOrder {
    Silent,
    Replica,
    Master,
}

fn turn(server: &Server, view: ObservationReader<'_>) -> RestartOrder {
    match view.replication(server).map(|told| told.text("role")) {
        Err(_) => RestartOrder::Silent,
        Ok(Some("master")) => RestartOrder::Master,
        Ok(_) => RestartOrder::Replica,
    }
}

impl Operation for RestartServers {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("restart_servers", self.phase, &self.desired.digest)
            .within(patient_limits(&self.desired))
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        if self.phase == Phase::Before {
            return Vec::new();
        }
        let mut wanted = vec![
            ask_stateful_sets(&self.desired.full_name),
            ask_pods(&self.desired.full_name),
        ];
        wanted.extend(ask_replication(self.desired.servers()));
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.phase == Phase::Before {
            return nothing("the rolling restart runs in the post-upgrade hook");
        }
        match self.steps(ObservationReader::new(seen)) {
            Ok(steps) if steps.is_empty() => nothing("all pods are on the current revision"),
            Ok(steps) => PlanningOutcome::Steps(steps),
            Err(unanswered) => absent(&describe_failures(&[unanswered])),
        }
    }
}
