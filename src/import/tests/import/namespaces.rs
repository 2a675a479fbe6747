//! Objects of the same names in other namespaces do not affect an import.

use serde_json::{Value, json};

use crate::seeded::{cases, random};
use crate::{imported, try_import, yaml};

/// Deployments with the objects that they refer to. `N` stands for a number that differs between namespaces.
const DEPLOYMENTS: &[&[&str]] = &[
    &[
        "{kind: RabbitmqCluster, metadata: {name: a}, spec: {}}",
        "{kind: Secret, metadata: {name: a}, stringData: {username: user-N}}",
        "{kind: User, metadata: {name: a}, spec: {importCredentialsSecret: {name: a}, rabbitmqClusterReference: {name: a}}}",
        "{kind: Permission, metadata: {name: a}, spec: {vhost: host-N, userReference: {name: a}, rabbitmqClusterReference: {name: a}}}",
        r#"{kind: ConfigMap, metadata: {name: a}, data: {a.json: '{"queues": [{"name": "queue-N", "vhost": "/"}]}'}}"#,
    ],
    &[
        "{kind: User, metadata: {name: a}, spec: {rabbitmqClusterReference: {name: a}}, status: {username: user-N}}",
        "{kind: Queue, metadata: {name: a}, spec: {name: queue-N, rabbitmqClusterReference: {name: a}}}",
    ],
    &[
        "{kind: HelmRelease, metadata: {name: a}, spec: {chart: {spec: {chart: redis, version: 20.0.0}}, valuesFrom: [{kind: ConfigMap, name: a}]}}",
        "{kind: ConfigMap, metadata: {name: a}, data: {values.yaml: '{architecture: standalone, existingConfigmap: b, auth: {existingSecret: login-N}}'}}",
        "{kind: ConfigMap, metadata: {name: b}, data: {redis.conf: timeout N}}",
    ],
    &[
        "{kind: RedisReplication, metadata: {name: a}, spec: {redisConfig: {additionalRedisConfig: a}}}",
        "{kind: RedisSentinel, metadata: {name: a}, spec: {redisSentinelConfig: {redisReplicationName: a, masterGroupName: group-N}}}",
        "{kind: ConfigMap, metadata: {name: a}, data: {redis-additional.conf: timeout N}}",
    ],
    &[
        "{kind: Broker, metadata: {name: a}, spec: {volumes: [{configMap: {name: a}}]}}",
        "{kind: NameService, metadata: {name: a}, spec: {size: N}}",
        "{kind: ConfigMap, metadata: {name: a}, data: {broker-common.conf: fileReservedTime=N}}",
    ],
];

fn in_namespace(objects: &[&str], number: u8) -> Vec<Value> {
    let place = |text: &&str| {
        let text = ["-", " ", "="]
            .iter()
            .fold((*text).to_owned(), |text, before| {
                ["}", ",", "\""].iter().fold(text, |text, after| {
                    text.replace(
                        &format!("{before}N{after}"),
                        &format!("{before}{number}{after}"),
                    )
                })
            });
        let mut object = yaml(&text);
        object["metadata"]["namespace"] = format!("team-{number}").into();
        object
    };
    objects.iter().map(place).collect()
}

#[test]
fn a_twin_in_another_namespace_changes_nothing() {
    let mut random = random();
    for objects in DEPLOYMENTS {
        let list = |items: &[Value]| json!({"kind": "List", "items": items}).to_string();
        let own = in_namespace(objects, 2);
        let alone = imported(&list(&own));
        for _ in 0..cases(2) {
            let mut items = [own.clone(), in_namespace(objects, 3)].concat();
            random.shuffle(&mut items);
            let outcome = try_import(&[&list(&items)], |options| {
                options.key = Some("team-2".into());
            })
            .unwrap();
            assert_eq!(outcome.values, alone.values, "{}", list(&items));
        }
    }
}

#[test]
fn resources_of_other_namespaces_keep_their_own_users_and_secrets() {
    let resources = |namespace: &str| {
        let head = format!(
            "metadata: {{name: app, namespace: {namespace}}}, spec: {{rabbitmqClusterReference: {{name: bus, namespace: mq}}"
        );
        format!(
            "---\n{{kind: User, status: {{username: {namespace}}}, {head}, importCredentialsSecret: {{name: login}}}}}}\n\
             ---\n{{kind: Permission, {head}, vhost: {namespace}, userReference: {{name: app}}}}}}\n"
        )
    };
    let cluster = "{kind: RabbitmqCluster, metadata: {name: bus, namespace: mq, annotations: {rabbitmq.com/topology-allowed-namespaces: shop}}, spec: {}}";
    let outcome = try_import(
        &[
            cluster,
            &resources("mq"),
            &resources("shop"),
            &resources("stranger"),
        ],
        |_| {},
    )
    .unwrap();
    outcome
        .has(
            "topology.users: [{name: mq, secretName: login}, {name: shop, secretName: login.shop}]",
        )
        .advises("kubectl -n shop get secret login ", true);
    let permissions = outcome.values["topology"]["permissions"]
        .as_array()
        .unwrap();
    let granted: Vec<_> = permissions
        .iter()
        .map(|one| [&one["user"], &one["vhost"]])
        .collect();
    assert_eq!(granted, [["mq", "mq"], ["shop", "shop"]]);
    assert!(!outcome.report.is_complete());
}

#[test]
fn the_namespace_of_a_kustomization_applies_to_its_charts() {
    let map = |namespace: &str, seconds: u8| {
        format!(
            "{{kind: ConfigMap, metadata: {{name: a, namespace: {namespace}}}, data: {{redis.conf: timeout {seconds}}}}}"
        )
    };
    let charts = "{namespace: prod, helmCharts: [{name: redis, version: 18.6.2, valuesInline: {existingConfigmap: a}}]}";
    try_import(&[charts, &map("dev", 1), &map("prod", 2)], |_| {})
        .unwrap()
        .has("tuning.timeoutSeconds: 2")
        .advises("kubectl -n prod get secret", true);
}

#[test]
fn a_unique_name_can_be_selected_with_its_namespace() {
    let select = |key: &str| {
        let text = "{kind: Redis, metadata: {name: a, namespace: prod}, spec: {}}";
        try_import(&[text], |options| options.key = Some(key.into())).is_ok()
    };
    assert!(select("prod/Redis/a"));
    assert!(!select("dev/Redis/a"));
}
