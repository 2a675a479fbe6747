//! Decides at which ticks a segment is uploaded.
//!
//! Writes are uploaded at the configured interval, until a stored head confirms the last of them. After that, an upload only extends
//! the window and shows that the recorder is running, so it can wait longer. Every upload is complete, with its segment and its head.

use std::time::{Duration, Instant};

use super::reporter::RecorderLimits;
use crate::continuous::{CrossSiteRecordingState, RecordingMetadata};

/// The ticks (polling intervals) between uploads while there are no writes. By default that is 30
/// seconds, well below the age at which the alert and `doctor` report a stale recording.
const IDLE_TICKS: u32 = 10;
/// Like `IDLE_TICKS`, for a Redis Cluster. It is lower because the standby reports a recording that
/// is more than 30 seconds behind.
const CLUSTER_IDLE_TICKS: u32 = 5;

#[derive(Debug)]
pub(super) struct UploadSchedule {
    tick: Duration,
    interval_ticks: u32,
    /// The time of the last write or other event that an upload must still confirm as recorded.
    last_write: i64,
    last: Option<SealedSegment>,
}

/// The most recently sealed segment.
#[derive(Debug)]
struct SealedSegment {
    time: Instant,
    through: i64,
    site: CrossSiteRecordingState,
    ready: Option<i64>,
}

impl UploadSchedule {
    pub(crate) fn new(settings: &RecorderLimits) -> Self {
        Self {
            tick: settings.tick,
            interval_ticks: settings.interval_ticks,
            last_write: 0,
            last: None,
        }
    }

    pub(crate) fn note_write(&mut self, time: i64) {
        self.last_write = self.last_write.max(time);
    }

    /// The end of the recovery window, as of the last segment that was queued for upload.
    pub(crate) fn through(&self) -> i64 {
        self.last.as_ref().map_or(0, |last| last.through)
    }

    fn is_idle(&self) -> bool {
        self.last_write < self.through()
    }

    /// The time from the last upload to the next.
    fn interval(&self, head: &RecordingMetadata) -> Duration {
        let is_cluster = head.cursors.iter().any(|cursor| cursor.slots.is_some());
        let idle = if is_cluster {
            CLUSTER_IDLE_TICKS
        } else {
            IDLE_TICKS
        };
        if self.is_idle() {
            self.tick * idle
        } else {
            self.tick * self.interval_ticks.clamp(1, idle)
        }
    }

    /// Whether to queue the open segment for upload now. A role change and the start of the first
    /// recovery window are uploaded without delay. `ready` is the earliest time that can be
    /// restored from a base backup.
    pub(crate) fn is_due(
        &self,
        now: Instant,
        head: &RecordingMetadata,
        ready: Option<i64>,
    ) -> bool {
        self.last.as_ref().is_none_or(|last| {
            let interval = self.interval(head);
            (&last.site, last.ready) != (&head.site, ready)
                || interval <= self.tick
                || now.duration_since(last.time) + self.tick / 2 >= interval
        })
    }

    /// Records that a segment is sealed, and writes into its head when readers can expect the next
    /// one.
    pub(crate) fn note_upload(
        &mut self,
        now: Instant,
        head: &mut RecordingMetadata,
        ready: Option<i64>,
    ) {
        self.last = Some(SealedSegment {
            time: now,
            through: head.through,
            site: head.site.clone(),
            ready,
        });
        let pause = self.interval(head).saturating_sub(self.tick);
        head.pause_milliseconds = pause.as_millis().try_into().unwrap_or(u32::MAX);
        head.is_idle = self.is_idle();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::continuous::StreamPosition;

    const DAY: u32 = 86_400 / 3;

    /// The ticks of a day that upload, each with its head. A write arrives just after the start of each tick that `writes` selects.
    fn day(
        seconds: u32,
        slots: Option<&str>,
        writes: &dyn Fn(u32) -> bool,
    ) -> Vec<(u32, RecordingMetadata)> {
        let mut settings = RecorderLimits::new(".".into(), |_| ());
        settings.interval_ticks = seconds / 3;
        let (mut schedule, start, mut head) = (
            UploadSchedule::new(&settings),
            Instant::now(),
            RecordingMetadata::default(),
        );
        head.cursors.push(StreamPosition {
            slots: slots.map(str::to_owned),
            ..StreamPosition::default()
        });
        let upload = |tick: u32| {
            let now = start + settings.tick * tick;
            head.through = 1 + 2 * i64::from(tick);
            if writes(tick) {
                schedule.note_write(head.through + 1);
            }
            schedule.is_due(now, &head, None).then(|| {
                schedule.note_upload(now, &mut head, None);
                (tick, head.clone())
            })
        };
        (0..DAY).filter_map(upload).collect()
    }

    /// `docs/disaster-recovery.md#requests-per-day` states these numbers.
    #[test]
    fn the_uploads_of_a_day() {
        let uploads = |seconds, slots, is_busy| day(seconds, slots, &|_| is_busy).len();
        assert_eq!(uploads(3, None, true), 28_800);
        assert_eq!(uploads(30, None, true), 2_880);
        assert_eq!(uploads(3, None, false), 2_880);
        assert_eq!(uploads(30, Some("0-16383"), true), 5_760);
        assert_eq!(uploads(3, Some("0-16383"), false), 5_760);
    }

    #[test]
    fn every_write_is_confirmed_in_time_and_every_head_keeps_its_promise() {
        for seconds in [3, 9, 30] {
            let mut random = fastrand::Rng::with_seed(seconds.into());
            let writes: Vec<_> = (0..DAY).map(|_| random.u8(..20) == 0).collect();
            let uploads = day(seconds, None, &|tick| writes[tick as usize]);
            for pair in uploads.windows(2) {
                let ((from, head), (to, _)) = (&pair[0], &pair[1]);
                assert!((to - from - 1) * 3_000 <= head.pause_milliseconds);
                assert_eq!(head.is_idle, !writes[*from as usize]);
                for written in (*from..*to).filter(|tick| writes[*tick as usize]) {
                    assert!(to - written <= seconds / 3, "{seconds} s, tick {written}");
                }
            }
        }
    }
}
