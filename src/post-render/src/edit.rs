//! Turns changes to a document's nodes into text edits, which preserve the surrounding formatting.

use midships_yaml::ScalarStyle;
use serde_json::{Map, Value};

use midships_yaml::document::{Document, Node, NodeContent, NodeId, TagKind};
use midships_yaml::scalar;

/// A replacement of a byte range. An empty range is an insertion.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct Edit {
    /// The first byte to replace, or the position to insert at.
    pub(crate) start: usize,
    /// The exclusive end of the range.
    pub(crate) end: usize,
    pub(crate) text: String,
}

/// A node cannot be edited in place, so the document must be rewritten in canonical form.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) struct UneditableLayout;

/// Appends `text` to `output` with the edits applied. The edits must not overlap, and `base` is the
/// offset of `text` in the source that they refer to.
pub(crate) fn apply(text: &str, base: usize, edits: &mut [Edit], output: &mut String) {
    edits.sort_by_key(|edit| edit.start);
    let mut position = 0;
    for edit in edits.iter() {
        let (start, end) = (
            edit.start.saturating_sub(base),
            edit.end.saturating_sub(base),
        );
        output.push_str(text.get(position..start).unwrap_or_default());
        output.push_str(&edit.text);
        position = end.max(position);
    }
    output.push_str(text.get(position..).unwrap_or_default());
}

/// Collects the edits of one document.
pub(crate) struct DocumentEditor<'d, 't> {
    /// The source text that the nodes' offsets refer to.
    text: &'t str,
    document: &'d Document<'t>,
    pub(crate) edits: Vec<Edit>,
}

impl<'d, 't> DocumentEditor<'d, 't> {
    pub(crate) fn new(text: &'t str, document: &'d Document<'t>) -> Self {
        Self {
            text,
            document,
            edits: Vec::new(),
        }
    }

    /// Merges a patch into a mapping: adds missing keys, replaces differing scalars, and prepends
    /// list items. An existing value whose type differs from the patch's is left unchanged, for
    /// Kubernetes to reject.
    pub(crate) fn merge(
        &mut self,
        id: NodeId,
        patch: &Map<String, Value>,
    ) -> Result<(), UneditableLayout> {
        let mut missing = Vec::new();
        for (key, value) in patch {
            match self.document.get(id, key) {
                Some(child) => self.merge_value(child, value)?,
                None => missing.push((key.as_str(), value)),
            }
        }
        if missing.is_empty() {
            return Ok(());
        }
        self.insert_entries(id, &missing)
    }

    fn merge_value(&mut self, id: NodeId, value: &Value) -> Result<(), UneditableLayout> {
        let node = self.document.node(id).ok_or(UneditableLayout)?;
        match (value, &node.content) {
            (Value::Object(patch), NodeContent::Mapping { .. }) => self.merge(id, patch),
            (Value::Array(items), NodeContent::Sequence { .. }) => self.insert_items(id, items),
            (Value::Object(_) | Value::Array(_), _) if self.document.is_null(id) => {
                self.replace(node, flow(value))
            }
            (Value::String(text), NodeContent::Scalar { .. }) => self.set_text(id, text),
            _ => Ok(()),
        }
    }

    /// Sets a scalar to the given string.
    pub(crate) fn set_text(&mut self, id: NodeId, text: &str) -> Result<(), UneditableLayout> {
        let node = self.document.node(id).ok_or(UneditableLayout)?;
        if self.document.value(id) == Value::String(text.to_owned()) {
            return Ok(());
        }
        let plain = matches!(
            node.content,
            NodeContent::Scalar {
                style: ScalarStyle::Plain,
                ..
            }
        );
        let written = if plain && is_plain_reference(text) {
            text.to_owned()
        } else {
            scalar::quoted(text)
        };
        self.replace(node, written)
    }

    /// Replaces a scalar. Omitted values and block scalars cannot be replaced in place.
    fn replace(&mut self, node: &Node<'_>, text: String) -> Result<(), UneditableLayout> {
        let NodeContent::Scalar { style, .. } = node.content else {
            return Err(UneditableLayout);
        };
        let block = matches!(style, ScalarStyle::Literal | ScalarStyle::Folded);
        if node.start >= node.end || block {
            return Err(UneditableLayout);
        }
        // Any tag but `!!str` would change the meaning of the new value.
        let tag = node.tag.as_ref().filter(|tag| tag.kind != TagKind::Text);
        self.edits.push(Edit {
            start: tag.map_or(node.start, |tag| tag.start),
            end: node.end,
            text,
        });
        Ok(())
    }

    fn insert_entries(
        &mut self,
        id: NodeId,
        entries: &[(&str, &Value)],
    ) -> Result<(), UneditableLayout> {
        let node = self.document.node(id).ok_or(UneditableLayout)?;
        match node.content {
            NodeContent::Mapping { flow: true } => {
                let mut parts = Vec::new();
                for (key, value) in entries {
                    parts.push(format!("{}: {}", scalar::quoted(key), flow(value)));
                }
                self.insert_in_brackets(id, node, '{', &parts.join(", "))
            }
            NodeContent::Mapping { flow: false } => {
                let first = self.document.children(id).next().ok_or(UneditableLayout)?;
                let key = self.document.node(first).ok_or(UneditableLayout)?;
                let (start, column) = self.line_start(key)?;
                let mut text = String::new();
                for (key, value) in entries {
                    entry(key, value, column, &mut text);
                }
                self.insert(start, &text);
                Ok(())
            }
            _ => Err(UneditableLayout),
        }
    }

    fn insert_items(&mut self, id: NodeId, items: &[Value]) -> Result<(), UneditableLayout> {
        if items.is_empty() {
            return Ok(());
        }
        let node = self.document.node(id).ok_or(UneditableLayout)?;
        match node.content {
            NodeContent::Sequence { flow: true } => {
                let parts: Vec<String> = items.iter().map(flow).collect();
                self.insert_in_brackets(id, node, '[', &parts.join(", "))
            }
            NodeContent::Sequence { flow: false } => {
                if !self.rest(node.start).starts_with('-') {
                    return Err(UneditableLayout);
                }
                let column = self.column(node.start)?;
                let mut text = String::new();
                for value in items {
                    item(value, column, &mut text);
                }
                self.insert(node.start, &text);
                Ok(())
            }
            _ => Err(UneditableLayout),
        }
    }

    /// Inserts text after the opening bracket of a flow collection.
    fn insert_in_brackets(
        &mut self,
        id: NodeId,
        node: &Node<'_>,
        bracket: char,
        text: &str,
    ) -> Result<(), UneditableLayout> {
        let rest = self
            .rest(node.start)
            .strip_prefix(bracket)
            .ok_or(UneditableLayout)?;
        let more = self.document.children(id).next().is_some();
        let separator = match (more, rest.starts_with(['}', ']'])) {
            (true, _) => ", ",
            (false, true) => "",
            (false, false) => " ",
        };
        let start = node.start + bracket.len_utf8();
        self.edits.push(Edit {
            start,
            end: start,
            text: format!("{text}{separator}"),
        });
        Ok(())
    }

    /// Inserts lines before the node at `start`. The first line takes over the node's indentation,
    /// and the node is indented again on a new line.
    fn insert(&mut self, start: usize, lines: &str) {
        // Only the nearest line ending is inspected: searching the whole text for each edit would be quadratic.
        let line = self
            .rest(start)
            .split_once('\n')
            .or_else(|| self.text.rsplit_once('\n'));
        let breaks = if line.is_some_and(|(line, _)| line.ends_with('\r')) {
            "\r\n"
        } else {
            "\n"
        };
        let column = self.column(start).unwrap_or_default();
        let indentation = " ".repeat(column);
        let mut text = String::new();
        for (number, line) in lines.lines().enumerate() {
            text.push_str(if number == 0 {
                line.trim_start_matches(' ')
            } else {
                line
            });
            text.push_str(breaks);
        }
        text.push_str(&indentation);
        self.edits.push(Edit {
            start,
            end: start,
            text,
        });
    }

    /// The offset and column of a key, including its tag. Fails if the key has an anchor, or
    /// follows anything but spaces and list dashes.
    fn line_start(&self, key: &Node<'_>) -> Result<(usize, usize), UneditableLayout> {
        if key.anchor != 0 {
            return Err(UneditableLayout);
        }
        let start = key.tag.as_ref().map_or(key.start, |tag| tag.start);
        let column = self.column(start)?;
        Ok((start, column))
    }

    /// The column of an offset. Fails unless only spaces and list dashes precede it on its line.
    fn column(&self, start: usize) -> Result<usize, UneditableLayout> {
        let before = self.text.get(..start).ok_or(UneditableLayout)?;
        let line = before
            .rsplit(['\n', '\r', '\u{feff}'])
            .next()
            .unwrap_or_default();
        let dashes = line.bytes().all(|byte| byte == b' ' || byte == b'-');
        if !dashes || line.contains("--") {
            return Err(UneditableLayout);
        }
        Ok(line.len())
    }

    fn rest(&self, start: usize) -> &'t str {
        self.text.get(start..).unwrap_or_default()
    }
}

/// Whether an image reference, or another string, is safe to write unquoted in block style.
fn is_plain_reference(text: &str) -> bool {
    let Some((host, rest)) = text.split_once('/') else {
        return scalar::is_plain(text);
    };
    let letters = |part: &str| {
        part.bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"._/-:@".contains(&byte))
    };
    host.starts_with(|first: char| first.is_ascii_alphanumeric())
        && letters(host)
        && letters(rest)
        && rest.ends_with(|last: char| last.is_ascii_alphanumeric())
}

/// Formats a value in flow style. JSON syntax is valid YAML.
fn flow(value: &Value) -> String {
    match value {
        Value::String(text) => scalar::quoted(text),
        Value::Array(items) => {
            let parts: Vec<String> = items.iter().map(flow).collect();
            format!("[{}]", parts.join(", "))
        }
        Value::Object(entries) => {
            let parts: Vec<String> = entries
                .iter()
                .map(|(key, value)| format!("{}: {}", scalar::quoted(key), flow(value)))
                .collect();
            format!("{{{}}}", parts.join(", "))
        }
        other => other.to_string(),
    }
}

/// Writes a mapping entry in block style, with every line indented.
fn entry(key: &str, value: &Value, indent: usize, output: &mut String) {
    write_indent(indent, output);
    output.push_str(&scalar::text(key));
    output.push(':');
    value_after(value, indent, output);
}

/// Writes a list item in block style, with every line indented.
fn item(value: &Value, indent: usize, output: &mut String) {
    write_indent(indent, output);
    output.push('-');
    match value {
        Value::Object(entries) if !entries.is_empty() => {
            let mut lines = String::new();
            for (key, value) in entries {
                entry(key, value, indent + 2, &mut lines);
            }
            output.push(' ');
            output.push_str(lines.trim_start_matches(' '));
        }
        other => value_after(other, indent, output),
    }
}

fn value_after(value: &Value, indent: usize, output: &mut String) {
    match value {
        Value::Object(entries) if !entries.is_empty() => {
            output.push('\n');
            for (key, value) in entries {
                entry(key, value, indent + 2, output);
            }
        }
        Value::Array(items) if !items.is_empty() => {
            output.push('\n');
            for value in items {
                item(value, indent + 2, output);
            }
        }
        other => {
            output.push(' ');
            match other {
                Value::String(text) => output.push_str(&scalar::text(text)),
                other => output.push_str(&flow(other)),
            }
            output.push('\n');
        }
    }
}

fn write_indent(indent: usize, output: &mut String) {
    output.extend(std::iter::repeat_n(' ', indent));
}

#[cfg(test)]
mod tests {
    use super::*;
    use midships_yaml::document::DocumentReader;
    use serde_json::json;

    fn merged(text: &str, patch: &Value) -> Result<String, UneditableLayout> {
        let document = DocumentReader::new(text).next_document().unwrap().unwrap();
        let mut editor = DocumentEditor::new(text, &document);
        editor.merge(document.root().unwrap(), patch.as_object().unwrap())?;
        let mut output = String::new();
        apply(text, 0, &mut editor.edits, &mut output);
        Ok(output)
    }

    #[test]
    fn a_patch_changes_only_its_lines() {
        let text = "# head\nmetadata: # of it\n  name: x   # name\n  labels:\n    a: \"1\"\nspec:\n- - b: [c]\n";
        let patch =
            json!({"metadata": {"labels": {"a": "2", "on": "1e3"}, "annotations": {"x/y": "z"}}});
        insta::assert_snapshot!(merged(text, &patch).unwrap(), @r#"
        # head
        metadata: # of it
          annotations:
            x/y: z
          name: x   # name
          labels:
            "on": "1e3"
            a: "2"
        spec:
        - - b: [c]
        "#);
    }

    #[test]
    fn brackets_take_more_in_brackets() {
        let text = "{\"metadata\":{\"labels\":{},\"annotations\":null},\"list\":[1]}";
        let patch = json!({"metadata": {"labels": {"a": "b"}, "annotations": {"c": "d"}}, "list": [{"e": 2}]});
        insta::assert_snapshot!(merged(text, &patch).unwrap(), @r#"{"metadata":{"labels":{"a": "b"},"annotations":{"c": "d"}},"list":[{"e": 2}, 1]}"#);
    }

    #[test]
    fn lists_get_more_items_in_front() {
        let patch = json!({"list": [{"name": "x", "more": {"w": [true]}}, "z"]});
        let lines = "  - name: x\n    more:\n      w:\n        - true\n  - z\n";
        let shallow: Vec<&str> = lines.lines().map(|line| &line[2..]).collect();
        assert_eq!(
            merged("list:\n- a\n", &patch).unwrap(),
            format!("list:\n{}\n- a\n", shallow.join("\n"))
        );
        assert_eq!(
            merged("other: 1\n", &patch).unwrap(),
            format!("list:\n{lines}other: 1\n")
        );
    }

    #[test]
    fn lines_end_as_they_do_around_them() {
        let patch = json!({"a": "b"});
        assert_eq!(merged("c: d\r\n", &patch).unwrap(), "a: b\r\nc: d\r\n");
    }

    #[test]
    fn odd_layouts_are_left_to_be_written_anew() {
        let patch = json!({"a": {"b": "c"}});
        for text in [
            "&key x: y\n",
            "? x\n: y\n",
            "a:\nb: 1\n",
            "a: !!null null\n",
        ] {
            let result = merged(text, &patch);
            assert!(
                result == Err(UneditableLayout) || text.contains('!'),
                "{text} {result:?}"
            );
        }
    }
}
