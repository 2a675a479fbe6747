//! A simulated world for tests: a model of the servers, a virtual clock, an in-memory journal and
//! lease, and fault injection.
//!
//! It also checks the engine. It records a violation if a runner performs a command before the
//! step's start is in the journal, before the step has observed the cluster, or after another
//! runner has taken the lease. Writing a journal that does not verify is also a violation.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};

use crate::journal::{self, Event, Journal, OpenPlan, PlanState};
use crate::lease::COMMAND_TIMEOUT_MILLISECONDS;
use crate::report::ProgressMessage;
use crate::step::{Direction, Moment, RequestFailure};
use crate::world::{
    CommandFault, CommandPermit, Interrupted, LeaseRecord, RunnerIo, StoreFault, StoredJournal,
};

/// The start time of simulated clocks: the first second of 2026.
pub const BEGINNING: Moment = 1_767_225_600_000;

/// How long one batch of queries takes.
const ASK_MILLISECONDS: u64 = 10;
/// How long one command takes.
const PERFORM_MILLISECONDS: u64 = 20;
/// How long one read or write of journal or lease takes.
const STORE_MILLISECONDS: u64 = 5;
/// The number of interactions after which a case is considered an infinite loop.
const INTERACTIONS: usize = 200_000;

/// A simulated cluster: the servers and their Kubernetes objects, as far as an operation can see
/// and change them.
pub trait Simulation: Clone {
    /// A read-only request to a server or to Kubernetes.
    type Query: Clone + Debug + Ord;
    /// The response to a query.
    type Answer: Clone + Debug;
    /// A request that changes a server or a Kubernetes object.
    type Command: Clone + Debug;

    /// Answers a query.
    ///
    /// # Errors
    /// When the queried object does not respond.
    fn ask(&mut self, now: Moment, query: &Self::Query) -> Result<Self::Answer, RequestFailure>;

    /// Carries out a command.
    ///
    /// # Errors
    /// When the command is declined or gets no response.
    fn perform(&mut self, now: Moment, command: &Self::Command) -> Result<(), CommandFault>;

    /// How many separate requests the real command consists of. The test harness also interrupts
    /// the command after each request except the last.
    fn requests(&self, _command: &Self::Command) -> usize {
        1
    }

    /// Applies only the first `requests` requests of a command. This simulates a Job or a
    /// connection that ends partway through the command.
    fn perform_partly(&mut self, _now: Moment, _command: &Self::Command, _requests: usize) {}

    /// Advances the simulated time to `to`, so that pods start and brokers register.
    fn advance(&mut self, to: Moment);

    /// A summary of the state that must be the same at the end, whichever faults were injected.
    fn fingerprint(&self) -> String;

    /// A summary of the observable state. When it changes, earlier responses are stale. It is
    /// computed after each interaction, and may omit values that change constantly.
    fn appearance(&self) -> String {
        self.fingerprint()
    }

    /// Checks the conditions that must always hold. Called after each interaction.
    ///
    /// # Errors
    /// Describes the violated condition.
    fn invariant(&self) -> Result<(), String>;
}

/// A direction and the zero-based index of a step.
pub type DirectedStep = (Direction, usize);

/// A way to make a step fail permanently.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum PermanentFault {
    /// No query gets a response while the step runs.
    Blind,
    /// No query gets a response after the step's first command.
    BlindAfterAct,
    /// Commands are declined after some have succeeded.
    Declined {
        /// The number of commands that succeed.
        after: usize,
    },
}

/// A one-time fault at one interaction of one runner.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Fault {
    /// The runner is killed before the interaction.
    CrashBefore,
    /// The runner is killed after the interaction.
    CrashAfter,
    /// A command takes effect twice.
    Repeated,
    /// The write takes effect, but its response is lost.
    AnswerLost,
    /// The write has no effect and gets no response.
    RequestLost,
    /// The write conflicts with a concurrent update, or the command is declined.
    Conflict,
    /// The write is forbidden by RBAC, or the command is declined.
    Forbidden,
    /// The read, or the query at this index of the batch, sees the state before the last change.
    Stale(usize),
    /// The runner is suspended before the interaction until another has taken over and finished.
    Overtaken,
}

/// The kind of read or write that a runner makes in the simulated world.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum InteractionKind {
    /// A batch of queries. After [`SimulatedWorld::comparing`], this lists the indices of the
    /// queries whose stale response would differ from the current one.
    Ask(Vec<usize>),
    /// A command.
    Perform,
    /// A read of the journal.
    ReadJournal,
    /// A write of the journal that opens a plan.
    WritePlan,
    /// A write of the journal that adds events.
    WriteEvents(Vec<Event>),
    /// A write of the journal that only updates the progress note.
    WriteNote,
    /// A write of the journal that closes the plan.
    WriteClosed,
    /// A read of the lease.
    ReadLease,
    /// A write of the lease that takes it.
    TakeLease,
    /// A write of the lease that renews it.
    RenewLease,
    /// A write of the lease that releases it.
    ReleaseLease,
}

impl InteractionKind {
    /// Whether the interaction changes the cluster, the journal or the lease.
    #[must_use]
    pub fn is_write(&self) -> bool {
        !matches!(self, Self::Ask(_) | Self::ReadJournal | Self::ReadLease)
    }
}

/// One read or write that a runner makes in the simulated world.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Interaction {
    /// The kind of read or write.
    pub touch: InteractionKind,
    /// The step that was running, if any.
    pub spot: Option<DirectedStep>,
}

/// The state shared by all runners of a test case.
#[derive(Debug)]
pub struct SharedState<S> {
    /// The simulated servers and Kubernetes objects.
    pub simulation: S,
    /// The simulated cluster as it was before its last change. It is used to produce stale
    /// responses.
    previous: Option<S>,
    /// The current simulated time.
    pub clock: Moment,
    /// The content of the simulated journal ConfigMap.
    pub journal: StoredJournal,
    journal_before: StoredJournal,
    /// The content of the simulated Lease.
    pub lease: LeaseRecord,
    lease_before: LeaseRecord,
    versions: u64,
    /// The steps that are made to fail, and how.
    pub obstacles: Vec<(DirectedStep, PermanentFault)>,
    /// The plan that is open, as it was last written.
    open: Option<OpenPlan>,
    spot: Option<DirectedStep>,
    performed_at_spot: usize,
    /// The names of the steps of the plan that was opened last.
    pub plan: Vec<String>,
    /// The first broken invariant or engine rule that was detected, which fails the test case.
    pub violation: Option<String>,
    interactions: usize,
    /// How many commands took effect.
    pub performed: usize,
    /// How many writes of the journal took effect.
    pub journal_writes: usize,
    /// Whether the simulated cluster's state before its last change is kept, to produce stale
    /// responses.
    remembers: bool,
}

impl<S: Simulation> SharedState<S> {
    /// A world in which nothing has been written yet.
    #[must_use]
    pub fn new(mut simulation: S) -> Self {
        simulation.advance(BEGINNING);
        let journal = StoredJournal {
            version: "1".to_owned(),
            ..StoredJournal::default()
        };
        let lease = LeaseRecord {
            version: "1".to_owned(),
            holder: None,
            epoch: 0,
            duration: 0,
            renewal: String::new(),
        };
        Self {
            simulation,
            previous: None,
            clock: BEGINNING,
            journal_before: journal.clone(),
            journal,
            lease_before: lease.clone(),
            lease,
            versions: 1,
            obstacles: Vec::new(),
            open: None,
            spot: None,
            performed_at_spot: 0,
            plan: Vec::new(),
            violation: None,
            interactions: 0,
            performed: 0,
            journal_writes: 0,
            remembers: false,
        }
    }

    /// Starts keeping the simulated cluster's state before its last change, to produce stale
    /// responses.
    pub fn remember(&mut self) {
        self.remembers = true;
    }

    /// Records a broken invariant or engine rule, unless one is already recorded.
    pub fn violated(&mut self, why: impl FnOnce() -> String) {
        if self.violation.is_none() {
            self.violation = Some(why());
        }
    }

    /// Advances the clock and the simulation, and checks the invariant.
    pub fn pass(&mut self, milliseconds: u64) {
        self.clock += milliseconds;
        if self.remembers {
            let before = self.simulation.clone();
            let appearance = self.simulation.appearance();
            self.simulation.advance(self.clock);
            if self.simulation.appearance() != appearance {
                self.previous = Some(before);
            }
        } else {
            self.simulation.advance(self.clock);
        }
        self.check();
    }

    fn check(&mut self) {
        if let Err(why) = self.simulation.invariant() {
            self.violated(|| format!("the invariant does not hold: {why}"));
        }
    }

    fn obstructed(&self) -> Option<PermanentFault> {
        let here = self.spot?;
        self.obstacles
            .iter()
            .find(|(spot, _)| *spot == here)
            .map(|(_, obstacle)| *obstacle)
    }

    fn is_blind(&self) -> bool {
        match self.obstructed() {
            Some(PermanentFault::Blind) => true,
            Some(PermanentFault::BlindAfterAct) => self.performed_at_spot > 0,
            Some(PermanentFault::Declined { .. }) | None => false,
        }
    }

    fn version(&mut self) -> String {
        self.versions += 1;
        self.versions.to_string()
    }

    fn apply(&mut self, command: &S::Command) -> Result<(), CommandFault> {
        if self.remembers {
            self.previous = Some(self.simulation.clone());
        }
        let result = self.simulation.perform(self.clock, command);
        self.performed += 1;
        self.performed_at_spot += 1;
        self.check();
        result
    }

    /// Stores a written journal, and tracks the plan's current step.
    fn store(
        &mut self,
        journal: &StoredJournal,
        read: Option<Result<Journal, journal::Error>>,
    ) -> String {
        let version = self.version();
        let written = StoredJournal {
            version: version.clone(),
            data: journal.data.clone(),
        };
        self.journal_before = std::mem::replace(&mut self.journal, written);
        self.journal_writes += 1;
        let size: usize = self
            .journal
            .data
            .iter()
            .map(|(key, text)| key.len() + text.len())
            .sum();
        if size > journal::CAPACITY {
            self.violated(|| format!("the journal has {size} bytes"));
        }
        match read {
            None => {}
            Some(Ok(journal)) => {
                self.open = journal.open().cloned();
                let spot = self.open.as_ref().and_then(spot_of);
                if spot != self.spot {
                    self.spot = spot;
                    self.performed_at_spot = 0;
                }
                if let Some(open) = &self.open {
                    self.plan = open
                        .plan
                        .steps
                        .iter()
                        .map(|step| step.name.clone())
                        .collect();
                }
            }
            Some(Err(error)) => {
                self.violated(|| format!("a journal was written that does not verify: {error}"));
            }
        }
        version
    }
}

/// The plan's current or next step, with its direction.
fn spot_of(open: &OpenPlan) -> Option<DirectedStep> {
    match open.state {
        PlanState::Failed { .. } if open.reversible() => open
            .effective()
            .checked_sub(1)
            .map(|step| (Direction::Undoing, step)),
        PlanState::Doing { step, .. } | PlanState::Failed { step, .. } => {
            Some((Direction::Doing, step))
        }
        PlanState::Undoing { step, .. } | PlanState::UndoFailed { step, .. } => {
            Some((Direction::Undoing, step))
        }
        PlanState::Absent | PlanState::Done | PlanState::Unwound => None,
    }
}

/// Whether a write changes only the progress note.
fn is_note(stored: &StoredJournal, written: &StoredJournal) -> bool {
    let is_verified = |(key, _): &(&String, &String)| *key != journal::PROGRESS;
    stored.data != written.data
        && stored
            .data
            .iter()
            .filter(is_verified)
            .eq(written.data.iter().filter(is_verified))
}

/// Classifies a journal write by its effect on the open plan.
fn touch_of(
    before: Option<&OpenPlan>,
    written: &Result<Journal, journal::Error>,
) -> InteractionKind {
    let Ok(after) = written else {
        return InteractionKind::WriteEvents(Vec::new());
    };
    match (before, after.open()) {
        (None, Some(_)) => InteractionKind::WritePlan,
        (_, None) => InteractionKind::WriteClosed,
        (Some(before), Some(after)) if before.entries == after.entries => {
            InteractionKind::WriteNote
        }
        (Some(before), Some(after)) => {
            let known = before
                .entries
                .len()
                .min(after.entries.len().saturating_sub(1));
            let new = after.entries.iter().skip(known);
            InteractionKind::WriteEvents(new.map(|entry| entry.event.clone()).collect())
        }
    }
}

/// A handle to the state that the runners of a case share.
pub type SharedStateHandle<S> = Arc<Mutex<SharedState<S>>>;

/// Locks shared state, even if a runner's panic has poisoned the mutex.
pub fn locked<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether a runner is still allowed to write.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum WriteAccess {
    /// No other runner has taken over, so this one may write.
    Untouched,
    /// Another runner has taken over and finished.
    Overtaken,
    /// A journal write or lease renewal was refused, so this runner must stop.
    Refused,
}

/// A callback that lets another runner take over and finish.
pub type TakeoverCallback<'a> = Box<dyn FnOnce() + 'a>;

/// One runner's access to the simulated world.
pub struct SimulatedWorld<'a, S> {
    ground: SharedStateHandle<S>,
    name: String,
    fault: Option<(usize, Fault)>,
    overtaking: Option<TakeoverCallback<'a>>,
    turnstile: Option<(Arc<ThreadScheduler>, usize)>,
    /// The runner's interactions, in order.
    pub trace: Vec<Interaction>,
    /// The runner's reports, in order.
    pub reports: Vec<ProgressMessage>,
    dead: bool,
    right: WriteAccess,
    /// Whether the runner has queried the cluster since it last wrote a result to the journal.
    looked: bool,
    /// Whether to record which stale responses would differ from the current ones.
    compares: bool,
    /// How many requests each command consists of, by the command's index in `trace`.
    pub(crate) requests: BTreeMap<usize, usize>,
    /// If set, the command at which the fault is injected stops after this many of its requests.
    cut: Option<usize>,
}

impl<'a, S: Simulation> SimulatedWorld<'a, S> {
    /// Creates a runner's world in which no fault is injected.
    #[must_use]
    pub fn new(ground: &SharedStateHandle<S>, name: &str) -> Self {
        Self {
            ground: Arc::clone(ground),
            name: name.to_owned(),
            fault: None,
            overtaking: None,
            turnstile: None,
            trace: Vec::new(),
            reports: Vec::new(),
            dead: false,
            right: WriteAccess::Untouched,
            looked: false,
            compares: false,
            requests: BTreeMap::new(),
            cut: None,
        }
    }

    /// Records, for each batch of queries, which stale responses would differ from the current
    /// ones.
    #[must_use]
    pub(crate) fn comparing(mut self) -> Self {
        locked(&self.ground).remember();
        self.compares = true;
        self
    }

    /// Injects a fault at the interaction with the zero-based index `at`.
    #[must_use]
    pub fn with_fault(mut self, at: usize, fault: Fault) -> Self {
        if matches!(fault, Fault::Stale(_)) {
            locked(&self.ground).remember();
        }
        self.fault = Some((at, fault));
        self
    }

    /// Makes the command at which the fault is injected stop after its first `requests` requests.
    #[must_use]
    pub fn stopping_after(mut self, requests: usize) -> Self {
        self.cut = Some(requests);
        self
    }

    /// Sets the callback that runs while `Fault::Overtaken` suspends this runner.
    #[must_use]
    pub fn with_overtaking(mut self, overtaking: TakeoverCallback<'a>) -> Self {
        self.overtaking = Some(overtaking);
        self
    }

    /// Makes this runner take turns with other runners. `turnstile` is the scheduler that they
    /// share, and `place` is this runner's index in it.
    #[must_use]
    pub fn with_turnstile(mut self, turnstile: &Arc<ThreadScheduler>, place: usize) -> Self {
        self.turnstile = Some((Arc::clone(turnstile), place));
        self
    }

    fn killed(&mut self) -> Interrupted {
        self.dead = true;
        Interrupted {
            why: format!("{} was killed", self.name),
        }
    }

    /// Starts an interaction: waits for this runner's turn, records the interaction, and returns
    /// the fault to inject.
    fn begin(&mut self, touch: InteractionKind) -> Result<Option<Fault>, Interrupted> {
        if self.dead {
            return Err(self.killed());
        }
        if let Some((turnstile, place)) = &self.turnstile {
            turnstile.pass(*place, &self.ground, 0);
        }
        let is_write = touch.is_write();
        let takes = touch == InteractionKind::TakeLease;
        {
            let mut ground = locked(&self.ground);
            if let Some((at, Fault::Stale(_))) = self.fault
                && at < self.trace.len()
            {
                // The stale response has been delivered, so the old state is no longer needed.
                ground.remembers = false;
            }
            ground.interactions += 1;
            if ground.interactions > INTERACTIONS {
                ground.violated(|| format!("no end after {INTERACTIONS} interactions"));
                drop(ground);
                return Err(self.killed());
            }
            let event = match &touch {
                InteractionKind::WriteEvents(events) => events.iter().find_map(Event::step),
                _ => None,
            };
            let spot = event.or(ground.spot);
            self.trace.push(Interaction { touch, spot });
            if self.right == WriteAccess::Refused && is_write {
                let name = &self.name;
                ground.violated(|| {
                    format!("{name} went on to write after its journal or lease was refused")
                });
            }
        }
        let fault = self
            .fault
            .filter(|(at, _)| at + 1 == self.trace.len())
            .map(|(_, fault)| fault);
        match fault {
            Some(Fault::CrashBefore) => return Err(self.killed()),
            Some(Fault::Overtaken) => {
                if let Some(overtaking) = self.overtaking.take() {
                    overtaking();
                }
                self.right = WriteAccess::Overtaken;
            }
            _ => {}
        }
        if takes {
            // Acquiring the lease again restores the permission to write.
            self.right = WriteAccess::Untouched;
        }
        Ok(fault)
    }

    /// Records a violation if a write took effect after this runner was overtaken.
    fn check_fencing(&self, ground: &mut SharedState<S>, what: &str) {
        if self.right == WriteAccess::Overtaken {
            let name = &self.name;
            ground.violated(|| format!("{what} of {name} took effect after it was overtaken"));
        }
    }

    fn refused(&mut self, stops: bool) {
        if stops {
            self.right = WriteAccess::Refused;
        }
    }

    /// Returns the error for a journal or lease write, if the injected fault keeps the write from
    /// taking effect.
    fn refusal(&mut self, fault: Option<Fault>, stops: bool) -> Result<(), StoreFault> {
        match fault {
            Some(Fault::Conflict) => {
                self.refused(stops);
                Err(StoreFault::Conflict)
            }
            Some(Fault::Forbidden) => {
                self.refused(stops);
                Err(StoreFault::Forbidden {
                    why: "403".to_owned(),
                })
            }
            Some(Fault::RequestLost) => {
                locked(&self.ground).pass(COMMAND_TIMEOUT_MILLISECONDS);
                Err(StoreFault::Unanswered {
                    why: "the request was lost".to_owned(),
                })
            }
            _ => Ok(()),
        }
    }

    /// Returns the result of a journal or lease write that took effect. It is an error if the
    /// injected fault loses the response or kills the runner.
    fn confirmation(&mut self, fault: Option<Fault>) -> Result<(), StoreFault> {
        match fault {
            Some(Fault::AnswerLost) => {
                locked(&self.ground).pass(COMMAND_TIMEOUT_MILLISECONDS);
                Err(StoreFault::Unanswered {
                    why: "the answer was lost".to_owned(),
                })
            }
            Some(Fault::CrashAfter) => Err(StoreFault::Interrupted(self.killed())),
            _ => Ok(()),
        }
    }

    fn watch(&self, ground: &mut SharedState<S>, permit: &CommandPermit) {
        let state = ground
            .open
            .as_ref()
            .map_or(PlanState::Absent, |open| open.state);
        let (name, held) = (&self.name, ground.lease.epoch);
        if permit.epoch() != held {
            let epoch = permit.epoch();
            ground.violated(|| {
                format!("{name} performed a command of epoch {epoch} while {held} is held")
            });
        }
        if !matches!(
            state,
            PlanState::Doing { started: true, .. } | PlanState::Undoing { started: true, .. }
        ) {
            ground.violated(|| format!("{name} performed a command in the state {state}"));
        }
        if !self.looked {
            ground.violated(|| format!("{name} performed a command before observing its step"));
        }
        self.check_fencing(ground, "a command");
    }
}

fn lost(what: &str) -> RequestFailure {
    RequestFailure {
        object: "the simulated product".to_owned(),
        why: what.to_owned(),
    }
}

impl<S: Simulation> RunnerIo for SimulatedWorld<'_, S> {
    type Query = S::Query;
    type Answer = S::Answer;
    type Command = S::Command;

    fn now(&mut self) -> Moment {
        locked(&self.ground).clock
    }

    fn pause(&mut self, milliseconds: u64) -> Result<(), Interrupted> {
        if self.dead {
            return Err(self.killed());
        }
        match &self.turnstile {
            Some((turnstile, place)) => turnstile.pass(*place, &self.ground, milliseconds),
            None => locked(&self.ground).pass(milliseconds),
        }
        let mut ground = locked(&self.ground);
        ground.interactions += 1;
        if ground.interactions > INTERACTIONS {
            ground.violated(|| format!("no end after {INTERACTIONS} interactions"));
            drop(ground);
            return Err(self.killed());
        }
        Ok(())
    }

    fn ask(
        &mut self,
        queries: &[Self::Query],
    ) -> Result<Vec<Result<Self::Answer, RequestFailure>>, Interrupted> {
        let fault = self.begin(InteractionKind::Ask(Vec::new()))?;
        let mut answers = Vec::with_capacity(queries.len());
        let mut differing = Vec::new();
        {
            let mut ground = locked(&self.ground);
            ground.pass(ASK_MILLISECONDS);
            self.looked = true;
            let now = ground.clock;
            let blind = ground.is_blind();
            // Advance the old state in place, so that the next observation need not replay the time
            // since it was saved.
            if let Some(previous) = &mut ground.previous {
                previous.advance(now);
            }
            // Copy the previous state once for all queries. That is accurate enough, because
            // comparing stale and current responses only selects which test cases to run.
            let mut earlier = ground.previous.clone().filter(|_| self.compares && !blind);
            for (index, query) in queries.iter().enumerate() {
                let stale = fault == Some(Fault::Stale(index));
                let answer = if blind {
                    Err(lost("it does not answer"))
                } else if let (true, Some(previous)) = (stale, &mut ground.previous) {
                    previous.clone().ask(now, query)
                } else {
                    ground.simulation.ask(now, query)
                };
                if let Some(earlier) = &mut earlier
                    && format!("{:?}", earlier.ask(now, query)) != format!("{answer:?}")
                {
                    differing.push(index);
                }
                answers.push(answer);
            }
            ground.check();
        }
        if let Some(Interaction {
            touch: InteractionKind::Ask(worth),
            ..
        }) = self.trace.last_mut()
        {
            *worth = differing;
        }
        if fault == Some(Fault::CrashAfter) {
            return Err(self.killed());
        }
        Ok(answers)
    }

    fn perform(
        &mut self,
        command: &Self::Command,
        permit: &CommandPermit,
    ) -> Result<(), CommandFault> {
        let fault = self
            .begin(InteractionKind::Perform)
            .map_err(CommandFault::Interrupted)?;
        let result = {
            let mut ground = locked(&self.ground);
            ground.pass(PERFORM_MILLISECONDS);
            if ground.clock > permit.until() {
                let why = "the permit ended before the command could take effect".to_owned();
                return Err(CommandFault::Interrupted(Interrupted { why }));
            }
            self.watch(&mut ground, permit);
            let declined = matches!(
                ground.obstructed(),
                Some(PermanentFault::Declined { after }) if ground.performed_at_spot >= after
            );
            if declined || matches!(fault, Some(Fault::Conflict | Fault::Forbidden)) {
                return Err(CommandFault::Declined(lost("it declines")));
            }
            if fault == Some(Fault::RequestLost) {
                ground.pass(COMMAND_TIMEOUT_MILLISECONDS);
                return Err(CommandFault::Unanswered(lost("the request was lost")));
            }
            let requests = ground.simulation.requests(command);
            self.requests.insert(self.trace.len() - 1, requests);
            let result = match self.cut.filter(|cut| fault.is_some() && *cut < requests) {
                Some(cut) => {
                    let now = ground.clock;
                    ground.simulation.perform_partly(now, command, cut);
                    ground.check();
                    Ok(())
                }
                None => ground.apply(command),
            };
            if fault == Some(Fault::Repeated) {
                // The runner never sees the duplicate's response; only its effect matters.
                let _ = ground.apply(command);
            }
            if fault == Some(Fault::AnswerLost) {
                ground.pass(COMMAND_TIMEOUT_MILLISECONDS);
                return Err(CommandFault::Unanswered(lost("the answer was lost")));
            }
            result
        };
        if fault == Some(Fault::CrashAfter) {
            return Err(CommandFault::Interrupted(self.killed()));
        }
        result
    }

    fn read_journal(&mut self) -> Result<StoredJournal, StoreFault> {
        let fault = self
            .begin(InteractionKind::ReadJournal)
            .map_err(StoreFault::Interrupted)?;
        let mut ground = locked(&self.ground);
        ground.pass(STORE_MILLISECONDS);
        if matches!(fault, Some(Fault::Stale(_))) {
            return Ok(ground.journal_before.clone());
        }
        Ok(ground.journal.clone())
    }

    fn write_journal(&mut self, journal: &StoredJournal) -> Result<String, StoreFault> {
        let (read, touch) = {
            let ground = locked(&self.ground);
            // Skip verification for progress notes, which are frequent and not covered by the
            // journal's checksum.
            if is_note(&ground.journal, journal) {
                (None, InteractionKind::WriteNote)
            } else {
                let read = Journal::verify(journal);
                let touch = touch_of(ground.open.as_ref(), &read);
                (Some(read), touch)
            }
        };
        let only_intents = match &touch {
            InteractionKind::WriteNote => true,
            InteractionKind::WriteEvents(events) => events
                .iter()
                .all(|event| matches!(event, Event::Started { .. } | Event::UndoStarted { .. })),
            _ => false,
        };
        self.looked &= only_intents;
        let fault = self.begin(touch).map_err(StoreFault::Interrupted)?;
        self.refusal(fault, true)?;
        let version = {
            let mut ground = locked(&self.ground);
            ground.pass(STORE_MILLISECONDS);
            if ground.journal.version != journal.version {
                return Err(StoreFault::Conflict);
            }
            self.check_fencing(&mut ground, "a write of the journal");
            ground.store(journal, read)
        };
        self.confirmation(fault)?;
        Ok(version)
    }

    fn read_lease(&mut self) -> Result<LeaseRecord, StoreFault> {
        let fault = self
            .begin(InteractionKind::ReadLease)
            .map_err(StoreFault::Interrupted)?;
        let mut ground = locked(&self.ground);
        ground.pass(STORE_MILLISECONDS);
        if matches!(fault, Some(Fault::Stale(_))) {
            return Ok(ground.lease_before.clone());
        }
        Ok(ground.lease.clone())
    }

    fn write_lease(&mut self, lease: &LeaseRecord) -> Result<LeaseRecord, StoreFault> {
        let epoch = locked(&self.ground).lease.epoch;
        let touch = match lease.holder {
            None => InteractionKind::ReleaseLease,
            Some(_) if lease.epoch > epoch => InteractionKind::TakeLease,
            Some(_) => InteractionKind::RenewLease,
        };
        // Only a refused renewal must stop the runner. An acquisition may be retried, because
        // nothing was held yet, and no write follows a release.
        let stops = touch == InteractionKind::RenewLease;
        let fault = self.begin(touch).map_err(StoreFault::Interrupted)?;
        self.refusal(fault, stops)?;
        let record = {
            let mut ground = locked(&self.ground);
            ground.pass(STORE_MILLISECONDS);
            if ground.lease.version != lease.version {
                return Err(StoreFault::Conflict);
            }
            self.check_fencing(&mut ground, "a write of the lease");
            let version = ground.version();
            let renewal = version.clone();
            let record = LeaseRecord {
                version,
                renewal,
                ..lease.clone()
            };
            ground.lease_before = std::mem::replace(&mut ground.lease, record.clone());
            record
        };
        self.confirmation(fault)?;
        Ok(record)
    }

    fn report(&mut self, report: &ProgressMessage) {
        if let ProgressMessage::StepActing {
            place,
            attempt,
            attempts,
            ..
        } = report
            && attempt > attempts
        {
            locked(&self.ground)
                .violated(|| format!("{place} makes attempt {attempt} of {attempts} allowed"));
        }
        if let ProgressMessage::StepWaiting {
            place,
            seconds,
            limit,
            ..
        } = report
            && seconds > limit
        {
            locked(&self.ground)
                .violated(|| format!("{place} waits {seconds} s of {limit} s allowed"));
        }
        self.reports.push(report.clone());
    }
}

/// A deterministic scheduler for runner threads, driven by a seed.
///
/// Exactly one runner works at a time. Occasionally a runner is frozen for longer than its lease
/// lasts.
#[derive(Debug)]
pub struct ThreadScheduler {
    turns: Mutex<SchedulerState>,
    changed: Condvar,
}

#[derive(Debug)]
struct SchedulerState {
    /// The random state that selects the next runner.
    random: u64,
    /// The random number generator states that decide when a runner is suspended. Each runner has
    /// its own, so that the order of the threads has no effect.
    freezing: Vec<u64>,
    runners: Vec<RunnerState>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum RunnerState {
    /// The runner is working, or has not yet asked the scheduler for a turn.
    Working,
    /// The runner is ready to continue at this time.
    Waiting(Moment),
    /// The runner has finished.
    Ended,
}

impl ThreadScheduler {
    /// Creates a scheduler for the given number of runners.
    #[must_use]
    pub fn new(seed: u64, runners: usize) -> Self {
        let freezing = (1..).map(|runner| seed.wrapping_mul(31).wrapping_add(runner));
        let turns = SchedulerState {
            random: seed,
            freezing: freezing.take(runners).collect(),
            runners: vec![RunnerState::Working; runners],
        };
        Self {
            turns: Mutex::new(turns),
            changed: Condvar::new(),
        }
    }

    /// Waits for this runner's turn, and for at least `milliseconds` of simulated time.
    fn pass<S: Simulation>(&self, place: usize, ground: &SharedStateHandle<S>, milliseconds: u64) {
        let mut turns = locked(&self.turns);
        let mut from = locked(ground).clock + milliseconds;
        // With a chance of one in fifty, suspend the runner for 1 to 40 simulated seconds.
        if let Some(random) = turns.freezing.get_mut(place)
            && draw(random, 50) == 0
        {
            from += 1_000 * (1 + draw(random, 40));
        }
        turns.set(place, RunnerState::Waiting(from));
        turns.choose(ground);
        self.changed.notify_all();
        while turns.runners.get(place) != Some(&RunnerState::Working) {
            turns = self
                .changed
                .wait(turns)
                .unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// Removes a finished runner from the schedule.
    pub fn leave<S: Simulation>(&self, place: usize, ground: &SharedStateHandle<S>) {
        let mut turns = locked(&self.turns);
        turns.set(place, RunnerState::Ended);
        turns.choose(ground);
        self.changed.notify_all();
    }
}

impl SchedulerState {
    fn set(&mut self, place: usize, turn: RunnerState) {
        if let Some(runner) = self.runners.get_mut(place) {
            *runner = turn;
        }
    }

    /// Once all runners are waiting, wakes one of them. Advances the clock if none is due yet.
    fn choose<S: Simulation>(&mut self, ground: &SharedStateHandle<S>) {
        if self.runners.contains(&RunnerState::Working) {
            return;
        }
        let mut waiting: Vec<(Moment, usize)> = Vec::new();
        for (place, turn) in self.runners.iter().enumerate() {
            if let RunnerState::Waiting(from) = turn {
                waiting.push((*from, place));
            }
        }
        let Some(earliest) = waiting.iter().map(|(from, _)| *from).min() else {
            return;
        };
        let mut ground = locked(ground);
        let behind = earliest.saturating_sub(ground.clock);
        if behind > 0 {
            ground.pass(behind);
        }
        waiting.retain(|(from, _)| *from <= ground.clock);
        waiting.sort_unstable();
        let count = u64::try_from(waiting.len()).unwrap_or(1).max(1);
        let drawn = usize::try_from(draw(&mut self.random, count)).unwrap_or(0);
        if let Some((_, place)) = waiting.get(drawn) {
            self.set(*place, RunnerState::Working);
        }
    }
}

/// Returns a pseudo-random number below `bound`, and advances the state (splitmix64).
fn draw(random: &mut u64, bound: u64) -> u64 {
    *random = random.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let mut mixed = *random;
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    (mixed ^ (mixed >> 31)) % bound
}
