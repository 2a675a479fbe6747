//! What the server measures about itself, for Prometheus.

use std::time::Instant;

use axum::extract::{MatchedPath, Request, State};
use axum::http::header;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::encode;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;

use crate::problem::{Problem, Result};
use crate::server::Shared;

/// What requests are counted by.
#[derive(Clone, Debug, EncodeLabelSet, Eq, Hash, PartialEq)]
struct Labels {
    /// The endpoint, as its description names it: never what a caller wrote.
    endpoint: String,
    /// The HTTP status code.
    status: u16,
}

/// How long an endpoint takes.
#[derive(Clone, Debug, EncodeLabelSet, Eq, Hash, PartialEq)]
struct Endpoint {
    endpoint: String,
}

/// What is measured.
#[derive(Debug)]
pub struct Measures {
    registry: Registry,
    requests: Family<Labels, Counter>,
    seconds: Family<Endpoint, Histogram, fn() -> Histogram>,
    watchers: Gauge,
}

impl Default for Measures {
    /// Nothing was measured yet.
    fn default() -> Self {
        let mut registry = Registry::with_prefix("midships_console");
        let requests = Family::default();
        let constructor: fn() -> Histogram = || Histogram::new(exponential_buckets(0.001, 2.0, 15));
        let seconds = Family::new_with_constructor(constructor);
        let watchers = Gauge::default();
        registry.register(
            "requests",
            "Number of HTTP requests handled",
            requests.clone(),
        );
        registry.register(
            "request_duration_seconds",
            "Time until the response starts",
            seconds.clone(),
        );
        registry.register(
            "watchers",
            "Number of open watch and log streams",
            watchers.clone(),
        );
        Self {
            registry,
            requests,
            seconds,
            watchers,
        }
    }
}

impl Measures {
    /// The number of callers who watch or follow.
    #[must_use]
    pub fn watchers(&self) -> &Gauge {
        &self.watchers
    }
}

/// Measures a request.
pub async fn measure(State(shared): State<Shared>, request: Request, next: Next) -> Response {
    let path = request
        .extensions()
        .get::<MatchedPath>()
        .map(|path| path.as_str().to_owned());
    let begun = Instant::now();
    let response = next.run(request).await;
    let endpoint = path.unwrap_or_else(|| "none".to_owned());
    let measures = shared.measures();
    let status = response.status().as_u16();
    measures
        .seconds
        .get_or_create(&Endpoint {
            endpoint: endpoint.clone(),
        })
        .observe(begun.elapsed().as_secs_f64());
    measures
        .requests
        .get_or_create(&Labels { endpoint, status })
        .inc();
    response
}

/// Hands out what was measured.
///
/// # Errors
/// Never: text is written to memory.
pub async fn metrics(State(shared): State<Shared>) -> Result<Response> {
    let mut text = String::new();
    encode(&mut text, &shared.measures().registry).map_err(Problem::bug)?;
    let media_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    Ok(([(header::CONTENT_TYPE, media_type)], text).into_response())
}
