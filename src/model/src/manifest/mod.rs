//! Fields that `desired.json` omits: name overrides, security contexts, sidecars, and newer features.
//!
//! They are added to each chart's description and marked `x-manifest`, and change neither plan fingerprints nor the input of an older
//! hook image. Charts store them in `manifest.json`. The hook reads those in [`values`]; only templates read the others.

mod access;
mod alerts;
mod claims;
mod cluster_replication;
pub(crate) mod continuous;
mod egress;
mod fields;
mod fleet;
mod kubernetes;
mod log_files;
mod moving;
mod operating;
mod redirects;
mod servers;
mod services;
mod users;
pub mod values;
mod volume_size;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde_json::{Map, Value, json};

pub(crate) use self::access::restarting_users;
pub use self::access::{CERTIFICATE_NAME_PATTERN, KIND_PATTERN, with_issued_secret};
use self::access::{ConnectionAccount, ConnectionUser, Issuance, SharedUsers};
use self::alerts::{CertificateThresholds, Robots};
use self::claims::Claims;
use self::cluster_replication::ClusterSites;
use self::continuous::{ContinuousBackup, MessageBackup, MessageDrill};
use self::egress::{OperationPolicy, Policy};
use self::fields::{OtherResources, PodAdditions, Root, Security, ServerChecks};
use self::fleet::FleetRoot;
pub use self::fleet::describe_fleet_pattern;
pub use self::kubernetes::MANIFEST_PATTERN;
use self::log_files::LogFilesRoot;
use self::moving::ExtraNameServers;
use self::operating::{BrokerFields, HealingRestarts, Resize, Stop, TopologyFields};
use self::redirects::Redirects;
use self::servers::{EnvironmentSources, Liveness, Readiness, ServerRoot};
use self::users::DeclaredUsers;
pub use self::volume_size::with_minimum_volume_size;
use crate::fields::quantity::BYTES_OR_ZERO_PATTERN;

/// Fields to add to a group.
struct GroupExtension {
    schema: fn() -> Value,
    defaults: Map<String, Value>,
    /// An existing field of the group, from which the added fields inherit their mutability. A group without it is not extended.
    neighbor: &'static str,
    /// Whether a chart has the fields.
    applies_to: fn(&str) -> bool,
}

fn has_servers(chart: &str) -> bool {
    !services::roles(chart).is_empty()
}

impl GroupExtension {
    fn of<T: Default + JsonSchema + Serialize>(neighbor: &'static str) -> Self {
        Self {
            schema: || {
                let settings =
                    SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
                settings
                    .into_generator()
                    .into_root_schema_for::<T>()
                    .to_value()
            },
            defaults: json!(T::default()).as_object().cloned().unwrap_or_default(),
            neighbor,
            applies_to: |_| true,
        }
    }

    fn only(self, applies_to: fn(&str) -> bool) -> Self {
        Self { applies_to, ..self }
    }

    /// The extensions of the group with this name, which is empty for the root.
    fn of_group(name: &str, group: &Map<String, Value>, is_rocketmq: bool) -> Vec<Self> {
        let mut extensions = match name {
            "" => vec![
                Self::of::<Root>("imagePullSecrets"),
                Self::of::<OperationPolicy>("target"),
                Self::of::<ServerChecks>("selfHealing"),
                Self::of::<Stop>("selfHealing"),
                Self::of::<ClusterSites>("shards"),
                Self::of::<FleetRoot>("route")
                    .only(|chart| chart == crate::midships_console::CHART),
                Self::of::<ServerRoot>("imagePullSecrets").only(has_servers),
                // RocketMQ always writes log files.
                Self::of::<LogFilesRoot>("imagePullSecrets")
                    .only(|chart| has_servers(chart) && chart != "rocketmq"),
            ],
            "accessControl" => vec![Self::of::<DeclaredUsers>("enforced").only(has_servers)],
            "topology" => vec![Self::of::<TopologyFields>("vhosts")],
            "alerts" => vec![Self::of::<Robots>("webhook")],
            "backup" if is_rocketmq => vec![
                Self::of::<MessageBackup>("retention"),
                Self::of::<MessageDrill>("retention"),
            ],
            "backup" => vec![Self::of::<ContinuousBackup>("drill")],
            "brokers" => vec![Self::of::<BrokerFields>("discardDeadLetters")],
            "shards" => vec![Self::of::<Redirects>("replicasPerShard")],
            "thresholds" => vec![Self::of::<CertificateThresholds>("backupAgeHours")],
            "selfHealing" => vec![Self::of::<HealingRestarts>("schedule")],
            "server" => {
                vec![Self::of::<Resize>("resources").only(|chart| chart.starts_with("redis"))]
            }
            "storage" => vec![Self::of::<Claims>("className").only(has_servers)],
            "networkPolicy" => vec![Self::of::<Policy>("enabled")],
            "tls" => vec![Self::of::<Issuance>("enforced").only(has_servers)],
            "authentication" => vec![Self::of::<SharedUsers>("users")],
            "connectionSecret" => vec![
                Self::of::<ConnectionUser>("enabled").only(|chart| chart != "rocketmq"),
                Self::of::<ConnectionAccount>("enabled").only(|chart| chart == "rocketmq"),
            ],
            "nameServers" => {
                vec![Self::of::<ExtraNameServers>("keyValueNamespaces").only(has_servers)]
            }
            "hook" => vec![Self::of::<Security>("tolerations")],
            "pod" => vec![
                Self::of::<Security>("tolerations"),
                Self::of::<PodAdditions>("tolerations"),
                Self::of::<EnvironmentSources>("env").only(has_servers),
                Self::of::<Readiness>("tolerations").only(has_servers),
                // A liveness probe would kill a RabbitMQ node that is waiting for its peers.
                Self::of::<Liveness>("tolerations")
                    .only(|chart| has_servers(chart) && chart != "rabbitmq"),
            ],
            "requests" | "limits" => vec![Self::of::<OtherResources>("cpu")],
            _ => Vec::new(),
        };
        extensions.retain(|extension| group.contains_key(extension.neighbor));
        extensions
    }
}

/// Adds the manifest fields to the schema and defaults of a group and its subgroups.
pub(crate) fn extend(chart: &str, name: &str, schema: &mut Value, defaults: &mut Value) {
    let (Some(Value::Object(properties)), Value::Object(defaults)) =
        (schema.get_mut("properties"), defaults)
    else {
        return;
    };
    for (key, property) in properties.iter_mut() {
        if let Some(default) = defaults.get_mut(key) {
            extend(chart, key, property, default);
        }
        if (name, key.as_str()) == ("requests", "memory") {
            property["pattern"] = json!(BYTES_OR_ZERO_PATTERN);
        }
    }
    for extension in GroupExtension::of_group(name, properties, chart == "rocketmq") {
        if !(extension.applies_to)(chart) {
            continue;
        }
        let mut schema = (extension.schema)();
        if let Some(list) = schema.pointer_mut("/properties/extraServices") {
            services::restrict_roles(chart, list);
        }
        inherit(&mut schema, &properties[extension.neighbor]);
        for (key, mut default) in extension.defaults {
            let mut property = schema["properties"][&key].take();
            // This is the only added group whose fields depend on the chart.
            if key == "connectionSecret" {
                extend(chart, &key, &mut property, &mut default);
            }
            properties.insert(key.clone(), property);
            defaults.insert(key, default);
        }
    }
}

fn inherit(schema: &mut Value, neighbor: &Value) {
    schema["x-manifest"] = json!(true);
    if let Some(Value::Object(properties)) = schema.get_mut("properties") {
        for property in properties.values_mut() {
            inherit(property, neighbor);
        }
        return;
    }
    if schema["x-level"].is_null() {
        schema["x-level"] = json!("expert");
    }
    if schema["x-mutability"].is_null() {
        for key in ["x-mutability", "x-restarts"] {
            if let Some(value) = neighbor.get(key) {
                schema[key] = value.clone();
            }
        }
    }
}

/// Removes the manifest fields from complete values, so that the chart's values struct can deserialize them.
#[must_use]
pub fn strip(values: &Value) -> Value {
    let mut values = values.clone();
    remove_all(&mut values, |_, _| true);
    values
}

/// Removes the manifest fields that equal their default from complete values.
#[must_use]
pub fn strip_defaults(mut values: Value) -> Value {
    remove_all(&mut values, |value, default| value == default);
    values
}

/// Adds the manifest fields from a release's `manifest.json` to the values from its `desired.json`.
#[must_use]
pub fn restore(mut values: Value, stored: &Value) -> Value {
    for (path, value) in stored["values"].as_object().into_iter().flatten() {
        let place = path.split('.').try_fold(&mut values, |group, key| {
            Some(
                group
                    .as_object_mut()?
                    .entry(key)
                    .or_insert_with(|| json!({})),
            )
        });
        if let Some(place) = place {
            place.clone_from(value);
        }
    }
    values
}

fn remove_all(values: &mut Value, matches: fn(&Value, &Value) -> bool) {
    let is_rocketmq = values.get("brokers").is_some();
    remove("", values, matches, is_rocketmq);
}

fn remove(name: &str, values: &mut Value, matches: fn(&Value, &Value) -> bool, is_rocketmq: bool) {
    let Value::Object(group) = values else {
        return;
    };
    let extensions = GroupExtension::of_group(name, group, is_rocketmq);
    let is_added = |key: &str| extensions.iter().any(|it| it.defaults.contains_key(key));
    for (key, value) in &mut *group {
        if key == "connectionSecret" || !is_added(key) {
            remove(key, value, matches, is_rocketmq);
        }
    }
    for GroupExtension { defaults, .. } in &extensions {
        group.retain(|key, value| {
            !defaults
                .get(key)
                .is_some_and(|default| matches(value, default))
        });
    }
}
