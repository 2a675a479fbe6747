//! The commands for the continuous backup of RocketMQ.

pub mod drill;
mod fill;
pub mod restore;
pub mod site;
