//! The configuration, Services and workloads of the Redis charts.

use std::collections::BTreeSet;

use midships_generate::merged;
use midships_model::redis::servers::ServerValues;
use midships_model::redis::settings;
use midships_model::redis::version::Version;
use midships_model::{redis, redis_cluster};

use super::{checkout, helms, made, sampled_helms};

/// The file that a server of the chart `redis` reads, but for its password.
fn configuration_of(rendered: &str) -> BTreeSet<&str> {
    let (_, after) = rendered.split_once("  redis.conf: |\n").unwrap();
    let lines = after.lines().take_while(|line| line.starts_with("    "));
    lines.map(str::trim).collect()
}

/// That a new server has what a running one of the same values is told.
fn has_online_settings(lines: &BTreeSet<&str>, values: &impl ServerValues, given: &str) {
    let groups = values.groups();
    for (key, value) in values.online_settings() {
        let is_there = |value: &str| lines.contains(format!("{key} {value}").as_str());
        // A key that is not set has what servers have anyway.
        let is_left = settings::ONLINE.iter().any(|(online, _)| *online == key)
            && !groups.tuning.configuration.contains_key(&key);
        let quoted = format!("\"{value}\"");
        let points = groups.persistence.save_points.iter();
        let has_points = key == "save"
            && points
                .clone()
                .all(|point| is_there(&format!("{} {}", point.seconds, point.changes)));
        assert!(
            is_there(&value) || is_there(&quoted) || is_left || has_points,
            "{given}: {key} {value}: {lines:#?}"
        );
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_new_server_has_what_a_running_one_is_told() {
    let root = checkout();
    let program = &helms()[0];
    for &version in Version::SUPPORTED {
        for mode in ["Snapshots", "AppendOnly", "Both"] {
            let given = format!(
                "{{version: {}, persistence: {{mode: {mode}}}, memory: {{policy: allkeys-lru}}, tuning: {{keyspaceEvents: Ex, configuration: {{hz: 20, rdbcompression: false}}}}}}",
                version.name()
            );
            let rendered = made("redis", program, root.path(), &given, &[]);
            let values = merged("redis", &given).unwrap();
            let values: redis::Values = serde_json::from_value(values).unwrap();
            has_online_settings(&configuration_of(&rendered), &values, &given);
        }
    }
    for given in [
        "",
        "{version: Redis 5.0.6, shards: {nodeTimeoutMilliseconds: 5000, requireFullCoverage: true}}",
    ] {
        let rendered = made("redis-cluster", program, root.path(), given, &[]);
        let values = merged("redis-cluster", given).unwrap();
        let values: redis_cluster::Values = serde_json::from_value(values).unwrap();
        has_online_settings(&configuration_of(&rendered), &values, given);
    }
}

/// Scaling restarts no server, so a setting that followed the size would differ between old and new servers.
#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn scaling_changes_no_server_setting() {
    let root = checkout();
    for (chart, larger) in [
        ("redis-cluster", "shards: {count: 5, replicasPerShard: 3}"),
        (
            "redis-sentinel",
            "{servers: {replicas: 4}, sentinels: {count: 5}}",
        ),
    ] {
        let [old, new] =
            ["", larger].map(|given| made(chart, &helms()[0], root.path(), given, &[]));
        assert_eq!(configuration_of(&old), configuration_of(&new), "{chart}");
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn ports_of_nodes_follow_from_the_names_of_pods_and_are_announced() {
    let root = checkout();
    let program = &helms()[0];
    let values =
        |more: &str| format!("{{outside: {{nodePorts: true}}, shards: {{count: 4}}, {more}}}");
    let rendered = made("redis-cluster", program, root.path(), &values(""), &[]);
    assert_eq!(rendered.matches("type: NodePort").count(), 8);
    let (_, last) = rendered
        .split_once("name: orders-redis-cluster-shard-3-1-outside\n")
        .unwrap();
    let (last, _) = last.split_once("\n---").unwrap();
    for line in [
        "statefulset.kubernetes.io/pod-name: orders-redis-cluster-shard-3-1",
        "nodePort: 30016",
        "nodePort: 30816",
        "port: 16379",
    ] {
        assert!(last.contains(line), "{line} in {last}");
    }
    for tls in [
        "",
        "tls: {secretName: certificates}",
        "tls: {secretName: certificates, enforced: true}",
    ] {
        for version in ["Redis 6.0", "Redis 7.0"] {
            let values = values(&format!("version: {version}, {tls}"));
            let rendered = made("redis-cluster", program, root.path(), &values, &[]);
            let given = merged("redis-cluster", &values).unwrap();
            let given: redis_cluster::Values = serde_json::from_value(given).unwrap();
            let announced = given.announced_ports();
            let announced = announced
                .iter()
                .map(|(setting, port)| format!("{setting}={port}"));
            let told: BTreeSet<_> = announced.collect();
            let (_, found) = rendered.split_once("\n  node-ports: \"").unwrap();
            let (found, _) = found.split_once('"').unwrap();
            let found: BTreeSet<_> = found.split(' ').map(ToOwned::to_owned).collect();
            assert_eq!(found, told, "{values}");
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn the_name_that_leads_to_a_load_balancer_is_one_that_clients_inside_know() {
    let root = checkout();
    let program = &helms()[0];
    for (tls, name) in [
        (
            "",
            "orders-redis-cluster-shard-1-0-outside.shop.svc.cluster.local",
        ),
        (
            "tls: {secretName: certificates}",
            "orders-redis-cluster-shard-1-0.orders-redis-cluster-servers.shop.svc.cluster.local",
        ),
    ] {
        let values = format!(
            "{{outside: {{loadBalancers: true, externalDns: true, loadBalancerClass: a/b, sourceRanges: [192.0.2.0/24]}}, {tls}}}"
        );
        let rendered = made("redis-cluster", program, root.path(), &values, &[]);
        assert_eq!(rendered.matches("type: LoadBalancer").count(), 6);
        assert_eq!(rendered.matches("loadBalancerClass: \"a/b\"").count(), 6);
        let annotation = format!("external-dns.alpha.kubernetes.io/hostname: {name}\n");
        assert_eq!(rendered.matches(&annotation).count(), 1, "{tls}");
        let (_, behind) = name.split_once("shard-1-0").unwrap();
        assert!(rendered.contains(&format!("\n  name: \"{behind}\"\n")));
        let configuration = configuration_of(&rendered);
        assert!(configuration.contains("cluster-preferred-endpoint-type hostname"));
        // What servers tell each other stays inside.
        assert_eq!(rendered.matches("- port: 16379").count(), 1);
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn announced_host_names_have_services_and_change_nothing_where_they_do_not_apply() {
    let (root, program) = (checkout(), &helms()[0]);
    for (other, applies) in [
        ("", true),
        ("version: Redis 6.2", false),
        ("tls: {secretName: certificates}", false),
        ("outside: {nodePorts: true}", false),
        ("outside: {loadBalancers: true}", false),
    ] {
        let [without, with] = [false, true].map(|is_set| {
            let values = format!("{{shards: {{announceHostnames: {is_set}}}, {other}}}");
            let rendered = made("redis-cluster", program, root.path(), &values, &[]);
            let lines = |part: &str| -> Vec<String> {
                // The Jobs' Roles list the names of all possible Services, whether or not those exist.
                let matching = rendered
                    .lines()
                    .filter(|line| line.contains(part) && !line.trim().starts_with("- orders-"));
                matching.map(ToOwned::to_owned).collect()
            };
            let announced = ["-outside", "endpoint-type", "  type: "].map(lines);
            (announced, lines("midships/template:"))
        });
        assert_eq!(with.1, without.1, "pods would restart with {other}");
        assert_eq!(with.0 != without.0, applies, "{other}");
        if applies {
            let [names, kind, types] = with.0.map(|lines| lines.join("\n") + "\n");
            assert!(names.contains("name: orders-redis-cluster-shard-2-1-outside\n"));
            assert!(names.contains("name: \"-outside.shop.svc.cluster.local\""));
            assert!(kind.contains("endpoint-type hostname\n"));
            assert_eq!(types.matches("type: ClusterIP").count(), 6);
        }
    }
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn a_cluster_has_a_stateful_set_for_each_shard_and_its_jobs_may_evict_any_server() {
    let root = checkout();
    let program = &helms()[0];
    let values = "shards: {count: 4, replicasPerShard: 2}";
    let rendered = made("redis-cluster", program, root.path(), values, &[]);
    assert_eq!(rendered.matches("kind: StatefulSet").count(), 4);
    assert_eq!(rendered.matches("\n  replicas: 3\n").count(), 4);
    let last = "- orders-redis-cluster-shard-63-4\n";
    // Both Roles may evict it and save its log.
    assert_eq!(rendered.matches(last).count(), 4);
    assert!(rendered.contains("\n    orders-redis-cluster-shard-3-2\n"));
    // Volumes of servers that stay grow, and no others.
    assert!(rendered.contains("- data-orders-redis-cluster-shard-3-2\n"));
    assert!(!rendered.contains("- data-orders-redis-cluster-shard-4-"));
    // What servers tell each other is for them alone.
    assert_eq!(rendered.matches("- port: 16379").count(), 1);
}

#[test]
#[ignore = "renders with the Helms that MIDSHIPS_HELM3 and MIDSHIPS_HELM4 name"]
fn no_value_opens_a_port_of_plain_text_where_tls_is_enforced() {
    let root = checkout();
    for program in sampled_helms() {
        for kind in ["ClusterIP", "NodePort", "LoadBalancer"] {
            let values = format!(
                "{{tls: {{secretName: certificates, enforced: true}}, outside: {{type: {kind}, nodePort: 30001}}}}"
            );
            let rendered = made("redis", &program, root.path(), &values, &[]);
            let ports = |line: &str| {
                rendered
                    .lines()
                    .filter(|other| other.trim() == line)
                    .count()
            };
            assert!(configuration_of(&rendered).contains("port 0"));
            assert_eq!(ports("containerPort: 6379") + ports("targetPort: 6379"), 0);
            let services = if kind == "ClusterIP" { 2 } else { 3 };
            assert_eq!(ports("targetPort: 6380"), services, "{kind}");
            assert_eq!(ports("containerPort: 6380"), 1);
        }
    }
}
