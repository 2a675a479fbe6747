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

/// The former name of [`GroupKind`].
pub use group::GroupKind as Kind;
/// The former name of [`GroupMember`].
pub use group::GroupMember as Member;
/// The former name of [`ReplicationGroup`].
pub use group::ReplicationGroup as Group;
/// The former name of [`ReplicationRole`].
pub use group::ReplicationRole as Role;
/// The former name of [`ServerInstruction`].
pub use group::ServerInstruction as Order;
pub use group::{
    Command, GroupKind, GroupMember, ReplicationGroup, ReplicationRole, ServerInstruction,
};
pub use midships_operations_workloads::discard::LogComparison;
/// The former name of [`LogComparison`].
pub use midships_operations_workloads::discard::LogComparison as Lineage;
/// The former name of [`MemberRequest`].
pub use operation::MemberRequest as Request;
pub use operation::{MemberOperation, MemberRequest};
pub use step::MemberStep;
