//! One process's work on one chain. At each tick it compares the taps with the servers, and seals a segment.

use std::thread;
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::{Archive, Chain, Cursor, Head, now};
use midships_engine::step::Problem;
use midships_engine::task::Control;

use super::backlogs;
use super::bases::Bases;
use super::handover::BECAME_STANDBY;
use super::pacing::{Pacing, microseconds};
use super::queue::Queue;
use super::site::Reporter;
use super::tap::{self, PATIENCE, Tap};
use super::uploads::Uploads;
use crate::connection::unavailable;
use crate::threads;
use crate::topology::{Server, Shard};

/// How long the taps may take to reach what the masters had at the start of a tick.
const CATCH_UP: Duration = Duration::from_secs(1);
const MAX_LATE_PERIODS: usize = 200;

pub(super) struct Session<'a> {
    reporter: &'a Reporter<'a>,
    queue: Queue<'a>,
    chain: String,
    predecessor: String,
    newest_base: Option<i64>,
}

fn cursor(shard: &Shard) -> Cursor {
    Cursor {
        slots: shard.slots.as_ref().map(ToString::to_string),
        id: shard.head.text("master_replid").to_owned(),
        offset: shard.head.offset(),
    }
}

/// Whether a standby or another real replica is connected. Taps and backups announce no valid port.
fn has_replicas(server: &Server) -> bool {
    let mut ports = server
        .info
        .all()
        .filter_map(|(_, line)| line.split_once(",port=")?.1.split(',').next());
    ports.any(|port| !matches!(port, "-1" | "0"))
}

impl<'a> Session<'a> {
    /// Starts a chain at the servers' current offsets.
    pub fn begin(reporter: &'a Reporter, installation: String) -> Result<Self> {
        let servers = reporter.site.servers()?;
        let mut shards = servers.survey(Some(PATIENCE)).1?;
        for Shard { head, .. } in &shards {
            let (product, version) = head.product();
            if version
                .split('.')
                .next()
                .and_then(|major| major.parse().ok())
                < Some(7_u32)
            {
                let why = format!(
                    "{product} {version} replicates relative TTLs and whole scripts, which cannot be replayed later"
                );
                return Err(Problem::new(
                    &head.address,
                    why,
                    "upgrade to version 7.0 or later",
                ));
            }
        }
        let lacks_backlog = |shard: &&Shard| shard.head.number("repl_backlog_active") == 0;
        if shards.iter().any(|shard| lacks_backlog(&shard)) {
            shards
                .iter()
                .filter(lacks_backlog)
                .try_for_each(|shard| tap::create_backlog(&servers, &shard.head))?;
            shards = servers.survey(Some(PATIENCE)).1?;
        }
        if let Some(shard) = shards.iter().find(lacks_backlog) {
            return Err(unavailable(
                &shard.head.address,
                "the server does not allow PSYNC",
            ));
        }
        let mut head = Head::default();
        (head.installation, head.cursors) = (installation, shards.iter().map(cursor).collect());
        head.site_mut().origin = reporter.site.origin();
        let id = Archive::new_id();
        reporter.log(&format!("starting recording {id}"));
        Self::new(reporter, id, head, &[])
    }

    /// Continues a chain where the store has it.
    pub fn resume(reporter: &'a Reporter, chain: Chain) -> Result<Self> {
        reporter.log(&format!("continuing recording {}", chain.id));
        // A base may have been completed while the segments that it needs were still in the buffer. Their bytes arrive again, later.
        let bases = chain.bases.iter().map(|base| base.ready);
        let (usable, lost): (Vec<_>, Vec<_>) =
            bases.partition(|ready| *ready <= chain.head.through);
        if !lost.is_empty() {
            chain.delete_bases_after(chain.head.through)?;
        }
        Self::new(reporter, chain.id, chain.head, &usable)
    }

    fn new(reporter: &'a Reporter, chain: String, mut head: Head, bases: &[i64]) -> Result<Self> {
        let settings = reporter.site.settings();
        let predecessor = std::mem::replace(&mut head.writer, Archive::new_id());
        let queue = Queue::new(settings, head, bases.first().copied()).map_err(|error| {
            Problem::new(
                settings.directory.display(),
                error,
                "check the recorder's disk",
            )
        })?;
        Ok(Self {
            reporter,
            queue,
            chain,
            predecessor,
            newest_base: bases.last().copied(),
        })
    }

    /// Returns when the chain has ended or the recorder stops, and the queue is stored.
    pub fn run(&self, control: &Control, pacing: &mut Pacing) {
        let Self {
            reporter,
            queue,
            chain,
            predecessor,
            ..
        } = self;
        let shards = queue.state().head.cursors.len();
        let taps: Vec<_> = (0..shards)
            .map(|shard| Tap::new(reporter, queue, shard))
            .collect();
        thread::scope(|scope| {
            for tap in &taps {
                scope.spawn(|| tap.run());
            }
            scope.spawn(|| {
                Uploads {
                    reporter,
                    queue,
                    chain,
                    predecessor,
                }
                .run(control);
            });
            scope.spawn(|| {
                Bases {
                    reporter,
                    queue,
                    chain,
                }
                .run(self.newest_base, pacing);
            });
            loop {
                let (began, is_last) = (Instant::now(), reporter.site.is_stopping());
                reporter.outcome("servers", &self.tick(control, &taps));
                if is_last || !queue.state().is_recording() {
                    break;
                }
                queue.seal();
                let mut is_over = || {
                    queue.seal_if_full();
                    Ok(reporter.site.is_stopping() || !queue.state().is_recording())
                };
                let _ = threads::poll(control, began + reporter.site.settings().tick, &mut is_over);
            }
            queue.close();
            let cause = queue.state().head.ended.clone();
            if !cause.is_empty() {
                reporter.log(&format!("WARNING: recording {chain} has ended: {cause}; no time between now and the next full snapshot can be restored"));
            }
        });
        if let Ok(timeline) = reporter
            .site
            .destination()
            .and_then(|it| Archive::beside(&it.store)?.timeline())
        {
            reporter.timeline(&timeline);
        }
    }

    fn tick(&self, control: &Control, taps: &[Tap]) -> Result<()> {
        let confirmed = self.confirm(control, taps);
        self.queue.state().is_late |= confirmed != Ok(true);
        confirmed.map(drop)
    }

    /// Returns whether the log has every write from before this call.
    fn confirm(&self, control: &Control, taps: &[Tap]) -> Result<bool> {
        let (time, before) = (now(), self.queue.state().head.cursors.clone());
        let servers = self.reporter.site.servers()?;
        let (found, shards) = servers.survey(Some(PATIENCE));
        if found.iter().any(Server::is_fed) {
            self.queue.state().end(BECAME_STANDBY);
            return Ok(false);
        }
        let fence = self.queue.state().head.site().fence;
        if found
            .iter()
            .any(|server| server.own_slots().is_some() && server.fence() != fence)
        {
            self.queue.state().head.site_mut().fence = None;
        }
        backlogs::adjust(self.reporter, &servers, &found);
        let is_known = |slots: String| {
            before
                .iter()
                .any(|cursor| cursor.slots.as_ref() == Some(&slots))
        };
        if found.iter().any(|server| {
            server.is_migrating()
                || server
                    .own_slots()
                    .is_some_and(|slots| !is_known(slots.to_string()))
        }) {
            self.queue.state().end("slots moved between shards");
        }
        if !self.queue.state().is_recording() {
            return Ok(false);
        }
        self.queue.state().head.until = time;
        let is_alone = servers.addresses.len() <= taps.len()
            && found.iter().all(|it| it.is_master() && !has_replicas(it));
        for tap in taps {
            tap.offer(&found, is_alone);
        }
        let shards = shards?;
        if shards.len() != taps.len() {
            self.queue.state().end("the number of shards changed");
            return Ok(false);
        }
        if let Some(shard) =
            (0..taps.len()).find(|&shard| !taps[shard].review(&shards[shard], &before[shard]))
        {
            self.queue.state().end(&format!(
                "no server could continue the stream of shard {shard}: it restarted, lost writes in a failover, or outran its repl-backlog-size"
            ));
            return Ok(false);
        }
        let goals: Vec<_> = shards.iter().map(cursor).collect();
        let mut has_arrived = || {
            let state = self.queue.state();
            Ok(state
                .head
                .cursors
                .iter()
                .zip(&goals)
                .all(|(own, goal)| own.id == goal.id && own.offset >= goal.offset))
        };
        if !threads::poll(control, Instant::now() + CATCH_UP, &mut has_arrived)? {
            return Ok(false);
        }
        let state = &mut *self.queue.state();
        if std::mem::take(&mut state.is_late) && state.head.through > 0 {
            add_period(&mut state.head.late, (state.head.through, now()));
        }
        let cutoff = time.saturating_sub(microseconds(self.reporter.site.settings().retention));
        state
            .head
            .confirm(time, shards.iter().map(Shard::keys).sum(), cutoff);
        let fence = shards.first().and_then(|shard| shard.head.fence());
        state.head.site_mut().fence =
            fence.filter(|_| shards.iter().all(|shard| shard.head.fence() == fence));
        Ok(true)
    }
}

/// Bounds the list by merging its oldest periods, which errs toward calling a time inexact.
fn add_period(periods: &mut Vec<(i64, i64)>, (from, to): (i64, i64)) {
    match periods.last_mut() {
        Some(last) if last.1 >= from => last.1 = to,
        _ => periods.push((from, to)),
    }
    if periods.len() > MAX_LATE_PERIODS {
        periods[0].0 = periods.remove(0).0;
    }
}
