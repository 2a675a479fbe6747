//! Where the output goes: the format that was asked for, and the Job that prints it.

use clap::ValueEnum;

/// The name of the Job that this process runs in, if any.
pub(crate) fn job_name() -> Option<String> {
    std::env::var("MIDSHIPS_JOB")
        .ok()
        .filter(|name| !name.is_empty())
}

/// The output format of a query.
#[derive(Clone, Copy, Debug, Eq, PartialEq, ValueEnum)]
pub(crate) enum OutputFormat {
    /// Human-readable tables, which fit 120 columns on a terminal
    Text,
    /// Tables with all columns and full addresses, as in a pipe
    Wide,
    /// One JSON document
    Json,
}
