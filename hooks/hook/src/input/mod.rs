//! Reads and validates a Job's input: its arguments, its ConfigMap and its mounted Secrets.

pub mod arguments;
pub mod certificates;
pub mod confirmation;
pub mod desired;
pub mod expiry;
pub mod late_secrets;
pub mod namespace;
pub mod secrets;
pub mod signals;
