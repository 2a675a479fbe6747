//! A type-erased interface to a chart's schema, validation rules and upgrade assessment.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::change::changes;
use crate::definitions;
use crate::description::{ChartDescription, DescriptionError};
pub use crate::names::{full_name, release_reference};
use crate::risk::UpgradeAssessment;
use crate::rocketmq::brokers::BrokerNamingScheme;
use crate::rules::{self, Finding, HelmRelease, Rule, RuleInput, RuleText, Severity};
use crate::view::ReleaseValues;

/// Implemented by each chart's values struct. Its `Default` implementation supplies the chart's defaults.
pub trait ChartValues: Default + DeserializeOwned + JsonSchema + Serialize + 'static {
    /// The chart's name.
    const CHART: &'static str;
    /// The cross-field validation rules. Any violation refuses the values.
    const RULES: &'static [Rule<Self>];
    /// Rules that running releases may already violate. An existing violation is a warning; only a new one is refused. Their
    /// templates read nothing but `.Values`, and skip disabled components themselves.
    const ADVISORIES: &'static [Rule<Self>] = &[];

    /// The paths of configuration keys that the chart derives from a field, each with the path of that field.
    #[must_use]
    fn managed_keys() -> Vec<(String, String)> {
        Vec::new()
    }

    /// Adds the downtime, data loss and forbidden changes of an upgrade from these values to new
    /// ones.
    fn assess(&self, _new: &Self, _assessment: &mut UpgradeAssessment) {}

    /// Estimates the maximum duration of these operations in seconds. Returns `None` if the chart has no operations.
    fn estimate(&self, _operations: &[String]) -> Option<u32> {
        None
    }
}

/// If `fullnameOverride` or `nameOverride` is set, returns that field's name and a release named `RELEASE/FULLNAME`, from which the rules
/// derive the overridden object names.
fn name_override(
    values: &Value,
    release: Option<&HelmRelease>,
) -> Option<(&'static str, HelmRelease)> {
    let values = ReleaseValues::of(values);
    let (field, prefix) = match (values.fullname_override(), values.name_override()) {
        ("", "") => return None,
        ("", name) => ("nameOverride", full_name(name, &release?.name)),
        (name, _) => ("fullnameOverride", name.to_owned()),
    };
    let (name, namespace) = release.map_or(("", ""), |release| (&release.name, &release.namespace));
    Some((
        field,
        HelmRelease {
            name: format!("{name}/{prefix}"),
            namespace: namespace.to_owned(),
        },
    ))
}

/// A chart's [`ChartValues`] implementation with the type erased. Its methods take values as JSON.
#[derive(Clone, Copy, Debug)]
pub struct ChartModel {
    /// The chart's name.
    pub chart: &'static str,
    describe: fn() -> Result<ChartDescription, DescriptionError>,
    rules: fn() -> Vec<RuleText>,
    check: CheckFn,
    advisories: fn() -> Vec<RuleText>,
    advise: CheckFn,
    managed_keys: fn() -> Vec<(String, String)>,
    assess: fn(&Value, &Value, &mut UpgradeAssessment),
    estimate: fn(&Value, &[String]) -> Option<u32>,
}

type CheckFn =
    fn(&Value, Option<&HelmRelease>, &ChartDescription) -> Result<Vec<Finding>, serde_json::Error>;

impl ChartModel {
    /// Creates the model of the chart whose values struct is `V`.
    #[must_use]
    pub const fn of<V: ChartValues>() -> Self {
        Self {
            chart: V::CHART,
            describe: || ChartDescription::of::<V>(V::CHART),
            rules: || V::RULES.iter().map(Rule::text).collect(),
            check: |values, release, description| check(V::RULES, values, release, description),
            advisories: || V::ADVISORIES.iter().map(Rule::text).collect(),
            advise: |values, release, description| {
                check(V::ADVISORIES, values, release, description)
            },
            managed_keys: V::managed_keys,
            assess: |old, new, assessment| {
                if let (Some(old), Some(new)) = (read::<V>(old), read::<V>(new)) {
                    old.assess(&new, assessment);
                }
            },
            estimate: |values, operations| read::<V>(values)?.estimate(operations),
        }
    }

    /// Builds the chart's schema, defaults and field conditions.
    ///
    /// # Errors
    /// When the defaults cannot be serialized or a field's condition is invalid. Both indicate a bug in this crate.
    pub fn description(&self) -> Result<ChartDescription, DescriptionError> {
        (self.describe)()
    }

    /// The chart's rules, in the order of its table.
    #[must_use]
    pub fn rules(&self) -> Vec<RuleText> {
        let mut all = (self.rules)();
        all.extend(self.manifest_rules().iter().map(Rule::text));
        all
    }

    /// Validates complete values, including defaults, as [`rules::check`] does.
    ///
    /// The rules of the values struct are skipped if the values do not deserialize into it.
    ///
    /// # Errors
    /// When the values cannot be serialized, which never happens for the structs of this crate.
    pub fn check(
        &self,
        values: &Value,
        release: Option<&HelmRelease>,
        description: &ChartDescription,
    ) -> Result<Vec<Finding>, serde_json::Error> {
        let check = |release: Option<&HelmRelease>| {
            let mut findings = (self.check)(values, release, description)?;
            if ReleaseValues::of(values)
                .brokers()
                .naming()
                .is(BrokerNamingScheme::Roles)
            {
                // The `names-fit` rule cannot read `brokers.naming`, which the values struct lacks. With `Roles`, brokers have the same
                // names as without controllers, so run that rule again with controllers disabled.
                let mut fixed = values.clone();
                fixed["controllers"]["enabled"] = false.into();
                let names = (self.check)(&fixed, release, description)?.into_iter();
                findings.retain(|finding| finding.rule != "names-fit");
                findings.extend(names.filter(|finding| finding.rule == "names-fit"));
            }
            Ok::<_, serde_json::Error>(findings)
        };
        let mut findings = check(release)?;
        if let Some((field, renamed)) = name_override(values, release) {
            let with_override = check(Some(&renamed))?;
            rules::manifest::attribute_to_override(field, &mut findings, with_override);
        }
        findings.extend(rules::manifest::check(&self.rules(), values, description));
        findings.extend(self.check_manifest_fields(values, release, description)?);
        findings.sort();
        for finding in &mut findings {
            if let Some(hint) = self.hints(&finding.rule).remove(&finding.path) {
                finding.hint = hint;
            }
        }
        Ok(findings)
    }

    fn manifest_rules(&self) -> Vec<Rule<Value>> {
        definitions::of(self.chart).map_or_else(Vec::new, |definition| (definition.rules)())
    }

    fn check_manifest_fields(
        &self,
        values: &Value,
        release: Option<&HelmRelease>,
        description: &ChartDescription,
    ) -> Result<Vec<Finding>, serde_json::Error> {
        let named = name_override(values, release)
            .map(|(_, renamed)| renamed)
            .or_else(|| {
                release.map(|release| HelmRelease {
                    name: format!("/{}", full_name(self.chart, &release.name)),
                    namespace: release.namespace.clone(),
                })
            });
        let subject = RuleInput {
            values,
            release: named.as_ref(),
        };
        let mut findings = rules::check(&self.manifest_rules(), &subject, description)?;
        findings.retain(|finding| finding.rule != rules::REQUIRED);
        Ok(findings)
    }

    /// Field-specific hints for a rule, by path. They replace the rule's general hint, and name the
    /// field to set instead of a reserved configuration key.
    #[must_use]
    pub fn hints(&self, rule: &str) -> BTreeMap<String, String> {
        if !rule.ends_with("configuration-is-not-owned") {
            return BTreeMap::new();
        }
        let keys = (self.managed_keys)().into_iter();
        keys.map(|(path, field)| (path, format!("remove the key and set {field} instead")))
            .collect()
    }

    /// The rules of [`ChartValues::ADVISORIES`].
    #[must_use]
    pub fn advisories(&self) -> Vec<RuleText> {
        (self.advisories)()
    }

    /// Returns a warning for each violation of [`ChartValues::ADVISORIES`]. Returns none if the
    /// values do not fit this chart's values struct.
    #[must_use]
    pub fn advise(&self, values: &Value, description: &ChartDescription) -> Vec<Finding> {
        let mut findings = (self.advise)(values, None, description).unwrap_or_default();
        findings.retain(|finding| finding.rule != rules::REQUIRED);
        for finding in &mut findings {
            finding.severity = Severity::Warning;
        }
        findings
    }

    /// Returns an error for each violation of [`ChartValues::ADVISORIES`] that an upgrade
    /// introduces.
    #[must_use]
    pub fn new_violations(
        &self,
        old: &Value,
        new: &Value,
        description: &ChartDescription,
    ) -> Vec<Finding> {
        let existing = self.advise(old, description);
        let mut findings = self.advise(new, description);
        findings.retain(|finding| existing.iter().all(|other| other.path != finding.path));
        for finding in &mut findings {
            finding.severity = Severity::Error;
        }
        findings
    }

    /// The changes between two sets of complete values, with their risks.
    #[must_use]
    pub fn assess(
        &self,
        old: &Value,
        new: &Value,
        description: &ChartDescription,
    ) -> UpgradeAssessment {
        UpgradeAssessment::of(changes(description, old, new), |assessment| {
            (self.assess)(old, new, assessment);
            if let Some(servers) = definitions::servers(self.chart) {
                let [old, new] = [old, new].map(ReleaseValues::of);
                (servers.assess)(old, new, assessment);
                if new.allow_data_loss_on_stop() {
                    assessment.warn_of_lossy_stop(new.stopped());
                }
                if let [Some(_), Some(storage)] = [old, new].map(servers.single_copy_storage) {
                    assessment.refuse_new_volumes(storage);
                }
            }
        })
    }

    /// Estimates the maximum duration of operations in seconds; see [`ChartValues::estimate`].
    #[must_use]
    pub fn estimate(&self, values: &Value, operations: &[String]) -> Option<u32> {
        (self.estimate)(values, operations)
    }
}

fn check<V: ChartValues>(
    table: &[Rule<V>],
    values: &Value,
    release: Option<&HelmRelease>,
    description: &ChartDescription,
) -> Result<Vec<Finding>, serde_json::Error> {
    let Some(values) = read::<V>(values) else {
        return Ok(Vec::new());
    };
    let subject = RuleInput {
        values: &values,
        release,
    };
    rules::check(table, &subject, description)
}

fn read<V: ChartValues>(values: &Value) -> Option<V> {
    let mut values = values.clone();
    if let Some(definition) = definitions::of(V::CHART) {
        (definition.extensions)().remove(&mut values, |_, _| true);
    }
    serde_json::from_value(values).ok()
}
