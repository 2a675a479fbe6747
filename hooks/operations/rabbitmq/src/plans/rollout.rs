//! Pod replacement, rolling restarts, cookie rotation and the final check.

use super::{JobKind, NOTHING, Plan, PlanContext};
use crate::agent::AgentReport;
use crate::cluster::{Result, prefetch, refuse};
use crate::steps::credentials::ApplyErlangCookieStep;
use crate::steps::lockout::ReplaceUnmanagedPodStep;
use crate::steps::replicas::AddReplicasStep;
use crate::steps::restart::{ReplaceDeadPodsStep, RestartNodeStep, outdated};
use crate::{AdditionalPodQuery, PodQuery, Query};

pub(crate) fn replace_pods(context: &PlanContext<'_>) -> Plan {
    context.ensure(ReplaceDeadPodsStep {
        is_scheduled: context.run == JobKind::Scheduled,
    })
}

pub(crate) fn replace_unmanaged_pods(context: &PlanContext<'_>) -> Plan {
    let (cluster, growth) = (
        &context.cluster,
        AddReplicasStep::of(&context.desired.values),
    );
    let mut pods = outdated(cluster)?;
    pods.retain(|(ordinal, pod)| {
        cluster
            .report(*ordinal)
            .is_ok_and(|report| report.is_locked_out || (pod.ready && report.server.is_none()))
    });
    // Queue replicas can be added only through a node whose management API the hook can use. So
    // first replace a pod that no queue needs for its quorum; the missing replicas can then be
    // added through it.
    let mut needed = Vec::new();
    if pods.len() > 1 && cluster.entry().is_err() {
        let obstacles = |ordinal| {
            Query::Pod(
                ordinal,
                PodQuery::Inspect(AdditionalPodQuery::StopObstacles),
            )
        };
        prefetch(
            cluster.seen,
            pods.iter().map(|(ordinal, _)| obstacles(*ordinal)),
        )?;
        for &(ordinal, _) in &pods {
            if matches!(cluster.seen.answer(&obstacles(ordinal)), Some(Err(_)))
                || !cluster
                    .inspect(ordinal, AdditionalPodQuery::StopObstacles)?
                    .is_empty()
            {
                needed.push(ordinal);
            }
        }
    }
    pods.sort_by_key(|(ordinal, pod)| (pod.ready, needed.contains(ordinal)));
    Ok(pods
        .into_iter()
        .map(|(ordinal, _)| ReplaceUnmanagedPodStep { ordinal, growth }.into())
        .collect())
}

/// Nodes with and without inter-node TLS cannot communicate, so a rolling restart cannot change it.
pub(crate) fn check_inter_node_tls(
    PlanContext {
        desired, cluster, ..
    }: &PlanContext<'_>,
) -> Plan {
    let (pods, wanted) = (cluster.pods(), desired.values.tls.inter_node);
    let differing = pods.iter().filter(|pod| {
        pod.ready && pod.environment.contains_key("MIDSHIPS_INTER_NODE_TLS") != wanted
    });
    if 2 * differing.count() <= pods.len() || (pods.len(), cluster.replicas) == (1, 1) {
        return NOTHING;
    }
    refuse(
        "tls.interNode",
        "nodes with and without inter-node TLS cannot form a cluster",
        format!(
            "set it back to {}; to change it with downtime, set `stopped: true` in the same upgrade, then start the release",
            !wanted
        ),
    )
}

/// Waits for every pod's agent, because only the agent knows whether the pod still has its data.
pub(crate) fn await_agents(PlanContext { cluster, .. }: &PlanContext<'_>) -> Plan {
    for ordinal in 0..cluster.replicas {
        cluster.report(ordinal)?;
        if cluster.pod(ordinal).is_some_and(|pod| pod.terminating) {
            return Err(cluster.waiting_for(ordinal, "is terminating"));
        }
    }
    NOTHING
}

pub(crate) fn restart_nodes(context: &PlanContext<'_>) -> Plan {
    let growth = AddReplicasStep::of(&context.desired.values);
    let mut pods = outdated(&context.cluster)?;
    // Restart the unready pods first, because the PodDisruptionBudget blocks the eviction of ready
    // pods while another pod is not ready.
    pods.sort_by_key(|(_, pod)| pod.ready);
    Ok(pods
        .into_iter()
        .map(|(ordinal, _)| RestartNodeStep { ordinal, growth }.into())
        .collect())
}

fn await_mounted_cookie(
    PlanContext {
        desired, cluster, ..
    }: &PlanContext<'_>,
) -> Result<()> {
    for ordinal in 0..cluster.replicas {
        if cluster.report(ordinal)?.secret_cookie != desired.cookie {
            return Err(cluster.waiting_for(
                ordinal,
                "has not received the new cookie from the kubelet yet",
            ));
        }
    }
    Ok(())
}

pub(crate) fn rotate_cookie(context: &PlanContext<'_>) -> Plan {
    let PlanContext {
        desired,
        cluster,
        run,
    } = context;
    let holders = cluster.matching(AgentReport::has_data);
    let stale = cluster.matching(|report| report.has_data() && report.cookie != desired.cookie);
    // Nodes with different cookies cannot communicate, so an interrupted rotation is finished
    // without a new confirmation.
    let is_interrupted = stale.len() < holders.len();
    if stale.is_empty() || (*run == JobKind::Scheduled && !is_interrupted) {
        return NOTHING;
    }
    if !is_interrupted && !desired.values.cookie.allow_rotation {
        return refuse(
            "cookie.allowRotation",
            "the Erlang cookie in the Secret differs from the one in use, and changing it stops all nodes at once",
            "restore the previous cookie, or set `cookie.allowRotation=true` to accept the downtime",
        );
    }
    if *run == JobKind::Before
        && cluster
            .set()
            .is_some_and(|set| set.replicas < cluster.replicas.into())
    {
        return refuse(
            "replicas",
            "new nodes cannot join while the Erlang cookie changes",
            "rotate the cookie first, then scale out in a second upgrade",
        );
    }
    let mounted = await_mounted_cookie(context);
    let is_deferred = if *run == JobKind::Before {
        // Rotate the Erlang cookie in the pre-upgrade Job only if pods are waiting for the
        // rotation. With `helm --wait`, the post-upgrade Job would not start until those pods are
        // ready.
        let blocks_pods = is_interrupted || holders.len() < cluster.reports.len();
        !blocks_pods
            || mounted.is_err()
            || holders.iter().any(|ordinal| context.needs_apply(*ordinal))
    } else {
        // If the new cookie is not mounted yet, defer the rotation until the outdated pods have
        // restarted. A Secret with another name reaches the pods only through that restart.
        mounted.is_err() && !outdated(cluster)?.is_empty()
    };
    if is_deferred {
        return NOTHING;
    }
    mounted.map(|()| vec![ApplyErlangCookieStep {}.into()])
}

pub(crate) fn await_cluster(context: &PlanContext<'_>) -> Plan {
    context.cluster.agreed()?;
    NOTHING
}

/// Alarms are not checked: they depend on the load, and must not fail an upgrade or a rollback.
pub(crate) fn verify_cluster(PlanContext { cluster, .. }: &PlanContext<'_>) -> Plan {
    cluster.agreed()?;
    for ordinal in 0..cluster.replicas {
        if !cluster.pod(ordinal).is_some_and(|pod| pod.ready) {
            return Err(cluster.waiting_for(ordinal, "is not ready; if its listeners were suspended, run `rabbitmqctl resume_listeners` in it"));
        }
    }
    NOTHING
}
