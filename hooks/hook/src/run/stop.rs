//! The checks and the wait around `stopped`. The templates render zero replicas; the values keep the release's size.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::Client;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::remedy::Remedy::{Reapply, Upgrade};
use midships_engine::step::Problem;
use midships_model::change::{Change, Effect};
use midships_model::fields::quantity::thousandths;
use tokio::time::Instant;

use crate::output::failure::Failure;
use crate::output::log;

/// How long the number of pods may stay the same. A large server takes minutes to save its data.
const LIMIT: Duration = Duration::from_mins(30);
/// The sections whose changes no server needs to be asked about.
const UNCHECKED: [&str; 12] = [
    "alerts",
    "backup",
    "commonAnnotations",
    "commonLabels",
    "grafanaDashboard",
    "hook",
    "imagePullSecrets",
    "imageRegistry",
    "metrics",
    "networkPolicy",
    "selfHealing",
    "serviceMesh",
];

/// Whether a change is safe without running servers. Pod settings and resources are, as they may be what prevents a start.
fn is_safe(change: &Change) -> bool {
    let amount = |value: &serde_json::Value| thousandths(value.as_str()?);
    let lowers_memory =
        change.path.ends_with("limits.memory") && amount(&change.new) < amount(&change.old);
    let mut names = change.path.split('.');
    change.effect == Effect::Nothing
        || names
            .next()
            .is_some_and(|section| UNCHECKED.contains(&section))
        || (names.any(|name| name == "pod" || name == "resources") && !lowers_memory)
}

/// Refuses the changes that need running servers, such as those of size, version and password.
pub fn check_changes(changes: &[Change], is_stopped_now: bool) -> Result<(), Problem> {
    let paths: Vec<_> = changes
        .iter()
        .filter(|change| !is_safe(change))
        .map(|change| change.path.as_str())
        .collect();
    if paths.is_empty() {
        return Ok(());
    }
    let remedy = if is_stopped_now {
        format!("keep the applied value, set stopped to false and {Upgrade}; then make this change")
    } else {
        format!("make this change first and {Upgrade}; then set stopped to true")
    };
    Err(Problem::new(
        paths.join(", "),
        "this change needs running servers",
        remedy,
    ))
}

/// Returns when the release has no pods besides those of Jobs.
pub async fn wait(client: &Client, cluster: &str) -> Result<(), Failure> {
    let selector = format!("{CLUSTER_LABEL}={cluster},midships/component!=hook");
    let (mut count, mut changed) = (0, Instant::now());
    loop {
        let is_alive = |pod: &Pod| {
            !matches!(
                pod.status
                    .as_ref()
                    .and_then(|status| status.phase.as_deref()),
                Some("Failed" | "Succeeded")
            )
        };
        let pods = client
            .list_with(&selector, |pod: Pod| {
                is_alive(&pod).then_some(pod.metadata.name?)
            })
            .await?;
        let Some(first) = pods.first() else {
            return Ok(());
        };
        if pods.len() != count {
            log::note(&format!(
                "waiting for {} pods to stop, such as {first}",
                pods.len()
            ));
            (count, changed) = (pods.len(), Instant::now());
        } else if changed.elapsed() >= LIMIT {
            return Err(Problem::new(
                format!("pod {first}"),
                "it has not stopped",
                format!("check its node, and {Reapply}"),
            )
            .into());
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn only_changes_that_need_no_server_may_accompany_a_stop() {
        let chart = crate::families::chart("redis-cluster").unwrap();
        let model = midships_model::charts::model(chart.name).unwrap();
        let check = |pointer: &str, value: Value| {
            let (old, mut new) = ((chart.defaults)(), (chart.defaults)());
            *new.pointer_mut(pointer).unwrap() = value;
            check_changes(
                &model
                    .assess(&old, &new, &model.description().unwrap())
                    .changes,
                true,
            )
            .is_ok()
        };
        assert!(check("/server/resources/limits/memory", json!("64Gi")));
        assert!(check("/server/pod/nodeSelector", json!({"pool": "b"})));
        assert!(check("/hook/image/tag", json!("0.9.0")));
        assert!(!check("/server/resources/limits/memory", json!("64Mi")));
        assert!(!check("/shards/count", json!(4)));
        assert!(!check("/version", json!("redis-6.2")));
        assert!(!check("/persistence/mode", json!("None")));
    }
}
