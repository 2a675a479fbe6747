//! Reads YAML for the forms: the text of a field, or a values file.

use axum::Json;
use axum::extract::State;
use base64::prelude::{BASE64_STANDARD, Engine};
use midships_generate::Finding;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::catalogue::Catalogue;
use crate::charts::ChartPath;
use crate::problem::{ProblemDetails, Result};
use crate::request::{AuthenticatedCaller, JsonBody, PathParameters};
use crate::review::FieldFinding;
use crate::state::SharedState;

/// The text of a field.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct YamlText {
    /// One YAML document.
    text: String,
}

/// A values file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ValuesFile {
    /// The file's bytes in Base64: UTF-8, or UTF-16 with a byte order mark.
    #[schemars(regex(
        pattern = "^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/][AQgw]==|[A-Za-z0-9+/]{2}[AEIMQUYcgkosw048]=)?$"
    ))]
    content: String,
}

/// What Helm reads from YAML.
#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct ReadYaml {
    /// The value; null if there are findings.
    value: Value,
    /// Why the YAML cannot be read.
    findings: Vec<FieldFinding>,
}

impl From<Result<Value, Vec<Finding>>> for ReadYaml {
    fn from(read: Result<Value, Vec<Finding>>) -> Self {
        let (value, findings) = match read {
            Ok(value) => (value, Vec::new()),
            Err(findings) => (Value::Null, findings.into_iter().map(Into::into).collect()),
        };
        Self { value, findings }
    }
}

/// Handles the console's request to read a field, which requires a signed-in caller.
pub(crate) async fn field(
    _: AuthenticatedCaller,
    body: JsonBody<YamlText>,
) -> Result<Json<ReadYaml>> {
    read_field(body).await
}

/// Handles the console's request to read a values file, which requires a signed-in caller.
pub(crate) async fn file(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
    PathParameters(which): PathParameters<ChartPath>,
    JsonBody(file): JsonBody<ValuesFile>,
) -> Result<Json<ReadYaml>> {
    read_file(shared.catalogue(), which, file).await
}

pub(crate) async fn read_field(JsonBody(field): JsonBody<YamlText>) -> Result<Json<ReadYaml>> {
    let task = tokio::task::spawn_blocking(move || midships_generate::read_field(&field.text));
    Ok(Json(task.await.map_err(ProblemDetails::bug)?.into()))
}

pub(crate) async fn read_file(
    catalogue: &Catalogue,
    ChartPath { chart }: ChartPath,
    file: ValuesFile,
) -> Result<Json<ReadYaml>> {
    let offering = catalogue.find(chart.as_str())?;
    let bytes = BASE64_STANDARD
        .decode(file.content)
        .map_err(|error| ProblemDetails::malformed(format!("content: {error}")))?;
    let task = tokio::task::spawn_blocking(move || match offering {
        Some(offering) => Ok(offering.load_values(&bytes)),
        None => midships_generate::load_values(chart.as_str(), &bytes),
    });
    let read = task.await.map_err(ProblemDetails::bug)?;
    Ok(Json(read.map_err(ProblemDetails::bug)?.into()))
}
