//! The state of the other site as a Redis Cluster standby reads it, and the rule that allows a promotion without `forcePromotion`.
//!
//! A site announces its promotion in its own storage before it reads the other's. Of two sites that try at once, at least one therefore
//! sees the other.

use serde::{Deserialize, Serialize};

use super::cluster_standby::{Cause, Record, StandbyProblem};

const ROLE: &str = "replication.role";
const SOURCE: &str = "replication.source";
/// The hint to show when no other site is found at `replication.source`.
pub const CHECK_SOURCE: &str = "replication.source must equal the other site's backup.destination, including the prefix, and \
    replication.primaryRelease must be its NAMESPACE/FULLNAME. That site needs backup.continuous, and chart version 0.5.0 or later";

/// The site status that a standby's recorder writes to the backup storage, next to the recording.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
#[non_exhaustive]
pub struct Presence {
    /// Whether a promotion has begun since the site last became a standby.
    pub is_promoted: bool,
    /// The chain that the site follows; empty before its first sync.
    pub follows: String,
    /// When the recorder wrote this status, in Unix microseconds.
    pub updated: i64,
}

impl Presence {
    /// How often a standby's recorder writes the status, in microseconds.
    pub const INTERVAL: i64 = 10_000_000;

    /// Derives a site's status from its standby ConfigMap.
    #[must_use]
    pub fn of(record: &Record, now: i64) -> Self {
        Self {
            is_promoted: record.intent.is_some() || record.promotion.is_some(),
            follows: record
                .status
                .as_ref()
                .map(|status| status.chain.clone())
                .unwrap_or_default(),
            updated: now,
        }
    }

    /// Whether this status is from a standby that does not follow the chain handed over in `record`.
    #[must_use]
    pub fn follows_another(&self, record: &Record) -> bool {
        let own = record
            .handover
            .as_ref()
            .map_or("", |handover| &handover.chain);
        !self.is_promoted && !own.is_empty() && self.follows != own
    }

    /// Whether the status is recent. A site whose recorder has stopped could be promoted without announcing it.
    fn is_current(&self, now: i64) -> bool {
        now - self.updated < 4 * Self::INTERVAL
    }
}

/// How the servers of a standby relate to the other site's recording.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
#[non_exhaustive]
pub enum Following {
    /// The servers follow the other site's newest chain, which has every write from before that site's demotion.
    Everything,
    /// The servers follow a chain that may lack writes.
    Part,
    /// The servers follow no chain, so a promotion would serve the data that they had as a primary.
    Nothing,
}

/// Checks that the other site accepts no writes, and has accepted none that this one lacks.
///
/// `is_recording` is whether its newest chain is that of a primary.
///
/// # Errors
/// When either cannot be proven. An empty source proves nothing, because it may be the wrong one.
pub fn check_promotion(
    record: &Record,
    presence: Option<&Presence>,
    is_recording: bool,
    following: Following,
    now: i64,
) -> Result<(), StandbyProblem> {
    let refuse = |field, why: &str, remedy: &str| {
        Err(StandbyProblem::new(Cause::Declined, field, why, remedy))
    };
    if is_recording {
        return refuse(
            ROLE,
            "the other site is still a primary",
            "demote it first. If you did not intend a promotion, set replication.role to Standby",
        );
    }
    if presence.is_some_and(|it| it.is_promoted) {
        return refuse(
            ROLE,
            "the other site is a primary, or is being promoted",
            "if neither site accepts writes, run the promotion again at one site only, first at the other one. To move the role here, \
             demote the other site once it serves",
        );
    }
    let own = record.handover.as_ref().map(|it| it.chain.as_str());
    match (following, presence.filter(|it| it.is_current(now))) {
        (Following::Everything, _) => Ok(()),
        (Following::Part, _) => refuse(
            ROLE,
            "the other site became a standby without storing its last writes",
            "promote the other site instead",
        ),
        (Following::Nothing, None) => refuse(
            SOURCE,
            "no running standby reports there, so nothing proves that the other site has not been promoted",
            &format!("first correct it with the role Standby: {CHECK_SOURCE}"),
        ),
        // If this site has handed over no chain, a standby that follows one may belong to another cluster.
        (Following::Nothing, Some(other)) if own == Some(&other.follows) => Ok(()),
        (Following::Nothing, Some(_)) => refuse(
            SOURCE,
            "the standby that reports there does not follow this site",
            &format!("wait until it has synced, or correct the source: {CHECK_SOURCE}"),
        ),
    }
}
