//! The Valkey project's chart. Version 1.0 renamed several keys, added Sentinel, and counts the master among the replicas.

use super::conf::RedisConfig;
use super::{accounts, security, sentinel};
use crate::bitnami::ImportedRelease;
use crate::kubernetes::service::{keep_name, service};
use crate::kubernetes::{pod, storage};
use crate::prelude::*;

const ROOT: Table = &[
    ("tls podDisruptionBudget haproxy", Optional),
    ("tls", With(tls, "")),
    ("haproxy.enabled", To("haproxy.enabled")),
    ("haproxy.service", With(service, "haproxy.service")),
    ("haproxy", Group(sentinel::HAPROXY, "haproxy")),
    ("env", With(environment, "server.pod.env")),
    ("extraEnv", To("server.pod.env")),
    ("extraInitContainers", To("server.pod.initContainers")),
    (
        "extraValkey* extraSecretValkeyConfigs",
        Only(
            "false",
            "use server.pod.volumes, and pass the settings as valkeyConfig",
        ),
    ),
    (
        "valkeyLogLevel",
        NotNeeded("the source's server ignores it"),
    ),
    ("deploymentStrategy", NotNeeded(pod::OWN_ORDER)),
    (
        "initResources",
        NotNeeded("applies to the source's init container"),
    ),
    (
        "workloadAnnotations",
        Unsupported("only commonAnnotations applies to StatefulSets"),
    ),
    (
        "replica.replicationUser",
        Changed("replicas use the default user"),
    ),
    (
        "replica.service",
        Changed("extraServices keeps the address at cutover"),
    ),
    (
        "replica.persistentVolumeClaimRetentionPolicy",
        Group(storage::RETENTION, "persistence.storage"),
    ),
    ("metrics.enabled", To("metrics.enabled")),
    ("metrics", Optional),
    ("metrics.exporter", Group(pod::EXPORTER, "")),
];

const VOLUME: Table = &[
    ("requestedSize", To(".size")),
    ("className", To(".className")),
    ("keepPvc keepOnUninstall", With(storage::keep, ".")),
    (
        "persistentVolumeClaimName hostPath",
        Unsupported("existing volumes are not adopted; the data is moved to new PVCs"),
    ),
    ("volumeName", NotNeeded("the chart names its PVCs")),
    (".", Group(storage::CLAIM, ".")),
];

const SENTINEL: Table = &[
    (".", Group(sentinel::SETTINGS, "")),
    ("extraConfig", With(sentinel::configuration, "")),
    ("password existingSecret", With(sentinel::password, "")),
    (
        "passwordKey monitorUser",
        Changed("Sentinels use the password of the servers"),
    ),
    (
        "preStop* *Seconds podDisruptionBudget",
        NotNeeded("internal to the source's chart"),
    ),
    ("service", With(service, "outside")),
    (
        "persistence",
        Changed("Sentinels always have PVCs; see sentinels.storage"),
    ),
    (".", Group(pod::POD, "sentinels")),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let root = context.root();
    let has_new_keys = root
        .at("persistence extraConfig extraEnv sentinel haproxy")
        .is_given()
        && !root.at("dataStorage replica.persistence").is_given();
    let is_new = context
        .chart_version
        .first()
        .map_or(has_new_keys, |major| *major > 0);
    let (switch, count) = (root.at("replica.enabled"), root.at("replica.replicas"));
    let replicas = match (switch.switch(false), is_new) {
        (false, _) => 0,
        (true, false) => count.count(2),
        (true, true) => count.count(3).saturating_sub(1),
    };
    let has_sentinel = replicas > 0 && root.at("sentinel.enabled").switch(false);
    let mut draft = ValuesDraft::new(
        sentinel::chart(context, has_sentinel, replicas),
        context.name(),
    )?;
    let release = ImportedRelease::other(&mut draft, context, "valkey", (9, 1));
    let name = &release.full_name;
    let mut conf = RedisConfig::default();
    users(&mut draft, &release, &mut conf);
    let group = if has_sentinel {
        let section = root.child("sentinel");
        sentinel::servers(&mut draft, replicas + 1, &count);
        sentinel::count(
            &mut draft,
            section.child("replicas").count(3),
            &section.child("replicas"),
        );
        sentinel::defaults(
            &mut draft,
            (5_000, 60_000),
            &[&switch, &section.child("enabled")],
        );
        apply(&mut draft, &section, SENTINEL, "");
        keep_name(&mut draft, &format!("{name}-sentinel"), "Sentinel");
        "outside"
    } else {
        root.child("sentinel")
            .not_needed("the source runs no Sentinel");
        sentinel::plain_replicas(&mut draft, replicas, &switch, (&count, "replica.replicas"))
    };
    service(&mut draft, &root.child("service"), group);
    volume(&mut draft, root, is_new, replicas > 0);
    let (minimum, lag) = (
        root.at("replica.minReplicasToWrite"),
        root.at("replica.minReplicasMaxLag"),
    );
    if draft.chart == "redis-sentinel" && minimum.count(0) > 0 {
        conf.push("min-replicas-to-write", minimum);
        conf.push("min-replicas-max-lag", lag.or(10));
    } else {
        minimum.not_needed("has no effect without replicas, or at 0");
        lag.not_needed("has no effect without a minimum");
    }
    root.at("replica.disklessSync")
        .not_needed("the server's default");
    apply(&mut draft, root, ROOT, "");
    release.workload(&mut draft, root);
    conf.text(&root.at("valkeyConfig extraConfig"));
    // With `auth.enabled`, the imported chart writes an ACL file, which overrides any
    // `requirepass`.
    if root.at("auth.enabled").condition(false) {
        conf.prefer_chart_password();
    }
    conf.apply(&mut draft);
    release.common(&mut draft);
    keep_name(
        &mut draft,
        name,
        if has_sentinel { "Replicas" } else { "Master" },
    );
    if replicas > 0 {
        keep_name(&mut draft, &format!("{name}-read"), "Replicas");
    }
    if draft.get("haproxy.enabled") == true && has_sentinel {
        keep_name(&mut draft, &format!("{name}-haproxy"), "Master");
    }
    if draft.chart == "redis-sentinel" {
        sentinel::storage(&mut draft);
    }
    Ok(draft)
}

fn volume(draft: &mut ValuesDraft, root: &InputKey, is_new: bool, has_replicas: bool) {
    const GROUP: &str = "persistence.storage";
    let key = root.at(match (is_new, has_replicas) {
        (true, _) => "persistence",
        (false, true) => "replica.persistence",
        (false, false) => "dataStorage",
    });
    let enabled = key.child("enabled");
    // Without a size, the imported chart uses an emptyDir even if persistence is enabled.
    let is_claimed =
        (has_replicas || enabled.switch(false)) && !key.at("size requestedSize").is_empty();
    if is_claimed
        || !key
            .at("persistentVolumeClaimName existingClaim hostPath")
            .is_empty()
    {
        draft.set(&format!("{GROUP}.mode"), "StorageClass", &enabled);
        apply(draft, &key, VOLUME, GROUP);
    } else {
        storage::ephemeral(draft, &enabled, GROUP);
        key.not_needed("the source uses an emptyDir");
    }
    for path in ["dataStorage", "replica.persistence"] {
        root.at(path)
            .not_needed("the source ignores it in this mode");
    }
}

fn users(draft: &mut ValuesDraft, release: &ImportedRelease<'_>, conf: &mut RedisConfig) {
    let auth = release.context.root().child("auth");
    let (enabled, existing) = (auth.child("enabled"), auth.child("usersExistingSecret"));
    if !enabled.condition(false) {
        draft.set("authentication.source", "None", &enabled);
        return auth.not_needed("authentication is disabled");
    }
    draft.set("authentication.source", "Secret", &enabled);
    let secret = if existing.is_empty() {
        release
            .context
            .copy_secret(draft, &format!("{}-auth", release.full_name))
    } else {
        existing.text()
    };
    draft.set("authentication.secretName", secret.as_str(), &existing);
    for (name, user) in auth.child("aclUsers").fields() {
        let key = if existing.is_empty() {
            format!("{name}-password")
        } else {
            user.child("passwordKey").or(name.as_str()).text()
        };
        let rules = user.child("permissions");
        user.child("password")
            .changed("the password is read from a Secret");
        if name == "default" {
            if !accounts::has_all_rights(&rules.text()) {
                rules.unsupported(accounts::DEFAULT_USER);
                accounts::withdraw_password(draft, accounts::RESTRICTED);
            }
            draft.set("authentication.secretKey", key, &user);
        } else {
            draft.set("authentication.users[]", json!({"name": name, "rules": rules.text(), "secretName": secret, "secretKey": key}), &user);
        }
    }
    let default = auth.at("aclUsers.default");
    let rules = default.child("permissions").text();
    if rules.split_whitespace().any(|rule| rule == "off") {
        accounts::generate_password(draft, accounts::NO_LOGIN);
    } else if !default.is_given() && !existing.is_empty() {
        draft.step("Set authentication.secretKey. The input does not show which key of the Secret holds the default user's password.");
    }
    conf.text(&auth.child("aclConfig"));
}

/// Maps TLS. Unlike the other charts, the Valkey chart requires no client certificates by default.
fn tls(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    security::tls(
        draft,
        &InputKey::implied(json!({"requireClientCertificate": false})).merged(key),
        "",
    );
    let files = [
        ("serverPublicKey", "server.crt"),
        ("serverKey", "server.key"),
    ];
    security::certificate_names(draft, key, files);
}

fn environment(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    for (name, value) in key.fields() {
        draft.set(
            &format!("{field}[]"),
            json!({"name": name, "value": value.text()}),
            &value,
        );
    }
}
