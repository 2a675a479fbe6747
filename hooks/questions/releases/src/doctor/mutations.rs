//! Findings about changes that an admission webhook made to the release's pods.

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use crate::memory_limits::LoweredLimit;

/// How long the other containers of a Job's pod may keep running after the hook container exits,
/// before they are reported.
const GRACE_SECONDS: i64 = 15;

/// Returns the sidecars that still run long after the hook container of their pod has exited.
/// Native sidecars are ignored, because Kubernetes stops them itself.
fn lingering<'a>(seen: &ReleaseSnapshot, pod: &'a Pod) -> Option<Vec<&'a str>> {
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
pub(super) fn examine_jobs(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    for pod in &seen.hook_pods {
        if let Some((job, names)) = pod.labels().get("job-name").zip(lingering(seen, pod)) {
            let advice = "Exclude the hook Jobs from the injection with hook.labels or hook.annotations, or inject a native sidecar. Then delete the Job, and retry.";
            found.add(
                FindingKind::JobNotEnding,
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

/// Reports pods whose memory limit is below the values. Such a server has less room for data, and
/// is killed if it started before its memory settings were reduced.
pub(super) fn examine_limits(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    for pod in seen.current_pods() {
        if let Some(limit) = LoweredLimit::of(&seen.desired.values, pod) {
            let (name, real) = (pod.name_any(), format!("{}Mi", limit.real));
            let advice = "An admission webhook has probably lowered it, so a server reduces its memory settings when it starts. \
                Set the real limit, or raise the request if the webhook copies that.";
            let field = format!("{}.resources.limits.memory", limit.section);
            found.add(
                FindingKind::MemoryLimitLowered,
                format!(
                    "pod {name} has a memory limit of {real} instead of {}Mi",
                    limit.declared
                ),
                seen.set_value(advice, &field, &real),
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
            assert_eq!(
                found.has(FindingKind::MemoryLimitLowered),
                expected,
                "{limit}"
            );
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
            assert_eq!(found.has(FindingKind::JobNotEnding), expected, "{ended}");
        }
    }
}
