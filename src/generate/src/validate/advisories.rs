//! Applies a chart's advisories to a values file: warnings for an existing release, errors when an upgrade introduces them.

use midships_model::redis::version::Version;
use midships_model::rocketmq::properties;
use midships_model::rules::{Finding, Suggestion};
use serde_json::Value;

use super::merge::{BYTE_ORDER_MARK, laid_over};
use super::nearest::nearest;
use super::places::placed;
use super::target::{Target, ValidateError};
use crate::yaml;

/// All violations, as warnings: a values file does not say whether its release exists.
pub(super) fn warnings(target: &Target<'_>, text: &str) -> Vec<Finding> {
    let mut findings = locate(target, text, |values| {
        target.entry.model.advise(values, target.base)
    });
    for finding in &mut findings {
        finding.allowed += " (Helm refuses this value unless the release already has it)";
    }
    if target.entry.model.chart == midships_model::rabbitmq::CHART {
        let is_settable = |finding: &Finding| {
            let field = finding.path.split('[').next().unwrap_or_default();
            target.described().schema_at(field).is_some()
        };
        findings.extend(
            locate(target, text, super::rabbitmq::warnings)
                .into_iter()
                .filter(is_settable),
        );
    }
    findings.extend(locate(target, text, super::bitnami::warnings));
    findings
}

/// The violations that the complete old values do not have, as errors.
pub(crate) fn introduced(target: &Target<'_>, old: &Value, text: &str) -> Vec<Finding> {
    locate(target, text, |new| {
        target.entry.model.new_violations(old, new, target.base)
    })
}

/// Warns if a values file selects a Redis version that gets no security fixes, as the default does.
///
/// # Errors
/// When no chart has that name.
pub fn end_of_life(chart: &str, text: &str) -> Result<Vec<Finding>, ValidateError> {
    Ok(end_of_life_of(&Target::named(chart)?, text))
}

/// The same, unless an offering leaves the user no choice of version.
pub(crate) fn end_of_life_of(target: &Target<'_>, text: &str) -> Vec<Finding> {
    if target.described().schema_at("version").is_none() {
        return Vec::new();
    }
    locate(target, text, |values| {
        let version = serde_json::from_value(values["version"].clone()).ok();
        Vec::from_iter(version.and_then(Version::end_of_life_warning))
    })
}

fn locate(target: &Target<'_>, text: &str, find: impl Fn(&Value) -> Vec<Finding>) -> Vec<Finding> {
    let findings = find(&target.complete(&laid_over(target.described(), text)));
    if findings.is_empty() {
        return findings;
    }
    let root = yaml::compose(text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text)).root;
    let located = findings.into_iter().map(|finding| {
        let mut finding = placed(finding, &root, target.described().defaults());
        if finding.rule == properties::KEY_IS_KNOWN
            && let Some((section, key)) = finding.path.split_once(".configuration.")
        {
            let entry = root.at_path(&finding.path).and_then(|found| found.entry);
            finding.place = entry.map(|entry| entry.place);
            let known: Vec<&str> = properties::of_section(section)
                .map(|(name, _)| name)
                .collect();
            if let Some(name) = nearest(key, &known) {
                finding.hint = format!("did you mean `{name}`?");
                finding.suggestion = finding.place.map(|place| Suggestion {
                    place,
                    text: name.to_owned(),
                });
            }
        }
        finding
    });
    located.collect()
}

#[cfg(test)]
mod tests {
    use midships_model::rules::Severity;

    use super::*;

    #[test]
    fn the_default_redis_version_gets_a_warning_and_forms_preselect_another() {
        let warnings = end_of_life("redis", "").unwrap();
        assert_eq!(
            (warnings[0].path.as_str(), warnings[0].severity),
            ("version", Severity::Warning)
        );
        assert_eq!(end_of_life("redis", "version: Redis 7.4").unwrap(), []);

        let target = Target::named("redis").unwrap();
        assert_eq!(target.described().defaults()["version"], "Redis 7.0");
        let forms = crate::forms::schemas(target.described(), &[]);
        for name in ["rjsf.schema.json", "json-forms.schema.json"] {
            assert_eq!(
                forms[name]["properties"]["version"]["default"],
                Version::RECOMMENDED.name()
            );
        }
    }
}
