//! The few calls to the Kubernetes API that operations need, each with its precondition.
//!
//! [`Client`] asks and commands, [`growth`] tells how volumes grow, [`Store`] reads and replaces journal and lease and writes Events,
//! [`release`] reads Helm's own record of a release for people's commands.

mod apply;
pub mod client;
pub mod degradation;
pub mod diagnosis;
pub mod dynamic;
pub mod error;
pub mod event;
pub mod exec;
pub mod forward;
pub mod growth;
pub mod inventory;
pub mod job;
mod kubeconfig;
pub mod logs;
pub mod nodes;
pub mod objects;
pub mod pinning;
pub mod release;
pub mod store;
mod typed;

pub use client::{Client, TIMEOUT};
pub use error::Error;
pub use event::Reason;
pub use kubeconfig::Selection;
pub use objects::{Answer, Claim, Command, ConfigMap, DataVolume, Pod, Query, StatefulSet};
pub use release::Revision;
pub use store::Store;
