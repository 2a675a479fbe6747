//! `doctor`: prints what is wrong with a release, and what to type.

use clap::Args;
use midships_questions_releases::doctor::examine;

use crate::input::arguments::{Named, Output};
use crate::kubernetes::lookup::with_release;
use crate::output::exit::Exit;
use crate::output::response::print;

/// Which release is examined.
#[derive(Args, Debug)]
pub struct Doctor {
    #[command(flatten)]
    named: Named,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = Output::Text)]
    output: Output,
}

/// Examines a release.
pub fn doctor(Doctor { named, output }: &Doctor) -> Exit {
    with_release(
        named.namespace.as_deref(),
        &named.release,
        async |person, place| Ok(print(&Box::pin(examine(person, place)).await?, *output)),
    )
}
