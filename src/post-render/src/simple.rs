//! A fast reader for the YAML subset that nearly all manifests use. It is many times faster than
//! the full parser.
//!
//! The subset is ASCII without tabs, with keys and dashes at the start of a line, values on one
//! line or in a literal block, and flow collections that close on the same line. For anything else,
//! including invalid YAML, this reader gives up and the caller uses the full parser. Tests check
//! that both produce the same tree.

use std::borrow::Cow;

use granit_parser::ScalarStyle;

use crate::document::{Document, NodeContent, NodeId};

/// The maximum nesting depth in the fast reader. Deeper documents are left to the full parser.
const MOST_LEVELS: usize = 64;
/// The maximum length of a mapping key in the fast reader. Longer keys are left to the full parser,
/// which has a higher limit of its own.
const MOST_KEY_BYTES: usize = 512;

/// Parses a single document into `document`. Returns `None` if the text is outside the subset.
pub(crate) fn read<'t>(text: &'t str, document: &mut Document<'t>) -> Option<()> {
    let mut reader = FastReader {
        lines: LineCursor { text, position: 0 },
        document,
        levels: Vec::with_capacity(16),
    };
    reader.read()
}

/// A cursor over the remaining lines.
struct LineCursor<'t> {
    text: &'t str,
    position: usize,
}

/// A line and its byte offset.
#[derive(Clone, Copy)]
struct Line<'t> {
    start: usize,
    text: &'t str,
}

impl<'t> LineCursor<'t> {
    fn peek(&self) -> Option<Line<'t>> {
        let rest = self
            .text
            .get(self.position..)
            .filter(|rest| !rest.is_empty())?;
        let text = rest.split('\n').next()?;
        Some(Line {
            start: self.position,
            text,
        })
    }

    fn advance_past(&mut self, line: Line<'_>) {
        self.position = line.start + line.text.len() + 1;
    }
}

/// An unfinished collection.
struct OpenCollection {
    id: NodeId,
    column: usize,
    sequence: bool,
    /// Whether the collection's last key or list dash has no value yet.
    pending: bool,
    last: Option<NodeId>,
}

struct FastReader<'d, 't> {
    lines: LineCursor<'t>,
    document: &'d mut Document<'t>,
    levels: Vec<OpenCollection>,
}

impl<'t> FastReader<'_, 't> {
    fn read(&mut self) -> Option<()> {
        let mut number = 0;
        let mut begun = false;
        while let Some(line) = self.lines.peek() {
            self.lines.advance_past(line);
            // This line count misses the lines of literal blocks. That is harmless, because it is
            // only used to find the document's first line.
            number += 1;
            let content = line.text.trim_end_matches(' ');
            let bare = content.trim_start_matches(' ');
            if bare.is_empty() || bare.starts_with('#') {
                is_simple(content)?;
                continue;
            }
            if content == "---" && !begun {
                begun = true;
                self.document.line = number;
                continue;
            }
            if !begun {
                begun = true;
                self.document.line = number;
            }
            is_simple(content)?;
            let column = content.len() - bare.len();
            self.line(line.start + column, column, bare)?;
        }
        while !self.levels.is_empty() {
            self.close()?;
        }
        self.document.root().map(|_| ())
    }

    /// Parses one line: list dashes, a key and a value, each of them optional.
    fn line(&mut self, mut place: usize, mut column: usize, mut rest: &'t str) -> Option<()> {
        let mut dashed = false;
        loop {
            match rest.strip_prefix('-') {
                Some(after) if after.is_empty() || after.starts_with(' ') => {
                    self.dash(place, column)?;
                    let bare = after.trim_start_matches(' ');
                    let width = rest.len() - bare.len();
                    if bare.is_empty() {
                        return Some(());
                    }
                    (place, column, rest, dashed) = (place + width, column + width, bare, true);
                }
                _ => break,
            }
        }
        let Some((text, style, length)) = key(rest) else {
            return if dashed {
                self.value(place, rest)
            } else {
                None
            };
        };
        self.key(place, column, length)?;
        let content = NodeContent::Scalar {
            text: Cow::Borrowed(text),
            style,
        };
        self.add(content, place, place + length)?;
        let after = rest.get(length + 1..)?;
        let value = after.trim_start_matches(' ');
        if value.is_empty() || value.starts_with('#') {
            return Some(());
        }
        self.value(place + rest.len() - value.len(), value)
    }

    /// Begins an item of a sequence.
    fn dash(&mut self, place: usize, column: usize) -> Option<()> {
        self.close_beyond(column)?;
        match self.levels.last_mut() {
            Some(level) if level.column == column && level.sequence => {
                if level.pending {
                    return None;
                }
                level.pending = true;
                return Some(());
            }
            Some(level) if !level.pending || level.column > column => return None,
            None if self.document.root().is_some() => return None,
            _ => {}
        }
        self.open(NodeContent::Sequence { flow: false }, place, column, true)?;
        self.levels.last_mut()?.pending = true;
        Some(())
    }

    /// Finds or opens the mapping that a key at `column` belongs to.
    fn key(&mut self, place: usize, column: usize, length: usize) -> Option<()> {
        if length > MOST_KEY_BYTES {
            return None;
        }
        self.close_beyond(column)?;
        if self
            .levels
            .last()
            .is_some_and(|level| level.column == column && level.sequence)
        {
            self.close()?;
        }
        match self.levels.last_mut() {
            Some(level) if level.column == column && !level.sequence => {
                if level.pending {
                    return None;
                }
            }
            Some(level) if !level.pending || level.column >= column => return None,
            None if self.document.root().is_some() => return None,
            _ => self.open(NodeContent::Mapping { flow: false }, place, column, false)?,
        }
        Some(())
    }

    fn open(
        &mut self,
        content: NodeContent<'t>,
        place: usize,
        column: usize,
        sequence: bool,
    ) -> Option<()> {
        if self.levels.len() > MOST_LEVELS {
            return None;
        }
        let id = self.document.push(content, place, place);
        self.attach(id);
        self.levels.push(OpenCollection {
            id,
            column,
            sequence,
            pending: false,
            last: None,
        });
        Some(())
    }

    fn close_beyond(&mut self, column: usize) -> Option<()> {
        while self
            .levels
            .last()
            .is_some_and(|level| level.column > column)
        {
            self.close()?;
        }
        Some(())
    }

    /// Ends the innermost collection. Gives up if its last entry has no value.
    fn close(&mut self) -> Option<()> {
        let level = self.levels.pop()?;
        if level.pending {
            return None;
        }
        self.document.end_with(level.id, level.last)
    }

    /// Appends a node to the innermost collection.
    fn attach(&mut self, id: NodeId) {
        if let Some(level) = self.levels.last_mut() {
            self.document.link(level.id, level.last, id);
            level.last = Some(id);
            level.pending = false;
        }
    }

    /// Adds a scalar to the innermost collection: as the value of the last key or list dash if that
    /// has none yet, or else as a key.
    fn add(&mut self, content: NodeContent<'t>, start: usize, end: usize) -> Option<()> {
        let level = self.levels.last()?;
        let is_key = !level.sequence && !level.pending;
        if level.sequence && !level.pending {
            return None;
        }
        let id = self.document.push(content, start, end);
        self.attach(id);
        if is_key {
            self.levels.last_mut()?.pending = true;
        }
        Some(())
    }

    fn value(&mut self, place: usize, text: &'t str) -> Option<()> {
        if !self.levels.last()?.pending {
            return None;
        }
        match text.as_bytes().first()? {
            b'|' => self.block(place, text),
            b'"' => self.quoted(place, text, '"', ScalarStyle::DoubleQuoted),
            b'\'' => self.quoted(place, text, '\'', ScalarStyle::SingleQuoted),
            b'{' | b'[' => {
                let length = self.flow_collection(place, text)?;
                is_end(text.get(length..)?).then_some(())
            }
            _ if is_plain_start(text) => {
                let text = text.split(" #").next()?.trim_end_matches(' ');
                if text.contains(": ") || text.ends_with(':') {
                    return None;
                }
                let content = NodeContent::Scalar {
                    text: Cow::Borrowed(text),
                    style: ScalarStyle::Plain,
                };
                self.add(content, place, place + text.len())
            }
            _ => None,
        }
    }

    fn quoted(
        &mut self,
        place: usize,
        text: &'t str,
        quote: char,
        style: ScalarStyle,
    ) -> Option<()> {
        let (inner, after) = text.get(1..)?.split_once(quote)?;
        if inner.contains('\\') || !is_end(after) {
            return None;
        }
        let content = NodeContent::Scalar {
            text: Cow::Borrowed(inner),
            style,
        };
        self.add(content, place, place + inner.len() + 2)
    }

    /// Parses a flow collection that closes on the same line, and returns its length in bytes.
    fn flow_collection(&mut self, place: usize, text: &'t str) -> Option<usize> {
        let sequence = text.starts_with('[');
        let (content, end) = if sequence {
            (NodeContent::Sequence { flow: true }, ']')
        } else {
            (NodeContent::Mapping { flow: true }, '}')
        };
        self.open(content, place, 0, sequence)?;
        let mut at = 1 + spaces(text.get(1..)?);
        if !text.get(at..)?.starts_with(end) {
            loop {
                if sequence {
                    self.levels.last_mut()?.pending = true;
                } else {
                    let rest = text.get(at..)?;
                    let (name, style, length) = key(rest)?;
                    let content = NodeContent::Scalar {
                        text: Cow::Borrowed(name),
                        style,
                    };
                    self.add(content, place + at, place + at + length)?;
                    at += length + 1;
                    at += spaces(text.get(at..)?);
                }
                at += self.flow_value(place + at, text.get(at..)?)?;
                at += spaces(text.get(at..)?);
                let rest = text.get(at..)?;
                if rest.starts_with(end) {
                    break;
                }
                at += rest.strip_prefix(',').map(|rest| 1 + spaces(rest))?;
            }
        }
        let level = self.levels.pop()?;
        self.document.end_at(level.id, place + at + 1)?;
        Some(at + 1)
    }

    /// Parses a value inside a flow collection, and returns its length in bytes.
    fn flow_value(&mut self, place: usize, text: &'t str) -> Option<usize> {
        if text.starts_with(['{', '[']) {
            return self.flow_collection(place, text);
        }
        let (inner, style, length) = scalar(text, is_plain_start(text))?;
        if inner.is_empty() && style == ScalarStyle::Plain {
            return None;
        }
        let length = length + inner.len();
        let next = text.get(length..)?.trim_start_matches(' ');
        if inner.contains('\\')
            || inner.len() > MOST_KEY_BYTES
            || !next.starts_with([',', ']', '}'])
        {
            return None;
        }
        let content = NodeContent::Scalar {
            text: Cow::Borrowed(inner),
            style,
        };
        self.add(content, place, place + length)?;
        Some(length)
    }

    /// Parses the literal block scalar that starts on the next line.
    fn block(&mut self, place: usize, head: &str) -> Option<()> {
        if !matches!(head, "|" | "|-" | "|+") {
            return None;
        }
        let outer = self.levels.last()?.column;
        let mut text = String::new();
        let mut indent = 0;
        let mut breaks = 0;
        let mut end = place;
        while let Some(line) = self.lines.peek() {
            if !line
                .text
                .bytes()
                .all(|byte| byte == b'\t' || is_simple_byte(byte))
            {
                return None;
            }
            let bare = line.text.trim_start_matches(' ');
            let column = line.text.len() - bare.len();
            if bare.is_empty() && (indent == 0 || column <= indent) {
                if indent == 0 {
                    return None;
                }
                self.lines.advance_past(line);
                breaks += 1;
                continue;
            }
            if indent == 0 {
                indent = column;
            }
            if column <= outer && !bare.is_empty() {
                break;
            }
            if column < indent || indent == 0 || indent <= outer {
                return None;
            }
            self.lines.advance_past(line);
            text.extend(std::iter::repeat_n('\n', breaks));
            text.push_str(line.text.get(indent..)?);
            breaks = 1;
            end = self.lines.position.min(self.lines.text.len());
        }
        // Leave empty blocks and input without a final newline to the full parser, because the code
        // below assumes that the block's last line ends in a line break.
        if text.is_empty() || !self.lines.text.ends_with('\n') {
            return None;
        }
        match head {
            "|" => text.push('\n'),
            "|+" => text.extend(std::iter::repeat_n('\n', breaks)),
            _ => {}
        }
        let content = NodeContent::Scalar {
            text: Cow::Owned(text),
            style: ScalarStyle::Literal,
        };
        self.add(content, place, end)
    }
}

/// Whether the rest of a line is blank or only a comment.
fn is_end(text: &str) -> bool {
    let bare = text.trim_start_matches(' ');
    bare.is_empty() || (bare.starts_with('#') && bare.len() < text.len())
}

fn spaces(text: &str) -> usize {
    text.len() - text.trim_start_matches(' ').len()
}

/// Succeeds if the line is all printable ASCII, which needs no special handling.
fn is_simple(line: &str) -> Option<()> {
    line.bytes().all(is_simple_byte).then_some(())
}

fn is_simple_byte(byte: u8) -> bool {
    (b' '..=b'~').contains(&byte)
}

/// Whether the first characters can only start a plain scalar.
fn is_plain_start(text: &str) -> bool {
    let mut bytes = text.bytes();
    let letter = |byte: Option<u8>| {
        byte.is_some_and(|byte| byte.is_ascii_alphanumeric() || b"/$_(.+".contains(&byte))
    };
    let first = bytes.next();
    let second = bytes.next();
    letter(first) || (first == Some(b'-') && (letter(second) || second == Some(b'-')))
}

/// Parses a leading scalar: quoted or, if `is_plain`, of letters, digits and `_./-`. Returns its
/// text, its style and the number of quote characters.
fn scalar(text: &str, is_plain: bool) -> Option<(&str, ScalarStyle, usize)> {
    match text.as_bytes().first()? {
        b'"' => Some((
            text.get(1..)?.split_once('"')?.0,
            ScalarStyle::DoubleQuoted,
            2,
        )),
        b'\'' => Some((
            text.get(1..)?.split_once('\'')?.0,
            ScalarStyle::SingleQuoted,
            2,
        )),
        _ if is_plain => {
            let letter = |byte: u8| byte.is_ascii_alphanumeric() || b"_./-".contains(&byte);
            let end = text.bytes().position(|byte| !letter(byte))?;
            Some((text.get(..end)?, ScalarStyle::Plain, 0))
        }
        _ => None,
    }
}

/// Parses a leading mapping key. Returns its text, its style and its length including quotes.
fn key(text: &str) -> Option<(&str, ScalarStyle, usize)> {
    let is_plain = text.starts_with(|first: char| first.is_ascii_alphanumeric());
    let (key, style, length) = scalar(text, is_plain)?;
    let length = length + key.len();
    let after = text.get(length..)?.strip_prefix(':')?;
    let good = (after.is_empty() || after.starts_with(' ')) && !key.contains('\\');
    good.then_some((key, style, length))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::document::DocumentReader as Parser;

    /// Returns whether the fast reader accepts the text, and asserts that the parser then agrees.
    fn is_the_same(text: &str) -> bool {
        let mut document = Document::default();
        if read(text, &mut document).is_none() {
            return false;
        }
        let mut parser = Parser::new(text);
        let parsed = parser.next_document().unwrap().unwrap();
        assert!(parser.next_document().unwrap().is_none(), "{text}");
        assert_eq!(document.shape(), parsed.shape(), "{text}");
        assert_eq!(document.line, parsed.line, "{text}");
        true
    }

    #[test]
    fn what_is_simple_is_read_as_the_parser_reads_it() {
        for text in [
            "a: b\n",
            "---\n# c\na:\n  b: c # d\n  \"e\": 'f'\n",
            "a:\n- b\n- c: d\n  e: f\n- - g\n  - h\ni: {}\nj: []\n",
            "a: |\n  b\n\n    c\n\n# d\ne: |-\n f\ng: |+\n  h\n\n",
            "- a\n-   b: c\n    d: -5\n-\n  e: --f\n",
            "a: http://b:80/c\nd: on\ne: 12:30\n",
            "a:\n  - |\n    b\n  - c\n",
            "a: [b, \"c: d\", 'e' , [], {f: {g: h, \"i\": -1}}] # j\nk: { l: m }\n",
        ] {
            assert!(is_the_same(text), "{text}");
        }
        for text in [
            "",
            "---\n",
            "a:\n",
            "a: b\n  c\n",
            "a: b: c\n",
            "a: b\n c: d\n",
            "a: &b c\n",
            "a: {b: c, }\n",
            "a: {b}\n",
            "a: [b: c]\n",
            "a: [b\n  c]\n",
            "a: [b] c\n",
            "a: >\n  b\n",
            "a: \u{e9}\n",
            "a: b\r\n",
            "a: \"b\n  c\"\n",
            "a: |\n  b",
            "a\n",
            "- a\nb: c\n",
        ] {
            assert!(!is_the_same(text), "{text}");
        }
    }

    #[test]
    fn what_is_made_of_simple_pieces_is_read_as_the_parser_reads_it() {
        let pieces = [
            "a",
            "b",
            ":",
            ": ",
            "- ",
            "-",
            "\n",
            "\n",
            "\n  ",
            "\n ",
            "\n    ",
            " ",
            "|",
            "|+",
            "|-",
            "#",
            " # ",
            "\"",
            "'",
            "{}",
            "[]",
            "1",
            ".",
            "/",
            "---",
            "a: ",
            "b:\n  ",
            "- a: b\n  ",
            "c: |\n    ",
            "\n\n",
        ];
        let mut state = 7_u64;
        let mut simple = 0;
        for _ in 0..200_000 {
            let mut text = String::new();
            let mut next = || {
                state ^= state << 13;
                state ^= state >> 7;
                state ^= state << 17;
                usize::try_from(state >> 33).unwrap()
            };
            for _ in 0..=next() % 14 {
                text.push_str(pieces[next() % pieces.len()]);
            }
            text.push('\n');
            simple += usize::from(!text.contains("\n---") && is_the_same(&text));
        }
        assert!(simple > 5_000, "{simple}");
    }
}
