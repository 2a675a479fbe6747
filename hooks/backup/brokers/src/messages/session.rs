//! At each tick, compares the recorded logs with the masters, samples their tables, and chooses the brokers that the taps follow.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_backup::Result;
use midships_backup::continuous::recorder::{MAX_TEST_BYTES, RESTORED, State, Writer};
use midships_backup::continuous::{Cursor, LogIndex, now};
use midships_backup::waiting::{locked, poll};
use midships_engine::step::Problem;
use midships_engine::task::Control;

use super::anchor::Anchor;
use super::format::{Coverage, Ends, SKEW, Sample};
use super::survey::{Brokers, Member, Site, unavailable};
use super::tables::{TOPICS, Tables, is_compacted};
use super::tap::{Source, Tap};
use super::watch::{Interval, Watch};
use crate::block_on;

/// How long the taps may take to reach what the masters had at the start of a tick.
const CATCH_UP: Duration = Duration::from_secs(1);
/// A restore reads every segment since the oldest retained message. A quiet log that is spread over this many, with fewer bytes in each,
/// is copied again, so that they can be deleted.
const SCATTERED_SEGMENTS: u64 = 100_000;
const SCATTERED_BYTES: u64 = 32 << 10;

/// What a process knows about one broker group.
pub(super) struct Group {
    pub tap: Tap,
    /// The sum of the samples that it has written, and the time of the last.
    pub sample: Mutex<Option<(i64, Sample)>>,
    /// The anchors of earlier ticks that no master has confirmed yet.
    unverified: Mutex<Vec<Anchor>>,
    verified: Mutex<Option<Anchor>>,
    /// The brokers that responded at the last tick.
    members: Mutex<Vec<Member>>,
    /// The master of the last sample.
    sampled: Mutex<Option<Sampled>>,
}

struct Sampled {
    address: String,
    boot: u64,
    /// Whether a tick has found no master since. On 5.x, a change of settings looks like a restart too.
    was_down: bool,
}

pub(super) struct Session<'a> {
    pub writer: &'a Writer<'a>,
    pub site: &'a dyn Site,
    /// By number. A removed group stays, so that its number can return.
    pub groups: Mutex<Vec<Arc<Group>>>,
}

/// Makes the frames so far belong to an earlier copy of a group's log.
fn start_over(state: &mut State, group: usize) {
    state.head.last_frame = now().max(state.head.last_frame);
    let mut log = LogIndex::default();
    log.since = state.head.last_frame;
    (state.head.logs_mut()[group], state.head.cursors[group]) = (log, Cursor::default());
}

impl Session<'_> {
    /// Returns whether the chain has every message from before this call. `start` runs the tap of a new group.
    pub fn confirm(&self, control: &Control, start: &mut dyn FnMut(Arc<Group>)) -> Result<bool> {
        let (time, brokers) = (now(), self.site.brokers()?);
        let groups = self.follow_scaling(brokers.groups.len(), start);
        self.writer.queue.state().head.until = time;
        let examined = groups
            .iter()
            .enumerate()
            .map(|(number, group)| self.examine(&brokers, number, group));
        let goals: Vec<_> = block_on(async { join_all(examined).await.into_iter().collect() })?;
        let Some(goals) = goals.into_iter().collect::<Option<Vec<u64>>>() else {
            return Ok(false);
        };
        let mut has_arrived = || {
            Ok(self
                .writer
                .queue
                .state()
                .head
                .cursors
                .iter()
                .zip(&goals)
                .all(|(own, goal)| own.offset >= *goal))
        };
        if !poll(control, Instant::now() + CATCH_UP, &mut has_arrived)? {
            let failure = groups
                .iter()
                .find_map(|group| locked(&group.tap.link).failure.clone());
            return failure.map_or(Ok(false), |(address, why)| {
                Err(Problem::new(
                    address,
                    why,
                    "check that the recorder can reach this HA port, and run `doctor`",
                ))
            });
        }
        let state = &mut *self.writer.queue.state();
        if !state.is_recording() {
            return Ok(false);
        }
        state.catch_up();
        let bytes = state.head.cursors.iter().map(|cursor| cursor.offset).sum();
        state.head.confirm(time, bytes, time);
        Ok(true)
    }

    /// Returns the current groups. Scaling adds and removes those with the highest numbers.
    fn follow_scaling(&self, count: usize, start: &mut dyn FnMut(Arc<Group>)) -> Vec<Arc<Group>> {
        let (mut groups, state) = (locked(&self.groups), &mut *self.writer.queue.state());
        for number in 0..count.max(state.head.cursors.len()) {
            if number == state.head.cursors.len() {
                state.head.cursors.push(Cursor::default());
                state.head.logs_mut().push(LogIndex::default());
                start_over(state, number);
            }
            if number == groups.len() {
                let group = Arc::new(Group {
                    tap: Tap::new(number),
                    sample: Mutex::default(),
                    unverified: Mutex::default(),
                    verified: Mutex::default(),
                    members: Mutex::default(),
                    sampled: Mutex::default(),
                });
                groups.push(group.clone());
                start(group);
            }
            match (state.head.logs()[number].is_removed, number < count) {
                (true, true) => start_over(state, number),
                (false, false) => {
                    Sample {
                        is_removed: true,
                        ..Sample::default()
                    }
                    .push(state, number);
                    let time = state.head.last_frame;
                    let log = &mut state.head.logs_mut()[number];
                    (log.is_removed, log.since) = (true, time);
                    locked(&groups[number].tap.link).source = None;
                    locked(&groups[number].unverified).clear();
                    *locked(&groups[number].sample) = None;
                    *locked(&groups[number].tap.watch) = Watch::default();
                }
                _ => {}
            }
        }
        groups[..count].to_vec()
    }

    /// Returns where the master's log ends, if its tables were sampled.
    async fn examine(
        &self,
        brokers: &Brokers,
        number: usize,
        group: &Group,
    ) -> Result<Option<u64>> {
        let cursor = self.writer.queue.state().head.cursors[number].clone();
        let anchor = Anchor(cursor.id.clone());
        if locked(&group.verified).as_ref() != Some(&anchor)
            && locked(&group.unverified).last() != Some(&anchor)
        {
            locked(&group.unverified).push(anchor.clone());
        }
        let earlier = std::mem::take(&mut *locked(&group.members));
        let members = brokers.members_since(number, &earlier).await;
        *locked(&group.members) = members.iter().flatten().cloned().collect();
        let master = Member::master(&members, number);
        if let Ok(master) = master {
            if let Some(setting) = master.unsupported_setting() {
                let why =
                    format!("it runs with {setting}, so its commit log is not all of its state");
                self.writer
                    .queue
                    .state()
                    .end(&format!("{}: {why}", master.address));
                return Err(Problem::new(
                    &master.address,
                    why,
                    "remove that setting, or set backup.continuous.enabled=false",
                ));
            }
            if let Some(why) = self
                .discontinuity(brokers, number, group, &cursor, master)
                .await?
            {
                self.writer
                    .queue
                    .state()
                    .end(&format!("the master of broker group {number} {why}"));
                return Ok(None);
            }
            *locked(&group.verified) = Some(anchor);
            self.start_copy(number, group, &members, master);
        }
        let offered = self.offer(number, group, &members, master.as_ref().ok().copied());
        if let Some(sampled) = locked(&group.sampled).as_mut() {
            sampled.was_down |= master.is_err();
        }
        if master.is_err() || locked(&group.tap.link).failure.is_some() {
            // The master may return with another log that is longer, as after a restore. The tap cannot continue that.
            *locked(&group.verified) = None;
        }
        let master = master?;
        let has_room = self.writer.queue.has_room();
        if !has_room {
            // Topics can change unseen meanwhile, so a restart no longer explains the next table.
            *locked(&group.sampled) = None;
        }
        let is_sampled = has_room && self.sample(brokers, number, group, master).await?;
        offered.map(|()| is_sampled.then_some(master.log.end))
    }

    /// How a master's log differs from the recorded one, which ended at `cursor` before the master was asked.
    async fn discontinuity(
        &self,
        brokers: &Brokers,
        number: usize,
        group: &Group,
        cursor: &Cursor,
        master: &Member,
    ) -> Result<Option<&'static str>> {
        const LOST: &str = "lacks messages that were recorded, after an asynchronous failover, a power loss or a lost volume";
        let (mut has_lost, anchors) = (
            master.log.end < cursor.offset,
            locked(&group.unverified).clone(),
        );
        for anchor in anchors
            .iter()
            .filter(|it| it.position() >= Some(master.log.start))
        {
            if !has_lost {
                let is_held = anchor.is_held_by(&brokers.client, &master.address).await;
                has_lost = !is_held.map_err(|error| unavailable(&master.address, &error))?;
            }
        }
        locked(&group.unverified).clear();
        // A restore replaces the messages of `helm test`, and no others.
        let had_only_tests = has_lost
            && cursor.offset <= MAX_TEST_BYTES
            && locked(&group.tap.watch).has_only_tests();
        let head = &self.writer.queue.state().head;
        let stored = i64::try_from(master.log.earliest)
            .unwrap_or(0)
            .saturating_mul(1_000);
        let was_unused =
            (cursor.id.is_empty() || had_only_tests) && head.logs()[number].since < head.through;
        let is_restored = was_unused && (1..head.through - SKEW).contains(&stored);
        Ok(is_restored.then_some(RESTORED).or(has_lost.then_some(LOST)))
    }

    /// Sets the offset at which the copy of a log starts, unless it has started and is not scattered.
    fn start_copy(
        &self,
        number: usize,
        group: &Group,
        members: &[Result<Member>],
        master: &Member,
    ) {
        let whole = members
            .iter()
            .flatten()
            .filter(|it| it.may_be_followed() && it.is_whole(master));
        // The latest start, so that the tap can move between these brokers.
        let Some(start) = whole.map(|it| it.log.start.max(master.log.start)).max() else {
            return;
        };
        let state = &mut *self.writer.queue.state();
        let marks = &state.head.logs()[number].marks;
        if let Some((_, first)) = marks
            .iter()
            .rfind(|(offset, _)| *offset <= start)
            .or(marks.first())
        {
            let segments = state.head.segments - first;
            if state.is_late
                || segments < SCATTERED_SEGMENTS
                || master.log.end.saturating_sub(start) / segments >= SCATTERED_BYTES
            {
                return;
            }
            locked(&group.tap.link).source = None;
            start_over(state, number);
        }
        let segment = state.head.segments;
        state.head.logs_mut()[number].marks = vec![(start, segment)];
        state.head.cursors[number].offset = start;
    }

    /// Chooses the broker that a tap follows: a replica if one keeps up, and otherwise a master that may be followed.
    fn offer(
        &self,
        number: usize,
        group: &Group,
        members: &[Result<Member>],
        master: Option<&Member>,
    ) -> Result<()> {
        let state = self.writer.queue.state();
        let (cursor, has_started) = (
            state.head.cursors[number].clone(),
            !state.head.logs()[number].marks.is_empty(),
        );
        drop(state);
        let from = Anchor(cursor.id).position().unwrap_or(cursor.offset);
        let earlier_end = locked(&group.sample)
            .as_ref()
            .map_or(0, |(_, sample)| sample.end);
        let mut link = locked(&group.tap.link);
        let usable = members.iter().flatten().filter(|it| {
            has_started && it.may_be_followed() && (it.log.start..it.log.end).contains(&from)
        });
        let best = usable.min_by_key(|it| {
            let address = Some(it.ha_address());
            let has_failed = link.failure.as_ref().map(|(address, _)| address) == address.as_ref();
            let is_current = link.source.as_ref().map(|source| &source.address) == address.as_ref();
            (
                has_failed,
                it.log.end < earlier_end,
                it.is_master(),
                !is_current,
            )
        });
        link.source = best.map(|it| Source {
            address: it.ha_address(),
            has_controllers: it.has_controllers(),
            awaits_confirmation: it.has_controllers() && members.len() > 2,
        });
        drop(link);
        match master {
            Some(master) if best.is_none() && has_started && from < master.log.start => {
                let why = format!(
                    "broker group {number} deleted or replaced messages before they were recorded"
                );
                self.writer.queue.state().end(&why);
                Ok(())
            }
            Some(master) if best.is_none() && (!has_started || cursor.offset < master.log.end) => {
                Err(Problem::new(
                    format!("broker group {number}"),
                    "no replica has the next messages, and its synchronous master would count the recorder as a replica",
                    "get a replica running, and run `reconcile` if it lacks older messages",
                ))
            }
            _ => Ok(()),
        }
    }

    /// Appends what has changed in a master's tables. Returns `false` if it has restarted meanwhile.
    async fn sample(
        &self,
        brokers: &Brokers,
        number: usize,
        group: &Group,
        master: &Member,
    ) -> Result<bool> {
        let tables = brokers.tables(master).await?;
        let recorded = self.writer.queue.state().head.cursors[number].offset;
        let (changes, is_behind) = match &*locked(&group.sample) {
            Some((_, earlier)) => (
                tables.changes_since(&earlier.tables),
                recorded < earlier.end,
            ),
            None => (tables.clone(), true),
        };
        let interval = match &*locked(&group.sampled) {
            Some(it)
                if it.address == master.address && it.was_down && it.boot != master.log.boot =>
            {
                Interval::Restart
            }
            _ if is_behind => Interval::Behind,
            Some(it) if it.address != master.address => Interval::Failover,
            _ => Interval::Ordinary,
        };
        let mut sample = Sample {
            start: master.log.start,
            before: master.log.end.saturating_sub(master.log.unindexed),
            file_size: master.file_size(),
            version: master.version,
            names: ["brokerClusterName", "brokerName"].map(|key| master.setting(key).to_owned()),
            tables: changes,
            ..Sample::default()
        };
        let read = async |ends: &mut Ends| brokers.read_ends(&master.address, ends).await;
        let findings = Watch::probe(&group.tap.watch, interval, read, &tables, &mut sample).await?;
        let log = brokers
            .log(&master.address, master.version, Some(&master.log))
            .await?;
        if log.boot != master.log.boot {
            return Ok(false);
        }
        sample.end = log.end;
        if sample.tables.0.contains_key(TOPICS) {
            self.report_compaction(&tables)?;
        }
        let Some(time) = sample.push(&mut self.writer.queue.state(), number) else {
            return Ok(false);
        };
        locked(&group.tap.watch).accept(findings);
        sample.deleted.clear();
        sample.probes.clear();
        sample.coverage = Coverage::Unknown;
        *locked(&group.sampled) = Some(Sampled {
            address: master.address.clone(),
            boot: log.boot,
            was_down: false,
        });
        *locked(&group.sample) = Some((time, Sample { tables, ..sample }));
        Ok(true)
    }

    fn report_compaction(&self, tables: &Tables) -> Result<()> {
        let topics = tables.topics()?;
        let compacted = topics.iter().find(|(_, topic)| is_compacted(topic));
        let why = "it is compacted, and the recording has only its messages that are still in the commit log";
        let outcome = compacted.map_or(Ok(()), |(name, _)| {
            Err(Problem::new(
                format!("topic {name}"),
                why,
                "use cleanup.policy=DELETE",
            ))
        });
        self.writer.reporter.outcome("topics", &outcome);
        Ok(())
    }
}
