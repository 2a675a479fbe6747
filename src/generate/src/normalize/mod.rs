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

/// Returns the content of a chart's `fields.json`, which tells the templates how to normalize the values that users can set.
pub(crate) fn chart_file(settable: &ChartDescription) -> Value {
    json!({
        "shape": NormalizationSchema::of(settable.schema()),
        "globals": globals::targets(settable),
    })
}
