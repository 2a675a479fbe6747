//! The `rabbitmq` chart of `CloudPirates`.

use super::bitnami::{plugin_port, watermark};
use super::{conf, definitions, nodes};
use crate::bitnami::{self, ImportedRelease};
use crate::kubernetes::pod;
use crate::kubernetes::service::{keep_name, service};
use crate::prelude::*;

const ROOT: Table = &[
    (
        "config.memoryHighWatermark queueBalancing queueBalancing.*.* queueBalancing.autoRebalance ingress gatewayAPI.httpRoute customScripts.p*",
        Optional,
    ),
    ("config.memoryHighWatermark", With(watermark, "")),
    ("config.advancedConfiguration", To("tuning.advancedConfig")),
    (
        "config.logging.level",
        With(conf::setting, "log.console.level"),
    ),
    ("config.logging", Changed("the chart logs to the console")),
    ("additionalPlugins", With(nodes::plugins, "")),
    (
        "installPlugins",
        Unsupported(
            "plugins are not downloaded; build an image that has them, and set server.image",
        ),
    ),
    (
        "managementPlugin.enabled",
        Only("true", "the management plugin is always enabled"),
    ),
    (
        "auth.erlangCookie* auth.existingErlangCookieKey",
        NotNeeded("the new cluster has its own Erlang cookie"),
    ),
    (
        "peerDiscoveryK8sPlugin initContainer",
        NotNeeded("the chart forms the cluster itself"),
    ),
    (
        "queueBalancing.queueLeaderLocator",
        With(conf::setting, "queue_leader_locator"),
    ),
    (
        "queueBalancing.autoRebalance.enabled",
        To("queues.rebalance"),
    ),
    (
        "queueBalancing",
        Changed("the hook Jobs grow quorum queues and spread their leaders; see queues"),
    ),
    ("extraPorts.*", With(plugin_port, "")),
    ("service", With(service, "outside")),
    ("ingress", With(ingress, "")),
    (
        "gatewayAPI",
        Unsupported("add the HTTPRoute to extraManifests"),
    ),
    (
        "customScripts.initContainers",
        To("server.pod.initContainers"),
    ),
    ("customScripts", Unsupported(pod::OWN_START)),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let root = context.root();
    let mut draft = ValuesDraft::new("rabbitmq", context.name())?;
    let release = ImportedRelease::other(&mut draft, context, "rabbitmq", (4, 3));
    let (count, auth) = (root.child("replicaCount"), root.child("auth"));
    if count.count(1) > 1 && !root.at("peerDiscoveryK8sPlugin.enabled").switch(false) {
        count.unsupported("without peer discovery, the source's nodes are separate brokers; migrate each of them into the new cluster");
    }
    nodes::replicas(&mut draft, &count);
    if auth.child("enabled").switch(true) {
        draft.set("authentication.source", "Secret", &auth.child("enabled"));
        draft.copy(
            "authentication.username",
            &auth.child("username").or("admin"),
        );
        release.password(
            &mut draft,
            &auth.child("password"),
            &auth.child("existingSecret"),
            &auth.child("existingPasswordKey"),
            "password",
        );
    } else {
        auth.child("enabled").unsupported(
            "the chart has no guest user; give the clients a user from topology.users",
        );
        auth.not_needed("authentication is disabled");
    }
    release.workload(&mut draft, root);
    nodes::check_memory(&mut draft);
    bitnami::persistence(&mut draft, root, "persistence.storage");
    if draft.get("replicas") != 1 {
        draft.assume("queues.rebalance", false, "");
    }
    apply(&mut draft, root, ROOT, "");
    let loaders = conf::text(&mut draft, &root.at("config.extraConfiguration"), "");
    conf::resolve_dependent_settings(&mut draft);
    let is_loaded = load(&mut draft, &root.child("definitions"));
    definitions::add_from_input(&mut draft, context, &loaders, is_loaded);
    release.common(&mut draft);
    keep_name(&mut draft, &release.full_name, "Client");
    Ok(draft)
}

/// Maps the settings for loading RabbitMQ definitions, and returns whether the imported release
/// loads any.
fn load(draft: &mut ValuesDraft, key: &InputKey) -> bool {
    if !key.child("enabled").switch(false) {
        key.not_needed("disabled in the source");
        return false;
    }
    key.child("enabled").mapped("topology");
    key.child("autoReload")
        .changed("an upgrade applies changed definitions");
    let file = [
        ("existingConfigMap", "configMapName"),
        ("existingSecret", "secretName"),
    ]
    .into_iter()
    .find(|row| !key.child(row.0).is_empty());
    if let Some((name, field)) = file {
        draft.copy(&format!("topology.definitions.{field}"), &key.child(name));
        draft.copy(
            "topology.definitions.key",
            &key.child(&format!("{name}Key")).or("defs.json"),
        );
        key.not_needed("the existing file takes precedence");
    } else {
        apply(
            draft,
            key,
            &[("existing*", NotNeeded("no existing file is used"))],
            "",
        );
        definitions::declare(draft, key);
    }
    true
}

/// Two Ingresses cannot serve one host, so all Ingress settings are deferred until cutover.
fn ingress(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    const INGRESS: Table = &[
        ("className", To("ingress.className")),
        ("annotations", To("ingress.annotations")),
        ("tls.0.secretName", To("ingress.tlsSecretName")),
        (
            "tls.0.hosts hosts.0.paths.0.pathType",
            NotNeeded("follows from the host"),
        ),
        (
            "hosts.0.paths.0.path",
            Only(
                "/",
                "set management.pathPrefix, which is also the path of the Ingress",
            ),
        ),
        (
            "hosts tls",
            Unsupported("the Ingress has one host and one existing certificate"),
        ),
    ];
    let first = draft.assignments.len();
    draft.copy("ingress.host", &key.at("hosts.0.host").or("rabbitmq.local"));
    draft.defer("ingress.enabled", true, &key.child("enabled"));
    apply(draft, key, INGRESS, "");
    super::allow_plaintext_ingress(draft, key);
    for assignment in &mut draft.assignments[first..] {
        assignment.is_deferred = true;
    }
}
