//! Parses YAML into a document as Helm would, and reports what Helm accepts silently: duplicate
//! keys and extra documents.

use std::collections::BTreeMap;

use midships_model::rules::{Finding, RelatedLocation, SourceSpan, Suggestion};
use midships_yaml::document::{self, Document, DocumentReader, NodeId, TagKind};
use midships_yaml::{ScalarStyle, ScanError, scalar};
use serde_json::Value;

use super::document::{LineIndex, MappingEntry, Node, NodeContent, Scalar};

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

/// Parses YAML text.
pub(crate) fn compose(text: &str) -> ParsedYaml {
    let lines = LineIndex::new(text);
    let mut parsed = ParsedYaml {
        root: null_node(lines.place(0, 0)),
        others: Vec::new(),
        findings: Vec::new(),
        is_broken: false,
    };
    let mut reader = DocumentReader::new(text);
    let documents = std::iter::from_fn(|| reader.next_document().transpose());
    let documents: Vec<_> = match documents.collect() {
        Ok(documents) => documents,
        Err(error) => {
            parsed.refuse(syntax_finding(text, &lines, &error));
            return parsed;
        }
    };
    let mut count = 0;
    for (index, document) in documents.iter().enumerate() {
        let mut builder = DocumentBuilder {
            text,
            lines: &lines,
            document,
            anchors: BTreeMap::new(),
            parsed: &mut parsed,
            count: &mut count,
        };
        let Some(node) = document.root().and_then(|root| builder.node(root, "")) else {
            continue;
        };
        if index == 0 {
            parsed.root = node;
        } else if !node.value().is_null() {
            parsed.others.push(node);
            parsed.findings.push(Finding {
                rule: "yaml-documents".to_owned(),
                found: "a second YAML document".to_owned(),
                allowed: "one document".to_owned(),
                hint: "Helm 3 reads only the first document and Helm 4 merges them all; use one document per file".to_owned(),
                place: Some(lines.rest_of_line(document.start)),
                ..Finding::default()
            });
        }
    }
    parsed
}

impl ParsedYaml {
    /// Adds an error after which the values are unknown.
    fn refuse(&mut self, finding: Finding) {
        self.is_broken = true;
        self.findings.push(finding);
    }
}

/// Resolves the aliases, merge keys and scalars of one document.
struct DocumentBuilder<'a> {
    text: &'a str,
    lines: &'a LineIndex<'a>,
    document: &'a Document<'a>,
    anchors: BTreeMap<usize, (Node, usize)>,
    parsed: &'a mut ParsedYaml,
    count: &'a mut usize,
}

impl DocumentBuilder<'_> {
    fn node(&mut self, id: NodeId, path: &str) -> Option<Node> {
        use document::NodeContent as Written;
        *self.count += 1;
        let written = self.document.node(id)?;
        let place = match written.content {
            Written::Scalar {
                style: ScalarStyle::Literal | ScalarStyle::Folded,
                ..
            }
            | Written::Sequence { flow: false }
            | Written::Mapping { flow: false } => self.lines.rest_of_line(written.start),
            _ => self.lines.place(written.start, written.end),
        };
        let content = match written.content {
            Written::Scalar { .. } => {
                NodeContent::Scalar(self.scalar(self.document.text(id)?, written, path, place))
            }
            Written::Sequence { .. } => {
                let items = self.document.items(id).enumerate();
                NodeContent::List(
                    items
                        .filter_map(|(index, item)| self.node(item, &format!("{path}[{index}]")))
                        .collect(),
                )
            }
            Written::Mapping { .. } => NodeContent::Mapping(self.entries(id, path)?),
            Written::Alias(anchor) => return Some(self.alias(anchor, place, path)),
        };
        let node = Node { place, content };
        if written.anchor != 0 {
            self.anchors
                .insert(written.anchor, (node.clone(), node.count()));
        }
        Some(node)
    }

    fn alias(&mut self, anchor: usize, place: SourceSpan, path: &str) -> Node {
        let (found, hint) = match self.anchors.get(&anchor) {
            Some((node, count)) if *self.count + count <= MOST_VALUES => {
                *self.count += count;
                return node.clone();
            }
            Some(_) => (
                "aliases that expand to more than 100,000 values",
                "use fewer nested aliases",
            ),
            None => ("a recursive alias", "remove the alias"),
        };
        self.parsed.refuse(Finding {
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

    fn scalar(
        &mut self,
        text: &str,
        written: &document::Node<'_>,
        path: &str,
        place: SourceSpan,
    ) -> Scalar {
        let is_plain = written.is_open();
        let is_resolved =
            is_plain || matches!(written.tag_kind(), Some(TagKind::Typed | TagKind::Null));
        let value = if is_resolved {
            scalar::resolve(text)
        } else {
            Some(Value::String(text.to_owned()))
        };
        if value.is_none() {
            self.parsed.refuse(Finding {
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

    /// The entries of a mapping, including the merged ones.
    fn entries(&mut self, id: NodeId, path: &str) -> Option<Vec<MappingEntry>> {
        let mut entries = MappingEntries::default();
        // Merged keys may be overridden; only keys written in this mapping can be duplicates.
        let mut explicit: BTreeMap<String, (String, SourceSpan)> = BTreeMap::new();
        for (key, value) in self.document.entries(id) {
            let is_merge = self.document.node(key)?.is_merge_key();
            let key = self.node(key, path)?;
            if is_merge {
                let node = self.node(value, path)?;
                self.merge(&mut entries, node, path, key.place);
                continue;
            }
            let name = key_of(&key);
            let below = match &name {
                Some(name) if path.is_empty() => name.clone(),
                Some(name) => format!("{path}.{name}"),
                None => path.to_owned(),
            };
            let node = self.node(value, &below)?;
            let Some(name) = name else {
                self.no_key(path, key.place);
                continue;
            };
            if name.starts_with(NO_BREAK_SPACE)
                && key.scalar().is_some_and(|scalar| scalar.is_plain)
            {
                self.parsed.refuse(no_break_space(key.place));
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
                self.parsed
                    .findings
                    .push(duplicate_key(&below, &written, place, &entry));
            }
            entries.set(entry);
        }
        Some(entries.list)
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
                self.parsed.refuse(Finding {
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
        let found = self.text.get(place.start..place.end).unwrap_or_default();
        let found = match found {
            "" => "an empty key".to_owned(),
            other => format!("the key `{other}`"),
        };
        self.parsed.refuse(Finding {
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
