//! Applies the rule for `latest` to a release that has both backups and a recording.

use midships_engine::step::Problem;

use super::losses::{DataLoss, DataLossScope, losses};
use super::{LogChain, RecordingTimeline};
use crate::Result;
use crate::catalog::BackupCatalog;
use crate::latest::{RestorePoint, RestorePointKind};
use crate::store::Store;

/// A window also records every daily peak of the key count. A drop from that peak therefore counts
/// as data loss only at this factor, far above the one that applies between backups.
const PEAK_FACTOR: u64 = 10;

impl LogChain {
    fn end(&self) -> RestorePoint {
        RestorePoint {
            kind: RestorePointKind::Window,
            id: self.id.clone(),
            time: self.head.through,
            items: Some(self.head.keys),
            flaw: None,
            is_replaced: false,
        }
    }

    /// The chain's highest key count. Version 0.3.0 did not record the peak, so the bases count
    /// too.
    fn peak(&self) -> u64 {
        let counts = self.bases.iter().filter_map(|base| base.manifest.items());
        counts
            .chain(self.head.peak.map(|(_, keys)| keys))
            .max()
            .unwrap_or(0)
    }
}

/// Finds the release or shard whose final key count is more than `PEAK_FACTOR` times below its peak
/// in any window.
fn fall_from_peak<'a>(windows: &[&'a LogChain], newest: &'a LogChain) -> Option<DataLoss<'a>> {
    let now = newest.shards();
    let compare = |&earlier: &&'a LogChain| {
        let shards = earlier.shards().into_iter().filter_map(|then| {
            let same = now.iter().find(|it| it.slots == then.slots)?;
            Some((DataLossScope::Shard(then.slots), then.peak, same.keys))
        });
        shards
            .chain([(DataLossScope::Whole, earlier.peak(), newest.head.keys)])
            .map(move |(part, had, left)| DataLoss {
                part,
                earlier,
                had,
                left,
            })
    };
    windows
        .iter()
        .flat_map(compare)
        .filter(|loss| loss.left.saturating_mul(PEAK_FACTOR) < loss.had)
        .max_by_key(|loss| loss.had)
}

fn describe(loss: &DataLoss, newest: &LogChain) -> String {
    let (id, earlier, had, left) = (&newest.id, &loss.earlier.id, loss.had, loss.left);
    match loss.part {
        DataLossScope::Group(group) => format!(
            "the commit log of broker group {group} ends at {left} bytes in the newest window, {id}, but at {had} in window {earlier}"
        ),
        DataLossScope::Whole if !newest.head.logs.is_empty() => format!(
            "the commit logs of the newest window, {id}, end at {left} bytes, but those of window {earlier} at {had}"
        ),
        DataLossScope::Whole | DataLossScope::Shard(_) => describe_keys(loss, newest),
    }
}

fn describe_keys(loss: &DataLoss, newest: &LogChain) -> String {
    let place = match loss.part {
        DataLossScope::Shard(slots) => format!(" in the shard with the slots {slots}"),
        DataLossScope::Whole | DataLossScope::Group(_) => String::new(),
    };
    format!(
        "the newest window, {}, ends with only {} of the {} keys that window {} had{place}",
        newest.id, loss.left, loss.had, loss.earlier.id
    )
}

impl RecordingTimeline {
    fn ends(&self) -> impl Iterator<Item = RestorePoint> {
        let chains = self.windows().rev().map(|(chain, _)| chain);
        // The size of a commit log cannot be compared with the definitions in a metadata backup.
        chains
            .filter(|chain| chain.head.logs.is_empty())
            .map(LogChain::end)
    }

    /// The chain of the newest window, if there is one. `release` is the directory of the release's backups.
    ///
    /// # Errors
    /// When a part of the recording is unreadable, or the window ends with far less data than the release, a broker group or a shard
    /// had earlier.
    pub fn latest(&self, release: &Store) -> Result<Option<&LogChain>> {
        if let Some(problem) = self.problems.last() {
            return Err(Problem {
                remedy: format!(
                    "{}; or name a window or a time instead of latest",
                    problem.remedy
                ),
                ..problem.clone()
            });
        }
        let windows: Vec<_> = self.windows().map(|(chain, _)| chain).collect();
        let Some(&newest) = windows.last() else {
            return Ok(None);
        };
        let is_redis = newest.head.logs.is_empty();
        if is_redis {
            // A release may have no backups, and so no directory.
            let catalog = BackupCatalog::read(release).ok();
            let others = self
                .ends()
                .chain(catalog.iter().flat_map(BackupCatalog::states));
            newest.end().check_as_latest(release, others)?;
        }
        if let Some(loss) = losses(&windows).first() {
            let remedy = format!(
                "name one of them instead of latest: --to {} or --to {}",
                loss.earlier.id, newest.id
            );
            return Err(Problem::new(release, describe(loss, newest), remedy));
        }
        match fall_from_peak(&windows, newest).filter(|_| is_redis) {
            None => Ok(Some(newest)),
            Some(loss) => Err(Problem::new(
                release,
                describe_keys(&loss, newest),
                format!(
                    "find the moment with `backup history` and name it instead of latest, or accept the end with --to {}",
                    newest.id
                ),
            )),
        }
    }

    /// Like [`BackupCatalog::check_latest`], but also compares the newest backup with the windows that ended before it.
    ///
    /// # Errors
    /// When the newest backup is not worth restoring.
    pub fn check_latest_backup(&self, catalog: &BackupCatalog) -> Result<()> {
        catalog.check_latest_among(self.ends())
    }
}
