//! The results with which planning ends without a transfer.

use midships_engine::step::{PlanningOutcome, Problem, RequestFailure};

use crate::steps::RocketmqStep;
use crate::survey::wait_for_unresponsive;

/// The maximum number of items that an error message lists.
const NAMED: usize = 8;

/// A planning result without a transfer: the request is rejected, has to wait, or needs no change.
pub(super) struct EarlyPlanningOutcome(pub(super) Box<PlanningOutcome<RocketmqStep>>);

pub(super) type CheckResult<T> = Result<T, EarlyPlanningOutcome>;

impl From<RequestFailure> for EarlyPlanningOutcome {
    fn from(unanswered: RequestFailure) -> Self {
        Self(Box::new(wait_for_unresponsive(
            &unanswered.object,
            &unanswered.why,
        )))
    }
}

impl From<PlanningOutcome<RocketmqStep>> for EarlyPlanningOutcome {
    fn from(planning: PlanningOutcome<RocketmqStep>) -> Self {
        Self(Box::new(planning))
    }
}

pub(super) fn abbreviated_list(names: &[String]) -> String {
    let first: Vec<&str> = names.iter().take(NAMED).map(String::as_str).collect();
    match names.len().saturating_sub(NAMED) {
        0 if first.is_empty() => "none".to_owned(),
        0 => first.join(", "),
        more => format!("{} and {more} more", first.join(", ")),
    }
}

pub(super) fn refused(object: String, why: String, remedy: &str) -> EarlyPlanningOutcome {
    EarlyPlanningOutcome::from(PlanningOutcome::Refused(Problem {
        object,
        why,
        remedy: remedy.to_owned(),
    }))
}
