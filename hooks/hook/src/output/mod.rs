//! Log lines, query responses, failure summaries and exit codes.

pub mod clock;
pub mod durable;
pub mod exit;
pub mod failure;
pub mod listening;
pub mod log;
pub mod metrics;
pub mod response;
