//! The `redis-ha` chart, whose pods each run a server and a Sentinel.

use super::conf::{RedisConfig, rename_command};
use super::{security, sentinel};
use crate::bitnami::{self, ImportedRelease};
use crate::kubernetes::service::{FIXED_PORTS, keep_name, service};
use crate::kubernetes::{pod, scheduling, storage};
use crate::prelude::*;

const INTERNAL: &str = "internal to the source's chart";

const ROOT: Table = &[
    (
        "haproxy haproxy.readOnly haproxy.tls haproxy.networkPolicy exporter topologySpreadConstraints prometheusRule",
        Optional,
    ),
    ("haproxy.enabled", To("haproxy.enabled")),
    ("haproxy.service", With(service, "haproxy.service")),
    (
        "haproxy.readOnly",
        Changed("use an entry of extraServices with the role Replicas, on port 6379"),
    ),
    ("haproxy", Group(sentinel::HAPROXY, "haproxy")),
    ("exporter.enabled", To("metrics.enabled")),
    ("exporter.serviceMonitor", Optional),
    ("exporter", Group(pod::EXPORTER, "")),
    ("exporter .", Group(bitnami::MONITORING, "")),
    ("topologySpreadConstraints", With(spread, "server")),
    ("labels", To("server.pod.labels")),
    (
        "redis.annotations",
        Unsupported("only commonAnnotations applies to StatefulSets"),
    ),
    ("extraLabels", To("commonLabels")),
    ("extraInitContainers", To("server.pod.initContainers")),
    ("redis.masterGroupName", To("masterName")),
    ("redis.port", Only("6379 0", FIXED_PORTS)),
    (
        "redis.lifecycle sentinel.lifecycle",
        Changed("the chart fails over before a master stops"),
    ),
    (
        "redis.customCommand redis.customArgs sentinel.customCommand sentinel.customArgs",
        Unsupported(pod::OWN_START),
    ),
    ("redis", Group(pod::POD, "server")),
    ("sentinel sentinel.config", Group(sentinel::SETTINGS, "")),
    (
        "sentinel.password sentinel.existingSecret sentinel.authKey",
        Changed("Sentinels use the password of the servers"),
    ),
    ("sentinel", Group(pod::POD, "sentinels")),
    (
        "splitBrainDetection split_brain_detection configmapTest init hostPath.chown restore.timeout restore.existingSecret",
        NotNeeded(INTERNAL),
    ),
    (
        "restore",
        Unsupported("use restore.enabled with a dump.rdb file"),
    ),
    (
        "ro_replicas",
        Unsupported("every replica can become the master"),
    ),
    ("additionalAffinities", With(scheduling::affinity, "server")),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let root = context.root();
    let mut draft = ValuesDraft::new("redis-sentinel", context.name())?;
    let release = ImportedRelease::other(&mut draft, context, "redis-ha", (8, 8));
    let count = root.child("replicas");
    sentinel::servers(&mut draft, count.count(3), &count);
    sentinel::count(&mut draft, count.count(3), &InputKey::default());
    sentinel::defaults(&mut draft, (10_000, 180_000), &[]);
    draft.assume("sentinels.parallelSyncs", 5, "");
    password(&mut draft, &release);
    tls(&mut draft, root);
    let hard = root.child("hardAntiAffinity").or(true);
    if root.child("affinity").is_empty() {
        for group in ["servers", "sentinels.pod"] {
            scheduling::set_anti_affinity(
                &mut draft,
                group,
                if hard.switch(true) { "Hard" } else { "Soft" },
                &hard,
            );
        }
    }
    hard.not_needed("affinity takes precedence");
    volume(&mut draft, root);
    let mut conf = configuration(&mut draft, root);
    // The redis-ha chart appends its password to the generated configuration. With
    // `redis.customConfig`, it sets the password only where that text has the placeholder
    // `replace-default-auth`.
    if root.child("auth").condition(false)
        && (root.at("redis.customConfig").is_empty() || conf.requires("replace-default-auth"))
    {
        conf.prefer_chart_password();
    }
    sentinel::configuration(&mut draft, &root.at("sentinel.customConfig"), "");
    apply(&mut draft, root, ROOT, "");
    sentinel::place_like_servers(&mut draft, root);
    apply(&mut draft, root, pod::POD, "server");
    conf.apply(&mut draft);
    release.common(&mut draft);
    sentinel::storage(&mut draft);
    keep_name(&mut draft, &release.full_name, "Client");
    if draft.get("haproxy.enabled") == true {
        keep_name(
            &mut draft,
            &format!("{}-haproxy", release.full_name),
            "Master",
        );
    }
    draft.step(
        "Point clients that list the source's -announce- Services at the new Sentinel Service.",
    );
    Ok(draft)
}

fn password(draft: &mut ValuesDraft, release: &ImportedRelease<'_>) {
    let root = release.context.root();
    let (enabled, key) = (root.child("auth"), root.child("authKey").or("auth"));
    if enabled.condition(false) {
        draft.set("authentication.source", "Secret", &enabled);
        release.password(
            draft,
            &root.child("redisPassword"),
            &root.child("existingSecret"),
            &InputKey::default(),
            "auth",
        );
        draft.copy("authentication.secretKey", &key);
    } else {
        draft.set("authentication.source", "None", &enabled);
        apply(
            draft,
            root,
            &[(
                "redisPassword existingSecret authKey",
                NotNeeded("authentication is disabled"),
            )],
            "",
        );
    }
    if root.at("sentinel.auth").condition(false) {
        draft.protection = Some(sentinel::PROTECTED);
    }
    sentinel::require_password(draft, &root.at("sentinel.auth"), "sentinel.auth", false);
}

/// Maps TLS, which is on if the TLS port is set. The plaintext port stays open unless it is 0.
fn tls(draft: &mut ValuesDraft, root: &InputKey) {
    let port = root.at("redis.tlsPort");
    if !port.is_empty() {
        security::tls(draft, &root.child("tls"), "");
        let files = [("certFile", "redis.crt"), ("keyFile", "redis.key")];
        security::certificate_names(draft, &root.child("tls"), files);
        draft.set(
            "tls.enforced",
            root.at("redis.port").is("0"),
            &root.at("redis.port"),
        );
        let clients = root.at("redis.authClients");
        if !is_one_of(&clients.text(), "no optional false") {
            security::client_certificates(draft, &clients, "redis.authClients");
        }
        apply(
            draft,
            root,
            &[(
                "*.tlsPort *.tlsReplication *.authClients",
                Changed("the chart uses the ports 6380 and 26380, also for replication"),
            )],
            "",
        );
    }
    apply(
        draft,
        root,
        &[(
            "tls *.tlsReplication *.authClients",
            NotNeeded("TLS is off"),
        )],
        "",
    );
}

fn volume(draft: &mut ValuesDraft, root: &InputKey) {
    const GROUP: &str = "persistence.storage";
    let (key, path) = (root.child("persistentVolume"), root.at("hostPath.path"));
    let enabled = key.child("enabled");
    if enabled.switch(true) {
        draft.set("persistence.storage.mode", "StorageClass", &enabled);
        draft.assume("persistence.storage.size", "10Gi", "");
        apply(draft, &key, storage::CLAIM, GROUP);
        apply(
            draft,
            root,
            &[("hostPath emptyDir", NotNeeded("the source uses PVCs"))],
            "",
        );
    } else if path.is_empty() {
        storage::ephemeral(draft, &enabled, GROUP);
        apply(draft, &root.child("emptyDir"), storage::EMPTY_DIR, GROUP);
        key.not_needed("persistence is disabled");
    } else {
        draft.set("persistence.storage.mode", "HostPath", &enabled);
        draft.copy("persistence.storage.hostPath", &path);
        key.not_needed("the source uses a host path");
    }
}

fn configuration(draft: &mut ValuesDraft, root: &InputKey) -> RedisConfig {
    let (mut conf, custom) = (RedisConfig::default(), root.at("redis.customConfig"));
    if !custom.is_empty() {
        apply(
            draft,
            root,
            &[(
                "redis.config redis.disableCommands",
                NotNeeded("customConfig takes precedence"),
            )],
            "",
        );
        conf.text(&custom);
        return conf;
    }
    for command in root
        .at("redis.disableCommands")
        .or(json!(["FLUSHDB", "FLUSHALL"]))
        .items()
    {
        rename_command(draft, &command, &command.text(), "");
    }
    let defaults = json!({"min-replicas-to-write": 1, "min-replicas-max-lag": 5, "maxmemory-policy": "volatile-lru", "save": "900 1"});
    for (name, value) in InputKey::implied(defaults)
        .merged(&root.at("redis.config"))
        .fields()
    {
        for line in value
            .items()
            .into_iter()
            .chain([value.clone()])
            .filter(|line| !line.text().is_empty())
        {
            conf.push(&name, line);
        }
    }
    conf
}

fn spread(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    let setting = |name: &str, default: &str| {
        Some(key.child(name).text())
            .filter(|text| !text.is_empty())
            .unwrap_or_else(|| default.to_owned())
    };
    let constraint = json!({
        "topologyKey": setting("topologyKey", "topology.kubernetes.io/zone"),
        "maxSkew": setting("maxSkew", "1").parse::<u32>().ok(),
        "whenUnsatisfiable": setting("whenUnsatisfiable", "ScheduleAnyway"),
    });
    for group in ["servers", "sentinels.pod"] {
        draft.set(
            &format!("{group}.topologySpread[]"),
            constraint.clone(),
            key,
        );
    }
}
