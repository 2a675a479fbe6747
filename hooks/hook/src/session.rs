//! A connection to a release that hides its family's step and query types from `run` and `plan`.

pub mod execution;
mod preview;

use midships_engine::runner;
use midships_engine::step::{Planning, Problem, Step};

use self::execution::Execution;
use crate::arguments::Phase;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::family::{Family, Work};
use crate::world::RealWorld;

/// A release whose operations are ready to run.
pub trait Session {
    /// Runs one phase.
    fn run(self: Box<Self>, execution: &Execution<'_>) -> Result<(), Failure>;

    /// Prints the plans of these phases without changing anything.
    fn plan(self: Box<Self>, phases: &[Phase]) -> Exit;

    /// The first refusal of a phase, without waiting for or changing anything.
    fn refusal(self: Box<Self>, phase: Phase) -> Option<Problem>;
}

/// Pairs a family's connections with the work that it does in each phase.
pub fn new<F, W, S>(world: RealWorld<F>, work: impl Fn(Phase) -> W + 'static) -> Box<dyn Session>
where
    S: Step,
    W: Work<Step = S> + 'static,
    F: Family<Query = S::Query, Answer = S::Answer, Command = S::Command> + 'static,
{
    Box::new(Connected {
        world,
        work: Box::new(work),
    })
}

struct Connected<F, W> {
    world: RealWorld<F>,
    work: Box<dyn Fn(Phase) -> W>,
}

impl<F, W, S> Session for Connected<F, W>
where
    S: Step,
    W: Work<Step = S>,
    F: Family<Query = S::Query, Answer = S::Answer, Command = S::Command>,
{
    fn run(self: Box<Self>, execution: &Execution<'_>) -> Result<(), Failure> {
        let Self { world, work } = *self;
        execution.carry_out(world, &work(execution.phase))
    }

    fn plan(self: Box<Self>, phases: &[Phase]) -> Exit {
        let Self { world, work } = *self;
        preview::tell_plans(world, phases.iter().copied().map(work))
    }

    fn refusal(self: Box<Self>, phase: Phase) -> Option<Problem> {
        let Self { mut world, work } = *self;
        world.glance();
        work(phase).operations().iter().find_map(|operation| {
            match runner::plan_only(&mut world, operation.as_ref())
                .ok()?
                .planning
            {
                Planning::Refused(problem) => Some(problem),
                _ => None,
            }
        })
    }
}
