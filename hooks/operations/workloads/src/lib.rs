//! Volume expansion, StatefulSet resets, pod restarts and step dispatch, shared by the families.
//!
//! Each family keeps its own serialized steps, because journals store them, and delegates the decisions to these functions.

mod dispatch;
pub mod reset;
pub mod restart;
pub mod verdict;
pub mod volumes;
