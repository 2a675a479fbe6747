//! The manifests of the `rabbitmq` chart.

use midships_generate::merged;
use midships_model::rabbitmq::{Desired, Values};
use serde_json::{Value, json};

use super::{checkout, helms, made};

struct Manifests(Vec<Value>);

impl Manifests {
    fn of(values: &str) -> Self {
        let text = made("rabbitmq", &helms()[1], checkout().path(), values, &[]);
        Self(super::ordinary_values::parse(&text))
    }

    fn get(&self, kind: &str, suffix: &str) -> &Value {
        let name = format!("orders-rabbitmq{suffix}");
        self.0
            .iter()
            .rfind(|object| object["kind"] == kind && object["metadata"]["name"] == name)
            .unwrap()
    }

    fn pod(&self) -> &Value {
        &self.get("StatefulSet", "-server")["spec"]["template"]
    }

    fn setting(&self, key: &str) -> Option<&str> {
        let file = self.get("ConfigMap", "-server")["data"]["rabbitmq.conf"].as_str()?;
        file.lines()
            .find_map(|line| line.strip_prefix(key)?.strip_prefix(" = "))
    }

    fn ports(&self, suffix: &str) -> Vec<u64> {
        let ports = self.get("Service", suffix)["spec"]["ports"]
            .as_array()
            .unwrap();
        ports
            .iter()
            .map(|port| port["port"].as_u64().unwrap())
            .collect()
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn only_startup_settings_change_the_pods() {
    let base = Manifests::of("{}");
    let online = "
replicas: 5
persistence: {storage: {size: 20Gi}}
queues: {replicas: 3}
featureFlags: {khepri: true}
cookie: {allowRotation: true}
server: {pod: {startupSeconds: 900}}
outside: {type: LoadBalancer}
ingress: {enabled: true, host: a.example}
topology: {users: [{name: a, secretName: a}], queues: [{name: a}]}";
    assert_eq!(Manifests::of(online).pod(), base.pod());
    for values in [
        "plugins: [rabbitmq_shovel]",
        "tuning: {configuration: {heartbeat: 5}}",
        "tuning: {advancedConfig: '[].'}",
    ] {
        assert_ne!(Manifests::of(values).pod(), base.pod(), "{values}");
    }
    for container in base.pod()["spec"]["containers"].as_array().unwrap() {
        assert!(container["readinessProbe"].is_object());
        assert!(container["livenessProbe"].is_null() && container["startupProbe"].is_null());
    }
    assert_eq!(base.setting("cluster_partition_handling"), None);
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn settings_are_derived_and_written_as_the_server_reads_them() {
    let values = "
version: '4.2'
server: {resources: {limits: {memory: 10Gi}}}
tuning:
  configuration: {consumer_timeout: 3600000, log.console: false, cluster_name: 'a#b'}";
    let manifests = Manifests::of(values);
    for (key, value) in [
        ("vm_memory_high_watermark.absolute", "6442450944"),
        ("cluster_partition_handling", "pause_minority"),
        ("consumer_timeout", "3600000"),
        ("log.console", "false"),
        ("cluster_name", "'a#b'"),
    ] {
        assert_eq!(manifests.setting(key), Some(value), "{key}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn enforced_tls_exposes_no_plaintext_port() {
    let values = "
plugins: [rabbitmq_web_mqtt]
tls: {secretName: tls, enforced: true}
outside: {type: NodePort}";
    let manifests = Manifests::of(values);
    assert_eq!(manifests.ports(""), [5671, 15671, 8883, 15676]);
    assert_eq!(manifests.ports("-outside"), [5671, 8883, 15676]);
    for key in [
        "listeners.tcp",
        "mqtt.listeners.tcp",
        "web_mqtt.tcp.listener",
    ] {
        assert_eq!(manifests.setting(key), Some("none"), "{key}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_hook_receives_the_topology_and_its_secrets() {
    let values = "
plugins: [rabbitmq_federation]
topology:
  users: [{name: a, secretName: '1', secretKey: 'no'}]
  queues: [{name: a, arguments: {x-max-length-bytes: 20000000000}}]
  federationUpstreams: [{name: b, secretName: b}]";
    let manifests = Manifests::of(values);
    let file = &manifests.get("ConfigMap", "-after")["data"]["desired.json"];
    let desired: Desired = serde_json::from_str(file.as_str().unwrap()).unwrap();
    let expected: Values = serde_json::from_value(merged("rabbitmq", values).unwrap()).unwrap();
    assert_eq!(desired.values.topology, expected.topology);
    assert_eq!(expected.topology.queues[0].arguments.len(), 1);

    let job = &manifests.get("Job", "-before")["spec"];
    assert_eq!(job["activeDeadlineSeconds"], expected.deadline_seconds());
    let volumes = job["template"]["spec"]["volumes"].as_array().unwrap();
    let sources = volumes
        .iter()
        .find_map(|volume| volume["projected"]["sources"].as_array())
        .unwrap();
    for (name, key, path) in [("1", "no", "user-0"), ("b", "uri", "upstream-0")] {
        let items = json!([{"key": key, "path": path}]);
        let source = json!({"secret": {"name": name, "optional": true, "items": items}});
        assert!(sources.contains(&source), "{source}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_migration_reaches_its_source_and_restarts_nothing() {
    let base = "
plugins: [rabbitmq_shovel_management]
networkPolicy: {egress: {enabled: true}}
migration:
  tlsSecretName: ca";
    let disabled = Manifests::of(base);
    assert!(
        disabled
            .pod()
            .to_string()
            .contains("/etc/midships-source-tls")
    );
    for (management, amqp, ports) in [
        ("http://old:15672/a", "", [15672, 5672]),
        ("https://[fd00::1]", "", [443, 5671]),
        ("http://old", "amqps://old:30001", [80, 30001]),
    ] {
        let manifests = Manifests::of(&format!(
            "{base}\n  enabled: true\n  secretName: old\n  managementUrl: '{management}'\n  amqpUrl: '{amqp}'"
        ));
        assert_eq!(manifests.pod(), disabled.pod());
        assert!(
            manifests
                .get("Job", "-migrate")
                .to_string()
                .contains("/etc/midships-source-tls")
        );
        for (suffix, port) in ["-migrate-hook", "-migrate-server"].into_iter().zip(ports) {
            assert_eq!(
                manifests.get("NetworkPolicy", suffix)["spec"]["egress"],
                json!([{"ports": [{"port": port}]}])
            );
        }
    }
}
