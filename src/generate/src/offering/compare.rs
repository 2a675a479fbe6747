//! Predicts how a new version of an offering affects the releases of the previous version.
//!
//! The functions behind `midships check --before` and `midships change` decide whether values are
//! refused. This module only chooses the releases and the edited values to pass to them.

use midships_model::change::{ChangeEffect, FieldChange};
use midships_model::condition::at;
use midships_model::description::{FieldDescription, is_empty};
use midships_model::risk::{RiskKind, UpgradeAssessment, UpgradeRisk};
use midships_model::rules::{Finding, REQUIRED, Severity};
use serde::Serialize;
use serde_json::{Value, json};

use super::Offering;
use super::candidates::{self, distance};
use super::narrowing::{Bounds, narrowing};
use crate::validate::{self};
use crate::yaml;
use midships_model::condition::put;

/// The result of comparing two versions of an offering.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct OfferingComparison {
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
pub struct NarrowedField {
    /// The field's path.
    pub path: String,
    /// A description of how the field was narrowed, in English.
    pub text: String,
}

/// Whether a release can move to the new version.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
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
    pub changes: Vec<FieldChange>,
    /// Data loss, downtime and preconditions of the upgrade.
    pub risks: Vec<UpgradeRisk>,
}

impl Offering {
    /// Compares this version with the previous one. `releases` holds the name and the values of each release to check.
    #[must_use]
    pub fn compare(&self, previous: &Self, releases: &[(String, String)]) -> OfferingComparison {
        let versions = OfferingVersionPair {
            old: previous,
            new: self,
        };
        let mut upgrades = Vec::new();
        for (name, text) in releases {
            let findings = previous.errors(text);
            upgrades.push(if findings.is_empty() {
                versions.upgrade(name, text)
            } else {
                ReleaseUpgrade::refused(name, UpgradeOutcome::InvalidValues, &findings)
            });
        }
        if releases.is_empty() {
            let size = previous.completion.size_field().unwrap_or_default();
            for name in previous.completion.sizes() {
                let text = json!({ size: name }).to_string();
                upgrades.push(versions.upgrade(&format!("a release of {size} {name}"), &text));
            }
            // Also test a release that sets no size, because it gets whichever size is the default.
            upgrades.push(versions.upgrade("a release with the defaults", "{}"));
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
            let text = match self.bounds(field.path) {
                Some(new) => previous
                    .bounds(field.path)
                    .and_then(|old| narrowing(old, new)),
                None => Some(NarrowedField::LOCKED.to_owned()),
            };
            // Also test form fields whose bounds are unchanged, because a rule that relates two
            // fields can still refuse their values.
            let is_exposed = previous.form().schema_at(field.path).is_some();
            // Skip the examples if even the default values cannot upgrade, because each example
            // would repeat that error.
            if releases.is_empty()
                && !has_stranded
                && (text.is_some() || is_exposed && defaults_upgrade)
            {
                upgrades.extend(versions.refused_example(field, text.is_some()));
            }
            fields.extend(text.map(|text| NarrowedField {
                path: field.path.to_owned(),
                text,
            }));
        }
        let all_upgrade = upgrades
            .iter()
            .all(|upgrade| upgrade.outcome == UpgradeOutcome::Upgrades);
        OfferingComparison {
            compatible: all_upgrade && (fields.is_empty() || !releases.is_empty()),
            fields,
            releases: upgrades,
        }
    }

    /// The errors that `midships check` reports for values.
    fn errors(&self, text: &str) -> Vec<Finding> {
        let mut findings = self.validate(text, None);
        findings.extend(self.rejected_directives(text));
        findings.retain(|finding| finding.severity == Severity::Error);
        findings
    }

    fn bounds(&self, path: &str) -> Option<Bounds<'_>> {
        let mut ranges = self.completion.ranges.iter();
        Some((
            self.description().schema_at(path)?,
            ranges.find(|range| range.path == path),
        ))
    }
}

impl NarrowedField {
    /// The description of a field that users can no longer set in the new offering version.
    pub const LOCKED: &str = "can no longer be set";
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

struct OfferingVersionPair<'a> {
    old: &'a Offering,
    new: &'a Offering,
}

impl OfferingVersionPair<'_> {
    fn have_one_base(&self) -> bool {
        self.old.base() == self.new.base()
    }

    /// Finds an example release that sets only this field, and that cannot upgrade with its values.
    /// If the field is already reported as narrowed, returns the example only if no other values
    /// allow the upgrade either.
    fn refused_example(
        &self,
        field: &FieldDescription<'_>,
        is_narrowed: bool,
    ) -> Option<ReleaseUpgrade> {
        let mut values = self
            .old
            .bounds(field.path)
            .map(candidates::extremes)
            .unwrap_or_default();
        if field.schema["type"] == "string" && values.is_empty() {
            // Names and volume sizes have no bounds to test, so try one sample of each.
            values = vec![json!("other"), json!("1Ti")];
        }
        for value in values {
            let mut given = json!({});
            put(&mut given, field.path, &value);
            if self
                .old
                .errors(&given.to_string())
                .iter()
                .all(|finding| finding.rule == REQUIRED)
            {
                let name = format!("a release with {}: {}", field.path, yaml::scalar(&value));
                let upgrade = self.upgrade(&name, &given.to_string());
                let is_refused = upgrade.outcome != UpgradeOutcome::Upgrades;
                if upgrade.outcome == UpgradeOutcome::Stranded || is_refused && !is_narrowed {
                    return Some(upgrade);
                }
            }
        }
        None
    }

    /// Predicts the upgrade of a release with the values in `text`. If they are refused, searches
    /// for the nearest values that the new version allows.
    fn upgrade(&self, name: &str, text: &str) -> ReleaseUpgrade {
        if !self.have_one_base() {
            let (old, new) = (self.old.base(), self.new.base());
            let mut upgrade = ReleaseUpgrade::refused(name, UpgradeOutcome::Stranded, &[]);
            upgrade.refusals.push(format!(
                "chart: a release of {old} cannot become one of {new}"
            ));
            return upgrade;
        }
        let current = self.old.merged(text);
        // Collect the required fields that have no value, as in an example release. Only the user
        // knows their values, so errors about them are ignored.
        let missing = self.old.description().missing(&current);
        let mut attempt = UpgradeValuesSearch {
            old: self.old,
            new: self.new,
            left_to_user: missing.iter().map(|field| field.path.to_owned()).collect(),
            current,
            values: yaml::compose(text).root.value(),
            findings: Vec::new(),
            edits: Vec::new(),
        };
        attempt.findings = attempt.refusals(text);
        let mut upgrade =
            ReleaseUpgrade::refused(name, UpgradeOutcome::Upgrades, &attempt.findings);
        if !attempt.findings.is_empty() {
            attempt.repair();
            upgrade.outcome = if attempt.findings.is_empty() {
                UpgradeOutcome::NeedsNewValues
            } else {
                UpgradeOutcome::Stranded
            };
        }
        let assessment = attempt.assess(&attempt.values);
        if !attempt.edits.is_empty() {
            let warning = attempt.warning(&assessment);
            upgrade.edits = attempt
                .edits
                .iter()
                .map(|edit| format!("{edit}{warning}"))
                .collect();
        }
        (upgrade.changes, upgrade.risks) = (assessment.changes, assessment.risks);
        upgrade
    }
}

/// The search for values with which one release can upgrade.
struct UpgradeValuesSearch<'a> {
    old: &'a Offering,
    new: &'a Offering,
    /// The release's values in the previous version, with their defaults.
    current: Value,
    /// The required fields whose values only the user knows. They count as valid.
    left_to_user: Vec<String>,
    /// The release's values after the edits.
    values: Value,
    /// The errors that the new offering version reports for `values`.
    findings: Vec<Finding>,
    /// The edits made so far, as instructions for the user, such as `set replicas to 3`.
    edits: Vec<String>,
}

impl UpgradeValuesSearch<'_> {
    /// The errors of `midships check --before` for an upgrade to these values.
    fn refusals(&self, text: &str) -> Vec<Finding> {
        let mut findings = self.new.errors(text);
        findings.retain(|finding| !self.left_to_user.contains(&finding.path));
        let before = self.old.target().complete(&self.current);
        findings.extend(validate::forbidden_from(&self.new.target(), &before, text));
        findings
    }

    /// What `midships change` reports for an upgrade to these values.
    fn assess(&self, values: &Value) -> UpgradeAssessment {
        let wanted = self.new.merged(&values.to_string());
        (self.new.target()).assess(&self.old.target(), &self.current, &wanted)
    }

    /// Returns a copy of the values with the field at `path` set to `value`, or removed if `value`
    /// is `None`.
    fn with(&self, path: &str, value: Option<&Value>) -> Value {
        let mut values = self.values.clone();
        match value {
            Some(value) => put(&mut values, path, value),
            None => remove(&mut values, path),
        }
        values
    }

    fn edit(&mut self, instruction: String, values: Value) {
        self.findings = self.refusals(&values.to_string());
        self.values = values;
        self.edits.push(instruction);
    }

    /// Edits the values, one field at a time, until nothing is refused or no field is left.
    fn repair(&mut self) {
        let new = self.new.description();
        for finding in self.findings.clone() {
            // Remove each refused value that is not a settable field of the new version: a locked
            // field, or an entry of a map.
            let values = self.with(&finding.path, None);
            let is_entry = new.schema_at(&finding.path).is_none();
            if is_entry && values != self.values {
                self.edit(format!("remove {}", finding.path), values);
            }
        }
        // Try the fields that the release sets too, not only those that the errors name. An error
        // about a locked field may be caused by one of them.
        let fields = new.fields();
        let given = fields
            .iter()
            .map(|field| field.path)
            .filter(|path| at(&self.values, path).is_some());
        let others: Vec<&str> = given.chain(self.new.completion.size_field()).collect();
        let mut tried: Vec<String> = Vec::new();
        while !self.findings.is_empty() {
            let named = self.findings.iter().map(|finding| finding.path.as_str());
            let related = self.findings.iter().flat_map(|finding| &finding.related);
            let related = related.map(|related| related.path.as_str());
            // Also try `replaceVolumes` in the group of each refused field, because it allows a
            // smaller volume or another StorageClass.
            let switches = (named.clone())
                .filter_map(|path| Some(format!("{}.replaceVolumes", path.rsplit_once('.')?.0)));
            let paths = named.chain(others.iter().copied()).chain(related);
            let Some(path) =
                (paths.map(str::to_owned).chain(switches)).find(|path| !tried.contains(path))
            else {
                break;
            };
            let is_required = new
                .schema_at(&path)
                .is_some_and(|schema| schema["x-required"] == true);
            if let Some(value) = self.nearest_value(&path, is_required) {
                let text = format!("set {path} to {}", yaml::scalar(&value));
                self.edit(text, self.with(&path, Some(&value)));
            } else if is_required && is_invalid(&self.findings, &path) {
                self.left_to_user.push(path.clone());
                self.edit(format!("set {path}"), self.values.clone());
            }
            tried.push(path);
        }
    }

    /// Returns the value nearest to the field's current one that removes an error without causing
    /// another. If there is none, returns the nearest value that is valid for the field itself,
    /// because editing another field may fix the errors that it causes.
    fn nearest_value(&self, path: &str, is_required: bool) -> Option<Value> {
        let bounds = self.new.bounds(path)?;
        let complete = self.old.target().complete(&self.current);
        let kept = at(&self.current, path).or(at(&complete, path));
        if is_required && kept.is_none_or(is_empty) {
            return None;
        }
        let kept = kept.unwrap_or(&bounds.0["default"]);
        let is_named = self.findings.iter().any(|finding| finding.path == path);
        let mut values = candidates::around(kept, bounds, is_named);
        values.retain(|value| !is_required || !is_empty(value));
        values.sort_by_cached_key(|value| self.distance(path, kept, value));
        let refusals = |value: &Value| self.refusals(&self.with(path, Some(value)).to_string());
        let own = |findings: &[Finding]| findings.iter().any(|finding| finding.path == path);
        let is_better = |findings: &[Finding]| {
            let is_known = |new: &Finding| {
                (self.findings.iter()).any(|old| (&old.path, &old.rule) == (&new.path, &new.rule))
            };
            findings.len() < self.findings.len() && findings.iter().all(is_known) && !own(findings)
        };
        let mut valid = None;
        for value in values {
            let findings = refusals(&value);
            if is_better(&findings) {
                return Some(candidates::approach(value, kept, bounds.0, |value| {
                    is_better(&refusals(value))
                }));
            }
            if is_invalid(&self.findings, path) && !is_invalid(&findings, path) {
                valid.get_or_insert(value);
            }
        }
        valid
    }

    /// Measures how far `value` is from the release's current value `kept`. For a size preset, this
    /// is the sum of the distances of the fields that change.
    fn distance(&self, path: &str, kept: &Value, value: &Value) -> u128 {
        let between = |path: &str, old: &Value, new: &Value| {
            let schema = self.new.base.schema_at(path);
            distance(old, new, schema.or(self.old.description().schema_at(path)))
        };
        if self.new.completion.size_field() != Some(path) {
            return between(path, kept, value);
        }
        let changes = self.assess(&self.with(path, Some(value))).changes;
        changes
            .iter()
            .map(|change| between(&change.path, &change.old, &change.new))
            .sum()
    }

    /// Returns the warning to append to each suggested edit if the upgrade can lose data or cannot
    /// be reverted, or an empty string.
    fn warning(&self, upgrade: &UpgradeAssessment) -> String {
        let wanted = self.new.merged(&self.values.to_string());
        let back = (self.old.target()).assess(&self.new.target(), &wanted, &self.current);
        let refused = back
            .changes
            .iter()
            // Warn about irreversible changes only if the release can upgrade at all.
            .filter(|change| change.effect == ChangeEffect::Refused && self.findings.is_empty());
        let paths: Vec<&str> = refused.map(|change| change.path.as_str()).collect();
        let mut warnings = Vec::new();
        if upgrade
            .risks
            .iter()
            .any(|risk| risk.kind == RiskKind::DataLoss)
        {
            warnings.push("the upgrade can lose data".to_owned());
        }
        if !paths.is_empty() {
            warnings.push(format!(
                "the change of {} cannot be undone",
                paths.join(", ")
            ));
        }
        if warnings.is_empty() {
            String::new()
        } else {
            format!(" ({})", warnings.join("; "))
        }
    }
}

/// Whether the findings reject the field's value itself, rather than only the change from its old
/// value.
fn is_invalid(findings: &[Finding], path: &str) -> bool {
    (findings.iter())
        .any(|finding| finding.path == path && finding.rule != validate::FORBIDDEN_CHANGE)
}

/// Removes the value at a path, in which keys can have dots of their own.
fn remove(values: &mut Value, path: &str) {
    let Value::Object(members) = values else {
        return;
    };
    members.shift_remove(path);
    for (key, member) in members {
        if let Some(rest) = path
            .strip_prefix(key.as_str())
            .and_then(|rest| rest.strip_prefix('.'))
        {
            remove(member, rest);
        }
    }
}
