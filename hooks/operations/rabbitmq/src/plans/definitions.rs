//! Passwords and the declared topology.

use midships_client_rabbitmq::definitions::{DefinitionId, Definitions, no_delivery_limit};
use midships_model::rabbitmq::topology::DEFAULT_VHOST;

use super::recovery::may_replace_nodes;
use super::{JobKind, NOTHING, Plan, PlanContext};
use crate::cluster::refuse;
use crate::live_settings::{owned, protects_data};
use crate::steps::credentials::GrantHookAccessStep;
use crate::steps::definitions::ApplyDefinitionsStep;
use crate::topology::{self, difference, is_pruned};

/// How many definitions one step handles, so that it fits into the journal even with the longest names.
const STEP_SIZE: usize = 100;

pub(crate) fn grant_access(context: &PlanContext<'_>) -> Plan {
    let cluster = &context.cluster;
    if cluster.matching(|report| report.is_locked_out).is_empty() {
        match (context.run, cluster.entry()) {
            // Wait for the servers to start. Only then is it known whether they reject the hook's
            // login, which the later `replace_nodes` operation cannot fix.
            (JobKind::After, Err(starting)) if may_replace_nodes(cluster) => return Err(starting),
            // A scheduled run does not act just because the hook lacks permissions in a new virtual
            // host. Each repair grants itself the permissions that it needs.
            (JobKind::Scheduled, _) | (_, Err(_)) => return NOTHING,
            _ => {}
        }
    }
    context.ensure(GrantHookAccessStep {})
}

pub(crate) fn check_topology(context: &PlanContext<'_>) -> Plan {
    let Ok(entry) = context.cluster.entry() else {
        return NOTHING;
    };
    let mut declared = topology::declared(&context.desired.values);
    declared.retain(|id, _| matches!(id, DefinitionId::Queue(..) | DefinitionId::Exchange(..)));
    let existing = entry.objects(declared.keys().cloned())?;
    for (id, wanted) in declared {
        let field = match id {
            DefinitionId::Queue(..) => "topology.queues",
            _ => "topology.exchanges",
        };
        if let Some(why) = existing
            .get(&id)
            .and_then(|found| difference(&id, &wanted, found))
        {
            return refuse(
                field,
                format!("{id} exists and is immutable: {why}"),
                "restore the entry and use a policy, or declare it under a new name; the keys in \
                 `topology.policies` omit the prefix x-, as in delivery-limit or dead-letter-exchange",
            );
        }
    }
    NOTHING
}

/// Plans to apply the `wanted` definitions. Only those that differ from the cluster's go into the
/// plan, which keeps the stored plan small.
fn apply(context: &PlanContext<'_>, mut wanted: Definitions, prunes: bool) -> Plan {
    let entry = context.cluster.entry()?;
    let found = entry.objects(wanted.keys().cloned())?;
    let owned = owned(entry.bookkeeping()?);
    let administrator = &context.desired.values.authentication.username;
    let removed: Vec<DefinitionId> = owned
        .iter()
        .filter(|id| prunes && is_pruned(id) && !wanted.contains_key(id))
        // Keep the administrator's permissions. A virtual host is not deleted when it is removed
        // from the values, and its messages must stay reachable.
        .filter(|id| !matches!(id, DefinitionId::Permission(_, user) if user == administrator))
        .cloned()
        .collect();
    wanted.retain(|id, fields| {
        !(protects_data(id, fields, found, owned.contains(id))
            && context.desired.unchanged_settings.contains(&id.to_string()))
    });
    wanted.retain(|id, fields| {
        (is_pruned(id) && !owned.contains(id))
            || found
                .get(id)
                .is_none_or(|found| difference(id, fields, found).is_some())
    });
    let wanted = Vec::from_iter(wanted);
    let declarations = wanted
        .chunks(STEP_SIZE)
        .map(|some| (some.to_vec(), Vec::new()));
    let deletions = removed
        .rchunks(STEP_SIZE)
        .map(|some| (Vec::new(), some.to_vec()));
    let steps = declarations.chain(deletions).enumerate();
    Ok(steps
        .map(|(part, (declared, removed))| {
            ApplyDefinitionsStep {
                declared,
                removed,
                part,
            }
            .into()
        })
        .collect())
}

pub(crate) fn import_definitions(context: &PlanContext<'_>) -> Plan {
    apply(context, topology::imported(&context.desired.values), false)
}

pub(crate) fn rotate_passwords(context: &PlanContext<'_>) -> Plan {
    apply(context, topology::users(&context.desired.values), false)
}

pub(crate) fn declare_topology(context: &PlanContext<'_>) -> Plan {
    check_topology(context)?;
    let (entry, mut wanted) = (
        context.cluster.entry()?,
        topology::declared(&context.desired.values),
    );
    // All virtual hosts follow `/`, which has no delivery limit in a cluster that was created without one.
    if !entry
        .objects([DefinitionId::DeliveryPolicy(DEFAULT_VHOST.to_owned())])?
        .is_empty()
    {
        let known = wanted.keys().chain(entry.bookkeeping()?.keys());
        let policies = known.filter_map(|id| match id {
            DefinitionId::Vhost(name) => Some((
                DefinitionId::DeliveryPolicy(name.clone()),
                no_delivery_limit(),
            )),
            _ => None,
        });
        wanted.extend(policies.collect::<Vec<_>>());
    }
    apply(context, wanted, true)
}
