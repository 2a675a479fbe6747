//! Rules that several charts have, about the groups of fields that they share. A chart says where its fields are and tries the
//! rule with examples of its own.

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::Serialize;
use serde_json::{Value, json};

use super::evaluate::Input;
pub use super::examples::{RELEASE, accepted, named, refused};
use super::select::select;
use super::spec::{Spec, rule, template};
use super::{Example, Rule, Subject, Violation, common};
use crate::fields::Resources;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::network::NetworkPolicy;

/// The most characters of a `StatefulSet`'s name: its pods carry it, with a dash and a hash of ten, in a label of at most 63.
pub const LONGEST_STATEFUL_SET: usize = 52;

/// A check of a chart.
type Check<V> = fn(&Subject<V>) -> Vec<Violation>;

/// One violation if something is wrong, else none.
#[must_use]
pub fn one_if(wrong: bool, path: &str, found: impl Display) -> Vec<Violation> {
    if wrong {
        vec![Violation::new(path, found)]
    } else {
        Vec::new()
    }
}

/// The violations, because of other fields: each names those that are not itself.
#[must_use]
pub fn because(mut violations: Vec<Violation>, paths: &[&str]) -> Vec<Violation> {
    for violation in &mut violations {
        let others = paths.iter().filter(|path| **path != violation.path);
        violation.because = others.map(ToString::to_string).collect();
    }
    violations
}

/// No container asks for more than it may use. The check is made of [`above_limits`]; the sections are those of the containers.
#[must_use]
pub const fn requests_are_within_limits<V>(
    check: Check<V>,
    sections: &'static [&'static str],
    examples: &'static [Example],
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

/// [`requests_are_within_limits`] with a check that is derived from the sections. `$field` is as in `rule!`.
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

/// What a section's container asks for above its limits.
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

/// No label is one that the chart sets. The check is made of [`owned_labels`]; the sections are the fields with labels.
#[must_use]
pub const fn labels_are_not_owned<V>(
    check: Check<V>,
    sections: &'static [&'static str],
    examples: &'static [Example],
) -> Rule<V> {
    let spec = common::LABELS_ARE_NOT_OWNED.with(sections, examples);
    spec.into_rule(template!(common::LABELS_ARE_NOT_OWNED), check)
}

/// The labels of fields that the chart sets itself.
#[must_use]
pub fn owned_labels(fields: &[(&str, &BTreeMap<String, String>)]) -> Vec<Violation> {
    in_maps(&common::LABELS_ARE_NOT_OWNED, fields)
}

/// No annotation makes an object a hook. The check is made of [`hook_annotations`]; the sections are the fields with annotations.
#[must_use]
pub const fn annotations_are_not_hooks<V>(
    check: Check<V>,
    sections: &'static [&'static str],
    examples: &'static [Example],
) -> Rule<V> {
    let spec = common::ANNOTATIONS_ARE_NOT_HOOKS.with(sections, examples);
    spec.into_rule(template!(common::ANNOTATIONS_ARE_NOT_HOOKS), check)
}

/// The annotations of fields that make an object a hook.
#[must_use]
pub fn hook_annotations(fields: &[(&str, &BTreeMap<String, String>)]) -> Vec<Violation> {
    in_maps(&common::ANNOTATIONS_ARE_NOT_HOOKS, fields)
}

/// Whoever enforces TLS has a certificate. The check is made of [`enforced_without`].
#[must_use]
pub const fn tls_has_certificates<V>(check: Check<V>, examples: &'static [Example]) -> Rule<V> {
    let spec = common::TLS_HAS_CERTIFICATES.with_examples(examples);
    spec.into_rule(template!(common::TLS_HAS_CERTIFICATES), check)
}

/// Each client of the network policy has labels. The check is made of [`clients_without_labels`].
#[must_use]
pub const fn network_clients_select<V>(check: Check<V>, examples: &'static [Example]) -> Rule<V> {
    let spec = common::NETWORK_CLIENTS_SELECT.with_examples(examples);
    spec.into_rule(template!(common::NETWORK_CLIENTS_SELECT), check)
}

/// The clients of a network policy that would be everybody.
#[must_use]
pub fn clients_without_labels(policy: &NetworkPolicy) -> Vec<Violation> {
    in_group(&common::NETWORK_CLIENTS_SELECT, "networkPolicy", policy)
}

/// Services can be named after the release.
#[must_use]
pub const fn release_name_makes_services<V>(examples: &'static [Example]) -> Rule<V> {
    Rule {
        examples,
        ..rule!(common::RELEASE_NAME_MAKES_SERVICES, |_, _| None, |_, _| {
            Value::Null
        })
    }
}

/// The keys of a section's configuration that are refused.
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

/// That a section enforces what it has no Secret for.
#[must_use]
pub fn enforced_without(secret: &str, section: &str, is_enforced: bool) -> Vec<Violation> {
    let group = json!({ "secretName": secret, "enforced": is_enforced });
    in_group(&common::TLS_HAS_CERTIFICATES, section, &group)
}

fn in_maps(spec: &Spec, maps: &[(&str, &BTreeMap<String, String>)]) -> Vec<Violation> {
    maps.iter()
        .flat_map(|(path, map)| in_group(spec, path, map))
        .collect()
}

/// Runs a rule that reads only one group of the values, located at `section`.
fn in_group(spec: &Spec, section: &str, group: &impl Serialize) -> Vec<Violation> {
    let input = Input {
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
