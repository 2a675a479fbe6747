//! The rule table of the chart `rocketmq-topic-transfer`.

use super::{CHART, Values};
use crate::model::ChartValues;
use crate::rules::prelude::*;
use crate::rules::text::text_is_printable;
use crate::rules::{common, shared};

/// The maximum length of the full name, which is used as a label value and in the Job's name.
pub(crate) const LONGEST_FULL_NAME: usize = 63;

/// Example values with the required topic, source and target, and optionally more fields.
macro_rules! with_sides {
    () => {
        r#"{"topic":"orders","source":{"release":"old"},"target":{"release":"new"}}"#
    };
    ($more:literal) => {
        concat!(
            r#"{"topic":"orders","source":{"release":"old"},"target":{"release":"new"},"#,
            $more,
            "}"
        )
    };
}

/// Computes the numbers that the rules read with `helper(NAME)`. In the chart, Helm named templates
/// compute the same numbers.
fn helpers(values: &Values, name: &str) -> Option<u64> {
    (name == "estimateSeconds").then(|| values.estimate_seconds().into())
}

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    Rule {
        // Use the ID of the generic required-field rule, so that reports and offerings treat an
        // empty `topic` as a missing field.
        id: crate::rules::REQUIRED,
        allowed: "a topic name",
        hint: "set topic, or list several in topics",
        check: report("topic", literal("no value"))
            .when(&[any(&[is_set("topic"), is_set("topics")]).not()])
            .because(&["topics"]),
        sections: &[""],
        examples: &[
            accepted(with_sides!()),
            accepted(
                r#"{"topics":["a","b"],"source":{"release":"old"},"target":{"release":"new"}}"#,
            ),
            refused(
                r#"{"topic":"","source":{"release":"old"},"target":{"release":"new"}}"#,
                &["topic"],
            ),
        ],
    },
    Rule {
        id: "sides-are-named",
        allowed: "a release name or a cluster name",
        hint: "set release to a release of the rocketmq chart, or set cluster to a brokerClusterName",
        check: report("{section}.release", literal("no value"))
            .when(&[any(&[is_set("{section}.release"), is_set("{section}.cluster")]).not()])
            .because(&["{section}.cluster"]),
        sections: &["source", "target"],
        examples: &[
            accepted(with_sides!()),
            accepted(
                r#"{"topic":"orders","source":{"cluster":"c"},"target":{"cluster":"d"},"nameServers":{"addresses":["n:1"]}}"#,
            ),
            refused(
                r#"{"topic":"orders","source":{"release":"old"}}"#,
                &["target.release"],
            ),
        ],
    },
    Rule {
        id: "name-servers-are-found",
        allowed: "at least one address while source.release is empty",
        hint: "add a name server shared by source and target to nameServers.addresses, such as shop-rocketmq-name-server-0.shop-rocketmq-name-server:9876",
        check: report("nameServers.addresses", literal("no address"))
            .when(&[any(&[is_set("source.release"), is_set("nameServers.addresses")]).not()])
            .because(&["source.release"]),
        sections: &[""],
        examples: &[
            accepted(with_sides!()),
            refused(
                r#"{"topic":"orders","source":{"cluster":"c"},"target":{"cluster":"d"}}"#,
                &["nameServers.addresses"],
            ),
        ],
    },
    Rule {
        id: "sides-differ",
        allowed: "a target that differs from the source",
        hint: "change target.release, target.cluster or target.groups",
        check: reject(text("target.release"))
            .when(&[
                any(&[is_set("source.release"), is_set("source.cluster")]),
                json("source").encoded().equals(&json("target").encoded()),
            ])
            .because(&["source.release"]),
        sections: &[""],
        examples: &[
            accepted(with_sides!()),
            accepted(
                r#"{"topic":"orders","source":{"release":"one","groups":["a"]},"target":{"release":"one","groups":["b"]}}"#,
            ),
            refused(
                r#"{"topic":"orders","source":{"release":"one"},"target":{"release":"one"}}"#,
                &["target.release"],
            ),
        ],
    },
    common::deadline_covers_estimate!(
        helper("estimateSeconds"),
        &["drainMinutes", "clientRouteRefreshSeconds"],
        &[
            accepted(with_sides!(r#""hook":{"deadlineSeconds":8700}"#)),
            accepted(with_sides!(
                r#""drainMinutes":10,"hook":{"deadlineSeconds":2700}"#
            )),
            refused(
                with_sides!(r#""hook":{"deadlineSeconds":8699}"#),
                &["hook.deadlineSeconds"],
            ),
        ]
    ),
    shared::requests_are_within_limits(
        &["hook"],
        &[
            accepted(with_sides!(
                r#""hook":{"resources":{"requests":{"memory":"128Mi"}}}"#
            )),
            refused(
                with_sides!(
                    r#""hook":{"resources":{"requests":{"cpu":2,"memory":"1Gi"},"limits":{"cpu":"1500m"}}}"#
                ),
                &[
                    "hook.resources.requests.cpu",
                    "hook.resources.requests.memory",
                ],
            ),
        ],
    ),
    Rule {
        sections: &["commonLabels", "hook.labels"],
        examples: &[
            accepted(with_sides!(r#""commonLabels":{"team":"orders"}"#)),
            refused(
                with_sides!(
                    r#""commonLabels":{"midships/cluster":"x"},"hook":{"labels":{"helm.sh/chart":"x"}}"#
                ),
                &["commonLabels.midships/cluster", "hook.labels.helm.sh/chart"],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &["commonAnnotations", "hook.annotations"],
        examples: &[
            accepted(with_sides!(
                r#""hook":{"annotations":{"sidecar.istio.io/inject":"false"}}"#
            )),
            refused(
                with_sides!(r#""commonAnnotations":{"helm.sh/hook":"pre-install"}"#),
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    Rule {
        id: "names-fit",
        allowed: "a full name of at most 63 characters",
        hint: "choose a shorter release name; the suffix -rocketmq-topic-transfer is omitted if the name already contains rocketmq-topic-transfer",
        check: common::name_fits!(FULL_NAME, LONGEST_FULL_NAME),
        sections: &[""],
        examples: &[
            named(
                "thirty-nine-characters-and-not-more-039",
                with_sides!(),
                &[],
            ),
            named(
                "forty-characters-and-that-is-one-more-40",
                with_sides!(),
                &["Release.Name"],
            ),
        ],
    },
    text_is_printable(&[
        accepted(with_sides!(
            r#""commonAnnotations":{"a":"订单\n\tb\\u0085"}"#
        )),
        refused(
            with_sides!(r#""commonAnnotations":{"a":"x\n\u2028b: c"}"#),
            &["commonAnnotations.a"],
        ),
    ]),
];

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [&'static [Rule]] = &[RULES];

    fn helper(&self, name: &str) -> Option<u64> {
        helpers(self, name)
    }

    fn estimate(&self, _operations: &[String]) -> Option<u32> {
        Some(self.estimate_seconds())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rule_names_the_paths_of_its_examples_and_no_other_rule_does() {
        crate::rules::tests::examples_hold::<Values>();
    }
}
