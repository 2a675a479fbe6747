//! The tool that deploys the release. Remedies are written for Helm, and translated for `GitOps` tools on output.

use std::sync::atomic::{AtomicBool, Ordering};

/// What to say when only Argo CD can end the sync.
pub const SYNC_ADVICE: &str = "Argo CD applies no new commit during a sync, and can wait for unhealthy pods indefinitely. End it with \
                               `argocd app terminate-op APP`, or set controller.sync.timeout.seconds in argocd-cmd-params-cm";

/// Helm phrases and their `GitOps` equivalents, longest first.
const PHRASES: [(&str, &str); 13] = [
    (
        "`helm upgrade --reuse-values` (add --no-hooks only if that is refused too)",
        "a sync",
    ),
    (
        "run the same upgrade with --no-hooks",
        "sync without hooks (Argo CD: `--strategy apply`; Flux: `upgrade.disableHooks`)",
    ),
    ("run `helm upgrade` on", "sync"),
    ("run `helm upgrade`", "sync"),
    ("run helm upgrade", "sync"),
    ("run Helm again", "sync again"),
    ("run `helm rollback`", "revert the commit"),
    ("run helm rollback", "revert the commit"),
    ("`helm rollback`", "revert the commit"),
    ("helm rollback", "revert the commit"),
    ("`helm upgrade`", "a sync"),
    ("helm upgrade", "a sync"),
    ("helm uninstall", "action: TakeBack"),
];

static IS_FLUX: AtomicBool = AtomicBool::new(false);

/// Whether the chart was rendered without a cluster, as Argo CD does. There is then no Helm release, and `lookup` found nothing.
pub fn is_offline() -> bool {
    std::env::var_os("MIDSHIPS_RENDERED_OFFLINE").is_some()
}

/// Records that Flux manages the release, which only the live objects show.
pub fn set_flux() {
    IS_FLUX.store(true, Ordering::Relaxed);
}

/// Whether changes are made in Git.
pub fn is_gitops() -> bool {
    is_offline() || IS_FLUX.load(Ordering::Relaxed)
}

/// A message with advice that fits the tool.
pub fn adapt(message: &str) -> String {
    if is_gitops() {
        for_gitops(message)
    } else {
        message.to_owned()
    }
}

fn for_gitops(message: &str) -> String {
    PHRASES
        .iter()
        .fold(message.to_owned(), |message, (helm, gitops)| {
            message.replace(helm, gitops)
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gitops_advice_names_no_helm_command() {
        for (helm, gitops) in [
            (
                "run `helm upgrade` with corrected values or `helm rollback`",
                "sync with corrected values or revert the commit",
            ),
            (
                "then run helm upgrade with working values, or helm rollback",
                "then sync with working values, or revert the commit",
            ),
            (
                "run helm rollback, or fix the cause",
                "revert the commit, or fix the cause",
            ),
            ("run `helm upgrade` on the target", "sync the target"),
        ] {
            assert_eq!(for_gitops(helm), gitops);
        }
    }
}
