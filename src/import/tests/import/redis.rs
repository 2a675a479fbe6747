use midships_import::KeyImportStatus::{Changed, Mapped, NotNeeded};

use crate::{imported, try_import, yaml};

#[test]
fn bitnami_defaults_are_carried_and_names_wait_for_the_cutover() {
    let text = "{architecture: standalone, auth: {password: s3cr3t}, master: {service: {type: NodePort, nodePorts: {redis: '31000'}}}}";
    let outcome = try_import(&[text], |options| options.release = Some("web".into())).unwrap();
    outcome.unsupported(&[]).has(
        "
        version: Redis 8.2
        server.resources.limits.memory: 192Mi
        persistence.mode: AppendOnly
        tuning.disabledCommands: [FLUSHDB, FLUSHALL]
        authentication: {source: Secret, secretName: web-redis-imported, secretKey: redis-password}
        outside: {type: NodePort}
        extraServices: null",
    );
    assert_eq!(
        outcome.cutover,
        yaml(
            "{outside: {nodePort: 31000}, extraServices: [{name: web-redis-master, role: Master}]}"
        )
    );
    assert!(
        outcome
            .report
            .to_string()
            .contains("kubectl get secret web-redis ")
    );
}

#[test]
fn directives_and_flags_become_fields() {
    imported(
        r#"
        architecture: standalone
        commonConfiguration: "maxmemory 100mb\nsave 30 5\nhz 20\nunixsocket /tmp/s"
        master:
          disableCommands: []
          resources: {limits: {memory: 4Gi}}
          persistence: {size: 1Gi}
          extraFlags: [--maxmemory, 2gb, --maxmemory-policy allkeys-lfu --timeout 9]"#,
    )
    .has(
        "
        memory: {percent: 50, policy: allkeys-lfu}
        persistence.mode: Snapshots
        persistence.savePoints: [{seconds: 30, changes: 5}]
        persistence.storage.size: 4Gi
        tuning: {timeoutSeconds: 9, configuration: {hz: '20'}}",
    )
    .reports("commonConfiguration[maxmemory]", NotNeeded)
    .reports("master.persistence.size", Changed)
    .unsupported(&["commonConfiguration[unixsocket]"]);
}

#[test]
fn sentinel_takes_the_replica_section() {
    imported("
        sentinel: {enabled: true}
        primary: {persistence: {size: 50Gi}}
        replica: {replicaCount: 5, nodeSelector: {pool: data}, persistence: {size: 3Gi, storageClass: ssd}}")
    .has("
        version: Valkey 8.1
        masterName: myprimary
        servers: {replicas: 4, minReplicas: 0}
        sentinels.count: 5
        sentinels.downAfterMilliseconds: 60000
        sentinels.storage.className: ssd
        sentinels.pod.nodeSelector: {pool: data}
        persistence.storage.size: 3Gi")
    .reports("primary.persistence.size", NotNeeded);
}

#[test]
fn replicas_without_sentinel_are_kept_on_request() {
    let text = "replica: {replicaCount: 2}";
    imported(text).unsupported(&["replica.replicaCount"]);
    try_import(&[text], |options| options.sentinel = true)
        .unwrap()
        .unsupported(&[])
        .has("{servers.replicas: 2, haproxy.enabled: true}");
}

#[test]
fn the_chart_version_decides_whether_old_keys_count() {
    let with = |version: &str| {
        try_import(&["usePassword: false"], |options| {
            options.source_version = Some(version.into());
        })
    };
    with("chart-12.1.0")
        .unwrap()
        .has("{version: Redis 6.0, authentication.source: None}")
        .reports("usePassword", Mapped);
    with("18.1.0")
        .unwrap()
        .has("{version: Redis 7.2, authentication.source: Secret}")
        .reports("usePassword", NotNeeded);
    with("7.4.2").unwrap().has("version: Redis 7.4");
    assert!(with("newest").is_err());
}

#[test]
fn cluster_nodes_become_shards() {
    imported("{cluster: {nodes: 12, replicas: 2}, persistence: {enabled: false}}")
        .has("{shards: {count: 4, replicasPerShard: 2, requireFullCoverage: true}, persistence.mode: Both, tuning: null}")
        .reports("persistence.enabled", Changed);
}

#[test]
fn ot_resources_are_combined() {
    imported("
        kind: List
        items:
        - kind: RedisSentinel
          metadata: {name: watch}
          spec: {clusterSize: 4, redisSentinelConfig: {redisReplicationName: kv, quorum: '3'}}
        - kind: RedisReplication
          metadata: {name: kv, uid: abc}
          spec:
            clusterSize: 4
            kubernetesConfig: {image: 'quay.io/opstree/redis:v7.2.3'}
            redisConfig: {additionalRedisConfig: extra}
          status: {masterNode: kv-0}
        - {kind: ConfigMap, metadata: {name: extra}, data: {redis-additional.conf: maxclients 77}}")
    .unsupported(&[])
    .has("{version: Redis 7.2, server: null, masterName: myMaster, servers.replicas: 3, sentinels.count: 5}")
    .has("{sentinels.quorum: 3, tuning.maxClients: 77, authentication.source: None}")
    .reports("items[1].status.masterNode", NotNeeded);
}

#[test]
fn spotahome_selectors_are_rewritten() {
    imported(
        "
        kind: RedisFailover
        metadata: {name: kv}
        spec:
          auth: {secretPath: login}
          sentinel: {customConfig: [down-after-milliseconds 2000]}
          redis:
            affinity:
              podAntiAffinity:
                requiredDuringSchedulingIgnoredDuringExecution:
                - {topologyKey: rack, labelSelector: {matchLabels: {name: kv}}}
                - {topologyKey: rack, labelSelector: {matchLabels: {name: batch}}}",
    )
    .unsupported(&[])
    .has(
        "
        version: Redis 6.2
        persistence.mode: Snapshots
        persistence.storage.mode: EmptyDir
        authentication.secretName: login
        sentinels.downAfterMilliseconds: 2000
        server.pod.labels: {affinity-group: kv-server}
        server.pod.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution:
        - {topologyKey: rack, labelSelector: {matchLabels: {affinity-group: kv-server}}}
        - {topologyKey: rack, labelSelector: {matchLabels: {name: batch}}}",
    );
}

#[test]
fn a_directive_that_stops_the_server_is_left_out_or_selects_the_server() {
    imported("maxheap 1gb\nloglevel loud\nlocale-collate de_DE\nhz 20")
        .unsupported(&["conf[maxheap]", "conf[loglevel]", "conf[locale-collate]"])
        .has("{version: Redis 7.2, tuning.configuration: {hz: '20'}}");
    imported("extended-redis-compatibility yes")
        .unsupported(&[])
        .has("version: Valkey 9.0");
    imported("stream-idmp-duration 50")
        .unsupported(&[])
        .has("version: Redis 8.6");
    imported("{architecture: standalone, image: {tag: 6.2.7}, commonConfiguration: enable-debug-command local}")
        .unsupported(&["commonConfiguration[enable-debug-command]"]);
}

#[test]
fn a_replica_does_not_silently_become_a_master() {
    imported("slaveof 192.0.2.1 6379")
        .unsupported(&["conf[slaveof]"])
        .advises("--sentinel", true);
    imported("replicaof 192.0.2.1 6379\nreplicaof NO ONE")
        .unsupported(&[])
        .advises("--sentinel", false);
}

#[test]
fn includes_resolve_by_the_end_of_the_path_and_may_form_a_cycle() {
    let files = [
        ("b/limits.conf", "timeout 2\ninclude /etc/redis.conf"),
        (
            "redis.conf",
            "include /etc/b/limits.conf\ninclude /etc/empty.conf",
        ),
        ("empty.conf", "# nothing\n"),
    ];
    let files = files.map(|(name, text)| (name.to_owned(), text.as_bytes().to_vec()));
    crate::import_files(&files, |_| {})
        .unwrap()
        .unsupported(&["conf[include]"])
        .has("tuning.timeoutSeconds: 2");
}

#[test]
fn an_empty_file_is_no_server() {
    assert!(crate::import_files(&[("redis.conf".to_owned(), Vec::new())], |_| {}).is_err());
}

#[test]
fn an_aof_without_a_policy_keeps_the_servers_default() {
    imported("appendonly yes\nmaxmemory 100mb\n").has("persistence.flush: EverySecond");
}
