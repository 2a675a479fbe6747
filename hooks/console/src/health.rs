//! The release list with its health, and the diagnosis of one release.

use axum::Json;
use axum::extract::State;
use midships_questions_releases::doctor::{Diagnosis, examine};
use midships_questions_releases::inventory::{self, Inventory};
use midships_questions_releases::summaries::{ServerCheck, Summaries, summarize};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::caller::CallerToken;
use crate::problem::Result;
use crate::products::on_own_thread;
use crate::releases::{self, ReleaseFilter, ReleasePath};
use crate::request::{Label, PathParameters, QueryParameters};
use crate::state::SharedState;

/// Filters releases.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Where")]
pub(crate) struct HealthFilter {
    /// List only the releases in this namespace.
    namespace: Option<Label>,
    /// Confirm the health with the servers, if the list has up to 16 releases. This takes up to 3 seconds.
    #[serde(default)]
    check: bool,
}

/// Lists the releases that the caller may see.
pub(crate) async fn releases(
    State(shared): State<SharedState>,
    caller: CallerToken,
    QueryParameters(HealthFilter { namespace, check }): QueryParameters<HealthFilter>,
) -> Result<Json<Summaries>> {
    let Json(listed) = releases::releases(
        State(shared.clone()),
        caller.clone(),
        QueryParameters(ReleaseFilter { namespace }),
    )
    .await?;
    let check = if check {
        ServerCheck::IfFast
    } else {
        ServerCheck::Never
    };
    on_own_thread(move || async move {
        Json(summarize(&shared.cluster().asked_by(&caller), listed, check).await)
    })
    .await
}

/// Lists the version, last backup and certificate expiry of the releases that the caller may see.
pub(crate) async fn inventory(
    State(shared): State<SharedState>,
    caller: CallerToken,
    asked: QueryParameters<ReleaseFilter>,
) -> Result<Json<Inventory>> {
    let Json(listed) = releases::releases(State(shared.clone()), caller.clone(), asked).await?;
    on_own_thread(move || async move {
        Json(inventory::inventory(&shared.cluster().asked_by(&caller), &listed.releases).await)
    })
    .await
}

/// Examines a release, as `midships-hook doctor` does.
pub(crate) async fn diagnosis(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Diagnosis>> {
    let examined = move || async move {
        Box::pin(examine(&shared.cluster().asked_by(&caller), &which.place())).await
    };
    Ok(Json(on_own_thread(examined).await??))
}
