//! The changes that a user requests on a running release, such as a restart, a switchover or a
//! queue purge. They use that user's Kubernetes permissions.
//!
//! There are two kinds:
//!
//! - Changes that must survive a crash run in the release's post-upgrade Job, started with
//!   additional arguments. [`start`] validates an [`Action`] and creates that Job, and
//!   [`start_task`] does so for a long task such as a resend of dead letters.
//! - Short writes to messages and clients run in the caller's process. [`redis`], [`rabbitmq`] and
//!   [`rocketmq`] plan them, and describe them in a [`write::Preview`] first.
//!
//! Start reading at [`start`]. [`checks`] and [`successors`] hold the safety checks that the caller
//! and the Job share.

pub mod checks;
mod launch;
pub mod probe;
pub mod rabbitmq;
pub mod redis;
pub mod restart;
pub mod rocketmq;
pub mod successors;
pub mod write;

pub use launch::{Action, start, start_task};
