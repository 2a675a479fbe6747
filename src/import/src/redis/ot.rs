//! The `Redis`, `RedisReplication`, `RedisSentinel` and `RedisCluster` resources of the OT-CONTAINER-KIT operator.

use super::conf::RedisConfig;
use super::{security, sentinel};
use crate::kubernetes::service::{FIXED_PORTS, keep_name, service};
use crate::kubernetes::{image, pod, storage};
use crate::prelude::*;
use crate::version::Product;

const IGNORED: &str = "the operator ignores it";

/// The keys that all of the operator's kinds share.
const WORKLOAD: Table = &[
    ("redisExporter initContainer", Optional),
    ("redisExporter.enabled", To("metrics.enabled")),
    ("redisExporter", Group(pod::EXPORTER, "")),
    (
        "initContainer",
        Unsupported("rewrite it as an entry of pod.initContainers"),
    ),
    ("pdb", Group(pod::BUDGET, "")),
    (
        "kubernetesConfig.ignoreAnnotations",
        NotNeeded("internal to the operator"),
    ),
    (
        "storage.volumeMount.volume volumeMount.volume",
        To(".pod.volumes"),
    ),
    (
        "storage.volumeMount.mountPath volumeMount.mountPath",
        To(".pod.volumeMounts"),
    ),
    ("kubernetesConfig global .", Group(pod::POD, ".")),
];

const SERVERS: Table = &[
    (
        "kubernetesConfig.redisSecret.key",
        To("authentication.secretKey"),
    ),
    (
        "storage.keepAfterDelete",
        With(storage::keep, "persistence.storage"),
    ),
    (
        "kubernetesConfig.persistentVolumeClaimRetentionPolicy",
        Group(storage::RETENTION, "persistence.storage"),
    ),
    (
        "storage.volumeClaimTemplate",
        Group(storage::TEMPLATE, "persistence.storage"),
    ),
    (
        "storage.nodeConfVolume*",
        NotNeeded("nodes.conf is on the data volume"),
    ),
    (
        "redisConfig.maxMemoryPercentOfLimit redisLeader.redisConfig.maxMemoryPercentOfLimit",
        To("memory.percent"),
    ),
    ("TLS", With(security::tls, "")),
    (
        "acl",
        Unsupported("declare ACL users in authentication.users, with passwords from Secrets"),
    ),
    ("port", Only("6379", FIXED_PORTS)),
    (
        "clusterVersion",
        NotNeeded("the version follows from the image"),
    ),
    (". redisLeader", Group(WORKLOAD, "server")),
    (
        "redisFollower",
        Changed("all servers use the settings of redisLeader, because roles change at failover"),
    ),
];

const SENTINELS: Table = &[
    ("redisSentinelConfig .", Group(sentinel::SETTINGS, "")),
    (
        "additionalSentinelConfig",
        With(sentinel::configuration, ""),
    ),
    ("redisSentinelConfig.redisPort", Only("6379", FIXED_PORTS)),
    (
        "redisSentinelConfig.redisReplication*",
        NotNeeded("servers and Sentinels are one release"),
    ),
    (
        "kubernetesConfig.image kubernetesConfig.imagePullPolicy image imagePullPolicy",
        NotNeeded("Sentinels run the server image"),
    ),
    (
        "kubernetesConfig.redisSecret redisSecret redisSentinelConfig.redisReplicationPassword",
        With(sentinel::password, ""),
    ),
    (
        "TLS",
        Changed("Sentinels use the certificate of the servers"),
    ),
    (
        "kubernetesConfig.service service",
        With(services, "outside"),
    ),
    (".", Group(WORKLOAD, "sentinels")),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let spec = context.root();
    // The operator's first API versions had one kind for standalone and cluster mode, and selected
    // the mode with `spec.mode`.
    let kind = if spec.child("mode").is("cluster") {
        "RedisCluster"
    } else {
        context.deployment.alias.as_str()
    };
    spec.child("mode").mark(
        crate::report::KeyImportStatus::Mapped,
        "",
        "selects the chart",
    );
    let chart = match kind {
        "Redis" => "redis",
        "RedisCluster" => "redis-cluster",
        _ => "redis-sentinel",
    };
    let mut draft = ValuesDraft::new(chart, context.name())?;
    let (name, image) = (
        draft.name.clone(),
        spec.at("kubernetesConfig.image global.image imageName"),
    );
    image::server(
        &mut draft,
        context,
        &image,
        Product::of(&image.text()),
        (8, 2),
    );
    if kind == "RedisSentinel" {
        spec.at("redisSentinelConfig.redisReplicationName").unsupported("the servers have default values; import the RedisReplication together with this resource");
        let secret = spec.at("redisSentinelConfig.redisReplicationPassword.secretKeyRef kubernetesConfig.redisSecret");
        security::operator_password(&mut draft, &secret.child("name"));
        draft.copy("authentication.secretKey", &secret.child("key"));
        sentinels(
            &mut draft,
            context,
            spec,
            &format!("{name}-sentinel"),
            "myMaster",
        );
        return Ok(draft);
    }
    security::operator_password(&mut draft, &spec.at("kubernetesConfig.redisSecret.name"));
    match kind {
        "Redis" => keep_name(&mut draft, &name, "Master"),
        "RedisCluster" => cluster(&mut draft, spec, &name),
        _ => replication(&mut draft, context, &name),
    }
    services(&mut draft, &spec.at("kubernetesConfig.service"), "outside");
    let has_storage = !spec.at("storage.volumeClaimTemplate").is_empty();
    if !has_storage {
        storage::ephemeral(&mut draft, &InputKey::default(), "persistence.storage");
    }
    apply(&mut draft, spec, SERVERS, "");

    configuration(&mut draft, context, has_storage);
    if chart == "redis-sentinel" {
        sentinel::storage(&mut draft);
    }
    Ok(draft)
}

fn configuration(draft: &mut ValuesDraft, context: &ImportContext<'_>, has_storage: bool) {
    let (spec, is_cluster) = (context.root(), draft.chart == "redis-cluster");
    let mut conf = RedisConfig::default();
    let mut persistent = spec
        .child("persistenceEnabled")
        .or(has_storage && !is_cluster);
    if !has_storage {
        persistent.not_needed("has no effect without storage");
        persistent = InputKey::implied(false);
    }
    if persistent.switch(false) {
        conf.text(&InputKey::implied("save 900 1 300 10 60 10000"));
    }
    conf.push("appendonly", persistent);
    if is_cluster {
        conf.text(&InputKey::implied(
            "cluster-node-timeout 5000\ncluster-require-full-coverage no",
        ));
        spec.at("redisConfig.additionalRedisConfig")
            .not_needed(IGNORED);
        spec.at("redisLeader.redisConfig.dynamicConfig")
            .not_needed(IGNORED);
    }
    let section = if is_cluster {
        spec.child("redisLeader")
    } else {
        spec.clone()
    };
    let files = context.config_map(&section.at("redisConfig.additionalRedisConfig"));
    conf.text(&files.child("redis-additional.conf"));
    conf.dynamic(&spec.at("redisConfig.dynamicConfig"));
    if !spec.child("acl").is_empty() {
        conf.push("aclfile", spec.child("acl"));
    }
    conf.apply(draft);
    files.not_needed(IGNORED);
}

fn cluster(draft: &mut ValuesDraft, spec: &InputKey, name: &str) {
    let (leaders, followers) = (
        spec.at("redisLeader.replicas clusterSize size"),
        spec.at("redisFollower.replicas clusterSize size"),
    );
    let (shards, replicas) = (leaders.count(3).max(1), followers.count(3));
    draft.change(
        "shards.count",
        shards.max(3),
        &leaders,
        if shards < 3 {
            "raised to the minimum of 3 shards"
        } else {
            ""
        },
    );
    let note = if replicas.is_multiple_of(shards) {
        ""
    } else {
        "rounded up, because all shards have the same number of replicas"
    };
    draft.change(
        "shards.replicasPerShard",
        replicas.div_ceil(shards),
        &followers,
        note,
    );
    spec.child("clusterSize")
        .not_needed("the leader and follower counts take precedence");
    for role in ["leader", "follower", "master"] {
        keep_name(draft, &format!("{name}-{role}"), "Client");
    }
}

fn replication(draft: &mut ValuesDraft, context: &ImportContext<'_>, name: &str) {
    let (size, embedded) = (
        context.root().child("clusterSize"),
        context.root().child("sentinel"),
    );
    let separate = context.all("RedisSentinel").into_iter().find(|object| {
        object
            .at("spec.redisSentinelConfig.redisReplicationName")
            .is(name)
    });
    if let Some(object) = separate {
        sentinels(
            draft,
            context,
            &object.child("spec"),
            &format!("{}-sentinel", object.at("metadata.name").text()),
            "myMaster",
        );
    } else if embedded.is_empty() {
        draft.assume("haproxy.enabled", true, "Sentinel and HAProxy replace the operator's failover; clients need no Sentinel support");
    } else {
        sentinels(
            draft,
            context,
            &embedded,
            &format!("{name}-s-hl"),
            "mymaster",
        );
    }
    sentinel::servers(draft, size.count(3), &size);
    keep_name(draft, &format!("{name}-master"), "Master");
    keep_name(draft, &format!("{name}-replica"), "Replicas");
    keep_name(draft, name, "Client");
    if crate::deployment::is_name(name) {
        draft.step(format!(
            "Before you install a standby of the source, pause its operator, which would otherwise keep resetting the Sentinels:\n\
             {} annotate redisreplication {name} redisreplication.opstreelabs.in/skip-reconcile=true",
            context.kubectl()
        ));
    }
}

fn sentinels(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    spec: &InputKey,
    service: &str,
    master: &str,
) {
    let size = spec.at("clusterSize size");
    sentinel::count(draft, size.count(3), &size);
    apply(
        draft,
        &InputKey::implied(
            json!({"masterGroupName": master, "quorum": 2, "failoverTimeout": 10_000}),
        ),
        sentinel::SETTINGS,
        "",
    );
    let files = context.config_map(&spec.at("redisSentinelConfig.additionalSentinelConfig"));
    apply(draft, spec, SENTINELS, "");
    sentinel::configuration(draft, &files.child("redis-sentinel-additional.conf"), "");
    files.not_needed(IGNORED);
    draft.copy("sentinels.metrics", &spec.at("redisExporter.enabled"));
    keep_name(draft, service, "Sentinel");
    finish(spec);
}

fn services(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    apply(
        draft,
        key,
        &[(
            "includeBusPort *.includeBusPort *.enabled headless.type",
            NotNeeded("the chart creates its own Services"),
        )],
        "",
    );
    service(draft, key, group);
    if key.at("additional.enabled").switch(true) {
        service(draft, &key.child("additional"), group);
    }
}
