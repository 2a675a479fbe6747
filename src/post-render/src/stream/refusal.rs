//! The errors with which a stream is rejected, and their messages.

use snafu::Snafu;

use crate::deny::Violation;

/// The reason why a stream was rejected. No output is produced in that case.
#[derive(Debug, Snafu)]
pub enum StreamRejection {
    /// A document cannot be parsed or edited.
    #[snafu(display("{fault}"))]
    Document {
        /// The document's position and the problem.
        fault: DocumentError,
    },
    /// Objects break rules of the policy.
    #[snafu(display("{}", format_violations(violations)))]
    Denied {
        /// All violations, in stream order.
        violations: Vec<Violation>,
    },
}

/// An error in a document that cannot be parsed or edited, with its position.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct DocumentError {
    /// Position of the document in the stream, starting at 1.
    pub document: usize,
    /// The line in the stream, starting at 1.
    pub line: usize,
    /// The column, starting at 1, if it is known.
    pub column: Option<usize>,
    /// The chart template that rendered the document, if Helm recorded it in the stream.
    pub file: Option<String>,
    /// Description of the problem.
    pub message: String,
}

impl std::fmt::Display for DocumentError {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "document {}, line {}", self.document, self.line)?;
        if let Some(column) = self.column {
            write!(formatter, ", column {column}")?;
        }
        if let Some(file) = &self.file {
            write!(formatter, " ({file})")?;
        }
        write!(formatter, ": {}", self.message)
    }
}

fn format_violations(violations: &[Violation]) -> String {
    let count = match violations.len() {
        1 => "1 violation".to_owned(),
        count => format!("{count} violations"),
    };
    let lines: Vec<String> = violations
        .iter()
        .map(|violation| format!("\n  {violation}"))
        .collect();
    format!("the policy denies this release: {count}{}", lines.concat())
}
