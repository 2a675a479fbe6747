//! Locates documents and errors in a stream: byte ranges, line numbers and chart templates.

use midships_yaml::ScanError;

use super::refusal::DocumentError;
use crate::edit::Edit;
use midships_yaml::document::Document;

/// The comment that Helm writes before each document, followed by the template's path.
const SOURCE: &str = "# Source: ";
/// The annotation in which Helm 4 records each document's template path.
const FILENAME: &str = "postrenderer.helm.sh/postrender-filename";

/// The byte range of one document in a text. The range starts where the previous document ends.
pub(super) struct DocumentRange<'t> {
    pub(super) text: &'t str,
    pub(super) begin: usize,
    pub(super) end: usize,
    pub(super) number: usize,
}

impl DocumentRange<'_> {
    pub(super) fn fault(&self, document: &Document<'_>, message: String) -> DocumentError {
        DocumentError {
            document: self.number,
            line: document.line,
            column: None,
            file: template_path(self.text.get(self.begin..).unwrap_or_default()),
            message,
        }
    }

    /// Builds an edit that replaces the document's content, but keeps the markers and comments
    /// around it.
    pub(super) fn replacement(&self, document: &Document<'_>, content: &str) -> Edit {
        let root = document.root().and_then(|root| document.node(root));
        let start = root.map_or(self.end, |root| {
            root.tag.as_ref().map_or(root.start, |tag| tag.start)
        });
        let before = self.text.get(..start).unwrap_or_default();
        let line = before.rsplit(['\n', '\r']).next().unwrap_or_default();
        let blank = line.bytes().all(|byte| byte == b' ');
        let replaced = self.text.get(start..self.end).unwrap_or_default();
        let head = if blank { "" } else { "\n" };
        let tail = if replaced.ends_with(['\n', '\r']) {
            "\n"
        } else {
            ""
        };
        Edit {
            start: if blank { start - line.len() } else { start },
            end: self.end,
            text: format!("{head}{content}{tail}"),
        }
    }
}

/// The offset at which a document's content ends.
pub(super) fn end_of(document: &Document<'_>, begin: usize) -> usize {
    let root = document.root().and_then(|root| document.node(root));
    root.map_or(begin, |root| root.end.max(begin))
}

/// Converts the YAML parser's error to a [`DocumentError`]. The parser looks ahead, so the error
/// may be in a later document than the one that starts at `begin`.
pub(super) fn syntax_error(
    text: &str,
    documents: usize,
    begin: usize,
    error: &ScanError,
) -> DocumentError {
    let marker = error.marker();
    let place = marker.byte_offset().unwrap_or(begin).max(begin);
    let mut fault = error_at(
        text.get(begin..).unwrap_or_default(),
        place - begin,
        None,
        error.info(),
    );
    fault.document += documents;
    fault.line = marker.line();
    fault.column = Some(marker.col() + 1);
    fault
}

/// Builds an error at the offset `place`. `text` must start with a document, because the document
/// number is found by counting the `---` lines before the offset.
pub(super) fn error_at(
    text: &str,
    place: usize,
    column: Option<usize>,
    message: String,
) -> DocumentError {
    let before = text.get(..place).unwrap_or(text);
    let mut starts: Vec<usize> = Vec::new();
    let mut offset = 0;
    let mut content = false;
    for line in before.split_inclusive('\n') {
        let marker = line.strip_prefix("---");
        if marker.is_some_and(|rest| rest.is_empty() || rest.starts_with([' ', '\t', '\n', '\r'])) {
            if content && starts.is_empty() {
                starts.push(0);
            }
            starts.push(offset);
        } else if !line.trim().is_empty() && !line.starts_with(['#', '%', ' ', '.']) {
            content = true;
        }
        offset += line.len();
    }
    let start = starts.last().copied().unwrap_or_default();
    DocumentError {
        document: starts.len().max(1),
        line: count_line_breaks(before) + 1,
        column,
        file: template_path(text.get(start..).unwrap_or_default()),
        message,
    }
}

pub(super) fn count_line_breaks(text: &str) -> usize {
    text.bytes().filter(|&byte| byte == b'\n').count()
}

/// The chart template of the text's first document, from Helm's `# Source:` comment or Helm 4's
/// annotation.
pub(super) fn template_path(text: &str) -> Option<String> {
    let mut begun = false;
    for line in text.lines() {
        if let Some(file) = line.strip_prefix(SOURCE) {
            return Some(file.trim().to_owned());
        }
        let marker = line.starts_with("---");
        if marker && begun {
            return None;
        }
        if let Some((_, file)) = line.split_once(FILENAME) {
            let file = file.trim_start_matches(['"', '\'']).strip_prefix(':')?;
            return Some(file.trim().trim_matches(['"', '\'']).to_owned());
        }
        let line = line.trim_start();
        begun |= marker || !(line.is_empty() || line.starts_with('#'));
    }
    None
}
