//! The key report of a Redis release's newest backup. Like a verification, it is a Job whose log holds the result.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use k8s_openapi::api::batch::v1::CronJob;
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::backup_jobs::BackupAction;
use midships_questions_releases::details::desired;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::backups::{BackupJob, find_by_name, reading_job, replace, templates_and_jobs};
use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{BoundedCount, JsonBody, PathParameters};
use crate::state::SharedState;

/// The last key report.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct KeyReport {
    /// Whether the release has `backup.enabled`.
    has_backups: bool,
    /// Its Job; null if none has run in the last hour.
    run: Option<BackupJob>,
}

/// Starts a key report.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct KeyReportRequest {
    /// The number of colon-separated parts in a prefix. Defaults to 1.
    depth: Option<BoundedCount<1, 8>>,
}

fn job_name(place: &ReleaseRef) -> String {
    format!("{}-backup-keys", place.full_name)
}

pub(crate) async fn status(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<KeyReport>> {
    let (cluster, place) = (shared.cluster(), which.place());
    let (templates, jobs) = templates_and_jobs(cluster, &caller, &place).await?;
    let run = match find_by_name(&jobs, &job_name(&place)) {
        Some(job) => Some(BackupJob::read(cluster, &caller, &place.namespace, job).await),
        None => None,
    };
    let has_backups =
        find_by_name(&templates, &BackupAction::Verify.template(&place.full_name)).is_some();
    Ok(Json(KeyReport { has_backups, run }))
}

pub(crate) async fn start(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    JsonBody(request): JsonBody<KeyReportRequest>,
) -> Result<Json<BackupJob>> {
    let (cluster, place) = (shared.cluster(), which.place());
    if !desired(&cluster.asked_by(&caller), &place)
        .await?
        .is_supported()
    {
        return Err(ProblemDetails::new(
            StatusCode::CONFLICT,
            midships_model::input::UNSUPPORTED,
        ));
    }
    let flags = vec![
        "--limit=50".to_owned(),
        format!("--depth={}", request.depth.map_or(1, |depth| depth.0)),
    ];
    let build = |template: &CronJob| reading_job(template, job_name(&place), "keys", flags);
    replace(cluster, &caller, &place, BackupAction::Verify, build)
        .await
        .map(Json)
}
