//! Checks and operations that keep a release safe even when a deployment tool skips hooks or Helm's
//! `lookup` returns nothing. They work only on Kubernetes objects and never connect to a server, so
//! all charts share them.
//!
//! A [`HelmRollout`] describes the revision that is being deployed, and a [`ReleaseObjectSnapshot`] holds the
//! release's live objects. The functions in [`checks`] compare the two, and refuse an unsafe
//! revision before anything changes. A [`GuardOperation`] plans the changes of one [`GuardStage`] of the hook
//! Job, such as protecting StatefulSets from pruning, resizing pods in place or deleting drained
//! PVCs. The engine runs the plan under the release's lease.
//!
//! Start reading at [`GuardOperation::steps`], which lists the changes of each stage. Then read [`steps`]
//! for their execution, and [`volumes`] for the replacement of PVCs.
//!
//! In this crate, *the apply* is the moment at which Helm, Argo CD or Flux applies the new
//! manifests, between the pre-upgrade and the post-upgrade Job.

pub mod checks;
pub mod objects;
mod operation;
mod plans;
mod resources;
mod rollout;
mod snapshot;
pub mod steps;
pub mod volumes;

pub use operation::{GuardOperation, GuardStage};
pub use plans::protection::{is_guarded, undrained};
pub use plans::revisions::assume_relabeled;
pub use rollout::{AppliedRevision, DeclaredStatefulSet, HelmRollout};
pub use snapshot::{ReleaseObjectSnapshot, SnapshotQuery};
