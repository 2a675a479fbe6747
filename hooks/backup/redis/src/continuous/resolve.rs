//! Resolves a requested recovery target to a position in a chain.

use midships_backup::Result;
use midships_backup::continuous::{BaseBackup, LogChain, shown};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::ContinuousBackup;
use super::history::{KeyChangeKind, SearchCriteria};
use super::point::{LogPosition, RecoveryTarget};

impl ContinuousBackup {
    /// Finds the log position that corresponds to `moment`.
    ///
    /// # Errors
    /// When that moment cannot be restored. The message names the nearest times that can.
    pub fn resolve(&self, control: &TaskHandle, moment: &RecoveryTarget) -> Result<LogPosition> {
        let Self {
            timeline, release, ..
        } = self;
        let point = match moment {
            RecoveryTarget::Latest => LogPosition::after(timeline.end_of_latest(control, release)?),
            RecoveryTarget::EndOf(id) => LogPosition::after(timeline.end_of(release, id)?),
            RecoveryTarget::At(time) => {
                LogPosition::after(timeline.within_window(release, time.as_microsecond())?)
            }
            RecoveryTarget::Before(point) => *point,
            RecoveryTarget::BeforeDeletion(keys) => {
                let mut search = SearchCriteria::new(keys, 1);
                search.ignores = Some(KeyChangeKind::Written);
                let event = self.history(control, &search)?.pop().ok_or_else(|| {
                    let why = format!("no window has a deletion of {}", keys.join(" or "));
                    Problem::new(release, why, "see `backup history` for the last writes, and restore to one of them with --before")
                })?;
                event.point
            }
        };
        let (chain, _) = self.origin(point)?;
        if let Some((from, _)) = chain.late_period(point.time) {
            control.log(&format!(
                "WARNING: the recorder was behind at that time, so a shard may lack writes after {}",
                shown(from)
            ));
        }
        Ok(point)
    }

    /// The recording and its newest base backup from which a recovery point can be rebuilt.
    pub(super) fn origin(&self, point: LogPosition) -> Result<(&LogChain, &BaseBackup)> {
        self.timeline.origin(&self.release, point.time)
    }
}
