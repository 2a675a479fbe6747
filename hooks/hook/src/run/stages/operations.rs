//! Selects and runs the family's own operations.

use std::collections::BTreeSet;

use midships_client_kubernetes::degradation;
use midships_operations_guards::objects::ObjectMetadataAccess;
use midships_operations_guards::{HelmRollout, ReleaseObjectSnapshot, assume_relabeled};
use midships_questions_releases::memory_limits::LoweredLimit;

use super::live_settings;
use crate::engine::session::ReleaseSession;
use crate::families::registration::{OperationScope, RunContext};
use crate::input::arguments::{Action, Phase};
use crate::output::failure::Failure;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

/// The servers' memory limit, if it is below that of the values. Outdated pods are ignored, because
/// they still have the previous limit.
fn lowered_limit(rollout: &HelmRollout, live: &ReleaseObjectSnapshot) -> Option<LoweredLimit> {
    let outdated: BTreeSet<_> = live.outdated().map(|(_, pod, _)| pod.uid()).collect();
    let current = || live.pods.iter().filter(|pod| !outdated.contains(pod.uid()));
    let limit = LoweredLimit::lowest(&rollout.desired.values, current())?;
    // In the pre-upgrade phase, the pods still have the previous limit. Return it only if the
    // upgrade keeps the limit, because the actual limit of new pods is not known yet.
    let is_unchanged = rollout.applied.as_ref().is_none_or(|applied| {
        let old = applied.desired.as_ref();
        old.and_then(|old| LoweredLimit::lowest(&old.values, current())) == Some(limit)
    });
    is_unchanged.then_some(limit)
}

fn limit_at_start(run: &JobRun<'_, impl Environment>) -> Option<LoweredLimit> {
    let it = run.installation.as_ref()?;
    lowered_limit(&it.rollout, &it.live)
}

/// Connects to the servers, for the operations of a phase.
pub(crate) fn connect(
    run: &JobRun<'_, impl Environment>,
    phase: Phase,
    scope: OperationScope,
) -> Result<Box<dyn ReleaseSession>, Failure> {
    connect_within(run, phase, scope, limit_at_start(run))
}

fn connect_within(
    run: &JobRun<'_, impl Environment>,
    phase: Phase,
    scope: OperationScope,
    memory_limit: Option<LoweredLimit>,
) -> Result<Box<dyn ReleaseSession>, Failure> {
    run.env.release(&run.file)?.connect(&RunContext {
        clock: run.env.execution(phase).clock,
        access: run.access,
        phase: Some(phase),
        is_run: true,
        scope,
        skips_restarts: phase == Phase::After
            && run.when(|it| it.doomed_volume().is_some()).is_some(),
        has_deleted_claim: run.when(InstalledRelease::has_deleted_claim).is_some(),
        memory_limit,
        given_up: run.consent.given_up.as_ref(),
        unchanged_settings: &run.unchanged_settings,
    })
}

/// Runs the operations of the run's phase.
pub(crate) fn operate(run: &JobRun<'_, impl Environment>) -> Result<(), Failure> {
    connect(run, run.phase, scope(run))?.run(&run.execution())?;
    let Some(InstalledRelease { rollout, .. }) = run.when(|_| run.phase == Phase::After) else {
        return Ok(());
    };
    // Read the memory limits again, because pods that started during the operations may need other
    // memory settings. A pod's actual limit is known only after admission.
    let live = assume_relabeled(rollout, run.env.snapshot(&rollout.scope())?);
    let limit = lowered_limit(rollout, &live);
    if let Some(LoweredLimit { real, declared, .. }) = limit {
        run.warn(&[format!(
            "a server's memory limit is {real}Mi instead of {declared}Mi, so its memory settings are reduced in proportion"
        )]);
    }
    if run.release.adapts_to_memory_limit() && limit != limit_at_start(run) {
        connect_within(run, run.phase, scope(run), limit)?.run(&run.execution())?;
    }
    Ok(())
}

fn scope(run: &JobRun<'_, impl Environment>) -> OperationScope {
    let heals_restarts = |it: &InstalledRelease| {
        let desired = &it.rollout.desired;
        run.is_scheduled()
            && desired.view().self_healing().restarts()
            // Self-healing restarts pods unattended, so allow that only if a restart loses no data.
            && midships_model::charts::restart_refusal(&desired.chart, &desired.values).is_none()
            // Restart pods only if the hooks have reconciled the current values. If the hooks were
            // skipped, the new pod template has passed none of the pre-upgrade checks.
            && run.env.mark(degradation::RECONCILED).as_ref() == Some(&run.file.digest)
            // A restart would undo a change by hand that the server's data needs.
            && (it.pending_restarts().is_empty()
                || live_settings::kept(run, it).is_ok_and(|found| {
                    found.unread.is_empty() && found.settings.iter().all(|it| !it.blocks_restart)
                }))
    };
    match run.requested.action {
        Some(Action::Rebalance) => OperationScope::Rebalance,
        Some(Action::Reconcile) => OperationScope::Reconcile,
        _ if run.when(heals_restarts).is_some() => OperationScope::HealingRestarts,
        _ => OperationScope::Usual,
    }
}

/// Makes the servers that this run may restart save their data, so that the check before each
/// eviction detects a failed save. Refuses the restart if a save does not end in time.
pub(crate) fn save_data(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let pods = it.pending_restarts();
    if !pods.is_empty() && (!run.is_scheduled() || scope(run) == OperationScope::HealingRestarts) {
        let mut unfinished = run.release.save(run.access, &pods, false);
        if let Some((pod, risk)) = unfinished.pop_first() {
            return Err(risk.refusal_of_restart(&pod).into());
        }
    }
    Ok(())
}

/// Restarts the servers that lack a renewed certificate, if self-healing may restart servers.
pub(crate) fn load_certificate(run: &JobRun<'_, impl Environment>) -> Result<(), Failure> {
    if scope(run) == OperationScope::HealingRestarts {
        run.release.load_certificate(run.access)?;
    }
    Ok(())
}

/// Lets clients connect again if an upgrade has turned off an unfinished restore. Such a restore is
/// recognized by its Job, which still exists.
pub(crate) fn admit_clients(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
) -> Result<(), Failure> {
    let restore = it.rollout.object("restore");
    if it.live.jobs.iter().any(|job| job.name() == restore) {
        run.env.abandon_restore(&run.file)?;
    }
    Ok(())
}
