//! The server's data files: their checks and conversions at a [`start`], their [`upkeep`] while it runs, and an operator's repairs.

mod conversion;
pub(crate) mod repair;
pub(crate) mod salvage;
pub(super) mod start;
pub(super) mod store;
pub(super) mod upkeep;
