//! The step engine: pure steps, journal, fencing, runner, and the harness that tries them.
//!
//! `takeover` decides when a Job takes over a lease, and `repair` what self-healing may do, given the `repairs` in a family's `release.rs`.
//! `remedy` has the advice that differs between Helm, Argo CD and Flux.

pub mod harness;
pub mod journal;
mod lease;
pub mod remedy;
pub mod repair;
pub mod report;
pub mod runner;
pub mod simulation;
pub mod step;
mod takeover;
pub mod task;
pub mod world;
