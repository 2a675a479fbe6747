//! Operations that keep every broker of a master-replica group a usable copy of the group's
//! messages, for example by copying store files to a replica.
//!
//! They store their plans in one section of the release's journal, which the hooks of older chart
//! versions ignore. Every step can be abandoned, because the next plan continues from what it finds
//! on the volumes.

pub mod comparison;
mod conversion;
mod offsets;
mod operation;
pub mod queue_ends;
mod registration;
mod seed;
mod step;
pub mod vocabulary;

pub use operation::{CopyOperation, CopyTask};
pub use seed::CHECKPOINT;
pub use step::CopyStep;
