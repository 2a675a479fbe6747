//! Decides whether the value that a template action prints stays text at its place in the YAML of a manifest.
//!
//! The template is reduced to YAML with a marker in place of the action. A text is safe there if putting it in place of the marker changes
//! nothing but that scalar.

use regex::Regex;
use serde_json::Value;

use crate::template::actions::{Action, TemplatePiece};
use crate::yaml::{self, Node, NodeContent};

const MARKER: &str = "midshipsMarker";
/// Stands for what another action prints.
const OTHER: &str = "midshipsOther";
/// The keys of the Kubernetes maps that have only strings.
const TEXT_MAPS: [&str; 5] = [
    "annotations",
    "labels",
    "matchLabels",
    "metadata",
    "nodeSelector",
];

/// The place of one action in a manifest.
pub(super) struct Placement {
    /// The YAML around the action, with [`MARKER`] in its place.
    outline: String,
    /// The parsed outline.
    document: Value,
    /// The text of the scalar or key with the marker.
    scalar: String,
    is_plain: bool,
    /// The keys that lead to the scalar.
    keys: Vec<String>,
}

impl Placement {
    /// The place of the action `pieces[index]`. `None` if it is in a comment, or if its line is not YAML without rendering.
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

    /// Whether the action prints a whole value or key, so that YAML reads its quotes as quotes.
    pub(super) fn is_whole(&self) -> bool {
        self.is_plain && self.scalar == MARKER
    }

    /// Whether the action is in a block scalar, which has no special characters.
    pub(super) fn is_in_block(&self) -> bool {
        self.keeps("a'\": #")
    }

    /// Whether the action continues a word, as in `team-{{ .Values.team }}`, or is all that a quoted scalar has.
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

    /// Whether YAML reads the printed text as it is.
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

/// Returns the scalar or key with the marker and whether it is unquoted, and leaves its parents' keys in `keys`.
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

/// The value or key of `filled` that is where `marked` has the marker, if their collections have the same sizes.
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

/// The template's text with the marker for `pieces[index]`, and without the branches that this action is not in.
fn outline(pieces: &[TemplatePiece], index: usize) -> Option<String> {
    let action = |index: usize| match pieces.get(index) {
        Some(TemplatePiece::Action(action)) => Some(action),
        _ => None,
    };
    // The text of each open branch.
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
    // An action on a line of its own prints whole entries, such as labels.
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

/// What a final `indent` or `nindent` prints before the value.
fn indentation(action: &Action) -> String {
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
