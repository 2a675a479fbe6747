//! The detection of each source, and the settings that its own templates give a server.

use midships_import::{Error, SourceFormat, recognize};

use crate::{imported, try_import, yaml};

#[test]
fn a_source_needs_positive_evidence() {
    for (text, source) in [
        (
            "{dataStorage: {enabled: true}, resources: {limits: {memory: 4Gi}}}",
            Some(SourceFormat::ValkeyHelm),
        ),
        (
            "{auth: true, sentinel: {auth: false}, redis: {resources: {}}}",
            Some(SourceFormat::RedisHa),
        ),
        (
            "redis-ha: {enabled: true, replicas: 3}",
            Some(SourceFormat::RedisHa),
        ),
        (
            "{architecture: replication, replicaCount: 3, sentinel: {masterName: a}}",
            Some(SourceFormat::CloudPiratesRedis),
        ),
        (
            "valkey: {enabled: true, config: {maxMemory: 1gb}}",
            Some(SourceFormat::CloudPiratesValkey),
        ),
        (
            "{replicaCount: 3, peerDiscoveryK8sPlugin: {enabled: true}}",
            Some(SourceFormat::CloudPiratesRabbitmq),
        ),
        (
            "{kind: Application, metadata: {name: a}, spec: {source: {repoURL: registry-1.docker.io/cloudpirates, chart: redis}}}",
            Some(SourceFormat::CloudPiratesRedis),
        ),
        (
            "{apiVersion: rabbitmq.pivotal.io/v1beta1, kind: RabbitmqCluster, spec: {}}",
            Some(SourceFormat::RabbitmqOperator),
        ),
        (
            "{apiVersion: storage.spotahome.com/v1alpha2, kind: RedisFailover, spec: {}}",
            Some(SourceFormat::Spotahome),
        ),
        (
            "{apiVersion: redis.opstreelabs.in/v1alpha1, kind: Redis, spec: {}}",
            Some(SourceFormat::OtRedisOperator),
        ),
        ("# cache\nmaxmemory 1gb\n", Some(SourceFormat::RedisConf)),
        (
            "{auth: {enabled: true}, resources: {limits: {memory: 4Gi}}}",
            None,
        ),
        ("{architecture: standalone, persistence: {size: 9Gi}}", None),
        ("redis: {enabled: true}", None),
        (
            "services: {redis: {image: 'redis:7', deploy: {replicas: 1}}}",
            None,
        ),
        ("{haMode: {enabled: true}, auth: {enabled: true}}", None),
    ] {
        assert_eq!(recognize(text.as_bytes()), source, "{text}");
    }
    imported("architecture: standalone").advises("cloudpirates-redis has the same keys", true);
    imported("{architecture: standalone, master: {count: 1}}").advises("has the same keys", false);
}

#[test]
fn from_finds_the_subchart_of_its_product() {
    let text = "{replicaCount: 9, valkey: {enabled: true, resources: {limits: {memory: 4Gi}}}}";
    let outcome = try_import(&[text], |options| {
        options.from = Some(SourceFormat::CloudPiratesValkey);
    })
    .unwrap();
    outcome
        .unsupported(&[])
        .has("server.resources.limits.memory: 4Gi");
}

#[test]
fn a_disabled_subchart_is_imported_only_on_request() {
    let text = "redis: {enabled: false, architecture: standalone}";
    assert!(matches!(
        try_import(&[text], |_| {}),
        Err(Error::Disabled { .. })
    ));
    assert!(try_import(&[text], |options| options.key = Some("redis".into())).is_ok());
}

#[test]
fn an_old_rabbitmq_chart_is_no_umbrella() {
    imported("{rabbitmq: {username: courier, loadDefinition: {enabled: false}}, replicas: 3, persistence: {size: 50Gi}}")
        .has("{replicas: 3, authentication.username: courier, persistence.storage.size: 50Gi}");
}

#[test]
fn valkey_helm_counts_the_master_from_version_1() {
    let with_sentinel = |text| try_import(&[text], |options| options.sentinel = true).unwrap();
    with_sentinel("replica: {enabled: true, replicas: 3, persistence: {size: 5Gi}}")
        .unsupported(&[])
        .has("servers.replicas: 3");
    imported("{replica: {enabled: true, replicas: 3}, persistence: {size: 5Gi}, sentinel: {enabled: true}}")
        .unsupported(&[])
        .has("{servers.replicas: 2, sentinels.failoverTimeoutMilliseconds: 60000, persistence.storage.size: 5Gi}");
    imported("
        dataStorage: {enabled: true}
        resources: {limits: {memory: 4Gi}}
        auth:
          enabled: true
          usersExistingSecret: users
          aclUsers: {default: {permissions: '~* &* +@all'}, shop: {permissions: '~shop:* +get', passwordKey: k, password: s3cr3t}}")
    .unsupported(&[])
    .has("
        server.resources.limits.memory: 4Gi
        persistence.storage.mode: EmptyDir
        authentication.secretKey: default
        authentication.users: [{name: shop, rules: '~shop:* +get', secretName: users, secretKey: k}]");
}

#[test]
fn redis_ha_keeps_its_defaults() {
    imported("{hardAntiAffinity: true, auth: true, existingSecret: login, redis: {config: {maxmemory-policy: allkeys-lru}}}")
        .unsupported(&["sentinel.auth (default)"])
        .has("
        servers: {replicas: 2, antiAffinity: Hard, minReplicas: 1, minReplicasLagSeconds: 5}
        sentinels.downAfterMilliseconds: 10000
        memory.policy: allkeys-lru
        persistence.savePoints: [{seconds: 900, changes: 1}]
        persistence.storage.size: 10Gi
        tuning.disabledCommands: [FLUSHDB, FLUSHALL]
        authentication: {source: Secret, secretKey: auth, secretName: login}");
}

#[test]
fn cloudpirates_charts_keep_their_layouts() {
    imported("{architecture: cluster, replicaCount: 8, clusterReplicaCount: 1, cluster: {config: {requireFullCoverage: false}}}")
        .unsupported(&[])
        .has("{shards.count: 4, shards.replicasPerShard: 1, shards.requireFullCoverage: false, persistence.mode: Both}");
    imported("config: {maxMemoryPolicy: allkeys-lfu}")
        .has("{memory: null, authentication.secretKey: password}");
    imported("config: {maxMemory: 256mb}").has("memory.policy: allkeys-lru");
    imported("{replicaCount: 3, additionalPlugins: [rabbitmq_mqtt], definitions: {enabled: true, queues: [{name: a, vhost: /}]}}")
        .unsupported(&["replicaCount"])
        .has("{authentication.username: admin, plugins: [rabbitmq_mqtt], topology.queues: [{name: a, vhost: /, type: classic}]}");
}

#[test]
fn topology_resources_keep_the_operators_defaults() {
    let resource = |kind: &str, spec: &str| {
        format!(
            "---\n{{kind: {kind}, metadata: {{name: a}}, status: {{username: shop}}, spec: {{rabbitmqClusterReference: {{name: bus}}, {spec}}}}}\n"
        )
    };
    let text = [
        resource("User", "importCredentialsSecret: {name: login}"),
        resource(
            "Permission",
            "vhost: v, userReference: {name: a}, permissions: {read: '.*'}",
        ),
        resource("Exchange", "name: e, vhost: v"),
        resource("Queue", "name: q, vhost: v, type: quorum"),
        resource(
            "Binding",
            "vhost: v, source: e, destination: q, destinationType: queue",
        ),
        resource("SuperStream", "name: a, partitions: 1"),
    ]
    .concat();
    let outcome = imported(&text);
    outcome.unsupported(&[]).has(
        "
        topology.users: [{name: shop, secretName: login}]
        topology.permissions: [{user: shop, vhost: v, configure: '', write: '', read: '.*'}]
        topology.queues: [{name: q, vhost: v, type: quorum}, {name: a-0, vhost: /, type: stream}]",
    );
    assert_eq!(
        outcome.values["topology"]["exchanges"][0],
        yaml("{name: e, vhost: v, type: direct, durable: false}")
    );
    let other = "{kind: RabbitmqCluster, metadata: {name: other}, spec: {}}";
    try_import(&[other, &text], |_| {})
        .unwrap()
        .has("topology: null");
}

#[test]
fn plain_files_select_the_chart() {
    let server =
        "bind 127.0.0.1\nrequirepass s3cr3t\nappendonly yes\nuser shop on >s3cr3t-2 ~shop:* +get\n";
    imported(server)
        .unsupported(&[])
        .reports("conf[bind]", midships_import::KeyImportStatus::Changed)
        .has("{persistence.mode: Both, authentication.users: [{name: shop, rules: '~shop:* +get', secretName: redis-users, secretKey: shop}]}");
    try_import(
        &[
            server,
            "sentinel monitor carts 192.0.2.1 6379 2\nsentinel auth-pass carts s3cr3t\n",
        ],
        |_| {},
    )
    .unwrap()
    .unsupported(&[])
    .has("{masterName: carts, sentinels.downAfterMilliseconds: 30000}");
    assert_eq!(
        imported("cluster-enabled yes\n").report.chart,
        "redis-cluster"
    );
}
