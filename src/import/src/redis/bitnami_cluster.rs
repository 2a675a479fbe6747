//! Bitnami's `redis-cluster` and `valkey-cluster` charts.

use super::conf::RedisConfig;
use super::security;
use crate::bitnami::{self, IGNORED, ImportedRelease};
use crate::kubernetes::pod;
use crate::kubernetes::service::{keep_name, service};
use crate::prelude::*;

const ROOT: Table = &[
    ("tls cluster.externalAccess", Optional),
    ("tls", With(security::tls, "")),
    ("service", With(service, "outside")),
    ("cluster.externalAccess", With(external_access, "outside")),
    (
        "cluster.init cluster.update cluster.busPort cluster.activeDeadlineSeconds initJob updateJob",
        NotNeeded("hook Jobs create and scale the cluster"),
    ),
    ("statefulset", NotNeeded(pod::OWN_ORDER)),
    (
        "auth architecture master replica cluster.enabled minAvailable maxUnavailable resources* nodeSelector tolerations affinity *Probe",
        NotNeeded(IGNORED),
    ),
    (".", Group(pod::POD, "server")),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let root = context.root();
    let is_valkey = root.child("valkey").is_given()
        || context.deployment.source.name().contains("valkey")
        || (root.at("image.repository").text() + &context.deployment.alias).contains("valkey");
    let (product, chart) = if is_valkey {
        ("valkey", "valkey-cluster")
    } else {
        ("redis", "redis-cluster")
    };
    let mut draft = ValuesDraft::new("redis-cluster", context.name())?;
    let release = ImportedRelease::new(&mut draft, context, chart, None);

    shards(
        &mut draft,
        (&root.at("cluster.nodes"), 6),
        (&root.at("cluster.replicas"), 1),
    );
    security::bitnami_password(
        &mut draft,
        &release,
        root,
        &root.child("usePassword"),
        product,
    );
    let servers = root.child(product);
    release.workload(&mut draft, &servers);
    bitnami::persistence(&mut draft, root, "persistence.storage");
    let mut conf = RedisConfig::default();
    let base = servers.child("defaultConfigOverride");
    conf.text(&if base.is_empty() {
        InputKey::implied("save 900 1 300 10 60 10000")
    } else {
        base
    });
    conf.text(&servers.child("configmap"));
    conf.push("appendonly", servers.child("useAOFPersistence").or("yes"));
    conf.apply(&mut draft);
    apply(&mut draft, root, ROOT, "");
    release.common(&mut draft);
    keep_name(&mut draft, &release.full_name, "Client");
    Ok(draft)
}

/// Derives the shard count from the total node count and the replicas per shard. Each argument is a
/// key and its default.
pub(super) fn shards(draft: &mut ValuesDraft, nodes: (&InputKey, u16), replicas: (&InputKey, u16)) {
    let (total, per_shard) = (nodes.0.count(nodes.1), replicas.0.count(replicas.1) + 1);
    let shards = (total / per_shard).max(3);
    let note = if shards * per_shard == total {
        ""
    } else {
        "the chart runs at least 3 shards, all with the same number of replicas"
    };
    draft.change("shards.count", shards, nodes.0, note);
    draft.set("shards.replicasPerShard", per_shard - 1, replicas.0);
}

fn external_access(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    service(
        draft,
        &InputKey::implied(json!({"type": "LoadBalancer"})).merged(&key.child("service")),
        group,
    );
    apply(
        draft,
        key,
        &[(
            "enabled hostMode service.disableLoadBalancerIP",
            Changed("see outside in the values; with load balancers, redirects use host names"),
        )],
        "",
    );
}
