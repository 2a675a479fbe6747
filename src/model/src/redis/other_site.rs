//! The state of the other site as a Redis Cluster standby reads it, and the rule that allows a promotion without `forcePromotion`.
//!
//! A site announces its promotion in its own backup storage before it reads the other site's storage. If both sites are promoted at once,
//! at least one of them therefore sees the other's announcement.

use serde::{Deserialize, Serialize};

use super::cluster_standby::{ProblemCause, StandbyProblem, StandbyRecord};

const ROLE: &str = "replication.role";
const SOURCE: &str = "replication.source";
/// The hint to show when no other site is found at `replication.source`.
pub const CHECK_SOURCE: &str = "replication.source must equal the other site's backup.destination, including the prefix, and \
    replication.primaryRelease must be its NAMESPACE/FULLNAME. That site needs backup.continuous, and chart version 0.5.0 or later";

/// The site status that a standby writes to the backup storage, next to its continuous backup, for
/// the other site to read.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SiteStatus {
    /// Whether a promotion has begun since the site last became a standby.
    pub is_promoted: bool,
    /// The ID of the backup log (chain) that the site replays; empty before its first sync.
    pub follows: String,
    /// When this status was written, in Unix microseconds.
    pub updated: i64,
}

impl SiteStatus {
    /// How often a standby writes this status, in microseconds.
    pub const INTERVAL: i64 = 10_000_000;

    /// Derives a site's status from its standby ConfigMap.
    #[must_use]
    pub fn of(record: &StandbyRecord, now: i64) -> Self {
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

    /// Whether the other site, which wrote this status, is a standby that does not replay the backup log that this site left at its
    /// demotion. `record` has the ID of that log.
    #[must_use]
    pub fn follows_another(&self, record: &StandbyRecord) -> bool {
        let own = record
            .handover
            .as_ref()
            .map_or("", |handover| &handover.chain);
        !self.is_promoted && !own.is_empty() && self.follows != own
    }

    /// Whether the status is recent. A site that has stopped writing its status could be promoted
    /// without announcing it.
    fn is_current(&self, now: i64) -> bool {
        now - self.updated < 4 * Self::INTERVAL
    }
}

/// How much of the other site's continuous backup the servers of a standby replay.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ReplayCoverage {
    /// The servers follow the other site's newest backup log, which has every write from before
    /// that site's demotion.
    Everything,
    /// The servers replay a backup log that may lack some of the other site's writes.
    Part,
    /// The servers replay no backup log, so a promotion would serve the data that they had as a
    /// primary.
    Nothing,
}

/// Checks that the other site accepts no writes, and has accepted no writes that this site lacks.
///
/// `is_recording` is whether the other site wrote its newest backup log as a primary.
///
/// # Errors
/// When either condition cannot be proven. Finding nothing at `replication.source` is no proof, because that location may be wrong.
pub fn check_promotion(
    record: &StandbyRecord,
    presence: Option<&SiteStatus>,
    is_recording: bool,
    following: ReplayCoverage,
    now: i64,
) -> Result<(), StandbyProblem> {
    let refuse = |field, why: &str, remedy: &str| {
        Err(StandbyProblem::new(
            ProblemCause::Declined,
            field,
            why,
            remedy,
        ))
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
        (ReplayCoverage::Everything, _) => Ok(()),
        (ReplayCoverage::Part, _) => refuse(
            ROLE,
            "the other site became a standby without storing its last writes",
            "promote the other site instead",
        ),
        (ReplayCoverage::Nothing, None) => refuse(
            SOURCE,
            "no running standby reports there, so nothing proves that the other site has not been promoted",
            &format!("first correct it with the role Standby: {CHECK_SOURCE}"),
        ),
        // Accept only a standby that replays the backup log that this site left at its demotion.
        // Any other standby may belong to a different cluster.
        (ReplayCoverage::Nothing, Some(other)) if own == Some(&other.follows) => Ok(()),
        (ReplayCoverage::Nothing, Some(_)) => refuse(
            SOURCE,
            "the standby that reports there does not follow this site",
            &format!("wait until it has synced, or correct the source: {CHECK_SOURCE}"),
        ),
    }
}
