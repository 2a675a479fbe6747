//! Precondition checks and error messages that both the CLI command of an action and its Job use.

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use midships_client_kubernetes::fields::has_condition;
use midships_client_kubernetes::{UserFacingError, nodes};
use midships_engine::journal::Journal;
use midships_engine::step::Problem;
use midships_engine::world::StoredJournal;

/// The prefix of the names of the operations that perform rolling restarts.
pub const RESTARTS: &str = "restart_";
/// The key in the release's Lease that stores the creation time of the last pre-upgrade Job.
pub const UPGRADE_STARTED: &str = "upgradeStartedMilliseconds";

/// Returns an error if the journal has an unfinished operation, because that operation may depend
/// on which pods are masters. Operations whose names start with `own` are ignored.
#[must_use]
pub fn open_plan(journal: &StoredJournal, own: Option<&str>) -> Option<Problem> {
    let journal = match Journal::verify(journal) {
        Ok(journal) => journal,
        Err(error) => {
            return Some(Problem::new(
                "journal",
                error,
                "run `reconcile` first, which says how to repair it",
            ));
        }
    };
    let operation = &journal.open()?.plan.operation;
    let is_harmless =
        operation == "rebalance_leaders" || own.is_some_and(|own| operation.starts_with(own));
    (!is_harmless).then(|| {
        Problem::new(
            format!("operation {operation}"),
            "it is unfinished",
            "wait for its Job, or run `reconcile` first",
        )
    })
}

/// Returns the first ready pod whose PVC is being deleted. Such a pod loses its data when it
/// restarts.
#[must_use]
pub fn doomed_pod<'a>(pods: &'a [Pod], claims: &[PersistentVolumeClaim]) -> Option<&'a str> {
    let serving = pods
        .iter()
        .filter(|pod| has_condition(pod, "Ready") && pod.metadata.deletion_timestamp.is_none());
    let is_deleted = |claim: &PersistentVolumeClaim| claim.metadata.deletion_timestamp.is_some();
    serving
        .filter_map(|pod| pod.metadata.name.as_deref())
        .find(|pod| nodes::data_claim(pod, claims).is_some_and(is_deleted))
}

/// Builds the error that refuses to restart or stop servers while a ready pod's PVC is being
/// deleted. [`doomed_pod`] finds such a pod.
#[must_use]
pub fn doomed_volume(pod: &str) -> Problem {
    Problem::new(
        format!("pod {pod}"),
        "its PVC is being deleted, so it loses its data at its next restart, and must not become a master",
        "run `rebuild` for it first",
    )
}

/// Builds the error that refuses an action while the pre-upgrade Job runs.
#[must_use]
pub fn upgrade_in_progress(full_name: &str) -> Problem {
    Problem::new(
        format!("Job {full_name}-before"),
        "an upgrade or a rollback is in progress, and actions yield to it",
        "run this command again when it has finished. If it is stuck, delete that Job first",
    )
}

pub(crate) fn conflict(problem: &Problem) -> UserFacingError {
    UserFacingError::conflict(format!(
        "{}: {}; {}",
        problem.object, problem.why, problem.remedy
    ))
}
