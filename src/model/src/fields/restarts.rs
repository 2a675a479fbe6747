//! Schema transforms that record which pods a field restarts (`x-restarts`), so that forms can state the consequences.

use schemars::Schema;
use serde_json::Value;

/// Records that a change restarts the only pod of the `redis` chart.
pub(crate) fn redis_standalone(schema: &mut Schema) {
    mark(schema, "x-restarts", |_| "redis-standalone");
}

/// Records which pods a change restarts in the Sentinel and Cluster charts.
pub(crate) fn redis_replicated(schema: &mut Schema) {
    mark(schema, "x-restarts", |group| match group {
        "sentinels" => "sentinels",
        _ => "redis-replicated",
    });
}

/// Records that a change restarts the RabbitMQ nodes.
pub(crate) fn rabbitmq(schema: &mut Schema) {
    mark(schema, "x-restarts", |_| "rabbitmq");
}

/// Records that `alerts.enabled` restarts pods in the Sentinel chart, where it adds an exporter to the Sentinel pods.
pub(crate) fn sentinel_alerts(schema: &mut Schema) {
    if let Some(field) = schema.pointer_mut("/properties/alerts/properties/enabled") {
        field["x-mutability"] = "restart".into();
        field["x-restarts"] = "sentinels".into();
    }
}

/// Records which RocketMQ component a change restarts.
pub(crate) fn rocketmq(schema: &mut Schema) {
    mark(schema, "x-restarts", |group| match group {
        "nameServers" => "name-servers",
        "hook" => "brokers-with-tls",
        _ => "brokers",
    });
}

/// Marks a group's fields as `online`. The group must configure only Jobs, which are created for each run and need no restart.
pub(crate) fn nothing(schema: &mut Schema) {
    mark(schema, "x-mutability", |_| "online");
}

/// Sets the schema key `key` on every field whose change restarts pods. `value_of` returns the value, given the name of the field's
/// top-level group.
fn mark(schema: &mut Schema, key: &str, value_of: fn(&str) -> &'static str) {
    if let Some(Value::Object(groups)) = schema.get_mut("properties") {
        for (name, group) in groups {
            mark_field(group, key, value_of(name));
        }
    }
}

fn mark_field(field: &mut Value, key: &str, value: &str) {
    if field["x-mutability"] == "restart" {
        field[key] = value.into();
    }
    if let Some(Value::Object(fields)) = field.get_mut("properties") {
        for field in fields.values_mut() {
            mark_field(field, key, value);
        }
    }
}
