//! Reads the operations of a release from its journal: the open plan with its steps, and the
//! finished plans.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::ConfigMap;
use midships_engine::journal::{
    FinishedPlan, Journal, OpenPlan, PlanOutcome, ProgressNote, TaskRecord,
};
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
    /// The unfinished plans that can exist beside `open`, such as that of a switchover.
    pub also_open: Vec<Plan>,
    /// Finished plans, newest first. The journal keeps only the most recent ones.
    pub finished: Vec<PastPlan>,
    /// The last run of each task that has no plan, such as a backup or a resend.
    pub tasks: Vec<TaskRun>,
    /// Holder of the operations lease; null if the lease is free.
    pub holder: Option<String>,
    /// The error if the journal cannot be read. Plans are then missing.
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

/// The last run of a task.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
pub struct TaskRun {
    /// Task name, such as `resend`.
    pub task: String,
    /// Its progress or result.
    pub status: String,
    /// Time of this status.
    pub seen: String,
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
    Ok(parse_all_sections(&stored(journal?), holder))
}

/// The journal that is stored under the keys with a prefix, such as `actions.`.
pub(crate) fn section(stored: &StoredJournal, prefix: &str) -> StoredJournal {
    let keys = stored.data.iter();
    StoredJournal {
        version: stored.version.clone(),
        data: keys
            .filter_map(|(key, text)| Some((key.strip_prefix(prefix)?.to_owned(), text.clone())))
            .collect(),
    }
}

/// Parses a journal with its tasks and all its sections. The sections are found by their keys, so
/// that those of a newer hook appear too.
fn parse_all_sections(stored: &StoredJournal, holder: Option<String>) -> Operations {
    let mut all = parse_journal(stored, holder);
    let keys = stored.data.keys();
    let prefixes: BTreeSet<_> = keys.filter_map(|key| key.get(..=key.find('.')?)).collect();
    for prefix in prefixes {
        let part = parse_journal(&section(stored, prefix), None);
        all.also_open.extend(part.open);
        all.finished.extend(part.finished);
        let unreadable = part.unreadable.map(|why| format!("{prefix}*: {why}"));
        all.unreadable = all.unreadable.or(unreadable);
    }
    // Compare times, not texts, because the texts have fractions of different lengths.
    all.finished
        .sort_by_cached_key(|past| std::cmp::Reverse(past.ended.parse::<Timestamp>().ok()));
    all.tasks = TaskRecord::all(stored)
        .map(|(task, record)| TaskRun {
            task: task.to_owned(),
            status: record.status,
            seen: instant(record.moment),
        })
        .collect();
    all
}

pub(crate) fn stored(map: ConfigMap) -> StoredJournal {
    StoredJournal {
        version: map.metadata.resource_version.unwrap_or_default(),
        data: map.data.unwrap_or_default(),
    }
}

/// Parses one section of a journal. A parse error is returned in the field `unreadable`.
pub(crate) fn parse_journal(stored: &StoredJournal, holder: Option<String>) -> Operations {
    match Journal::verify(stored) {
        Ok(journal) => Operations {
            open: journal.open().map(|open| plan(open, journal.note())),
            finished: journal.history().iter().rev().map(past).collect(),
            holder,
            ..Operations::default()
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// A released journal with the open plan `change_replicas`, and `drain_shards` in its history.
    const RECORDED: &str =
        include_str!("../../../hook/tests/released/2b5d7e4/journals/redis/change_replicas-2.json");

    #[test]
    fn every_section_and_task_is_in_the_history() {
        let recorded: BTreeMap<String, String> = serde_json::from_str(RECORDED).unwrap();
        let mut stored = StoredJournal::default();
        for prefix in ["actions.", "later."] {
            let keys = recorded.iter();
            (stored.data).extend(keys.map(|(key, text)| (format!("{prefix}{key}"), text.clone())));
        }
        let task = r#"{"status": "done", "moment": 1000}"#;
        (stored.data).insert("task.resend".to_owned(), task.to_owned());
        let one = parse_journal(&section(&stored, "actions."), None);
        let all = parse_all_sections(&stored, None);
        assert_eq!((&all.open, &all.unreadable), (&None, &None));
        assert_eq!(all.also_open.len(), 2);
        assert_eq!(all.finished.len(), 2 * one.finished.len());
        assert_eq!(all.finished[..2], [&one.finished[..1]; 2].concat());
        assert_eq!(all.tasks[0].task, "resend");

        stored.data.insert("later.seal".to_owned(), "0".to_owned());
        let torn = parse_all_sections(&stored, None);
        assert_eq!(torn.finished, one.finished);
        assert!(torn.unreadable.unwrap().starts_with("later.*: "));
    }
}
