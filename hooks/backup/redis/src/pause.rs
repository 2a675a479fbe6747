//! Captures all shards at one instant, by pausing writes until every snapshot has been forked.

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_engine::step::Problem;
use midships_engine::task::Control;

use crate::connection::Connection;
use crate::snapshot::{Snapshot, SnapshotRequest};
use crate::threads;
use crate::topology::{ServerEndpoints, Shard};

/// Connections to the masters, which are unpaused on drop. The pause also expires by itself.
struct PausedMasters(Vec<Connection>);

impl Drop for PausedMasters {
    fn drop(&mut self) {
        for master in &mut self.0 {
            let _ = master.call(&["CLIENT", "UNPAUSE"]);
        }
    }
}

/// Starts one request per shard. Also returns whether all snapshots were taken within the pause.
pub(crate) fn start_together(
    control: &Control,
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
