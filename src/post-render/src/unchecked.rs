//! Finds values that pass a deny rule although its author probably meant to deny them.

use serde_json::Value;

use crate::deny::{image_faults, places};
use crate::object::{Object, objects};
use crate::policy::{DenyRule, Policy};
use midships_yaml::document::{Document, DocumentReader};

use crate::warnings::has_custom_kind;

/// Returns one warning for each value that passes a deny rule although the rule was probably meant
/// to deny it.
pub(crate) fn of<'a>(
    policy: &Policy,
    namespace: Option<&str>,
    chunks: impl Iterator<Item = &'a str>,
) -> Vec<String> {
    let checks_images = policy.deny.iter().any(DenyRule::checks_images);
    let requires = policy.deny.iter().any(|rule| !rule.required.is_empty());
    // This check parses documents in addition to the rendering pass. To save time, skip those that
    // can have neither an empty required field nor an image in a custom resource.
    let candidates = chunks.filter(|chunk| {
        (requires
            && ["{}", "[]", "\"\"", "''"]
                .iter()
                .any(|empty| chunk.contains(*empty)))
            || (checks_images && chunk.contains("mage") && has_custom_kind(chunk))
    });
    let mut warnings = Vec::new();
    let mut inspect = |document: &Document<'_>| {
        for object in objects(document) {
            for rule in &policy.deny {
                if object.with_selector_attributes(document, namespace, |identity| {
                    rule.selector.selects(identity)
                }) {
                    let start = format!(
                        "`deny`, rule `{}`: {} {}",
                        rule.name, object.kind, object.name
                    );
                    let found = problems(rule, document, &object);
                    warnings.extend(found.iter().map(|problem| format!("{start}: {problem}")));
                }
            }
        }
    };
    for chunk in candidates {
        // Ignore syntax errors here, because rendering reports them.
        let mut reader = DocumentReader::new(chunk);
        while let Ok(Some(document)) = reader.next_document() {
            inspect(&document);
        }
    }
    warnings
}

fn problems(rule: &DenyRule, document: &Document<'_>, object: &Object<'_>) -> Vec<String> {
    let mut found = Vec::new();
    for place in object.other_images(document) {
        let image = document.text(place.id).unwrap_or_default();
        for fault in image_faults(&rule.images, image) {
            found.push(format!(
                "`{}`: {fault}, but only the images of containers are denied; add a `forbidden` or `required` check for this path",
                place.path
            ));
        }
    }
    for check in rule.required.iter().filter(|check| check.values.is_empty()) {
        for (path, id) in places(check, document, object) {
            let is_empty = match id.map(|id| document.value(id)) {
                Some(Value::String(text)) => text.is_empty(),
                Some(Value::Array(items)) => items.is_empty(),
                Some(Value::Object(members)) => members.is_empty(),
                _ => false,
            };
            if is_empty {
                found.push(format!("`{path}` is empty, which satisfies `required`; require a field inside it, or list `values`"));
            }
        }
    }
    found
}
