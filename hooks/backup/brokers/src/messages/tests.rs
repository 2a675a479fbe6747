//! Restores generated histories, and compares what crash recovery would queue with what the broker had.

mod incidents;

use std::collections::BTreeMap;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::ReplicationFrame;
use midships_client_rocketmq::commit_log::RecordSplitter;
use serde_json::{Value, json};

use super::format::{BaseBackupDocument, BaseBackupGroupState, MasterSample, SAMPLE};
use super::group::BrokerGroupRestorePlan;
use super::log_copy::{CommitLogRewriter, MessageCounts};
use super::plan::{FrameDispatcher, RestoreTime};
use super::survey::BrokerStatus;
use super::tables::{BrokerStateTables, OFFSETS, SETTINGS, TIMERS, TOPICS};
use super::timers;

const FILE_SIZE: u64 = 1 << 10;
const REVIVE: &str = "rmq_sys_REVIVE_LOG_old";
type Frames = Vec<(u32, i64, u64, Vec<u8>)>;
/// The offsets and bodies of each queue.
type Queues = BTreeMap<(String, u32), Vec<(u64, Vec<u8>)>>;

#[derive(Clone, Default)]
struct Broker {
    log: Vec<u8>,
    queues: Queues,
    topics: BTreeMap<String, Value>,
    tables: BrokerStateTables,
    deleted: BTreeMap<String, u64>,
    recorded: usize,
}

impl Broker {
    fn store(
        &mut self,
        second: i64,
        (topic, queue): (&str, u32),
        body: &str,
        properties: &[(&str, &str)],
    ) {
        self.store_at(second * 1_000, (topic, queue), body, properties);
        self.topics
            .insert(topic.to_owned(), json!({"readQueueNums": 2}));
    }

    fn store_at(
        &mut self,
        time: i64,
        (topic, queue): (&str, u32),
        body: &str,
        properties: &[(&str, &str)],
    ) {
        let properties = properties
            .iter()
            .flat_map(|(name, value)| [name, "\u{1}", value, "\u{2}"])
            .collect::<String>();
        let length = 91 + body.len() + topic.len() + properties.len();
        let rest = usize::try_from(FILE_SIZE - self.log.len() as u64 % FILE_SIZE).unwrap();
        let size = |count: usize| u32::try_from(count).unwrap().to_be_bytes();
        if length + 8 > rest {
            self.log.extend(
                [
                    &size(rest)[..],
                    &0xcbd4_3194_u32.to_be_bytes(),
                    &vec![7; rest - 8],
                ]
                .concat(),
            );
        }
        let messages = self.queues.entry((topic.to_owned(), queue)).or_default();
        let (offset, position) = (messages.len() as u64, self.log.len() as u64);
        messages.push((offset, body.into()));
        self.log.extend(
            [
                &size(length)[..],
                &0xdaa3_20a7_u32.to_be_bytes(),
                &[0; 4],
                &queue.to_be_bytes(),
                &[0; 4],
                &offset.to_be_bytes(),
                &position.to_be_bytes(),
                &[0; 20],
                &time.to_be_bytes(),
                &[0; 20],
                &size(body.len()),
                body.as_bytes(),
                &size(topic.len())[3..],
                topic.as_bytes(),
                &size(properties.len())[2..],
                properties.as_bytes(),
            ]
            .concat(),
        );
    }

    fn sample(&mut self) -> MasterSample {
        self.tables.0.insert(
            TOPICS.to_owned(),
            json!({"topicConfigTable": self.topics}).to_string(),
        );
        MasterSample {
            before: self.log.len() as u64,
            end: self.log.len() as u64,
            file_size: FILE_SIZE,
            names: ["old".to_owned(), "old-0".to_owned()],
            tables: self.tables.clone(),
            deleted: std::mem::take(&mut self.deleted),
            ..MasterSample::default()
        }
    }

    /// Appends the frames of a tick, cut at arbitrary bytes.
    fn record(&mut self, group: u32, second: i64, frames: &mut Frames) {
        let sample = self.sample();
        self.record_sample(&sample, group, second, frames);
    }

    fn record_sample(
        &mut self,
        sample: &MasterSample,
        group: u32,
        second: i64,
        frames: &mut Frames,
    ) {
        let mut push = |shard, offset, bytes: &[u8]| {
            let time = frames
                .last()
                .map_or(0, |last| last.1 + 1)
                .max(second * 1_000_000);
            frames.push((shard, time, offset, bytes.to_vec()));
        };
        let sample = serde_json::to_vec(sample).unwrap();
        push(SAMPLE | group, sample.len() as u64 - 9, &sample[..9]);
        push(SAMPLE | group, 0, &sample[9..]);
        for piece in self.log[self.recorded..].chunks(150) {
            push(group, self.recorded as u64, piece);
            self.recorded += piece.len();
        }
    }
}

fn origin(start: u64, ends: BTreeMap<String, BTreeMap<u32, u64>>) -> BaseBackupDocument {
    let group = BaseBackupGroupState {
        start,
        ends,
        sample: Broker::default().sample(),
        ..BaseBackupGroupState::default()
    };
    BaseBackupDocument {
        groups: vec![group],
        ..BaseBackupDocument::default()
    }
}

/// The plan of each group, and what a broker would queue from its log.
fn restore(
    origin: BaseBackupDocument,
    frames: &Frames,
    second: i64,
) -> Result<Vec<(BrokerGroupRestorePlan, Queues)>> {
    let groups = restore_with_ledgers(origin, frames, second)?.into_iter();
    Ok(groups.map(|(plan, queues, _)| (plan, queues)).collect())
}

fn restore_with_ledgers(
    origin: BaseBackupDocument,
    frames: &Frames,
    second: i64,
) -> Result<Vec<(BrokerGroupRestorePlan, Queues, MessageCounts)>> {
    let frames = || {
        frames
            .iter()
            .map(|(shard, time, offset, bytes)| ReplicationFrame {
                shard: *shard,
                time: *time,
                offset: *offset,
                bytes,
            })
    };
    let mut reader = FrameDispatcher::new(
        origin,
        RestoreTime {
            time: second * 1_000_000 + 999_999,
            last_frame: None,
        },
    );
    frames().try_for_each(|frame| reader.add(&frame))?;
    let mut groups = Vec::new();
    for (number, plan) in (0..).zip(reader.finish()?) {
        let (mut copy, mut bytes) = (CommitLogRewriter::new(&plan, second * 1_000), Vec::new());
        frames()
            .filter(|frame| frame.shard == number)
            .try_for_each(|frame| copy.add(&frame, &mut bytes))?;
        let ledger = copy.finish()?;
        let (mut log, mut queues) = (RecordSplitter::new(plan.log.start), Queues::new());
        log.push(&bytes);
        while let Some((_, record)) = log.take(u64::MAX).unwrap() {
            if let Some(record) =
                record.filter(midships_client_rocketmq::commit_log::CommitLogRecord::is_queued)
            {
                queues
                    .entry((record.topic.into_owned(), record.queue))
                    .or_default()
                    .push((record.offset, record.body.to_vec()));
            }
        }
        groups.push((plan, queues, ledger));
    }
    Ok(groups)
}

/// Sends, deletions, scaling and repeated copies. Returns the frames, and the queues of each group after each second.
fn history(seed: u64) -> (Frames, Vec<Vec<Queues>>) {
    let (mut random, mut brokers) = (fastrand::Rng::with_seed(seed), vec![Broker::default()]);
    let (mut frames, mut states) = (Frames::new(), Vec::new());
    for second in 1..40 {
        match random.u8(..12) {
            0 => brokers.push(Broker::default()),
            1 if brokers.len() > 1 => {
                brokers.pop();
                let sample = serde_json::to_vec(&MasterSample {
                    is_removed: true,
                    ..MasterSample::default()
                })
                .unwrap();
                frames.push((
                    SAMPLE | u32::try_from(brokers.len()).unwrap(),
                    second * 1_000_000,
                    0,
                    sample,
                ));
            }
            _ => {}
        }
        for (group, broker) in (0..).zip(&mut brokers) {
            let topic = ["orders", "ledger"][random.usize(..2)];
            match random.u8(..10) {
                0 if broker.topics.remove(topic).is_some() => {
                    broker.queues.retain(|(name, _), _| name != topic);
                    broker
                        .deleted
                        .insert(topic.to_owned(), broker.log.len() as u64);
                }
                1 => broker.recorded = 0,
                _ => (0..random.u8(..5)).for_each(|_| {
                    broker.store(
                        second,
                        (topic, random.u32(..2)),
                        &random.u64(..).to_string(),
                        &[],
                    );
                }),
            }
            broker.record(group, second, &mut frames);
        }
        states.push(brokers.iter().map(|broker| broker.queues.clone()).collect());
    }
    (frames, states)
}

#[test]
fn every_second_has_the_groups_and_queues_of_its_time() {
    for seed in 0..20 {
        let (frames, states) = history(seed);
        for (second, expected) in (1..).zip(states) {
            let restored = restore(origin(0, BTreeMap::new()), &frames, second).unwrap();
            for (plan, queues) in &restored {
                let ends: BTreeMap<_, _> = queues
                    .iter()
                    .map(|(queue, messages)| (queue.clone(), messages.len() as u64))
                    .collect();
                assert_eq!(plan.ends, ends, "seed {seed}, second {second}");
            }
            assert_eq!(
                restored
                    .into_iter()
                    .map(|(_, queues)| queues)
                    .collect::<Vec<_>>(),
                expected,
                "seed {seed}, second {second}"
            );
        }
    }
}

#[test]
fn a_lost_frame_is_never_skipped() {
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    (0..20).for_each(|_| broker.store(1, ("orders", 0), "body", &[]));
    broker.record(0, 1, &mut frames);
    frames.remove(5);
    assert!(
        restore(origin(0, BTreeMap::new()), &frames, 1)
            .unwrap_err()
            .why
            .contains("lacks the bytes")
    );
}

#[test]
fn a_queue_whose_messages_have_expired_keeps_its_end() {
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    (0..3).for_each(|_| broker.store(1, ("idle", 0), "old", &[]));
    (0..20).for_each(|_| broker.store(1, ("orders", 0), "body", &[]));
    broker.tables.0.insert(
        OFFSETS.to_owned(),
        r#"{"offsetTable":{"idle@a":{0:3},"idle@b":{0:9}}}"#.to_owned(),
    );
    broker.record(0, 1, &mut frames);
    let ends = [
        ("idle".to_owned(), [(0, 3)].into()),
        ("../x".to_owned(), [(0, 3)].into()),
    ]
    .into();
    let mut origin = origin(FILE_SIZE, ends);
    origin.groups[0].sample.before = 1;
    let (plan, _) = restore(origin, &frames, 1).unwrap().remove(0);
    assert_eq!(plan.padded, [(("idle".to_owned(), 0), 0..3)].into());
    assert_eq!(
        offsets(&plan),
        r#"{"offsetTable":{"idle@a":{0:3},"idle@b":{0:3}}}"#
    );
}

#[test]
fn a_base_that_starts_within_a_file_restores_from_the_next_one() {
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    broker.store(1, ("orders", 0), "body", &[]);
    let mark = broker.log.len() as u64;
    (0..29).for_each(|_| broker.store(1, ("orders", 0), "body", &[]));
    broker.record(0, 1, &mut frames);
    let (plan, queues, ledger) = restore_with_ledgers(origin(mark, BTreeMap::new()), &frames, 1)
        .unwrap()
        .remove(0);
    let queue = ("orders".to_owned(), 0);
    assert_eq!(plan.log.start, FILE_SIZE);
    assert_eq!(queues[&queue], broker.queues[&queue][10..]);
    assert_eq!((ledger.expired, ledger.restored), (9, 20));
}

#[test]
fn files_keep_their_age_unless_that_would_expire_a_message_that_is_still_needed() {
    const HOUR: i64 = 3_600;
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    for hour in [1, 2, 3, 60] {
        (0..10).for_each(|_| broker.store(hour * HOUR, ("orders", 0), "body", &[]));
    }
    broker.tables.0.insert(
        OFFSETS.to_owned(),
        r#"{"offsetTable":{"orders@a":{0:15},"orders@b":{0:40}}}"#.to_owned(),
    );
    broker.record(0, 70 * HOUR, &mut frames);
    let (_, _, ledger) = restore_with_ledgers(origin(0, BTreeMap::new()), &frames, 70 * HOUR)
        .unwrap()
        .remove(0);
    let hours = |retention| {
        let ages = ledger.ages(Duration::from_hours(retention));
        ages.map(|(_, age)| age.as_secs() / 3_600)
            .collect::<Vec<_>>()
    };
    assert_eq!(hours(200), [69, 68, 67, 10]);
    assert_eq!(hours(72), [69, 48, 48, 10]);
    assert_eq!(hours(1), [69, 0, 0, 0]);
}

#[test]
fn a_target_needs_the_recorded_delay_levels_and_timer_wheel() {
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    broker.store(1, ("orders", 0), "body", &[]);
    let recorded = json!({"messageDelayLevel": "24h 1m", "timerWheelEnable": "true"});
    broker
        .tables
        .0
        .insert(SETTINGS.to_owned(), recorded.to_string());
    broker.record(0, 1, &mut frames);
    let (plan, _) = restore(origin(0, BTreeMap::new()), &frames, 1)
        .unwrap()
        .remove(0);
    for (levels, wheel, refused) in [
        ("24h  1m", "true", None),
        (
            "1s 5s",
            "true",
            Some("brokers.configuration.messageDelayLevel"),
        ),
        (
            "24h 1m",
            "false",
            Some("brokers.configuration.timerWheelEnable"),
        ),
    ] {
        let mut member = BrokerStatus::default();
        member.settings = [("messageDelayLevel", levels), ("timerWheelEnable", wheel)]
            .map(|(key, value)| (key.to_owned(), value.to_owned()))
            .into();
        assert_eq!(
            plan.require_settings(&member)
                .err()
                .map(|it| it.object)
                .as_deref(),
            refused
        );
    }
}

#[test]
fn a_topic_that_was_closed_to_sends_is_reported() {
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    broker.store(1, ("orders", 0), "body", &[]);
    broker.topics.extend([
        ("moving".to_owned(), json!({"perm": 4})),
        ("open".to_owned(), json!({"perm": 6})),
    ]);
    broker.record(0, 1, &mut frames);
    let (plan, _) = restore(origin(0, BTreeMap::new()), &frames, 1)
        .unwrap()
        .remove(0);
    assert!(
        matches!(&plan.warnings[..], [only] if only.contains("topic moving was closed")),
        "{:?}",
        plan.warnings
    );
}

fn offsets(plan: &BrokerGroupRestorePlan) -> String {
    let files = plan.files(&BrokerStateTables::default()).unwrap();
    String::from_utf8(
        files
            .into_iter()
            .find(|(path, _)| path.ends_with(OFFSETS))
            .unwrap()
            .1,
    )
    .unwrap()
}

/// Timers of every fate, and three pop checkpoints: acknowledged, revived and open.
fn scheduled() -> Frames {
    let (mut broker, mut frames) = (Broker::default(), Frames::new());
    for (body, id, due, more) in [
        ("delivered", "1", "10", ("", "")),
        ("rolled", "2", "900", ("", "")),
        ("recalled", "3", "900", ("", "")),
        ("due", "4", "50", ("", "")),
        ("rolled again", "2", "900", ("TIMER_ROLL_TIMES", "1")),
        ("recall", "3", "900", ("TIMER_DEL_UNIQKEY", "orders+3")),
        ("not scheduled yet", "5", "10", ("", "")),
    ] {
        broker.store(
            1,
            (timers::TOPIC, 0),
            body,
            &[
                ("REAL_TOPIC", "orders"),
                ("UNIQ_KEY", id),
                ("TIMER_OUT_MS", due),
                more,
            ],
        );
    }
    (0..9).for_each(|_| broker.store(1, ("orders", 0), "body", &[]));
    let pop =
        |start: u8, rest: &str| format!(r#"{{"t":"orders","c":"pop","q":0,"so":{start},{rest}}}"#);
    for (tag, body) in [
        ("ck", pop(0, r#""n":2"#)),
        ("bAck", pop(0, r#""aol":[0,1]"#)),
        ("ck", pop(2, r#""n":1"#)),
        ("ck", pop(4, r#""n":2,"d":[0,3]"#)),
        ("ack", pop(4, r#""ao":4"#)),
    ] {
        broker.store(
            1,
            (timers::TOPIC, 0),
            &body,
            &[
                ("REAL_TOPIC", REVIVE),
                ("TAGS", tag),
                ("TIMER_OUT_MS", "900"),
            ],
        );
    }
    broker.store(
        1,
        (REVIVE, 0),
        &pop(2, r#""n":1"#),
        &[("TAGS", "ck"), ("TIMER_DEQUEUE_MS", "1")],
    );
    let offsets = format!(
        r#"{{"offsetTable":{{"orders@pop":{{0:9}},"{REVIVE}@CID_RMQ_SYS_REVIVE_GROUP":{{0:0}}}}}}"#
    );
    broker.tables.0.extend([
        (TIMERS.to_owned(), r#"{"offset":6,"time":50}"#.to_owned()),
        (OFFSETS.to_owned(), offsets),
    ]);
    broker.record(0, 1, &mut frames);
    frames
}

#[test]
fn only_pending_timers_and_open_pops_are_delivered_again() {
    let (plan, queues) = restore(origin(0, BTreeMap::new()), &scheduled(), 1)
        .unwrap()
        .remove(0);
    let expected: Vec<_> = (0..)
        .zip(["due", "rolled again", "not scheduled yet"].map(Vec::from))
        .collect();
    assert_eq!(queues[&(timers::TOPIC.to_owned(), 0)], expected);
    assert!(
        offsets(&plan).contains(r#""orders@pop":{0:7}"#),
        "{}",
        offsets(&plan)
    );
}

/// Whatever the frames hold, a restore is refused or yields a log that can be read. `MIDSHIPS_FUZZ_ROUNDS` extends it.
#[test]
fn damaged_frames_are_refused_or_restore_a_readable_log() {
    let rounds = std::env::var("MIDSHIPS_FUZZ_ROUNDS").map_or(2_000, |text| text.parse().unwrap());
    let (samples, mut refused) = ([history(1).0, scheduled()], 0);
    for seed in 0..rounds {
        let mut random = fastrand::Rng::with_seed(seed);
        let mut frames = samples[random.usize(..2)].clone();
        for _ in 0..random.u8(1..4) {
            let index = random.usize(..frames.len());
            let (shard, _, offset, bytes) = &mut frames[index];
            let at = random.usize(..bytes.len());
            match random.u8(..8) {
                0 => *shard ^= 1 << random.u8(..18),
                1 => *offset ^= 1 << random.u8(..64),
                2 => bytes.truncate(at + 1),
                3 => bytes[at..].fill(0xff),
                4 => bytes[at] = b'0' + random.u8(..10),
                _ => bytes[at] ^= 1 << random.u8(..8),
            }
        }
        match restore(origin(0, BTreeMap::new()), &frames, random.i64(1..40)) {
            Ok(groups) => groups
                .iter()
                .for_each(|(plan, _)| drop(plan.files(&BrokerStateTables::default()))),
            Err(_) => refused += 1,
        }
    }
    assert!(
        (rounds / 10..rounds).contains(&refused),
        "{refused} of {rounds} were refused"
    );
}
