//! The step that waits until a standby follows its primary, and passes on the confirmation to
//! discard data.
//!
//! The feeder, which streams the primary's data to the standby's servers, declines a sync that
//! could destroy the only copy of some writes. The user overrides that with
//! `replication.discardLocalData`. Values persist across upgrades, so this step turns the field
//! into a one-time confirmation in the site's ConfigMap. A field that is left on therefore cannot
//! approve a later, unrelated loss.

use midships_engine::step::Verdict;
use midships_model::redis::cluster_standby::{
    ACCEPTED, ANY_CHAIN, INTENT, PROMOTION, ProblemCause, STOP,
};
use midships_operations_workloads::verdict::wait;

use super::command::{remove, set};
use super::site::{Assessment, ClusterSite, failure, now, wait_up_to};
use crate::query::Observation;

/// A placeholder for the ID of the primary's recording that may overwrite local data. It means that
/// `discardLocalData` has been used up and permits no further overwrite.
pub(super) const USED: &str = "used";
/// How long a storage error must last before it counts as a misconfiguration instead of a temporary
/// failure.
const GRACE_SECONDS: i64 = 15;

pub(super) fn standby_following(site: &ClusterSite, seen: &Observation) -> Assessment {
    let record = site.record(seen)?;
    if record.intent.is_some() || record.stop.is_some() || record.promotion.is_some() {
        return Ok(site.write(
            remove(&[STOP, PROMOTION, INTENT]),
            "canceling an unfinished promotion",
        ));
    }
    // When the user turns `discardLocalData` off, clear its stored use, so that turning it on again
    // counts as a new confirmation.
    if !site.is_confirmed && record.accepted.is_some() {
        return Ok(site.write(
            remove(&[ACCEPTED]),
            "resetting replication.discardLocalData",
        ));
    }
    let status = record
        .status
        .as_ref()
        .filter(|it| it.is_current(now(seen)) && it.configuration == site.configuration);
    let Some(status) = status else {
        return Ok(wait(format!(
            "the feeder, deployment/{}-standby, has not reported yet",
            site.cluster
        )));
    };
    let trouble = status.trouble.as_ref();
    let declined = trouble
        .filter(|it| it.cause == ProblemCause::Declined)
        .map(|it| it.chain.as_str());
    if site.has_unused_consent(&record) {
        // The user has agreed to lose the local data. Record the narrowest confirmation that lets
        // the sync proceed.
        let chain = if status.chain.is_empty() {
            // The local data was not replicated from any recording of the primary, as after a
            // demotion. Let any recording replace it. This permission ends once the servers have
            // replicated one.
            Some(ANY_CHAIN)
        } else {
            // Permit only the recording that replication has refused to load over the local data.
            // If the standby is in sync, nothing needs discarding, so the confirmation is used up.
            // Otherwise, decide later.
            declined.or(status.is_synced.then_some(USED))
        };
        if let Some(chain) = chain {
            return Ok(site.write(
                vec![set(ACCEPTED, &chain)],
                "confirming replication.discardLocalData",
            ));
        }
    }
    let accepted = record.accepted.as_deref();
    let is_accepted = declined.is_some()
        && (accepted == declined || (accepted == Some(ANY_CHAIN) && status.chain.is_empty()));
    Ok(match trouble {
        _ if is_accepted => wait("the feeder has not seen the confirmation yet"),
        Some(trouble) if trouble.cause == ProblemCause::Misconfigured => {
            wait_up_to(GRACE_SECONDS, trouble.why.as_str(), seen)
                .unwrap_or_else(|| failure(trouble))
        }
        // The first sync would overwrite local data without a confirmation. Only the user can
        // decide that, so waiting would not help.
        Some(trouble) if declined.is_some() && status.chain.is_empty() => failure(trouble),
        _ if status.is_synced || status.awaits_promotion => Verdict::Done,
        // The standby already has a copy of the data, and the replication error comes from the
        // primary site. That error must not block upgrades of the standby.
        Some(_) if status.applied.is_some() => Verdict::Done,
        Some(trouble) => wait(trouble.why.as_str()),
        None => wait("the servers are syncing from the recording"),
    })
}
