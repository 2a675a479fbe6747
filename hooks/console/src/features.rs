//! Reports the optional features, so that the page shows only the tabs that work.

use axum::Json;
use axum::extract::State;
use schemars::JsonSchema;
use serde::Serialize;

use crate::request::AuthenticatedCaller;
use crate::state::SharedState;

/// The optional features of this console.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(rename = "Features")]
pub(crate) struct OptionalFeatures {
    /// Whether the pod terminal is enabled.
    terminal: bool,
    /// Whether a Prometheus URL is configured.
    monitoring: bool,
}

pub(crate) async fn features(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
) -> Json<OptionalFeatures> {
    Json(OptionalFeatures {
        terminal: shared.configuration().terminal.enabled,
        monitoring: shared.prometheus().is_some(),
    })
}
