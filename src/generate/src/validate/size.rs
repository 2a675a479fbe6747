//! The limits on the size of values. Every chart stores them in ConfigMaps, and Helm stores those in one Secret.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use midships_model::rules::{Finding, Severity};
use regex::Regex;
use serde_json::Value;

/// The maximum data size of a ConfigMap or a Secret, in bytes.
const LIMIT: usize = 1 << 20;
/// The bytes reserved for the other keys of the hook's ConfigMap.
const BESIDE_VALUES: usize = 16 << 10;
/// The bytes that the compressed files and manifests of the largest chart take in Helm's release
/// record.
const CHART: usize = 360 << 10;
/// The number of copies of the values in Helm's release record: its own, and up to four ConfigMaps.
const COPIES: usize = 5;

/// The length of a value in Helm's JSON encoding, which also escapes `<`, `>` and `&`.
fn length(value: &Value) -> usize {
    let text = value.to_string();
    text.len() + 5 * text.matches(['<', '>', '&']).count()
}

/// The deepest path that holds more than half of `total` bytes.
fn dominant_path(values: &Value, total: usize) -> Option<String> {
    let (name, value) = values
        .as_object()?
        .iter()
        .find(|field| 2 * length(field.1) > total)?;
    Some(
        dominant_path(value, total).map_or_else(|| name.clone(), |below| format!("{name}.{below}")),
    )
}

/// Returns the path of the field that contributes most to the size of the values, and a phrase that
/// describes its share.
fn largest(values: &Value) -> (String, &'static str) {
    if let Some(path) = dominant_path(values, length(values)) {
        return (path, "most of them in this field");
    }
    let fields = values.as_object().into_iter().flatten();
    let largest = fields.max_by_key(|field| length(field.1));
    let path = largest.map(|field| field.0.clone()).unwrap_or_default();
    (path, "of which this field is the largest")
}

fn finding(rule: &str, values: &Value, found: &str, allowed: &str) -> Finding {
    let (path, share) = largest(values);
    let hint = if path.starts_with("topology.") {
        "let the clients declare these objects, copy them from a running cluster with migration.enabled, or load them with `rabbitmqctl import_definitions`"
    } else {
        "remove entries, or spread them over several releases"
    };
    Finding {
        path,
        rule: rule.to_owned(),
        found: format!("{found}, {share}"),
        allowed: allowed.to_owned(),
        hint: hint.to_owned(),
        ..Finding::default()
    }
}

/// Refuses values that Kubernetes would not store.
pub(super) fn error(values: &Value) -> Option<Finding> {
    let mut stored = values.clone();
    // Do not count the Secrets in `extraManifests`. The chart leaves them out of the ConfigMap, and
    // finds them with the same patterns.
    if let Some(Value::Array(manifests)) = stored.get_mut("extraManifests")
        && !manifests.is_empty()
    {
        let kind = Regex::new(r"kind(\W|\\[nrt])+Secret(List)?\b").ok()?;
        let data = Regex::new(r"(\b|\\[nrt])(data|stringData)\b").ok()?;
        manifests.retain(|manifest| match manifest["kind"].as_str() {
            Some("Secret") => false,
            Some("ConfigMap") => true,
            _ => ![&kind, &data]
                .iter()
                .all(|it| it.is_match(&manifest.to_string())),
        });
    }
    let size = length(&stored);
    (size + BESIDE_VALUES > LIMIT).then(|| {
        let found = format!("values of {} KiB", size >> 10);
        finding(
            "values-fit-config-map",
            &stored,
            &found,
            "values that fit in a ConfigMap of 1 MiB",
        )
    })
}

/// Warns of values that Helm may be unable to store. This is an estimate, and Argo CD does not store releases.
pub(super) fn warning(values: &Value) -> Option<Finding> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(values.to_string().as_bytes()).ok()?;
    let record = (CHART + COPIES * encoder.finish().ok()?.len()) * 4 / 3;
    (record > LIMIT).then(|| {
        let found = format!(
            "values that make a Helm release of about {} KiB",
            record >> 10
        );
        Finding {
            severity: Severity::Warning,
            ..finding(
                "values-fit-helm",
                values,
                &found,
                "a release that fits in Helm's Secret of 1 MiB",
            )
        }
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_field_with_most_of_the_bytes_is_blamed_for_them() {
        let notes = |count: usize| -> Value {
            let entries = (0..count).map(|number| {
                (
                    format!("note-{number}"),
                    json!("x".repeat(1_200_000 / count)),
                )
            });
            Value::Object(entries.collect())
        };
        for (values, path, is_most) in [
            (
                json!({"pod": {"annotations": notes(300)}, "a": 1}),
                "pod.annotations",
                true,
            ),
            (json!({"labels": notes(1)}), "labels.note-0", true),
            (
                json!({"a": notes(2), "b": notes(3), "c": notes(300)}),
                "c",
                false,
            ),
        ] {
            let finding = error(&values).unwrap();
            assert_eq!(
                (finding.path.as_str(), finding.found.contains("most")),
                (path, is_most)
            );
        }
    }
}
