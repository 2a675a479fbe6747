//! The `RabbitmqCluster` resource of the RabbitMQ Cluster Operator.

use super::{conf, definitions, nodes};
use crate::kubernetes::service::{keep_name, service};
use crate::kubernetes::{image, pod, storage};
use crate::prelude::*;
use crate::version::Product;

const SPEC: Table = &[
    ("persistence.storage", To("persistence.storage.size")),
    (
        "persistence.storageClassName",
        To("persistence.storage.className"),
    ),
    (
        "persistence.emptyDir",
        Group(storage::EMPTY_DIR, "persistence.storage"),
    ),
    (".", Group(pod::POD, "server")),
    ("override.statefulSet.spec", Group(STATEFUL_SET, "server")),
    (
        "override.statefulSet.metadata",
        Unsupported("only commonLabels and commonAnnotations apply to StatefulSets"),
    ),
    ("tls", With(tls, "")),
    ("tls.disableNonTLSListeners", To("tls.enforced")),
    ("rabbitmq.additionalPlugins", With(nodes::plugins, "")),
    ("rabbitmq.advancedConfig", To("tuning.advancedConfig")),
    (
        "rabbitmq.envConfig rabbitmq.erlangInetConfig",
        Unsupported("use server.pod.env and server.pod.volumes"),
    ),
    ("skipPostDeploySteps", With(rebalance, "queues.rebalance")),
    (
        "autoEnableAllFeatureFlags",
        Changed("stable feature flags are enabled before each version upgrade"),
    ),
    ("delayStartSeconds", NotNeeded(pod::OWN_ORDER)),
    (
        "secretBackend.vault",
        Unsupported("sync the credentials to a Secret, and set authentication.secretName"),
    ),
];

const STATEFUL_SET: Table = &[
    ("template.metadata.labels", To(".pod.labels")),
    (
        "template.metadata.annotations",
        With(pod::annotations, ".pod.annotations"),
    ),
    ("template.spec.initContainers.*", With(skip_setup, "")),
    ("template.spec .", Group(pod::POD, ".")),
    ("template.spec.containers.*", With(container, ".")),
    ("volumeClaimTemplates.*", With(claim, "persistence.storage")),
    (
        "persistentVolumeClaimRetentionPolicy",
        Group(storage::RETENTION, "persistence.storage"),
    ),
    (
        "selector serviceName",
        NotNeeded("the chart selects its own pods"),
    ),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let spec = context.root();
    let mut draft = ValuesDraft::new("rabbitmq", context.name())?;
    let name = draft.name.clone();
    let series = image::server(
        &mut draft,
        context,
        &spec.child("image"),
        Product::Rabbitmq,
        nodes::ASSUMED,
    );
    nodes::replicas(
        &mut draft,
        &spec
            .child("replicas")
            .merged(&spec.at("override.statefulSet.spec.replicas")),
    );
    if name == "rabbitmq" {
        draft.assume(
            "nameLabel",
            "midships-rabbitmq",
            "otherwise the source's Service would also select the new pods",
        );
    }
    draft.assume("metrics.enabled", true, "");
    draft.assume("persistence.storage.size", "10Gi", "");
    conf::text(
        &mut draft,
        &InputKey::implied("disk_free_limit.absolute = 2GB\nqueue_leader_locator = balanced"),
        "",
    );
    if !spec.child("resources").is_given() {
        let resources = json!({"requests": {"cpu": "1", "memory": "2Gi"}, "limits": {"cpu": "2", "memory": "2Gi"}});
        pod::resources(
            &mut draft,
            &InputKey::implied(resources),
            "server.resources",
        );
    }
    let size = spec.at("persistence.storage");
    if crate::units::mebibytes(size.value()) == Some(0) {
        storage::ephemeral(&mut draft, &size, "persistence.storage");
    }
    let patch = spec.at("override.service");
    patch.at("spec.ports").unsupported(
        "the chart derives the ports from the plugins; set a fixed AMQP port with outside.nodePort",
    );
    service(
        &mut draft,
        &spec
            .child("service")
            .merged(&patch.child("metadata"))
            .merged(&patch.child("spec")),
        "outside",
    );
    apply(&mut draft, spec, SPEC, "");
    nodes::check_memory(&mut draft);
    let is_spread = draft.assigned("server.pod.topologySpread[]").is_some()
        || spec
            .at("override.statefulSet.spec.template.spec.topologySpreadConstraints")
            .is_given();
    if draft.get("replicas") != 1 && !is_spread {
        let zones = json!({"topologyKey": "topology.kubernetes.io/zone", "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway"});
        draft.assume("server.pod.topologySpread[]", zones, "");
    }
    let settings = spec.at("rabbitmq.additionalConfig");
    if series >= (4, 0) && !settings.text().contains("auth_mechanisms") {
        conf::text(
            &mut draft,
            &InputKey::implied("auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = AMQPLAIN"),
            "",
        );
    }
    conf::setting(
        &mut draft,
        &InputKey::implied(if series < (4, 0) { "0.4" } else { "0.6" }),
        "vm_memory_high_watermark.relative",
    );
    let loaders = conf::text(&mut draft, &settings, "");
    conf::resolve_dependent_settings(&mut draft);
    remove_headroom(&mut draft);
    credentials(&mut draft, context, &name);
    definitions::add_from_input(&mut draft, context, &loaders, false);
    keep_name(&mut draft, &name, "Client");
    Ok(draft)
}

/// Converts the operator's relative watermark to a percentage of the whole memory limit. The
/// operator first subtracts headroom: a fifth of the limit, at most 2 GiB.
fn remove_headroom(draft: &mut ValuesDraft) {
    let is_relative = draft
        .assigned("tuning.memoryPercent")
        .is_some_and(|one| one.note.is_empty());
    let limit = conf::memory_limit(draft).filter(|limit| {
        *limit > 0 && is_relative && draft.assigned("server.resources.limits.memory").is_some()
    });
    if let Some((limit, percent)) = limit.zip(draft.get("tuning.memoryPercent").as_u64()) {
        let percent = percent * (limit - (limit / 5).min(2048)) / limit;
        draft.adjust(
            "tuning.memoryPercent",
            percent,
            "the same amount: the operator's watermark applies to only a part of the memory limit",
        );
    }
}

fn credentials(draft: &mut ValuesDraft, context: &ImportContext<'_>, name: &str) {
    let external = context.root().at("secretBackend.externalSecret.name");
    draft.assume("authentication.source", "Secret", "");
    if external.is_empty() {
        let copy = context.copy_secret(draft, &format!("{name}-default-user"));
        draft.assume(
            "authentication.secretName",
            copy,
            "the password is read from a copy of the source's Secret",
        );
    } else {
        draft.copy("authentication.secretName", &external);
    }
    let exported = definitions::exports(context)
        .into_iter()
        .flat_map(|object| object.child("users").items())
        .map(|user| user.child("name").text());
    let generated: Vec<_> = exported
        .filter(|name| name.starts_with("default_user_"))
        .collect();
    if let ([name], None) = (&generated[..], draft.assigned("authentication.username")) {
        draft.assume(
            "authentication.username",
            name.as_str(),
            "the operator's default user, from the definitions",
        );
    }
    if draft.assigned("authentication.username").is_none() {
        draft.step("Before you install, set authentication.username to the key username of the Secret in authentication.secretName.");
    }
}

fn tls(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    let (secret, authority) = (key.child("secretName"), key.child("caSecretName"));
    if secret.is_empty() {
        return;
    }
    draft.copy("tls.secretName", &secret);
    draft.step("Add the new Service names to the certificate in tls.secretName.");
    // With a CA, the operator asks clients for certificates without requiring them.
    if authority.is(&secret.text()) {
        authority.changed(conf::OPTIONAL_CERTIFICATES);
    }
    authority.unsupported(&format!(
        "add the CA to the Secret in tls.secretName, as ca.crt; {}",
        conf::OPTIONAL_CERTIFICATES
    ));
}

fn rebalance(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.set(field, !key.switch(false), key);
}

fn skip_setup(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.child("name").is("setup-container") {
        key.not_needed("patches the operator's own init container");
    }
}

fn container(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    if key.child("name").is("rabbitmq") {
        apply(
            draft,
            key,
            &[
                (
                    "name ports",
                    NotNeeded("the chart declares the container and its ports"),
                ),
                (".", Group(pod::POD, ".")),
            ],
            group,
        );
    } else {
        pod::container(draft, key, "server.pod.sidecars");
    }
}

fn claim(draft: &mut ValuesDraft, key: &InputKey, group: &str) {
    if key.at("metadata.name").is("persistence") {
        apply(draft, key, storage::TEMPLATE, group);
    }
    key.unsupported("the chart has one PVC per node");
}
