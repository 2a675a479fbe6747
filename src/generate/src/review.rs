//! Everything that a form shows beside its fields: errors, warnings, resource totals and the servers' settings.

use midships_model::model::full_name;
use midships_model::rules::{Finding, HelmRelease, Severity};
use midships_model::server_settings::ServerSetting;

use crate::totals::{self, ResourceTotals};
use crate::validate::{self, ValidateError, ValidationTarget, advisories};

/// The result of validating the values of an install or upgrade.
#[derive(Clone, Debug)]
pub struct ValuesReview {
    /// Errors, then warnings.
    pub findings: Vec<Finding>,
    /// The release's resources; `None` if the values are invalid.
    pub totals: Option<ResourceTotals>,
    /// The prefix of the release's object names; `None` without a release.
    pub full_name: Option<String>,
}

/// Validates values as `midships check` does. `before` holds the current values of an existing release. Without it the release is
/// new, so values that Helm tolerates only in existing releases are errors.
///
/// # Errors
/// If no chart has that name.
pub fn review(
    chart: &str,
    text: &str,
    before: Option<&str>,
    release: Option<&HelmRelease>,
) -> Result<ValuesReview, ValidateError> {
    Ok(of(&ValidationTarget::named(chart)?, text, before, release))
}

/// Lists the settings of a built-in chart's servers, for a form's search.
///
/// # Errors
/// If no chart has that name.
pub fn server_settings(chart: &str) -> Result<Vec<ServerSetting>, ValidateError> {
    let target = ValidationTarget::named(chart)?;
    Ok(target.entry.model.server_settings(target.base))
}

pub(crate) fn of(
    target: &ValidationTarget<'_>,
    text: &str,
    before: Option<&str>,
    release: Option<&HelmRelease>,
) -> ValuesReview {
    let chart = target.entry.model.chart;
    let values = target.complete(&validate::merged_with_defaults(target.described(), text));
    let mut findings = validate::check(target, text, release);
    let totals = findings
        .is_empty()
        .then(|| totals::of((target.entry.workloads)(&values), &values));
    if findings.is_empty() {
        findings = match before {
            Some(before) => validate::forbidden(target, before, text),
            None => advisories::introduced(target, target.base.defaults(), text),
        };
    }
    let mut rejected = advisories::rejected_directives_of(target, text);
    rejected.retain(|one| findings.iter().all(|error| error.path != one.path));
    for finding in &mut rejected {
        // A release that is installed from a form has no parent chart.
        if before.is_none() && finding.rule == validate::templates::TEMPLATE_IS_DEFINED {
            finding.severity = Severity::Error;
        }
    }
    findings.extend(rejected);
    let mut warnings = validate::ineffective_values(target, text);
    warnings.extend(advisories::end_of_life_of(target, text));
    warnings.retain(|warning| {
        let mut errors = findings.iter();
        !errors.any(|error| error.rule == warning.rule && error.path == warning.path)
    });
    findings.extend(warnings);
    let name = |field: &str| values[field].as_str().filter(|name| !name.is_empty());
    let full_name = release.map(|release| match name("fullnameOverride") {
        Some(name) => name.to_owned(),
        None => full_name(name("nameOverride").unwrap_or(chart), &release.name),
    });
    ValuesReview {
        findings,
        totals,
        full_name,
    }
}
