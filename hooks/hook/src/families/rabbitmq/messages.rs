//! The commands that close a connection, purge a queue and move dead letters, and the Job of a move.

use std::time::Duration;

use clap::{Args, Subcommand};
use midships_actions::rabbitmq::Intervention;
use midships_actions::write::Preview;
use midships_answers::printable;
use midships_backup_brokers::migration::redrive::{self, DeadLetterRedrive};
use midships_backup_brokers::rabbitmq::RabbitmqDefinitionsClient;
use midships_client_kubernetes::UserFacingError;
use midships_engine::step::Problem;
use midships_engine::task::TaskOptions;
use midships_model::rabbitmq::{CHART, Desired, Values};
use midships_questions_releases::families::rabbitmq::connect;
use serde_json::json;

use super::backup;
use super::migration::CLEANUP_TIMEOUT;
use crate::input::arguments::{JobInput, Phase, SecretMounts};
use crate::kubernetes::write::{ApprovalFlags, ConfirmedWrite, WriteResult};
use crate::kubernetes::{admission, lookup};
use crate::output::context::OutputFormat;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log::{format_problem, note};
use crate::tasks::job::{ReleaseSettings, mismatch};

/// The redrive yields the lease to an upgrade, because it may be waiting for that upgrade.
const TASK: TaskOptions = TaskOptions {
    name: "redrive",
    yields: true,
    log: note,
};
const TIMEOUT: Duration = Duration::from_secs(30);

/// The subcommands that change the messages or close the connections of a release.
#[derive(Debug, Subcommand)]
pub(crate) enum WriteCommand {
    /// Close a client connection. Its unacknowledged messages are requeued.
    CloseConnection {
        #[command(flatten)]
        options: WriteOptions,
        /// The connection's name, as `rabbitmq connections` shows it
        #[arg(long, value_name = "NAME")]
        name: String,
    },
    /// Delete the ready messages of a queue.
    Purge {
        #[command(flatten)]
        options: WriteOptions,
        #[command(flatten)]
        queue: QueueArguments,
    },
    /// Move the messages that a dead-letter queue holds now to another queue, in a Job.
    Redrive {
        #[command(flatten)]
        options: WriteOptions,
        #[command(flatten)]
        queue: QueueArguments,
        /// The queue that gets the messages, in the same virtual host
        #[arg(long, value_name = "QUEUE")]
        to: String,
    },
}

/// The options that all subcommands of [`WriteCommand`] share.
#[derive(Args, Debug)]
pub(crate) struct WriteOptions {
    /// Helm release name
    #[arg(value_name = "RELEASE")]
    release: String,
    /// Namespace of the release [default: from the current kubeconfig context]
    #[arg(long, short, value_name = "NAMESPACE")]
    namespace: Option<String>,
    /// Output format
    #[arg(long, short, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
    #[command(flatten)]
    approval: ApprovalFlags,
}

/// The queue that has the messages.
#[derive(Args, Debug)]
pub(crate) struct QueueArguments {
    /// The virtual host
    #[arg(long, value_name = "NAME", default_value = "/")]
    vhost: String,
    /// The queue that has the messages
    #[arg(long = "queue", value_name = "QUEUE")]
    name: String,
}

impl WriteCommand {
    /// Previews the change, and applies it once it is approved.
    pub(crate) fn run(&self) -> Exit {
        let (Self::CloseConnection { options, .. }
        | Self::Purge { options, .. }
        | Self::Redrive { options, .. }) = self;
        lookup::with_family(
            CHART,
            options.namespace.as_deref(),
            &options.release,
            async |person, place, access| {
                let (client, scope) = connect(access)?;
                let write = ConfirmedWrite {
                    release: Some((person, place)),
                    approval: &options.approval,
                    output: options.output,
                };
                let intervention = match self {
                    Self::CloseConnection { name, .. } => Intervention::Close(name),
                    Self::Purge { queue, .. } => Intervention::Purge(&queue.vhost, &queue.name),
                    Self::Redrive { queue, to, .. } => {
                        let desired = place.applied(person).await?.desired;
                        let release = RabbitmqDefinitionsClient {
                            client,
                            addresses: scope.endpoints.into_iter().map(|it| it.address).collect(),
                            plugins: desired
                                .view()
                                .plugins()
                                .into_iter()
                                .map(str::to_owned)
                                .collect(),
                        };
                        let plan = DeadLetterRedrive::plan(&release, &queue.vhost, &queue.name, to)
                            .await
                            .map_err(|problem| refusal(&problem));
                        let start = async {
                            Ok(WriteResult::Job(
                                midships_actions::start_task(person, place, &json!(plan.clone()?))
                                    .await?,
                            ))
                        };
                        return Ok(write
                            .run(plan.clone().map(|plan| preview(&plan)), start)
                            .await);
                    }
                };
                let apply = async {
                    intervention
                        .apply(&client, &scope)
                        .await
                        .map(WriteResult::Done)
                };
                Ok(write
                    .run(intervention.preview(&client, &scope).await, apply)
                    .await)
            },
        )
    }
}

fn refusal(problem: &Problem) -> UserFacingError {
    UserFacingError::conflict(printable(format!(
        "{}: {}; {}",
        problem.object, problem.why, problem.remedy
    )))
}

fn preview(plan: &DeadLetterRedrive) -> Preview {
    let DeadLetterRedrive {
        vhost,
        queue,
        to,
        count,
        room,
        ..
    } = plan;
    let summary =
        format!("Move {count} messages from queue \"{queue}\" to \"{to}\" in vhost \"{vhost}\".");
    let limit = room
        .filter(|room| room < count)
        .map(|room| format!(" The target has room for {room}; the others wait for its consumers."));
    let text = format!(
        "No other queue receives them. If the move is interrupted, some can arrive twice.{}",
        limit.unwrap_or_default()
    );
    Preview::new("RedriveMessages", *count, printable(summary)).with(
        text,
        json!({"vhost": vhost, "queue": queue, "to": to, "room": room}),
    )
}

/// Moves the messages of a dead-letter queue to another queue, while holding the release's lease.
pub(crate) fn redrive_in_job(source: &JobInput, request: &str) -> Result<(), Failure> {
    let plan: DeadLetterRedrive = serde_json::from_str(request).map_err(mismatch)?;
    let settings = ReleaseSettings::read(&source.desired)?;
    let file = settings.file.typed::<Values>()?;
    let release = backup::release(&file, &source.access, TIMEOUT)?;
    admission::wait(&release.addresses);
    settings.release.run(&TASK, &|control| {
        plan.run(control, &release, file.values.version)
    })
}

/// Cleans up after an abandoned move of dead letters. Before an upgrade, the cluster may be down,
/// so a failure there is not reported.
pub(crate) fn clean_up(file: &Desired, access: &SecretMounts, phase: Phase) {
    match backup::release(file, access, CLEANUP_TIMEOUT)
        .and_then(|release| redrive::clean_up(&release))
    {
        Ok(count) if count > 0 => {
            note(&format!("deleted {count} shovels of an unfinished redrive"));
        }
        Err(problem) if phase == Phase::After => note(&format!(
            "WARNING: cannot check for redrive shovels: {}",
            format_problem(&problem)
        )),
        _ => {}
    }
}
