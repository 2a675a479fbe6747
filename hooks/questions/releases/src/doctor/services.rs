//! Findings about client connectivity: Services, their endpoints, and network policies.

use k8s_openapi::api::discovery::v1::EndpointSlice;
use serde_json::{Value, json};

use super::catalog::FindingKind;
use super::difference::FieldDifference;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;
use super::rendered::RenderedObject;
use crate::access::items;
use crate::api::labelled;

/// Whether an object is a Service that clients or servers connect to.
pub(super) fn is_for_clients(object: &RenderedObject) -> bool {
    object.kind == "Service"
        && ![
            "-metrics",
            "-expiry",
            "-recorder",
            "-standby",
            "-feeder",
            "-console",
        ]
        .iter()
        .any(|end| object.name.ends_with(end))
}

/// Finds the Services without a ready endpoint. The check is skipped while pods are missing,
/// because other findings then report the cause.
pub(super) fn examine(seen: &ReleaseSnapshot, undo: Option<&Remedy>, found: &mut Diagnosis) {
    let Some(slices) = seen.endpoints.as_ref().filter(|_| seen.is_complete()) else {
        return;
    };
    if [
        FindingKind::WorkloadMissing,
        FindingKind::WorkloadScaled,
        FindingKind::ComponentDown,
    ]
    .into_iter()
    .any(|kind| found.has(kind))
    {
        return;
    }
    let services = seen
        .objects
        .iter()
        .filter(|it| is_for_clients(it) && !it.live.is_null());
    for RenderedObject { name, live, .. } in services {
        let mut own = slices
            .iter()
            .filter(|slice| labelled(&slice.metadata, "kubernetes.io/service-name") == Some(name));
        // Endpoint slices inherit their Service's labels and are listed by label, so those of a
        // Service that lost the release label were not read.
        if own.any(has_ready_endpoint)
            || live["metadata"]["labels"]["midships/cluster"] != seen.desired.full_name
        {
            continue;
        }
        let remedy = undo.cloned().unwrap_or_else(|| {
            Remedy::inspect(
                "Compare its selector and its ports with those of the pods.",
                seen.kubectl(&format!("describe service {name}")),
            )
        });
        found.add(
            FindingKind::ServiceUnreachable,
            format!("Service {name} has no ready endpoint"),
            remedy,
        );
    }
}

fn has_ready_endpoint(slice: &EndpointSlice) -> bool {
    let endpoints = json!(slice.endpoints);
    items(&endpoints).any(|endpoint| endpoint["conditions"]["ready"] != false)
}

/// Describes how the changes to a Service or NetworkPolicy block clients, if they do.
pub(super) fn obstacle(object: &RenderedObject, changes: &[FieldDifference]) -> Option<String> {
    let name = &object.name;
    if object.kind == "NetworkPolicy" {
        let port = closed_port(&object.wanted["spec"], &object.live["spec"])?;
        return Some(format!(
            "NetworkPolicy {name} no longer admits some peers to port {port}"
        ));
    }
    let moves_port = |change: &FieldDifference| {
        change.pointer.starts_with("/spec/ports")
            && !change.is_addition()
            && ["/ports", "/-", "/port", "/targetPort", "/protocol"]
                .iter()
                .any(|end| change.pointer.ends_with(end))
    };
    (is_for_clients(object) && changes.iter().any(moves_port))
        .then(|| format!("a port of Service {name} no longer leads to the servers"))
}

/// Finds a port that the rendered NetworkPolicy opens to some peer, but the live NetworkPolicy does
/// not.
fn closed_port<'a>(wanted: &'a Value, live: &Value) -> Option<&'a Value> {
    let anyone = json!({"namespaceSelector": {}});
    let admits = |peer: &Value, port: &Value| {
        items(&live["ingress"]).any(|rule| {
            (rule["from"].is_null()
                || items(&rule["from"]).any(|own| own == peer || *own == anyone))
                && (rule["ports"].is_null()
                    || items(&rule["ports"]).any(|own| own["port"] == *port))
        })
    };
    items(&wanted["ingress"]).find_map(|rule| {
        let mut ports = items(&rule["ports"]).map(|port| &port["port"]);
        ports.find(|port| match rule["from"].as_array() {
            Some(peers) => !peers.iter().all(|peer| admits(peer, port)),
            None => !admits(&anyone, port),
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_policy_closes_a_port_only_if_it_admits_less() {
        let shop = json!({"podSelector": {"matchLabels": {"app": "shop"}}});
        let wanted = json!({"ingress": [{"from": [shop], "ports": [{"port": 6379}]}]});
        for (ingress, is_closed) in [
            (
                json!([{"from": [shop], "ports": [{"port": 6379, "protocol": "TCP"}]}, {"ports": [{"port": 1}]}]),
                false,
            ),
            (json!([{"from": [{"namespaceSelector": {}}]}]), false),
            (json!([{"from": [shop], "ports": [{"port": 6380}]}]), true),
            (
                json!([{"from": [{"podSelector": {"matchLabels": {"app": "other"}}}]}]),
                true,
            ),
            (json!(null), true),
        ] {
            assert_eq!(
                closed_port(&wanted, &json!({"ingress": ingress})).is_some(),
                is_closed,
                "{ingress}"
            );
        }
    }
}
