//! Checks that refuse a revision before anything changes.

pub mod admission;
pub mod foreign_services;
mod quota;
pub mod rename;
pub mod replacement;
