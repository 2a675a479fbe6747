//! Validation rules for the `alerts` values.

use crate::rules::prelude::*;

/// Labels that identify an alert. Overwriting one would misroute alerts, or merge several and fail the rule's evaluation.
const RESERVED_LABELS: &[&str] = &[
    "alertname",
    "alertstate",
    "severity",
    "namespace",
    "release",
    "chart",
    "midships_cluster",
    "pod",
    "persistentvolumeclaim",
    "job_name",
    "node_id",
    "topic",
    "consumer_group",
];
const INTERVAL: Int = int("metrics.serviceMonitor.intervalSeconds");

/// Requires metrics when alerts are enabled. Without metrics, every server would be reported as
/// down.
pub(crate) const NEED_METRICS: Rule = Rule {
    id: "alerts-need-metrics",
    allowed: "true only while metrics.enabled is true",
    hint: "set metrics.enabled to true, or alerts.enabled to false",
    check: reject(is_set("alerts.enabled"))
        .when(&[is_set("alerts.enabled"), is_set("metrics.enabled").not()])
        .because(&["metrics.enabled"]),
    sections: &[""],
    examples: &[
        accepted(r#"{"metrics":{"enabled":true},"alerts":{"enabled":true}}"#),
        refused(
            r#"{"metrics":{"enabled":false},"alerts":{"enabled":true}}"#,
            &["alerts.enabled"],
        ),
    ],
};

/// Limits the scrape interval when alerts are enabled. Rate queries need two samples in five
/// minutes, and a server without a recent sample counts as down.
pub(crate) const NEED_RECENT_SAMPLES: Rule = Rule {
    id: "alerts-need-recent-samples",
    allowed: "at most 120 while alerts.enabled is true",
    hint: "shorten the scrape interval",
    check: reject(INTERVAL)
        .when(&[is_set("alerts.enabled"), INTERVAL.above(&number(120))])
        .because(&["alerts.enabled"]),
    sections: &[""],
    examples: &[
        accepted(
            r#"{"metrics":{"enabled":true,"serviceMonitor":{"enabled":true,"intervalSeconds":600}}}"#,
        ),
        refused(
            r#"{"metrics":{"enabled":true,"serviceMonitor":{"enabled":true,"intervalSeconds":121}},"alerts":{"enabled":true}}"#,
            &["metrics.serviceMonitor.intervalSeconds"],
        ),
    ],
};

pub(crate) const LABELS_ARE_FREE: Rule = Rule {
    id: "alert-labels-are-not-reserved",
    allowed: "names other than ",
    hint: "rename the label; use alerts.severities to change a severity, and \
               alerts.resourceLabels to match the ruleSelector of Prometheus",
    check: each_entry(
        "alerts.labels",
        &report("{entry}", literal("a reserved label")).when(&[KEY.is_in(RESERVED_LABELS)]),
    )
    .listing(RESERVED_LABELS),
    sections: &[""],
    examples: &[
        accepted(r#"{"metrics":{"enabled":true},"alerts":{"enabled":true,"labels":{"team":"a"}}}"#),
        refused(
            r#"{"metrics":{"enabled":true},"alerts":{"enabled":true,"labels":{"release":"a"}}}"#,
            &["alerts.labels.release"],
        ),
    ],
};
