//! Warns about Bitnami images, whose paths, user and entrypoint differ from those of the official images.

use midships_model::rules::{Finding, Severity};
use serde_json::Value;

/// Returns a warning for each Bitnami image in the values, which must include the defaults.
pub(super) fn warnings(values: &Value) -> Vec<Finding> {
    let groups = values.as_object().into_iter().flatten();
    groups
        .filter_map(|(name, group)| {
            let repository = group["image"]["repository"].as_str()?;
            let is_bitnami = repository.split('/').any(|part| part.starts_with("bitnami"));
            is_bitnami.then(|| Finding {
                path: format!("{name}.image.repository"),
                rule: "image-is-not-bitnami".to_owned(),
                found: format!("the Bitnami image {repository}"),
                allowed: "the official image, or one built from it".to_owned(),
                hint: "remove the repository and tag; Bitnami images use other paths and another user, and bitnamilegacy gets no security fixes".to_owned(),
                severity: Severity::Warning,
                ..Finding::default()
            })
        })
        .collect()
}
