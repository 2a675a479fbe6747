//! Builds the shell commands that `doctor` suggests, adapted to the user's kubeconfig context and
//! to the tool that deploys the release.

use std::path::Path;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use midships_client_kubernetes::nodes::data_claim;
use midships_client_kubernetes::{ContextSelection, Pvc, pod_program};
use midships_model::condition::at;
use midships_model::fields::StorageMode;
use midships_model::fields::quantity::thousandths;
use midships_model::model::release_reference;

use super::difference::differences;
use super::finding::Remedy;
use super::observation::ReleaseSnapshot;
use super::rendered::RenderedObject;

/// Quotes a word from the cluster, whose control characters must not reach the terminal.
pub(super) fn quote(word: &str) -> String {
    midships_model::shell::quote(&word.replace(char::is_control, "?"))
}

/// Returns the `--kubeconfig` and `--context` flags for the context `named`, or else for the caller's.
fn cluster_flags(named: Option<&str>) -> String {
    let ContextSelection {
        kubeconfig,
        context,
        ..
    } = ContextSelection::current();
    let context = named.map(str::to_owned).or(context);
    let file = kubeconfig.map(|file| format!(" --kubeconfig {}", quote(&file.to_string_lossy())));
    let context = context.map(|context| format!(" --context {}", quote(&context)));
    file.into_iter().chain(context).collect()
}

/// Returns the command name under which the user runs the CLI. The console suggests the kubectl
/// plugin.
fn program() -> &'static str {
    let own = std::env::args_os().next().unwrap_or_default();
    let name = Path::new(&own).file_stem().unwrap_or_default();
    let known = ["midships", "midships-hook"]
        .into_iter()
        .find(|it| name == *it);
    known.unwrap_or("kubectl midships")
}

impl ReleaseSnapshot {
    /// Returns the release argument for CLI commands.
    pub(crate) fn reference(&self) -> String {
        release_reference(
            &self.desired.chart,
            &self.desired.release,
            &self.desired.full_name,
        )
    }

    /// Builds a midships CLI command for this release. `rest` is appended after the release
    /// argument.
    pub(crate) fn cli(&self, command: &str, rest: &str) -> String {
        let words = format!("{} {command} {} {rest}", program(), self.reference());
        format!(
            "{} -n {}{}",
            words.trim_end(),
            self.desired.namespace,
            cluster_flags(self.context.as_deref())
        )
    }

    /// A kubectl command in the release's namespace.
    pub(crate) fn kubectl(&self, words: &str) -> String {
        format!(
            "kubectl -n {}{} {words}",
            self.desired.namespace,
            cluster_flags(self.context.as_deref())
        )
    }

    /// A `midships upgrade` or `midships rollback` command for this release. Each word of `rest` begins with a space.
    fn change(&self, command: &str, rest: &str) -> String {
        format!(
            "midships {command} {}{rest} -n {}{}",
            self.desired.release,
            self.desired.namespace,
            cluster_flags(self.context.as_deref())
        )
    }

    /// Suggests the command that runs the post-upgrade Job again, which works with every deployment
    /// tool.
    pub(crate) fn reconcile(&self, advice: &str) -> Remedy {
        Remedy::fix(advice, self.cli("reconcile", ""))
    }

    /// Suggests the command that shows the log of a pod.
    pub(crate) fn read_log(&self, advice: &str, pod: &str) -> Remedy {
        Remedy::inspect(
            advice,
            self.kubectl(&format!("logs {pod} --all-containers --tail 30")),
        )
    }

    /// Suggests the command that lists the release's pods with their nodes.
    pub(crate) fn list_pods(&self, advice: &str) -> Remedy {
        Remedy::inspect(
            advice,
            self.kubectl(&format!(
                "get pods -o wide -l midships/cluster={}",
                self.desired.full_name
            )),
        )
    }

    /// Whether the Helm client deploys the release. Argo CD keeps no Helm record, and Flux would undo a manual change.
    pub(crate) fn is_from_helm(&self) -> bool {
        !self.helm.revisions.is_empty()
            && self.list().is_none()
            && self
                .sets
                .iter()
                .flatten()
                .all(|set| !set.labels().contains_key("helm.toolkit.fluxcd.io/name"))
    }

    /// Builds a `kubectl exec` command that runs `words` in a container.
    pub(crate) fn exec(&self, pod: &str, container: &str, words: &str) -> String {
        self.kubectl(&format!(
            "exec {} -c {} -- {words}",
            quote(pod),
            quote(container)
        ))
    }

    fn pod_named(&self, name: &str) -> Option<&Pod> {
        self.pods.iter().find(|pod| pod.name_any() == name)
    }

    /// Builds a command that runs `cli`, `salvage` or `start-without` in a container, in the form that its pod has.
    pub(crate) fn pod_command(
        &self,
        pod: &str,
        container: &str,
        name: &str,
        words: &[&str],
    ) -> String {
        let start = self.pod_named(pod).map_or_else(
            || pod_program::script(name),
            |pod| pod_program::command(pod, name),
        );
        let words = start
            .iter()
            .map(String::as_str)
            .chain(words.iter().copied());
        self.exec(
            pod,
            container,
            &words.map(quote).collect::<Vec<_>>().join(" "),
        )
    }

    /// Builds a command that prints a file of a container.
    pub(crate) fn print_file(&self, pod: &str, container: &str, path: &str) -> String {
        let program = if self.pod_named(pod).is_some_and(pod_program::runs_in) {
            &format!("{} inspect file", pod_program::PATH)
        } else {
            "cat"
        };
        self.exec(pod, container, &format!("{program} {}", quote(path)))
    }

    /// Builds a command that runs the server's own CLI in a container, with the release's
    /// credentials.
    pub(crate) fn client(&self, pod: &str, container: &str, words: &[&str]) -> String {
        self.pod_command(pod, container, "cli", words)
    }

    /// Returns `--force-conflicts` if Helm uses server-side apply, which otherwise refuses to take
    /// a field back from another field manager.
    fn force(&self) -> &'static str {
        if self.helm.is_server_side {
            " --force-conflicts"
        } else {
            ""
        }
    }

    /// Suggests the command that applies the current manifests again. Unless `needs_hooks` is set,
    /// the hooks run only after the apply, because a pre-upgrade Job may need the broken object.
    pub(crate) fn reapply(&self, advice: &str, needs_hooks: bool) -> Remedy {
        let tracked = self
            .maps
            .iter()
            .find_map(|map| map.annotations().get("argocd.argoproj.io/tracking-id"));
        match (
            &self.helm.applied,
            tracked.and_then(|id| id.split_once(':')),
        ) {
            (Some((number, _)), _) if self.is_from_helm() => {
                let force = self.force();
                if needs_hooks {
                    Remedy::fix(
                        advice,
                        self.change("rollback", &format!(" {number}{force}")),
                    )
                } else {
                    self.reconcile(advice)
                        .after(&self.change("rollback", &format!(" {number} --no-hooks{force}")))
                }
            }
            (_, Some((application, _))) => Remedy::fix(
                format!("{advice} If its PreSync hook fails, sync only these objects."),
                format!("argocd app sync {}", quote(&application.replace('_', "/"))),
            ),
            _ => Remedy::inspect(
                format!("{advice} Use the tool that deploys the release."),
                self.cli("status", ""),
            ),
        }
    }

    /// Suggests the command that rolls back to a Helm revision, with hooks.
    pub(crate) fn roll_back(&self, advice: &str, revision: Option<u64>) -> Remedy {
        match revision.filter(|_| self.is_from_helm()) {
            Some(revision) => Remedy::fix(
                advice,
                self.change("rollback", &format!(" {revision}{}", self.force())),
            ),
            None => Remedy::inspect(
                format!("{advice} Use the tool that deploys the release, with its hooks."),
                self.cli("status", ""),
            ),
        }
    }

    /// Returns the Helm revision whose manifests are in the cluster. If Helm has dropped it from
    /// the history, returns the last successful revision, which is the rollback to it.
    pub(crate) fn applied_revision(&self) -> Option<u64> {
        let is_kept = |number: &u64| self.helm.revisions.iter().any(|(kept, _)| kept == number);
        self.revision
            .filter(is_kept)
            .or_else(|| self.deployed_revision())
    }

    /// The last revision that succeeded.
    pub(crate) fn deployed_revision(&self) -> Option<u64> {
        let mut newest_first = self.helm.revisions.iter().rev();
        newest_first
            .find(|(_, status)| ["deployed", "superseded"].contains(&status.as_str()))
            .map(|(number, _)| *number)
    }

    /// Builds a `midships upgrade` command with the given `--set` flags. Returns `None` if Helm does
    /// not deploy the release, or for a parent chart or an offering, whose field paths differ.
    pub(crate) fn upgrade(&self, flags: &str) -> Option<String> {
        (self.is_from_helm() && self.helm.chart == self.desired.chart).then(|| {
            let is_edited = |it: &RenderedObject| {
                !it.live.is_null() && !differences(&it.wanted, &it.live, true).is_empty()
            };
            let force = if self.objects.iter().any(is_edited) {
                self.force()
            } else {
                ""
            };
            self.change("upgrade", &format!("{flags}{force}"))
        })
    }

    /// Suggests the command that sets one field of the Helm values.
    pub(crate) fn set_value(&self, advice: &str, field: &str, value: &str) -> Remedy {
        if let Some(command) =
            self.upgrade(&format!(" --set {}", quote(&format!("{field}={value}"))))
        {
            Remedy::fix(advice, command)
        } else {
            Remedy::inspect(
                format!("{advice} Set {field} to {value} in the values, and deploy them."),
                self.cli("topology", ""),
            )
        }
    }

    /// Suggests the command that doubles a quantity in the Helm values.
    pub(crate) fn double(&self, advice: &str, field: &str) -> Remedy {
        self.double_from(advice, field, None)
    }

    /// Suggests the command that sets a size to twice its current value, or to twice `actual` bytes
    /// if that is larger.
    fn double_from(&self, advice: &str, field: &str, actual: Option<u64>) -> Remedy {
        let bytes = at(&self.desired.values, field)
            .and_then(|value| thousandths(value.as_str()?))
            .map(|amount| amount / 1000)
            .max(actual.map(u128::from));
        match bytes.map(|bytes| (2 * bytes).div_ceil(1 << 20)) {
            Some(mebibytes) if mebibytes % 1024 == 0 => {
                self.set_value(advice, field, &format!("{}Gi", mebibytes / 1024))
            }
            Some(mebibytes) => self.set_value(advice, field, &format!("{mebibytes}Mi")),
            None => Remedy::inspect(advice, self.cli("topology", "")),
        }
    }

    /// Suggests the command that expands a full data volume. The new size is computed from the
    /// PVC's size, because an autoscaler may have expanded the PVC beyond the size in the values.
    pub(crate) fn expand(&self, pod: &str) -> Remedy {
        let section = self.section(pod);
        if self
            .values()
            .storage_of(section)
            .mode()
            .is(StorageMode::StorageClass)
        {
            let actual =
                data_claim(pod, &self.claims).and_then(|it| Pvc::from(it.clone()).requested);
            self.double_from(
                "Expand the volumes.",
                &format!("{section}.storage.size"),
                actual,
            )
        } else {
            Remedy::inspect(
                "The data is on the node's own disk. Free space there.",
                self.kubectl(&format!("get pod {pod} -o wide")),
            )
        }
    }
}
