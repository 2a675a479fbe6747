//! The interface between the recorder and the process that hosts it.

use std::ops::Deref;

use midships_backup::Result;
use midships_backup::continuous::recorder::{self, RecorderHost, RecorderLimits, RecordingStatus};
use midships_backup::draft::BackupDestination;
use midships_model::redis::cluster_standby::StandbyRecord;

use crate::ServerEndpoints;

/// The recorder's environment. Its methods are called repeatedly, so that rotated credentials and new servers take effect.
pub trait RecorderEnvironment: Sync {
    /// The recorder's configuration and limits.
    fn settings(&self) -> &RecorderLimits;

    /// The current addresses and credentials of the servers to record.
    ///
    /// # Errors
    /// When their credentials are unreadable.
    fn servers(&self) -> Result<ServerEndpoints>;

    /// The release's directory and the encoding.
    ///
    /// # Errors
    /// When the store cannot be opened.
    fn destination(&self) -> Result<BackupDestination>;

    /// Whether the user has configured `repl-backlog-size`. Even if not, a size other than the server's default is never changed.
    fn has_configured_backlog(&self) -> bool {
        false
    }

    /// The ID of the other site's recording, if this site had applied all of its writes when it was
    /// promoted. Otherwise empty.
    fn origin(&self) -> String {
        String::new()
    }

    /// The current state of a Redis Cluster that has a site role, if it can be read.
    fn site_record(&self) -> Option<StandbyRecord> {
        None
    }

    /// Whether the recorder must upload its queue and return.
    fn is_stopping(&self) -> bool;

    /// Receives each new status. It must not block.
    fn report(&self, status: &RecordingStatus);
}

struct RedisRecorderHost<'a>(&'a dyn RecorderEnvironment);

impl RecorderHost for RedisRecorderHost<'_> {
    fn settings(&self) -> &RecorderLimits {
        self.0.settings()
    }

    fn destination(&self) -> Result<BackupDestination> {
        self.0.destination()
    }

    fn is_stopping(&self) -> bool {
        self.0.is_stopping()
    }

    fn report(&self, status: &RecordingStatus) {
        self.0.report(status);
    }
}

/// Wraps the product-independent status reporter, and adds access to the Redis servers.
pub(super) struct RecorderStatusReporter<'a> {
    pub site: &'a dyn RecorderEnvironment,
    shared: recorder::StatusReporter<'a>,
}

impl<'a> RecorderStatusReporter<'a> {
    pub(crate) fn new(site: &'a dyn RecorderEnvironment) -> Self {
        Self {
            site,
            shared: recorder::StatusReporter::new(RedisRecorderHost(site)),
        }
    }
}

impl<'a> Deref for RecorderStatusReporter<'a> {
    type Target = recorder::StatusReporter<'a>;

    fn deref(&self) -> &Self::Target {
        &self.shared
    }
}
