//! Checks and operations that keep a release safe when hooks are skipped and `lookup` is empty. They know only Kubernetes objects.
//!
//! [`checks`] refuse a revision. A [`Guard`] plans the changes of one [`Stage`], which the engine runs under the release's lease.

pub mod checks;
pub mod objects;
mod operation;
mod plans;
pub mod rendering;
mod resources;
mod rollout;
mod snapshot;
pub mod steps;
pub mod volumes;

pub use operation::{Guard, Stage};
pub use plans::protection::undrained;
pub use plans::revisions::assume_relabeled;
pub use rollout::{Applied, Rollout, Workload};
pub use snapshot::{Scope, Snapshot};
