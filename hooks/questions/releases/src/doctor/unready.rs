//! Reads why a pod is not ready: from its probe, its Events and its logs.

use std::time::Duration;

use futures::future::join_all;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::{data_mount, main_container};
use midships_client_kubernetes::logs::ContainerLog;
use midships_client_kubernetes::{Client, pod_program};

use super::reason_code::CodedLine;
use super::start_failure::{self, StartFailureCause};
use super::start_wait::PeerWait;
use crate::details::{component_of, running_containers};

const PROBE_TIMEOUT: Duration = Duration::from_secs(6);
/// The reason code in a pod's probe output or log while it waits for a hook to replace its lost data.
const LOST_VOLUME: &str = "[awaits-data]";

/// Why a pod that has started is not ready.
#[derive(Debug, Default)]
pub(super) struct UnreadyReasons {
    /// The output of the pod's failing probe.
    pub probe: Option<String>,
    /// Whether the pod waits for a hook to replace its lost data.
    pub has_lost_volume: bool,
    /// Whether the pod is a RocketMQ broker that does not start until a user runs the
    /// `recover-controllers` command.
    pub is_held: bool,
    /// Why the pod cannot use its volume, and the log line that shows the cause.
    pub failure: Option<(StartFailureCause, String)>,
    /// The peers that the pod's start waits for.
    pub absence: Option<PeerWait>,
}

/// Returns the log lines of a container's previous and current run, without their timestamps.
async fn log_lines(client: &Client, pod: &Pod, container: &str) -> Vec<String> {
    let mut logs = ContainerLog::of(pod);
    logs.retain(|log| log.container == container);
    let texts = logs
        .iter()
        .map(|log| client.log(log, 1000, 1 << 20, Duration::from_secs(3)));
    let texts: Vec<_> = join_all(texts).await.into_iter().flatten().collect();
    let lines = texts.iter().flat_map(|text| text.lines());
    lines
        .filter_map(|line| Some(line.split_once(' ')?.1.to_owned()))
        .collect()
}

/// Why the main container, or the agent of a RabbitMQ node, cannot use the data volume, and which peers it waits for.
async fn obstacles(
    client: &Client,
    pod: &Pod,
) -> (Option<(StartFailureCause, String)>, Option<PeerWait>) {
    let Some((main, _)) = data_mount(pod) else {
        return (None, None);
    };
    let logs = join_all([main, "agent"].map(|container| log_lines(client, pod, container))).await;
    let lines = || logs.iter().map(|lines| lines.iter().map(String::as_str));
    (
        lines().filter_map(start_failure::of_log).min(),
        lines().find_map(PeerWait::of_log),
    )
}

/// Asks a running container why it is not ready, or reads its log.
/// An Event is not enough: it may be minutes old, and lacks the response of an HTTP probe.
async fn present_reason(client: &Client, pod: &Pod) -> Option<String> {
    let mut statuses = pod.status.as_ref()?.container_statuses.iter().flatten();
    let name = &statuses
        .find(|status| {
            !status.ready
                && status
                    .state
                    .as_ref()
                    .is_some_and(|state| state.running.is_some())
        })?
        .name;
    let containers = &pod.spec.as_ref()?.containers;
    // For a RabbitMQ pod, use the log of the `agent` sidecar. It logs each change of its status,
    // which also explains why the server does not listen.
    if containers.iter().any(|container| container.name == "agent") {
        return log_lines(client, pod, "agent").await.pop();
    }
    let last = log_lines(client, pod, name).await.pop().unwrap_or_default();
    if let Some(coded) = CodedLine::parse(&last).filter(|coded| coded.code == "default-changed") {
        return Some(coded.text.to_owned());
    }
    let output = client
        .exec(&pod.name_any(), name, &question(pod, name)?, PROBE_TIMEOUT)
        .await
        .ok()?;
    let reason = format!("{} {}", output.stderr.trim(), output.stdout.trim());
    (output.failure.is_some() && !reason.trim().is_empty()).then_some(reason)
}

/// The command that fails with the reason while a container is not ready.
fn question(pod: &Pod, container: &str) -> Option<Vec<String>> {
    let spec = pod.spec.as_ref()?;
    let probe = spec
        .containers
        .iter()
        .find(|it| it.name == container)?
        .readiness_probe
        .as_ref()?;
    // HAProxy runs under the pod program too, but answers its probes itself.
    if pod_program::runs_in(pod)
        && main_container(spec)?.name == container
        && container != "haproxy"
    {
        return Some(vec![pod_program::PATH.to_owned(), "why-unready".to_owned()]);
    }
    probe.exec.as_ref()?.command.clone()
}

pub(super) async fn read(client: &Client, pod: &Pod) -> UnreadyReasons {
    let (name, containers) = (pod.name_any(), running_containers(pod));
    let logs = join_all(
        containers
            .iter()
            .map(|container| client.log_mentions(&name, container, &[LOST_VOLUME])),
    );
    let (events, logs, (failure, absence), reason) = futures::join!(
        client.events(pod.metadata.uid.as_deref().unwrap_or_default()),
        logs,
        obstacles(client, pod),
        present_reason(client, pod)
    );
    let failed = events
        .unwrap_or_default()
        .into_iter()
        .filter(|event| event.reason.as_deref() == Some("Unhealthy"));
    let last = failed.max_by_key(|event| event.last_timestamp.as_ref().map(|time| time.0));
    let probe = reason.or_else(|| last?.message);
    let broker_logs = async |code| {
        component_of(&pod.metadata).as_deref() == Some("broker")
            && client.log_mentions(&name, "broker", &[code]).await
    };
    UnreadyReasons {
        failure,
        absence,
        is_held: broker_logs("[broker-held]").await && !broker_logs("[broker-released]").await,
        has_lost_volume: logs.contains(&true)
            || probe
                .as_ref()
                .is_some_and(|probe| probe.contains(LOST_VOLUME)),
        probe: probe.map(|probe| probe.trim().chars().take(400).collect()),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_pod_program_is_asked_in_place_of_an_exec_probe() {
        let (http, exec) = (
            json!({"httpGet": {"port": "status"}}),
            json!({"exec": {"command": ["sh", "probe.sh"]}}),
        );
        for (name, command, probe, expected) in [
            (
                "server",
                pod_program::PATH,
                &http,
                Some("/scripts/midships-pod why-unready"),
            ),
            ("server", "sh", &exec, Some("sh probe.sh")),
            ("haproxy", pod_program::PATH, &http, None),
        ] {
            let containers = json!([{"name": name, "command": [command], "readinessProbe": probe}, {"name": "metrics", "readinessProbe": http}]);
            let pod = serde_json::from_value(json!({"spec": {"containers": containers}})).unwrap();
            assert_eq!(
                question(&pod, name).map(|words| words.join(" ")).as_deref(),
                expected
            );
            assert_eq!(question(&pod, "metrics"), None);
        }
    }
}
