//! Reads one shard's replication stream, and moves to another server when its source fails or changes its role.
//!
//! A tap only resumes a stream from a server's backlog, and never requests a full sync. It prefers a replica as its source, because
//! a master would count the tap as one of its replicas.

use std::sync::Mutex;
use std::thread::sleep;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::recorder::SegmentQueue;
use midships_backup::continuous::{ReplicationFrame, StreamPosition};
use midships_client_redis::InfoFields;

use super::keepalive::is_keepalive;
use super::site::RecorderStatusReporter;
use crate::connection::{Connection, put_command, unavailable};
use crate::threads::locked;
use crate::topology::{GOOD_REPLICAS, Server, ServerEndpoints, Shard, status};

/// A server that does not respond within this time is skipped.
pub(super) const PATIENCE: Duration = Duration::from_millis(1_500);
const POLL: Duration = Duration::from_millis(100);
/// The delay that lets small writes accumulate into one frame.
const BATCH: Duration = Duration::from_millis(4);
const ACK_INTERVAL: Duration = Duration::from_millis(500);
/// The source buffers unread bytes in memory, so the recorder disconnects when its lag exceeds the
/// largest of this size, a tenth of `maxmemory`, and the backlog size.
const MAX_LAG: u64 = 16 << 20;

/// Whether a server can continue the stream from the cursor: the replication ID matches, and the backlog reaches back far enough.
fn has_history(info: &InfoFields, cursor: &StreamPosition) -> bool {
    let (next, id) = (Some(cursor.offset + 1), Some(cursor.id.as_str()));
    let is_same = info.text("master_replid") == id
        || (info.text("master_replid2") == id && next <= info.value("second_repl_offset"));
    is_same
        && info.truth("repl_backlog_active") == Some(true)
        && info.value("repl_backlog_first_byte_offset") <= next
}

/// Whether the server would count the recorder's connection as a replica for
/// `min-replicas-to-write`, which would weaken that guarantee.
fn would_count(info: &InfoFields) -> bool {
    info.text("role") == Some("master") && info.text(GOOD_REPLICAS).is_some()
}

/// Sends `PSYNC`, after announcing the invalid listening port -1. That port keeps Sentinel and
/// `FAILOVER` from choosing this connection as the replica to promote.
fn request(connection: &mut Connection, id: &str, next: &str) -> Result<()> {
    for (option, value) in [
        ("capa", "psync2"),
        ("capa", "eof"),
        ("listening-port", "-1"),
    ] {
        let _ = connection.try_call(&["REPLCONF", option, value])?;
    }
    send(connection, &["PSYNC", id, next])
}

fn send(connection: &mut Connection, words: &[&str]) -> Result<()> {
    let mut bytes = Vec::new();
    put_command(&mut bytes, words);
    connection.send(&bytes)
}

/// Requests a full sync, to make a master create its replication backlog and a new replication ID.
/// A master does so only when its first replica requests a full sync.
pub(super) fn create_backlog(servers: &ServerEndpoints, master: &Server) -> Result<()> {
    let mut connection = servers.connect(master)?;
    let _ = connection.try_call(&["REPLCONF", "rdb-only", "1"])?;
    request(&mut connection, "?", "-1")?;
    sleep(POLL);
    Ok(())
}

#[derive(Default)]
struct ReplicationSourceSelection {
    /// The addresses to try, replicas first.
    candidates: Vec<String>,
    /// The run ID of the server that is being replicated from. Clearing it makes the recorder
    /// reconnect.
    source: Option<String>,
    /// Whether the release has no replicas, so that `WAIT` cannot mistake the recorder's connection
    /// for one.
    is_alone: bool,
}

/// A tap: the replication connection that appends one shard's stream to the local queue.
pub(super) struct ShardRecorder<'a> {
    reporter: &'a RecorderStatusReporter<'a>,
    queue: &'a SegmentQueue,
    shard: usize,
    link: Mutex<ReplicationSourceSelection>,
}

impl<'a> ShardRecorder<'a> {
    pub(crate) fn new(
        reporter: &'a RecorderStatusReporter,
        queue: &'a SegmentQueue,
        shard: usize,
    ) -> Self {
        Self {
            reporter,
            queue,
            shard,
            link: Mutex::default(),
        }
    }

    fn cursor(&self) -> StreamPosition {
        self.queue.state().head.cursors[self.shard].clone()
    }

    /// Updates the candidate sources to the servers that share this shard's replication ID.
    pub(crate) fn offer(&self, servers: &[Server], is_alone: bool) {
        let id = self.cursor().id;
        let mut related: Vec<_> = servers
            .iter()
            .filter(|server| {
                [server.text("master_replid"), server.text("master_replid2")].contains(&id.as_str())
            })
            .collect();
        related.sort_by_key(|server| server.is_master());
        let mut link = locked(&self.link);
        link.is_alone = is_alone;
        if !related.is_empty() {
            link.candidates = related
                .iter()
                .map(|server| server.address.clone())
                .collect();
        }
    }

    /// Disconnects from a source that is no longer suitable.
    ///
    /// Returns `false` if no server can continue from `before`, which is the recorded stream
    /// position from before the shard was polled.
    pub(crate) fn review(&self, shard: &Shard, before: &StreamPosition) -> bool {
        let (cursor, mut link) = (self.cursor(), locked(&self.link));
        let has_replica = shard
            .replicas
            .iter()
            .any(|it| has_history(&it.info, &cursor));
        let Some(source) = &link.source else {
            let may_use_head = !would_count(&shard.head.info) || shard.replicas.is_empty();
            return cursor != *before
                || has_replica
                || (may_use_head && has_history(&shard.head.info, &cursor));
        };
        let mut members = shard.replicas.iter().chain([&shard.head]);
        let is_right = members
            .find(|it| it.text("run_id") == source)
            .is_some_and(|server| {
                let is_far_behind = server.offset().saturating_sub(cursor.offset)
                    > MAX_LAG
                        .max(server.number("maxmemory") / 10)
                        .max(server.number("repl_backlog_size"));
                !(is_far_behind || would_count(&server.info) || (server.is_master() && has_replica))
            });
        if !is_right {
            link.source = None;
        }
        true
    }

    /// Appends the shard's replication stream to the queue, until the chain ends or the queue is
    /// closed.
    pub(crate) fn run(&self) {
        let (mut buffer, mut detached) = (vec![0; ReplicationFrame::MAX_BYTES], Instant::now());
        let mut last = String::new();
        while self.queue.state().is_recording() {
            let mut candidates = locked(&self.link).candidates.clone();
            candidates.sort_by_key(|address| *address == last);
            let mut failure = None;
            let attached = candidates.iter().find_map(|address| {
                let attached = self
                    .attach(address)
                    .unwrap_or_else(|problem| failure.replace(problem).and(None));
                attached.map(|(connection, is_master)| (address, connection, is_master))
            });
            let Some((address, mut connection, is_master)) = attached else {
                if let Some(problem) = failure.filter(|_| detached.elapsed() > 4 * PATIENCE) {
                    self.reporter.outcome::<()>("replication", &Err(problem));
                }
                sleep(POLL);
                continue;
            };
            self.reporter.outcome("replication", &Ok(()));
            let role = if is_master { "master" } else { "replica" };
            self.reporter.log(&format!(
                "shard {}: recording from {role} {address}",
                self.shard
            ));
            self.queue.state().is_late |= detached.elapsed() > ACK_INTERVAL;
            last.clear();
            if let Err(problem) = self.read(&mut connection, is_master, &mut buffer) {
                self.reporter
                    .log(&format!("shard {}: {address}: {}", self.shard, problem.why));
                last.clone_from(address);
            }
            locked(&self.link).source = None;
            detached = Instant::now();
        }
    }

    /// Resumes the stream from a server. Returns the connection and whether the server is a master, or `None` if it is unsuitable.
    fn attach(&self, address: &str) -> Result<Option<(Connection, bool)>> {
        let (client, cursor) = (self.reporter.site.servers()?.client, self.cursor());
        let mut connection = Connection::open_within(&client, address, Some(PATIENCE))?;
        let (mut info, began) = (status(&mut connection)?, Instant::now());
        let is_behind = |info: &InfoFields| info.value("master_repl_offset") < Some(cursor.offset);
        while has_history(&info, &cursor) && is_behind(&info) && began.elapsed() < POLL {
            sleep(BATCH);
            info = status(&mut connection)?;
        }
        // Send `PSYNC` only to a server that can continue the stream. Any other would fork for a full sync.
        if !has_history(&info, &cursor)
            || is_behind(&info)
            || would_count(&info)
            || info.text("master_link_status") == Some("down")
        {
            return Ok(None);
        }
        request(
            &mut connection,
            &cursor.id,
            &(cursor.offset + 1).to_string(),
        )?;
        let reply = String::from_utf8_lossy(connection.line()?).into_owned();
        let id = reply
            .strip_prefix("+CONTINUE ")
            .ok_or_else(|| unavailable(address, format!("PSYNC failed: {reply}")))?;
        // Do not use this connection if the replication ID differs from the one in `INFO`. The
        // server's role has then changed since `INFO` was read.
        if info.text("master_replid") != Some(id) {
            return Ok(None);
        }
        id.clone_into(&mut self.queue.state().head.cursors[self.shard].id);
        locked(&self.link).source = info.text("run_id").map(str::to_owned);
        Ok(Some((connection, info.text("role") == Some("master"))))
    }

    fn read(&self, connection: &mut Connection, is_master: bool, buffer: &mut [u8]) -> Result<()> {
        let mut acknowledged = Instant::now();
        while self.queue.state().is_recording() && locked(&self.link).source.is_some() {
            if let Some(count) = connection.receive_within(buffer, POLL)? {
                match &buffer[..count] {
                    bytes if is_keepalive(bytes) => self.queue.append_keepalive(self.shard, bytes),
                    bytes => self.queue.append(self.shard, bytes),
                }
                if count < 4 << 10 {
                    sleep(BATCH);
                }
            }
            if acknowledged.elapsed() > ACK_INTERVAL {
                acknowledged = Instant::now();
                // To a master with real replicas, acknowledge offset 0. That keeps the connection
                // alive without satisfying a client's `WAIT`, but delays the master's shutdown by
                // ten seconds.
                let is_hidden = is_master && !locked(&self.link).is_alone;
                let offset = if is_hidden { 0 } else { self.cursor().offset };
                send(connection, &["REPLCONF", "ACK", &offset.to_string()])?;
            }
        }
        Ok(())
    }
}
