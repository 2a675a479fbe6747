//! Long, resumable work, such as a backup or a restore.
//!
//! A step's commands must end within seconds and leave no output. A task instead runs on its own thread for as long as it needs,
//! while this module renews the release's lease, issues permits and writes the task's checkpoints to the journal.

mod control;

use std::thread;
use std::time::{Duration, Instant};

pub use self::control::TaskHandle;
use crate::journal::TaskRecord;
use crate::lease::{self, Lease, LeaseAcquisition, StopReason};
use crate::report::{Outcome, ProgressMessage};
use crate::runner::{read_journal, tell_end, write_journal};
use crate::step::Problem;
use crate::world::{Interrupted, RunnerIo, StoredJournal};

/// The interval between checks of the lease, of signals and of newer Jobs.
const TICK: Duration = Duration::from_secs(1);
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// The body of a task. It returns a one-line summary.
pub type Work<'a> = &'a (dyn Fn(&TaskHandle) -> Result<String, Problem> + Sync);

/// The options for running a task: its name, whether it yields the lease, and its log.
#[derive(Clone, Copy, Debug)]
pub struct TaskOptions {
    /// Its name in the journal, the log and Events.
    pub name: &'static str,
    /// Whether the task is cancelled as soon as a newer Job wants the lease.
    pub yields: bool,
    /// Writes a log line, from any thread.
    pub log: fn(&str),
}

impl TaskOptions {
    /// Runs `work` under the release's lease. A task saves a checkpoint before its first write to a
    /// server, so a failure is reported as `Stuck` if there is a checkpoint, and otherwise as
    /// `Refused` (nothing was changed).
    ///
    /// # Errors
    /// When the process was interrupted or lost the lease. The next run gets the last checkpoint.
    pub fn run<W: RunnerIo>(
        &self,
        world: &mut W,
        identity: &str,
        work: Work,
    ) -> Result<Outcome, Interrupted> {
        let began = world.now();
        let ended = lease::take(world, identity).and_then(|taking| match taking {
            LeaseAcquisition::Missing(problem) | LeaseAcquisition::Refused(problem) => {
                Ok(Outcome::Refused(problem))
            }
            LeaseAcquisition::Held(mut lease) => {
                let ended = self.with_lease(world, &mut lease, work);
                if matches!(ended, Ok(_) | Err(StopReason::Yielded)) {
                    lease.release(world);
                }
                ended
            }
        });
        match ended {
            Ok(outcome) => {
                tell_end(world, self.name, &outcome, began);
                Ok(outcome)
            }
            Err(StopReason::Superseded | StopReason::Yielded) => Ok(Outcome::Superseded),
            Err(StopReason::Interrupted(interrupted)) => Err(interrupted),
        }
    }

    /// Runs `work` without a lease. Checkpoints last only as long as this call.
    #[must_use]
    pub fn run_detached(&self, work: Work) -> Outcome {
        let control = TaskHandle::new(self.name, StoredJournal::default(), self.log);
        supervise(&control, work, &mut |_| Ok(()))
            .map_or(Outcome::Superseded, |(outcome, _)| outcome)
    }

    fn with_lease<W: RunnerIo>(
        &self,
        world: &mut W,
        lease: &mut Lease,
        work: Work,
    ) -> Result<Outcome, StopReason> {
        let mut journal = match read_journal(world, lease)? {
            Ok(journal) => journal,
            Err(problem) => return Ok(Outcome::Refused(problem)),
        };
        let control = TaskHandle::new(self.name, journal.clone(), self.log);
        let mut commit = |world: &mut W, lease: &mut Lease, status: String| {
            let checkpoint = control.state().checkpoint.clone();
            TaskRecord {
                status,
                moment: world.now(),
                checkpoint,
            }
            .write(&mut journal, self.name);
            write_journal(world, lease, &journal).map(|version| journal.version = version)
        };
        let renew = |world: &mut W, lease: &mut Lease| {
            let permit = lease.permit(world)?;
            let end =
                Instant::now() + Duration::from_millis(permit.until().saturating_sub(world.now()));
            control.update(|state| state.permit = Some(end));
            Ok(())
        };
        // This write changes the journal's resource version, so a late write by the lease's
        // previous holder conflicts.
        commit(world, lease, "starting".to_owned())?;
        world.report(&ProgressMessage::LeaseTaken {
            epoch: lease.epoch(),
        });
        renew(world, lease)?;
        let (outcome, summary) = supervise(&control, work, &mut |status| {
            world.pause(1)?;
            if self.yields && world.has_successor() {
                return Err(StopReason::Yielded);
            }
            if let Some(status) = status {
                commit(world, lease, status)?;
            }
            renew(world, lease)
        })?;
        commit(world, lease, summary)?;
        Ok(outcome)
    }
}

/// Marks the work as finished, even if it panics.
struct FinishGuard<'a>(&'a TaskHandle);

impl Drop for FinishGuard<'_> {
    fn drop(&mut self) {
        self.0.update(|state| state.is_finished = true);
    }
}

/// A callback that is run periodically while a task works. It gets the task's status if that must
/// be written to the journal.
type TickCallback<'a> = &'a mut dyn FnMut(Option<String>) -> Result<(), StopReason>;

/// Runs `work` on a thread, and cancels it if `tick` fails. Returns only after the thread has ended.
fn supervise(
    control: &TaskHandle,
    work: Work,
    tick: TickCallback,
) -> Result<(Outcome, String), StopReason> {
    let result = thread::scope(|scope| {
        let worker = scope.spawn(|| {
            let _finish = FinishGuard(control);
            work(control)
        });
        let watched = watch(control, tick);
        control.update(|state| state.is_cancelled = true);
        if let Ok(Some(stall)) = &watched {
            abandon_if_unresponsive(control, stall, tick);
        }
        let result = worker
            .join()
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        watched.map(|stall| stall.map_or(result, Err))
    })?;
    let outcome = match result {
        Ok(summary) => {
            control.log(&summary);
            return Ok((Outcome::Done { changed: true }, format!("Done: {summary}")));
        }
        Err(problem) if control.state().submitted > 0 => Outcome::Stuck(problem),
        Err(problem) => Outcome::Refused(problem),
    };
    let summary = outcome.to_string();
    Ok((outcome, summary))
}

/// Ends the process, with the reason in the journal, if the cancelled work does not return.
fn abandon_if_unresponsive(control: &TaskHandle, stall: &Problem, tick: TickCallback) {
    thread::sleep(TICK);
    let state = control.state();
    if let Some(watchdog) = state.watchdog.filter(|_| !state.is_finished) {
        drop(state);
        let _ = tick(Some(Outcome::Stuck(stall.clone()).to_string()));
        (watchdog.abandon)(stall);
    }
}

/// Returns when the work has finished, or with a problem when it has stalled.
fn watch(control: &TaskHandle, tick: TickCallback) -> Result<Option<Problem>, StopReason> {
    let (mut reported, mut reports, mut silence) = (Instant::now(), 0, Duration::ZERO);
    loop {
        // Count only the time in this wait toward the task's progress timeout. Time spent in the
        // `tick` callback is excluded, because the task may itself be waiting for that callback.
        let began = Instant::now();
        control.wait(TICK, |state| {
            state.is_finished || state.submitted > state.saved
        });
        let state = control.state();
        if state.is_finished {
            return Ok(None);
        }
        silence += began.elapsed();
        if std::mem::replace(&mut reports, state.reports) != state.reports {
            silence = Duration::ZERO;
        }
        if let Some(watchdog) = state.watchdog.filter(|it| silence > it.timeout) {
            return Ok(Some(Problem::new(
                state.status(),
                format!("no progress for {} seconds", watchdog.timeout.as_secs()),
                "check the storage and the servers, then retry; if it happens again, report this midships bug",
            )));
        }
        let (status, submitted, saved) = (state.status(), state.submitted, state.saved);
        drop(state);
        let is_due = reported.elapsed() >= PROGRESS_INTERVAL;
        if is_due {
            reported = Instant::now();
            control.log(&status);
        }
        tick((is_due || submitted > saved).then_some(status))?;
        control.update(|state| state.saved = submitted);
    }
}
