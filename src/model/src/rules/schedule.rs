//! The part of cron validation that a pattern cannot express.

use super::shared::{accepted, one_if, refused};
use super::{Rule, Violation};
use crate::condition::at;
use crate::rules::checks::custom;
use serde_json::Value;

/// The Helm equivalent of [`descending`], for a template expression and its path.
macro_rules! descending_template {
    ($value:literal, $path:literal) => {
        concat!("{{- $schedule := ", $value, r#" | default "" }}
{{- $numbers := dict "sun" 0 "mon" 1 "tue" 2 "wed" 3 "thu" 4 "fri" 5 "sat" 6 "jan" 1 "feb" 2 "mar" 3 "apr" 4 "may" 5 "jun" 6 "jul" 7 "aug" 8 "sep" 9 "oct" 10 "nov" 11 "dec" 12 }}
{{- $descends := false }}
{{- range regexFindAll "[a-z0-9]+-[a-z0-9]+" (lower $schedule) -1 }}
{{- $ends := split "-" . }}
{{- $descends = or $descends (gt (get $numbers $ends._0 | default (atoi $ends._0)) (get $numbers $ends._1 | default (atoi $ends._1))) }}
{{- end }}
{{- if $descends }}
"#, $path, "|{{ $schedule }}
{{- end }}")
    };
}
pub(crate) use descending_template;

/// The rule that cron ranges must ascend, because Kubernetes rejects a CronJob with a descending
/// range.
pub(crate) const RANGES_ASCEND: Rule = Rule {
    id: "schedule-ranges-ascend",
    allowed: "cron ranges from a lower to a higher value",
    hint: "split a range that wraps around, such as 22-2, into 22-23,0-2",
    check: custom(
        |subject| Some(descending(subject.values, "selfHealing.schedule")),
        descending_template!("(.Values.selfHealing).schedule", "selfHealing.schedule"),
    ),
    sections: &[""],
    examples: &[
        accepted(r#"{"selfHealing":{"enabled":true,"schedule":"0-30/5 08-17 * feb-Apr SUN-FRI"}}"#),
        refused(
            r#"{"selfHealing":{"enabled":true,"schedule":"0 22-2 * * *"}}"#,
            &["selfHealing.schedule"],
        ),
        refused(
            r#"{"selfHealing":{"enabled":true,"schedule":"0 0 * * SAT-SUN"}}"#,
            &["selfHealing.schedule"],
        ),
    ],
};

/// A violation if the schedule has a range that ends before it starts.
pub(crate) fn descending(values: &Value, path: &str) -> Vec<Violation> {
    let schedule = at(values, path).and_then(Value::as_str).unwrap_or_default();
    let number = |word: &str| {
        let position = |names: &str| {
            names
                .split(' ')
                .position(|name| name.eq_ignore_ascii_case(word))
        };
        position("sun mon tue wed thu fri sat")
            .or_else(|| Some(position("jan feb mar apr may jun jul aug sep oct nov dec")? + 1))
            .or_else(|| word.parse().ok())
    };
    let mut ranges = schedule
        .split([' ', ',', '/'])
        .filter_map(|item| item.split_once('-'));
    one_if(
        ranges.any(|(start, end)| number(start) > number(end)),
        path,
        schedule,
    )
}
