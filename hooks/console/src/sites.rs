//! The links between releases at different sites.
//!
//! The page collects each cluster's sites with that cluster's token, and posts them back to be joined.

use axum::Json;
use axum::extract::State;
use midships_questions_releases::doctor::sites::{self, ClusterSites, Group, Site};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::caller::Caller;
use crate::problem::{Problem, Result};
use crate::products::on_own_thread;
use crate::releases::{self, ReleaseFilter};
use crate::request::{AuthenticatedCaller, JsonBody, QueryParameters};
use crate::state::SharedState;

/// The maximum number of sites in a request. It is limited because joining compares every site with
/// every other.
const MOST_SITES: usize = 2_000;

/// The sites of one or more clusters.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SiteList {
    /// As the clusters have returned them.
    sites: Vec<Site>,
}

/// Lists the releases that may be linked to other sites.
pub(crate) async fn survey(
    State(shared): State<SharedState>,
    caller: Caller,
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

/// Groups the posted sites by their links. It never contacts an address that they contain.
pub(crate) async fn connect(
    _: AuthenticatedCaller,
    JsonBody(SiteList { sites }): JsonBody<SiteList>,
) -> Result<Json<Vec<Group>>> {
    if sites.len() > MOST_SITES {
        return Err(Problem::malformed(format!(
            "more than {MOST_SITES} sites; send those of fewer clusters or namespaces"
        )));
    }
    on_own_thread(move || async move { Json(sites::connect(&sites)) }).await
}
