//! Which peers the network policies admit.

use serde_json::{Value, json};

use super::ordinary_values::parse;
use super::{checkout, helms, made};

fn ingress_rules(chart: &str, values: &str) -> Vec<Value> {
    let objects = parse(&made(chart, &helms()[0], checkout().path(), values, &[]));
    let rules = objects
        .iter()
        .filter_map(|object| object["spec"]["ingress"].as_array());
    rules.flatten().cloned().collect()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_cidr_admits_no_pod_and_a_console_in_another_namespace_needs_a_password() {
    for (chart, source, namespaces) in [
        ("redis-sentinel", "Generated", vec![json!({}); 2]),
        ("redis-sentinel", "None", vec![Value::Null; 2]),
        ("rabbitmq", "Generated", vec![json!({})]),
    ] {
        let values = json!({"networkPolicy": {"clients": [{"cidr": "192.0.2.0/24"}]}, "authentication": {"source": source}});
        let rules = ingress_rules(chart, &values.to_string());
        let peers: Vec<_> = rules
            .iter()
            .flat_map(|rule| rule["from"].as_array().unwrap())
            .collect();
        assert!(peers.contains(&&json!({"ipBlock": {"cidr": "192.0.2.0/24"}})));
        assert!(peers.iter().all(|peer| peer["podSelector"] != json!({})));
        let consoles = peers
            .iter()
            .filter(|peer| peer.to_string().contains("midships-console"));
        assert!(
            consoles
                .map(|peer| &peer["namespaceSelector"])
                .eq(&namespaces),
            "{chart}, {source}"
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_load_balancer_reaches_the_console_unless_clients_are_listed() {
    let route = "route: {enabled: true, gateway: shared}";
    assert!(ingress_rules("midships-console", route)[0]["from"].is_null());
    let listed = format!("{route}\nnetworkPolicy: {{clients: [{{cidr: 192.0.2.0/24}}]}}");
    assert!(ingress_rules("midships-console", &listed)[0]["from"].is_array());
}
