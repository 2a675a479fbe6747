//! Signals to the other site, through the recording, that this Redis Cluster has become a standby or is about to be promoted.

use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::recorder::RoleChangeProgress;
use midships_backup::continuous::{RecordingDirectory, SegmentBuffer, now};
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_model::redis::other_site::SiteStatus;

use super::site::RecorderStatusReporter;
use super::tap::PATIENCE;
use crate::topology::Server;

/// The reason that is stored in a recording that ends because the site was demoted to a standby.
pub(super) const BECAME_STANDBY: &str = "the release became a standby";
const POLL: Duration = Duration::from_secs(1);

/// Waits while the servers are a standby, and returns whether they were one.
pub(super) fn wait_while_standby(control: &TaskHandle, reporter: &RecorderStatusReporter) -> bool {
    let (mut has_rested, mut is_marked) = (false, false);
    let mut published = None;
    while !reporter.site.is_stopping()
        && let Ok(servers) = reporter.site.servers()
    {
        // Read the site's role record before polling the servers. In the other order, a promotion
        // could start and finish in between, and the site would report itself as a standby without
        // a promotion.
        let record = has_rested.then(|| reporter.site.site_record()).flatten();
        let found = servers.survey(Some(PATIENCE)).0;
        if !(found.iter().any(Server::is_fed) || (has_rested && found.is_empty())) {
            break;
        }
        if !std::mem::replace(&mut has_rested, true) {
            reporter.log("the servers are a standby, so there is nothing to record");
        }
        // Require every server to respond as a standby, because a server that does not respond
        // could still be a master.
        let is_standby = found.iter().filter(|it| it.is_fed()).count() == servers.addresses.len();
        if let Some(record) = record {
            let presence = SiteStatus::of(&record, now());
            let mut outcome = || {
                // A site that has already reported itself as a standby remains one while some of its servers are down.
                let was_standby = published
                    .as_ref()
                    .is_some_and(|it: &SiteStatus| !it.is_promoted);
                if presence.is_promoted
                    || is_standby
                    || (was_standby && found.iter().all(Server::is_fed))
                {
                    publish(reporter, &presence, &mut published)?;
                    reporter.update(|status| status.handover.announced = record.intent);
                }
                if is_standby && !is_marked && !presence.is_promoted {
                    mark_chain_demoted(control, reporter)?;
                    is_marked = true;
                }
                Ok(())
            };
            reporter.outcome("handover", &outcome());
        }
        std::thread::sleep(if is_marked { POLL / 2 } else { POLL / 4 });
    }
    if has_rested {
        reporter.update(|status| status.handover = RoleChangeProgress::default());
        reporter.outcome("handover", &Ok(()));
    }
    has_rested
}

/// Stores the site's presence (its standby heartbeat), unless the last stored one is recent and has the same content.
fn publish(
    reporter: &RecorderStatusReporter,
    presence: &SiteStatus,
    last: &mut Option<SiteStatus>,
) -> Result<()> {
    let is_stored = last.as_ref().is_some_and(|last| {
        (last.is_promoted, &last.follows) == (presence.is_promoted, &presence.follows)
            && presence.updated - last.updated < SiteStatus::INTERVAL
    });
    if !is_stored {
        // Forget the last stored heartbeat first, because a write that fails may still have
        // replaced the file.
        *last = None;
        let archive = RecordingDirectory::beside(&reporter.destination()?.store)?;
        match reporter.settings() {
            settings if settings.is_write_once => {
                archive.append_presence(presence, settings.retention)?;
            }
            _ => archive.write_presence(presence)?,
        }
        *last = Some(presence.clone());
    }
    Ok(())
}

/// Records in this installation's newest recording that it ended because the site was demoted to a
/// standby.
fn mark_chain_demoted(control: &TaskHandle, reporter: &RecorderStatusReporter) -> Result<()> {
    let destination = reporter.destination()?;
    let newest = RecordingDirectory::beside(&destination.store)?
        .timeline()?
        .chains
        .pop();
    let Some(mut chain) = newest.filter(|it| it.head.installation == destination.installation)
    else {
        return Ok(());
    };
    if !chain.head.site.is_standby {
        chain.head.site.is_standby = true;
        BECAME_STANDBY.clone_into(&mut chain.head.ended);
        // On write-once storage, the recording's state (its head) can only be updated by appending
        // a segment, so append an empty one.
        let directory = &reporter.settings().directory;
        let empty = SegmentBuffer::new(directory).map_err(|error| {
            Problem::new(directory.display(), error, "check the recorder's disk")
        })?;
        chain.head.segments += 1;
        chain.append(control, &destination.encoding, &empty, &chain.head)?;
    }
    let sealed = chain.head.site.is_complete().then_some(chain.id);
    reporter.update(|status| status.handover.sealed = sealed);
    Ok(())
}
