//! Read-only queries about midships releases, from their Kubernetes objects and their servers. The
//! CLI and the console both use them.
//!
//! A [`ReleaseRef`] identifies a release, and an [`Api`] sends requests with the user's RBAC
//! permissions. Start reading at [`releases()`], which lists releases, and [`details()`], which
//! describes one. [`doctor`] diagnoses a release and suggests fixes, [`families`] registers the
//! code for each product, and [`logs`] reads and redacts logs.
//!
//! A function that is generic over [`Api`] only calls a private function with a trait object and a
//! boxed future, so that the query is compiled once, in this crate.
//!
//! | To change | Edit |
//! | --- | --- |
//! | Which changes to an object count as drift | `doctor/difference.rs` |
//! | Links between sites, or when a switchover is safe | `doctor/sites` |
//! | What logs and bug reports mask | `logs/patterns.rs`, with a line in `planted.log` |

pub mod access;
pub mod api;
pub mod backup_jobs;
pub mod commit_log;
pub mod details;
pub mod doctor;
pub mod families;
pub mod family;
mod health;
pub mod inventory;
pub mod logs;
pub mod long_stop;
pub mod memory_limits;
pub mod operations;
mod partial;
mod places;
pub mod recorder;
pub mod releases;
pub mod replicas;
pub mod scheduled;
pub mod summaries;

pub use api::{Api, ReleaseRef, Result, UserFacingError};
pub use details::{Details, details};
pub use operations::Operations;
pub use releases::{Release, Releases, releases};
