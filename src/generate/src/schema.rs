//! Generates the JSON Schemas of a chart's values from its field descriptions, and describes in
//! words the values that a schema allows. The schemas are draft-07, fully inlined, and declare
//! every property unconditionally.

use midships_model::condition::FieldCondition;
use midships_model::description::{ChartDescription, FieldDescription};
use midships_model::fields::certificates::{CERTIFICATE_NAME_PATTERN, KIND_PATTERN};
use midships_model::fields::kubernetes::MANIFEST_PATTERN;
use midships_model::fields::network::{
    CIDR_OR_EMPTY_PATTERN, HOST_OR_EMPTY_PATTERN, KEY_OR_EMPTY_PATTERN,
};
use midships_model::fields::quantity;
use midships_model::fields::self_healing::SCHEDULE_PATTERN;
use midships_model::fields::{
    IMAGE_REGISTRY_PATTERN, KEY_PATTERN, NAME_OR_EMPTY_PATTERN, NAME_PATTERN,
};
use midships_model::monitoring::values::{DURATION_PATTERN, LABEL_NAME_PATTERN, RUNBOOK_PATTERN};
use midships_model::{
    backup, midships_console, nfs_storage, redis, redis_sentinel, rocketmq, rocketmq_topic_transfer,
};
use serde_json::{Value, json};

/// Returns `values.schema.json`, which Helm validates against and from which some portals build
/// their form. It has the field descriptions, the keys that Kubeapps and `KubeGems` read, and the
/// conditions under which a field must not be empty.
pub(crate) fn values(description: &ChartDescription) -> Value {
    let mut schema = description.schema().clone();
    if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
        for (name, property) in properties {
            kubeapps(name, property, description);
        }
    }
    crate::normalize::schema::widen(&mut schema);
    all_of(&mut schema, requirements(description));
    schema
}

/// Sets `allOf` to `schemas`, unless there are none: JSON Schema forbids an empty `allOf`.
pub(crate) fn all_of(schema: &mut Value, schemas: Vec<Value>) {
    if !schemas.is_empty() {
        schema["allOf"] = Value::Array(schemas);
    }
}

/// Returns one conditional schema for each required field, which must not be empty while it
/// applies.
pub(crate) fn requirements(description: &ChartDescription) -> Vec<Value> {
    let fields = description.fields().into_iter();
    let required = fields.filter(FieldDescription::is_required);
    required
        .map(|field| {
            let then = nested(field.path, non_empty_constraint(field.schema));
            object([("if", holds(field.visible)), ("then", then)])
        })
        .collect()
}

/// Returns the constraint that forbids an empty value of the schema's type.
pub(crate) fn non_empty_constraint(schema: &Value) -> Value {
    match schema["type"].as_str() {
        Some("array") => json!({ "minItems": 1 }),
        Some("object") => json!({ "minProperties": 1 }),
        _ => json!({ "minLength": 1 }),
    }
}

/// Returns a schema that matches the chart values for which a condition holds.
pub(crate) fn holds(condition: &FieldCondition) -> Value {
    let mut whole = json!({});
    for term in &condition.terms {
        let mut place = &mut whole;
        for step in term.path.split('.') {
            place["required"] = with_name(&place["required"], step);
            place = &mut place["properties"][step];
        }
        place["enum"] = json!(term.values);
    }
    whole
}

/// Returns the JSON array `names` with `name` appended, unless it is already present.
pub(crate) fn with_name(names: &Value, name: &str) -> Value {
    let mut names = names.as_array().cloned().unwrap_or_default();
    if names.iter().all(|known| known != name) {
        names.push(json!(name));
    }
    Value::Array(names)
}

/// Wraps a field's schema in `properties` objects, so that it applies at `path` in the chart
/// values.
pub(crate) fn nested(path: &str, schema: Value) -> Value {
    path.rsplit('.').fold(schema, |schema, step| {
        object([("properties", object([(step, schema)]))])
    })
}

/// Builds a JSON object by moving its members, which `json!` would copy.
pub(crate) fn object<const N: usize>(members: [(&str, Value); N]) -> Value {
    let members = members
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value));
    Value::Object(members.collect())
}

/// Serializes JSON as an indented file with a final newline.
pub(crate) fn file(schema: &Value) -> Result<Vec<u8>, serde_json::Error> {
    let mut bytes = serde_json::to_vec_pretty(schema)?;
    bytes.push(b'\n');
    Ok(bytes)
}

/// Adds the keys that Kubeapps and `KubeGems` read: `form`, `render` and `hidden`.
fn kubeapps(path: &str, schema: &mut Value, description: &ChartDescription) {
    if schema["x-hidden"] == true {
        return;
    }
    let condition = description.condition(path);
    let mut is_shown = schema["x-level"] == "basic";
    if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
        for (name, property) in properties.iter_mut() {
            kubeapps(&format!("{path}.{name}"), property, description);
        }
        is_shown = properties.values().any(|property| property["form"] == true);
    }
    if is_shown {
        schema["form"] = json!(true);
    }
    if condition.terms.iter().any(|term| !term.others.is_empty()) {
        schema["hidden"] = hidden_unless(condition);
    }
    if schema["x-widget"] == "yaml" {
        schema["render"] = json!("textArea");
    } else if let (Some(least), Some(most), true) = (
        schema["minimum"].as_i64(),
        schema["maximum"].as_i64(),
        schema["type"] == "integer",
    ) && most - least <= MOST_OF_A_SLIDER
    {
        schema["render"] = json!("slider");
        schema["sliderMin"] = json!(least);
        schema["sliderMax"] = json!(most);
        if let Some(unit) = schema["x-unit"].as_str() {
            schema["sliderUnit"] = json!(unit);
        }
    }
}

/// Returns the value of the `hidden` schema key, with which Kubeapps and `KubeGems` hide a field
/// unless `condition` holds.
pub(crate) fn hidden_unless(condition: &FieldCondition) -> Value {
    let failures = condition.terms.iter().flat_map(|term| {
        let path = term.path.replace('.', "/");
        let others = term.others.iter();
        others.map(move |value| json!({ "path": path, "value": value }))
    });
    json!({ "conditions": failures.collect::<Vec<_>>(), "operator": "or" })
}

/// The widest integer range that is shown as a slider.
const MOST_OF_A_SLIDER: i64 = 64;

/// Describes the values that a field's schema allows. Empty if it allows any value of its type.
pub(crate) fn allowed(schema: &Value) -> String {
    if let Some(choices) = schema["enum"].as_array() {
        let choices = choices.iter().filter_map(Value::as_str);
        let choices: Vec<&str> = choices
            .map(|choice| if choice.is_empty() { "empty" } else { choice })
            .collect();
        return choices.join(", ");
    }
    if let Some(words) = schema["x-allowed"].as_str() {
        return words.to_owned();
    }
    if schema["type"] == json!("boolean") {
        return "true, false".to_owned();
    }
    match (schema["minimum"].as_i64(), schema["maximum"].as_i64()) {
        (Some(minimum), Some(maximum)) if schema["type"] == json!("integer") => {
            format!("{minimum} to {maximum}")
        }
        _ => match schema["pattern"].as_str() {
            Some(quantity::CPU_PATTERN) if schema["x-bounded"] == true => {
                "cores such as 0.5, or millicores such as 500m".to_owned()
            }
            Some(pattern) => in_words(pattern).to_owned(),
            None => String::new(),
        },
    }
}

/// An email address that `helm lint` accepts.
pub(crate) const EMAIL_PATTERN: &str = r"^[^@. ]+(\.[^@. ]+)*@[^@. ]+(\.[^@. ]+)+$";

/// Describes a regular expression of the model in words. An unknown pattern is returned unchanged.
pub(crate) fn in_words(pattern: &str) -> &str {
    match pattern {
        quantity::CPU_PATTERN => "cores such as 0.5, millicores such as 500m, or empty",
        quantity::BYTES_PATTERN => "a quantity such as 512Mi, 1.5Gi or 2G",
        quantity::BYTES_OR_ZERO_PATTERN => "a quantity such as 512Mi, 1.5Gi or 2G, or 0",
        quantity::QUANTITY_PATTERN => "a quantity such as 1 or 2Gi",
        quantity::RESOURCE_NAME_PATTERN => "ephemeral-storage, hugepages-SIZE or DOMAIN/NAME",
        midships_model::fields::RELEASE_PATTERN => {
            "lower-case letters, digits and dashes; RELEASE/FULLNAME if its names are overridden"
        }
        EMAIL_PATTERN => "an email address",
        MANIFEST_PATTERN => "a Kubernetes object, or a template that renders one",
        "^[%a-zA-Z0-9_-]+$" => "letters, digits, dashes, underscores and percent signs",
        "^[A-Za-z][A-Za-z0-9_.]*$" => {
            "letters, digits, underscores and dots, beginning with a letter"
        }
        KEY_PATTERN => {
            "a name of at most 63 letters, digits, dashes, underscores and dots, with an optional DNS prefix and slash"
        }
        "^[a-z][A-Za-z0-9]*$" => "letters and digits, beginning with a lower-case letter",
        "^[a-z][a-z0-9-]*$" | "^[a-z]([a-z0-9-]*[a-z0-9])?$" => {
            "lower-case letters, digits and dashes, beginning with a letter"
        }
        "^[A-Za-z0-9_-][A-Za-z0-9._-]*\\.(svg|png)$" => "an SVG or PNG file name",
        pattern if pattern.starts_with("^(0|[1-9][0-9]*)") => "a version such as 1.0.0",
        "^[A-Za-z0-9_-]*$" => "letters, digits, dashes and underscores",
        rocketmq_topic_transfer::CLUSTER_PATTERN | redis_sentinel::MASTER_NAME_PATTERN => {
            "letters, digits, dashes, underscores and dots"
        }
        "^[^\\r\\n]*$" => "a single-line string",
        "^([A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?)?$" => {
            "at most 63 letters, digits, dashes, underscores and dots"
        }
        KIND_PATTERN => "letters and digits, starting with a capital letter",
        CERTIFICATE_NAME_PATTERN => {
            "a lower-case DNS name, which may start with `*.`, or an IPv4 address"
        }
        NAME_OR_EMPTY_PATTERN => "a name in lower-case letters, digits, dashes and dots, or empty",
        "^(/[A-Za-z0-9_-][A-Za-z0-9._-]*)*$" => "an absolute path, or empty",
        midships_model::fields::STORAGE_CLASS_PATTERN => {
            "a name in lower-case letters, digits, dashes and dots, \"-\", or empty"
        }
        NAME_PATTERN => "lower-case letters, digits, dashes and dots",
        "^([a-z]([a-z0-9-]*[a-z0-9])?)?$" => {
            "lower-case letters, digits and dashes, beginning with a letter, or empty"
        }
        "^([a-z0-9]([a-z0-9-]*[a-z0-9])?)?$" => "lower-case letters, digits and dashes, or empty",
        redis::server::REPOSITORY_OR_EMPTY_PATTERN => {
            "a repository such as registry.example:5000/library/redis, or empty"
        }
        redis::server::TAG_OR_EMPTY_PATTERN => "a tag with an optional @sha256: digest, or empty",
        redis::authentication::SECRET_KEY_PATTERN => {
            "letters, digits, dashes, underscores and dots"
        }
        redis::tuning::EVENTS_PATTERN => "any of the flags K, E, g, $, l, s, h, z, x, e, t and A",
        "^[a-z0-9]+([._:/-]+[a-z0-9]+)*$" => {
            "a repository such as registry.example:5000/apache/rocketmq"
        }
        "^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}(@sha256:[0-9a-f]{64})?$" => {
            "a tag with an optional @sha256: digest"
        }
        DURATION_PATTERN => "a duration such as 30s, 10m or 1h30m",
        LABEL_NAME_PATTERN => "letters, digits and underscores, beginning with a letter",
        RUNBOOK_PATTERN => "a URL or path without spaces or a fragment",
        SCHEDULE_PATTERN => {
            "a cron schedule such as \"*/5 * * * *\" (minute 0-59, hour 0-23, day 1-31, month 1-12, weekday 0-6) or a macro such as @hourly"
        }
        pattern if pattern.ends_with(SCHEDULE_PATTERN) => {
            "a cron schedule such as \"0 2 * * *\", a macro such as @daily, or empty"
        }
        rocketmq::jvm::OPTION_PATTERN => "a JVM option without spaces, such as -Dname=value",
        rocketmq::topics::NAME_PATTERN => "letters, digits, _, -, | and %, not starting with %",
        backup::ID_PATTERN => "latest, or a backup ID such as 20260131T020000Z-3fa9c1",
        backup::RECIPIENT_PATTERN => "an age public key, which starts with age1",
        backup::RELEASE_PATTERN => "NAMESPACE/FULLNAME such as shop/orders-redis, or empty",
        midships_model::redis_cluster::replication::TIME_PATTERN => {
            "a time with a zone, such as 2026-01-31T14:02:30Z, or empty"
        }
        backup::location::ENDPOINT_PATTERN => "a URL such as https://s3.example:9000, or empty",
        backup::location::PATH_PATTERN => "a relative path such as backups/daily",
        IMAGE_REGISTRY_PATTERN => "a registry such as registry.example:5000/mirror, or empty",
        KEY_OR_EMPTY_PATTERN => "a name with an optional DNS prefix and slash, or empty",
        CIDR_OR_EMPTY_PATTERN => "a CIDR such as 10.0.0.0/16 or 192.0.2.7/32, or empty",
        HOST_OR_EMPTY_PATTERN => "a host name or IP address, or empty",
        nfs_storage::SERVER_PATTERN => "a host name or IP address without scheme, port or path",
        nfs_storage::EXPORT_PATTERN => "an absolute path with no segment that starts with a dot",
        nfs_storage::MOUNT_OPTION_PATTERN => "an option such as hard or nfsvers=4.1",
        nfs_storage::PATH_PATTERN => {
            "${.PVC.namespace}, one of / _ and ., and ${.PVC.name}, optionally after fixed directories; or empty"
        }
        pattern if pattern.starts_with("^[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?:(") => {
            "host:port with a port from 1 to 65535"
        }
        other => midships_model::rabbitmq::describe_pattern(other)
            .or(midships_model::redis::patterns::describe(other))
            .or(describe_console_pattern(other))
            .or(describe_name_pattern(other))
            .unwrap_or(other),
    }
}

fn describe_name_pattern(pattern: &str) -> Option<&'static str> {
    Some(match pattern {
        "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$" => "lower-case letters, digits and dashes",
        "^[0-9a-fA-F.:]+/[0-9]{1,3}$" => "a CIDR such as 10.0.0.0/16 or 192.0.2.7/32",
        "^[A-Za-z_][A-Za-z0-9_]*$" => "letters, digits and underscores, not beginning with a digit",
        "^(\\*|[a-z0-9]([a-z0-9-]*[a-z0-9])?)$" => "a namespace name, or *",
        "^[A-Za-z0-9][A-Za-z0-9._-]*$" => {
            "letters, digits, dashes, underscores and dots, beginning with a letter or digit"
        }
        "^([A-Za-z0-9_][A-Za-z0-9._-]*)?$" => {
            "letters, digits, dashes, underscores and dots, or empty"
        }
        "^([A-Za-z0-9_%|-]+\\*?|\\*)$" => "a name, a prefix followed by *, or *",
        _ => return None,
    })
}

fn describe_console_pattern(pattern: &str) -> Option<&'static str> {
    Some(match pattern {
        midships_console::PREFIX_PATTERN => "a URL path such as `/console`, or empty",
        midships_console::features::ORIGIN_PATTERN => {
            "an origin such as https://console.example.org, without a path"
        }
        midships_console::features::BASE_URL_PATTERN => {
            "a URL such as http://prometheus:9090 without credentials or query, or empty"
        }
        midships_console::HEADER_PATTERN => "an HTTP header name of letters, digits and dashes",
        other => return midships_console::fleet::describe_fleet_pattern(other),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::models;
    use midships_model::rocketmq;
    use std::collections::BTreeSet;

    /// Every chart, described.
    fn all() -> impl Iterator<Item = ChartDescription> {
        models().map(|model| model.description().unwrap())
    }

    fn keywords(value: &Value, found: &mut BTreeSet<String>) {
        if let Value::Array(items) = value {
            for item in items {
                keywords(item, found);
            }
        }
        if let Value::Object(object) = value {
            for (key, value) in object {
                if key == "properties" || key == "patternProperties" {
                    let properties = value.as_object().unwrap();
                    properties
                        .values()
                        .for_each(|property| keywords(property, found));
                } else if !key.starts_with("x-") {
                    found.insert(key.clone());
                    if key != "default" && key != "hidden" {
                        keywords(value, found);
                    }
                }
            }
        }
    }

    #[test]
    fn the_values_schema_uses_few_keywords_and_no_references() {
        let mut found = BTreeSet::new();
        for description in all() {
            keywords(&values(&description), &mut found);
        }
        let known = [
            "$schema",
            "additionalProperties",
            "allOf",
            "default",
            "description",
            "enum",
            "form",
            "hidden",
            "if",
            "items",
            "maxItems",
            "maxLength",
            "maximum",
            "minItems",
            "minLength",
            "minimum",
            "pattern",
            "propertyNames",
            "render",
            "required",
            "sliderMax",
            "sliderMin",
            "sliderUnit",
            "then",
            "title",
            "type",
            "uniqueItems",
        ];
        let known: BTreeSet<String> = known.iter().map(ToString::to_string).collect();
        assert_eq!(
            found.difference(&known).collect::<Vec<_>>(),
            Vec::<&String>::new()
        );
    }

    #[test]
    fn every_field_is_described_for_people_and_forms() {
        for description in all() {
            assert!(!description.fields().is_empty());
            description.fields().iter().for_each(is_described);
        }
    }

    fn is_described(field: &FieldDescription<'_>) {
        for key in [
            "title",
            "description",
            "x-title-zh",
            "x-help-zh",
            "x-level",
            "x-mutability",
            "x-order",
            "x-group",
            "x-since",
            "default",
        ] {
            assert!(
                field.schema.get(key).is_some(),
                "{} lacks {key}",
                field.path
            );
        }
        if field.schema["enum"].is_array() {
            let choices = field.schema["enum"].as_array().unwrap().len();
            for key in ["x-enum-help", "x-enum-help-zh"] {
                assert_eq!(
                    field.schema[key].as_array().unwrap().len(),
                    choices,
                    "{}: {key}",
                    field.path
                );
            }
        }
        let words = midships_model::change::words(field.schema["x-mutability"].as_str().unwrap());
        assert!(
            !words.0.is_empty(),
            "{} has an unknown mutability",
            field.path
        );
        let allowed = allowed(field.schema);
        assert!(
            !allowed.starts_with('^'),
            "{} shows the pattern {allowed}",
            field.path
        );
    }

    #[test]
    fn the_defaults_satisfy_the_schema() {
        for description in all() {
            let defaults = description.defaults();
            let own = jsonschema::validator_for(description.schema()).unwrap();
            assert!(own.is_valid(defaults));
            // What must not be empty is left to those who install the chart.
            let of_chart = jsonschema::validator_for(&values(&description)).unwrap();
            let missing = description.missing(defaults);
            assert_eq!(of_chart.is_valid(defaults), missing.is_empty());
        }
    }

    #[test]
    fn bounds_are_the_constants_of_the_model() {
        let schema = values(&rocketmq::description().unwrap());
        let maximum = |section: &str, field: &str| {
            schema["properties"][section]["properties"][field]["maximum"]
                .as_u64()
                .unwrap()
        };
        assert_eq!(
            maximum("nameServers", "count"),
            u64::from(rocketmq::MOST_NAME_SERVERS)
        );
        assert_eq!(
            maximum("brokers", "groups"),
            u64::from(rocketmq::MOST_GROUPS)
        );
        assert_eq!(
            maximum("brokers", "replicasPerGroup"),
            u64::from(rocketmq::MOST_REPLICAS)
        );
        assert_eq!(
            maximum("proxy", "replicas"),
            u64::from(rocketmq::MOST_PROXIES)
        );
    }
}
