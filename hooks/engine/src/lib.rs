//! The step engine: runs operations on a live cluster so that they survive a crash at any point.
//!
//! An [`Operation`](step::Operation) observes the cluster and returns a *plan*, which is a list of
//! steps. A [`Step`](step::Step) is pure: it names the queries that it needs, evaluates the
//! responses, and returns the commands to run. The [`runner`] does all I/O through the
//! [`RunnerIo`](world::RunnerIo) trait. It holds a lease, so that only one Job acts at a time, and
//! records its progress in the [`journal`], so that the next Job can resume or undo the plan. A run
//! ends with one of five [outcomes](report::Outcome).
//!
//! Start reading at [`step`], then [`world`] and [`runner`]. To test an operation, implement
//! [`Simulation`](simulation::Simulation) and pass it to the [`harness`], which injects faults at
//! every step. Long work that does not fit into steps, such as a backup, runs as a [`task`].
//!
//! The `takeover` module decides when a Job takes over a lease. The `repair` module runs
//! self-healing, with the operations that each product lists as `repairs` in its `release.rs`. The
//! `remedy` module has the advice that differs between Helm, Argo CD and Flux.
//!
//! # Example
//!
//! This operation makes a server writable. The only query asks whether the server is writable,
//! so its type is `()` and its response is a `bool`. The example evaluates the operation and its
//! step directly, as the runner does after each observation.
//!
//! ```
//! use midships_engine::step::{
//!     Direction, Limits, Memory, Operation, OperationIdentity, Phase, PlanningOutcome, Responses, Step, Verdict,
//! };
//! use serde::{Deserialize, Serialize};
//!
//! // A step is named after the condition that it establishes. The journal stores it as JSON.
//! #[derive(Clone, Debug, Serialize, Deserialize)]
//! struct ServerWritable;
//!
//! impl Step for ServerWritable {
//!     type Query = ();
//!     type Answer = bool;
//!     type Command = &'static str;
//!
//!     fn name(&self) -> String {
//!         "server_writable".to_owned()
//!     }
//!
//!     fn observe(&self, _: Direction, seen: &Responses<(), bool>) -> Vec<()> {
//!         seen.unasked([()])
//!     }
//!
//!     fn assess(&self, _: Direction, seen: &Responses<(), bool>) -> Verdict<&'static str> {
//!         match seen.answer(&()) {
//!             Some(Ok(true)) => Verdict::Done,
//!             Some(Ok(false)) => Verdict::Act {
//!                 commands: vec!["allow writes"],
//!                 why: "the server is read-only".to_owned(),
//!             },
//!             _ => Verdict::Wait {
//!                 why: "the server does not respond".to_owned(),
//!                 progress: None,
//!                 memory: Memory::new(),
//!             },
//!         }
//!     }
//!
//!     // This step is never rolled back, so it can ignore the direction.
//!     fn undoable(&self) -> bool {
//!         false
//!     }
//! }
//!
//! struct AllowWrites;
//!
//! impl Operation for AllowWrites {
//!     type Step = ServerWritable;
//!
//!     fn identity(&self) -> OperationIdentity {
//!         OperationIdentity::new("allow_writes", Phase::After, "writable")
//!     }
//!
//!     fn observe(&self, seen: &Responses<(), bool>) -> Vec<()> {
//!         seen.unasked([()])
//!     }
//!
//!     fn plan(&self, seen: &Responses<(), bool>) -> PlanningOutcome<ServerWritable> {
//!         match seen.answer(&()) {
//!             Some(Ok(true)) => PlanningOutcome::Nothing {
//!                 why: "the server is writable".to_owned(),
//!             },
//!             _ => PlanningOutcome::Steps(vec![ServerWritable]),
//!         }
//!     }
//! }
//!
//! // The runner sends queries until `observe` returns none, and then asks for the plan.
//! let mut seen: Responses<(), bool> = Responses::new(0, Memory::new());
//! assert_eq!(AllowWrites.observe(&seen).len(), 1);
//! seen.answers.insert((), Ok(false));
//! assert!(AllowWrites.observe(&seen).is_empty());
//! assert!(matches!(AllowWrites.plan(&seen), PlanningOutcome::Steps(_)));
//!
//! // The step returns its command for as long as the server is read-only.
//! let verdict = ServerWritable.assess(Direction::Doing, &seen);
//! assert!(matches!(verdict, Verdict::Act { .. }));
//!
//! // It is done only when an observation shows the effect, so a crash in between is harmless.
//! seen.answers.insert((), Ok(true));
//! let verdict = ServerWritable.assess(Direction::Doing, &seen);
//! assert!(matches!(verdict, Verdict::Done));
//! ```

pub mod harness;
pub mod journal;
mod lease;
pub mod remedy;
pub mod repair;
pub mod report;
pub mod runner;
pub mod simulation;
pub mod step;
mod takeover;
pub mod task;
pub mod world;
