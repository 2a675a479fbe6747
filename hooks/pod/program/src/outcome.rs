//! The result of a step.

/// The error is a message for the container's log.
pub(crate) type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The server's version cannot use the data.
#[derive(Debug)]
pub(crate) struct Incompatible(pub String);

impl std::fmt::Display for Incompatible {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl std::error::Error for Incompatible {}
