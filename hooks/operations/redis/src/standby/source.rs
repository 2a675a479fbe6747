//! Finds the servers of an external Redis deployment that a release takes over from, and stops and
//! resumes their writes.

use midships_client_redis::Request;
use midships_client_redis::role::{MAX_LAG, MIN_REPLICAS};
use midships_engine::step::Problem;

use super::site::ReplicationSite;
use super::status::ReplicationStatus;
use crate::fitting::number;
use crate::query::Observation;
use crate::vocabulary::{Command, Query};

/// The number that is added to a server's `min-replicas-to-write` to stop its writes. Adding
/// instead of replacing lets a later Job or a person recover the original value.
pub const CUTOVER_FENCE: u64 = 900_000;

/// Lists the addresses of the external Redis deployment: the one that the standby replicates from,
/// that server's master and replicas, and theirs in turn. The first address may be a Service that
/// leads to any server, so two hops are needed to be sure of finding the master.
fn discovered(site: &ReplicationSite, seen: &Observation) -> Vec<String> {
    let mut found: Vec<_> = site
        .members(seen)
        .iter()
        .filter_map(|(_, one)| one.upstream())
        .take(1)
        .collect();
    for _ in 0..2 {
        let known = found
            .iter()
            .filter_map(|address| ReplicationStatus::at(address, seen).ok());
        let peers: Vec<_> = known.flat_map(|one| one.0.replication_peers()).collect();
        found.extend(peers);
    }
    found
}

/// The queries that discover the servers of the external Redis deployment that is being taken over.
pub(crate) fn queries(site: &ReplicationSite, seen: &Observation) -> Vec<Query> {
    discovered(site, seen)
        .iter()
        .map(|address| ReplicationStatus::query(address))
        .collect()
}

/// Finds the master of the external Redis deployment, preferably at the address that its own
/// replicas use.
pub(super) fn master<'a>(
    site: &ReplicationSite,
    seen: &'a Observation,
) -> Result<(String, ReplicationStatus<'a>), Problem> {
    let mut why = "no master was found".to_owned();
    for address in discovered(site, seen).into_iter().rev() {
        match ReplicationStatus::at(&address, seen) {
            Ok(status) if status.is_master() => return Ok((address, status)),
            Ok(_) => {}
            Err(error) => why = format!("{address} {error}"),
        }
    }
    Err(Problem::new(
        "takeover",
        format!("cannot check the source: {why}"),
        "check takeover.authentication and the source's NetworkPolicy. If the source is lost, set replication.forcePromotion to true",
    ))
}

/// Fails if raising `min-replicas-to-write` would not stop this server's writes.
pub(super) fn check_fenceable(address: &str, seen: &Observation) -> Result<(), Problem> {
    let why = match ReplicationStatus::at(address, seen) {
        Err(why) => format!("{why}, and it would accept writes after a failover"),
        Ok(ReplicationStatus(info)) if info.text(MIN_REPLICAS).is_none() => {
            "does not allow CONFIG".to_owned()
        }
        Ok(ReplicationStatus(info)) if info.text(MAX_LAG) == Some("0") => {
            format!("has {MAX_LAG} 0")
        }
        Ok(ReplicationStatus(info))
            if number(info, "number_of_cached_scripts") > 0
                && info
                    .text("redis_version")
                    .is_some_and(|it| it.starts_with("5.") || it.starts_with("6.")) =>
        {
            format!("runs Lua scripts, which ignore {MIN_REPLICAS} before Redis 7.0")
        }
        Ok(_) => return Ok(()),
    };
    Err(Problem::new(
        "takeover.sourceWrites",
        format!("cannot stop writes to the source: {address} {why}"),
        "stop the clients that write to the source, and set takeover.sourceWrites to AlreadyStopped",
    ))
}

/// The command that stops or resumes a server's writes, if it needs one.
pub(super) fn set_fence(
    address: &str,
    is_fenced: bool,
    seen: &Observation,
) -> Result<Option<Command>, String> {
    let status = ReplicationStatus::at(address, seen).map_err(|why| format!("{address} {why}"))?;
    let current = number(status.0, MIN_REPLICAS);
    let wanted = current % CUTOVER_FENCE + if is_fenced { CUTOVER_FENCE } else { 0 };
    let request = Request::Configure {
        name: MIN_REPLICAS.to_owned(),
        value: wanted.to_string(),
    };
    Ok((wanted != current).then(|| Command::redis(address, request)))
}
