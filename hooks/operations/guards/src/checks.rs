//! Checks that refuse an install or upgrade before anything changes.

pub mod admission;
pub mod foreign_services;
mod quota;
pub mod rename;
pub mod replacement;
