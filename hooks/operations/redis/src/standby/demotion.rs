//! Makes a release a standby: stops writes, waits until the other site has them all, and then replicates from it.

use midships_engine::remedy::Remedy::Rollback;
use midships_engine::step::{Memory, Problem, Verdict};
use midships_operations_workloads::verdict::{act, wait, wait_with};

use super::site::{Member, ReplicationSite, fence, is_monitoring};
use super::status::ReplicationStatus;
use crate::fitting::{self, MEBIBYTE};
use crate::formats::ProductMinorVersion;
use crate::query::Observation;
use crate::view::ObservationReader;
use crate::vocabulary::Command;
use crate::waits::SINCE;

const HOST: &str = "replication.primaryHost";
/// How long writes may be stopped before the switchover is given up, in milliseconds.
const CATCH_UP: i64 = 30_000;
/// The key under which the step remembers the master's replication offset at the time when writes
/// were blocked. The live offset is no substitute, because pings and expiring keys keep advancing
/// it.
const FINAL_OFFSET: &str = "final offset";

pub(super) fn assess(
    site: &ReplicationSite,
    seen: &Observation,
) -> Result<Verdict<Command>, Problem> {
    let (view, primary, members) = (
        ObservationReader::new(seen),
        site.primary(),
        site.members(seen),
    );
    let mut changing = members.clone();
    changing.retain(|(_, one)| !one.is_standby() || one.upstream().as_ref() != Some(&primary));
    // Demote the master last. By then the replicas have `replica-priority` 0, so the Sentinels
    // cannot fail over to them.
    changing.sort_by_key(|(_, one)| one.is_master());
    // Do not wait for an unresponsive server whose pod is about to be replaced. The new pod gets
    // its role from the pod program.
    let unknown = site.unknown(seen, |server| {
        site.is_outdated(server, view)
            && (site.servers.len() == 1 || view.is_unready(&site.cluster, server))
    });
    // Wait for every Sentinel to respond, because one that missed the demotion would later announce
    // the old master with a higher epoch.
    let silent = site
        .sentinels()
        .find(|one| is_monitoring(one, view).is_none());
    let unknown = unknown.or(silent.map(|one| format!("Sentinel {} does not respond", one.pod)));
    let stop_monitoring = site.stop_monitoring(view);

    let Some(&(_, last)) = changing.last() else {
        if let Some(why) = unknown {
            return Ok(wait(why));
        }
        if !stop_monitoring.is_empty() {
            return Ok(act(stop_monitoring, "stopping Sentinel monitoring"));
        }
        return synced(site, &members, seen);
    };
    let peer = ReplicationStatus::at(&primary, seen).map_err(|why| unreachable(&primary, why))?;
    check_peer(site, peer, &members)?;
    let is_switchover = last.is_master() && !peer.is_master() && peer.has_same_history(last);
    if !is_switchover {
        check_overwrite(site, peer, &changing, seen)?;
    }
    let target = seen
        .memory
        .get(FINAL_OFFSET)
        .copied()
        .unwrap_or(last.offset());
    let is_behind = is_switchover && peer.offset() < target;
    if last.is_master() && last.is_fenced() {
        let behind =
            is_behind.then(|| format!("{primary} is {} bytes behind", target - peer.offset()));
        if let Some(why) = behind.or(unknown) {
            return wait_fenced(why, target, seen);
        }
    } else if let Some(why) = unknown {
        return Ok(wait(why));
    } else if last.is_master() {
        if is_switchover && !peer.is_linked() {
            let why = format!("the standby at {primary} is not connected to this release");
            return Err(problem(
                HOST,
                why,
                "restore its replication link, then retry",
            ));
        }
        if is_switchover && peer.has_diverged() {
            return Err(problem(
                "tuning.disabledCommands",
                format!(
                    "the standby at {primary} has rejected replicated commands, so its data differs"
                ),
                "use the same disabled commands and modules at both sites, then delete the standby's PVCs and pods so that it syncs again",
            ));
        }
        if is_switchover {
            check_capacity(site, peer, last)?;
        }
        let commands = changing.iter().map(|(server, _)| fence(server)).collect();
        return Ok(Verdict::Act {
            commands,
            why: "stopping writes".to_owned(),
        });
    }
    let commands = changing
        .iter()
        .map(|(server, _)| site.demote(server))
        .chain(stop_monitoring)
        .collect();
    Ok(Verdict::Act {
        commands,
        why: format!("replicating from {primary}, at offset {}", last.offset()),
    })
}

fn wait_fenced(why: String, offset: i64, seen: &Observation) -> Result<Verdict<Command>, Problem> {
    let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
    let since = seen.memory.get(SINCE).copied().unwrap_or(now);
    if now - since > CATCH_UP {
        let why = format!("the switchover timed out, so this release accepts writes again: {why}");
        return Err(problem(
            HOST,
            why,
            &format!("{Rollback}, or fix the cause and retry"),
        ));
    }
    let memory = Memory::from([(SINCE.to_owned(), since), (FINAL_OFFSET.to_owned(), offset)]);
    Ok(wait_with(why, memory))
}

/// Waits for the sync with a live primary. A standby that has data can still be upgraded while its primary is down or demoted.
fn synced(
    site: &ReplicationSite,
    members: &[Member<'_>],
    seen: &Observation,
) -> Result<Verdict<Command>, Problem> {
    let primary = site.primary();
    let (agent, discards) = (
        site.agent(ObservationReader::new(seen)),
        site.replication.discard_local_data,
    );
    if agent.is_confirmation_used && !discards {
        return Ok(wait(
            "the standby's agent has not started with the new values",
        ));
    }
    if agent.holds(discards) {
        return Ok(Verdict::Done);
    }
    let Some((server, status)) = members.iter().find(|(_, one)| !one.is_linked()) else {
        return Ok(Verdict::Done);
    };
    let is_new = members
        .iter()
        .all(|(_, one)| one.keys() == 0 && one.offset() == 0);
    match ReplicationStatus::at(&primary, seen) {
        Err(why) if is_new => return Err(unreachable(&primary, why)),
        Ok(peer) if is_new || !peer.is_standby() => check_peer(site, peer, members)?,
        _ => return Ok(Verdict::Done),
    }
    if site.is_outdated(server, ObservationReader::new(seen)) {
        return Ok(Verdict::Done);
    }
    let received = fitting::number(status.0, "master_sync_read_bytes") / MEBIBYTE;
    Ok(wait(format!(
        "pod {} is syncing from {primary} ({received} MiB received)",
        server.pod
    )))
}

/// Checks that this release can replicate from `peer`, the server at the other site.
fn check_peer(
    site: &ReplicationSite,
    peer: ReplicationStatus<'_>,
    members: &[Member<'_>],
) -> Result<(), Problem> {
    let primary = site.primary();
    let other = "use the address of the other site's server, or of its HAProxy Service";
    if members
        .iter()
        .any(|(_, one)| one.0.text("run_id") == peer.0.text("run_id"))
    {
        return Err(problem(
            HOST,
            format!("{primary} leads to this release itself"),
            other,
        ));
    }
    if peer.0.text("role").is_none() || peer.0.truth("cluster_enabled") == Some(true) {
        return Err(problem(
            HOST,
            format!("{primary} is a Sentinel or a Redis Cluster node"),
            other,
        ));
    }
    if let Some((own, theirs)) = ProductMinorVersion::wanted(site.version, &site.image_tag)
        .zip(ProductMinorVersion::running(peer.0))
        && !own.reads(theirs)
    {
        let why = format!("{primary} runs {theirs}, whose data {own} cannot read");
        return Err(problem(
            "version",
            why,
            "upgrade this release to that version first; to convert the data instead, copy it with liveSource of the redis-restore chart",
        ));
    }
    if let Some((number, _)) = peer.databases().max()
        && site.databases.is_some_and(|databases| number >= databases)
    {
        let why = format!("{primary} has keys in database {number}");
        return Err(problem(
            "tuning.databases",
            why,
            "use the same value at both sites",
        ));
    }
    let needed = fitting::used(peer.0).div_ceil(MEBIBYTE);
    if site.memory_mebibytes.is_some_and(|limit| needed > limit) {
        let why = format!("the data of {primary} needs {needed} MiB");
        return Err(problem(
            "server.resources.limits.memory",
            why,
            "use the same value at both sites",
        ));
    }
    Ok(())
}

/// Checks that this release has enough memory for the other site's data. A replica ignores
/// `maxmemory`, so a smaller standby would evict keys or reject writes only after its promotion.
fn check_capacity(
    site: &ReplicationSite,
    peer: ReplicationStatus<'_>,
    master: ReplicationStatus<'_>,
) -> Result<(), Problem> {
    let limit = |server: ReplicationStatus<'_>| match fitting::number(server.0, "maxmemory") {
        0 => u64::MAX,
        bytes => bytes,
    };
    let needed = fitting::used(master.0).min(limit(master));
    if needed <= limit(peer) {
        return Ok(());
    }
    let why = format!(
        "the data needs {} MiB, but maxmemory of {} is {} MiB",
        needed.div_ceil(MEBIBYTE),
        site.primary(),
        limit(peer) / MEBIBYTE
    );
    Err(problem(
        "replication.role",
        why,
        "raise server.resources.limits.memory or memory.percent of the standby, then retry",
    ))
}

/// Refuses to replace data that the new primary does not have.
fn check_overwrite(
    site: &ReplicationSite,
    peer: ReplicationStatus<'_>,
    changing: &[Member<'_>],
    seen: &Observation,
) -> Result<(), Problem> {
    let primary = site.primary();
    if peer.is_standby() && changing.iter().any(|(_, one)| one.is_master()) {
        let why = format!("{primary} is a standby that has not synced with this release");
        return Err(problem(
            HOST,
            why,
            "point it at this release and wait until it has synced",
        ));
    }
    let losing = changing
        .iter()
        .rfind(|(_, one)| one.keys() > 0 && !peer.includes(*one));
    // `discardLocalData` permits one sync. If it was left on after that sync, it does not permit
    // overwriting the data from another primary.
    let is_set = site.replication.discard_local_data;
    let is_confirmed = is_set
        && !site
            .agent(ObservationReader::new(seen))
            .is_confirmation_used;
    let again = if is_set {
        "false, and in a second upgrade to "
    } else {
        ""
    };
    match losing {
        Some((server, one)) if !is_confirmed => Err(problem(
            "replication.discardLocalData",
            format!(
                "pod {} may have writes that {primary} lacks; its {} keys would be replaced by \
                 the {} keys there",
                server.pod,
                one.keys(),
                peer.keys()
            ),
            &format!(
                "check the address, save what you need, then set replication.discardLocalData to {again}true"
            ),
        )),
        _ => Ok(()),
    }
}

fn unreachable(primary: &str, why: &str) -> Problem {
    problem(
        HOST,
        format!("{primary} {why}"),
        "check the host and port; both sites need the same password and TLS settings, and a \
         Sentinel site needs HAProxy. For a master that midships does not manage, set \
         takeover.enabled and takeover.authentication",
    )
}

fn problem(field: &str, why: String, remedy: &str) -> Problem {
    Problem {
        object: field.to_owned(),
        why,
        remedy: remedy.to_owned(),
    }
}
