//! The stored document: verifies it, and derives its next version.

use serde::{Deserialize, Serialize};
use snafu::{OptionExt, ResultExt, ensure};

use super::error::{
    ChainSnafu, CutSnafu, Error, MissingSnafu, NoPlanSnafu, PlanHashSnafu, PlanOpenSnafu,
    SealSnafu, UnknownFormatSnafu, UnreadableSnafu,
};
use super::limits::{FINISHED_KEPT, FORMAT, HANDOVERS_KEPT};
use super::plan::Plan;
use super::state::{Entry, Event, PlanState};
use super::text::{hash, seal_of, shortened, text_of};
use super::transition::fold;
use crate::step::{Moment, Problem, Progress};
use crate::world::StoredJournal;

pub(super) const PLAN: &str = "plan";
pub(super) const ENTRIES: &str = "entries";
pub(crate) const PROGRESS: &str = "progress";
pub(super) const HISTORY: &str = "history";
pub(super) const SEAL: &str = "seal";

/// How a plan was closed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlanOutcome {
    /// Every step succeeded.
    Done,
    /// The plan failed and was rolled back.
    Unwound,
    /// The plan was rolled back, abandoned or never started, because a newer run replaced it.
    Superseded,
}

/// The summary of a closed plan, stored as one line of the history.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct FinishedPlan {
    /// The operation's name.
    pub operation: String,
    /// The operation's phase.
    pub phase: String,
    /// The fingerprint of the desired state that the plan was created for.
    pub fingerprint: String,
    /// The midships version that created the plan.
    pub version: String,
    /// Whether the plan succeeded, was rolled back or was superseded.
    pub ending: PlanOutcome,
    /// The number of steps in the plan.
    pub steps: usize,
    /// When the plan was created.
    pub made: Moment,
    /// When the plan was closed.
    pub ended: Moment,
    /// The lease epoch (acquisition count) of the runner that closed the plan.
    pub epoch: u64,
    /// Why the plan failed, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

/// The runner's latest progress. Each note replaces the previous one, and none affects the plan.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ProgressNote {
    /// The step's name.
    pub step: String,
    /// Whether the step is being undone.
    pub undoing: bool,
    /// A description of the current action or wait.
    pub why: String,
    /// The step's progress, if it can be counted.
    pub progress: Option<Progress>,
    /// When the runner wrote this note.
    pub moment: Moment,
    /// The lease epoch (acquisition count) of the runner that wrote the note.
    pub epoch: u64,
}

/// An unfinished plan with its events and current state.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct OpenPlan {
    /// The plan as it was written to the journal.
    pub plan: Plan,
    /// The plan's events, oldest first.
    pub entries: Vec<Entry>,
    /// The state that the events lead to.
    pub state: PlanState,
    /// The plan's stored text, kept verbatim so that its hash stays valid.
    text: String,
}

impl OpenPlan {
    /// Whether the plan can be rolled back: every step that may have had an effect can be undone.
    #[must_use]
    pub fn reversible(&self) -> bool {
        self.state.reversible(&self.plan.undoable())
    }

    /// How many steps may have had an effect.
    #[must_use]
    pub fn effective(&self) -> usize {
        self.state.effective(self.plan.steps.len())
    }

    /// The latest failure in the forward direction, if any.
    #[must_use]
    pub fn failure(&self) -> Option<&Problem> {
        self.entries
            .iter()
            .rev()
            .find_map(|entry| match &entry.event {
                Event::Failed { problem, .. } => Some(problem),
                _ => None,
            })
    }
}

/// A journal whose format, checksum, hash chain of entries and plan were verified.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Journal {
    stored: StoredJournal,
    open: Option<OpenPlan>,
    history: Vec<FinishedPlan>,
}

impl Journal {
    /// Parses and verifies a stored journal. A document with none of the keys is a valid, empty
    /// journal.
    ///
    /// # Errors
    /// Returns an error that names the invalid key and the reason.
    pub fn verify(stored: &StoredJournal) -> Result<Self, Error> {
        let text = |key: &str| stored.data.get(key).map_or("", String::as_str);
        let (plan, entries, history) = (text(PLAN), text(ENTRIES), text(HISTORY));
        let seal = text(SEAL);
        if plan.is_empty() && entries.is_empty() && history.is_empty() && seal.is_empty() {
            return Ok(Self {
                stored: stored.clone(),
                open: None,
                history: Vec::new(),
            });
        }
        // Check the format first, because another format may compute its checksum differently.
        if let Ok(FormatHeader { format }) = serde_json::from_str(plan) {
            ensure!(format == FORMAT, UnknownFormatSnafu { found: format });
        }
        let witness = [
            (PLAN, plan),
            (ENTRIES, entries),
            (HISTORY, history),
            (SEAL, seal),
        ]
        .into_iter()
        .find_map(|(key, text)| (!text.is_empty()).then_some(key))
        .unwrap_or(SEAL);
        ensure!(!seal.is_empty(), MissingSnafu { key: SEAL, witness });
        ensure!(
            plan.is_empty() || !entries.is_empty(),
            MissingSnafu {
                key: ENTRIES,
                witness: PLAN
            }
        );
        ensure!(
            !plan.is_empty() || entries.is_empty(),
            MissingSnafu {
                key: PLAN,
                witness: ENTRIES
            }
        );
        ensure!(seal == seal_of(plan, entries, history), SealSnafu);
        let open = if plan.is_empty() {
            None
        } else {
            Some(verify_open(plan, entries)?)
        };
        let history = lines_of(HISTORY, history)?
            .into_iter()
            .enumerate()
            .map(|(index, line)| {
                serde_json::from_str(line).context(UnreadableSnafu {
                    key: HISTORY,
                    line: index + 1,
                })
            })
            .collect::<Result<Vec<FinishedPlan>, Error>>()?;
        Ok(Self {
            stored: stored.clone(),
            open,
            history,
        })
    }

    /// The document to write, with the resource version that it replaces.
    #[must_use]
    pub fn stored(&self) -> &StoredJournal {
        &self.stored
    }

    /// The plan that is open, if any.
    #[must_use]
    pub fn open(&self) -> Option<&OpenPlan> {
        self.open.as_ref()
    }

    /// The latest progress note. An unreadable note is ignored, because no plan depends on it.
    #[must_use]
    pub fn note(&self) -> Option<ProgressNote> {
        serde_json::from_str(self.stored.data.get(PROGRESS)?).ok()
    }

    /// The plans that were closed, the oldest first.
    #[must_use]
    pub fn history(&self) -> &[FinishedPlan] {
        &self.history
    }

    /// Sets the resource version that a successful write returned.
    #[must_use]
    pub(crate) fn under(mut self, version: String) -> Self {
        self.stored.version = version;
        self
    }

    /// The journal with a plan opened.
    ///
    /// # Errors
    /// When a plan is already open.
    pub fn with_plan(&self, plan: Plan) -> Result<Self, Error> {
        ensure!(self.open.is_none(), PlanOpenSnafu);
        let text = text_of(&plan);
        let event = Event::Planned { plan: hash(&text) };
        let state = fold(&plan.undoable(), PlanState::Absent, &event)?;
        let entry = Entry {
            sequence: 0,
            epoch: plan.epoch,
            moment: plan.made,
            previous: String::new(),
            event,
        };
        let open = OpenPlan {
            plan,
            entries: vec![entry],
            state,
            text,
        };
        let mut next = Self {
            open: Some(open),
            ..self.clone()
        };
        next.stored.data.remove(PROGRESS);
        Ok(next.written())
    }

    /// The journal with events added.
    ///
    /// # Errors
    /// When no plan is open, or an event is illegal in the plan's state.
    pub fn with_events(&self, epoch: u64, moment: Moment, events: &[Event]) -> Result<Self, Error> {
        let mut next = self.clone();
        let open = next.open.as_mut().context(NoPlanSnafu)?;
        let undoable = open.plan.undoable();
        for event in events {
            open.state = fold(&undoable, open.state, event)?;
            let previous = open
                .entries
                .last()
                .map_or_else(String::new, |last| hash(&text_of(last)));
            let sequence = open.entries.len();
            let event = event.bounded();
            open.entries.push(Entry {
                sequence,
                epoch,
                moment,
                previous,
                event,
            });
            let handovers = open
                .entries
                .iter()
                .filter(|entry| matches!(entry.event, Event::HandedOver { .. }))
                .count();
            if handovers > HANDOVERS_KEPT {
                open.entries = without_loops(&undoable, &open.entries)?;
            }
        }
        Ok(next.written())
    }

    /// The journal with its progress note replaced.
    #[must_use]
    pub fn with_note(&self, note: &ProgressNote) -> Self {
        let note = ProgressNote {
            step: shortened(&note.step),
            why: shortened(&note.why),
            progress: note.progress.as_ref().map(|progress| Progress {
                unit: shortened(&progress.unit),
                ..progress.clone()
            }),
            ..note.clone()
        };
        let mut next = self.clone();
        next.stored.data.insert(PROGRESS.to_owned(), text_of(&note));
        next
    }

    /// The journal with the open plan compacted to a line of the history.
    ///
    /// # Errors
    /// When no plan is open.
    pub fn closed(&self, epoch: u64, ended: Moment, ending: PlanOutcome) -> Result<Self, Error> {
        let mut next = self.clone();
        let open = next.open.take().context(NoPlanSnafu)?;
        let problem = match ending {
            PlanOutcome::Done => None,
            PlanOutcome::Unwound | PlanOutcome::Superseded => open.failure().cloned(),
        };
        next.history.push(FinishedPlan {
            operation: shortened(&open.plan.operation),
            phase: shortened(&open.plan.phase),
            fingerprint: shortened(&open.plan.fingerprint),
            version: shortened(&open.plan.version),
            ending,
            steps: open.plan.steps.len(),
            made: open.plan.made,
            ended,
            epoch,
            problem,
        });
        let surplus = next.history.len().saturating_sub(FINISHED_KEPT);
        next.history.drain(..surplus);
        next.stored.data.remove(PROGRESS);
        Ok(next.written())
    }

    /// Updates the stored text of the keys `plan`, `entries` and `history`, and their checksum in
    /// `seal`.
    fn written(mut self) -> Self {
        let (plan, entries) = match &self.open {
            Some(open) => (open.text.clone(), lines(&open.entries)),
            None => (String::new(), String::new()),
        };
        let history = lines(&self.history);
        let seal = seal_of(&plan, &entries, &history);
        let texts = [
            (PLAN, plan),
            (ENTRIES, entries),
            (HISTORY, history),
            (SEAL, seal),
        ];
        for (key, text) in texts {
            if text.is_empty() {
                self.stored.data.remove(key);
            } else {
                self.stored.data.insert(key.to_owned(), text);
            }
        }
        self
    }
}

#[derive(Deserialize)]
struct FormatHeader {
    format: u64,
}

fn verify_open(plan_text: &str, entries_text: &str) -> Result<OpenPlan, Error> {
    let plan: Plan = serde_json::from_str(plan_text).context(UnreadableSnafu {
        key: PLAN,
        line: 1_usize,
    })?;
    let undoable = plan.undoable();
    let mut state = PlanState::Absent;
    let mut entries: Vec<Entry> = Vec::new();
    let mut previous = String::new();
    for (sequence, line) in lines_of(ENTRIES, entries_text)?.into_iter().enumerate() {
        let entry: Entry = serde_json::from_str(line).context(UnreadableSnafu {
            key: ENTRIES,
            line: sequence + 1,
        })?;
        let chained = |holds: bool, why: &'static str| {
            ensure!(holds, ChainSnafu { sequence, why });
            Ok(())
        };
        chained(entry.sequence == sequence, "wrong sequence number")?;
        chained(entry.previous == previous, "hash mismatch")?;
        let epoch = entries.last().map_or(plan.epoch, |last| last.epoch);
        chained(entry.epoch >= epoch, "the epoch decreases")?;
        if let Event::Planned { plan } = &entry.event {
            ensure!(*plan == hash(plan_text), PlanHashSnafu);
        }
        state = fold(&undoable, state, &entry.event)?;
        previous = hash(line);
        entries.push(entry);
    }
    Ok(OpenPlan {
        plan,
        entries,
        state,
        text: plan_text.to_owned(),
    })
}

/// Drops each sequence of events that returned the plan to an earlier state, and rebuilds the hash
/// chain. Those events do not affect the current state, and repeated retries would otherwise fill
/// the journal.
fn without_loops(undoable: &[bool], entries: &[Entry]) -> Result<Vec<Entry>, Error> {
    let mut state = PlanState::Absent;
    let mut path: Vec<(PlanState, &Entry)> = Vec::new();
    for entry in entries {
        state = fold(undoable, state, &entry.event)?;
        match path.iter().position(|(passed, _)| *passed == state) {
            Some(position) => path.truncate(position + 1),
            None => path.push((state, entry)),
        }
    }
    let mut kept: Vec<Entry> = Vec::with_capacity(path.len());
    for (sequence, (_, entry)) in path.into_iter().enumerate() {
        let previous = kept
            .last()
            .map_or_else(String::new, |last| hash(&text_of(last)));
        kept.push(Entry {
            sequence,
            previous,
            ..entry.clone()
        });
    }
    Ok(kept)
}

fn lines<T: Serialize>(items: &[T]) -> String {
    items.iter().map(|item| text_of(item) + "\n").collect()
}

fn lines_of<'a>(key: &'static str, text: &'a str) -> Result<Vec<&'a str>, Error> {
    if text.is_empty() {
        return Ok(Vec::new());
    }
    let body = text.strip_suffix('\n').context(CutSnafu { key })?;
    Ok(body.split('\n').collect())
}
