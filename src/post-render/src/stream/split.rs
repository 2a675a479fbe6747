//! Splits a stream at its `---` markers, without parsing it.

use std::num::NonZeroUsize;
use std::thread;

/// The minimum size, in bytes, of a part of the stream that is worth its own thread.
const LEAST_PART: usize = 256 * 1024;

/// Whether the text may have YAML directives. Such a text cannot be split at `---`, because only
/// parsing from the start shows which document a directive belongs to.
fn has_directives(text: &str) -> bool {
    let bytes = text.as_bytes();
    // Most streams have no `%` at all, and a search for one byte is fast.
    bytes.contains(&b'%')
        && (bytes.starts_with(b"%") || text.contains("\n%") || text.contains("\r%"))
}

/// Splits a text before each `---` marker. A text that may have directives stays whole.
pub(super) fn chunks(text: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(text);
    let whole = has_directives(text);
    std::iter::from_fn(move || {
        let text = rest?;
        let found = if whole {
            None
        } else {
            next_document_marker(text, 0)
        };
        let (chunk, after) = match found {
            Some(found) => text.split_at_checked(found)?,
            None => (text, ""),
        };
        rest = found.map(|_| after);
        Some(chunk)
    })
}

/// Splits a large stream at `---` markers into at most one part per CPU, for parallel processing.
pub(super) fn split(text: &str) -> Vec<&str> {
    let processors = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let directives = text.starts_with('%') || text.contains("\n%") || text.contains("\r%");
    let count = if directives {
        1
    } else {
        processors.min(text.len() / LEAST_PART)
    };
    let mut parts = Vec::new();
    let mut rest = text;
    for left in (2..=count).rev() {
        let Some(found) = next_document_marker(rest, rest.len() / left) else {
            break;
        };
        let (part, after) = rest.split_at_checked(found).unwrap_or((rest, ""));
        parts.push(part);
        rest = after;
    }
    parts.push(rest);
    parts
}

/// The offset of the first line after `after` that starts with a `---` marker.
fn next_document_marker(text: &str, after: usize) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut from = after;
    loop {
        let line = from + bytes.get(from..)?.iter().position(|&byte| byte == b'\n')? + 1;
        let marker = bytes.get(line..)?.strip_prefix(b"---");
        if marker.is_some_and(|rest| rest.first().is_none_or(u8::is_ascii_whitespace)) {
            return Some(line);
        }
        from = line;
    }
}
