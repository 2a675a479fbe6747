//! `plan`: prints what `run` would do.

use crate::families;
use crate::families::registration::{OperationScope, RunContext};
use crate::input::arguments::{JobInput, Phase};
use crate::input::desired::DesiredFile;
use crate::kubernetes::admission;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;

/// Prints the plans of one phase, or of both upgrade phases, and changes nothing.
pub(crate) fn plan(phase: Option<Phase>, source: &JobInput) -> Exit {
    let clock = Clock::start();
    preview(phase, source, clock).unwrap_or_else(|failure| failure.conclude(clock, None))
}

fn preview(
    phase: Option<Phase>,
    JobInput { desired, access }: &JobInput,
    clock: Clock,
) -> Result<Exit, Failure> {
    let file = DesiredFile::read(desired)?;
    let release = families::release(&file)?;
    admission::wait(&release.addresses());
    if phase == Some(Phase::Before) {
        // These checks precede the operations in the Job. One that cannot run must not hide the plans.
        let checked = release
            .preflight(file.values(), access)
            .and_then(|()| release.check_scale_in(access));
        if let Err(refusal @ Failure::Refused(_)) = checked {
            return Err(refusal);
        }
    }
    let session = release.connect(&RunContext {
        clock,
        access,
        phase,
        is_run: false,
        scope: OperationScope::Usual,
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
