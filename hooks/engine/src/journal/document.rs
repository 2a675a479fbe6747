//! The stored document: verifies it, and derives its next version.

use serde::{Deserialize, Serialize};
use snafu::{OptionExt, ResultExt, ensure};

use super::error::{
    ChainSnafu, CutSnafu, Error, MissingSnafu, NoPlanSnafu, PlanHashSnafu, PlanOpenSnafu,
    SealSnafu, UnknownFormatSnafu, UnreadableSnafu,
};
use super::limits::{FINISHED_KEPT, FORMAT, HANDOVERS_KEPT};
use super::plan::Plan;
use super::state::{Entry, Event, State};
use super::text::{hash, seal_of, shortened, text_of};
use super::transition::fold;
use crate::step::{Moment, Problem, Progress};
use crate::world::Stored;

pub(super) const PLAN: &str = "plan";
pub(super) const ENTRIES: &str = "entries";
pub(crate) const PROGRESS: &str = "progress";
pub(super) const HISTORY: &str = "history";
pub(super) const SEAL: &str = "seal";

/// How a plan was closed.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    /// Every step holds.
    Done,
    /// It failed and was taken back.
    Unwound,
    /// It was taken back, or never begun, because another desired state came.
    Superseded,
}

/// A closed plan, compacted to a line.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Finished {
    /// The operation's name.
    pub operation: String,
    /// The operation's phase.
    pub phase: String,
    /// The fingerprint that it was made for.
    pub fingerprint: String,
    /// The version of the program that made it.
    pub version: String,
    /// How it was closed.
    pub ending: Ending,
    /// How many steps it had.
    pub steps: usize,
    /// When it was made.
    pub made: Moment,
    /// When it was closed.
    pub ended: Moment,
    /// The epoch of the runner that closed it.
    pub epoch: u64,
    /// Why it failed, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

/// Where the runner is. Overwritten, for people only.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Note {
    /// The step's name.
    pub step: String,
    /// Whether it is being taken back.
    pub undoing: bool,
    /// What is done or waited for.
    pub why: String,
    /// How far it is.
    pub progress: Option<Progress>,
    /// When this was written.
    pub moment: Moment,
    /// The epoch of the runner that wrote it.
    pub epoch: u64,
}

/// A plan that is open.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Open {
    /// The plan.
    pub plan: Plan,
    /// What happened to it.
    pub entries: Vec<Entry>,
    /// Where it stands.
    pub state: State,
    /// The plan as it is stored, so that it is never written in another way.
    text: String,
}

impl Open {
    /// Whether everything that may have had an effect can be undone.
    #[must_use]
    pub fn reversible(&self) -> bool {
        self.state.reversible(&self.plan.undoable())
    }

    /// How many steps may have had an effect.
    #[must_use]
    pub fn effective(&self) -> usize {
        self.state.effective(self.plan.steps.len())
    }

    /// Why it failed, if it did: the last problem of doing.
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

/// A journal whose format, seal, chain and plan were verified.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Journal {
    stored: Stored,
    open: Option<Open>,
    history: Vec<Finished>,
}

impl Journal {
    /// Verifies what is stored. None of the keys: no journal, which is fine.
    ///
    /// # Errors
    /// Names the key and what is wrong with it.
    pub fn verify(stored: &Stored) -> Result<Self, Error> {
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
        // The format comes first: another format may be sealed in another way.
        if let Ok(Tag { format }) = serde_json::from_str(plan) {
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
            .collect::<Result<Vec<Finished>, Error>>()?;
        Ok(Self {
            stored: stored.clone(),
            open,
            history,
        })
    }

    /// What to store, under the version that it replaces.
    #[must_use]
    pub fn stored(&self) -> &Stored {
        &self.stored
    }

    /// The plan that is open, if any.
    #[must_use]
    pub fn open(&self) -> Option<&Open> {
        self.open.as_ref()
    }

    /// Where the runner was last. One that cannot be read is none: it is for people only.
    #[must_use]
    pub fn note(&self) -> Option<Note> {
        serde_json::from_str(self.stored.data.get(PROGRESS)?).ok()
    }

    /// The plans that were closed, the oldest first.
    #[must_use]
    pub fn history(&self) -> &[Finished] {
        &self.history
    }

    /// The same journal under the version that the store gave it.
    #[must_use]
    pub fn under(mut self, version: String) -> Self {
        self.stored.version = version;
        self
    }

    /// The journal with a plan opened.
    ///
    /// # Errors
    /// When one is open.
    pub fn with_plan(&self, plan: Plan) -> Result<Self, Error> {
        ensure!(self.open.is_none(), PlanOpenSnafu);
        let text = text_of(&plan);
        let event = Event::Planned { plan: hash(&text) };
        let state = fold(&plan.undoable(), State::Absent, &event)?;
        let entry = Entry {
            sequence: 0,
            epoch: plan.epoch,
            moment: plan.made,
            previous: String::new(),
            event,
        };
        let open = Open {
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
    /// When no plan is open, or an event cannot follow.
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

    /// The journal with the note of progress replaced.
    #[must_use]
    pub fn with_note(&self, note: &Note) -> Self {
        let note = Note {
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
    pub fn closed(&self, epoch: u64, ended: Moment, ending: Ending) -> Result<Self, Error> {
        let mut next = self.clone();
        let open = next.open.take().context(NoPlanSnafu)?;
        let problem = match ending {
            Ending::Done => None,
            Ending::Unwound | Ending::Superseded => open.failure().cloned(),
        };
        next.history.push(Finished {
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

    /// Writes plan, entries, history and seal as text.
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
struct Tag {
    format: u64,
}

fn verify_open(plan_text: &str, entries_text: &str) -> Result<Open, Error> {
    let plan: Plan = serde_json::from_str(plan_text).context(UnreadableSnafu {
        key: PLAN,
        line: 1_usize,
    })?;
    let undoable = plan.undoable();
    let mut state = State::Absent;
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
    Ok(Open {
        plan,
        entries,
        state,
        text: plan_text.to_owned(),
    })
}

/// Forgets events that led back to a state that was passed before, and chains the rest anew.
fn without_loops(undoable: &[bool], entries: &[Entry]) -> Result<Vec<Entry>, Error> {
    let mut state = State::Absent;
    let mut path: Vec<(State, &Entry)> = Vec::new();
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
