//! Rules for the field groups that several charts share. Each chart supplies the paths of its fields and its own examples.

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::Serialize;
use serde_json::{Value, json};

use super::evaluate::EvaluationInput;
pub use super::examples::{RELEASE, accepted, named, refused};
use super::select::select;
use super::spec::{RuleSpec, rule, template};
use super::{Rule, RuleInput, RuleTestCase, Violation, common};
use crate::fields::Resources;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::network::NetworkPolicy;

/// The maximum length of a StatefulSet name. A pod label holds it plus a dash and a 10-character hash, and is limited to 63 characters.
pub const LONGEST_STATEFUL_SET: usize = 52;

/// The Rust check of a rule, which the chart supplies.
type CheckFn<V> = fn(&RuleInput<V>) -> Vec<Violation>;

/// Returns one violation at `path` if `wrong` is true, and none otherwise.
#[must_use]
pub fn one_if(wrong: bool, path: &str, found: impl Display) -> Vec<Violation> {
    if wrong {
        vec![Violation::new(path, found)]
    } else {
        Vec::new()
    }
}

/// Sets `paths` as the related fields of each violation, except for the violation's own path.
#[must_use]
pub fn because(mut violations: Vec<Violation>, paths: &[&str]) -> Vec<Violation> {
    for violation in &mut violations {
        let others = paths.iter().filter(|path| **path != violation.path);
        violation.because = others.map(ToString::to_string).collect();
    }
    violations
}

/// Refuses resource requests above their limits. Build `check` from [`above_limits`]; `sections` are the groups that have `resources`.
#[must_use]
pub const fn requests_are_within_limits<V>(
    check: CheckFn<V>,
    sections: &'static [&'static str],
    examples: &'static [RuleTestCase],
) -> Rule<V> {
    Rule {
        id: "requests-are-within-limits",
        allowed: "at most the limit of the same resource",
        hint: "lower the request or raise the limit",
        check,
        template: r#"{{- $resources := .Values.<< section >>.resources }}
{{- if gt (include "<< chart >>.mebibytes" $resources.requests.memory | int) (include "<< chart >>.mebibytes" $resources.limits.memory | int) }}
<< section >>.resources.requests.memory|{{ $resources.requests.memory }} with a limit of {{ $resources.limits.memory }}
{{- end }}
{{- range $name, $request := $resources.requests.other }}
{{- $limit := get $resources.limits.other $name }}
{{- if and $limit (gt (include "<< chart >>.quantity" $request | float64) (include "<< chart >>.quantity" $limit | float64)) }}
<< section >>.resources.requests.{{ $name }}|{{ $request }} with a limit of {{ $limit }}
{{- end }}
{{- end }}
{{- if and $resources.requests.cpu $resources.limits.cpu }}
{{- if gt (include "<< chart >>.thousandths" $resources.requests.cpu | int) (include "<< chart >>.thousandths" $resources.limits.cpu | int) }}
<< section >>.resources.requests.cpu|{{ $resources.requests.cpu }} with a limit of {{ $resources.limits.cpu }}
{{- end }}
{{- end }}"#,
        sections,
        examples,
    }
}

/// Builds the rule [`requests_are_within_limits`] with a check that reads `resources` in each of `$sections`. The optional `$field` is a
/// function that reads a field by its path, as in `rule!`.
macro_rules! requests_within_limits {
    ($sections:expr, $examples:expr) => {
        $crate::rules::shared::requests_within_limits!(
            $sections,
            $examples,
            $crate::rules::select::select
        )
    };
    ($sections:expr, $examples:expr, $field:expr) => {
        $crate::rules::shared::requests_are_within_limits(
            |subject| {
                let violations = $sections.iter().filter_map(|section| {
                    let resources = $field(subject.values, &format!("{section}.resources"));
                    let resources = serde_json::from_value(resources).ok()?;
                    Some($crate::rules::shared::above_limits(section, &resources))
                });
                violations.flatten().collect()
            },
            $sections,
            const { $examples },
        )
    };
}
pub(crate) use requests_within_limits;

/// The violations for a section's CPU and memory requests that exceed their limits.
#[must_use]
pub fn above_limits(section: &str, resources: &Resources) -> Vec<Violation> {
    let (requests, limits) = (&resources.requests, &resources.limits);
    let mut violations = Vec::new();
    if requests.memory.mebibytes() > limits.memory.mebibytes() {
        let path = format!("{section}.resources.requests.memory");
        let found = format!("{} with a limit of {}", requests.memory.0, limits.memory.0);
        let because = format!("{section}.resources.limits.memory");
        violations.push(Violation::new(path, found).because(because));
    }
    if let (Some(request), Some(limit)) = (requests.cpu.thousandths(), limits.cpu.thousandths())
        && request > limit
    {
        let path = format!("{section}.resources.requests.cpu");
        let found = format!("{} with a limit of {}", requests.cpu.0, limits.cpu.0);
        let because = format!("{section}.resources.limits.cpu");
        violations.push(Violation::new(path, found).because(because));
    }
    violations
}

/// Refuses labels that the chart sets itself. Build `check` from [`owned_labels`]; `sections` are the label fields.
#[must_use]
pub const fn labels_are_not_owned<V>(
    check: CheckFn<V>,
    sections: &'static [&'static str],
    examples: &'static [RuleTestCase],
) -> Rule<V> {
    let spec = common::LABELS_ARE_NOT_OWNED.with(sections, examples);
    spec.into_rule(template!(common::LABELS_ARE_NOT_OWNED), check)
}

/// The violations for labels that the chart reserves, given each label field's path and content.
#[must_use]
pub fn owned_labels(fields: &[(&str, &BTreeMap<String, String>)]) -> Vec<Violation> {
    in_maps(&common::LABELS_ARE_NOT_OWNED, fields)
}

/// Refuses annotations that would turn an object into a hook. Build `check` from [`hook_annotations`]; `sections` are the annotation
/// fields.
#[must_use]
pub const fn annotations_are_not_hooks<V>(
    check: CheckFn<V>,
    sections: &'static [&'static str],
    examples: &'static [RuleTestCase],
) -> Rule<V> {
    let spec = common::ANNOTATIONS_ARE_NOT_HOOKS.with(sections, examples);
    spec.into_rule(template!(common::ANNOTATIONS_ARE_NOT_HOOKS), check)
}

/// The violations for Helm and Argo CD hook annotations, given each annotation field's path and content.
#[must_use]
pub fn hook_annotations(fields: &[(&str, &BTreeMap<String, String>)]) -> Vec<Violation> {
    in_maps(&common::ANNOTATIONS_ARE_NOT_HOOKS, fields)
}

/// Requires a certificate Secret when TLS is enforced. Build `check` from [`enforced_without`].
#[must_use]
pub const fn tls_has_certificates<V>(
    check: CheckFn<V>,
    examples: &'static [RuleTestCase],
) -> Rule<V> {
    let spec = common::TLS_HAS_CERTIFICATES.with_examples(examples);
    spec.into_rule(template!(common::TLS_HAS_CERTIFICATES), check)
}

/// Requires a label selector or a CIDR in each NetworkPolicy client. Build `check` from [`clients_without_labels`].
#[must_use]
pub const fn network_clients_select<V>(
    check: CheckFn<V>,
    examples: &'static [RuleTestCase],
) -> Rule<V> {
    let spec = common::NETWORK_CLIENTS_SELECT.with_examples(examples);
    spec.into_rule(template!(common::NETWORK_CLIENTS_SELECT), check)
}

/// The violations for NetworkPolicy clients without a selector, which would admit all traffic.
#[must_use]
pub fn clients_without_labels(policy: &NetworkPolicy) -> Vec<Violation> {
    in_group(&common::NETWORK_CLIENTS_SELECT, "networkPolicy", policy)
}

/// Requires a release name that is valid as the prefix of Service names.
#[must_use]
pub const fn release_name_makes_services<V>(examples: &'static [RuleTestCase]) -> Rule<V> {
    Rule {
        examples,
        ..rule!(common::RELEASE_NAME_MAKES_SERVICES, |_, _| None, |_, _| {
            Value::Null
        })
    }
}

/// The violations for the keys of a section's `configuration` that `is_refused` matches.
#[must_use]
pub fn refused_keys(
    section: &str,
    configuration: &BTreeMap<String, ConfigurationValue>,
    is_refused: impl Fn(&str) -> bool,
) -> Vec<Violation> {
    let keys = configuration.keys().filter(|key| is_refused(key));
    keys.map(|key| Violation::new(format!("{section}.configuration.{key}"), key))
        .collect()
}

/// A violation if the section sets `enforced` without a `secretName`.
#[must_use]
pub fn enforced_without(secret: &str, section: &str, is_enforced: bool) -> Vec<Violation> {
    let group = json!({ "secretName": secret, "enforced": is_enforced });
    in_group(&common::TLS_HAS_CERTIFICATES, section, &group)
}

fn in_maps(spec: &RuleSpec, maps: &[(&str, &BTreeMap<String, String>)]) -> Vec<Violation> {
    maps.iter()
        .flat_map(|(path, map)| in_group(spec, path, map))
        .collect()
}

/// Runs a rule that reads only one group of the values, located at `section`.
fn in_group(spec: &RuleSpec, section: &str, group: &impl Serialize) -> Vec<Violation> {
    let input = EvaluationInput {
        release: None,
        field: &|path| {
            let relative = path.strip_prefix(section).unwrap_or(path);
            select(group, relative.trim_start_matches('.'))
        },
        helper: &|_| None,
    };
    input.violations(&spec.check, &[section])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_checks_run_the_common_rules_on_one_group() {
        let keys = ["helm.sh/hook", "midships/a", "team"];
        let map = keys.map(|key| (key.to_owned(), String::new())).into();
        let [hook, own, _] = keys.map(|key| Violation::new(format!("a.b.{key}"), key));
        assert_eq!(owned_labels(&[("a.b", &map)]), [hook.clone(), own]);
        assert_eq!(hook_annotations(&[("a.b", &map)]), [hook]);

        let missing = Violation::new("acl.secretName", "no Secret").because("acl.enforced");
        assert_eq!(enforced_without("", "acl", true), [missing]);
        assert_eq!(enforced_without("keys", "acl", true), []);

        let policy = json!({ "enabled": true, "clients": [{ "cidr": "10.0.0.0/8" }, {}] });
        assert_eq!(
            clients_without_labels(&serde_json::from_value(policy).unwrap()),
            [Violation::new("networkPolicy.clients[1]", "no labels")]
        );
    }
}
