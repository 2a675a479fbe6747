//! The interface of a product family: its charts, its credentials Secret and its subcommands.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use clap::{ArgMatches, Command, Subcommand};
use k8s_openapi::api::core::v1::Pod;
use midships_actions::checks::RESTARTS;
use midships_client_kubernetes::JournalAndLeaseStore;
use midships_engine::step::{Problem, Step};
use midships_model::change::FieldChange;
use midships_model::live_setting::Comparison;
use midships_model::model::ChartValues;
use midships_model::view::ReleaseValues;
use midships_operations_guards::DeclaredStatefulSet;
use midships_operations_members::MemberRequest;
use midships_operations_redis::readiness::RESTORE_READINESS;
use midships_questions_releases::memory_limits::LoweredLimit;
use midships_risks::deleted_files;
use midships_risks::stop_risk::StopRisk;
use serde_json::Value;

use super::counts::DataCount;
use super::leftovers::RollbackLeftovers;
use crate::engine::adapter::{Adapter, PhaseOperations};
use crate::engine::execution::PhaseExecution;
use crate::engine::log_saver::LogSaver;
use crate::engine::members::ReplicaGroupClient;
use crate::engine::session::ReleaseSession;
use crate::engine::world::RealWorld;
use crate::input::arguments::{JobInput, Phase, SecretMounts};
use crate::input::certificates::ServerCertificate;
use crate::input::desired::{self, DesiredFile};
use crate::input::late_secrets;
use crate::input::secrets::SecretReference;
use crate::kubernetes::connection::with_client;
use crate::output::clock::Clock;
use crate::output::exit::Exit;
use crate::output::failure::Failure;
use crate::tasks::subject::BackupOrRestoreServers;

/// One entry of the family registry.
pub(crate) struct ProductFamily {
    /// The charts whose Jobs run the hook.
    pub charts: &'static [Chart],
    /// Finds the user's credentials Secret in the values of a cluster chart.
    pub secret: fn(&Value) -> Option<SecretReference>,
    /// The family's own subcommands.
    pub commands: SubcommandRegistration,
    /// Runs a task that `midships_actions::start_task` has requested, given its input as JSON.
    pub task: Option<TaskRunner>,
}

type TaskRunner = fn(&JobInput, &str) -> Result<(), Failure>;

type ReleaseReader = fn(&DesiredFile) -> Result<Box<dyn Release>, desired::Error>;

/// A chart of a family.
pub(crate) struct Chart {
    /// The chart name in `desired.json`.
    pub name: &'static str,
    /// Whether its releases have servers of their own.
    pub is_cluster: bool,
    /// Deserializes and validates the desired state.
    pub read: ReleaseReader,
    /// The values fields that allow deleting data. Each takes effect only for the Helm change that
    /// sets it.
    pub discard_fields: &'static [DataLossOptInField],
    /// Advice on moving the data to a new release. It is appended to the suggested fix in an error
    /// message.
    pub migration: &'static str,
}

/// A switch, or a confirmation text, that allows deleting data.
#[derive(Debug)]
pub(crate) struct DataLossOptInField {
    /// The field's dotted path in the values.
    pub path: &'static str,
    /// Whether the field allows a scale-in to delete data.
    pub covers_scale_in: bool,
    /// Whether the field allows giving up data after the loss of a volume.
    pub covers_loss: bool,
    /// For a field that allows both a scale-in and giving up a lost volume, reads up
    /// to two fields that set the release's size. An upgrade that lowers one of them consents only
    /// to that scale-in.
    pub sizes: fn(ReleaseValues<'_>) -> [Option<u64>; 2],
}

impl DataLossOptInField {
    /// A field that allows deleting data only in a scale-in.
    pub(crate) const fn for_scale_in(path: &'static str) -> Self {
        Self {
            path,
            covers_scale_in: true,
            covers_loss: false,
            sizes: |_| [None; 2],
        }
    }

    /// A field that allows giving up data only after the loss of a volume.
    pub(crate) const fn for_loss(path: &'static str) -> Self {
        Self {
            path,
            covers_scale_in: false,
            covers_loss: true,
            sizes: |_| [None; 2],
        }
    }

    /// The field's JSON pointer in the values.
    pub(crate) fn pointer(&self) -> String {
        format!("/{}", self.path.replace('.', "/"))
    }

    /// The field's value, unless it is false or empty.
    pub(crate) fn setting<'a>(&self, values: &'a Value) -> Option<&'a Value> {
        values
            .pointer(&self.pointer())
            .filter(|value| **value == true || value.as_str().is_some_and(|text| !text.is_empty()))
    }
}

impl Chart {
    /// A chart that installs servers.
    pub(crate) const fn cluster<V: ChartValues>(read: ReleaseReader) -> Self {
        Self {
            name: V::CHART,
            is_cluster: true,
            read,
            discard_fields: &[],
            migration: "restore a backup there",
        }
    }

    /// A chart that runs one operation on other releases.
    pub(crate) const fn operation<V: ChartValues>(read: ReleaseReader) -> Self {
        Self {
            is_cluster: false,
            ..Self::cluster::<V>(read)
        }
    }
}

/// How `run` or `plan` was invoked.
pub(crate) struct RunContext<'a> {
    /// The clock of this process.
    pub clock: Clock,
    /// The mounted credentials and certificates.
    pub access: &'a SecretMounts,
    /// The hook phase. `None` when `plan` previews both upgrade phases.
    pub phase: Option<Phase>,
    /// True for the `run` command, and false for `plan`.
    pub is_run: bool,
    /// Which operations run.
    pub scope: OperationScope,
    /// Whether rolling restarts are left out, because a switchover could choose a pod whose PVC is being deleted.
    pub skips_restarts: bool,
    /// Whether a PVC is being deleted, in which case its server may be excluded from failovers on
    /// purpose.
    pub has_deleted_claim: bool,
    /// The actual memory limit of the servers' pods, if it is lower than the limit in the values.
    pub memory_limit: Option<LoweredLimit>,
    /// The pods whose data the user has agreed to lose: those that were down when a `discard…`
    /// field was turned on. `None` if no such field allows more than a scale-in.
    pub given_up: Option<&'a BTreeSet<String>>,
    /// The guarded settings whose values are unchanged. The operations leave a change by hand to one of them if it protects data.
    pub unchanged_settings: &'a BTreeSet<String>,
}

/// Which of a family's operations a run includes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum OperationScope {
    /// The operations of the phase, or the repairs in a scheduled run.
    Usual,
    /// Like [`Self::Usual`], but a scheduled self-healing run may also perform a rolling restart.
    HealingRestarts,
    /// The operations of [`Self::Usual`], plus a repair that Helm's hooks and self-healing skip: making a master
    /// writable, although an administrator may have made it read-only.
    Reconcile,
    /// Only the rebalancing of queue leaders.
    Rebalance,
    /// The repairs that fill a rebuilt member.
    Refill,
}

impl OperationScope {
    fn apply<S: Step>(self, mut work: PhaseOperations<S>) -> PhaseOperations<S> {
        // No Job has a record of such a write stop, so it may be an administrator's.
        let reopening: Vec<_> = (work.repairs)
            .extract_if(.., |repair| repair.name() == "reopen_brokers")
            .collect();
        match self {
            Self::Usual | Self::Refill => {}
            Self::HealingRestarts => work.repairs.extend(
                work.operations
                    .extract_if(.., |operation| operation.name().starts_with(RESTARTS)),
            ),
            Self::Reconcile => work.operations.extend(reopening),
            Self::Rebalance => work
                .operations
                .retain(|operation| operation.name() == "rebalance_leaders"),
        }
        work
    }
}

impl RunContext<'_> {
    /// Connects to a release's journal and lease. The returned session runs each phase's operations
    /// through the family's [`Adapter`].
    pub(crate) fn session<A, S>(
        &self,
        (namespace, full_name): (&str, &str),
        adapter: A,
        work: impl Fn(Phase) -> PhaseOperations<S> + 'static,
    ) -> Result<Box<dyn ReleaseSession>, Failure>
    where
        S: Step,
        A: Adapter<Query = S::Query, Answer = S::Answer, Command = S::Command> + 'static,
    {
        let store = |client| JournalAndLeaseStore::new(client, full_name);
        let mut world = RealWorld::connect(self.clock, namespace, store, adapter)?;
        world.log_saver = Some(LogSaver::new(full_name, self.access.credentials.as_deref()));
        let scope = self.scope;
        let skipped = [
            self.skips_restarts.then_some(RESTARTS),
            self.has_deleted_claim.then_some(RESTORE_READINESS),
        ];
        Ok(Box::new((world, move |phase| {
            let mut work = work(phase);
            work.operations.retain(|operation| {
                !skipped
                    .iter()
                    .flatten()
                    .any(|name| operation.name().starts_with(name))
            });
            scope.apply(work)
        })))
    }
}

/// The validated desired state of a release.
pub(crate) trait Release {
    /// The `host:port` of each server that the Jobs connect to.
    fn addresses(&self) -> Vec<String>;

    /// The StatefulSets that the values ask for. Any other StatefulSet of the release is no longer
    /// protected from deletion by Helm.
    fn workloads(&self) -> Vec<DeclaredStatefulSet>;

    /// The volume size in MiB that a server needs for `used` MiB of data, and why.
    fn volume_for(&self, used: u64) -> (u64, &'static str);

    /// Describes a Secret that the Job mounts but that does not exist, if there is one.
    fn missing_secret(&self, access: &SecretMounts) -> Option<String> {
        late_secrets::missing(access)
    }

    /// Whether the Jobs need the user's Secrets to reach the servers.
    fn needs_secrets(&self) -> bool {
        true
    }

    /// Whether one of the user's Secrets is unusable, or differs from what the running servers accept.
    fn rejects_secret(&self, _values: &Value, _access: &SecretMounts) -> bool {
        false
    }

    /// Whether a running server rejects an application's login. Only families whose servers load passwords by themselves need to check.
    fn rejects_login(&self, _user: &str, _password: &str, _access: &SecretMounts) -> bool {
        false
    }

    /// Restarts the servers that have not loaded a renewed certificate and cannot reload it.
    fn load_certificate(&self, _access: &SecretMounts) -> Result<(), Failure> {
        Ok(())
    }

    /// Checks the values against the running servers. It runs both before and after an upgrade,
    /// since the pre-upgrade hook can be skipped, but not in scheduled self-healing.
    fn preflight(&self, _values: &Value, _access: &SecretMounts) -> Result<(), Failure> {
        Ok(())
    }

    /// Checks the fields that an upgrade changes. After the apply, `changes` is empty.
    fn check_changes(
        &self,
        _changes: &[FieldChange],
        _applied: Option<ReleaseValues<'_>>,
        _access: &SecretMounts,
    ) -> Result<(), Failure> {
        Ok(())
    }

    /// The version that each responding server of the desired product reports, by pod.
    fn running_versions(&self, _access: &SecretMounts) -> Vec<(String, String)> {
        Vec::new()
    }

    /// Returns the objects and settings that stay on the servers if `changes` roll back the applied
    /// revision.
    fn leftovers(
        &self,
        _changes: &[FieldChange],
        _applied: ReleaseValues<'_>,
        _access: &SecretMounts,
    ) -> Result<RollbackLeftovers, Failure> {
        Ok(RollbackLeftovers::default())
    }

    /// The settings whose reset can delete data, by name, with their values.
    fn guarded_settings(&self) -> BTreeMap<String, String> {
        BTreeMap::new()
    }

    /// Compares the servers' settings with the values. `is_kept` says only that a setting protects data.
    fn live_settings(&self, _access: &SecretMounts, _limit: Option<LoweredLimit>) -> Comparison {
        Comparison::default()
    }

    /// Whether the operations derive settings from [`RunContext::memory_limit`].
    fn adapts_to_memory_limit(&self) -> bool {
        false
    }

    /// Checks that the servers could start with the TLS Secret that is mounted at `directory`.
    fn check_certificate(&self, directory: &Path) -> Result<(), Problem> {
        ServerCertificate::read(directory).map(drop)
    }

    /// Makes servers save unwritten data to disk: those of `pods`, before their restart or the stop
    /// of the whole release. Returns the risk of each pod whose save has not ended in time.
    fn save(
        &self,
        _access: &SecretMounts,
        _pods: &[&Pod],
        _is_stop: bool,
    ) -> BTreeMap<String, StopRisk> {
        BTreeMap::new()
    }

    /// Returns why stopping a pod would lose data. Fails if the pod cannot be inspected.
    fn stop_risk(&self, _access: &SecretMounts, pod: &Pod) -> Result<Option<StopRisk>, Failure> {
        let namespace = pod.metadata.namespace.as_deref().unwrap_or_default();
        with_client(namespace, async |client| {
            let risk = deleted_files::stop_risk(client, pod).await;
            risk.ok_or_else(|| Failure::Crash("cannot list the open files".to_owned()))
        })
    }

    /// Counts the data that must survive a stop, on the servers that respond.
    fn counts(&self, access: &SecretMounts) -> Vec<DataCount>;

    /// Whether any replica may become the master after a stop, so that the writes must be stopped first.
    fn has_elected_masters(&self) -> bool {
        false
    }

    /// Whether a start of all servers waits for each one that may have data.
    fn awaits_all_servers(&self) -> bool {
        false
    }

    /// Notifies the `running` pods that the `blank` pods have no data. Returns whether one of them
    /// has accepted the notice.
    fn report_blank_servers(
        &self,
        _access: &SecretMounts,
        _blank: &[String],
        _running: &[String],
    ) -> bool {
        false
    }

    /// Before a scale-in, compares the data of the servers that it removes with that of the remaining ones.
    fn check_scale_in(&self, _access: &SecretMounts) -> Result<(), Failure> {
        Ok(())
    }

    /// Repairs the replicas of the `masters` that a request replaces, if replication alone leaves
    /// differences that clients would see.
    fn align_replicas(
        &self,
        _access: &SecretMounts,
        _request: &MemberRequest,
        _masters: &[String],
        _execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure> {
        Ok(())
    }

    /// Registers the servers with controllers that have lost their volumes.
    fn recover_controllers(
        &self,
        _access: &SecretMounts,
        _accepts_loss: bool,
        _execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure> {
        Err(Failure::Usage("this release has no controllers".to_owned()))
    }

    /// Runs the family's checks before a first install, when no server exists yet.
    fn check_new(&self, _access: &SecretMounts) -> Result<(), Problem> {
        Ok(())
    }

    /// Returns the warnings to publish after a successful install, upgrade or rollback.
    fn warnings(&self, _values: &Value, _access: &SecretMounts) -> Result<Vec<String>, Failure> {
        Ok(Vec::new())
    }

    /// Removes the leftovers of disabled features, after the operations of a phase have succeeded.
    fn clean_up(&self, _access: &SecretMounts, _phase: Phase) -> Result<(), Failure> {
        Ok(())
    }

    /// The servers as `backup create` and `backup restore` use them. Called outside any async runtime.
    fn backup_subject(&self, _access: &SecretMounts) -> Result<BackupOrRestoreServers, Problem> {
        Err(Problem::new(
            "release",
            "this chart has no backups",
            "name a release that has servers",
        ))
    }

    /// Returns the access to the servers for switchover and rebuild, or for a stop if
    /// `is_stopping`.
    fn members(
        &self,
        access: &SecretMounts,
        is_stopping: bool,
    ) -> Result<Rc<dyn ReplicaGroupClient>, Failure>;

    /// Reads the credentials and connects to Kubernetes.
    fn connect(
        self: Box<Self>,
        context: &RunContext<'_>,
    ) -> Result<Box<dyn ReleaseSession>, Failure>;
}

/// An enum whose variants are top-level subcommands of `midships-hook`.
pub(crate) trait FamilyCommand: Subcommand {
    /// Runs the subcommand.
    fn run(self) -> Exit;
}

/// A [`FamilyCommand`] with its type erased.
pub(crate) struct SubcommandRegistration {
    /// Adds the subcommands to the command line.
    pub add: fn(Command) -> Command,
    /// Whether a subcommand belongs to the family.
    pub has: fn(&str) -> bool,
    /// Runs the subcommand that was parsed.
    pub run: fn(&ArgMatches) -> Result<Exit, clap::Error>,
}

impl SubcommandRegistration {
    /// The subcommands of `C`.
    pub(crate) const fn of<C: FamilyCommand>() -> Self {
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

#[cfg(test)]
mod tests {
    use midships_engine::runner::PlanningTime;
    use midships_model::rocketmq::Values;
    use midships_operations_rocketmq::{DesiredRelease, release};
    use serde_json::json;

    use super::*;

    #[test]
    fn only_an_explicit_reconcile_ends_a_write_stop_that_no_job_recorded() {
        let file = json!({
            "format": 1, "chart": "rocketmq", "chartVersion": "0.8.0", "release": "r", "namespace": "shop", "fullName": "r",
            "templates": {}, "values": Values::default(),
        });
        let desired = DesiredRelease::of(&serde_json::from_value(file).unwrap(), None);
        for (scope, reopens) in [
            (OperationScope::Usual, false),
            (OperationScope::HealingRestarts, false),
            (OperationScope::Refill, false),
            (OperationScope::Reconcile, true),
        ] {
            let work = scope.apply(PhaseOperations {
                operations: Vec::new(),
                repairs: release::repairs(&desired),
                surveys: PlanningTime::InTurn,
            });
            let mut all = work.operations.iter().chain(&work.repairs);
            assert_eq!(
                all.any(|it| it.name() == "reopen_brokers"),
                reopens,
                "{scope:?}"
            );
        }
    }
}
