//! Predicts how a new version of an offering affects the releases of the previous version.

use midships_model::change::{Change, Effect};
use midships_model::condition::at;
use midships_model::description::{Field, is_empty};
use midships_model::risk::{Assessment, Risk};
use midships_model::rules::{Finding, REQUIRED};
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::Offering;
use super::completion::put;
use crate::validate::ValidateError;
use crate::yaml;

/// The schema keys that decide which values a field accepts.
const BOUNDS: [&str; 9] = [
    "type",
    "enum",
    "minimum",
    "maximum",
    "maxLength",
    "maxItems",
    "pattern",
    "allOf",
    "x-required",
];

/// The result of comparing two versions of an offering.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct Comparison {
    /// Whether every release can upgrade with its current values: the given releases, or any release if none were given.
    pub compatible: bool,
    /// The fields whose values the new version may refuse.
    pub fields: Vec<NarrowedField>,
    /// The result for each release that the caller gave. If none was given, the results are for
    /// sample releases: one with the defaults of each size preset, and examples that cannot
    /// upgrade.
    pub releases: Vec<ReleaseUpgrade>,
}

/// A field that accepts fewer values than before.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct NarrowedField {
    /// The field's path.
    pub path: String,
    /// A description of how the field was narrowed, in English.
    pub text: String,
}

/// Whether a release can move to the new version.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum UpgradeOutcome {
    /// The release can upgrade with its current values.
    Upgrades,
    /// The release's current values are refused, but other values are accepted.
    NeedsNewValues,
    /// The upgrade is refused with any values that were tried.
    Stranded,
    /// The previous version also refuses the release's values, so nothing was compared.
    InvalidValues,
}

/// The effect of the new offering version on one release.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct ReleaseUpgrade {
    /// The name of the release's values file, or a description of its values.
    pub name: String,
    /// Whether the release can upgrade.
    pub outcome: UpgradeOutcome,
    /// Why the release's current values are refused.
    pub refusals: Vec<String>,
    /// The edits that must be made to the release's values before the upgrade. `changes` assumes
    /// that they were made.
    pub edits: Vec<String>,
    /// The fields that change, under their paths in the base chart.
    pub changes: Vec<Change>,
    /// Data loss, downtime and preconditions of the upgrade.
    pub risks: Vec<Risk>,
}

impl Offering {
    /// Compares this version with the previous one. `releases` holds the name and the values of each release to check.
    ///
    /// # Errors
    /// If values cannot be validated, which is a bug.
    pub fn compare(
        &self,
        previous: &Self,
        releases: &[(String, String)],
    ) -> Result<Comparison, ValidateError> {
        let versions = VersionPair {
            old: previous,
            new: self,
        };
        let mut upgrades = Vec::new();
        for (name, text) in releases {
            let findings = previous.validate(text, None)?;
            upgrades.push(if findings.is_empty() {
                versions.upgrade(
                    name,
                    &yaml::compose(text.trim_start_matches('\u{feff}'))
                        .root
                        .value(),
                )?
            } else {
                ReleaseUpgrade::refused(name, UpgradeOutcome::InvalidValues, &findings)
            });
        }
        if releases.is_empty() {
            let size = previous.completion.size_field().unwrap_or_default();
            let sizes = previous.completion.sizes();
            for name in &sizes {
                upgrades.push(versions.upgrade(
                    &format!("a release of {size} {name}"),
                    &json!({ size: name }),
                )?);
            }
            // A release that names no size follows the default one.
            upgrades.push(versions.upgrade("a release with the defaults", &json!({}))?);
        }
        let mut fields = Vec::new();
        let has_stranded = upgrades
            .iter()
            .any(|upgrade| upgrade.outcome == UpgradeOutcome::Stranded);
        let defaults_upgrade = upgrades
            .iter()
            .all(|upgrade| upgrade.outcome == UpgradeOutcome::Upgrades);
        for field in previous
            .description()
            .fields()
            .iter()
            .filter(|_| versions.have_one_base())
        {
            let text = versions.narrowing(field);
            // A rule between two fields can refuse a value of a field whose own bounds are unchanged.
            let is_exposed = previous.form().schema_at(field.path).is_some();
            // Skip the examples if even the default values cannot upgrade, because each example
            // would repeat that error.
            if releases.is_empty()
                && !has_stranded
                && (text.is_some() || is_exposed && defaults_upgrade)
            {
                upgrades.extend(versions.refused_example(field, text.is_some())?);
            }
            fields.extend(text.map(|text| NarrowedField {
                path: field.path.to_owned(),
                text,
            }));
        }
        let all_upgrade = upgrades
            .iter()
            .all(|upgrade| upgrade.outcome == UpgradeOutcome::Upgrades);
        Ok(Comparison {
            compatible: all_upgrade && (fields.is_empty() || !releases.is_empty()),
            fields,
            releases: upgrades,
        })
    }

    /// Returns the boundary values of a field: its minimum, its maximum and each of its choices.
    fn extremes(&self, path: &str) -> Vec<Value> {
        let Some(schema) = self.description().schema_at(path) else {
            return Vec::new();
        };
        let mut values = schema["enum"].as_array().cloned().unwrap_or_default();
        values.extend(
            ["maximum", "minimum"]
                .iter()
                .filter_map(|key| schema.get(key).cloned()),
        );
        values.extend(schema["default"].as_bool().map(|default| json!(!default)));
        for range in self
            .completion
            .ranges
            .iter()
            .filter(|range| range.path == path)
        {
            values.extend(
                range
                    .maximum
                    .iter()
                    .chain(&range.minimum)
                    .map(|bound| json!(bound)),
            );
        }
        values
    }
}

impl ReleaseUpgrade {
    fn refused(name: &str, outcome: UpgradeOutcome, findings: &[Finding]) -> Self {
        Self {
            name: name.to_owned(),
            outcome,
            refusals: findings.iter().map(ToString::to_string).collect(),
            edits: Vec::new(),
            changes: Vec::new(),
            risks: Vec::new(),
        }
    }
}

struct VersionPair<'a> {
    old: &'a Offering,
    new: &'a Offering,
}

impl VersionPair<'_> {
    fn have_one_base(&self) -> bool {
        self.old.base() == self.new.base()
    }

    /// How a field of the previous version accepts fewer values now.
    fn narrowing(&self, field: &Field<'_>) -> Option<String> {
        let Some(new) = self.new.description().schema_at(field.path) else {
            return Some("can no longer be set".to_owned());
        };
        let old = field.schema;
        let is_less = |low: &Value, high: &Value| low.as_i64() < high.as_i64();
        let is_tighter = |key: &&str| match (*key, &old[*key], &new[*key]) {
            (_, _, Value::Null) => false,
            (_, Value::Null, _) => true,
            ("enum", Value::Array(old), Value::Array(new)) => {
                !old.iter().all(|value| new.contains(value))
            }
            ("minimum", old, new) => is_less(old, new),
            ("maximum" | "maxLength" | "maxItems", old, new) => is_less(new, old),
            (_, old, new) => old != new,
        };
        let [old_range, new_range] = [self.old, self.new].map(|offering| {
            let mut ranges = offering.completion.ranges.iter();
            ranges.find(|range| range.path == field.path)
        });
        match new_range {
            Some(range) if old_range.is_none_or(|old| !range.contains(old)) => {
                Some(format!("now allows {}", range.words().0))
            }
            _ if new["x-required"] == true && old["x-required"] != true => {
                Some("is now required".to_owned())
            }
            _ => BOUNDS
                .iter()
                .any(is_tighter)
                .then(|| format!("now allows {}", crate::schema::allowed(new))),
        }
    }

    /// Finds an example release that sets only this field and cannot upgrade with its values. A
    /// narrowed field is already reported, so its example counts only if no other values allow the
    /// upgrade.
    fn refused_example(
        &self,
        field: &Field<'_>,
        is_narrowed: bool,
    ) -> Result<Option<ReleaseUpgrade>, ValidateError> {
        let mut values = self.old.extremes(field.path);
        if field.schema["type"] == "string" && values.is_empty() {
            // Names and volume sizes have no bounds to test, so try one sample of each.
            values = vec![json!("other"), json!("1Ti")];
        }
        for value in values {
            let mut given = json!({});
            put(&mut given, field.path, &value);
            if errors(self.old, &given)?
                .iter()
                .all(|finding| finding.rule == REQUIRED)
            {
                let name = format!("a release with {}: {}", field.path, yaml::scalar(&value));
                let upgrade = self.upgrade(&name, &given)?;
                let is_refused = upgrade.outcome != UpgradeOutcome::Upgrades;
                if upgrade.outcome == UpgradeOutcome::Stranded || is_refused && !is_narrowed {
                    return Ok(Some(upgrade));
                }
            }
        }
        Ok(None)
    }

    /// Upgrades a release with its values. If they are refused, it tries the nearest values that the new version allows.
    fn upgrade(&self, name: &str, given: &Value) -> Result<ReleaseUpgrade, ValidateError> {
        let mut upgrade = ReleaseUpgrade::refused(name, UpgradeOutcome::Stranded, &[]);
        if !self.have_one_base() {
            let (old, new) = (self.old.base(), self.new.base());
            upgrade.refusals.push(format!(
                "chart: a release of {old} cannot become one of {new}"
            ));
            return Ok(upgrade);
        }
        let current = self.old.merged(&given.to_string());
        // An example release has no values for the fields that were required before.
        let mut findings = errors(self.new, given)?;
        let missing = errors(self.old, given)?;
        findings.retain(|finding| missing.iter().all(|known| known.path != finding.path));
        upgrade
            .refusals
            .extend(findings.iter().map(ToString::to_string));
        let mut values = settable(
            given,
            self.new.description().schema(),
            "",
            &mut upgrade.edits,
        );
        let mut paths: Vec<String> = findings
            .iter()
            .map(|finding| finding.path.clone())
            .collect();
        for change in self.refused(&current, &values) {
            let (old, new) = (yaml::scalar(&change.old), yaml::scalar(&change.new));
            upgrade.refusals.push(format!(
                "{}: {old} would become {new}. {}",
                change.path, change.text
            ));
            paths.push(change.path);
        }
        if !paths.is_empty() {
            // The refusal may name a locked field, and depend on one that the release sets.
            let fields = self.new.description().fields().into_iter();
            let own = fields.filter(|field| at(&values, field.path).is_some());
            let own = own
                .map(|field| field.path)
                .chain(self.new.completion.size_field());
            let others: Vec<String> = own
                .map(str::to_owned)
                .filter(|path| !paths.contains(path))
                .collect();
            paths.extend(others);
        }
        for path in paths {
            if let Some(value) = self.better_value(&current, &values, &path)? {
                upgrade
                    .edits
                    .push(format!("set {path} to {}", yaml::scalar(&value)));
                put(&mut values, &path, &value);
            } else if self.is_required(&path) && findings.iter().any(|finding| finding.path == path)
            {
                upgrade.edits.push(format!("set {path}"));
            }
        }
        if self.count_obstacles(&current, &values, "")?.1 == 0 {
            upgrade.outcome = if upgrade.refusals.is_empty() {
                UpgradeOutcome::Upgrades
            } else {
                UpgradeOutcome::NeedsNewValues
            };
        }
        let assessment = self.assess(&current, &values);
        (upgrade.changes, upgrade.risks) = (assessment.changes, assessment.risks);
        Ok(upgrade)
    }

    /// The changes from a release's `current` values, with their defaults, to `values` in the new version.
    fn assess(&self, current: &Value, values: &Value) -> Assessment {
        let wanted = self.new.merged(&values.to_string());
        self.new
            .target()
            .assess(&self.old.target(), current, &wanted)
    }

    fn refused(&self, current: &Value, values: &Value) -> Vec<Change> {
        let mut changes = self.assess(current, values).changes;
        changes.retain(|change| change.effect == Effect::Refused);
        changes
    }

    fn is_required(&self, path: &str) -> bool {
        let schema = self.new.description().schema_at(path);
        schema.is_some_and(|schema| schema["x-required"] == true)
    }

    /// Returns whether the field at `path` is invalid, and the number of errors and refused
    /// changes. Required fields are ignored, because only the user can supply their values.
    fn count_obstacles(
        &self,
        current: &Value,
        values: &Value,
        path: &str,
    ) -> Result<(bool, usize), ValidateError> {
        let mut errors = errors(self.new, values)?;
        errors.retain(|finding| finding.rule != REQUIRED && !self.is_required(&finding.path));
        let is_invalid = errors.iter().any(|finding| finding.path == path);
        Ok((
            is_invalid,
            errors.len() + self.refused(current, values).len(),
        ))
    }

    /// Returns the value of a field that causes the fewest errors and refusals, or `None` if no
    /// candidate beats its current value.
    fn better_value(
        &self,
        current: &Value,
        values: &Value,
        path: &str,
    ) -> Result<Option<Value>, ValidateError> {
        let Some(schema) = self.new.description().schema_at(path) else {
            return Ok(None);
        };
        let (kept, default) = (at(current, path).cloned(), schema.get("default").cloned());
        let candidates = kept
            .into_iter()
            .chain(self.new.extremes(path))
            .chain(default);
        let (mut best, mut better) = (self.count_obstacles(current, values, path)?, None);
        for candidate in candidates.filter(|value| !self.is_required(path) || !is_empty(value)) {
            if best == (false, 0) {
                break;
            }
            let mut edited = values.clone();
            put(&mut edited, path, &candidate);
            let found = self.count_obstacles(current, &edited, path)?;
            if found < best {
                (best, better) = (found, Some(candidate));
            }
        }
        Ok(better)
    }
}

fn errors(offering: &Offering, values: &Value) -> Result<Vec<Finding>, ValidateError> {
    offering.validate(&values.to_string(), None)
}

/// The values without the fields that a schema lacks. Each removal is added to `edits`.
fn settable(values: &Value, schema: &Value, path: &str, edits: &mut Vec<String>) -> Value {
    let Some(properties) = schema["properties"].as_object() else {
        return values.clone();
    };
    let mut kept = Map::new();
    for (name, value) in values.as_object().into_iter().flatten() {
        let path = format!("{path}{name}");
        match properties.get(name) {
            Some(schema) => {
                kept.insert(
                    name.clone(),
                    settable(value, schema, &format!("{path}."), edits),
                );
            }
            // Normalization accepts these beside a group's fields.
            None if name.starts_with("x-")
                || properties.contains_key("other") && name.contains(['/', '-']) =>
            {
                kept.insert(name.clone(), value.clone());
            }
            None => edits.push(format!("remove {path}")),
        }
    }
    Value::Object(kept)
}
