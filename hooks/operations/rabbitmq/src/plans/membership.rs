//! Scale-out and scale-in.

use midships_model::rabbitmq::MAX_REPLICAS;

use super::recovery::check_confirmed;
use super::{JobKind, NOTHING, Plan, PlanContext};
use crate::AdditionalPodQuery;
use crate::agent::AgentReport;
use crate::cluster::{PendingReason, refuse};
use crate::names::{listed, short};
use crate::redundancy::{UNKNOWN_COUNT, retains_messages, unreplicated};
use crate::steps::classic::{self, MoveClassicQueuesStep, RedeclareQueuesStep};
use crate::steps::credentials::GrantHookAccessStep;
use crate::steps::membership::{AwaitNodesJoinedStep, LimitJoinsStep, RemoveNodeStep};
use crate::steps::replicas::{
    AddReplicasStep, AwaitStreamCoordinatorStep, RebalanceLeadersStep, RemoveReplicasStep, id,
};

/// The pod ordinals that a scale-in removes: those from the desired `replicas` on that have a pod
/// or are about to get one.
fn surplus(PlanContext { cluster, .. }: &PlanContext<'_>) -> Vec<u32> {
    let applied = cluster.set().map_or(0, |set| set.replicas);
    (cluster.replicas..MAX_REPLICAS)
        .filter(|ordinal| i64::from(*ordinal) < applied || cluster.pod(*ordinal).is_some())
        .collect()
}

pub(crate) fn limit_joins(context: &PlanContext<'_>) -> Plan {
    context.ensure(LimitJoinsStep {
        limit: (!surplus(context).is_empty()).then_some(context.cluster.replicas),
    })
}

/// Validates a scale-in of a cluster that is down. It may only remove pods that never became
/// members.
fn remove_without_majority(context: &PlanContext<'_>) -> Plan {
    let cluster = &context.cluster;
    let workload = cluster.inventory.workload(&cluster.names.stateful_set);
    let is_unused = |ordinal: u32| {
        workload.is_some_and(|workload| {
            cluster
                .inventory
                .is_unused(workload, &cluster.names.pod(ordinal))
        })
    };
    // Look for a running pod that may have data and whose agent has not responded. Only a node with
    // data can distinguish a new pod from a member that lost its volume. Pods that are not running
    // are ignored, because they may need the new values to start.
    let has_silent_witness = (0..MAX_REPLICAS).any(|ordinal| {
        cluster
            .pod(ordinal)
            .is_some_and(|pod| pod.phase == "Running")
            && !cluster.reports.contains_key(&ordinal)
            && !is_unused(ordinal)
    });
    let may_be_member = |ordinal: u32| {
        let node = cluster.names.node(ordinal);
        let witnesses = cluster.matching(AgentReport::has_data);
        // Members that reject their agent's login cannot record that a node has joined. The new
        // node's own record still shows that its server has run, so it counts as evidence too.
        let is_evidence = |report: &AgentReport| {
            (report.has_data() && report.record.members.contains(&node))
                || (report.ordinal == ordinal && report.may_have_joined())
        };
        !cluster.matching(is_evidence).is_empty()
            || (witnesses.is_empty()
                && (has_silent_witness || !(is_unused(ordinal) || cluster.is_blank(&node))))
    };
    let mut removed = surplus(context);
    if context.run == JobKind::Before && workload.is_none() {
        // Without a StatefulSet, take the previous node count from the last applied values. An
        // interrupted upgrade may have deleted the StatefulSet, and the pods may be gone too.
        removed.extend(cluster.replicas..context.applied_replicas()?);
    }
    if context.run == JobKind::Before && removed.into_iter().any(may_be_member) {
        if !cluster.matching(|report| report.is_locked_out).is_empty() {
            return refuse(
                "replicas",
                "a scale-in cannot be checked, because the nodes reject the chart's internal user",
                "upgrade with the current `replicas` to restore the user, then scale in",
            );
        }
        return refuse(
            "replicas",
            "nodes cannot be removed while no majority of the cluster is running",
            "keep the current `replicas` until the cluster is running again, then scale in",
        );
    }
    // Also check the member lists that the agents have stored. If the manifests were applied
    // without running the hooks, pods may be gone while their nodes are still cluster members.
    let witnesses = cluster.reports.values().filter(|report| report.has_data());
    match witnesses.map(|report| report.record.members.len()).min() {
        Some(members)
            if context.run == JobKind::Before && members >= 2 * cluster.replicas as usize =>
        {
            refuse(
                "replicas",
                format!(
                    "the cluster still has {members} members, so {} cannot form a majority",
                    cluster.replicas
                ),
                format!(
                    "set `replicas` back to {members}, and scale in once the cluster is running"
                ),
            )
        }
        _ => NOTHING,
    }
}

pub(crate) fn remove_nodes(context: &PlanContext<'_>) -> Plan {
    let PlanContext {
        desired,
        cluster,
        run,
    } = context;
    let Ok(entry) = cluster.entry() else {
        return remove_without_majority(context);
    };
    check_confirmed(context)?;
    let mut nodes: Vec<String> = entry
        .members()
        .filter(|node| !cluster.stays(node))
        .cloned()
        .collect();
    if *run == JobKind::Scheduled {
        nodes.retain(|node| {
            !entry.server.sees(node)
                && cluster
                    .names
                    .ordinal(node)
                    .is_none_or(|ordinal| cluster.pod(ordinal).is_none())
        });
    }
    // Remove the nodes that are down first, so that the running nodes stay a majority.
    nodes.sort_by_key(|node| {
        (
            entry.server.sees(node),
            std::cmp::Reverse(cluster.names.ordinal(node)),
        )
    });
    if nodes.is_empty() {
        return NOTHING;
    }
    check_removable(context, &nodes)?;
    // Consent to delete messages applies only to an upgrade. A scheduled repair runs unattended, so
    // it never discards.
    let discards_messages = desired.values.scale_in.discard_messages && *run != JobKind::Scheduled;
    if !discards_messages {
        // Check for messages again even if an earlier run did, because the nodes may have received
        // messages since.
        classic::check_empty(cluster, &nodes)?;
        check_unreplicated(context, &nodes)?;
    }
    let growth = AddReplicasStep::of(&desired.values);
    let mut steps = vec![
        GrantHookAccessStep {}.into(),
        growth.into(),
        MoveClassicQueuesStep {
            nodes: nodes.clone(),
        }
        .into(),
    ];
    for node in nodes {
        let evacuation = RemoveReplicasStep { node, growth };
        steps.extend([
            evacuation.clone().into(),
            RemoveNodeStep {
                evacuation,
                discards_messages,
            }
            .into(),
        ]);
    }
    steps.push(RedeclareQueuesStep {}.into());
    Ok(steps)
}

/// Refuses to remove a node on which a plugin stores messages.
fn check_unreplicated(
    PlanContext {
        desired, cluster, ..
    }: &PlanContext<'_>,
    nodes: &[String],
) -> Result<(), PendingReason> {
    let plugins = &desired.values.plugins;
    for node in nodes.iter().filter(|node| !cluster.is_blank(node)) {
        let count = match cluster.names.ordinal(node) {
            _ if !retains_messages(plugins) => None,
            Some(ordinal) if cluster.entry()?.server.sees(node) => cluster
                .inspect(ordinal, AdditionalPodQuery::RetainedMessages)?
                .first()
                .map(String::as_str),
            _ => Some(UNKNOWN_COUNT),
        };
        if let Some(data) = unreplicated(plugins, count) {
            return refuse(
                "replicas",
                format!("the scale-in would delete {data} on {}", short(node)),
                format!(
                    "publish them again on a remaining node, then set `scaleIn.discardMessages=true`; {}",
                    classic::START_TO_COUNT
                ),
            );
        }
    }
    Ok(())
}

/// Refuses a scale-in that could not finish. Nodes that lost their data do not count as down, because they are replaced first.
fn check_removable(
    PlanContext { cluster, .. }: &PlanContext<'_>,
    nodes: &[String],
) -> Result<(), PendingReason> {
    let entry = cluster.entry()?;
    let is_down = |node: &&String| !entry.server.sees(node) && !cluster.is_blank(node);
    if let Some(node) = nodes
        .iter()
        .find(|node| cluster.names.ordinal(node).is_none() && entry.server.sees(node))
    {
        return refuse(
            "replicas",
            format!("the member {node} does not belong to this release"),
            "stop that node, then retry",
        );
    }
    let down: Vec<_> = entry
        .members()
        .filter(|node| cluster.stays(node))
        .filter(is_down)
        .collect();
    // Count one more node as down: the last node to be removed is stopped while it still counts as
    // a member.
    if !down.is_empty() && 2 * down.len() + 1 >= cluster.replicas as usize {
        return refuse(
            "replicas",
            format!(
                "the scale-in would leave no majority, because these nodes are down: {}",
                listed(down.iter().map(|node| short(node)))
            ),
            "keep the current `replicas` until those nodes are running again, then scale in",
        );
    }
    let stuck: Vec<_> = entry
        .queues()?
        .iter()
        .filter(|queue| {
            queue.members.iter().any(|node| nodes.contains(node))
                && 2 * queue.members.iter().filter(is_down).count() >= queue.members.len()
        })
        .collect();
    if stuck.is_empty() {
        return Ok(());
    }
    refuse(
        "replicas",
        format!(
            "replicas cannot be moved without a quorum: {}",
            listed(stuck.into_iter().map(id))
        ),
        "keep or restore the previous `replicas` until the nodes of these queues are running, \
         or delete the queues",
    )
}

pub(crate) fn add_nodes(context: &PlanContext<'_>) -> Plan {
    check_confirmed(context)?;
    let step = AwaitNodesJoinedStep {
        ordinals: (0..context.cluster.replicas).collect(),
    };
    match context.ensure(step.clone()) {
        Err(PendingReason::Wait(_)) => Ok(vec![step.into()]),
        plan => plan,
    }
}

pub(crate) fn grow_queues(context: &PlanContext<'_>) -> Plan {
    let mut steps = context.ensure(RedeclareQueuesStep {})?;
    let growth = AddReplicasStep::of(&context.desired.values);
    if steps.is_empty() && context.ensure(growth)?.is_empty() {
        return NOTHING;
    }
    steps.insert(0, GrantHookAccessStep {}.into());
    steps.extend([growth.into(), AwaitStreamCoordinatorStep {}.into()]);
    Ok(steps)
}

pub(crate) fn rebalance_leaders(context: &PlanContext<'_>) -> Plan {
    if context.desired.values.queues.rebalance {
        context.ensure(RebalanceLeadersStep {})
    } else {
        NOTHING
    }
}
