//! The steps of the copy operations as the journal stores them, and their implementation of the
//! engine's `Step` trait.

use midships_engine::step::{Direction, Limits, Step, Verdict};
use serde::{Deserialize, Serialize};

use super::vocabulary::{
    Assessment, Command, CopyObservationReader, CopyQueryAnswer, MissingInput, Observation, Query,
};
use super::{conversion, offsets, registration, seed};
use crate::desired::Broker;
use crate::restore_masters::steps::{COPY_SECONDS, await_pod};

/// The maximum number of query rounds in one observation. It is high because an evaluation sends
/// one query per round, and compares each pair of a group's brokers.
pub(super) const ROUNDS: u32 = 100;

/// The condition that a step establishes.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case", rename_all_fields = "camelCase")]
pub(super) enum StepGoal {
    ReplicaSeeded { donor: Broker, log_end: u64 },
    OffsetsRewound,
    BrokerHeld,
    HoldCanceled,
    MasterDrained { seconds: u64 },
    MasterRegistered,
    ReplicaRegistered { master: Broker, is_given_up: bool },
}

/// A step for one broker.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct CopyStep {
    broker: Broker,
    goal: StepGoal,
}

impl CopyStep {
    pub(super) fn new(broker: &Broker, goal: StepGoal) -> Self {
        Self {
            broker: broker.clone(),
            goal,
        }
    }

    pub(super) fn evaluate(&self, facts: CopyObservationReader<'_>) -> Assessment {
        let broker = &self.broker;
        match &self.goal {
            StepGoal::ReplicaSeeded { donor, log_end } => {
                seed::assess(broker, donor, *log_end, facts)
            }
            StepGoal::OffsetsRewound => offsets::rewind(broker, facts),
            StepGoal::BrokerHeld => registration::hold(broker, facts),
            StepGoal::HoldCanceled => conversion::cancel_hold(broker, facts),
            StepGoal::MasterDrained { seconds } => conversion::drain(broker, *seconds, facts),
            StepGoal::MasterRegistered => registration::register_master(broker, facts),
            StepGoal::ReplicaRegistered {
                master,
                is_given_up,
            } => registration::register_replica(broker, master, *is_given_up, facts),
        }
    }
}

impl Step for CopyStep {
    type Query = Query;
    type Answer = CopyQueryAnswer;
    type Command = Command;

    fn name(&self) -> String {
        let goal = match self.goal {
            StepGoal::ReplicaSeeded { .. } => "replica_seeded",
            StepGoal::OffsetsRewound => "offsets_rewound",
            StepGoal::BrokerHeld => "broker_held",
            StepGoal::HoldCanceled => "hold_canceled",
            StepGoal::MasterDrained { .. } => "master_drained",
            StepGoal::MasterRegistered => "master_registered",
            StepGoal::ReplicaRegistered { .. } => "replica_registered",
        };
        format!("{goal}/{}", self.broker.pod)
    }

    fn limits(&self) -> Limits {
        let (seconds, attempts) = match self.goal {
            StepGoal::ReplicaSeeded { .. } => (COPY_SECONDS, u32::MAX),
            _ => (1800, 60),
        };
        Limits {
            seconds,
            attempts,
            failures: 5,
            rounds: ROUNDS,
            ..Limits::default()
        }
    }

    fn observe(&self, _: Direction, seen: &Observation) -> Vec<Query> {
        Vec::from_iter(
            self.evaluate(CopyObservationReader(seen))
                .err()
                .and_then(MissingInput::query),
        )
    }

    fn assess(&self, _: Direction, seen: &Observation) -> Verdict<Command> {
        let remedy = match self.goal {
            StepGoal::ReplicaSeeded { .. } | StepGoal::OffsetsRewound | StepGoal::HoldCanceled => {
                "get the pod running, then run `reconcile`"
            }
            _ => "get the pod running, then run `recover-controllers` again",
        };
        self.evaluate(CopyObservationReader(seen))
            .unwrap_or_else(|gap| await_pod(seen, gap.reason(), Some(remedy)))
    }

    fn undoable(&self) -> bool {
        false
    }

    fn severable(&self) -> bool {
        true
    }

    fn holds_servers(&self, is_started: bool) -> bool {
        match self.goal {
            StepGoal::BrokerHeld => is_started,
            StepGoal::MasterRegistered | StepGoal::ReplicaRegistered { .. } => true,
            _ => false,
        }
    }
}
