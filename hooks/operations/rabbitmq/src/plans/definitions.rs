//! Passwords and the declared topology.

use std::collections::BTreeSet;

use midships_client_rabbitmq::definitions::{Definitions, Id};

use super::{Context, NOTHING, Plan, Run};
use crate::cluster::refuse;
use crate::steps::credentials::AccessGranted;
use crate::steps::definitions::DefinitionsApplied;
use crate::topology::{self, Ledger, difference, is_pruned};

pub(crate) fn grant_access(context: &Context<'_>) -> Plan {
    let cluster = &context.cluster;
    // Repairs grant the permissions that they need, so a new virtual host alone is nothing to heal.
    let is_optional = context.run == Run::Scheduled || cluster.entry().is_err();
    if is_optional && cluster.matching(|report| report.is_locked_out).is_empty() {
        return NOTHING;
    }
    context.ensure(AccessGranted {})
}

pub(crate) fn check_topology(context: &Context<'_>) -> Plan {
    let Ok(entry) = context.cluster.entry() else {
        return NOTHING;
    };
    for (id, wanted) in topology::declared(&context.desired.values) {
        let field = match id {
            Id::Queue(..) => "topology.queues",
            Id::Exchange(..) => "topology.exchanges",
            _ => continue,
        };
        if let Some(why) = entry
            .definitions()?
            .get(&id)
            .and_then(|found| difference(&id, &wanted, found))
        {
            return refuse(
                field,
                format!("{id} exists and is immutable: {why}"),
                "restore the entry and use a policy, or declare it under a new name",
            );
        }
    }
    NOTHING
}

/// Plans only what differs, which keeps the journal small.
fn apply(context: &Context<'_>, mut wanted: Definitions, prunes: bool) -> Plan {
    let found = context.cluster.entry()?.definitions()?;
    let owned: BTreeSet<Id> = Ledger::OWNED.read(found).into_iter().collect();
    let administrator = &context.desired.values.authentication.username;
    let removed = owned
        .iter()
        .filter(|id| prunes && is_pruned(id) && !wanted.contains_key(id))
        // A virtual host outlives its entry, so the administrator must still be able to reach its messages.
        .filter(|id| !matches!(id, Id::Permission(_, user) if user == administrator))
        .cloned()
        .collect();
    wanted.retain(|id, fields| {
        (is_pruned(id) && !owned.contains(id))
            || found
                .get(id)
                .is_none_or(|found| difference(id, fields, found).is_some())
    });
    context.ensure(DefinitionsApplied {
        declared: wanted.into_iter().collect(),
        removed,
    })
}

pub(crate) fn rotate_passwords(context: &Context<'_>) -> Plan {
    apply(context, topology::users(&context.desired.values), false)
}

pub(crate) fn declare_topology(context: &Context<'_>) -> Plan {
    check_topology(context)?;
    apply(context, topology::declared(&context.desired.values), true)
}
