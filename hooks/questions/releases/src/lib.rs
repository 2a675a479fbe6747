//! Answers questions about releases of this project's charts, from what objects of their cluster and their own servers say. Only
//! [`actions`] changes anything.
//!
//! Each question asks through [`Api`], which brings the rights: those of a person on a terminal, or of whoever calls the console.

pub mod access;
pub mod actions;
pub mod api;
pub mod backup_jobs;
pub mod commit_log;
pub mod details;
pub mod doctor;
pub mod families;
pub mod family;
pub mod inventory;
pub mod logs;
pub mod long_stop;
pub mod operations;
mod partial;
mod places;
pub mod recorder;
pub mod releases;
pub mod scheduled;
pub mod servers;
pub mod summaries;

pub use api::{Api, Place, Refusal, Result};
pub use details::{Details, details};
pub use operations::Operations;
pub use releases::{Release, Releases, releases};
pub use servers::Servers;
