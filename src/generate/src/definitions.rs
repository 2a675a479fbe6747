//! Moves the repeated subschemas of a draft-07 JSON Schema into `definitions`.

use std::collections::HashMap;

use serde_json::{Map, Value, json};

/// Subschemas with shorter JSON text stay inline, because a reference would save little.
const MINIMUM_BYTES: usize = 80;

/// Replaces each repeated subschema with a `$ref`. The schema must have no references or definitions of its own.
pub(crate) fn share(mut schema: Value) -> Value {
    let mut sharing = SubschemaDeduplicator::default();
    sharing.count(&mut schema);
    sharing.replace("schema", &mut schema);
    if !sharing.definitions.is_empty() {
        schema["definitions"] = Value::Object(sharing.definitions);
    }
    schema
}

#[derive(Default)]
struct SubschemaDeduplicator {
    /// The number of uses of each subschema, by its JSON text.
    uses: HashMap<String, usize>,
    /// The reference to each shared subschema, by its JSON text.
    references: HashMap<String, Value>,
    definitions: Map<String, Value>,
}

impl SubschemaDeduplicator {
    /// Counts uses. The content of a repeated subschema counts once, because it is written once.
    fn count(&mut self, schema: &mut Value) {
        for (_, child) in subschemas(schema) {
            let uses = self.uses.entry(child.to_string()).or_default();
            *uses += 1;
            if *uses == 1 {
                self.count(child);
            }
        }
    }

    /// Replaces the repeated subschemas below `schema`. A definition is named after the first property that uses it.
    fn replace(&mut self, name: &str, schema: &mut Value) {
        for (property, child) in subschemas(schema) {
            let text = child.to_string();
            if let Some(reference) = self.references.get(&text) {
                *child = reference.clone();
                continue;
            }
            let name = property.unwrap_or(name);
            self.replace(name, child);
            if text.len() >= MINIMUM_BYTES && self.uses.get(&text).is_some_and(|uses| *uses > 1) {
                *child = self.define(name, child.take());
                self.references.insert(text, child.clone());
            }
        }
    }

    /// Adds a definition under an unused name that needs no escaping, and returns the reference to it.
    fn define(&mut self, name: &str, schema: Value) -> Value {
        let stem = name.replace(|character: char| !character.is_ascii_alphanumeric(), "_");
        let (mut name, mut number) = (stem.clone(), 1);
        while self.definitions.contains_key(&name) {
            number += 1;
            name = format!("{stem}-{number}");
        }
        let reference = json!({ "$ref": format!("#/definitions/{name}") });
        self.definitions.insert(name, schema);
        reference
    }
}

/// The direct subschemas, each with its property name if it has one. Data such as `enum` and `default` cannot contain references.
fn subschemas(schema: &mut Value) -> Vec<(Option<&str>, &mut Value)> {
    let mut found = Vec::new();
    for (keyword, value) in schema.as_object_mut().into_iter().flatten() {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(properties)) => {
                let properties = properties.iter_mut();
                found.extend(properties.map(|(name, child)| (Some(name.as_str()), child)));
            }
            ("allOf" | "anyOf" | "oneOf" | "items", Value::Array(children)) => {
                found.extend(children.iter_mut().map(|child| (None, child)));
            }
            (
                "items" | "additionalProperties" | "propertyNames" | "not" | "if" | "then" | "else",
                child,
            ) => {
                found.push((None, child));
            }
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subschemas_are_shared_but_equal_data_is_not() {
        let long = json!({ "description": "a".repeat(MINIMUM_BYTES) });
        let schema = |repeated: &Value| {
            json!({ "properties": {
                "a/b": repeated,
                "default": { "items": repeated },
                "data": { "default": long, "enum": [long], "const": { "items": long } },
                "short": { "anyOf": [{ "type": "null" }, { "type": "null" }] },
            } })
        };
        let mut expected = schema(&json!({ "$ref": "#/definitions/a_b" }));
        expected["definitions"] = json!({ "a_b": long });
        assert_eq!(share(schema(&long)), expected);
    }
}
