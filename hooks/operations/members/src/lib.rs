//! User-requested operations on the members of a release: switchover, rebuild, and stopping or
//! resuming writes.
//!
//! Each family describes its servers as [`ReplicationGroup`]s of [`GroupMember`]s and carries out [`ServerInstruction`]s. The
//! decisions are the same for all families.
//!
//! Start with [`MemberRequest`]. A [`MemberOperation`] validates a request and plans its
//! [`MemberStep`]s.
//! The checks before a volume is discarded are in `rebuild.rs` and `redundancy.rs`.

mod group;
mod operation;
mod rebuild;
mod redundancy;
mod step;
mod switchover;

pub use group::{
    Command, GroupKind, GroupMember, ReplicationGroup, ReplicationRole, ServerInstruction,
};
pub use midships_operations_workloads::discard::LogComparison;
pub use operation::{MemberOperation, MemberRequest};
pub use step::MemberStep;
