//! A recorder's limits and status, and what it needs from its process.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use midships_model::backup::continuous::ContinuousBackupSettings;

use crate::Result;
use crate::continuous::{RecordingTimeline, UnrestorablePeriod};
use crate::draft::BackupDestination;
use crate::waiting::locked;

/// The suffix of a gap's cause when a backup was restored into empty servers.
pub const RESTORED: &str = "was restored";
/// The largest commit log that still counts as unused by clients. Each `helm test` adds less than a
/// kilobyte.
pub const MAX_TEST_BYTES: u64 = 256 << 10;
const PARTS_IN_FLIGHT: usize = 2;
const TICK_SECONDS: u32 = 3;

/// The recorder's limits.
#[derive(Clone, Debug)]
pub struct RecorderLimits {
    /// The local directory that buffers segments until they are uploaded.
    pub directory: PathBuf,
    /// The size limit of that buffer, in bytes.
    pub buffer_bytes: u64,
    /// The interval for checking the log against the servers, which is also the minimum interval
    /// between segments.
    pub tick: Duration,
    /// The longest time between base backups.
    pub base_interval: Duration,
    /// How far back the recovery windows are kept.
    pub retention: Duration,
    /// Writes a log line.
    pub log: fn(&str),
    /// The ticks between segments while there are writes.
    pub(super) interval_ticks: u32,
    /// Whether no object may be written twice.
    pub is_write_once: bool,
}

impl RecorderLimits {
    /// The settings for the default values of `backup.continuous`.
    #[must_use]
    pub fn new(directory: PathBuf, log: fn(&str)) -> Self {
        Self::of(&ContinuousBackupSettings::default(), directory, log)
    }

    /// The settings for the values of `backup.continuous`.
    #[must_use]
    pub fn of(values: &ContinuousBackupSettings, directory: PathBuf, log: fn(&str)) -> Self {
        Self {
            directory,
            buffer_bytes: u64::from(values.buffer_megabytes) << 20,
            tick: Duration::from_secs(TICK_SECONDS.into()),
            base_interval: Duration::from_hours(values.base_interval_hours.into()),
            retention: Duration::from_hours(values.keep_hours.into()),
            log,
            interval_ticks: values.interval_seconds.div_ceil(TICK_SECONDS),
            is_write_once: values.write_once,
        }
    }
}

/// The state of the recording.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RecordingStatus {
    /// The latest time that can be restored, in Unix microseconds.
    pub recoverable: Option<i64>,
    /// The newest period that cannot be restored.
    pub gap: Option<UnrestorablePeriod>,
    /// The current problems, by the activity that is failing.
    pub problems: BTreeMap<&'static str, String>,
    /// The progress of a role change.
    pub handover: RoleChangeProgress,
}

/// The progress of a Redis Cluster's role change.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct RoleChangeProgress {
    /// See [`RecordingStatus::drained`].
    pub drained: Option<(u64, String)>,
    /// See [`RecordingStatus::sealed`].
    pub sealed: Option<String>,
    /// See [`RecordingStatus::announced`].
    pub announced: Option<u64>,
}

impl RecordingStatus {
    /// The `min-replicas-to-write` value with which a demotion blocked writes, and the recording's
    /// ID. Set once the recording has every write that was accepted before.
    #[must_use]
    pub fn drained(&self) -> Option<(u64, &str)> {
        self.handover
            .drained
            .as_ref()
            .map(|(fence, chain)| (*fence, chain.as_str()))
    }

    /// The ID of the last recording before a demotion, once it has every write and shows the other
    /// site that this one is now a standby.
    #[must_use]
    pub fn sealed(&self) -> Option<&str> {
        self.handover.sealed.as_deref()
    }

    /// The ID of the promotion request that this site has announced to the other site through the
    /// backup store.
    #[must_use]
    pub fn announced(&self) -> Option<u64> {
        self.handover.announced
    }
}

/// The process that hosts a recorder. The recorder calls it repeatedly, and so picks up new
/// credentials.
pub trait RecorderHost: Sync + Send {
    /// The recorder's limits and intervals.
    fn settings(&self) -> &RecorderLimits;

    /// The release's directory and the encoding.
    ///
    /// # Errors
    /// When the store cannot be opened.
    fn destination(&self) -> Result<BackupDestination>;

    /// Whether the recorder must upload its buffered segments and return.
    fn is_stopping(&self) -> bool;

    /// Receives each new status. It must not block.
    fn report(&self, status: &RecordingStatus);
}

/// Holds the status that a recorder's threads share, and reports each change to the host.
pub struct StatusReporter<'a> {
    host: Box<dyn RecorderHost + 'a>,
    status: Mutex<RecordingStatus>,
}

impl<'a> StatusReporter<'a> {
    /// Starts with an empty status.
    pub fn new(host: impl RecorderHost + 'a) -> Self {
        Self {
            host: Box::new(host),
            status: Mutex::default(),
        }
    }

    /// See [`RecorderHost::settings`].
    pub fn settings(&self) -> &RecorderLimits {
        self.host.settings()
    }

    /// See [`RecorderHost::is_stopping`].
    pub fn is_stopping(&self) -> bool {
        self.host.is_stopping()
    }

    /// The host's destination, with less memory for uploads than a backup Job takes.
    ///
    /// # Errors
    /// When the store cannot be opened.
    pub fn destination(&self) -> Result<BackupDestination> {
        let destination = self.host.destination()?;
        Ok(BackupDestination {
            store: destination.store.uploading_at_most(PARTS_IN_FLIGHT),
            ..destination
        })
    }

    /// Writes a log line.
    pub fn log(&self, text: &str) {
        (self.host.settings().log)(text);
    }

    /// Changes the status, and reports it.
    pub fn update(&self, change: impl FnOnce(&mut RecordingStatus)) {
        let mut status = locked(&self.status);
        change(&mut status);
        self.host.report(&status);
    }

    /// Sets or clears the problem of an activity, and logs when it starts or ends.
    pub fn outcome<T>(&self, activity: &'static str, result: &Result<T>) {
        self.update(|status| match result {
            Ok(_) if status.problems.remove(activity).is_some() => {
                self.log(&format!("{activity}: recovered"));
            }
            Ok(_) => {}
            Err(problem) => {
                let text = format!("{}: {}", problem.object, problem.why);
                if status.problems.insert(activity, text.clone()).is_none() {
                    self.log(&format!("WARNING: {activity}: {text}; {}", problem.remedy));
                }
            }
        });
    }

    /// Updates the status with the newest recovery window and gap in the store. Ignores a gap that
    /// a restore into an unused release caused.
    pub(crate) fn timeline(&self, timeline: &RecordingTimeline) {
        let is_expected = |gap: &UnrestorablePeriod| {
            let mut windows = timeline.windows();
            gap.cause.ends_with(RESTORED)
                && windows.any(|(chain, (_, to))| {
                    let mut logs = chain.head.cursors.iter();
                    to == gap.from && logs.all(|log| log.offset <= MAX_TEST_BYTES)
                })
        };
        self.update(|status| {
            let newest = timeline.windows().next_back().map(|(_, (_, to))| to);
            status.recoverable = status.recoverable.max(newest);
            status.gap = timeline.gaps().into_iter().rfind(|gap| !is_expected(gap));
        });
    }
}
