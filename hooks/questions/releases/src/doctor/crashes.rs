//! Findings about containers that have crashed, and about damaged data files.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

use super::catalog::Kind;
use super::finding::{Diagnosis, Remedy};
use super::observation::{Observation, set_of};
use crate::api::labelled;
use crate::details::has_condition;

/// How long a crash remains a finding.
const MEMORY: SignedDuration = SignedDuration::from_hours(1);
/// The exit code after SIGTERM, with which a Sentinel restarts itself to load a certificate.
const TERMINATED: i32 = 143;

/// Returns the pods whose state is explained.
pub(super) fn examine(seen: &Observation, found: &mut Diagnosis) -> Vec<String> {
    let mut explained = Vec::new();
    for pod in &seen.pods {
        let name = pod.name_any();
        if let Some(line) = seen.unready.get(&name).and_then(|it| it.damage.as_ref()) {
            let said: String = line
                .split(". ")
                .next()
                .unwrap_or(line)
                .chars()
                .take(300)
                .collect();
            found.add(
                Kind::DataDamaged,
                format!("pod {name}: {said}"),
                repair(seen, pod, line),
            );
            explained.push(name);
        } else if has_condition(pod, "Ready") {
            recent_crashes(seen, pod, found);
        }
    }
    explained
}

fn recent_crashes(seen: &Observation, pod: &Pod, found: &mut Diagnosis) {
    let name = pod.name_any();
    let statuses = pod
        .status
        .iter()
        .flat_map(|status| status.container_statuses.iter().flatten());
    for status in statuses {
        let end = status
            .last_state
            .as_ref()
            .and_then(|state| state.terminated.as_ref());
        let Some((end, time)) = end.and_then(|end| Some((end, end.finished_at.as_ref()?.0))) else {
            continue;
        };
        let (container, reason) = (&status.name, end.reason.as_deref().unwrap_or("Error"));
        // A node that restarts leaves its containers with the reason Unknown.
        if [0, TERMINATED].contains(&end.exit_code)
            || reason == "Unknown"
            || seen.now.duration_since(time) > MEMORY
        {
            continue;
        }
        let remedy =
            if reason == "OOMKilled" && ["server", "rabbitmq"].contains(&container.as_str()) {
                seen.double("Raise the memory limit.", "server.resources.limits.memory")
            } else {
                Remedy::inspect(
                    "It runs again. Its previous log gives the cause.",
                    seen.kubectl(&format!("logs {name} -c {container} --previous --tail 30")),
                )
            };
        let evidence = format!(
            "container {container} of pod {name} exited with code {} ({reason}) at {time}; restarts: {}",
            end.exit_code, status.restart_count
        );
        found.add(Kind::PodCrashed, evidence, remedy);
    }
}

fn repair(seen: &Observation, pod: &Pod, line: &str) -> Remedy {
    let name = pod.name_any();
    let group = |pod: &Pod| {
        labelled(&pod.metadata, "midships/group")
            .unwrap_or(set_of(pod))
            .to_owned()
    };
    let has_peer = seen
        .pods
        .iter()
        .any(|peer| group(peer) == group(pod) && has_condition(peer, "Ready"));
    if has_peer {
        return Remedy::fix(
            "Replace its volume from its peers. The Job refuses, and names the data, if that would lose any.",
            seen.cli("rebuild", &name),
        );
    }
    // The name comes from a log, so it must be harmless in a shell.
    let is_plain = |file: &&str| {
        file.starts_with("/data/")
            && file
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || "/.-".contains(it))
    };
    match line.split_once(" is corrupt at byte ").map(|(file, _)| file).filter(is_plain) {
        Some(file) => Remedy::fix(
            "No other pod has the data. Restore a backup, or run this to keep a copy of the file and DISCARD all writes after the damage.",
            seen.exec(&name, "server", &format!("sh -c '. /scripts/server.sh && cp {file} {file}.before && echo y | \"$check\" --fix {file}'")),
        ),
        None => seen.read_log("No other pod has the data. Repair or remove the file that its log names, or restore a backup.", &name),
    }
}
