//! Selects and runs the family's own operations.

use midships_client_kubernetes::degradation;
use midships_operations_guards::objects::Object;

use crate::engine::session::Session;
use crate::families::registration::{Context, Scope};
use crate::input::arguments::{Action, Phase};
use crate::output::failure::Failure;
use crate::run::environment::Environment;
use crate::run::installation::Installation;
use crate::run::job::Run;

/// Connects to the servers, for the operations of a phase.
pub fn connect(
    run: &Run<'_, impl Environment>,
    phase: Phase,
    scope: Scope,
) -> Result<Box<dyn Session>, Failure> {
    run.env.release(&run.file)?.connect(&Context {
        clock: run.env.execution(phase).clock,
        access: run.access,
        manifest: &run.file.rendering.values,
        phase: Some(phase),
        is_run: true,
        scope,
        skips_restarts: phase == Phase::After
            && run.when(|it| it.doomed_volume().is_some()).is_some(),
        has_deleted_claim: run.when(Installation::has_deleted_claim).is_some(),
        given_up: run.consent.given_up.as_ref(),
    })
}

/// Runs the operations of the run's phase.
pub fn operate(run: &Run<'_, impl Environment>) -> Result<(), Failure> {
    connect(run, run.phase, scope(run))?.run(&run.execution())
}

fn scope(run: &Run<'_, impl Environment>) -> Scope {
    let heals_restarts = |Installation { rollout, .. }: &Installation| {
        let desired = &rollout.desired;
        run.is_scheduled()
            && rollout.rendering.heals_restarts()
            // Nobody has asked for this restart, so it must not lose data.
            && midships_actions::restart::refusal(&desired.chart, &desired.values).is_none()
            // Pods that are outdated because of values whose hooks were skipped have passed none of the checks.
            && run.env.mark(degradation::RECONCILED).as_ref() == Some(&run.file.digest)
    };
    match run.requested.action {
        Some(Action::Rebalance) => Scope::Rebalance,
        Some(Action::Reconcile) => Scope::Reconcile,
        _ if run.when(heals_restarts).is_some() => Scope::HealingRestarts,
        _ => Scope::Usual,
    }
}

/// Restarts the servers that lack a renewed certificate, if self-healing may restart servers.
pub fn load_certificate(run: &Run<'_, impl Environment>) -> Result<(), Failure> {
    if scope(run) == Scope::HealingRestarts {
        run.release.load_certificate(run.access)?;
    }
    Ok(())
}

/// The Job of a restore that has been turned off still exists if it did not finish.
pub fn admit_clients(run: &Run<'_, impl Environment>, it: &Installation) -> Result<(), Failure> {
    let restore = it.rollout.object("restore");
    if it.live.jobs.iter().any(|job| job.name() == restore) {
        run.env.abandon_restore(&run.file)?;
    }
    Ok(())
}
