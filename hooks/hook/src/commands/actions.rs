//! The commands that start one of a release's own Jobs and print its log.

use clap::Subcommand;
use jiff::Timestamp;
use midships_actions::{Action, restart, start};
use midships_engine::step::Problem;
use midships_questions_releases::ReleaseRef;

use crate::input::arguments::ReleaseArguments;
use crate::input::confirmation::{self, SkipConfirmationFlag};
use crate::kubernetes::job_log;
use crate::kubernetes::lookup::with_release;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::output::log;

#[derive(Debug, Subcommand)]
pub(crate) enum ActionCommand {
    /// Run the post-upgrade Job again, to repair a release or finish pending work.
    Reconcile {
        #[command(flatten)]
        named: ReleaseArguments,
        /// Acknowledge that a start has found less data than the stop before it. This deletes nothing
        #[arg(long)]
        accept_data_loss: bool,
        #[command(flatten)]
        confirmation: SkipConfirmationFlag,
    },
    /// Restart one pod, or all pods in a rolling restart.
    Restart {
        #[command(flatten)]
        named: ReleaseArguments,
        /// Restart only this pod
        pod: Option<String>,
    },
    /// Move the master role to a replica without losing an acknowledged write.
    Switchover {
        #[command(flatten)]
        named: ReleaseArguments,
        /// The new master [default: every master hands over to its best replica]
        #[arg(long, value_name = "POD")]
        to: Option<String>,
    },
    /// Spread the queue leaders of a RabbitMQ release across its nodes.
    Rebalance(ReleaseArguments),
    /// Delete a pod's PVC, and refill the new one from the pod's peers.
    Rebuild {
        #[command(flatten)]
        named: ReleaseArguments,
        /// The pod whose volume is replaced. Pods that are down, such as those of a lost node, can be named together
        #[arg(required = true)]
        pod: Vec<String>,
        /// Continue although the pods may hold data that no other pod has. Without it, the refusal names that data
        #[arg(long)]
        accept_data_loss: bool,
        #[command(flatten)]
        confirmation: SkipConfirmationFlag,
    },
    /// Register RocketMQ brokers with controllers that have lost their volumes.
    RecoverControllers {
        #[command(flatten)]
        named: ReleaseArguments,
        /// Continue although no broker of a group has all of its messages. Without it, the refusal names what would be lost
        #[arg(long)]
        accept_data_loss: bool,
        #[command(flatten)]
        confirmation: SkipConfirmationFlag,
    },
}

/// Starts the Job and follows it. The Job continues if this process ends.
pub(crate) fn run(request: &ActionCommand) -> Exit {
    let (named, action, pod) = match request {
        ActionCommand::Reconcile { named, .. } => (named, Action::Reconcile, None),
        ActionCommand::Restart { named, pod } => (named, Action::Restart, pod.as_deref()),
        ActionCommand::Switchover { named, to } => (named, Action::Switchover, to.as_deref()),
        ActionCommand::Rebalance(named) => (named, Action::Rebalance, None),
        ActionCommand::Rebuild { named, .. } => (named, Action::Rebuild, None),
        ActionCommand::RecoverControllers { named, .. } => {
            (named, Action::RecoverControllers, None)
        }
    };
    let (pods, accepts_loss): (Vec<_>, _) = match request {
        ActionCommand::Rebuild {
            pod,
            accept_data_loss,
            ..
        } => (pod.iter().map(String::as_str).collect(), *accept_data_loss),
        ActionCommand::Reconcile {
            accept_data_loss, ..
        }
        | ActionCommand::RecoverControllers {
            accept_data_loss, ..
        } => (Vec::new(), *accept_data_loss),
        _ => (Vec::from_iter(pod), false),
    };
    with_release(
        named.namespace.as_deref(),
        &named.release,
        async |person, place| {
            if let Err(problem) = confirm(request, place) {
                return Ok(Failure::Refused(problem).conclude(Clock::start(), None));
            }
            let began = Timestamp::now();
            let exit = match start(person, place, action, &pods, accepts_loss).await {
                Ok(job) => job_log::follow(&person.client, &job).await,
                Err(refusal) if refusal.status < 500 => {
                    log::complain(&format!("Refused: {refusal}"));
                    Ok(Exit::Refused)
                }
                Err(refusal) => return Err(refusal),
            };
            if action == Action::Restart && matches!(exit, Ok(Exit::Refused)) {
                restart::withdraw(&person.client, place, began).await?;
            }
            Ok(exit.unwrap_or_else(|failure| failure.conclude(Clock::start(), None)))
        },
    )
}

fn confirm(request: &ActionCommand, place: &ReleaseRef) -> Result<(), Problem> {
    let release = confirmation::release(&place.full_name, &place.namespace);
    let (effect, accept_data_loss, confirmation) = match request {
        ActionCommand::Rebuild {
            pod,
            accept_data_loss,
            confirmation,
            ..
        } => (
            format!(
                "This deletes the PVC of pod {} of {release}, and refills a new one from the pod's peers.",
                pod.join(", ")
            ),
            accept_data_loss,
            confirmation,
        ),
        ActionCommand::RecoverControllers {
            accept_data_loss,
            confirmation,
            ..
        } => (
            format!(
                "This restarts each broker group of {release} that its controllers do not know, one group at a time."
            ),
            accept_data_loss,
            confirmation,
        ),
        ActionCommand::Reconcile {
            accept_data_loss: true,
            confirmation,
            ..
        } if confirmation.is_needed() => {
            return confirmation::ask(&format!(
                "This clears the finding about the data that {release} has lost in a stop."
            ));
        }
        _ => return Ok(()),
    };
    if !confirmation.is_needed() {
        return Ok(());
    }
    let loss = if *accept_data_loss {
        "Data that no other pod has is LOST."
    } else {
        "The Job refuses to discard data that no other pod has."
    };
    confirmation::ask(&format!("{effect}\n{loss}"))
}
