//! The built-in charts and the offerings (charts with simplified forms), with the schema files of
//! their forms.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::thread;

use axum::body::Bytes;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use midships_generate::Offering;
use schemars::JsonSchema;
use serde::Serialize;

use crate::problem::{ProblemDetails, Result};

/// The directory of the form files within the generator's output.
const SCHEMAS: &str = "schemas/";

/// A chart.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub(crate) struct Chart {
    /// Chart name.
    pub name: String,
    /// Chart version.
    pub version: String,
    /// Base chart of an offering; null for a built-in chart.
    pub base: Option<String>,
    /// Display name of an offering; null for a built-in chart.
    pub title: Option<String>,
    /// Description of an offering; null for a built-in chart.
    pub description: Option<String>,
    /// Form files: JSON Schemas, and UI schemas for each form library and language.
    pub files: Vec<String>,
}

/// The contents of form files, by file name.
type FormFiles = BTreeMap<String, Bytes>;

/// The form files of the built-in charts. They take longer than the rest of the startup, so no request owns that work: one that times
/// out would discard it.
static BUILT_IN: LazyLock<Result<FormFiles, String>> = LazyLock::new(|| {
    midships_generate::outputs()
        .map(of_forms)
        .map_err(|error| error.to_string())
});

/// The built-in charts and the offerings, with their form files.
#[derive(Clone, Debug)]
pub struct Catalogue {
    /// The built-in charts and the offerings. Their `files` fields are empty here, and the `list`
    /// method fills them in.
    pub(crate) charts: Vec<Chart>,
    /// The form files of the offerings. They are generated at startup, so that the server refuses
    /// to start with an offering that cannot be generated.
    files_of_offerings: FormFiles,
    pub(crate) offerings: BTreeMap<String, Arc<Offering>>,
}

/// Selects the form files from the generator's output.
fn of_forms(made: impl IntoIterator<Item = (String, Vec<u8>)>) -> FormFiles {
    let files = made.into_iter().filter_map(|(path, bytes)| {
        Some((path.strip_prefix(SCHEMAS)?.to_owned(), Bytes::from(bytes)))
    });
    files.collect()
}

impl Catalogue {
    /// Lists the built-in charts, and generates the form files of the offerings. Those of the built-in charts follow in the
    /// background.
    ///
    /// # Errors
    /// When a template fails to render, which is a bug.
    pub fn new(offerings: Vec<Offering>) -> Result<Self, midships_generate::Error> {
        thread::spawn(|| LazyLock::force(&BUILT_IN));
        let models = midships_generate::models();
        let mut charts: Vec<Chart> = models
            .map(|model| Chart {
                name: model.chart.to_owned(),
                version: env!("CARGO_PKG_VERSION").to_owned(),
                base: None,
                title: None,
                description: None,
                files: Vec::new(),
            })
            .collect();
        let mut files_of_offerings = FormFiles::new();
        for offering in &offerings {
            files_of_offerings.extend(of_forms(offering.outputs()?));
            charts.push(Chart {
                name: offering.name().to_owned(),
                version: offering.version().to_owned(),
                base: Some(offering.base().to_owned()),
                title: Some(offering.texts().0.to_owned()),
                description: Some(offering.texts().1.to_owned()),
                files: Vec::new(),
            });
        }
        let offerings = offerings
            .into_iter()
            .map(|offering| (offering.name().to_owned(), Arc::new(offering)));
        Ok(Self {
            charts,
            files_of_offerings,
            offerings: offerings.collect(),
        })
    }

    /// The offering of that name, or `None` for a built-in chart. An unknown name is an error.
    pub(crate) fn find(&self, chart: &str) -> Result<Option<Arc<Offering>>> {
        if self.charts.iter().all(|one| one.name != chart) {
            return Err(ProblemDetails::absent(format!(
                "chart {chart} not found; /api/v1/charts lists the available charts"
            )));
        }
        Ok(self.offerings.get(chart).cloned())
    }

    /// The charts with the names of their form files.
    pub(crate) async fn list(&self) -> Result<Vec<Chart>> {
        let files: Vec<_> = self.files().await?.map(|(name, _)| name).collect();
        let mut charts = self.charts.clone();
        for chart in &mut charts {
            let beginning = format!("{}.", chart.name);
            let own = files.iter().filter(|name| name.starts_with(&beginning));
            chart.files = own.copied().cloned().collect();
        }
        Ok(charts)
    }

    /// One form file.
    pub(crate) async fn file(&self, name: &str) -> Result<Response> {
        let bytes = self
            .files()
            .await?
            .find(|(file, _)| *file == name)
            .map(|(_, bytes)| bytes.clone())
            .ok_or_else(|| {
                ProblemDetails::absent(
                    "form file not found; /api/v1/charts lists the `files` of each chart",
                )
            })?;
        Ok(([(header::CONTENT_TYPE, "application/json")], bytes).into_response())
    }

    /// Waits for all form files.
    async fn files(&self) -> Result<impl Iterator<Item = (&String, &Bytes)>> {
        let built_in = tokio::task::spawn_blocking(|| BUILT_IN.as_ref()).await;
        let built_in = built_in
            .map_err(ProblemDetails::bug)?
            .map_err(ProblemDetails::bug)?;
        Ok(self.files_of_offerings.iter().chain(built_in))
    }
}
