//! Validation rules of the `redis-restore` chart.

use super::{CHART, Values};
use crate::model::full_name;
use crate::rules::Rule;
use crate::rules::shared::{
    self, above_limits, accepted, hook_annotations, named, one_if, owned_labels, refused,
};
use crate::rules::text::text_is_printable;

/// Example values: the required fields, and optionally more.
macro_rules! with_target {
    ($($more:literal)?) => {
        concat!(r#"{"target":"shop-redis","source":{"type":"PVC","claimName":"backups"}"#, $(",", $more,)? "}")
    };
}

/// The rules.
pub const RULES: &[Rule<Values>] = &[
    shared::requests_are_within_limits(
        |subject| above_limits("hook", &subject.values.hook.resources),
        &["hook"],
        &[
            accepted(with_target!()),
            refused(
                with_target!(r#""hook":{"resources":{"requests":{"memory":"1Gi"}}}"#),
                &["hook.resources.requests.memory"],
            ),
        ],
    ),
    shared::labels_are_not_owned(
        |subject| {
            owned_labels(&[
                ("commonLabels", &subject.values.common_labels),
                ("hook.labels", &subject.values.hook.labels),
            ])
        },
        &["commonLabels", "hook.labels"],
        &[
            accepted(with_target!(r#""commonLabels":{"team":"orders"}"#)),
            refused(
                with_target!(r#""commonLabels":{"midships/cluster":"x"}"#),
                &["commonLabels.midships/cluster"],
            ),
        ],
    ),
    shared::annotations_are_not_hooks(
        |subject| {
            hook_annotations(&[
                ("commonAnnotations", &subject.values.common_annotations),
                ("hook.annotations", &subject.values.hook.annotations),
            ])
        },
        &["commonAnnotations", "hook.annotations"],
        &[
            accepted(with_target!(r#""commonAnnotations":{"team":"orders"}"#)),
            refused(
                with_target!(r#""commonAnnotations":{"helm.sh/hook":"test"}"#),
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
    ),
    Rule {
        id: "names-fit",
        allowed: "a full name of at most 59 characters",
        hint: "choose a shorter release name",
        check: |subject| {
            let name = subject.release.map(|it| full_name(CHART, &it.name));
            let name = name.unwrap_or_default();
            let found = format!("{name} with {} characters", name.len());
            one_if(name.len() > 59, "Release.Name", found)
        },
        template: r#"{{- $name := include "<< chart >>.fullName" . }}
{{- if gt (len $name) 59 }}
Release.Name|{{ $name }} with {{ len $name }} characters
{{- end }}"#,
        sections: &[""],
        examples: &[
            accepted(with_target!()),
            named(
                "a-release-name-that-is-too-long-for-the-hook-job",
                with_target!(),
                &["Release.Name"],
            ),
        ],
    },
    text_is_printable(&[
        accepted(with_target!(r#""commonAnnotations":{"a":"订单"}"#)),
        refused(
            with_target!(r#""commonAnnotations":{"a":"x\u2028b"}"#),
            &["commonAnnotations.a"],
        ),
    ]),
];

#[cfg(test)]
mod tests {
    #[test]
    fn the_examples_of_each_rule_hold() {
        crate::rules::tests::examples_hold::<super::Values>();
    }
}
