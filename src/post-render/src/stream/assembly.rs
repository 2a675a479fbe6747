//! Joins the results for the parts of a stream into one output.

use super::position::count_line_breaks;
use super::refusal::DocumentError;
use crate::deny::Violation;
use crate::edit::{Edit, apply};

/// The result of processing a part of the stream.
pub(super) struct RenderedPart {
    /// The new text, if anything has changed.
    pub(super) text: Option<String>,
    /// The number of documents in the part.
    documents: usize,
    /// The number of line breaks in the part's original text.
    lines: usize,
    pub(super) violations: Vec<Violation>,
}

impl RenderedPart {
    pub(super) fn new(
        text: &str,
        documents: usize,
        mut edits: Vec<Edit>,
        violations: Vec<Violation>,
    ) -> Self {
        let lines = count_line_breaks(text);
        let text = (!edits.is_empty()).then(|| {
            let mut output = String::with_capacity(text.len() + text.len() / 4);
            apply(text, 0, &mut edits, &mut output);
            output
        });
        Self {
            text,
            documents,
            lines,
            violations,
        }
    }
}

/// Joins the results of consecutive parts, and adjusts their document and line numbers.
pub(super) struct OutputBuilder<'t> {
    /// The original text of all parts.
    before: &'t str,
    /// The length in bytes of the leading parts that the policy did not change. They are copied to
    /// the output only once a later part changes.
    unchanged: usize,
    all: RenderedPart,
}

impl<'t> OutputBuilder<'t> {
    pub(super) fn new(before: &'t str) -> Self {
        let all = RenderedPart {
            text: None,
            documents: 0,
            lines: 0,
            violations: Vec::new(),
        };
        Self {
            before,
            unchanged: 0,
            all,
        }
    }

    pub(super) fn add(&mut self, before: &str, part: RenderedPart) {
        let (documents, lines) = (self.all.documents, self.all.lines);
        self.all
            .violations
            .extend(part.violations.into_iter().map(|violation| Violation {
                document: violation.document + documents,
                line: violation.line + lines,
                ..violation
            }));
        self.all.documents += part.documents;
        self.all.lines += part.lines;
        match (&mut self.all.text, part.text) {
            (Some(text), changed) => text.push_str(changed.as_deref().unwrap_or(before)),
            (None, Some(changed)) => {
                let mut text = String::with_capacity(self.before.len() + self.before.len() / 8);
                text.push_str(self.before.get(..self.unchanged).unwrap_or_default());
                text.push_str(&changed);
                self.all.text = Some(text);
            }
            (None, None) => self.unchanged += before.len(),
        }
    }

    /// Converts the document and line numbers of an error, which are relative to the part being
    /// processed, to numbers in the whole text.
    pub(super) fn to_absolute_position(&self, fault: DocumentError) -> DocumentError {
        DocumentError {
            document: fault.document + self.all.documents,
            line: fault.line + self.all.lines,
            ..fault
        }
    }

    pub(super) fn finish(self) -> RenderedPart {
        self.all
    }
}
