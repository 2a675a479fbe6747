//! Prints the log of a Job that this command has started, and returns the Job's exit code.

use std::time::Duration;

use midships_client_kubernetes::job::manual::JobPodState;
use midships_client_kubernetes::{Client, ContextSelection};
use tokio::runtime::Handle;
use tokio::signal::unix::SignalKind;

use crate::input::signals::{INTERRUPT, TerminationSignals};
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

/// Follows a Job until it ends. If this command ends first, it says that the Job continues.
pub(crate) async fn follow(client: &Client, job: &str) -> Result<Exit, Failure> {
    follow_to(client, job, log::say).await
}

/// Like [`follow`], with the function that prints a line of the log.
pub(crate) async fn follow_to(
    client: &Client,
    job: &str,
    print: fn(&str),
) -> Result<Exit, Failure> {
    let mut signals = TerminationSignals::listen(&Handle::current())?;
    log::complain(&format!("started Job {job}"));
    let kind = tokio::select! {
        ended = relay(client, job, print) => {
            let is_disposable = match ended {
                // `status` and `doctor` report a failed Job until they see a later one succeed.
                Ok(Exit::Done) => !client.has_failed_predecessor(job).await.unwrap_or(false),
                Ok(Exit::Refused) => true,
                _ => false,
            };
            if is_disposable {
                // Delete the Job: its whole log has been printed, and it would count against a
                // quota. If this fails, its TTL removes it.
                let _ = client.delete_finished_command(job).await;
            }
            return ended;
        }
        name = signals.next() => match name {
            INTERRUPT => SignalKind::interrupt(),
            _ => SignalKind::terminate(),
        },
    };
    log::complain(&format!(
        "\n{}",
        continues(job, client.namespace(), &ContextSelection::current())
    ));
    // Shells report this code for a process that the signal has killed.
    std::process::exit(128 + kind.as_raw_value())
}

/// Quotes a word for a shell.
pub(crate) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// The flags with which a printed command reaches the same namespace of the same cluster.
pub(crate) fn cluster_flags(namespace: &str, selection: &ContextSelection) -> String {
    let flags = [
        Some(format!("-n {namespace}")),
        selection
            .context
            .as_deref()
            .map(|name| format!("--context {}", quoted(name))),
        selection
            .kubeconfig
            .as_deref()
            .map(|path| format!("--kubeconfig {}", quoted(&path.to_string_lossy()))),
    ];
    flags.into_iter().flatten().collect::<Vec<_>>().join(" ")
}

fn continues(job: &str, namespace: &str, selection: &ContextSelection) -> String {
    let flags = cluster_flags(namespace, selection);
    format!(
        "Job {job} continues in the cluster.\n  \
         To follow it: kubectl logs -f job/{job} -c hook {flags}\n  \
         To stop it:   kubectl delete job {job} {flags}\n\
         Stopping it does not undo what it has already changed."
    )
}

async fn relay(client: &Client, job: &str, print: fn(&str)) -> Result<Exit, Failure> {
    let (mut printed, mut reason, mut errors) = (String::new(), String::new(), 0);
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let run = client.job_run(job).await;
        errors = if run.is_ok() { 0 } else { errors + 1 };
        match run {
            Err(error) if errors > 10 => {
                log::complain(&continues(
                    job,
                    client.namespace(),
                    &ContextSelection::current(),
                ));
                return Err(error.into());
            }
            Ok(JobPodState::Lost) => {
                return Err(Failure::Crash(format!(
                    "Job {job} was deleted, evicted or timed out"
                )));
            }
            Ok(JobPodState::Pending(why)) if why != reason => {
                log::complain(&format!("waiting: {why}"));
                reason = why;
            }
            Ok(JobPodState::Started { log, exit_code }) => {
                // Print only the new lines. If the log does not continue the printed text, it
                // belongs to a retry of the Job, so print all of it.
                let news = log.strip_prefix(printed.as_str()).unwrap_or(&log);
                news.lines().for_each(print);
                printed = log;
                let known = [
                    Exit::Done,
                    Exit::Failed,
                    Exit::Refused,
                    Exit::Stuck,
                    Exit::Unwound,
                    Exit::Superseded,
                    Exit::Usage,
                    Exit::Bug,
                ];
                if let Some(exit) = known
                    .into_iter()
                    .find(|exit| Some(exit.code()) == exit_code)
                {
                    return Ok(exit);
                }
                if exit_code.is_some()
                    && let Ok(Some(why)) = client.job_out_of_memory(job).await
                    && why != reason
                {
                    log::complain(&format!("Job {job}: {why}"));
                    reason = why;
                }
                if exit_code.is_some() && !client.job_unfinished(job).await? {
                    return Ok(Exit::Crash);
                }
            }
            Ok(JobPodState::Pending(_)) | Err(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_that_stops_a_job_addresses_the_same_cluster() {
        let selection = ContextSelection {
            context: Some("east's".to_owned()),
            ..ContextSelection::default()
        };
        let text = continues("r-replay-x", "shop", &selection);
        assert!(
            text.contains(r"kubectl delete job r-replay-x -n shop --context 'east'\''s'"),
            "{text}"
        );
    }
}
