//! The types that declare the alerts and dashboard panels of Redis, RabbitMQ and RocketMQ.
//!
//! Queries and descriptions contain `@name@` placeholders. [`MonitoringCatalog::expand`] replaces the selectors. The chart replaces
//! `@namespace@`, `@fullName@`, the thresholds and the desired sizes when Helm renders it.
//!
//! Queries aggregate by `pod` first, so a pod that two jobs scrape counts once.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::forecast::VolumeForecastWindows;

/// The series in which each release records its desired number of pods.
pub const DESIRED_PODS: &str = "midships:desired_pods";

/// The `severity` label of an alert.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// No action is needed yet.
    #[schemars(extend("x-help-zh" = "暂时无需处理"))]
    Info,
    /// Redundancy or capacity is reduced.
    #[schemars(extend("x-help-zh" = "冗余或容量下降"))]
    Warning,
    /// Clients are affected or data is at risk.
    #[schemars(extend("x-help-zh" = "客户端受影响或数据面临风险"))]
    Critical,
}

/// When an alert fires.
#[derive(Clone, Copy, Debug)]
pub enum AlertTrigger {
    /// For each series that the query returns.
    When(&'static str),
    /// When the query, which describes the healthy state, returns nothing. A release that was just installed or resized has
    /// 15 minutes to reach that state for the first time.
    Unless(&'static str),
    /// When fewer pods than desired have a series.
    FewerPods {
        /// A query with a series for each running pod.
        running: &'static str,
        /// The desired number of pods.
        desired: &'static str,
    },
}

impl AlertTrigger {
    /// The Prometheus expression, with placeholders.
    #[must_use]
    pub fn expression(self) -> String {
        match self {
            Self::When(query) => query.to_owned(),
            Self::Unless(healthy) => format!(
                "absent({healthy}) and on () (count_over_time(({healthy})[20m:10s]) or @settled@)"
            ),
            Self::FewerPods { running, desired } => {
                format!("(count(count by (pod) ({running})) or vector(0)) < {desired}")
            }
        }
    }
}

/// An alerting rule.
#[derive(Clone, Copy, Debug)]
pub struct Alert {
    /// The alert's name without the product prefix.
    pub name: &'static str,
    /// The default severity.
    pub severity: Severity,
    /// The default `for` duration.
    pub duration: &'static str,
    /// The feature that a release must have, as defined in the chart's `monitoring.yaml`. Empty for every release.
    pub requires: &'static str,
    /// The condition under which the alert fires.
    pub trigger: AlertTrigger,
    /// The `summary` annotation.
    pub summary: &'static str,
    /// The `description` annotation, a Prometheus template.
    pub description: &'static str,
}

/// The unit of a metric.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Unit {
    /// A number of items.
    Count,
    /// Events per second.
    PerSecond,
    /// Bytes.
    Bytes,
    /// Bytes per second.
    BytesPerSecond,
    /// A fraction between 0 and 1.
    Ratio,
    /// Seconds.
    Seconds,
}

/// A single series for the whole release, shown at the top of the dashboard and in the console.
#[derive(Clone, Copy, Debug)]
pub struct DashboardStat {
    /// A stable identifier.
    pub id: &'static str,
    /// The English title.
    pub title: &'static str,
    /// The Chinese title.
    pub title_zh: &'static str,
    /// The help text.
    pub description: &'static str,
    /// The unit of the query's result.
    pub unit: Unit,
    /// The Prometheus query, with placeholders.
    pub query: &'static str,
}

/// A time series panel.
#[derive(Clone, Copy, Debug)]
pub struct Panel {
    /// The title shown above the panel in Grafana.
    pub title: &'static str,
    /// The help text.
    pub description: &'static str,
    /// The unit of the query's result.
    pub unit: Unit,
    /// The Grafana legend format.
    pub legend: &'static str,
    /// The Prometheus query, with placeholders.
    pub query: &'static str,
}

/// The alerts and dashboard panels of one product: Redis, RabbitMQ or RocketMQ.
#[derive(Debug)]
pub struct MonitoringCatalog {
    /// The product name, which prefixes the alert names.
    pub product: &'static str,
    /// A metric that every server exports, from which the dashboard lists releases.
    pub discovery_metric: &'static str,
    /// A regular expression for the part of a server pod's name after `FULLNAME-`. The `@servers@`
    /// placeholder in queries selects these pods.
    pub servers: &'static str,
    /// For each kind of pod other than the servers: its query placeholder, and a regular expression for its pod names.
    pub other_pods: &'static [(&'static str, &'static str)],
    /// The alerts on the product's own metrics.
    pub alerts: &'static [Alert],
    /// The alerts that Redis, RabbitMQ and RocketMQ share.
    pub common_alerts: &'static [Alert],
    /// The key metrics.
    pub overview: &'static [DashboardStat],
    /// The dashboard rows, each with its title.
    pub rows: &'static [(&'static str, &'static [Panel])],
}

impl MonitoringCatalog {
    /// The names of all alerts.
    #[must_use]
    pub(crate) fn alert_names(&self) -> Vec<String> {
        let alerts = self.alerts.iter().chain(self.common_alerts);
        alerts.map(|alert| self.name_of(alert)).collect()
    }

    /// The `alertname` of an alert.
    #[must_use]
    pub fn name_of(&self, alert: &Alert) -> String {
        format!("{}{}", self.product, alert.name)
    }

    /// Replaces the selector placeholders with label matchers, and joins the lines.
    #[must_use]
    pub fn expand(&self, query: &str) -> String {
        let mut pods = vec![("servers", self.servers)];
        pods.extend(self.other_pods);
        let patterns: Vec<&str> = pods.iter().map(|(_, pattern)| *pattern).collect();
        let any = format!("({})", patterns.join("|"));
        pods.push(("pods", &any));
        let settled = format!("{DESIRED_PODS}{{@release@}} offset 15m == @podCount@");
        let volumes = |pods| format!(r#"@scope@,persistentvolumeclaim=~"data-@fullName@-{pods}""#);
        let lines: Vec<&str> = query.lines().map(str::trim).collect();
        let mut query = lines
            .join(" ")
            .replace("( ", "(")
            .replace("@settled@", &settled)
            .replace("@release@", r#"@scope@,midships_cluster="@fullName@""#)
            .replace(
                "@secondsUntilFull@",
                &VolumeForecastWindows::of(self.product).query(),
            )
            .replace("@serverVolumes@", &volumes(self.servers))
            .replace("@volumes@", &volumes(&any));
        for (name, pattern) in pods {
            let matchers = format!(r#"@scope@,pod=~"@fullName@-{pattern}""#);
            query = query.replace(&format!("@{name}@"), &matchers);
        }
        query.replace("@scope@", r#"namespace="@namespace@""#)
    }

    /// A panel's query for one release, with rates over the given window. The arguments are inserted verbatim.
    #[must_use]
    pub fn query(&self, query: &str, namespace: &str, full_name: &str, window: &str) -> String {
        self.expand(query)
            .replace("@window@", window)
            .replace("@namespace@", namespace)
            .replace("@fullName@", full_name)
    }
}
