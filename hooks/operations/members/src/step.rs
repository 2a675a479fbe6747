//! The steps as the journal stores them, and their implementation of the engine's `Step` trait.

use midships_engine::step::{Direction, Limits, Responses, Step, Verdict};
use midships_operations_workloads::verdict::{act, remembering, wait};
use serde::{Deserialize, Serialize};

use crate::group::{Command, ReplicationGroup};
use crate::rebuild;
use crate::switchover::{self, NextAction};

/// The key under which a step remembers, between polls, that the previous observation already
/// called for a command.
const DUE: &str = "due";

pub(crate) type Observation = Responses<String, ReplicationGroup>;

/// The end state that a step reaches.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StepGoal {
    MasterSwitched {
        from: String,
        to: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        accepts_loss: bool,
    },
    /// `claim` is the UID of the PVC that the user has asked to discard.
    VolumeDiscarded {
        pod: String,
        claim: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        accepts_loss: bool,
    },
    MemberRefilled {
        pod: String,
    },
    WritesStopped,
    MastersReopened,
}

impl StepGoal {
    pub(crate) fn switch(from: &str, to: &str) -> Self {
        Self::MasterSwitched {
            from: from.to_owned(),
            to: to.to_owned(),
            accepts_loss: false,
        }
    }
}

/// A step of a switchover or a rebuild.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub struct MemberStep {
    pub(crate) group: String,
    pub(crate) goal: StepGoal,
}

/// Returns the observed state of a group, or the reason why it could not be read.
pub(crate) fn observed<'a>(
    seen: &'a Observation,
    group: &String,
) -> Result<&'a ReplicationGroup, String> {
    match seen.answer(group) {
        Some(Ok(group)) => Ok(group),
        Some(Err(fault)) => Err(format!("{}: {}", fault.object, fault.why)),
        None => Err("the current state has not been read yet".to_owned()),
    }
}

impl MemberStep {
    fn next(&self, seen: &Observation) -> Result<NextAction, String> {
        let group = observed(seen, &self.group)?;
        let member = |pod: &str| {
            group
                .member(pod)
                .ok_or_else(|| format!("pod {pod} is not in the values"))
        };
        match &self.goal {
            StepGoal::MasterSwitched {
                from,
                to,
                accepts_loss,
            } => switchover::next(group, (from, to), *accepts_loss, seen.now),
            StepGoal::VolumeDiscarded {
                pod,
                claim,
                accepts_loss,
            } => rebuild::next(group, member(pod)?, (claim, *accepts_loss), seen.now),
            StepGoal::MemberRefilled { pod } if rebuild::is_refilled(group, member(pod)?) => {
                Ok(NextAction::Done)
            }
            StepGoal::MemberRefilled { pod } => Err(format!("pod {pod} is copying its data")),
            StepGoal::WritesStopped => switchover::stop_writes(group, seen.now),
            StepGoal::MastersReopened => Ok(match switchover::reopenings(group) {
                commands if commands.is_empty() => NextAction::Done,
                commands => NextAction::Act(commands, "restoring the servers' settings".to_owned()),
            }),
        }
    }
}

impl Step for MemberStep {
    type Query = String;
    type Answer = ReplicationGroup;
    type Command = Command;

    fn name(&self) -> String {
        match &self.goal {
            StepGoal::MasterSwitched { to, .. } => format!("master_switched/{to}"),
            StepGoal::VolumeDiscarded { pod, .. } => format!("volume_discarded/{pod}"),
            StepGoal::MemberRefilled { pod } => format!("member_refilled/{pod}"),
            StepGoal::WritesStopped => format!("writes_stopped/{}", self.group),
            StepGoal::MastersReopened => format!("masters_reopened/{}", self.group),
        }
    }

    fn limits(&self) -> Limits {
        let seconds = match self.goal {
            StepGoal::MasterSwitched { .. } | StepGoal::WritesStopped => 180,
            StepGoal::MastersReopened => 10,
            StepGoal::VolumeDiscarded { .. } => 900,
            StepGoal::MemberRefilled { .. } => 3600,
        };
        Limits {
            seconds,
            attempts: 30,
            poll_milliseconds: 500,
            ..Limits::default()
        }
    }

    fn observe(&self, _: Direction, seen: &Observation) -> Vec<String> {
        seen.unasked([self.group.clone()])
    }

    fn assess(&self, _: Direction, seen: &Observation) -> Verdict<Command> {
        match self.next(seen) {
            Ok(NextAction::Done) => Verdict::Done,
            Ok(NextAction::Act(commands, why)) if seen.memory.contains_key(DUE) => {
                act(commands, why)
            }
            // Act only when two consecutive observations agree. A single one may predate the last
            // command, or the moment when that command took effect.
            Ok(NextAction::Act(_, why)) => remembering(why, DUE, 1),
            Ok(NextAction::Wait(why)) | Err(why) => wait(why),
        }
    }

    fn undoable(&self) -> bool {
        false
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        let Ok(group) = observed(seen, &self.group) else {
            return Vec::new();
        };
        let exclusions = group
            .members
            .iter()
            .filter_map(|member| rebuild::exclusion(group, member));
        switchover::reopenings(group)
            .into_iter()
            .chain(exclusions)
            .collect()
    }

    // The step is safe to abandon: the group can serve in every intermediate state, so another
    // request can plan from there.
    fn severable(&self) -> bool {
        true
    }
}
