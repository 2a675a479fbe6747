//! The fields that an offering adds to those of its base chart.

use midships_model::condition::word;
use midships_model::description::{ChartDescription, is_empty};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::pattern::translate;
use crate::schema::in_words;

const DEFAULT_MAX_LENGTH: u64 = 253;
/// The characters that the chart rule `text-is-printable` refuses in all values. They are repeated
/// here because that rule does not check a field that only `extraManifests` reads.
const UNPRINTABLE: &str = "\\x7f-\\x9f\u{2028}\u{2029}\u{fffe}\u{ffff}";

/// The form level at which a field is shown.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
#[schemars(rename = "Level")]
pub(super) enum FormLevel {
    /// Common settings.
    #[default]
    Basic,
    /// Less common settings.
    Advanced,
    /// Settings that require detailed product knowledge.
    Expert,
}

impl FormLevel {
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
#[schemars(rename = "Type")]
pub(super) enum OfferingFieldType {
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
#[schemars(rename = "OwnField")]
pub(super) struct OfferingDefinedField {
    /// The name of the field in the values of the offering.
    #[schemars(regex(pattern = r"^[a-z][A-Za-z0-9]*$"), length(max = 30))]
    pub name: String,
    /// The type of its value.
    #[serde(default, rename = "type")]
    pub kind: OfferingFieldType,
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
    pub level: FormLevel,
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
    /// The map keys that get the value, such as `commonLabels.example.org/cost-center`. An empty string sets nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20), inner(length(min = 1, max = 400)))]
    pub sets: Vec<String>,
}

/// One key of a map field of the base chart.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct TargetMapKey {
    pub map: String,
    pub key: String,
    /// Whether the map is a server's configuration, whose values are written as they are.
    pub is_configuration: bool,
    /// Whether a boolean must stay a boolean instead of becoming text, because the chart writes it
    /// as `yes` or `no` for the server.
    pub keeps_booleans: bool,
}

impl TargetMapKey {
    /// Splits `path` into a map field of the base chart and a key of that map. The key can contain
    /// dots.
    pub(super) fn of(path: &str, base: &ChartDescription) -> Option<Self> {
        maps(base).into_iter().find_map(|map| {
            let key = path.strip_prefix(map)?.strip_prefix('.')?;
            let kinds = base.schema_at(map)?["additionalProperties"]["type"].as_array();
            let is_configuration = kinds.is_some_and(|kinds| kinds.contains(&json!("boolean")));
            Some(Self {
                map: map.to_owned(),
                key: key.to_owned(),
                is_configuration,
                keeps_booleans: is_configuration
                    && base
                        .product()
                        .is_some_and(|product| product.translates_booleans),
            })
        })
    }

    /// Converts the value of an offering's field to the value that is stored under this map key.
    pub(super) fn entry(&self, value: &Value) -> Value {
        if self.keeps_booleans && value.is_boolean() {
            value.clone()
        } else {
            json!(word(value))
        }
    }

    /// The schema of the map's values.
    pub(super) fn member<'a>(&self, base: &'a ChartDescription) -> &'a Value {
        base.schema_at(&self.map)
            .map_or(&Value::Null, |map| &map["additionalProperties"])
    }
}

/// The paths of the fields that map names to scalars.
pub(super) fn maps(base: &ChartDescription) -> Vec<&str> {
    let is_text = |kind: &Value| {
        kind == "string" || (kind.as_array()).is_some_and(|kinds| kinds.contains(&json!("string")))
    };
    let fields = base.fields().into_iter();
    fields
        .filter(|field| is_text(&field.schema["additionalProperties"]["type"]))
        .map(|field| field.path)
        .collect()
}

impl OfferingDefinedField {
    pub(super) fn targets(&self, base: &ChartDescription) -> Vec<TargetMapKey> {
        let paths = self.sets.iter();
        paths
            .filter_map(|path| TargetMapKey::of(path, base))
            .collect()
    }

    /// Whether users can type any text.
    pub(super) fn is_free_text(&self) -> bool {
        self.kind == OfferingFieldType::String && self.choices.is_empty()
    }

    pub(super) fn default_value(&self) -> Value {
        self.default.clone().unwrap_or_else(|| match self.kind {
            OfferingFieldType::String => json!(""),
            OfferingFieldType::Integer => json!(self.minimum.unwrap_or(0)),
            OfferingFieldType::Boolean => json!(false),
        })
    }

    /// Returns an example value that is not empty, so that the base chart's rules can check the map
    /// keys that this field sets.
    pub(super) fn sample(&self, base: &ChartDescription) -> Value {
        let default = Some(self.default_value()).filter(|value| !is_empty(value));
        let of_map =
            (self.targets(base).iter()).find_map(|key| key.member(base)["enum"].get(0).cloned());
        let choice = self.choices.first().map(|choice| json!(choice));
        default.or(choice).or(of_map).unwrap_or_else(|| json!("1"))
    }

    /// Returns the values that the field's definition names: its bounds, its choices and its
    /// default. A boolean field yields both `true` and `false`.
    pub(super) fn known_values(&self) -> Vec<Value> {
        let bounds = [self.minimum, self.maximum]
            .into_iter()
            .flatten()
            .map(Value::from);
        let choices = self.choices.iter().map(|choice| json!(choice));
        let truths = [true, false].map(Value::from).into_iter();
        bounds
            .chain(choices)
            .chain(truths.filter(|_| self.kind == OfferingFieldType::Boolean))
            .chain([self.default_value()])
            .collect()
    }

    /// The field's schema, in the form that the base chart's fields have.
    pub(super) fn schema(&self, base: &ChartDescription) -> Value {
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
        let targets = self.targets(base);
        for TargetMapKey { map, key, .. } in &targets {
            let Some(map) = base.schema_at(map) else {
                continue;
            };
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
        // Default the minimum to 0 if a target map rejects negative numbers. For example, a label
        // value cannot start with a minus sign.
        let is_unsigned = self.kind == OfferingFieldType::Integer
            && (targets.iter()).any(|key| !jsonschema::is_valid(key.member(base), &json!("-1")));
        let minimum = self.minimum.or(is_unsigned.then_some(0));
        for (name, bound) in [("minimum", minimum), ("maximum", self.maximum)] {
            if let Some(bound) = bound {
                schema[name] = json!(bound);
            }
        }
        if self.is_free_text() {
            self.constrain_text(&mut schema, &targets, base);
        } else if self.kind == OfferingFieldType::String {
            let none = is_empty(&schema["default"]).then(String::new);
            let choices: Vec<String> = none.into_iter().chain(self.choices.clone()).collect();
            for help in ["x-enum-help", "x-enum-help-zh"] {
                schema[help] = json!(vec![""; choices.len()]);
            }
            schema["enum"] = json!(choices);
        }
        schema
    }

    /// Adds the patterns and the maximum length of a free-text field to its schema: the field's
    /// own, and those of the maps that it sets.
    fn constrain_text(
        &self,
        schema: &mut Value,
        targets: &[TargetMapKey],
        base: &ChartDescription,
    ) {
        // Collect each pattern with its description for error messages. Skip a pattern that cannot
        // be translated to the portable regex syntax, because another check reports it.
        let own = self.pattern.as_ref();
        let own =
            own.and_then(|own| Some((translate(own).ok()?, format!("text that matches {own}"))));
        let mut patterns = Vec::from_iter(own);
        let mut max_length = self.max_length.unwrap_or(DEFAULT_MAX_LENGTH);
        for key in targets.iter().filter(|key| !key.is_configuration) {
            let member = key.member(base);
            if let Some(choices) = member["enum"].as_array() {
                let choices: Vec<String> = choices.iter().map(word).collect();
                patterns.push((format!("^({})?$", choices.join("|")), choices.join(", ")));
            }
            let pattern = member["pattern"].as_str();
            patterns
                .extend(pattern.map(|pattern| (pattern.to_owned(), in_words(pattern).to_owned())));
            max_length = max_length.min(member["maxLength"].as_u64().unwrap_or(u64::MAX));
        }
        patterns.dedup();
        let mut words: Vec<String> = patterns.iter().map(|(_, words)| words.clone()).collect();
        words.extend(
            self.max_length
                .map(|_| format!("at most {max_length} characters")),
        );
        words.push("one line without control characters".to_owned());
        let is_verbatim = targets.iter().any(|key| key.is_configuration);
        let controls = if is_verbatim {
            r"\x00-\x08\x0a-\x1f"
        } else {
            r"\r\n"
        };
        let patterns = patterns.into_iter().map(|(pattern, _)| pattern);
        let mut patterns = patterns.chain([format!("^[^{controls}{UNPRINTABLE}]*$")]);
        schema["x-text"] = json!(true);
        schema["x-allowed"] = json!(words.join(", and "));
        schema["maxLength"] = json!(max_length);
        schema["pattern"] = json!(patterns.next());
        crate::schema::all_of(
            schema,
            patterns.map(|other| json!({ "pattern": other })).collect(),
        );
    }

    /// The patterns in the schema of a field.
    pub(super) fn patterns(schema: &Value) -> Vec<&str> {
        let parts = schema["allOf"]
            .as_array()
            .into_iter()
            .flatten()
            .chain([schema]);
        parts.filter_map(|part| part["pattern"].as_str()).collect()
    }

    /// Returns the keys in the field's definition that do not apply to its type, such as `minimum`
    /// for a string.
    pub(super) fn misplaced_keys(&self) -> Vec<&'static str> {
        let (is_string, is_integer) = (
            self.kind == OfferingFieldType::String,
            self.kind == OfferingFieldType::Integer,
        );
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
