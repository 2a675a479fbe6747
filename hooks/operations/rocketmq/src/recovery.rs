//! Operations that keep a release recoverable and repair it. Each plans nothing on a healthy release.

pub mod broker_names;
mod host_paths;
mod key_values;
mod leftovers;
pub(crate) mod lost_volumes;
mod read_only;
pub(crate) mod stateful_sets;

use midships_engine::step::{Limits, Operation, OperationIdentity, PlanningOutcome, Responses};

use crate::desired::{DesiredRelease, Phase};
use crate::steps::{RocketmqStep, order_serving};
use crate::survey::{self, or_wait, steps_or};
use crate::view::{ObservationReader, ask_inventory};
use crate::vocabulary::{Answer, Query};

/// The job of one recovery operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum RecoveryTask {
    /// Restricts pods with HostPath volumes to the nodes that hold their data, as far as those
    /// nodes are known.
    PinKnownPods,
    /// Waits until every pod with a HostPath volume has started, then restricts it to its node.
    PinAllPods,
    /// Removes the StatefulSets and unbound PVCs that would keep Helm from applying corrected values.
    ResetStatefulSets,
    /// Deletes drained brokers that Helm did not delete, because only a failed revision had them.
    DeleteLeftovers,
    /// Copies the key-value configuration to a name server that has lost it.
    RestoreKeyValues,
    /// Makes masters writable that were left read-only.
    ReopenBrokers,
    /// Reports a master that lost its volume while a replica still has the messages.
    CheckLostVolumes,
    /// Refuses a broker name that another release has registered.
    CheckBrokerNames,
    /// Turns on `orderMessageEnable` on name servers that an older chart started.
    ServeOrder,
}

/// One recovery operation on a release.
#[derive(Clone, Debug)]
pub(crate) struct RecoveryOperation {
    task: RecoveryTask,
    desired: DesiredRelease,
    phase: Phase,
}

impl RecoveryOperation {
    /// The operation that performs a task in a phase.
    #[must_use]
    pub(crate) fn new(task: RecoveryTask, desired: DesiredRelease, phase: Phase) -> Self {
        Self {
            task,
            desired,
            phase,
        }
    }
}

impl Operation for RecoveryOperation {
    type Step = RocketmqStep;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new(
            match self.task {
                RecoveryTask::PinKnownPods | RecoveryTask::PinAllPods => "pin_pods",
                RecoveryTask::ResetStatefulSets => "reset_stateful_sets",
                RecoveryTask::DeleteLeftovers => "delete_leftovers",
                RecoveryTask::RestoreKeyValues => "restore_key_values",
                RecoveryTask::ReopenBrokers => "reopen_brokers",
                RecoveryTask::CheckLostVolumes => "check_lost_volumes",
                RecoveryTask::CheckBrokerNames => "check_broker_names",
                RecoveryTask::ServeOrder => "serve_order",
            },
            self.phase,
            &self.desired.digest,
        )
        .within({
            let usual = survey::limits(&self.desired, self.phase);
            Limits {
                // Allow extra query rounds, because `DeleteLeftovers` reads a removed replica's commit
                // log end first and its master's afterwards.
                rounds: usual.rounds + 2,
                ..usual
            }
        })
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let (desired, view) = (&self.desired, ObservationReader::new(seen));
        view.unasked(match self.task {
            RecoveryTask::PinKnownPods | RecoveryTask::PinAllPods => {
                vec![ask_inventory(&desired.full_name)]
            }
            RecoveryTask::ResetStatefulSets => stateful_sets::queries(desired),
            RecoveryTask::DeleteLeftovers => leftovers::queries(desired, view),
            RecoveryTask::RestoreKeyValues => key_values::queries(desired),
            RecoveryTask::ReopenBrokers => read_only::queries(desired),
            RecoveryTask::CheckLostVolumes => lost_volumes::queries(desired, view),
            RecoveryTask::CheckBrokerNames => broker_names::queries(desired),
            RecoveryTask::ServeOrder => order_serving::queries(&desired.name_servers),
        })
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let (desired, view) = (&self.desired, ObservationReader::new(seen));
        let planned = match self.task {
            RecoveryTask::PinKnownPods => host_paths::plan(desired, self.phase, view),
            RecoveryTask::PinAllPods => host_paths::plan_all(desired, view),
            RecoveryTask::ResetStatefulSets => stateful_sets::plan(desired, seen.now, view),
            RecoveryTask::DeleteLeftovers => leftovers::plan(desired, view),
            RecoveryTask::RestoreKeyValues => Ok(key_values::plan(desired, view)),
            RecoveryTask::ReopenBrokers => Ok(read_only::plan(desired, view)),
            RecoveryTask::CheckLostVolumes => Ok(lost_volumes::plan(desired, view)),
            RecoveryTask::CheckBrokerNames => broker_names::plan(desired, view),
            RecoveryTask::ServeOrder => {
                order_serving::commands(&desired.name_servers, view).map(|commands| {
                    let step = RocketmqStep::OrderServed {
                        name_servers: desired.name_servers.clone(),
                    };
                    steps_or(
                        (!commands.is_empty()).then_some(step),
                        "the name servers serve the order configuration",
                    )
                })
            }
        };
        or_wait(planned)
    }
}
