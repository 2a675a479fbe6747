//! Applies the site roles of the other Redis charts to `redis-cluster`.

use serde::Deserialize;
use serde_json::Value;

use crate::manifest::values::ClusterReplication;
use crate::redis::replication::{Replication, Role};
use crate::redis::takeover::Takeover;
use crate::risk::Assessment;

impl ClusterReplication {
    /// Converts to the replication settings that all Redis charts share. Fields that do not apply to the role get their defaults.
    #[must_use]
    pub fn common(&self) -> Replication {
        Replication {
            role: self.role,
            force_promotion: self.force_promotion,
            discard_local_data: self.discard_local_data,
            ..Replication::default()
        }
        .effective()
    }
}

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
