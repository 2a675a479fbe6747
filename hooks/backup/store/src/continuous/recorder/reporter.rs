//! A recorder's limits and status, and what it needs from its process.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use midships_model::manifest::values::Continuous;

use crate::Result;
use crate::continuous::{Gap, Timeline};
use crate::draft::Destination;
use crate::waiting::locked;

/// The last words of the cause of a gap, if empty servers have received a restore.
pub const RESTORED: &str = "was restored";
/// The longest commit log of a broker that may have had no client. Each `helm test` adds less than a kilobyte.
pub const MAX_TEST_BYTES: u64 = 256 << 10;
const PARTS_IN_FLIGHT: usize = 2;
const TICK_SECONDS: u32 = 3;

/// The recorder's limits.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Settings {
    /// Where segments wait for the store.
    pub directory: PathBuf,
    /// How many bytes may wait there.
    pub buffer_bytes: u64,
    /// The time between two comparisons with the servers, and the shortest between segments.
    pub tick: Duration,
    /// The longest time between bases.
    pub base_interval: Duration,
    /// How far back the windows are kept.
    pub retention: Duration,
    /// Writes a log line.
    pub log: fn(&str),
    /// The ticks between segments while there are writes.
    pub(super) interval_ticks: u32,
    is_write_once: bool,
}

impl Settings {
    /// The defaults.
    #[must_use]
    pub fn new(directory: PathBuf, log: fn(&str)) -> Self {
        Self::of(&Continuous::default(), directory, log)
    }

    /// The settings for the values of `backup.continuous`.
    #[must_use]
    pub fn of(values: &Continuous, directory: PathBuf, log: fn(&str)) -> Self {
        Self {
            directory,
            buffer_bytes: u64::from(values.buffer_megabytes) << 20,
            tick: Duration::from_secs(TICK_SECONDS.into()),
            base_interval: Duration::from_hours(values.base_interval_hours.into()),
            retention: Duration::from_hours(values.keep_hours.into()),
            log,
            interval_ticks: values.interval_seconds().div_ceil(TICK_SECONDS),
            is_write_once: values.is_write_once(),
        }
    }

    /// Whether no object may be written twice.
    #[must_use]
    pub fn is_write_once(&self) -> bool {
        self.is_write_once
    }

    /// Changes that.
    pub fn set_write_once(&mut self, is_write_once: bool) {
        self.is_write_once = is_write_once;
    }
}

/// The state of the recording.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct Status {
    /// The latest time that can be restored, in Unix microseconds.
    pub recoverable: Option<i64>,
    /// The newest gap.
    pub gap: Option<Gap>,
    /// What is failing now, by activity.
    pub problems: BTreeMap<&'static str, String>,
    pub(super) handover: Handover,
}

/// The progress of a Redis Cluster's role change.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
#[non_exhaustive]
pub struct Handover {
    /// See [`Status::drained`].
    pub drained: Option<(u64, String)>,
    /// See [`Status::sealed`].
    pub sealed: Option<String>,
    /// See [`Status::announced`].
    pub announced: Option<u64>,
}

impl Status {
    /// The part that a role change writes.
    pub fn handover_mut(&mut self) -> &mut Handover {
        &mut self.handover
    }

    /// The fence of a demotion, and the chain that has every write from before it.
    #[must_use]
    pub fn drained(&self) -> Option<(u64, &str)> {
        self.handover
            .drained
            .as_ref()
            .map(|(fence, chain)| (*fence, chain.as_str()))
    }

    /// The chain that has every write, and tells the other site that this one is now a standby.
    #[must_use]
    pub fn sealed(&self) -> Option<&str> {
        self.handover.sealed.as_deref()
    }

    /// The promotion that the other site can read about.
    #[must_use]
    pub fn announced(&self) -> Option<u64> {
        self.handover.announced
    }
}

/// The process of a recorder. It is asked repeatedly, so that the recorder follows new credentials.
pub trait Host: Sync + Send {
    /// The limits.
    fn settings(&self) -> &Settings;

    /// The release's directory and the encoding.
    ///
    /// # Errors
    /// When the store cannot be opened.
    fn destination(&self) -> Result<Destination>;

    /// Whether the recorder must store what it has and return.
    fn is_stopping(&self) -> bool;

    /// Receives each new status. It must not block.
    fn report(&self, status: &Status);
}

/// Keeps the status for all threads.
pub struct Reporter<'a> {
    host: Box<dyn Host + 'a>,
    status: Mutex<Status>,
}

impl<'a> Reporter<'a> {
    /// Starts with an empty status.
    pub fn new(host: impl Host + 'a) -> Self {
        Self {
            host: Box::new(host),
            status: Mutex::default(),
        }
    }

    /// See [`Host::settings`].
    pub fn settings(&self) -> &Settings {
        self.host.settings()
    }

    /// See [`Host::is_stopping`].
    pub fn is_stopping(&self) -> bool {
        self.host.is_stopping()
    }

    /// The host's destination, with less memory for uploads than a backup Job takes.
    ///
    /// # Errors
    /// When the store cannot be opened.
    pub fn destination(&self) -> Result<Destination> {
        let destination = self.host.destination()?;
        Ok(Destination {
            store: destination.store.uploading_at_most(PARTS_IN_FLIGHT),
            ..destination
        })
    }

    /// Writes a log line.
    pub fn log(&self, text: &str) {
        (self.host.settings().log)(text);
    }

    /// Changes the status, and reports it.
    pub fn update(&self, change: impl FnOnce(&mut Status)) {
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

    /// Takes the newest window and gap from what the store has. The gap of a restore into an unused release is no fault.
    pub fn timeline(&self, timeline: &Timeline) {
        let is_expected = |gap: &Gap| {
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
