//! Forwards to the crate `midships-actions`, which new code uses directly.

pub use midships_actions::{ACTION_JOURNAL, Action};

use crate::api::{Api, ReleaseRef, Result};

/// Starts an action, and returns the name of its Job.
///
/// # Errors
/// When the action does not fit the release, or the caller may not start it. Refusals that depend on the servers come from the Job.
pub async fn start(
    api: &impl Api,
    place: &ReleaseRef,
    action: Action,
    pod: Option<&str>,
) -> Result<String> {
    midships_actions::start(api, place, action, pod.as_slice(), false).await
}
