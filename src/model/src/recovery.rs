//! The fields that error messages and guides tell an operator to set in order to recover a release
//! or to continue an upgrade.
//!
//! These fields confirm a risky action, start a recovery or allow it more time. Fields that size a release or enable a feature are
//! excluded, even if a message suggests changing them, because the platform team decides those.

use serde_json::{Value, json};

/// The full paths of the fields and groups that an operator may need for a recovery.
const PLACES: [&str; 35] = [
    "allowDataLossOnStop",
    "allowUnsafeStreams",
    "backup.beforeUpgrade",
    "backup.timeoutMinutes",
    "brokers.allowRestart",
    "brokers.discardDeadLetters",
    "brokers.discardGroups",
    "brokers.discardUnreadMessages",
    "brokers.drainMinutes",
    "brokers.keptVolumes",
    "brokers.naming",
    "brokers.newGroupsFrom",
    "brokers.orderedTopics",
    "checkReplacements",
    "clientsHaveAccess",
    "cookie.allowRotation",
    "featureFlags",
    "hook.deadlineSeconds",
    "hook.resources.limits.memory",
    "migration.allowSingleCopy",
    "migration.allowTypeChange",
    "migration.ignoreClients",
    "migration.leavePluginMessages",
    "migration.moveMessages",
    "migration.skipQueues",
    "recovery",
    "replication",
    "restore",
    "scaleIn",
    "shards.allowSearchIndexes",
    "shards.discardLostSlots",
    "spreadOverNodes",
    "stopped",
    "takeover.sourceWrites",
    "topology.allowDefaultQueueTypeChange",
];

/// The path suffixes of the recovery fields that each server component has.
const SUFFIXES: [&str; 3] = [
    ".pod.startupSeconds",
    ".storage.lostNodes",
    ".storage.replaceVolumes",
];

/// Sets `x-recovery` on the fields of a chart's schema that [`PLACES`] and [`SUFFIXES`] list.
pub(crate) fn mark(path: &str, schema: &mut Value) {
    if let Some(properties) = schema.get_mut("properties").and_then(Value::as_object_mut) {
        for (name, property) in properties {
            mark(format!("{path}.{name}").trim_start_matches('.'), property);
        }
    } else if PLACES
        .iter()
        .any(|place| format!("{path}.").starts_with(&format!("{place}.")))
        || SUFFIXES.iter().any(|suffix| path.ends_with(suffix))
    {
        schema["x-recovery"] = json!(true);
    }
}
