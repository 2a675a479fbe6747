//! Validation rules of the `redis-restore` chart.

use super::{CHART, OverwritePolicy, Values};
use crate::model::ChartValues;
use crate::risk::{RiskKind, UpgradeAssessment};
use crate::rules::prelude::*;
use crate::rules::text::text_is_printable;
use crate::rules::{common, shared};

const LONGEST_FULL_NAME: usize = 59;

/// Example values: the required fields, and optionally more.
macro_rules! with_target {
    ($($more:literal)?) => {
        concat!(r#"{"target":"shop-redis","source":{"type":"PVC","claimName":"backups"}"#, $(",", $more,)? "}")
    };
}

/// The chart's cross-field validation rules, which run both in Rust and in its Helm templates.
pub(crate) const RULES: &[Rule] = &[
    shared::requests_are_within_limits(
        &["hook"],
        &[
            accepted(with_target!()),
            refused(
                with_target!(r#""hook":{"resources":{"requests":{"memory":"1Gi"}}}"#),
                &["hook.resources.requests.memory"],
            ),
        ],
    ),
    Rule {
        sections: &["commonLabels", "hook.labels"],
        examples: &[
            accepted(with_target!(r#""commonLabels":{"team":"orders"}"#)),
            refused(
                with_target!(r#""commonLabels":{"midships/cluster":"x"}"#),
                &["commonLabels.midships/cluster"],
            ),
        ],
        ..common::LABELS_ARE_NOT_OWNED
    },
    Rule {
        sections: &["commonAnnotations", "hook.annotations"],
        examples: &[
            accepted(with_target!(r#""commonAnnotations":{"team":"orders"}"#)),
            refused(
                with_target!(r#""commonAnnotations":{"helm.sh/hook":"test"}"#),
                &["commonAnnotations.helm.sh/hook"],
            ),
        ],
        ..common::ANNOTATIONS_ARE_NOT_HOOKS
    },
    Rule {
        id: "names-fit",
        allowed: "a full name of at most 59 characters",
        hint: "choose a shorter release name",
        check: common::name_fits!(FULL_NAME, LONGEST_FULL_NAME),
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

impl ChartValues for Values {
    const CHART: &'static str = CHART;
    const RULES: &'static [&'static [Rule]] = &[RULES];

    fn assess(&self, new: &Self, assessment: &mut UpgradeAssessment) {
        if new.overwrite != OverwritePolicy::Never {
            let text = (
                "The restore overwrites data in the target.",
                "恢复会覆盖目标中的数据。",
            );
            let paths = [
                "target",
                "liveSource",
                "release",
                "source",
                "backup",
                "files",
                "overwrite",
                "backupFirst",
                "skipMemoryCheck",
                "allowMissingSlots",
            ];
            assessment.warn(RiskKind::DataLoss, &paths, text);
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_examples_of_each_rule_hold() {
        crate::rules::tests::examples_hold::<super::Values>();
    }
}
