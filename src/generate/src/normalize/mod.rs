//! Rewrites ordinary Helm spellings into the one form that the model, the rules and the templates read.
//!
//! [`ValueShape`] drives both implementations: the one here, and `templates/shared/values`, which reads it from the chart's `fields.json`.

pub(crate) mod globals;
mod scalars;
pub(crate) mod schema;
mod shape;

use midships_model::description::Description;
use serde_json::{Value, json};

pub(crate) use shape::ValueShape;

/// The content of a chart's `fields.json`. For an offering, `settable` is a subset of `base`.
pub(crate) fn chart_file(settable: &Description, base: &Description) -> Value {
    let manifest = base.fields().into_iter();
    let manifest = manifest.filter(|field| field.schema["x-manifest"] == true);
    let manifest: Vec<_> = manifest
        .map(|field| {
            // If all fields of a group are marked `x-manifest`, remove the whole group instead of
            // the single field.
            let group = field
                .path
                .match_indices('.')
                .map(|(end, _)| &field.path[..end])
                .find(|path| base.schema_at(path).is_some_and(|group| group["x-manifest"] == true));
            json!({ "path": field.path, "default": field.default, "remove": group.unwrap_or(field.path) })
        })
        .collect();
    json!({
        "shape": ValueShape::of(settable.schema()),
        "globals": globals::targets(settable),
        "manifest": manifest,
    })
}
