//! The values that change a pod template, and therefore restart servers.

use std::path::Path;

use super::{checkout, helms, made, render};

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn pod_templates_do_not_change_with_sizes_or_lists() {
    let root = checkout();
    let program = &helms()[0];
    let pod_of_first_broker = |values: &str| {
        let rendered = render(program, root.path(), values);
        let document = rendered
            .split("\n---\n")
            .find(|document| {
                document.contains("kind: StatefulSet")
                    && document.contains("name: orders-rocketmq-broker-0-master\n")
            })
            .unwrap()
            .to_owned();
        document.split_once("  template:\n").unwrap().1.to_owned()
    };
    let base = pod_of_first_broker("");
    for values in [
        "nameServers: {count: 5}",
        "brokers: {groups: 4, replicasPerGroup: 3}",
        "brokers: {configuration: {fileReservedTime: 10}}",
        "brokers: {allowRestart: true}",
        "commonLabels: {team: orders}",
        "nameServers: {image: {tag: 5.5.0}}",
    ] {
        assert_eq!(pod_of_first_broker(values), base, "{values}");
    }
    // The post-upgrade Job spares a pod that differs only in this image.
    let image = format!("midships/hook:{}", env!("CARGO_PKG_VERSION"));
    let other = pod_of_first_broker("hook: {image: {tag: other}}");
    assert_eq!(other.replace("midships/hook:other", &image), base);
    for values in [
        "brokers: {image: {tag: 5.5.0}}",
        "brokers: {configuration: {autoCreateTopicEnable: true}}",
        "brokers: {replication: Asynchronous}",
    ] {
        assert_ne!(pod_of_first_broker(values), base, "{values}");
    }
}

/// The pod of the first server of a chart with servers of Redis, as its `StatefulSet` has it.
fn pod_of_first(chart: &str, program: &str, root: &Path, values: &str) -> String {
    let rendered = made(chart, program, root, values, &[]);
    let (_, set) = rendered.split_once("kind: StatefulSet").unwrap();
    let (_, pod) = set.split_once("  template:\n").unwrap();
    let (pod, _) = pod.split_once("\n---").unwrap();
    pod.to_owned()
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn more_servers_restart_none_of_those_that_stand() {
    let root = checkout();
    let program = &helms()[0];
    let pod = |values: &str| pod_of_first("redis-cluster", program, root.path(), values);
    let base = pod("");
    for values in [
        "shards: {count: 5}",
        "shards: {replicasPerShard: 2}",
        "shards: {nodeTimeoutMilliseconds: 5000, requireFullCoverage: true}",
        "memory: {percent: 40}",
    ] {
        assert_eq!(pod(values), base, "{values}");
    }
    for values in [
        "version: Redis 8.0",
        "shards: {antiAffinity: Hard}",
        "tls: {secretName: certificates}",
    ] {
        assert_ne!(pod(values), base, "{values}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn running_servers_of_a_cluster_are_opened_to_the_outside_and_old_ones_restart_for_it() {
    let root = checkout();
    let program = &helms()[0];
    let pod = |version: &str, outside: &str| {
        let values = format!("{{version: {version}, outside: {{{outside}}}}}");
        pod_of_first("redis-cluster", program, root.path(), &values)
    };
    let ports = ["nodePorts: true", "nodePorts: true, firstNodePort: 31000"];
    for outside in ["loadBalancers: true", ports[0], ports[1]] {
        assert_eq!(pod("Redis 7.0", outside), pod("Redis 7.0", ""), "{outside}");
    }
    let [first, other] = ports.map(|outside| pod("Redis 6.2", outside));
    let closed = pod("Redis 6.2", "");
    assert!(first != closed && other != closed && first != other);
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_pod_of_a_server_changes_only_with_what_it_reads_at_its_start() {
    let root = checkout();
    let program = &helms()[0];
    let pod = |values: &str| pod_of_first("redis", program, root.path(), values);
    let base = pod("");
    for values in [
        "memory: {percent: 40, policy: allkeys-lfu}",
        "persistence: {flush: Always, rewritePercent: 50}",
        "persistence: {mode: Both}",
        "tuning: {timeoutSeconds: 60, lazyFreeing: false, configuration: {hz: 20}}",
        "hook: {resources: {limits: {memory: 256Mi}}}",
        "commonLabels: {team: orders}",
        "outside: {type: NodePort}",
        "haproxy: {enabled: true}",
    ] {
        assert_eq!(pod(values), base, "{values}");
    }
    // The post-upgrade Job spares a pod that differs only in this image.
    let image = format!("midships/hook:{}", env!("CARGO_PKG_VERSION"));
    let other = pod("hook: {image: {tag: other}}");
    assert_eq!(other.replace("midships/hook:other", &image), base);
    for values in [
        "version: Valkey 9.1",
        "statusPort: 7001",
        "persistence: {mode: Snapshots}",
        "tuning: {databases: 32}",
        "tuning: {configuration: {rdbchecksum: false}}",
        "authentication: {source: None}",
        "tls: {secretName: certificates}",
        "metrics: {enabled: true}",
    ] {
        assert_ne!(pod(values), base, "{values}");
    }
}
