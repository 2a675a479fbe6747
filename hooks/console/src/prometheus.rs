//! A client for the Prometheus HTTP API at the configured address. It never sees the caller's token.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use http_body_util::{BodyExt, Limited};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::configuration::PrometheusSettings;
use crate::problem::{ProblemDetails, Result};

const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_RESPONSE_BYTES: usize = 16 << 20;

/// A Prometheus server.
#[derive(Clone, Debug)]
pub(crate) struct Prometheus {
    client: reqwest::Client,
    url: String,
    token_file: Option<PathBuf>,
}

/// A pending or firing alert.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct ActiveAlert {
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
    pub state: String,
    pub active_at: Option<String>,
}

#[derive(Deserialize)]
struct ApiResponse<T> {
    data: T,
}

#[derive(Deserialize)]
struct AlertList {
    alerts: Option<Vec<ActiveAlert>>,
}

#[derive(Deserialize)]
struct RangeQueryResult {
    result: Vec<TimeSeries>,
}

#[derive(Deserialize)]
struct TimeSeries {
    values: Vec<(f64, String)>,
}

impl Prometheus {
    /// Creates a client, or `None` if no URL is configured.
    pub(crate) fn new(settings: &PrometheusSettings) -> Result<Option<Self>, String> {
        if settings.url.is_empty() {
            return Ok(None);
        }
        let is_base = |url: reqwest::Url| {
            matches!(url.scheme(), "http" | "https")
                && url.query().is_none()
                && url.fragment().is_none()
        };
        if !settings.url.parse().is_ok_and(is_base) {
            return Err(
                "invalid prometheus.url; use a URL such as http://prometheus:9090".to_owned(),
            );
        }
        let tls = tls(settings).map_err(|error| format!("prometheus.caFile: {error}"))?;
        let client = reqwest::Client::builder()
            .tls_backend_preconfigured(tls)
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .timeout(TIMEOUT)
            .build()
            .map_err(|error| format!("cannot create a Prometheus client: {error}"))?;
        Ok(Some(Self {
            client,
            url: settings.url.trim_end_matches('/').to_owned(),
            token_file: settings.token_file.clone(),
        }))
    }

    /// Fetches all active alerts, of every release. The alerts endpoint has no filter, and querying
    /// the `ALERTS` series instead would not return the annotations.
    pub(crate) async fn alerts(&self) -> Result<Vec<ActiveAlert>> {
        let list: AlertList = self.get("alerts", &[]).await?;
        Ok(list.alerts.unwrap_or_default())
    }

    /// The Unix times and finite values of a query that returns one series.
    pub(crate) async fn range(
        &self,
        query: &str,
        start: i64,
        end: i64,
        step: i64,
    ) -> Result<Vec<[f64; 2]>> {
        let parameters = [
            ("query", query.to_owned()),
            ("start", start.to_string()),
            ("end", end.to_string()),
            ("step", step.to_string()),
        ];
        let matrix: RangeQueryResult = self.get("query_range", &parameters).await?;
        let samples = matrix
            .result
            .into_iter()
            .take(1)
            .flat_map(|series| series.values);
        Ok(samples
            .filter_map(|(time, value)| Some([time, value.parse().ok()?]))
            .filter(|[_, value]| value.is_finite())
            .collect())
    }

    async fn get<T: DeserializeOwned>(
        &self,
        endpoint: &str,
        parameters: &[(&str, String)],
    ) -> Result<T> {
        let mut request = self
            .client
            .get(format!("{}/api/v1/{endpoint}", self.url))
            .query(parameters);
        if let Some(path) = &self.token_file {
            // Read the token file for each request, so that a rotated Secret needs no restart.
            let token = tokio::fs::read_to_string(path)
                .await
                .map_err(|error| failed(format!("cannot read the token: {error}")))?;
            request = request.bearer_auth(token.trim());
        }
        let response = request.send().await.map_err(|error| {
            let error = error.without_url();
            let causes = snafu::ChainCompat::new(&error);
            failed(causes.last().map(ToString::to_string).unwrap_or_default())
        })?;
        if !response.status().is_success() {
            return Err(failed(format!("HTTP {}", response.status())));
        }
        let body = Limited::new(reqwest::Body::from(response), MAX_RESPONSE_BYTES);
        let body = body.collect().await.map_err(failed)?.to_bytes();
        // Discard the parser's error message, because it could quote another tenant's alert.
        let envelope: ApiResponse<T> = serde_json::from_slice(&body)
            .map_err(|_| failed("the response is not from the Prometheus API"))?;
        Ok(envelope.data)
    }
}

fn tls(settings: &PrometheusSettings) -> Result<ClientConfig, Box<dyn std::error::Error>> {
    let certificates = match &settings.ca_file {
        Some(path) => CertificateDer::pem_file_iter(path)?.collect::<Result<_, _>>()?,
        // Use the built-in public CA certificates, because the image has no system CA bundle.
        None => webpki_root_certs::TLS_SERVER_ROOT_CERTS.to_vec(),
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates);
    if roots.is_empty() {
        return Err("the file has no PEM certificate".into());
    }
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    Ok(ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth())
}

fn failed(cause: impl std::fmt::Display) -> ProblemDetails {
    let detail = format!(
        "Prometheus request failed: {cause}; check `console.prometheus`, or the cluster's entry under `fleet.clusters`, in the console's values"
    );
    ProblemDetails::new(StatusCode::BAD_GATEWAY, detail)
}
