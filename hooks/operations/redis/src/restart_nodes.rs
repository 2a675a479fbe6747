//! `restart_nodes`: servers take a new image, new resources or settings that need a restart, one at a time.
//!
//! Replicas first. A master hands its shard over to a replica that has what it has, and goes when it is a replica itself: clients
//! wait for the time that the two need to agree, and nothing that was acknowledged is lost. Who is a master is what the cluster says
//! at each look.

use midships_engine::step::{Operation, Phase, Planning, Unanswered};
use midships_operations_workloads::operation;

use crate::desired::Desired;
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::restart::{Renewal, is_outdated};
use crate::survey::{absent, nothing, patient_limits};
use crate::view::{View, ask_nodes, ask_pods, ask_stateful_sets, told};
use crate::vocabulary::Query;

/// The operation, for one release.
#[derive(Clone, Debug)]
pub struct RestartNodes {
    desired: Desired,
    phase: Phase,
}

impl RestartNodes {
    /// Brings the servers of a release to the templates that it has.
    #[must_use]
    pub fn new(desired: Desired, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The servers whose pods are of an older template, with whether each is a master, in the order of their shards.
    fn outdated(&self, view: View<'_>) -> Result<Vec<(bool, Renewal)>, Unanswered> {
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
    operation!(self, "restart_nodes", patient_limits(&self.desired));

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

    fn plan(&self, seen: &Observation) -> Planning<RedisStep> {
        if self.phase == Phase::Before {
            return nothing("the rolling restart runs in the post-upgrade hook");
        }
        let mut outdated = match self.outdated(View::new(seen)) {
            Ok(outdated) => outdated,
            Err(unanswered) => return absent(&told(&[unanswered])),
        };
        if outdated.is_empty() {
            return nothing("all servers are on the current revision");
        }
        // The order of shards and pods is kept within both.
        // Ready pods wait for unready ones, so those go first.
        let is_ready = |server: &_| !View::new(seen).is_unready(&self.desired.full_name, server);
        outdated.sort_by_key(|(is_master, renewal)| (is_ready(&renewal.server), *is_master));
        let steps = outdated
            .into_iter()
            .map(|(_, renewal)| RedisStep::NodeRestarted {
                shards: self.desired.shards.clone(),
                renewal,
            });
        Planning::Steps(steps.collect())
    }
}
