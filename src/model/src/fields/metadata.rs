//! Labels, annotations and other Kubernetes objects that a chart passes on.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value};

/// A fragment of a Kubernetes object that the chart passes through unchanged.
pub type PassThroughObject = Map<String, Value>;

/// The schema of a label map, with the Kubernetes syntax for keys and values.
pub(crate) fn labels_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "pattern": KEY_PATTERN },
        "additionalProperties": {
            "type": "string",
            "pattern": "^([A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?)?$"
        }
    })
}

/// The schema of an annotation map, with the Kubernetes syntax for keys and any string as a value.
pub(crate) fn annotations_schema(_: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "propertyNames": { "pattern": KEY_PATTERN },
        "additionalProperties": { "type": "string" }
    })
}

/// Matches a label or annotation key: a name with an optional DNS prefix.
pub const KEY_PATTERN: &str =
    "^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$";
