//! Lists midships releases, with the health that follows from their pods and hook Jobs.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use k8s_openapi::api::apps::v1::{Deployment, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::ConfigMap;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use midships_client_kubernetes::degradation;
use midships_client_kubernetes::job::manual::{action_of, is_repair};
use midships_client_kubernetes::place::is_applied;
use midships_client_kubernetes::resources::AS_METADATA;
use midships_client_kubernetes::store::UPGRADE_FINISHED;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::api::{Api, ReleaseRef, Result, labelled, resources};
use crate::backup_jobs::BackupAction;
pub use crate::details::PodCounts;
use crate::details::{CLUSTER, JobState, OF_HOOKS, PLAN, TRANSFER, state_of};
use crate::doctor::catalog::FindingKind;
use crate::families::is_operation_chart;
pub use crate::health::Health;
use crate::operations::{self, Operations};
pub use crate::partial::UnreadablePart;
use crate::partial::value_or_record;
use crate::scheduled::is_scheduled_job;

/// The `Accept` header for the columns that `kubectl get` prints. A row has a few hundred bytes,
/// where the object has many thousands.
const AS_TABLE: &str = "application/json;as=Table;v=v1;g=meta.k8s.io";

/// How many journals are read at a time.
const CONCURRENT_JOURNALS: usize = 8;

/// A release summary.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Release {
    /// Release namespace.
    pub namespace: String,
    /// Helm release name.
    pub name: String,
    /// Name prefix of the release's objects. Use it as `release` in API paths.
    pub full_name: String,
    /// Chart name.
    pub chart: String,
    /// Release health.
    pub health: Health,
    /// Pod counts; null for an operation chart, or if the workloads could not be read.
    pub pods: Option<PodCounts>,
}

/// The releases that the caller can read.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
pub struct Releases {
    /// Sorted by namespace and name.
    pub releases: Vec<Release>,
    /// Resources that could not be read. If there are any, the list may be incomplete.
    pub unknown: Vec<UnreadablePart>,
}

/// A Kubernetes object of which only the name, namespace, labels and annotations are deserialized.
#[derive(Deserialize)]
struct MetadataOnlyObject {
    #[serde(deserialize_with = "names_and_labels")]
    metadata: ObjectMeta,
}

/// Deserializes only the name, namespace, labels and annotations. This skips `managedFields`, which
/// makes up most of a list response and is costly to deserialize.
fn names_and_labels<'de, D: serde::Deserializer<'de>>(input: D) -> Result<ObjectMeta, D::Error> {
    #[derive(Deserialize)]
    struct PartialMetadata {
        name: Option<String>,
        namespace: Option<String>,
        labels: Option<BTreeMap<String, String>>,
        annotations: Option<BTreeMap<String, String>>,
    }
    let wanted = PartialMetadata::deserialize(input)?;
    Ok(ObjectMeta {
        name: wanted.name,
        namespace: wanted.namespace,
        labels: wanted.labels,
        annotations: wanted.annotations,
        ..ObjectMeta::default()
    })
}

/// The API server's `Table` response, which holds the columns that `kubectl get` prints.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct TableResponse {
    column_definitions: Vec<TableColumn>,
    rows: Option<Vec<TableRow>>,
}

#[derive(Deserialize)]
struct TableColumn {
    name: String,
}

#[derive(Deserialize)]
struct TableRow {
    cells: Vec<Value>,
    object: MetadataOnlyObject,
}

/// A namespace and the full name of a release in it.
type ReleaseKey = (String, String);

/// Lists the releases of one namespace, or of all namespaces.
///
/// # Errors
/// If the hook's ConfigMaps, which identify the releases, cannot be listed.
pub async fn releases(api: &dyn Api, namespace: Option<&str>) -> Result<Releases> {
    list(api, namespace).await
}

fn list<'a>(api: &'a dyn Api, namespace: Option<&'a str>) -> BoxFuture<'a, Result<Releases>> {
    Box::pin(async move {
        let (maps, sets, deployments, jobs) = futures::join!(
            config_maps(api, namespace, OF_HOOKS),
            resources::<StatefulSet>(api, namespace)
                .about("StatefulSets")
                .list_as::<TableResponse>(CLUSTER, AS_TABLE),
            resources::<Deployment>(api, namespace)
                .about("Deployments")
                .list_as::<TableResponse>(CLUSTER, AS_TABLE),
            resources::<Job>(api, namespace)
                .about("Jobs")
                .list(OF_HOOKS),
        );
        let maps = maps?;
        let mut unknown = Vec::new();
        let tables = [
            value_or_record("StatefulSets", sets, &mut unknown),
            value_or_record("Deployments", deployments, &mut unknown),
        ];
        let pods = tables
            .iter()
            .all(Option::is_some)
            .then(|| ready_counts(tables.into_iter().flatten()));
        let mut jobs = value_or_record("Jobs", jobs, &mut unknown);
        if let Some(jobs) = &mut jobs
            && jobs.iter().any(|job| repair_failure_time(job).is_some())
            && let Ok(all) = config_maps(api, namespace, CLUSTER).await
        {
            jobs.retain(|job| !is_outdated_failure(job, all.iter().map(|map| &map.metadata)));
        }
        let jobs = jobs.map(|jobs| job_findings(&jobs));
        let degraded: BTreeSet<_> = maps
            .iter()
            .map(|map| &map.metadata)
            .filter(|map| {
                map.annotations
                    .as_ref()
                    .is_some_and(|all| all.contains_key(degradation::ANNOTATION))
            })
            .filter_map(|map| {
                map.namespace
                    .clone()
                    .zip(labelled(map, CLUSTER).map(str::to_owned))
            })
            .collect();
        let releases = maps.iter().filter_map(|map| {
            let name = map.metadata.name.as_deref()?;
            is_applied(name).then_some(())?;
            let label = |label: &str| labelled(&map.metadata, label).map(str::to_owned);
            let (namespace, full_name) = (map.metadata.namespace.clone()?, label(CLUSTER)?);
            let key = (namespace.clone(), full_name.clone());
            let pods = pods
                .as_ref()
                .map(|pods| pods.get(&key).copied().unwrap_or_default());
            let job = jobs.as_ref().and_then(|jobs| jobs.get(&key).copied());
            let chart = label("app.kubernetes.io/name")?;
            let found = [
                job,
                pods.and_then(pod_finding)
                    .filter(|_| !is_operation_chart(&chart)),
                degraded
                    .contains(&key)
                    .then_some(FindingKind::StandbyDisconnected),
            ];
            Some(Release {
                namespace,
                full_name,
                name: label("app.kubernetes.io/instance")?,
                health: health(pods.filter(|_| jobs.is_some()), found),
                chart,
                pods,
            })
        });
        let releases: Vec<_> = releases
            .map(|release| with_operation_state(api, release))
            .collect();
        let releases = stream::iter(releases)
            .buffered(CONCURRENT_JOURNALS)
            .collect()
            .await;
        Ok(Releases { releases, unknown })
    })
}

/// Sets the health of an operation chart's release from its journal. Such a chart has no servers,
/// and its Job is deleted on success.
async fn with_operation_state(api: &dyn Api, mut release: Release) -> Release {
    if !is_operation_chart(&release.chart) {
        return release;
    }
    release.pods = None;
    if release.health == Health::Serving {
        let place = ReleaseRef {
            namespace: release.namespace.clone(),
            full_name: release.full_name.clone(),
        };
        let journal = operations::read(api, &place).await;
        release.health = journal.as_ref().map_or(Health::Unknown, operation_state);
    }
    release
}

/// The state of an operation whose Job is not running.
fn operation_state(journal: &Operations) -> Health {
    match journal.finished.first() {
        _ if journal.unreadable.is_some() => Health::Unknown,
        _ if journal.open.is_some() => Health::Failed,
        Some(last) if last.ending == "Done" => Health::Completed,
        Some(last) if last.problem.is_some() => Health::Failed,
        Some(_) => Health::RolledBack,
        None => Health::Idle,
    }
}

/// Lists the full names of the releases in a namespace.
///
/// # Errors
/// If the hook's ConfigMaps, which identify the releases, cannot be listed.
pub async fn full_names(api: &dyn Api, namespace: &str) -> Result<BTreeSet<String>> {
    let maps = config_maps(api, Some(namespace), OF_HOOKS)
        .await?
        .into_iter();
    Ok(maps
        .filter_map(|map| labelled(&map.metadata, CLUSTER).map(str::to_owned))
        .collect())
}

/// The metadata of the `ConfigMap`s with these labels.
async fn config_maps(
    api: &dyn Api,
    namespace: Option<&str>,
    labels: &str,
) -> Result<Vec<MetadataOnlyObject>> {
    #[derive(Deserialize)]
    struct ConfigMapList {
        items: Option<Vec<MetadataOnlyObject>>,
    }
    let maps = resources::<ConfigMap>(api, namespace).about("ConfigMaps");
    let list: ConfigMapList = maps.list_as(labels, AS_METADATA).await?;
    Ok(list.items.unwrap_or_default())
}

/// Sums the ready and desired pods of each release, from the `READY` column of its workloads, which
/// has cells such as `2/3`.
fn ready_counts(tables: impl Iterator<Item = TableResponse>) -> BTreeMap<ReleaseKey, PodCounts> {
    let mut counts: BTreeMap<ReleaseKey, PodCounts> = BTreeMap::new();
    for table in tables {
        let Some(column) = table
            .column_definitions
            .iter()
            .position(|column| column.name == "Ready")
        else {
            continue;
        };
        for row in table.rows.unwrap_or_default() {
            let cell = row
                .cells
                .get(column)
                .and_then(Value::as_str)
                .and_then(|cell| cell.split_once('/'));
            let key = row
                .object
                .metadata
                .namespace
                .clone()
                .zip(labelled(&row.object.metadata, CLUSTER).map(str::to_owned));
            if let (Some((ready, wanted)), Some(key)) = (cell, key) {
                let count = counts.entry(key).or_default();
                count.ready += ready.parse::<u64>().unwrap_or(0);
                count.wanted += wanted.parse::<u64>().unwrap_or(0);
            }
        }
    }
    counts
}

/// Returns the finding that each release's Jobs imply. A running Job takes precedence over a failed
/// one.
fn job_findings(jobs: &[Job]) -> BTreeMap<ReleaseKey, FindingKind> {
    let mut by_release: BTreeMap<ReleaseKey, Vec<&Job>> = BTreeMap::new();
    for job in jobs.iter().filter(|job| !job_name(job).ends_with(PLAN)) {
        let full_name = labelled(&job.metadata, CLUSTER).map(str::to_owned);
        if let Some(key) = job.metadata.namespace.clone().zip(full_name)
            && BackupAction::of_job(&key.1, job).is_none()
        {
            by_release.entry(key).or_default().push(job);
        }
    }
    by_release
        .into_iter()
        .filter_map(|(key, jobs)| job_finding(&key.1, &jobs).map(|kind| (key, kind)))
        .collect()
}

/// The finding that one release's Jobs imply, if any.
///
/// Self-healing Jobs also run on healthy releases, so a running one is ignored. Kubernetes keeps a failed one after later runs succeed,
/// so it counts only while it is the latest result.
pub(crate) fn job_finding(full_name: &str, jobs: &[&Job]) -> Option<FindingKind> {
    // Ignore the failed Jobs of user-started actions other than `reconcile` and `restart`. Such a
    // Job either changed nothing, or left an unfinished plan that is reported separately.
    let reconciles = |job: &Job| action_of(job).is_none() || is_repair(job);
    let jobs: Vec<_> = jobs
        .iter()
        .filter(|job| state_of(job) == JobState::Running || reconciles(job))
        .collect();
    let unscheduled = |state| {
        jobs.iter().filter(move |job| {
            state_of(job) == state && !is_scheduled_job(full_name, job_name(job))
        })
    };
    if unscheduled(JobState::Running).next().is_some() {
        return Some(FindingKind::OperationRunning);
    }
    let latest_failed = jobs
        .iter()
        .filter(|job| state_of(job) != JobState::Running && !job_name(job).ends_with(TRANSFER))
        .max_by_key(|job| job.metadata.creation_timestamp.as_ref().map(|time| time.0))
        .is_some_and(|job| state_of(job) == JobState::Failed);
    // A failed hook Job always counts, because the next upgrade replaces it. The failed Job of a
    // user-started action or of a point-in-time restore is never replaced, so it counts only until
    // a later Job succeeds.
    let is_hook = |job: &Job| {
        action_of(job).is_none() && !job_name(job).starts_with(&format!("{full_name}-replay-"))
    };
    (latest_failed || unscheduled(JobState::Failed).any(|job| is_hook(job)))
        .then_some(FindingKind::OperationFailed)
}

/// Whether a repair failed before the last successful upgrade or rollback of its release. Helm deletes the successful Job, so the
/// evidence is in the metadata of the lease's ConfigMap.
pub(crate) fn is_outdated_failure<'a>(
    job: &Job,
    maps: impl Iterator<Item = &'a ObjectMeta>,
) -> bool {
    let Some(failed) = repair_failure_time(job) else {
        return false;
    };
    maps.filter(|map| {
        map.namespace == job.metadata.namespace
            && labelled(map, CLUSTER) == labelled(&job.metadata, CLUSTER)
    })
    .filter_map(|map| {
        map.annotations
            .as_ref()?
            .get(UPGRADE_FINISHED)?
            .parse()
            .ok()
    })
    .any(|finished: i64| finished > failed)
}

/// When a command's or a self-healing Job failed, in Unix milliseconds. An upgrade repeats their work, but not that of a restore.
fn repair_failure_time(job: &Job) -> Option<i64> {
    job_name(job)
        .strip_prefix(labelled(&job.metadata, CLUSTER)?)?
        .strip_prefix("-after-")?;
    let conditions = job.status.as_ref()?.conditions.iter().flatten();
    let times = conditions.filter_map(|it| it.last_transition_time.as_ref());
    let last = times.map(|time| time.0.as_millisecond()).max();
    last.filter(|_| state_of(job) == JobState::Failed)
}

fn job_name(job: &Job) -> &str {
    job.metadata.name.as_deref().unwrap_or_default()
}

/// Returns the finding that a release's pod counts imply, if it has no pods or some are not ready.
pub(crate) fn pod_finding(pods: PodCounts) -> Option<FindingKind> {
    match pods {
        PodCounts { wanted: 0, .. } => Some(FindingKind::WorkloadMissing),
        PodCounts { ready, wanted } => (ready < wanted).then_some(FindingKind::PodNotReady),
    }
}

/// Derives a release's health from the problems found in its listed Kubernetes objects. `pods` is
/// `None` if a list could not be read.
fn health(pods: Option<PodCounts>, found: [Option<FindingKind>; 3]) -> Health {
    let found = found.into_iter().flatten();
    match Health::of(found.map(|kind| (kind, kind.definition().severity))) {
        Health::Serving | Health::Degraded if pods.is_none() => Health::Unknown,
        health => health,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_failed_reconcile_counts_until_a_later_job_succeeds() {
        let job = |minute: u32, action: &str, state: &str| -> Job {
            let metadata = json!({"name": format!("r-after-x{minute}"), "creationTimestamp": format!("2030-01-01T00:0{minute}:00Z")});
            let pod =
                json!({"containers": [{"name": "hook", "args": [format!("--action={action}")]}]});
            let status = json!({"conditions": [{"type": state, "status": "True"}]});
            serde_json::from_value(json!({"metadata": metadata, "spec": {"template": {"spec": pod}}, "status": status})).unwrap()
        };
        for action in ["reconcile", "restart"] {
            let failed = job(1, action, "Failed");
            assert_eq!(
                job_finding("r", &[&failed]),
                Some(FindingKind::OperationFailed)
            );
            assert_eq!(
                job_finding("r", &[&failed, &job(2, "reconcile", "Complete")]),
                None
            );
        }
        assert_eq!(job_finding("r", &[&job(1, "rebuild", "Failed")]), None);
    }

    /// A release with a Job that failed after one minute, and an upgrade that ended at some time.
    struct FailedJob {
        name: &'static str,
        upgraded: &'static str,
    }

    use futures::future::BoxFuture;
    use midships_client_kubernetes::{Transport, UserFacingError};

    impl Transport<UserFacingError> for FailedJob {
        fn send<'a>(
            &'a self,
            _: &'a str,
            request: http::Request<Vec<u8>>,
        ) -> BoxFuture<'a, Result<Vec<u8>>> {
            Box::pin(async move {
                let object = |name: &str| {
                    let labels = json!({CLUSTER: "r", "app.kubernetes.io/name": "redis", "app.kubernetes.io/instance": "r"});
                    json!({"metadata": {"name": name, "namespace": "shop", "labels": labels}})
                };
                let (mut job, mut lease) = (object(self.name), object("r-operations"));
                let failed = json!({"type": "Failed", "status": "True", "lastTransitionTime": "1970-01-01T00:01:00Z"});
                job["status"] = json!({"conditions": [failed]});
                job["spec"] = json!({"template": {"spec": {"containers": [{"name": "hook", "args": ["--action=restart"]}]}}});
                lease["metadata"]["annotations"] = json!({UPGRADE_FINISHED: self.upgraded});
                let uri = request.uri().to_string();
                let items = match (uri.contains("/jobs"), uri.contains("component")) {
                    (true, _) => vec![job],
                    // The lease has no component label.
                    (false, true) => vec![object("r-after")],
                    (false, false) => vec![object("r-after"), lease],
                };
                let row = json!({"cells": ["1/1"], "object": object("r-server")});
                let all = json!({"metadata": {}, "items": items, "columnDefinitions": [{"name": "Ready"}], "rows": [row]});
                Ok(all.to_string().into_bytes())
            })
        }
    }

    impl Api for FailedJob {}

    #[tokio::test]
    async fn a_failed_command_counts_until_a_later_upgrade() {
        for (name, upgraded, expected) in [
            ("r-after-x", "61000", Health::Serving),
            ("r-after-x", "59000", Health::Failed),
            ("r-after-x", "", Health::Failed),
            ("r-replay-x", "61000", Health::Failed),
        ] {
            let found = releases(&FailedJob { name, upgraded }, None).await.unwrap();
            assert_eq!(found.releases[0].health, expected, "{name} {upgraded}");
        }
    }

    #[test]
    fn pods_are_counted_by_the_column_that_kubectl_prints() {
        let row = |name: &str, ready: &str| {
            json!({"cells": [name, ready, "1d"], "object": {"metadata": {
                "name": name, "namespace": "shop", "labels": {"midships/cluster": "carts"}}}})
        };
        let table = |rows: Value| {
            let columns = json!([{"name": "Name"}, {"name": "Ready"}, {"name": "Age"}]);
            serde_json::from_value::<TableResponse>(
                json!({"columnDefinitions": columns, "rows": rows}),
            )
            .unwrap()
        };
        let tables = [
            table(json!([row("a", "1/1"), row("b", "2/3")])),
            table(Value::Null),
        ];
        let counts = ready_counts(tables.into_iter());
        let key = ("shop".to_owned(), "carts".to_owned());
        assert_eq!(
            counts,
            [(
                key,
                PodCounts {
                    ready: 3,
                    wanted: 4
                }
            )]
            .into()
        );
    }

    #[test]
    fn an_operation_chart_has_the_state_of_its_last_plan() {
        let state = |ending, has_failed: bool| {
            let last = operations::PastPlan {
                operation: "transfer_topic".to_owned(),
                phase: "after".to_owned(),
                ending,
                steps: 1,
                made: String::new(),
                ended: String::new(),
                problem: has_failed.then(|| operations::PlanProblem {
                    object: "target".to_owned(),
                    why: "is down".to_owned(),
                    remedy: String::new(),
                }),
            };
            operation_state(&Operations {
                finished: vec![last],
                ..Operations::default()
            })
        };
        assert_eq!(state("Done", false), Health::Completed);
        assert_eq!(state("Unwound", true), Health::Failed);
        assert_eq!(state("Superseded", false), Health::RolledBack);
        assert_eq!(operation_state(&Operations::default()), Health::Idle);
    }

    #[test]
    fn health_is_never_guessed() {
        let all = Some(PodCounts {
            ready: 2,
            wanted: 2,
        });
        let some = Some(PodCounts {
            ready: 1,
            wanted: 2,
        });
        for (pods, are_jobs_known, job, expected) in [
            (all, true, None, Health::Serving),
            (some, true, None, Health::Degraded),
            (
                some,
                true,
                Some(FindingKind::OperationRunning),
                Health::Operating,
            ),
            (
                all,
                true,
                Some(FindingKind::OperationFailed),
                Health::Failed,
            ),
            (all, false, None, Health::Unknown),
            (None, true, None, Health::Unknown),
        ] {
            let found = [job, pods.and_then(pod_finding), None];
            let found = health(pods.filter(|_| are_jobs_known), found);
            assert_eq!(found, expected, "{pods:?} {job:?}");
        }
    }

    #[test]
    fn a_self_healing_job_counts_only_while_its_failure_is_the_latest_result() {
        // Jobs are listed oldest first.
        let health = |jobs: &[(&str, &str)]| {
            let jobs = jobs.iter().enumerate().map(|(minute, (name, condition))| {
                json!({
                    "metadata": {
                        "name": format!("carts-{name}"), "namespace": "shop", "labels": {"midships/cluster": "carts"},
                        "creationTimestamp": format!("2026-01-01T00:{minute:02}:00Z")
                    },
                    "status": {"conditions": [{"type": condition, "status": "True"}]}
                })
            });
            let jobs: Vec<Job> = serde_json::from_value(jobs.collect()).unwrap();
            job_findings(&jobs).into_values().next()
        };
        assert_eq!(health(&[("after-29974070", "Running")]), None);
        for (next, expected) in [
            (
                ("after-29974075", "Running"),
                Some(FindingKind::OperationFailed),
            ),
            (("after-29974075", "Complete"), None),
            (("after", "Complete"), None),
            (("after", "Running"), Some(FindingKind::OperationRunning)),
            (
                ("after-plan", "Complete"),
                Some(FindingKind::OperationFailed),
            ),
            (("transfer", "Complete"), Some(FindingKind::OperationFailed)),
        ] {
            assert_eq!(
                health(&[("after-29974070", "Failed"), next]),
                expected,
                "{next:?}"
            );
        }
        assert_eq!(
            health(&[("backup-list", "Running"), ("backup-verify", "Failed")]),
            None
        );
        // A repair does not finish a failed upgrade.
        let jobs = [("after", "Failed"), ("after-29974070", "Complete")];
        assert_eq!(health(&jobs), Some(FindingKind::OperationFailed));
    }

    #[test]
    fn a_job_that_runs_counts_more_than_one_that_failed() {
        let job = |name: &str, status: Value| -> Job {
            let labels = json!({"midships/cluster": "carts"});
            serde_json::from_value(json!({"metadata": {"name": name, "namespace": "shop", "labels": labels}, "status": status}))
                .unwrap()
        };
        let failed = json!({"conditions": [{"type": "Failed", "status": "True"}]});
        let key = ("shop".to_owned(), "carts".to_owned());
        for jobs in [
            [job("a", failed.clone()), job("b", json!({"active": 1}))],
            [job("b", json!({"active": 1})), job("a", failed.clone())],
        ] {
            assert_eq!(
                job_findings(&jobs).get(&key),
                Some(&FindingKind::OperationRunning)
            );
        }
        let one = [job("a", failed.clone())];
        assert_eq!(
            job_findings(&one).get(&key),
            Some(&FindingKind::OperationFailed)
        );
        // Nothing would have been done.
        assert!(job_findings(&[job("a-plan", failed)]).is_empty());
        let complete = json!({"conditions": [{"type": "Complete", "status": "True"}]});
        assert!(job_findings(&[job("a", complete)]).is_empty());
    }
}
