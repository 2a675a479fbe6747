//! A StatefulSet with HostPath volumes is pinned to the nodes that hold its data.

use midships_client_kubernetes::pinning::{self, Policy};
use midships_engine::step::Verdict;

use super::wait;
use crate::view::View;
use crate::vocabulary::Command;

pub(super) fn assess(cluster: &str, policy: &Policy, view: View<'_>) -> Verdict<Command> {
    match view
        .inventory(cluster)
        .map(|inventory| pinning::next(policy, inventory))
    {
        Ok(Verdict::Done) => Verdict::Done,
        Ok(Verdict::Act { commands, why }) => Verdict::Act {
            commands: commands.into_iter().map(Command::from).collect(),
            why,
        },
        Ok(Verdict::Wait { why, .. }) => wait(why),
        Ok(Verdict::Fail(problem)) => Verdict::Fail(problem),
        Err(unanswered) => wait(unanswered.why),
    }
}
