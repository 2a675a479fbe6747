//! Replaces nodes that lost their data, and recovers from a lost majority.

use midships_engine::journal::hash;

use super::{Context, NOTHING, Plan, Run};
use crate::agent::{Mode, Role};
use crate::cluster::{Cluster, Result, refuse};
use crate::names::listed;
use crate::steps::classic::QueuesRestored;
use crate::steps::credentials::AccessGranted;
use crate::steps::membership::{NodeForgotten, NodesJoined};
use crate::steps::recovery::{LostReplicasRemoved, MajorityForced, lost_quorum};
use crate::steps::replicas::id;

/// Returns the candidate that `recovery.confirmation` names.
///
/// The text includes a digest of the blank volumes, so one that stays in the values does not confirm a later loss.
fn confirmed(context: &Context<'_>, candidates: &[String], why: String) -> Result<usize> {
    let reports = context.cluster.reports.values();
    let is_member = |node: String| {
        reports
            .clone()
            .any(|other| other.has_data() && other.record.members.contains(&node))
    };
    let blank = reports.clone().filter(|report| {
        !report.has_data() && is_member(context.cluster.names.node(report.ordinal))
    });
    let mut incident = hash(
        &blank
            .map(|report| report.record.volume.as_str())
            .collect::<String>(),
    );
    incident.truncate(8);
    let texts: Vec<String> = candidates
        .iter()
        .map(|candidate| format!("{candidate}-{incident}"))
        .collect();
    match texts
        .iter()
        .position(|text| *text == context.desired.values.recovery.confirmation)
    {
        Some(index) if context.run != Run::Scheduled => Ok(index),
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

pub(crate) fn force_recovery(context: &Context<'_>) -> Plan {
    let cluster = &context.cluster;
    let steps = |survivor| {
        if context.needs_apply(survivor) {
            return NOTHING;
        }
        Ok(vec![
            MajorityForced { survivor }.into(),
            QueuesRestored {}.into(),
        ])
    };
    if let Some(survivor) = cluster
        .matching(|report| report.has_data() && report.record.mode == Mode::Recovering)
        .first()
    {
        return steps(*survivor);
    }
    let survivors = cluster.matching(|report| {
        matches!(report.record.role, Role::Founding | Role::Member)
            && cluster.lost_majority(&report.record.members)
    });
    if survivors.is_empty() || cluster.entry().is_ok() {
        return NOTHING;
    }
    let pods = |ordinals: &[u32]| {
        ordinals
            .iter()
            .map(|ordinal| cluster.names.pod(*ordinal))
            .collect::<Vec<_>>()
    };
    let why = format!(
        "the cluster has lost its majority for good, because these pods have no data: {}. \
         A forced recovery continues from one surviving pod and loses whatever that pod had not received",
        listed(pods(&cluster.matching(|report| !report.has_data())))
    );
    steps(survivors[confirmed(context, &pods(&survivors), why)?])
}

/// Whether an existing cluster has a blank pod. Only a running server can tell whether that is a new node or a lost one.
pub(super) fn may_replace_nodes(cluster: &Cluster<'_>) -> bool {
    let mut reports = cluster.reports.values();
    reports.clone().any(|report| !report.has_data())
        && reports.any(|report| report.record.role == Role::Member)
}

pub(crate) fn replace_nodes(context: &Context<'_>) -> Plan {
    let cluster = &context.cluster;
    if !may_replace_nodes(cluster) || (context.run == Run::Before && cluster.entry().is_err()) {
        return NOTHING;
    }
    let entry = cluster.entry()?;
    let mut lost = cluster.matching(|report| !report.has_data());
    lost.retain(|ordinal| entry.server.lists(&cluster.names.node(*ordinal)));
    if lost.is_empty() {
        return NOTHING;
    }
    let broken: Vec<_> = entry
        .queues()?
        .iter()
        .filter(|queue| lost_quorum(queue, |node| cluster.is_blank(node)))
        .map(id)
        .collect();
    let is_forced = !broken.is_empty();
    if is_forced {
        let why = format!(
            "these queues lost most of their replicas, and the remaining ones may lack messages: {}",
            listed(broken)
        );
        confirmed(context, &["queues".to_owned()], why)?;
    }
    let mut steps = vec![
        AccessGranted {}.into(),
        LostReplicasRemoved {
            ordinals: lost.clone(),
            is_forced,
        }
        .into(),
    ];
    steps.extend(lost.iter().map(|&ordinal| NodeForgotten { ordinal }.into()));
    steps.push(QueuesRestored {}.into());
    // Before the apply, a pod may need the new values to start. Only a scale-in depends on it there.
    if context.run != Run::Before
        || entry
            .members()
            .any(|node| !cluster.stays(node) && entry.server.sees(node))
    {
        lost.retain(|ordinal| *ordinal < cluster.replicas);
        steps.push(NodesJoined { ordinals: lost }.into());
    }
    Ok(steps)
}
