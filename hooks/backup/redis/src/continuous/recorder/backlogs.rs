//! Keeps the servers' replication backlogs as large as their free memory allows, so that a burst or a restart leaves no gap.

use midships_backup::Result;

use super::site::RecorderStatusReporter;
use super::tap::PATIENCE;
use crate::backlog;
use crate::connection::Connection;
use crate::topology::{Server, ServerEndpoints};

pub(super) fn adjust_all(reporter: &RecorderStatusReporter) -> Result<()> {
    let servers = reporter.site.servers()?;
    adjust(reporter, &servers, &servers.survey(Some(PATIENCE)).0);
    Ok(())
}

/// Resizes the backlogs of the servers in `found`. A failure is reported, and does not interrupt the recording.
pub(super) fn adjust(
    reporter: &RecorderStatusReporter,
    servers: &ServerEndpoints,
    found: &[Server],
) {
    let changes = found
        .iter()
        .filter_map(|server| Some((server, backlog::next_size(server)?)));
    let changes = changes.filter(|_| !reporter.site.has_configured_backlog());
    let results = changes.map(|(server, size)| {
        let mut connection =
            Connection::open_within(&servers.client, &server.address, Some(PATIENCE))?;
        backlog::resize(&mut connection, size)?;
        reporter.log(&format!(
            "{}: repl-backlog-size is now {} MiB",
            server.address,
            size >> 20
        ));
        Ok(())
    });
    let outcome: Result<()> = results.collect::<Vec<_>>().into_iter().collect();
    reporter.outcome("backlog", &outcome);
}
