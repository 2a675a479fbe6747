//! `restart_nodes`: a rolling restart of a cluster, for a new image, new resources or settings that
//! need a restart.
//!
//! Replicas restart first. A master switches over to an in-sync replica, and restarts once it is a
//! replica itself. Clients pause during the switchover, and no acknowledged write is lost. Roles
//! are read again at every observation.

use midships_engine::step::{Operation, OperationIdentity, Phase, PlanningOutcome, RequestFailure};

use crate::desired::DesiredRelease;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::restart::{Renewal, is_outdated};
use crate::survey::{absent, nothing, patient_limits};
use crate::view::{ObservationReader, ask_nodes, ask_pods, ask_stateful_sets, describe_failures};
use crate::vocabulary::Query;

/// Restarts the outdated pods of a cluster, one at a time.
#[derive(Clone, Debug)]
pub struct RestartNodes {
    desired: DesiredRelease,
    phase: Phase,
}

impl RestartNodes {
    /// Creates the operation. It only plans steps after the upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The servers on an outdated revision, in shard order, each with whether it is a master.
    fn outdated(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<Vec<(bool, Renewal)>, RequestFailure> {
        let sets = view.stateful_sets(&self.desired.full_name)?;
        let pods = view.pods(&self.desired.full_name)?;
        let mut outdated = Vec::new();
        for shard in &self.desired.shards {
            let name = self.desired.stateful_set(shard.number);
            for server in &shard.servers {
                if is_outdated(server, &name, sets, pods)? {
                    let nodes = view.nodes(server)?;
                    let is_master = nodes.myself.is_master() && !nodes.myself.slots.is_empty();
                    let renewal = Renewal {
                        cluster: self.desired.full_name.clone(),
                        stateful_set: name.clone(),
                        shard: shard.number,
                        server: server.clone(),
                        seconds: self.desired.renewal_seconds,
                    };
                    outdated.push((is_master, renewal));
                }
            }
        }
        Ok(outdated)
    }
}

impl Operation for RestartNodes {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("restart_nodes", self.phase, &self.desired.digest)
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
        wanted.extend(ask_nodes(&self.desired.shards));
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        if self.phase == Phase::Before {
            return nothing("the rolling restart runs in the post-upgrade hook");
        }
        let mut outdated = match self.outdated(ObservationReader::new(seen)) {
            Ok(outdated) => outdated,
            Err(unanswered) => return absent(&describe_failures(&[unanswered])),
        };
        if outdated.is_empty() {
            return nothing("all servers are on the current revision");
        }
        // Unready pods go first, because the others would wait for them, and replicas precede
        // masters. The sort is stable, so ties stay in shard and pod order.
        let is_ready =
            |server: &_| !ObservationReader::new(seen).is_unready(&self.desired.full_name, server);
        outdated.sort_by_key(|(is_master, renewal)| (is_ready(&renewal.server), *is_master));
        let steps = outdated
            .into_iter()
            .map(|(_, renewal)| RedisStep::NodeRestarted {
                shards: self.desired.shards.clone(),
                renewal,
            });
        PlanningOutcome::Steps(steps.collect())
    }
}
