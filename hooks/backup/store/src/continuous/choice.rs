//! Finds the recording and the base backup from which a requested time can be restored.

use std::time::{Duration, Instant};

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use super::{BaseBackup, LogChain, RecordingMetadata, RecordingTimeline, now, shown};
use crate::Result;
use crate::store::Store;
use crate::waiting::poll;

/// The time within which a running recorder stores a write.
const STORED_WITHIN: Duration = Duration::from_secs(12);
/// The longest wait for the recorder's next upload, even if the recorder has announced a longer
/// pause.
const LONGEST_WAIT: Duration = Duration::from_mins(2);

impl RecordingMetadata {
    /// How long a recorder that is running may take to upload the recording's next state (its
    /// head).
    fn head_timeout(&self) -> Duration {
        STORED_WITHIN + Duration::from_millis(self.pause_milliseconds.into())
    }
}

impl LogChain {
    /// Whether the recorder seems to have stopped, because it would have extended the chain by now.
    #[must_use]
    pub fn is_stale(&self) -> bool {
        Duration::from_micros(now().abs_diff(self.head.until)) >= self.head.head_timeout()
    }

    /// The period in which the recorder was lagging, if `time` falls into one.
    #[must_use]
    pub fn late_period(&self, time: i64) -> Option<(i64, i64)> {
        let mut periods = self
            .head
            .late
            .iter()
            .copied()
            .chain([(self.head.through, i64::MAX)]);
        periods.find(|(from, to)| (from + 1..*to).contains(&time))
    }
}

/// In each method, `release` is the directory of the release's backups. An error for a time outside
/// the windows names the nearest times that can be restored.
#[allow(clippy::missing_errors_doc, reason = "the comment above")]
impl RecordingTimeline {
    /// Waits until a running recorder has stored the writes up to `time`. Returns whether the
    /// timeline must be read again.
    ///
    /// It also waits for an idle recorder, because only its next upload proves that there were no
    /// writes.
    pub fn await_writes(&self, control: &TaskHandle, time: i64) -> Result<bool> {
        let goal = time.min(now());
        let is_catching_up = |chain: &&LogChain| {
            chain.head.ended.is_empty() && chain.head.through < goal && !chain.is_stale()
        };
        let Some(chain) = self.chains.last().filter(is_catching_up) else {
            return Ok(false);
        };
        control.begin("waiting for the recorder to store the last writes", 0);
        // Also wait until the recovery window reaches the timestamp of the last write. The recorder
        // timestamps a write when it arrives, which can be after the check that confirmed that the
        // log is complete.
        let (mut arrival, began) = (None, Instant::now());
        poll(control, began + LONGEST_WAIT, &mut || {
            let Some(head) = chain.read_head()?.filter(|head| head.ended.is_empty()) else {
                return Ok(true);
            };
            let has_arrived = head.through >= goal
                && (head.is_idle || head.until >= *arrival.get_or_insert(head.last_frame));
            Ok(has_arrived || began.elapsed() >= head.head_timeout())
        })?;
        Ok(true)
    }

    /// The time up to which the chain from [`Self::latest`] can be replayed. Logs a warning if its
    /// recording has stopped.
    pub fn end_of_latest(&self, control: &TaskHandle, release: &Store) -> Result<i64> {
        let newest = self
            .latest(release)?
            .ok_or_else(|| self.outside_windows_problem(release, 0))?;
        let why = match newest.head.ended.as_str() {
            "" if newest.is_stale() => "the recorder has stored nothing since",
            ended => ended,
        };
        if !why.is_empty() {
            control.log(&format!(
                "WARNING: nothing after {} can be restored: {why}",
                shown(newest.head.until)
            ));
        }
        Ok(newest.head.until)
    }

    /// The time up to which the recovery window with this ID can be replayed.
    pub fn end_of(&self, release: &Store, id: &str) -> Result<i64> {
        let found = self.windows().find(|(chain, _)| chain.id == id);
        found.map(|(chain, _)| chain.head.until).ok_or_else(|| {
            Problem::new(
                release,
                format!("there is no window {id}"),
                "choose one from `backup list`",
            )
        })
    }

    /// Returns `time` if it is in a recovery window, and an error otherwise.
    pub fn within_window(&self, release: &Store, time: i64) -> Result<i64> {
        let is_inside = self
            .windows()
            .any(|(_, (from, to))| (from..=to).contains(&time));
        is_inside
            .then_some(time)
            .ok_or_else(|| self.outside_windows_problem(release, time))
    }

    /// Finds the recording and its newest base backup from which `time` can be restored. A base
    /// backup is usable only once the log is known to be complete up to the backup's time.
    pub fn origin(&self, release: &Store, time: i64) -> Result<(&LogChain, &BaseBackup)> {
        let chains = self.windows().rev().map(|(chain, _)| chain);
        let mut origins = chains
            .filter(|chain| time <= chain.head.until)
            .filter_map(|chain| {
                let limit = time.min(chain.head.through);
                Some((chain, chain.bases.iter().rfind(|base| base.ready <= limit)?))
            });
        origins
            .next()
            .ok_or_else(|| self.outside_windows_problem(release, time))
    }

    fn outside_windows_problem(&self, release: &Store, time: i64) -> Problem {
        let ends = || self.windows().flat_map(|(_, (from, to))| [from, to]);
        let nearest = [
            ends().filter(|end| *end < time).max(),
            ends().filter(|end| *end > time).min(),
        ];
        let nearest: Vec<_> = nearest.into_iter().flatten().map(shown).collect();
        if nearest.is_empty() {
            return Problem::new(
                release,
                "nothing has been recorded here",
                "name the release that had backup.continuous.enabled with --from NAMESPACE/FULLNAME, or restore a backup with --backup",
            );
        }
        Problem::new(
            release,
            format!("{} is outside the recoverable windows", shown(time)),
            format!(
                "choose the nearest valid time, {}, or see `backup list`",
                nearest.join(" or ")
            ),
        )
    }
}
