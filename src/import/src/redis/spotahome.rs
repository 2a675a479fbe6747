//! The `RedisFailover` resource of the Spotahome operator.

use super::conf::{Conf, rename_command};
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

pub(crate) fn import(context: &Context<'_>) -> Result<Draft, Error> {
    let spec = context.root();
    let mut draft = Draft::new("redis-sentinel", context.name())?;
    let image = spec.at("redis.image").or("redis:6.2");
    image::server(
        &mut draft,
        context,
        &image,
        Product::of(&image.text()),
        (8, 2),
    );
    // The operator reads 0 as its default.
    let count = |key: &Key| Some(key.count(0)).filter(|count| *count > 0).unwrap_or(3);
    let (servers, sentinels) = (spec.at("redis.replicas"), spec.at("sentinel.replicas"));
    sentinel::servers(&mut draft, count(&servers), &servers);
    sentinel::count(&mut draft, count(&sentinels), &sentinels);
    draft.assume("sentinels.failoverTimeoutMilliseconds", 10_000, "");
    security::operator_password(&mut draft, &spec.at("auth.secretPath"));
    if draft.get("authentication.source") == "Secret" {
        draft.step(format!("{}.", sentinel::NEEDS_PASSWORD));
    }
    if spec.at("redis.storage.persistentVolumeClaim").is_empty() {
        storage::ephemeral(&mut draft, &Key::default(), "persistence.storage");
    }
    apply(&mut draft, spec, SPEC, "");
    draft.copy("sentinels.metrics", &spec.at("sentinel.exporter.enabled"));

    let mut conf = Conf::default();
    let custom = spec.at("redis.customConfig");
    conf.text(&Key::implied("tcp-keepalive 60"));
    // The operator applies customConfig with CONFIG SET, which replaces the save points.
    if !custom
        .items()
        .iter()
        .any(|line| line.text().starts_with("save "))
    {
        conf.text(&Key::implied("save 900 1 300 10"));
    }
    conf.text(&custom);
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

fn rename(draft: &mut Draft, key: &Key, _: &str) {
    rename_command(
        draft,
        key,
        &key.child("from").text(),
        &key.child("to").text(),
    );
}

fn budget(draft: &mut Draft, key: &Key, field: &str) {
    draft.set(field, !key.switch(false), key);
}
