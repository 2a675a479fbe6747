//! Registers the RabbitMQ chart.

mod adapter;
mod agent;
mod background;
mod backup;
mod check;
mod credentials;
mod nodes;
mod queries;
mod volume;

use std::path::Path;

use clap::Subcommand;
use midships_engine::runner::Surveys;
use midships_engine::step::{Operation, Phase, Problem};
use midships_model::rabbitmq;
use midships_operations_rabbitmq::Desired;
use midships_operations_rabbitmq::release::{self, RabbitmqOperation};
use midships_operations_rabbitmq::steps::RabbitmqStep;

use self::adapter::Adapter;
use self::credentials::Credentials;
use self::nodes::Nodes;
use crate::arguments::Access;
use crate::backup_subject::Subject;
use crate::certificates::{self, Presented};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::family::Work;
use crate::operate::{runtime, world};
use crate::registration::{Chart, Commands, Context, FamilyCommand, Registration, Release};
use crate::session::{self, Session};

/// The registry entry.
pub const FAMILY: Registration = Registration {
    charts: &[Chart::cluster(rabbitmq::CHART, |file| {
        Ok(Box::new(RabbitmqRelease {
            file: file.typed()?,
            revision: file.revision,
        }))
    })],
    // A release has many Secrets, which `credentials` checks.
    secret: |_| None,
    commands: Commands::of::<RabbitmqCommand>(),
};

/// The RabbitMQ subcommands.
#[derive(Debug, Subcommand)]
pub enum RabbitmqCommand {
    /// Query the status and queues of any RabbitMQ cluster (read-only).
    #[command(subcommand)]
    Rabbitmq(queries::Query),
    /// Run the sidecar that decides when a RabbitMQ node may start and receive clients.
    #[command(name = "rabbitmq-agent")]
    Agent,
    /// Check that all RabbitMQ nodes form one healthy cluster and deliver a message (`helm test`).
    #[command(name = "rabbitmq-check")]
    Check(check::Arguments),
}

impl FamilyCommand for RabbitmqCommand {
    fn run(self) -> Exit {
        match self {
            Self::Rabbitmq(query) => query.run(),
            Self::Agent => agent::run(),
            Self::Check(arguments) => check::run(&arguments),
        }
    }
}

/// Checks the server certificate, its CA and its private key.
fn check_tls(directory: &Path) -> Result<(), Problem> {
    Presented::read(directory)?;
    if directory.join("tls.key").exists() {
        // Loading the pair verifies that the key belongs to the certificate.
        return certificates::of_redis(Some(directory)).map(drop);
    }
    Err(Problem {
        object: "tls.secretName".to_owned(),
        why: "the Secret has no key `tls.key`".to_owned(),
        remedy: "add the private key of the certificate in PEM format".to_owned(),
    })
}

struct RabbitmqRelease {
    file: rabbitmq::Desired,
    revision: Option<u64>,
}

impl Release for RabbitmqRelease {
    fn addresses(&self) -> Vec<String> {
        let names = Desired::new(&self.file, None, String::new()).names;
        (0..self.file.values.replicas)
            .map(|ordinal| names.address(ordinal, rabbitmq::AGENT_PORT))
            .collect()
    }

    fn check_new(&self, access: &Access) -> Result<(), Problem> {
        credentials::check_new(&self.file, credentials::directory(access))?;
        let tls = access
            .tls
            .as_deref()
            .filter(|directory| credentials::has_keys(directory));
        tls.map(check_tls).transpose().map(drop)
    }

    fn backup_subject(&self, access: &Access) -> Result<Subject, Problem> {
        backup::subject(&self.file, access)
    }

    fn connect(self: Box<Self>, context: &Context<'_>) -> Result<Box<dyn Session>, Failure> {
        let file = &self.file;
        let credentials = Credentials::read(file, credentials::directory(context.access))?;
        // The hook itself does not use TLS, so an expired certificate must not block repairs.
        if context.phase == Some(crate::arguments::Phase::Before) {
            context.access.tls.as_deref().map(check_tls).transpose()?;
        }
        let desired = Desired::new(file, self.revision, credentials.cookie_digest.clone());
        let nodes = Nodes::new(desired.names.clone(), credentials)
            .map_err(|error| Failure::Crash(error.to_string()))?;
        let world = world(
            runtime().map_err(Failure::Crash)?,
            context.clock,
            (&*file.namespace, &*file.full_name),
            Adapter::new(file.full_name.clone(), nodes),
        )?;
        Ok(session::new(world, move |phase| RabbitmqWork {
            desired: desired.clone(),
            phase: phase.around_an_upgrade(),
        }))
    }
}

struct RabbitmqWork {
    desired: Desired,
    phase: Option<Phase>,
}

fn boxed(operation: RabbitmqOperation) -> Box<dyn Operation<Step = RabbitmqStep>> {
    Box::new(operation)
}

impl Work for RabbitmqWork {
    type Step = RabbitmqStep;

    fn operations(&self) -> Vec<Box<dyn Operation<Step = RabbitmqStep>>> {
        self.phase
            .into_iter()
            .flat_map(|phase| release::operations(&self.desired, phase))
            .map(boxed)
            .collect()
    }

    fn repairs(&self) -> Vec<Box<dyn Operation<Step = RabbitmqStep>>> {
        release::repairs(&self.desired)
            .into_iter()
            .map(boxed)
            .collect()
    }

    fn surveys(&self) -> Surveys {
        self.phase.map_or(Surveys::InTurn, release::surveys)
    }
}
