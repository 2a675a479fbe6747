//! The rule table of the chart `midships-console`.

use super::{CHART, Values};
use crate::model::ChartValues;
use crate::rules::prelude::*;
use crate::rules::text::text_is_printable;
use crate::rules::{common, shared};

/// The maximum length of the full name, which is used as a label value.
pub(crate) const LONGEST_FULL_NAME: usize = 63;

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    shared::requests_are_within_limits(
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
    Rule {
        sections: &["commonLabels", "console.pod.labels"],
        examples: &[
            accepted(r#"{"commonLabels":{"team":"platform"}}"#),
            refused(
                r#"{"commonLabels":{"midships/cluster":"x"},"console":{"pod":{"labels":{"helm.sh/chart":"x"}}}}"#,
                &[
                    "commonLabels.midships/cluster",
                    "console.pod.labels.helm.sh/chart",
                ],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &[
            "commonAnnotations",
            "console.pod.annotations",
            "ingress.annotations",
        ],
        examples: &[
            accepted(r#"{"console":{"pod":{"annotations":{"sidecar.istio.io/inject":"false"}}}}"#),
            refused(
                r#"{"commonAnnotations":{"helm.sh/hook":"pre-install"}}"#,
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    Rule {
        id: "names-fit",
        allowed: "a full name of at most 63 characters",
        hint: "choose a shorter release name; the suffix -midships-console is omitted if the name already contains midships-console",
        check: common::name_fits!(FULL_NAME, LONGEST_FULL_NAME),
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

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [&'static [Rule]] = &[RULES, super::fleet_rules::RULES];
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }
}
