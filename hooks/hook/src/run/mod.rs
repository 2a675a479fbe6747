//! `run`: the work of a hook Job.
//!
//! A trigger selects a list of stages. They reach the cluster only through an [`environment::Environment`], which `runtime` implements
//! for a Job and `simulation` for the tests.

mod command;
pub(crate) mod comparison;
mod consent;
mod environment;
mod installation;
mod job;
mod runtime;
pub(crate) mod settled;
#[cfg(test)]
mod simulation;
mod stages;
mod triggers;

pub(crate) use self::command::run;
