//! Reports the state of the release's pods during an install, because Helm prints nothing while it
//! waits.

use std::collections::BTreeSet;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;

use super::loader::LOADED_PREFIX;
use super::tools::{ClusterCommandBuilder, not_started, text};
use crate::commands::Error;
use crate::printer::Printer;

/// The interval between pod list requests.
const POLL: Duration = Duration::from_secs(3);
/// The longest interval between progress lines, even if nothing has changed.
const HEARTBEAT: Duration = Duration::from_secs(30);

/// Runs Helm, and returns whether it has succeeded.
pub fn follow(
    helm: &mut Command,
    tools: &ClusterCommandBuilder,
    release: &str,
    printer: &mut Printer<'_>,
) -> Result<bool, Error> {
    let mut child = helm.spawn().map_err(|error| not_started(helm, &error))?;
    let selector = format!("--selector=app.kubernetes.io/instance={release}");
    let began = Instant::now();
    let (mut polled, mut reported, mut last) = (began, began, String::new());
    loop {
        if let Some(status) = child
            .try_wait()
            .map_err(|error| not_started(helm, &error))?
        {
            return Ok(status.success());
        }
        sleep(Duration::from_millis(100));
        if polled.elapsed() >= POLL {
            // Progress is optional, so a failed request does not stop the install.
            let pods = tools.list(&["pods", &selector]);
            let line = pods.map_or_else(|_| "waiting for Helm".to_owned(), |pods| describe(&pods));
            polled = Instant::now();
            let is_running = matches!(child.try_wait(), Ok(None));
            if is_running && (line != last || reported.elapsed() >= HEARTBEAT) {
                printer.note(format_args!("{:4} s  {line}", began.elapsed().as_secs()));
                (reported, last) = (polled, line);
            }
        }
    }
}

fn describe(pods: &[Value]) -> String {
    let (mut ready, mut total, mut details) = (0, 0, BTreeSet::new());
    for pod in pods {
        if ["Succeeded", "Failed"].contains(&text(pod, "/status/phase")) {
            continue;
        }
        let entries = |key: &str| pod["status"][key].as_array().into_iter().flatten();
        if let Some(job) = pod["metadata"]["labels"]["job-name"].as_str() {
            details.insert(format!("waiting for Job {job}"));
        } else {
            total += 1;
            ready += usize::from(
                entries("conditions").any(|it| it["type"] == "Ready" && it["status"] == "True"),
            );
        }
        for condition in entries("conditions").filter(|it| it["reason"] == "Unschedulable") {
            details.insert(format!("not scheduled: {}", text(condition, "/message")));
        }
        for container in entries("initContainerStatuses").chain(entries("containerStatuses")) {
            let image = text(container, "/image");
            details.extend(match text(container, "/state/waiting/reason") {
                "" | "ContainerCreating" | "PodInitializing" => None,
                // A container whose image cannot be pulled alternates between these two reasons.
                "ErrImagePull" | "ImagePullBackOff" if image.starts_with(LOADED_PREFIX) => Some(format!(
                    "node {} lacks the loaded image {image} (check its free disk space, press Ctrl+C, and run this command again)",
                    text(pod, "/spec/nodeName")
                )),
                "ErrImagePull" | "ImagePullBackOff" => Some(format!("cannot pull {image}")),
                "CrashLoopBackOff" => Some(format!(
                    "CrashLoopBackOff: {image} (`kubectl midships doctor` gives the cause)"
                )),
                reason => Some(format!("{reason}: {image}")),
            });
        }
    }
    let count = (total > 0).then(|| format!("{ready} of {total} pods ready"));
    let parts: Vec<String> = count.into_iter().chain(details).collect();
    if parts.is_empty() {
        return "waiting for Helm".to_owned();
    }
    parts.join("; ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_line_counts_servers_and_gives_each_obstacle_once() {
        let pulling = json!({"status": {"containerStatuses": [{"image": "redis:8", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]}});
        let pods = [
            json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}}),
            json!({"status": {"conditions": [{"reason": "Unschedulable", "message": "Insufficient memory"}]}}),
            json!({"metadata": {"labels": {"job-name": "a-after"}}, "status": {"phase": "Running"}}),
            json!({"metadata": {"labels": {"job-name": "a-before"}}, "status": {"phase": "Failed"}}),
            pulling.clone(),
            pulling,
        ];
        assert_eq!(
            describe(&pods),
            "1 of 4 pods ready; cannot pull redis:8; not scheduled: Insufficient memory; waiting for Job a-after"
        );
        let loaded = json!({"image": "localhost/midships/hook:1", "state": {"waiting": {"reason": "ErrImagePull"}}});
        let pod = json!({"spec": {"nodeName": "m02"}, "status": {"containerStatuses": [loaded]}});
        assert!(describe(&[pod]).contains("node m02 lacks the loaded image"));
    }
}
