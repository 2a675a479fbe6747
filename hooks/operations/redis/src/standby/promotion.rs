//! Promotes a standby, after verifying that its former primary accepts no writes and has none that the standby lacks.

use midships_engine::step::{Problem, Verdict};
use midships_operations_workloads::verdict::{act, wait};

use super::site::{ReplicationSite, is_monitoring};
use super::status::ReplicationStatus;
use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::Command;

pub(super) fn assess(
    site: &ReplicationSite,
    seen: &Observation,
) -> Result<Verdict<Command>, Problem> {
    let (view, members) = (ObservationReader::new(seen), site.members(seen));
    let master = members.iter().find(|(_, one)| one.is_master());
    let standbys = || members.iter().filter(|(_, one)| one.is_standby());
    let is_forced = site.replication.force_promotion;
    // Choose the server with the highest offset, and the first pod among equals. A forced promotion
    // first prefers servers with more than half of the highest key count: after an outage, a
    // restarted server has data but offset 0, while one that synced with a rebuilt primary has an
    // offset but little data.
    let most = standbys().map(|(_, one)| one.keys()).max().unwrap_or(0);
    let best = standbys()
        .rev()
        .max_by_key(|(_, one)| (is_forced && 2 * one.keys() > most, one.offset(), one.keys()));
    let Some(&(candidate, status)) = best else {
        return Ok(finish(site, master.is_some(), seen));
    };
    if master.is_none() && !is_forced && !status.is_loading() {
        verify(status, seen).map_err(|why| Problem {
            object: "replication.role".to_owned(),
            why: format!("this standby cannot be promoted safely: {why}"),
            remedy: "for a switchover, first set replication.role to Standby at the other site. \
                     If it is not a midships release, set takeover.enabled instead. \
                     If that site is lost, cut it off from clients and set replication.role to \
                     Primary and replication.forcePromotion to true, which loses the writes that \
                     were not replicated"
                .to_owned(),
        })?;
    }
    // Wait for unresponsive servers, because one may have the newest data or may just have been
    // promoted. Skip unready ones only if a master exists, or if the promotion is forced and the
    // candidate has keys.
    let may_skip = master.is_some() || (is_forced && status.keys() > 0);
    if let Some(why) = site.unknown(seen, |server| {
        may_skip && view.is_unready(&site.cluster, server)
    }) {
        return Ok(wait(why));
    }
    let mut commands = Vec::new();
    let leader = match master {
        Some((server, one)) if one.keys() == 0 && status.keys() > 0 && !one.includes(status) => {
            return Err(Problem {
                object: format!("pod {}", server.pod),
                why: format!(
                    "it is an empty master, and would erase the data of pod {}",
                    candidate.pod
                ),
                remedy: "delete the empty pod, then run the upgrade again".to_owned(),
            });
        }
        Some((server, _)) => *server,
        None => {
            commands.extend(site.stop_monitoring(view));
            commands.push(site.promote(candidate, candidate));
            candidate
        }
    };
    let replicas = standbys().filter(|(server, _)| *server != leader);
    commands.extend(replicas.map(|(server, _)| site.promote(server, leader)));
    Ok(Verdict::Act {
        commands,
        why: format!(
            "making pod {} the master, at offset {}",
            leader.pod,
            status.offset()
        ),
    })
}

/// Checks that promoting a server neither loses writes nor leaves two primaries.
fn verify(status: ReplicationStatus<'_>, seen: &Observation) -> Result<(), String> {
    let primary = status
        .upstream()
        .ok_or("it has not synced with a primary")?;
    let peer = ReplicationStatus::at(&primary, seen).map_err(|why| {
        let down: Option<u64> = status.0.value("master_link_down_since_seconds");
        let down = down.map(|seconds| format!("; replication stopped {seconds} s ago"));
        format!("the primary at {primary} {why}{}", down.unwrap_or_default())
    })?;
    if !peer.is_standby() {
        return Err(format!("{primary} is still a primary"));
    }
    if let Some(third) = peer.upstream() {
        match ReplicationStatus::at(&third, seen) {
            Ok(other) if other.is_master() => return Err(format!("{third} is already a primary")),
            // The former primary replicates from a third site that does not respond. That is a risk
            // only if their link is down. Otherwise the third site's writes reach the former
            // primary, and the data comparison below detects them.
            Err(why) if !peer.is_linked() => {
                return Err(format!(
                    "{primary} replicates from {third}, which may be a primary: it {why}"
                ));
            }
            _ => {}
        }
    }
    if status.includes(peer) {
        Ok(())
    } else if status.has_same_history(peer) {
        Err(format!(
            "it is {} bytes behind {primary}",
            peer.offset() - status.offset()
        ))
    } else {
        Err(format!(
            "its replication ID differs from that of {primary}, for example after a restart"
        ))
    }
}

/// Re-enables the writes that an aborted switchover has blocked, and waits until the Sentinels have
/// found the master, which they do by themselves.
fn finish(site: &ReplicationSite, has_master: bool, seen: &Observation) -> Verdict<Command> {
    let view = ObservationReader::new(seen);
    let commands = site.unfence(seen);
    if !commands.is_empty() {
        return act(commands, "accepting writes again");
    }
    if let Some(why) = site.unknown(seen, |server| {
        has_master && view.is_unready(&site.cluster, server)
    }) {
        return wait(why);
    }
    match site
        .sentinels()
        .find(|one| is_monitoring(one, view) == Some(false))
    {
        Some(idle) => wait(format!(
            "Sentinel {} has not found the master yet",
            idle.pod
        )),
        None => Verdict::Done,
    }
}
