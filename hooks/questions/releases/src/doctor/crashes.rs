//! Findings about containers that have crashed, and about volumes that keep a server from starting.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::data_mount;
use midships_client_kubernetes::pod_program;

use super::absence;
use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::reason_code::{CodedLine, first_sentence};
use super::start_failure::StartFailureCause;
use crate::details::{has_condition, running_containers};

/// How long after a container crash `doctor` still reports it.
const MEMORY: SignedDuration = SignedDuration::from_hours(1);
/// The exit code after SIGTERM. It is not a crash, because a Sentinel restarts itself this way to
/// load a certificate.
const TERMINATED: i32 = 143;

/// Reports start failures and recent crashes. Returns the pods whose unready state these findings
/// explain.
pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) -> Vec<String> {
    let mut explained = Vec::new();
    for pod in &seen.pods {
        let name = pod.name_any();
        if let Some((cause, line)) = seen.unready.get(&name).and_then(|it| it.failure.as_ref()) {
            let said: String = first_sentence(line).chars().take(600).collect();
            let (kind, remedy) = repair(seen, pod, *cause, line);
            found.add(kind, format!("pod {name}: {said}"), remedy);
            explained.push(name);
        } else if let Some(absence) = seen.unready.get(&name).and_then(|it| it.absence.as_ref()) {
            absence::report(absence, seen, pod, found);
            explained.push(name);
        } else if has_condition(pod, "Ready") {
            recent_crashes(seen, pod, found);
        }
    }
    explained
}

fn recent_crashes(seen: &ReleaseSnapshot, pod: &Pod, found: &mut Diagnosis) {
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
        // Ignore clean exits and old crashes. Also ignore the reason `Unknown`, which containers
        // get when their node restarts.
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
        found.add(FindingKind::PodCrashed, evidence, remedy);
    }
}

fn repair(
    seen: &ReleaseSnapshot,
    pod: &Pod,
    cause: StartFailureCause,
    line: &str,
) -> (FindingKind, Remedy) {
    let name = pod.name_any();
    let remains = data_mount(pod)
        .filter(|_| CodedLine::parse(line).is_some_and(|coded| coded.arguments == ["salvage"]))
        .map(|(container, _)| seen.pod_command(&name, container, "salvage", &[]));
    let rebuild = || {
        let mut advice = "Replace its volume from its peers. The Job refuses, and names the data, if that would lose any.".to_owned();
        if let Some(command) = &remains {
            advice = format!(
                "{advice} In that case, `{command}` starts the pod from its remaining files."
            );
        }
        seen.has_ready_peer(&name)
            .then(|| Remedy::fix(advice, seen.cli("rebuild", &name)))
    };
    let rebuild_or_accept =
        |advice: &str| rebuild().or_else(|| Some(Remedy::fix(advice, remains.clone()?)));
    match cause {
        StartFailureCause::Full => (FindingKind::DiskFull, seen.expand(&name)),
        StartFailureCause::ReadOnly => (
            FindingKind::VolumeReadOnly,
            Remedy::fix(
                "Keep the volume. A file system becomes read-only after I/O errors, so check the storage, then mount it again.",
                seen.kubectl(&format!("delete pod {name}")),
            ),
        ),
        StartFailureCause::Permissions => (FindingKind::VolumePermissions, permissions(seen, pod)),
        StartFailureCause::Metadata => {
            let advice = "The data may be intact, so keep the volume. Restore the file that the log names from a snapshot of the volume. RabbitMQ creates an empty meta.dets again once it is deleted.";
            (
                FindingKind::MetadataDamaged,
                rebuild_or_accept(
                    "The data may be intact, but nothing proves that. Restore a backup, or run this to start from the remaining files, and then check the data.",
                ).unwrap_or_else(|| seen.read_log(advice, &name)),
            )
        }
        StartFailureCause::Data => (
            FindingKind::DataDamaged,
            rebuild_or_accept(
                "No other pod has the data. Restore a backup, or run this to start WITHOUT the writes that only the lost file had.",
            ).unwrap_or_else(|| salvage(seen, pod, line)),
        ),
    }
}

fn permissions(seen: &ReleaseSnapshot, pod: &Pod) -> Remedy {
    let (name, running) = (pod.name_any(), running_containers(pod));
    let context = pod
        .spec
        .as_ref()
        .and_then(|spec| spec.security_context.as_ref());
    let user = context
        .and_then(|it| it.run_as_user)
        .map(|id| format!(" ({id})"));
    let advice = format!(
        "The data is intact, so keep the volume. Give the pod's user{} access to all files; change a wrong owner on the storage server.",
        user.unwrap_or_default()
    );
    match data_mount(pod).filter(|(container, _)| running.iter().any(|it| it == container)) {
        Some((container, path)) => Remedy::fix(
            advice,
            seen.exec(&name, container, &format!("chmod -R u+rwX {path}")),
        ),
        None => Remedy::inspect(advice, seen.kubectl(&format!("describe pvc data-{name}"))),
    }
}

/// Suggests the command that starts a server whose data is damaged and has no copy on another pod.
/// It discards only the data from the damaged file or position on, because the server cannot start
/// otherwise.
fn salvage(seen: &ReleaseSnapshot, pod: &Pod, line: &str) -> Remedy {
    let (name, has_program) = (pod.name_any(), pod_program::runs_in(pod));
    let in_shell = |script: String| format!("sh -c '{script}'");
    // The file name comes from a log and ends up in a shell command, so allow only harmless
    // characters.
    let is_plain = |word: &&str| {
        word.chars()
            .all(|it| it.is_ascii_alphanumeric() || "/.-".contains(it))
    };
    let coded = CodedLine::parse(line).filter(|coded| coded.arguments.iter().all(is_plain));
    let (container, loss, command) = match coded
        .as_ref()
        .map(|coded| (coded.code, &coded.arguments[..]))
    {
        Some(("aof-corrupt", [file])) => (
            "server",
            "keep a copy of the file and DISCARD all writes after the damage",
            if has_program {
                format!("{} truncate-aof {file}", pod_program::PATH)
            } else {
                in_shell(format!(
                    ". /scripts/server.sh && cp {file} {file}.before && echo y | \"$check\" --fix {file}"
                ))
            },
        ),
        Some(("commit-log-truncated", [file, size])) => (
            "broker",
            "start WITHOUT the messages that were cut off and those in later files",
            in_shell(format!("truncate -s {size} {file}")),
        ),
        Some(("commit-log-gap", [file])) => (
            "broker",
            "start WITHOUT the messages of the missing file",
            in_shell(format!("rm {file}")),
        ),
        _ => {
            let advice = "No other pod has the data. Repair or remove the file that its log names, or restore a backup.";
            return seen.read_log(advice, &name);
        }
    };
    Remedy::fix(
        format!("No other pod has the data. Restore a backup, or run this to {loss}."),
        seen.exec(&name, container, &command),
    )
}
