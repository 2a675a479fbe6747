//! Rules for the field groups that several charts share. Each chart supplies the paths of its fields and its own examples.

use std::collections::BTreeMap;
use std::fmt::Display;

use serde::Serialize;
use serde_json::{Value, json};

use super::evaluate::EvaluationInput;
pub(crate) use super::examples::{accepted, named, refused};
use super::select::select;
use super::spec::{RuleSpec, rule, template};
use super::{Rule, RuleInput, RuleTestCase, Violation, common};
use crate::fields::Resources;
use crate::fields::configuration::ConfigurationValue;
use crate::fields::network::NetworkPolicy;

/// The maximum length of a StatefulSet name. A pod label holds it plus a dash and a 10-character hash, and is limited to 63 characters.
pub(crate) const LONGEST_STATEFUL_SET: usize = 52;

/// The Rust check of a rule, which the chart supplies.
type CheckFn<V> = fn(&RuleInput<V>) -> Vec<Violation>;

/// Returns one violation at `path` if `wrong` is true, and none otherwise.
#[must_use]
pub(crate) fn one_if(wrong: bool, path: &str, found: impl Display) -> Vec<Violation> {
    if wrong {
        vec![Violation::new(path, found)]
    } else {
        Vec::new()
    }
}

/// Sets `paths` as the related fields of each violation, except for the violation's own path.
#[must_use]
pub(crate) fn because(mut violations: Vec<Violation>, paths: &[&str]) -> Vec<Violation> {
    for violation in &mut violations {
        let others = paths.iter().filter(|path| **path != violation.path);
        violation.because = others.map(ToString::to_string).collect();
    }
    violations
}

/// Refuses resource requests above their limits. Build `check` from [`above_limits`]; `sections` are the groups that have `resources`.
#[must_use]
pub(crate) const fn requests_are_within_limits<V>(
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
pub(crate) fn above_limits(section: &str, resources: &Resources) -> Vec<Violation> {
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

/// Requires a release name that is valid as the prefix of Service names.
#[must_use]
pub(crate) const fn release_name_makes_services<V>(examples: &'static [RuleTestCase]) -> Rule<V> {
    Rule {
        examples,
        ..rule!(common::RELEASE_NAME_MAKES_SERVICES, |_, _| None, |_, _| {
            Value::Null
        })
    }
}
