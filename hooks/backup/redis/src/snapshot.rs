//! Receives a point-in-time RDB file from a server, as a replica would.

use midships_backup::Result;
use midships_engine::task::TaskHandle;

use crate::connection::{Connection, put_command};
use crate::topology::{Server, ServerEndpoints};
use crate::usage::MemoryUsage;

const DELAY: &str = "repl-diskless-sync-delay";

/// A snapshot request that is ready to be sent. While it exists, the server does not delay its fork to wait for more replicas.
pub(crate) struct SnapshotRequest {
    admin: SyncDelayGuard,
    stream: Connection,
    server: Server,
}

/// Resets the server's `repl-diskless-sync-delay` on drop. If the process is killed first, the
/// delay stays 0, which is harmless.
struct SyncDelayGuard {
    connection: Connection,
    delay: Option<u64>,
}

impl Drop for SyncDelayGuard {
    fn drop(&mut self) {
        if let Some(delay) = self.delay {
            let _ = self
                .connection
                .call(&["CONFIG", "SET", DELAY, &delay.to_string()]);
        }
    }
}

impl SnapshotRequest {
    pub(crate) fn prepare(servers: &ServerEndpoints, server: &Server) -> Result<Self> {
        let mut request = Self::read_only(servers, server)?;
        let SyncDelayGuard { connection, delay } = &mut request.admin;
        *delay = connection.setting(DELAY).filter(|delay| *delay > 0);
        if delay.is_some() {
            let _ = connection.try_call(&["CONFIG", "SET", DELAY, "0"])?;
        }
        Ok(request)
    }

    /// A request that changes no setting, so the server may delay its fork.
    pub(crate) fn read_only(servers: &ServerEndpoints, server: &Server) -> Result<Self> {
        let mut stream = servers.connect(server)?;
        if stream.info()?.text("run_id") != server.info.text("run_id") {
            return Err(
                stream.problem("the server restarted, or this address leads to several servers")
            );
        }
        // Ignore errors, because older servers reject some of these options. Valkey 9 needs
        // `version` to send its own RDB format. The invalid port -1 keeps Sentinel from recording
        // this connection as a replica.
        for (option, value) in [
            ("capa", "eof"),
            ("rdb-only", "1"),
            ("version", server.product().1),
            ("listening-port", "-1"),
        ] {
            let _ = stream.try_call(&["REPLCONF", option, value])?;
        }
        Ok(Self {
            admin: SyncDelayGuard {
                connection: servers.connect(server)?,
                delay: None,
            },
            stream,
            server: server.clone(),
        })
    }

    /// Whether the server has applied the replication stream up to this offset.
    pub(crate) fn has_reached(&mut self, offset: u64) -> Result<bool> {
        Ok(self.admin.connection.info()?.value("master_repl_offset") >= Some(offset))
    }

    /// Sends the request, and returns when the server forks.
    pub(crate) fn start(mut self, control: &TaskHandle) -> Result<Snapshot> {
        let databases = self.admin.connection.setting("databases");
        let usage = MemoryUsage::of(&self.admin.connection.info()?);
        let mut request = Vec::new();
        put_command(&mut request, &["PSYNC", "?", "-1"]);
        self.stream.send(&request)?;
        let reply = next_line(&mut self.stream, control)?;
        let position = reply.strip_prefix("+FULLRESYNC ").and_then(|rest| {
            let mut words = rest.split(' ');
            Some((words.next()?.to_owned(), words.next()?.parse().ok()?))
        });
        let (id, offset) =
            position.ok_or_else(|| self.stream.problem(format!("PSYNC failed: {reply}")))?;
        Ok(Snapshot {
            server: self.server,
            id,
            offset,
            databases,
            usage,
            stream: self.stream,
            end: None,
            buffer: Vec::new(),
        })
    }
}

/// Skips the empty lines that a server sends while it prepares the snapshot.
fn next_line(stream: &mut Connection, control: &TaskHandle) -> Result<String> {
    loop {
        control.advance(0)?;
        let line = stream.line()?;
        if !line.is_empty() {
            return Ok(String::from_utf8_lossy(line).into_owned());
        }
    }
}

/// How a transfer ends.
enum TransferEnd {
    /// The transfer ends after this many more bytes.
    Length(usize),
    /// The transfer ends with this marker, because the server does not know the length in advance.
    Marker(Vec<u8>),
}

/// An RDB file that a server is sending.
pub(crate) struct Snapshot {
    pub server: Server,
    /// The replication ID at the time of the snapshot, to which `offset` refers.
    pub id: String,
    pub offset: u64,
    pub databases: Option<u64>,
    pub usage: MemoryUsage,
    stream: Connection,
    end: Option<TransferEnd>,
    /// The last bytes received, which may be part of the marker.
    buffer: Vec<u8>,
}

impl Snapshot {
    fn header(&mut self, control: &TaskHandle) -> Result<TransferEnd> {
        let line = next_line(&mut self.stream, control)?;
        let end = match line.strip_prefix("$EOF:") {
            Some(marker) => (marker.len() == 40).then(|| TransferEnd::Marker(marker.into())),
            None => line
                .strip_prefix('$')
                .and_then(|length| length.parse().ok())
                .map(TransferEnd::Length),
        };
        end.ok_or_else(|| self.stream.problem(format!("the snapshot failed: {line}")))
    }

    /// Reads the next bytes of the file into a buffer that is longer than the marker. Returns 0 at the end.
    pub(crate) fn read(&mut self, control: &TaskHandle, output: &mut [u8]) -> Result<usize> {
        loop {
            match &mut self.end {
                None => self.end = Some(self.header(control)?),
                Some(TransferEnd::Length(0)) => return Ok(0),
                Some(TransferEnd::Length(left)) => {
                    let wanted = output.len().min(*left);
                    let count = self.stream.receive(&mut output[..wanted])?;
                    *left -= count;
                    return Ok(count);
                }
                Some(TransferEnd::Marker(marker)) if self.buffer == *marker => return Ok(0),
                Some(TransferEnd::Marker(marker)) => {
                    let held = self.buffer.len();
                    output[..held].copy_from_slice(&self.buffer);
                    let filled = held + self.stream.receive(&mut output[held..])?;
                    let count = filled.saturating_sub(marker.len());
                    output[count..filled].clone_into(&mut self.buffer);
                    if count > 0 {
                        return Ok(count);
                    }
                }
            }
        }
    }
}
