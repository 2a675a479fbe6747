//! Checks that refuse a revision before anything changes.

pub mod foreign_services;
pub mod rename;
pub mod replacement;
