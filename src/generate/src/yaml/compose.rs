//! Parses YAML into a document as Helm would, and reports what Helm accepts silently: duplicate
//! keys and extra documents.

use std::collections::BTreeMap;

use midships_model::rules::{Finding, RelatedLocation, SourceSpan, Suggestion};
use serde_json::Value;
use serde_yaml::granit_parser::{
    Event, Parser, ScalarStyle, ScanError, Span, StructureStyle, options,
};

use super::document::{LineIndex, MappingEntry, Node, NodeContent, Scalar};
use super::resolve;

/// The maximum number of values in a document, including those that aliases repeat.
const MOST_VALUES: usize = 100_000;

/// A parsed YAML file, with its YAML errors.
pub(crate) struct ParsedYaml {
    /// The first document, or a null node if the text is empty or cannot be parsed.
    pub root: Node,
    /// The later documents that are not empty.
    pub others: Vec<Node>,
    /// The YAML errors, such as invalid syntax and duplicate keys.
    pub findings: Vec<Finding>,
    /// Whether the text could not be read to its end.
    pub is_broken: bool,
}

/// Parses YAML text. The caller must remove any byte order mark.
pub(crate) fn compose(text: &str) -> ParsedYaml {
    let lines = LineIndex::new(text);
    let mut events = Vec::new();
    // Comment events are turned off, because a run of comments can be arbitrarily long.
    let parser = Parser::new_from_str_with_options(text, options! { emit_comments: false });
    for next in parser {
        match next {
            Ok(event) => events.push(event),
            Err(error) => {
                return ParsedYaml {
                    root: null_node(lines.place(0, 0)),
                    others: Vec::new(),
                    findings: vec![syntax_finding(text, &lines, &error)],
                    is_broken: true,
                };
            }
        }
    }
    let mut composer = DocumentBuilder {
        text,
        lines: &lines,
        events: events.into_iter(),
        anchors: BTreeMap::new(),
        findings: Vec::new(),
        count: 0,
        is_broken: false,
    };
    let mut others = Vec::new();
    let root = composer.documents(&mut others);
    let root = root.unwrap_or_else(|| null_node(lines.place(0, 0)));
    ParsedYaml {
        root,
        others,
        findings: composer.findings,
        is_broken: composer.is_broken,
    }
}

struct DocumentBuilder<'a> {
    text: &'a str,
    lines: &'a LineIndex<'a>,
    events: std::vec::IntoIter<(Event<'a>, Span)>,
    anchors: BTreeMap<usize, (Node, usize)>,
    findings: Vec<Finding>,
    count: usize,
    is_broken: bool,
}

impl DocumentBuilder<'_> {
    fn documents(&mut self, others: &mut Vec<Node>) -> Option<Node> {
        let mut first = None;
        let mut number = 0;
        while let Some((event, span)) = self.events.next() {
            if !matches!(event, Event::DocumentStart(..)) {
                continue;
            }
            number += 1;
            self.anchors.clear();
            let Some(node) = self.next_node("") else {
                continue;
            };
            if number == 1 {
                first = Some(node);
            } else if !node.value().is_null() {
                others.push(node);
                let place = self.lines.rest_of_line(bytes(&span).0);
                self.findings.push(Finding {
                    rule: "yaml-documents".to_owned(),
                    found: "a second YAML document".to_owned(),
                    allowed: "one document".to_owned(),
                    hint: "Helm 3 reads only the first document and Helm 4 merges them all; use one document per file"
                        .to_owned(),
                    place: Some(place),
                    ..Finding::default()
                });
            }
        }
        first
    }

    fn next_node(&mut self, path: &str) -> Option<Node> {
        let (event, span) = self.events.next()?;
        self.node(event, &span, path)
    }

    /// Parses the node that starts with `event`. Returns `None` at the end of the enclosing
    /// collection or document.
    fn node(&mut self, event: Event<'_>, span: &Span, path: &str) -> Option<Node> {
        self.count += 1;
        let (start, end) = bytes(span);
        let (node, anchor) = match event {
            Event::Scalar(text, style, anchor, tag) => {
                let tag = tag.map(|tag| tag.core_suffix().unwrap_or_default().to_owned());
                let place = self.scalar_place(start, end, style);
                let scalar = self.scalar(&text, style, tag.as_deref(), path, place);
                let content = NodeContent::Scalar(scalar);
                (Node { place, content }, anchor)
            }
            Event::SequenceStart(style, anchor, _) => {
                let mut nodes = Vec::new();
                let end = loop {
                    let (event, span) = self.events.next()?;
                    if matches!(event, Event::SequenceEnd) {
                        break bytes(&span).1;
                    }
                    let path = format!("{path}[{}]", nodes.len());
                    nodes.push(self.node(event, &span, &path)?);
                };
                let place = self.collection_place(style, start, end);
                let content = NodeContent::List(nodes);
                (Node { place, content }, anchor)
            }
            Event::MappingStart(style, anchor, _) => {
                let (entries, end) = self.entries(path)?;
                let place = self.collection_place(style, start, end);
                let content = NodeContent::Mapping(entries);
                (Node { place, content }, anchor)
            }
            Event::Alias(anchor) => (self.alias(anchor, start, end, path), 0),
            _ => return None,
        };
        if anchor != 0 {
            let count = node.count();
            self.anchors.insert(anchor, (node.clone(), count));
        }
        Some(node)
    }

    fn alias(&mut self, anchor: usize, start: usize, end: usize, path: &str) -> Node {
        let place = self.lines.place(start, end);
        let (found, hint) = match self.anchors.get(&anchor) {
            Some((node, count)) if self.count + count <= MOST_VALUES => {
                self.count += count;
                return node.clone();
            }
            Some(_) => (
                "aliases that expand to more than 100,000 values",
                "use fewer nested aliases",
            ),
            None => ("a recursive alias", "remove the alias"),
        };
        self.is_broken = true;
        self.findings.push(Finding {
            path: path.to_owned(),
            rule: "yaml-syntax".to_owned(),
            found: found.to_owned(),
            allowed: "aliases of previously defined values".to_owned(),
            hint: hint.to_owned(),
            place: Some(place),
            ..Finding::default()
        });
        null_node(place)
    }

    fn scalar_place(&self, start: usize, end: usize, style: ScalarStyle) -> SourceSpan {
        match style {
            ScalarStyle::Literal | ScalarStyle::Folded => self.lines.rest_of_line(start),
            _ => self.lines.place(start, end),
        }
    }

    fn collection_place(&self, style: StructureStyle, start: usize, end: usize) -> SourceSpan {
        match style {
            StructureStyle::Flow => self.lines.place(start, end),
            StructureStyle::Block => self.lines.rest_of_line(start),
        }
    }

    fn scalar(
        &mut self,
        text: &str,
        style: ScalarStyle,
        tag: Option<&str>,
        path: &str,
        place: SourceSpan,
    ) -> Scalar {
        let is_plain = style == ScalarStyle::Plain && tag.is_none();
        let is_resolved =
            is_plain || matches!(tag, Some("bool" | "float" | "int" | "null" | "timestamp"));
        let value = if is_resolved {
            resolve::plain(text)
        } else {
            Some(Value::String(text.to_owned()))
        };
        if value.is_none() {
            self.is_broken = true;
            self.findings.push(Finding {
                path: path.to_owned(),
                rule: "yaml-number".to_owned(),
                found: format!("{text}, which JSON cannot represent"),
                allowed: "finite numbers".to_owned(),
                hint: "use a finite number, or quote the value if it is a string".to_owned(),
                place: Some(place),
                ..Finding::default()
            });
        }
        Scalar {
            text: text.to_owned(),
            value: value.unwrap_or_else(|| Value::String(text.to_owned())),
            is_plain,
        }
    }

    /// Parses the entries of a mapping, and returns them with the mapping's end offset.
    fn entries(&mut self, path: &str) -> Option<(Vec<MappingEntry>, usize)> {
        let mut entries = MappingEntries::default();
        // Merged keys may be overridden; only keys written in this mapping can be duplicates.
        let mut explicit: BTreeMap<String, (String, SourceSpan)> = BTreeMap::new();
        loop {
            let (event, span) = self.events.next()?;
            if matches!(event, Event::MappingEnd) {
                return Some((entries.list, bytes(&span).1));
            }
            let is_merge = matches!(&event, Event::Scalar(text, style, _, tag) if text == "<<"
                && tag.as_ref().map_or(*style == ScalarStyle::Plain, |tag| tag.suffix_in_namespace("tag:yaml.org,2002:").as_deref() == Some("merge")));
            let key = self.node(event, &span, path)?;
            if is_merge {
                let node = self.next_node(path)?;
                self.merge(&mut entries, node, path, key.place);
                continue;
            }
            let name = key_of(&key);
            let below = match &name {
                Some(name) if path.is_empty() => name.clone(),
                Some(name) => format!("{path}.{name}"),
                None => path.to_owned(),
            };
            let node = self.next_node(&below)?;
            let Some(name) = name else {
                self.no_key(path, key.place);
                continue;
            };
            if name.starts_with(NO_BREAK_SPACE)
                && key.scalar().is_some_and(|scalar| scalar.is_plain)
            {
                self.is_broken = true;
                self.findings.push(no_break_space(key.place));
            }
            let written = key.scalar().map(|scalar| scalar.text.clone());
            let entry = MappingEntry {
                written: written.unwrap_or_default(),
                key: name,
                place: key.place,
                node,
            };
            if let Some((written, place)) =
                explicit.insert(entry.key.clone(), (entry.written.clone(), entry.place))
            {
                self.findings
                    .push(duplicate_key(&below, &written, place, &entry));
            }
            entries.set(entry);
        }
    }

    /// Expands a merge key (`<<`) in place, as Helm does: merged entries replace earlier entries
    /// with the same key.
    fn merge(&mut self, entries: &mut MappingEntries, node: Node, path: &str, place: SourceSpan) {
        let mappings = match node.content {
            NodeContent::List(nodes) => nodes,
            _ => vec![node],
        };
        // Merge in reverse order, because an earlier mapping in the list takes precedence.
        for mapping in mappings.into_iter().rev() {
            if let NodeContent::Mapping(merged) = mapping.content {
                for entry in merged {
                    entries.set(entry);
                }
            } else {
                self.is_broken = true;
                self.findings.push(Finding {
                    path: path.to_owned(),
                    rule: "yaml-syntax".to_owned(),
                    found: "a merge key `<<` without a mapping".to_owned(),
                    allowed: "a mapping or a list of mappings".to_owned(),
                    hint: "merge an alias of a mapping, or quote the key".to_owned(),
                    place: Some(place),
                    ..Finding::default()
                });
            }
        }
    }

    fn no_key(&mut self, path: &str, place: SourceSpan) {
        self.is_broken = true;
        let found = self.text.get(place.start..place.end).unwrap_or_default();
        let found = match found {
            "" => "an empty key".to_owned(),
            other => format!("the key `{other}`"),
        };
        self.findings.push(Finding {
            path: path.to_owned(),
            rule: "yaml-key".to_owned(),
            found,
            allowed: "string keys".to_owned(),
            hint: "quote the key; Helm does not evaluate `{{ }}` templates in values files"
                .to_owned(),
            place: Some(place),
            ..Finding::default()
        });
    }
}

/// The entries of a mapping in document order, indexed by key.
#[derive(Default)]
struct MappingEntries {
    list: Vec<MappingEntry>,
    index: BTreeMap<String, usize>,
}

impl MappingEntries {
    fn set(&mut self, entry: MappingEntry) {
        let index = *self
            .index
            .entry(entry.key.clone())
            .or_insert(self.list.len());
        match self.list.get_mut(index) {
            Some(other) => *other = entry,
            None => self.list.push(entry),
        }
    }
}

/// Returns a mapping key as Helm reads it: numbers and booleans become strings.
fn key_of(node: &Node) -> Option<String> {
    match &node.scalar()?.value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(truth) => Some(truth.to_string()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

fn null_node(place: SourceSpan) -> Node {
    Node {
        place,
        content: NodeContent::Scalar(Scalar {
            text: String::new(),
            value: Value::Null,
            is_plain: true,
        }),
    }
}

fn duplicate_key(
    path: &str,
    first: &str,
    first_place: SourceSpan,
    second: &MappingEntry,
) -> Finding {
    let found = if first == second.written {
        format!("duplicate key `{}`", second.written)
    } else {
        format!(
            "duplicate key `{}`: Helm reads it as `{}`, the same as `{}`",
            second.written, second.key, first
        )
    };
    Finding {
        path: path.to_owned(),
        rule: "yaml-duplicate-key".to_owned(),
        found,
        allowed: "unique keys".to_owned(),
        hint: "remove one of them; Helm silently uses the last".to_owned(),
        place: Some(second.place),
        related: vec![RelatedLocation {
            path: path.to_owned(),
            place: Some(first_place),
            label: "first defined here".to_owned(),
        }],
        ..Finding::default()
    }
}

fn bytes(span: &Span) -> (usize, usize) {
    let start = span.start.byte_offset().unwrap_or_default();
    (start, span.end.byte_offset().unwrap_or(start))
}

/// The no-break space. Text copied from web pages and chat programs is indented with it, but YAML
/// reads it as text instead of indentation.
const NO_BREAK_SPACE: char = '\u{a0}';

fn no_break_space(place: SourceSpan) -> Finding {
    Finding {
        rule: "yaml-syntax".to_owned(),
        found: "a non-breaking space (U+00A0)".to_owned(),
        allowed: "ordinary spaces".to_owned(),
        hint: "replace each one with an ordinary space; they often come from pasted text"
            .to_owned(),
        place: Some(place),
        ..Finding::default()
    }
}

/// Turns a YAML syntax error into a finding, with a specific hint for common causes.
fn syntax_finding(text: &str, lines: &LineIndex<'_>, error: &ScanError) -> Finding {
    let at = error.marker().byte_offset().unwrap_or(text.len());
    let place = lines.character(at);
    let tabs = tabs(text, lines);
    let is_near = |tab: &SourceSpan| tab.line == place.line || tab.line + 1 == place.line;
    if let Some((first, others)) = tabs.split_first()
        && tabs.iter().any(is_near)
    {
        return Finding {
            rule: "yaml-tab".to_owned(),
            found: "a tab in the indentation".to_owned(),
            allowed: "spaces".to_owned(),
            hint: "indent with spaces; YAML does not allow tabs".to_owned(),
            place: Some(*first),
            related: others
                .iter()
                .map(|place| RelatedLocation {
                    path: String::new(),
                    place: Some(*place),
                    label: "another tab".to_owned(),
                })
                .collect(),
            suggestion: Some(Suggestion {
                place: *first,
                text: "  ".repeat(first.end - first.start),
            }),
            ..Finding::default()
        };
    }
    let rest = text.get(at..).unwrap_or_default();
    if rest.starts_with("```") || text.trim_start().starts_with("```") {
        return Finding {
            rule: "yaml-syntax".to_owned(),
            found: "a Markdown code fence".to_owned(),
            allowed: "valid YAML".to_owned(),
            hint: "remove the lines with three backticks, and any text outside them".to_owned(),
            place: Some(place),
            ..Finding::default()
        };
    }
    let spaces = text
        .match_indices(NO_BREAK_SPACE)
        .map(|(at, _)| lines.character(at));
    if let Some(space) = spaces
        .take_while(|space| space.line <= place.line)
        .last()
        .filter(|space| space.line + 1 >= place.line)
    {
        return no_break_space(space);
    }
    let hint = if rest.starts_with(['@', '`', '%', '*', '&']) {
        "quote the value if it is a string"
    } else {
        "check the indentation, quotes and brackets on this line and the previous one"
    };
    Finding {
        rule: "yaml-syntax".to_owned(),
        found: format!("invalid YAML: {}", error.info()),
        allowed: "valid YAML".to_owned(),
        hint: hint.to_owned(),
        place: Some(place),
        ..Finding::default()
    }
}

/// Returns the positions of tabs in the indentation of lines that are not blank or comments.
fn tabs(text: &str, lines: &LineIndex<'_>) -> Vec<SourceSpan> {
    let mut start = 0;
    let mut places = Vec::new();
    for line in text.split_inclusive('\n') {
        let rest = line.trim_start_matches([' ', '\t']);
        let indentation = &line[..line.len() - rest.len()];
        if let Some(first) = indentation.find('\t')
            && !rest.trim().is_empty()
            && !rest.starts_with('#')
        {
            let tabs = indentation[first..]
                .bytes()
                .take_while(|byte| *byte == b'\t');
            places.push(lines.place(start + first, start + first + tabs.count()));
        }
        start += line.len();
    }
    places
}
