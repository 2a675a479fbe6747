//! Applies a chart's advisories to a values file. These are rules whose violation is only a warning
//! for an existing release, but an error when an upgrade introduces it.

use midships_model::redis::version::Version;
use midships_model::rocketmq::properties;
use midships_model::rules::{Finding, Suggestion};
use serde_json::Value;

use super::locked::without_locked;
use super::merge::merged_with_defaults;
use super::nearest::nearest;
use super::places::with_positions;
use super::target::{ValidateError, ValidationTarget};
use crate::yaml;

/// Returns every violation of an advisory rule as a warning. It would be an error for a new
/// release, but a values file does not show whether its release exists.
pub(super) fn warnings(target: &ValidationTarget<'_>, text: &str) -> Vec<Finding> {
    let mut findings = locate(target, text, |values| {
        target.entry.model.advise(values, target.base)
    });
    for finding in &mut findings {
        finding.allowed += " (Helm refuses this value unless the release already has it)";
    }
    let is_settable = |finding: &Finding| {
        let field = finding.path.split('[').next().unwrap_or_default();
        target.described().schema_at(field).is_some()
    };
    findings.extend(
        locate(target, text, target.entry.warnings)
            .into_iter()
            .filter(is_settable),
    );
    findings.extend(locate(target, text, super::bitnami::warnings));
    findings
}

/// Returns as errors the advisory rule violations that the new values have and the old values do
/// not.
pub(crate) fn introduced(target: &ValidationTarget<'_>, old: &Value, text: &str) -> Vec<Finding> {
    locate(target, text, |new| {
        target.entry.model.new_violations(old, new, target.base)
    })
}

/// Warns if a values file selects a Redis version that gets no security fixes, as the default does.
///
/// # Errors
/// When no chart has that name.
pub fn end_of_life(chart: &str, text: &str) -> Result<Vec<Finding>, ValidateError> {
    Ok(end_of_life_of(&ValidationTarget::named(chart)?, text))
}

/// Like [`end_of_life`], but returns nothing if an offering locks the version.
pub(crate) fn end_of_life_of(target: &ValidationTarget<'_>, text: &str) -> Vec<Finding> {
    if target.described().schema_at("version").is_none() {
        return Vec::new();
    }
    locate(target, text, |values| {
        let version = serde_json::from_value(values["version"].clone()).ok();
        Vec::from_iter(version.and_then(Version::end_of_life_warning))
    })
}

/// Finds what passes the chart's schema and rules, but fails later: Redis directives and ACL rules that the preflight Job refuses,
/// image tags that do not exist, and broken templates. A finding is an error if the failure is certain, and otherwise a warning.
///
/// # Errors
/// When no chart has that name.
pub fn rejected_directives(chart: &str, text: &str) -> Result<Vec<Finding>, ValidateError> {
    Ok(rejected_directives_of(
        &ValidationTarget::named(chart)?,
        text,
    ))
}

pub(crate) fn rejected_directives_of(target: &ValidationTarget<'_>, text: &str) -> Vec<Finding> {
    let checks = [
        super::redis::findings,
        super::acl_rules::findings,
        super::image_tags::findings,
        super::templates::findings,
    ];
    let findings = locate(target, text, |values| {
        checks.iter().flat_map(|check| check(values)).collect()
    });
    findings
        .into_iter()
        .map(|finding| without_locked(target, finding))
        .collect()
}

fn locate(
    target: &ValidationTarget<'_>,
    text: &str,
    find: impl Fn(&Value) -> Vec<Finding>,
) -> Vec<Finding> {
    let findings = find(&target.complete(&merged_with_defaults(target.described(), text)));
    if findings.is_empty() {
        return findings;
    }
    let root = yaml::compose(text).root;
    let located = findings.into_iter().map(|finding| {
        let mut finding = with_positions(finding, &root, target.described().defaults());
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
    fn an_unmaintained_version_gets_a_warning_and_forms_preselect_the_default() {
        let warnings = end_of_life("redis", "version: Redis 7.0").unwrap();
        assert_eq!(
            (warnings[0].path.as_str(), warnings[0].severity),
            ("version", Severity::Warning)
        );
        assert_eq!(end_of_life("redis", "").unwrap(), []);

        let target = ValidationTarget::named("redis").unwrap();
        assert_eq!(target.described().defaults()["version"], "Redis 7.2");
        let forms = crate::forms::schemas(target.described(), &[]);
        for name in ["rjsf.schema.json", "json-forms.schema.json"] {
            assert_eq!(
                forms[name]["properties"]["version"]["default"],
                Version::DEFAULT.name()
            );
        }
    }

    /// The rules of the errors and of the warnings about one entry.
    fn judged(chart: &str, other: &str, tuning: &str) -> [String; 2] {
        let text = format!("{other}\ntuning: {{{tuning}}}");
        let findings = rejected_directives(chart, &text).unwrap();
        [Severity::Error, Severity::Warning].map(|severity| {
            let found = findings.iter().filter(|one| one.severity == severity);
            found.map(|one| one.rule.as_str()).collect()
        })
    }

    #[test]
    fn only_a_certain_problem_with_a_directive_is_an_error() {
        let (unknown, wrong) = ("directive-is-known", "directive-value-parses");
        for chart in ["redis", "redis-sentinel", "redis-cluster"] {
            for (other, tuning, expected) in [
                (
                    "",
                    "configuration: {hz: 20.0, loglevel: NOTICE, rdbchecksum: no}",
                    ["", ""],
                ),
                ("", "configuration: {maxheap: 1gb}", [unknown, ""]),
                ("", "configuration: {loglevel: loud}", [wrong, ""]),
                ("", "configuration: {maxmemory-samples: 0}", [wrong, ""]),
                (
                    "",
                    "configuration: {extended-redis-compatibility: true}",
                    [unknown, ""],
                ),
                (
                    "version: Valkey 8.1",
                    "configuration: {extended-redis-compatibility: true}",
                    ["", ""],
                ),
                (
                    "version: Redis 8.10",
                    "configuration: {maxheap: 1gb}",
                    ["", unknown],
                ),
                (
                    "server: {image: {tag: 7.0.15}}",
                    "configuration: {maxheap: 1gb}",
                    ["", unknown],
                ),
                ("", "modules: [/a.so], configuration: {a-size: 1}", ["", ""]),
                (
                    "version: Redis 8.8",
                    "configuration: {search-timeout: 1}",
                    ["", ""],
                ),
                (
                    "version: Redis 7.4",
                    "configuration: {search-timeout: 1}",
                    [unknown, ""],
                ),
            ] {
                assert_eq!(judged(chart, other, tuning), expected, "{other} {tuning}");
            }
        }
    }

    #[test]
    fn only_a_tag_that_cannot_exist_is_an_error() {
        let digest = format!("brokers: {{image: {{tag: 5.4@sha256:{}}}}}", "0".repeat(64));
        for (values, path) in [
            ("brokers: {image: {tag: '5.40'}}", "brokers.image.tag"),
            (
                "nameServers: {image: {tag: v5.4.0}}",
                "nameServers.image.tag",
            ),
            ("brokers: {image: {tag: 5.4.0-custom}}", ""),
            ("brokers: {image: {tag: 5.6.0}}", ""),
            ("brokers: {image: {tag: latest}}", ""),
            ("brokers: {image: {tag: '5.40', repository: shop/mq}}", ""),
            (
                "{imageRegistry: a.example, brokers: {image: {tag: '5'}}}",
                "",
            ),
            ("proxy: {image: {tag: '5.40'}}", ""),
            (&digest, ""),
        ] {
            let findings = rejected_directives("rocketmq", values).unwrap();
            let paths: String = findings.into_iter().map(|it| it.path).collect();
            assert_eq!(paths, path, "{values}");
        }
    }
}
