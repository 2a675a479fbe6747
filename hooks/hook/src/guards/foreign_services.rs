//! Refuses an install whose pods would receive the traffic of another system's Service.

use midships_client_kubernetes::Client;
use midships_client_kubernetes::dynamic::{Kind, name_of};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::step::Problem;
use serde_json::Value;

use super::rollout::Rollout;
use crate::failure::Failure;
use crate::objects::{annotation, label, text};

/// Labels that do not tell one release from another.
const GENERIC: [&str; 2] = ["app.kubernetes.io/name", "app.kubernetes.io/managed-by"];

/// The selector of a Service that would select pods with one of these label sets, unless the user allows that.
fn matching<'a>(service: &'a Value, labels: &[Value]) -> Option<Vec<(&'a str, &'a str)>> {
    let selector = service["spec"]["selector"].as_object()?.iter();
    let selector: Vec<_> = selector
        .map(|(key, value)| (key.as_str(), text(value)))
        .collect();
    let matches = labels
        .iter()
        .any(|own| selector.iter().all(|(key, value)| own[key] == *value));
    (matches && !selector.is_empty() && annotation(service, "midships/shared") != "true")
        .then_some(selector)
}

/// Whether a Service with this selector and these pods is another system's. Users also create Services for a release in advance.
fn is_foreign(selector: &[(&str, &str)], pods: &[Value]) -> bool {
    let mut servers = pods
        .iter()
        .filter(|pod| label(pod, "midships/component") != "hook")
        .peekable();
    if servers.peek().is_none() {
        return selector.iter().all(|(key, _)| GENERIC.contains(key));
    }
    servers.any(|pod| label(pod, CLUSTER_LABEL).is_empty())
}

/// Checks the Services of the namespace before the first pod exists.
pub async fn check(client: &Client, rollout: &Rollout) -> Result<(), Failure> {
    let labels = &rollout.rendering.pod_labels;
    if labels.is_empty() {
        return Ok(());
    }
    for service in client.objects(Kind::SERVICE).list("").await? {
        let Some(selector) = matching(&service, labels) else {
            continue;
        };
        let query: Vec<_> = selector
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        let (name, query) = (name_of(&service), query.join(","));
        if is_foreign(&selector, &client.objects(Kind::POD).list(&query).await?) {
            return Err(Failure::Refused(Problem::new(
                "nameLabel",
                format!(
                    "Service {name} belongs to another system, but its selector {query} matches this release's pods, so its clients \
                     would be split between both"
                ),
                format!(
                    "set nameLabel to midships-{}, remove any matching pod.labels, or use another namespace. If this is intended, \
                     annotate the Service with midships/shared=true",
                    rollout.desired.chart
                ),
            )));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_another_systems_service_is_refused() {
        let own = [json!({GENERIC[0]: "rabbitmq", "app.kubernetes.io/instance": "shop"})];
        let refuses = |service: &Value, labels: &[Value]| {
            let pods: Vec<_> = labels
                .iter()
                .map(|it| json!({"metadata": {"labels": it}}))
                .collect();
            matching(service, &own).is_some_and(|selector| is_foreign(&selector, &pods))
        };
        let mut operator = json!({"spec": {"selector": {GENERIC[0]: "rabbitmq"}}});
        let umbrella = json!({"spec": {"selector": own[0]}});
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
