//! Operations on one member that a user asks for: switchover and rebuild.
//!
//! Each family describes its servers as [`Group`]s and carries out [`Order`]s. The decisions are the same for all of them.

mod group;
mod operation;
mod rebuild;
mod redundancy;
mod step;
mod switchover;

pub use group::{Command, Group, Kind, Member, Order, Role};
pub use midships_operations_workloads::discard::Lineage;
pub use operation::{MemberOperation, Request};
pub use step::MemberStep;
