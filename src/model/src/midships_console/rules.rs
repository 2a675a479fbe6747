//! The rule table of the chart `midships-console`.
//!
//! Each rule stands here twice, in Rust and as a Helm template; its examples are run through both, and the two must find the
//! same in the same words. Templates may use the definitions of the chart's `_names.tpl`.

use super::{CHART, Values};
use crate::model::full_name;
use crate::rules::Rule;
use crate::rules::shared::{
    self, above_limits, accepted, hook_annotations, named, one_if, owned_labels, refused,
};
use crate::rules::text::text_is_printable;

/// The most characters of the full name, which is the value of a label.
pub const LONGEST_FULL_NAME: usize = 63;

/// The rules.
pub const RULES: &[Rule<Values>] = &[
    shared::requests_are_within_limits(
        |subject| above_limits("console", &subject.values.console.resources),
        &["console"],
        &[
            accepted(r#"{"console":{"resources":{"requests":{"memory":"256Mi"}}}}"#),
            refused(
                r#"{"console":{"resources":{"requests":{"cpu":2,"memory":"1Gi"},"limits":{"cpu":"1500m"}}}}"#,
                &[
                    "console.resources.requests.cpu",
                    "console.resources.requests.memory",
                ],
            ),
        ],
    ),
    shared::labels_are_not_owned(
        |subject| {
            let values = subject.values;
            owned_labels(&[
                ("commonLabels", &values.common_labels),
                ("console.pod.labels", &values.console.pod.labels),
            ])
        },
        &["commonLabels", "console.pod.labels"],
        &[
            accepted(r#"{"commonLabels":{"team":"platform"}}"#),
            refused(
                r#"{"commonLabels":{"midships/cluster":"x"},"console":{"pod":{"labels":{"helm.sh/chart":"x"}}}}"#,
                &[
                    "commonLabels.midships/cluster",
                    "console.pod.labels.helm.sh/chart",
                ],
            ),
        ],
    ),
    shared::annotations_are_not_hooks(
        |subject| {
            let values = subject.values;
            hook_annotations(&[
                ("commonAnnotations", &values.common_annotations),
                ("console.pod.annotations", &values.console.pod.annotations),
                ("ingress.annotations", &values.ingress.annotations),
            ])
        },
        &[
            "commonAnnotations",
            "console.pod.annotations",
            "ingress.annotations",
        ],
        &[
            accepted(r#"{"console":{"pod":{"annotations":{"sidecar.istio.io/inject":"false"}}}}"#),
            refused(
                r#"{"commonAnnotations":{"helm.sh/hook":"pre-install"}}"#,
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
    ),
    Rule {
        id: "names-fit",
        allowed: "a full name of at most 63 characters",
        hint: "choose a shorter release name; the suffix -midships-console is omitted if the name already contains midships-console",
        check: |subject| {
            let Some(release) = subject.release else {
                return Vec::new();
            };
            let name = full_name(CHART, &release.name);
            one_if(
                name.len() > LONGEST_FULL_NAME,
                "Release.Name",
                format!("{name} with {} characters", name.len()),
            )
        },
        template: r#"{{- $name := include "<< chart >>.fullName" . }}
{{- if gt (len $name) 63 }}
Release.Name|{{ $name }} with {{ len $name }} characters
{{- end }}"#,
        sections: &[""],
        examples: &[
            named("forty-six-characters-and-no-more-of-them-46-ok", "{}", &[]),
            named(
                "forty-seven-characters-and-no-more-of-them-47-no",
                "{}",
                &["Release.Name"],
            ),
            named(
                "midships-console-of-more-than-forty-six-characters",
                "{}",
                &[],
            ),
        ],
    },
    text_is_printable(&[
        accepted(r#"{"commonAnnotations":{"a":"订单\n\tb\\u0085"}}"#),
        refused(
            r#"{"commonAnnotations":{"a":"x\n\u2028b: c"}}"#,
            &["commonAnnotations.a"],
        ),
    ]),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }
}
