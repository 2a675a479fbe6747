//! The `run` subcommand: performs the stages of one Job in the real cluster.

use super::job::Run;
use super::runtime::JobRuntime;
use super::stages;
use crate::input::arguments::{Phase, Requested, Source};
use crate::input::desired::File;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// Runs one phase for a release.
pub fn run(phase: Phase, source: &Source, requested: &Requested) -> Exit {
    let (clock, mut note) = (Clock::start(), None);
    let file = File::read(&source.desired).map_err(Failure::from);
    let result = file.and_then(|file| {
        let runtime = JobRuntime::new(clock, &file.desired, &source.access);
        let result = Run::start(&runtime, file, phase, &source.access, requested).and_then(|run| {
            stages::perform_all(&run, run.situation().stages())
                .inspect_err(|failure| note = run.advice(failure))
        });
        runtime.release_lease(result.is_ok());
        result
    });
    result.map_or_else(
        |failure| failure.conclude(clock, note.as_deref()),
        |()| Exit::Done,
    )
}
