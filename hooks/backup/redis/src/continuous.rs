//! Point-in-time recovery: records the replication streams, finds a moment in them, and rebuilds the data of that moment.
//!
//! A recording consists of chains. A chain is a log of the replication streams without gaps, plus the full snapshots (bases) from
//! which the log can be replayed. Its window is the period that can be restored.
//!
//! [`recorder`] writes chains, [`ContinuousBackup`] searches and replays them, and [`standby`] feeds them to another Redis Cluster.

mod commands;
pub mod feeder;
pub mod history;
mod keys;
mod parser;
pub mod point;
pub mod recorder;
pub mod replay;
mod resolve;
pub mod standby;

use jiff::Timestamp;
use midships_backup::Result;
use midships_backup::codec::DecryptionKeys;
use midships_backup::continuous::{RecordingDirectory, RecordingTimeline};
use midships_backup::store::Store;
use midships_engine::task::TaskHandle;

/// The recorded chains of a release, and the keys to decrypt them.
#[derive(Clone)]
pub struct ContinuousBackup {
    timeline: RecordingTimeline,
    identities: DecryptionKeys,
    release: Store,
}

impl ContinuousBackup {
    /// Reads the chains (uninterrupted recordings) that belong to a release's backup directory.
    ///
    /// # Errors
    /// When the store cannot be listed.
    pub fn read(release: &Store, identities: DecryptionKeys) -> Result<Self> {
        Ok(Self {
            timeline: RecordingDirectory::beside(release)?.timeline()?,
            identities,
            release: release.clone(),
        })
    }

    /// Waits for a running recorder to store the writes up to `time`, or up to now, and reads the chains again.
    ///
    /// Without those writes, a search for the last deletion could find an earlier one, and the
    /// recovery window could end in the middle of a restore that has just finished.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn caught_up(&self, control: &TaskHandle, time: Option<Timestamp>) -> Result<Self> {
        let goal = time.map_or(i64::MAX, Timestamp::as_microsecond);
        if !self.timeline.await_writes(control, goal)? {
            return Ok(self.clone());
        }
        Self::read(&self.release, self.identities.clone())
    }

    /// The chains (uninterrupted recordings) as they were when they were read from the store.
    #[must_use]
    pub fn timeline(&self) -> &RecordingTimeline {
        &self.timeline
    }
}
