//! The result of a command: a verdict or an error.

use snafu::Snafu;

use crate::connection;

/// Why nothing was found out.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub))]
pub enum Error {
    /// Servers cannot be used.
    #[snafu(display("{source}"), context(false))]
    Connect {
        /// What is wrong.
        source: connection::ConnectError,
    },
    /// A command that has to succeed has failed.
    #[snafu(display("{what}: {source}"))]
    Command {
        /// Which one.
        what: String,
        /// What is wrong.
        source: redis::RedisError,
    },
    /// The system does not give what is needed.
    #[snafu(display("{source}"))]
    System {
        /// What is wrong.
        source: std::io::Error,
    },
}

/// Whether all that was acknowledged was read back.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// All of it.
    Whole,
    /// Something was not.
    Broken,
}
