//! The engine's interface to the outside: a clock, queries, commands, the journal and the lease.

use crate::step::{Moment, Problem, RequestFailure};

/// The runner must stop immediately, because it was killed or lost the lease.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Interrupted {
    /// The reason, for the log.
    pub why: String,
}

/// Permission to run commands until a deadline. Only the engine issues permits, and only while it
/// holds the lease.
#[derive(Clone, Copy, Debug)]
pub struct CommandPermit {
    epoch: u64,
    until: Moment,
}

impl CommandPermit {
    pub(crate) fn new(epoch: u64, until: Moment) -> Self {
        Self { epoch, until }
    }

    /// The epoch (acquisition count) of the lease under which the permit was issued.
    #[must_use]
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// The last moment at which a command may still take effect.
    #[must_use]
    pub fn until(&self) -> Moment {
        self.until
    }
}

/// Why a command may not have been carried out.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum CommandFault {
    /// There was no response, so the command may have taken effect. The engine observes again.
    Unanswered(RequestFailure),
    /// The command was rejected or a precondition failed, so nothing changed. The engine observes
    /// again.
    Declined(RequestFailure),
    /// The runner must stop at once.
    Interrupted(Interrupted),
}

/// Why the journal or the lease could not be read or written.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum StoreFault {
    /// The object was updated concurrently. The writer must stop.
    Conflict,
    /// The request was not authenticated or not authorized (401, 403).
    Forbidden {
        /// The error message.
        why: String,
    },
    /// The object does not exist.
    Missing {
        /// The object's kind and name.
        object: String,
    },
    /// There was no response, so a write may or may not have taken effect.
    Unanswered {
        /// The error message.
        why: String,
    },
    /// The runner must stop at once.
    Interrupted(Interrupted),
}

/// The raw content of the journal ConfigMap, with the resource version for conditional writes.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct StoredJournal {
    /// The object's opaque resource version.
    pub version: String,
    /// The text stored under each key.
    pub data: std::collections::BTreeMap<String, String>,
}

/// The stored content of the Lease.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct LeaseRecord {
    /// The object's opaque resource version.
    pub version: String,
    /// The holder's identity; `None` if the lease is free.
    pub holder: Option<String>,
    /// The number of times that the lease has been acquired.
    pub epoch: u64,
    /// How long the lease is valid after a renewal, in milliseconds.
    pub duration: u64,
    /// An opaque value that changes with each renewal. A runner that waits for the lease times
    /// these changes on its own clock, and never trusts the holder's clock.
    pub renewal: String,
}

/// How a run that wants the lease ranks against other runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum LeasePriority {
    /// This run waits until the lease is released or expires.
    Queue,
    /// This run is newer than the lease holder, and that holder does not release the lease by
    /// itself. This run revokes the lease if the holder is idle.
    Preempt,
    /// A newer run has started, so this one must not take the lease.
    Yield,
}

/// All I/O of a runner. The real implementation talks to servers and Kubernetes; tests use a
/// simulated one.
pub trait RunnerIo {
    /// A read-only request to a server or to Kubernetes.
    type Query;
    /// The response to a query.
    type Answer;
    /// A request that changes a server or a Kubernetes object.
    type Command;

    /// The current time.
    fn now(&mut self) -> Moment;

    /// Sleeps, and returns early if the runner is interrupted.
    ///
    /// # Errors
    /// When the runner must stop.
    fn pause(&mut self, milliseconds: u64) -> Result<(), Interrupted>;

    /// Sends all queries, concurrently where possible, and returns the responses in the same order.
    ///
    /// # Errors
    /// When the runner must stop.
    #[allow(clippy::type_complexity, reason = "one answer or none for each query")]
    fn ask(
        &mut self,
        queries: &[Self::Query],
    ) -> Result<Vec<Result<Self::Answer, RequestFailure>>, Interrupted>;

    /// Performs one command, unless the permit would expire before it can have taken effect.
    ///
    /// # Errors
    /// When the command was declined or got no response, or the runner must stop.
    fn perform(
        &mut self,
        command: &Self::Command,
        permit: &CommandPermit,
    ) -> Result<(), CommandFault>;

    /// Reads the journal.
    ///
    /// # Errors
    /// When the object is missing, access is denied, the API server does not respond, or the runner must stop.
    fn read_journal(&mut self) -> Result<StoredJournal, StoreFault>;

    /// Replaces the journal if it still has the given version, and returns the new version.
    ///
    /// # Errors
    /// When the write was rejected, or got no response and so may or may not have taken effect.
    fn write_journal(&mut self, journal: &StoredJournal) -> Result<String, StoreFault>;

    /// Reads the lease.
    ///
    /// # Errors
    /// When the object is missing, access is denied, the API server does not respond, or the runner must stop.
    fn read_lease(&mut self) -> Result<LeaseRecord, StoreFault>;

    /// Replaces the lease if it still has the given version, marks a renewal, and returns what is stored.
    ///
    /// # Errors
    /// When the write was rejected, or got no response and so may or may not have taken effect.
    fn write_lease(&mut self, lease: &LeaseRecord) -> Result<LeaseRecord, StoreFault>;

    /// Decides whether this run waits for the lease, revokes it or yields, given the lease that was
    /// just read. The lease is taken only if it has not changed since, so the decision cannot rest
    /// on outdated data in the Lease.
    fn priority(&mut self, _lease: &LeaseRecord) -> LeasePriority {
        LeasePriority::Queue
    }

    /// Whether a newer run wants the lease. Polled while this run holds it and is only waiting.
    fn has_successor(&mut self) -> bool {
        false
    }

    /// Why the last command was declined, if repeating it cannot help. The step then cleans up and ends, without using its attempts.
    fn veto(&mut self) -> Option<Problem> {
        None
    }

    /// Whether the run has further stages. The engine then leaves the lease held when an operation ends, and takes it again without
    /// waiting. The caller must renew and release it.
    fn keeps_lease(&self) -> bool {
        false
    }

    /// The pause in milliseconds between two observations with no command in between. `usual` is
    /// the configured poll interval, which is also the default.
    fn idle_poll(&self, usual: u64) -> u64 {
        usual
    }

    /// Shows a progress report to the user. Never fails and never affects the run.
    fn report(&mut self, report: &crate::report::ProgressMessage);
}
