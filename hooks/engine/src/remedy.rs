//! The parts of an error's advice (its remedy) that depend on the tool that deploys the release.

use std::fmt;
use std::sync::{PoisonError, RwLock};

/// The tool that deploys a release.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DeploymentTool {
    /// The Helm client.
    Helm,
    /// Argo CD, or another tool that renders the chart without a cluster.
    ArgoCd,
    /// Flux's helm-controller.
    Flux,
}

/// The release and deployment tool that the advice in error messages refers to.
#[derive(Clone, Debug)]
pub struct RemedyContext {
    deployer: DeploymentTool,
    /// The arguments of `midships rollback` that select the applied revision.
    applied: Option<String>,
}

/// The release that this process works on. It is global, so that steps can word the advice in their
/// error messages without storing the release in the journal.
static CURRENT: RwLock<RemedyContext> = RwLock::new(RemedyContext::by(DeploymentTool::Helm));

impl RemedyContext {
    /// Describes a release that `deployer` manages, without the release's name or revision.
    #[must_use]
    pub const fn by(deployer: DeploymentTool) -> Self {
        Self {
            deployer,
            applied: None,
        }
    }

    /// Names the release and the revision whose manifests are in the cluster.
    #[must_use]
    pub fn of(mut self, release: &str, namespace: &str, revision: Option<u64>) -> Self {
        let revision = revision.map_or_else(|| "REVISION".to_owned(), |number| number.to_string());
        self.applied = Some(format!("{release} {revision} -n {namespace}"));
        self
    }

    /// Makes this the release that every [`Remedy`] in this process refers to when it is displayed.
    pub fn make_current(self) {
        *CURRENT.write().unwrap_or_else(PoisonError::into_inner) = self;
    }

    /// The instruction to the user for an action, in the imperative.
    #[must_use]
    pub(crate) fn render(&self, remedy: Remedy) -> String {
        let applied = self.applied.as_deref().unwrap_or("RELEASE REVISION");
        match (remedy, self.deployer) {
            (Remedy::Upgrade, DeploymentTool::Helm) => "run `midships upgrade`",
            (Remedy::Upgrade, _) => "sync",
            (Remedy::Rollback, DeploymentTool::Helm) => "run `midships rollback`",
            (Remedy::Rollback, _) => "revert the commit",
            // Advise a rollback to the current revision. `helm upgrade` with reused values would
            // take those of the last successful revision, and so undo a change that timed out.
            (Remedy::Reapply, DeploymentTool::Helm) => {
                return format!(
                    "apply the current revision again with `midships rollback {applied}`"
                );
            }
            (Remedy::Reapply, DeploymentTool::ArgoCd) => "sync again",
            (Remedy::Reapply, DeploymentTool::Flux) => "run `flux reconcile helmrelease --force`",
            (Remedy::SkipHooks, DeploymentTool::Helm) => "run the Helm command with --no-hooks",
            (Remedy::SkipHooks, DeploymentTool::ArgoCd) => "sync with `--strategy apply`",
            (Remedy::SkipHooks, DeploymentTool::Flux) => "sync with `upgrade.disableHooks`",
            (Remedy::UndoTransfer, DeploymentTool::Helm) => "helm uninstall",
            (Remedy::UndoTransfer, _) => "action: TakeBack",
        }
        .to_owned()
    }
}

impl DeploymentTool {
    /// The tool of the current [`RemedyContext`].
    #[must_use]
    pub fn current() -> Self {
        CURRENT
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .deployer
    }
}

/// An action that the user takes with the deployment tool. It displays as an instruction for the
/// current [`RemedyContext`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Remedy {
    /// Deploy new values.
    Upgrade,
    /// Return to an earlier revision.
    Rollback,
    /// Run the hooks again with the applied values.
    Reapply,
    /// Repeat a deployment without its hooks.
    SkipHooks,
    /// Undo a transfer of RocketMQ topics.
    UndoTransfer,
}

impl fmt::Display for Remedy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(
            &CURRENT
                .read()
                .unwrap_or_else(PoisonError::into_inner)
                .render(*self),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::Remedy::{Reapply, Rollback, SkipHooks, UndoTransfer, Upgrade};
    use super::*;

    #[test]
    fn gitops_tools_get_no_helm_command() {
        for deployer in [DeploymentTool::ArgoCd, DeploymentTool::Flux] {
            for remedy in [Upgrade, Rollback, Reapply, SkipHooks, UndoTransfer] {
                let text = RemedyContext::by(deployer)
                    .of("orders", "shop", Some(2))
                    .render(remedy);
                assert!(
                    !text.contains("helm ")
                        && !text.contains("midships ")
                        && !text.contains("--no-hooks"),
                    "{text}"
                );
            }
        }
    }

    #[test]
    fn a_repair_names_the_applied_revision_and_reuses_no_values() {
        let text = RemedyContext::by(DeploymentTool::Helm)
            .of("orders", "shop", Some(2))
            .render(Reapply);
        assert!(
            text.ends_with("`midships rollback orders 2 -n shop`"),
            "{text}"
        );
    }
}
