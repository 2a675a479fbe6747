//! Starts a Job from a CronJob, as `kubectl create job --from` does, and follows it.

use k8s_openapi::api::batch::v1::{CronJob, Job, JobSpec};
use k8s_openapi::api::core::v1::{Container, EnvVar, Pod, PodSpec, PodStatus};
use kube::api::{ListParams, LogParams};
use kube::{Resource, ResourceExt};

use crate::client::Client;
use crate::error::Result;
use crate::objects::CLUSTER_LABEL;

/// The state of a Job's newest pod.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum JobPodState {
    /// The pod's container has not started, for this reason.
    Pending(String),
    /// The pod's container is running or has ended.
    Started {
        /// The container's log up to now.
        log: String,
        /// The container's exit code; `None` while it runs.
        exit_code: Option<i32>,
    },
    /// The Job ended without an exit code from its container.
    Lost,
}

impl Client {
    /// Like [`Client::start_job`], with an environment variable that is set to `1`. Unlike an argument, an older image ignores it.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn start_job_with(
        &self,
        cron_job: &str,
        counts: bool,
        variable: Option<&str>,
        edit: impl FnOnce(&mut Vec<String>),
    ) -> Result<Option<String>> {
        let job = self
            .start_edited(cron_job, counts, |job| {
                let pod = without_retries(job);
                edit(arguments(pod));
                if let Some(name) = variable {
                    switch_on(container(pod), name);
                }
            })
            .await?;
        Ok(job.and_then(|job| job.metadata.name))
    }

    /// Starts a Job that keeps the retries of its template, with more container arguments. Kubernetes deletes it ten minutes after
    /// it ends. Returns `None` if the CronJob does not exist.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn start_resumable_job(
        &self,
        cron_job: &str,
        more: Vec<String>,
    ) -> Result<Option<Job>> {
        self.start_edited(cron_job, false, |job| {
            job.ttl_seconds_after_finished = Some(600);
            arguments(job.template.spec.get_or_insert_default()).extend(more);
        })
        .await
    }

    /// Like [`Client::start_job`], on behalf of the running Job `parent` and with one more
    /// argument. The new Job reports its results, and uses the parent's image, because that image supports the argument. It
    /// runs on the parent's node if the two Jobs share a PVC.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn start_job_beside(
        &self,
        cron_job: &str,
        parent: &str,
        argument: &str,
    ) -> Result<Option<String>> {
        let pods = self.pods_of_job(parent, "status.phase!=Failed").await?;
        let parent = newest(pods).and_then(|pod| pod.spec).unwrap_or_default();
        let job = self
            .start_edited(cron_job, true, |job| {
                place_beside(without_retries(job), parent, argument);
            })
            .await?;
        Ok(job.and_then(|job| job.metadata.name))
    }

    /// Deletes the finished Job of a manually started command. A Job that its CronJob controls,
    /// such as a backup or a restore drill, is kept, because the CronJob records its result.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn delete_finished_command(&self, name: &str) -> Result<()> {
        let job = self.get::<Job>(name).await?;
        let owners = job.and_then(|job| job.metadata.owner_references);
        if owners.is_some_and(|all| all.iter().all(|it| it.controller != Some(true))) {
            self.delete_job(name).await?;
        }
        Ok(())
    }

    /// Whether the Job is a `reconcile` or a `restart`, and another Job of its CronJob has failed.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn has_failed_predecessor(&self, name: &str) -> Result<bool> {
        let Some(job) = self.get::<Job>(name).await?.filter(is_repair) else {
            return Ok(false);
        };
        let Some(cluster) = job.labels().get(CLUSTER_LABEL) else {
            return Ok(false);
        };
        let selector = ListParams::default().labels(&format!("{CLUSTER_LABEL}={cluster}"));
        let failed = |other: Job| is_failed_predecessor(&other, &job).then_some(());
        let found = self.resources().about("Jobs").select(selector, failed);
        Ok(!found.await?.is_empty())
    }

    async fn start_edited(
        &self,
        cron_job: &str,
        counts: bool,
        edit: impl FnOnce(&mut JobSpec),
    ) -> Result<Option<Job>> {
        let Some(found) = self.get::<CronJob>(cron_job).await? else {
            return Ok(None);
        };
        let owner = if counts {
            found.controller_owner_ref(&())
        } else {
            found.owner_ref(&())
        };
        let template = found.spec.unwrap_or_default().job_template;
        let (mut metadata, mut spec) = (
            template.metadata.unwrap_or_default(),
            template.spec.unwrap_or_default(),
        );
        metadata.generate_name = Some(format!("{cron_job}-"));
        metadata.owner_references = Some(Vec::from_iter(owner));
        if !counts {
            spec.ttl_seconds_after_finished = Some(60);
        }
        edit(&mut spec);
        let job = Job {
            metadata,
            spec: Some(spec),
            status: None,
        };
        self.resources().about("Jobs").create(&job).await.map(Some)
    }

    async fn pods_of_job(&self, job: &str, fields: &str) -> Result<Vec<Pod>> {
        let mut selector = ListParams::default().labels(&format!("job-name={job}"));
        selector.field_selector = (!fields.is_empty()).then(|| fields.to_owned());
        self.resources().about("Pods").select(selector, Some).await
    }

    /// The state of a Job that [`Client::start_job`] created.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn job_run(&self, job: &str) -> Result<JobPodState> {
        let is_unfinished = self.job_unfinished(job).await?;
        let pod = newest(self.pods_of_job(job, "").await?).unwrap_or_default();
        let (name, status) = (
            pod.metadata.name.unwrap_or_default(),
            pod.status.unwrap_or_default(),
        );
        let container = status
            .container_statuses
            .iter()
            .flatten()
            .find(|it| it.name == CONTAINER);
        let state = container
            .and_then(|it| it.state.clone())
            .unwrap_or_default();
        if state.running.is_some() || state.terminated.is_some() {
            let options = LogParams {
                container: Some(CONTAINER.to_owned()),
                ..LogParams::default()
            };
            let log = self.resources::<Pod>().log(&name, &options).await?;
            return Ok(JobPodState::Started {
                log,
                exit_code: state.terminated.map(|end| end.exit_code),
            });
        }
        let reason = state
            .waiting
            .and_then(|it| it.message.or(it.reason))
            .or_else(|| condition(status));
        let reason = reason
            .unwrap_or_else(|| format!("no pod has started; see `kubectl describe job {job}`"));
        Ok(if is_unfinished {
            JobPodState::Pending(reason)
        } else {
            JobPodState::Lost
        })
    }

    /// Returns a message if a Job's pod was killed for exceeding its memory limit, which the
    /// process cannot log itself.
    ///
    /// # Errors
    /// When a request fails.
    pub async fn job_out_of_memory(&self, job: &str) -> Result<Option<String>> {
        Ok(self
            .pods_of_job(job, "")
            .await?
            .iter()
            .find_map(out_of_memory))
    }
}

const CONTAINER: &str = "hook";
const COPY_CONTAINER: &str = "copy";

fn newest(pods: Vec<Pod>) -> Option<Pod> {
    pods.into_iter()
        .max_by_key(|pod| pod.metadata.creation_timestamp.clone())
}

fn out_of_memory(pod: &Pod) -> Option<String> {
    let mut statuses = pod.status.as_ref()?.container_statuses.iter().flatten();
    let ended = statuses
        .find(|it| it.name == CONTAINER)?
        .state
        .as_ref()?
        .terminated
        .as_ref()?;
    let limit = || {
        let container = pod
            .spec
            .as_ref()?
            .containers
            .iter()
            .find(|it| it.name == CONTAINER)?;
        Some(format!(
            " at its limit of {}",
            container
                .resources
                .as_ref()?
                .limits
                .as_ref()?
                .get("memory")?
                .0
        ))
    };
    (ended.reason.as_deref() == Some("OOMKilled")).then(|| {
        format!(
            "it ran out of memory (OOMKilled){}; raise hook.resources.limits.memory",
            limit().unwrap_or_default()
        )
    })
}

fn without_retries(job: &mut JobSpec) -> &mut PodSpec {
    (job.backoff_limit, job.pod_failure_policy) = (Some(0), None);
    job.template.spec.get_or_insert_default()
}

fn arguments(pod: &mut PodSpec) -> &mut Vec<String> {
    container(pod).args.get_or_insert_default()
}

fn container(pod: &mut PodSpec) -> &mut Container {
    if pod.containers.is_empty() {
        pod.containers.push(<_>::default());
    }
    let own = pod.containers.iter().position(|it| it.name == CONTAINER);
    &mut pod.containers[own.unwrap_or(0)]
}

fn place_beside(pod: &mut PodSpec, parent: PodSpec, argument: &str) {
    let claims = |pod: &PodSpec| -> Vec<String> {
        let volumes = pod.volumes.iter().flatten();
        volumes
            .filter_map(|it| Some(it.persistent_volume_claim.as_ref()?.claim_name.clone()))
            .collect()
    };
    if claims(pod)
        .iter()
        .any(|claim| claims(&parent).contains(claim))
    {
        // Run on the parent Job's node, because the two Jobs share a PVC and a ReadWriteOnce volume
        // is attached to one node at a time.
        (pod.node_name, pod.tolerations) = (parent.node_name, parent.tolerations);
        (pod.node_selector, pod.affinity) = (None, None);
    }
    let own = pod.containers.iter().position(|it| it.name == CONTAINER);
    if let Some(container) = pod.containers.get_mut(own.unwrap_or(0)) {
        container
            .args
            .get_or_insert_default()
            .push(argument.to_owned());
        switch_on(container, midships_model::job_result::VARIABLE);
        // Find the hook image in the parent Job. If that Job runs in the server's image, only the
        // init container that copies the hook binary has the hook image.
        let mut containers = parent
            .init_containers
            .into_iter()
            .flatten()
            .chain(parent.containers);
        if let Some(own) =
            containers.find(|it| [COPY_CONTAINER, CONTAINER].contains(&it.name.as_str()))
        {
            (container.image, pod.image_pull_secrets) = (
                own.image,
                parent.image_pull_secrets.or(pod.image_pull_secrets.take()),
            );
        }
    }
}

fn switch_on(container: &mut Container, variable: &str) {
    container.env.get_or_insert_default().push(EnvVar {
        name: variable.to_owned(),
        value: Some("1".to_owned()),
        value_from: None,
    });
}

fn condition(status: PodStatus) -> Option<String> {
    status.conditions?.into_iter().find_map(|it| it.message)
}

/// The action that a user has started the Job for. A hook or a scheduled run has none.
#[must_use]
pub fn action_of(job: &Job) -> Option<&str> {
    let pods = job.spec.iter().filter_map(|it| it.template.spec.as_ref());
    pods.flat_map(|pod| &pod.containers)
        .flat_map(|container| container.args.iter().flatten())
        .find_map(|argument| argument.strip_prefix("--action="))
}

/// Whether a user has started the Job as a `reconcile` or a `restart`.
#[must_use]
pub fn is_repair(job: &Job) -> bool {
    matches!(action_of(job), Some("reconcile" | "restart"))
}

fn is_failed_predecessor(other: &Job, job: &Job) -> bool {
    let owner = |job: &Job| job.owner_references().first().map(|it| it.name.clone());
    let status = other.status.iter();
    let mut conditions = status.flat_map(|status| status.conditions.iter().flatten());
    owner(other) == owner(job) && conditions.any(|it| it.type_ == "Failed" && it.status == "True")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_failure_of_the_same_cron_job_precedes_a_job() {
        let job = |owner: &str, condition: &str| -> Job {
            let owner =
                json!({"apiVersion": "batch/v1", "kind": "CronJob", "name": owner, "uid": owner});
            let status = json!({"conditions": [{"type": condition, "status": "True"}]});
            serde_json::from_value(
                json!({"metadata": {"ownerReferences": [owner]}, "status": status}),
            )
            .unwrap()
        };
        let repair = job("r-after", "Complete");
        assert!(is_failed_predecessor(&job("r-after", "Failed"), &repair));
        assert!(!is_failed_predecessor(&job("r-backup", "Failed"), &repair));
        assert!(!is_failed_predecessor(&repair, &repair));
    }

    #[test]
    fn only_an_oom_kill_is_blamed_on_memory() {
        let ended_by = |reason| {
            let pod = json!({
                "spec": {"containers": [{"name": "hook", "resources": {"limits": {"memory": "128Mi"}}}]},
                "status": {"containerStatuses": [{"name": "hook", "state": {"terminated": {"exitCode": 137, "reason": reason}}}]}
            });
            out_of_memory(&serde_json::from_value(pod).unwrap())
        };
        assert!(
            ended_by("OOMKilled")
                .unwrap()
                .contains("(OOMKilled) at its limit of 128Mi")
        );
        assert_eq!(ended_by("Error"), None);
    }
}
