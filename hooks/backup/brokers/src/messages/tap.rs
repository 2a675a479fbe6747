//! Streams one broker group's commit log into the recording, from the broker that the `session`
//! module has chosen.

use std::io;
use std::sync::Mutex;
use std::thread::sleep;
use std::time::{Duration, Instant};

use midships_backup::continuous::ReplicationFrame;
use midships_backup::continuous::recorder::{LogChainWriter, QueueState, SegmentQueue};
use midships_backup::waiting::locked;
use midships_client_rocketmq::commit_log::{CommitLogRecord, RecordSplitter};
use midships_client_rocketmq::follower::CommitLogFollower;

use super::anchor::MessageFingerprint;
use super::watch::DeletionWatcher;

const POLL: Duration = Duration::from_millis(50);
/// The pause between reads, so that small messages are batched into one frame.
const BATCH: Duration = Duration::from_millis(20);
/// How long a connection waits for buffer space before it disconnects. The wait is short, because a
/// broker cannot delete a file while it is sending that file.
const PATIENCE: Duration = Duration::from_secs(1);
/// The maximum number of bytes that are held back until the other replicas confirm them.
const MAX_UNCONFIRMED: u64 = 8 << 20;
/// The minimum distance in bytes between the index entries (marks) that map commit log offsets to
/// segments of the recording. `MAX_MARKS` limits their number.
const MARK_DISTANCE: u64 = 16 << 20;
const MAX_MARKS: usize = 128;

/// The broker from which a commit log is replicated.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct ReplicationSource {
    /// The `HOST:PORT` of the broker's replication (HA) listener.
    pub address: String,
    pub has_controllers: bool,
    /// Whether to record only the bytes that the group's replicas have confirmed. A replica that
    /// lacks the unconfirmed bytes could be elected master.
    pub awaits_confirmation: bool,
}

/// The broker from which the recorder should stream a commit log, and the last connection failure.
#[derive(Default)]
pub(super) struct ReplicationLink {
    pub source: Option<ReplicationSource>,
    /// The address of the last broker whose connection failed, and the error message.
    pub failure: Option<(String, String)>,
}

/// Streams one broker group's commit log into the recording, using RocketMQ's replication protocol.
pub(super) struct CommitLogRecorder {
    group: usize,
    pub link: Mutex<ReplicationLink>,
    pub watch: Mutex<DeletionWatcher>,
}

/// Where a replication connection appends to the recording. `since` is the time at which the
/// current copy of the commit log began, and `offset` is the end of that copy.
#[derive(Eq, PartialEq)]
struct AppendPosition {
    since: i64,
    offset: u64,
}

impl CommitLogRecorder {
    pub(crate) fn new(group: usize) -> Self {
        Self {
            group,
            link: Mutex::default(),
            watch: Mutex::default(),
        }
    }

    fn place(&self, state: &QueueState) -> AppendPosition {
        AppendPosition {
            since: state.head.logs[self.group].since,
            offset: state.head.cursors[self.group].offset,
        }
    }

    /// Streams the commit log until the recording chain ends or is closed.
    pub(crate) fn run(&self, writer: &LogChainWriter) {
        let mut last = None;
        while writer.queue.state().is_recording() {
            let source = locked(&self.link).source.clone();
            let Some(source) = source.filter(|_| writer.queue.has_room()) else {
                sleep(POLL);
                continue;
            };
            if last.replace(source.clone()).as_ref() != Some(&source) {
                writer.reporter.log(&format!(
                    "group {}: recording from {}",
                    self.group, source.address
                ));
            }
            match self.read(&writer.queue, &source) {
                Ok(()) => {}
                Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                    let why = format!(
                        "the commit log at {} is damaged, or differs from the recorded one: {error}",
                        source.address
                    );
                    writer.queue.state().end(&why);
                }
                // The recorder's next poll chooses a source broker again, because the master and
                // replica roles may have changed.
                Err(error) => {
                    *locked(&self.link) = ReplicationLink {
                        source: None,
                        failure: Some((source.address, error.to_string())),
                    }
                }
            }
        }
    }

    fn read(&self, queue: &SegmentQueue, source: &ReplicationSource) -> io::Result<()> {
        let state = queue.state();
        let (mut place, recorded) = (
            self.place(&state),
            MessageFingerprint(state.head.cursors[self.group].id.clone()),
        );
        drop(state);
        let mut log = RecordSplitter::new(recorded.position().unwrap_or(place.offset));
        let mut follower =
            CommitLogFollower::connect(&source.address, source.has_controllers, &mut log)?;
        let (mut expected, mut batch) = (recorded.position().map(|_| recorded), Vec::new());
        while locked(&self.link).source.as_ref() == Some(source) && await_buffer_space(queue) {
            let count = follower.receive(&mut log)?;
            let is_waiting =
                source.awaits_confirmation && log.end() - log.position() < MAX_UNCONFIRMED;
            let limit = if is_waiting {
                follower.confirmed()
            } else {
                u64::MAX
            };
            let mut last = None;
            while log.position() < place.offset
                && let Some((_, record)) = log.take(u64::MAX)?
            {
                if expected.take().is_some_and(|anchor| {
                    record.as_ref().map(MessageFingerprint::of) != Some(anchor)
                }) {
                    return Err(io::Error::other(
                        "its commit log differs from the recorded one",
                    ));
                }
            }
            if count > 0 && expected.is_none() {
                locked(&self.link).failure = None;
            }
            let mut watch = locked(&self.watch);
            while let Some((bytes, record)) = log.take(limit)? {
                if let Some(record) = record {
                    watch.note(&record);
                    last = Some(batch.len()..batch.len() + bytes.len());
                }
                batch.extend_from_slice(bytes);
            }
            drop(watch);
            let anchor = last.and_then(|range| {
                CommitLogRecord::parse(&batch[range])
                    .as_ref()
                    .map(MessageFingerprint::of)
            });
            if !self.append(&mut queue.state(), &mut place, &batch, anchor) {
                break;
            }
            batch.clear();
            queue.seal_if_full();
            if count < 16 << 10 {
                sleep(BATCH);
            }
        }
        Ok(())
    }

    /// Appends whole records to the recording. Returns `false` if the recording has ended, or a new
    /// copy of the group's log has started.
    fn append(
        &self,
        state: &mut QueueState,
        place: &mut AppendPosition,
        records: &[u8],
        anchor: Option<MessageFingerprint>,
    ) -> bool {
        if self.place(state) != *place || !state.is_recording() {
            return false;
        }
        let segment = state.head.segments;
        let marks = &mut state.head.logs[self.group].marks;
        if marks
            .last()
            .is_some_and(|(offset, _)| place.offset >= offset + MARK_DISTANCE)
        {
            marks.push((place.offset, segment));
        }
        if marks.len() > MAX_MARKS {
            // The index from commit log offsets to segments is full. Remove the entry whose
            // neighbors are closest, which keeps the others evenly spaced.
            let densest =
                (1..MAX_MARKS).min_by_key(|index| marks[index + 1].0 - marks[index - 1].0);
            marks.remove(densest.unwrap_or(1));
        }
        for piece in records.chunks(ReplicationFrame::MAX_BYTES) {
            if state
                .push(
                    self.group.try_into().unwrap_or(u32::MAX),
                    place.offset,
                    piece,
                )
                .is_none()
            {
                return false;
            }
            place.offset += piece.len() as u64;
        }
        let cursor = &mut state.head.cursors[self.group];
        cursor.offset = place.offset;
        if let Some(MessageFingerprint(id)) = anchor {
            cursor.id = id;
        }
        true
    }
}

fn await_buffer_space(queue: &SegmentQueue) -> bool {
    let began = Instant::now();
    while !queue.has_room() {
        if began.elapsed() > PATIENCE {
            return false;
        }
        queue.seal();
        sleep(BATCH);
    }
    true
}
