//! Creates, lists and verifies a release's backups.
//!
//! Each action is a Job from the chart's backup `CronJob`, created with the caller's token. The console therefore needs no
//! storage credentials or decryption key, and also works with backups on a PVC.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use kube::api::LogParams;
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::api::path;
use midships_questions_releases::backup_jobs::{BackupAction, subcommand};
use midships_questions_releases::details::{JobState, state_of};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::caller::CallerToken;
use crate::cluster::{self, KubernetesConnection};
use crate::jobs::{self, BATCH};
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{JsonBody, PathParameters};
use crate::state::SharedState;

/// The container that runs `midships-hook backup`.
const CONTAINER: &str = "hook";
/// The number of lines that are read from the end of a backup Job's log. The kubelet counts each 16 KiB of a long line
/// as one line, so this is enough for a JSON list of several thousand backups.
const TAIL_LINES: i64 = 200;
const MAX_LOG_BYTES: usize = 4 << 20;
const SHOWN_LINES: usize = 10;
const LIST_DEADLINE_SECONDS: i64 = 300;
/// How long the result of a list or verification is kept.
const RESULT_TTL_SECONDS: i32 = 3600;

/// The backup schedule of a release and its recent backup Jobs.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Backups")]
pub(crate) struct BackupOverview {
    /// The available actions; empty unless the release has `backup.enabled`.
    actions: Vec<BackupAction>,
    /// Cron schedule; null if backups run only on demand.
    schedule: Option<String>,
    /// Time when a scheduled or on-demand backup last succeeded.
    last_success: Option<String>,
    /// The newest Job of each action.
    runs: Vec<BackupRun>,
}

/// A backup Job.
#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct BackupRun {
    /// The action that the Job performs.
    action: BackupAction,
    #[serde(flatten)]
    run: BackupJob,
}

/// The state and the output of a backup Job.
#[derive(Debug, JsonSchema, Serialize)]
#[schemars(rename = "BackupJob")]
pub(crate) struct BackupJob {
    /// Job name.
    job: String,
    /// Job state.
    state: JobState,
    /// Creation time.
    created: Option<String>,
    /// The last log lines, or the reason why there is no log.
    log: String,
    /// The JSON output of `midships-hook backup list`, `verify` or `keys`, once it is available.
    result: Option<Map<String, Value>>,
}

impl BackupJob {
    /// Reads the Job's log.
    pub(crate) async fn read(
        cluster: &KubernetesConnection,
        caller: &CallerToken,
        namespace: &str,
        job: &Job,
    ) -> Self {
        let log = log(cluster, caller, namespace, job).await;
        Self::new(job, &log.unwrap_or_else(|problem| problem.detail))
    }

    fn new(job: &Job, log: &str) -> Self {
        let mut lines: Vec<_> = log.lines().collect();
        let result = lines
            .last()
            .and_then(|line| serde_json::from_str(line).ok());
        if result.is_some() {
            lines.pop();
        }
        Self {
            job: job.name_any(),
            state: state_of(job),
            created: job.creation_timestamp().map(|time| time.0.to_string()),
            log: lines[lines.len().saturating_sub(SHOWN_LINES)..].join("\n"),
            result,
        }
    }
}

/// Starts a backup Job.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct BackupRequest {
    /// The action to perform.
    action: BackupAction,
    /// For `Verify`, the backup ID. Defaults to the newest backup.
    #[schemars(regex(pattern = "^[0-9A-Za-z][0-9A-Za-z-]{0,39}$"))]
    backup: Option<String>,
}

impl BackupRequest {
    fn validate(&self) -> Result<()> {
        let Some(id) = &self.backup else {
            return Ok(());
        };
        if self.action != BackupAction::Verify {
            return Err(ProblemDetails::malformed(
                "backup: only the action `Verify` takes a backup ID; omit it",
            ));
        }
        let is_id = (1..=40).contains(&id.len())
            && !id.starts_with('-')
            && id
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        if !is_id {
            return Err(ProblemDetails::malformed(
                "backup: invalid backup ID; use an `id` from the backup list, or `latest`",
            ));
        }
        Ok(())
    }

    /// Builds the Job for this request from the backup `CronJob`. Returns `None` if a list or
    /// verify Job is requested and the `CronJob` does not run `backup create`.
    fn job(&self, template: &CronJob, name: String) -> Option<Job> {
        let subcommand = match self.action {
            BackupAction::Create | BackupAction::Drill => {
                return Some(jobs::from_template(template, name, true));
            }
            BackupAction::List => "list",
            BackupAction::Verify => "verify",
        };
        let flags = self.backup.iter().map(|id| format!("--backup={id}"));
        let mut job = reading_job(template, name, subcommand, flags.collect())?;
        if self.action == BackupAction::List {
            job.spec.as_mut()?.active_deadline_seconds = Some(LIST_DEADLINE_SECONDS);
        }
        Some(job)
    }
}

/// Builds a Job that only reads the backup storage and prints JSON, by replacing `create` with `subcommand` in the
/// template's `backup create` command. Returns `None` if the template has no such command.
pub(crate) fn reading_job(
    template: &CronJob,
    name: String,
    subcommand: &str,
    flags: Vec<String>,
) -> Option<Job> {
    // Do not make the CronJob the controller of this Job. Its success would then count as a
    // successful backup, and silence the alert about the backup's age.
    let mut job = jobs::from_template(template, name, false);
    let spec = job.spec.as_mut()?;
    spec.backoff_limit = Some(0);
    spec.ttl_seconds_after_finished = Some(RESULT_TTL_SECONDS);
    let mut containers = spec.template.spec.as_mut()?.containers.iter_mut();
    let arguments = containers
        .find(|container| container.name == CONTAINER)?
        .args
        .as_mut()?;
    subcommand.clone_into(arguments.get_mut(1).filter(|word| *word == "create")?);
    arguments.push("--output=json".to_owned());
    arguments.extend(flags);
    Some(job)
}

pub(crate) async fn templates_and_jobs(
    cluster: &KubernetesConnection,
    caller: &CallerToken,
    place: &ReleaseRef,
) -> Result<(Vec<CronJob>, Vec<Job>)> {
    let api = cluster.asked_by(caller);
    Ok(futures::try_join!(
        place.objects(&api),
        place.objects(&api)
    )?)
}

pub(crate) fn find_by_name<'a, T: ResourceExt>(objects: &'a [T], name: &str) -> Option<&'a T> {
    objects.iter().find(|object| object.name_any() == name)
}

/// Reports the schedule and the newest Job of each action. It starts nothing.
pub(crate) async fn status(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<BackupOverview>> {
    let (cluster, place) = (shared.cluster(), which.place());
    let (templates, jobs) = templates_and_jobs(cluster, &caller, &place).await?;
    let template =
        |action: BackupAction| find_by_name(&templates, &action.template(&place.full_name));
    let mut runs = Vec::new();
    for action in BackupAction::ALL {
        let newest = jobs
            .iter()
            .filter(|job| BackupAction::of_job(&place.full_name, job) == Some(action))
            .filter(|job| !matches!(subcommand(job), Some("history" | "keys")))
            .max_by_key(|job| job.creation_timestamp());
        if let Some(job) = newest {
            let run = BackupJob::read(cluster, &caller, &place.namespace, job).await;
            runs.push(BackupRun { action, run });
        }
    }
    let backup = template(BackupAction::Create);
    let spec = backup.and_then(|backup| backup.spec.as_ref());
    let last_success =
        backup.and_then(|backup| backup.status.as_ref()?.last_successful_time.as_ref());
    Ok(Json(BackupOverview {
        actions: BackupAction::ALL
            .into_iter()
            .filter(|action| template(*action).is_some())
            .collect(),
        schedule: spec
            .filter(|spec| spec.suspend != Some(true))
            .map(|spec| spec.schedule.clone()),
        last_success: last_success.map(|time| time.0.to_string()),
        runs,
    }))
}

/// The end of the log of the Job's newest pod, or Kubernetes' reason why it has none.
async fn log(
    cluster: &KubernetesConnection,
    caller: &CallerToken,
    namespace: &str,
    job: &Job,
) -> Result<String> {
    let pods = jobs::pods(&cluster.asked_by(caller), namespace, job).await?;
    let Some(pod) = pods.iter().max_by_key(|pod| pod.creation_timestamp()) else {
        let condition = job
            .status
            .as_ref()
            .and_then(|status| status.conditions.as_ref()?.last()?.message.clone());
        return Ok(condition.unwrap_or_else(|| {
            "the Job has no pod yet; if this lasts, check the Events".to_owned()
        }));
    };
    if let Some(reason) = unschedulable(pod) {
        return Ok(reason);
    }
    let parameters = LogParams {
        container: Some(CONTAINER.to_owned()),
        tail_lines: Some(TAIL_LINES),
        ..LogParams::default()
    };
    let request = kube::core::Request::new(path("/api/v1", Some(namespace), "pods"))
        .logs(&pod.name_any(), &parameters)
        .map_err(ProblemDetails::bug)?;
    let response = cluster.send(caller, "Job log", request).await?;
    let log = cluster::bytes(response, MAX_LOG_BYTES).await?;
    Ok(String::from_utf8_lossy(&log).into_owned())
}

fn unschedulable(pod: &Pod) -> Option<String> {
    let mut conditions = pod.status.as_ref()?.conditions.iter().flatten();
    conditions
        .find(|condition| condition.type_ == "PodScheduled" && condition.status == "False")?
        .message
        .clone()
}

/// Starts the Job of an action.
pub(crate) async fn start(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
    JsonBody(request): JsonBody<BackupRequest>,
) -> Result<Json<BackupRun>> {
    request.validate()?;
    let (place, action) = (which.place(), request.action);
    let build = |template: &CronJob| request.job(template, action.job(&place.full_name));
    let run = replace(shared.cluster(), &caller, &place, action, build).await?;
    Ok(Json(BackupRun { action, run }))
}

/// Starts a Job that is built from the template of an action, replacing the finished Job of the same name.
pub(crate) async fn replace(
    cluster: &KubernetesConnection,
    caller: &CallerToken,
    place: &ReleaseRef,
    action: BackupAction,
    build: impl FnOnce(&CronJob) -> Option<Job>,
) -> Result<BackupJob> {
    let (templates, jobs) = templates_and_jobs(cluster, caller, place).await?;
    let template_name = action.template(&place.full_name);
    let template = find_by_name(&templates, &template_name).ok_or_else(|| {
        let field = if action == BackupAction::Drill {
            "backup.drill.enabled"
        } else {
            "backup.enabled"
        };
        ProblemDetails::absent(format!(
            "CronJob {template_name} not found; set `{field}` to true in the release's values"
        ))
    })?;
    let job = build(template).ok_or_else(|| {
        let detail = format!("CronJob {template_name} does not run `backup create`; use a console version that matches the chart");
        ProblemDetails::new(StatusCode::CONFLICT, detail)
    })?;
    let (collection, name) = (path(BATCH, Some(&place.namespace), "jobs"), job.name_any());
    if let Some(last) = find_by_name(&jobs, &name) {
        if state_of(last) == JobState::Running {
            let detail = format!("Job {name} is already running; wait for it to finish");
            return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
        }
        cluster
            .delete(caller, &collection, &name, &last.uid().unwrap_or_default())
            .await?;
    }
    let job = cluster.create(caller, &collection, "Jobs", &job).await?;
    Ok(BackupJob::new(&job, ""))
}
