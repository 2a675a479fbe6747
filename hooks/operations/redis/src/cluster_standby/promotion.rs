//! The steps that promote a standby: they choose a complete dataset, with one server for each
//! shard, and restart those servers as cluster masters.

use std::collections::BTreeSet;

use midships_client_redis::site_role::RoleChangeCommand;
use midships_engine::step::{Problem, Verdict};
use midships_model::redis::cluster_standby::{
    ANNOUNCED, INTENT, ORIGIN, PROMOTION, STOP, ShardServer, SiteDataset, StandbyRecord,
    StopRequest, StopResponse,
};
use midships_operations_workloads::verdict::{act, wait};

use super::command::{remove, set};
use super::site::{
    Assessment, BACK_OFF_SECONDS, ClusterSite, RespondingServer, failure, now, wait_up_to,
};
use crate::query::Observation;
use crate::steps::condition::PendingReason;
use crate::view::{ObservationReader, ServerClusterView};
use crate::vocabulary::Command;

/// How long the standby's replication process (the feeder) may take to acknowledge a request.
/// `SERVER_SECONDS` is how long a server may be unresponsive before another one replaces it.
const FEEDER_SECONDS: i64 = 10;
const SERVER_SECONDS: i64 = 45;
/// How long a promotion waits for an unresponsive server if no other server of its shard has the
/// data, in seconds.
const LAST_SERVER_SECONDS: i64 = SERVER_SECONDS + BACK_OFF_SECONDS.cast_signed();
/// How long the recorder, which uploads the site's writes to the bucket, may take to announce a
/// promotion there, in seconds.
const RECORDER_SECONDS: i64 = 30;

fn holder(one: RespondingServer, slots: String) -> ShardServer {
    let mut holder = ShardServer::default();
    (holder.pod, holder.slots) = (one.server.pod.clone(), slots);
    holder.keys = one.permanent_keys();
    // The offset is a position in the primary's recorded write log, so a server that has never
    // replicated from such a log gets 0.
    holder.offset = one.stream().map_or(0, |_| one.offset());
    holder
}

/// For each shard, finds the server that has replicated furthest in `chain`, one continuous write
/// log of the primary. If `offsets` is given, the server must be at exactly that offset.
fn of_chain(
    site: &ClusterSite,
    record: &StandbyRecord,
    chain: &str,
    offsets: &[u64],
    seen: &Observation,
) -> Vec<Option<ShardServer>> {
    let members = || {
        site.members(seen)
            .filter(|one| one.stream().is_some_and(|it| it.chain == chain))
    };
    let shards = members()
        .find_map(RespondingServer::stream)
        .map_or(1, |it| it.shards);
    let best = |shard: usize| {
        let fits = |one: &RespondingServer| {
            one.shard as usize == shard && offsets.get(shard).is_none_or(|it| *it == one.offset())
        };
        let best = members()
            .filter(fits)
            .max_by_key(|one| (one.offset(), std::cmp::Reverse(&one.server.pod)))?;
        Some(holder(best, slots(record, chain, shard)))
    };
    (0..shards).map(best).collect()
}

fn slots(record: &StandbyRecord, chain: &str, shard: usize) -> String {
    let layout = record
        .status
        .as_ref()
        .and_then(|status| status.layouts.get(chain));
    layout
        .and_then(|it| it.get(shard))
        .cloned()
        .unwrap_or_default()
}

/// Whether a standby server has all the data of the server that `holder` describes. It compares
/// their offsets in the primary's write log `chain`, or else their key counts.
fn has_data(one: RespondingServer, chain: &str, holder: &ShardServer) -> bool {
    match one.stream() {
        Some(stream) => stream.chain == chain && one.offset() >= holder.offset,
        None => {
            (chain.is_empty() || holder.offset == 0)
                && one.is_standby()
                && !one.is_loading()
                && one.permanent_keys() >= holder.keys
        }
    }
}

/// The other servers of a pod's shard.
fn peers<'a>(
    site: &'a ClusterSite,
    pod: &'a str,
    seen: &'a Observation,
) -> impl Iterator<Item = RespondingServer<'a>> {
    let set = |pod: &'a str| pod.rsplit_once('-').map(|(set, _)| set);
    site.members(seen)
        .filter(move |one| one.server.pod != pod && set(&one.server.pod) == set(pod))
}

/// Returns the newest replicated dataset that is complete: each shard has a responding server with
/// its part of the data.
pub(super) fn newest_copy(
    site: &ClusterSite,
    record: &StandbyRecord,
    seen: &Observation,
) -> Option<SiteDataset> {
    let mut copy = SiteDataset::default();
    let chains: BTreeSet<_> = site
        .members(seen)
        .filter_map(RespondingServer::stream)
        .map(|it| it.chain)
        .collect();
    for chain in chains.into_iter().rev() {
        if let Some(holders) = of_chain(site, record, &chain, &[], seen)
            .into_iter()
            .collect()
        {
            copy.time = record
                .status
                .as_ref()
                .filter(|it| it.chain == chain)
                .and_then(|it| it.applied);
            (copy.chain, copy.holders) = (chain, holders);
            return Some(copy);
        }
    }
    let old = |old: &ShardServer| {
        let mut candidates = site
            .member(&old.pod, seen)
            .into_iter()
            .chain(peers(site, &old.pod, seen).filter(|_| site.is_confirmed));
        candidates
            .find(|one| has_data(*one, "", old))
            .map(|one| holder(one, old.slots.clone()))
    };
    copy.holders = record
        .handover
        .as_ref()?
        .holders
        .iter()
        .map(old)
        .collect::<Option<_>>()?;
    (!copy.holders.is_empty()).then_some(copy)
}

/// Assembles a dataset to promote when some shards lack the newest chain, the primary's latest
/// continuous write log.
///
/// A shard without that chain uses a server with keys of unknown origin, as after a reinstall on
/// retained volumes. It uses an empty server only if the user has accepted the loss with
/// `discardLostSlots`.
fn partial_copy(
    site: &ClusterSite,
    record: &StandbyRecord,
    seen: &Observation,
) -> Option<SiteDataset> {
    let mut copy = SiteDataset::default();
    let streams = site.members(seen).filter_map(RespondingServer::stream);
    let found = match streams.map(|it| it.chain).max() {
        Some(chain) => {
            copy.chain = chain;
            of_chain(site, record, &copy.chain, &[], seen)
        }
        None => vec![None; site.shards.len()],
    };
    let is_usable = |one: &RespondingServer| {
        if one.has_keys() {
            // Accept a standby server whose keys did not come from the primary's write log. After a
            // demotion this needs `discardLostSlots`, because such keys may be much older than
            // those of the other shards.
            one.is_standby()
                && one.stream().is_none()
                && (record.handover.is_none() || site.discards_lost_slots)
        } else {
            site.discards_lost_slots
        }
    };
    let fill = |(shard, found): (usize, Option<ShardServer>)| {
        let other = site
            .members(seen)
            .filter(|one| one.shard as usize == shard && is_usable(one))
            .max_by_key(|one| (one.has_keys(), one.permanent_keys()));
        found.or_else(|| Some(holder(other?, slots(record, &copy.chain, shard))))
    };
    copy.holders = found
        .into_iter()
        .enumerate()
        .map(fill)
        .collect::<Option<_>>()?;
    Some(copy)
}

/// Waits until this site has announced its promotion to the other site through the bucket. Unless
/// the promotion is forced, the state of the other site may be checked only after that.
pub(super) fn promotion_announced(site: &ClusterSite, id: u64, seen: &Observation) -> Assessment {
    let record = site.record(seen)?;
    if record.intent != Some(id) {
        return Ok(site.write(
            vec![set(INTENT, &id)],
            "announcing the promotion to the other site",
        ));
    }
    // The announcement keeps both sites from being promoted at once. Skip it if this site has never
    // uploaded a continuous backup, because the other site then has no backup to be promoted from.
    let is_unknown =
        !site.has_recorder(seen)? && record.handover.is_none_or(|it| it.chain.is_empty());
    if site.is_confirmed || is_unknown || site.recorder(ANNOUNCED, seen)? == Some(&id.to_string()) {
        return Ok(Verdict::Done);
    }
    let why = "the recorder has not announced the promotion to the other site";
    Ok(wait_up_to(RECORDER_SECONDS, why, seen).unwrap_or_else(|| {
        Verdict::Fail(Problem::new(
            format!("Deployment {}-recorder", site.cluster),
            format!("{why}, which could therefore be promoted too"),
            "with the role Standby, enable backup.continuous, use the hook image of this chart, and fix what `doctor` reports about the \
             recorder. Otherwise, make sure that the other site stays a standby, and set replication.forcePromotion to true",
        ))
    }))
}

pub(super) fn announcement_withdrawn(
    site: &ClusterSite,
    id: u64,
    seen: &Observation,
) -> Assessment {
    Ok(if site.record(seen)?.intent == Some(id) {
        site.write(remove(&[INTENT]), "withdrawing the announcement")
    } else {
        Verdict::Done
    })
}

/// Stops the replication from the bucket, and stores which servers hold the data to promote. Set
/// `skips_feeder` to bypass the replicating process (the feeder) after a demotion that the other
/// site cannot have seen.
pub(super) fn copy_chosen(
    site: &ClusterSite,
    id: u64,
    skips_feeder: bool,
    seen: &Observation,
) -> Assessment {
    let record = site.record(seen)?;
    if record.promotion.as_ref().is_some_and(|it| it.id == id) {
        return Ok(Verdict::Done);
    }
    let mut stop = StopRequest::default();
    (stop.id, stop.is_forced, stop.time) = (id, site.is_confirmed, site.promote_at.clone());
    if record.stop.as_ref() != Some(&stop) {
        return Ok(site.write(
            vec![set(STOP, &stop)],
            "asking the feeder to stop all shards at one time",
        ));
    }
    let may_guess = skips_feeder || (stop.is_forced && stop.time.is_empty());
    let status = record.status.as_ref();
    let is_running = status.is_some_and(|it| it.is_current(now(seen)));
    let stopped = status
        .and_then(|it| it.stop.as_ref())
        .filter(|it| it.id == id && (it.is_final || is_running));
    match stopped {
        Some(StopResponse {
            refusal: Some(refusal),
            ..
        }) if !skips_feeder => Ok(failure(refusal)),
        Some(StopResponse {
            is_final: false, ..
        }) if !skips_feeder => Ok(wait("the shards are applying the rest of the recording")),
        Some(stopped) => Ok(choose(site, id, &record, stopped, may_guess, seen)),
        None => {
            let seconds = if may_guess {
                FEEDER_SECONDS * i64::from(is_running)
            } else {
                3 * FEEDER_SECONDS
            };
            Ok(
                match wait_up_to(seconds, "the feeder has not responded yet", seen) {
                    Some(waiting) => waiting,
                    None if may_guess => {
                        choose(site, id, &record, &StopResponse::default(), true, seen)
                    }
                    None => Verdict::Fail(Problem::new(
                        format!("Deployment {}-standby", site.cluster),
                        "the feeder is not running, so the other site cannot be checked",
                        "it runs while replication.role is Standby: deploy that role, and then Primary with hooks. Only if that cannot \
                         work, give up the writes that these servers lack: cut clients off from the other site, then set \
                         replication.forcePromotion to true, without replication.promoteAt",
                    )),
                },
            )
        }
    }
}

fn choose(
    site: &ClusterSite,
    id: u64,
    record: &StandbyRecord,
    stopped: &StopResponse,
    may_guess: bool,
    seen: &Observation,
) -> Verdict<Command> {
    let exact = of_chain(site, record, &stopped.chain, &stopped.offsets, seen)
        .into_iter()
        .collect::<Option<Vec<_>>>();
    let (is_exact, is_loading) = (
        exact.is_some(),
        site.members(seen).any(RespondingServer::is_loading),
    );
    let copy = if let Some(holders) = exact {
        let mut copy = SiteDataset::default();
        (copy.chain, copy.time, copy.is_exact, copy.holders) =
            (stopped.chain.clone(), stopped.time, true, holders);
        Some(copy)
    } else if is_loading {
        return wait("a server is loading its data");
    } else {
        newest_copy(site, record, seen)
            .filter(|copy| may_guess || (stopped.chain.is_empty() && copy.chain.is_empty()))
    };
    let is_partial = copy.is_none();
    let lost = || partial_copy(site, record, seen).filter(|_| may_guess && site.is_confirmed);
    let Some(mut copy) = copy.or_else(lost) else {
        let why = "no complete copy: a shard has no running server with the data";
        let seconds = if site.all_respond(seen).is_ok() {
            SERVER_SECONDS
        } else {
            LAST_SERVER_SECONDS
        };
        return wait_up_to(seconds, why, seen).unwrap_or_else(|| {
            Verdict::Fail(Problem::new(
                "servers",
                why,
                "get one pod of each shard running, and let it sync. If a shard's data is lost, set replication.forcePromotion and \
                 shards.discardLostSlots to true",
            ))
        });
    };
    copy.id = id;
    let mut entries = vec![set(PROMOTION, &copy)];
    // Update the stored origin of the data, which is the ID of the write log that it came from.
    // After a canceled demotion the origin is unchanged, so it stays as it is.
    if is_exact && stopped.is_complete {
        entries.push(set(ORIGIN, &copy.chain));
    } else if is_partial || !copy.chain.is_empty() {
        entries.extend(remove(&[ORIGIN]));
    }
    site.write(entries, format!("choosing {}", describe(&copy)))
}

/// Describes the promoted data for the log and the status.
pub(super) fn describe(copy: &SiteDataset) -> String {
    match copy
        .time
        .and_then(|time| jiff::Timestamp::from_microsecond(time).ok())
    {
        Some(time) if copy.is_exact => format!("the data of {time}"),
        Some(time) => format!(
            "the data that the servers had, which the feeder last confirmed for {time}; the shards may differ"
        ),
        None if copy.chain.is_empty() && copy.holders.iter().all(|it| !it.slots.is_empty()) => {
            "the data from before the demotion".to_owned()
        }
        None => "the data that the servers had, of an unknown time".to_owned(),
    }
}

pub(super) fn copy_released(site: &ClusterSite, id: u64, seen: &Observation) -> Assessment {
    let is_asked = site.record(seen)?.stop.is_some_and(|it| it.id == id);
    Ok(if is_asked {
        site.write(remove(&[STOP, PROMOTION]), "letting the feeder continue")
    } else {
        Verdict::Done
    })
}

/// Returns the next command that prepares a server to restart with its data but without its cluster
/// configuration. With an AOF, this needs no RDB save and therefore no free disk space.
fn promote(one: RespondingServer) -> Option<Command> {
    let has_aof = one.info.truth("aof_enabled") == Some(true)
        && one.info.text("aof_last_write_status") != Some("err");
    // Finish the RDB save before sending the promotion command, because the server could crash
    // right after that command.
    if has_aof || one.info.value("rdb_changes_since_last_save") == Some(0_u64) && !one.is_saving() {
        Some(one.order(RoleChangeCommand::Promote))
    } else if one.is_saving() {
        None
    } else {
        Some(one.order(RoleChangeCommand::Save))
    }
}

/// When a partial demotion is reversed, takes the servers that are still cluster nodes out of the
/// old cluster. This must finish before any server of the new cluster starts.
fn old_cluster_dissolved(site: &ClusterSite, copy: &SiteDataset, seen: &Observation) -> Assessment {
    let holders = site.only(|server| copy.holders.iter().any(|it| it.pod == server.pod));
    if !copy.chain.is_empty() || !holders.members(seen).any(RespondingServer::is_standby) {
        return Ok(Verdict::Done);
    }
    let mut orders = Vec::new();
    for one in site.nodes(seen) {
        if one.is_loading() {
            return Ok(wait(format!("pod {} is loading its data", one.server.pod)));
        }
        let nodes = ObservationReader::new(seen).nodes(one.server)?;
        if !(ServerClusterView {
            server: one.server,
            nodes,
        })
        .is_alone()
        {
            let Some(order) = promote(one) else {
                return Ok(wait(format!("pod {} is saving its data", one.server.pod)));
            };
            orders.push(order);
        }
    }
    if orders.is_empty()
        && let Err(PendingReason(why)) = holders.all_respond(seen)
        && let Some(waiting) = wait_up_to(LAST_SERVER_SECONDS, why, seen)
    {
        return Ok(waiting);
    }
    Ok(act(
        orders,
        "restarting the servers that the demotion has not reached",
    ))
}

/// Restarts the server that was chosen for each shard as a cluster master. If that server is lost,
/// another server of its shard replaces it.
pub(super) fn masters_restarted(site: &ClusterSite, seen: &Observation) -> Assessment {
    let Some(mut copy) = site.record(seen)?.promotion else {
        return Ok(wait("the promotion is not recorded"));
    };
    let dissolved = old_cluster_dissolved(site, &copy, seen)?;
    if !matches!(dissolved, Verdict::Done) {
        return Ok(dissolved);
    }
    let (mut orders, mut busy, mut lost) = (Vec::new(), None, None);
    for (index, holder) in copy.holders.iter().enumerate() {
        match site.member(&holder.pod, seen) {
            Some(one) if one.is_loading() => {
                busy = Some(format!("pod {} is loading its data", holder.pod));
            }
            // The promoted server may already be serving writes, so its key count need not match
            // exactly. Half of the stored count is enough to show that its volume survived.
            Some(one) if !one.is_standby() && 2 * one.permanent_keys() >= holder.keys => {}
            Some(one)
                if one.is_standby()
                    && (has_data(one, &copy.chain, holder)
                        || !one.has_keys() && holder.offset == 0 && holder.keys == 0) =>
            {
                match promote(one) {
                    Some(order) => orders.push(order),
                    None => busy = Some(format!("pod {} is saving its data", holder.pod)),
                }
            }
            _ => lost = Some(index),
        }
    }
    if !orders.is_empty() {
        return Ok(act(
            orders,
            "saving one server of each shard, and restarting it as a master",
        ));
    }
    let Some(index) = lost else {
        return Ok(busy.map_or(Verdict::Done, wait));
    };
    let old = copy.holders[index].clone();
    let is_behind = |one: &RespondingServer| {
        site.is_confirmed && one.stream().is_some_and(|it| it.chain == copy.chain)
    };
    let next = peers(site, &old.pod, seen)
        .chain(site.member(&old.pod, seen))
        .filter(|one| has_data(*one, &copy.chain, &old) || is_behind(one))
        .max_by_key(|one| one.offset());
    let may_return = next.is_none() && site.member(&old.pod, seen).is_none();
    if let Some(waiting) = wait_up_to(
        if may_return {
            LAST_SERVER_SECONDS
        } else {
            SERVER_SECONDS
        },
        format!("pod {} has not returned with its data", old.pod),
        seen,
    ) {
        return Ok(waiting);
    }
    let Some(next) = next else {
        return Ok(Verdict::Fail(Problem::new(
            format!("pod {}", old.pod),
            "it has not returned with its data, and no other server of its shard has the same",
            "get it running and retry, or set replication.forcePromotion to true to accept a server that is behind",
        )));
    };
    copy.is_exact &= next.offset() == old.offset;
    copy.holders[index] = holder(next, old.slots.clone());
    let mut entries = vec![set(PROMOTION, &copy)];
    if !copy.is_exact && !copy.chain.is_empty() {
        entries.extend(remove(&[ORIGIN]));
    }
    Ok(site.write(
        entries,
        format!("promoting pod {} in place of {}", next.server.pod, old.pod),
    ))
}
