//! The state of a run that holds the lease, and its conditional writes to the journal, which fail
//! once another run has taken over.

use crate::journal::{self, Event, Journal, PlanOutcome, PlanState, ProgressNote};
use crate::lease::{self, Lease, StopReason};
use crate::report::{Outcome, ProgressMessage};
use crate::step::{Moment, Operation, Problem, Responses, Step};
use crate::world::{RunnerIo, StoreFault, StoredJournal};

/// The longest pause between two checks of whether the lease needs renewal.
const PAUSE_MILLISECONDS: u64 = 2_000;

/// How long to retry journal requests that get no response.
const JOURNAL_MILLISECONDS: u64 = 30_000;

/// The delay between retries of a journal request that got no response.
const RECHECK_MILLISECONDS: u64 = 250;

pub(super) struct Runner<'a, W, S> {
    pub(super) world: &'a mut W,
    /// The operation that is currently running.
    pub(super) operation: &'a dyn Operation<Step = S>,
    pub(super) identity: &'a str,
    pub(super) lease: &'a mut Lease,
    pub(super) journal: Journal,
    /// When a progress note was last written to the journal.
    pub(super) noted: Option<Moment>,
}

impl<W, S> Runner<'_, W, S>
where
    S: Step,
    W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    /// Changes the journal's resource version, so that a late write by the lease's previous holder
    /// conflicts even if this run has nothing to do.
    pub(super) fn fence(&mut self) -> Result<(), StopReason> {
        let next = taken_over(&self.journal, self.world.now(), self.lease);
        self.commit(next)
    }

    pub(super) fn state(&self) -> PlanState {
        self.journal
            .open()
            .map_or(PlanState::Absent, |open| open.state)
    }

    pub(super) fn pause(&mut self, milliseconds: u64) -> Result<(), StopReason> {
        let lease = &mut *self.lease;
        pause(self.world, milliseconds, |world| lease.keep(world))
    }

    /// Adds events to the journal.
    pub(super) fn record(&mut self, events: &[Event]) -> Result<(), StopReason> {
        let now = self.world.now();
        let next = self
            .journal
            .with_events(self.lease.epoch(), now, events)
            .map_err(|error| broken(&error))?;
        self.commit(next)
    }

    /// Compacts the open plan to a line of the history.
    pub(super) fn close(&mut self, ending: PlanOutcome) -> Result<(), StopReason> {
        let now = self.world.now();
        let next = self
            .journal
            .closed(self.lease.epoch(), now, ending)
            .map_err(|error| broken(&error))?;
        self.commit(next)
    }

    /// Replaces the journal with its next version.
    pub(super) fn commit(&mut self, next: Journal) -> Result<(), StopReason> {
        let version = write_journal(self.world, self.lease, next.stored())?;
        self.journal = next.under(version);
        Ok(())
    }
}

/// A copy of the journal whose progress note says that another run has taken over the lease.
pub(super) fn taken_over(journal: &Journal, moment: Moment, lease: &Lease) -> Journal {
    journal.with_note(&ProgressNote {
        step: String::new(),
        undoing: false,
        why: "another run has taken over".to_owned(),
        progress: None,
        moment,
        epoch: lease.epoch(),
    })
}

/// Writes the journal conditionally, and returns its new resource version. If the response is lost,
/// reads the journal back and compares it before retrying.
pub(crate) fn write_journal<W: RunnerIo>(
    world: &mut W,
    lease: &mut Lease,
    next: &StoredJournal,
) -> Result<String, StopReason> {
    lease.keep(world)?;
    let began = world.now();
    loop {
        match world.write_journal(next) {
            Ok(version) => {
                return Ok(version);
            }
            Err(StoreFault::Unanswered { why }) => {
                let stored = reread(world, lease, began, &why)?;
                if stored.data == next.data {
                    return Ok(stored.version);
                }
                if stored.version != next.version {
                    return Err(lease.lost(world, "writing the journal", &StoreFault::Conflict));
                }
            }
            Err(fault) => {
                return Err(lease.lost(world, "writing the journal", &fault));
            }
        }
    }
}

fn reread<W: RunnerIo>(
    world: &mut W,
    lease: &mut Lease,
    began: Moment,
    why: &str,
) -> Result<StoredJournal, StopReason> {
    loop {
        if world.now().saturating_sub(began) > JOURNAL_MILLISECONDS {
            return Err(lease::stopped(&format!(
                "the journal could not be written: {why}"
            )));
        }
        pause(world, RECHECK_MILLISECONDS, |world| lease.keep(world))?;
        match world.read_journal() {
            Ok(stored) => return Ok(stored),
            Err(StoreFault::Unanswered { .. }) => {}
            Err(fault) => {
                return Err(lease.lost(world, "reading the journal", &fault));
            }
        }
    }
}

/// Reads the journal, retrying while there is no response.
pub(crate) fn read_journal<W: RunnerIo>(
    world: &mut W,
    lease: &mut Lease,
) -> Result<Result<StoredJournal, Problem>, StopReason> {
    let began = world.now();
    loop {
        lease.keep(world)?;
        match world.read_journal() {
            Ok(stored) => return Ok(Ok(stored)),
            Err(StoreFault::Unanswered { why }) => {
                if world.now().saturating_sub(began) > JOURNAL_MILLISECONDS {
                    return Err(lease::stopped(&format!("cannot read the journal: {why}")));
                }
                world.pause(RECHECK_MILLISECONDS)?;
            }
            Err(StoreFault::Missing { object }) => {
                return Ok(Err(lease::missing("journal", object)));
            }
            Err(fault) => return Err(lease.lost(world, "reading the journal", &fault)),
        }
    }
}

pub(super) fn ask<W: RunnerIo>(
    world: &mut W,
    queries: Vec<W::Query>,
    seen: &mut Responses<W::Query, W::Answer>,
) -> Result<(), StopReason>
where
    W::Query: Ord,
{
    let answers = world.ask(&queries)?;
    if answers.len() != queries.len() {
        return Err(lease::stopped(
            "the number of responses does not match the number of queries; this is a bug",
        ));
    }
    seen.answers.extend(queries.into_iter().zip(answers));
    Ok(())
}

pub(super) fn pause<W: RunnerIo>(
    world: &mut W,
    milliseconds: u64,
    mut keep: impl FnMut(&mut W) -> Result<(), StopReason>,
) -> Result<(), StopReason> {
    let mut left = milliseconds;
    while left > 0 {
        let chunk = left.min(PAUSE_MILLISECONDS);
        keep(world)?;
        world.pause(chunk)?;
        left -= chunk;
    }
    Ok(())
}

pub(crate) fn tell_end<W: RunnerIo>(
    world: &mut W,
    operation: &str,
    outcome: &Outcome,
    began: Moment,
) {
    let seconds = world.now().saturating_sub(began) / 1_000;
    world.report(&ProgressMessage::Ended {
        operation: operation.to_owned(),
        outcome: outcome.clone(),
        seconds,
    });
}

/// A problem caused by a bug in the engine or an operation, rather than by the cluster.
pub(super) fn defect(object: &str, why: String) -> Problem {
    Problem {
        object: object.to_owned(),
        why,
        remedy: "this is a midships bug; report it with this Job's log".to_owned(),
    }
}

pub(super) fn broken(error: &journal::Error) -> StopReason {
    lease::stopped(&format!(
        "the engine produced an invalid journal; this is a bug: {error}"
    ))
}
