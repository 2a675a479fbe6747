//! The checks and the wait around `stopped`. The templates render zero replicas; the values keep the release's size.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_engine::remedy::Remedy::{Reapply, Upgrade};
use midships_engine::step::Problem;
use midships_model::change::{ChangeEffect, FieldChange};
use midships_model::description::ChartDescription;
use midships_model::fields::quantity::thousandths;
use midships_model::model::ChartModel;
use midships_model::tls_change;
use midships_questions_releases::long_stop;
use serde_json::Value;

use super::probe;
use crate::input::late_secrets;
use crate::output::failure::Failure;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

const CONSENT: &str = "allowDataLossOnStop";
/// The lease key that is set if the last stop has found that the pods could not start again.
const OBSTACLE: &str = "startObstacle";
/// How long a stop waits while the number of pods does not change. A large server takes minutes to
/// save its data.
const LIMIT: Duration = Duration::from_mins(30);
/// The top-level values whose changes can be applied without querying a server.
const UNCHECKED: &str = "alerts allowDataLossOnStop backup checkReplacements clusterAutoscaler commonAnnotations commonLabels \
    connectionSecret containerSecurityContext extraManifests extraServices grafanaDashboard hook imagePullSecrets imageRegistry logFiles \
    metrics minimumVolumeSize nameLabel networkPolicy platform podDisruptionBudget podSecurityContext selfHealing serviceAccount stopped";

/// Whether a change can be applied without running servers. Changes of pod settings and resources
/// are allowed, because the current ones may be what prevents a start.
fn is_safe(change: &FieldChange) -> bool {
    let amount = |value: &Value| thousandths(value.as_str()?);
    let lowers_memory =
        change.path.ends_with("limits.memory") && amount(&change.new) < amount(&change.old);
    let mut names = change.path.split('.');
    change.effect == ChangeEffect::Nothing
        || names
            .next()
            .is_some_and(|section| UNCHECKED.split(' ').any(|it| it == section))
        || (names.any(|name| ["pod", "resources", "labels", "annotations"].contains(&name))
            && !lowers_memory)
}

/// Whether a change could be the fix that lets the pods of a stopped release start again, although
/// it normally needs running servers.
fn may_remove_obstacle(change: &FieldChange) -> bool {
    let fields = ["limits.memory", "image.repository", "image.pullPolicy"];
    change.effect != ChangeEffect::Refused && fields.iter().any(|it| change.path.ends_with(it))
}

/// Refuses the changes that need running servers, such as those of size, version and password.
fn check_changes(changes: &[FieldChange], is_stopped_now: bool) -> Result<(), Problem> {
    let unsafe_changes = || changes.iter().filter(|change| !is_safe(change));
    if let Some(change) = unsafe_changes().find(|change| change.effect == ChangeEffect::Refused) {
        return Err(Problem::new(
            &change.path,
            "this change is not possible, whether the release runs or is stopped",
            "set it back to the applied value; `midships change` gives the reason",
        ));
    }
    let paths: Vec<_> = unsafe_changes().map(|it| it.path.as_str()).collect();
    if paths.is_empty() {
        return Ok(());
    }
    let remedy = if is_stopped_now {
        format!("keep the applied value, set stopped to false and {Upgrade}; then make this change")
    } else {
        format!("make this change first and {Upgrade}; then set stopped to true")
    };
    Err(Problem::new(
        paths.join(", "),
        "this change needs running servers",
        remedy,
    ))
}

/// Whether these values stop servers whose data is not on a volume, or cannot be checked.
fn loses_data(model: &ChartModel, wanted: &Value, description: &ChartDescription) -> bool {
    let mut unconfirmed = wanted.clone();
    (unconfirmed["stopped"], unconfirmed[CONSENT]) = (true.into(), false.into());
    let findings = model.check(&unconfirmed, None, description);
    !(model.fits)(&unconfirmed) || findings.iter().any(|it| it.rule == "stop-keeps-data")
}

/// Refuses a TLS change that is not possible across a stop. This release's servers all start with
/// the new settings, but those of a linked release do not.
fn check_tls(change: &FieldChange, it: &InstalledRelease) -> Result<(), Problem> {
    let old = it
        .rollout
        .applied_desired()
        .map_or(&Value::Null, |it| &it.values);
    tls_change::obstacle(old, &it.rollout.desired.values).map_or(Ok(()), |(text, _)| {
        Err(Problem::new(
            &change.path,
            "this change is not possible now",
            text,
        ))
    })
}

/// Refuses the changes that cannot accompany a stop or reach a stopped release.
pub(crate) fn check(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Problem> {
    let (tls, mut others): (Vec<_>, Vec<_>) = it
        .changes()?
        .into_iter()
        .partition(|it| it.path.starts_with("tls."));
    if it.was_stopped() && run.env.mark(OBSTACLE).is_some() {
        others.retain(|change| !may_remove_obstacle(change));
    }
    check_changes(&others, it.was_stopped())?;
    let tls_change = tls.iter().find(|it| {
        it.effect != ChangeEffect::Nothing && tls_change::FIELDS.contains(&it.path.as_str())
    });
    if let Some(change) = tls_change {
        check_tls(change, it)?;
    }
    if let Some(directory) = &run.access.tls
        && !(run.file.rendering.creates_secrets && late_secrets::is_empty(directory))
        && let Err(problem) = run.release.check_certificate(directory)
    {
        if !run.file.desired.is_stopped() || (tls_change.is_some() && !it.was_stopped()) {
            return Err(problem);
        }
        // An emergency stop must not depend on a Secret that it does not change.
        run.warn(&[format!(
            "the release cannot start with its TLS Secret yet: {}; {}",
            problem.why, problem.remedy
        )]);
    }
    let is_stale = !it.was_stopped() && it.had_consent_to_stop();
    if !is_stale || it.compare(|model, _, new, all| loses_data(model, new, all)) != Some(true) {
        return Ok(());
    }
    Err(Problem::new(
        CONSENT,
        "this stop would lose the data, and the field confirms that only in the upgrade that turns it on",
        format!(
            "{Upgrade} with it set to false and the release running; then set it to true together with stopped"
        ),
    ))
}

/// Refuses a stop if the same upgrade makes a change that would keep the pods from starting again.
/// Only warns if something else would prevent the start.
pub(crate) fn check_start(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let obstacle = match probe::check_start(run.env, it)? {
        (Some(own), None) if !it.is_rollback() => return Err(own.into()),
        (own, other) => own.or(other),
    };
    run.env
        .set_mark(OBSTACLE, if obstacle.is_some() { "true" } else { "" });
    let warning = obstacle.map(
        |Problem {
             object,
             why,
             remedy,
         }| {
            let why = why.replace(probe::NOT_STOPPED, "");
            format!("the release cannot start again yet: {object}: {why}; {remedy}")
        },
    );
    run.warn(warning.as_slice());
    Ok(())
}

/// The refusal of an action on a stopped release.
pub(crate) fn refusal_of_actions() -> Problem {
    Problem::new(
        "stopped",
        "the release is stopped",
        "set it to false and deploy it first",
    )
}

/// Warns of the data that the servers drop when they start after a long stop.
pub(crate) fn warn_of_losses(run: &JobRun<'_, impl Environment>, it: &InstalledRelease) {
    if let Some(since) = run.env.mark(long_stop::STOPPED_AT) {
        run.warn(&long_stop::losses(
            &it.rollout.desired,
            &since,
            run.env.time(),
        ));
    }
}

/// Returns when the release has no pods besides those of Jobs.
pub(crate) fn wait(env: &impl Environment, cluster: &str) -> Result<(), Failure> {
    let selector = format!("{CLUSTER_LABEL}={cluster},midships/component!=hook");
    let (mut count, mut changed) = (0, env.now());
    loop {
        let is_alive = |pod: &Pod| {
            !matches!(
                pod.status
                    .as_ref()
                    .and_then(|status| status.phase.as_deref()),
                Some("Failed" | "Succeeded")
            )
        };
        let pods = env.list_with(&selector, |pod: Pod| {
            is_alive(&pod).then_some(pod.metadata.name?)
        })?;
        let Some(first) = pods.first() else {
            return Ok(());
        };
        if pods.len() != count {
            env.log(&format!(
                "waiting for {} pods to stop, such as {first}",
                pods.len()
            ));
            (count, changed) = (pods.len(), env.now());
        } else if env.elapsed(changed) >= LIMIT {
            return Err(Problem::new(
                format!("pod {first}"),
                "it has not stopped",
                format!("check its node, and {Reapply}"),
            )
            .into());
        }
        env.pause(Duration::from_secs(1));
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_stop_loses_the_data_on_an_empty_dir() {
        for (name, storage) in [
            ("redis", "/persistence/storage/mode"),
            ("redis-sentinel", "/persistence/storage/mode"),
            ("redis-cluster", "/persistence/storage/mode"),
            ("rabbitmq", "/persistence/storage/mode"),
            ("rocketmq", "/brokers/storage/mode"),
        ] {
            let model = midships_model::charts::model(name).unwrap();
            let description = model.description().unwrap();
            for (mode, expected) in [("EmptyDir", true), ("StorageClass", false)] {
                let mut wanted = description.defaults().clone();
                *wanted.pointer_mut(storage).unwrap() = json!(mode);
                let found = loses_data(model, &wanted, &description);
                assert_eq!(found, expected, "{name} {mode}");
            }
        }
    }

    #[test]
    fn a_stop_never_advises_a_change_that_is_refused() {
        let model = midships_model::charts::model("redis").unwrap();
        let description = model.description().unwrap();
        let (old, mut new) = (description.defaults(), description.defaults().clone());
        new["persistence"]["storage"]["accessMode"] = json!("ReadWriteOncePod");
        let changes = model.assess(old, &new, &description);
        for is_stopped in [false, true] {
            let problem = check_changes(&changes.changes, is_stopped).unwrap_err();
            assert!(problem.remedy.starts_with("set it back"), "{problem:?}");
        }
    }

    #[test]
    fn only_changes_that_need_no_server_may_accompany_a_stop() {
        let model = midships_model::charts::model("redis-cluster").unwrap();
        let description = model.description().unwrap();
        let check = |pointer: &str, value: Value| {
            let (old, mut new) = (description.defaults(), description.defaults().clone());
            *new.pointer_mut(pointer).unwrap() = value;
            check_changes(&model.assess(old, &new, &description).changes, true).is_ok()
        };
        assert!(check("/server/resources/limits/memory", json!("64Gi")));
        assert!(check("/server/pod/nodeSelector", json!({"pool": "b"})));
        assert!(check("/hook/image/tag", json!("0.9.0")));
        assert!(!check("/server/resources/limits/memory", json!("64Mi")));
        assert!(!check("/shards/count", json!(4)));
        assert!(!check("/version", json!("redis-6.2")));
        assert!(!check("/persistence/mode", json!("None")));
    }
}
