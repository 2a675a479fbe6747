//! The `Step` and `Operation` traits. Both are pure: they evaluate observations and do no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{Debug, Display};

use serde::Serialize;
use serde::de::DeserializeOwned;

/// A time in milliseconds since the Unix epoch, on the real or the simulated clock.
pub type Moment = u64;

/// Whether a plan is moving forward or rolling back.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Ord, PartialOrd, Hash)]
pub enum Direction {
    /// Towards the desired state.
    Doing,
    /// Back to the state that the plan started from.
    Undoing,
}

/// The timeout and retry limits of one step. The engine never exceeds them.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize, serde::Deserialize)]
pub struct Limits {
    /// How long the step may take from its first observation in this run, waits included.
    pub seconds: u64,
    /// How many times the step's commands may be performed in one run.
    pub attempts: u32,
    /// The maximum number of consecutive attempts in which a command is declined or gets no
    /// response. Set it for a step that needs so many `attempts` that it would otherwise fail for a
    /// long time without making progress.
    #[serde(default = "any", skip_serializing_if = "is_any")]
    pub failures: u32,
    /// How many rounds of queries one observation may need.
    pub rounds: u32,
    /// How long to pause between two observations of a step that waits.
    pub poll_milliseconds: u64,
}

/// The default for `failures`: only `attempts` limits the step.
fn any() -> u32 {
    u32::MAX
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde asks by reference")]
fn is_any(failures: &u32) -> bool {
    *failures == any()
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            seconds: 120,
            attempts: 5,
            failures: any(),
            rounds: 4,
            poll_milliseconds: 1_000,
        }
    }
}

/// Why a query failed: the server was unreachable, timed out or sent an invalid response.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct RequestFailure {
    /// The queried object, as an administrator would name it, such as `pod a-broker-0-master-0`.
    pub object: String,
    /// The error message.
    pub why: String,
}

/// Numbers that a waiting step passes to its next observation in the same run.
///
/// An example is a counter's last value and the time of its last change. A crash loses them, which
/// must be harmless: the step then restarts its wait.
pub type Memory = BTreeMap<String, i64>;

/// The responses collected so far in one observation of a step or an operation.
#[derive(Clone, Debug)]
pub struct Responses<Q: Ord, A> {
    /// The clock when the observation started.
    pub now: Moment,
    /// The values that the step saved in its last `Wait` verdict.
    pub memory: Memory,
    /// Every query sent in this observation, with its response.
    pub answers: BTreeMap<Q, Result<A, RequestFailure>>,
}

impl<Q: Ord, A> Responses<Q, A> {
    /// Starts an observation with no responses.
    #[must_use]
    pub fn new(now: Moment, memory: Memory) -> Self {
        Self {
            now,
            memory,
            answers: BTreeMap::new(),
        }
    }

    /// Returns the given queries that have not been sent in this observation, sorted and
    /// deduplicated.
    #[must_use]
    pub fn unasked(&self, queries: impl IntoIterator<Item = Q>) -> Vec<Q> {
        let unasked = |query: &Q| self.answer(query).is_none();
        let distinct: BTreeSet<Q> = queries.into_iter().filter(unasked).collect();
        distinct.into_iter().collect()
    }

    /// The response to a query, or `None` if it has not been sent in this observation.
    #[must_use]
    pub fn answer(&self, query: &Q) -> Option<&Result<A, RequestFailure>> {
        self.answers.get(query)
    }
}

/// The progress of a step or a wait, for display.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, serde::Deserialize)]
pub struct Progress {
    /// How many units are finished.
    pub done: u64,
    /// The total number of units.
    pub total: u64,
    /// The name of the unit, in the plural: `brokers`, `slots`.
    pub unit: String,
}

/// A problem that the user has to solve, with its subject, its cause and how to fix it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, serde::Deserialize)]
pub struct Problem {
    /// The affected object or values field.
    pub object: String,
    /// The cause: the state that was observed, and the state that would be allowed.
    pub why: String,
    /// The action that the user should take.
    pub remedy: String,
}

impl Problem {
    /// Creates a problem from the affected object, the cause and the remedy.
    #[must_use]
    pub fn new(object: impl Display, why: impl Display, remedy: impl Display) -> Self {
        Self {
            object: format!("{object}"),
            why: format!("{why}"),
            remedy: format!("{remedy}"),
        }
    }
}

/// A step's decision after an observation.
#[derive(Clone, Debug)]
pub enum Verdict<C> {
    /// The step's condition holds or, during a rollback, the step is undone.
    Done,
    /// Run these commands to reach the condition. Each must be harmless if repeated or delayed.
    Act {
        /// The commands, in order.
        commands: Vec<C>,
        /// The reason, for the log: `3 of 4 brokers lack the new list`.
        why: String,
    },
    /// Observe again after the poll interval.
    Wait {
        /// A description of the wait that names the objects involved.
        why: String,
        /// The progress, if it can be counted.
        progress: Option<Progress>,
        /// Values to pass to the next observation.
        memory: Memory,
    },
    /// The condition cannot be reached.
    Fail(Problem),
}

/// One condition that an operation establishes. A step is pure: it only evaluates responses, and
/// the engine sends its queries and commands.
pub trait Step: Clone + Debug + Serialize + DeserializeOwned {
    /// A read-only request to a server or to Kubernetes.
    type Query: Clone + Debug + Ord;
    /// The response to a query.
    type Answer: Clone + Debug;
    /// A request that changes a server or a Kubernetes object.
    type Command: Clone + Debug;

    /// The name of the condition, for logs and reports, such as `name_servers_serving` or
    /// `broker_restarted/a-broker-0-master-0`.
    fn name(&self) -> String;

    /// The limits of this step.
    fn limits(&self) -> Limits {
        Limits::default()
    }

    /// The queries of the next round, given what has been seen. An empty list ends the observation.
    fn observe(
        &self,
        direction: Direction,
        seen: &Responses<Self::Query, Self::Answer>,
    ) -> Vec<Self::Query>;

    /// Evaluates a complete observation and decides the next action.
    fn assess(
        &self,
        direction: Direction,
        seen: &Responses<Self::Query, Self::Answer>,
    ) -> Verdict<Self::Command>;

    /// Whether the plan can still be undone once this step has started. A plan can be rolled back
    /// only while all of its started steps are undoable.
    fn undoable(&self) -> bool {
        true
    }

    /// The cleanup commands to run if the started step fails or is abandoned.
    ///
    /// They lift the step's temporary restrictions, for example by making a read-only server
    /// writable again, so that the cluster does not stay degraded until someone intervenes.
    fn relief(&self, _seen: &Responses<Self::Query, Self::Answer>) -> Vec<Self::Command> {
        Vec::new()
    }

    /// Whether it is safe to abandon the plan at this step, after its cleanup.
    ///
    /// This applies when the desired state changes while the plan is past its point of no return,
    /// or while its rollback is stuck. If all steps are safe to abandon, the next plan starts from
    /// the observed state. Otherwise the old plan is finished first.
    fn severable(&self) -> bool {
        false
    }

    /// Whether servers are stopped during this step, and only later steps of the plan start them
    /// again. If so, a newer run must wait instead of taking over.
    fn holds_servers(&self, _is_started: bool) -> bool {
        false
    }
}

/// The result of planning an operation.
#[derive(Clone, Debug)]
pub enum PlanningOutcome<S> {
    /// The cluster is already in the desired state.
    Nothing {
        /// A description of the observed state.
        why: String,
    },
    /// The cluster does not exist, so there is nothing to do. This is the only result that needs
    /// neither a lease nor a journal.
    Absent {
        /// A description of the observed state.
        why: String,
    },
    /// The cluster is not ready for planning. Observe again, within the operation's limits.
    Wait {
        /// A description of the wait.
        why: String,
        /// The problem with which the operation is refused if the wait times out.
        otherwise: Problem,
    },
    /// Run these steps, in order.
    Steps(Vec<S>),
    /// The operation must not start. Nothing has been changed.
    Refused(Problem),
}

/// The Helm hook phase in which an operation runs.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub enum Phase {
    /// Before Helm changes anything.
    Before,
    /// After Helm has applied everything.
    After,
}

impl Phase {
    /// The phase's name in the hook's arguments and in the journal.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Before => "before",
            Self::After => "after",
        }
    }
}

/// The constant properties of an [`Operation`].
#[derive(Clone, Debug)]
pub struct OperationIdentity {
    /// Its name, verb first: `change_name_servers`.
    pub name: &'static str,
    /// The Helm hook phase in which it runs, such as `before` or `after`.
    pub phase: &'static str,
    /// A digest of the desired state. A plan is resumed only under the fingerprint that it was created for.
    pub fingerprint: String,
    /// The limits that apply to planning.
    pub limits: Limits,
}

impl OperationIdentity {
    /// An identity with the default limits.
    #[must_use]
    pub fn new(name: &'static str, phase: Phase, fingerprint: &str) -> Self {
        Self {
            name,
            phase: phase.as_str(),
            fingerprint: fingerprint.to_owned(),
            limits: Limits::default(),
        }
    }

    /// Replaces the limits.
    #[must_use]
    pub fn within(self, limits: Limits) -> Self {
        Self { limits, ..self }
    }
}

/// A procedure on a live cluster that brings it to one desired state.
pub trait Operation {
    /// The type of the steps in its plans.
    type Step: Step;

    /// What identifies its plans in the journal, and how long it may plan.
    fn identity(&self) -> OperationIdentity;

    /// The name in its identity.
    fn name(&self) -> &'static str {
        self.identity().name
    }

    /// The next round of queries for planning. An empty list ends the observation.
    fn observe(
        &self,
        seen: &Responses<<Self::Step as Step>::Query, <Self::Step as Step>::Answer>,
    ) -> Vec<<Self::Step as Step>::Query>;

    /// Evaluates a complete observation and returns the steps to run, or the reason for having
    /// none.
    fn plan(
        &self,
        seen: &Responses<<Self::Step as Step>::Query, <Self::Step as Step>::Answer>,
    ) -> PlanningOutcome<Self::Step>;
}
