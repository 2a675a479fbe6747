//! Finds Kubernetes' own reasons why pods of a release do not start.
//!
//! Scheduling and container errors are in the pod's status. Quota, provisioning and mount errors
//! appear only as Events of the `StatefulSet`, the PVC or the pod.

use std::fmt;

use k8s_openapi::api::apps::v1 as apps;
use k8s_openapi::api::core::v1 as core;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::LogParams;

use crate::client::{Client, TIMEOUT};
use crate::fields::{condition, data_mount, has_condition};

/// The maximum number of findings. The pods of a release usually fail for the same reason.
const MAX_FINDINGS: usize = 3;

/// The length at which a message from Kubernetes is truncated.
const MAX_MESSAGE_CHARS: usize = 400;

/// The termination message of a container that the hook restarts on purpose.
const ORDERED_RESTART: &str = "restarted by a midships Job";

/// The reason of a finding about a start that waits for a person. Its container keeps running, so its status has no reason.
pub const START_WAITS: &str = "StartWaits";

const POD: &str = "Pod";
const PVC: &str = "PersistentVolumeClaim";
const STATEFUL_SET: &str = "StatefulSet";

/// One reason why a pod does not start.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct PodStartProblem {
    /// The kind and name of the affected object.
    pub object: String,
    /// The reason as Kubernetes spells it, such as `Unschedulable` or `OOMKilled`.
    pub reason: String,
    /// The details, on one line.
    pub message: String,
}

impl PodStartProblem {
    fn new(kind: &str, name: &str, reason: &str, message: &str) -> Self {
        let message = message.split_whitespace().collect::<Vec<_>>().join(" ");
        Self {
            object: format!("{kind} {name}"),
            reason: reason.to_owned(),
            message: message.chars().take(MAX_MESSAGE_CHARS).collect(),
        }
    }

    /// Whether the scheduler rejects some nodes for being cordoned.
    #[must_use]
    pub fn is_about_cordon(&self) -> bool {
        self.message.contains("were unschedulable")
    }

    /// Whether the finding is about the container with this name.
    #[must_use]
    pub fn is_about_container(&self, name: &str) -> bool {
        let rest = self.message.strip_prefix(&container_subject(name));
        rest.is_some_and(|rest| rest.starts_with([' ', ':']))
    }

    /// Whether the pod is unschedulable because nodes cannot reach its volume, and no node was
    /// rejected for insufficient resources.
    #[must_use]
    pub fn is_about_volume_node(&self) -> bool {
        let says = |phrases: &[&str]| phrases.iter().any(|phrase| self.message.contains(phrase));
        says(&[
            "volume node affinity",
            "PersistentVolume's node affinity",
            "[VolumeBinding]",
            "nodeinfo not found",
        ]) && !says(&["Insufficient", "Too many pods"])
    }

    /// Whether the container last exited because a hook Job restarted it.
    #[must_use]
    pub fn is_ordered_restart(&self) -> bool {
        self.message.ends_with(ORDERED_RESTART)
    }

    /// The usual fix for the problem that this finding reports, as advice for the user.
    #[must_use]
    pub fn remedy(&self) -> &'static str {
        match self.reason.as_str() {
            _ if self.object.starts_with(PVC) || self.message.contains("unbound") => {
                "check that the StorageClass exists and can provision the volume"
            }
            "FailedCreate" if self.message.contains("quota") => {
                "raise the ResourceQuota, or request fewer resources"
            }
            "FailedCreate" if self.message.contains("looking up service account") => {
                "create the ServiceAccount, correct serviceAccount.name, or set serviceAccount.create to true"
            }
            "FailedCreate" => "change the values or the admission policy that rejects the pod",
            "Unschedulable" if self.message.contains("topology spread") => {
                "give a node with fewer copies room for it. If its volume is local, move it with `rebuild`, or set spreadOverNodes to false"
            }
            "Unschedulable" if self.is_about_volume_node() => {
                "its volume is on a node that it cannot use; restore that node, or run `doctor` if the node is gone"
            }
            "Unschedulable" => {
                "lower the resource requests, relax the node selector or affinity, or add nodes"
            }
            "OOMKilled" => "raise the container's memory limit",
            "FailedMount" | "FailedAttachVolume" | "CreateContainerConfigError" => {
                "check that the Secret, ConfigMap or volume exists and has the expected keys"
            }
            START_WAITS => "run `doctor`, which prints the command or the value that ends the wait",
            "NodeNotReady" => "restore the node, or remove it from the cluster",
            "CrashLoopBackOff" if self.is_ordered_restart() => {
                "wait: the kubelet delays each further restart, by up to five minutes"
            }
            "CrashLoopBackOff" if self.message.contains("exited with code 0") => {
                "after a role change, wait: the kubelet delays each further restart, by up to five minutes. Otherwise read the container's \
                 log with `kubectl logs --previous`"
            }
            reason if reason.contains("Image") => "check the image repository, tag and pull Secret",
            _ => {
                "read the container's log with `kubectl logs --previous`: correct a value that it rejects, or run `doctor` if its data is damaged"
            }
        }
    }
}

impl fmt::Display for PodStartProblem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "{}: {}: {}",
            self.object, self.reason, self.message
        )
    }
}

/// An object whose Events may explain a missing or unready pod.
#[derive(Debug)]
struct SuspectObject<'a> {
    kind: &'static str,
    metadata: &'a ObjectMeta,
    /// The Event reasons that can still apply in the object's present state.
    reasons: &'static [&'static str],
}

impl SuspectObject<'_> {
    /// Builds a finding from the newest relevant Event of this object.
    fn finding(&self, events: &[core::Event]) -> Option<PodStartProblem> {
        let relevant = events.iter().filter(|event| {
            event
                .reason
                .as_deref()
                .is_some_and(|reason| self.reasons.contains(&reason))
        });
        // Prefer a volume provisioner's error to the periodic Event that only says that the PVC is
        // waiting for the provisioner.
        let event = relevant.max_by_key(|event| {
            let time = event.last_timestamp.as_ref().map(|time| time.0);
            (event.type_.as_deref() == Some("Warning"), time)
        })?;
        Some(PodStartProblem::new(
            self.kind,
            self.metadata.name.as_deref()?,
            event.reason.as_deref()?,
            event.message.as_deref()?,
        ))
    }
}

/// The objects of a release that a diagnosis is based on.
#[derive(Debug, Default)]
struct ReleaseObjects {
    pods: Vec<core::Pod>,
    sets: Vec<apps::StatefulSet>,
    claims: Vec<core::PersistentVolumeClaim>,
}

impl ReleaseObjects {
    fn unready_pods(&self) -> impl Iterator<Item = &core::Pod> {
        self.pods.iter().filter(|pod| {
            let labels = pod.metadata.labels.as_ref();
            let component = labels.and_then(|labels| labels.get("midships/component"));
            component.is_none_or(|component| component != "hook") && !has_condition(pod, "Ready")
        })
    }

    fn suspects(&self) -> Vec<SuspectObject<'_>> {
        let mut suspects = Vec::new();
        let mut suspect = |kind, metadata, reasons| {
            suspects.push(SuspectObject {
                kind,
                metadata,
                reasons,
            });
        };
        for set in &self.sets {
            let wanted = set
                .spec
                .as_ref()
                .and_then(|spec| spec.replicas)
                .unwrap_or(1);
            if set.status.as_ref().map_or(0, |status| status.replicas) < wanted {
                suspect(STATEFUL_SET, &set.metadata, &["FailedCreate"][..]);
            }
        }
        for claim in &self.claims {
            let phase = claim
                .status
                .as_ref()
                .and_then(|status| status.phase.as_deref());
            if phase != Some("Bound") && self.unready_pods().any(|pod| mounts(pod, claim)) {
                suspect(
                    PVC,
                    &claim.metadata,
                    &[
                        "ProvisioningFailed",
                        "FailedBinding",
                        "ExternalProvisioning",
                        "ClaimLost",
                    ],
                );
            }
        }
        for pod in self.unready_pods() {
            if has_condition(pod, "ContainersReady") {
                suspect(POD, &pod.metadata, &["NodeNotReady"]);
            } else if has_condition(pod, "PodScheduled")
                && pod
                    .status
                    .as_ref()
                    .is_some_and(|status| status.pod_ip.is_none())
            {
                suspect(
                    POD,
                    &pod.metadata,
                    &[
                        "FailedMount",
                        "FailedAttachVolume",
                        "FailedCreatePodSandBox",
                    ],
                );
            }
        }
        suspects
    }
}

fn mounts(pod: &core::Pod, claim: &core::PersistentVolumeClaim) -> bool {
    let volumes = pod
        .spec
        .iter()
        .flat_map(|spec| spec.volumes.iter().flatten());
    volumes
        .filter_map(|volume| volume.persistent_volume_claim.as_ref())
        .any(|source| claim.metadata.name.as_ref() == Some(&source.claim_name))
}

/// The reason recorded in a pod's status, if any.
fn pod_finding(pod: &core::Pod) -> Option<PodStartProblem> {
    if pod.metadata.deletion_timestamp.is_some() {
        return None;
    }
    let name = pod.metadata.name.as_deref()?;
    if let Some(scheduling) = condition(pod, "PodScheduled").filter(|it| it.status == "False") {
        let message = scheduling.message.as_deref().unwrap_or_default();
        return Some(PodStartProblem::new(
            POD,
            name,
            scheduling.reason.as_deref()?,
            message,
        ));
    }
    let status = pod.status.as_ref()?;
    let containers = status
        .init_container_statuses
        .iter()
        .chain(&status.container_statuses);
    let (reason, message) = containers
        .flatten()
        .filter(|container| !container.ready)
        .find_map(container_error)?;
    Some(PodStartProblem::new(POD, name, reason, &message))
}

/// The finding in the last line of a container's log, if that says that the start waits for a person.
fn waiting_start(pod: &str, container: &str, log: &str) -> Option<PodStartProblem> {
    let line = log.lines().last()?;
    let code = line.strip_prefix('[')?.split([' ', ']']).next()?;
    let waits = [
        "default-changed",
        "data-damaged",
        "metadata-damaged",
        "aof-corrupt",
    ]
    .contains(&code);
    waits.then(|| {
        PodStartProblem::new(
            POD,
            pod,
            START_WAITS,
            &format!("{}: {line}", container_subject(container)),
        )
    })
}

/// The prefix of a message about a container.
fn container_subject(name: &str) -> String {
    format!("container {name}")
}

/// The reason and details of a container that cannot be created or keeps exiting.
fn container_error(container: &core::ContainerStatus) -> Option<(&str, String)> {
    let subject = container_subject(&container.name);
    let state = container.state.as_ref()?;
    if let Some(waiting) = &state.waiting
        && let Some(reason) = waiting.reason.as_deref()
        && !matches!(
            reason,
            "ContainerCreating" | "PodInitializing" | "CrashLoopBackOff"
        )
    {
        let message = waiting.message.as_deref().unwrap_or(&container.image);
        return Some((reason, format!("{subject}: {message}")));
    }
    // A crash loop alternates between running, terminated and waiting; report it in all three.
    let last_exit = container
        .last_state
        .as_ref()
        .and_then(|state| state.terminated.as_ref());
    let exit = state.terminated.as_ref().or(last_exit)?;
    let last_line = exit
        .message
        .as_deref()
        .and_then(|text| text.trim_end().lines().last());
    let reason = match exit.reason.as_deref() {
        Some("OOMKilled") => "OOMKilled",
        _ if last_line == Some(ORDERED_RESTART) && state.waiting.is_none() => return None,
        _ if state.waiting.is_some() || container.restart_count > 1 => "CrashLoopBackOff",
        _ if exit.exit_code == 0 => return None,
        reason => reason.unwrap_or("Error"),
    };
    let detail = last_line.map_or_else(String::new, |line| format!(": {line}"));
    Some((
        reason,
        format!("{subject} exited with code {}{detail}", exit.exit_code),
    ))
}

/// Adds a finding, unless the list already has one with the same Kubernetes reason, such as
/// `Unschedulable`.
fn add(findings: &mut Vec<PodStartProblem>, finding: Option<PodStartProblem>) {
    if let Some(finding) = finding
        && findings.len() < MAX_FINDINGS
        && findings.iter().all(|known| known.reason != finding.reason)
    {
        findings.push(finding);
    }
}

impl Client {
    /// Why pods of a cluster do not start, with one example for each reason.
    ///
    /// Best effort: returns what was found within [`TIMEOUT`], and skips objects that cannot be listed.
    pub async fn diagnose(&self, cluster: &str) -> Vec<PodStartProblem> {
        let mut findings = Vec::new();
        let _ = tokio::time::timeout(TIMEOUT, self.collect_findings(cluster, &mut findings)).await;
        findings
    }

    /// The first unready server of a cluster whose start waits for a person. Best effort, as [`Self::diagnose`].
    pub async fn find_waiting_start(&self, cluster: &str) -> Option<PodStartProblem> {
        let search = async {
            let pods = self
                .of_cluster::<core::Pod, _>("pods", cluster)
                .await
                .ok()?;
            let workloads = ReleaseObjects {
                pods,
                ..ReleaseObjects::default()
            };
            for pod in workloads.unready_pods() {
                if let (Some(name), Some((container, _))) = (&pod.metadata.name, data_mount(pod))
                    && let Some(found) =
                        waiting_start(name, container, &self.last_lines(name, container).await)
                {
                    return Some(found);
                }
            }
            None
        };
        tokio::time::timeout(TIMEOUT, search).await.ok()?
    }

    /// The last lines of a container's log, which are empty if it cannot be read.
    async fn last_lines(&self, pod: &str, container: &str) -> String {
        let parameters = LogParams {
            container: Some(container.to_owned()),
            tail_lines: Some(3),
            ..LogParams::default()
        };
        let log = self.resources::<core::Pod>().log(pod, &parameters).await;
        log.unwrap_or_default()
    }

    /// Whether the last lines of a container's log contain one of `phrases`. Returns `false` if the
    /// log cannot be read.
    pub async fn log_mentions(&self, pod: &str, container: &str, phrases: &[&str]) -> bool {
        let log = self.last_lines(pod, container).await;
        phrases.iter().any(|phrase| log.contains(phrase))
    }

    async fn collect_findings(&self, cluster: &str, findings: &mut Vec<PodStartProblem>) {
        let (pods, sets, claims) = tokio::join!(
            self.of_cluster::<core::Pod, _>("pods", cluster),
            self.of_cluster::<apps::StatefulSet, _>("StatefulSets", cluster),
            self.of_cluster::<core::PersistentVolumeClaim, _>("PVCs", cluster),
        );
        let workloads = ReleaseObjects {
            pods: pods.unwrap_or_default(),
            sets: sets.unwrap_or_default(),
            claims: claims.unwrap_or_default(),
        };
        for pod in workloads.unready_pods() {
            add(findings, pod_finding(pod));
        }
        for suspect in workloads.suspects() {
            // Select Events by UID, not by name. Events outlive an object, and its replacement has
            // the same name.
            let uid = suspect.metadata.uid.as_deref().unwrap_or_default();
            if let Ok(events) = self.events(uid).await {
                add(findings, suspect.finding(&events));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    fn pod(status: &Value) -> core::Pod {
        let volume = json!({"name": "data", "persistentVolumeClaim": {"claimName": "data-a-0"}});
        from_value(json!({"metadata": {"name": "a-0"}, "spec": {"containers": [], "volumes": [volume]}, "status": status})).unwrap()
    }

    fn event(kind: &str, reason: &str, message: &str, minute: u8) -> core::Event {
        let time = format!("2026-01-01T00:{minute:02}:00Z");
        from_value(json!({"metadata": {}, "involvedObject": {}, "type": kind, "reason": reason, "message": message, "lastTimestamp": time})).unwrap()
    }

    #[test]
    fn a_start_waits_for_a_person_only_while_its_fault_is_the_last_line() {
        let fault = "[volume-writable] fine\n[data-damaged salvage] a file is missing\n";
        let found = waiting_start("a-0", "server", fault).unwrap();
        assert_eq!(
            found.to_string(),
            "Pod a-0: StartWaits: container server: [data-damaged salvage] a file is missing"
        );
        for later in [
            "[files-valid] the data is valid now",
            "[peers-awaited a-1] they may return",
            "1:M Ready",
        ] {
            assert_eq!(
                waiting_start("a-0", "server", &format!("{fault}{later}\n")),
                None
            );
        }
    }

    #[test]
    fn container_errors_keep_the_kubernetes_reason() {
        let backoff = json!({"waiting": {"reason": "CrashLoopBackOff"}});
        let oom = json!({"terminated": {"reason": "OOMKilled", "exitCode": 137}});
        let error = json!({"terminated": {"reason": "Error", "exitCode": 1, "message": "starting\nbad setting\n"}});
        let pull = json!({"waiting": {"reason": "ImagePullBackOff", "message": "not found"}});
        let ordered =
            json!({"terminated": {"reason": "Error", "exitCode": 143, "message": ORDERED_RESTART}});
        let creating = json!({"waiting": {"reason": "ContainerCreating"}});
        let (running, none) = (json!({"running": {}}), json!({}));
        for (state, last, expected) in [
            (
                &backoff,
                &oom,
                Some("OOMKilled: container c exited with code 137"),
            ),
            (
                &running,
                &oom,
                Some("OOMKilled: container c exited with code 137"),
            ),
            (
                &backoff,
                &error,
                Some("CrashLoopBackOff: container c exited with code 1: bad setting"),
            ),
            (
                &pull,
                &none,
                Some("ImagePullBackOff: container c: not found"),
            ),
            (&running, &ordered, None),
            (&creating, &none, None),
            (&running, &none, None),
        ] {
            for list in ["containerStatuses", "initContainerStatuses"] {
                let pod = pod(&json!({list: [{"name": "c", "state": state, "lastState": last}]}));
                let found = pod_finding(&pod).map(|finding| finding.to_string());
                assert_eq!(found, expected.map(|text| format!("Pod a-0: {text}")));
            }
        }
    }

    #[test]
    fn an_unschedulable_pod_gets_the_remedy_for_its_cause() {
        for (message, remedy) in [
            ("3 Insufficient cpu", "resource requests"),
            (
                "pod has unbound immediate PersistentVolumeClaims",
                "StorageClass",
            ),
        ] {
            let condition = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
            let finding = pod_finding(&pod(&json!({"conditions": [condition]}))).unwrap();
            assert_eq!(
                finding.to_string(),
                format!("Pod a-0: Unschedulable: {message}")
            );
            assert!(finding.remedy().contains(remedy), "{finding}");
        }
    }

    #[test]
    fn events_explain_quota_pvc_and_secret_errors_only_while_they_last() {
        let events = [
            event("Warning", "FailedCreate", "exceeded quota", 2),
            event("Warning", "FailedCreate", "an older error", 1),
            event("Warning", "ProvisioningFailed", "no such class", 1),
            event("Normal", "ExternalProvisioning", "waiting", 2),
            event("Warning", "FailedMount", "secret not found", 1),
        ];
        let diagnose = |replicas: u8, phase: &str, condition: &str| -> Vec<String> {
            let set = json!({"metadata": {"name": "a"}, "status": {"replicas": replicas}});
            let claim = json!({"metadata": {"name": "data-a-0"}, "status": {"phase": phase}});
            let workloads = ReleaseObjects {
                pods: vec![pod(
                    &json!({"conditions": [{"type": condition, "status": "True"}]}),
                )],
                sets: vec![from_value(set).unwrap()],
                claims: vec![from_value(claim).unwrap()],
            };
            let suspects = workloads.suspects();
            suspects
                .iter()
                .filter_map(|suspect| Some(suspect.finding(&events)?.to_string()))
                .collect()
        };
        assert_eq!(
            diagnose(0, "Pending", "PodScheduled"),
            [
                "StatefulSet a: FailedCreate: exceeded quota",
                "PersistentVolumeClaim data-a-0: ProvisioningFailed: no such class",
                "Pod a-0: FailedMount: secret not found",
            ]
        );
        assert!(diagnose(1, "Bound", "Ready").is_empty());
    }
}
