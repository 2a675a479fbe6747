//! The node tree of one YAML document, with the byte range of each node in the source text.

use std::borrow::Cow;
use std::collections::BTreeMap;

use base64::engine::{Engine, GeneralPurpose, general_purpose::PAD};
use granit_parser::{Event, Parser, ScalarStyle, ScanError, Span, StrInput, StructureStyle};
use serde_json::{Map, Value};

use crate::scalar;

/// Base64 as Go decodes it, ignoring unused trailing bits.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    PAD.with_decode_allow_trailing_bits(true),
);
/// The prefix of the standard YAML tags, which `!!` abbreviates.
const STANDARD_TAGS: &str = "tag:yaml.org,2002:";
/// The YAML merge key, which merges other mappings into the mapping that contains it.
pub const MERGE: &str = "<<";
/// The maximum nesting depth of a document. The parser's own limit is not enough, because expanding
/// aliases can nest deeper than the source text does.
pub const MOST_LEVELS: usize = 512;

/// The index of a node in its document.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct NodeId(usize);

/// The kind of a YAML node, with its data.
#[derive(Clone, Debug)]
pub enum NodeContent<'t> {
    /// A string, number, Boolean or null.
    Scalar {
        /// The text, after unescaping and line folding.
        text: Cow<'t, str>,
        /// Plain, quoted or block style.
        style: ScalarStyle,
    },
    /// A list.
    Sequence {
        /// Whether it is in flow style: `[a, b]`.
        flow: bool,
    },
    /// A mapping. Its children alternate between keys and values.
    Mapping {
        /// Whether it is in flow style: `{a: b}`.
        flow: bool,
    },
    /// An alias of the node with this anchor ID.
    Alias(usize),
}

/// An explicit YAML tag, such as `!!str`.
#[derive(Clone, Debug)]
pub struct Tag<'t> {
    /// The tag's source text.
    pub written: &'t str,
    /// The tag's byte offset in the source text.
    pub start: usize,
    /// The tag's effect on a scalar.
    pub kind: TagKind,
}

/// How Helm interprets a scalar with this tag.
#[derive(Clone, Debug, PartialEq)]
pub enum TagKind {
    /// `!!str`: the scalar is a string, whatever its text.
    Text,
    /// `!!null`: the scalar is null.
    Null,
    /// `!!merge`, which Helm 4 adds to every merge key, or the non-specific tag `!`.
    Merge,
    /// `!!binary`, with the decoded string.
    Binary(String),
    /// A number, a boolean or a time.
    Typed,
    /// Any other tag.
    Other,
}

impl TagKind {
    fn of(tag: &granit_parser::Tag, text: &str) -> Self {
        match tag.suffix_in_namespace(STANDARD_TAGS).as_deref() {
            Some("str") => Self::Text,
            Some("null") => Self::Null,
            Some("merge") => Self::Merge,
            Some("bool" | "float" | "int" | "timestamp") => Self::Typed,
            Some("binary") => BASE64
                .decode(text.replace(['\n', '\r'], ""))
                .map_or(Self::Other, |bytes| {
                    Self::Binary(String::from_utf8_lossy(&bytes).into_owned())
                }),
            _ if matches!(tag.parts(), ("", "!") | ("!", "")) => Self::Merge,
            _ => Self::Other,
        }
    }
}

/// A YAML node and its position in the source text.
#[derive(Clone, Debug)]
pub struct Node<'t> {
    /// What it is.
    pub content: NodeContent<'t>,
    /// The byte offset of the content, after any tag and anchor.
    pub start: usize,
    /// The byte offset after the content. A block collection ends with its last child.
    pub end: usize,
    /// Its explicit tag.
    pub tag: Option<Box<Tag<'t>>>,
    /// The ID of the node's anchor, or 0 if it has none.
    pub anchor: usize,
    first: Option<NodeId>,
    next: Option<NodeId>,
}

impl Node<'_> {
    /// The kind of the node's tag, if it has one.
    #[must_use]
    pub fn tag_kind(&self) -> Option<&TagKind> {
        self.tag.as_ref().map(|tag| &tag.kind)
    }

    /// Whether Helm treats this node as a merge key. An alias of `<<` is an ordinary key.
    #[must_use]
    pub fn is_merge_key(&self) -> bool {
        matches!(&self.content, NodeContent::Scalar { text, .. } if text == MERGE)
            && (self.is_open() || self.tag_kind() == Some(&TagKind::Merge))
    }

    /// Whether this is a plain, untagged scalar, which may resolve to a number, Boolean or null.
    #[must_use]
    pub fn is_open(&self) -> bool {
        matches!(
            self.content,
            NodeContent::Scalar {
                style: ScalarStyle::Plain,
                ..
            }
        ) && self.tag.is_none()
    }
}

/// The nodes of one document.
#[derive(Debug, Default)]
pub struct Document<'t> {
    nodes: Vec<Node<'t>>,
    anchors: BTreeMap<usize, NodeId>,
    /// Whether the document has aliases or merge keys. If so, it must be expanded before it is
    /// edited, because one piece of text can supply several fields.
    pub refers: bool,
    /// The line on which the document begins, starting at 1.
    pub line: usize,
    /// The byte offset at which it starts.
    pub start: usize,
}

impl<'t> Document<'t> {
    /// Adds a node that has no tag, anchor or parent yet.
    fn push(&mut self, content: NodeContent<'t>, start: usize, end: usize) -> NodeId {
        let id = NodeId(self.nodes.len());
        self.nodes.push(Node {
            content,
            start,
            end,
            tag: None,
            anchor: 0,
            first: None,
            next: None,
        });
        id
    }

    /// Appends `child` to `parent`, after `last`, the parent's current last child.
    fn link(&mut self, parent: NodeId, last: Option<NodeId>, child: NodeId) {
        match last {
            None => {
                if let Some(parent) = self.nodes.get_mut(parent.0) {
                    parent.first = Some(child);
                }
            }
            Some(last) => {
                if let Some(last) = self.nodes.get_mut(last.0) {
                    last.next = Some(child);
                }
            }
        }
    }

    /// Sets a collection's end offset to that of its last child. Returns `None` if the collection
    /// is empty.
    fn end_with(&mut self, id: NodeId, last: Option<NodeId>) -> Option<()> {
        let end = self.node(last?)?.end;
        self.nodes.get_mut(id.0)?.end = end;
        Some(())
    }

    /// The root node, or `None` if the document is empty.
    #[must_use]
    pub fn root(&self) -> Option<NodeId> {
        (!self.nodes.is_empty()).then_some(NodeId(0))
    }

    /// The node with this ID.
    #[must_use]
    pub fn node(&self, id: NodeId) -> Option<&Node<'t>> {
        self.nodes.get(id.0)
    }

    /// Looks up an anchor ID. A redefined anchor name gets a new ID, so each alias is unambiguous.
    #[must_use]
    pub fn anchored(&self, anchor: usize) -> Option<NodeId> {
        self.anchors.get(&anchor).copied()
    }

    /// The children of a node, in source order.
    #[must_use]
    pub fn children(&self, id: NodeId) -> ChildNodes<'_, 't> {
        ChildNodes {
            document: self,
            next: self.node(id).and_then(|node| node.first),
        }
    }

    /// The keys and values of a mapping. Empty for other nodes.
    #[must_use]
    pub fn entries(&self, id: NodeId) -> MappingEntries<'_, 't> {
        let mapping = matches!(
            self.node(id).map(|node| &node.content),
            Some(NodeContent::Mapping { .. })
        );
        let mut children = self.children(id);
        if !mapping {
            children.next = None;
        }
        MappingEntries(children)
    }

    /// The items of a sequence. Empty for other nodes.
    #[must_use]
    pub fn items(&self, id: NodeId) -> ChildNodes<'_, 't> {
        let mut children = self.children(id);
        if !self.is_sequence(id) {
            children.next = None;
        }
        children
    }

    /// Whether a node is a sequence.
    #[must_use]
    pub(crate) fn is_sequence(&self, id: NodeId) -> bool {
        matches!(
            self.node(id).map(|node| &node.content),
            Some(NodeContent::Sequence { .. })
        )
    }

    /// Looks up a key in a mapping. As in Helm, the last of duplicate keys wins.
    #[must_use]
    pub fn get(&self, id: NodeId, key: &str) -> Option<NodeId> {
        self.entries(id)
            .filter(|&(name, _)| self.text(name) == Some(key))
            .last()
            .map(|(_, value)| value)
    }

    /// The value at a path of keys.
    #[must_use]
    pub fn find(&self, id: NodeId, path: &[&str]) -> Option<NodeId> {
        path.iter().try_fold(id, |id, key| self.get(id, key))
    }

    /// The text of a scalar, regardless of its type.
    #[must_use]
    pub fn text(&self, id: NodeId) -> Option<&str> {
        let node = self.node(id)?;
        match (&node.content, node.tag_kind()) {
            (_, Some(TagKind::Binary(decoded))) => Some(decoded),
            (NodeContent::Scalar { text, .. }, _) => Some(text),
            _ => None,
        }
    }

    /// The text at a path of keys.
    #[must_use]
    pub fn text_at(&self, id: NodeId, path: &[&str]) -> Option<&str> {
        self.text(self.find(id, path)?)
    }

    /// Whether a node is a YAML null.
    #[must_use]
    pub fn is_null(&self, id: NodeId) -> bool {
        self.node(id).is_some_and(|node| {
            (node.is_open() || node.tag_kind() == Some(&TagKind::Null))
                && self.text(id).is_some_and(|text| resolved(text).is_null())
        })
    }

    /// Converts a node to JSON. Aliases and merge keys are not resolved, so a document that has
    /// them must be expanded first.
    #[must_use]
    pub fn value(&self, id: NodeId) -> Value {
        let Some(node) = self.node(id) else {
            return Value::Null;
        };
        match &node.content {
            NodeContent::Scalar { text, .. } if node.is_open() => resolved(text),
            NodeContent::Scalar { text, .. } => match node.tag_kind() {
                None | Some(TagKind::Text) => Value::String(text.clone().into_owned()),
                Some(TagKind::Binary(decoded)) => Value::String(decoded.clone()),
                Some(_) => resolved(text),
            },
            NodeContent::Sequence { .. } => self.items(id).map(|item| self.value(item)).collect(),
            NodeContent::Mapping { .. } => {
                let named = |(key, value)| Some((self.text(key)?.to_owned(), self.value(value)));
                Value::Object(self.entries(id).filter_map(named).collect::<Map<_, _>>())
            }
            NodeContent::Alias(_) => Value::Null,
        }
    }
}

/// An iterator over the children of a node.
pub struct ChildNodes<'d, 't> {
    document: &'d Document<'t>,
    next: Option<NodeId>,
}

impl Iterator for ChildNodes<'_, '_> {
    type Item = NodeId;

    fn next(&mut self) -> Option<NodeId> {
        let id = self.next?;
        self.next = self.document.node(id).and_then(|node| node.next);
        Some(id)
    }
}

/// An iterator over the key-value pairs of a mapping.
pub struct MappingEntries<'d, 't>(ChildNodes<'d, 't>);

impl Iterator for MappingEntries<'_, '_> {
    type Item = (NodeId, NodeId);

    fn next(&mut self) -> Option<(NodeId, NodeId)> {
        Some((self.0.next()?, self.0.next()?))
    }
}

/// Reads documents one at a time with the full YAML parser.
pub struct DocumentReader<'t> {
    text: &'t str,
    parser: Parser<'t, StrInput<'t>>,
    /// The stack of unfinished collections, each with its last child so far.
    open: Vec<(NodeId, Option<NodeId>)>,
}

impl<'t> DocumentReader<'t> {
    /// Starts at the beginning of a text.
    #[must_use]
    pub fn new(text: &'t str) -> Self {
        let options = granit_parser::options! {
            emit_comments: false,
            emit_anchor_events: true,
            disallow_directives: false,
            block_scalar_eof_without_line_feed: true,
        };
        Self {
            text,
            parser: Parser::new_from_str_with_options(text, options),
            open: Vec::new(),
        }
    }

    /// Parses the next document. Returns `None` at the end of the text.
    ///
    /// # Errors
    /// When the text is not YAML that Helm reads in the same way.
    pub fn next_document(&mut self) -> Result<Option<Document<'t>>, ScanError> {
        let mut document = Document::default();
        self.open.clear();
        while let Some(event) = self.parser.next_event() {
            let (event, span) = event?;
            match event {
                Event::DocumentStart(..) => {
                    (document.line, document.start) = (
                        span.start.line(),
                        span.start.byte_offset().unwrap_or_default(),
                    );
                }
                Event::DocumentEnd => return Ok(Some(document)),
                Event::StreamEnd => return Ok(None),
                Event::SequenceEnd | Event::MappingEnd => self.close(&mut document, &span),
                // Reject anchor names with `:` or `?`, and plain scalars that start with `?` in a
                // flow collection. Helm tokenizes both differently, so it would see fields that the
                // policy does not.
                Event::Anchor { .. }
                    if span
                        .slice(self.text)
                        .is_some_and(|name| name.contains([':', '?'])) =>
                {
                    return Err(ScanError::new(
                        span.start,
                        "invalid anchor name; use only letters, digits, `-` and `_`",
                    ));
                }
                Event::Scalar(text, ScalarStyle::Plain, ..)
                    if text.starts_with('?') && self.is_in_flow(&document) =>
                {
                    return Err(ScanError::new(
                        span.start,
                        "ambiguous `?` inside brackets or braces; quote the string",
                    ));
                }
                Event::Scalar(text, style, anchor, tag) => {
                    let tag = tag.map(|tag| TagKind::of(&tag, &text));
                    let content = NodeContent::Scalar { text, style };
                    self.add(&mut document, content, &span, anchor, tag);
                }
                Event::Alias(anchor) => {
                    document.refers = true;
                    self.add(&mut document, NodeContent::Alias(anchor), &span, 0, None);
                }
                Event::SequenceStart(style, anchor, tag) => {
                    let flow = matches!(style, StructureStyle::Flow);
                    let tag = tag.map(|_| TagKind::Other);
                    let id = self.add(
                        &mut document,
                        NodeContent::Sequence { flow },
                        &span,
                        anchor,
                        tag,
                    );
                    self.open.push((id, None));
                }
                Event::MappingStart(style, anchor, tag) => {
                    let flow = matches!(style, StructureStyle::Flow);
                    let tag = tag.map(|_| TagKind::Other);
                    let id = self.add(
                        &mut document,
                        NodeContent::Mapping { flow },
                        &span,
                        anchor,
                        tag,
                    );
                    self.open.push((id, None));
                }
                _ => {}
            }
        }
        Ok(None)
    }

    fn is_in_flow(&self, document: &Document<'_>) -> bool {
        let parent = self.open.last().and_then(|(id, _)| document.node(*id));
        parent.is_some_and(|node| {
            matches!(
                node.content,
                NodeContent::Sequence { flow: true } | NodeContent::Mapping { flow: true }
            )
        })
    }

    fn add(
        &mut self,
        document: &mut Document<'t>,
        content: NodeContent<'t>,
        span: &Span,
        anchor: usize,
        tag_kind: Option<TagKind>,
    ) -> NodeId {
        let (mut start, mut end) = (
            span.start.byte_offset().unwrap_or_default(),
            span.end.byte_offset().unwrap_or_default(),
        );
        if let NodeContent::Scalar {
            text,
            style: ScalarStyle::Plain,
        } = &content
            && (text.is_empty() || (text == "~" && self.text.get(start..end) != Some("~")))
        {
            end = self.end_of_nothing(end);
            start = end;
        }
        let tag = tag_kind.and_then(|kind| {
            let span = span.tag_span()?;
            let written = span.slice(self.text)?;
            let start = span.start.byte_offset()?;
            Some(Box::new(Tag {
                written,
                start,
                kind,
            }))
        });
        let id = document.push(content, start, end);
        if anchor != 0 {
            document.anchors.insert(anchor, id);
        }
        if let Some(node) = document.nodes.get_mut(id.0) {
            node.tag = tag;
            node.anchor = anchor;
            // `is_merge_key` also matches `<<` as a value. That is harmless: the document is then
            // expanded although it has no merge key.
            document.refers |= node.is_merge_key();
        }
        if let Some((parent, last)) = self.open.last_mut() {
            document.link(*parent, *last, id);
            *last = Some(id);
        }
        id
    }

    /// The offset of an omitted value, as in `key:`, which is just after the colon or dash. `end`
    /// is the offset that the parser reports for it: the end of the previous token.
    fn end_of_nothing(&self, end: usize) -> usize {
        let rest = self.text.get(end..).unwrap_or_default();
        let bare = rest.trim_start_matches([' ', '\t', '\n', '\r']);
        if bare.starts_with([':', '-']) && !bare.starts_with("---") {
            end + rest.len() - bare.len() + 1
        } else {
            end
        }
    }

    /// Moves the start of a block sequence to its first dash. The parser reports the dash only if
    /// the sequence is indented further than its key, and the first item otherwise.
    fn find_dash(&self, document: &mut Document<'t>, id: NodeId) {
        let first = document
            .node(id)
            .and_then(|node| document.node(node.first?));
        let Some(first) = first.map(|first| first.start) else {
            return;
        };
        let Some(node) = document.nodes.get_mut(id.0) else {
            return;
        };
        if !matches!(node.content, NodeContent::Sequence { .. }) {
            return;
        }
        let (before, rest) = self.text.split_at_checked(node.start).unwrap_or_default();
        if !rest.starts_with('-') || first <= node.start {
            let before = before.trim_end_matches([' ', '\t', '\n', '\r']);
            // After a comment, the dash cannot be located. Point to the end of the text, which the
            // editor rejects as a layout that it cannot edit in place.
            node.start = before.strip_suffix('-').map_or(self.text.len(), str::len);
        }
    }

    /// Ends the innermost unfinished collection.
    fn close(&mut self, document: &mut Document<'t>, span: &Span) {
        let Some((id, last)) = self.open.pop() else {
            return;
        };
        let flow = document.node(id).is_some_and(|node| {
            matches!(
                node.content,
                NodeContent::Sequence { flow: true } | NodeContent::Mapping { flow: true }
            )
        });
        if !flow && document.end_with(id, last).is_some() {
            self.find_dash(document, id);
            return;
        }
        if let Some(node) = document.nodes.get_mut(id.0) {
            node.end = span.end.byte_offset().unwrap_or(node.end);
        }
    }
}

fn resolved(text: &str) -> Value {
    scalar::resolve(text).unwrap_or_else(|| text.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn only(text: &str) -> Document<'_> {
        let mut reader = DocumentReader::new(text);
        let document = reader.next_document().unwrap().unwrap();
        assert!(reader.next_document().unwrap().is_none());
        document
    }

    #[test]
    fn every_node_knows_its_place() {
        let text = "a: &x 1 # one\nb:\n- !!str 2\n- {c: [d], é: 'it''s'}\ne: |\n  f\n";
        let document = only(text);
        let root = document.root().unwrap();
        assert_eq!(
            document.value(root),
            json!({"a": 1, "b": ["2", {"c": ["d"], "é": "it's"}], "e": "f\n"})
        );
        let place = |path: &[&str]| {
            let node = document.node(document.find(root, path).unwrap()).unwrap();
            &text[node.start..node.end]
        };
        assert_eq!(place(&["a"]), "1");
        assert_eq!(place(&["b"]), "- !!str 2\n- {c: [d], é: 'it''s'}");
        let items: Vec<_> = document.items(document.get(root, "b").unwrap()).collect();
        let tag = document.node(items[0]).unwrap().tag.as_ref().unwrap();
        assert_eq!((tag.written, tag.start), ("!!str", 19));
        let node = document
            .node(document.find(items[1], &["é"]).unwrap())
            .unwrap();
        assert_eq!(&text[node.start..node.end], "'it''s'");
        let node = document.node(items[1]).unwrap();
        assert_eq!(&text[node.start..node.end], "{c: [d], é: 'it''s'}");
        assert!(!document.refers);
    }

    #[test]
    fn of_a_key_that_is_there_twice_the_last_one_counts() {
        let document = only("a: 1\na: 2\n");
        let root = document.root().unwrap();
        assert_eq!(document.text_at(root, &["a"]), Some("2"));
    }

    #[test]
    fn references_are_noticed() {
        assert!(only("a: &a 1\nb: *a\n").refers);
        assert!(only("a: {<<: {b: 1}}\n").refers);
    }
}
