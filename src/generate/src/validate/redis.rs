//! Finds the entries of `tuning.configuration` that prevent a Redis server from starting. This
//! check is offline; during an install, the preflight Job tests the entries against the actual
//! image.

use midships_model::fields::configuration::ConfigurationValue;
use midships_model::redis::directives::{self, DIRECTIVE_IS_KNOWN};
use midships_model::redis::rules_of_servers::is_owned;
use midships_model::redis::settings::word;
use midships_model::redis::tuning::BundledModules;
use midships_model::redis::version::Version;
use midships_model::rules::{self, Finding, Severity};
use serde::Deserialize;
use serde_json::Value;

use super::nearest::nearest;

/// The directives of the modules in the official Redis 8 images.
const OF_BUNDLED_MODULES: [&str; 5] = ["bf-", "cf-", "json-", "search-", "ts-"];

/// Returns a finding for each rejected Redis directive in the merged values. It is an error only if
/// the selected image is certain to reject the directive.
pub(super) fn findings(values: &Value) -> Vec<Finding> {
    let Ok(version) = Version::deserialize(&values["version"]) else {
        return Vec::new();
    };
    let (tuning, image) = (&values["tuning"], &values["server"]["image"]);
    let has_modules = tuning["modules"].get(0).is_some();
    let has_bundled = BundledModules::deserialize(&tuning["bundledModules"])
        .is_ok_and(|choice| choice.are_loaded_by(version));
    let is_official = image["repository"] == "" && image["tag"] == "";
    let entries = tuning["configuration"].as_object().into_iter().flatten();
    let found = entries.filter_map(|(name, value)| {
        let problem = directives::problem(version, name, &rendered(value)?)?;
        let is_unknown = problem.rule == DIRECTIVE_IS_KNOWN;
        let is_of_module = (has_modules && !directives::exists(name))
            || (has_bundled && OF_BUNDLED_MODULES.iter().any(|one| name.starts_with(one)));
        let is_error = problem.is_certain && is_official;
        if is_owned(name) || is_of_module {
            return None;
        }
        let (found, fix) = if is_unknown {
            (format!("the directive {name}"), alternative(version, name))
        } else {
            (value.to_string(), "correct the value".to_owned())
        };
        let hint = if is_error {
            format!("{fix}; for a build that accepts it, set server.image.tag")
        } else {
            format!("{fix}; the preflight Job refuses it unless the image accepts it")
        };
        Some(Finding {
            path: format!("tuning.configuration.{name}"),
            rule: problem.rule.to_owned(),
            found,
            allowed: problem.allowed,
            hint,
            related: vec![rules::because("version".to_owned())],
            severity: if is_error {
                Severity::Error
            } else {
                Severity::Warning
            },
            ..Finding::default()
        })
    });
    found.collect()
}

/// Formats a configuration value as the chart renders it. Helm drops the fraction of a number such
/// as `10.0`.
fn rendered(value: &Value) -> Option<String> {
    match value.as_f64().filter(|_| value.is_f64()) {
        Some(number) => Some(number.to_string()),
        None => Some(word(&ConfigurationValue::deserialize(value).ok()?)),
    }
}

/// Returns the hint for a directive that `version` lacks. It suggests a version that has the
/// directive, or a directive with a similar name.
fn alternative(version: Version, name: &str) -> String {
    let all = Version::SUPPORTED.iter();
    let others = all.filter(|other| directives::is_known(**other, name));
    let closest = others.min_by_key(|other| {
        let is_older = other.number() < version.number();
        (other.is_valkey() != version.is_valkey(), is_older)
    });
    if let Some(other) = closest {
        return format!(
            "remove the key, or use a version that has it, such as {}",
            other.name()
        );
    }
    let known: Vec<_> = directives::names().collect();
    match nearest(name, &known).filter(|name| directives::is_known(version, name)) {
        Some(name) => format!("remove the key, or rename it to {name}"),
        None => "remove the key".to_owned(),
    }
}
