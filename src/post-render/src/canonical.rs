//! Rewrites a document in canonical form: the same data in block style, without aliases, merge keys
//! (`<<`) or comments.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::BTreeMap;

use midships_yaml::ScalarStyle;
use snafu::{OptionExt, Snafu, ensure};

use midships_yaml::document::{Document, MERGE, MOST_LEVELS, Node, NodeContent, NodeId, TagKind};
use midships_yaml::scalar;

/// The size limit of a document with its aliases expanded. Kubernetes accepts objects of less than
/// a tenth of this size.
const MOST_BYTES: usize = 16 * 1024 * 1024;
/// The limit on node visits during expansion, because nested aliases grow exponentially.
const MOST_WORK: usize = 4_000_000;

/// Which value wins when a mapping sets a key and a later `<<` merges the same key.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum MergePrecedence {
    /// The merged value wins, as in Helm and kubectl.
    Helm,
    /// The mapping's own value wins, as in the YAML merge key specification.
    Specification,
}

/// A document cannot be rewritten in canonical form.
#[derive(Debug, Snafu)]
pub(crate) enum Error {
    /// A key is a collection, but Kubernetes supports only string keys.
    #[snafu(display("a key is a list or a mapping; Kubernetes keys must be strings"))]
    Key,
    /// An alias is undefined or recursive, or its expansion exceeds a limit.
    #[snafu(display(
        "an alias is undefined or recursive, or the document expands to more than 16 MiB"
    ))]
    Alias,
    /// The value of `<<` is neither a mapping nor a list of mappings.
    #[snafu(display("the value of a merge key (`<<`) must be a mapping or a list of mappings"))]
    Merge,
}

/// Serializes the document in canonical form, without a trailing newline.
pub(crate) fn write(document: &Document<'_>, precedence: MergePrecedence) -> Result<String, Error> {
    let mut writer = CanonicalWriter {
        document,
        precedence,
        text: String::new(),
        work: Cell::new(MOST_WORK),
    };
    if let Some(root) = document.root() {
        let tag = writer.tag(root)?;
        writer.text.push_str(&tag);
        let separator = if tag.is_empty() { "" } else { " " };
        writer.value(root, 0, 0, ValuePosition::Root, separator)?;
    }
    Ok(writer.text)
}

/// The position of a value: the document root, a mapping's value, or a list item.
#[derive(Clone, Copy, Eq, PartialEq)]
enum ValuePosition {
    Root,
    Entry,
    Item,
}

struct CanonicalWriter<'d, 't> {
    document: &'d Document<'t>,
    text: String,
    work: Cell<usize>,
    precedence: MergePrecedence,
}

impl<'d, 't> CanonicalWriter<'d, 't> {
    /// Follows aliases to the anchored node.
    fn resolved(&self, mut id: NodeId) -> Result<(NodeId, &'d Node<'t>), Error> {
        for _ in 0..MOST_LEVELS {
            let node = self.document.node(id).context(AliasSnafu)?;
            match node.content {
                NodeContent::Alias(anchor) => {
                    id = self.document.anchored(anchor).context(AliasSnafu)?;
                }
                _ => return Ok((id, node)),
            }
        }
        AliasSnafu.fail()
    }

    /// Counts a node visit, and enforces the limits on work, depth and size.
    fn visit(&self, level: usize) -> Result<(), Error> {
        let left = self.work.get().checked_sub(1).context(AliasSnafu)?;
        self.work.set(left);
        ensure!(
            level < MOST_LEVELS && self.text.len() < MOST_BYTES,
            AliasSnafu
        );
        Ok(())
    }

    fn tag(&self, id: NodeId) -> Result<String, Error> {
        let (_, node) = self.resolved(id)?;
        Ok(node
            .tag
            .as_ref()
            .map_or_else(String::new, |tag| tag.written.to_owned()))
    }

    fn line(&mut self, indent: usize) {
        if !self.text.is_empty() {
            self.text.push('\n');
            self.text.extend(std::iter::repeat_n(' ', indent));
        }
    }

    /// Writes a value. The caller has already written its key or dash, and its tag.
    fn value(
        &mut self,
        id: NodeId,
        indent: usize,
        level: usize,
        place: ValuePosition,
        separator: &str,
    ) -> Result<(), Error> {
        self.visit(level)?;
        let document = self.document;
        let (id, node) = self.resolved(id)?;
        match &node.content {
            NodeContent::Scalar { text, style } => {
                let written = scalar_text(text, *style, node.tag.is_some());
                self.text.push_str(separator);
                self.text.push_str(&written);
            }
            NodeContent::Sequence { .. } => {
                if document.items(id).next().is_none() {
                    self.text.push_str(separator);
                    self.text.push_str("[]");
                }
                for item in document.items(id) {
                    self.line(indent);
                    self.text.push('-');
                    let tag = self.tag(item)?;
                    if !tag.is_empty() {
                        self.text.push(' ');
                        self.text.push_str(&tag);
                    }
                    self.value(item, indent + 2, level + 1, ValuePosition::Item, " ")?;
                }
            }
            NodeContent::Mapping { .. } => {
                let entries = self.entries(id, level)?;
                if entries.is_empty() {
                    self.text.push_str(separator);
                    self.text.push_str("{}");
                }
                let mut compact = place == ValuePosition::Item && node.tag.is_none();
                for (key, value) in entries {
                    if compact {
                        self.text.push_str(separator);
                        compact = false;
                    } else {
                        self.line(indent);
                    }
                    self.key(key)?;
                    self.text.push(':');
                    let tag = self.tag(value)?;
                    if !tag.is_empty() {
                        self.text.push(' ');
                        self.text.push_str(&tag);
                    }
                    self.value(value, indent + 2, level + 1, ValuePosition::Entry, " ")?;
                }
            }
            NodeContent::Alias(_) => return AliasSnafu.fail(),
        }
        Ok(())
    }

    fn key(&mut self, key: NodeId) -> Result<(), Error> {
        let (_, node) = self.resolved(key)?;
        let NodeContent::Scalar { text, style } = &node.content else {
            return KeySnafu.fail();
        };
        // Merge keys have already been expanded, so a remaining `<<` key is an ordinary string.
        // Quote it, so that it is not read as a merge key.
        let is_string = text == MERGE || node.tag_kind() == Some(&TagKind::Text);
        let written = match &node.tag {
            _ if is_string => scalar::quoted(text),
            Some(tag) => format!("{} {}", tag.written, scalar_text(text, *style, true)),
            None => scalar_text(text, *style, false),
        };
        self.text.push_str(&written);
        Ok(())
    }

    /// The entries of a mapping with its merges applied. Within one merge list the first mapping wins.
    fn entries(&self, id: NodeId, level: usize) -> Result<Vec<(NodeId, NodeId)>, Error> {
        self.visit(level)?;
        let is_merge = |key| self.document.node(key).is_some_and(Node::is_merge_key);
        let (merges, own): (Vec<_>, Vec<_>) = self
            .document
            .entries(id)
            .enumerate()
            .partition(|(_, (key, _))| is_merge(*key));
        let mut entries: Vec<(NodeId, NodeId)> = own.iter().map(|(_, entry)| *entry).collect();
        if merges.is_empty() {
            return Ok(entries);
        }
        // For each key: its index in `entries`, and the precedence of its current value. A value
        // from a `<<` merge replaces the current value only if it has at least that precedence.
        let mut winners = BTreeMap::new();
        for (index, &(position, (key, _))) in own.iter().enumerate() {
            let position = match self.precedence {
                MergePrecedence::Helm => position,
                MergePrecedence::Specification => usize::MAX,
            };
            winners.insert(self.name(key)?, (index, (position, Reverse(0))));
        }
        for (position, (_, value)) in merges {
            let (value, node) = self.resolved(value)?;
            let sources = match node.content {
                NodeContent::Mapping { .. } => vec![value],
                NodeContent::Sequence { .. } => self.document.items(value).collect(),
                _ => return MergeSnafu.fail(),
            };
            for (order, source) in sources.into_iter().enumerate() {
                let rank = (position, Reverse(order));
                let (source, node) = self.resolved(source)?;
                ensure!(
                    matches!(node.content, NodeContent::Mapping { .. }),
                    MergeSnafu
                );
                for (key, value) in self.entries(source, level + 1)? {
                    self.visit(level)?;
                    let (index, best) = winners
                        .entry(self.name(key)?)
                        .or_insert((entries.len(), rank));
                    match entries.get_mut(*index) {
                        None => entries.push((key, value)),
                        Some(entry) if rank >= *best => (*entry, *best) = ((key, value), rank),
                        Some(_) => {}
                    }
                }
            }
        }
        Ok(entries)
    }

    fn name(&self, key: NodeId) -> Result<&'d str, Error> {
        let (key, _) = self.resolved(key)?;
        self.document.text(key).context(KeySnafu)
    }
}

/// Formats a scalar on one line without changing its value.
fn scalar_text(text: &str, style: ScalarStyle, tagged: bool) -> String {
    match style {
        ScalarStyle::Plain if text.is_empty() && tagged => "\"\"".to_owned(),
        ScalarStyle::Plain if text.is_empty() => "null".to_owned(),
        ScalarStyle::Plain if !text.contains(['\n', '\r']) => text.to_owned(),
        _ => scalar::quoted(text),
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;
    use midships_yaml::document::DocumentReader;

    fn anew(text: &str) -> Result<String, String> {
        let document = DocumentReader::new(text).next_document().unwrap().unwrap();
        write(&document, MergePrecedence::Helm).map_err(|error| error.to_string())
    }

    #[test]
    fn a_document_keeps_its_meaning() {
        let text = "\
# a comment
base: &base {on: off, time: 12:30, octal: 0o7, \"quoted\": 'yes', tagged: !!str 1e3}
'merged':
  <<: [*base, {on: lost, more: 0777}]
  time: own
list: [[a, {b: c}], [], {}, *base]
? explicit
: |
  two
  lines
folded: >-
  one
  line
empty:
nothing: !!str
key: !custom
  x: 1
items:
- !seq
  - a
-
  - b: 1
    c: 2
";
        insta::assert_snapshot!(anew(text).unwrap(), @r#"
        base:
          on: off
          time: 12:30
          octal: 0o7
          "quoted": "yes"
          tagged: !!str 1e3
        "merged":
          time: own
          on: off
          octal: 0o7
          "quoted": "yes"
          tagged: !!str 1e3
          more: 0777
        list:
          -
            - a
            - b: c
          - []
          - {}
          - on: off
            time: 12:30
            octal: 0o7
            "quoted": "yes"
            tagged: !!str 1e3
        explicit: "two\nlines\n"
        folded: "one line"
        empty: ~
        nothing: !!str ""
        key: !custom
          x: 1
        items:
          - !seq
            - a
          -
            - b: 1
              c: 2
        "#);
    }

    #[test]
    fn what_has_no_end_is_refused() {
        assert!(anew("a: &a [*a]\n").is_err());
        assert!(anew("a: &a {b: {<<: *a}}\n").is_err());
        assert!(anew("? [a]\n: 1\n").is_err());
        assert!(anew("<<: 1\n").is_err());
        let mut many = "a: &a0 [x, x, x, x, x, x, x, x, x, x]\n".to_owned();
        for level in 1..12 {
            let before = format!("*a{}, ", level - 1).repeat(10);
            let _infallible = writeln!(many, "a{level}: &a{level} [{before}]");
        }
        assert!(anew(&many).is_err());
    }
}
