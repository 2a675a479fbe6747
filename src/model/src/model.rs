//! A type-erased interface to a chart's schema, validation rules and upgrade assessment.

use std::collections::BTreeMap;
use std::fmt;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::change::changes;
use crate::definition::ServerDefinition;
use crate::description::{ChartDescription, DescriptionError};
pub use crate::names::{full_name, release_reference};
use crate::risk::UpgradeAssessment;
use crate::rules::{self, Finding, HelmRelease, Rule, RuleInput, Severity};
use crate::view::ReleaseValues;

/// Implemented by each chart's values struct. Its `Default` implementation supplies the chart's defaults.
pub trait ChartValues: Default + DeserializeOwned + JsonSchema + Serialize + 'static {
    /// The chart's name.
    const CHART: &'static str;
    /// The cross-field validation rules. Any violation refuses the values.
    const RULES: &'static [&'static [Rule]];
    /// Rules that running releases may already violate. An existing violation is a warning; only a new one is refused. Their
    /// templates read nothing but `.Values`, and skip disabled components themselves.
    const ADVISORIES: &'static [Rule] = &[];
    /// The details of the chart's servers, if it runs any.
    const SERVERS: Option<&'static ServerDefinition> = None;

    /// Computes a number that rules read with `helper(NAME)`, as the chart's named template of that name does.
    fn helper(&self, _name: &str) -> Option<u64> {
        None
    }

    /// The paths of configuration keys that the chart derives from a field, each with the path of that field.
    #[must_use]
    fn managed_keys() -> Vec<(String, String)> {
        Vec::new()
    }

    /// The paths of the known keys of the `configuration` maps, whether or not users may set them.
    #[must_use]
    fn setting_keys() -> Vec<String> {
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

/// A chart's [`ChartValues`] implementation with the type erased. Its methods take values as JSON.
#[derive(Clone, Copy)]
pub struct ChartModel {
    /// The chart's name.
    pub chart: &'static str,
    pub(crate) servers: Option<&'static ServerDefinition>,
    describe: fn() -> Result<ChartDescription, DescriptionError>,
    rules: &'static [&'static [Rule]],
    /// The rules of [`ChartValues::ADVISORIES`].
    pub advisories: &'static [Rule],
    /// Whether values fit the chart's values struct, without which no rule is checked.
    pub fits: fn(&Value) -> bool,
    check: fn(&[Rule], &Value, Option<&HelmRelease>, &ChartDescription) -> Vec<Finding>,
    pub(crate) managed_keys: fn() -> Vec<(String, String)>,
    pub(crate) setting_keys: fn() -> Vec<String>,
    assess: fn(&Value, &Value, &mut UpgradeAssessment),
    estimate: fn(&Value, &[String]) -> Option<u32>,
}

impl fmt::Debug for ChartModel {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.chart)
    }
}

impl ChartModel {
    /// Creates the model of the chart whose values struct is `V`.
    #[must_use]
    pub const fn of<V: ChartValues>() -> Self {
        Self {
            chart: V::CHART,
            servers: V::SERVERS,
            describe: describe::<V>,
            rules: V::RULES,
            advisories: V::ADVISORIES,
            fits: |values| V::deserialize(values).is_ok(),
            check: check::<V>,
            managed_keys: V::managed_keys,
            setting_keys: V::setting_keys,
            assess: |old, new, assessment| {
                if let (Ok(old), Ok(new)) = (V::deserialize(old), V::deserialize(new)) {
                    old.assess(&new, assessment);
                }
            },
            estimate: |values, operations| V::deserialize(values).ok()?.estimate(operations),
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
    pub fn rules(&self) -> Vec<Rule> {
        self.rules.concat()
    }

    /// Validates complete values, including defaults, against the rules and the required fields. The findings are sorted by path.
    /// There are none if the values do not fit the chart's values struct, which its schema reports.
    #[must_use]
    pub fn check(
        &self,
        values: &Value,
        release: Option<&HelmRelease>,
        description: &ChartDescription,
    ) -> Vec<Finding> {
        let mut findings = (self.check)(&self.rules(), values, release, description);
        findings.extend(rules::containers::check(values, description));
        let view = ReleaseValues::of(values);
        let overrides = [
            ("fullnameOverride", view.fullname_override()),
            ("nameOverride", view.name_override()),
        ];
        let overriding = overrides.iter().find(|(_, name)| !name.is_empty());
        findings.retain_mut(|finding| {
            if let Some(hint) = self.hints(&finding.rule).remove(&finding.path) {
                finding.hint = hint;
            }
            let Some((field, _)) = overriding.filter(|_| finding.path == "Release.Name") else {
                return true;
            };
            if finding.rule != "names-fit" {
                return *field == "nameOverride";
            }
            (finding.path, finding.hint) =
                ((*field).to_owned(), "choose a shorter name".to_owned());
            true
        });
        findings.sort();
        findings
    }

    /// Returns a warning for each violation of [`ChartValues::ADVISORIES`].
    #[must_use]
    pub fn advise(&self, values: &Value, description: &ChartDescription) -> Vec<Finding> {
        let mut findings = (self.check)(self.advisories, values, None, description);
        findings.retain(|finding| finding.rule != rules::REQUIRED);
        for finding in &mut findings {
            finding.severity = Severity::Warning;
        }
        findings.sort();
        findings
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
            if let Some(servers) = self.servers {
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

fn describe<V: ChartValues>() -> Result<ChartDescription, DescriptionError> {
    let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
    let mut schema = settings
        .into_generator()
        .into_root_schema_for::<V>()
        .to_value();
    let defaults = serde_json::to_value(V::default())
        .map_err(|source| DescriptionError::Defaults { source })?;
    if let Some(servers) = V::SERVERS {
        let roles = servers.service_roles.iter();
        let choices = roles.map(|[name, english, chinese]| json!({ "const": name, "description": english, "x-help-zh": chinese }));
        schema["properties"]["extraServices"]["items"]["properties"]["role"]["oneOf"] =
            choices.collect();
    }
    crate::recovery::mark("", &mut schema);
    crate::pins::mark(V::CHART, &mut schema);
    ChartDescription::from_schema(V::CHART, schema, defaults)
}

fn check<V: ChartValues>(
    table: &[Rule],
    values: &Value,
    release: Option<&HelmRelease>,
    description: &ChartDescription,
) -> Vec<Finding> {
    let Ok(typed) = V::deserialize(values) else {
        return Vec::new();
    };
    // This fills in the defaults of list items.
    let values = &json!(typed);
    let view = ReleaseValues::of(values);
    let full_name = match (view.fullname_override(), view.name_override()) {
        ("", "") => release.map(|release| full_name(V::CHART, &release.name)),
        ("", name) => release.map(|release| full_name(name, &release.name)),
        (name, _) => Some(name.to_owned()),
    };
    let input = RuleInput {
        values,
        typed: &typed,
        release,
        full_name,
        helper: &|name| typed.helper(name),
        sections: &[],
    };
    let missing = description.missing(values);
    let violated = table
        .iter()
        .flat_map(|rule| rule.findings(&input, description));
    missing
        .iter()
        .map(Finding::missing)
        .chain(violated)
        .collect()
}
