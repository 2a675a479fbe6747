//! Runs a guard if it has work. A guard is an operation that protects the release's Kubernetes
//! objects while Helm applies a revision.

use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::ConfigMap;
use midships_client_kubernetes::{ApplyMode, Error};
use midships_engine::journal::Journal;
use midships_operations_guards::objects::reference;
use midships_operations_guards::{GuardOperation, GuardStage};
use serde_json::json;

use crate::engine::execution::PhaseExecution;
use crate::kubernetes::lookup::GUARD_JOURNAL;
use crate::output::failure::Failure;
use crate::run::environment::{Environment, Kubernetes};
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

/// Runs the operation of a stage. It takes the lease only if an object needs a change, or a killed run has left its plan open.
pub(crate) fn run(
    run: &JobRun<'_, impl Environment>,
    it: &InstalledRelease,
    stage: GuardStage,
) -> Result<(), Failure> {
    let (env, rollout) = (run.env, &it.rollout);
    let applies = match stage {
        // If the journal is missing, skip this stage. The post-upgrade Job runs it after Helm has
        // recreated the journal.
        GuardStage::Protect => !it.lacks_store,
        GuardStage::Install => rollout.rendering.has_install_store,
        GuardStage::Resize => it.live.outdated().next().is_some(),
        _ => true,
    };
    if !applies {
        return Ok(());
    }
    let identity = env.identity();
    let guard = GuardOperation::new(stage, rollout, &it.live, &identity);
    let has_steps = !guard.steps(&env.snapshot(&rollout.scope())?).is_empty();
    let has_open_plan = || {
        env.journal(GUARD_JOURNAL)
            .is_ok_and(|stored| Journal::verify(&stored).is_ok_and(|it| it.open().is_some()))
    };
    if stage != GuardStage::Install && (has_steps || has_open_plan()) {
        env.run_guard(&guard, &rollout.desired.full_name, &run.execution())?;
    } else if has_steps {
        let job = rollout.object("before");
        create_store(env, &job)?;
        let execution = PhaseExecution {
            tenure: None,
            ..run.execution()
        };
        env.run_guard(&guard, &job, &execution)?;
    }
    Ok(())
}

/// Helm creates the release's journal and lease only after the pre-install Job, which therefore has its own.
fn create_store(env: &impl Kubernetes, job: &str) -> Result<(), Error> {
    let owners = env.get::<Job>(job)?.as_ref().map(|job| [reference(job)]);
    for suffix in ["journal", "operations"] {
        let metadata = json!({"name": format!("{job}-{suffix}"), "ownerReferences": owners});
        let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata});
        env.apply::<ConfigMap>(map, ApplyMode::Normal)?;
    }
    Ok(())
}
