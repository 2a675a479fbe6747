//! Masks credentials in Kubernetes objects, chart values and other JSON.

use serde_json::{Map, Value};

use super::patterns::is_credential;
use super::redactor::{MASK, Redactor};

/// Fields that are removed, because they only repeat the object's content.
const DROPPED: [&str; 2] = [
    "managedFields",
    "kubectl.kubernetes.io/last-applied-configuration",
];

impl Redactor {
    /// Redacts every string, including JSON within strings. Literal environment variables and HTTP headers, fields that are named
    /// like credentials, and `extraManifests` are masked whole.
    pub fn json(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = self.document(text),
            Value::Array(items) => {
                let mut follows_flag = false;
                for item in items {
                    let is_flag = item
                        .as_str()
                        .is_some_and(|text| text.starts_with('-') && is_credential(text));
                    if follows_flag {
                        mask_all(item);
                    } else {
                        self.json(item);
                    }
                    follows_flag = is_flag;
                }
            }
            Value::Object(fields) => *fields = self.fields(std::mem::take(fields)),
            _ => {}
        }
    }

    /// Redacts a file, as JSON if it is JSON.
    #[must_use]
    pub fn document(&self, text: &str) -> String {
        match serde_json::from_str(text) {
            Ok(mut value @ (Value::Object(_) | Value::Array(_))) => {
                self.json(&mut value);
                value.to_string()
            }
            _ => self.text(text),
        }
    }

    fn fields(&self, mut fields: Map<String, Value>) -> Map<String, Value> {
        fields.retain(|name, _| !DROPPED.contains(&name.as_str()));
        let redacted = fields.into_iter().map(|(name, mut value)| {
            // Match on the last segment of the name, because releases before 0.8 store values by
            // dotted path.
            match (name.rsplit('.').next(), &mut value) {
                (Some("env" | "httpHeaders"), Value::Array(entries)) => entries
                    .iter_mut()
                    .filter_map(|entry| entry.get_mut("value"))
                    .for_each(mask_all),
                (Some("extraManifests" | "binaryData"), value) => mask_all(value),
                (_, value @ (Value::String(_) | Value::Number(_))) if is_credential(&name) => {
                    mask_all(value);
                }
                _ => {}
            }
            self.json(&mut value);
            (self.without_secrets(&name), value)
        });
        redacted.collect()
    }
}

/// Masks every string and number. Empty strings stay, because they show that a field is not set.
fn mask_all(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(mask_all),
        Value::Object(fields) => fields.values_mut().for_each(mask_all),
        Value::String(text) if text.is_empty() => {}
        Value::String(_) | Value::Number(_) => *value = MASK.into(),
        Value::Null | Value::Bool(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn literals_are_masked_and_references_to_secrets_are_kept() {
        let object = |literal: Value, url: &str| {
            let reference = json!({"secretKeyRef": {"name": "shop-password", "key": "password"}});
            let stored = json!({"server.pod.env": [{"name": "A", "value": literal}], "extraManifests": [literal]});
            json!({
                "env": [{"name": "A", "value": literal}, {"name": "B", "valueFrom": reference}],
                "args": ["--db.password", literal, "--url", url],
                "configuration": {"default_pass": literal, "password": "", "heartbeat": 60},
                "volume": {"secret": {"secretName": "shop-password"}},
                "automountServiceAccountToken": false,
                "manifest.json": stored.to_string(),
            })
        };
        for literal in [json!("plain"), json!(123_456)] {
            let mut given = object(literal, "redis://:plain@host");
            given["managedFields"] = json!([]);
            Redactor::default().json(&mut given);
            assert_eq!(given, object(MASK.into(), "redis://[masked]@host"));
        }
    }
}
