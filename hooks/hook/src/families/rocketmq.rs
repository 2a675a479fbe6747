//! Registers the RocketMQ charts.

mod backup;
mod preflight;
mod service_address;

use clap::Subcommand;
use midships_engine::step::Problem;
use midships_model::rocketmq::access_control::{ACCESS_KEY, SECRET_KEY};
use midships_model::{rocketmq, rocketmq_topic_transfer};
use serde_json::Value;

use crate::arguments::{self, Access, Phase};
use crate::backup_subject::Subject;
use crate::desired::Wanted;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::operate::{runtime, with_client, world};
use crate::registration::{
    Chart, Commands, Context, FamilyCommand, Registration, Release, Workload,
};
use crate::rocketmq::{Rocketmq, RocketmqWork};
use crate::secrets::{SecretReference, text_at};
use crate::session::{self, Session};
use crate::succession::job_name;
use crate::{certificates, check, pod, questions, signing};

/// The registry entry.
pub const FAMILY: Registration = Registration {
    charts: &[
        Chart::cluster::<rocketmq::Values>(|file| {
            Ok(Box::new(Wanted::Rocketmq {
                file: Box::new(file.typed()?),
                revision: file.revision,
            }))
        }),
        Chart::operation::<rocketmq_topic_transfer::Values>(|file| {
            Ok(Box::new(Wanted::TopicTransfer(Box::new(file.typed()?))))
        }),
    ],
    secret,
    commands: Commands::of::<RocketmqCommand>(),
};

/// The RocketMQ subcommands.
#[derive(Debug, Subcommand)]
pub enum RocketmqCommand {
    /// Send a test message to each RocketMQ master and read it back (used by `helm test`).
    Check(arguments::Check),
    /// Query the brokers, topics and consumer groups of any RocketMQ cluster (read-only).
    Rocketmq(arguments::Rocketmq),
    /// Send a request to a RocketMQ server and print the response (used by pod scripts with TLS).
    #[command(hide = true)]
    Send(arguments::Send),
    /// Wait until all brokers of a cluster present trusted certificates (used before TLS proxies start).
    #[command(hide = true)]
    Encrypted(arguments::Encrypted),
    /// Write the load balancer address of a Service to a file (used before brokers start).
    #[command(hide = true)]
    ServiceAddress(service_address::ServiceAddress),
}

impl FamilyCommand for RocketmqCommand {
    fn run(self) -> Exit {
        match self {
            Self::Check(arguments) => check::check(&arguments),
            Self::Rocketmq(arguments) => questions::rocketmq::ask(arguments),
            Self::Send(arguments) => pod::send(&arguments),
            Self::Encrypted(arguments) => pod::encrypted(&arguments),
            Self::ServiceAddress(arguments) => arguments.run(),
        }
    }
}

fn secret(values: &Value) -> Option<SecretReference> {
    let name = text_at(values, "/accessControl/secretName")?;
    Some(
        SecretReference::new("accessControl.secretName", name)
            .required(ACCESS_KEY, ACCESS_KEY)
            .required(SECRET_KEY, SECRET_KEY),
    )
}

impl Release for Wanted {
    fn addresses(&self) -> Vec<String> {
        match self {
            Self::Rocketmq { file, .. } => {
                crate::rocketmq::addresses(&midships_operations_rocketmq::Desired::of(file, None))
            }
            // A transfer discovers its brokers, and waits for those that do not respond.
            Self::TopicTransfer(_) => Vec::new(),
        }
    }

    fn workloads(&self) -> Vec<Workload> {
        let Self::Rocketmq { file, .. } = self else {
            return Vec::new();
        };
        let desired = midships_operations_rocketmq::Desired::of(file, None);
        let brokers = desired
            .brokers
            .iter()
            .map(|broker| Workload::new("broker", broker.stateful_set(), 1));
        let others = [
            Workload::new(
                "nameServer",
                desired.name_server_set(),
                desired.own_name_servers.len(),
            ),
            Workload::new(
                "controller",
                desired.controller_set(),
                desired.controllers.len(),
            ),
        ];
        brokers
            .chain(others)
            .filter(|workload| workload.replicas > 0)
            .collect()
    }

    fn check_new(&self, access: &Access) -> Result<(), Problem> {
        if let Self::Rocketmq { file, .. } = self {
            let mount = access.credentials.as_deref();
            let mount = mount.filter(|mount| {
                [ACCESS_KEY, SECRET_KEY]
                    .iter()
                    .any(|key| mount.join(key).exists())
            });
            signing::read(mount)?;
            signing::judge_accounts(mount, &file.values)?;
            preflight::check_names(file, access)?;
        }
        Ok(())
    }

    fn backup_subject(&self, access: &Access) -> Result<Subject, Problem> {
        match self {
            Self::Rocketmq { file, .. } => backup::subject(file, access),
            Self::TopicTransfer(_) => Err(Problem::new(
                "release",
                "a topic transfer has no backups",
                "name a rocketmq release",
            )),
        }
    }

    fn connect(self: Box<Self>, context: &Context<'_>) -> Result<Box<dyn Session>, Failure> {
        let (desired, phase) = (*self, context.phase);
        let is_delete = phase == Some(Phase::Delete);
        if is_delete && context.is_run {
            stop_transfer(desired.place())?;
        }
        let family = of_rocketmq(&desired, context.access, is_delete, context.is_run)?;
        let runtime = runtime().map_err(Failure::Crash)?;
        if !is_delete {
            let is_before = phase != Some(Phase::After);
            let refusal = runtime.block_on(async {
                let client = family.client();
                // Who cannot be talked to cannot be asked for whom it knows.
                match certificates::refusal(client, &desired, is_before).await {
                    None => {
                        signing::refusal(client, family.credentials(), &desired, is_before).await
                    }
                    refusal => refusal,
                }
            });
            if let Some(problem) = refusal {
                return Err(problem.into());
            }
        }
        let world = world(runtime, context.clock, desired.place(), family)?;
        Ok(session::new(world, move |phase| {
            RocketmqWork::new(&desired, phase)
        }))
    }
}

/// Helm stops a running transfer before an uninstall only if both Jobs have the same name.
fn stop_transfer((namespace, full_name): (&str, &str)) -> Result<(), Failure> {
    if job_name() != Some(format!("{full_name}-undo")) {
        return Ok(());
    }
    with_client(namespace, async |client| {
        match client.delete_job(&format!("{full_name}-transfer")).await {
            // The Role of an older chart does not allow this, so the Job waits for the lease.
            Ok(_) | Err(midships_client_kubernetes::Error::Refused { code: 403, .. }) => Ok(()),
            Err(error) => Err(error.into()),
        }
    })
}

/// How brokers and name servers are talked to, once it is seen that the Secrets for it are fit.
fn of_rocketmq(
    desired: &Wanted,
    access: &Access,
    is_delete: bool,
    is_run: bool,
) -> Result<Rocketmq, Failure> {
    let (signed, tls) = (access.credentials.as_deref(), access.tls.as_deref());
    let read = signing::read(signed).and_then(|signed| {
        Ok((
            signed,
            certificates::encryption(tls, desired.requires_tls())?,
        ))
    });
    let (credentials, encryption) = match read {
        // A release may go whatever has become of its Secrets: what is not signed is refused where it matters, and where TLS cannot
        // be spoken nothing is signed.
        Err(_) if is_delete => (None, None),
        read => read?,
    };
    if let (Wanted::Rocketmq { file, .. }, false) = (desired, is_delete) {
        signing::judge_accounts(signed, &file.values)?;
    }
    // Who only asks for a plan need not have the private key.
    if let (Some(directory), Wanted::Rocketmq { .. }, true) = (tls, desired, is_run) {
        certificates::judge(directory)?;
    }
    Ok(Rocketmq::new(credentials, encryption))
}
