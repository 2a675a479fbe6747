//! Findings about what an admission webhook has changed in the release's pods.

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::fields::main_container;
use midships_model::fields::quantity::thousandths;

use super::catalog::Kind;
use super::finding::{Diagnosis, Remedy};
use super::observation::Observation;
use crate::details::component_of;

/// How long the other containers of a Job's pod may need to end after the hook.
const GRACE_SECONDS: i64 = 15;

/// The containers that still run long after a pod's hook has ended. Native sidecars are init containers, which Kubernetes stops.
fn lingering<'a>(seen: &Observation, pod: &'a Pod) -> Option<Vec<&'a str>> {
    let statuses = pod.status.as_ref()?.container_statuses.as_ref()?;
    let hook = statuses.iter().find(|it| it.name == "hook")?;
    let ended = hook
        .state
        .as_ref()?
        .terminated
        .as_ref()?
        .finished_at
        .as_ref()?;
    let running = statuses
        .iter()
        .filter(|it| it.state.as_ref().is_some_and(|it| it.running.is_some()));
    let names: Vec<_> = running.map(|it| it.name.as_str()).collect();
    (!names.is_empty() && seen.now.duration_since(ended.0).as_secs() >= GRACE_SECONDS)
        .then_some(names)
}

/// Names the injected containers that keep a Job from ending, and so block Helm.
pub(super) fn examine_jobs(seen: &Observation, found: &mut Diagnosis) {
    for pod in &seen.hook_pods {
        if let Some((job, names)) = pod.labels().get("job-name").zip(lingering(seen, pod)) {
            let advice = "Exclude the hook Jobs from the injection with hook.labels or hook.annotations, or inject a native sidecar. Then delete the Job, and retry.";
            found.add(
                Kind::JobNotEnding,
                format!(
                    "the hook of Job {job} has ended, but container {} keeps running",
                    names.join(", ")
                ),
                Remedy::inspect(
                    advice,
                    seen.kubectl(&format!("describe pod {}", pod.name_any())),
                ),
            );
        }
    }
}

/// The field with a pod's memory limit, its value, and the lower limit that the pod has.
fn lowered<'a>(seen: &'a Observation, pod: &'a Pod) -> Option<(String, &'a str, &'a str)> {
    let section = match component_of(&pod.metadata)?.as_str() {
        "server" => "server",
        "sentinel" | "broker" | "name-server" | "controller" => seen.section(&pod.name_any()),
        _ => return None,
    };
    let wanted = seen.text(&format!("/{section}/resources/limits/memory"));
    let resources = main_container(pod.spec.as_ref()?)?.resources.as_ref()?;
    let real = resources.limits.as_ref()?.get("memory")?.0.as_str();
    (thousandths(real)? < thousandths(wanted)?)
        .then(|| (format!("{section}.resources.limits.memory"), wanted, real))
}

/// A server's `maxmemory`, heap or watermark is chosen for the limit in the values, so a lower one gets it killed.
pub(super) fn examine_limits(seen: &Observation, found: &mut Diagnosis) {
    for pod in &seen.pods {
        let name = pod.name_any();
        if let Some((field, wanted, real)) = lowered(seen, pod).filter(|_| seen.is_current(&name)) {
            let advice = "An admission webhook has probably lowered it. Set the real limit, or raise the request if the webhook copies that.";
            found.add(
                Kind::MemoryLimitLowered,
                format!("pod {name} has a memory limit of {real}, but its memory settings are for {wanted}"),
                seen.set_value(advice, &field, real),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::doctor::fixtures::{healthy, typed};

    #[test]
    fn a_limit_below_the_values_is_found_behind_an_injected_container() {
        for (limit, expected) in [("128Mi", true), ("256Mi", false), ("1Gi", false)] {
            let values = json!({"server": {"resources": {"limits": {"memory": "256Mi"}}}});
            let mut seen = healthy("redis", values, &[("server", "server", 1)]);
            let container =
                |name, memory| json!({"name": name, "resources": {"limits": {"memory": memory}}});
            seen.pods[0].spec = typed(
                json!({"containers": [container("mesh", "32Mi"), container("server", limit)]}),
            );
            let mut found = Diagnosis::default();
            examine_limits(&seen, &mut found);
            assert_eq!(found.has(Kind::MemoryLimitLowered), expected, "{limit}");
        }
    }

    #[test]
    fn a_container_that_outlives_the_hook_is_found() {
        for (ended, expected) in [
            ("2030-01-09T23:59:00Z", true),
            ("2030-01-09T23:59:59Z", false),
        ] {
            let mut seen = healthy("redis", json!({}), &[]);
            let statuses = json!([{"name": "mesh", "state": {"running": {}}}, {"name": "hook", "state": {"terminated": {"finishedAt": ended}}}]);
            seen.hook_pods = vec![typed(
                json!({"metadata": {"labels": {"job-name": "r-before"}}, "status": {"containerStatuses": statuses}}),
            )];
            let mut found = Diagnosis::default();
            examine_jobs(&seen, &mut found);
            assert_eq!(found.has(Kind::JobNotEnding), expected, "{ended}");
        }
    }
}
