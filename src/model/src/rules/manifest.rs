//! Applies a chart's rules to the [manifest fields](crate::manifest), which its values struct does not have.

use serde_json::Value;

use super::{Finding, RuleText, Violation, text};
use crate::condition::at;
use crate::description::ChartDescription;
use crate::fields::quantity::thousandths;

const NAMES_FIT: &str = "names-fit";

/// Replaces the findings about the release name with findings about `field`, such as
/// `nameOverride`, when that field determines the object names.
pub(crate) fn attribute_to_override(
    field: &str,
    findings: &mut Vec<Finding>,
    with_override: Vec<Finding>,
) {
    findings.retain(|finding| {
        finding.path != "Release.Name" || (field == "nameOverride" && finding.rule != NAMES_FIT)
    });
    let too_long = with_override
        .into_iter()
        .filter(|finding| finding.rule == NAMES_FIT);
    findings.extend(too_long.map(|finding| Finding {
        path: field.to_owned(),
        hint: "choose a shorter name".to_owned(),
        ..finding
    }));
}

/// Applies the rules that charts share to the fields that are not part of a chart's values struct.
pub(crate) fn check(
    rules: &[RuleText],
    values: &Value,
    description: &ChartDescription,
) -> Vec<Finding> {
    let mut findings = super::containers::check(values, description);
    for field in description.fields() {
        let Some(value) = at(values, field.path) else {
            continue;
        };
        if field.schema["x-manifest"] != true
            || value == field.default
            || !field.visible.holds(values)
        {
            continue;
        }
        for rule in rules {
            let mut violations = Vec::new();
            match rule.id {
                "text-is-printable" => text::visit(field.path, value, &mut violations),
                "requests-are-within-limits" => {
                    violations = above_limits(field.path, values).unwrap_or_default();
                }
                _ => {}
            }
            findings.extend(violations.into_iter().map(|violation| Finding {
                path: violation.path,
                rule: rule.id.to_owned(),
                found: violation.found,
                allowed: rule.allowed.to_owned(),
                hint: rule.hint.to_owned(),
                ..Finding::default()
            }));
        }
    }
    findings
}

fn above_limits(path: &str, values: &Value) -> Option<Vec<Violation>> {
    let group = path.strip_suffix(".requests.other")?;
    let limits = &at(values, group)?["limits"]["other"];
    let requests = at(values, path)?.as_object()?.iter();
    let violations = requests.filter_map(|(name, request)| {
        let (request, limit) = (request.as_str()?, limits[name].as_str()?);
        (thousandths(request) > thousandths(limit)).then(|| {
            Violation::new(
                format!("{group}.requests.{name}"),
                format!("{request} with a limit of {limit}"),
            )
        })
    });
    Some(violations.collect())
}
