//! `cli`: opens a server's own client in one of the release's pods.

use std::io::IsTerminal;
use std::os::unix::process::CommandExt;
use std::process::Command;

use clap::Args;
use k8s_openapi::api::core::v1::Pod;
use midships_client_kubernetes::fields::{component_of, has_condition, main_container};
use midships_client_kubernetes::objects::CLUSTER_LABEL;
use midships_client_kubernetes::{ContextSelection, pod_program};

use crate::input::arguments::ReleaseArguments;
use crate::kubernetes::lookup::with_release;
use crate::output::exit::Exit;
use crate::output::log;

/// The options of `cli`.
#[derive(Args, Debug)]
pub(crate) struct CliArguments {
    #[command(flatten)]
    named: ReleaseArguments,
    /// The client's own arguments
    #[arg(last = true)]
    arguments: Vec<String>,
}

/// Replaces this process with `kubectl exec`. The pods' own commands log in, and lead from any server to the master.
pub(crate) fn open(CliArguments { named, arguments }: &CliArguments) -> Exit {
    with_release(
        named.namespace.as_deref(),
        &named.release,
        async |person, place| {
            let selector = format!("{CLUSTER_LABEL}={}", place.full_name);
            let pods: Vec<Pod> = place.resources(person).list(&selector).await?;
            let servers = pods.iter().filter(|pod| {
                component_of(&pod.metadata)
                    .is_some_and(|it| ["server", "broker"].contains(&it.as_str()))
                    && pod.metadata.deletion_timestamp.is_none()
            });
            let target = servers
                .min_by_key(|pod| !has_condition(pod, "Ready"))
                .and_then(|pod| {
                    let container = &main_container(pod.spec.as_ref()?)?.name;
                    let client = match container.as_str() {
                        "rabbitmq" => vec!["rabbitmqctl".to_owned()],
                        _ => pod_program::command(pod, "cli").into(),
                    };
                    Some((pod.metadata.name.as_ref()?, container, client))
                });
            let Some((pod, container, client)) = target else {
                log::complain(&format!(
                    "release {} has no server pod; run `doctor`",
                    named.release
                ));
                return Ok(Exit::Refused);
            };
            let (selection, mut kubectl) = (ContextSelection::current(), Command::new("kubectl"));
            kubectl.args([
                "exec",
                "--stdin",
                "--namespace",
                &place.namespace,
                pod,
                "--container",
                container,
            ]);
            kubectl.args(
                (std::io::stdin().is_terminal() && std::io::stdout().is_terminal())
                    .then_some("--tty"),
            );
            kubectl.args(selection.context.map(|it| format!("--context={it}")));
            if let Some(file) = selection.kubeconfig {
                kubectl.arg("--kubeconfig").arg(file);
            }
            let error = kubectl.arg("--").args(client).args(arguments).exec();
            log::complain(&format!(
                "unable to run kubectl: {error}; install it, and add it to PATH"
            ));
            Ok(Exit::Failed)
        },
    )
}
