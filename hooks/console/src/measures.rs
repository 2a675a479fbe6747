//! Records the server's own request metrics, and exposes them to Prometheus.

use std::time::Instant;

use axum::extract::{MatchedPath, Request, State};
use axum::http::header;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use prometheus_client::encoding::text::encode;

pub use crate::metrics::ServerMetrics;
use crate::problem::{ProblemDetails, Result};
use crate::state::SharedState;

/// Middleware that records each request's endpoint, status and duration.
pub(crate) async fn measure(
    State(shared): State<SharedState>,
    request: Request,
    next: Next,
) -> Response {
    let path = request
        .extensions()
        .get::<MatchedPath>()
        .map(|path| path.as_str().to_owned());
    let begun = Instant::now();
    let response = next.run(request).await;
    let endpoint = path.unwrap_or_else(|| "none".to_owned());
    let status = response.status().as_u16();
    shared.measures().record(endpoint, status, begun.elapsed());
    response
}

/// Serves the metrics in the `OpenMetrics` text format.
///
/// # Errors
/// Never in practice, because the text is written to memory.
pub(crate) async fn metrics(State(shared): State<SharedState>) -> Result<Response> {
    let mut text = String::new();
    encode(&mut text, &shared.measures().registry).map_err(ProblemDetails::bug)?;
    let media_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    Ok(([(header::CONTENT_TYPE, media_type)], text).into_response())
}
