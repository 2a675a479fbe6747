//! Prints the plans of a release's operations.

use midships_engine::runner;
use midships_engine::step::{Operation, PlanningOutcome, Step};
use midships_engine::world::{Interrupted, RunnerIo};
use midships_model::job_result::JobResult;

use super::adapter::Adapter;
use super::world::RealWorld;
use crate::kubernetes::admission;
use crate::output::exit::Exit;
use crate::output::log::{self, format_problem};

/// Prints what the operations would do.
pub(crate) fn print<F, S>(
    world: &mut RealWorld<F>,
    operations: impl Iterator<Item = Box<dyn Operation<Step = S>>>,
) -> Exit
where
    F: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    S: Step,
{
    print_plans(world, operations).unwrap_or_else(|interrupted| {
        log::complain(&format!("interrupted: {}", interrupted.why));
        Exit::Crash
    })
}

/// Prints each operation's plan, based on a single reading of the cluster's state. A real run reads
/// it twice to confirm it, which would add a second per operation.
fn print_plans<F, S>(
    world: &mut RealWorld<F>,
    operations: impl Iterator<Item = Box<dyn Operation<Step = S>>>,
) -> Result<Exit, Interrupted>
where
    F: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    S: Step,
{
    if let Some(open) = runner::describe_open_plan(world)? {
        log::say(&format!(
            "a run would first finish or roll back this unfinished plan:\n{open}"
        ));
        log::result(&JobResult::UnfinishedPlan);
    }
    let (mut exit, patience) = (Exit::Done, admission::limit().unwrap_or_default());
    // An operation can be in the list twice, and has the same plan until something runs.
    let mut printed = std::collections::BTreeSet::new();
    for operation in operations {
        let mut planning = runner::plan_once(world, operation.as_ref())?;
        // Planning can discover servers, such as a transfer's brokers, whose network policies do
        // not admit this pod yet.
        while matches!(planning, PlanningOutcome::Wait { .. }) && world.elapsed() < patience {
            world.pause(operation.identity().limits.poll_milliseconds)?;
            planning = runner::plan_once(world, operation.as_ref())?;
        }
        let (name, phase) = (operation.name(), operation.identity().phase);
        match &planning {
            PlanningOutcome::Nothing { .. } | PlanningOutcome::Absent { .. }
                if log::has_reader() => {}
            PlanningOutcome::Refused(problem) if log::has_reader() => {
                log::result(&JobResult::Problem(format_problem(problem)));
            }
            _ => {
                let text = format!("{name} ({phase}): {}", describe_planning(&planning));
                if printed.insert(text.clone()) || !log::has_reader() {
                    log::say(&text);
                }
            }
        }
        if matches!(planning, PlanningOutcome::Refused(_)) {
            exit = Exit::Refused;
        }
    }
    Ok(exit)
}

fn describe_planning<S: Step>(planning: &PlanningOutcome<S>) -> String {
    match planning {
        PlanningOutcome::Nothing { why } | PlanningOutcome::Absent { why } => {
            format!("nothing to do: {why}")
        }
        PlanningOutcome::Wait { why, .. } => format!("would wait before planning: {why}"),
        PlanningOutcome::Refused(problem) => {
            format!("would be refused: {}", format_problem(problem))
        }
        PlanningOutcome::Steps(steps) => {
            let lines = steps.iter().enumerate().map(|(index, step)| {
                let undoable = if step.undoable() {
                    ""
                } else {
                    " (cannot be undone)"
                };
                format!("\n  {}. {}{undoable}", index + 1, step.name())
            });
            format!("{} steps{}", steps.len(), lines.collect::<String>())
        }
    }
}
