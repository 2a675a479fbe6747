//! Backup storage for every family, in an S3 bucket or on a volume.
//!
//! A backup is a directory of objects and a manifest. The manifest is written last, so a directory
//! without one is not a backup. All calls block; they are meant for the threads of a
//! [`midships_engine::task`].
//!
//! - [`store::Store`] is a directory in a bucket or on a volume.
//! - [`draft::BackupDestination`] writes a backup, which a [`manifest::Manifest`] describes.
//! - [`catalog::BackupCatalog`] lists the backups, and [`source::RestoreSource`] reads and verifies one.
//! - [`retention::Retention`] deletes old backups.
//! - [`continuous`] stores the logs for point-in-time recovery.
//!
//! Start with [`draft::BackupDestination::create`] and [`source::RestoreSource::read`]. `latest.rs` decides what
//! `latest` may select.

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

/// The result of a storage operation. A failure names the object, the cause and how to fix it.
pub type Result<T> = std::result::Result<T, midships_engine::step::Problem>;
