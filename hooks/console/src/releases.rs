//! Lists the midships releases that a caller may read, and reports the desired and current state of one.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use midships_questions_releases::releases::{Release, Releases, UnreadablePart};
use midships_questions_releases::{Details, ReleaseRef};
use schemars::JsonSchema;
use serde::Deserialize;

use crate::caller::CallerToken;
use crate::cluster::CallerApi;
use crate::problem::Result;
use crate::request::{Label, PathParameters, QueryParameters};
use crate::state::SharedState;

/// Filters releases.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Where")]
pub(crate) struct ReleaseFilter {
    /// List only the releases in this namespace.
    pub namespace: Option<Label>,
}

/// Selects a release.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Which")]
pub(crate) struct ReleasePath {
    /// Release namespace.
    pub namespace: Label,
    /// The release's `fullName`, from the release list.
    pub release: Label,
}

impl ReleasePath {
    /// The release's namespace and full name, as release queries take them.
    #[must_use]
    pub(crate) fn place(&self) -> ReleaseRef {
        ReleaseRef {
            namespace: self.namespace.to_string(),
            full_name: self.release.to_string(),
        }
    }
}

/// Lists the releases that the caller may see.
///
/// # Errors
/// When the token is rejected, or the API server does not respond.
pub(crate) async fn releases(
    State(shared): State<SharedState>,
    caller: CallerToken,
    QueryParameters(asked): QueryParameters<ReleaseFilter>,
) -> Result<Json<Releases>> {
    let api = shared.cluster().asked_by(&caller);
    if let Some(namespace) = &asked.namespace {
        return find_releases(&api, Some(namespace.as_str()))
            .await
            .map(sorted);
    }
    match find_releases(&api, None).await {
        Err(problem) if problem.status == StatusCode::FORBIDDEN => {}
        everything => return everything.map(sorted),
    }
    // The caller may not list all namespaces. Fall back to the configured namespaces, and to that of the caller's ServiceAccount.
    let name = shared.cluster().identify(&caller).await?;
    let mut namespaces: Vec<String> = shared.configuration().namespaces.clone();
    let own = name.strip_prefix("system:serviceaccount:");
    namespaces.extend(own.and_then(|own| own.split(':').next()).map(str::to_owned));
    namespaces.sort();
    namespaces.dedup();
    let looks = namespaces
        .iter()
        .map(|namespace| find_releases(&api, Some(namespace)));
    let answers = futures::future::join_all(looks).await;
    let mut all = Releases {
        releases: Vec::new(),
        unknown: Vec::new(),
    };
    if namespaces.is_empty() {
        all.unknown.push(UnreadablePart {
            part: "namespaces".to_owned(),
            why: "you do not have permission to list releases in all namespaces; set the `namespace` parameter to a namespace you can read".to_owned(),
        });
    }
    for (namespace, answer) in namespaces.iter().zip(answers) {
        match answer {
            Ok(found) => {
                all.releases.extend(found.releases);
                all.unknown.extend(found.unknown);
            }
            Err(problem) => all.unknown.push(UnreadablePart {
                part: format!("namespace {namespace}"),
                why: problem.detail,
            }),
        }
    }
    Ok(sorted(all))
}

fn sorted(mut found: Releases) -> Json<Releases> {
    let key = |release: &Release| {
        (
            release.namespace.clone(),
            release.name.clone(),
            release.full_name.clone(),
        )
    };
    found.releases.sort_by_cached_key(key);
    Json(found)
}

async fn find_releases(api: &CallerApi<'_>, namespace: Option<&str>) -> Result<Releases> {
    let found = midships_questions_releases::releases(api, namespace).await;
    Ok(found?)
}

/// Returns the desired and current state of a release.
///
/// # Errors
/// When the release does not exist, or the caller may not read it.
pub(crate) async fn release(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Details>> {
    let api = shared.cluster().asked_by(&caller);
    let details = midships_questions_releases::details(&api, &which.place()).await?;
    Ok(Json(details))
}
