//! The recorder's main loop. One thread per broker group appends commit log bytes to a shared local
//! buffer. Two more threads upload the buffer and create bases.

use std::sync::Mutex;
use std::thread;
use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::recorder::{
    FullCopyBackoff, LogChainWriter, RecorderHost, StatusReporter,
};
use midships_backup::continuous::{RecordingMetadata, now};
use midships_engine::task::TaskHandle;

use super::bases;
use super::session::RecorderSession;
use super::survey::BrokerDiscovery;

const RETRY: Duration = Duration::from_secs(1);

/// Records until `host` requests a stop. Every failure is reported in the recorder's status and
/// retried.
pub fn record(control: &TaskHandle, host: impl RecorderHost, site: &dyn BrokerDiscovery) {
    let reporter = StatusReporter::new(host);
    let (mut may_resume, mut pacing) = (true, FullCopyBackoff::new(reporter.settings().tick));
    while !reporter.is_stopping() {
        // Each new recording copies all retained messages again, so back off after repeated
        // interruptions.
        if !may_resume && pacing.wait(now()).is_some() {
            thread::sleep(RETRY);
            continue;
        }
        let started = start(&reporter, may_resume.then_some(&mut pacing));
        reporter.outcome("start", &started);
        let Ok(writer) = started else {
            thread::sleep(RETRY);
            continue;
        };
        let session = RecorderSession {
            writer: &writer,
            site,
            groups: Mutex::default(),
        };
        thread::scope(|scope| {
            let writer = &writer;
            scope.spawn(|| writer.upload(control));
            scope.spawn(|| bases::run(&session));
            writer.run(control, &mut || {
                session.confirm(control, &mut |group| {
                    drop(scope.spawn(move || group.tap.run(writer)));
                })
            });
        });
        writer.finish();
        if writer.queue.state().ready.is_none() {
            pacing.note(now());
        }
        may_resume = false;
    }
}

fn start<'a>(
    reporter: &'a StatusReporter,
    resumed: Option<&mut FullCopyBackoff>,
) -> Result<LogChainWriter<'a>> {
    if let Some(pacing) = resumed
        && let Some(writer) = LogChainWriter::resume(reporter, pacing)?
    {
        return Ok(writer);
    }
    let mut head = RecordingMetadata::default();
    head.installation = reporter.destination()?.installation;
    LogChainWriter::begin(reporter, head)
}
