//! The checks that need only the release's Kubernetes objects.

use midships_actions::checks::{RESTARTS, open_plan};
use midships_engine::step::Problem;
use midships_engine::world::StoreFault;
use midships_model::version::numbers;
use midships_operations_guards::checks::{foreign_services, rename};
use midships_operations_guards::volumes::moves;

use crate::input::arguments::{Action, Phase};
use crate::output::failure::Failure;
use crate::output::log::format_problem;
use crate::run::environment::{Environment, Kubernetes};
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

/// Runs the checks that the chart's templates can make only with Helm's `lookup` function, which
/// finds nothing under Argo CD.
pub(crate) fn rendering(
    env: &impl Environment,
    installation: &InstalledRelease,
) -> Result<(), Failure> {
    let InstalledRelease { rollout, live, .. } = installation;
    // Under Argo CD, check whether the release was renamed or switched to another chart, because
    // the first such sync would start empty servers.
    if env.is_offline() && rollout.applied.is_some() {
        let job = env.get(&rollout.object("before"))?.unwrap_or_default();
        let others = env.list(&rename::selector(rollout))?;
        if let Some(warning) = rename::check(rollout, live, &job, &others)? {
            env.log(&format!("WARNING: {warning}"));
        }
    }
    // Refuse a first install if an unrelated Service would select its pods and send traffic to
    // them.
    if live.is_empty() && !rollout.rendering.pod_labels.is_empty() {
        for service in env.list("")? {
            if let Some(selector) = foreign_services::matching(rollout, &service) {
                foreign_services::check(rollout, &service, &selector, &env.list(&selector)?)?;
            }
        }
    }
    if env.is_offline() {
        installation.check_defaults()?;
        installation.check_advisories()?;
    }
    Ok(())
}

/// If the release returns to earlier values, warns about the changes that this undoes and about
/// those that stay on the servers. Refuses a rollback after which the servers would still reject
/// clients.
pub(crate) fn leftovers(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    run.warn(it.describe_return().as_slice());
    let applied = it.rollout.applied_desired();
    let Some(applied) = applied.filter(|_| it.is_rollback() || it.is_return) else {
        return Ok(());
    };
    let changes = it.changes().unwrap_or_default();
    let found = run
        .release
        .leftovers(&changes, applied.view(), run.access)?;
    run.warn(found.warning().as_slice());
    match found.obstacle {
        // Refuse only if the applied revision was reconciled, so that a failed upgrade can always
        // be rolled back.
        Some(problem) if it.is_rollback() && it.was_reconciled => Err(problem.into()),
        _ => Ok(()),
    }
}

/// Refuses a tag that the chart has chosen if a server runs a later patch of that series. A rollback restores a tag that has run before.
pub(crate) fn patch_release(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Problem> {
    match &it.rollout.rendering.exact_tag {
        Some(tag) if run.phase == Phase::Before && !it.is_rollback() && !it.is_return => {
            require_no_older_patch(tag, run.release.running_versions(run.access))
        }
        _ => Ok(()),
    }
}

fn require_no_older_patch(tag: &str, running: Vec<(String, String)>) -> Result<(), Problem> {
    let chosen = numbers(tag);
    let is_later =
        |version: &str| numbers(version).get(..2) == chosen.get(..2) && numbers(version) > chosen;
    let later = running.into_iter().filter(|(_, version)| is_later(version));
    later
        .max_by_key(|(_, version)| numbers(version))
        .map_or(Ok(()), |(pod, version)| {
            Err(Problem::new(
                "server.image.exactTag",
                format!("this chart would run {tag}, but pod {pod} already runs {version}"),
                format!("set server.image.tag to {version}, or use a newer chart"),
            ))
        })
}

/// Refuses an action while the journal has an unfinished operation, unless that operation's name
/// starts with `own`.
pub(crate) fn unfinished(
    env: &impl Kubernetes,
    own: Option<&str>,
) -> Result<Option<Problem>, Failure> {
    match env.journal("") {
        Ok(stored) => Ok(open_plan(&stored, own)),
        Err(StoreFault::Missing { .. }) => Ok(None),
        Err(fault) => Err(Failure::Crash(format!(
            "cannot read the journal: {fault:?}"
        ))),
    }
}

/// Refuses an action while a plan is unfinished. A retried restart Job may resume its own plan.
pub(crate) fn no_open_plan(run: &JobRun<'_, impl Environment>) -> Result<(), Failure> {
    let own = (run.requested.action == Some(Action::Restart)).then_some(RESTARTS);
    unfinished(run.env, own)?.map_or(Ok(()), |problem| Err(problem.into()))
}

/// Refuses a restart or stop of servers while a PVC is being deleted. A rollback, an upgrade that
/// adds replicas, and an upgrade while a server is down only get a warning, because rebuilding that
/// pod may depend on them.
pub(crate) fn deleted_claims(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let Some(problem) = it.doomed_volume() else {
        return Ok(());
    };
    let stops = run.file.desired.is_stopped();
    if moves(&it.rollout, &it.live).iter().any(|one| one.is_marked) && !stops {
        // An interrupted volume replacement has deleted the PVC on purpose, and this run resumes
        // it.
        return Ok(());
    }
    let is_refused = match run.phase {
        Phase::After => !it.pending_restarts().is_empty(),
        _ => stops || (it.is_serving() && !it.is_rollback() && !it.adds_replicas()),
    };
    if is_refused {
        return Err(problem.into());
    }
    run.warn(&[format_problem(&problem)]);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_later_patch_of_the_same_series_refuses_the_charts_tag() {
        let check = |versions: &[&str]| {
            let running = versions
                .iter()
                .map(|it| ("pod".to_owned(), (*it).to_owned()));
            require_no_older_patch("7.2.17", running.collect())
        };
        assert_eq!(
            check(&["7.2.9", "7.2.17", "7.0.20", "7.4.1", "7.2", ""]),
            Ok(())
        );
        let problem = check(&["7.2.18", "7.2.100", "7.2.9"]).unwrap_err();
        assert!(
            problem.remedy.contains("server.image.tag to 7.2.100"),
            "{problem:?}"
        );
    }
}
