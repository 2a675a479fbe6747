//! The state that a task's threads share with the thread that holds the lease.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::journal::TaskRecord;
use crate::step::Problem;
use crate::world::StoredJournal;

#[derive(Debug, Default)]
pub(super) struct TaskState {
    activity: String,
    done: u64,
    total: u64,
    pub checkpoint: Value,
    /// `submitted` counts the checkpoints that the task has passed in, and `saved` those that have
    /// been written to the journal.
    pub submitted: u64,
    pub saved: u64,
    /// The time until which the lease allows the task to write to servers; `None` without a lease.
    pub permit: Option<Instant>,
    pub is_cancelled: bool,
    pub is_finished: bool,
    /// How many times the task has reported progress or paused. The watchdog uses it to detect a
    /// stalled task.
    pub reports: u64,
    pub watchdog: Option<Watchdog>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Watchdog {
    pub timeout: Duration,
    pub abandon: fn(&Problem),
}

impl TaskState {
    pub(crate) fn status(&self) -> String {
        let (activity, mebibytes) = (&self.activity, self.done >> 20);
        match self.done.saturating_mul(100).checked_div(self.total) {
            Some(percent) => format!(
                "{activity}: {percent}% ({mebibytes} of {} MiB)",
                self.total >> 20
            ),
            None if self.done > 0 => format!("{activity}: {mebibytes} MiB"),
            None => activity.clone(),
        }
    }
}

/// A task's access to the engine: permits, checkpoints, progress and cancellation.
#[derive(Debug)]
pub struct TaskHandle {
    state: Mutex<TaskState>,
    changed: Condvar,
    journal: StoredJournal,
    log: fn(&str),
}

impl TaskHandle {
    pub(super) fn new(name: &str, journal: StoredJournal, log: fn(&str)) -> Self {
        let state = TaskState {
            activity: "starting".to_owned(),
            checkpoint: TaskRecord::checkpoint(&journal, name).unwrap_or_default(),
            ..TaskState::default()
        };
        Self {
            state: Mutex::new(state),
            changed: Condvar::new(),
            journal,
            log,
        }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, TaskState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn update<T>(&self, change: impl FnOnce(&mut TaskState) -> T) -> T {
        let result = change(&mut self.state());
        self.changed.notify_all();
        result
    }

    /// Waits for a condition, a cancellation or the timeout.
    pub(super) fn wait(&self, timeout: Duration, until: impl Fn(&TaskState) -> bool) {
        drop(
            self.changed
                .wait_timeout_while(self.state(), timeout, |state| {
                    !state.is_cancelled && !until(state)
                }),
        );
    }

    /// The journal as it was when the lease was taken.
    #[must_use]
    pub fn journal(&self) -> &StoredJournal {
        &self.journal
    }

    /// Writes a line to the log.
    pub fn log(&self, text: &str) {
        (self.log)(text);
    }

    /// Starts an activity of `total` bytes, or of unknown size if that is 0.
    pub fn begin(&self, activity: &str, total: u64) {
        let mut state = self.state();
        if state.activity != activity {
            self.log(activity);
        }
        (state.activity, state.done, state.total) = (activity.to_owned(), 0, total);
    }

    /// Fails the task if its work neither advances nor pauses for `timeout`. The lease is then no longer renewed. A thread cannot
    /// be killed, so `abandon` is called to end the process if the work also ignores the cancellation.
    pub fn expect_progress(&self, timeout: Duration, abandon: fn(&Problem)) {
        self.state().watchdog = Some(Watchdog { timeout, abandon });
    }

    /// Adds bytes to the progress.
    ///
    /// # Errors
    /// When the task is cancelled.
    pub fn advance(&self, bytes: u64) -> Result<(), Problem> {
        let mut state = self.state();
        state.done += bytes;
        state.reports += 1;
        if state.is_cancelled {
            return Err(Problem::new("task", "cancelled", "run it again"));
        }
        Ok(())
    }

    /// Sleeps for `duration`, or until the task is cancelled.
    ///
    /// # Errors
    /// When the task is cancelled.
    pub fn pause(&self, duration: Duration) -> Result<(), Problem> {
        self.wait(duration, |_| false);
        self.advance(0)
    }

    /// Waits until the lease remains valid for long enough to run one more command. Call it before
    /// every write.
    ///
    /// # Errors
    /// When the task is cancelled.
    pub fn permit(&self) -> Result<(), Problem> {
        self.wait(Duration::MAX, |state| {
            state.permit.is_none_or(|end| Instant::now() < end)
        });
        self.advance(0)
    }

    /// The latest checkpoint, from this run or an earlier one.
    #[must_use]
    pub fn checkpoint<T: DeserializeOwned>(&self) -> Option<T> {
        serde_json::from_value(self.state().checkpoint.clone()).ok()
    }

    /// Replaces the checkpoint, and waits until it is in the journal.
    ///
    /// # Errors
    /// When the task is cancelled.
    pub fn save(&self, checkpoint: &impl Serialize) -> Result<(), Problem> {
        let checkpoint = serde_json::to_value(checkpoint)
            .map_err(|error| Problem::new("checkpoint", error, "report this midships bug"))?;
        let number = self.update(|state| {
            state.checkpoint = checkpoint;
            state.submitted += 1;
            state.submitted
        });
        self.wait(Duration::MAX, |state| state.saved >= number);
        self.advance(0)
    }
}
