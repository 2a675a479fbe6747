//! Prints the plans of a release's operations.

use midships_engine::runner;
use midships_engine::step::{Planning, Step};

use crate::exit::Exit;
use crate::family::{Family, Work};
use crate::log;
use crate::operate::told;
use crate::world::RealWorld;

/// Tells what works would do in a world of their family.
pub fn tell_plans<F, W>(mut world: RealWorld<F>, works: impl Iterator<Item = W>) -> Exit
where
    F: Family<
            Query = <W::Step as Step>::Query,
            Answer = <W::Step as Step>::Answer,
            Command = <W::Step as Step>::Command,
        >,
    W: Work,
{
    world.glance();
    let mut exit = Exit::Done;
    let mut open_told = false;
    for operation in works.flat_map(|work| work.operations()) {
        let title = format!("{} ({})", operation.name(), operation.phase());
        match runner::plan_only(&mut world, operation.as_ref()) {
            Ok(preview) => {
                if let Some(open) = preview.open.filter(|_| !open_told) {
                    log::say(&format!(
                        "a run would first finish or roll back this unfinished plan:\n{open}"
                    ));
                    open_told = true;
                }
                log::say(&format!("{title}: {}", described(&preview.planning)));
                if matches!(preview.planning, Planning::Refused(_)) {
                    exit = Exit::Refused;
                }
            }
            Err(interrupted) => {
                if let Some(why) = world.awaited() {
                    log::say(&format!("{title}: would wait before planning: {why}"));
                    continue;
                }
                log::complain(&format!("{title}: interrupted: {}", interrupted.why));
                return Exit::Crash;
            }
        }
    }
    exit
}

fn described<S: Step>(planning: &Planning<S>) -> String {
    match planning {
        Planning::Nothing { why } | Planning::Absent { why } => format!("nothing to do: {why}"),
        Planning::Wait { why, .. } => format!("would wait: {why}"),
        Planning::Refused(problem) => format!("would be refused: {}", told(problem)),
        Planning::Steps(steps) => {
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
