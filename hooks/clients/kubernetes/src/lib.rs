//! The Kubernetes API client of the hook Jobs, the CLI and the console.
//!
//! Every request for an object is made by [`ResourceApi`]. A [`Client`] sends it with this process's credentials, and a [`Api`] with
//! those of a user. [`JournalAndLeaseStore`] holds the journal and the lease, and [`release`] reads Helm's record of a release.
//!
//! Operations send a [`Query`] or a [`Command`], and see the simplified types of [`objects`].
//! [`diagnosis`] explains why a pod does not start, [`nodes`] decides when a node counts as lost,
//! and [`growth`] expands volumes.
//!
//! Start with [`client`], and then read [`objects`].

pub mod caller;
pub mod client;
mod commands;
mod credentials;
pub mod degradation;
pub mod diagnosis;
pub mod error;
pub mod event;
pub mod exec;
pub mod fields;
pub mod forward;
pub mod growth;
pub mod inventory;
pub mod job;
mod kubeconfig;
mod login;
pub mod logs;
pub mod nodes;
pub mod objects;
pub mod pinning;
pub mod place;
pub mod pod_program;
pub mod release;
pub mod resources;
pub mod store;
mod transport;

pub use caller::{Api, UserFacingError};
pub use client::{Client, TIMEOUT};
pub use error::Error;
pub use event::Reason;
pub use kubeconfig::ContextSelection;
pub use objects::{Answer, Command, ConfigMap, DataVolume, Pod, Pvc, Query, StatefulSet};
pub use place::ReleaseRef;
pub use release::Revision;
pub use resources::{ApplyMode, ResourceApi, Transport};
pub use store::JournalAndLeaseStore;
