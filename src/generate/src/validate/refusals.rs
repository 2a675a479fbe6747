//! Turns schema violations into findings that give the value as Helm reads it, the allowed values
//! and the likely intent.

use jsonschema::ValidationError;
use jsonschema::error::{TypeKind, ValidationErrorKind};
use midships_model::description::OF_PARENTS;
use midships_model::fields::quantity::{BYTES_OR_ZERO_PATTERN, BYTES_PATTERN, CPU_PATTERN};
use midships_model::rules::{Finding, SourceSpan, Suggestion, containers};
use serde_json::Value;

use super::nearest::{is_alike, nearest};
use super::places::{dotted, join, place_of};
use super::unit;
use crate::schema;
use crate::yaml::{self, LookupResult, Node, Scalar};

/// The ID and description of each generic check of fields and YAML syntax. A chart's own rules are
/// in its rule table.
pub const CHECKS: &[(&str, &str)] = &[
    ("unknown-field", "a field that the chart does not have"),
    ("dotted-key", "a dotted path used as a key, as with `--set`"),
    ("missing-field", "a list entry without a required field"),
    ("required", "an empty required field"),
    ("wrong-type", "a value of the wrong type"),
    ("wrong-choice", "a value that is not one of the choices"),
    (
        "wrong-form",
        "a string in the wrong format, such as a name with a space",
    ),
    ("wrong-key", "a key in the wrong format"),
    (
        "wrong-length",
        "a string or list that is too long or too short",
    ),
    ("out-of-range", "a number out of range"),
    (
        containers::RULE,
        "a sidecar or init container whose name is taken",
    ),
    ("repeated-entry", "a duplicate list entry"),
    (
        "no-effect",
        "a value that other settings make ineffective (warning)",
    ),
    (
        "forbidden-change",
        "a change that an upgrade would refuse (with `--before`)",
    ),
    (
        "missing-unit",
        "a memory or storage quantity without a unit",
    ),
    ("wrong-unit", "a quantity with an unsupported unit"),
    (
        "yaml-boolean",
        "an unquoted word such as `on`, which Helm reads as a boolean, in a string field",
    ),
    (
        "yaml-number",
        "an unquoted number in a string field, or a number that YAML parsers read differently",
    ),
    (
        "yaml-sexagesimal",
        "a value such as `12:30` in a number field",
    ),
    (
        "yaml-null",
        "a list entry, or a required field of one, without a value",
    ),
    ("yaml-duplicate-key", "a duplicate key in a mapping"),
    ("yaml-key", "a key that is not a name"),
    ("yaml-documents", "a second document in the file"),
    ("yaml-document", "a file that is not a mapping"),
    ("yaml-tab", "tabs as indentation"),
    ("yaml-syntax", "invalid YAML"),
    ("yaml-encoding", "text that is not UTF-8"),
];

const SIZE_PATTERNS: [&str; 2] = [BYTES_PATTERN, BYTES_OR_ZERO_PATTERN];

/// Converts the schema violations of one document into findings.
pub(super) struct SchemaErrorReporter<'a> {
    pub(super) root: &'a Node,
    pub(super) schema: &'a Value,
}

impl SchemaErrorReporter<'_> {
    /// Returns the findings for one schema error at the path `steps`.
    pub(super) fn of(&self, steps: &[String], error: &ValidationError<'_>) -> Vec<Finding> {
        let here = schema_at(self.schema, steps);
        let steps = &self.steps_as_written(steps);
        let path = dotted(steps);
        let instance = error.instance();
        let finding = match error.kind() {
            ValidationErrorKind::AdditionalProperties { unexpected } => {
                let unknown = |name| self.unknown_field(steps, here, name);
                return unexpected.iter().map(unknown).collect();
            }
            ValidationErrorKind::PropertyNames { error } => {
                return vec![self.wrong_key(steps, here, error)];
            }
            ValidationErrorKind::Required { property } => {
                let name = property.as_str().unwrap_or_default();
                return vec![self.missing(steps, here, name)];
            }
            ValidationErrorKind::Type { kind } => self.wrong_type(steps, here, instance, kind),
            ValidationErrorKind::UniqueItems => Finding {
                rule: "repeated-entry".to_owned(),
                found: "a duplicate entry".to_owned(),
                allowed: "each entry once".to_owned(),
                hint: "remove the duplicate".to_owned(),
                ..Finding::default()
            },
            ValidationErrorKind::MaxLength { limit } => {
                let count = instance.as_str().map_or(0, |text| text.chars().count());
                Finding {
                    rule: "wrong-length".to_owned(),
                    found: format!("{}, {count} characters", shown(instance)),
                    allowed: format!("at most {limit} characters"),
                    hint: default_of(here),
                    ..Finding::default()
                }
            }
            ValidationErrorKind::MaxItems { limit } => Finding {
                rule: "wrong-length".to_owned(),
                found: format!("{} entries", instance.as_array().map_or(0, Vec::len)),
                allowed: format!("at most {limit} entries"),
                hint: default_of(here),
                ..Finding::default()
            },
            ValidationErrorKind::Enum { .. } => self.wrong_choice(steps, here, instance),
            ValidationErrorKind::Pattern { .. } => self.wrong_form(steps, here, instance),
            ValidationErrorKind::Minimum { .. } | ValidationErrorKind::Maximum { .. } => Finding {
                rule: "out-of-range".to_owned(),
                found: self.as_written(steps, instance),
                allowed: described(here),
                hint: nearest_bound(here, error.kind()),
                ..Finding::default()
            },
            _ => Finding {
                rule: "wrong-form".to_owned(),
                found: shown(instance),
                allowed: described(here),
                hint: default_of(here),
                ..Finding::default()
            },
        };
        vec![Finding {
            path,
            place: self.place(steps),
            ..finding
        }]
    }

    /// Finds numbers that pass the schema, but that other YAML parsers read as different numbers or
    /// as strings.
    pub(super) fn ambiguous_numbers(&self) -> Vec<Finding> {
        let mut findings = Vec::new();
        self.differing(&mut Vec::new(), self.root, &mut findings);
        findings
    }

    fn differing(&self, steps: &mut Vec<String>, node: &Node, findings: &mut Vec<Finding>) {
        match &node.content {
            yaml::NodeContent::Mapping(entries) => {
                for entry in entries {
                    steps.push(entry.key.clone());
                    self.differing(steps, &entry.node, findings);
                    steps.pop();
                }
            }
            yaml::NodeContent::List(nodes) => {
                for (index, node) in nodes.iter().enumerate() {
                    steps.push(index.to_string());
                    self.differing(steps, node, findings);
                    steps.pop();
                }
            }
            yaml::NodeContent::Scalar(scalar) => {
                let here = schema_at(self.schema, steps);
                if takes(here, "number") && is_read_differently(scalar) {
                    findings.push(Finding {
                        path: dotted(steps),
                        rule: "yaml-number".to_owned(),
                        found: format!("{}, which Helm reads as {}", scalar.text, scalar.value),
                        allowed: "plain decimal numbers".to_owned(),
                        hint: "write the number in decimal, without leading zeros or underscores"
                            .to_owned(),
                        place: Some(node.place),
                        suggestion: is_unmistakable(scalar).then(|| Suggestion {
                            place: node.place,
                            text: scalar.value.to_string(),
                        }),
                        ..Finding::default()
                    });
                }
            }
        }
    }

    /// Returns the path as the user wrote it. Normalization moves resources other than CPU and
    /// memory under `other`, so that segment is removed again.
    fn steps_as_written(&self, steps: &[String]) -> Vec<String> {
        let mut written = steps.to_vec();
        if matches!(steps, [.., group, _] if group == "other") && self.found(steps).is_none() {
            written.remove(steps.len() - 2);
        }
        written
    }

    fn found(&self, steps: &[String]) -> Option<LookupResult<'_>> {
        self.root.at(steps)
    }

    fn scalar(&self, steps: &[String]) -> Option<(&Scalar, SourceSpan)> {
        let node = self.found(steps)?.node;
        node.scalar().map(|scalar| (scalar, node.place))
    }

    /// The value as the user wrote it.
    fn as_written(&self, steps: &[String], instance: &Value) -> String {
        match self.scalar(steps) {
            Some((scalar, _)) if scalar.is_plain => {
                let value = instance.to_string();
                if scalar.text == value {
                    value
                } else {
                    format!("{}, which Helm reads as {value}", scalar.text)
                }
            }
            _ => shown(instance),
        }
    }

    /// Returns the source position of the value at `steps`, or of its nearest parent in the file.
    fn place(&self, steps: &[String]) -> Option<SourceSpan> {
        (1..=steps.len())
            .rev()
            .find_map(|length| self.found(&steps[..length]).map(place_of))
    }

    fn unknown_field(&self, steps: &[String], here: &Value, name: &String) -> Finding {
        let group = dotted(steps);
        let known: Vec<&str> = here["properties"]
            .as_object()
            .into_iter()
            .flat_map(|properties| properties.keys().map(String::as_str))
            .filter(|name| !(steps.is_empty() && OF_PARENTS.contains(name)))
            .collect();
        let around = self.found(steps);
        let entry = around.and_then(|found| found.node.entry(name));
        let mut finding = Finding {
            path: join(&group, name),
            rule: "unknown-field".to_owned(),
            found: "an unknown field".to_owned(),
            allowed: known.join(", "),
            place: entry.map(|entry| entry.place),
            ..Finding::default()
        };
        if let Some(entry) = entry.filter(|entry| entry.written != entry.key) {
            return Finding {
                rule: "yaml-boolean".to_owned(),
                found: format!("the key {}, which Helm reads as `{name}`", entry.written),
                hint: "quote the key, or remove the field".to_owned(),
                ..finding
            };
        }
        if let Some((last, above)) = self.dotted_field(steps, name) {
            return Finding {
                rule: "dotted-key".to_owned(),
                found: "a dotted key".to_owned(),
                allowed: "nested keys".to_owned(),
                hint: format!("nest `{last}` under `{above}`; only `--set` accepts dotted paths"),
                suggestion: entry.and_then(|entry| self.nested(entry)),
                ..finding
            };
        }
        if let Some(hint) = image_hint(&group, name) {
            return Finding { hint, ..finding };
        }
        let near = nearest(name, &known);
        let elsewhere = self.groups_with(name);
        finding.hint = match near {
            Some(near) if is_alike(near, name) || elsewhere.is_empty() => {
                let is_free = around.is_some_and(|found| found.node.entry(near).is_none());
                finding.suggestion = entry.filter(|_| is_free).map(|entry| Suggestion {
                    place: entry.place,
                    text: near.to_owned(),
                });
                format!("did you mean `{near}`?")
            }
            _ if !elsewhere.is_empty() => {
                let groups: Vec<String> =
                    elsewhere.iter().map(|group| format!("`{group}`")).collect();
                format!("`{name}` belongs under {}", groups.join(" or "))
            }
            _ => "remove the field".to_owned(),
        };
        finding
    }

    /// If a dotted key is a valid field path, splits it into its last segment and its parent path.
    fn dotted_field<'b>(&self, steps: &[String], name: &'b str) -> Option<(&'b str, &'b str)> {
        let (above, last) = name.rsplit_once('.')?;
        let mut path = steps.to_vec();
        path.extend(name.split('.').map(ToOwned::to_owned));
        let is_known = !schema_at(self.schema, &path)["type"].is_null();
        is_known.then_some((last, above))
    }

    /// Suggests nested keys for a top-level dotted key, unless the file already has that group.
    fn nested(&self, entry: &yaml::MappingEntry) -> Option<Suggestion> {
        let (first, _) = entry.key.split_once('.')?;
        let is_possible = entry.place.column == 1
            && entry.node.scalar().is_some()
            && self.root.entry(first).is_none();
        let lines = entry.key.split('.').enumerate();
        let lines: Vec<String> = lines
            .map(|(depth, name)| format!("{}{name}", "  ".repeat(depth)))
            .collect();
        is_possible.then(|| Suggestion {
            place: entry.place,
            text: lines.join(":\n"),
        })
    }

    /// Returns the paths of up to three values groups that have a field called `name`.
    fn groups_with(&self, name: &str) -> Vec<String> {
        fn collect(path: &str, schema: &Value, name: &str, found: &mut Vec<String>) {
            for (key, inner) in schema["properties"].as_object().into_iter().flatten() {
                if key == name && !path.is_empty() {
                    found.push(path.to_owned());
                }
                collect(&join(path, key), inner, name, found);
            }
        }
        let mut found = Vec::new();
        collect("", self.schema, name, &mut found);
        found.truncate(3);
        found
    }

    fn wrong_key(&self, steps: &[String], here: &Value, error: &ValidationError<'_>) -> Finding {
        let name = error.instance().as_str().unwrap_or_default();
        let around = self.found(steps);
        let entry = around.and_then(|found| found.node.entry(name));
        let known = here["propertyNames"]["enum"]
            .as_array()
            .into_iter()
            .flatten();
        let known: Vec<&str> = known.filter_map(Value::as_str).collect();
        Finding {
            path: join(&dotted(steps), name),
            rule: "wrong-key".to_owned(),
            found: format!("the key `{name}`"),
            allowed: match error.kind() {
                ValidationErrorKind::Pattern { .. } => {
                    let pattern = here["propertyNames"]["pattern"].as_str();
                    let words = schema::in_words(pattern.unwrap_or_default());
                    format!("keys of the form: {words}")
                }
                ValidationErrorKind::MaxLength { limit } => {
                    format!("keys of at most {limit} characters")
                }
                ValidationErrorKind::Enum { .. } => known.join(", "),
                _ => "other keys".to_owned(),
            },
            hint: nearest(name, &known).map_or_else(
                || "rename the key".to_owned(),
                |near| format!("did you mean `{near}`?"),
            ),
            place: entry.map(|entry| entry.place),
            ..Finding::default()
        }
    }

    /// Reports a missing field, which was either removed by `null` or omitted from a list item.
    fn missing(&self, steps: &[String], here: &Value, name: &str) -> Finding {
        let mut inner = steps.to_vec();
        inner.push(name.to_owned());
        let allowed = described(&here["properties"][name]);
        let path = dotted(&inner);
        let place = self.place(&inner);
        if self.found(&inner).is_none() {
            return Finding {
                path,
                rule: "missing-field".to_owned(),
                found: "no value".to_owned(),
                allowed,
                hint: format!("add `{name}` here"),
                place,
                ..Finding::default()
            };
        }
        null_finding(path, allowed, place)
    }

    fn wrong_type(
        &self,
        steps: &[String],
        here: &Value,
        instance: &Value,
        kind: &TypeKind,
    ) -> Finding {
        if instance.is_null() {
            return null_finding(String::new(), described(here), None);
        }
        // A version field accepts numbers, so report an unknown version instead of suggesting
        // quotes.
        if instance.is_number()
            && steps == ["version"]
            && here["enum"].is_array()
            && let Some((scalar, _)) = self.scalar(steps)
        {
            return self.wrong_version(steps, here, &scalar.text);
        }
        let allowed = match schema::allowed(here) {
            words if words.is_empty() => types(kind),
            words => words,
        };
        let mut rule = "wrong-type";
        let mut finding = Finding {
            found: format!("{}, {}", shown(instance), kind_of(instance)),
            allowed,
            hint: default_of(here),
            ..Finding::default()
        };
        let Some((scalar, place)) = self.scalar(steps) else {
            finding.rule = String::from(rule);
            return finding;
        };
        let suggest = |text: String| Some(Suggestion { place, text });
        let pattern = here["pattern"].as_str().unwrap_or_default();
        match instance {
            Value::Number(_) if SIZE_PATTERNS.contains(&pattern) => {
                let number = &scalar.text;
                rule = "missing-unit";
                finding.found = format!("{number} without a unit");
                finding.hint = format!("add a unit: {number}Mi or {number}Gi");
            }
            Value::Number(_) | Value::Bool(_) if scalar.is_plain && takes(here, "string") => {
                let is_boolean = instance.is_boolean();
                rule = if is_boolean {
                    "yaml-boolean"
                } else {
                    "yaml-number"
                };
                finding.found = format!(
                    "{} without quotes, which Helm reads as {}",
                    scalar.text,
                    named(instance)
                );
                let quoted = Value::String(scalar.text.clone());
                if accepts(here, &quoted) {
                    finding.hint = format!("write it in quotes: {quoted}");
                    finding.suggestion = suggest(quoted.to_string());
                }
            }
            Value::String(_) if scalar.is_plain && sexagesimal(&scalar.text).is_some() => {
                let number = sexagesimal(&scalar.text).unwrap_or_default();
                rule = "yaml-sexagesimal";
                finding.found = format!(
                    "{}, which Helm reads as a string and other YAML parsers as {number}",
                    scalar.text
                );
                if accepts(here, &Value::from(number)) {
                    finding.hint = format!("write the number: {number}");
                }
            }
            Value::String(text) if takes(here, "object") && lacks_space_after_colon(text) => {
                finding.hint = String::from("write a space after the colon");
            }
            Value::String(text) => {
                let alone = number_before_unit(&dotted(steps), text).map(Value::from);
                let is_good = |value: &Value| accepts(here, value);
                if let Some(alone) = alone.filter(is_good) {
                    finding.hint = format!("write the number without its unit: {alone}");
                    finding.suggestion = suggest(alone.to_string());
                } else if let Some(bare) = text
                    .parse::<i64>()
                    .map(Value::from)
                    .ok()
                    .or_else(|| yaml::plain(text))
                    .filter(is_good)
                {
                    finding.hint = format!("write it without quotes: {bare}");
                    finding.suggestion = suggest(bare.to_string());
                }
            }
            _ => {}
        }
        finding.rule = String::from(rule);
        finding
    }

    /// Reports an unknown version that was written as a number. YAML drops a trailing zero, so 8.1
    /// may mean either 8.1 or 8.10.
    fn wrong_version(&self, steps: &[String], here: &Value, number: &str) -> Finding {
        let mut finding = self.wrong_choice(steps, here, &number.into());
        let longer = format!(" {number}0");
        if finding
            .allowed
            .split(", ")
            .any(|choice| choice.ends_with(&longer))
        {
            finding.hint = format!(
                "write the full name, because the number {number}0 is also read as {number}"
            );
            finding.suggestion = None;
        }
        finding
    }

    fn wrong_choice(&self, steps: &[String], here: &Value, instance: &Value) -> Finding {
        let choices: Vec<&str> = here["enum"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .collect();
        let near = instance.as_str().and_then(|text| {
            // First look for a version that was written without its product name, such as `9.1` for
            // `Valkey 9.1`.
            let suffix = format!(" {text}");
            choices
                .iter()
                .copied()
                .find(|choice| choice.ends_with(&suffix))
                .or_else(|| nearest(text, &choices))
        });
        Finding {
            rule: "wrong-choice".to_owned(),
            found: shown(instance),
            allowed: choices.join(", "),
            hint: match near {
                Some(near) => format!("did you mean `{near}`?"),
                None => default_of(here),
            },
            suggestion: self.suggested(steps, near),
            ..Finding::default()
        }
    }

    fn wrong_form(&self, steps: &[String], here: &Value, instance: &Value) -> Finding {
        let text = instance.as_str().unwrap_or_default();
        let pattern = here["pattern"].as_str().unwrap_or_default();
        let (is_amount, meant) = if SIZE_PATTERNS.contains(&pattern) {
            (true, unit::bytes(text))
        } else if pattern == CPU_PATTERN {
            (true, unit::cpu(text))
        } else {
            (false, None)
        };
        let meant = meant.filter(|meant| accepts(here, &Value::String(meant.clone())));
        let has_digits = is_amount && text.starts_with(|first: char| first.is_ascii_digit());
        let is_number = has_digits && text.chars().all(|letter| letter.is_ascii_digit());
        let rule = match (has_digits, is_number && SIZE_PATTERNS.contains(&pattern)) {
            (_, true) => "missing-unit",
            (true, false) => "wrong-unit",
            (false, false) => "wrong-form",
        };
        Finding {
            rule: rule.to_owned(),
            found: shown(instance),
            allowed: described(here),
            hint: match &meant {
                Some(meant) => format!("did you mean {meant}?"),
                None if rule == "missing-unit" => {
                    format!("add a unit: {text}Mi or {text}Gi")
                }
                None => default_of(here),
            },
            suggestion: self.suggested(steps, meant.as_deref()),
            ..Finding::default()
        }
    }

    fn suggested(&self, steps: &[String], text: Option<&str>) -> Option<Suggestion> {
        let (_, place) = self.scalar(steps)?;
        text.map(|text| Suggestion {
            place,
            text: text.to_owned(),
        })
    }
}

/// Returns the hint for an image key that other charts have and this one lacks, such as
/// `image.digest`. The usual hint to remove or rename the key would select a different image.
fn image_hint(group: &str, name: &str) -> Option<String> {
    match (group.rsplit('.').next()?, name) {
        ("image", "digest" | "sha") => Some(format!(
            "append the digest to {group}.tag, as in TAG@sha256:DIGEST"
        )),
        ("image", "registry") => Some(format!(
            "set imageRegistry, or start {group}.repository with the registry"
        )),
        _ => None,
    }
}

fn null_finding(path: String, allowed: String, place: Option<SourceSpan>) -> Finding {
    Finding {
        path,
        rule: "yaml-null".to_owned(),
        found: "no value".to_owned(),
        allowed,
        hint: "set a value, or remove the entry".to_owned(),
        place,
        ..Finding::default()
    }
}

/// Whether `schema` accepts `value`. Unlike `jsonschema::is_valid`, this does not panic if
/// [`schema_at`] found no schema.
fn accepts(schema: &Value, value: &Value) -> bool {
    jsonschema::validator_for(schema).is_ok_and(|validator| validator.is_valid(value))
}

/// Returns the subschema for the value at the path `steps`.
fn schema_at<'a>(mut schema: &'a Value, steps: &[String]) -> &'a Value {
    for step in steps {
        schema = match schema["properties"].get(step) {
            Some(property) => property,
            None if schema["items"].is_object() => &schema["items"],
            None => {
                let mut patterns = schema["patternProperties"]
                    .as_object()
                    .into_iter()
                    .flatten();
                let name = Value::from(step.as_str());
                patterns
                    .find(|(pattern, _)| accepts(&serde_json::json!({ "pattern": pattern }), &name))
                    .map_or(&schema["additionalProperties"], |(_, property)| property)
            }
        };
    }
    schema
}

/// Whether a schema accepts a JSON type. `integer` counts as `number`.
fn takes(schema: &Value, kind: &str) -> bool {
    let is_kind = |value: &Value| value == kind || (kind == "number" && value == "integer");
    match &schema["type"] {
        Value::Array(kinds) => kinds.iter().any(is_kind),
        one => is_kind(one),
    }
}

/// Whether a number without quotes is octal, binary or has underscores: YAML 1.1 and 1.2 differ about all of these.
fn is_read_differently(scalar: &Scalar) -> bool {
    let digits = scalar.text.trim_start_matches(['+', '-']);
    let mut letters = digits.chars();
    let is_zero_led = letters.next() == Some('0')
        && letters
            .next()
            .is_some_and(|second| second.is_ascii_digit() || "oObB".contains(second));
    scalar.is_plain && scalar.value.is_number() && (is_zero_led || digits.contains('_'))
}

/// Whether a number's base is unambiguous: it is for `0o10`, but not for `010`.
fn is_unmistakable(scalar: &Scalar) -> bool {
    let digits = scalar.text.trim_start_matches(['+', '-']);
    !digits.starts_with('0') || digits.starts_with("0o") || digits.starts_with("0b")
}

/// Parses a number that repeats the field's own unit, such as `512m` for a field in megabytes or
/// `30s` for a field in seconds.
fn number_before_unit(path: &str, text: &str) -> Option<u64> {
    let end = text.find(|letter: char| !letter.is_ascii_digit())?;
    let (digits, unit) = text.split_at(end);
    let units: &[&str] = if path.ends_with("Megabytes") {
        &["m", "mb", "mi", "mib"]
    } else if path.ends_with("Seconds") {
        &["s", "sec", "seconds"]
    } else {
        &[]
    };
    let unit = unit.trim().to_lowercase();
    units
        .contains(&unit.as_str())
        .then(|| digits.parse().ok())?
}

/// Whether text looks like `key:value`, without the space after the colon.
fn lacks_space_after_colon(text: &str) -> bool {
    text.split_once(':')
        .is_some_and(|(key, _)| key.bytes().all(|byte| byte.is_ascii_alphanumeric()))
}

/// Parses a base-60 number such as `12:30`, as YAML 1.1 parsers do.
fn sexagesimal(text: &str) -> Option<u64> {
    let mut parts = text.split(':');
    let first = parts.next()?.parse::<u32>().ok()?;
    let mut number = u64::from(first);
    let mut count = 0;
    for part in parts {
        let digit = part.parse::<u64>().ok().filter(|digit| *digit < 60)?;
        number = number.checked_mul(60)?.checked_add(digit)?;
        count += 1;
    }
    (count > 0).then_some(number)
}

fn nearest_bound(schema: &Value, kind: &ValidationErrorKind) -> String {
    let (ValidationErrorKind::Minimum { limit: bound }
    | ValidationErrorKind::Maximum { limit: bound }) = kind
    else {
        return default_of(schema);
    };
    match default_of(schema) {
        default if default.is_empty() => format!("the nearest allowed value is {bound}"),
        default => format!("the nearest allowed value is {bound}; {default}"),
    }
}

fn default_of(schema: &Value) -> String {
    match &schema["default"] {
        Value::Null => String::new(),
        default => format!("the default is {default}"),
    }
}

fn types(kind: &TypeKind) -> String {
    match kind {
        TypeKind::Single(one) => type_in_words(&one.to_string()),
        TypeKind::Multiple(many) => many
            .into_iter()
            .map(|one| type_in_words(&one.to_string()))
            .collect::<Vec<_>>()
            .join(" or "),
    }
}

fn type_in_words(name: &str) -> String {
    let words = match name {
        "array" => "a list",
        "boolean" => "true or false",
        "integer" => "an integer",
        "number" => "a number",
        "object" => "a mapping",
        "string" => "a string",
        other => other,
    };
    words.to_owned()
}

fn described(schema: &Value) -> String {
    match schema::allowed(schema) {
        words if !words.is_empty() => words,
        _ => match &schema["type"] {
            Value::String(kind) => type_in_words(kind),
            _ => "see the chart's values.yaml".to_owned(),
        },
    }
}

fn shown(value: &Value) -> String {
    // Mask first, because a password is no longer recognized once its URL is cut off.
    let text = crate::Masker::default().value("", value).to_string();
    if text.chars().count() > 60 {
        let start: String = text.chars().take(57).collect();
        return format!("{start}…");
    }
    text
}

/// Formats a value for a message, and labels a number as "the number N".
fn named(value: &Value) -> String {
    match value {
        Value::Number(number) => format!("the number {number}"),
        other => other.to_string(),
    }
}

/// The kind of a value, in words.
pub(super) fn kind_of(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "a string",
        Value::Array(_) => "a list",
        Value::Object(_) => "a mapping",
    }
}
