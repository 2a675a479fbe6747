//! Registers the RabbitMQ chart.

mod adapter;
mod agent;
mod background;
mod backup;
mod check;
mod credentials;
mod declaration;
mod loss;
mod migration;
mod nodes;
mod queries;
mod tls;
mod volume;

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
use crate::exit::Exit;
use crate::failure::Failure;
use crate::family::Work;
use crate::late_secrets;
use crate::operate::{runtime, world};
use crate::registration::{
    Chart, Commands, Context, FamilyCommand, Registration, Release, Workload,
};
use crate::session::{self, Session};

/// The registry entry.
pub const FAMILY: Registration = Registration {
    charts: &[Chart::cluster::<rabbitmq::Values>(|file| {
        Ok(Box::new(RabbitmqRelease {
            file: file.typed()?,
            revision: file.revision,
            creates_secrets: late_secrets::are_expected(file),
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
    /// Copy definitions and move messages from another RabbitMQ cluster (the Job of `migration.enabled`).
    #[command(name = "rabbitmq-migrate")]
    Migrate(migration::Arguments),
}

impl FamilyCommand for RabbitmqCommand {
    fn run(self) -> Exit {
        match self {
            Self::Rabbitmq(query) => query.run(),
            Self::Agent => agent::run(),
            Self::Check(arguments) => check::run(&arguments),
            Self::Migrate(arguments) => migration::run(&arguments),
        }
    }
}

struct RabbitmqRelease {
    file: rabbitmq::Desired,
    revision: Option<u64>,
    /// Whether the apply may create Secrets that the values name.
    creates_secrets: bool,
}

impl RabbitmqRelease {
    fn nodes(&self, credentials: Credentials) -> Result<Nodes, Failure> {
        let names = Desired::new(&self.file, None, String::new()).names;
        Nodes::new(self.file.full_name.clone(), names, credentials)
            .map_err(|error| Failure::Crash(error.to_string()))
    }

    fn check_tls(&self, access: &Access, may_be_missing: bool) -> Result<(), Problem> {
        let directory = access
            .tls
            .as_deref()
            .filter(|directory| !may_be_missing || !late_secrets::is_empty(directory));
        directory.map_or(Ok(()), |directory| {
            tls::check(directory, &self.file.values.tls)
        })
    }
}

impl Release for RabbitmqRelease {
    fn addresses(&self) -> Vec<String> {
        let names = Desired::new(&self.file, None, String::new()).names;
        (0..self.file.values.replicas)
            .map(|ordinal| names.address(ordinal, rabbitmq::AGENT_PORT))
            .collect()
    }

    fn workloads(&self) -> Vec<Workload> {
        let names = Desired::new(&self.file, None, String::new()).names;
        vec![Workload::new(
            "server",
            names.stateful_set,
            self.file.values.replicas as usize,
        )]
    }

    fn missing_secret(&self, access: &Access) -> Option<String> {
        credentials::unmounted(&self.file, credentials::directory(access))
            .or_else(|| late_secrets::missing(access))
    }

    // The Jobs have their own user.
    fn needs_secrets(&self) -> bool {
        false
    }

    fn check_new(&self, access: &Access) -> Result<(), Problem> {
        credentials::check_new(&self.file, credentials::directory(access))?;
        self.check_tls(access, true)
    }

    fn warnings(&self, access: &Access) -> Result<Vec<String>, Failure> {
        let nodes = self.nodes(Credentials::read(
            &self.file,
            credentials::directory(access),
            true,
        )?)?;
        Ok(runtime()
            .map_err(Failure::Crash)?
            .block_on(nodes.warnings()))
    }

    fn clean_up(&self, access: &Access, phase: crate::arguments::Phase) -> Result<(), Failure> {
        migration::clean_up(&self.file, access, phase)
    }

    fn backup_subject(&self, access: &Access) -> Result<Subject, Problem> {
        backup::subject(&self.file, access)
    }

    fn connect(self: Box<Self>, context: &Context<'_>) -> Result<Box<dyn Session>, Failure> {
        let file = &self.file;
        let is_before = context.phase == Some(crate::arguments::Phase::Before);
        if self.creates_secrets
            && context.is_run
            && !is_before
            && context
                .access
                .tls
                .as_deref()
                .is_some_and(late_secrets::is_empty)
        {
            self.check_tls(context.access, false)?;
        }
        let is_early = is_before && self.creates_secrets;
        let credentials =
            Credentials::read(file, credentials::directory(context.access), is_early)?;
        // The hook itself does not use TLS, so an expired certificate must not block repairs.
        if is_before {
            self.check_tls(context.access, is_early)?;
        }
        let desired = Desired::new(file, self.revision, credentials.cookie_digest.clone());

        let world = world(
            runtime().map_err(Failure::Crash)?,
            context.clock,
            (&*file.namespace, &*file.full_name),
            Adapter::new(self.nodes(credentials)?),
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
