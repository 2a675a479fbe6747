//! Reads the YAML that a user gives to a form, so that it means there what it means to Helm.

use midships_model::rules::Finding;
use serde_json::Value;

use crate::validate::{self, ValidateError, ValidationTarget};
use crate::yaml;

/// The rules whose findings mean that a form's inputs could not show what the file says.
const UNREADABLE: [&str; 4] = ["yaml-", "unknown-field", "dotted-key", "wrong-type"];

/// Reads the text of one field.
///
/// # Errors
/// If it is not a single YAML document with unique keys.
pub fn read_field(text: &str) -> Result<Value, Vec<Finding>> {
    let parsed = yaml::compose(text);
    if parsed.findings.is_empty() {
        Ok(parsed.root.value())
    } else {
        Err(validate::sorted(parsed.findings))
    }
}

/// Reads a values file, and merges it over the chart's defaults. Values that break a rule are kept, so that the form can show the
/// error at their input. The inner error lists what the form would lose or change.
///
/// # Errors
/// If no chart has that name.
pub fn load_values(chart: &str, file: &[u8]) -> Result<Result<Value, Vec<Finding>>, ValidateError> {
    Ok(load(&ValidationTarget::named(chart)?, file))
}

pub(crate) fn load(target: &ValidationTarget<'_>, file: &[u8]) -> Result<Value, Vec<Finding>> {
    let (text, undecodable) = validate::decode(file);
    let mut findings =
        undecodable.map_or_else(|| validate::check(target, &text, None), |one| vec![one]);
    findings.retain(|finding| UNREADABLE.iter().any(|it| finding.rule.starts_with(it)));
    if findings.is_empty() {
        Ok(validate::merged_with_defaults(target.described(), &text))
    } else {
        Err(findings)
    }
}
