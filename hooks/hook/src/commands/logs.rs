//! `logs`: prints a release's container logs, saved logs and log files, redacted.

use std::io::Write;
use std::time::Duration;

use clap::Args;
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use midships_answers::{Column, table};
use midships_client_kubernetes::logs::ContainerLog;
use midships_questions_releases::details::pods_of;
use midships_questions_releases::logs::files::Directory;
use midships_questions_releases::logs::saved::SavedLogs;
use midships_questions_releases::logs::{Redactor, secrets};
use midships_questions_releases::{ReleaseRef, UserFacingError};

use crate::input::arguments::ReleaseArguments;
use crate::kubernetes::lookup::{UserKubernetesClient, with_release};
use crate::output::exit::Exit;
use crate::output::log;

const DEFAULT_LINES: u32 = 200;
/// How many pods are queried concurrently.
pub(super) const CONCURRENCY: usize = 8;
/// The size and time limits for reading one container log.
pub(super) const MAX_BYTES: u32 = 16 << 20;
pub(super) const TIMEOUT: Duration = Duration::from_secs(20);

/// The options of `logs`, which select the pods and the lines to print.
#[derive(Args, Debug)]
pub(crate) struct LogsArguments {
    #[command(flatten)]
    named: ReleaseArguments,
    /// Pod name, with or without the release's prefix [default: all pods of the release]
    #[arg(value_name = "POD")]
    pod: Option<String>,
    /// Container name [default: all containers]
    #[arg(long, short, conflicts_with_all = ["files", "file"])]
    container: Option<String>,
    /// Print the logs from before the last container restart
    #[arg(long, short, group = "source")]
    previous: bool,
    /// Print the logs that Jobs saved before they replaced POD; without POD, list them
    #[arg(long, group = "source")]
    saved: bool,
    /// List the log files in the pods
    #[arg(long, group = "source")]
    files: bool,
    /// Print one of the log files in POD
    #[arg(long, value_name = "NAME", group = "source", requires = "pod")]
    file: Option<String>,
    /// Number of lines from the end [default: 200 of a container log, all of a file]
    #[arg(long, value_name = "LINES", conflicts_with_all = ["files", "saved"], value_parser = clap::value_parser!(u32).range(1..))]
    tail: Option<u32>,
    /// Format of the lists; `wide` does not fit them to a terminal
    #[arg(id = "output", long = "output", short = 'o', value_name = "OUTPUT", value_parser = ["text", "wide"], default_value = "text")]
    _output: String,
}

/// Prints logs. The exit code is 1 if some could not be read.
pub(crate) fn logs(arguments: &LogsArguments) -> Exit {
    let ReleaseArguments { release, namespace } = &arguments.named;
    with_release(namespace.as_deref(), release, async |api, place| {
        let problems = if arguments.saved {
            arguments.print_saved(api, place).await
        } else if arguments.files {
            arguments.list_files(api, place).await
        } else if let Some(name) = &arguments.file {
            arguments.print_file(api, place, name).await
        } else {
            arguments.print_containers(api, place).await
        };
        let problems = problems.unwrap_or_else(|refusal| vec![refusal.detail]);
        for problem in &problems {
            log::complain(problem);
        }
        Ok(if problems.is_empty() {
            Exit::Done
        } else {
            Exit::Failed
        })
    })
}

/// The errors of the logs that could not be read, or a refusal if none could be.
type ReadErrors = Result<Vec<String>, UserFacingError>;

impl LogsArguments {
    fn selects_pod(&self, place: &ReleaseRef, pod: &str) -> bool {
        self.pod
            .as_ref()
            .is_none_or(|name| name == pod || place.pod_name(name) == pod)
    }

    fn selects(&self, place: &ReleaseRef, pod: &str, container: &str) -> bool {
        self.selects_pod(place, pod) && self.container.as_ref().is_none_or(|name| name == container)
    }

    async fn pods(
        &self,
        api: &UserKubernetesClient,
        place: &ReleaseRef,
    ) -> Result<Vec<Pod>, UserFacingError> {
        let pods = pods_of(api, place).await?;
        let Some(name) = &self.pod else {
            return Ok(pods);
        };
        if let Some(pod) = pods
            .iter()
            .find(|pod| self.selects_pod(place, pod_name(pod)))
        {
            return Ok(vec![pod.clone()]);
        }
        let names: Vec<_> = pods.iter().map(pod_name).collect();
        Err(UserFacingError::absent(format!(
            "release {} has no pod {name}; use --saved for a deleted pod, or one of: {}",
            self.named.release,
            names.join(", ")
        )))
    }

    async fn print_containers(&self, api: &UserKubernetesClient, place: &ReleaseRef) -> ReadErrors {
        let pods = self.pods(api, place).await?;
        let mut logs: Vec<_> = pods.iter().flat_map(ContainerLog::of).collect();
        logs.retain(|log| {
            log.is_previous == self.previous && self.selects(place, &log.pod, &log.container)
        });
        if logs.is_empty() {
            let verb = if self.previous {
                "restarted"
            } else {
                "started"
            };
            return Err(UserFacingError::absent(match &self.container {
                Some(name) => {
                    format!("no container named {name} has {verb}; omit --container to print all")
                }
                None => {
                    format!("no container has {verb}; use --saved for the logs of replaced pods")
                }
            }));
        }
        let redactor = redactor(api, place).await;
        let lines = self.tail.unwrap_or(DEFAULT_LINES);
        let mut texts = stream::iter(&logs)
            .map(async |log| (log, api.client.log(log, lines, MAX_BYTES, TIMEOUT).await))
            .buffered(CONCURRENCY);
        let mut problems = Vec::new();
        while let Some((log, text)) = texts.next().await {
            match text {
                Ok(text) => print(
                    &format!("{}/{}", log.pod, log.container),
                    &redactor.text(&text),
                ),
                Err(error) => problems.push(error.to_string()),
            }
        }
        Ok(problems)
    }

    async fn print_saved(&self, api: &UserKubernetesClient, place: &ReleaseRef) -> ReadErrors {
        let saved = SavedLogs::read(api, place).await?;
        let mut logs = saved.list();
        logs.retain(|log| self.selects(place, &log.pod, &log.container));
        let container = |name: &str, is_previous| {
            format!("{name}{}", if is_previous { " (previous)" } else { "" })
        };
        let Some(pod) = &self.pod else {
            let rows: Vec<_> = logs
                .into_iter()
                .map(|log| {
                    [
                        log.pod,
                        log.time,
                        container(&log.container, log.is_previous),
                    ]
                })
                .collect();
            log::say(table(["POD", "SAVED", "CONTAINER"].map(Column::Text), &rows).trim_end());
            return Ok(Vec::new());
        };
        if logs.is_empty() {
            return Err(UserFacingError::absent(format!(
                "no matching saved log of pod {pod}; list them with `midships logs {} --saved`",
                self.named.release
            )));
        }
        let redactor = redactor(api, place).await;
        let mut problems = Vec::new();
        for log in logs {
            let container = container(&log.container, log.is_previous);
            match saved.text(&log.id, &redactor) {
                Ok(text) => print(
                    &format!("{}/{container}, saved {}", log.pod, log.time),
                    &text,
                ),
                Err(refusal) => problems.push(refusal.detail),
            }
        }
        Ok(problems)
    }

    async fn list_files(&self, api: &UserKubernetesClient, place: &ReleaseRef) -> ReadErrors {
        let pods = self.pods(api, place).await?;
        let directories = pods
            .iter()
            .filter_map(|pod| Some((pod, Directory::of(pod)?)));
        let mut lists = stream::iter(directories)
            .map(async |(pod, directory)| (pod_name(pod), directory.list(api).await))
            .buffered(CONCURRENCY);
        let (mut rows, mut problems) = (Vec::new(), Vec::new());
        while let Some((pod, files)) = lists.next().await {
            match files {
                Ok(files) => rows.extend(
                    files
                        .into_iter()
                        .map(|file| [pod.to_owned(), file.name, file.bytes.to_string()]),
                ),
                Err(refusal) if refusal.status == 403 => return Err(refusal),
                Err(refusal) => problems.push(refusal.detail),
            }
        }
        let columns = [
            Column::Text("POD"),
            Column::Text("FILE"),
            Column::Number("BYTES"),
        ];
        log::say(table(columns, &rows).trim_end());
        if rows.is_empty() && problems.is_empty() {
            log::complain(
                "no log files found; Redis and RabbitMQ servers write them if logFiles.enabled is true",
            );
        }
        Ok(problems)
    }

    async fn print_file(
        &self,
        api: &UserKubernetesClient,
        place: &ReleaseRef,
        name: &str,
    ) -> ReadErrors {
        let pods = self.pods(api, place).await?;
        let directory = pods.first().and_then(Directory::of).ok_or_else(|| {
            UserFacingError::absent(
                "this pod writes no log files; omit --file to print its container logs",
            )
        })?;
        let redactor = redactor(api, place).await;
        let mut pieces = directory.read(api, name, self.tail, redactor).await?;
        while let Some(piece) = pieces.try_next().await? {
            match std::io::stdout().write_all(piece.as_bytes()) {
                Ok(()) => {}
                Err(error) if error.kind() == std::io::ErrorKind::BrokenPipe => break,
                Err(error) => return Ok(vec![format!("cannot write the output: {error}")]),
            }
        }
        Ok(Vec::new())
    }
}

/// Builds the redactor, and warns about each Secret whose values it cannot mask.
async fn redactor(api: &UserKubernetesClient, place: &ReleaseRef) -> Redactor {
    let (redactor, unknown) = secrets::redactor(api, place).await;
    for unknown in unknown {
        log::complain(&format!(
            "warning: {} could not be read, so only recognizable credentials are masked: {}",
            unknown.part, unknown.why
        ));
    }
    redactor
}

fn pod_name(pod: &Pod) -> &str {
    pod.metadata.name.as_deref().unwrap_or_default()
}

fn print(title: &str, text: &str) {
    log::say(format!("==> {title} <==\n{text}").trim_end());
}
