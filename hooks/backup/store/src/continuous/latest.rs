//! Applies the rule for `latest` to a release that has both backups and a recording.

use midships_engine::step::Problem;

use super::{Chain, Timeline};
use crate::Result;
use crate::catalog::Catalog;
use crate::latest::{Kind, State};
use crate::store::Store;

/// A window also sees every daily peak, so only a far steeper fall than that between two backups counts as a loss.
const PEAK_FACTOR: u64 = 10;

impl Chain {
    fn end(&self) -> State {
        let keys = self.head.keys;
        // Version 0.3.0 did not record the peak.
        let counts = self.bases.iter().filter_map(|base| base.manifest.items());
        let peak = counts.chain(self.head.peak.map(|(_, keys)| keys)).max();
        let flaw = peak
            .filter(|peak| keys.saturating_mul(PEAK_FACTOR) < *peak)
            .map(|peak| format!("ends with only {keys} of the {peak} keys that it had"));
        State {
            kind: Kind::Window,
            id: self.id.clone(),
            time: self.head.through,
            items: Some(keys),
            flaw,
            is_replaced: false,
        }
    }
}

impl Timeline {
    fn ends(&self) -> impl Iterator<Item = State> {
        self.windows().rev().map(|(chain, _)| chain.end())
    }

    /// The chain of the newest window, if there is one. `release` is the directory of the release's backups.
    ///
    /// # Errors
    /// When a part of the recording is unreadable, or the window ends with far fewer keys than the release had earlier.
    pub fn latest(&self, release: &Store) -> Result<Option<&Chain>> {
        if let Some(problem) = self.problems.last() {
            return Err(Problem {
                remedy: format!(
                    "{}; or name a window or a time instead of latest",
                    problem.remedy
                ),
                ..problem.clone()
            });
        }
        let Some((newest, _)) = self.windows().next_back() else {
            return Ok(None);
        };
        // A release may have no backups, and so no directory.
        let catalog = Catalog::read(release).ok();
        let others = self.ends().chain(catalog.iter().flat_map(Catalog::states));
        newest.end().check_as_latest(release, others)?;
        Ok(Some(newest))
    }

    /// Like [`Catalog::check_latest`], but also compares the newest backup with the windows that ended before it.
    ///
    /// # Errors
    /// When the newest backup is not worth restoring.
    pub fn check_latest_backup(&self, catalog: &Catalog) -> Result<()> {
        catalog.check_latest_among(self.ends())
    }
}
