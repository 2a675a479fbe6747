//! Plans, starts, stops and rolls back operations on a user's request.
//!
//! Each run is a Job created from a suspended `CronJob` that the chart installs for the operation, with the operation's own
//! ServiceAccount. The Job has the same name as Helm's hook Job, so only one runs at a time, and an upgrade replaces it. Its values
//! are validated here by the same model that the page and the Job use.

use std::collections::BTreeMap;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use k8s_openapi::api::batch::v1::{CronJob, Job};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::LogParams;
use midships_generate::HelmRelease;
use midships_model::desired::{ANNOTATION, DesiredRelease, FORMAT};
use midships_model::model::release_reference;
use midships_model::rocketmq::names::ReleaseObjectNames;
use midships_model::{rocketmq, rocketmq_topic_transfer as transfer};
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::api::path;
use midships_questions_releases::details::{JobState, PLAN, TRANSFER, desired, state_of};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use tokio::time::{Instant, sleep};

use crate::caller::CallerToken;
use crate::cluster::{self, KubernetesConnection};
use crate::jobs::{self, BATCH};
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::{JsonBody, Label, PathParameters};
use crate::state::SharedState;

/// The timeout of a dry run. Most of that time is spent starting its pod.
const LONGEST_PLAN: Duration = Duration::from_secs(25);
/// The interval at which a dry run's pod is polled.
const PAUSE: Duration = Duration::from_millis(300);
/// The maximum number of bytes that are read from a dry run's log.
const LONGEST_TEXT: i64 = 100_000;
/// The hook program's exit code for a plan in which an operation would be refused.
const REFUSED: i32 = 10;

/// An operation that can be started manually.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "Startable")]
pub(crate) enum ManualOperation {
    /// Reconcile the release with its values: resume failed operations and repair faults.
    BringAbout,
    /// Transfer a `RocketMQ` topic to other brokers.
    TransferTopic,
}

impl ManualOperation {
    const ALL: [Self; 2] = [Self::BringAbout, Self::TransferTopic];

    /// The name of the operation's Job, which is also that of the `CronJob` that is its template.
    fn job(self, place: &ReleaseRef) -> String {
        let end = match self {
            Self::BringAbout => "-after",
            Self::TransferTopic => TRANSFER,
        };
        format!("{}{end}", place.full_name)
    }
}

/// An operation that can be started.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Offer")]
pub(crate) struct AvailableOperation {
    /// Operation name.
    pub operation: ManualOperation,
    /// The chart whose form describes the parameters; null if the operation has none.
    pub chart: Option<&'static str>,
    /// Form values that the release determines. They cannot be overridden.
    pub given: Value,
    /// Values of the most recent run, if known.
    pub values: Option<Value>,
    /// State of the most recent Job, excluding scheduled self-healing Jobs; null if there is none.
    pub state: Option<JobState>,
}

/// Selects an operation of a release.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Whose")]
pub(crate) struct OperationPath {
    /// Release namespace.
    namespace: Label,
    /// The release's `fullName`, from the release list.
    release: Label,
    /// Operation name.
    operation: ManualOperation,
}

/// The action to perform on an operation.
#[derive(Clone, Copy, Debug, Deserialize, Eq, JsonSchema, PartialEq)]
#[schemars(rename = "Act")]
pub(crate) enum OperationAction {
    /// Dry run: return the plan without applying it.
    Plan,
    /// Start the operation, or resume it after a failure.
    Start,
    /// Stop the operation and keep its completed steps. It can be resumed or rolled back later.
    Stop,
    /// Roll back the operation, unless it has passed its point of no return.
    TakeBack,
}

/// An operation request.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Order")]
pub(crate) struct OperationRequest {
    /// The action to perform.
    act: OperationAction,
    /// Form values; omitted fields use the chart defaults. A rollback defaults to the values of the most recent run.
    #[serde(default)]
    values: Map<String, Value>,
}

/// The result of an operation request.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "Carried")]
pub(crate) struct OperationResponse {
    /// Name of the Job. Follow its progress in the pod log or the release's journal.
    pub job: String,
    /// The plan; null unless the action was `Plan`.
    pub plan: Option<DryRunResult>,
}

/// The result of a dry run.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Plan")]
pub(crate) struct DryRunResult {
    /// The planned operations and steps, as text.
    pub text: String,
    /// Whether an operation would be refused.
    pub is_refused: bool,
}

/// Lists the operations that can be started manually for a release.
///
/// # Errors
/// When the release does not exist, or the caller may not read it.
pub(crate) async fn offers(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Json<Vec<AvailableOperation>>> {
    let (place, api) = (which.place(), shared.cluster().asked_by(&caller));
    let (release, templates, jobs) = futures::join!(
        desired(&api, &place),
        place.hook_objects::<CronJob>(&api),
        place.hook_objects::<Job>(&api),
    );
    let (release, templates, jobs) = (release?, templates?, jobs?);
    let mut offers = Vec::new();
    for operation in ManualOperation::ALL {
        let name = operation.job(&place);
        let is_named = |metadata: &ObjectMeta| metadata.name.as_ref() == Some(&name);
        if !templates.iter().any(|one| is_named(&one.metadata)) {
            continue;
        }
        let job = jobs.iter().find(|job| is_named(&job.metadata));
        let is_transfer = operation == ManualOperation::TransferTopic;
        offers.push(AvailableOperation {
            operation,
            chart: is_transfer.then_some(transfer::CHART),
            given: if is_transfer {
                fixed_values(&release)?
            } else {
                json!({})
            },
            values: job.and_then(requested_values).map(|wanted| wanted.values),
            state: job.map(state_of),
        });
    }
    Ok(Json(offers))
}

/// Dry-runs, starts, stops or rolls back an operation of a release.
///
/// # Errors
/// When the operation does not exist, its values are invalid, its Job is already running (start) or not running (stop), or the
/// caller may not create Jobs.
pub(crate) async fn order(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(whose): PathParameters<OperationPath>,
    JsonBody(order): JsonBody<OperationRequest>,
) -> Result<Json<OperationResponse>> {
    let work = OperationJobManager::find(shared.cluster(), &caller, whose).await?;
    let carried = match order.act {
        OperationAction::Plan => work.plan(order.values).await,
        OperationAction::Start => work.start(order.values).await,
        OperationAction::Stop => work.stop().await,
        OperationAction::TakeBack => work.roll_back(order.values).await,
    };
    carried.map(Json)
}

/// Manages the Job of one operation of a release, with the caller's token.
pub(crate) struct OperationJobManager<'a> {
    cluster: &'a KubernetesConnection,
    caller: &'a CallerToken,
    place: ReleaseRef,
    operation: ManualOperation,
    template: CronJob,
    /// The operation's most recent Job, whether Helm or the console created it.
    job: Option<Job>,
}

impl<'a> OperationJobManager<'a> {
    async fn find(
        cluster: &'a KubernetesConnection,
        caller: &'a CallerToken,
        whose: OperationPath,
    ) -> Result<Self> {
        let place = ReleaseRef {
            namespace: whose.namespace.to_string(),
            full_name: whose.release.to_string(),
        };
        Self::of(cluster, caller, place, whose.operation).await
    }

    /// Reads the operation's `CronJob` template and its most recent Job from Kubernetes.
    pub(crate) async fn of(
        cluster: &'a KubernetesConnection,
        caller: &'a CallerToken,
        place: ReleaseRef,
        operation: ManualOperation,
    ) -> Result<Self> {
        let name = operation.job(&place);
        let api = cluster.asked_by(caller);
        let (template, job) = futures::join!(
            place.resources::<CronJob>(&api).get(&name),
            place.resources::<Job>(&api).find(&name),
        );
        let template = template.map_err(|refusal| match refusal.status {
            404 => ProblemDetails::absent(format!(
                "{refusal}; the installed chart does not provide this operation, or its version is too old"
            )),
            _ => refusal.into(),
        })?;
        let job = job?;
        Ok(Self {
            cluster,
            caller,
            place,
            operation,
            template,
            job,
        })
    }

    fn name(&self) -> String {
        self.operation.job(&self.place)
    }

    fn jobs(&self) -> String {
        path(BATCH, Some(&self.place.namespace), "jobs")
    }

    fn running(&self) -> Option<&Job> {
        self.job
            .as_ref()
            .filter(|job| state_of(job) == JobState::Running)
    }

    /// Fails if the operation's Job is running.
    pub(crate) fn check_idle(&self) -> Result<()> {
        if self.running().is_some() {
            let detail = format!(
                "Job {} is already running; wait for it to finish, or stop it first",
                self.name()
            );
            return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
        }
        Ok(())
    }

    /// Validates the requested values, and returns the Job's input and deadline. `None` if the operation uses the release's own
    /// values.
    async fn input(&self, values: Map<String, Value>) -> Result<Option<TopicTransferInput>> {
        match self.operation {
            ManualOperation::BringAbout if values.is_empty() => Ok(None),
            ManualOperation::BringAbout => Err(ProblemDetails::malformed(
                "values: reconciling uses the release's current values and accepts no others; omit `values`, or change them with \
                 `helm upgrade`",
            )),
            ManualOperation::TransferTopic => {
                let api = self.cluster.asked_by(self.caller);
                let release = desired(&api, &self.place).await?;
                let full_name = self.name();
                // Validation takes milliseconds, which would block other requests on the single-threaded runtime.
                let input =
                    tokio::task::spawn_blocking(move || transfer_input(release, full_name, values));
                input.await.map_err(ProblemDetails::bug)?.map(Some)
            }
        }
    }

    /// Deletes the previous Job, if any, and creates a new one with the same name.
    async fn begin(&self, input: Option<TopicTransferInput>) -> Result<OperationResponse> {
        if let Some(last) = &self.job {
            self.delete(last).await?;
        }
        let job = self.job_from_template(self.name(), input);
        self.cluster
            .create(self.caller, &self.jobs(), "Jobs", &job)
            .await?;
        Ok(OperationResponse {
            job: self.name(),
            plan: None,
        })
    }

    async fn delete(&self, job: &Job) -> Result<()> {
        let name = job.metadata.name.as_deref().unwrap_or_default();
        let uid = job.metadata.uid.as_deref().unwrap_or_default();
        self.cluster
            .delete(self.caller, &self.jobs(), name, uid)
            .await
    }

    pub(crate) async fn start(&self, values: Map<String, Value>) -> Result<OperationResponse> {
        self.check_idle()?;
        let input = self.input(values).await?;
        self.begin(input).await
    }

    async fn stop(&self) -> Result<OperationResponse> {
        let Some(job) = self.running() else {
            let detail = format!("Job {} is not running", self.name());
            return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
        };
        // Stop the Job by shortening its deadline instead of deleting it. Helm would keep waiting for a deleted Job, and a
        // failed Job still records the values that it was started with.
        let change = json!({
            "metadata": {"uid": job.metadata.uid}, "spec": {"activeDeadlineSeconds": 1}
        });
        let (jobs, name) = (self.jobs(), self.name());
        self.cluster
            .patch(self.caller, &jobs, &name, &change)
            .await?;
        Ok(OperationResponse {
            job: name,
            plan: None,
        })
    }

    async fn roll_back(&self, values: Map<String, Value>) -> Result<OperationResponse> {
        if self.operation != ManualOperation::TransferTopic {
            let detail = "only a topic transfer can be rolled back here; to undo an upgrade, run `midships rollback`";
            return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
        }
        let last = self.job.as_ref().and_then(requested_values);
        let wanted = match last.map(|last| last.values) {
            Some(Value::Object(last)) if values.is_empty() => last,
            _ if values.is_empty() => {
                let detail = "the values of the last transfer are no longer available; enter them again to roll it back";
                return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
            }
            _ => values,
        };
        let mut input = self.input(wanted).await?;
        if let Some(input) = &mut input {
            input.desired.values.action = transfer::TransferAction::TakeBack;
        }
        // A rollback first deletes the operation's running Job, as `helm uninstall` does. That
        // Job's pod may still be terminating when the rollback Job starts, but the Lease lets only
        // one of them act at a time.
        self.begin(input).await
    }

    async fn plan(&self, values: Map<String, Value>) -> Result<OperationResponse> {
        let input = self.input(values).await?;
        let name = format!("{}{PLAN}", self.name());
        let api = self.cluster.asked_by(self.caller);
        if let Some(left) = self.place.resources(&api).about("Jobs").find(&name).await? {
            self.delete(&left).await?;
        }
        let mut job = self.job_from_template(name.clone(), input);
        if let Some(spec) = &mut job.spec {
            spec.backoff_limit = Some(0);
            spec.active_deadline_seconds = Some(60);
            spec.ttl_seconds_after_finished = Some(60);
            let containers = spec.template.spec.iter_mut();
            for container in containers.flat_map(|spec| &mut spec.containers) {
                let action = container.args.as_mut().and_then(|words| words.first_mut());
                if let Some(action) = action {
                    "plan".clone_into(action);
                }
            }
        }
        let made: Job = self
            .cluster
            .create(self.caller, &self.jobs(), "Jobs", &job)
            .await?;
        let plan = self.wait_for_plan(&made).await;
        self.delete(&made).await?;
        plan.map(|plan| OperationResponse {
            job: name,
            plan: Some(plan),
        })
    }

    /// Waits for the dry run's pod to terminate, and reads the plan from its log.
    async fn wait_for_plan(&self, job: &Job) -> Result<DryRunResult> {
        let pods = path("/api/v1", Some(&self.place.namespace), "pods");
        let api = self.cluster.asked_by(self.caller);
        let until = Instant::now() + LONGEST_PLAN;
        loop {
            let found = jobs::pods(&api, &self.place.namespace, job).await?;
            if let Some((pod, code)) = found.iter().find_map(exit_status) {
                let parameters = LogParams {
                    limit_bytes: Some(LONGEST_TEXT),
                    ..LogParams::default()
                };
                let request = kube::core::Request::new(&pods).logs(pod, &parameters);
                let request = request.map_err(ProblemDetails::bug)?;
                let answer = self
                    .cluster
                    .send(self.caller, "dry-run log", request)
                    .await?;
                let text = cluster::text(answer).await?;
                return Ok(DryRunResult {
                    text,
                    is_refused: code == REFUSED,
                });
            }
            if Instant::now() > until {
                let seconds = LONGEST_PLAN.as_secs();
                let name = job.metadata.name.as_deref().unwrap_or_default();
                let detail = format!(
                    "the dry run timed out: Job {name} did not finish within {seconds} s; check the namespace's Events for \
                     scheduling, quota or image pull errors"
                );
                return Err(ProblemDetails::new(StatusCode::GATEWAY_TIMEOUT, detail));
            }
            sleep(PAUSE).await;
        }
    }

    /// Builds a Job from the `CronJob` template, as `kubectl create job --from` does, and adds the requested values.
    fn job_from_template(&self, name: String, input: Option<TopicTransferInput>) -> Job {
        // Do not make the CronJob the controller of this Job. Its history limits would then delete
        // this Job, with its log or its failure, whenever a self-healing Job finishes.
        let mut job = jobs::from_template(&self.template, name, false);
        let spec = job.spec.get_or_insert_default();
        if let Some(TopicTransferInput { desired, seconds }) = input {
            spec.active_deadline_seconds = Some(seconds.into());
            let metadata = spec.template.metadata.get_or_insert_default();
            let annotations = metadata.annotations.get_or_insert_default();
            annotations.insert(ANNOTATION.to_owned(), json!(desired).to_string());
        }
        job
    }
}

/// The name and exit code of a hook pod whose container has terminated.
fn exit_status(pod: &Pod) -> Option<(&str, i32)> {
    let mut containers = pod.status.as_ref()?.container_statuses.iter().flatten();
    let ended = containers.find_map(|one| one.state.as_ref()?.terminated.as_ref())?;
    Some((pod.metadata.name.as_deref()?, ended.exit_code))
}

/// The values that a Job was started with, if its pod template has them in an annotation.
fn requested_values(job: &Job) -> Option<DesiredRelease<Value>> {
    let metadata = job.spec.as_ref()?.template.metadata.as_ref()?;
    let text = metadata.annotations.as_ref()?.get(ANNOTATION)?;
    serde_json::from_str(text).ok()
}

/// A validated topic transfer request.
#[derive(Debug)]
struct TopicTransferInput {
    desired: DesiredRelease<transfer::Values>,
    /// The Job's `activeDeadlineSeconds`.
    seconds: u32,
}

/// The values of a topic transfer that follow from the RocketMQ release being transferred from. A
/// caller cannot override them.
fn fixed_values(release: &DesiredRelease<Value>) -> Result<Value> {
    let values = rocketmq_values(release)?;
    let defaults = transfer::Values::default();
    let names = ReleaseObjectNames {
        full_name: release.full_name.clone(),
        namespace: release.namespace.clone(),
        cluster_domain: values.cluster_domain.clone(),
    };
    let source = release_reference(rocketmq::CHART, &release.release, &release.full_name);
    let refresh = values.brokers.client_route_refresh_seconds;
    Ok(json!({
        "action": transfer::TransferAction::Transfer,
        "clientRouteRefreshSeconds": refresh.max(transfer::LEAST_ROUTE_REFRESH_SECONDS),
        "source": {"release": source, "namespace": release.namespace, "cluster": ""},
        "nameServers": {"addresses": values.name_server_addresses(&names)},
        "accessControl": {"secretName": values.access_control.secret_name},
        "tls": {"secretName": values.tls.secret_name},
        "clusterDomain": values.cluster_domain,
        "imageRegistry": defaults.image_registry,
        "imagePullSecrets": defaults.image_pull_secrets,
        "commonLabels": defaults.common_labels,
        "commonAnnotations": defaults.common_annotations,
        "hook": defaults.hook,
    }))
}

fn rocketmq_values(release: &DesiredRelease<Value>) -> Result<rocketmq::Values> {
    serde_json::from_value(release.values.clone()).map_err(|error| {
        let detail =
            format!("cannot parse the release's values: {error}; use a console version that matches the chart");
        ProblemDetails::new(StatusCode::CONFLICT, detail)
    })
}

/// Merges `over` into `base`. Objects are merged recursively, and all other values are replaced.
fn merge_into(base: &mut Value, over: Value) {
    match (base, over) {
        (Value::Object(base), Value::Object(over)) => {
            for (name, value) in over {
                merge_into(base.entry(name).or_insert(Value::Null), value);
            }
        }
        (base, over) => *base = over,
    }
}

/// Completes a transfer request with the release's values and the chart's defaults, and validates it.
fn transfer_input(
    release: DesiredRelease<Value>,
    full_name: String,
    values: Map<String, Value>,
) -> Result<TopicTransferInput> {
    let mut wanted = Value::Object(values);
    merge_into(&mut wanted, fixed_values(&release)?);
    let text = wanted.to_string();
    let named = HelmRelease {
        name: release.release.clone(),
        namespace: release.namespace.clone(),
    };
    let findings = midships_generate::validate(transfer::CHART, &text, Some(&named));
    let findings = findings.map_err(ProblemDetails::bug)?;
    if !findings.is_empty() {
        let messages: Vec<String> = findings.iter().map(ToString::to_string).collect();
        return Err(ProblemDetails::malformed(messages.join("; ")));
    }
    let values = midships_generate::merged(transfer::CHART, &text).map_err(ProblemDetails::bug)?;
    let values: transfer::Values = serde_json::from_value(values).map_err(ProblemDetails::bug)?;
    Ok(TopicTransferInput {
        seconds: values.deadline_seconds(),
        desired: DesiredRelease {
            format: FORMAT,
            chart: transfer::CHART.to_owned(),
            chart_version: release.chart_version,
            release: release.release,
            namespace: release.namespace,
            full_name,
            templates: BTreeMap::new(),
            values,
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn release() -> DesiredRelease<Value> {
        let mut values = rocketmq::Values::default();
        "orders-tls".clone_into(&mut values.tls.secret_name);
        DesiredRelease {
            format: FORMAT,
            chart: rocketmq::CHART.to_owned(),
            chart_version: "0.1.0".to_owned(),
            release: "old".to_owned(),
            namespace: "shop".to_owned(),
            full_name: "old-rocketmq".to_owned(),
            templates: BTreeMap::new(),
            values: json!(values),
        }
    }

    fn asked(values: &Value) -> Result<TopicTransferInput> {
        let Value::Object(values) = values.clone() else {
            panic!("no object");
        };
        transfer_input(release(), "old-rocketmq-transfer".to_owned(), values)
    }

    #[test]
    fn a_transfer_is_completed_by_what_its_release_gives() {
        let wanted = json!({
            "topic": "orders", "target": {"release": "new"}, "drainMinutes": 5,
            "source": {"release": "other", "groups": ["a"]}, "tls": {"secretName": "mine"}
        });
        let input = asked(&wanted).unwrap();
        let values = &input.desired.values;
        assert_eq!((values.topic.as_str(), values.drain_minutes), ("orders", 5));
        // A caller cannot override the values that the release determines.
        assert_eq!(values.source.release, "old");
        assert_eq!(values.source.groups, ["a"]);
        assert_eq!(values.tls.secret_name, "orders-tls");
        let first = &values.name_servers.addresses[0].0;
        assert!(first.starts_with("old-rocketmq-name-server-0."), "{first}");
        assert_eq!(input.seconds, values.deadline_seconds());
        // The Job must be able to parse the result.
        let text = serde_json::to_string(&input.desired).unwrap();
        let read: DesiredRelease<transfer::Values> = serde_json::from_str(&text).unwrap();
        assert_eq!(read, input.desired);
    }

    #[test]
    fn what_makes_no_sense_is_refused_with_its_field() {
        for (wanted, field) in [
            (json!({"target": {"release": "new"}}), "topic"),
            (json!({"topic": "orders"}), "target.release"),
            (
                json!({"topic": "orders", "target": {"release": "new"}, "drainMinutes": 0}),
                "drainMinutes",
            ),
            (
                json!({"topic": "a b", "target": {"release": "new"}}),
                "topic",
            ),
            (
                json!({"topic": "orders", "target": {"release": "new"}, "command": "id"}),
                "command",
            ),
        ] {
            let problem = asked(&wanted).unwrap_err();
            assert_eq!(problem.status, 400);
            assert!(problem.detail.contains(field), "{}", problem.detail);
        }
    }
}
