//! Maps pod and container settings. The `group` argument of the mappings names a component in the
//! chart's values, such as `server` or `brokers`.

use super::{image, scheduling};
use crate::prelude::*;

pub(crate) const OWN_START: &str = "the chart starts and stops the server itself";
pub(crate) const OWN_ORDER: &str = "the chart orders starts and restarts itself";
pub(crate) const RESTRICTED: &str = "the chart sets this for the Restricted Pod Security Standard";
pub(crate) const OWN_SCRAPING: &str = "the chart configures scraping when metrics.enabled is true";

/// The mapping table for pod and container settings. It covers the different names that Kubernetes,
/// Bitnami and the operators use for the same setting.
pub(crate) const POD: Table = &[
    ("resources", With(resources, ".resources")),
    ("imagePullPolicy", To(".image.pullPolicy")),
    ("imagePullSecrets", With(image::pull_secrets, "")),
    ("podLabels", To(".pod.labels")),
    ("podAnnotations", With(annotations, ".pod.annotations")),
    ("nodeSelector", To(".pod.nodeSelector")),
    ("tolerations", To(".pod.tolerations")),
    ("priorityClassName", To(".pod.priorityClassName")),
    ("affinity", With(scheduling::affinity, ".")),
    (
        "topologySpreadConstraints spreadConstraints",
        With(scheduling::spread, "."),
    ),
    (
        "terminationGracePeriod*",
        With(grace_period, ".pod.terminationGracePeriodSeconds"),
    ),
    ("hostNetwork", With(host_network, ".pod.hostNetwork")),
    ("env extraEnvVars", With(environment, ".pod.env")),
    ("envFrom", To(".pod.envFrom")),
    ("volumes extraVolumes", To(".pod.volumes")),
    (
        "volumeMounts extraVolumeMounts",
        With(mounts, ".pod.volumeMounts"),
    ),
    ("initContainers", With(containers, ".pod.initContainers")),
    (
        "sidecars extraContainers",
        With(containers, ".pod.sidecars"),
    ),
    ("securityContext *SecurityContext", With(security, ".pod")),
    ("serviceAccountName", To("serviceAccount.name")),
    (
        "livenessProbe customLivenessProbe",
        With(probe, ".pod.livenessProbe"),
    ),
    (
        "readinessProbe customReadinessProbe",
        With(probe, ".pod.readinessProbe"),
    ),
    (
        "startupProbe customStartupProbe",
        With(startup_probe, ".pod.startupSeconds"),
    ),
    (
        "updateStrategy* podManagementPolicy minReadySeconds revisionHistoryLimit",
        NotNeeded(OWN_ORDER),
    ),
    (
        "automountServiceAccountToken enableServiceLinks",
        NotNeeded("the chart sets this as its pods require"),
    ),
    (
        "command args preExecCmds lifecycle*",
        Only("/run.sh", OWN_START),
    ),
    (
        "dnsPolicy schedulerName shareProcessNamespace",
        Only("ClusterFirst* default-scheduler false", NO_EQUIVALENT),
    ),
    (
        "dnsConfig hostAliases hostPort* runtimeClassName extraPodSpec extraContainerPorts",
        Unsupported(NO_EQUIVALENT),
    ),
];

/// The mapping table for the `redis_exporter` sidecar in an operator's resource.
pub(crate) const EXPORTER: Table = &[
    ("image tag pullPolicy", Changed(image::OWN_EXPORTER)),
    ("imagePullPolicy", To("metrics.image.pullPolicy")),
    ("resources", With(resources, "metrics.resources")),
    (
        "port portName scrapePath address *Probe",
        Changed(OWN_SCRAPING),
    ),
    (
        "securityContext containerSecurityContext",
        NotNeeded(RESTRICTED),
    ),
    (
        "args env command extra* script",
        Unsupported("the exporter cannot be customized"),
    ),
];

pub(crate) const BUDGET: Table = &[
    ("create enabled", To("podDisruptionBudget.enabled")),
    (
        "maxUnavailable",
        With(max_unavailable, "podDisruptionBudget.maxUnavailable"),
    ),
    (
        "minAvailable maxUnavailable",
        Changed(
            "the chart's budget allows podDisruptionBudget.maxUnavailable evictions, by default 1",
        ),
    ),
];

fn max_unavailable(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if !key.text().ends_with('%') {
        draft.copy(field, key);
    }
}

pub(crate) fn resources(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    for side in ["requests", "limits"] {
        for (name, amount) in key
            .child(side)
            .fields()
            .iter()
            .filter(|field| !field.1.is_empty())
        {
            let other = if is_one_of(name, "cpu memory") {
                ""
            } else {
                "other/"
            };
            draft.set(
                &format!("{group}.{side}.{other}{name}"),
                amount.text(),
                amount,
            );
        }
    }
    for name in ["cpu", "memory"] {
        let limit = key.child("limits").child(name);
        if !limit.is_empty() && key.child("requests").child(name).is_empty() {
            draft.assume(
                &format!("{group}.requests.{name}"),
                limit.text(),
                "Kubernetes uses the limit as the request",
            );
        }
    }
}

pub(crate) fn annotations(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for (name, value) in key.fields() {
        if name.starts_with("prometheus.io/") {
            value.changed(OWN_SCRAPING);
        } else if name.starts_with("checksum/") {
            value.not_needed(OWN_ORDER);
        } else {
            draft.copy(field, &value.nested(&name));
        }
    }
}

fn grace_period(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if draft.default_of(field).is_null()
        || key.value().as_u64().is_some_and(|seconds| seconds > 86400)
    {
        key.changed("the chart derives the time that a clean stop needs");
    } else {
        draft.copy(field, key);
    }
}

fn host_network(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.copy(field, key);
    if key.boolean() == Some(true) {
        draft.step("With hostNetwork, the new pods need other nodes than the source's, and usually networkPolicy.enabled: false.");
    }
}

fn environment(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for variable in key.items().iter().filter(|variable| variable.is_open()) {
        let name = variable.child("name").text();
        if is_one_of(&name, "BITNAMI_* ALLOW_EMPTY_PASSWORD") {
            variable.not_needed("only Bitnami's start scripts read it");
        } else if is_one_of(&name, "REDIS_* VALKEY_* RABBITMQ_*")
            && !is_one_of(
                &name,
                "*_ERL_ARGS *_BUFFER_SIZE RABBITMQ_MAX_* *_THREAD_POOL_SIZE",
            )
        {
            variable.unsupported(
                "configures the source's image; use a field of the chart or tuning.configuration",
            );
        } else if variable.child("value").is_given() {
            draft.set(
                &format!("{field}[]"),
                json!({"name": name, "value": variable.child("value").text()}),
                variable,
            );
        } else {
            draft.set(&format!("{field}[]"), variable.value().clone(), variable);
        }
    }
}

fn mounts(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for mount in key.items() {
        if mount.child("mountPath").text().contains("/bitnami") {
            mount.unsupported("the official image does not read this path");
        } else {
            draft.set(&format!("{field}[]"), mount.value().clone(), &mount);
        }
    }
}

fn containers(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for item in key.items().iter().filter(|item| item.is_open()) {
        container(draft, item, field);
    }
}

/// Copies a sidecar or init container to the generated values, unless it mounts a volume that only
/// the imported deployment's pods have.
pub(crate) fn container(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    let is_copied = |mount: &InputKey| {
        draft.assignments.iter().any(|one| {
            one.field.ends_with(".volumes[]") && one.value["name"] == mount.value()["name"]
        })
    };
    if key.child("volumeMounts").items().iter().all(is_copied) && !key.child("mountPath").is_given()
    {
        draft.set(&format!("{field}[]"), key.value().clone(), key);
        draft.step(format!(
            "Check {field} for credentials, and for the source's paths, Secrets and Service names."
        ));
    } else {
        key.unsupported(&format!(
            "mounts a volume of the source's pods; adapt it for {field}"
        ));
    }
}

fn security(draft: &mut ValuesDraft, key: &InputKey, pod: &str) {
    if key.child("enabled").boolean() == Some(false) {
        key.changed(
            "the chart always sets a security context; platform.openShift omits the user IDs",
        );
    }
    for (name, setting) in key.fields().iter().filter(|field| field.1.is_open()) {
        let text = setting.text();
        match (name.as_str(), text.as_str()) {
            ("runAsUser" | "runAsGroup" | "fsGroup", "0" | "999" | "1000" | "1001" | "3000") => {
                setting.changed("the pods run as the non-root user of the official image");
            }
            ("runAsNonRoot" | "readOnlyRootFilesystem", "false")
            | ("privileged" | "allowPrivilegeEscalation", "true") => setting.changed(RESTRICTED),
            (
                "enabled"
                | "runAsNonRoot"
                | "readOnlyRootFilesystem"
                | "privileged"
                | "allowPrivilegeEscalation"
                | "fsGroupChangePolicy",
                _,
            ) => setting.not_needed(RESTRICTED),
            ("seccompProfile", _) if setting.child("type").is("RuntimeDefault") => {
                setting.not_needed(RESTRICTED);
            }
            ("capabilities", _) if setting.child("add").is_empty() => {
                setting.not_needed(RESTRICTED);
            }
            ("capabilities" | "procMount", _) => draft.set(
                &format!("{pod}.containerSecurityContext/{name}"),
                setting.value().clone(),
                setting,
            ),
            _ => draft.set(
                &format!("{pod}.securityContext/{name}"),
                setting.value().clone(),
                setting,
            ),
        }
    }
}

fn probe(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if draft.default_of(field).is_null() {
        key.changed(
            "the chart has no such probe, which would kill a node that waits for its peers",
        );
    } else if key.child("enabled").boolean() == Some(false) {
        key.changed("the chart's probes cannot be disabled");
    }
    for (name, setting) in key.fields().iter().filter(|field| field.1.is_open()) {
        if is_one_of(name, "*Seconds *Threshold") {
            draft.set(&format!("{field}/{name}"), setting.count(1), setting);
        } else if name == "enabled" {
            setting.mapped(field);
        } else if is_one_of(name, "exec httpGet tcpSocket grpc") {
            setting.changed("the chart uses its own check, on which rolling restarts rely");
        }
    }
}

fn startup_probe(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    let number = |name, default| u64::from(key.child(name).count(default));
    let seconds = number("initialDelaySeconds", 0)
        + number("periodSeconds", 10) * number("failureThreshold", 3);
    if key.child("enabled").boolean() != Some(false)
        && draft.get(field).as_u64().is_some_and(|own| seconds > own)
    {
        draft.set(field, seconds, key);
    }
    key.changed("the chart uses its own startup allowance");
}
