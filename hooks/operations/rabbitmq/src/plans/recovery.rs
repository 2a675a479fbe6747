//! Replaces nodes that lost their data, and recovers from a lost majority.

use std::collections::BTreeSet;

use midships_client_rabbitmq::Queue;
use midships_engine::journal::hash;
use midships_model::rabbitmq::MAX_REPLICAS;
use serde_json::{Value, json};

use super::{JobKind, NOTHING, Plan, PlanContext};
use crate::agent::{AgentReport, MembershipState, NodeMode, VolumeRecord};
use crate::cluster::{ObservedCluster, Result, RunningServer, refuse};
use crate::names::listed;
use crate::steps::classic::RedeclareQueuesStep;
use crate::steps::credentials::GrantHookAccessStep;
use crate::steps::membership::{AwaitNodesJoinedStep, ForgetNodeStep};
use crate::steps::recovery::{ForceMajorityStep, RemoveLostReplicasStep, lost_quorum};
use crate::steps::replicas::id;

/// Returns the candidate that `recovery.confirmation` names.
///
/// The expected text includes a digest of `incident`, so a confirmation that is left in the values
/// cannot approve another loss.
fn confirmed(
    context: &PlanContext<'_>,
    candidates: &[String],
    incident: &Value,
    why: String,
) -> Result<usize> {
    let mut digest = hash(&incident.to_string());
    digest.truncate(8);
    let texts: Vec<String> = candidates
        .iter()
        .map(|candidate| format!("{candidate}-{digest}"))
        .collect();
    match texts
        .iter()
        .position(|text| *text == context.desired.values.recovery.confirmation)
    {
        Some(index) if context.run != JobKind::Scheduled => Ok(index),
        _ => refuse(
            "recovery.confirmation",
            why,
            format!(
                "restore the lost volumes if you can; to accept the loss, upgrade with `recovery.confirmation={}`",
                texts.join("` or `recovery.confirmation=")
            ),
        ),
    }
}

/// The volume identifiers of some pods.
fn volumes(cluster: &ObservedCluster<'_>, ordinals: &[u32]) -> Vec<(u32, String)> {
    let reports = ordinals
        .iter()
        .filter_map(|ordinal| cluster.reports.get(ordinal));
    reports
        .map(|report| (report.ordinal, report.record.volume.clone()))
        .collect()
}

/// The surviving members of a cluster that has permanently lost its majority.
fn survivors(cluster: &ObservedCluster<'_>) -> Vec<u32> {
    // Exclude a node that another member no longer lists. A removed node can still list its former
    // peers, whose volumes are empty, and so look like a survivor while the real cluster is merely
    // restarting.
    let is_removed = |record: &VolumeRecord| {
        cluster.reports.values().any(|other| {
            record.members.contains(&other.record.node)
                && other.omits(&record.node)
                && !cluster.lost_majority(&other.record.members)
        })
    };
    cluster.matching(|AgentReport { record, .. }| {
        matches!(
            record.role,
            MembershipState::Founding | MembershipState::Member
        ) && cluster.lost_majority(&record.members)
            && !is_removed(record)
    })
}

pub(crate) fn force_recovery(context: &PlanContext<'_>) -> Plan {
    let cluster = &context.cluster;
    let recovering =
        cluster.matching(|report| report.has_data() && report.record.mode == NodeMode::Recovering);
    let candidates = match cluster.entry() {
        // Stay with the node on which a forced recovery has begun, because its data may already
        // have been changed.
        _ if !recovering.is_empty() => recovering.clone(),
        Ok(_) => Vec::new(),
        Err(_) => survivors(cluster),
    };
    if candidates.is_empty() {
        return NOTHING;
    }
    let is_member = |ordinal: u32| {
        let node = cluster.names.node(ordinal);
        cluster.reports.values().any(|report| {
            candidates.contains(&report.ordinal) && report.record.members.contains(&node)
        })
    };
    let is_silent = |ordinal: &u32| is_member(*ordinal) && !cluster.reports.contains_key(ordinal);
    if let Some(ordinal) = (0..MAX_REPLICAS).find(is_silent) {
        let pod = cluster.names.pod(ordinal);
        if context.run == JobKind::Before && cluster.inventory.is_failing(&pod) {
            return NOTHING;
        }
        return refuse(
            "recovery.confirmation",
            format!(
                "the cluster needs a forced recovery, but the member {pod} does not respond and may have the newest data"
            ),
            "start that pod, with the previous `replicas` if it was removed; if its volume is lost, delete its PVC and the pod",
        );
    }
    let pods = |ordinals: &[u32]| {
        ordinals
            .iter()
            .map(|ordinal| cluster.names.pod(*ordinal))
            .collect::<Vec<_>>()
    };
    let holders = cluster.matching(AgentReport::has_data);
    let survivor = match holders.as_slice() {
        // Finishing a recovery discards no further data, so it needs no new confirmation.
        [only] if !recovering.is_empty() => *only,
        _ => {
            let lost = cluster.matching(|report| !report.has_data() && is_member(report.ordinal));
            let state = if recovering.is_empty() {
                format!(
                    "the cluster has lost its majority for good, because these pods have no data: {}",
                    listed(pods(&lost))
                )
            } else {
                format!(
                    "a forced recovery from {} is unfinished; to keep the data of the other pods instead, delete its PVC and the pod",
                    listed(pods(&recovering))
                )
            };
            let others = if holders.len() > 1 {
                format!(
                    ", including the queues that only the others have. Of {}, all but that pod move their data aside",
                    listed(pods(&holders))
                )
            } else {
                String::new()
            };
            let why = format!(
                "{state}. A forced recovery continues from one surviving pod and loses whatever that pod had not received{others}"
            );
            let incident = json!([volumes(cluster, &lost), volumes(cluster, &holders)]);
            candidates[confirmed(context, &pods(&candidates), &incident, why)?]
        }
    };
    if context.needs_apply(survivor) {
        return NOTHING;
    }
    let volumes = volumes(cluster, &holders);
    Ok(vec![
        ForceMajorityStep { survivor, volumes }.into(),
        RedeclareQueuesStep {}.into(),
    ])
}

/// Whether an existing cluster has a pod with an empty volume. Only a running server knows whether
/// that is a new node or a member that lost its data.
pub(super) fn may_replace_nodes(cluster: &ObservedCluster<'_>) -> bool {
    let mut reports = cluster.reports.values();
    reports.clone().any(|report| !report.has_data())
        && reports
            .any(|report| report.record.role == MembershipState::Member || report.may_have_joined())
}

/// Returns the ordinals of the members with lost volumes to replace next, and whether replacing
/// them forces queues to continue from one replica.
///
/// Members that can be replaced without the user's confirmation come first. The others stay
/// untouched, so that their volumes can be restored.
fn replaceable(context: &PlanContext<'_>, entry: RunningServer<'_>) -> Result<(Vec<u32>, bool)> {
    let cluster = &context.cluster;
    let mut lost = cluster.matching(|report| !report.has_data());
    lost.retain(|ordinal| entry.server.lists(&cluster.names.node(*ordinal)));
    if lost.is_empty() {
        return Ok((lost, false));
    }
    let queues = entry.queues()?;
    let is_broken = |queue: &&Queue| lost_quorum(queue, |node| cluster.is_blank(node));
    let broken: Vec<_> = queues.iter().filter(is_broken).collect();
    if broken.is_empty() {
        return Ok((lost, false));
    }
    // Hold back a lost node if it has a replica of a queue that lost its majority. That includes a
    // queue whose replicas are all lost, which has no quorum to remove only some of them.
    let is_needed = |node: &String| {
        queues.iter().any(|queue| {
            queue.members.len() > 1
                && queue.members.contains(node)
                && cluster.lost_majority(&queue.members)
        })
    };
    let mut independent = lost.clone();
    independent.retain(|ordinal| !is_needed(&cluster.names.node(*ordinal)));
    if !independent.is_empty() {
        return Ok((independent, false));
    }
    let why = format!(
        "these queues lost most of their replicas, and the remaining ones may lack messages: {}",
        listed(broken.iter().copied().map(id))
    );
    let replicas = broken
        .iter()
        .map(|queue| (id(queue), queue.members.iter().collect::<BTreeSet<_>>()));
    let incident = json!([volumes(cluster, &lost), replicas.collect::<BTreeSet<_>>()]);
    confirmed(context, &["queues".to_owned()], &incident, why)?;
    Ok((lost, true))
}

/// Refuses if [`replace_nodes`] has left lost members that need a confirmation.
pub(super) fn check_confirmed(context: &PlanContext<'_>) -> Result<()> {
    let entry = context.cluster.entry();
    entry.map_or(Ok(()), |entry| replaceable(context, entry).map(drop))
}

pub(crate) fn replace_nodes(context: &PlanContext<'_>) -> Plan {
    let cluster = &context.cluster;
    if !may_replace_nodes(cluster) || (context.run == JobKind::Before && cluster.entry().is_err()) {
        return NOTHING;
    }
    let entry = cluster.entry()?;
    let (mut lost, is_forced) = replaceable(context, entry)?;
    if lost.is_empty() {
        return NOTHING;
    }
    let mut steps = vec![
        GrantHookAccessStep {}.into(),
        RemoveLostReplicasStep {
            ordinals: lost.clone(),
            is_forced,
        }
        .into(),
    ];
    steps.extend(
        lost.iter()
            .map(|&ordinal| ForgetNodeStep { ordinal }.into()),
    );
    steps.push(RedeclareQueuesStep {}.into());
    // In the pre-upgrade Job, a replaced pod may be unable to start until Helm applies the new
    // values. Wait for it there only if a scale-in depends on it.
    if context.run != JobKind::Before
        || entry
            .members()
            .any(|node| !cluster.stays(node) && entry.server.sees(node))
    {
        lost.retain(|ordinal| *ordinal < cluster.replicas);
        steps.push(AwaitNodesJoinedStep { ordinals: lost }.into());
    }
    Ok(steps)
}
