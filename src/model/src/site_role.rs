//! The risk of a change to `replication.role` in `redis-cluster`.

use serde::Deserialize;
use serde_json::Value;

use crate::manifest::values::ClusterReplication;
use crate::redis::replication::Role;
use crate::redis::takeover::Takeover;
use crate::risk::Assessment;

/// Adds the consequences of a role change, given the complete values of a `redis-cluster` release.
pub(crate) fn assess(old: &Value, new: &Value, assessment: &mut Assessment) {
    let [old, new] = [old, new].map(|values| {
        ClusterReplication::deserialize(&values["replication"])
            .unwrap_or_default()
            .common()
    });
    let reason = (
        "Set the role to Primary in a separate upgrade first.",
        "请先在单独的升级中将角色设为 Primary。",
    );
    match (old.role, new.role) {
        (Role::None, Role::Standby) | (Role::Standby, Role::None) => {
            assessment.refuse(&["replication.role"], reason);
        }
        _ => old.assess(&new, &Takeover::default(), false, assessment),
    }
}
