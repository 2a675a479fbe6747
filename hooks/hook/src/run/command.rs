//! The `run` subcommand: performs the stages of one Job in the real cluster.

use midships_engine::report::Outcome;

use super::job::JobRun;
use super::runtime::JobRuntime;
use super::stages;
use crate::input::arguments::{JobInput, Phase, RequestedAction};
use crate::input::desired::DesiredFile;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

/// Runs one phase for a release.
pub(crate) fn run(phase: Phase, source: &JobInput, requested: &RequestedAction) -> Exit {
    let (clock, mut note, mut last_refusal) = (Clock::start(), None, None);
    let result = loop {
        let file = match DesiredFile::read(&source.desired) {
            Ok(file) => file,
            Err(error) => break Err(error.into()),
        };
        let runtime = JobRuntime::new(clock, &file.desired, &source.access);
        let result =
            JobRun::start(&runtime, file, phase, &source.access, requested).and_then(|run| {
                stages::perform_all(&run, run.situation().stages())
                    .inspect_err(|failure| note = run.advice(failure))
            });
        runtime.release_lease(result.is_ok());
        let has_yielded = matches!(result, Err(Failure::Ended(Outcome::Superseded, _)));
        let refusal = (has_yielded && phase == Phase::After)
            .then(|| runtime.await_refusal())
            .flatten();
        if refusal <= last_refusal {
            break result;
        }
        last_refusal = refusal;
        log::note("the newer Job was refused, so this one continues");
    };
    result.map_or_else(
        |failure| failure.conclude(clock, note.as_deref()),
        |()| Exit::Done,
    )
}
