//! Rewrites ordinary Helm spellings into the one form that the model, the rules and the templates read.
//!
//! [`NormalizationSchema`] drives both implementations: the one here, and `templates/shared/values`, which reads it from the chart's `fields.json`.

pub(crate) mod globals;
mod scalars;
pub(crate) mod schema;
mod shape;

use midships_model::description::ChartDescription;
use serde_json::{Value, json};

pub(crate) use shape::NormalizationSchema;

/// Returns the content of a chart's `fields.json`, which tells the templates how to normalize
/// values. For an offering, the `settable` fields are a subset of the `base` chart's.
pub(crate) fn chart_file(settable: &ChartDescription, base: &ChartDescription) -> Value {
    let manifest = base.fields().into_iter();
    let manifest = manifest.filter(|field| field.schema["x-manifest"] == true);
    let manifest: Vec<_> = manifest
        .map(|field| {
            // Fields marked `x-manifest` are removed from `desired.json` and stored in
            // `manifest.json`. If a whole group is marked, remove the group instead of the single
            // field.
            let group = field
                .path
                .match_indices('.')
                .map(|(end, _)| &field.path[..end])
                .find(|path| base.schema_at(path).is_some_and(|group| group["x-manifest"] == true));
            json!({ "path": field.path, "default": field.default, "remove": group.unwrap_or(field.path) })
        })
        .collect();
    json!({
        "shape": NormalizationSchema::of(settable.schema()),
        "globals": globals::targets(settable),
        "manifest": manifest,
    })
}
