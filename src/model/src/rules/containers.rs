//! Sidecars and init containers need unique names. Otherwise Kubernetes may reject the pod only after the old one has been deleted.

use serde_json::Value;

use super::Finding;
use crate::condition::at;
use crate::description::ChartDescription;

/// The rule ID that findings report for a duplicate container name.
pub const RULE: &str = "container-names-are-distinct";
/// The description of the allowed container names, for error messages.
pub const ALLOWED: &str = "each name once, and none that the chart's own containers use";
/// The fix that findings suggest for a duplicate container name.
pub const HINT: &str = "rename the container";

/// Each `pod` group, with the names of the containers that a chart can put in such a pod.
#[must_use]
pub fn reserved_names(description: &ChartDescription) -> Vec<(&str, Vec<&str>)> {
    let fields = description.fields().into_iter();
    let pods = fields.filter_map(|field| field.path.strip_suffix(".sidecars"));
    pods.map(|pod| {
        let mut names = match pod.trim_end_matches(".pod") {
            "server" if description.schema_at("agent").is_some() => vec!["rabbitmq", "agent"],
            "server" => vec!["server", "metrics"],
            "brokers" => vec!["broker", "address"],
            "sentinels" => vec!["sentinel", "metrics"],
            "nameServers" => vec!["name-server"],
            section => vec![section.trim_end_matches('s')],
        };
        names.extend(["owner", "program"]);
        (pod, names)
    })
    .collect()
}

pub(crate) fn check(values: &Value, description: &ChartDescription) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (pod, mut taken) in reserved_names(description) {
        let Some(group) = at(values, pod).filter(|_| description.condition(pod).holds(values))
        else {
            continue;
        };
        for list in ["initContainers", "sidecars"] {
            for (index, container) in group[list].as_array().into_iter().flatten().enumerate() {
                let name = container["name"].as_str().unwrap_or_default();
                if taken.contains(&name) {
                    findings.push(Finding {
                        path: format!("{pod}.{list}[{index}].name"),
                        rule: RULE.to_owned(),
                        found: name.to_owned(),
                        allowed: ALLOWED.to_owned(),
                        hint: HINT.to_owned(),
                        ..Finding::default()
                    });
                }
                taken.push(name);
            }
        }
    }
    findings
}
