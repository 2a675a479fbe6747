//! Renders a journal as text for `midships-hook status`.

use std::cmp::Ordering;

use jiff::Timestamp;

use super::document::{FinishedPlan, Journal, OpenPlan, PlanOutcome};
use super::plan::Plan;
use super::record::TaskRecord;
use super::state::{Event, PlanState};
use crate::step::{Moment, Problem};
use crate::world::StoredJournal;

/// Describes the journal as text: the open plan with each step's state, any failures, and the
/// earlier plans.
#[must_use]
pub fn describe(stored: &StoredJournal) -> String {
    let lines = match Journal::verify(stored) {
        Ok(journal) => journal.lines(),
        Err(error) => vec![format!("the journal cannot be read: {error}")],
    };
    lines
        .into_iter()
        .map(|line| line.replace(['\n', '\r'], " ") + "\n")
        .collect()
}

impl Journal {
    fn lines(&self) -> Vec<String> {
        let mut lines = match self.open() {
            Some(open) => open.lines(),
            None => vec!["no plan is open".to_owned()],
        };
        if let (Some(_), Some(note)) = (self.open(), self.note()) {
            let counted = note.progress.map_or_else(String::new, |progress| {
                format!(
                    ", {} of {} {}",
                    progress.done, progress.total, progress.unit
                )
            });
            let doing = if note.undoing { "undoing " } else { "" };
            let (moment, step, why) = (instant(note.moment), note.step, note.why);
            lines.push(format!(
                "last update {moment}: {doing}{step}: {why}{counted}"
            ));
        }
        lines.extend(TaskRecord::all(self.stored()).map(|(task, record)| {
            format!(
                "{task}: {} (as of {})",
                record.status,
                instant(record.moment)
            )
        }));
        if !self.history().is_empty() {
            lines.push("finished plans, newest first:".to_owned());
        }
        lines.extend(self.history().iter().rev().map(FinishedPlan::line));
        lines
    }
}

impl FinishedPlan {
    /// A one-line summary of the plan's result, for display.
    #[must_use]
    pub fn line(&self) -> String {
        let ending = match self.ending {
            PlanOutcome::Done => "Done",
            PlanOutcome::Unwound => "Unwound",
            PlanOutcome::Superseded => "Superseded",
        };
        let why = self.problem.as_ref().map_or_else(String::new, |problem| {
            format!(": {}: {}", problem.object, problem.why)
        });
        let seconds = self.ended.saturating_sub(self.made) / 1_000;
        let Self {
            operation,
            phase,
            steps,
            ended,
            ..
        } = self;
        let ended = instant(*ended);
        format!("  {ended} {operation} ({phase}) {ending}, {steps} steps, {seconds} s{why}")
    }
}

impl OpenPlan {
    fn lines(&self) -> Vec<String> {
        let Plan {
            operation,
            phase,
            fingerprint,
            version,
            epoch,
            made,
            steps,
            ..
        } = &self.plan;
        let made = instant(*made);
        let direction = if self.reversible() {
            "can be undone"
        } else {
            "past the point of no return"
        };
        let mut lines = vec![
            format!("open plan: {operation} ({phase}) for the desired state {fingerprint}"),
            format!("created {made} by version {version} in epoch {epoch}"),
            format!("state: {}, {direction}", self.state),
        ];
        lines.extend(steps.iter().enumerate().map(|(index, step)| {
            format!(
                "  {} {}: {}",
                index + 1,
                step.name,
                label(self.state_of(index))
            )
        }));
        lines.extend(self.entries.iter().filter_map(|entry| match &entry.event {
            Event::Failed { problem, .. } | Event::UndoFailed { problem, .. } => {
                let Problem {
                    object,
                    why,
                    remedy,
                } = problem;
                let (moment, title) = (instant(entry.moment), entry.event.title());
                Some(format!("{moment} {title}: {object}: {why}; {remedy}"))
            }
            _ => None,
        }));
        lines
    }

    /// The state of the step at the zero-based `index`, as the JSON API spells it.
    #[must_use]
    pub fn state_of(&self, index: usize) -> &'static str {
        match self.state {
            PlanState::Absent => "not begun",
            PlanState::Done => "holds",
            PlanState::Unwound => "taken back",
            PlanState::Doing { step, started } => match index.cmp(&step) {
                Ordering::Less => "holds",
                Ordering::Equal if started => "begun",
                Ordering::Equal | Ordering::Greater => "not begun",
            },
            PlanState::Failed { step, .. } => match index.cmp(&step) {
                Ordering::Less => "holds",
                Ordering::Equal => "failed",
                Ordering::Greater => "not begun",
            },
            PlanState::Undoing { step, started } => match index.cmp(&step) {
                Ordering::Equal if started => "being taken back",
                Ordering::Less | Ordering::Equal => "to be taken back",
                Ordering::Greater => "taken back or not begun",
            },
            PlanState::UndoFailed { step, .. } => match index.cmp(&step) {
                Ordering::Less => "to be taken back",
                Ordering::Equal => "could not be taken back",
                Ordering::Greater => "taken back or not begun",
            },
        }
    }
}

/// The display text for a step state. The values of [`OpenPlan::state_of`] are part of the
/// JSON API.
fn label(state: &str) -> &str {
    match state {
        "not begun" => "pending",
        "begun" => "in progress",
        "holds" => "done",
        "to be taken back" => "rollback pending",
        "being taken back" => "rolling back",
        "taken back" => "rolled back",
        "could not be taken back" => "rollback failed",
        "taken back or not begun" => "rolled back or never started",
        other => other,
    }
}

/// Formats a timestamp as RFC 3339, in UTC.
pub(super) fn instant(moment: Moment) -> String {
    let seconds = i64::try_from(moment / 1_000).unwrap_or(i64::MAX);
    Timestamp::from_second(seconds)
        .unwrap_or(Timestamp::MAX)
        .to_string()
}
