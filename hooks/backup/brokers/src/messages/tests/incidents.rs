//! Records generated deletions, lost queues, hung replicas and failovers, and compares each restored second with what clients had sent.

use std::collections::BTreeMap;
use std::sync::Mutex;

use midships_backup::waiting::locked;
use midships_client_rocketmq::commit_log::RecordSplitter;
use serde_json::json;

use super::super::format::{
    BaseBackupDocument, BaseBackupGroupState, MasterSample, QueueEndsByTopic, TopicDeletionCheck,
};
use super::super::tables::{BrokerStateTables, OFFSETS, TOPICS};
use super::super::watch::{DeletionWatcher, StateSinceLastSample};
use super::{Broker, Frames, Queues, offsets, restore, restore_with_ledgers};
use crate::block_on;

const QUEUES: u32 = 3;
const NAMES: [&str; 3] = ["orders", "ledger", "audit"];
/// The bodies of each queue.
type Bodies = BTreeMap<(String, u32), Vec<Vec<u8>>>;

/// A master with its recorder.
#[derive(Default)]
struct Source {
    broker: Broker,
    /// Whether the recorder is that of 0.5.0, which probes queues only for a base.
    is_old: bool,
    /// In Unix milliseconds.
    time: i64,
    /// The counter, the time and the epoch of the topic table.
    version: (i64, i64, i64),
    /// The queue whose last message is not indexed.
    unconfirmed: Option<(String, u32)>,
    /// Every message whose topic was not deleted.
    sent: Bodies,
    total: u64,
    watch: Mutex<DeletionWatcher>,
    last: Option<MasterSample>,
    frames: Frames,
    /// The document of each base.
    bases: Vec<String>,
}

impl Source {
    fn change(&mut self) {
        self.time += 1;
        self.version = (self.version.0 + 1, self.time, self.version.2);
    }

    fn create(&mut self, topic: &str) {
        self.change();
        self.broker
            .topics
            .insert(topic.to_owned(), json!({"readQueueNums": QUEUES}));
    }

    fn delete(&mut self, topic: &str) {
        self.change();
        self.broker.topics.remove(topic);
        self.broker.queues.retain(|(name, _), _| name != topic);
        self.sent.retain(|(name, _), _| name != topic);
    }

    fn send(&mut self, topic: &str, queue: u32) {
        (self.time, self.total) = (self.time + 1, self.total + 1);
        let body = self.total.to_string();
        self.broker.store_at(self.time, (topic, queue), &body, &[]);
        self.sent
            .entry((topic.to_owned(), queue))
            .or_default()
            .push(body.into());
    }

    fn read(&self, ends: &mut QueueEndsByTopic) {
        for (topic, queues) in ends {
            for (id, end) in queues {
                let queue = (topic.clone(), *id);
                let stored = self.broker.queues.get(&queue).map_or(0, Vec::len) as u64;
                *end = stored - u64::from(self.unconfirmed == Some(queue));
            }
        }
    }

    /// Ends a second with a sample.
    fn tick(&mut self, interval: StateSinceLastSample) {
        let mut log = RecordSplitter::new(self.broker.recorded as u64);
        log.push(&self.broker.log[self.broker.recorded..]);
        while let Some((_, record)) = log.take(u64::MAX).unwrap() {
            record.inspect(|record| locked(&self.watch).note(record));
        }
        let (mut sample, (counter, time, epoch)) = (self.broker.sample(), self.version);
        let version = json!({"counter": counter, "timestamp": time, "stateVersion": epoch});
        let table = json!({"topicConfigTable": self.broker.topics, "dataVersion": version});
        sample.tables.0.insert(TOPICS.to_owned(), table.to_string());
        let (whole, earlier) = (sample.clone(), self.last.take().map(|it| it.tables));
        sample.tables = whole
            .tables
            .changes_since(&earlier.unwrap_or_else(BrokerStateTables::default));
        let read = async |ends: &mut QueueEndsByTopic| {
            self.read(ends);
            Ok(())
        };
        let findings = block_on(DeletionWatcher::probe(
            &self.watch,
            interval,
            read,
            &whole.tables,
            &mut sample,
        ));
        locked(&self.watch).accept(findings.unwrap());
        if self.is_old {
            (sample.probes, sample.coverage) = (BTreeMap::new(), TopicDeletionCheck::Unknown);
        }
        let second = self.time / 1_000;
        self.broker
            .record_sample(&sample, 0, second, &mut self.frames);
        (self.last, self.time) = (Some(whole), (second + 1) * 1_000);
    }

    fn take_base(&mut self) {
        let queues = || (0..QUEUES).map(|id| (id, 0)).collect();
        let mut ends: QueueEndsByTopic = self
            .broker
            .topics
            .keys()
            .map(|name| (name.clone(), queues()))
            .collect();
        self.read(&mut ends);
        locked(&self.watch).learn(&ends);
        let time = self.frames.last().unwrap().1;
        let group = BaseBackupGroupState {
            sampled: time,
            sample: self.last.clone().unwrap(),
            ends,
            ..BaseBackupGroupState::default()
        };
        let origin = BaseBackupDocument {
            time,
            groups: vec![group],
            ..BaseBackupDocument::default()
        };
        self.bases.push(json!(origin).to_string());
    }

    fn start(is_old: bool) -> Self {
        let mut source = Self {
            is_old,
            time: 1_000,
            ..Self::default()
        };
        for topic in NAMES {
            source.create(topic);
        }
        source.tick(StateSinceLastSample::Ordinary);
        source.take_base();
        source
    }

    fn base(&self) -> BaseBackupDocument {
        serde_json::from_str(self.bases.last().unwrap()).unwrap()
    }

    /// The bodies that a restore of the last second has. Their offsets must be consecutive, and every message must be accounted for.
    fn restored(&self) -> Bodies {
        let mut groups =
            restore_with_ledgers(self.base(), &self.frames, self.time / 1_000 - 1).unwrap();
        let (plan, queues, ledger): (_, Queues, _) = groups.remove(0);
        assert_eq!(
            ledger.restored + ledger.deleted.values().sum::<u64>(),
            self.total
        );
        assert_eq!(plan.ends.len(), queues.len());
        let bodies = |(queue, messages): (_, Vec<(u64, _)>)| {
            let (offsets, bodies): (Vec<_>, _) = messages.into_iter().unzip();
            assert_eq!(offsets, (0..plan.ends[&queue]).collect::<Vec<_>>());
            (queue, bodies)
        };
        queues.into_iter().map(bodies).collect()
    }

    fn send_some(&mut self, topic: &str, random: &mut fastrand::Rng) {
        for _ in 0..random.u8(..4) {
            self.send(topic, random.u32(..QUEUES));
        }
    }

    /// Draws the events of one second. `lost` are the topics that have lost a queue: later deletions of those would be ambiguous.
    fn draw(&mut self, random: &mut fastrand::Rng, lost: &mut Vec<&str>) -> StateSinceLastSample {
        let (topic, queue) = (NAMES[random.usize(..NAMES.len())], random.u32(..QUEUES));
        self.unconfirmed = None;
        if !self.broker.topics.contains_key(topic) {
            self.create(topic);
        }
        match random.u8(..12) {
            0 if !lost.contains(&topic) => self.delete(topic),
            1 | 2 if !lost.contains(&topic) => {
                self.send_some(topic, random);
                self.delete(topic);
                self.create(topic);
                self.send_some(topic, random);
            }
            // Without probes, the loss of a topic's only queue can look like the deletion of that topic.
            3 if !self.is_old => {
                let is_whole = random.bool();
                self.broker
                    .queues
                    .retain(|(name, id), _| name != topic || (*id != queue && !is_whole));
                lost.push(topic);
                (0..random.u8(..3)).for_each(|_| self.change());
                return StateSinceLastSample::Restart;
            }
            4 => {
                self.send(topic, queue);
                self.unconfirmed = Some((topic.to_owned(), queue));
            }
            5 => self.create(topic),
            6 => {
                self.version.2 += 1;
                self.change();
                return StateSinceLastSample::Failover;
            }
            _ => self.send_some(topic, random),
        }
        StateSinceLastSample::Ordinary
    }
}

#[test]
fn a_restore_has_exactly_the_messages_whose_topics_were_not_deleted() {
    for (seed, is_old) in (0..60).flat_map(|seed| [(seed, false), (seed, true)]) {
        let (mut random, mut lost) = (fastrand::Rng::with_seed(seed), Vec::new());
        let mut source = Source::start(is_old);
        for second in 2..20 {
            let interval = source.draw(&mut random, &mut lost);
            source.tick(interval);
            let has_base = random.u8(..4) == 0;
            if has_base {
                source.take_base();
            }
            let (restored, case) = (
                source.restored(),
                format!("seed {seed}, second {second}, 0.5.0: {is_old}"),
            );
            if has_base || !is_old {
                assert_eq!(restored, source.sent, "{case}");
            }
            // Until its next base, a recording of 0.5.0 may have no trace of a deletion.
            for (queue, bodies) in &source.sent {
                assert!(
                    restored.get(queue).is_some_and(|it| it.ends_with(bodies)),
                    "{case}"
                );
            }
        }
    }
}

#[test]
fn a_recording_without_probes_keeps_the_messages_of_lost_queues() {
    for (lost, is_written_again) in [
        (0..1, false),
        (0..1, true),
        (0..QUEUES, false),
        (0..QUEUES, true),
    ] {
        let mut source = Source::start(true);
        (0..9).for_each(|number| source.send("orders", number % QUEUES));
        source.tick(StateSinceLastSample::Ordinary);
        source.broker.queues.retain(|(_, id), _| !lost.contains(id));
        source.create("unrelated");
        if is_written_again {
            source.send("orders", 0);
        }
        source.tick(StateSinceLastSample::Restart);
        source.tick(StateSinceLastSample::Ordinary);
        source.take_base();
        assert_eq!(
            source.restored(),
            source.sent,
            "{lost:?} {is_written_again}"
        );
    }
}

#[test]
fn the_other_queues_show_a_loss_across_any_number_of_elections() {
    for (elections, is_written_again) in (1..3).flat_map(|count| [(count, false), (count, true)]) {
        let mut source = Source::start(true);
        (0..9).for_each(|number| source.send("orders", number % QUEUES));
        source.tick(StateSinceLastSample::Ordinary);
        source.delete("audit");
        source.create("audit");
        source.tick(StateSinceLastSample::Ordinary);
        source.broker.queues.retain(|(_, id), _| *id != 0);
        for _ in 0..elections {
            source.version.2 += 1;
            source.change();
            source.tick(StateSinceLastSample::Failover);
        }
        if is_written_again {
            source.send("orders", 0);
            source.tick(StateSinceLastSample::Ordinary);
        }
        source.take_base();
        assert_eq!(
            source.restored(),
            source.sent,
            "{elections} {is_written_again}"
        );
    }
}

#[test]
fn a_lost_topic_is_kept_when_the_first_table_is_no_longer_read() {
    for is_written_again in [false, true] {
        let mut source = Source::start(false);
        source.frames.clear();
        source.tick(StateSinceLastSample::Ordinary);
        source.send("orders", 0);
        source.tick(StateSinceLastSample::Ordinary);
        source.broker.queues.clear();
        source.tick(StateSinceLastSample::Restart);
        source.create("unrelated");
        source.tick(StateSinceLastSample::Ordinary);
        if is_written_again {
            source.send("orders", 0);
            source.tick(StateSinceLastSample::Ordinary);
        }
        source.take_base();
        assert_eq!(source.restored(), source.sent);
    }
}

#[test]
fn a_recreated_topic_stays_empty_when_a_replica_with_its_old_queues_is_elected() {
    for is_old in [false, true] {
        let mut source = Source::start(is_old);
        (0..9).for_each(|number| source.send("orders", number % QUEUES));
        source.tick(StateSinceLastSample::Ordinary);
        let stale = source.broker.queues.clone();
        source.delete("orders");
        source.create("orders");
        source.send("orders", 0);
        source.tick(StateSinceLastSample::Ordinary);
        (source.broker.queues, source.version.2) = (stale, 1);
        source.change();
        source.tick(StateSinceLastSample::Failover);
        source.take_base();
        assert_eq!(source.restored(), source.sent);
    }
}

#[test]
fn a_topic_that_a_restored_master_has_forgotten_keeps_its_messages_when_it_returns() {
    for is_old in [false, true] {
        let mut source = Source::start(is_old);
        source.send("orders", 1);
        source.tick(StateSinceLastSample::Ordinary);
        source.broker.topics.remove("orders");
        source.change();
        source.tick(StateSinceLastSample::Restart);
        source.create("orders");
        source.send("orders", 1);
        source.tick(StateSinceLastSample::Ordinary);
        assert_eq!(source.restored(), source.sent);
    }
}

#[test]
fn a_topic_that_a_new_master_does_not_know_is_restored() {
    for is_old in [false, true] {
        let mut source = Source::start(is_old);
        source.send("orders", 1);
        source.tick(StateSinceLastSample::Ordinary);
        source.broker.topics.remove("orders");
        source.version.2 += 1;
        source.change();
        source.tick(StateSinceLastSample::Failover);
        source.take_base();
        assert_eq!(source.restored(), source.sent);
        let (plan, _) = restore(source.base(), &source.frames, 3).unwrap().remove(0);
        assert_eq!(plan.topics["orders"]["readQueueNums"], QUEUES);
    }
}

#[test]
fn an_empty_topic_is_restored_unless_a_master_has_deleted_it() {
    let forget = |source: &mut Source| {
        source.broker.topics.remove("idle");
        source.version.2 += 1;
        source.change();
        source.tick(StateSinceLastSample::Failover);
    };
    let delete = |source: &mut Source| {
        source.delete("idle");
        source.tick(StateSinceLastSample::Ordinary);
    };
    for is_old in [false, true] {
        for (is_forgotten, is_deleted) in [(true, false), (false, true), (true, true)] {
            let mut source = Source::start(is_old);
            source.send("orders", 1);
            source.create("idle");
            source.tick(StateSinceLastSample::Ordinary);
            if is_forgotten {
                forget(&mut source);
            }
            if is_deleted {
                source.create("idle");
                source.tick(StateSinceLastSample::Ordinary);
                delete(&mut source);
            }
            let last = source.time / 1_000 - 1;
            let (plan, _) = restore(source.base(), &source.frames, last)
                .unwrap()
                .remove(0);
            assert_eq!(
                plan.topics.contains_key("idle"),
                !is_deleted,
                "{is_old} {is_forgotten}"
            );
        }
    }
}

#[test]
fn consumers_skip_nothing_in_a_queue_whose_offsets_jumped() {
    // A restored master continues after the highest committed offset, and a lost queue starts again.
    for (next, committed, expected) in [(9, [2, 9, 10], [2, 3, 4]), (0, [1, 2, 3], [1, 2, 3])] {
        let mut source = Source::start(false);
        (0..3).for_each(|_| source.send("orders", 0));
        let queue = source
            .broker
            .queues
            .get_mut(&("orders".to_owned(), 0))
            .unwrap();
        queue.resize(next, <_>::default());
        (0..2).for_each(|_| source.send("orders", 0));
        let table = |[a, b, c]: [u8; 3]| {
            format!(
                r#"{{"offsetTable":{{"orders@a":{{0:{a}}},"orders@b":{{0:{b}}},"orders@c":{{0:{c}}}}}}}"#
            )
        };
        source
            .broker
            .tables
            .0
            .insert(OFFSETS.to_owned(), table(committed));
        source.tick(StateSinceLastSample::Restart);
        assert_eq!(source.restored(), source.sent);
        let (plan, _) = restore(source.base(), &source.frames, 2).unwrap().remove(0);
        assert_eq!(offsets(&plan), table(expected));
    }
}

#[test]
fn a_sample_whose_messages_were_lost_in_a_failover_holds_up_no_later_one() {
    let mut source = Source::start(false);
    source.send("orders", 0);
    source.tick(StateSinceLastSample::Ordinary);
    let ahead = MasterSample {
        end: 9_999,
        ..source.last.clone().unwrap()
    };
    source
        .broker
        .record_sample(&ahead, 0, 2, &mut source.frames);
    source.delete("orders");
    source.tick(StateSinceLastSample::Failover);
    assert_eq!(source.restored(), Bodies::new());
}
