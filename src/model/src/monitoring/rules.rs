//! Validation rules for the `alerts` values.

use super::values::Alerts;
use crate::fields::monitoring::ServiceMonitor;
use crate::rules::shared::{accepted, because, one_if, refused};
use crate::rules::{Rule, Subject, Violation};

/// Labels that identify an alert. Overwriting one would misroute alerts, or merge several and fail the rule's evaluation.
macro_rules! reserved_labels {
    () => {
        "alertname, alertstate, severity, namespace, release, chart, midships_cluster, pod, \
         persistentvolumeclaim, job_name, node_id, topic, consumer_group"
    };
}

/// Without metrics, every server would be reported as down. The check is [`without_metrics`].
pub(crate) const fn need_metrics<V>(check: fn(&Subject<V>) -> Vec<Violation>) -> Rule<V> {
    Rule {
        id: "alerts-need-metrics",
        allowed: "true only while metrics.enabled is true",
        hint: "set metrics.enabled to true, or alerts.enabled to false",
        check,
        template: r"{{- if and .Values.alerts.enabled (not .Values.metrics.enabled) }}
alerts.enabled|true
{{- end }}",
        sections: &[""],
        examples: const {
            &[
                accepted(r#"{"metrics":{"enabled":true},"alerts":{"enabled":true}}"#),
                refused(
                    r#"{"metrics":{"enabled":false},"alerts":{"enabled":true}}"#,
                    &["alerts.enabled"],
                ),
            ]
        },
    }
}

/// A violation if alerts are enabled and metrics are not.
pub(crate) fn without_metrics<T>(alerts: &Alerts<T>, metrics: bool) -> Vec<Violation> {
    let violations = one_if(alerts.enabled && !metrics, "alerts.enabled", true);
    because(violations, &["metrics.enabled"])
}

/// Rates need two samples in five minutes, and a server without one counts as down. The check is [`slow_scrapes`].
pub(crate) const fn need_recent_samples<V>(check: fn(&Subject<V>) -> Vec<Violation>) -> Rule<V> {
    Rule {
        id: "alerts-need-recent-samples",
        allowed: "at most 120 while alerts.enabled is true",
        hint: "shorten the scrape interval",
        check,
        template: r"{{- $interval := int .Values.metrics.serviceMonitor.intervalSeconds }}
{{- if and .Values.alerts.enabled (gt $interval 120) }}
metrics.serviceMonitor.intervalSeconds|{{ $interval }}
{{- end }}",
        sections: &[""],
        examples: const {
            &[
                accepted(
                    r#"{"metrics":{"enabled":true,"serviceMonitor":{"enabled":true,"intervalSeconds":600}}}"#,
                ),
                refused(
                    r#"{"metrics":{"enabled":true,"serviceMonitor":{"enabled":true,"intervalSeconds":121}},"alerts":{"enabled":true}}"#,
                    &["metrics.serviceMonitor.intervalSeconds"],
                ),
            ]
        },
    }
}

/// A violation if the scrape interval is too long for the alerts.
pub(crate) fn slow_scrapes<T>(alerts: &Alerts<T>, monitor: &ServiceMonitor) -> Vec<Violation> {
    let interval = monitor.interval_seconds;
    let path = "metrics.serviceMonitor.intervalSeconds";
    let violations = one_if(alerts.enabled && interval > 120, path, interval);
    because(violations, &["alerts.enabled"])
}

/// Extra labels must not replace those that the rules set. The check is [`reserved`].
pub(crate) const fn labels_are_free<V>(check: fn(&Subject<V>) -> Vec<Violation>) -> Rule<V> {
    Rule {
        id: "alert-labels-are-not-reserved",
        allowed: concat!("names other than ", reserved_labels!()),
        hint: "rename the label; use alerts.severities to change a severity, and \
               alerts.resourceLabels to match the ruleSelector of Prometheus",
        check,
        template: concat!(
            r#"{{- range $name, $_ := .Values.alerts.labels }}
{{- if has $name (splitList ", " ""#,
            reserved_labels!(),
            r#"") }}
alerts.labels.{{ $name }}|a reserved label
{{- end }}
{{- end }}"#
        ),
        sections: &[""],
        examples: const {
            &[
                accepted(
                    r#"{"metrics":{"enabled":true},"alerts":{"enabled":true,"labels":{"team":"a"}}}"#,
                ),
                refused(
                    r#"{"metrics":{"enabled":true},"alerts":{"enabled":true,"labels":{"release":"a"}}}"#,
                    &["alerts.labels.release"],
                ),
            ]
        },
    }
}

/// A violation for each reserved name in `alerts.labels`.
pub(crate) fn reserved<T>(alerts: &Alerts<T>) -> Vec<Violation> {
    let names = alerts.labels.keys();
    names
        .filter(|name| reserved_labels!().split(", ").any(|own| own == *name))
        .map(|name| Violation::new(format!("alerts.labels.{name}"), "a reserved label"))
        .collect()
}
