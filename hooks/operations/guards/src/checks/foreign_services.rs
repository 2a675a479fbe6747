//! Refuses an install whose pods would receive the traffic of another system's Service.

use k8s_openapi::api::core::v1::{Pod, Service};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;

use crate::objects::ObjectMetadataAccess;
use crate::rollout::HelmRollout;

/// Labels that do not distinguish one release from another.
const GENERIC: [&str; 2] = ["app.kubernetes.io/name", "app.kubernetes.io/managed-by"];

/// Returns the Service's selector if it would select the release's pods, unless the Service is
/// annotated with `midships/shared=true`.
#[must_use]
pub fn matching(rollout: &HelmRollout, service: &Service) -> Option<String> {
    let selector = service
        .spec
        .as_ref()?
        .selector
        .as_ref()
        .filter(|selector| !selector.is_empty())?;
    let matches = rollout.rendering.pod_labels.iter().any(|own| {
        selector
            .iter()
            .all(|(key, value)| own.get(key) == Some(value))
    });
    let terms: Vec<_> = selector
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    (matches && service.annotation("midships/shared") != "true").then(|| terms.join(","))
}

/// Checks a [`matching`] Service against the pods that it currently selects. A match alone is no
/// error, because users also create Services for a release in advance.
///
/// # Errors
/// When the Service belongs to another system.
pub fn check(
    rollout: &HelmRollout,
    service: &Service,
    selector: &str,
    pods: &[Pod],
) -> Result<(), Problem> {
    let mut servers = pods
        .iter()
        .filter(|pod| pod.label("midships/component") != "hook")
        .peekable();
    let is_generic = selector.split(',').all(|term| {
        term.split_once('=')
            .is_some_and(|(key, _)| GENERIC.contains(&key))
    });
    if !((is_generic && servers.peek().is_none())
        || servers.any(|pod| pod.label(CLUSTER_LABEL).is_empty()))
    {
        return Ok(());
    }
    Err(Problem::new(
        "nameLabel",
        format!(
            "Service {} belongs to another system, but its selector {selector} matches this release's pods, so its clients would be \
             split between both",
            service.name()
        ),
        format!(
            "set nameLabel to midships-{}, remove any matching pod.labels, or use another namespace. If this is intended, annotate the \
             Service with midships/shared=true",
            rollout.desired.chart
        ),
    ))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::objects::parse;

    #[test]
    fn only_another_systems_service_is_refused() {
        let own = json!({GENERIC[0]: "rabbitmq", "app.kubernetes.io/instance": "shop"});
        let mut rollout = crate::rollout::tests::example(1, &Value::Null);
        rollout.rendering.pod_labels = vec![parse(own.clone())];
        let refuses = |service: &Value, labels: &[Value]| {
            let pods: Vec<_> = labels
                .iter()
                .map(|it| parse(json!({"metadata": {"labels": it}})))
                .collect();
            let service = parse(service.clone());
            matching(&rollout, &service)
                .is_some_and(|selector| check(&rollout, &service, &selector, &pods).is_err())
        };
        let mut operator = json!({"spec": {"selector": {GENERIC[0]: "rabbitmq"}}});
        let umbrella = json!({"spec": {"selector": own}});
        assert!(refuses(&operator, &[json!({})]));
        assert!(refuses(
            &operator,
            &[json!({CLUSTER_LABEL: "r", "midships/component": "hook"})]
        ));
        assert!(refuses(&umbrella, &[json!({})]));
        assert!(!refuses(&umbrella, &[]));
        assert!(!refuses(&operator, &[json!({CLUSTER_LABEL: "other"})]));
        for selector in [json!({}), json!({GENERIC[0]: "redis"}), Value::Null] {
            assert!(!refuses(
                &json!({"spec": {"selector": selector}}),
                &[json!({})]
            ));
        }
        operator["metadata"] = json!({"annotations": {"midships/shared": "true"}});
        assert!(!refuses(&operator, &[json!({})]));
    }
}
