//! `plan`: prints what `run` would do.

use crate::admission;
use crate::arguments::{self, Phase};
use crate::clock::Clock;
use crate::desired::File;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::families;
use crate::registration::Context;

/// Tells what a run would do, and changes nothing.
pub fn plan(arguments: &arguments::Plan) -> Exit {
    let clock = Clock::start();
    preview(arguments, clock).unwrap_or_else(|failure| failure.conclude(clock, None))
}

fn preview(arguments: &arguments::Plan, clock: Clock) -> Result<Exit, Failure> {
    let release = families::release(&File::read(&arguments.desired)?)?;
    admission::wait(&release.addresses());
    let session = release.connect(&Context {
        clock,
        access: &arguments.access,
        phase: arguments.phase,
        is_run: false,
    })?;
    Ok(match arguments.phase {
        Some(phase) => session.plan(&[phase]),
        None => session.plan(&[Phase::Before, Phase::After]),
    })
}
