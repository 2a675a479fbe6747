//! Merges several values files as `helm install -f a -f b` does, and traces findings back to the file that caused them.

use std::collections::BTreeMap;

use midships_model::rules::{Finding, SourceSpan, Suggestion};
use midships_yaml::scalar::quoted;

use super::compose::compose;
use super::document::{MappingEntry, Node, NodeContent};

/// Several values files as one document. Mappings are merged; otherwise the last file wins.
#[derive(Debug, Default)]
pub struct ValuesFiles {
    text: String,
    /// The file index and original place of each key and value, by its offset in `text`.
    origins: BTreeMap<usize, (usize, SourceSpan)>,
    last: usize,
}

impl ValuesFiles {
    /// Merges the files in order.
    ///
    /// # Errors
    /// The YAML errors of the files, each with the index of its file.
    pub fn merge(texts: &[&str]) -> Result<Self, Vec<(usize, Finding)>> {
        Self::merge_subchart(texts, None)
    }

    /// Like [`Self::merge`]. With the path of a subchart, the result has only its values and the global ones, as Helm passes them on.
    ///
    /// # Errors
    /// The YAML errors of the files, or that none of them has this path.
    pub fn merge_subchart(
        texts: &[&str],
        subchart: Option<&str>,
    ) -> Result<Self, Vec<(usize, Finding)>> {
        let mut findings = Vec::new();
        let mut roots = Vec::new();
        for (file, text) in texts.iter().enumerate() {
            let composed = compose(text);
            findings.extend(composed.findings.into_iter().map(|finding| (file, finding)));
            roots.push(composed.root);
        }
        if !findings.is_empty() {
            return Err(findings);
        }
        let mut roots: Vec<(usize, Node)> = roots.into_iter().enumerate().collect();
        if let Some(path) = subchart {
            roots = of_subchart(&roots, path).map_err(|finding| vec![(0, *finding)])?;
        }
        let mut layers: Vec<_> = roots
            .iter()
            .map(|(file, root)| (*file, root))
            .filter(|(_, root)| !root.value().is_null())
            .collect();
        // Helm rejects a file that is not a mapping, so a later file must not hide it from validation.
        if let Some(index) = layers.iter().position(|(_, root)| entries(root).is_none()) {
            layers.truncate(index + 1);
        }
        let mut merged = Self {
            last: texts.len().saturating_sub(1),
            ..Self::default()
        };
        merged.write(&layers);
        Ok(merged)
    }

    /// The merged document, for validation.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Maps a finding in the merged [`Self::text`] to the index of its source file, and to
    /// positions in that file. A finding without a position is assigned to the last file.
    #[must_use]
    pub fn locate(&self, mut finding: Finding) -> (usize, Finding) {
        let origin = |place: SourceSpan| self.origins.get(&place.start).copied();
        let primary = finding
            .place
            .or_else(|| finding.related.iter().find_map(|related| related.place));
        let file = primary.and_then(origin).map_or(self.last, |(file, _)| file);
        let in_file = |place| {
            origin(place)
                .filter(|(other, _)| *other == file)
                .map(|(_, place)| place)
        };
        finding.suggestion = finding
            .suggestion
            .filter(|suggestion| Some(suggestion.place) == finding.place)
            .and_then(|suggestion| {
                Some(Suggestion {
                    place: in_file(suggestion.place)?,
                    ..suggestion
                })
            });
        finding.place = finding.place.and_then(in_file);
        for related in &mut finding.related {
            if let Some(place) = related.place {
                related.place = in_file(place);
                if related.place.is_none() {
                    "is set in another values file".clone_into(&mut related.label);
                }
            }
        }
        (file, finding)
    }

    /// Merges the nodes that the files have at one path, and appends the result to `text`.
    fn write(&mut self, layers: &[(usize, &Node)]) {
        let Some(&(file, node)) = layers.last() else {
            return;
        };
        self.origins.insert(self.text.len(), (file, node.place));
        match &node.content {
            // Keep the user's spelling of an unquoted scalar, such as `on` or `010`, because
            // findings quote it.
            NodeContent::Scalar(scalar) if scalar.is_plain && is_word(&scalar.text) => {
                self.text.push_str(&scalar.text);
            }
            NodeContent::Scalar(scalar) => self.text.push_str(
                &scalar
                    .value
                    .as_str()
                    .map_or_else(|| scalar.value.to_string(), quoted),
            ),
            NodeContent::List(items) => {
                self.text.push('[');
                for item in items {
                    self.write(&[(file, item)]);
                    self.text.push_str(",\n ");
                }
                self.text.push(']');
            }
            NodeContent::Mapping(_) => {
                let mut fields = BTreeMap::new();
                // Merge only the trailing run of mappings: a file that has any other value here
                // overrides all earlier files.
                for (file, entries) in layers
                    .iter()
                    .rev()
                    .map_while(|&(file, node)| Some((file, entries(node)?)))
                {
                    for entry in entries {
                        let (_, values) = fields
                            .entry(entry.key.as_str())
                            .or_insert(((file, entry.place), Vec::new()));
                        values.insert(0, (file, &entry.node));
                    }
                }
                self.text.push('{');
                for (key, (origin, values)) in fields {
                    self.origins.insert(self.text.len(), origin);
                    self.text.push_str(&quoted(key));
                    self.text.push_str(": ");
                    self.write(&values);
                    self.text.push_str(",\n ");
                }
                self.text.push('}');
            }
        }
    }
}

/// The values of a subchart in each file, then the global values of each file, which take precedence.
fn of_subchart(roots: &[(usize, Node)], path: &str) -> Result<Vec<(usize, Node)>, Box<Finding>> {
    let own = roots
        .iter()
        .filter_map(|(file, root)| Some((*file, root.at_path(path)?.node.clone())));
    let mut layers: Vec<_> = own.collect();
    if layers.is_empty() {
        return Err(Box::new(Finding {
            path: path.to_owned(),
            rule: "missing-field".to_owned(),
            found: "no values for this subchart".to_owned(),
            allowed: "the name or alias of a subchart".to_owned(),
            hint: format!("correct --subchart, or add `{path}: {{}}` to check the defaults"),
            ..Finding::default()
        }));
    }
    layers.extend(roots.iter().filter_map(|(file, root)| {
        let content = NodeContent::Mapping(vec![root.entry("global")?.clone()]);
        Some((
            *file,
            Node {
                place: root.place,
                content,
            },
        ))
    }));
    Ok(layers)
}

fn entries(node: &Node) -> Option<&[MappingEntry]> {
    match &node.content {
        NodeContent::Mapping(entries) => Some(entries),
        _ => None,
    }
}

/// Whether an unquoted scalar is also valid inside a flow collection.
fn is_word(text: &str) -> bool {
    text.ends_with(char::is_alphanumeric)
        && text
            .chars()
            .all(|character| character.is_alphanumeric() || "._:+-/".contains(character))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn mappings_merge_and_everything_else_is_replaced() {
        let merged = ValuesFiles::merge(&[
            "a: {b: 1, c: [1, 2]}\nd: {e: 1}\nf: x, y\n",
            "",
            "a: {c: [on]}\nd:\n",
            "d: {g: '2'}\n",
        ])
        .unwrap();
        assert_eq!(
            compose(merged.text()).root.value(),
            json!({"a": {"b": 1, "c": [true]}, "d": {"g": "2"}, "f": "x, y"})
        );
    }

    #[test]
    fn a_later_file_does_not_hide_a_malformed_one() {
        assert_eq!(
            ValuesFiles::merge(&["a: 1", "a: [", "a: 2"]).unwrap_err()[0].0,
            1
        );
        let merged = ValuesFiles::merge(&["- a", "a: 2"]).unwrap();
        assert_eq!(compose(merged.text()).root.value(), json!(["a"]));
    }
}
