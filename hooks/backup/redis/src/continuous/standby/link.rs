//! Sends one standby server a base backup and its shard's recorded replication stream, as far as
//! the coordinator's current instructions allow.

use std::net::{Shutdown, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::continuous::{BaseBackup, LogChain};
use midships_backup::source::RestoreSource;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::redis::cluster_standby::DataOrigin;
use secrecy::ExposeSecret;

use super::shared::{
    AppliedPosition, ReplicationInstructions, ReplicationLinkState, SharedState, offset_in,
};
use super::site::{ReplicaConnection, StandbyServer};
use crate::connection::Connection;
use crate::continuous::feeder::{REPLICA, ReplicaFeeder};
use crate::continuous::parser::Parser;
use crate::threads::locked;

const POLL: Duration = Duration::from_millis(100);
/// For how many coordinator ticks (polling intervals) a connection sends commands before it reports
/// its progress. `BASE_RETRY` is the ticks to wait after sending a base backup has failed.
const BATCH: u32 = 5;
const BASE_RETRY: u32 = 10;
/// Each transfer holds buffers for the download and the decoders, so only this many run at once.
static TRANSFERS: [Mutex<()>; 3] = [const { Mutex::new(()) }; 3];

fn closed(why: impl std::fmt::Display) -> Problem {
    Problem::new(REPLICA, why, "")
}

/// Serves a connection until it fails, or the server needs a different stream. The server then reconnects.
pub(super) fn serve(control: &TaskHandle, shared: &SharedState, socket: TcpStream) {
    let settings = shared.site.settings();
    let mut session = match ReplicationLinkSession::accept(control, shared, socket) {
        Ok(session) => session,
        Err(problem) => return (settings.log)(&format!("rejected a connection: {}", problem.why)),
    };
    let Err(problem) = session.run();
    (settings.log)(&format!(
        "{}: the link is closed: {}",
        session.member.pod, problem.why
    ));
    let _ = session.socket.shutdown(Shutdown::Both);
    session.update(|link| {
        (link.socket, link.staged, link.is_committed, link.applied) = (None, None, false, None);
    });
}

struct ReplicationLinkSession<'a> {
    control: &'a TaskHandle,
    shared: &'a SharedState<'a>,
    feeder: ReplicaFeeder<'a, Box<dyn ReplicaConnection>>,
    socket: Arc<TcpStream>,
    index: usize,
    member: &'a StandbyServer,
}

/// The position in the recorded log up to which one standby server has been sent data.
#[derive(Default)]
struct LogCursor {
    /// The next segment; `None` until the server's offset has been found.
    segment: Option<u64>,
    /// The server has been sent every frame up to this time.
    time: i64,
    parser: Parser,
    is_in_transaction: bool,
    /// The replication offset at which the last complete command or transaction that was sent ends.
    /// A replica does not apply the incomplete rest.
    settled: u64,
}

impl LogCursor {
    /// Parses sent bytes that end at the offset `end`, to advance `settled`. `None` if they are invalid.
    fn advance_settled(&mut self, mut bytes: &[u8], end: u64) -> Option<()> {
        while self.parser.advance(&mut bytes).ok()? {
            let command = &self.parser.command;
            if command.is_complete() {
                self.is_in_transaction = command.name() == b"MULTI"
                    || (self.is_in_transaction && command.name() != b"EXEC");
                if !self.is_in_transaction {
                    self.settled = end - bytes.len() as u64;
                }
            }
        }
        Some(())
    }
}

impl<'a> ReplicationLinkSession<'a> {
    fn accept(
        control: &'a TaskHandle,
        shared: &'a SharedState<'a>,
        socket: TcpStream,
    ) -> Result<Self> {
        let configured = socket.set_nonblocking(false).and_then(|()| {
            socket.set_nodelay(true)?;
            socket.set_read_timeout(Some(POLL))?;
            socket.set_write_timeout(Some(POLL))?;
            socket.try_clone()
        });
        let link = shared.site.secure(configured.map_err(closed)?)?;
        let credentials = shared.site.client()?.credentials;
        let passwords = credentials
            .iter()
            .flat_map(|it| it.previous.iter().chain([&it.password]));
        let passwords: Vec<&str> = passwords.map(ExposeSecret::expose_secret).collect();
        let feeder = ReplicaFeeder::accept_any(control, link, &passwords)?;
        let mut members = shared.site.settings().members.iter().enumerate();
        let (index, member) = members
            .find(|(_, member)| member.pod == feeder.announced())
            .ok_or_else(|| {
                closed(format!(
                    "{:?} is not a server of this release",
                    feeder.announced()
                ))
            })?;
        let socket = Arc::new(socket);
        let link = &mut locked(&shared.links)[index];
        if let Some(old) = link.socket.replace(socket.clone()) {
            let _ = old.shutdown(Shutdown::Both);
        }
        (link.staged, link.is_committed, link.applied) = (None, false, None);
        Ok(Self {
            control,
            shared,
            feeder,
            socket,
            index,
            member,
        })
    }

    /// Accesses the state of this server's replication connection, unless a newer connection of the
    /// server has replaced this one.
    fn update<T>(&self, change: impl FnOnce(&mut ReplicationLinkState) -> T) -> Option<T> {
        let link = &mut locked(&self.shared.links)[self.index];
        let is_current = link
            .socket
            .as_ref()
            .is_some_and(|it| Arc::ptr_eq(it, &self.socket));
        (is_current && !self.shared.site.is_stopping()).then(|| change(link))
    }

    /// The coordinator's current instructions, if they include this server's shard.
    fn plan(&self) -> Result<Option<Arc<ReplicationInstructions>>> {
        self.update(|_| ())
            .ok_or_else(|| closed("it was replaced"))?;
        Ok(self
            .shared
            .plan()
            .filter(|plan| self.member.shard < plan.shards()))
    }

    fn stream(&self, plan: &ReplicationInstructions) -> String {
        let source = &self.shared.site.settings().source;
        DataOrigin::new(source, &plan.chain.id, self.member.shard, plan.shards()).id()
    }

    /// Whether the server has yet to load this base backup. The coordinator's instructions can be a
    /// tick old, and still list a load that has finished.
    fn is_new(&self, base: &BaseBackup) -> bool {
        self.update(|link| link.loaded.as_ref() != Some(&base.manifest.id)) == Some(true)
    }

    /// Stores or clears the link's failure to read the recording. Only errors on the replica's connection are propagated.
    fn track_read_failure<T>(&self, result: Result<T>) -> Result<Option<T>> {
        match result {
            Err(problem) if problem.object == REPLICA => Err(problem),
            Err(problem) => {
                self.update(|link| {
                    let since = link
                        .failure
                        .take()
                        .map_or_else(Instant::now, |(_, since)| since);
                    link.failure = Some((problem, since));
                });
                Ok(None)
            }
            Ok(value) => {
                self.update(|link| link.failure = None);
                Ok(Some(value))
            }
        }
    }

    fn run(&mut self) -> Result<std::convert::Infallible> {
        let tick = self.shared.site.settings().tick;
        loop {
            if let Some(plan) = self.plan()? {
                let id = self.stream(&plan);
                if let Some(base) = plan
                    .loads
                    .get(&self.index)
                    .filter(|base| !self.feeder.follows(&id) || self.is_new(base))
                {
                    let loaded = self.load(&plan.chain, &id, base);
                    if self.track_read_failure(loaded)?.is_none() {
                        self.control.pause(tick * BASE_RETRY)?;
                        return Err(closed("the base is unreadable"));
                    }
                    return self.follow(&plan.chain.id);
                }
                if self.feeder.resume(&id, ..)?.is_some() {
                    return self.follow(&plan.chain.id);
                }
            }
            self.feeder.keep_waiting()?;
            self.control.pause(tick / 5)?;
        }
    }

    /// Sends a base backup. The server drops its data only after the backup and the log that makes
    /// it consistent are verified, and the coordinator has allowed it.
    fn load(&mut self, chain: &LogChain, id: &str, base: &BaseBackup) -> Result<()> {
        let (identities, name) = (self.shared.identities(), &base.manifest.id);
        for number in base.first_segment..chain.head.segments {
            let segment = self.shared.log.segment(chain, &identities, number)?;
            if segment
                .frames()
                .last()
                .is_some_and(|frame| frame.time > base.ready)
            {
                break;
            }
        }
        let source = RestoreSource::backup(&chain.base_store(), name, identities)?;
        let object = source
            .objects
            .get(self.member.shard)
            .ok_or_else(|| damaged(name, "a shard is missing"))?;
        let offset = offset_in(base, self.member.shard);
        let marker = {
            let _turn = locked(&TRANSFERS[self.member.shard % TRANSFERS.len()]);
            (self.shared.site.settings().log)(&format!(
                "{}: sending {} of base {name}",
                self.member.pod, object.name
            ));
            source.read(self.control, object, |file| {
                self.feeder.stage_base(id, offset, file)
            })?
        };
        self.update(|link| link.staged = Some(name.clone()));
        while self.update(|link| link.is_committed) != Some(true) {
            if self.plan()?.is_none_or(|plan| {
                plan.loads
                    .get(&self.index)
                    .is_none_or(|it| it.manifest.id != *name)
            }) {
                return Err(closed("the base is no longer needed"));
            }
            self.control.pause(POLL / 5)?;
        }
        self.feeder.commit_base(&marker)?;
        // Reset the count of rejected commands, because it refers to the data that was just replaced.
        let reset = self.shared.site.client().and_then(|client| {
            Connection::open(&client, &self.member.address)?.call(&["CONFIG", "RESETSTAT"])
        });
        self.update(|link| {
            (link.staged, link.is_committed, link.loaded) = (None, false, Some(name.clone()));
            link.diverged = link.diverged.filter(|_| reset.is_err());
        });
        Ok(())
    }

    fn follow(&mut self, chain: &str) -> Result<std::convert::Infallible> {
        let settings = self.shared.site.settings();
        let mut cursor = LogCursor {
            settled: self.feeder.offset(),
            ..LogCursor::default()
        };
        (settings.log)(&format!(
            "{}: following chain {chain} from offset {}",
            self.member.pod, cursor.settled
        ));
        loop {
            // Keep the replication connection open even if there is nothing to send, so that a
            // forced promotion finds the server at its current offset.
            let Some(plan) = self.plan()? else {
                self.feeder.idle()?;
                continue;
            };
            if plan.chain.id != chain
                || plan
                    .loads
                    .get(&self.index)
                    .is_some_and(|base| self.is_new(base))
            {
                return Err(closed("the server needs a new base"));
            }
            let sent = self.send(&plan, &mut cursor);
            let is_caught_up = self.track_read_failure(sent)?;
            self.feeder.await_applied(cursor.settled)?;
            let applied = AppliedPosition {
                chain: chain.to_owned(),
                time: cursor.time,
                offset: cursor.settled,
            };
            self.update(|link| link.applied = Some(applied).filter(|it| it.time > 0));
            match is_caught_up {
                Some(false) => {}
                Some(true) => self.feeder.idle()?,
                None => self.control.pause(settings.tick)?,
            }
        }
    }

    /// Sends recorded commands for a few ticks at most, and returns whether the server has been
    /// sent everything up to the target time.
    fn send(&mut self, plan: &ReplicationInstructions, cursor: &mut LogCursor) -> Result<bool> {
        let (chain, shard, log) = (&plan.chain, self.member.shard, &self.shared.log);
        let (identities, began, mut bytes) = (self.shared.identities(), Instant::now(), Vec::new());
        let broken = |why: &str| {
            damaged(
                format!("chain {}", chain.id),
                format!("the log of shard {shard} {why}"),
            )
        };
        if cursor.segment.is_none() {
            let base = chain
                .bases
                .iter()
                .rfind(|base| offset_in(base, shard) <= cursor.settled);
            let base =
                base.ok_or_else(|| broken("no longer reaches back to the server's offset"))?;
            let (segment, time) = log.locate(
                chain,
                &identities,
                shard,
                cursor.settled,
                base.first_segment,
            )?;
            (cursor.segment, cursor.time) = (Some(segment), time.unwrap_or(0));
        }
        'log: while let Some(number) = cursor.segment.filter(|next| *next < chain.head.segments) {
            if began.elapsed() > self.shared.site.settings().tick * BATCH {
                return Ok(false);
            }
            let segment = log.segment(chain, &identities, number)?;
            for frame in segment.frames() {
                if frame.time > plan.goal {
                    break 'log;
                }
                let end = frame.offset + frame.length as u64;
                if frame.shard == shard && end > self.feeder.offset() {
                    let known = self
                        .feeder
                        .offset()
                        .checked_sub(frame.offset)
                        .and_then(|known| usize::try_from(known).ok());
                    let known = known.ok_or_else(|| broken("has a hole"))?;
                    segment.read(frame, &mut bytes)?;
                    cursor
                        .advance_settled(&bytes[known..], end)
                        .ok_or_else(|| broken("has an invalid command"))?;
                    self.feeder.send(&bytes[known..])?;
                }
                cursor.time = cursor.time.max(frame.time);
            }
            cursor.segment = Some(number + 1);
        }
        cursor.time = cursor.time.max(plan.goal);
        Ok(true)
    }
}
