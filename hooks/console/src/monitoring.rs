//! A release's firing alerts and key metrics.
//!
//! Prometheus knows nothing of RBAC, so each handler first reads the release with the caller's token. The namespace in
//! queries and filters comes from that authorized request, never from `desired.json`, which a tenant can edit.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use futures::future::try_join_all;
use jiff::Timestamp;
use midships_model::monitoring::{CLUSTER_LABEL, NAMESPACE_LABEL, Unit, key_metrics};
use midships_questions_releases::details::desired;
use schemars::JsonSchema;
use serde::Serialize;

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::prometheus::{ActiveAlert, Prometheus};
use crate::releases::ReleasePath;
use crate::request::PathParameters;
use crate::state::SharedState;

const WINDOW_SECONDS: i64 = 3600;
const STEP_SECONDS: i64 = 30;

/// A firing alert.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Alert {
    /// Alert name.
    name: String,
    /// The `severity` label.
    severity: Option<String>,
    /// Time when the condition first held.
    active_at: Option<String>,
    /// The `summary` annotation.
    summary: Option<String>,
    /// The `description` annotation.
    description: Option<String>,
    /// The `runbook_url` annotation, if it is an HTTP or HTTPS URL.
    runbook_url: Option<String>,
    /// The remaining labels.
    labels: BTreeMap<String, String>,
}

impl From<ActiveAlert> for Alert {
    fn from(mut alert: ActiveAlert) -> Self {
        let runbook = alert.annotations.remove("runbook_url");
        Self {
            name: alert.labels.remove("alertname").unwrap_or_default(),
            severity: alert.labels.remove("severity"),
            active_at: alert.active_at,
            summary: alert.annotations.remove("summary"),
            description: alert.annotations.remove("description"),
            runbook_url: runbook
                .filter(|url| url.starts_with("https://") || url.starts_with("http://")),
            labels: alert.labels,
        }
    }
}

/// The last hour of a release's key metrics.
#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct MetricHistory {
    /// Start of the range, in Unix seconds.
    start: i64,
    /// End of the range, in Unix seconds.
    end: i64,
    /// Seconds between samples.
    step: i64,
    /// Empty for a chart that has no metrics.
    metrics: Vec<Metric>,
}

/// One time series.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
struct Metric {
    /// Stable identifier.
    id: &'static str,
    /// English title.
    title: &'static str,
    /// Chinese title.
    title_zh: &'static str,
    /// Unit of the values.
    unit: Unit,
    /// Pairs of Unix time and value. Times without data are omitted.
    samples: Vec<[f64; 2]>,
}

fn prometheus(shared: &SharedState) -> Result<&Prometheus> {
    let detail =
        "monitoring is not configured; set `console.prometheus.url` in the console's values";
    shared
        .prometheus()
        .ok_or_else(|| ProblemDetails::absent(detail))
}

/// Lists the release's firing alerts, most severe first.
pub(crate) async fn alerts(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Vec<Alert>>> {
    let place = which.place();
    desired(&shared.cluster().asked_by(&caller), &place).await?;
    let active = prometheus(&shared)?.alerts().await?;
    let is_own = |alert: &ActiveAlert| {
        let label = |name: &str| alert.labels.get(name);
        alert.state == "firing"
            && label(NAMESPACE_LABEL) == Some(&place.namespace)
            && label(CLUSTER_LABEL) == Some(&place.full_name)
    };
    let mut alerts: Vec<_> = active.into_iter().filter(is_own).map(Alert::from).collect();
    alerts.sort_by_cached_key(|alert| {
        let rank = match alert.severity.as_deref() {
            Some("critical") => 0,
            Some("warning") => 1,
            _ => 2,
        };
        (rank, alert.name.clone(), alert.labels.clone())
    });
    Ok(Json(alerts))
}

/// Runs the chart's fixed queries over the last hour.
pub(crate) async fn metrics(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<MetricHistory>> {
    let place = which.place();
    let release = desired(&shared.cluster().asked_by(&caller), &place).await?;
    let prometheus = prometheus(&shared)?;
    let end = Timestamp::now().as_second();
    let start = end - WINDOW_SECONDS;
    let queries = key_metrics(&release.chart, &place.namespace, &place.full_name);
    let metrics = try_join_all(queries.into_iter().map(|metric| async move {
        let samples = prometheus
            .range(&metric.query, start, end, STEP_SECONDS)
            .await?;
        Ok::<_, ProblemDetails>(Metric {
            id: metric.id,
            title: metric.title,
            title_zh: metric.title_zh,
            unit: metric.unit,
            samples,
        })
    }))
    .await?;
    Ok(Json(MetricHistory {
        start,
        end,
        step: STEP_SECONDS,
        metrics,
    }))
}
