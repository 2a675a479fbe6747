//! Validates a form's values and adds up the resources that they request.

use axum::Json;
use axum::extract::State;
use midships_generate::{Finding, HelmRelease, ResourceTotals, Severity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::catalogue::Catalogue;
use crate::charts::ChartPath;
use crate::problem::{ProblemDetails, Result};
use crate::request::{AuthenticatedCaller, JsonBody, Label, ObjectName, PathParameters};
use crate::state::SharedState;

/// The values of an install or upgrade.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CheckRequest")]
pub(crate) struct ValuesValidationRequest {
    /// A values file in YAML or JSON.
    values: String,
    /// Current values of the release; omit them for a new release.
    before: Option<String>,
    /// Release name, to also validate the object names derived from it.
    release: Option<ObjectName<53>>,
    /// Release namespace; `default` if omitted.
    namespace: Option<Label>,
}

/// The result of validating values.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "CheckResult")]
pub(crate) struct ValuesValidationResult {
    /// Errors, then warnings.
    findings: Vec<FieldFinding>,
    /// The release's resources; null if the values are invalid.
    totals: Option<ResourceTotals>,
    /// The prefix of the release's object names; null without a release name.
    full_name: Option<String>,
}

/// An error or warning about a field.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct FieldFinding {
    /// The field's path; empty for the values as a whole.
    path: String,
    /// The paths of the other fields involved.
    related: Vec<String>,
    /// The rule's ID.
    rule: String,
    /// True for an error, false for a warning.
    is_error: bool,
    /// The offending value.
    found: String,
    /// The allowed values.
    allowed: String,
    /// How to fix it.
    hint: String,
    /// The line in the YAML, from 1; null if the YAML does not contain the value.
    line: Option<usize>,
}

impl From<Finding> for FieldFinding {
    fn from(finding: Finding) -> Self {
        Self {
            path: finding.path,
            related: finding
                .related
                .into_iter()
                .map(|other| other.path)
                .collect(),
            rule: finding.rule,
            is_error: finding.severity == Severity::Error,
            found: finding.found,
            allowed: finding.allowed,
            hint: finding.hint,
            line: finding.place.map(|place| place.line),
        }
    }
}

/// Handles the console's request to validate values, which requires a signed-in caller.
pub(crate) async fn check(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
    PathParameters(which): PathParameters<ChartPath>,
    JsonBody(request): JsonBody<ValuesValidationRequest>,
) -> Result<Json<ValuesValidationResult>> {
    run(shared.catalogue(), which, request).await
}

/// Validates values for a chart or offering of the catalogue.
pub(crate) async fn run(
    catalogue: &Catalogue,
    ChartPath { chart }: ChartPath,
    request: ValuesValidationRequest,
) -> Result<Json<ValuesValidationResult>> {
    let offering = catalogue.find(chart.as_str())?;
    let namespace = request.namespace.as_ref().map_or("default", Label::as_str);
    let release = request.release.as_ref().map(|name| HelmRelease {
        name: name.to_string(),
        namespace: namespace.to_owned(),
    });
    let task = tokio::task::spawn_blocking(move || {
        let (values, before) = (&request.values, request.before.as_deref());
        match offering {
            Some(offering) => Ok(offering.review(values, before, release.as_ref())),
            None => midships_generate::review(chart.as_str(), values, before, release.as_ref()),
        }
    });
    let review = task
        .await
        .map_err(ProblemDetails::bug)?
        .map_err(ProblemDetails::bug)?;
    Ok(Json(ValuesValidationResult {
        findings: review.findings.into_iter().map(Into::into).collect(),
        totals: review.totals,
        full_name: review.full_name,
    }))
}
