//! Starts a switchover, rebalance, rebuild or restart with the caller's permissions.

use axum::Json;
use axum::extract::State;
use midships_actions::Action;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::caller::CallerToken;
use crate::problem::Result;
use crate::releases::ReleasePath;
use crate::request::{JsonBody, ObjectName, PathParameters};
use crate::starting::OperationResponse;
use crate::state::SharedState;

/// An action request.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ActionRequest {
    /// The action.
    action: Action,
    /// The pod to promote, rebuild or restart.
    pod: Option<ObjectName>,
}

pub(crate) async fn start(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    JsonBody(request): JsonBody<ActionRequest>,
) -> Result<Json<OperationResponse>> {
    let (api, place) = (shared.cluster().asked_by(&caller), which.place());
    let pod = request.pod.as_ref().map(ObjectName::as_str);
    let job = midships_actions::start(&api, &place, request.action, pod.as_slice(), false).await?;
    Ok(Json(OperationResponse { job, plan: None }))
}
