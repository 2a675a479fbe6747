//! The `redis` and `valkey` charts of `CloudPirates`. Their `replicaCount` includes the masters.

use super::conf::RedisConfig;
use super::{security, sentinel};
use crate::bitnami::{self, ImportedRelease};
use crate::kubernetes::pod;
use crate::kubernetes::service::{keep_name, service};
use crate::options::SourceFormat;
use crate::prelude::*;

const INTERNAL: &str = "internal to the source's chart";

const ROOT: Table = &[
    (
        "tls auth.acl pdb ingress gatewayAPI.httpRoute externalMaster externalReplica customScripts.* cluster.externalAccess",
        Optional,
    ),
    ("tls", With(security::tls, "")),
    (
        "auth.acl",
        Unsupported("declare ACL users in authentication.users, with passwords from Secrets"),
    ),
    (
        "auth.metrics",
        NotNeeded("the exporter always has the password"),
    ),
    (
        "externalMaster externalReplica",
        Unsupported("use replication.role: Standby"),
    ),
    ("customScripts", Unsupported(pod::OWN_START)),
    ("ingress gatewayAPI extraPorts", Unsupported(NO_EQUIVALENT)),
    (
        "cluster.externalAccess",
        Unsupported("set outside.loadBalancers or outside.nodePorts"),
    ),
    (
        "cluster.announceHostnames",
        Changed("redirects use pod IPs, or host names with TLS"),
    ),
    (
        "config.mountPath initContainer clusterInitJob useDeployment ipFamily cluster.startupSleepTime",
        NotNeeded(INTERNAL),
    ),
    ("metrics.tls", Only("false", NO_EQUIVALENT)),
    (
        "master primary replica commonConfiguration",
        NotNeeded("a key of Bitnami's chart, which the source ignores"),
    ),
];

const SENTINEL: Table = &[
    ("config .", Group(sentinel::SETTINGS, "")),
    ("image", NotNeeded("Sentinels run the server image")),
    (
        "*ShutdownWaitFailover preStop discoveryTimeout monitorTarget",
        NotNeeded(INTERNAL),
    ),
    ("masterService masterProxy", Optional),
    ("masterService masterProxy", With(master_service, "")),
    ("service", With(service, "outside")),
    (".", Group(pod::POD, "sentinels")),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let root = context.root();
    let is_valkey = context.deployment.source == SourceFormat::CloudPiratesValkey;
    let (architecture, count) = (root.child("architecture"), root.child("replicaCount"));
    if !is_one_of(&architecture.text(), "standalone replication cluster") {
        architecture.unsupported("expected standalone, replication or cluster");
    }
    let replicas = if architecture.is("replication") {
        count.count(3).saturating_sub(1)
    } else {
        0
    };
    let has_sentinel = architecture.is("replication") && root.at("sentinel.enabled").switch(false);
    let chart = if architecture.is("cluster") {
        "redis-cluster"
    } else {
        sentinel::chart(context, has_sentinel, replicas)
    };
    let mut draft = ValuesDraft::new(chart, context.name())?;
    let (product, series) = if is_valkey {
        ("valkey", (9, 1))
    } else {
        ("redis", (8, 10))
    };
    let release = ImportedRelease::other(&mut draft, context, product, series);
    let (name, auth) = (&release.full_name, root.child("auth"));
    security::chart_password(
        &mut draft,
        &release,
        &auth,
        &auth.child("enabled"),
        if is_valkey {
            "password"
        } else {
            "redis-password"
        },
    );
    let mut conf = RedisConfig::default();
    let mut group = "outside";
    if chart == "redis-cluster" {
        cluster(&mut draft, root, &mut conf);
        keep_name(&mut draft, name, "Client");
    } else if has_sentinel {
        let section = root.child("sentinel");
        sentinel::servers(&mut draft, replicas + 1, &count);
        sentinel::count(&mut draft, replicas + 1, &InputKey::default());
        sentinel::defaults(
            &mut draft,
            (1_500, 15_000),
            &[&architecture, &section.child("enabled")],
        );
        sentinel::require_password(&mut draft, &auth.child("sentinel"), "auth.sentinel", true);
        sentinel::place_like_servers(&mut draft, root);
        apply(&mut draft, &section, SENTINEL, "");
        keep_name(&mut draft, name, "Replicas");
        keep_name(&mut draft, &format!("{name}-sentinel"), "Sentinel");
    } else {
        group = sentinel::plain_replicas(
            &mut draft,
            replicas,
            &architecture,
            (&count, "replicaCount"),
        );
        keep_name(&mut draft, name, "Master");
    }
    if replicas > 0 && (!has_sentinel || draft.get("haproxy.enabled") == true) {
        keep_name(&mut draft, &format!("{name}-master"), "Master");
    }
    if !has_sentinel {
        apply(
            &mut draft,
            root,
            &[(
                "sentinel auth.sentinel",
                NotNeeded("the source runs no Sentinel"),
            )],
            "",
        );
    }
    service(&mut draft, &root.child("service"), group);
    bitnami::persistence(&mut draft, root, "persistence.storage");
    configuration(context, is_valkey, &mut conf);
    if chart != "redis-cluster" {
        apply(
            &mut draft,
            root,
            &[(
                "cluster clusterReplicaCount",
                NotNeeded("the source is no cluster"),
            )],
            "",
        );
    }
    apply(&mut draft, root, ROOT, "");
    release.workload(&mut draft, root);
    conf.apply(&mut draft);
    release.common(&mut draft);
    if chart == "redis-sentinel" {
        sentinel::storage(&mut draft);
    }
    Ok(draft)
}

fn cluster(draft: &mut ValuesDraft, root: &InputKey, conf: &mut RedisConfig) {
    let (nodes, replicas) = (
        root.child("replicaCount"),
        root.child("clusterReplicaCount"),
    );
    super::bitnami_cluster::shards(draft, (&nodes, 3), (&replicas, 0));
    root.child("architecture").mark(
        crate::report::KeyImportStatus::Mapped,
        "",
        "selects the chart",
    );
    conf.push("appendonly", InputKey::implied("yes"));
    conf.push(
        "cluster-node-timeout",
        root.at("cluster.config.nodeTimeout").or(15_000),
    );
    conf.push(
        "cluster-require-full-coverage",
        root.at("cluster.config.requireFullCoverage").or(true),
    );
}

/// Adds the directives in the order in which the source's server reads them.
fn configuration(context: &ImportContext<'_>, is_valkey: bool, conf: &mut RedisConfig) {
    let (root, section) = (context.root(), context.root().child("config"));
    let existing = section.child("existingConfigmap");
    if !existing.is_empty() {
        let name =
            Some(section.child("existingConfigmapKey").text()).filter(|name| !name.is_empty());
        conf.text(
            &context
                .config_map(&existing)
                .child(name.as_deref().unwrap_or(if is_valkey {
                    "valkey.conf"
                } else {
                    "redis.conf"
                })),
        );
        section.not_needed("existingConfigmap takes precedence");
    } else if is_valkey {
        let (limit, policy, save) = (
            section.child("maxMemory"),
            section.child("maxMemoryPolicy"),
            section.child("save"),
        );
        if limit.is_empty() {
            policy.not_needed("the source applies it only with config.maxMemory");
        } else {
            conf.push("maxmemory", limit);
            conf.push("maxmemory-policy", policy.or("allkeys-lru"));
        }
        conf.push("save", save.or("900 1 300 10 60 10000"));
        conf.text(&section.child("extraConfig"));
    } else {
        conf.text(&section.child("content"));
        if root.at("persistence.enabled").boolean() == Some(false) {
            conf.push("save", InputKey::implied(""));
        }
    }
    conf.text(&root.child("extraConfig"));
    // Whether `extraFlags` can override the password differs: the Redis chart appends its password to the configuration
    // file, while the Valkey chart passes it as the last flag.
    let flags = root.child("extraFlags");
    if is_valkey {
        conf.flags(&flags);
    }
    if root.at("auth.enabled").condition(true) {
        conf.prefer_chart_password();
    }
    if !is_valkey {
        conf.flags(&flags);
        if root.at("auth.acl.enabled").switch(false) {
            conf.push("aclfile", root.at("auth.acl"));
        }
    }
}

fn master_service(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    draft.change(
        "haproxy.enabled",
        true,
        &key.child("enabled"),
        "HAProxy routes to the current master",
    );
    service(
        draft,
        &if key.child("service").is_given() {
            key.child("service")
        } else {
            key.clone()
        },
        "haproxy.service",
    );
    key.changed("the chart configures HAProxy itself");
}
