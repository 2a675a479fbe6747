//! Point-in-time recovery: records the replication streams, finds a moment in them, and rebuilds the data of that moment.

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

use std::time::{Duration, Instant};

use jiff::Timestamp;
use midships_backup::Result;
use midships_backup::codec::Identities;
use midships_backup::continuous::{Archive, Chain, Timeline, now};
use midships_backup::store::Store;
use midships_engine::task::Control;

use crate::threads;

/// How long a recorder that is running may take to store a write.
const STORED_WITHIN: Duration = Duration::from_secs(12);

/// Whether a running recorder would have extended the chain by now.
fn is_stale(chain: &Chain) -> bool {
    Duration::from_micros(now().abs_diff(chain.head.until)) >= STORED_WITHIN
}

/// What has been recorded for a release, and the keys to read it.
#[derive(Clone)]
pub struct Recording {
    timeline: Timeline,
    identities: Identities,
    release: Store,
}

impl Recording {
    /// Reads the chains that belong to a release's directory.
    ///
    /// # Errors
    /// When the store cannot be listed.
    pub fn read(release: &Store, identities: Identities) -> Result<Self> {
        Ok(Self {
            timeline: Archive::beside(release)?.timeline()?,
            identities,
            release: release.clone(),
        })
    }

    /// Gives a running recorder a few seconds to store the writes up to a time, or up to now. Without them, the last deletion
    /// could be an earlier one, and the end of the window could lie within a restore that has just finished.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn caught_up(&self, control: &Control, time: Option<Timestamp>) -> Result<Self> {
        let goal = time.map_or(i64::MAX, Timestamp::as_microsecond).min(now());
        let is_catching_up = |chain: &&Chain| {
            chain.head.ended.is_empty() && chain.head.through < goal && !is_stale(chain)
        };
        let Some(chain) = self.timeline.chains.last().filter(is_catching_up) else {
            return Ok(self.clone());
        };
        control.begin("waiting for the recorder to store the last writes", 0);
        threads::poll(control, Instant::now() + STORED_WITHIN, &mut || {
            let head = chain.read_head()?;
            Ok(head.is_none_or(|head| head.through >= goal || !head.ended.is_empty()))
        })?;
        Self::read(&self.release, self.identities.clone())
    }

    /// The chains.
    #[must_use]
    pub fn timeline(&self) -> &Timeline {
        &self.timeline
    }
}
