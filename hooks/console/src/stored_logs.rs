//! Endpoints for the logs that Jobs have saved, and for the log files in a release's pods. Secrets
//! are redacted from both.

use axum::Json;
use axum::body::Body;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::StreamExt;
use k8s_openapi::api::core::v1::Pod;
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::api::labelled;
use midships_questions_releases::details::CLUSTER;
use midships_questions_releases::logs::files::{Directory, LogFile};
use midships_questions_releases::logs::saved::{SavedLog, SavedLogs};
use midships_questions_releases::logs::secrets;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::caller::CallerToken;
use crate::cluster::KubernetesConnection;
use crate::pods::PodSelector;
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{BoundedCount, Label, ObjectName, PathParameters, QueryParameters};
use crate::state::SharedState;

const TEXT: [(header::HeaderName, &str); 1] = [(header::CONTENT_TYPE, "text/plain; charset=utf-8")];

/// The saved logs of a release.
#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct SavedLogList {
    /// By pod, oldest first.
    logs: Vec<SavedLog>,
}

/// Selects a saved log.
#[derive(Debug, Deserialize, JsonSchema)]
pub(crate) struct SavedLogPath {
    /// Release namespace.
    namespace: Label,
    /// The release's `fullName`, from the release list.
    release: Label,
    /// The log's `id`, from the list of saved logs.
    id: String,
}

/// The log files of a pod.
#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct LogFileList {
    /// Empty if the pod writes none.
    files: Vec<LogFile>,
}

/// Selects a pod of a release.
#[derive(Debug, Deserialize, JsonSchema)]
pub(crate) struct PodPath {
    /// Release namespace.
    namespace: Label,
    /// The release's `fullName`, from the release list.
    release: Label,
    /// Pod name.
    pod: ObjectName,
}

/// Selects a log file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "FileOptions")]
pub(crate) struct LogFileOptions {
    /// The file's `name`, from the list of log files.
    name: String,
    /// Number of lines from the end of an uncompressed file. Defaults to the whole file.
    lines: Option<BoundedCount<1, 1_000_000>>,
}

fn place(namespace: &Label, release: &Label) -> ReleaseRef {
    ReleaseRef {
        namespace: namespace.to_string(),
        full_name: release.to_string(),
    }
}

impl PodPath {
    async fn find(self, cluster: &KubernetesConnection, caller: &CallerToken) -> Result<Pod> {
        let whose = PodSelector {
            namespace: self.namespace,
            pod: self.pod,
        };
        let pod = whose.find(cluster, caller).await?;
        if labelled(&pod.metadata, CLUSTER) != Some(self.release.as_str()) {
            return Err(ProblemDetails::absent(format!(
                "pod {} does not belong to release {}",
                whose.pod, self.release
            )));
        }
        Ok(pod)
    }
}

/// Lists a release's saved logs.
pub(crate) async fn list_saved(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<SavedLogList>> {
    let saved = SavedLogs::read(&shared.cluster().asked_by(&caller), &which.place()).await?;
    Ok(Json(SavedLogList { logs: saved.list() }))
}

/// Returns the text of one log that a Job saved, by its ID.
pub(crate) async fn saved(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(path): PathParameters<SavedLogPath>,
) -> Result<Response> {
    let api = shared.cluster().asked_by(&caller);
    let place = place(&path.namespace, &path.release);
    let saved = SavedLogs::read(&api, &place).await?;
    let (redactor, _) = Box::pin(secrets::redactor(&api, &place)).await;
    Ok((TEXT, saved.text(&path.id, &redactor)?).into_response())
}

/// Lists a pod's log files.
pub(crate) async fn list_files(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(path): PathParameters<PodPath>,
) -> Result<Json<LogFileList>> {
    let pod = path.find(shared.cluster(), &caller).await?;
    let files = match Directory::of(&pod) {
        Some(directory) => directory.list(&shared.cluster().asked_by(&caller)).await?,
        None => Vec::new(),
    };
    Ok(Json(LogFileList { files }))
}

/// Streams one log file.
pub(crate) async fn file(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(path): PathParameters<PodPath>,
    QueryParameters(options): QueryParameters<LogFileOptions>,
) -> Result<Response> {
    let watcher = shared.watcher()?;
    let place = place(&path.namespace, &path.release);
    let pod = path.find(shared.cluster(), &caller).await?;
    let directory = Directory::of(&pod).ok_or_else(|| {
        ProblemDetails::absent("this pod writes no log files; read its container logs instead")
    })?;
    let api = shared.cluster().asked_by(&caller);
    let (redactor, _) = Box::pin(secrets::redactor(&api, &place)).await;
    let lines = options.lines.map(|lines| lines.0);
    let pieces = Box::pin(directory.read(&api, &options.name, lines, redactor)).await?;
    let pieces = pieces.inspect(move |_| {
        // Hold the stream permit, so that the download counts against the limit of open streams
        // until it ends.
        let _ = &watcher;
    });
    Ok((TEXT, Body::from_stream(pieces)).into_response())
}
