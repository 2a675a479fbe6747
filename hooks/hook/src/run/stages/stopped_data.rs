//! Checks that the servers' data will outlast a stop, and that it has.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::fields::has_condition;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::remedy::Remedy::Upgrade;
use midships_engine::step::Problem;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_questions_releases::long_stop::{LAST_STOP, LOST_IN_STOP};
use serde::{Deserialize, Serialize};

use crate::families::counts::DataCount;
use crate::families::registration::Release;
use crate::input::arguments::{Action, SecretMounts};
use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::{JobRun, applied_file};

/// The lease key with the [`DataCountsAtStop`], from a stop until the next start.
const COUNTS: &str = "countsAtStop";
/// The time between the two readings that show how fast clients remove data.
const INTERVAL: Duration = Duration::from_secs(2);
/// How many times a start counts the data before it reports a shortfall. A server's statistics lag
/// by several seconds.
const READINGS: u32 = 8;
/// The maximum pod age at which the data counts are compared with those of the stop. Later, an
/// administrator's changes or a restart may hide why data is gone.
const LATEST_COMPARISON: SignedDuration = SignedDuration::from_hours(1);

/// The minimum counts that the next start must find, and the time at which they were taken.
#[derive(Deserialize, Serialize)]
struct DataCountsAtStop {
    seconds: i64,
    floors: BTreeMap<String, u64>,
}

/// Returns the release with the applied values, and the matching access. The stop may change TLS
/// settings that the running servers do not have yet.
fn running(
    run: &JobRun<'_, impl Environment>,
) -> Result<(Box<dyn Release>, SecretMounts), Failure> {
    let applied = applied_file(run.env, &run.file.desired.full_name)?;
    let (file, mut access) = (applied.as_ref().unwrap_or(&run.file), run.access.clone());
    access.tls.take_if(|_| !file.has_tls());
    Ok((run.env.release(file)?, access))
}

/// Refuses a stop that would lose data that only a running server has. A server that is down is
/// skipped, because it may be the reason for the stop.
///
/// This check also precedes a TLS change, after which the Job may be unable to query the servers
/// that it restarts.
pub(crate) fn check_risks(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let changes = it.changes().unwrap_or_default();
    if !run.file.desired.is_stopped() && !changes.iter().any(|it| it.path.starts_with("tls.")) {
        return Ok(());
    }
    let ((release, access), pods) = (running(run)?, &it.live.pods);
    let mut unfinished = release.save(&access, &Vec::from_iter(pods), true);
    let consent = if it.had_consent_to_stop() {
        "set allowDataLossOnStop to false first, and then to true together with stopped"
    } else {
        "set allowDataLossOnStop to true together with stopped"
    };
    for pod in pods {
        let unfinished = unfinished.remove(pod.name());
        match unfinished.map_or_else(|| release.stop_risk(&access, pod), |it| Ok(Some(it))) {
            Ok(None) => {}
            Ok(Some(risk)) if it.consents_to_stop() => run.warn(&[format!(
                "pod {} loses data in this stop: it {}",
                pod.name(),
                risk.evidence()
            )]),
            Ok(Some(risk)) => Err(risk.refusal(pod.name(), consent))?,
            Err(_) if !has_condition(pod, "Ready") => {}
            Err(_) => run.warn(&[format!(
                "cannot check that pod {} has all its data on disk",
                pod.name()
            )]),
        }
    }
    Ok(())
}

/// Records the minimum counts that the next start must find. Servers that do not respond are
/// skipped.
pub(crate) fn record_counts(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let (env, (release, access)) = (run.env, running(run)?);
    let mut floors = BTreeMap::new();
    if !it.consents_to_stop() {
        let earlier = release.counts(&access);
        let later = if earlier.iter().any(|count| count.uptime_seconds > 0) {
            env.pause(INTERVAL);
            release.counts(&access)
        } else {
            earlier.clone()
        };
        for count in later {
            if let Some(earlier) = earlier.iter().find(|it| it.name == count.name) {
                floors.insert(count.name.clone(), count.floor(earlier, INTERVAL));
            }
        }
    }
    floors.retain(|_, floor| *floor > 0);
    let seconds = env.time().as_second();
    let record = serde_json::json!(DataCountsAtStop { seconds, floors });
    env.set_mark(COUNTS, &record.to_string());
    Ok(())
}

/// Whether a server's statistics cover all client activity since the release started. `earlier` is
/// its pod when this run began.
fn has_whole_statistics(earlier: &Pod, now: &[Pod], time: Timestamp) -> bool {
    let created = earlier.metadata.creation_timestamp.as_ref();
    let has_restarted = |pod: &Pod| {
        let mut containers =
            (pod.status.iter()).flat_map(|it| it.container_statuses.iter().flatten());
        containers.any(|it| it.restart_count > 0)
    };
    let is_unbroken = |pod: &Pod| pod.uid() == earlier.uid() && !has_restarted(pod);
    created.is_none_or(|it| time.duration_since(it.0) < LATEST_COMPARISON)
        && (!has_condition(earlier, "Ready") || now.iter().any(is_unbroken))
}

/// Returns the minimum counts of the last stop. Returns none if that stop never happened, or
/// clients may have removed data unnoticed.
fn floors(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<BTreeMap<String, u64>, Failure> {
    let env = run.env;
    let record =
        (env.mark(COUNTS)).and_then(|text| serde_json::from_str::<DataCountsAtStop>(&text).ok());
    let Some(DataCountsAtStop { seconds, floors }) = record else {
        return Ok(BTreeMap::new());
    };
    let stopped = (env.mark(LAST_STOP)).and_then(|text| text.parse::<Timestamp>().ok());
    let pods = env.list(&format!("{CLUSTER_LABEL}={}", run.file.desired.full_name))?;
    let is_whole = |pod| has_whole_statistics(pod, &pods, env.time());
    if stopped.is_some_and(|time| time.as_second() >= seconds) && it.live.pods.iter().all(is_whole)
    {
        return Ok(floors);
    }
    env.log(
        "the servers have served since their start, so their data is not compared with the stop",
    );
    Ok(BTreeMap::new())
}

/// Describes each count that is too low.
fn shortfalls(
    run: &JobRun<'_, impl Environment>,
    mut floors: BTreeMap<String, u64>,
) -> Vec<String> {
    let mut found = BTreeMap::new();
    for reading in 0..READINGS {
        if floors.is_empty() {
            break;
        }
        if reading > 0 {
            run.env.pause(INTERVAL);
        }
        found = (run.release.counts(run.access).into_iter())
            .map(|count| (count.name.clone(), count))
            .collect();
        floors.retain(|name, floor| {
            (found.get(name)).is_none_or(|it: &DataCount| it.is_below(*floor))
        });
    }
    let describe = |(name, floor)| {
        let Some(DataCount { value, .. }) = found.get(&name) else {
            run.warn(&[format!("cannot compare the {name} with the stop")]);
            return None;
        };
        Some(format!("{value} {name}, but at least {floor} at the stop"))
    };
    floors.into_iter().filter_map(describe).collect()
}

/// Fails a start that finds less data than the stop recorded. Later runs only warn, because they
/// may be the repair.
pub(crate) fn compare_counts(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let env = run.env;
    if run.requested.action == Some(Action::Reconcile) && run.requested.accept_data_loss {
        env.set_mark(LOST_IN_STOP, "");
    }
    let new = shortfalls(run, floors(run, it)?);
    let earlier = env.mark(LOST_IN_STOP).into_iter();
    let all = earlier.chain(new.clone()).collect::<Vec<_>>().join("; ");
    env.set_mark(LOST_IN_STOP, &all);
    env.set_mark(COUNTS, "");
    let why = format!("the servers run, but have less data than before: {all}");
    let remedy = "restore the volumes or a backup if you need that data, and acknowledge the loss: run `reconcile` with --accept-data-loss";
    if !new.is_empty() {
        // This failure leaves the stop as the last successful revision. `--reuse-values` would
        // reuse its values and stop the release again, so warn the user.
        let first = format!(
            "first {Upgrade} with stopped set to false again, or reused values would stop the release. Then"
        );
        return Err(Problem::new("the start", why, format!("{first} {remedy}")).into());
    }
    if !all.is_empty() {
        run.warn(&[format_problem(&Problem::new(
            "an earlier start",
            why,
            remedy,
        ))]);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn released_stop_counts_open() {
        let releases = std::fs::read_dir("tests/released").unwrap().flatten();
        let leases = releases.flat_map(|it| std::fs::read_dir(it.path().join("leases")));
        let paths: Vec<_> = (leases.flatten().flatten().map(|it| it.path()))
            .filter(|path| path.to_string_lossy().ends_with("-stopped.json"))
            .collect();
        assert!(!paths.is_empty());
        for path in paths {
            let lease: serde_json::Value =
                serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
            let text = lease["data"][COUNTS].as_str().unwrap();
            let opened: DataCountsAtStop = serde_json::from_str(text).unwrap();
            let stored: serde_json::Value = serde_json::from_str(text).unwrap();
            assert_eq!(json!(opened.seconds), stored["seconds"]);
            assert_eq!(json!(opened.floors), stored["floors"]);
        }
    }

    #[test]
    fn a_server_that_has_served_and_then_restarted_is_not_compared() {
        let pod = |(uid, ready, restarts): (&str, &str, u32)| -> Pod {
            let container = json!({"name": "a", "restartCount": restarts, "ready": true, "image": "", "imageID": ""});
            let status = json!({"conditions": [{"type": "Ready", "status": ready}], "containerStatuses": [container]});
            let metadata = json!({"uid": uid, "creationTimestamp": "2030-01-01T00:00:00Z"});
            from_value(json!({"metadata": metadata, "status": status})).unwrap()
        };
        for (earlier, now, hour, expected) in [
            (("a", "True", 0), ("a", "True", 0), 0, true),
            (("a", "False", 0), ("b", "True", 2), 0, true),
            (("a", "True", 0), ("b", "True", 0), 0, false),
            (("a", "True", 1), ("a", "True", 1), 0, false),
            (("a", "True", 0), ("a", "True", 0), 2, false),
        ] {
            let time = format!("2030-01-01T0{hour}:10:00Z").parse().unwrap();
            assert_eq!(
                has_whole_statistics(&pod(earlier), &[pod(now)], time),
                expected
            );
        }
    }
}
