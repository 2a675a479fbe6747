//! The recorder, which stores the replication stream of every shard.
//!
//! Each shard has a tap: a replication connection that appends to one shared local queue, and never waits for the store. Other
//! threads upload the queue, take bases, and compare the taps' offsets with those of the servers.

mod backlogs;
mod bases;
mod handover;
mod keepalive;
mod session;
mod site;
mod tap;

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::now;
use midships_backup::continuous::recorder::{FullCopyBackoff, LogChainWriter};
pub use midships_backup::continuous::recorder::{RecorderLimits, RecordingStatus};
use midships_engine::task::TaskHandle;

use self::session::ReplicationSession;
pub use self::site::RecorderEnvironment;
use self::site::RecorderStatusReporter;
use crate::threads;

const RETRY: Duration = Duration::from_secs(1);

/// Records until [`RecorderEnvironment::is_stopping`] returns true. Every failure is reported in
/// the status and retried.
pub fn run(control: &TaskHandle, site: &dyn RecorderEnvironment) {
    let reporter = RecorderStatusReporter::new(site);
    let (mut may_resume, mut pacing) = (true, FullCopyBackoff::new(site.settings().tick));
    while !site.is_stopping() {
        if handover::wait_while_standby(control, &reporter) {
            // This site is no longer a standby. Start a new recording without a backoff, because
            // the new recording is how the other site learns of the promotion.
            (may_resume, pacing) = (false, FullCopyBackoff::new(site.settings().tick));
            continue;
        }
        let started = start(control, &reporter, may_resume, &mut pacing);
        reporter.outcome("start", &started);
        match started {
            Ok(Some(session)) => {
                session.run(control, &mut pacing);
                may_resume = false;
            }
            Ok(None) => {}
            Err(_) => std::thread::sleep(RETRY),
        }
    }
}

/// Resumes the recording of an earlier recorder process, or starts a new one. `None` if a shutdown
/// or a demotion interrupts the backoff.
fn start<'a>(
    control: &TaskHandle,
    reporter: &'a RecorderStatusReporter,
    may_resume: bool,
    pacing: &mut FullCopyBackoff,
) -> Result<Option<ReplicationSession<'a>>> {
    let (site, destination) = (reporter.site, reporter.destination()?);
    if may_resume && let Some(writer) = LogChainWriter::resume(reporter, pacing)? {
        return Ok(Some(ReplicationSession { reporter, writer }));
    }
    if let Some(wait) = pacing.wait(now()) {
        reporter.log(&format!(
            "waiting {} seconds before recording again, because that starts with a full snapshot, which forks the servers",
            wait.as_secs()
        ));
    }
    // A log is useless without a base backup, so replication does not start until the backoff
    // allows a snapshot.
    while let Some(wait) = pacing.wait(now()) {
        if handover::wait_while_standby(control, reporter) {
            *pacing = FullCopyBackoff::new(site.settings().tick);
            return Ok(None);
        }
        backlogs::adjust_all(reporter)?;
        let deadline = Instant::now() + wait.min(site.settings().tick);
        if threads::poll(control, deadline, &mut || Ok(site.is_stopping()))? {
            return Ok(None);
        }
    }
    ReplicationSession::begin(reporter, destination.installation).map(Some)
}
