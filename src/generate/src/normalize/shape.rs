//! Normalizes values to their canonical spelling, using a reduced form of the chart's schema.

use std::collections::BTreeMap;

use midships_model::fields::quantity::{
    BYTES_OR_ZERO_PATTERN, BYTES_PATTERN, CPU_PATTERN, MIN_PLAIN_BYTES, QUANTITY_PATTERN,
    RESOURCE_NAME_PATTERN,
};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::scalars::{self, VersionSpellings};

/// The spellings that a value accepts in addition to its canonical one.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum NormalizationKind {
    /// A group of fields: any may be absent or null, and `x-` keys are ignored.
    Group,
    /// A `requests` or `limits` group. Resources other than CPU and memory are moved under its
    /// `other` key.
    Resources,
    /// A size, which may be a number of bytes.
    Bytes,
    /// Any other quantity, which may be a number.
    Quantity,
    /// A list of Secret names, each of which may be `{name: NAME}`.
    Secrets,
    /// A string, which may be a number or a boolean.
    Text,
    /// A version, which may be a number, in lower case or without its product.
    Version,
}

impl NormalizationKind {
    pub(super) fn of(schema: &Value) -> Option<Self> {
        let is_field = schema["x-group"].is_string() || schema["$schema"].is_string();
        if is_field && schema["properties"].is_object() {
            let names = &schema["properties"]["other"]["propertyNames"]["pattern"];
            return Some(if names == RESOURCE_NAME_PATTERN {
                Self::Resources
            } else {
                Self::Group
            });
        }
        match schema["pattern"].as_str() {
            Some(BYTES_PATTERN | BYTES_OR_ZERO_PATTERN) => Some(Self::Bytes),
            Some(CPU_PATTERN | QUANTITY_PATTERN) => Some(Self::Quantity),
            _ if schema["x-text"] == true => Some(Self::Text),
            _ if !VersionSpellings::of(schema).aliases.is_empty() => Some(Self::Version),
            _ => (schema["x-widget"] == "secret" && schema["items"]["type"] == "string")
                .then_some(Self::Secrets),
        }
    }
}

/// How to normalize one value. Kubernetes objects that the chart passes through are not normalized,
/// and keep their nulls.
#[derive(Debug, Serialize)]
pub(crate) struct NormalizationSchema {
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<NormalizationKind>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    fields: BTreeMap<String, NormalizationSchema>,
    /// The shape of each list item or map value.
    #[serde(skip_serializing_if = "Option::is_none")]
    each: Option<Box<NormalizationSchema>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    default: Option<Value>,
    /// The value that `null` stands for, if `null` clears the field instead of restoring its
    /// default.
    #[serde(skip_serializing_if = "Option::is_none")]
    cleared: Option<Value>,
    /// Whether the chart records that it has filled in the default.
    #[serde(rename = "isPinned", skip_serializing_if = "std::ops::Not::not")]
    is_pinned: bool,
    #[serde(flatten)]
    versions: VersionSpellings,
    /// The schema of a map's keys. Helm checks a key even if its value is null.
    #[serde(skip)]
    keys: Option<Value>,
}

impl NormalizationSchema {
    /// Derives the normalization rules for a value from its JSON Schema.
    pub(crate) fn of(schema: &Value) -> Self {
        let kind = NormalizationKind::of(schema);
        let properties = schema["properties"].as_object().into_iter().flatten();
        let fields = properties.map(|(name, property)| {
            let mut field = Self::of(property);
            field.cleared = field.cleared.filter(|_| is_required(schema, name));
            (name.clone(), field)
        });
        let each = [&schema["items"], &schema["additionalProperties"]];
        let each = each.into_iter().find(|inner| inner.is_object());
        let cleared = match &schema["default"] {
            Value::Array(_) => Some(json!([])),
            Value::Object(_) => Some(json!({})),
            _ => (schema["pattern"] == CPU_PATTERN).then(|| json!("")),
        };
        let mut shape = Self {
            kind,
            fields: fields.collect(),
            each: each.map(|inner| Box::new(Self::of(inner))),
            default: schema.get("default").cloned(),
            cleared: cleared.filter(|cleared| *cleared != schema["default"]),
            is_pinned: schema["x-pinned"] == true,
            versions: VersionSpellings::of(schema),
            keys: schema.get("propertyNames").cloned(),
        };
        if scalars::text_member(schema).is_some()
            && let Some(member) = shape.fields.get_mut("value").or(shape.each.as_deref_mut())
        {
            member.kind = Some(NormalizationKind::Text);
        }
        shape
    }

    /// The normalization rules for a field, map value or list item of this value.
    pub(crate) fn member(&self, key: &str) -> Option<&Self> {
        self.fields.get(key).or(self.each.as_deref())
    }

    /// Whether YAML changes the unquoted text `written` when it reads it as the number or boolean
    /// `value`, as with `1.10`, `yes` and `010`.
    pub(crate) fn is_misread(&self, written: &str, value: &Value) -> bool {
        let VersionSpellings { aliases, ambiguous } = &self.versions;
        let read = value.to_string();
        match self.kind {
            Some(NormalizationKind::Text) => {
                scalars::as_text(value).is_some_and(|text| !text.eq_ignore_ascii_case(written))
            }
            Some(NormalizationKind::Version) if value.is_number() => {
                (aliases.contains_key(&read) || ambiguous.contains_key(&read))
                    && written.strip_suffix(".0").unwrap_or(written) != read
            }
            _ => false,
        }
    }

    /// Normalizes values that were merged with the defaults. Invalid input is left for the schema to report.
    pub(crate) fn normalize(&self, value: &mut Value) {
        self.rewrite(value, true);
    }

    /// Normalizes a subset of a chart's values, without adding the fields that are absent.
    pub(crate) fn normalize_partial(&self, values: &mut Map<String, Value>) {
        self.rewrite_mapping(values, false);
    }

    fn is_group(&self) -> bool {
        matches!(
            self.kind,
            Some(NormalizationKind::Group | NormalizationKind::Resources)
        )
    }

    fn defaults(&self) -> Option<Value> {
        if !self.is_group() {
            return self.default.clone();
        }
        let fields = self.fields.iter();
        Some(
            fields
                .filter_map(|(name, field)| Some((name.clone(), field.defaults()?)))
                .collect(),
        )
    }

    fn rewrite(&self, value: &mut Value, is_complete: bool) {
        let text = match self.kind {
            Some(NormalizationKind::Text) => scalars::as_text(value),
            Some(NormalizationKind::Version) => {
                self.versions.aliases.get(&value.to_string()).cloned()
            }
            _ => None,
        };
        if let Some(text) = text {
            *value = text.into();
        }
        match value {
            Value::Object(members) => self.rewrite_mapping(members, is_complete),
            Value::Array(items) => {
                for item in items {
                    let is_reference = item
                        .as_object()
                        .is_some_and(|item| item.keys().eq(["name"]));
                    if self.kind == Some(NormalizationKind::Secrets) && is_reference {
                        *item = item["name"].take();
                    } else if let Some(each) = &self.each {
                        each.rewrite(item, is_complete);
                    }
                }
            }
            Value::Number(number) => {
                let amount = number.as_f64().unwrap_or_default();
                let is_size = amount == 0.0 || amount >= f64::from(MIN_PLAIN_BYTES);
                if self.kind == Some(NormalizationKind::Quantity)
                    || (self.kind == Some(NormalizationKind::Bytes) && is_size)
                {
                    *value = json!(amount.to_string());
                }
            }
            _ => {}
        }
    }

    fn rewrite_mapping(&self, members: &mut Map<String, Value>, is_complete: bool) {
        if self.is_group() {
            members.retain(|key, _| !key.starts_with("x-"));
            for (name, field) in &self.fields {
                if members.get(name).map_or(is_complete, Value::is_null)
                    && let Some(value) = field.cleared.clone().or_else(|| field.defaults())
                {
                    members.insert(name.clone(), value);
                }
            }
        }
        if self.kind == Some(NormalizationKind::Resources) {
            self.collect_other_resources(members);
        }
        members.retain(|key, member| {
            let Some(shape) = self.member(key) else {
                return true;
            };
            shape.rewrite(member, is_complete);
            let is_invalid = |keys: &Value| !jsonschema::is_valid(keys, &json!(key));
            !member.is_null() || self.keys.as_ref().is_some_and(is_invalid)
        });
    }

    fn collect_other_resources(&self, members: &mut Map<String, Value>) {
        let schema = json!({ "pattern": RESOURCE_NAME_PATTERN });
        let unknown = members.keys().filter(|key| !self.fields.contains_key(*key));
        let names: Vec<_> = unknown
            .filter(|key| jsonschema::is_valid(&schema, &json!(key)))
            .cloned()
            .collect();
        for name in names {
            let amount = members.shift_remove(&name).unwrap_or_default();
            if let Value::Object(other) = members.entry("other").or_insert_with(|| json!({}))
                && !amount.is_null()
            {
                other.insert(name, amount);
            }
        }
    }
}

pub(super) fn is_required(schema: &Value, name: &str) -> bool {
    let names = schema["required"].as_array();
    names.is_some_and(|names| names.iter().any(|required| required == name))
}
