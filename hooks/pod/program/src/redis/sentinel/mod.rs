//! The pods of a Sentinel release. A server [`join`]s and [`leave`]s, and a Sentinel [`start`]s and has a [`watch`]er.

pub(super) mod join;
pub(super) mod leave;
pub(super) mod start;
mod survey;
pub(super) mod watch;
