//! `plan`: prints what `run` would do.

use crate::families;
use crate::families::registration::{Context, Scope};
use crate::input::arguments::{Phase, Source};
use crate::input::desired::File;
use crate::kubernetes::admission;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// Prints the plans of one phase, or of both upgrade phases, and changes nothing.
pub fn plan(phase: Option<Phase>, source: &Source) -> Exit {
    let clock = Clock::start();
    preview(phase, source, clock).unwrap_or_else(|failure| failure.conclude(clock, None))
}

fn preview(
    phase: Option<Phase>,
    Source { desired, access }: &Source,
    clock: Clock,
) -> Result<Exit, Failure> {
    let file = File::read(desired)?;
    let release = families::release(&file)?;
    admission::wait(&release.addresses());
    let session = release.connect(&Context {
        clock,
        access,
        manifest: &file.rendering.values,
        phase,
        is_run: false,
        scope: Scope::Usual,
        skips_restarts: false,
        has_deleted_claim: false,
        memory_limit: None,
        given_up: Some(&std::collections::BTreeSet::new()),
    })?;
    Ok(session.plan(
        phase
            .as_ref()
            .map_or(&[Phase::Before, Phase::After], std::slice::from_ref),
    ))
}
