//! Records the result of a run, for later runs, `doctor` and the alerts.

use k8s_openapi::api::core::v1::ConfigMap;
use midships_actions::checks::UPGRADE_STARTED;
use midships_client_kubernetes::{Error, degradation};
use midships_engine::remedy::Remedy::Reapply;
use midships_operations_guards::{ReleaseObjectSnapshot, undrained};
use midships_questions_releases::long_stop;

use crate::engine::succession::{JobTrigger, UPGRADE_REFUSED};
use crate::run::consent;
use crate::run::environment::Environment;
use crate::run::installation::InstalledRelease;
use crate::run::job::JobRun;

/// Records the consent to data loss as used, so that a `discard…` field that stays on does not
/// allow a later loss.
pub(crate) fn consent_used(run: &JobRun<'_, impl Environment>) {
    if let Some(mark) = run.consent.mark_after_use() {
        run.env.set_mark(consent::MARK, mark);
    }
}

/// Records that this upgrade was refused, so that a Job which has yielded to it can continue.
pub(crate) fn refusal(run: &JobRun<'_, impl Environment>) {
    let is_pre_upgrade = |it: &InstalledRelease| it.trigger() == Some(JobTrigger::PreUpgrade);
    if run.when(is_pre_upgrade).is_some()
        && let Some(started) = run.env.mark(UPGRADE_STARTED)
    {
        run.env.set_mark(UPGRADE_REFUSED, &started);
    }
}

/// Records a successful run in the ConfigMap `FULLNAME-synced`. The alert `HooksSkipped` compares
/// its `resourceVersion` with that of the applied values.
pub(crate) fn success(env: &impl Environment, it: &InstalledRelease) -> Result<(), Error> {
    let rollout = &it.rollout;
    let live = if undrained(rollout, &it.live).is_empty() {
        ReleaseObjectSnapshot::default()
    } else {
        env.snapshot(&rollout.scope())?
    };
    let undrained = undrained(rollout, &live);
    for name in &undrained {
        env.log(&format!(
            "WARNING: StatefulSet {name} is not in the values but may hold data; to drain it, {Reapply}"
        ));
    }
    if undrained.is_empty() && rollout.rendering.records_success {
        let patch = serde_json::json!({"data": {"time": env.time().to_string()}});
        env.patch::<ConfigMap>(&rollout.object("synced"), patch)?;
    }
    Ok(())
}

/// Records the digest of the reconciled values, and the time of a stop. `doctor` compares the
/// digest with the applied values to detect skipped hooks, even without alerts.
pub(crate) fn reconciled(run: &JobRun<'_, impl Environment>) {
    let env = run.env;
    env.set_mark(degradation::RECONCILED, &run.file.digest);
    if !run.file.desired.is_stopped() {
        env.set_mark(long_stop::STOPPED_AT, "");
    } else if env.mark(long_stop::STOPPED_AT).is_none() {
        let now = env.time().to_string();
        env.set_mark(long_stop::STOPPED_AT, &now);
        env.set_mark(long_stop::LAST_STOP, &now);
    }
}
