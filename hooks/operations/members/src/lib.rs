//! User-requested operations on the members of a release: switchover, rebuild, and stopping or
//! resuming writes.
//!
//! Each family describes its servers as [`Group`]s of [`Member`]s and carries out [`ServerInstruction`]s. The
//! decisions are the same for all families.
//!
//! Start with [`Request`]. A [`MemberOperation`] validates a request and plans its [`MemberStep`]s.
//! The checks before a volume is discarded are in `rebuild.rs` and `redundancy.rs`.

mod group;
mod operation;
mod rebuild;
mod redundancy;
mod step;
mod switchover;

/// The former name of [`ServerInstruction`].
pub use group::ServerInstruction as Order;
pub use group::{Command, Group, Kind, Member, Role, ServerInstruction};
pub use midships_operations_workloads::discard::Lineage;
pub use operation::{MemberOperation, Request};
pub use step::MemberStep;
