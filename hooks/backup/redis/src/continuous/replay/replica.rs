//! Feeds a script to a temporary server, and finds the commands that it rejects.
//!
//! A replica sends no replies to its master, and only counts its errors. That count is read after each batch. To name the failed
//! commands, the script is fed to a new server, with the count read after each command of the batches that had errors.

use std::collections::BTreeSet;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::manifest::BackupFile;
use midships_backup::source::RestoreSource;
use midships_client_redis::InfoFields;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::failures::{FailedCommands, MAX_KEYS};
use super::script::{CommandBatch, ReplayScript};
use crate::connection::{Connection, put_command, random_word};
use crate::continuous::feeder::{REPLICA, ReplicaFeeder};
use crate::continuous::keys;
use crate::continuous::parser::Parser;
use crate::temporary::{ServerLaunchMethod, TemporaryServer};
use crate::threads;

const POLL: Duration = Duration::from_millis(250);
const CONNECT_TIMEOUT: Duration = Duration::from_mins(1);
/// The replication ID that the temporary server is given. It is a placeholder, because the replayed
/// commands are rewritten and no longer match the recorded ID and offsets.
const STREAM: &str = "0000000000000000000000000000000000000001";
/// The temporary server's settings: it keeps no RDB file, tolerates a slow backup store, and logs
/// no user data.
const SETTINGS: &str = "repl-diskless-load on-empty-db\nrdb-del-sync-files yes\nrepl-timeout 86400\ncrash-log-enabled no";

fn unusable(error: io::Error) -> Problem {
    Problem::new("the replay", error, "retry")
}

/// One shard's snapshot in the base backup from which a replay starts.
#[derive(Clone, Copy)]
pub(super) struct BaseShardSnapshot<'a> {
    pub source: &'a RestoreSource,
    pub object: &'a BackupFile,
    pub script: &'a ReplayScript,
    pub host: ServerLaunchMethod<'a>,
    pub settings: &'a [String],
}

/// A temporary server and its replication link. The server provides a snapshot only while the link is up.
pub(super) struct ReplayServer<'a> {
    control: &'a TaskHandle,
    pub server: TemporaryServer,
    feeder: ReplicaFeeder<'a, TcpStream>,
    admin: Connection,
    errors: u64,
}

impl<'a> ReplayServer<'a> {
    /// Returns a server that has applied the whole script.
    pub(crate) fn replay(
        control: &'a TaskHandle,
        shard: BaseShardSnapshot,
        failures: &mut FailedCommands,
    ) -> Result<Self> {
        let mut suspects = BTreeSet::new();
        loop {
            let (mut replica, known) = (Self::load(control, shard)?, suspects.len());
            let activity = if known == 0 {
                "replaying the log of"
            } else {
                "finding the failed commands of"
            };
            control.begin(
                &format!("{activity} {}", shard.object.name),
                shard.script.length,
            );
            replica
                .feed(shard.script, &mut suspects, failures)
                .map_err(|problem| with_exit_reason(control, &replica.server, problem))?;
            if suspects.len() == known || failures.is_full() {
                failures.count += replica.errors;
                return Ok(replica);
            }
        }
    }

    fn load(control: &'a TaskHandle, shard: BaseShardSnapshot) -> Result<Self> {
        let (listener, password) = (
            TcpListener::bind("127.0.0.1:0").map_err(unusable)?,
            random_word().map_err(unusable)?,
        );
        listener.set_nonblocking(true).map_err(unusable)?;
        let port = listener.local_addr().map_err(unusable)?.port().to_string();
        let settings = [
            shard.settings,
            &[SETTINGS.to_owned(), format!("masterauth {password}")],
        ]
        .concat();
        control.begin(
            &format!("loading {}", shard.object.name),
            shard.object.size_bytes,
        );
        let server = TemporaryServer::start(control, shard.host, &settings)?;
        let mut admin = Connection::open(&server.servers.client, &server.servers.addresses[0])?;
        admin.call(&["REPLICAOF", "127.0.0.1", &port])?;
        let loaded = accept(control, &listener).and_then(|link| {
            let mut feeder = ReplicaFeeder::accept(control, link, &password)?;
            shard.source.read(control, shard.object, |file| {
                feeder.send_base(STREAM, 0, file)
            })?;
            Ok(feeder)
        });
        Ok(Self {
            control,
            feeder: loaded.map_err(|problem| with_exit_reason(control, &server, problem))?,
            server,
            admin,
            errors: 0,
        })
    }

    /// Sends the script's commands to the server, and adds the start offset of each batch that
    /// causes errors to `suspects`. Batches that are already in `suspects` are checked command by
    /// command.
    fn feed(
        &mut self,
        script: &ReplayScript,
        suspects: &mut BTreeSet<u64>,
        failures: &mut FailedCommands,
    ) -> Result<()> {
        let ends = script.batches.iter().skip(1).map(|batch| batch.start);
        let mut buffer = vec![0; 64 << 10];
        for (&CommandBatch { start, database }, end) in
            script.batches.iter().zip(ends.chain([script.length]))
        {
            let is_suspect = suspects.contains(&start) && !failures.is_full();
            let (mut parser, mut keys) = (Parser::in_database(database), Vec::new());
            for position in (start..end).step_by(buffer.len()) {
                let length = usize::try_from(end - position)
                    .map_or(buffer.len(), |left| left.min(buffer.len()));
                let bytes = &mut buffer[..length];
                script
                    .file
                    .read_exact_at(bytes, position)
                    .map_err(unusable)?;
                if is_suspect {
                    self.step(bytes, &mut parser, &mut keys, failures)?;
                } else {
                    self.feeder.send(bytes)?;
                }
                self.control.advance(length as u64)?;
            }
            if self.has_new_errors()? {
                suspects.insert(start);
            }
        }
        Ok(())
    }

    /// Sends bytes, and checks for an error after each complete command. `keys` collects the keys of the current command.
    fn step(
        &mut self,
        mut bytes: &[u8],
        parser: &mut Parser,
        keys: &mut Vec<String>,
        failures: &mut FailedCommands,
    ) -> Result<()> {
        let mut unsent = bytes;
        while parser
            .advance(&mut bytes)
            .map_err(|_| damaged("the recording", "invalid command"))?
        {
            let command = &parser.command;
            if keys.len() < MAX_KEYS && keys::effect(command).is_some() {
                keys.push(FailedCommands::name_key(command.database, command.latest()));
            }
            if command.is_complete() {
                self.feeder.send(&unsent[..unsent.len() - bytes.len()])?;
                unsent = bytes;
                let keys = std::mem::take(keys);
                if self.has_new_errors()? {
                    failures.add(self.control, command.name(), keys);
                }
            }
        }
        self.feeder.send(unsent)
    }

    /// Waits until the server has applied all commands, and returns whether any failed since the last call.
    fn has_new_errors(&mut self) -> Result<bool> {
        let (offset, mut request) = (self.feeder.offset(), Vec::new());
        put_command(&mut request, &["REPLCONF", "GETACK", "*"]);
        self.feeder.send(&request)?;
        self.feeder.await_applied(offset)?;
        let statistics = InfoFields::of(&self.admin.call(&["INFO", "stats"])?);
        let errors = statistics
            .value("unexpected_error_replies")
            .ok_or_else(|| {
                self.admin
                    .problem("the server does not count the commands that fail")
            })?;
        Ok(std::mem::replace(&mut self.errors, errors) != errors)
    }
}

fn accept(control: &TaskHandle, listener: &TcpListener) -> Result<TcpStream> {
    let mut accepted = Err(io::ErrorKind::TimedOut.into());
    threads::poll(control, Instant::now() + CONNECT_TIMEOUT, &mut || {
        accepted = listener.accept();
        Ok(accepted.is_ok())
    })?;
    let configured = accepted.and_then(|(link, _)| {
        link.set_nonblocking(false)?;
        link.set_nodelay(true)?;
        link.set_read_timeout(Some(POLL))?;
        link.set_write_timeout(Some(POLL))?;
        Ok(link)
    });
    configured.map_err(unusable)
}

/// Replaces a connection error with the reason why the server stopped. Storage errors are returned unchanged.
pub(super) fn with_exit_reason(
    control: &TaskHandle,
    server: &TemporaryServer,
    problem: Problem,
) -> Problem {
    if problem.object == REPLICA || server.servers.addresses.contains(&problem.object) {
        server.explain(control, &problem)
    } else {
        problem
    }
}
