//! Endpoints that show how releases at different locations, such as other Kubernetes clusters, are
//! linked. A `Site` describes one release that may have such links.
//!
//! The web page collects each cluster's `Site`s with that cluster's token, and then posts them all back, so that the
//! server can group the linked ones.

use axum::Json;
use axum::extract::State;
use midships_questions_releases::doctor::sites::{self, ClusterSites, Group, Site};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::products::on_own_thread;
use crate::releases::{self, ReleaseFilter};
use crate::request::{AuthenticatedCaller, JsonBody, QueryParameters};
use crate::state::SharedState;

/// The maximum number of `Site`s (releases that may be linked to each other) in a request. It is
/// limited because grouping them compares each with every other.
const MOST_SITES: usize = 2_000;

/// The sites of one or more clusters.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteList {
    /// As the clusters have returned them.
    sites: Vec<Site>,
}

/// Lists the releases in one cluster that may be linked to releases at other locations.
pub(crate) async fn survey(
    State(shared): State<SharedState>,
    caller: CallerToken,
    asked: QueryParameters<ReleaseFilter>,
) -> Result<Json<ClusterSites>> {
    let Json(listed) = releases::releases(State(shared.clone()), caller.clone(), asked).await?;
    on_own_thread(move || async move {
        Json(
            Box::pin(sites::survey(
                &shared.cluster().asked_by(&caller),
                &listed.releases,
            ))
            .await,
        )
    })
    .await
}

/// Groups the posted releases (`Site`s) by the links between them. It never contacts an address
/// that the request contains.
pub(crate) async fn connect(
    _: AuthenticatedCaller,
    JsonBody(SiteList { sites }): JsonBody<SiteList>,
) -> Result<Json<Vec<Group>>> {
    if sites.len() > MOST_SITES {
        return Err(ProblemDetails::malformed(format!(
            "more than {MOST_SITES} sites; send those of fewer clusters or namespaces"
        )));
    }
    on_own_thread(move || async move { Json(sites::connect(&sites)) }).await
}
