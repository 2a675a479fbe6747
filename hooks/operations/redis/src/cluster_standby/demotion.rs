//! The steps that turn a Redis Cluster into a standby. The servers keep their data until
//! replication from the new primary is allowed to replace it.

use midships_client_redis::SLOTS;
use midships_client_redis::site_role::RoleChangeCommand;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::{Problem, Verdict};
use midships_model::redis::cluster_standby::{
    DRAINED, HANDOVER, INTENT, PROMOTED, PROMOTION, SEALED, STATUS, STOP, ShardServer, SiteDataset,
};
use midships_operations_workloads::verdict::{act, wait};

use super::command::{remove, set};
use super::site::{Assessment, ClusterSite, RespondingServer};
use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::Command;

/// Stops the writes of every server. Replicas are included, because a failover could promote one.
pub(super) fn writes_stopped(site: &ClusterSite, fence: u64, seen: &Observation) -> Assessment {
    site.all_respond(seen)?;
    let open = site.members(seen).filter(|one| one.fence() != Some(fence));
    Ok(act(open.map(|one| one.set_fence(fence)), "stopping writes"))
}

pub(super) fn withdrawals(site: &ClusterSite, seen: &Observation) -> Vec<Command> {
    site.members(seen)
        .filter_map(RespondingServer::withdrawal)
        .collect()
}

/// Cancels each server's pending role change, and only then lets it accept writes again. Otherwise
/// a server could accept writes that its next restart would lose by demoting it.
pub(super) fn writes_resumed(site: &ClusterSite, seen: &Observation) -> Assessment {
    let orders = withdrawals(site, seen);
    if !orders.is_empty() {
        return Ok(act(
            orders,
            "withdrawing the orders of an unfinished role change",
        ));
    }
    let fenced = site.members(seen).filter(|one| one.fence().is_some());
    let verdict = act(fenced.map(|one| one.set_fence(0)), "resuming writes");
    if matches!(verdict, Verdict::Done) {
        site.all_respond(seen)?;
    }
    Ok(verdict)
}

/// Detects a master that has restarted during the demotion and accepts writes again. A restart
/// resets `min-replicas-to-write`, which was raised to `fence` to block writes.
fn reopened(site: &ClusterSite, fence: u64, seen: &Observation) -> Option<Problem> {
    let may_take_writes = |one: &RespondingServer| {
        !one.is_standby() && one.info.text("role") == Some("master") && one.fence() != Some(fence)
    };
    let one = site.members(seen).find(may_take_writes)?;
    Some(Problem::new(
        format!("pod {}", one.server.pod),
        "it restarted during the demotion, and may have accepted writes that are not recorded",
        format!(
            "do not promote the other site. To keep this site, {Upgrade} with replication.role=Primary, then start again"
        ),
    ))
}

/// Stores in the site's ConfigMap which server holds each shard's data. With `drains`, it first
/// waits until the recorder has uploaded every write to the bucket.
pub(super) fn handover_recorded(
    site: &ClusterSite,
    id: u64,
    drains: bool,
    seen: &Observation,
) -> Assessment {
    if site.record(seen)?.handover.is_some_and(|it| it.id == id) {
        return Ok(Verdict::Done);
    }
    let (mut handover, landscape) = (
        SiteDataset::default(),
        ObservationReader::new(seen).answering(&site.shards),
    );
    handover.id = id;
    if landscape.owned().len() == SLOTS {
        for master in landscape
            .shards()
            .iter()
            .filter_map(|shard| landscape.owner(shard))
        {
            let mut holder = ShardServer::default();
            (holder.pod, holder.slots) =
                (master.server.pod.clone(), master.myself().slots.to_string());
            holder.keys = site
                .member(&holder.pod, seen)
                .map_or(0, RespondingServer::permanent_keys);
            handover.holders.push(holder);
        }
    }
    if drains {
        if let Some(problem) = reopened(site, id, seen) {
            return Ok(Verdict::Fail(problem));
        }
        site.all_respond(seen)?;
        let drained = site
            .recorder(DRAINED, seen)?
            .and_then(|text| text.strip_prefix(&format!("{id} ")));
        let Some(chain) = drained.filter(|_| !handover.holders.is_empty()) else {
            return Ok(wait(format!(
                "the recorder, deployment/{}-recorder, has not stored the last writes yet",
                site.cluster
            )));
        };
        chain.clone_into(&mut handover.chain);
    }
    let mut entries = remove(&[PROMOTION, PROMOTED, STATUS, STOP, INTENT]);
    entries.push(set(HANDOVER, &handover));
    Ok(site.write(entries, "recording which server has each shard"))
}

pub(super) fn handover_removed(site: &ClusterSite, id: u64, seen: &Observation) -> Assessment {
    let is_recorded = site.record(seen)?.handover.is_some_and(|it| it.id == id);
    Ok(if is_recorded {
        site.write(remove(&[HANDOVER]), "canceling the demotion")
    } else {
        Verdict::Done
    })
}

/// Restarts the servers as standby replicas. If `fence` is given, every master must still block
/// writes with that `min-replicas-to-write` value.
pub(super) fn servers_demoted(
    site: &ClusterSite,
    fence: Option<u64>,
    seen: &Observation,
) -> Assessment {
    if let Some(problem) = fence.and_then(|fence| reopened(site, fence, seen)) {
        return Ok(Verdict::Fail(problem));
    }
    let nodes = site.members(seen).filter(|one| !one.is_standby());
    let orders: Vec<_> = nodes
        .filter(|one| !one.is_loading())
        .map(|one| one.order(RoleChangeCommand::Demote))
        .collect();
    if orders.is_empty() {
        site.all_respond(seen)?;
        if let Some(one) = site.members(seen).find(|one| !one.is_standby()) {
            return Ok(wait(format!("pod {} is loading its data", one.server.pod)));
        }
    }
    let why = format!("restarting {} servers as a standby", orders.len());
    Ok(act(orders, why))
}

/// Cancels a demotion that has restarted only some servers, by promoting the data that the site had
/// when the demotion began.
///
/// While cluster nodes remain, the recorder does not publish the demotion, so the other site cannot
/// have been promoted.
pub(super) fn demotion_reversed(site: &ClusterSite, id: u64, seen: &Observation) -> Assessment {
    let record = site.record(seen)?;
    if record.promotion.is_some() {
        return Ok(Verdict::Done);
    }
    let orders = withdrawals(site, seen);
    if !orders.is_empty() {
        return Ok(act(orders, "withdrawing the orders of the demotion"));
    }
    let Some(mut copy) = record.handover.filter(|_| site.has_cluster(seen)) else {
        site.all_respond(seen)?;
        return Ok(Verdict::Fail(Problem::new(
            "replication.role",
            "the demotion has finished in the meantime",
            format!("{Upgrade} with replication.role=Standby, and then with Primary"),
        )));
    };
    (copy.id, copy.chain) = (id, String::new());
    Ok(site.write(vec![set(PROMOTION, &copy)], "canceling the demotion"))
}

/// Waits until the site's write log in the bucket is sealed, that is, marked as complete. Only then
/// can the other site be promoted.
pub(super) fn recording_sealed(site: &ClusterSite, seen: &Observation) -> Assessment {
    let chain = site.record(seen)?.handover.map(|it| it.chain);
    Ok(if site.recorder(SEALED, seen)? == chain.as_deref() {
        Verdict::Done
    } else {
        wait(format!(
            "the recorder, deployment/{}-recorder, has not stored the demotion yet. This site accepts no writes; once the \
             recorder runs, an upgrade with the role Standby finishes the demotion",
            site.cluster
        ))
    })
}
