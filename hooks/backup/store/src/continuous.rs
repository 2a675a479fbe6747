//! The storage of continuous backups.
//!
//! A chain is an unbroken log of all shards, with one or more bases. A base is an ordinary backup that records its place in the log.
//! Chains are stored next to the release's directory, where no earlier version lists or deletes anything:
//!
//! ```text
//! FULLNAME.continuous/presence.json, or presence/log-0/0 ...
//! FULLNAME.continuous/CHAIN/head.json
//! FULLNAME.continuous/CHAIN/bases/ID/manifest.json
//! FULLNAME.continuous/CHAIN/log-0/0 ... log-0/999, log-1/1000 ...
//! ```
//!
//! Times are Unix microseconds on the recorder's clock.
//!
//! Terms:
//!
//! - The *recorder* is the process that appends to a chain.
//! - A *frame* is a piece of one shard's replication stream, with its arrival time.
//! - A *segment* is one numbered file of the log, and holds frames.
//! - The *head* is a chain's current state, a [`RecordingMetadata`].
//! - A *window* is the period that a chain can restore. A *gap* lies between two windows.
//!
//! Start with [`RecordingDirectory::timeline`], which reads all chains of a release.

mod blocks;
mod choice;
mod heads;
mod latest;
mod losses;
mod numbered;
mod presence;
pub mod recorder;
mod retention;
mod segment;
mod verified;

use std::io::Read;

use jiff::Timestamp;
use midships_engine::step::Problem;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use self::segment::VerifiedLog;
pub use self::segment::{ReplicationFrame, SegmentBuffer};
pub use self::verified::{FrameLocation, VerifiedSegment};
use crate::Result;
use crate::catalog::BackupCatalog;
use crate::codec::damaged;
use crate::manifest::{BackupContents, Manifest, new_id, time_of};
use crate::store::Store;

const FORMAT: u32 = 1;
const WRITE_ONCE_FORMAT: u32 = 2;
const HEAD: &str = "head.json";
const MAX_HEAD: u64 = 4 << 20;
const READY: &str = "readyAt";
const FIRST_SEGMENT: &str = "firstSegment";

/// The current time in Unix microseconds.
#[must_use]
pub fn now() -> i64 {
    Timestamp::now().as_microsecond()
}

/// Formats Unix microseconds as RFC 3339, without loss of precision.
#[must_use]
pub fn shown(time: i64) -> String {
    Timestamp::from_microsecond(time).map_or_else(|_| time.to_string(), |time| time.to_string())
}

/// How much of a shard's replication stream is in the log.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct StreamPosition {
    /// The shard's slots; `None` without cluster mode.
    pub slots: Option<String>,
    /// The replication ID.
    pub id: String,
    /// The offset of the last byte.
    pub offset: u64,
}

/// The state of a chain (an uninterrupted recording), which is stored with each log segment.
/// Readers ignore segments beyond its `segments` count.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RecordingMetadata {
    format: u32,
    /// See [`Manifest::installation`].
    pub installation: String,
    /// The ID of the recorder process that wrote this head.
    pub writer: String,
    /// The number of segments in the log.
    pub segments: u64,
    /// The log has every write from before this time.
    pub through: i64,
    /// The log can be replayed up to this time, although a shard may lack writes after `through`.
    pub until: i64,
    /// The time of the last frame.
    pub last_frame: i64,
    /// The periods in which the recorder lagged, so that it timestamped writes late. Oldest first.
    pub late: Vec<(i64, i64)>,
    /// For Redis, the number of keys at `through`. For RocketMQ, the total bytes ever written to
    /// all commit logs.
    pub keys: u64,
    /// The log's position in each shard's stream.
    pub cursors: Vec<StreamPosition>,
    /// Why the recording cannot continue; empty while it can.
    pub ended: String,
    /// The time and the value of the highest recent key count.
    #[serde(skip_serializing_if = "Option::is_none")]
    peak: Option<(i64, u64)>,
    /// The state that the standby of a Redis Cluster needs for a role change.
    #[serde(skip_serializing_if = "is_default")]
    pub site: CrossSiteRecordingState,
    /// For RocketMQ, the index of each broker group's commit log, in the order of `cursors`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub logs: Vec<LogIndex>,
    /// For a Redis Cluster, the key count of each shard, in the order of `cursors`. Absent in heads
    /// from version 0.5.0 and earlier.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    shards: Vec<KeyCount>,
    /// How much longer than one polling interval the recorder may take to store the next version of
    /// this state.
    #[serde(skip_serializing_if = "is_default")]
    pause_milliseconds: u32,
    /// Whether the frames after `through` change no data.
    #[serde(skip_serializing_if = "is_default")]
    is_idle: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// One shard's number of keys (see [`RecordingMetadata::keys`]), and the time and value of its
/// highest recent key count.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
struct KeyCount {
    keys: u64,
    peak: Option<(i64, u64)>,
}

fn raise(peak: &mut Option<(i64, u64)>, time: i64, keys: u64, cutoff: i64) {
    if peak.is_none_or(|(when, most)| keys >= most || when < cutoff) {
        *peak = Some((time, keys));
    }
}

/// Locates the commit log of a RocketMQ broker group in a chain's segments.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct LogIndex {
    /// Data recorded up to this time belongs to an earlier copy of the commit log, or to a removed
    /// broker group with the same number.
    pub since: i64,
    /// An index of commit log offsets, in ascending order. Each offset is paired with the number of
    /// the first segment that has later bytes. Empty until the recorder starts to copy the log.
    pub marks: Vec<(u64, u64)>,
    /// Whether a scale-in has removed the group.
    pub is_removed: bool,
}

/// How a recording relates to the other site of a Redis Cluster.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CrossSiteRecordingState {
    /// The ID of the other site's recording, if the servers had applied all of its writes when they
    /// were promoted.
    pub origin: String,
    /// The `min-replicas-to-write` value with which a demotion blocked writes (the write fence).
    /// Set once the log has every write from before that.
    pub fence: Option<u64>,
    /// Whether the servers have become a standby.
    pub is_standby: bool,
}

impl CrossSiteRecordingState {
    /// Whether the chain has every write that the servers accepted before they became a standby.
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.is_standby && self.fence.is_some()
    }
}

impl RecordingMetadata {
    /// Records that the log has every write from before `time`, and the key count at that time. A
    /// highest key count from before `cutoff` is too old to keep, and is replaced.
    pub fn confirm(&mut self, time: i64, keys: u64, cutoff: i64) {
        (self.through, self.keys) = (time, keys);
        raise(&mut self.peak, time, keys, cutoff);
    }

    /// Like [`Self::confirm`], with the keys of each Redis shard.
    pub fn confirm_shards(&mut self, time: i64, keys: &[u64], cutoff: i64) {
        self.confirm(time, keys.iter().sum(), cutoff);
        if self.cursors.iter().any(|cursor| cursor.slots.is_some()) {
            self.shards.resize_with(keys.len(), KeyCount::default);
            for (shard, keys) in self.shards.iter_mut().zip(keys) {
                shard.keys = *keys;
                raise(&mut shard.peak, time, *keys, cutoff);
            }
        }
    }

    fn is_write_once(&self) -> bool {
        self.format == WRITE_ONCE_FORMAT
    }
}

/// A backup from which the log can be replayed.
#[derive(Clone, Debug)]
pub struct BaseBackup {
    /// The manifest of the base's backup.
    pub manifest: Manifest,
    /// The earliest time that it can be restored to.
    pub ready: i64,
    /// The segment at which replay starts. Earlier segments have no write that is newer than the
    /// base's snapshots.
    pub first_segment: u64,
}

impl BaseBackup {
    /// Records in a new base backup's manifest its earliest restorable time and the log segment at
    /// which replay starts.
    pub fn mark(contents: &mut BackupContents, ready: i64, first_segment: u64) {
        for object in &mut contents.objects {
            object.details.extend([
                (READY.to_owned(), ready.to_string()),
                (FIRST_SEGMENT.to_owned(), first_segment.to_string()),
            ]);
        }
    }

    fn of(manifest: Manifest) -> Option<Self> {
        let details = &manifest.contents.objects.first()?.details;
        Some(Self {
            ready: details.get(READY)?.parse().ok()?,
            first_segment: details.get(FIRST_SEGMENT)?.parse().ok()?,
            manifest,
        })
    }
}

/// An unbroken log of all shards, with the base backups from which it can be replayed.
#[derive(Clone, Debug)]
pub struct LogChain {
    /// The name of its directory. IDs sort by time.
    pub id: String,
    /// Its state when it was read.
    pub head: RecordingMetadata,
    /// The readable bases, oldest first.
    pub bases: Vec<BaseBackup>,
    store: Store,
}

impl LogChain {
    /// The first and the last time that can be restored.
    #[must_use]
    pub fn window(&self) -> Option<(i64, i64)> {
        Some((self.bases.first()?.ready, self.head.through)).filter(|(from, to)| from <= to)
    }

    /// The directory of the chain's base backups.
    #[must_use]
    pub fn base_store(&self) -> Store {
        self.store.child("bases")
    }
}

fn read_json<T: DeserializeOwned>(store: &Store, name: &str) -> Result<Option<T>> {
    let Some(file) = store.open_optional(name)? else {
        return Ok(None);
    };
    let mut bytes = Vec::new();
    let read = file.take(MAX_HEAD).read_to_end(&mut bytes);
    read.map_err(|error| store.problem(name, &error))?;
    serde_json::from_slice(&bytes).map_err(|error| damaged(store.child(name), error))
}

/// A period that cannot be restored.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct UnrestorablePeriod {
    /// The end of the recovery window before the gap.
    pub from: i64,
    /// The start of the recovery window after the gap, if there is one yet.
    pub to: Option<i64>,
    /// Why the recording stopped.
    pub cause: String,
}

/// All chains (uninterrupted recordings) of a release.
#[derive(Clone, Debug, Default)]
pub struct RecordingTimeline {
    /// The readable chains, oldest first.
    pub chains: Vec<LogChain>,
    /// The chains and bases that could not be read.
    pub problems: Vec<Problem>,
}

impl RecordingTimeline {
    /// The chains that have a recovery window, with its first and last time, oldest first.
    #[must_use]
    pub fn windows(&self) -> impl DoubleEndedIterator<Item = (&LogChain, (i64, i64))> {
        self.chains
            .iter()
            .filter_map(|chain| Some((chain, chain.window()?)))
    }

    /// The periods between or after the recovery windows, which cannot be restored, oldest first.
    #[must_use]
    pub fn gaps(&self) -> Vec<UnrestorablePeriod> {
        let starts = self.windows().skip(1).map(|(_, (from, _))| Some(from));
        let gap = |((chain, (_, from)), to): ((&LogChain, (i64, i64)), Option<i64>)| {
            let cause = match (chain.head.ended.as_str(), to) {
                ("", None) => return None,
                ("", Some(_)) => "the recorder was not running",
                (cause, _) => cause,
            };
            to.is_none_or(|to| from < to).then(|| UnrestorablePeriod {
                from,
                to,
                cause: cause.to_owned(),
            })
        };
        self.windows()
            .zip(starts.chain([None]))
            .filter_map(gap)
            .collect()
    }
}

/// The directory of a release's chains (uninterrupted recordings).
#[derive(Clone, Debug)]
pub struct RecordingDirectory(Store);

impl RecordingDirectory {
    /// The archive that belongs to a release's directory.
    ///
    /// # Errors
    /// When the parent directory cannot be opened.
    pub fn beside(release: &Store) -> Result<Self> {
        release.sibling(".continuous").map(Self)
    }

    /// An ID for a chain that starts now.
    #[must_use]
    pub fn new_id() -> String {
        new_id(Timestamp::now())
    }

    /// The time at which the chain with this ID started.
    #[must_use]
    pub fn start_of(id: &str) -> Option<i64> {
        time_of(id).map(Timestamp::as_microsecond)
    }

    /// A handle for writing to the chain with this ID. It reads nothing, so its head and bases are
    /// empty.
    #[must_use]
    pub fn chain(&self, id: &str) -> LogChain {
        LogChain {
            id: id.to_owned(),
            head: RecordingMetadata::default(),
            bases: Vec::new(),
            store: self.0.child(id),
        }
    }

    /// Reads the heads and the manifests of all chains. It lists no log, except the last directory of a write-once chain.
    ///
    /// # Errors
    /// When the directory cannot be listed.
    pub fn timeline(&self) -> Result<RecordingTimeline> {
        let mut ids = if self.0.is_absent() {
            Vec::new()
        } else {
            self.0.directories()?
        };
        ids.retain(|id| time_of(id).is_some());
        ids.sort();
        let mut timeline = RecordingTimeline::default();
        for id in ids {
            match self.read(&id, &mut timeline.problems) {
                Ok(chain) => timeline.chains.extend(chain),
                Err(problem) => timeline.problems.push(problem),
            }
        }
        Ok(timeline)
    }

    fn read(&self, id: &str, problems: &mut Vec<Problem>) -> Result<Option<LogChain>> {
        let mut chain = self.chain(id);
        let Some(head) = chain.read_head()? else {
            return Ok(None);
        };
        chain.head = head;
        for backup in BackupCatalog::read(&chain.base_store())?.backups() {
            match backup {
                Ok(manifest) => chain.bases.extend(BaseBackup::of(manifest)),
                Err(problem) => problems.push(problem),
            }
        }
        chain.bases.sort_by_key(|base| base.ready);
        Ok(Some(chain))
    }
}
