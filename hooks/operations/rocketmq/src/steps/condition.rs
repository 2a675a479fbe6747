//! The trait that every step implements.

use midships_engine::step::{Limits, RequestFailure, Verdict};

use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::{Command, Query};

/// A verdict, or the query whose response the step waits for.
pub(crate) type Assessment = Result<Verdict<Command>, RequestFailure>;

/// A condition that a step establishes. The engine's `Step` trait documents the contract.
pub(crate) trait StepBehavior {
    /// The time limit, for a step that does not override `limits`.
    fn seconds(&self) -> u64 {
        120
    }

    fn limits(&self) -> Limits {
        limits(self.seconds(), self.undoable())
    }

    fn queries(&self, undoing: bool, view: ObservationReader<'_>) -> Vec<Query>;

    fn assess(&self, seen: &Observation) -> Assessment;

    /// Most steps, such as a restart, an election or a volume expansion, cannot be undone.
    fn undoable(&self) -> bool {
        false
    }

    /// An undoable step keeps this default if its effect is harmless.
    fn undo(&self, _seen: &Observation) -> Assessment {
        Ok(Verdict::Done)
    }

    fn relief(&self, _seen: &Observation) -> Vec<Command> {
        Vec::new()
    }

    /// Most steps leave the brokers in a state from which the next run can plan.
    fn severable(&self) -> bool {
        true
    }
}

/// The default limits of a step with this timeout.
pub(super) fn limits(seconds: u64, undoable: bool) -> Limits {
    Limits {
        seconds,
        // An eviction may be declined for as long as another disruption lasts.
        attempts: if undoable { 20 } else { 600 },
        ..Limits::default()
    }
}
