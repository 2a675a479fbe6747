//! What the RocketMQ chart puts in its pods for advertised addresses and the dashboard.

use serde_json::Value;

use super::{checkout, helms, made};

fn pod(values: &str, workload: &str) -> Value {
    let rendered = made("rocketmq", &helms()[1], checkout().path(), values, &[]);
    let objects = rendered
        .split("\n---")
        .map(|text| serde_yaml::from_str::<Value>(text).unwrap());
    objects
        .filter(|object| object["metadata"]["name"] == format!("orders-rocketmq-{workload}"))
        .find_map(|object| object["spec"].get("template").cloned())
        .unwrap()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_broker_advertises_the_fixed_host_and_keeps_its_service_name() {
    let pod = pod(
        "outside: {nodePorts: true, advertise: Host, host: 192.0.2.7}",
        "broker-0-master",
    );
    let variables = pod["spec"]["containers"][0]["env"].as_array().unwrap();
    let value = |name: &str| {
        &variables
            .iter()
            .find(|entry| entry["name"] == name)
            .unwrap()["value"]
    };
    assert_eq!(value("MIDSHIPS_HOST"), "192.0.2.7");
    assert_eq!(
        value("MIDSHIPS_SERVICE_HOST"),
        "orders-rocketmq-broker-0-master.shop.svc.cluster.local"
    );
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn only_the_address_container_has_an_api_token() {
    let values = "outside: {loadBalancers: true, advertise: LoadBalancer}\n\
                  brokers: {pod: {initContainers: [{name: mine, image: busybox}]}}";
    let spec = &pod(values, "broker-1-replica-1")["spec"];
    let init = &spec["initContainers"];
    assert_eq!(
        init[0]["args"][1],
        "orders-rocketmq-broker-1-replica-1-outside"
    );
    assert_eq!([&init[1]["name"], &init[2]["name"]], ["program", "mine"]);
    let has_token = [&init[0], &init[1], &init[2], &spec["containers"]]
        .map(|container| container.to_string().contains("api-token"));
    assert_eq!(has_token, [true, false, false, false]);
    assert_eq!(spec["automountServiceAccountToken"], false);
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn dashboard_probes_need_no_login() {
    let pod = pod(
        "console: {enabled: true, usersSecretName: users}",
        "console",
    );
    for probe in ["startupProbe", "readinessProbe", "livenessProbe"] {
        assert_eq!(
            pod["spec"]["containers"][0][probe]["tcpSocket"]["port"],
            8082
        );
    }
}
