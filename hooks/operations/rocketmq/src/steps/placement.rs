//! A StatefulSet with HostPath volumes is pinned to the nodes that hold its data.

use midships_client_kubernetes::pinning::{self, NodePinningPolicy};
use midships_engine::step::Verdict;
use midships_operations_workloads::verdict::wait;

use super::condition::{Assessment, StepBehavior};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_inventory};
use crate::vocabulary::{Command, Query};

/// Pins the pods of one StatefulSet.
pub(crate) struct PinPodsToNodesStep<'a> {
    pub cluster: &'a str,
    pub policy: &'a NodePinningPolicy,
}

impl StepBehavior for PinPodsToNodesStep<'_> {
    fn queries(&self, _: bool, _: ObservationReader<'_>) -> Vec<Query> {
        vec![ask_inventory(self.cluster)]
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let inventory = ObservationReader::new(seen).inventory(self.cluster);
        let next = inventory.map(|inventory| pinning::next(self.policy, inventory));
        Ok(match next {
            Ok(Verdict::Done) => Verdict::Done,
            Ok(Verdict::Act { commands, why }) => Verdict::Act {
                commands: commands.into_iter().map(Command::from).collect(),
                why,
            },
            Ok(Verdict::Wait { why, .. }) => wait(why),
            Ok(Verdict::Fail(problem)) => Verdict::Fail(problem),
            Err(unanswered) => wait(unanswered.why),
        })
    }
}
