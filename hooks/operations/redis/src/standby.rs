//! Replication between two releases, usually at different sites.
//!
//! Every server of a standby replicates directly from the primary's external address, and its Sentinels monitor nothing. A planned
//! switchover demotes the primary first and promotes the standby second. Each half queries the other site before it acts, so that only
//! an explicit field can lose data or leave two primaries.

pub mod agent;
mod demotion;
mod promotion;
mod site;
pub(crate) mod source;
mod status;
mod takeover;

use midships_engine::step::Verdict;

pub use self::site::ReplicationSite;
pub use self::source::CUTOVER_FENCE;
pub use self::status::lineage;
pub use self::takeover::CONFIG_FILE;
pub use self::takeover::TakeoverMigration;
use crate::query::Observation;
use crate::vocabulary::Command;

/// Evaluates whether a release has its desired role.
pub(crate) fn assess(site: &ReplicationSite, seen: &Observation) -> Verdict<Command> {
    let verdict = if site.is_standby() {
        demotion::assess(site, seen)
    } else {
        promotion::assess(site, seen)
    };
    verdict.unwrap_or_else(Verdict::Fail)
}
