//! The work of one recorder tick: compares the recorded commit logs with the masters, samples the
//! masters' tables, and chooses the broker from which each log is read.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use futures::future::join_all;
use midships_backup::Result;
use midships_backup::continuous::recorder::{LogChainWriter, MAX_TEST_BYTES, QueueState, RESTORED};
use midships_backup::continuous::{LogIndex, StreamPosition, now};
use midships_backup::waiting::{locked, poll};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::anchor::MessageFingerprint;
use super::format::{MasterSample, QueueEndsByTopic, SKEW, TopicDeletionCheck};
use super::survey::{BrokerDiscovery, BrokerEndpoints, BrokerStatus, unavailable};
use super::tables::{BrokerStateTables, TOPICS, is_compacted};
use super::tap::{CommitLogRecorder, ReplicationSource};
use super::watch::{DeletionWatcher, StateSinceLastSample};
use crate::block_on;

/// How long a tick waits for the recording to reach the offsets that the masters had when the tick
/// began.
const CATCH_UP: Duration = Duration::from_secs(1);
/// A restore reads every segment since the oldest retained message. If a commit log is spread over
/// this many segments, with fewer than `SCATTERED_BYTES` in each on average, it is copied again so
/// that the old segments can be deleted.
const SCATTERED_SEGMENTS: u64 = 100_000;
const SCATTERED_BYTES: u64 = 32 << 10;

/// The recorder's in-memory state for one broker group.
pub(super) struct GroupRecordingState {
    pub tap: CommitLogRecorder,
    /// The time of the last recorded sample, and all recorded samples merged into one.
    pub sample: Mutex<Option<(i64, MasterSample)>>,
    /// For each earlier poll of the brokers, the last message that had been recorded by then. An
    /// entry stays until a master confirms that it has the message.
    unverified: Mutex<Vec<MessageFingerprint>>,
    verified: Mutex<Option<MessageFingerprint>>,
    /// The brokers that responded to the recorder's last poll.
    members: Mutex<Vec<BrokerStatus>>,
    /// The master from which the last sample was read.
    sampled: Mutex<Option<SampledMaster>>,
}

struct SampledMaster {
    address: String,
    boot: u64,
    /// Whether the group was found without a master since its tables were last sampled. The boot
    /// time alone does not prove a restart, because on RocketMQ 5 a change of settings looks like
    /// one.
    was_down: bool,
}

/// The state that the recorder's threads share while they write one uninterrupted recording.
pub(super) struct RecorderSession<'a> {
    pub writer: &'a LogChainWriter<'a>,
    pub site: &'a dyn BrokerDiscovery,
    /// The broker groups, indexed by number. A removed group stays, because a scale-out can reuse
    /// its number.
    pub groups: Mutex<Vec<Arc<GroupRecordingState>>>,
}

/// Makes the recorder copy a broker group's commit log again from its start. Restores from later
/// base backups ignore the bytes recorded for the group so far.
fn restart_log_copy(state: &mut QueueState, group: usize) {
    state.head.last_frame = now().max(state.head.last_frame);
    let log = LogIndex {
        since: state.head.last_frame,
        ..LogIndex::default()
    };
    (state.head.logs[group], state.head.cursors[group]) = (log, StreamPosition::default());
}

impl RecorderSession<'_> {
    /// Runs one tick, and returns whether the recording has every message stored before this call.
    /// `start` spawns the log reader of a new broker group.
    pub(crate) fn confirm(
        &self,
        control: &TaskHandle,
        start: &mut dyn FnMut(Arc<GroupRecordingState>),
    ) -> Result<bool> {
        let (time, brokers) = (now(), self.site.brokers()?);
        let groups = self.sync_group_count(brokers.groups.len(), start);
        self.writer.queue.state().head.until = time;
        let examined = groups
            .iter()
            .enumerate()
            .map(|(number, group)| self.verify_and_sample(&brokers, number, group));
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

    /// Adds and removes broker groups to match `count`, and returns the current groups. Scaling
    /// always affects the highest group numbers.
    fn sync_group_count(
        &self,
        count: usize,
        start: &mut dyn FnMut(Arc<GroupRecordingState>),
    ) -> Vec<Arc<GroupRecordingState>> {
        let (mut groups, state) = (locked(&self.groups), &mut *self.writer.queue.state());
        for number in 0..count.max(state.head.cursors.len()) {
            if number == state.head.cursors.len() {
                state.head.cursors.push(StreamPosition::default());
                state.head.logs.push(LogIndex::default());
                restart_log_copy(state, number);
            }
            if number == groups.len() {
                let group = Arc::new(GroupRecordingState {
                    tap: CommitLogRecorder::new(number),
                    sample: Mutex::default(),
                    unverified: Mutex::default(),
                    verified: Mutex::default(),
                    members: Mutex::default(),
                    sampled: Mutex::default(),
                });
                groups.push(group.clone());
                start(group);
            }
            match (state.head.logs[number].is_removed, number < count) {
                (true, true) => restart_log_copy(state, number),
                (false, false) => {
                    MasterSample {
                        is_removed: true,
                        ..MasterSample::default()
                    }
                    .push(state, number);
                    let time = state.head.last_frame;
                    let log = &mut state.head.logs[number];
                    (log.is_removed, log.since) = (true, time);
                    locked(&groups[number].tap.link).source = None;
                    locked(&groups[number].unverified).clear();
                    *locked(&groups[number].sample) = None;
                    *locked(&groups[number].tap.watch) = DeletionWatcher::default();
                }
                _ => {}
            }
        }
        groups[..count].to_vec()
    }

    /// Verifies and samples one broker group. Returns the end offset of its master's commit log, or
    /// `None` if no sample was recorded.
    async fn verify_and_sample(
        &self,
        brokers: &BrokerEndpoints,
        number: usize,
        group: &GroupRecordingState,
    ) -> Result<Option<u64>> {
        let cursor = self.writer.queue.state().head.cursors[number].clone();
        let anchor = MessageFingerprint(cursor.id.clone());
        if locked(&group.verified).as_ref() != Some(&anchor)
            && locked(&group.unverified).last() != Some(&anchor)
        {
            locked(&group.unverified).push(anchor.clone());
        }
        let earlier = std::mem::take(&mut *locked(&group.members));
        let members = brokers.members_since(number, &earlier).await;
        *locked(&group.members) = members.iter().flatten().cloned().collect();
        let master = BrokerStatus::master(&members, number);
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
        let offered = self.choose_source(number, group, &members, master.as_ref().ok().copied());
        if let Some(sampled) = locked(&group.sampled).as_mut() {
            sampled.was_down |= master.is_err();
        }
        if master.is_err() || locked(&group.tap.link).failure.is_some() {
            // Forget that the master's commit log was verified against the recording. The master
            // may come back with a different, longer log, for example after a restore, and the
            // recording cannot continue from such a log.
            *locked(&group.verified) = None;
        }
        let master = master?;
        let has_room = self.writer.queue.has_room();
        if !has_room {
            // While the recorder's buffer is full, topics can change without being recorded. Forget
            // the last sampled master, so that such changes are not later attributed to a broker
            // restart.
            *locked(&group.sampled) = None;
        }
        let is_sampled = has_room && self.sample(brokers, number, group, master).await?;
        offered.map(|()| is_sampled.then_some(master.log.end))
    }

    /// Returns why the master's commit log does not continue the recording, or `None` if it does.
    /// `cursor` is the end of the recording before the master was queried.
    async fn discontinuity(
        &self,
        brokers: &BrokerEndpoints,
        number: usize,
        group: &GroupRecordingState,
        cursor: &StreamPosition,
        master: &BrokerStatus,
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
        // Find out whether the master's commit log has changed because a backup was restored into
        // it. If the master has lost recorded messages, that is possible only if all of them came
        // from `helm test`, because a restore never overwrites other messages.
        let had_only_tests = has_lost
            && cursor.offset <= MAX_TEST_BYTES
            && locked(&group.tap.watch).has_only_tests();
        let head = &self.writer.queue.state().head;
        let stored = i64::try_from(master.log.earliest)
            .unwrap_or(0)
            .saturating_mul(1_000);
        let was_unused =
            (cursor.id.is_empty() || had_only_tests) && head.logs[number].since < head.through;
        let is_restored = was_unused && (1..head.through - SKEW).contains(&stored);
        Ok(is_restored.then_some(RESTORED).or(has_lost.then_some(LOST)))
    }

    /// Sets the offset at which the recording of a commit log starts. A copy that has already
    /// started is left alone, unless it is spread over too many segments.
    fn start_copy(
        &self,
        number: usize,
        group: &GroupRecordingState,
        members: &[Result<BrokerStatus>],
        master: &BrokerStatus,
    ) {
        let whole = members
            .iter()
            .flatten()
            .filter(|it| it.may_be_followed() && it.has_all_retained_messages(master));
        // Use the highest start offset, so that the recorder can switch between any of these
        // brokers.
        let Some(start) = whole.map(|it| it.log.start.max(master.log.start)).max() else {
            return;
        };
        let state = &mut *self.writer.queue.state();
        let marks = &state.head.logs[number].marks;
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
            restart_log_copy(state, number);
        }
        let segment = state.head.segments;
        state.head.logs[number].marks = vec![(start, segment)];
        state.head.cursors[number].offset = start;
    }

    /// Chooses the broker from which the commit log is read. Prefers a replica that keeps up, and
    /// otherwise uses the master if it would not count the recorder as a replica.
    fn choose_source(
        &self,
        number: usize,
        group: &GroupRecordingState,
        members: &[Result<BrokerStatus>],
        master: Option<&BrokerStatus>,
    ) -> Result<()> {
        let state = self.writer.queue.state();
        let (cursor, has_started) = (
            state.head.cursors[number].clone(),
            !state.head.logs[number].marks.is_empty(),
        );
        drop(state);
        let from = MessageFingerprint(cursor.id)
            .position()
            .unwrap_or(cursor.offset);
        let earlier_end = locked(&group.sample)
            .as_ref()
            .map_or(0, |(_, sample)| sample.end);
        let mut link = locked(&group.tap.link);
        let usable = members.iter().flatten().filter(|member| {
            has_started
                && member.may_be_followed()
                && (member.log.start..member.log.end).contains(&from)
        });
        let best = usable.min_by_key(|member| {
            let address = Some(member.ha_address());
            let has_failed = link.failure.as_ref().map(|(address, _)| address) == address.as_ref();
            let is_current = link.source.as_ref().map(|source| &source.address) == address.as_ref();
            (
                has_failed,
                member.log.end < earlier_end,
                member.is_master(),
                !is_current,
            )
        });
        link.source = best.map(|it| ReplicationSource {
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

    /// Records a sample with the master's changed tables. Returns `false` if the master restarted
    /// meanwhile, or the sample could not be appended.
    async fn sample(
        &self,
        brokers: &BrokerEndpoints,
        number: usize,
        group: &GroupRecordingState,
        master: &BrokerStatus,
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
                StateSinceLastSample::Restart
            }
            _ if is_behind => StateSinceLastSample::Behind,
            Some(it) if it.address != master.address => StateSinceLastSample::Failover,
            _ => StateSinceLastSample::Ordinary,
        };
        let mut sample = MasterSample {
            start: master.log.start,
            before: master.log.end.saturating_sub(master.log.unindexed),
            file_size: master.file_size(),
            version: master.version,
            names: ["brokerClusterName", "brokerName"].map(|key| master.setting(key).to_owned()),
            tables: changes,
            ..MasterSample::default()
        };
        let read =
            async |ends: &mut QueueEndsByTopic| brokers.read_ends(&master.address, ends).await;
        let findings =
            DeletionWatcher::probe(&group.tap.watch, interval, read, &tables, &mut sample).await?;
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
        sample.coverage = TopicDeletionCheck::Unknown;
        *locked(&group.sampled) = Some(SampledMaster {
            address: master.address.clone(),
            boot: log.boot,
            was_down: false,
        });
        *locked(&group.sample) = Some((time, MasterSample { tables, ..sample }));
        Ok(true)
    }

    fn report_compaction(&self, tables: &BrokerStateTables) -> Result<()> {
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
