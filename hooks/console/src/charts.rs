//! Endpoints for charts: the chart list, the form files, the servers' settings, and the preview of a values change.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use midships_generate::{ChangePreview, Finding, UpgradeChanges};
use midships_model::server_settings::ServerSetting;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use crate::catalogue::Catalogue;
pub(crate) use crate::catalogue::Chart;
use crate::problem::{ProblemDetails, Result};
use crate::request::{AuthenticatedCaller, JsonBody, ObjectName, PathParameters};
use crate::state::SharedState;

/// Selects a form file.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "File")]
pub(crate) struct FormFilePath {
    /// File name, from a chart's `files`.
    pub(crate) file: String,
}

/// Selects a chart.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Which")]
pub(crate) struct ChartPath {
    /// Chart name.
    pub(crate) chart: ObjectName,
}

/// Values before and after a change, each as a values file in YAML or JSON.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Edited")]
pub(crate) struct ValuesChange {
    /// Current values of the release.
    old: String,
    /// Proposed values.
    new: String,
}

/// The impact of a values change.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Preview")]
pub(crate) struct ValuesChangePreview {
    /// The change report; null if the new values are invalid.
    pub changes: Option<UpgradeChanges>,
    /// Validation errors in the new values.
    pub findings: Vec<ValidationError>,
}

/// A validation error.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(rename = "Wrong")]
pub(crate) struct ValidationError {
    /// The field's path, such as `brokers.groups`; empty for the values as a whole.
    pub path: String,
    /// The problem and how to fix it.
    pub why: String,
}

impl From<&Finding> for ValidationError {
    fn from(finding: &Finding) -> Self {
        Self {
            path: finding.path.clone(),
            why: finding.to_string(),
        }
    }
}

/// Lists the charts.
///
/// # Errors
/// When the token is not accepted.
pub(crate) async fn charts(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
) -> Result<Json<Vec<Chart>>> {
    shared.catalogue().list().await.map(Json)
}

/// Returns a form file: a JSON Schema, a UI schema or translations.
///
/// # Errors
/// When there is no such file, or the token is not accepted.
pub(crate) async fn file(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
    PathParameters(FormFilePath { file }): PathParameters<FormFilePath>,
) -> Result<Response> {
    shared.catalogue().file(&file).await
}

/// Handles the console's request for the settings of a chart's servers, which requires a signed-in caller.
pub(crate) async fn settings(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
    PathParameters(which): PathParameters<ChartPath>,
) -> Result<Json<Vec<ServerSetting>>> {
    list_settings(shared.catalogue(), which).await
}

/// Lists the settings of the servers of a chart, or of an offering's base chart.
pub(crate) async fn list_settings(
    catalogue: &Catalogue,
    ChartPath { chart }: ChartPath,
) -> Result<Json<Vec<ServerSetting>>> {
    let offering = catalogue.find(chart.as_str())?;
    let task = tokio::task::spawn_blocking(move || {
        let base = offering.as_ref().map(|offering| offering.base());
        midships_generate::server_settings(base.unwrap_or(chart.as_str()))
    });
    let settings = task.await.map_err(ProblemDetails::bug)?;
    settings.map(Json).map_err(ProblemDetails::bug)
}

/// Previews the impact of a values change.
///
/// # Errors
/// When the chart is unknown, the old values are invalid, or the token is rejected.
pub(crate) async fn changes(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
    PathParameters(ChartPath { chart }): PathParameters<ChartPath>,
    JsonBody(edited): JsonBody<ValuesChange>,
) -> Result<Json<ValuesChangePreview>> {
    let offering = shared.catalogue().find(chart.as_str())?;
    // Validating large values takes milliseconds, which would block other requests on the single-threaded runtime.
    let asked = move || match offering {
        Some(offering) => Ok(offering.change(&edited.old, &edited.new)),
        None => midships_generate::change(chart.as_str(), &edited.old, &edited.new),
    };
    let answer = tokio::task::spawn_blocking(asked).await;
    match answer
        .map_err(ProblemDetails::bug)?
        .map_err(ProblemDetails::bug)?
    {
        ChangePreview::Changes(changes) => Ok(Json(ValuesChangePreview {
            changes: Some(changes),
            findings: Vec::new(),
        })),
        ChangePreview::Refused(midships_generate::UpgradeSide::New, findings) => {
            Ok(Json(ValuesChangePreview {
                changes: None,
                findings: findings.iter().map(ValidationError::from).collect(),
            }))
        }
        ChangePreview::Refused(midships_generate::UpgradeSide::Old, findings) => {
            let told: Vec<String> = findings.iter().map(ToString::to_string).collect();
            let why = format!("old: the current values are invalid: {}", told.join("; "));
            Err(ProblemDetails::malformed(why))
        }
    }
}
