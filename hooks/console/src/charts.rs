//! The charts of this project: their schemas, what draws forms of them, and what a change of values takes.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use midships_generate::{Answer, Changes, Finding, Offering};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::OnceCell;

use crate::problem::{Problem, Result};
use crate::request::{At, Given, Known, Name};
use crate::server::Shared;

/// The folder of the generated files that forms are made of.
const SCHEMAS: &str = "schemas/";

/// A chart.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub struct Chart {
    /// Chart name.
    pub name: String,
    /// Chart version.
    pub version: String,
    /// Base chart of an offering; null for a built-in chart.
    pub base: Option<String>,
    /// Form files: JSON Schemas, and UI schemas for each form library and language.
    pub files: Vec<String>,
}

/// The files that forms are made of, by their names.
type Files = BTreeMap<String, Bytes>;

/// The charts of this project, those of offerings, and their files.
#[derive(Clone, Debug)]
pub struct Catalogue {
    /// Without the names of their files.
    charts: Vec<Chart>,
    /// Made when the server starts, so that it refuses an offering that cannot be made.
    files_of_offerings: Files,
    /// Those and the files of this project's charts. Made when they are first asked for: it takes longer than all the rest of a start.
    files: OnceCell<Files>,
    offerings: BTreeMap<String, Arc<Offering>>,
}

/// Of all that is generated, what forms are made of.
fn of_forms(made: impl IntoIterator<Item = (String, Vec<u8>)>) -> Files {
    let files = made.into_iter().filter_map(|(path, bytes)| {
        Some((path.strip_prefix(SCHEMAS)?.to_owned(), Bytes::from(bytes)))
    });
    files.collect()
}

impl Catalogue {
    /// Lists the charts, and makes those of offerings.
    ///
    /// # Errors
    /// When a template is at fault: a bug.
    pub fn new(offerings: Vec<Offering>) -> Result<Self, midships_generate::Error> {
        let models = midships_generate::models();
        let mut charts: Vec<Chart> = models
            .map(|model| Chart {
                name: model.chart.to_owned(),
                version: env!("CARGO_PKG_VERSION").to_owned(),
                base: None,
                files: Vec::new(),
            })
            .collect();
        let mut files_of_offerings = Files::new();
        for offering in &offerings {
            files_of_offerings.extend(of_forms(offering.outputs()?));
            charts.push(Chart {
                name: offering.name().to_owned(),
                version: offering.version().to_owned(),
                base: Some(offering.base().to_owned()),
                files: Vec::new(),
            });
        }
        let offerings = offerings
            .into_iter()
            .map(|offering| (offering.name().to_owned(), Arc::new(offering)));
        Ok(Self {
            charts,
            files_of_offerings,
            files: OnceCell::new(),
            offerings: offerings.collect(),
        })
    }

    async fn files(&self) -> Result<&Files> {
        let make = async || {
            let own = || {
                midships_generate::outputs()
                    .map(of_forms)
                    .map_err(Problem::bug)
            };
            let mut files = tokio::task::spawn_blocking(own)
                .await
                .map_err(Problem::bug)??;
            files.extend(self.files_of_offerings.clone());
            Ok(files)
        };
        self.files.get_or_try_init(make).await
    }
}

/// Selects a form file.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct File {
    /// File name, from a chart's `files`.
    file: String,
}

/// Selects a chart.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct Which {
    /// Chart name.
    chart: Name,
}

/// Values before and after a change, each as a values file in YAML or JSON.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Edited {
    /// Current values of the release.
    old: String,
    /// Proposed values.
    new: String,
}

/// The impact of a values change.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Preview {
    /// The change report; null if the new values are invalid.
    pub changes: Option<Changes>,
    /// Validation errors in the new values.
    pub findings: Vec<Wrong>,
}

/// A validation error.
#[derive(Debug, JsonSchema, Serialize)]
pub struct Wrong {
    /// The field's path, such as `brokers.groups`; empty for the values as a whole.
    pub path: String,
    /// The problem and how to fix it.
    pub why: String,
}

impl From<&Finding> for Wrong {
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
pub async fn charts(State(shared): State<Shared>, _: Known) -> Result<Json<Vec<Chart>>> {
    let files = shared.catalogue().files().await?;
    let mut charts = shared.catalogue().charts.clone();
    for chart in &mut charts {
        let beginning = format!("{}.", chart.name);
        let own = files.keys().filter(|name| name.starts_with(&beginning));
        chart.files = own.cloned().collect();
    }
    Ok(Json(charts))
}

/// Hands out a file that forms are made of.
///
/// # Errors
/// When there is no such file, or the token is not accepted.
pub async fn file(
    State(shared): State<Shared>,
    _: Known,
    At(File { file }): At<File>,
) -> Result<Response> {
    let bytes = shared.catalogue().files().await?.get(&file).cloned();
    let bytes = bytes.ok_or_else(|| {
        Problem::absent("form file not found; /api/v1/charts lists the `files` of each chart")
    })?;
    Ok(([(header::CONTENT_TYPE, "application/json")], bytes).into_response())
}

/// Tells what a change of values takes.
///
/// # Errors
/// When there is no such chart, the old values make no sense, or the token is not accepted.
pub async fn changes(
    State(shared): State<Shared>,
    _: Known,
    At(Which { chart }): At<Which>,
    Given(edited): Given<Edited>,
) -> Result<Json<Preview>> {
    if !shared
        .catalogue()
        .charts
        .iter()
        .any(|one| one.name == chart.as_str())
    {
        return Err(Problem::absent(format!(
            "chart {chart} not found; /api/v1/charts lists the available charts"
        )));
    }
    // Rules over large values take milliseconds in which others would wait.
    let offering = shared.catalogue().offerings.get(chart.as_str()).cloned();
    let asked = move || match offering {
        Some(offering) => offering.change(&edited.old, &edited.new),
        None => midships_generate::change(chart.as_str(), &edited.old, &edited.new),
    };
    let answer = tokio::task::spawn_blocking(asked).await;
    match answer.map_err(Problem::bug)?.map_err(Problem::bug)? {
        Answer::Changes(changes) => Ok(Json(Preview {
            changes: Some(changes),
            findings: Vec::new(),
        })),
        Answer::Refused(midships_generate::Side::New, findings) => Ok(Json(Preview {
            changes: None,
            findings: findings.iter().map(Wrong::from).collect(),
        })),
        Answer::Refused(midships_generate::Side::Old, findings) => {
            let told: Vec<String> = findings.iter().map(ToString::to_string).collect();
            let why = format!("old: the current values are invalid: {}", told.join("; "));
            Err(Problem::malformed(why))
        }
    }
}
