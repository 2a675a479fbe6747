//! The result of a step.

/// The error is a message for the container's log.
pub(crate) type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;
