//! Determines whether the output of a template action is still read as plain text at its position
//! in a YAML manifest.
//!
//! The template is reduced to YAML with a marker in place of the action. A text is safe there if
//! substituting it for the marker changes only the scalar that holds the marker.

use regex::Regex;
use serde_json::Value;

use crate::template::actions::{TemplateAction, TemplatePiece};
use crate::yaml::{self, Node, NodeContent};

const MARKER: &str = "midshipsMarker";
/// The placeholder for the output of every template action other than the one being checked.
const OTHER: &str = "midshipsOther";
/// The keys of the Kubernetes maps that have only strings.
const TEXT_MAPS: [&str; 5] = [
    "annotations",
    "labels",
    "matchLabels",
    "metadata",
    "nodeSelector",
];

/// The position in a manifest's YAML at which one template action prints its output.
pub(super) struct YamlOutputPosition {
    /// The YAML around the action, with [`MARKER`] in its place.
    outline: String,
    /// `outline`, parsed as YAML.
    document: Value,
    /// The text of the scalar or key with the marker.
    scalar: String,
    is_plain: bool,
    /// The keys that lead to the scalar.
    keys: Vec<String>,
}

impl YamlOutputPosition {
    /// Locates the action `pieces[index]` in the manifest's YAML. Returns `None` if the action is
    /// in a comment, or if its line cannot be parsed as YAML before rendering.
    pub(super) fn of(pieces: &[TemplatePiece], index: usize) -> Option<Self> {
        let outline = outline(pieces, index)?;
        let documents = outline.split("\n---");
        let mut parts = documents
            .chain(outline.lines())
            .filter(|part| part.contains(MARKER));
        let (outline, root) = parts.find_map(|part| Some((part.to_owned(), parse(part)?)))?;
        let mut keys = Vec::new();
        let (scalar, is_plain) = find_marker(&root, &mut keys)?;
        Some(Self {
            outline,
            document: root.value(),
            scalar,
            is_plain,
            keys,
        })
    }

    /// Whether the action prints a whole unquoted value or key, so that YAML reads quotes in its
    /// output as string delimiters.
    pub(super) fn is_whole(&self) -> bool {
        self.is_plain && self.scalar == MARKER
    }

    /// Whether the action is in a block scalar, which has no special characters.
    pub(super) fn is_in_block(&self) -> bool {
        self.keeps("a'\": #")
    }

    /// Whether the action's output is part of a longer word, as in `team-{{ .Values.team }}`, or is
    /// the entire content of a quoted scalar.
    pub(super) fn is_in_word(&self) -> bool {
        let (before, after) = self.scalar.split_once(MARKER).unwrap_or_default();
        let mut neighbors = before
            .chars()
            .last()
            .into_iter()
            .chain(after.chars().next());
        self.scalar == MARKER || neighbors.any(|one| one.is_alphanumeric() || "-_./@".contains(one))
    }

    /// Whether Kubernetes takes only a string here.
    pub(super) fn needs_text(&self) -> bool {
        let keys: Vec<&str> = self.keys.iter().map(String::as_str).collect();
        match keys[..] {
            ["data" | "stringData", _] => matches!(
                self.document["kind"].as_str(),
                None | Some("ConfigMap" | "Secret")
            ),
            [.., "env", "value"] | [.., "args" | "command" | "name"] => true,
            [.., map, _] => TEXT_MAPS.contains(&map),
            _ => false,
        }
    }

    /// Whether YAML reads `text` unchanged if the action prints it.
    pub(super) fn keeps(&self, text: &str) -> bool {
        self.read(text) == Some(Value::from(self.scalar.replace(MARKER, text)))
    }

    /// What YAML reads as the scalar if the action prints `text`. `None` if the text changes the structure of the manifest.
    pub(super) fn read(&self, text: &str) -> Option<Value> {
        let filled = parse(&self.outline.replace(MARKER, text))?.value();
        counterpart(&self.document, &filled).filter(|value| !value.is_null())
    }
}

fn parse(text: &str) -> Option<Node> {
    let composed = yaml::compose(text);
    (!composed.is_broken).then_some(composed.root)
}

/// Finds the scalar or key that contains [`MARKER`]. Returns its text and whether it is unquoted,
/// and appends the keys of its parents to `keys`.
fn find_marker(node: &Node, keys: &mut Vec<String>) -> Option<(String, bool)> {
    match &node.content {
        NodeContent::Scalar(scalar) => {
            (scalar.text.contains(MARKER)).then(|| (scalar.text.clone(), scalar.is_plain))
        }
        NodeContent::List(items) => items.iter().find_map(|item| find_marker(item, keys)),
        NodeContent::Mapping(entries) => entries.iter().find_map(|entry| {
            if entry.key.contains(MARKER) {
                return Some((entry.key.clone(), true));
            }
            keys.push(entry.key.clone());
            let found = find_marker(&entry.node, keys);
            keys.truncate(keys.len() - usize::from(found.is_none()));
            found
        }),
    }
}

/// Returns the value or key of `filled` at the position where `marked` has [`MARKER`]. Returns
/// `None` if a list or mapping on the way differs in size.
fn counterpart(marked: &Value, filled: &Value) -> Option<Value> {
    match (marked, filled) {
        (Value::String(text), _) if text.contains(MARKER) => Some(filled.clone()),
        (Value::Array(marked), Value::Array(filled)) if marked.len() == filled.len() => {
            let mut pairs = marked.iter().zip(filled);
            pairs.find_map(|(marked, filled)| counterpart(marked, filled))
        }
        (Value::Object(marked), Value::Object(filled)) if marked.len() == filled.len() => {
            let mut pairs = marked.iter().zip(filled);
            pairs.find_map(|((key, marked), (filled_key, filled))| {
                let as_key = key.contains(MARKER).then(|| filled_key.as_str().into());
                as_key.or_else(|| counterpart(marked, filled))
            })
        }
        _ => None,
    }
}

/// Reduces a template to YAML text, with [`MARKER`] in place of the action `pieces[index]`.
/// Conditional branches that do not contain this action are dropped.
fn outline(pieces: &[TemplatePiece], index: usize) -> Option<String> {
    let action = |index: usize| match pieces.get(index) {
        Some(TemplatePiece::Action(action)) => Some(action),
        _ => None,
    };
    // A stack with the text of each `if`, `with` or `range` branch that has not ended yet.
    let mut branches = vec![String::new()];
    for (place, piece) in pieces.iter().enumerate() {
        let printed = match piece {
            TemplatePiece::Text(text) => {
                let mut text = text.as_str();
                if action(place.wrapping_sub(1)).is_some_and(|action| action.trims_after) {
                    text = text.trim_start();
                }
                if action(place + 1).is_some_and(|action| action.trims_before) {
                    text = text.trim_end();
                }
                text.to_owned()
            }
            TemplatePiece::Action(action) if action.head.is_empty() => {
                indentation(action) + if place == index { MARKER } else { OTHER }
            }
            TemplatePiece::Action(action) => {
                let keyword = action.head[0].as_str();
                let closed = ["else", "end"].contains(&keyword).then(|| branches.pop());
                if let Some(text) = closed.flatten().filter(|text| text.contains(MARKER)) {
                    branches.last_mut()?.push_str(&text);
                }
                if ["if", "else", "with", "range", "define"].contains(&keyword) {
                    branches.push(String::new());
                }
                continue;
            }
        };
        branches.last_mut()?.push_str(&printed);
    }
    // Remove template comments, and other actions that have a line to themselves. Such an action
    // prints whole mapping entries, such as labels.
    let ignored =
        format!(r"(?s:\s*\{{\{{- /\*|\{{\{{/\*)(?s:.*?)\*/(?: -)?\}}\}}|(?m:^ *{OTHER} *$)");
    let text = branches.concat();
    Some(
        Regex::new(&ignored)
            .ok()?
            .replace_all(&text, "")
            .into_owned(),
    )
}

/// Returns the whitespace that an `indent` or `nindent` at the end of the action prints before the
/// value.
fn indentation(action: &TemplateAction) -> String {
    let Some([function, width, ..]) = action.pipeline.last().map(Vec::as_slice) else {
        return String::new();
    };
    let width = width.flat().parse::<u8>().unwrap_or_default();
    match (function.flat().as_str(), " ".repeat(width.into())) {
        ("indent", spaces) => spaces,
        ("nindent", spaces) => format!("\n{spaces}"),
        _ => String::new(),
    }
}
