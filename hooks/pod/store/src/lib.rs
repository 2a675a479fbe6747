//! The files of a RocketMQ broker's store, and the operations that hook Jobs perform on them.
//!
//! `midships-pod store` runs [`surgery`] in a pod. The hook calls it directly for a local directory, also on macOS.

#![expect(
    clippy::missing_errors_doc,
    reason = "every function fails as the file system does, and names the file"
)]

pub mod commit_log;
pub mod markers;
pub mod surgery;
mod volume;

pub use volume::{Volume, replace, space};
