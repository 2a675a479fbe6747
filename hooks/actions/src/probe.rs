//! Runs the check of `helm test` in a new pod. This also works for a release that Helm does not
//! manage.

use std::time::{Duration, Instant};

use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::Pod;
use kube::{Resource, ResourceExt};
use midships_client_kubernetes::caller::Result;
use midships_client_kubernetes::fields::main_container;
use midships_client_kubernetes::logs::ContainerLog;
use midships_client_kubernetes::{Client, UserFacingError};
use midships_model::charts;

/// The time limit for the test pod. Its checks wait up to a minute for a server that has just
/// started.
const LIMIT: Duration = Duration::from_mins(3);
const POLL: Duration = Duration::from_millis(500);

/// The result of the `helm test` check, which writes to the servers and reads the data back.
#[derive(Clone, Debug)]
pub struct HelmTestResult {
    /// Whether every write was read back.
    pub has_passed: bool,
    /// The last lines of the check pod's log.
    pub lines: Vec<String>,
}

/// Runs the check, and deletes its pod.
///
/// # Errors
/// When the pod cannot be created, or does not finish.
pub async fn run(client: &Client, full_name: &str, chart: &str) -> Result<HelmTestResult> {
    let name = format!("{full_name}-after");
    let template: CronJob = client.resources().get(&name).await?;
    let pod = pod_of(&template, full_name, chart).ok_or_else(|| {
        UserFacingError::unusable(format!("CronJob {name} has no post-upgrade container"))
    })?;
    let pod = client.resources().create(&pod).await?;
    let result = outcome(client, &pod.name_any()).await;
    let pods = client.resources::<Pod>();
    pods.delete_by_uid(&pod.name_any(), pod.uid().as_deref())
        .await?;
    result
}

/// Builds the check pod from the post-upgrade Job's template, which has the same mounts and network
/// access as the pod of `helm test`.
fn pod_of(template: &CronJob, full_name: &str, chart: &str) -> Option<Pod> {
    let job = serde_json::json!(template.spec);
    let mut pod: Pod =
        serde_json::from_value(job["jobTemplate"]["spec"]["template"].clone()).ok()?;
    pod.metadata.generate_name = Some(format!("{full_name}-check-"));
    // If this process is killed, garbage collection deletes the pod together with the release.
    pod.metadata.owner_references = Some(vec![template.owner_ref(&())?]);
    let spec = pod.spec.as_mut()?;
    spec.automount_service_account_token = Some(false);
    spec.active_deadline_seconds = LIMIT.as_secs().try_into().ok();
    let arguments = spec.containers.first_mut()?.args.as_mut()?;
    let command = charts::product(chart)?.test_command;
    let rest = arguments.iter().position(|word| word == "--desired")?;
    arguments.splice(..rest, [command.to_owned()]);
    Some(pod)
}

async fn outcome(client: &Client, name: &str) -> Result<HelmTestResult> {
    let started = Instant::now();
    loop {
        let pod: Pod = client.resources().get(name).await?;
        let main = pod
            .spec
            .as_ref()
            .and_then(main_container)
            .map(|it| &it.name);
        // Watch the main container instead of the pod's phase, because a service mesh sidecar can
        // keep the pod running.
        let mut statuses = pod
            .status
            .iter()
            .flat_map(|status| status.container_statuses.iter().flatten());
        let end = statuses
            .find(|status| Some(&status.name) == main)
            .and_then(|status| status.state.as_ref()?.terminated.as_ref());
        let log = ContainerLog::of(&pod)
            .into_iter()
            .find(|log| Some(&log.container) == main);
        if let Some((end, log)) = end.zip(log) {
            let text = client
                .log(&log, 20, 1 << 16, Duration::from_secs(10))
                .await?;
            let lines = text
                .lines()
                .filter_map(|line| Some(line.split_once(' ')?.1.to_owned()));
            return Ok(HelmTestResult {
                has_passed: end.exit_code == 0,
                lines: lines.collect(),
            });
        }
        if started.elapsed() > LIMIT {
            return Err(UserFacingError::unusable(format!(
                "pod {name} did not finish within {} s; the namespace's Events give the reason",
                LIMIT.as_secs()
            )));
        }
        tokio::time::sleep(POLL).await;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_pod_runs_the_check_with_the_jobs_mounts_and_without_its_token() {
        let arguments = ["run", "--phase", "after", "--desired", "/d", "--tls", "/t"];
        let pod = json!({"spec": {"automountServiceAccountToken": true, "containers": [{"name": "hook", "args": arguments}]}});
        let template = json!({"metadata": {"name": "r-after", "uid": "1"}, "spec": {"schedule": "", "jobTemplate": {"spec": {"template": pod}}}});
        let pod = json!(pod_of(&serde_json::from_value(template).unwrap(), "r", "redis").unwrap());
        assert_eq!(
            pod["spec"]["containers"][0]["args"],
            json!(["redis-check", "--desired", "/d", "--tls", "/t"])
        );
        assert_eq!(pod["spec"]["automountServiceAccountToken"], false);
    }
}
