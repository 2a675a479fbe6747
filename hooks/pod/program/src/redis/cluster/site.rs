//! Starts a server as a standby or as a cluster node.
//!
//! The volume decides, so that an apply without hooks changes no role. A hook Job changes it by saving an order in the configuration
//! and shutting the server down.

use std::time::Duration;

use midships_pod_decisions::redis::files::SNAPSHOT;
use midships_pod_decisions::redis::history;

use crate::outcome::Result;
use crate::redis::settings::{Keeps, RUNNING, Settings};
use crate::redis::standby::MARKER;
use crate::redis::{data, nodes_file};
use crate::{environment, files, log};

/// Its time is when the server last responded.
pub(super) const ANSWERED: &str = "/run/redis/answered";

/// The order that the previous container of this pod has left. A server that still responded well after an order was not shut down for
/// it, and may have accepted writes since.
fn pending_order(last: &Settings) -> Option<&str> {
    let order = last
        .value("replica-announce-ip")?
        .strip_prefix("midships-order-")?;
    let order = order
        .split(|letter: char| !letter.is_ascii_lowercase())
        .next()?;
    if files::modified(ANSWERED)
        > files::modified(RUNNING).map(|saved| saved + Duration::from_secs(6))
    {
        log::say(&format!("ignoring the stale order to {order} this server"));
        return None;
    }
    Some(order)
}

/// Carries out that order, and returns whether the server was promoted.
pub(in crate::redis) fn take_role(last: &Settings) -> Result<bool> {
    let order = pending_order(last);
    match order {
        Some("demote") => {
            log::say("starting as a standby");
            // The RDB file of the shutdown has every write, so the AOF needs no conversion.
            if files::modified(SNAPSHOT) > files::modified(RUNNING) {
                data::store::remove_aof()?;
            }
            files::mark(MARKER)?;
            files::remove(nodes_file::FORGOTTEN)?;
        }
        Some("promote") => log::say("starting as a master of the promoted cluster"),
        Some("join") => {
            log::say("deleting the data of the standby, to replicate from the promoted master");
            data::store::remove_all()?;
        }
        _ => {
            let has_nodes = [nodes_file::FILE, nodes_file::COPY]
                .into_iter()
                .any(|file| files::size(file) > 0);
            if files::exists("/config/server/standby")
                && last.0.is_empty()
                && !has_nodes
                && !data::store::has_data(Keeps::Snapshots)
            {
                files::mark(MARKER)?;
            }
            return Ok(false);
        }
    }
    nodes_file::remove()?;
    // The epochs of the next cluster begin anew.
    files::remove(history::FILE)?;
    if order != Some("demote") {
        files::remove(MARKER)?;
    }
    Ok(order == Some("promote"))
}

pub(in crate::redis) fn is_standby() -> bool {
    files::exists(MARKER)
}

/// The configuration of a standby server, which is an ordinary replica of the feeder.
pub(in crate::redis) fn standby_lines() -> Result<String> {
    let name = "/config/server/standby.conf";
    Ok(format!(
        "{}\nreplica-announce-ip {}",
        files::about(name, std::fs::read_to_string(files::path(name)))?.trim_end(),
        environment::pod()
    ))
}
