//! A connection to a release that hides its family's step and query types from `run` and `plan`.

use midships_engine::runner;
use midships_engine::step::{PlanningOutcome, Problem, Step};

use super::adapter::{Adapter, PhaseOperations};
use super::execution::PhaseExecution;
use super::preview;
use super::world::RealWorld;
use crate::input::arguments::Phase;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// A release whose operations are ready to run.
pub(crate) trait ReleaseSession {
    /// Runs one phase.
    fn run(self: Box<Self>, execution: &PhaseExecution<'_>) -> Result<(), Failure>;

    /// Prints the plans of these phases without changing anything.
    fn plan(self: Box<Self>, phases: &[Phase]) -> Exit;

    /// The first refusal of a phase, without waiting for or changing anything.
    fn refusal(self: Box<Self>, phase: Phase) -> Option<Problem>;
}

/// A session is a family's world, paired with a function that returns the work of each phase.
impl<A, S, W> ReleaseSession for (RealWorld<A>, W)
where
    S: Step,
    A: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    W: Fn(Phase) -> PhaseOperations<S>,
{
    fn run(self: Box<Self>, execution: &PhaseExecution<'_>) -> Result<(), Failure> {
        let (world, work) = *self;
        execution.carry_out(world, &work(execution.phase))
    }

    fn plan(self: Box<Self>, phases: &[Phase]) -> Exit {
        let (mut world, work) = *self;
        preview::print(
            &mut world,
            phases.iter().flat_map(|phase| work(*phase).operations),
        )
    }

    fn refusal(self: Box<Self>, phase: Phase) -> Option<Problem> {
        let (mut world, work) = *self;
        world.glance();
        work(phase).operations.iter().find_map(|operation| {
            match runner::plan_only(&mut world, operation.as_ref())
                .ok()?
                .planning
            {
                PlanningOutcome::Refused(problem) => Some(problem),
                _ => None,
            }
        })
    }
}
