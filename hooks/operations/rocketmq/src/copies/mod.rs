//! Operations that keep each broker of a group a usable copy of its messages.
//!
//! They share one journal section, which older hooks ignore. Every step can be abandoned, because the next plan continues from what it
//! finds on the volumes.

pub mod comparison;
mod conversion;
mod offsets;
mod operation;
pub mod queue_ends;
mod registration;
mod seed;
mod step;
pub mod vocabulary;

pub use operation::{CopyOperation, Task};
pub use seed::CHECKPOINT;
pub use step::CopyStep;
