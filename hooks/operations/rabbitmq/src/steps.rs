//! The steps. Each is one type that implements `StepBehavior`, with one line in the list below.
//!
//! No step is undone. Each leaves a state from which the next run can plan for any values, so every plan is safe to abandon.

pub(crate) mod classic;
pub(crate) mod condition;
pub(crate) mod credentials;
pub(crate) mod definitions;
pub(crate) mod lockout;
pub(crate) mod membership;
pub(crate) mod recovery;
pub(crate) mod replicas;
pub(crate) mod restart;
pub(crate) mod storage;

use midships_engine::step::{Direction, Limits, Step, Verdict};
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use self::condition::{Assessment, StepBehavior};
use crate::cluster::{Observation, ObservedCluster, PendingReason};
use crate::{Answer, Command, DesiredRelease, NodeNames, Query};

macro_rules! goals {
    ($($variant:ident => $module:ident::$step:ident,)*) => {
        /// Any step, as the journal stores it.
        #[derive(Clone, Debug, Serialize, Deserialize)]
        #[serde(rename_all = "snake_case")]
        pub(crate) enum StepGoal {
            $($variant($module::$step),)*
        }

        impl StepGoal {
            fn condition(&self) -> &dyn StepBehavior {
                match self {
                    $(Self::$variant(step) => step,)*
                }
            }
        }

        $(impl From<$module::$step> for StepGoal {
            fn from(step: $module::$step) -> Self {
                Self::$variant(step)
            }
        })*
    };
}

// The journal stores the variant names on the left, so they must not change.
goals! {
    ClassicQueuesMoved => classic::MoveClassicQueuesStep,
    QueuesRestored => classic::RedeclareQueuesStep,
    AccessGranted => credentials::GrantHookAccessStep,
    CookieAdopted => credentials::ApplyErlangCookieStep,
    DefinitionsApplied => definitions::ApplyDefinitionsStep,
    FlagsEnabled => definitions::EnableFeatureFlagsStep,
    UnmanagedPodReplaced => lockout::ReplaceUnmanagedPodStep,
    JoinsLimited => membership::LimitJoinsStep,
    NodeForgotten => membership::ForgetNodeStep,
    NodeRemoved => membership::RemoveNodeStep,
    NodesJoined => membership::AwaitNodesJoinedStep,
    LostReplicasRemoved => recovery::RemoveLostReplicasStep,
    MajorityForced => recovery::ForceMajorityStep,
    CoordinatorGrown => replicas::AwaitStreamCoordinatorStep,
    LeadersBalanced => replicas::RebalanceLeadersStep,
    ReplicasAdded => replicas::AddReplicasStep,
    ReplicasRemoved => replicas::RemoveReplicasStep,
    DeadPodsReplaced => restart::ReplaceDeadPodsStep,
    NodeRestarted => restart::RestartNodeStep,
    ClaimsExpanded => storage::ExpandPvcsStep,
    PodsOrphaned => storage::OrphanPodsStep,
    StatefulSetReset => storage::ResetStatefulSetStep,
}

/// The maximum number of query rounds in one observation.
pub(crate) const ROUNDS: u32 = 20;

/// A step of a RabbitMQ operation.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RabbitmqStep {
    names: NodeNames,
    replicas: u32,
    seconds: u32,
    goal: StepGoal,
}

impl RabbitmqStep {
    pub(crate) fn new(desired: &DesiredRelease, goal: StepGoal) -> Self {
        Self {
            names: desired.names.clone(),
            replicas: desired.values.replicas,
            seconds: goal.condition().seconds(&desired.values),
            goal,
        }
    }

    fn evaluate(&self, seen: &Observation) -> Assessment {
        self.goal
            .condition()
            .assess(&ObservedCluster::observe(seen, &self.names, self.replicas)?)
    }
}

impl Step for RabbitmqStep {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn name(&self) -> String {
        self.goal.condition().name()
    }

    fn limits(&self) -> Limits {
        Limits {
            seconds: self.seconds.into(),
            // A step may need many batches of commands, and each counts as an attempt. The attempt
            // limit is therefore high, so that only the timeout and consecutive failures end a
            // step.
            attempts: self.seconds,
            failures: self.goal.condition().failures(),
            rounds: ROUNDS,
            ..Limits::default()
        }
    }

    fn observe(&self, _: Direction, seen: &Observation) -> Vec<Query> {
        match self.evaluate(seen) {
            Err(PendingReason::Queries(queries)) => queries,
            _ => Vec::new(),
        }
    }

    fn assess(&self, _: Direction, seen: &Observation) -> Verdict<Command> {
        self.evaluate(seen).unwrap_or_else(|pending| match pending {
            PendingReason::Queries(_) => wait("the current state has not been read yet"),
            PendingReason::Wait(why) => Verdict::Wait {
                why,
                progress: None,
                memory: seen.memory.clone(),
            },
            PendingReason::Refused(problem) => Verdict::Fail(problem),
        })
    }

    fn undoable(&self) -> bool {
        false
    }

    fn severable(&self) -> bool {
        true
    }
}
