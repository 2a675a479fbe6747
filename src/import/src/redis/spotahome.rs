//! The `RedisFailover` resource of the Spotahome operator.

use super::conf::{RedisConfig, rename_command};
use super::{security, sentinel};
use crate::kubernetes::service::{FIXED_PORTS, keep_name};
use crate::kubernetes::{image, pod, storage};
use crate::prelude::*;
use crate::version::Product;

const SPEC: Table = &[
    ("redis.port", Only("6379", FIXED_PORTS)),
    (
        "redis.storage.keepAfterDeletion",
        With(storage::keep, "persistence.storage"),
    ),
    (
        "redis.storage.persistentVolumeClaim",
        Group(storage::TEMPLATE, "persistence.storage"),
    ),
    (
        "redis.storage.emptyDir",
        Group(storage::EMPTY_DIR, "persistence.storage"),
    ),
    ("redis.customCommandRenames.*", With(rename, "")),
    ("*.exporter", Optional),
    ("redis.exporter", With(exporter_switch, "metrics.enabled")),
    ("*.exporter.enabled", To("metrics.enabled")),
    ("sentinel.exporter redis.exporter", Group(pod::EXPORTER, "")),
    (
        "sentinel.image sentinel.imagePullPolicy sentinel.configCopy",
        NotNeeded("Sentinels run the server image"),
    ),
    ("sentinel.customConfig", With(sentinel::configuration, "")),
    (
        "*.disablePodDisruptionBudget",
        With(budget, "podDisruptionBudget.enabled"),
    ),
    (
        "*.shutdownConfigMap *.startupConfigMap",
        Unsupported(pod::OWN_START),
    ),
    (
        "*.serviceAnnotations",
        Unsupported("add them to an entry of extraServices, or to commonAnnotations"),
    ),
    (".", Group(pod::POD, "server")),
    ("sentinel", Group(pod::POD, "sentinels")),
    ("redis", Group(pod::POD, "server")),
    (
        "labelWhitelist",
        NotNeeded("the resource's labels are not copied; use commonLabels"),
    ),
    (
        "bootstrapNode",
        Unsupported("use replication.role: Standby"),
    ),
];

pub(crate) fn import(context: &ImportContext<'_>) -> Result<ValuesDraft, Error> {
    let spec = context.root();
    let mut draft = ValuesDraft::new("redis-sentinel", context.name())?;
    let (mut image, tag) = (
        spec.at("redis.image").or("redis:6.2"),
        spec.at("redis.version"),
    );
    // Before API version 1, the image tag was a separate key.
    if !tag.is_empty() {
        let repository = spec.at("redis.image").or("redis");
        image = InputKey::implied(format!("{}:{}", repository.text(), tag.text()));
        tag.mapped("version");
        repository.mapped("version");
    }
    image::server(
        &mut draft,
        context,
        &image,
        Product::of(&image.text()),
        (8, 2),
    );
    // The operator treats a replica count of 0 as its default, which is 3.
    let count = |key: &InputKey| Some(key.count(0)).filter(|count| *count > 0).unwrap_or(3);
    let (servers, sentinels) = (spec.at("redis.replicas"), spec.at("sentinel.replicas"));
    sentinel::servers(&mut draft, count(&servers), &servers);
    sentinel::count(&mut draft, count(&sentinels), &sentinels);
    // With any `sentinel.customConfig`, the operator omits its own default timeouts, so Sentinel's
    // built-in defaults apply.
    let timing = if spec.at("sentinel.customConfig").is_empty() {
        (5_000, 10_000)
    } else {
        (30_000, 180_000)
    };
    draft.assume("sentinels.downAfterMilliseconds", timing.0, "");
    draft.assume("sentinels.failoverTimeoutMilliseconds", timing.1, "");
    draft.step("Before you install a standby of the source, scale its operator to zero. It would otherwise keep resetting the Sentinels.");
    security::operator_password(&mut draft, &spec.at("auth.secretPath"));
    if spec.at("redis.storage.persistentVolumeClaim").is_empty() {
        storage::ephemeral(&mut draft, &InputKey::default(), "persistence.storage");
    }
    apply(&mut draft, spec, SPEC, "");
    draft.copy("sentinels.metrics", &spec.at("sentinel.exporter.enabled"));

    let mut conf = RedisConfig::default();
    conf.text(&InputKey::implied("tcp-keepalive 60\nsave 900 1 300 10"));
    conf.dynamic(&spec.at("redis.customConfig"));
    conf.apply(&mut draft);
    sentinel::storage(&mut draft);
    if let Some(name) = context.name() {
        for (prefix, role) in [
            ("rfs", "Sentinel"),
            ("rfrm", "Master"),
            ("rfrs", "Replicas"),
        ] {
            keep_name(&mut draft, &format!("{prefix}-{name}"), role);
        }
    }
    Ok(draft)
}

fn rename(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    rename_command(
        draft,
        key,
        &key.child("from").text(),
        &key.child("to").text(),
    );
}

/// Before API version 1, `exporter` was a Boolean.
fn exporter_switch(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    if key.boolean().is_some() {
        draft.copy(field, key);
    }
}

fn budget(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.set(field, !key.switch(false), key);
}
