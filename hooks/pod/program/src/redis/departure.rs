//! The end of a stop: the master accepts no more writes, and its replicas get those that it has acknowledged.

use std::time::{Duration, Instant};

use midships_client_redis::InfoFields;
use midships_pod_decisions::redis::election::{Departure, departure};
use tokio::time::sleep;

use super::session::{self, Call, Replication, Session};
use super::settings::{CLOSED, NOBODY};
use crate::log;
use crate::outcome::Result;

/// Longer than a server runs after its handover, in milliseconds.
pub(super) const FOR_GOOD: &str = "3600000";
/// The pause during which a replica leaves. It ends by itself, because `CLIENT UNPAUSE` would also end another's pause.
const MOMENT: Duration = Duration::from_millis(150);
const POLL: Duration = Duration::from_millis(10);

fn offset_in(reply: Option<&redis::Value>) -> u64 {
    reply.map_or(0, |info| InfoFields::of(&session::text(info)).offset())
}

/// Pauses writes, and returns the replication offset. Fails before Redis 6.2.
pub(super) async fn pause_writes(master: &Session, milliseconds: &str) -> Call<u64> {
    Ok(offset_in(
        master
            .all(&[
                &["CLIENT", "PAUSE", milliseconds, "WRITE"],
                &["INFO", "replication"],
            ])
            .await?
            .last(),
    ))
}

/// Pauses all clients, this one included. Before Redis 6.2, nothing else stops a Lua script's writes.
pub(super) async fn pause_clients(master: &Session, milliseconds: &str) -> Call<u64> {
    let replies = master
        .all(&[
            &["MULTI"],
            &["CLIENT", "PAUSE", milliseconds],
            &["INFO", "replication"],
            &["EXEC"],
        ])
        .await?;
    Ok(offset_in(
        replies
            .last()
            .and_then(redis::Value::as_sequence)
            .and_then(<[_]>::last),
    ))
}

/// Rejects writes, and returns the replication offset. Unlike a pause, this does not hold up the Sentinels' own requests.
pub(super) async fn reject_writes(master: &Session) -> Call<u64> {
    master.set("min-replicas-to-write", CLOSED).await?;
    // Before Redis 6.2, there is no pause to end.
    master.send(&[&["CLIENT", "UNPAUSE"]]).await?;
    Ok(master.info(&["INFO", "replication"]).await?.offset())
}

/// For a master that no replica takes over from.
pub(super) async fn end_writes(master: &Session) -> Result {
    let written = match pause_writes(master, FOR_GOOD).await {
        Ok(offset) => offset,
        Err(_) => reject_writes(master).await?,
    };
    // A replica acknowledges once a second.
    let began = Instant::now();
    while master
        .info(&["INFO", "replication"])
        .await?
        .replicas()
        .iter()
        .any(|(_, offset)| *offset < written)
    {
        if began.elapsed() > Duration::from_secs(5) {
            log::say(
                "WARNING: a replica has not caught up within 5 s, so only this volume has the last writes",
            );
            break;
        }
        sleep(POLL * 5).await;
    }
    Ok(())
}

/// Has a replica get every write that its master has acknowledged.
pub(super) async fn catch_up(replica: &Session, info: &InfoFields) -> Result {
    let (host, port) = (
        info.text("master_host").unwrap_or_default(),
        info.value("master_port").unwrap_or(0),
    );
    let (master, began, milliseconds) = (
        Session::peer(host, port).await?,
        Instant::now(),
        MOMENT.as_millis().to_string(),
    );
    let mut pause: Option<(Instant, u64)> = None;
    loop {
        let info = replica.info(&["INFO", "replication"]).await?;
        let paused_at = pause
            .filter(|(then, _)| then.elapsed() < MOMENT)
            .map(|(_, offset)| offset);
        match departure(info.offset(), paused_at, began.elapsed().as_secs()) {
            _ if !info.is_linked() => return Ok(()),
            Departure::PauseMaster => {
                let now = Instant::now();
                let offset = match pause_writes(&master, &milliseconds).await {
                    Ok(offset) => offset,
                    Err(_) => pause_clients(&master, &milliseconds).await?,
                };
                pause = Some((now, offset));
            }
            Departure::CatchUp => sleep(POLL).await,
            Departure::Detach => return Ok(()),
        }
    }
}

/// Disconnects a server from its master, or its role as one, so that no Sentinel promotes it.
pub(super) async fn detach(server: &Session) -> Call<()> {
    let nobody: Vec<_> = std::iter::once("REPLICAOF")
        .chain(NOBODY.split(' '))
        .collect();
    server
        .all(&[&["CONFIG", "SET", "replica-priority", "0"], &nobody])
        .await
        .map(drop)
}
