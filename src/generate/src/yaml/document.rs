//! A parsed YAML document that keeps the source position of each key and value.

use midships_model::rules::SourceSpan;
use serde_json::{Map, Value};

/// A YAML value with its source position and original spelling.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// The source position. For a multi-line block, it covers only the first line.
    pub place: SourceSpan,
    pub content: NodeContent,
}

/// The content of a YAML node.
#[derive(Clone, Debug)]
pub(crate) enum NodeContent {
    /// A string, number, boolean or null.
    Scalar(Scalar),
    /// A YAML sequence.
    List(Vec<Node>),
    /// A YAML mapping, with its entries in source order.
    Mapping(Vec<MappingEntry>),
}

/// A YAML scalar, both as written and as Helm reads it.
#[derive(Clone, Debug)]
pub(crate) struct Scalar {
    /// The source text, without quotes.
    pub text: String,
    /// The value that Helm reads.
    pub value: Value,
    /// Whether the scalar is unquoted and untagged, so that its spelling determines its type.
    pub is_plain: bool,
}

/// One key and value of a YAML mapping.
#[derive(Clone, Debug)]
pub(crate) struct MappingEntry {
    /// The key as Helm sees it.
    pub key: String,
    /// The key as it is written.
    pub written: String,
    /// The source position of the key.
    pub place: SourceSpan,
    pub node: Node,
}

/// The result of looking up a path in a document.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LookupResult<'a> {
    /// The mapping entry that holds the node; `None` for a list item or the root.
    pub entry: Option<&'a MappingEntry>,
    pub node: &'a Node,
}

impl Node {
    /// The value as Helm reads it.
    pub(crate) fn value(&self) -> Value {
        match &self.content {
            NodeContent::Scalar(scalar) => scalar.value.clone(),
            NodeContent::List(nodes) => nodes.iter().map(Self::value).collect(),
            NodeContent::Mapping(entries) => entries
                .iter()
                .map(|entry| (entry.key.clone(), entry.node.value()))
                .collect::<Map<_, _>>()
                .into(),
        }
    }

    /// Counts this node and all nodes below it.
    pub(crate) fn count(&self) -> usize {
        match &self.content {
            NodeContent::Scalar(_) => 1,
            NodeContent::List(nodes) => 1 + nodes.iter().map(Self::count).sum::<usize>(),
            NodeContent::Mapping(entries) => {
                1 + entries
                    .iter()
                    .map(|entry| entry.node.count())
                    .sum::<usize>()
            }
        }
    }

    /// Returns the node's scalar, or `None` for a list or mapping.
    pub(crate) fn scalar(&self) -> Option<&Scalar> {
        match &self.content {
            NodeContent::Scalar(scalar) => Some(scalar),
            _ => None,
        }
    }

    /// Returns the entry for `key`, if this node is a mapping that has one.
    pub(crate) fn entry(&self, key: &str) -> Option<&MappingEntry> {
        match &self.content {
            NodeContent::Mapping(entries) => entries.iter().find(|entry| entry.key == key),
            _ => None,
        }
    }

    /// Looks up a node by path segments, each a mapping key or a list index.
    pub(crate) fn at(&self, steps: &[String]) -> Option<LookupResult<'_>> {
        let mut found = LookupResult {
            entry: None,
            node: self,
        };
        for step in steps {
            found = match &found.node.content {
                NodeContent::Mapping(_) => {
                    let entry = found.node.entry(step)?;
                    LookupResult {
                        entry: Some(entry),
                        node: &entry.node,
                    }
                }
                NodeContent::List(nodes) => LookupResult {
                    entry: None,
                    node: nodes.get(step.parse::<usize>().ok()?)?,
                },
                NodeContent::Scalar(_) => return None,
            };
        }
        Some(found)
    }

    /// The value at a path such as `a.b[0]`, in which keys may have dots of their own.
    pub(crate) fn at_path(&self, path: &str) -> Option<LookupResult<'_>> {
        let found = LookupResult {
            entry: None,
            node: self,
        };
        below(found, path)
    }
}

fn below<'a>(found: LookupResult<'a>, path: &str) -> Option<LookupResult<'a>> {
    if path.is_empty() {
        return Some(found);
    }
    match &found.node.content {
        NodeContent::Mapping(entries) => {
            let path = path.strip_prefix('.').unwrap_or(path);
            entries.iter().find_map(|entry| {
                let rest = path.strip_prefix(entry.key.as_str())?;
                let ends = rest.is_empty() || rest.starts_with(['.', '[']);
                let found = LookupResult {
                    entry: Some(entry),
                    node: &entry.node,
                };
                ends.then(|| below(found, rest)).flatten()
            })
        }
        NodeContent::List(nodes) => {
            let (number, rest) = path.strip_prefix('[')?.split_once(']')?;
            let node = nodes.get(number.parse::<usize>().ok()?)?;
            below(LookupResult { entry: None, node }, rest)
        }
        NodeContent::Scalar(_) => None,
    }
}

/// A line index that converts byte ranges into line and column positions.
pub(crate) struct LineIndex<'a> {
    text: &'a str,
    starts: Vec<usize>,
}

impl<'a> LineIndex<'a> {
    pub(crate) fn new(text: &'a str) -> Self {
        let ends = text.match_indices('\n').map(|(index, _)| index + 1);
        Self {
            text,
            starts: std::iter::once(0).chain(ends).collect(),
        }
    }

    /// Returns the source position of a byte range.
    pub(crate) fn place(&self, start: usize, end: usize) -> SourceSpan {
        let end = end.max(start).min(self.text.len());
        let start = start.min(end);
        let (line, column) = self.position(start);
        let (end_line, end_column) = self.position(end);
        SourceSpan {
            start,
            end,
            line,
            column,
            end_line,
            end_column,
        }
    }

    /// Returns the position from `start` to the end of its line, without trailing spaces and
    /// comments.
    pub(crate) fn rest_of_line(&self, start: usize) -> SourceSpan {
        let rest = self.text.get(start..).unwrap_or_default();
        let line = rest.lines().next().unwrap_or_default();
        let line = line.split(" #").next().unwrap_or_default();
        self.place(start, start + line.trim_end().len())
    }

    /// Returns the position of the character at byte `start`. It is empty at the end of a line or
    /// of the text.
    pub(crate) fn character(&self, start: usize) -> SourceSpan {
        let rest = self.text.get(start..).unwrap_or_default();
        let length = match rest.chars().next() {
            Some('\r' | '\n') | None => 0,
            Some(character) => character.len_utf8(),
        };
        self.place(start, start + length)
    }

    fn position(&self, byte: usize) -> (usize, usize) {
        let line = self.starts.partition_point(|start| *start <= byte);
        let start = self.starts[line - 1];
        let before = self.text.get(start..byte).unwrap_or_default();
        (line, before.chars().count() + 1)
    }
}
