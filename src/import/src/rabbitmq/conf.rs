//! `rabbitmq.conf` settings. Resources must be mapped first, because some sizes are relative to the memory limit.

use crate::directives::{self, TEMPLATED, unquoted};
use crate::kubernetes::service::FIXED_PORTS;
use crate::prelude::*;
use crate::secrets::{has_userinfo, is_sensitive};
use crate::table::apply_named;
use crate::units::{mebibytes, quantity, scaled, size};

const MANAGED: &str = "the chart manages this setting";
const BINARY: &[&str] = &["", "i", "ib"];

/// The mapping table for `rabbitmq.conf`. Settings that it does not list go to
/// `tuning.configuration`.
const SETTINGS: Table = &[
    ("default_user", To("authentication.username")),
    (
        "default_pass",
        Changed("the password is read from authentication.secretName"),
    ),
    (
        "default_user_tags.* default_permissions.*",
        Only(
            "true .*",
            "the default user is an administrator; declare others in topology.users",
        ),
    ),
    ("default_vhost", With(vhost, "")),
    ("cluster_partition_handling", With(partition_handling, "")),
    ("cluster_formation.* management.tcp.ip", NotNeeded(MANAGED)),
    (
        "total_memory_available_override_value",
        Changed("the watermark applies to the memory limit"),
    ),
    (
        "ssl_options.cacertfile ssl_options.certfile ssl_options.keyfile management.ssl.cacertfile management.ssl.certfile management.ssl.keyfile",
        Changed("certificates come from tls.secretName"),
    ),
    ("ssl_options.fail_if_no_peer_cert", To("tls.verifyClients")),
    ("ssl_options.verify", With(verify, "")),
    ("listeners.tcp", With(no_plaintext, "tls.enforced")),
    (
        "listeners.* *.listeners.* management.tcp.port management.ssl.port management.listener.* web_mqtt.tcp.port web_stomp.tcp.port",
        Only(
            "5672 5671 *:5672 15672 15671 1883 8883 61613 61614 5552 5551 15674 15675 false",
            FIXED_PORTS,
        ),
    ),
    (
        "prometheus.tcp.port",
        Changed("metrics are served on port 15692"),
    ),
    ("management.path_prefix", To("management.pathPrefix")),
    (
        "vm_memory_high_watermark.relative",
        With(watermark, "relative"),
    ),
    (
        "vm_memory_high_watermark.absolute",
        With(watermark, "absolute"),
    ),
    ("disk_free_limit.relative", With(disk_limit, "relative")),
    ("disk_free_limit.absolute", With(disk_limit, "absolute")),
    (
        "queue_master_locator queue_leader_locator",
        Choice(
            "tuning.configuration/queue_leader_locator",
            &[
                ("client-local", "client-local"),
                ("balanced", "balanced"),
                ("min-masters", "balanced"),
                ("random", "balanced"),
            ],
        ),
    ),
    (
        "log.file* log.dir",
        Changed("the chart logs to the console"),
    ),
];

/// Maps `rabbitmq.conf` text. Templated settings that match `derived` are skipped, because they
/// only repeat other values.
///
/// Returns the settings that load a definitions file. The caller must record their status in the
/// import report.
pub(super) fn text(draft: &mut ValuesDraft, key: &InputKey, derived: &str) -> Vec<InputKey> {
    let mut loaders = Vec::new();
    for directive in directives::parse(key, &['=']) {
        if directive.is_templated && is_one_of(&directive.name, derived) {
            directive
                .key
                .not_needed("Bitnami's template derives it from other values");
        } else if is_one_of(&directive.name, "*load_definitions definitions.*") {
            loaders.push(directive.key);
        } else if directive.is_templated {
            directive.key.unsupported(TEMPLATED);
        } else {
            let text = directive.key.text();
            let value = if text.starts_with('\'') {
                &text
            } else {
                text.split(" #").next().unwrap_or_default()
            };
            setting(
                draft,
                &directive.key.parsed(unquoted(value.trim()).into()),
                &directive.name,
            );
        }
    }
    loaders
}

pub(super) fn setting(draft: &mut ValuesDraft, key: &InputKey, name: &str) {
    if is_one_of(name, "*listeners.* *.ip")
        && is_one_of(&key.text(), "127.* localhost* ::1* [::1]*")
    {
        return key.unsupported("the chart listens on all addresses of the pod; use tls.enforced or networkPolicy.clients");
    }
    if apply_named(draft, name, key, SETTINGS) {
        return;
    }
    if (is_sensitive(name) && key.boolean().is_none() && !key.is("none"))
        || has_userinfo(&key.text())
    {
        let secret = format!("{}-settings", draft.name);
        draft.change(
            "tuning.secretConfiguration[]",
            json!({"key": name, "secretName": secret, "secretKey": name}),
            key,
            "the value is read from a Secret",
        );
        draft.step(format!(
            "Create the Secret {secret}, with the keys that tuning.secretConfiguration names."
        ));
    } else if is_one_of(&key.text(), "/opt/bitnami/* /bitnami/*") {
        key.unsupported("the official image does not have this path");
    } else {
        draft.set(&format!("tuning.configuration/{name}"), key.text(), key);
    }
}

/// Resolves the settings that depend on each other. Call it after all settings are mapped, so that
/// their order does not matter.
pub(super) fn resolve_dependent_settings(draft: &mut ValuesDraft) {
    let default = draft.get("tuning.configuration/default_queue_type").clone();
    for one in draft
        .assignments
        .iter_mut()
        .filter(|one| one.key.path().contains("[default_vhost") && default.is_string())
    {
        one.value["defaultQueueType"] = default.clone();
    }
    let asks = draft
        .assigned("tls.verifyClients")
        .filter(|one| one.note == ASKS)
        .map(|one| one.key.clone());
    if let Some(key) = asks {
        key.revise(
            crate::report::KeyImportStatus::Unsupported,
            "",
            OPTIONAL_CERTIFICATES,
        );
    }
}

pub(super) const OPTIONAL_CERTIFICATES: &str = "the chart either requires client certificates or never asks for them; if clients log in with one, set tls.verifyClients";
const ASKS: &str = "client certificates are verified only with tls.verifyClients";

fn verify(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.is("verify_peer") && draft.assigned("tls.verifyClients").is_none() {
        draft.change("tls.verifyClients", false, key, ASKS);
    }
    key.changed(ASKS);
}

fn vhost(draft: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.is("/") {
        key.not_needed("this virtual host always exists");
    } else {
        draft.set(
            "topology.vhosts[]",
            json!({"name": key.text(), "defaultQueueType": "classic"}),
            key,
        );
    }
}

fn partition_handling(_: &mut ValuesDraft, key: &InputKey, _: &str) {
    if key.is("pause_minority") {
        key.not_needed(MANAGED);
    }
    key.changed(
        "the minority pauses instead, because other strategies can lose confirmed messages",
    );
}

fn no_plaintext(draft: &mut ValuesDraft, key: &InputKey, field: &str) {
    draft.set(field, key.is("none"), key);
}

pub(super) fn memory_limit(draft: &ValuesDraft) -> Option<u64> {
    mebibytes(draft.get("server.resources.limits.memory"))
}

fn watermark(draft: &mut ValuesDraft, key: &InputKey, kind: &str) {
    let (percent, note) = match kind {
        "relative" => (scaled(&key.text(), 100), ""),
        _ => (
            size(&key.text(), BINARY)
                .and_then(|size| (size * 100).checked_div(memory_limit(draft)?)),
            "converted to a percentage of the memory limit",
        ),
    };
    if let Some(percent) = percent {
        draft.change("tuning.memoryPercent", percent, key, note);
    }
}

fn disk_limit(draft: &mut ValuesDraft, key: &InputKey, kind: &str) {
    let limit = match kind {
        "relative" => memory_limit(draft).and_then(|memory| scaled(&key.text(), memory)),
        _ => size(&key.text(), BINARY),
    };
    if let Some(limit) = limit {
        draft.set("tuning.diskFreeLimit", quantity(limit), key);
    }
}
