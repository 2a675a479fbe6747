//! Starts the Jobs that a user asks for, with that user's permissions. Each is the release's post-upgrade Job with more arguments.

pub mod checks;
mod launch;
pub mod restart;

pub use launch::{Action, start};

/// The prefix of the journal keys under which switchovers and rebuilds record their plans.
pub const ACTION_JOURNAL: &str = "actions.";
