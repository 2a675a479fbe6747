//! Generates the part of `values.schema.json` from which a portal renders its install form. Each
//! field has one type, each choice appears once, and only keys that the portal reads are kept.

use midships_model::condition::{ConditionTerm, FieldCondition, at, word};
use midships_model::description::{ChartDescription, is_empty, is_within};
use serde_json::{Map, Value, json};

use super::fields::LEVELS;
use super::texts::Language;
use crate::schema;

/// The largest number of fields in a group for which the `OpenShift` console keeps their order. In
/// a larger group, it only puts the required fields first.
const MOST_ORDERED: usize = 8;
/// The keywords that a portal can check while the user types.
const CONSTRAINTS: [&str; 6] = [
    "enum",
    "pattern",
    "minimum",
    "maximum",
    "minLength",
    "maxLength",
];

/// A portal that draws its form from `values.schema.json`.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum PortalDialect {
    OpenShift,
    KubeSphere,
    KubeGems,
}

/// The fields and options from which a portal's form schema is generated.
pub(crate) struct FormSchemaBuilder<'a> {
    pub dialect: PortalDialect,
    pub language: Language,
    pub fields: &'a ChartDescription,
    /// Whether to leave out the help of groups and the notes about later changes.
    pub is_short: bool,
    /// The paths of the fields that the form shows first, in order.
    pub essentials: Vec<&'a str>,
    /// The values that the portal starts with.
    pub defaults: &'a Value,
    pub omitted: &'a [String],
}

impl FormSchemaBuilder<'_> {
    /// Returns the schema of the form's root object.
    pub(crate) fn schema(&self) -> Value {
        self.group("", self.fields.schema())
            .unwrap_or_else(|| json!({ "type": "object", "properties": {} }))
    }

    /// Returns the form schema of a group of fields, without title or help. Returns `None` if the
    /// portal can render none of the fields.
    fn group(&self, path: &str, schema: &Value) -> Option<Value> {
        let mut members: Vec<_> = schema["properties"]
            .as_object()?
            .iter()
            .filter_map(|(name, property)| {
                let place = if path.is_empty() {
                    name.clone()
                } else {
                    format!("{path}.{name}")
                };
                let member = self.member(&place, property, self.fields.condition(path))?;
                Some((self.rank(&place), name.clone(), member))
            })
            .collect();
        members.sort_by_key(|(rank, ..)| *rank);
        let mut group = json!({ "type": "object" });
        if self.dialect == PortalDialect::OpenShift && members.len() > MOST_ORDERED {
            // Mark the essential fields as required, so that OpenShift shows them first. Skip those
            // with an empty default: OpenShift drops empty values, and validation would then report
            // them as missing.
            let first = members.iter().filter(|(rank, _, member)| {
                rank.0 == 0
                    && member
                        .get("default")
                        .is_none_or(|default| !is_empty(default))
            });
            group["required"] = first.map(|(_, name, _)| json!(name)).collect();
        }
        let properties: Map<_, _> = members
            .into_iter()
            .map(|(_, name, member)| (name, member))
            .collect();
        (!properties.is_empty()).then(|| {
            group["properties"] = Value::Object(properties);
            group
        })
    }

    /// Returns a field's sort key: essential fields first, then by level. A group ranks as its
    /// first field.
    fn rank(&self, path: &str) -> (usize, usize) {
        if let Some(place) = self
            .essentials
            .iter()
            .position(|essential| is_within(essential, path))
        {
            return (0, place);
        }
        let level = self.fields.schema_at(path).map_or(0, lowest_level);
        (1, level)
    }

    fn member(&self, path: &str, schema: &Value, inherited: &FieldCondition) -> Option<Value> {
        if schema["x-hidden"] == true || self.omitted.iter().any(|omitted| omitted == path) {
            return None;
        }
        let default = at(self.defaults, path)?;
        let is_group = schema["properties"].is_object();
        let mut member = if is_group {
            self.group(path, schema)?
        } else {
            self.input(schema)?
        };
        let mut help = match (self.is_short, is_group) {
            (true, true) => String::new(),
            (true, false) | (false, true) => self.language.help(schema),
            (false, false) => self.language.help_and_change(schema),
        };
        let terms = self.fields.condition(path).terms.iter();
        let own = FieldCondition {
            terms: terms
                .filter(|term| !inherited.terms.contains(term))
                .cloned()
                .collect(),
        };
        if !own.is_always() && !self.hide(&mut member, &own) {
            help = self.sentence(
                &help,
                &format!("Applies only when {own}."),
                &format!("仅当 {own} 时生效。"),
            );
        }
        if !is_group {
            member["default"] = default.clone();
            help = self.language.with_unmaintained(&help, schema);
            self.adapt_input(&mut member, &mut help);
        }
        if self.dialect != PortalDialect::OpenShift {
            member["form"] = json!(true);
        }
        member["title"] = json!(self.language.title(schema));
        if !help.is_empty() {
            member["description"] = json!(help);
        }
        Some(member)
    }

    fn sentence(&self, help: &str, english: &str, chinese: &str) -> String {
        let space = self.language.choose(" ", "");
        format!("{help}{space}{}", self.language.choose(english, chinese))
            .trim_start()
            .to_owned()
    }

    /// Returns the schema of the form input for a field, or `None` if only the portal's YAML editor
    /// can set the field.
    pub(crate) fn input(&self, schema: &Value) -> Option<Value> {
        // A quantity may also be a number, but a form input submits it as a string.
        let is_text = schema["type"]
            .as_array()
            .is_some_and(|kinds| kinds.contains(&json!("string")));
        let kind = if is_text {
            "string"
        } else {
            schema["type"].as_str()?
        };
        let mut input = json!({ "type": kind });
        match kind {
            "string" | "integer" | "boolean" => {
                let is_numeric = |key: &str| key.ends_with("imum");
                for key in CONSTRAINTS
                    .into_iter()
                    .filter(|key| is_numeric(key) == (kind == "integer") || *key == "enum")
                {
                    if let Some(constraint) = schema.get(key) {
                        input[key] = constraint.clone();
                    }
                }
            }
            "array" if self.dialect == PortalDialect::OpenShift && schema["x-widget"] != "yaml" => {
                input["items"] = self.input(&schema["items"])?;
            }
            "object" if self.dialect == PortalDialect::OpenShift => {
                for (name, property) in schema["properties"].as_object()? {
                    let Some(mut inner) = self.input(property) else {
                        continue;
                    };
                    let title = self.language.title(property);
                    inner["title"] = json!(if title.is_empty() { name } else { &title });
                    inner["description"] = json!(self.language.help(property));
                    input["properties"][name] = inner;
                }
                let required = schema["required"].as_array().into_iter().flatten();
                if !required
                    .clone()
                    .all(|name| input["properties"].get(word(name)).is_some())
                {
                    return None;
                }
                input["required"] = required.cloned().collect();
                input.get("properties")?;
            }
            _ => return None,
        }
        Some(input)
    }

    fn adapt_input(&self, input: &mut Value, help: &mut String) {
        let choices: Vec<String> = input["enum"]
            .as_array()
            .into_iter()
            .flatten()
            .map(word)
            .collect();
        let is_listed = match self.dialect {
            PortalDialect::OpenShift => true,
            // KubeSphere 3 renders these choices as a dropdown, and KubeSphere 4 as a text input.
            PortalDialect::KubeSphere => {
                if !choices.is_empty() && input["type"] == "string" {
                    input["render"] = json!("select");
                    input["options"] = choices
                        .iter()
                        .map(|choice| json!({ "label": choice, "value": choice }))
                        .collect();
                }
                false
            }
            // KubeGems never lets a dropdown be empty. Any other input may be empty only if it has
            // a pattern or a minimum length of 0.
            PortalDialect::KubeGems => {
                if choices.iter().any(String::is_empty) {
                    input
                        .as_object_mut()
                        .map(|input| input.shift_remove("enum"));
                }
                let may_be_empty =
                    input["default"] == "" || input["minimum"] == 0 || input["default"] == 0;
                if may_be_empty && input.get("pattern").is_none() {
                    input["minLength"] = json!(0);
                }
                input["enum"].is_array() && input["type"] == "string"
            }
        };
        if !is_listed && !choices.is_empty() {
            let choices: Vec<String> = choices
                .into_iter()
                .filter(|choice| !choice.is_empty())
                .collect();
            let list = choices.join(self.language.choose(", ", "、"));
            *help = self.sentence(
                help,
                &format!("One of: {list}."),
                &format!("可选值：{list}。"),
            );
        }
    }

    /// Hides a field or group in the form while `condition` is false. Returns whether the portal
    /// can express the whole condition.
    fn hide(&self, member: &mut Value, condition: &FieldCondition) -> bool {
        match self.dialect {
            PortalDialect::OpenShift => false,
            PortalDialect::KubeGems => {
                member["hidden"] = schema::hidden_unless(condition);
                true
            }
            // KubeSphere compares only one field with one value, so prefer the pair that hides the
            // field under the default values.
            PortalDialect::KubeSphere => {
                let pairs = |term: &ConditionTerm| {
                    term.others
                        .iter()
                        .map(|value| (term.path.clone(), value.clone()))
                        .collect::<Vec<_>>()
                };
                let pairs: Vec<_> = condition.terms.iter().flat_map(pairs).collect();
                let at_first = pairs
                    .iter()
                    .find(|(path, value)| at(self.defaults, path) == Some(value));
                if let Some((path, value)) = at_first.or(pairs.first()) {
                    member["hidden"] = json!({ "value": path, "condition": value });
                }
                pairs.len() <= 1
            }
        }
    }
}

/// The index in [`LEVELS`] of a field, or of the most basic field of a group.
fn lowest_level(schema: &Value) -> usize {
    let lowest = match schema["properties"].as_object() {
        Some(properties) => properties.values().map(lowest_level).min(),
        None => LEVELS.iter().position(|level| schema["x-level"] == *level),
    };
    lowest.unwrap_or(LEVELS.len())
}
