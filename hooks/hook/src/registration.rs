//! What a product family provides to the hook: its charts, its credentials Secret and its subcommands.

use clap::{ArgMatches, Command, Subcommand};
use midships_engine::step::Problem;
use midships_model::model::{ChartValues, Model};
use serde_json::Value;

use crate::arguments::{Access, Phase};
use crate::backup_subject::Subject;
use crate::clock::Clock;
use crate::desired::{self, File};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::late_secrets;
use crate::secrets::SecretReference;
use crate::session::Session;

/// One entry of the family registry.
pub struct Registration {
    /// The charts whose Jobs run the hook.
    pub charts: &'static [Chart],
    /// Finds the user's credentials Secret in the values of a cluster chart.
    pub secret: fn(&Value) -> Option<SecretReference>,
    /// The family's own subcommands.
    pub commands: Commands,
}

type Reader = fn(&File) -> Result<Box<dyn Release>, desired::Error>;

/// A chart of a family.
pub struct Chart {
    /// The chart name in `desired.json`.
    pub name: &'static str,
    /// Whether its releases have servers of their own.
    pub is_cluster: bool,
    /// Deserializes and validates the desired state.
    pub read: Reader,
    /// The model of its values.
    pub model: Model,
    /// Its default values.
    pub defaults: fn() -> Value,
}

impl Chart {
    /// A chart that installs servers.
    pub const fn cluster<V: ChartValues>(read: Reader) -> Self {
        Self {
            name: V::CHART,
            is_cluster: true,
            read,
            model: Model::of::<V>(),
            defaults: || serde_json::json!(V::default()),
        }
    }

    /// A chart that runs one operation on other releases.
    pub const fn operation<V: ChartValues>(read: Reader) -> Self {
        Self {
            is_cluster: false,
            ..Self::cluster::<V>(read)
        }
    }
}

/// A StatefulSet that the values ask for.
#[derive(Debug)]
pub struct Workload {
    /// The key of its pod template in `desired.json`.
    pub component: &'static str,
    /// Its name.
    pub name: String,
    /// Its number of pods.
    pub replicas: usize,
}

impl Workload {
    /// A StatefulSet of a component.
    pub fn new(component: &'static str, name: impl Into<String>, replicas: usize) -> Self {
        Self {
            component,
            name: name.into(),
            replicas,
        }
    }

    /// The top-level section of the values that has its `storage`.
    pub fn section(&self) -> String {
        match self.component {
            "server" => "persistence".to_owned(),
            component => format!("{component}s"),
        }
    }
}

/// How `run` or `plan` was invoked.
pub struct Context<'a> {
    /// The clock of this process.
    pub clock: Clock,
    /// The mounted credentials and certificates.
    pub access: &'a Access,
    /// `None` when `plan` previews both upgrade phases.
    pub phase: Option<Phase>,
    /// False for `plan`.
    pub is_run: bool,
}

/// The validated desired state of a release.
pub trait Release {
    /// The `host:port` of each server that the Jobs connect to.
    fn addresses(&self) -> Vec<String>;

    /// The StatefulSets that the values ask for. The guards let an apply delete all others.
    fn workloads(&self) -> Vec<Workload>;

    /// Names a Secret that the Job mounts and that does not exist.
    fn missing_secret(&self, access: &Access) -> Option<String> {
        late_secrets::missing(access)
    }

    /// Whether the Jobs need the user's Secrets to reach the servers.
    fn needs_secrets(&self) -> bool {
        true
    }

    /// Checks the values against running servers. It runs in both phases, since the first can be skipped, but not on a schedule.
    fn preflight(&self, _values: &Value, _access: &Access) -> Result<(), Failure> {
        Ok(())
    }

    /// Runs the family's checks before a first install, when no server exists yet.
    fn check_new(&self, _access: &Access) -> Result<(), Problem> {
        Ok(())
    }

    /// What needs attention after a successful install, upgrade or rollback.
    fn warnings(&self, _access: &Access) -> Result<Vec<String>, Failure> {
        Ok(Vec::new())
    }

    /// Removes what disabled features left, after the operations of a phase have succeeded.
    fn clean_up(&self, _access: &Access, _phase: Phase) -> Result<(), Failure> {
        Ok(())
    }

    /// The servers as `backup create` and `backup restore` use them. Called outside any async runtime.
    fn backup_subject(&self, _access: &Access) -> Result<Subject, Problem> {
        Err(Problem::new(
            "release",
            "this chart has no backups",
            "name a release that has servers",
        ))
    }

    /// Reads the credentials and connects to Kubernetes.
    fn connect(self: Box<Self>, context: &Context<'_>) -> Result<Box<dyn Session>, Failure>;
}

/// An enum whose variants are top-level subcommands of `midships-hook`.
pub trait FamilyCommand: Subcommand {
    /// Runs the subcommand.
    fn run(self) -> Exit;
}

/// A [`FamilyCommand`] with its type erased.
pub struct Commands {
    /// Adds the subcommands to the command line.
    pub add: fn(Command) -> Command,
    /// Whether a subcommand belongs to the family.
    pub has: fn(&str) -> bool,
    /// Runs the subcommand that was parsed.
    pub run: fn(&ArgMatches) -> Result<Exit, clap::Error>,
}

impl Commands {
    /// The subcommands of `C`.
    pub const fn of<C: FamilyCommand>() -> Self {
        Self {
            add: |program| {
                // Augmenting the program directly would replace its help text with the enum's doc comment.
                let own = C::augment_subcommands(Command::new("family"));
                program.subcommands(
                    own.get_subcommands()
                        .map(|command| command.clone().display_order(None)),
                )
            },
            has: C::has_subcommand,
            run: |matches| C::from_arg_matches(matches).map(C::run),
        }
    }
}
