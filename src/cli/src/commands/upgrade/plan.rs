//! Runs `midships-hook plan` for the pre-upgrade Job, in a short-lived pod.
//!
//! The pod has that Job's image, mounts and network access, so it works from a machine that reaches only the
//! API server. It changes nothing. The Job's own ConfigMap and service account do not exist before the upgrade, so the pod gets its
//! input from annotations, and runs as the post-upgrade Job.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{
    ConfigMap, DownwardAPIVolumeFile, DownwardAPIVolumeSource, EnvVar, ObjectFieldSelector, Pod,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use midships_model::job_result::{self, JobResult};
use midships_model::live_setting::Comparison;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::commands::helm::interrupt;
use crate::commands::helm::progress::without_time;
use crate::commands::helm::revision::Revision;
use crate::commands::helm::tools::{ClusterCommandBuilder, json, output, problem, text};
use crate::commands::{Error, write};

/// How long the pod may take to start and finish.
const LIMIT_SECONDS: u8 = 90;
const POLL: Duration = Duration::from_millis(100);
/// The exit code of `plan` if the Job would refuse the upgrade.
const REFUSED: i64 = 10;

/// What the pre-upgrade Job would do.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct JobPlan {
    /// The operations that have work, with their steps.
    pub lines: Vec<String>,
    /// Why the Job would refuse the upgrade.
    #[serde(skip)]
    pub refusals: Vec<String>,
    /// Whether the Job would decide in the same way. It may not if it must first finish or roll back an earlier plan.
    #[serde(skip)]
    pub is_certain: bool,
    /// `None` if the servers were not compared with the values.
    #[serde(skip)]
    pub live_settings: Option<Comparison>,
}

impl JobPlan {
    fn parse(log: &str, exit_code: i64) -> Result<Self, Error> {
        let (results, lines) = JobResult::split(log);
        let lines: Vec<_> = lines
            .into_iter()
            .map(|line| without_time(line).to_owned())
            .collect();
        let is_certain = !results.contains(&JobResult::UnfinishedPlan);
        let live_settings = results.iter().find_map(|result| match result {
            JobResult::LiveSettings(settings) => Some(settings.clone()),
            _ => None,
        });
        let refusals = results.into_iter().filter_map(|result| match result {
            JobResult::Problem(why) if exit_code == REFUSED => Some(why),
            _ => None,
        });
        let refusals: Vec<_> = refusals.collect();
        if exit_code != 0 && refusals.is_empty() {
            let last = lines.last().map_or("no log", String::as_str);
            return Err(problem(format!("exit code {exit_code}: {last}")));
        }
        Ok(Self {
            lines,
            refusals,
            is_certain,
            live_settings,
        })
    }
}

/// Plans the pre-upgrade Job of a revision, if it has one. `applied` is the live ConfigMap of the post-upgrade Job.
pub(crate) fn run(
    tools: &ClusterCommandBuilder,
    planned: &Revision,
    applied: &Value,
    scratch: &Path,
) -> Result<Option<JobPlan>, Error> {
    let Some(pod) = pod(planned, applied) else {
        return Ok(None);
    };
    let file = scratch.join("plan.json");
    write(&file, json!(pod).to_string().as_bytes())?;
    let name = output(
        tools
            .kubectl()
            .args(["create", "--output=name", "--filename"])
            .arg(file),
    )?;
    let plan = wait(tools, &name, &pod);
    output(
        tools
            .kubectl()
            .args(["delete", &name, "--wait=false", "--grace-period=1"]),
    )?;
    plan.map(Some)
}

fn pod(planned: &Revision, applied: &Value) -> Option<Pod> {
    let job = planned
        .jobs()
        .find(|job| text(job, "/metadata/name").ends_with("-before"))?;
    let full_name = text(job, "/metadata/name").strip_suffix("-before")?;
    let mut pod = Pod::deserialize(&job["spec"]["template"]).ok()?;
    pod.metadata.generate_name = Some(format!("{full_name}-plan-"));
    // If this process is killed, garbage collection deletes the pod together with the release.
    pod.metadata.owner_references = Some(vec![OwnerReference {
        api_version: "v1".to_owned(),
        kind: "ConfigMap".to_owned(),
        name: text(applied, "/metadata/name").to_owned(),
        uid: text(applied, "/metadata/uid").to_owned(),
        ..OwnerReference::default()
    }]);
    let spec = pod.spec.as_mut()?;
    spec.service_account_name = Some(format!("{full_name}-after"));
    spec.active_deadline_seconds = Some(LIMIT_SECONDS.into());
    spec.containers.retain(|container| container.name == "hook");
    let hook = spec.containers.first_mut()?;
    // Never start the pod with the Job's own command.
    "plan".clone_into(
        hook.args
            .as_mut()?
            .first_mut()
            .filter(|verb| *verb == "run")?,
    );
    let variables = hook.env.get_or_insert_default();
    variables.retain(|variable| variable.name != "MIDSHIPS_JOB");
    variables.push(EnvVar {
        name: job_result::VARIABLE.to_owned(),
        value: Some("1".to_owned()),
        value_from: None,
    });
    let maps = planned
        .hooks
        .iter()
        .filter_map(|hook| ConfigMap::deserialize(hook).ok());
    let maps: Vec<_> = maps
        .filter_map(|map| map.metadata.name.zip(map.data))
        .collect();
    let annotations = pod.metadata.annotations.get_or_insert_default();
    for volume in spec.volumes.iter_mut().flatten() {
        let mounted = volume.config_map.as_ref().map(|source| &source.name);
        let Some((_, data)) = maps.iter().find(|(name, _)| Some(name) == mounted) else {
            continue;
        };
        let items = data.iter().map(|(key, content)| {
            let annotation = format!("midships/input-{}", annotations.len());
            let field_path = format!("metadata.annotations['{annotation}']");
            annotations.insert(annotation, content.clone());
            DownwardAPIVolumeFile {
                path: key.clone(),
                field_ref: Some(ObjectFieldSelector {
                    api_version: None,
                    field_path,
                }),
                ..DownwardAPIVolumeFile::default()
            }
        });
        volume.config_map = None;
        volume.downward_api = Some(DownwardAPIVolumeSource {
            default_mode: None,
            items: Some(items.collect()),
        });
    }
    Some(pod)
}

/// Replaces the directory of each mounted Secret with its name.
fn with_secret_names(log: &str, pod: &Pod) -> Option<String> {
    let spec = pod.spec.as_ref()?;
    let mut log = log.to_owned();
    for mount in spec.containers.first()?.volume_mounts.iter().flatten() {
        let volume = spec
            .volumes
            .iter()
            .flatten()
            .find(|volume| volume.name == mount.name);
        if let Some(secret) = volume.and_then(|volume| volume.secret.as_ref()?.secret_name.as_ref())
        {
            log = log.replace(&mount.mount_path, &format!("Secret {secret}"));
        }
    }
    Some(log)
}

fn wait(tools: &ClusterCommandBuilder, name: &str, created: &Pod) -> Result<JobPlan, Error> {
    let began = Instant::now();
    while began.elapsed().as_secs() < LIMIT_SECONDS.into() {
        sleep(POLL);
        interrupt::check()?;
        let pod = Pod::deserialize(json(tools.kubectl().args(["get", name, "--output=json"]))?);
        let containers = pod.ok().and_then(|pod| pod.status?.container_statuses);
        // A service mesh sidecar can keep the pod running after the hook has ended.
        let hook = containers
            .into_iter()
            .flatten()
            .find(|container| container.name == "hook");
        let state = hook.and_then(|hook| hook.state).unwrap_or_default();
        if let Some(end) = state.terminated {
            let log = output(tools.kubectl().args(["logs", name, "--container=hook"]))?;
            return JobPlan::parse(
                &with_secret_names(&log, created).unwrap_or(log),
                end.exit_code.into(),
            );
        }
        if let Some(reason) = state
            .waiting
            .and_then(|waiting| waiting.reason)
            .filter(|reason| reason.contains("Err"))
        {
            return Err(problem(format!("{name} cannot start: {reason}")));
        }
    }
    Err(problem(format!(
        "{name} has not finished within {LIMIT_SECONDS} s"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exit_code_of_a_refusal_makes_one() {
        let log = "b (before): 1 steps\n  1. drain\n{\"problem\":\"pod: down; start it\"}";
        let plan = JobPlan::parse(log, REFUSED).unwrap();
        assert_eq!(plan.lines, ["b (before): 1 steps", "  1. drain"]);
        assert_eq!(plan.refusals, ["pod: down; start it"]);
        assert!(plan.is_certain);
        let unfinished = json!(JobResult::UnfinishedPlan).to_string();
        assert!(!JobPlan::parse(&unfinished, 0).unwrap().is_certain);
        assert!(JobPlan::parse(log, 75).is_err());
        assert!(JobPlan::parse("unknown output", REFUSED).is_err());
    }
}
