//! Applies the rule for `latest` to a release that has both backups and a recording.

use midships_engine::step::Problem;

use super::{Chain, Timeline};
use crate::Result;
use crate::catalog::Catalog;
use crate::latest::{Kind, State, has_collapsed};
use crate::store::Store;

/// A window also sees every daily peak, so only a far steeper fall than that between two backups counts as a loss.
const PEAK_FACTOR: u64 = 10;

impl Chain {
    fn end(&self) -> State {
        State {
            kind: Kind::Window,
            id: self.id.clone(),
            time: self.head.through,
            items: Some(self.head.keys),
            flaw: None,
            is_replaced: false,
        }
    }

    /// The most keys that it has seen. Version 0.3.0 did not record the peak, so the bases count too.
    fn peak(&self) -> u64 {
        let counts = self.bases.iter().filter_map(|base| base.manifest.items());
        counts
            .chain(self.head.peak.map(|(_, keys)| keys))
            .max()
            .unwrap_or(0)
    }
}

impl Timeline {
    fn ends(&self) -> impl Iterator<Item = State> {
        let chains = self.windows().rev().map(|(chain, _)| chain);
        // The size of a commit log cannot be compared with the definitions in a metadata backup.
        chains
            .filter(|chain| chain.head.logs.is_empty())
            .map(Chain::end)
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
        if !newest.head.logs.is_empty() {
            return self
                .check_commit_logs(release, newest)
                .map(|()| Some(newest));
        }
        // A release may have no backups, and so no directory.
        let catalog = Catalog::read(release).ok();
        let others = self.ends().chain(catalog.iter().flat_map(Catalog::states));
        newest.end().check_as_latest(release, others)?;
        let (keys, fullest) = (
            newest.head.keys,
            self.windows()
                .map(|(chain, _)| (chain.peak(), &chain.id))
                .max(),
        );
        match fullest.filter(|(peak, _)| keys.saturating_mul(PEAK_FACTOR) < *peak) {
            None => Ok(Some(newest)),
            Some((peak, id)) => Err(Problem::new(
                release,
                format!(
                    "the newest window, {}, ends with only {keys} of the {peak} keys that window {id} had",
                    newest.id
                ),
                format!(
                    "find the moment with `backup history` and name it instead of latest, or accept the end with --to {}",
                    newest.id
                ),
            )),
        }
    }

    /// A commit log's end only grows, unless its brokers have lost their volumes.
    fn check_commit_logs(&self, release: &Store, newest: &Chain) -> Result<()> {
        let bytes = newest.head.keys;
        let Some((older, _)) = self
            .windows()
            .rfind(|(chain, _)| has_collapsed(bytes, chain.head.keys))
        else {
            return Ok(());
        };
        Err(Problem::new(
            release,
            format!(
                "the commit logs of the newest window, {}, end at {bytes} bytes, but those of window {} at {}",
                newest.id, older.id, older.head.keys
            ),
            format!(
                "name one of them instead of latest: --to {} or --to {}",
                older.id, newest.id
            ),
        ))
    }

    /// Like [`Catalog::check_latest`], but also compares the newest backup with the windows that ended before it.
    ///
    /// # Errors
    /// When the newest backup is not worth restoring.
    pub fn check_latest_backup(&self, catalog: &Catalog) -> Result<()> {
        catalog.check_latest_among(self.ends())
    }
}
