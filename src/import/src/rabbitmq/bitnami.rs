//! Bitnami's `rabbitmq` chart. Before chart 7, the server settings were in a `rabbitmq` section.

use super::{conf, definitions, nodes};
use crate::bitnami::{self, IGNORED, ImportedRelease};
use crate::deployment::is_name;
use crate::kubernetes::pod;
use crate::kubernetes::service::{keep_name, service};
use crate::prelude::*;

/// The `rabbitmq.conf` settings that the default `configuration` template of Bitnami's chart fills
/// in from other Helm values.
const DERIVED: &str = "default_user default_pass cluster_* load_definitions queue_* loopback_users* ssl_options.* listeners.ssl.default \
    auth_backends.* auth_ldap.* prometheus.tcp.port total_memory_* vm_memory_high_watermark.* tcp_listen_options.*";

const AUTH: Table = &[
    (
        "erlangCookie existingErlangSecret existingSecretErlangKey",
        NotNeeded("the new cluster has its own Erlang cookie"),
    ),
    (
        "securePassword updatePassword",
        NotNeeded("internal to Bitnami's chart"),
    ),
    ("enableLoopbackUser", Only("false", NO_EQUIVALENT)),
    ("vhost enabled existingSecret", NotNeeded(IGNORED)),
    ("tls tls.sslOptionsPassword", Optional),
    ("tls", With(tls, "")),
];

const SERVER: Table = &[
    ("plugins extraPlugins", With(nodes::plugins, "")),
    (
        "communityPlugins",
        Unsupported(
            "plugins are not downloaded; build an image that has them, and set server.image",
        ),
    ),
    ("advancedConfiguration", To("tuning.advancedConfig")),
    (
        "*onfigurationExistingSecret",
        Unsupported(
            "the Secret is not read; use tuning.configuration and tuning.secretConfiguration",
        ),
    ),
    (
        "queue_leader_locator queue_master_locator",
        With(conf::setting, "queue_leader_locator"),
    ),
    ("clustering.name", With(conf::setting, "cluster_name")),
    (
        "clustering.partitionHandling",
        With(conf::setting, "cluster_partition_handling"),
    ),
    ("clustering.rebalance", To("queues.rebalance")),
    ("clustering.k8s_domain", To("clusterDomain")),
    (
        "clustering.address* servicenameOverride",
        NotNeeded("the chart names the nodes"),
    ),
    ("logs", Only("-", "the chart logs to the console")),
    (
        "*limitNofiles",
        Changed("the container runtime's open file limit applies"),
    ),
    (
        "*Schedulers",
        Changed("Erlang derives the scheduler count from the CPU limit"),
    ),
    (
        "featureFlags",
        Changed("a new cluster enables all stable feature flags"),
    ),
];

const ROOT: Table = &[
    (
        "clustering.enabled",
        Only("true", "the nodes always form one cluster"),
    ),
    (
        "clustering.forceBoot forceBoot.enabled",
        Only(
            "false",
            "a forced boot can lose messages; the chart restarts a stopped cluster without it",
        ),
    ),
    ("memoryHighWatermark ingress", Optional),
    ("memoryHighWatermark", With(watermark, "")),
    ("tcpListenOptions", With(tcp_options, "")),
    ("ingress", With(ingress, "ingress")),
    (
        "service.portEnabled",
        Only("true", "close the plaintext port with tls.enforced"),
    ),
    (
        "service.*PortEnabled",
        Changed("the chart's Service has the messaging and management ports"),
    ),
    (
        "service.extraPorts.* service.extraPortsHeadless.*",
        With(plugin_port, ""),
    ),
    ("service", With(service, "outside")),
    ("initScripts*", Unsupported(pod::OWN_START)),
    (
        "extraSecretsPrependReleaseName",
        NotNeeded("internal to Bitnami's chart"),
    ),
    (
        "extraSecrets",
        Unsupported("Secrets are not kept in values; copy them before you uninstall the source"),
    ),
    ("tls username password replicas", NotNeeded(IGNORED)),
];

const INGRESS: Table = &[
    ("ingressClassName", To(".className")),
    ("annotations", To(".annotations")),
    (
        "path",
        Only(
            "/",
            "set management.pathPrefix, which is also the path of the Ingress",
        ),
    ),
    ("pathType", NotNeeded("the chart matches by prefix")),
    (
        "selfSigned certManager",
        Only("false", "create the certificate in ingress.tlsSecretName"),
    ),
    (
        "tls existingSecret tlsSecret",
        NotNeeded("ingress.tlsSecretName alone decides on TLS"),
    ),
    (
        "extra* secrets",
        Unsupported("the Ingress has one host and one existing certificate"),
    ),
];

const LDAP: Table = &[
    ("port", With(conf::setting, "auth_ldap.port")),
    (
        "userDnPattern user_dn_pattern",
        With(conf::setting, "auth_ldap.user_dn_pattern"),
    ),
    ("basedn", With(conf::setting, "auth_ldap.dn_lookup_base")),
    (
        "uidField",
        With(conf::setting, "auth_ldap.dn_lookup_attribute"),
    ),
    (
        "binddn",
        With(conf::setting, "auth_ldap.dn_lookup_bind.user_dn"),
    ),
    (
        "bindpw",
        With(conf::setting, "auth_ldap.dn_lookup_bind.password"),
    ),
    (
        "uri tls",
        Unsupported(
            "set the auth_ldap keys in tuning.configuration, and mount certificates with server.pod.volumes",
        ),
    ),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let root = context.root();
    let mut draft = ValuesDraft::new("rabbitmq", context.name())?;
    let has_legacy_keys =
        root.child("rabbitmq").is_given() && !root.at("auth replicaCount").is_given();
    let is_legacy = context
        .chart_version
        .first()
        .map_or(has_legacy_keys, |major| *major < 7);
    let release = ImportedRelease::new(
        &mut draft,
        context,
        "rabbitmq",
        is_legacy.then_some((3, 13)),
    );
    let (server, auth) = if is_legacy {
        (root.child("rabbitmq"), root.child("rabbitmq"))
    } else {
        root.child("rabbitmq").not_needed(IGNORED);
        (root.clone(), root.child("auth"))
    };
    nodes::replicas(
        &mut draft,
        &root.child(if is_legacy {
            "replicas"
        } else {
            "replicaCount"
        }),
    );
    if draft.get("replicas") == 1 {
        apply(
            &mut draft,
            root,
            &[(
                "clustering.enabled clustering.forceBoot clustering.partitionHandling forceBoot",
                NotNeeded("has no effect on a single node"),
            )],
            "",
        );
    } else {
        draft.assume("queues.rebalance", false, "");
        draft.step("Let clients reconnect to another node: in a network partition, the minority pauses. Bitnami's default is autoheal.");
    }
    draft.copy(
        "authentication.username",
        &auth.child("username").or("user"),
    );
    draft.assume("authentication.source", "Secret", "");
    release.password(
        &mut draft,
        &auth.child("password"),
        &auth.child("existingPasswordSecret"),
        &auth.child("existingSecretPasswordKey"),
        "rabbitmq-password",
    );
    apply(&mut draft, &auth, AUTH, "");
    apply(
        &mut draft,
        root,
        &[("extraContainerPorts.*", With(plugin_port, ""))],
        "",
    );
    release.workload(&mut draft, root);
    nodes::check_memory(&mut draft);
    bitnami::persistence(&mut draft, root, "persistence.storage");
    conf::setting(
        &mut draft,
        &InputKey::implied("balanced"),
        "queue_leader_locator",
    );
    apply(&mut draft, &server, SERVER, "");
    let mut loaders = conf::text(&mut draft, &server.child("configuration"), DERIVED);
    loaders.extend(conf::text(
        &mut draft,
        &server.child("extraConfiguration"),
        "",
    ));
    conf::resolve_dependent_settings(&mut draft);
    let is_loaded = load_definition(&mut draft, context, &server.child("loadDefinition"));
    definitions::add_from_input(&mut draft, context, &loaders, is_loaded);
    directory(&mut draft, context, &server);
    apply(&mut draft, root, ROOT, "");
    release.common(&mut draft);
    keep_name(&mut draft, &release.full_name, "Client");
    Ok(draft)
}

/// Maps the settings for loading a RabbitMQ definitions file, and returns whether the imported
/// release loads one.
fn load_definition(draft: &mut ValuesDraft, context: &ImportContext<'_>, key: &InputKey) -> bool {
    let root = context.root();
    if !key.child("enabled").switch(false) {
        key.not_needed("disabled in the source");
        return false;
    }
    let secret = key.at("existingSecret secretName");
    let path = key.child("file").or("load_definition.json").text();
    let file = path.rsplit('/').next().unwrap_or_default();
    let owned = root
        .child("extraSecrets")
        .fields()
        .into_iter()
        .find(|entry| secret.text().ends_with(&entry.0));
    let embedded = owned.map(|entry| entry.1.child(file)).unwrap_or_default();
    let username = draft
        .get("authentication.username")
        .as_str()
        .unwrap_or_default();
    let text = embedded
        .text()
        .replace("{{ .Values.auth.username }}", username);
    if let Ok(parsed @ Value::Object(_)) = serde_json::from_str(&text) {
        definitions::declare(draft, &embedded.parsed(parsed));
        key.changed("the definitions are declared in topology");
        return true;
    }
    if embedded.is_given() && is_name(&secret.text()) {
        let copy = context.copy_secret(draft, &secret.text());
        draft.change(
            "topology.definitions.secretName",
            copy,
            &embedded,
            "the file is read from a copy of the source's Secret",
        );
    } else {
        draft.copy("topology.definitions.secretName", &secret);
    }
    draft.set("topology.definitions.key", file, &key.child("file"));
    key.mapped("topology.definitions");
    true
}

fn tls(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    let secret = key.child("existingSecret");
    if secret.is_empty() {
        draft.change(
            "tls.secretName",
            format!("{}-tls", draft.name),
            &key.child("enabled"),
            "create this Secret",
        );
    } else {
        draft.copy("tls.secretName", &secret);
        key.child("enabled").mapped("tls.secretName");
    }
    draft.step("Put tls.crt, tls.key and ca.crt for the old and new Service names in the Secret tls.secretName.");
    let (required, verify) = (key.child("failIfNoPeerCert"), key.child("sslOptionsVerify"));
    if !required.switch(true) && !verify.is("verify_none") {
        verify.unsupported(conf::OPTIONAL_CERTIFICATES);
        required.changed(conf::OPTIONAL_CERTIFICATES);
    }
    draft.set(
        "tls.verifyClients",
        required.switch(true) && !verify.is("verify_none"),
        &required,
    );
    verify.mapped("tls.verifyClients");
    apply(
        draft,
        key,
        &[
            (
                "autoGenerated *Certificate serverKey existingSecretFullChain",
                Changed("all certificates come from tls.secretName"),
            ),
            (
                "sslOptionsPassword",
                Unsupported("store the private key unencrypted in the Secret"),
            ),
        ],
        "",
    );
}

pub(super) fn watermark(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    let kind = if key.child("type").is("absolute") {
        "absolute"
    } else {
        "relative"
    };
    conf::setting(
        draft,
        &key.child("value").or("0.4"),
        &format!("vm_memory_high_watermark.{kind}"),
    );
    for name in ["enabled", "type"] {
        key.child(name).mapped("tuning.memoryPercent");
    }
}

fn tcp_options(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    if !key.child("enabled").switch(true) {
        return;
    }
    key.child("enabled").mapped("tuning.configuration");
    for path in [
        "backlog",
        "nodelay",
        "keepalive",
        "linger.lingerOn",
        "linger.timeout",
    ] {
        if key.at(path).is_open() {
            conf::setting(
                draft,
                &key.at(path),
                &format!("tcp_listen_options.{}", path.replace("lingerOn", "on")),
            );
        }
    }
}

pub(super) fn plugin_port(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    let port = key.at("port containerPort").count(0);
    if midships_model::rabbitmq::plugins::PROTOCOLS
        .iter()
        .any(|protocol| {
            [protocol.port, protocol.tls_port]
                .map(u32::from)
                .contains(&port)
        })
    {
        key.child("nodePort").unsupported(NO_EQUIVALENT);
        key.not_needed("the chart opens the ports of enabled plugins");
    }
}

/// Maps the `ldap` section. If any setting uses LDAP, also enables the LDAP plugin, which Bitnami
/// enables by default.
fn directory(draft: &mut ValuesDraft, context: &ImportContext<'_>, server: &InputKey) {
    let key = context.root().child("ldap");
    apply(draft, context.root(), &[("ldap ldap.tls", Optional)], "");
    if key.is_open() {
        // Before chart 10.1, LDAP was always used for authorization as well as authentication, and
        // the user DN pattern had the key `user_dn_pattern`.
        let is_old = if context.chart_version.is_empty() {
            key.child("user_dn_pattern").is_given()
        } else {
            context.chart_version[..] < [10, 1][..]
        };
        ldap(draft, &key, is_old);
    }
    let is_used = draft.assignments.iter().any(|one| {
        one.field.starts_with("tuning.") && format!("{}{}", one.field, one.value).contains("ldap")
    });
    if is_used && !server.child("extraPlugins").is_given() {
        draft.assume("plugins[]", "rabbitmq_auth_backend_ldap", "");
    }
}

fn ldap(draft: &mut ValuesDraft, key: &InputKey, always_authorizes: bool) {
    let (enabled, authorizes) = (key.child("enabled"), key.child("authorisationEnabled"));
    draft.set("plugins[]", "rabbitmq_auth_backend_ldap", &enabled);
    draft.set(
        "tuning.configuration/auth_backends.1.authn",
        "ldap",
        &enabled,
    );
    draft.set(
        "tuning.configuration/auth_backends.1.authz",
        if always_authorizes || authorizes.switch(false) {
            "ldap"
        } else {
            "internal"
        },
        &authorizes,
    );
    draft.set("tuning.configuration/auth_backends.2", "internal", &enabled);
    let servers = key
        .child("servers")
        .items()
        .into_iter()
        .chain([key.child("server")])
        .filter(InputKey::is_open);
    for (index, server) in servers.enumerate() {
        conf::setting(draft, &server, &format!("auth_ldap.servers.{}", index + 1));
    }
    if key.at("tls.enabled").switch(false) {
        let mode = if key.at("tls.startTls").switch(false) {
            "starttls"
        } else {
            "ssl"
        };
        let name = format!("auth_ldap.use_{mode}");
        conf::setting(draft, &key.at("tls.enabled"), &name);
        key.at("tls.startTls")
            .mapped(&format!("tuning.configuration.{name}"));
        conf::setting(draft, &InputKey::implied(636), "auth_ldap.port");
    }
    apply(draft, key, LDAP, "");
}

/// Two Ingresses cannot serve one host, so all Ingress settings are deferred until cutover.
fn ingress(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    let first = draft.assignments.len();
    let host = key.at("hostname hostName").or("rabbitmq.local");
    draft.copy("ingress.host", &host);
    let (tls, secret) = (key.child("tls"), key.at("existingSecret tlsSecret"));
    if tls.boolean().unwrap_or(!tls.is_empty()) {
        if secret.is_empty() {
            draft.set(
                "ingress.tlsSecretName",
                format!("{}-tls", host.text()),
                &tls,
            );
        } else {
            draft.copy("ingress.tlsSecretName", &secret);
        }
    }
    if draft
        .get("management.pathPrefix")
        .as_str()
        .map(|prefix| prefix.trim_end_matches('/'))
        == Some(key.child("path").text().trim_end_matches(['/', '*']))
    {
        key.child("path").mapped("management.pathPrefix");
    }
    draft.defer("ingress.enabled", true, &key.child("enabled"));
    apply(draft, key, INGRESS, group);
    super::allow_plaintext_ingress(draft, key);
    for assignment in &mut draft.assignments[first..] {
        assignment.is_deferred = true;
    }
}
