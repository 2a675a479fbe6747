//! Backup storage for every family.
//!
//! A backup is a directory of objects and a manifest. The manifest is written last, so a directory without one is not a backup.
//! All calls block; they are meant for the threads of a [`midships_engine::task`].
//!
//! `latest.rs` decides what `latest` may select.

pub mod catalog;
pub mod codec;
pub mod continuous;
mod copy;
pub mod credentials;
pub mod draft;
mod latest;
pub mod manifest;
pub mod metadata;
pub mod retention;
pub mod s3;
pub mod source;
mod spool;
pub mod store;
mod upload;
pub mod waiting;

/// A failure names the object, the cause and the remedy.
pub type Result<T> = std::result::Result<T, midships_engine::step::Problem>;
