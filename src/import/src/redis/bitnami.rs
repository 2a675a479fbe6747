//! Bitnami's `redis` and `valkey` charts, including the key names before `redis` chart 14.

use super::conf::{RedisConfig, rename_command};
use super::{security, sentinel};
use crate::bitnami::{self, IGNORED, ImportedRelease, PARENTS};
use crate::kubernetes::service::{FIXED_PORTS, keep_name, service};
use crate::kubernetes::{pod, scheduling, storage};
use crate::prelude::*;
use crate::protection::point_out;
use crate::version::{Product, Series, numbers};

const OWN_PASSWORD: &str =
    "replicas cannot have their own password or ACL; all servers use authentication";

const ROOT: Table = &[
    ("tls auth.acl", Optional),
    ("tls", With(security::tls, "")),
    ("auth.acl", With(security::bitnami_users, "")),
    (
        "auth.usePasswordFile* useHostnames nameResolution*",
        NotNeeded("internal to Bitnami's chart"),
    ),
    ("auth.username auth.database", NotNeeded(PARENTS)),
    // Keys that the imported chart version ignores: the old or new names of keys that chart 14
    // renamed, whichever this version does not use, and top-level keys that belong in the master or
    // replica section.
    (
        "usePassword password existingSecret* cluster slave configmap redisPort persistence resources* replicaCount replicas service \
      *Probe extraEnvVars extraFlags nodeSelector tolerations affinity podAnnotations podLabels priorityClassName securityContext \
      *SecurityContext disableCommands configuration",
        NotNeeded(IGNORED),
    ),
];

const LEGACY: Table = &[
    ("redisPort", Only("6379", FIXED_PORTS)),
    (
        "persistence.existingClaim",
        Unsupported("existing volumes are not adopted; the data is moved to new PVCs"),
    ),
    (
        "auth architecture replica commonConfiguration",
        NotNeeded(IGNORED),
    ),
];

const SERVERS: Table = &[
    ("image", NotNeeded(IGNORED)),
    (
        "count replicaCount",
        Only(
            "1",
            "the chart runs one master; install one release for each",
        ),
    ),
    (
        "externalMaster externalPrimary autoscaling.hpa autoscaling.vpa autoscaling",
        Optional,
    ),
    (
        "externalMaster externalPrimary",
        Unsupported("use replication.role: Standby"),
    ),
    ("autoscaling", Unsupported(NO_EQUIVALENT)),
];

const SENTINEL: Table = &[
    (".", Group(sentinel::SETTINGS, "")),
    ("configuration configmap", With(sentinel::configuration, "")),
    (
        "image.registry image.repository image.tag image.digest image.pullPolicy image.debug",
        NotNeeded("Sentinels run the server image"),
    ),
    (
        "get* automateClusterRecovery *ShutdownWaitFailover replicaSyncCheck staticID initialCheckTimeout cleanDelaySeconds \
      containerPorts port service.create*",
        NotNeeded("internal to Bitnami's chart"),
    ),
    (
        "masterService externalAccess externalMaster externalPrimary",
        Optional,
    ),
    ("masterService", With(service, "haproxy.service")),
    ("service externalAccess.service", With(service, "outside")),
    (
        "externalAccess.enabled",
        Choice("outside.type", &[("true", "LoadBalancer")]),
    ),
    (
        "externalMaster externalPrimary",
        Unsupported("use replication.role: Standby"),
    ),
    (
        "annotations",
        Unsupported("only commonAnnotations applies to StatefulSets"),
    ),
    ("replicas replicaCount", NotNeeded(IGNORED)),
    (".", Group(pod::POD, "sentinels")),
];

/// The keys that decide whether the source has replicas and Sentinels.
struct TopologyKeys {
    is_legacy: bool,
    product: &'static str,
    /// `master` or `primary`.
    role: &'static str,
    architecture: InputKey,
    is_replicated: bool,
    replica: InputKey,
    count: InputKey,
    replicas: u32,
}

/// Whether the values have only the key names from before `redis` chart 14.
fn has_legacy_keys(root: &InputKey) -> bool {
    root.at("usePassword cluster.enabled cluster.slaveCount slave configmap")
        .is_given()
        && !root
            .at("auth architecture replica commonConfiguration")
            .is_given()
}

/// The major and minor server version that `--source-version` or the image tag states.
fn stated_series(context: &ImportContext<'_>) -> Option<Series> {
    let tag = numbers(&context.root().at("image.tag").text());
    let series = |version: &[u32]| Product::Redis.series(version);
    series(&context.server_version).or_else(|| series(&tag))
}

/// Requires a password and asks for the chart version if key names from before chart 14 appear with
/// Redis 6.2 or later. Charts both before and after 14 shipped Redis 6.2, and the later ones ignore
/// those keys.
fn handle_ambiguous_chart_version(draft: &mut ValuesDraft, context: &ImportContext<'_>) {
    if context.chart_version.is_empty()
        && has_legacy_keys(context.root())
        && stated_series(context).is_some_and(|series| series >= (6, 2))
    {
        draft.protection = Some("the source's chart may ignore usePassword");
        draft.step("Import again with the chart version, as in --source-version chart-18.6.2. From version 14, the chart ignores keys such as usePassword and cluster.");
    }
}

impl TopologyKeys {
    fn of(context: &ImportContext<'_>) -> Self {
        let root = context.root();
        let product = context.deployment.source.bitnami_chart().unwrap_or("redis");
        // Old key names suggest a chart before version 14 only with Redis 6 or older, or an unknown
        // Redis version, because those charts never shipped Redis 7.
        let looks_legacy =
            has_legacy_keys(root) && stated_series(context).is_none_or(|series| series.0 < 7);
        let is_legacy = product == "redis"
            && context
                .chart_version
                .first()
                .map_or(looks_legacy, |major| *major < 14);
        let [architecture, replica, count] = if is_legacy {
            ["cluster.enabled", "slave", "cluster.slaveCount"]
        } else {
            ["architecture", "replica", "replica.replicaCount"]
        }
        .map(|path| root.at(path));
        if !is_one_of(&architecture.text(), "standalone replication true false") {
            architecture.unsupported("expected standalone or replication");
        }
        let is_replicated = !is_one_of(&architecture.text(), "standalone false");
        // Bitnami's `valkey` chart calls the section `primary` from version 2 on, and `master`
        // before.
        let says_primary = product == "valkey"
            && context.chart_version.first().map_or(
                root.child("primary").is_given() || !root.child("master").is_given(),
                |major| *major >= 2,
            );
        let replicas = if is_replicated {
            count.count(if is_legacy { 2 } else { 3 })
        } else {
            0
        };
        Self {
            is_legacy,
            product,
            role: if says_primary { "primary" } else { "master" },
            architecture,
            is_replicated,
            replica,
            count,
            replicas,
        }
    }
}

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let (root, layout) = (context.root(), TopologyKeys::of(context));
    let has_sentinel = layout.is_replicated && root.at("sentinel.enabled").switch(false);
    let mut draft = ValuesDraft::new(
        sentinel::chart(context, has_sentinel, layout.replicas),
        context.name(),
    )?;
    let release = ImportedRelease::new(
        &mut draft,
        context,
        layout.product,
        layout.is_legacy.then_some((6, 2)),
    );
    handle_ambiguous_chart_version(&mut draft, context);
    let (auth, enabled) = if layout.is_legacy {
        apply(&mut draft, root, LEGACY, "");
        for name in ["securityContext", "containerSecurityContext"] {
            apply(
                &mut draft,
                &root.child(name).nested(name),
                pod::POD,
                "server",
            );
        }
        (root.clone(), root.child("usePassword"))
    } else {
        (root.child("auth"), root.at("auth.enabled"))
    };
    security::bitnami_password(&mut draft, &release, &auth, &enabled, layout.product);
    root.child(if layout.role == "master" {
        "primary"
    } else {
        "master"
    })
    .not_needed(IGNORED);

    let servers = if has_sentinel {
        with_sentinel(&mut draft, &release, &layout);
        layout.replica.clone()
    } else {
        without_sentinel(&mut draft, &release, &layout);
        root.child(layout.role)
    };
    release.workload(&mut draft, &servers);
    bitnami::persistence(&mut draft, &servers, "persistence.storage");
    apply(&mut draft, &servers, SERVERS, "");
    configuration(&mut draft, context, &layout, &servers, has_sentinel);
    apply(&mut draft, root, ROOT, "");
    release.common(&mut draft);
    if draft.chart == "redis-sentinel" {
        sentinel::storage(&mut draft);
    }
    Ok(draft)
}

fn configuration(
    draft: &mut ValuesDraft,
    context: &ImportContext<'_>,
    layout: &TopologyKeys,
    servers: &InputKey,
    has_sentinel: bool,
) {
    let existing = context.root().child("existingConfigmap");
    let common = context.root().child(if layout.is_legacy {
        "configmap"
    } else {
        "commonConfiguration"
    });
    let mut files = [
        common.or("appendonly yes\nsave \"\""),
        servers.at("configuration configmap"),
    ];
    let disabled = servers
        .child("disableCommands")
        .or(json!(["FLUSHDB", "FLUSHALL"]));
    let data = context.config_map(&existing);
    if layout.replicas > 0 && !has_sentinel {
        point_out(&data.child("replica.conf"), OWN_PASSWORD);
    }
    if data.is_given() {
        for key in files.iter().chain([&disabled]) {
            key.not_needed("existingConfigmap takes precedence");
        }
        files = [
            layout.product,
            if has_sentinel { "replica" } else { layout.role },
        ]
        .map(|name| data.child(&format!("{name}.conf")));
    } else {
        for key in disabled.items().iter().chain([&disabled]) {
            for command in key.text().split_terminator(',') {
                rename_command(draft, key, command, "");
            }
        }
    }
    // Bitnami's pods with Sentinel read the common configuration last, so it overrides the master's
    // and the replicas' own.
    if has_sentinel {
        files.reverse();
    }
    let mut conf = RedisConfig::default();
    for file in &files {
        conf.text(file);
    }
    conf.flags(&servers.child("extraFlags"));
    conf.apply(draft);
}

fn without_sentinel(draft: &mut ValuesDraft, release: &ImportedRelease<'_>, layout: &TopologyKeys) {
    let root = release.context.root();
    let path = if layout.is_legacy {
        "cluster.slaveCount"
    } else {
        "replica.replicaCount"
    };
    let service_group = sentinel::plain_replicas(
        draft,
        layout.replicas,
        &layout.architecture,
        (&layout.count, path),
    );
    if layout.replicas > 0 {
        point_out(&layout.replica, OWN_PASSWORD);
    }
    if draft.chart == "redis-sentinel" {
        layout.replica.changed("replicas use the master's settings");
    }
    layout.replica.not_needed("the new release has no replicas");
    apply(
        draft,
        root,
        &[(
            "sentinel auth.sentinel",
            NotNeeded("the source runs no Sentinel"),
        )],
        "",
    );
    service(
        draft,
        &root.child(layout.role).child("service"),
        service_group,
    );
    keep_name(
        draft,
        &format!("{}-{}", release.full_name, layout.role),
        "Master",
    );
    if layout.replicas > 0 {
        keep_name(
            draft,
            &format!(
                "{}-{}",
                release.full_name,
                if layout.is_legacy {
                    "slave"
                } else {
                    "replicas"
                }
            ),
            "Replicas",
        );
    }
}

fn with_sentinel(draft: &mut ValuesDraft, release: &ImportedRelease<'_>, layout: &TopologyKeys) {
    let root = release.context.root();
    let (section, master) = (root.child("sentinel"), root.child(layout.role));
    for key in [&layout.architecture, &section.child("enabled")] {
        key.mark(
            crate::report::KeyImportStatus::Mapped,
            "",
            "selects the chart",
        );
    }
    if layout.is_legacy {
        apply(
            draft,
            &master.child("persistence"),
            storage::CLAIM,
            "persistence.storage",
        );
        master.changed("all servers use the settings of the slave section");
    }
    for key in [master, layout.replica.child("service")] {
        key.not_needed("Bitnami's chart ignores this key with Sentinel");
    }
    sentinel::servers(draft, layout.replicas, &layout.count);
    sentinel::count(draft, layout.replicas, &InputKey::default());
    let defaults = json!({"masterSet": format!("my{}", layout.role), "quorum": 2, "downAfterMilliseconds": 60_000, "failoverTimeout": 180_000});
    apply(draft, &InputKey::implied(defaults), sentinel::SETTINGS, "");

    sentinel::require_password(
        draft,
        &root.at("auth.sentinel sentinel.usePassword"),
        "auth.sentinel",
        true,
    );
    root.at("sentinel.usePassword").not_needed(IGNORED);
    keep_name(draft, &release.full_name, "Client");
    for path in [
        "masterService.enabled",
        "service.createMaster",
        "service.createPrimary",
    ] {
        if section.at(path).switch(false) {
            draft.change(
                "haproxy.enabled",
                true,
                &section.at(path),
                "HAProxy routes to the current master",
            );
            keep_name(
                draft,
                &format!("{}-{}", release.full_name, layout.role),
                "Master",
            );
        }
    }
    let placement = sentinel::place_like_servers(draft, &layout.replica);
    scheduling::presets(draft, &placement, "sentinels");
    bitnami::preset(draft, &section, "sentinels", "none");
    bitnami::persistence(draft, &section, "sentinels.storage");
    apply(draft, &section, SENTINEL, "");
}
