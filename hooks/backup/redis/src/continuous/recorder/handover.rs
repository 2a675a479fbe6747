//! Tells the other site, through the recording, that a Redis Cluster has become a standby.

use std::time::Duration;

use midships_backup::Result;
use midships_backup::continuous::Archive;

use super::site::Reporter;
use super::tap::PATIENCE;
use crate::topology::Server;

/// Why a chain ends at a demotion.
pub(super) const BECAME_STANDBY: &str = "the release became a standby";
const POLL: Duration = Duration::from_secs(1);

/// Waits while the servers are a standby, and returns whether they were one.
pub(super) fn rest(reporter: &Reporter) -> bool {
    let (mut has_rested, mut is_marked) = (false, false);
    while !reporter.site.is_stopping()
        && let Ok(servers) = reporter.site.servers()
    {
        let found = servers.survey(Some(PATIENCE)).0;
        if !(found.iter().any(Server::is_fed) || (has_rested && found.is_empty())) {
            break;
        }
        if !std::mem::replace(&mut has_rested, true) {
            reporter.log("the servers are a standby, so there is nothing to record");
        }
        // A server that does not respond could still be a master.
        if !is_marked && found.iter().filter(|it| it.is_fed()).count() == servers.addresses.len() {
            let marked = mark(reporter);
            reporter.outcome("handover", &marked);
            is_marked = marked.is_ok();
        }
        std::thread::sleep(if is_marked { POLL } else { POLL / 4 });
    }
    if has_rested {
        reporter.update(|status| (status.drained, status.sealed) = (None, None));
        reporter.outcome("handover", &Ok(()));
    }
    has_rested
}

fn mark(reporter: &Reporter) -> Result<()> {
    let destination = reporter.destination()?;
    let newest = Archive::beside(&destination.store)?
        .timeline()?
        .chains
        .pop();
    let Some(mut chain) = newest.filter(|it| it.head.installation == destination.installation)
    else {
        return Ok(());
    };
    if !chain.head.site().is_standby {
        chain.head.site_mut().is_standby = true;
        BECAME_STANDBY.clone_into(&mut chain.head.ended);
        chain.write_head(&chain.head)?;
    }
    let sealed = chain.head.site().is_complete().then_some(chain.id);
    reporter.update(|status| status.sealed = sealed);
    Ok(())
}
