//! Tests an operation by injecting faults at each of its steps.
//!
//! A run without faults yields the list of interactions with the world. Further runs, in which a
//! step is made to fail, yield the interactions of the rollback. Each fault is then injected at
//! each interaction, and a fresh runner finishes the remaining work. A case passes if the invariant
//! held throughout, the journal verifies, and the fingerprint equals that of the fault-free run (or
//! the initial one, after a rollback). The harness also fails if a step has no case of some kind,
//! unless the scenario exempts that step.
//!
//! For each step, direction and kind, only the first case and every fourth after it are run. Set
//! the environment variable `MIDSHIPS_EVERY_CASE` to run them all, which takes several times as
//! long.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex};

use crate::journal::{Event, Journal};
use crate::lease;
use crate::report::{Outcome, ProgressMessage};
use crate::runner;
use crate::simulation::{
    BEGINNING, DirectedStep, Fault, Interaction, InteractionKind, PermanentFault, SharedState,
    SharedStateHandle, SimulatedWorld, Simulation, ThreadScheduler, locked,
};
use crate::step::{Direction, Operation, Step};
use crate::world::Interrupted;

mod sample;
mod seed;

pub use sample::exercise_sampled;
pub use seed::seed;

/// The environment variable that names the one case to run.
pub(crate) const ONLY: &str = "MIDSHIPS_CASE";

/// The environment variable that turns sampling off, so that every case runs.
pub(crate) const EVERY: &str = "MIDSHIPS_EVERY_CASE";

/// By default, the harness samples its test cases: it runs one in this many similar cases, and one
/// in this many interleavings of two runners.
const SHARE: u64 = 4;

/// The maximum number of runs that may follow a faulted run to reach an outcome.
const FRESH_RUNS: usize = 3;

/// An operation and the simulated cluster to test it on.
pub struct Scenario<'a, S, O> {
    /// The name shown in failures and in the table of counts.
    pub name: &'a str,
    /// The initial state of the cluster. The operation must have work to do in it.
    pub start: S,
    /// The operation under test.
    pub operation: &'a O,
    /// The steps that never perform a command, and so need no test cases for commands. Each is
    /// given by its name up to the first slash.
    pub cannot_act: &'a [&'a str],
    /// The steps that are never undone or whose undo never performs a command.
    pub cannot_undo: &'a [&'a str],
    /// The number of different orders (schedules) in which two concurrent runners are interleaved.
    /// Only a quarter of them run unless sampling is off.
    pub schedules: u64,
    /// The only case to run, by the name in its failure report. Coverage is then not checked. The
    /// environment variable `MIDSHIPS_CASE` has the same effect.
    pub only: Option<String>,
}

/// The category of a test case, for coverage counts.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum FaultCaseKind {
    /// The runner was killed before it recorded the step's start in the journal.
    CrashBeforeIntent,
    /// The runner was killed after it recorded the step's start in the journal, and before a
    /// command.
    CrashAfterIntent,
    /// The runner was killed after a command and before it recorded the step's result in the
    /// journal.
    CrashAfterAct,
    /// The runner was killed after it recorded the step's result in the journal.
    CrashAfterOutcome,
    /// The runner was killed at a write that belongs to no step: storing or closing the plan, or
    /// updating the progress note or the lease.
    CrashElsewhere,
    /// A command took effect twice.
    Repeated,
    /// A write took effect, but its response was lost.
    AnswerLost,
    /// A write had no effect and got no response.
    RequestLost,
    /// A write conflicted with a concurrent update, or a command was declined.
    Conflict,
    /// A write was refused because the RBAC permission was revoked.
    Forbidden,
    /// A read returned the state from before the last change.
    Stale,
    /// The runner was suspended before a write, and resumed after another runner had finished.
    Overtaken,
    /// The step was made to fail permanently.
    Failure,
}

/// The columns of the table that [`CaseCounts`] prints, in order, with their headings.
const KINDS: [(FaultCaseKind, &str); 13] = [
    (FaultCaseKind::CrashBeforeIntent, "before intent"),
    (FaultCaseKind::CrashAfterIntent, "after intent"),
    (FaultCaseKind::CrashAfterAct, "after act"),
    (FaultCaseKind::CrashAfterOutcome, "after outcome"),
    (FaultCaseKind::CrashElsewhere, "elsewhere"),
    (FaultCaseKind::Repeated, "repeated"),
    (FaultCaseKind::AnswerLost, "answer lost"),
    (FaultCaseKind::RequestLost, "request lost"),
    (FaultCaseKind::Conflict, "conflict"),
    (FaultCaseKind::Forbidden, "forbidden"),
    (FaultCaseKind::Stale, "stale"),
    (FaultCaseKind::Overtaken, "overtaken"),
    (FaultCaseKind::Failure, "failure"),
];

/// The number of cases that ran, by step, direction and kind.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct CaseCounts {
    /// The scenario's name.
    pub name: String,
    /// The steps of the plan, in order.
    pub steps: Vec<String>,
    /// Case counts by step (`None` for the run as a whole), whether it was being undone, and kind.
    pub cases: BTreeMap<(Option<usize>, bool, FaultCaseKind), usize>,
    /// The number of test cases in which two concurrent runners were interleaved.
    pub interleaved: u64,
    /// The total number of engine runs.
    pub runs: usize,
}

impl CaseCounts {
    /// The total number of cases, including interleaved schedules.
    #[must_use]
    pub(crate) fn total(&self) -> usize {
        self.cases.values().sum::<usize>() + usize::try_from(self.interleaved).unwrap_or(usize::MAX)
    }

    /// The number of cases of one kind for a step and direction.
    #[must_use]
    pub(crate) fn of(&self, step: usize, direction: Direction, kind: FaultCaseKind) -> usize {
        let key = (Some(step), direction == Direction::Undoing, kind);
        self.cases.get(&key).copied().unwrap_or(0)
    }

    fn count(&mut self, spot: Option<DirectedStep>, kind: FaultCaseKind) {
        let (step, undoing) = match spot {
            Some((direction, step)) => (Some(step), direction == Direction::Undoing),
            None => (None, false),
        };
        *self.cases.entry((step, undoing, kind)).or_default() += 1;
    }
}

impl fmt::Display for CaseCounts {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (total, runs) = (self.total(), self.runs);
        writeln!(
            formatter,
            "{}: {total} cases, {} of them interleaved schedules, {runs} runs",
            self.name, self.interleaved
        )?;
        let named = |step: Option<usize>, undoing: bool| match step {
            None => "(the run)".to_owned(),
            Some(step) => {
                let name = self.steps.get(step).map_or("?", String::as_str);
                if undoing {
                    format!("undo {name}")
                } else {
                    name.to_owned()
                }
            }
        };
        let rows: BTreeSet<(bool, Option<usize>)> = self
            .cases
            .keys()
            .map(|(step, undoing, _)| (*undoing, *step))
            .collect();
        let width = rows
            .iter()
            .map(|(undoing, step)| named(*step, *undoing).chars().count())
            .max()
            .unwrap_or(0);
        write!(formatter, "{:width$}", "")?;
        for (_, heading) in KINDS {
            write!(formatter, "  {heading}")?;
        }
        writeln!(formatter)?;
        for (undoing, step) in rows {
            write!(formatter, "{:width$}", named(step, undoing))?;
            for (kind, heading) in KINDS {
                let count = self.cases.get(&(step, undoing, kind)).copied().unwrap_or(0);
                write!(formatter, "  {count:>column$}", column = heading.len())?;
            }
            writeln!(formatter)?;
        }
        Ok(())
    }
}

/// A failed case, with the details needed to reproduce it.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Failure {
    /// The scenario's name.
    pub scenario: String,
    /// The case's name. Set `MIDSHIPS_CASE` to it to run only this case.
    pub case: String,
    /// The check that failed.
    pub why: String,
    /// The steps of the plan.
    pub plan: Vec<String>,
    /// The runners' log lines, in order.
    pub reports: Vec<String>,
}

impl fmt::Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            scenario,
            case,
            why,
            plan,
            reports,
        } = self;
        writeln!(formatter, "{scenario}: the case {case} failed: {why}")?;
        writeln!(formatter, "plan: {}", plan.join(", "))?;
        for report in reports {
            writeln!(formatter, "  {report}")?;
        }
        writeln!(formatter, "replay only this case with {ONLY}='{case}'")
    }
}

impl std::error::Error for Failure {}

/// Tests an operation under injected faults, and returns the case counts.
///
/// # Errors
/// Returns the first failed case, or the steps that had no case of some kind.
pub fn exercise<S, O>(scenario: Scenario<'_, S, O>) -> Result<CaseCounts, Failure>
where
    S: Simulation + Send,
    O: Operation + Sync,
    O::Step: Step<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    let mut harness = Harness::new(scenario);
    harness.exercise()?;
    Ok(harness.counts)
}

/// The outcome that a test case must end with.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum ExpectedOutcome {
    Done,
    Unwound,
    /// Either `Done` or `Unwound` (rolled back). The simulated cluster must be in the desired state
    /// or in its initial state, respectively.
    Settled,
}

/// The faults to inject in one test case, and the expected result.
#[derive(Clone, Debug)]
struct FaultCase {
    name: String,
    obstacles: Vec<(DirectedStep, PermanentFault)>,
    fault: Option<(usize, Fault)>,
    /// If set, the command at which the fault is injected stops after this many of its requests.
    cut: Option<usize>,
    /// Whether the runner that gets the fault must reach an outcome by itself, without another run.
    unaided: bool,
    /// Whether the runner that gets the fault must stop without reaching an outcome.
    stops: bool,
    expected: ExpectedOutcome,
}

/// The result and the trace of a case's first runner.
struct CaseResult {
    first: Result<Outcome, Interrupted>,
    trace: Vec<Interaction>,
}

/// One way to make a plan fail and roll back, with the interactions of that run.
struct RollbackRun {
    name: String,
    obstacles: Vec<(DirectedStep, PermanentFault)>,
    /// The step that fails.
    step: usize,
    /// Whether this is the first of the step's injected failures that ended in a rollback.
    first: bool,
    /// Whether to inject further faults into this rollback even if it is not the step's first. True
    /// for the last injected failure of the step, in which the step got furthest, and for the first
    /// one whose rollback runs commands.
    telling: bool,
    trace: Vec<Interaction>,
}

impl RollbackRun {
    /// Whether undoing the failed step runs any command.
    fn acts(&self) -> bool {
        let undoing = Some((Direction::Undoing, self.step));
        self.trace.iter().any(|interaction| {
            interaction.spot == undoing && matches!(interaction.touch, InteractionKind::Perform)
        })
    }
}

struct Harness<'a, S, O> {
    scenario: Scenario<'a, S, O>,
    only: Option<String>,
    /// Whether every test case runs, instead of only a sample.
    every: bool,
    /// If set, only one of the faults that apply to an interaction is injected: the one at this
    /// index, modulo the number of those faults.
    single_fault: Option<usize>,
    /// How many requests each command consisted of in the last run without a one-time fault, by the
    /// command's index in the trace.
    requests: BTreeMap<usize, usize>,
    counts: CaseCounts,
    /// The number of cases encountered so far, including those that sampling skipped.
    met: BTreeMap<(Option<DirectedStep>, FaultCaseKind), u64>,
    /// How many simulated milliseconds a run may take.
    budget: u64,
    /// The steps that performed a command, as pairs of whether the step was being undone and its
    /// index.
    acting: BTreeSet<(bool, usize)>,
    start: String,
    end: String,
    /// The number of steps at the start of the plan that can be undone.
    reversible: usize,
}

impl<'a, S, O> Harness<'a, S, O>
where
    S: Simulation + Send,
    O: Operation + Sync,
    O::Step: Step<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    fn new(scenario: Scenario<'a, S, O>) -> Self {
        let only = scenario.only.clone().or_else(|| std::env::var(ONLY).ok());
        let counts = CaseCounts {
            name: scenario.name.to_owned(),
            ..CaseCounts::default()
        };
        Self {
            single_fault: None,
            requests: BTreeMap::new(),
            scenario,
            every: only.is_some() || std::env::var_os(EVERY).is_some(),
            only,
            counts,
            met: BTreeMap::new(),
            budget: 0,
            acting: BTreeSet::new(),
            start: String::new(),
            end: String::new(),
            reversible: 0,
        }
    }

    fn exercise(&mut self) -> Result<(), Failure> {
        let trace = self.run_without_faults()?;
        self.note_acting(&trace);
        for (at, interaction) in trace.iter().enumerate() {
            if !is_within_wait(&trace, at) {
                self.inject_faults("", &[], at, interaction, ExpectedOutcome::Done)?;
            }
        }
        let families = self.families(&trace)?;
        for family in &families {
            self.note_acting(&family.trace);
            for (at, interaction) in family.trace.iter().enumerate() {
                if self.adds_coverage(family, interaction) && !is_within_wait(&family.trace, at) {
                    let prefix = format!("{}:", family.name);
                    let obstacles = &family.obstacles;
                    self.inject_faults(
                        &prefix,
                        obstacles,
                        at,
                        interaction,
                        ExpectedOutcome::Unwound,
                    )?;
                }
            }
        }
        self.undo_failures(&families)?;
        let share = if self.every { 1 } else { SHARE };
        for schedule in 0..self.scenario.schedules / share {
            // In every second interleaving of two runners, a step is made to fail, so that
            // rollbacks are interleaved too.
            let index = usize::try_from(schedule / 2).unwrap_or(0);
            let family = if schedule % 2 == 0 || families.is_empty() {
                None
            } else {
                families.get(index % families.len())
            };
            self.interleave(schedule, family)?;
        }
        if self.only.is_none() {
            self.check_coverage()?;
        }
        Ok(())
    }

    fn fresh(&self) -> SharedStateHandle<S> {
        Arc::new(Mutex::new(SharedState::new(self.scenario.start.clone())))
    }

    /// Runs without faults to record the plan and the final state, and checks that a second run
    /// changes nothing.
    fn run_without_faults(&mut self) -> Result<Vec<Interaction>, Failure> {
        const CASE: &str = "undisturbed";
        let ground = self.fresh();
        self.start = locked(&ground).simulation.fingerprint();
        let mut world = SimulatedWorld::new(&ground, "first");
        let operation = self.scenario.operation;
        let preview = runner::plan_only(&mut world, operation);
        if let Err(interrupted) = preview {
            return Err(self.failure(CASE, &interrupted.why, &ground, &world.reports));
        }
        if world
            .trace
            .iter()
            .any(|interaction| interaction.touch.is_write())
        {
            return Err(self.failure(CASE, "planning alone wrote something", &ground, &[]));
        }
        let ground = self.fresh();
        let mut world = SimulatedWorld::new(&ground, "first").comparing();
        // This run's time limit depends on the steps of its plan, which are not known yet, so the
        // elapsed time is checked afterwards.
        let outcome = runner::run(&mut world, operation, "first");
        self.counts.runs += 1;
        let (trace, reports) = (world.trace, world.reports);
        if outcome != Ok(Outcome::Done { changed: true }) {
            let why = format!("it ended {outcome:?}; it must be Done with changes");
            return Err(self.failure(CASE, &why, &ground, &reports));
        }
        self.learn_plan(&ground);
        self.end = locked(&ground).simulation.fingerprint();
        self.verify(CASE, &ground, ExpectedOutcome::Done, &outcome, &reports)?;
        if self.end == self.start {
            let why = "the fingerprint is the same at the start and at the end";
            return Err(self.failure(CASE, why, &ground, &reports));
        }
        let (performed, writes) = {
            let ground = locked(&ground);
            (ground.performed, ground.journal_writes)
        };
        let mut world = SimulatedWorld::new(&ground, "second");
        let again = runner::run(&mut world, operation, "second");
        self.counts.runs += 1;
        let unchanged = {
            let ground = locked(&ground);
            ground.performed == performed && ground.journal_writes == writes
        };
        if again != Ok(Outcome::Done { changed: false }) || !unchanged {
            let why =
                format!("a second run ended {again:?} or wrote something; nothing was left to do");
            return Err(self.failure(CASE, &why, &ground, &world.reports));
        }
        Ok(trace)
    }

    fn learn_plan(&mut self, ground: &SharedStateHandle<S>) {
        self.counts.steps.clone_from(&locked(ground).plan);
        // The journal keeps only a summary of a closed plan, so plan again to get the steps.
        let fresh = self.fresh();
        let mut world = SimulatedWorld::new(&fresh, "first");
        let planned = runner::plan_only(&mut world, self.scenario.operation);
        let survey = self.scenario.operation.identity().limits;
        let mut seconds = survey.seconds;
        if let Ok(runner::DryRunResult {
            planning: crate::step::PlanningOutcome::Steps(steps),
            ..
        }) = planned
        {
            self.reversible = steps.iter().take_while(|step| step.undoable()).count();
            // Add each step's timeout to the time budget twice, for running and for undoing it,
            // plus the polls that confirm its result.
            for step in &steps {
                let limits = step.limits();
                let poll = limits.poll_milliseconds / 1_000 + 1;
                seconds += 2 * (limits.seconds + 6 * poll + 60);
            }
        }
        let silence = lease::DURATION_MILLISECONDS + lease::COMMAND_TIMEOUT_MILLISECONDS;
        self.budget = seconds * 1_000 + 2 * silence + lease::PATIENCE_MILLISECONDS;
    }

    fn note_acting(&mut self, trace: &[Interaction]) {
        for interaction in trace {
            if let (InteractionKind::Perform, Some((direction, step))) =
                (&interaction.touch, interaction.spot)
            {
                self.acting.insert((direction == Direction::Undoing, step));
            }
        }
    }

    /// Makes each step fail in every possible way, and collects the runs that rolled back.
    fn families(&mut self, undisturbed: &[Interaction]) -> Result<Vec<RollbackRun>, Failure> {
        let mut families = Vec::new();
        for step in 0..self.counts.steps.len() {
            let performed = undisturbed
                .iter()
                .filter(|interaction| {
                    interaction.touch == InteractionKind::Perform
                        && interaction.spot == Some((Direction::Doing, step))
                })
                .count();
            let last = performed.saturating_sub(1);
            let mut after = 0;
            let mut ways = vec![("blind".to_owned(), PermanentFault::Blind)];
            if self.acting.contains(&(false, step)) {
                ways.push(("blind-after-act".to_owned(), PermanentFault::BlindAfterAct));
                ways.push((
                    "declined-after-0".to_owned(),
                    PermanentFault::Declined { after },
                ));
            }
            let mut next = 0;
            while let Some((way, obstacle)) = ways.get(next).cloned() {
                next += 1;
                let name = format!("{way}@{}", step + 1);
                let obstacles = vec![((Direction::Doing, step), obstacle)];
                let reached = self.obstruct(step, name, obstacles, &mut families)?;
                // If the step failed, try again with more of its commands succeeding before they
                // are declined, until the step no longer fails.
                if let (PermanentFault::Declined { .. }, true) = (obstacle, reached) {
                    after = if self.every {
                        after + 1
                    } else {
                        last.max(after + 1)
                    };
                    ways.push((
                        format!("declined-after-{after}"),
                        PermanentFault::Declined { after },
                    ));
                }
            }
            let own = families.iter_mut().filter(|family| family.step == step);
            let mut own: Vec<&mut RollbackRun> = own.collect();
            if let Some(last) = own.last_mut() {
                last.telling = true;
            }
            if let Some(acting) = own.into_iter().find(|family| family.acts()) {
                acting.telling = true;
            }
        }
        Ok(families)
    }

    /// Runs the operation with permanent faults (obstacles), and returns whether the step failed. A
    /// run that rolled back is added to `families`.
    fn obstruct(
        &mut self,
        step: usize,
        name: String,
        obstacles: Vec<(DirectedStep, PermanentFault)>,
        families: &mut Vec<RollbackRun>,
    ) -> Result<bool, Failure> {
        let case = FaultCase {
            name: name.clone(),
            obstacles: obstacles.clone(),
            fault: None,
            cut: None,
            unaided: true,
            stops: false,
            expected: ExpectedOutcome::Settled,
        };
        // Run this case even if `MIDSHIPS_CASE` selects another one, because the selected case may
        // be derived from this run's trace.
        let played = self.play(&case)?;
        let failed = !matches!(played.first, Ok(Outcome::Done { .. }));
        if failed {
            self.counts
                .count(Some((Direction::Doing, step)), FaultCaseKind::Failure);
        }
        if matches!(played.first, Ok(Outcome::Unwound(_))) {
            families.push(RollbackRun {
                name,
                obstacles,
                step,
                first: families.iter().all(|family| family.step != step),
                telling: false,
                trace: played.trace,
            });
        }
        Ok(failed)
    }

    /// Whether a fault at this interaction of a rolled-back run adds coverage.
    ///
    /// The forward direction was already tested without the permanent fault that causes the
    /// rollback. A step's undo is tested under its own first and last failure modes and the first
    /// whose undo runs commands. It is also tested under the first failure mode of the next step
    /// and of the last undoable step. The other failure modes run only without a fault.
    fn adds_coverage(&self, family: &RollbackRun, interaction: &Interaction) -> bool {
        match interaction.spot {
            Some((Direction::Undoing, step)) => {
                let is_own = family.step <= step && (family.first || family.telling);
                let is_other = family.step == step + 1 || family.step + 1 >= self.reversible;
                is_own || family.first && is_other
            }
            Some((Direction::Doing, _)) => match &interaction.touch {
                InteractionKind::WriteEvents(events) => events
                    .iter()
                    .any(|event| matches!(event, Event::Failed { .. })),
                _ => false,
            },
            None => interaction.touch == InteractionKind::WriteClosed,
        }
    }

    /// Injects each applicable fault at one interaction.
    fn inject_faults(
        &mut self,
        prefix: &str,
        obstacles: &[(DirectedStep, PermanentFault)],
        at: usize,
        interaction: &Interaction,
        expected: ExpectedOutcome,
    ) -> Result<(), Failure> {
        let touch = &interaction.touch;
        let mut faults: Vec<(FaultCaseKind, Fault)> = Vec::new();
        match touch {
            // Inject a stale response only for the queries whose stale response differs from the
            // current one.
            InteractionKind::Ask(differing) => {
                faults.extend(
                    differing
                        .iter()
                        .map(|query| (FaultCaseKind::Stale, Fault::Stale(*query))),
                );
            }
            InteractionKind::ReadJournal | InteractionKind::ReadLease => {
                faults.push((FaultCaseKind::Stale, Fault::Stale(0)));
            }
            write => {
                let (before, after) = crash_kinds(write);
                faults.extend([(before, Fault::CrashBefore), (after, Fault::CrashAfter)]);
                if *write == InteractionKind::Perform {
                    faults.push((FaultCaseKind::Repeated, Fault::Repeated));
                }
                faults.extend([
                    (FaultCaseKind::AnswerLost, Fault::AnswerLost),
                    (FaultCaseKind::RequestLost, Fault::RequestLost),
                    (FaultCaseKind::Conflict, Fault::Conflict),
                    (FaultCaseKind::Forbidden, Fault::Forbidden),
                    (FaultCaseKind::Overtaken, Fault::Overtaken),
                ]);
            }
        }
        let mut faults: Vec<_> = faults.into_iter().map(|fault| (fault, None)).collect();
        for cut in 1..self.requests.get(&at).copied().unwrap_or(1) {
            faults.extend([
                ((crash_kinds(touch).1, Fault::CrashAfter), Some(cut)),
                ((FaultCaseKind::AnswerLost, Fault::AnswerLost), Some(cut)),
            ]);
        }
        if let Some(index) = self.single_fault {
            faults = faults.into_iter().cycle().skip(index).take(1).collect();
        }
        for ((kind, fault), cut) in faults {
            let suffix = cut.map(|cut| format!("-after-{cut}")).unwrap_or_default();
            let name = format!("{prefix}{at}:{fault:?}{suffix}");
            // Accept success as well as a rollback in these cases. If another runner rolled the
            // plan back, or the crash came just after the rollback, a new plan follows. The changes
            // kept from the first plan may let the new plan succeed despite the injected permanent
            // fault.
            let begins_anew =
                kind == FaultCaseKind::Overtaken || *touch == InteractionKind::WriteClosed;
            let expected = if kind == FaultCaseKind::Stale || begins_anew {
                ExpectedOutcome::Settled
            } else {
                expected
            };
            let refused = matches!(fault, Fault::Conflict | Fault::Forbidden);
            let case = FaultCase {
                name,
                obstacles: obstacles.to_vec(),
                fault: Some((at, fault)),
                cut,
                unaided: matches!(
                    fault,
                    Fault::Repeated | Fault::AnswerLost | Fault::RequestLost
                ) || (refused && *touch == InteractionKind::Perform),
                stops: match touch {
                    _ if matches!(fault, Fault::CrashBefore | Fault::CrashAfter) => {
                        *touch != InteractionKind::ReleaseLease
                    }
                    InteractionKind::Perform | InteractionKind::ReleaseLease => false,
                    InteractionKind::TakeLease => fault == Fault::Forbidden,
                    _ => refused,
                },
                expected,
            };
            let is_wanted = match cut {
                Some(_) => self.is_named(&case.name),
                None => self.is_wanted(interaction.spot, kind, &case.name),
            };
            if is_wanted {
                self.play(&case)?;
                self.counts.count(interaction.spot, kind);
            }
        }
        Ok(())
    }

    /// Counts a case, and returns whether sampling and the name filter select it.
    fn is_wanted(&mut self, spot: Option<DirectedStep>, kind: FaultCaseKind, name: &str) -> bool {
        let met = self.met.entry((spot, kind)).or_default();
        *met += 1;
        let is_next = self.every || *met % SHARE == 1;
        is_next && self.is_named(name)
    }

    fn is_named(&self, name: &str) -> bool {
        self.only.as_ref().is_none_or(|only| only == name)
    }

    /// Runs a case to its outcome and verifies the result.
    fn play(&mut self, case: &FaultCase) -> Result<CaseResult, Failure> {
        let ground = self.fresh();
        locked(&ground).obstacles.clone_from(&case.obstacles);
        let operation = self.scenario.operation;
        let overtaker: Arc<Mutex<Vec<ProgressMessage>>> = Arc::default();
        let mut world = SimulatedWorld::new(&ground, "first");
        if case.fault.is_none() {
            world = world.comparing();
        }
        if let Some((at, fault)) = case.fault {
            world = world.with_fault(at, fault);
            if let Some(requests) = case.cut {
                world = world.stopping_after(requests);
            }
            let (ground, reports) = (Arc::clone(&ground), Arc::clone(&overtaker));
            world = world.with_overtaking(Box::new(move || {
                let mut world = SimulatedWorld::new(&ground, "overtaker");
                if let Err(interrupted) = runner::run(&mut world, operation, "overtaker") {
                    locked(&ground)
                        .violated(|| format!("the overtaker stopped: {}", interrupted.why));
                }
                locked(&reports).extend(world.reports);
            }));
        }
        let first = runner::run(&mut world, operation, "first");
        self.counts.runs += 1;
        if case.fault.is_none() {
            self.requests = std::mem::take(&mut world.requests);
        }
        let trace = std::mem::take(&mut world.trace);
        let mut reports = std::mem::take(&mut world.reports);
        drop(world);
        reports.extend(locked(&overtaker).drain(..));
        if case.stops && first.is_ok() {
            let why = format!("the runner went on to {first:?}; it must stop");
            return Err(self.failure(&case.name, &why, &ground, &reports));
        }
        if case.unaided && first.is_err() {
            let why = format!("the runner stopped: {first:?}; it must find its own way");
            return Err(self.failure(&case.name, &why, &ground, &reports));
        }
        let outcome = self.finish(case, &ground, first.clone(), &mut reports);
        self.verify(&case.name, &ground, case.expected, &outcome, &reports)?;
        Ok(CaseResult { first, trace })
    }

    /// Starts fresh runners until one reaches an outcome. A stuck plan is retried with the injected
    /// permanent faults removed, as if an administrator had fixed the cause.
    fn finish(
        &mut self,
        case: &FaultCase,
        ground: &SharedStateHandle<S>,
        first: Result<Outcome, Interrupted>,
        reports: &mut Vec<ProgressMessage>,
    ) -> Result<Outcome, Interrupted> {
        let mut outcome = first;
        for run in 0..FRESH_RUNS {
            match &outcome {
                Ok(Outcome::Done { .. } | Outcome::Unwound(_) | Outcome::Refused(_)) => break,
                Ok(Outcome::Stuck(_)) => locked(ground).obstacles.clear(),
                Ok(Outcome::Superseded) | Err(_) => {}
            }
            // While the first runner was suspended, another may have rolled back its plan. The
            // operation then starts over and meets the same permanent faults.
            let name = format!("fresh-{run}");
            let mut world = SimulatedWorld::new(ground, &name);
            outcome = runner::run(&mut world, self.scenario.operation, &name);
            self.counts.runs += 1;
            reports.extend(world.reports);
            if matches!(case.expected, ExpectedOutcome::Done) && locked(ground).violation.is_some()
            {
                break;
            }
        }
        outcome
    }

    /// Makes each undo fail. The plan must get stuck, and the next run must roll it back.
    fn undo_failures(&mut self, families: &[RollbackRun]) -> Result<(), Failure> {
        for family in families {
            let undone: BTreeSet<usize> = family
                .trace
                .iter()
                .filter_map(|interaction| match interaction.spot {
                    Some((Direction::Undoing, step)) => Some(step),
                    _ => None,
                })
                .collect();
            for step in undone {
                let spot = (Direction::Undoing, step);
                for (way, obstacle) in [
                    ("blind", PermanentFault::Blind),
                    ("blind-after-act", PermanentFault::BlindAfterAct),
                    ("declined", PermanentFault::Declined { after: 0 }),
                ] {
                    let mut obstacles = family.obstacles.clone();
                    obstacles.push((spot, obstacle));
                    let case = FaultCase {
                        name: format!("{}:undo-{way}@{}", family.name, step + 1),
                        obstacles,
                        fault: None,
                        cut: None,
                        unaided: true,
                        stops: false,
                        expected: ExpectedOutcome::Unwound,
                    };
                    if self.is_wanted(Some(spot), FaultCaseKind::Failure, &case.name) {
                        let played = self.play(&case)?;
                        if matches!(played.first, Ok(Outcome::Stuck(_))) {
                            self.counts.count(Some(spot), FaultCaseKind::Failure);
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// Runs two runners concurrently, in an order determined by `seed`.
    fn interleave(&mut self, seed: u64, family: Option<&RollbackRun>) -> Result<(), Failure> {
        let name = format!("interleaved:{seed}");
        if !self.is_named(&name) {
            return Ok(());
        }
        let case = FaultCase {
            name,
            obstacles: family
                .map(|family| family.obstacles.clone())
                .unwrap_or_default(),
            fault: None,
            cut: None,
            unaided: false,
            stops: false,
            expected: if family.is_some() {
                ExpectedOutcome::Settled
            } else {
                ExpectedOutcome::Done
            },
        };
        let ground = self.fresh();
        locked(&ground).obstacles.clone_from(&case.obstacles);
        let turnstile = Arc::new(ThreadScheduler::new(seed, 2));
        let operation = self.scenario.operation;
        let runs: Vec<(Result<Outcome, Interrupted>, Vec<ProgressMessage>)> =
            std::thread::scope(|scope| {
                let threads: Vec<_> = ["one", "two"]
                    .into_iter()
                    .enumerate()
                    .map(|(place, name)| {
                        let (ground, turnstile) = (&ground, &turnstile);
                        scope.spawn(move || {
                            let leaving = SchedulerExitGuard {
                                turnstile,
                                place,
                                ground,
                            };
                            let mut world =
                                SimulatedWorld::new(ground, name).with_turnstile(turnstile, place);
                            let outcome = runner::run(&mut world, operation, name);
                            drop(leaving);
                            (outcome, world.reports)
                        })
                    })
                    .collect();
                threads
                    .into_iter()
                    .filter_map(|thread| thread.join().ok())
                    .collect()
            });
        self.counts.runs += runs.len();
        let mut reports = Vec::new();
        let count = runs.len();
        for (_, told) in runs {
            reports.extend(told);
        }
        if count != 2 {
            return Err(self.failure(&case.name, "a runner panicked", &ground, &reports));
        }
        // Whatever the outcomes of the two runners were, one more run must finish any remaining
        // work.
        let open = Err(Interrupted {
            why: "two runners have ended".to_owned(),
        });
        let outcome = self.finish(&case, &ground, open, &mut reports);
        self.verify(&case.name, &ground, case.expected, &outcome, &reports)?;
        self.counts.interleaved += 1;
        Ok(())
    }

    fn verify(
        &self,
        case: &str,
        ground: &SharedStateHandle<S>,
        expected: ExpectedOutcome,
        outcome: &Result<Outcome, Interrupted>,
        reports: &[ProgressMessage],
    ) -> Result<(), Failure> {
        let failed = |why: &str| Err(self.failure(case, why, ground, reports));
        let (violation, fingerprint, clock, journal) = {
            let ground = locked(ground);
            let fingerprint = ground.simulation.fingerprint();
            (
                ground.violation.clone(),
                fingerprint,
                ground.clock,
                ground.journal.clone(),
            )
        };
        if let Some(violation) = violation {
            return failed(&violation);
        }
        let (ends, is_expected) = match outcome {
            Ok(Outcome::Done { .. }) => (&self.end, expected != ExpectedOutcome::Unwound),
            Ok(Outcome::Unwound(_)) => (&self.start, expected != ExpectedOutcome::Done),
            _ => (&self.end, false),
        };
        if !is_expected {
            return failed(&format!("it ended {outcome:?}; expected: {expected:?}"));
        }
        if fingerprint != *ends {
            return failed(&format!("the fingerprint is\n{fingerprint}\nnot\n{ends}"));
        }
        match Journal::verify(&journal) {
            Ok(journal) if journal.open().is_none() => {}
            Ok(_) => return failed("a plan is still open"),
            Err(error) => return failed(&error.to_string()),
        }
        let runs = u64::try_from(FRESH_RUNS).unwrap_or(1) + 2;
        let allowed = runs * self.budget;
        let took = clock.saturating_sub(BEGINNING);
        if took > allowed {
            return failed(&format!("it took {took} ms of {allowed} ms allowed"));
        }
        Ok(())
    }

    fn failure(
        &self,
        case: &str,
        why: &str,
        ground: &SharedStateHandle<S>,
        reports: &[ProgressMessage],
    ) -> Failure {
        Failure {
            scenario: self.scenario.name.to_owned(),
            case: case.to_owned(),
            why: why.to_owned(),
            plan: locked(ground).plan.clone(),
            reports: reports.iter().map(ToString::to_string).collect(),
        }
    }

    /// Checks that every step had a case of every kind that applies to it.
    fn check_coverage(&self) -> Result<(), Failure> {
        // The kinds of test case that every step needs. `Stale` is not among them, because some
        // steps have no query whose stale response differs from the current one.
        const ALWAYS: [FaultCaseKind; 7] = [
            FaultCaseKind::CrashBeforeIntent,
            FaultCaseKind::CrashAfterOutcome,
            FaultCaseKind::AnswerLost,
            FaultCaseKind::RequestLost,
            FaultCaseKind::Conflict,
            FaultCaseKind::Forbidden,
            FaultCaseKind::Overtaken,
        ];
        const ACTING: [FaultCaseKind; 3] = [
            FaultCaseKind::CrashAfterIntent,
            FaultCaseKind::CrashAfterAct,
            FaultCaseKind::Repeated,
        ];
        let mut missing = Vec::new();
        let mut require = |step: usize, direction: Direction, kinds: &[FaultCaseKind]| {
            for kind in kinds {
                if self.counts.of(step, direction, *kind) == 0 {
                    let name = self.counts.steps.get(step).map_or("?", String::as_str);
                    missing.push(format!("{direction:?} of {name} has no case {kind:?}"));
                }
            }
        };
        let mut wrong = Vec::new();
        for (step, name) in self.counts.steps.iter().enumerate() {
            let title = name.split('/').next().unwrap_or(name);
            let acts = self.acting.contains(&(false, step));
            let unacts = self.acting.contains(&(true, step));
            require(step, Direction::Doing, &ALWAYS);
            require(step, Direction::Doing, &[FaultCaseKind::Failure]);
            if self.scenario.cannot_act.contains(&title) {
                if acts {
                    wrong.push(format!(
                        "{name} is listed as one that cannot act, but it acts"
                    ));
                }
            } else {
                require(step, Direction::Doing, &ACTING);
            }
            if self.scenario.cannot_undo.contains(&title) {
                if unacts {
                    wrong.push(format!(
                        "{name} is listed as one that cannot undo, but it does"
                    ));
                }
            } else {
                require(step, Direction::Undoing, &ALWAYS);
                require(step, Direction::Undoing, &ACTING);
                require(step, Direction::Undoing, &[FaultCaseKind::Failure]);
            }
        }
        for listed in self
            .scenario
            .cannot_act
            .iter()
            .chain(self.scenario.cannot_undo)
        {
            let known = |name: &String| name.split('/').next() == Some(*listed);
            if !self.counts.steps.iter().any(known) {
                wrong.push(format!("{listed} is listed, but the plan has no such step"));
            }
        }
        missing.extend(wrong);
        if missing.is_empty() {
            return Ok(());
        }
        Err(Failure {
            scenario: self.scenario.name.to_owned(),
            case: "coverage".to_owned(),
            why: missing.join("; "),
            plan: self.counts.steps.clone(),
            reports: self.counts.to_string().lines().map(str::to_owned).collect(),
        })
    }
}

/// Whether an interaction is a lease renewal or a progress note that the same step also writes
/// earlier and later. Injecting faults at the first and the last of these writes is enough.
fn is_within_wait(trace: &[Interaction], at: usize) -> bool {
    let Some((before, rest)) = trace.split_at_checked(at) else {
        return false;
    };
    let Some((this, after)) = rest.split_first() else {
        return false;
    };
    matches!(
        this.touch,
        InteractionKind::RenewLease | InteractionKind::WriteNote
    ) && before.contains(this)
        && after.contains(this)
}

/// The categories under which the harness counts a crash just before this write and a crash just
/// after it.
fn crash_kinds(write: &InteractionKind) -> (FaultCaseKind, FaultCaseKind) {
    match write {
        InteractionKind::Perform => (
            FaultCaseKind::CrashAfterIntent,
            FaultCaseKind::CrashAfterAct,
        ),
        InteractionKind::WriteEvents(events) => {
            let begins = matches!(
                events.first(),
                Some(Event::Started { .. } | Event::UndoStarted { .. })
            );
            let ends = events.iter().any(|event| {
                !matches!(
                    event,
                    Event::Started { .. } | Event::UndoStarted { .. } | Event::HandedOver { .. }
                )
            });
            match (begins, ends) {
                (true, true) => (
                    FaultCaseKind::CrashBeforeIntent,
                    FaultCaseKind::CrashAfterOutcome,
                ),
                (true, false) => (
                    FaultCaseKind::CrashBeforeIntent,
                    FaultCaseKind::CrashAfterIntent,
                ),
                (false, true) => (
                    FaultCaseKind::CrashAfterAct,
                    FaultCaseKind::CrashAfterOutcome,
                ),
                (false, false) => (FaultCaseKind::CrashElsewhere, FaultCaseKind::CrashElsewhere),
            }
        }
        _ => (FaultCaseKind::CrashElsewhere, FaultCaseKind::CrashElsewhere),
    }
}

/// Removes a runner from the scheduler that lets two runners take turns (the turnstile) when its
/// thread ends or panics, so that the other runner does not wait forever.
struct SchedulerExitGuard<'a, S: Simulation> {
    turnstile: &'a ThreadScheduler,
    place: usize,
    ground: &'a SharedStateHandle<S>,
}

impl<S: Simulation> Drop for SchedulerExitGuard<'_, S> {
    fn drop(&mut self) {
        self.turnstile.leave(self.place, self.ground);
    }
}
