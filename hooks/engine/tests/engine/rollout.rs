//! An operation on the toy product whose last step can wait forever, like a pod that never starts.

use std::sync::{Arc, Mutex};

use midships_engine::journal::Journal;
use midships_engine::simulation::{SharedState, SharedStateHandle, locked};
use midships_engine::step::{
    Direction, Limits, Memory, Operation, OperationIdentity, PlanningOutcome, Problem, Responses,
    Step, Verdict,
};
use serde::{Deserialize, Serialize};

use crate::toy::{Answer, Command, Product, Query};

/// The key that a rollout adds to the store, and that its cleanup removes.
pub(crate) const MAINTENANCE: &str = "maintenance";

pub(crate) fn ground() -> SharedStateHandle<Product> {
    Arc::new(Mutex::new(SharedState::new(Product::new())))
}

pub(crate) fn journal(ground: &SharedStateHandle<Product>) -> Journal {
    Journal::verify(&locked(ground).journal).unwrap()
}

/// An operation that never finishes. Except for `Planning`, it is also its own only step.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
pub(crate) enum Rollout {
    /// Waits before it has a plan.
    Planning,
    /// Waits past the point of no return, and is safe to abandon.
    Abandonable,
    /// Waits past the point of no return, and must be finished.
    Binding,
    /// Waits in both directions, and is safe to abandon.
    StuckUndo,
}

fn is_in_maintenance(seen: &Responses<Query, Answer>) -> bool {
    matches!(seen.answer(&Query::Keys), Some(Ok(Answer::Keys(keys))) if keys.iter().any(|key| key == MAINTENANCE))
}

impl Step for Rollout {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn name(&self) -> String {
        "pod_started".to_owned()
    }

    fn observe(&self, _: Direction, _: &Responses<Query, Answer>) -> Vec<Query> {
        vec![Query::Keys]
    }

    fn assess(&self, direction: Direction, seen: &Responses<Query, Answer>) -> Verdict<Command> {
        let why = "the pod is Pending".to_owned();
        if direction == Direction::Undoing || is_in_maintenance(seen) {
            return Verdict::Wait {
                why,
                progress: None,
                memory: Memory::new(),
            };
        }
        let commands = vec![Command::Copy {
            key: MAINTENANCE.to_owned(),
        }];
        Verdict::Act { commands, why }
    }

    fn undoable(&self) -> bool {
        *self == Self::StuckUndo
    }

    fn relief(&self, seen: &Responses<Query, Answer>) -> Vec<Command> {
        let key = MAINTENANCE.to_owned();
        Vec::from_iter(is_in_maintenance(seen).then_some(Command::Remove { key }))
    }

    fn severable(&self) -> bool {
        *self != Self::Binding
    }
}

impl Operation for Rollout {
    type Step = Self;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: "roll_out",
            phase: "after",
            fingerprint: "bad values".to_owned(),
            limits: Limits::default(),
        }
    }

    fn observe(&self, _: &Responses<Query, Answer>) -> Vec<Query> {
        Vec::new()
    }

    fn plan(&self, _: &Responses<Query, Answer>) -> PlanningOutcome<Self> {
        if *self != Self::Planning {
            return PlanningOutcome::Steps(vec![*self]);
        }
        let why = "the pod is Pending".to_owned();
        let otherwise = Problem {
            object: "pod".to_owned(),
            why: why.clone(),
            remedy: "add a node".to_owned(),
        };
        PlanningOutcome::Wait { why, otherwise }
    }
}

/// The pre-upgrade phase of corrected values, under an operation name. It has nothing to do.
pub(crate) struct Correction(pub &'static str);

impl Operation for Correction {
    type Step = Rollout;

    fn identity(&self) -> OperationIdentity {
        OperationIdentity {
            name: self.0,
            phase: "before",
            fingerprint: "good values".to_owned(),
            limits: Limits::default(),
        }
    }

    fn observe(&self, _: &Responses<Query, Answer>) -> Vec<Query> {
        Vec::new()
    }

    fn plan(&self, _: &Responses<Query, Answer>) -> PlanningOutcome<Rollout> {
        PlanningOutcome::Nothing {
            why: "no change".to_owned(),
        }
    }
}
