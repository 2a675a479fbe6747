//! Reads the operations of a release from its journal: the open plan with its steps, and the
//! finished plans.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::ConfigMap;
use midships_engine::journal::{FinishedPlan, Journal, OpenPlan, PlanOutcome, ProgressNote};
use midships_engine::step::{Moment, Problem as Trouble};
use midships_engine::world::StoredJournal;
use schemars::JsonSchema;
use serde::Serialize;

use crate::api::{Api, ReleaseRef, Result};

/// Current and past operations.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Operations {
    /// The unfinished plan; null if there is none.
    pub open: Option<Plan>,
    /// Finished plans, newest first.
    pub finished: Vec<PastPlan>,
    /// Holder of the operations lease; null if the lease is free.
    pub holder: Option<String>,
    /// The error if the journal cannot be read. `open` and `finished` are then empty.
    pub unreadable: Option<String>,
}

/// An unfinished plan.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    /// The operation, such as `rebalance_slots`.
    pub operation: String,
    /// Hook phase: `before` or `after` Helm applies the manifests, or `repair` for self-healing.
    pub phase: String,
    /// Time when the plan was created.
    pub made: String,
    /// Whether the plan can still be rolled back.
    pub is_reversible: bool,
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// The most recent action or wait.
    pub last: Option<LastActivity>,
    /// A problem that needs manual action.
    pub problem: Option<PlanProblem>,
}

/// A step of a plan.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
pub struct Step {
    /// Step name, which describes the condition that the step establishes.
    pub name: String,
    /// Step state, such as `not begun` (pending), `begun` (in progress) or `holds` (done).
    pub state: String,
}

/// The most recent action or wait.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Last")]
pub struct LastActivity {
    /// Step name.
    pub step: String,
    /// Whether the step was being rolled back.
    pub is_undoing: bool,
    /// Description of the action or wait.
    pub why: String,
    /// Progress of the step.
    pub progress: Option<ProgressCounter>,
    /// Time of this update.
    pub seen: String,
}

/// A progress counter.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Counted")]
pub struct ProgressCounter {
    /// Number of completed items.
    pub done: u64,
    /// Total number of items.
    pub total: u64,
    /// Unit, such as `slots`.
    pub unit: String,
}

/// A problem that needs manual action.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Obstacle")]
pub struct PlanProblem {
    /// The affected object or field.
    pub object: String,
    /// Description of the problem.
    pub why: String,
    /// How to fix the problem.
    pub remedy: String,
}

/// A finished plan.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Past")]
pub struct PastPlan {
    /// Operation name.
    pub operation: String,
    /// Hook phase: `before` or `after` Helm applies the manifests, or `repair` for self-healing.
    pub phase: String,
    /// Result: `Done`, `Unwound` (rolled back) or `Superseded`.
    pub ending: &'static str,
    /// Number of steps.
    pub steps: usize,
    /// Time when the plan was created.
    pub made: String,
    /// Time when the plan finished.
    pub ended: String,
    /// The cause, if the plan failed.
    pub problem: Option<PlanProblem>,
}

/// Reads the current and past operations of a release.
///
/// # Errors
/// If the journal does not exist, or the caller may not read it.
pub async fn of_release(api: &dyn Api, place: &ReleaseRef) -> Result<Operations> {
    read(api, place).await
}

pub(crate) async fn read(api: &dyn Api, place: &ReleaseRef) -> Result<Operations> {
    let names = ["journal", "operations"].map(|suffix| format!("{}-{suffix}", place.full_name));
    let maps = || place.resources::<ConfigMap>(api);
    let (journal, lease) = futures::join!(maps().get(&names[0]), maps().get(&names[1]));
    let holder = lease
        .ok()
        .and_then(|lease| lease.data?.get("holder").cloned());
    Ok(parse_journal(&stored(journal?), holder))
}

pub(crate) fn stored(map: ConfigMap) -> StoredJournal {
    StoredJournal {
        version: map.metadata.resource_version.unwrap_or_default(),
        data: map.data.unwrap_or_default(),
    }
}

/// Parses a stored journal. A parse error is returned in the field `unreadable`.
pub(crate) fn parse_journal(stored: &StoredJournal, holder: Option<String>) -> Operations {
    match Journal::verify(stored) {
        Ok(journal) => Operations {
            open: journal.open().map(|open| plan(open, journal.note())),
            finished: journal.history().iter().rev().map(past).collect(),
            holder,
            unreadable: None,
        },
        Err(error) => Operations {
            holder,
            unreadable: Some(error.to_string()),
            ..Operations::default()
        },
    }
}

fn plan(open: &OpenPlan, note: Option<ProgressNote>) -> Plan {
    let steps = open
        .plan
        .steps
        .iter()
        .enumerate()
        .map(|(index, step)| Step {
            name: step.name.clone(),
            state: open.state_of(index).to_owned(),
        });
    Plan {
        operation: open.plan.operation.clone(),
        phase: open.plan.phase.clone(),
        made: instant(open.plan.made),
        is_reversible: open.reversible(),
        steps: steps.collect(),
        last: note.map(|note| LastActivity {
            step: note.step,
            is_undoing: note.undoing,
            why: note.why,
            progress: note.progress.map(|progress| ProgressCounter {
                done: progress.done,
                total: progress.total,
                unit: progress.unit,
            }),
            seen: instant(note.moment),
        }),
        problem: open.failure().map(obstacle),
    }
}

fn past(finished: &FinishedPlan) -> PastPlan {
    PastPlan {
        operation: finished.operation.clone(),
        phase: finished.phase.clone(),
        ending: match finished.ending {
            PlanOutcome::Done => "Done",
            PlanOutcome::Unwound => "Unwound",
            PlanOutcome::Superseded => "Superseded",
        },
        steps: finished.steps,
        made: instant(finished.made),
        ended: instant(finished.ended),
        problem: finished.problem.as_ref().map(obstacle),
    }
}

fn obstacle(trouble: &Trouble) -> PlanProblem {
    let Trouble {
        object,
        why,
        remedy,
    } = trouble.clone();
    PlanProblem {
        object,
        why,
        remedy,
    }
}

fn instant(moment: Moment) -> String {
    let milliseconds = i64::try_from(moment).unwrap_or(i64::MAX);
    Timestamp::from_millisecond(milliseconds)
        .unwrap_or(Timestamp::MAX)
        .to_string()
}
