//! Reads and validates a Job's input: its arguments, its ConfigMap and its mounted Secrets.

pub(crate) mod arguments;
pub(crate) mod certificates;
pub(crate) mod confirmation;
pub(crate) mod desired;
pub(crate) mod expiry;
pub(crate) mod late_secrets;
pub(crate) mod namespace;
pub(crate) mod secrets;
pub(crate) mod signals;
pub(crate) mod times;
