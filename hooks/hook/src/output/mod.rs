//! Log lines, query responses, failure summaries and exit codes.

pub(crate) mod clock;
pub(crate) mod context;
pub(crate) mod durable;
pub(crate) mod exit;
pub(crate) mod failure;
pub(crate) mod listening;
pub(crate) mod log;
pub(crate) mod metrics;
pub(crate) mod response;
