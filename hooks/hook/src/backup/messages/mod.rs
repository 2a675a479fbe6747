//! The commands for the continuous backup of RocketMQ.

pub(crate) mod drill;
mod fill;
pub(crate) mod restore;
pub(crate) mod site;
