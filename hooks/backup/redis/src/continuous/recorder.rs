//! The recorder, which stores the replication stream of every shard.
//!
//! Each shard has a tap that appends to one local queue, and never waits for the store. Other threads upload the queue, take bases,
//! and compare the taps with the servers.

mod backlogs;
mod bases;
mod handover;
mod pacing;
mod queue;
mod session;
mod site;
mod tap;
mod uploads;

use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::continuous::{Archive, Head, now};
use midships_engine::task::Control;

use self::pacing::Pacing;
use self::session::Session;
use self::site::Reporter;
pub use self::site::{Settings, Site, Status};
use crate::threads;

const RETRY: Duration = Duration::from_secs(1);

/// Records until the site asks it to stop. It retries every failure, and reports it in the status.
pub fn run(control: &Control, site: &dyn Site) {
    let reporter = Reporter::new(site);
    let (mut may_resume, mut pacing) = (true, Pacing::new(site.settings().tick));
    while !site.is_stopping() {
        if handover::rest(&reporter) {
            // The next chain shows the other site that this one is a primary again, so it must not wait.
            (may_resume, pacing) = (false, Pacing::new(site.settings().tick));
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

/// Continues the chain that an earlier process left, or else starts one. `None` if the recorder stops first.
fn start<'a>(
    control: &Control,
    reporter: &'a Reporter,
    may_resume: bool,
    pacing: &mut Pacing,
) -> Result<Option<Session<'a>>> {
    let (site, destination) = (reporter.site, reporter.destination()?);
    if may_resume {
        let mut timeline = Archive::beside(&destination.store)?.timeline()?;
        reporter.timeline(&timeline);
        let is_own = |head: &Head| head.installation == destination.installation;
        // A recorder that keeps restarting must back off too.
        *pacing = Pacing::new(site.settings().tick);
        for chain in timeline.chains.iter().filter(|chain| is_own(&chain.head)) {
            chain
                .bases
                .iter()
                .take(1)
                .for_each(|base| pacing.note(base.ready));
        }
        let is_open = |head: &Head| is_own(head) && head.ended.is_empty();
        if let Some(chain) = timeline.chains.pop().filter(|chain| is_open(&chain.head)) {
            return Session::resume(reporter, chain).map(Some);
        }
    }
    if let Some(wait) = pacing.wait(now()) {
        reporter.log(&format!(
            "waiting {} seconds before recording again, because that starts with a full snapshot, which forks the servers",
            wait.as_secs()
        ));
    }
    // A log is of no use before its base, so the servers are not even read until then.
    while let Some(wait) = pacing.wait(now()) {
        if handover::rest(reporter) {
            *pacing = Pacing::new(site.settings().tick);
            return Ok(None);
        }
        backlogs::adjust_all(reporter)?;
        let deadline = Instant::now() + wait.min(site.settings().tick);
        if threads::poll(control, deadline, &mut || Ok(site.is_stopping()))? {
            return Ok(None);
        }
    }
    Session::begin(reporter, destination.installation).map(Some)
}
