//! A Helm post-renderer that rewrites the manifests of any chart according to a typed policy, and
//! rejects those that break its deny rules.
//!
//! [`Policy::read`] parses the policy, and [`ImageLockFile::read`] an optional file of image digests.
//! [`PostRenderer::render`] takes a stream of YAML documents, and returns the new stream or a
//! [`StreamRejection`], which lists each [`Violation`] or names an invalid document. The crate does no I/O.
//!
//! Changes are text edits, so everything that no rule touches is preserved byte for byte. A
//! document that cannot be edited in place, such as one with aliases, is first rewritten in an
//! equivalent canonical form.
//!
//! Start reading at `policy.rs` for the file format, then `stream.rs`. It calls `change.rs` for the
//! rewrites and `deny.rs` for the rules.

#![cfg_attr(not(test), deny(clippy::indexing_slicing, clippy::string_slice))]

mod canonical;
mod change;
mod deny;
mod dialect;
mod edit;
mod field;
mod image;
mod kubernetes;
mod lock;
mod object;
mod pattern;
mod policy;
mod schema;
mod stream;
mod unchecked;
#[cfg(test)]
mod unchecked_tests;
mod warnings;
mod yaml;

pub use deny::Violation;
pub use image::Mirror;
pub use lock::{ImageLockFile, LockError};
pub use policy::{
    Annotations, DenyRule, DigestPinning, FieldCheck, ImageCheck, ImageRewrites, Labels,
    PodPlacement, Policy, PolicyError, PullSecrets, Selector, Toleration, UnlockedImagePolicy,
};
pub use schema::schema;
pub use stream::{DocumentError, PostRenderer, StreamRejection};
pub use warnings::PolicyMistake;
