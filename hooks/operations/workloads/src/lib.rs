//! Volume expansion, StatefulSet resets and pod restarts, shared by all families.
//!
//! Each family keeps its own serialized steps, because journals store them, and delegates the decisions to these functions.

pub mod reset;
pub mod restart;
pub mod verdict;
pub mod volumes;
