//! Captures all shards at one instant, by pausing writes until every snapshot has been forked.

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::connection::Connection;
use crate::snapshot::{Snapshot, SnapshotRequest};
use crate::threads;
use crate::topology::{ServerEndpoints, Shard};

/// The field that `CLUSTER INFO` has once a replica has asked the master for a failover.
const FAILOVERS: &str = "cluster_stats_messages_mfstart_received:";
/// How long Redis pauses writes for a `CLUSTER FAILOVER`.
const FAILOVER_MILLISECONDS: &str = "10000";

/// Connections to the masters, which are unpaused on drop. The pause also expires by itself.
struct PausedMasters(Vec<Connection>);

impl Drop for PausedMasters {
    fn drop(&mut self) {
        for master in &mut self.0 {
            let _ = unpause(|words| master.call(words));
        }
    }
}

/// Ends the pause through `call`. On Redis 6.2, that would also end the pause of a concurrent
/// `CLUSTER FAILOVER`, which then loses writes, so a master that has ever begun one stays paused
/// until the pause expires.
fn unpause(mut call: impl FnMut(&[&str]) -> Result<String>) -> Result<()> {
    let shares_pause = call(&["INFO", "server"])?.contains("redis_version:6.");
    if shares_pause && call(&["CLUSTER", "INFO"])?.contains(FAILOVERS) {
        return Ok(());
    }
    call(&["CLIENT", "UNPAUSE"])?;
    if shares_pause && call(&["CLUSTER", "INFO"])?.contains(FAILOVERS) {
        // A failover has begun in between. Its end lifts this pause.
        call(&["CLIENT", "PAUSE", FAILOVER_MILLISECONDS, "WRITE"])?;
    }
    Ok(())
}

/// Starts one request per shard. Also returns whether all snapshots were taken within the pause.
pub(crate) fn start_together(
    control: &TaskHandle,
    servers: &ServerEndpoints,
    shards: &[Shard],
    requests: Vec<SnapshotRequest>,
    limit: Duration,
) -> Result<(Vec<Snapshot>, bool)> {
    let connections = shards.iter().map(|shard| servers.connect(&shard.head));
    let mut masters = PausedMasters(connections.collect::<Result<_>>()?);
    control.permit()?;
    let began = Instant::now();
    for (master, shard) in masters.0.iter_mut().zip(shards) {
        let paused =
            master.try_call(&["CLIENT", "PAUSE", &limit.as_millis().to_string(), "WRITE"])?;
        paused.map_err(|error| {
            let why = format!("cannot pause writes: {error}");
            Problem::new(
                &shard.head.address,
                why,
                "disable the write pause, which needs version 6.2 or later",
            )
        })?;
    }
    let pairs = masters.0.iter_mut().zip(requests);
    let started = threads::map(pairs, shards.len(), |_, (master, mut request)| {
        let info = master.info()?;
        let offset = info.value("master_repl_offset").unwrap_or(u64::MAX);
        threads::poll(control, began + limit, &mut || request.has_reached(offset))?;
        let snapshot = request.start(control)?;
        // Check the snapshot's offset, because a server may send an earlier snapshot that it is
        // still writing instead of starting a new one.
        let is_current = snapshot.offset >= offset && info.text("role") == Some("master");
        Ok((snapshot, is_current))
    })?;
    let elapsed = began.elapsed();
    drop(masters);
    let is_consistent = elapsed < limit && started.iter().all(|(_, is_current)| *is_current);
    control.log(&format!(
        "writes were paused for {} ms",
        elapsed.min(limit).as_millis()
    ));
    if !is_consistent {
        control
            .log("WARNING: a snapshot missed the write pause; the backup is not marked consistent");
    }
    Ok((
        started.into_iter().map(|(snapshot, _)| snapshot).collect(),
        is_consistent,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_of_a_concurrent_failover_stays() {
        // The second value is the number of commands after which the failover begins.
        for (version, begins, expected) in [
            ("6.2.14", 0, &[][..]),
            ("6.2.14", 2, &["UNPAUSE", "PAUSE"]),
            ("6.2.14", 9, &["UNPAUSE"]),
            ("7.0.15", 0, &["UNPAUSE"]),
        ] {
            let (mut count, mut sent) = (0, Vec::new());
            let server = |words: &[&str]| {
                count += 1;
                Ok(match words[0] {
                    "INFO" => format!("redis_version:{version}"),
                    "CLUSTER" if count > begins => format!("{FAILOVERS}1"),
                    "CLUSTER" => String::new(),
                    _ => {
                        sent.push(words[1].to_owned());
                        String::new()
                    }
                })
            };
            unpause(server).unwrap();
            assert_eq!(sent, expected, "{version}, {begins}");
        }
    }
}
