//! Operations that keep a release recoverable and repair it. Each plans nothing on a healthy release.

pub mod broker_names;
mod host_paths;
mod key_values;
mod leftovers;
pub(crate) mod lost_volumes;
mod read_only;
pub(crate) mod stateful_sets;

use midships_engine::step::{Limits, Operation, PlanningOutcome, Responses};

use crate::desired::{Desired, Phase};
use crate::steps::{RocketmqStep, order_serving};
use crate::survey::{self, or_wait, steps_or};
use crate::view::{View, ask_inventory};
use crate::vocabulary::{Answer, Query};

/// The job of one recovery operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Task {
    /// Pins HostPath pods whose nodes are known.
    PinKnownPods,
    /// Waits until every HostPath pod has started, then pins it.
    PinAllPods,
    /// Removes the StatefulSets and unbound PVCs that would keep Helm from applying corrected values.
    ResetStatefulSets,
    /// Deletes drained brokers that Helm has lost track of.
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
pub struct Recovery {
    task: Task,
    desired: Desired,
    phase: Phase,
}

impl Recovery {
    /// The operation that performs a task in a phase.
    #[must_use]
    pub fn new(task: Task, desired: Desired, phase: Phase) -> Self {
        Self {
            task,
            desired,
            phase,
        }
    }
}

impl Operation for Recovery {
    type Step = RocketmqStep;

    fn name(&self) -> &'static str {
        match self.task {
            Task::PinKnownPods | Task::PinAllPods => "pin_pods",
            Task::ResetStatefulSets => "reset_stateful_sets",
            Task::DeleteLeftovers => "delete_leftovers",
            Task::RestoreKeyValues => "restore_key_values",
            Task::ReopenBrokers => "reopen_brokers",
            Task::CheckLostVolumes => "check_lost_volumes",
            Task::CheckBrokerNames => "check_broker_names",
            Task::ServeOrder => "serve_order",
        }
    }

    fn phase(&self) -> &'static str {
        self.phase.as_str()
    }

    fn fingerprint(&self) -> String {
        self.desired.digest.clone()
    }

    fn limits(&self) -> Limits {
        let usual = survey::limits(&self.desired, self.phase);
        Limits {
            // A leftover replica's log end is queried before its master's, which takes extra
            // rounds.
            rounds: usual.rounds + 2,
            ..usual
        }
    }

    fn observe(&self, seen: &Responses<Query, Answer>) -> Vec<Query> {
        let (desired, view) = (&self.desired, View::new(seen));
        view.unasked(match self.task {
            Task::PinKnownPods | Task::PinAllPods => vec![ask_inventory(&desired.full_name)],
            Task::ResetStatefulSets => stateful_sets::queries(desired),
            Task::DeleteLeftovers => leftovers::queries(desired, view),
            Task::RestoreKeyValues => key_values::queries(desired),
            Task::ReopenBrokers => read_only::queries(desired),
            Task::CheckLostVolumes => lost_volumes::queries(desired, view),
            Task::CheckBrokerNames => broker_names::queries(desired),
            Task::ServeOrder => order_serving::queries(&desired.name_servers),
        })
    }

    fn plan(&self, seen: &Responses<Query, Answer>) -> PlanningOutcome<RocketmqStep> {
        let (desired, view) = (&self.desired, View::new(seen));
        let planned = match self.task {
            Task::PinKnownPods => host_paths::plan(desired, self.phase, view),
            Task::PinAllPods => host_paths::plan_all(desired, view),
            Task::ResetStatefulSets => stateful_sets::plan(desired, seen.now, view),
            Task::DeleteLeftovers => leftovers::plan(desired, view),
            Task::RestoreKeyValues => Ok(key_values::plan(desired, view)),
            Task::ReopenBrokers => Ok(read_only::plan(desired, view)),
            Task::CheckLostVolumes => Ok(lost_volumes::plan(desired, view)),
            Task::CheckBrokerNames => broker_names::plan(desired, view),
            Task::ServeOrder => {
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
