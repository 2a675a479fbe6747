//! The fields that an offering adds to those of its base chart.

use midships_model::description::{Description, is_empty};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

const DEFAULT_MAX_LENGTH: u64 = 253;

/// The form level at which a field is shown.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Level {
    /// Common settings.
    #[default]
    Basic,
    /// Less common settings.
    Advanced,
    /// Settings that require detailed product knowledge.
    Expert,
}

impl Level {
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Basic => "basic",
            Self::Advanced => "advanced",
            Self::Expert => "expert",
        }
    }
}

/// The type of a field.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Type {
    /// One line of text.
    #[default]
    String,
    /// A whole number.
    Integer,
    /// True or false.
    Boolean,
}

/// A field of the offering's own. It sets keys of maps, or is read by `extraManifests` as `.Values.NAME`.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct OwnField {
    /// The name of the field in the values of the offering.
    #[schemars(regex(pattern = r"^[a-z][A-Za-z0-9]*$"), length(max = 30))]
    pub name: String,
    /// The type of its value.
    #[serde(default, rename = "type")]
    pub kind: Type,
    /// Form title.
    #[schemars(length(min = 1, max = 60))]
    pub title: String,
    /// Form title in Chinese. Defaults to the title.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60))]
    pub title_zh: Option<String>,
    /// Help text.
    #[schemars(length(min = 1, max = 1000))]
    pub help: String,
    /// Help text in Chinese. Defaults to the help text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 1000))]
    pub help_zh: Option<String>,
    /// The form level at which the field is shown.
    #[serde(default)]
    pub level: Level,
    /// The default value. Without one, a string is empty, an integer is its minimum or 0, and a boolean is false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("type" = ["string", "integer", "boolean", "null"]))]
    pub default: Option<Value>,
    /// Require a non-empty string.
    #[serde(default)]
    pub required: bool,
    /// The allowed values of a string.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 50), inner(length(min = 1, max = 200)), extend("uniqueItems" = true))]
    pub choices: Vec<String>,
    /// A regular expression that a non-empty string must match in full.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 500))]
    pub pattern: Option<String>,
    /// The maximum length of a string. Defaults to 253.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000))]
    pub max_length: Option<u64>,
    /// The minimum of an integer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = -1e15, max = 1e15))]
    pub minimum: Option<i64>,
    /// The maximum of an integer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = -1e15, max = 1e15))]
    pub maximum: Option<i64>,
    /// The map keys that get the value as text, such as `commonLabels.example.org/cost-center`. An empty string sets nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20), inner(length(min = 1, max = 400)))]
    pub sets: Vec<String>,
}

/// One key of a map field of the base chart.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct MapKey {
    pub map: String,
    pub key: String,
}

impl MapKey {
    /// Splits a path after the map field that it starts with. The key can contain dots.
    pub(super) fn of(path: &str, base: &Description) -> Option<Self> {
        maps(base).into_iter().find_map(|map| {
            let key = path.strip_prefix(map)?.strip_prefix('.')?;
            Some(Self {
                map: map.to_owned(),
                key: key.to_owned(),
            })
        })
    }
}

/// The paths of the fields that map names to scalars.
pub(super) fn maps(base: &Description) -> Vec<&str> {
    let is_text = |kind: &Value| {
        kind == "string" || (kind.as_array()).is_some_and(|kinds| kinds.contains(&json!("string")))
    };
    let fields = base.fields().into_iter();
    fields
        .filter(|field| is_text(&field.schema["additionalProperties"]["type"]))
        .map(|field| field.path)
        .collect()
}

impl OwnField {
    pub(super) fn targets(&self, base: &Description) -> Vec<MapKey> {
        let paths = self.sets.iter();
        paths.filter_map(|path| MapKey::of(path, base)).collect()
    }

    /// Whether users can type any text.
    pub(super) fn is_free_text(&self) -> bool {
        self.kind == Type::String && self.choices.is_empty()
    }

    pub(super) fn default_value(&self) -> Value {
        self.default.clone().unwrap_or_else(|| match self.kind {
            Type::String => json!(""),
            Type::Integer => json!(self.minimum.unwrap_or(0)),
            Type::Boolean => json!(false),
        })
    }

    /// A value that sets the field's keys, so that the base chart's rules can check them.
    pub(super) fn sample(&self) -> Value {
        let default = Some(self.default_value()).filter(|value| !is_empty(value));
        default.unwrap_or_else(|| json!(self.choices.first().map_or("1", String::as_str)))
    }

    /// The default, the bounds and the choices.
    pub(super) fn known_values(&self) -> Vec<Value> {
        let bounds = [self.minimum, self.maximum]
            .into_iter()
            .flatten()
            .map(Value::from);
        let choices = self.choices.iter().map(|choice| json!(choice));
        bounds
            .chain(choices)
            .chain([self.default_value()])
            .collect()
    }

    /// The field's schema, in the form that the base chart's fields have.
    pub(super) fn schema(&self, base: &Description) -> Value {
        let mut schema = json!({
            "title": self.title,
            "description": self.help,
            "type": self.kind,
            "x-title-zh": self.title_zh.as_ref().unwrap_or(&self.title),
            "x-help-zh": self.help_zh.as_ref().unwrap_or(&self.help),
            "x-level": self.level.word(),
            "x-mutability": "online",
            "default": self.default_value(),
        });
        let own = self.pattern.iter();
        let mut patterns: Vec<Value> = own.map(|own| json!(format!("^(?:{own})?$"))).collect();
        let mut max_length = self.max_length.unwrap_or(DEFAULT_MAX_LENGTH);
        for MapKey { map, key } in self.targets(base) {
            let Some(map) = base.schema_at(&map) else {
                continue;
            };
            let member = &map["additionalProperties"];
            patterns.extend(member.get("pattern").cloned());
            max_length = max_length.min(member["maxLength"].as_u64().unwrap_or(u64::MAX));
            let online_keys = map["x-online-keys"].as_array();
            if map["x-mutability"] != "online"
                && schema["x-mutability"] != "create-only"
                && online_keys.is_none_or(|keys| !keys.contains(&json!(key)))
            {
                for name in ["x-mutability", "x-restarts"] {
                    if let Some(value) = map.get(name) {
                        schema[name] = value.clone();
                    }
                }
            }
        }
        if self.required {
            schema["x-required"] = json!(true);
        }
        for (name, bound) in [("minimum", self.minimum), ("maximum", self.maximum)] {
            if let Some(bound) = bound {
                schema[name] = json!(bound);
            }
        }
        if self.is_free_text() {
            schema["x-text"] = json!(true);
            schema["maxLength"] = json!(max_length);
            if patterns.is_empty() || self.pattern.is_some() {
                patterns.push(json!(ONE_LINE));
            }
            patterns.dedup();
            schema["pattern"] = patterns.remove(0);
            let others = patterns.iter().map(|other| json!({ "pattern": other }));
            crate::schema::all_of(&mut schema, others.collect());
        } else if self.kind == Type::String {
            let none = is_empty(&schema["default"]).then(String::new);
            let choices: Vec<String> = none.into_iter().chain(self.choices.clone()).collect();
            for help in ["x-enum-help", "x-enum-help-zh"] {
                schema[help] = json!(vec![""; choices.len()]);
            }
            schema["enum"] = json!(choices);
        }
        schema
    }

    /// The keys of the field that its type does not have.
    pub(super) fn misplaced_keys(&self) -> Vec<&'static str> {
        let (is_string, is_integer) = (self.kind == Type::String, self.kind == Type::Integer);
        let keys = [
            ("required", self.required && !is_string),
            ("choices", !self.choices.is_empty() && !is_string),
            ("pattern", self.pattern.is_some() && !self.is_free_text()),
            (
                "maxLength",
                self.max_length.is_some() && !self.is_free_text(),
            ),
            ("minimum", self.minimum.is_some() && !is_integer),
            ("maximum", self.maximum.is_some() && !is_integer),
        ];
        let keys = keys.into_iter();
        keys.filter_map(|(key, is_misplaced)| is_misplaced.then_some(key))
            .collect()
    }
}

/// Text without line breaks. A rule of the base chart refuses other control characters.
const ONE_LINE: &str = r"^[^\r\n]*$";
