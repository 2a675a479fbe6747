//! Attaches manifest fields to the groups of a chart's values struct.
//!
//! A released values struct cannot grow: older hook images reject unknown keys, and plan fingerprints hash its values. A newer field is
//! therefore declared in a second struct beside its group, and marked `x-manifest` in the chart's description.

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::fields::pod::{ExtendedResourceFields, ExtraPodFields, SecurityContextFields};

/// The fields of one struct, and the dotted path of the group that they extend.
struct ValuesExtension {
    group: String,
    schema: fn() -> Value,
    defaults: fn() -> Value,
}

impl ValuesExtension {
    /// The keys that lead from the root to the group.
    fn steps(&self) -> impl Iterator<Item = &str> {
        self.group.split_terminator('.')
    }

    fn group_in<'a>(&self, values: &'a mut Value) -> Option<&'a mut Map<String, Value>> {
        let group = self
            .steps()
            .try_fold(values, |group, key| group.get_mut(key));
        group?.as_object_mut()
    }

    /// Adds the fields to a chart's schema and defaults. Returns `None` if the chart lacks the group.
    fn attach(&self, schema: &mut Value, defaults: &mut Value) -> Option<()> {
        let group = self.steps().try_fold(schema, |group, key| {
            group.get_mut("properties")?.get_mut(key)
        })?;
        let properties = group.get_mut("properties")?.as_object_mut()?;
        let mut added = (self.schema)();
        let source = added["x-mutability-of"]
            .as_str()
            .and_then(|key| properties.get(key));
        mark(&mut added, source.unwrap_or(&Value::Null));
        properties.extend(added["properties"].as_object()?.clone());
        self.group_in(defaults)?
            .extend((self.defaults)().as_object()?.clone());
        Some(())
    }
}

/// Marks a field or group as `x-manifest`. A field without `x-mutability` copies that key and `x-restarts` from the schema `source`.
fn mark(schema: &mut Value, source: &Value) {
    schema["x-manifest"] = json!(true);
    if let Some(Value::Object(properties)) = schema.get_mut("properties") {
        for property in properties.values_mut() {
            mark(property, source);
        }
        return;
    }
    if schema["x-level"].is_null() {
        schema["x-level"] = json!("expert");
    }
    if schema["x-mutability"].is_null() {
        for key in ["x-mutability", "x-restarts"] {
            if let Some(value) = source.get(key) {
                schema[key] = value.clone();
            }
        }
    }
}

/// The manifest fields of one chart. Within a group, they follow the fields of the values struct in the order in which they are added.
#[derive(Default)]
pub(crate) struct ValuesExtensions(Vec<ValuesExtension>);

impl ValuesExtensions {
    /// Adds the fields of `T` to each of the groups. The path of the root is empty.
    pub(crate) fn add<T: Default + JsonSchema + Serialize>(mut self, groups: &[&str]) -> Self {
        self.0.extend(groups.iter().map(|group| ValuesExtension {
            group: (*group).to_owned(),
            schema: || {
                let settings =
                    SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
                settings
                    .into_generator()
                    .into_root_schema_for::<T>()
                    .to_value()
            },
            defaults: || json!(T::default()),
        }));
        self
    }

    /// Adds the security settings and the other fields that every `pod` group has to the `pod` groups at these paths.
    pub(crate) fn pods(self, groups: &[&str]) -> Self {
        self.add::<SecurityContextFields>(groups)
            .add::<ExtraPodFields>(groups)
    }

    /// Extends the requests and limits in `resources` of these top-level groups.
    pub(crate) fn resources(self, sections: &[&str]) -> Self {
        sections.iter().fold(self, |all, section| {
            let [requests, limits] =
                ["requests", "limits"].map(|key| format!("{section}.resources.{key}"));
            all.add::<ExtendedResourceFields>(&[&requests, &limits])
        })
    }

    /// Adds the fields to the schema and the defaults of the chart's values struct.
    pub(crate) fn attach(&self, schema: &mut Value, defaults: &mut Value) {
        for extension in &self.0 {
            let attached = extension.attach(schema, defaults);
            debug_assert!(attached.is_some(), "there is no group {}", extension.group);
        }
    }

    /// Removes the fields for which `matches` holds, given the value and the default.
    pub(crate) fn remove(&self, values: &mut Value, matches: fn(&Value, &Value) -> bool) {
        // Iterate in reverse: a later extension can add fields to a group that an earlier extension added, and that group equals its
        // default only after those fields are removed.
        for extension in self.0.iter().rev() {
            if let Some(group) = extension.group_in(values) {
                let defaults = (extension.defaults)();
                group.retain(|key, value| {
                    !defaults
                        .get(key)
                        .is_some_and(|default| matches(value, default))
                });
            }
        }
    }
}
