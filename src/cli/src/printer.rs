//! Command output: data goes to standard output, and messages for the user go to standard error.

use std::fmt::Display;
use std::io::{self, Write};

/// A command's data stream and message stream.
pub(crate) struct Printer<'a> {
    data: &'a mut dyn Write,
    notes: &'a mut dyn Write,
}

impl<'a> Printer<'a> {
    /// Creates a printer that writes results to `data` and messages to `notes`.
    pub(crate) fn new(data: &'a mut dyn Write, notes: &'a mut dyn Write) -> Self {
        Self { data, notes }
    }

    /// Writes a line of data, which another program may parse.
    ///
    /// # Errors
    /// When the output is closed or full.
    pub(crate) fn data(&mut self, line: impl Display) -> io::Result<()> {
        writeln!(self.data, "{line}")
    }

    /// Writes raw data and flushes it.
    ///
    /// # Errors
    /// When the output is closed or full.
    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.data.write_all(bytes)?;
        self.data.flush()
    }

    /// Writes a message for the user. A write error is ignored, because the exit code still reports the outcome.
    pub(crate) fn note(&mut self, line: impl Display) {
        let _closed = writeln!(self.notes, "{line}");
    }
}
