//! Volume expansion, StatefulSet resets, pod restarts, step dispatch and the rule for discarding data, shared by the families.
//!
//! Each family keeps its own serialized steps, because journals store them, and delegates the decisions to these functions.

pub mod discard;
mod dispatch;
mod operation;
pub mod reset;
pub mod restart;
pub mod verdict;
pub mod volumes;
