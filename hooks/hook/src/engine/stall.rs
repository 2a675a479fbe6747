//! Ends a rolling restart early when a new pod cannot start.
//!
//! Under Helm, the next upgrade takes over from a waiting Job. Argo CD starts no sync, not even a revert, until the Job has ended.

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::Client;
use midships_client_kubernetes::diagnosis::{PodStartProblem, START_WAITS};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::{Moment, Problem};
use midships_operations_guards::objects::{ObjectMetadataAccess, REVISION, is_scaling_up};

/// How long a server may be unable to start. It allows for several container restarts or image
/// pulls.
const LIMIT_SECONDS: u64 = 60;

/// Tracks how long one server has been unable to start.
#[derive(Debug, Default)]
pub(crate) struct StallDetector(Option<(String, Moment)>);

impl StallDetector {
    /// Takes the latest diagnosis, and returns the problem once it has lasted too long.
    pub(crate) async fn observe(
        &mut self,
        client: &Client,
        cluster: &str,
        findings: &[PodStartProblem],
        now: Moment,
    ) -> Option<Problem> {
        for finding in findings.iter().filter(|finding| needs_a_fix(finding)) {
            if blocks_a_server(client, cluster, finding).await == Some(true) {
                return self.record(finding, now);
            }
        }
        self.0 = None;
        None
    }

    fn record(&mut self, finding: &PodStartProblem, now: Moment) -> Option<Problem> {
        self.0.take_if(|(object, _)| *object != finding.object);
        let (object, since) = self.0.get_or_insert_with(|| (finding.object.clone(), now));
        (now >= *since + LIMIT_SECONDS * 1000).then(|| {
            Problem::new(
                object,
                format!("it has been unable to start for {LIMIT_SECONDS} s"),
                "revert the commit, or fix the cause and sync again",
            )
        })
    }
}

/// Whether a finding needs a change by the user. Volumes that are being provisioned or attached,
/// and nodes that are down, can recover on their own. So can a container that has exited once,
/// whose reason stays `Error` during its second start.
pub(crate) fn needs_a_fix(
    PodStartProblem {
        reason, message, ..
    }: &PodStartProblem,
) -> bool {
    match reason.as_str() {
        "CrashLoopBackOff"
        | "OOMKilled"
        | "CreateContainerConfigError"
        | "RunContainerError"
        | "FailedCreate"
        | START_WAITS => true,
        "Unschedulable" => !message.contains("unbound"),
        "FailedMount" => message.contains("not found"),
        reason => reason.contains("Image"),
    }
}

async fn blocks_a_server(
    client: &Client,
    cluster: &str,
    finding: &PodStartProblem,
) -> Option<bool> {
    let Some(name) = finding.object.strip_prefix("Pod ") else {
        return Some(true);
    };
    let servers = client
        .list::<Pod>(&format!("{CLUSTER_LABEL}={cluster},{REVISION}"))
        .await
        .ok()?;
    let pod = servers.iter().find(|pod| pod.name() == name)?;
    // A server that shuts down cleanly for a role change also enters `CrashLoopBackOff`. Recognize
    // it by its exit code 0, because it has not failed.
    let mut containers = pod
        .status
        .iter()
        .flat_map(|it| it.container_statuses.iter().flatten());
    let is_shut_down = containers.any(|container| {
        let exit = container
            .last_state
            .as_ref()
            .and_then(|it| it.terminated.as_ref());
        !container.ready && exit.is_some_and(|exit| exit.exit_code == 0)
    });
    if is_shut_down
        && finding.reason == "CrashLoopBackOff"
        && !pod.label("midships/shard").is_empty()
    {
        return Some(false);
    }
    Some(finding.reason != "Unschedulable" || !is_scaling_up(&client.events(pod.uid()).await.ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finding(object: &str, reason: &str) -> PodStartProblem {
        PodStartProblem {
            object: object.to_owned(),
            reason: reason.to_owned(),
            message: String::new(),
        }
    }

    #[test]
    fn each_pod_gets_the_whole_time() {
        let mut stall = StallDetector::default();
        assert_eq!(stall.record(&finding("Pod a", "Error"), 0), None);
        assert_eq!(stall.record(&finding("Pod b", "Error"), 90_000), None);
        assert_eq!(
            stall
                .record(&finding("Pod b", "CrashLoopBackOff"), 180_000)
                .unwrap()
                .object,
            "Pod b"
        );
    }

    #[test]
    fn slow_infrastructure_is_awaited() {
        for (reason, expected) in [
            ("FailedAttachVolume", false),
            ("NodeNotReady", false),
            ("Error", false),
            ("CrashLoopBackOff", true),
            ("ImagePullBackOff", true),
        ] {
            assert_eq!(needs_a_fix(&finding("Pod a", reason)), expected, "{reason}");
        }
    }
}
