//! Rules for the field groups that several charts share. Each chart supplies the paths of its fields and its own examples.

use std::fmt::Display;

use serde_json::Value;

pub(crate) use super::examples::{accepted, named, refused};
use super::{Rule, RuleTestCase, Violation, common};
use crate::condition::{at, word};
use crate::fields::quantity::thousandths;
use crate::rules::checks::custom;

/// The maximum length of a StatefulSet name. A pod label holds it plus a dash and a 10-character hash, and is limited to 63 characters.
pub(crate) const LONGEST_STATEFUL_SET: usize = 52;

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

/// Refuses resource requests above their limits. `sections` are the groups that have `resources`.
#[must_use]
pub(crate) const fn requests_are_within_limits(
    sections: &'static [&'static str],
    examples: &'static [RuleTestCase],
) -> Rule {
    Rule {
        id: "requests-are-within-limits",
        allowed: "at most the limit of the same resource",
        hint: "lower the request or raise the limit",
        check: custom(
            |subject| {
                let sections = subject.sections.iter();
                Some(
                    sections
                        .filter_map(|section| above_limits(section, subject.values))
                        .flatten()
                        .collect(),
                )
            },
            r#"{{- $resources := .Values.<< section >>.resources }}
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
        ),
        sections,
        examples,
    }
}

/// The violations for a section's requests that exceed their limits.
fn above_limits(section: &str, values: &Value) -> Option<Vec<Violation>> {
    let resources = at(values, &format!("{section}.resources"))?;
    let (requests, limits) = (&resources["requests"], &resources["limits"]);
    let other = requests["other"].as_object()?.iter();
    let own = |name| (name, &requests[name], &limits[name]);
    let all = [own("memory")]
        .into_iter()
        .chain(other.map(|(name, request)| (name.as_str(), request, &limits["other"][name])))
        .chain([own("cpu")]);
    let violations = all.filter_map(|(name, request, limit)| {
        let (request, limit) = (word(request), word(limit));
        (thousandths(&request)? > thousandths(&limit)?).then(|| {
            let violation = Violation::new(
                format!("{section}.resources.requests.{name}"),
                format!("{request} with a limit of {limit}"),
            );
            let step = if limits.get(name).is_some() {
                ""
            } else {
                "other."
            };
            violation.because(format!("{section}.resources.limits.{step}{name}"))
        })
    });
    Some(violations.collect())
}

/// Requires a release name that is valid as the prefix of Service names.
pub(crate) const fn release_name_makes_services(examples: &'static [RuleTestCase]) -> Rule {
    Rule {
        examples,
        ..common::RELEASE_NAME_MAKES_SERVICES
    }
}
