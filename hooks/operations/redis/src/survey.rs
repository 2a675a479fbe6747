//! Planning results and limits that several operations share.

use midships_engine::remedy::Remedy::{Rollback, Upgrade};
use midships_engine::step::{Limits, Phase, PlanningOutcome, Problem};

use crate::desired::DesiredRelease;
use crate::steps::RedisStep;

/// The trigger of an operation.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum OperationTrigger {
    /// The pre-upgrade hook Job.
    Before,
    /// The post-upgrade hook Job.
    After,
    /// The self-healing schedule.
    Scheduled,
}

impl OperationTrigger {
    pub(crate) fn phase(self) -> Phase {
        match self {
            Self::Before => Phase::Before,
            Self::After | Self::Scheduled => Phase::After,
        }
    }
}

/// The result of planning when there is nothing to do.
pub(crate) fn nothing(why: impl Into<String>) -> PlanningOutcome<RedisStep> {
    PlanningOutcome::Nothing { why: why.into() }
}

/// Makes planning wait for the reason `why`. At the time limit, the operation fails with `remedy`
/// as advice to the user.
pub(crate) fn waiting(why: &str, remedy: &str) -> PlanningOutcome<RedisStep> {
    PlanningOutcome::Wait {
        why: why.to_owned(),
        otherwise: Problem {
            object: "the cluster".to_owned(),
            why: why.to_owned(),
            remedy: remedy.to_owned(),
        },
    }
}

/// Makes planning wait for missing or unresponsive servers or Kubernetes objects. At the time
/// limit, it advises the user to inspect them, and then to upgrade or roll back.
pub(crate) fn absent(why: &str) -> PlanningOutcome<RedisStep> {
    waiting(
        why,
        &format!(
            "check the listed objects with `kubectl describe`, then {Upgrade} with working values, or {Rollback}"
        ),
    )
}

/// Limits under which planning waits as long as servers may take to start.
pub(crate) fn patient_limits(desired: &DesiredRelease) -> Limits {
    Limits {
        seconds: desired.patience_seconds,
        ..Limits::default()
    }
}
