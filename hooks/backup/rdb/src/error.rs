//! The error type of this crate.

use std::io;

use snafu::Snafu;

pub(crate) type Result<T> = std::result::Result<T, Error>;

/// Why an RDB file cannot be read.
#[derive(Debug, Snafu)]
pub enum Error {
    /// Reading the source or writing the output failed.
    #[snafu(transparent)]
    Io {
        /// The I/O error of the source or the output.
        source: io::Error,
    },
    /// The header is missing.
    #[snafu(display("not an RDB file: it starts with neither REDIS nor VALKEY"))]
    NotRdb,
    /// The file ends early.
    #[snafu(display("the RDB file is truncated after {offset} bytes"))]
    Truncated {
        /// The file's length.
        offset: u64,
    },
    /// The content does not match the CRC-64 at its end.
    #[snafu(display("the RDB checksum does not match the content"))]
    Checksum,
    /// The content breaks the format.
    #[snafu(display("invalid RDB data at byte {offset}: {what}"))]
    Invalid {
        /// The byte offset at which the error was detected.
        offset: u64,
        /// A description of the invalid data.
        what: &'static str,
    },
    /// The file may be valid, but this reader cannot continue.
    #[snafu(display("unsupported RDB content at byte {offset}: {what}"))]
    Unsupported {
        /// The byte offset at which the content was found.
        offset: u64,
        /// A description of the unsupported content.
        what: String,
    },
}
