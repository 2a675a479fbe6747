//! Findings about a Redis Cluster that is one of two sites.

use jiff::Timestamp;
use midships_client_redis::InfoFields;
use midships_model::redis::cluster_standby::{SUFFIX, StandbyRecord, StandbyStatus};
use midships_model::redis::replication::Role;
use midships_model::redis_cluster;

use super::catalog::FindingKind;
use super::finding::{Diagnosis, Remedy};
use super::observation::ReleaseSnapshot;

const ROLE: &str = "replication.role";
/// The lag above which a standby is reported. The replication lag alert uses the same threshold.
const MAX_LAG_SECONDS: u64 = 60;

pub(super) fn is_standby(seen: &ReleaseSnapshot) -> bool {
    seen.replication.role == Role::Standby
}

fn record(seen: &ReleaseSnapshot) -> StandbyRecord {
    let data = seen.map(SUFFIX).and_then(|map| map.data.as_ref());
    data.map(StandbyRecord::read).unwrap_or_default()
}

/// Returns the replication status that the standby has published, unless it is stale.
pub(super) fn status(seen: &ReleaseSnapshot) -> Option<StandbyStatus> {
    record(seen)
        .status
        .filter(|it| is_standby(seen) && it.is_current(seen.now.as_microsecond()))
}

/// The age of the standby's data, in seconds, at the time when its replication status was
/// published.
pub(super) fn age_seconds(status: &StandbyStatus) -> Option<u64> {
    Some(u64::try_from(status.updated - status.applied?).unwrap_or(0) / 1_000_000)
}

fn format_time(time: Option<i64>) -> String {
    let time = time.and_then(|time| Timestamp::from_microsecond(time).ok());
    time.map_or("an unknown time".to_owned(), |time| format!("{time:.0}"))
}

/// Reports the state of the feeder, the process that streams the primary's data to a Redis Cluster
/// standby. If it is not replicating, the reason is in an annotation, which the `upkeep` module
/// reports as for any other standby.
pub(super) fn examine(seen: &ReleaseSnapshot, found: &mut Diagnosis) {
    let log = |advice| seen.read_log(advice, &format!("deployment/{}", seen.object(SUFFIX)));
    if let Some(report) = record(seen)
        .promoted
        .filter(|_| seen.replication.force_promotion)
    {
        let advice = "When the old site is a standby again, set replication.forcePromotion to false and clear replication.promoteAt.";
        found.add(
            FindingKind::SiteRole,
            format!("this site was {report}"),
            Remedy::advise(advice),
        );
    }
    if !is_standby(seen) || seen.is_stopped {
        return;
    }
    let Some(status) = status(seen) else {
        let last = record(seen).status.and_then(|it| it.applied);
        let evidence = format!(
            "the feeder does not report; it last confirmed the writes up to {}",
            format_time(last)
        );
        found.add(
            FindingKind::StandbyDisconnected,
            evidence,
            log("Get the feeder running. The servers keep their data."),
        );
        return;
    };
    let (age, delay) = (
        age_seconds(&status),
        u64::from(seen.replication.delay_minutes) * 60,
    );
    let mut evidence = match age {
        Some(age) => format!(
            "this standby has the writes up to {}, and is {age} s behind",
            format_time(status.applied)
        ),
        None if status.awaits_promotion => {
            "this site is demoted, and waits for the promotion of the other one".to_owned()
        }
        None => "this standby has not finished its first sync".to_owned(),
    };
    if seen.replication.discard_local_data {
        evidence = format!("{evidence}; set replication.discardLocalData back to false");
    }
    if delay > 0 {
        evidence = format!("{evidence}; its delay is {delay} s");
    }
    let is_late = age.map_or(!status.awaits_promotion, |age| {
        age > delay + MAX_LAG_SECONDS
    });
    let kind = if is_late && status.trouble.is_none() {
        FindingKind::ReplicationLag
    } else {
        FindingKind::SiteRole
    };
    found.add(kind, evidence, log("The feeder's log shows its progress."));
}

/// Whether a Redis Cluster server still runs in the mode of its site's previous role (primary or
/// standby), and so has yet to be promoted or demoted.
pub(super) fn awaits_role(seen: &ReleaseSnapshot, server: &InfoFields) -> bool {
    seen.desired.chart == redis_cluster::CHART
        && server.truth("cluster_enabled") == Some(is_standby(seen))
}

/// Reports the servers whose cluster mode does not match the site's role. Returns `true` if the
/// site is not running as a Redis Cluster, so that the cluster checks must be skipped.
pub(super) fn examine_roles<'a>(
    seen: &ReleaseSnapshot,
    servers: impl Iterator<Item = (&'a str, &'a InfoFields)>,
    found: &mut Diagnosis,
) -> bool {
    if seen.desired.chart != redis_cluster::CHART {
        return false;
    }
    let (standbys, nodes): (Vec<_>, Vec<_>) =
        servers.partition(|(_, info)| info.truth("cluster_enabled") == Some(false));
    let (kind, wrong, state) = match (is_standby(seen), nodes.is_empty()) {
        (true, _) => (
            FindingKind::ReplicationBroken,
            &nodes,
            "still cluster nodes that may accept writes",
        ),
        (false, true) => (FindingKind::NoMaster, &standbys, "still a standby"),
        (false, false) => (FindingKind::ReplicationBroken, &standbys, "still a standby"),
    };
    if !wrong.is_empty() && !found.has(FindingKind::OperationRunning) {
        let pods: Vec<_> = wrong.iter().map(|(pod, _)| *pod).collect();
        let evidence = format!(
            "replication.role is {:?}, but these servers are {state}: {}",
            seen.replication.role,
            pods.join(", ")
        );
        let remedy = match (is_standby(seen), record(seen).promotion.is_some()) {
            (true, true) => seen.set_value("An upgrade has begun to promote this site. Finish it.", ROLE, "Primary"),
            (false, false) if nodes.is_empty() => seen.set_value(
                "A promotion that loses no write needs the feeder, which runs only in a standby. Return to that role, then promote with hooks.",
                ROLE,
                "Standby",
            ),
            _ => Remedy::inspect(
                "Only a hook Job changes the role. If the values are right, run it; otherwise correct replication.role.",
                seen.cli("reconcile", ""),
            ),
        };
        found.add(kind, evidence, remedy);
    }
    is_standby(seen) || (nodes.is_empty() && !standbys.is_empty())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::doctor::fixtures::{healthy, ids, typed};

    /// A standby whose feeder reported some seconds ago that its data had this age.
    fn standby(silent: i64, age: i64, delay_minutes: u32) -> ReleaseSnapshot {
        let mut seen = healthy("redis-cluster", json!({}), &[("shard-0", "server", 1)]);
        (seen.replication.role, seen.replication.delay_minutes) = (Role::Standby, delay_minutes);
        let updated = seen.now.as_microsecond() - silent * 1_000_000;
        let status = json!({"updated": updated, "applied": updated - age * 1_000_000}).to_string();
        seen.maps.push(typed(
            json!({"metadata": {"name": "r-redis-cluster-standby"}, "data": {"status": status}}),
        ));
        seen
    }

    #[test]
    fn a_silent_feeder_and_a_lag_beyond_the_delay_are_findings() {
        for (seen, expected) in [
            (standby(5, 4, 0), "site-role"),
            (standby(5, 3_630, 60), "site-role"),
            (standby(5, 61, 0), "replication-lag"),
            (standby(40, 4, 0), "standby-disconnected"),
        ] {
            let mut found = Diagnosis::default();
            examine(&seen, &mut found);
            assert_eq!(ids(&found), [expected]);
        }
    }

    #[test]
    fn servers_in_another_mode_than_the_role_are_named() {
        for (role, modes, expected) in [
            (Role::Standby, "00", None),
            (Role::Standby, "01", Some("replication-broken")),
            (Role::Primary, "00", Some("no-master")),
            (Role::Primary, "10", Some("replication-broken")),
            (Role::None, "11", None),
        ] {
            let (mut seen, mut found) = (standby(0, 0, 0), Diagnosis::default());
            seen.replication.role = role;
            let servers: Vec<_> = modes
                .chars()
                .map(|mode| InfoFields::of(&format!("cluster_enabled:{mode}")))
                .collect();
            examine_roles(&seen, servers.iter().map(|it| ("pod", it)), &mut found);
            assert_eq!(ids(&found), Vec::from_iter(expected), "{role:?} {modes}");
            let restores_feeder = found
                .findings
                .iter()
                .any(|it| it.advice.contains("needs the feeder"));
            assert_eq!(restores_feeder, expected == Some("no-master"));
            assert_eq!(
                servers.iter().any(|it| awaits_role(&seen, it)),
                expected.is_some()
            );
        }
    }
}
