//! Implements [`Release`] for RabbitMQ, as used by `run`, `plan` and `backup`.

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use midships_engine::runner::PlanningTime;
use midships_engine::step::{Operation, Problem};
use midships_model::change::FieldChange;
use midships_model::live_setting::Comparison;
use midships_model::rabbitmq;
use midships_model::rabbitmq::security::SecretSource;
use midships_model::view::ReleaseValues;
use midships_operations_guards::DeclaredStatefulSet;
use midships_operations_rabbitmq::DesiredRelease;
use midships_operations_rabbitmq::NodeNames;
use midships_operations_rabbitmq::live_settings;
use midships_operations_rabbitmq::release::{self, RabbitmqOperation};
use midships_operations_rabbitmq::steps::RabbitmqStep;
use midships_questions_releases::memory_limits::LoweredLimit;

use super::adapter::RabbitmqAdapter;
use super::credentials::{self, Credentials};
use super::members::RabbitmqMembers;
use super::nodes::NodeClient;
use super::{backup, counts, leftovers, messages, migration, queue_types, tls};
use crate::engine::adapter::PhaseOperations;
use crate::engine::members::ReplicaGroupClient;
use crate::engine::session::ReleaseSession;
use crate::families::counts::DataCount;
use crate::families::leftovers::RollbackLeftovers;
use crate::families::registration::{OperationScope, Release, RunContext};
use crate::input::arguments::{Phase, SecretMounts};
use crate::input::late_secrets;
use crate::kubernetes::connection::block_on;
use crate::output::failure::Failure;
use crate::tasks::subject::BackupOrRestoreServers;

pub(crate) struct RabbitmqRelease {
    pub file: rabbitmq::Desired,
    pub revision: Option<u64>,
    /// Whether Secrets that the values name may be created only when Helm applies the manifests.
    pub creates_secrets: bool,
    /// `topology.allowDefaultQueueTypeChange`.
    pub allows_type_change: bool,
}

impl RabbitmqRelease {
    fn names(&self) -> NodeNames {
        DesiredRelease::new(&self.file, None, String::new()).names
    }

    fn nodes(&self, credentials: Credentials) -> Result<NodeClient, Failure> {
        NodeClient::new(self.file.full_name.clone(), self.names(), credentials)
            .map_err(|error| Failure::Crash(error.to_string()))
    }

    fn check_tls(&self, access: &SecretMounts, may_be_missing: bool) -> Result<(), Problem> {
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
        let names = DesiredRelease::new(&self.file, None, String::new()).names;
        (0..self.file.values.replicas)
            .map(|ordinal| names.address(ordinal, rabbitmq::AGENT_PORT))
            .collect()
    }

    fn volume_for(&self, used: u64) -> (u64, &'static str) {
        let limit = self.file.values.tuning.disk_free_limit.mebibytes();
        (
            used + used / 4 + limit.unwrap_or(0),
            "publishers are blocked at tuning.diskFreeLimit",
        )
    }

    fn workloads(&self) -> Vec<DeclaredStatefulSet> {
        let names = DesiredRelease::new(&self.file, None, String::new()).names;
        vec![DeclaredStatefulSet::new(
            "server",
            names.stateful_set,
            self.file.values.replicas as usize,
        )]
    }

    fn missing_secret(&self, access: &SecretMounts) -> Option<String> {
        credentials::unmounted(&self.file, credentials::directory(access))
            .or_else(|| late_secrets::missing(access))
    }

    // The Jobs log in as the hook's own user, so they need none of the user's Secrets.
    fn needs_secrets(&self) -> bool {
        false
    }

    fn rejects_secret(&self, _: &serde_json::Value, access: &SecretMounts) -> bool {
        let Ok(credentials) = Credentials::read(&self.file, credentials::directory(access), true)
        else {
            return true;
        };
        let (values, cookie) = (&self.file.values, credentials.cookie_digest.clone());
        values.cookie.source != SecretSource::Generated
            && !values.cookie.allow_rotation
            && self
                .nodes(credentials)
                .and_then(|nodes| block_on(nodes.have_other_cookie(values.replicas, &cookie)))
                .unwrap_or(false)
    }

    fn leftovers(
        &self,
        changes: &[FieldChange],
        applied: ReleaseValues<'_>,
        access: &SecretMounts,
    ) -> Result<RollbackLeftovers, Failure> {
        let (values, mut found) = (&self.file.values, leftovers::of(changes));
        let removed = queue_types::RemovedVhosts::of(values, changes, applied);
        if let Ok(credentials) = Credentials::read(&self.file, credentials::directory(access), true)
        {
            found.obstacle =
                block_on(removed.obstacle(&self.nodes(credentials)?, values.replicas))?;
        }
        Ok(found)
    }

    fn check_new(&self, access: &SecretMounts) -> Result<(), Problem> {
        credentials::check_new(&self.file, credentials::directory(access))?;
        self.check_tls(access, true)
    }

    fn check_changes(
        &self,
        changes: &[FieldChange],
        applied: Option<ReleaseValues<'_>>,
        access: &SecretMounts,
    ) -> Result<(), Failure> {
        let wanted = queue_types::DesiredQueueTypes::of(&self.file.values, changes);
        // Ignore `allowDefaultQueueTypeChange` if it was already on in the applied revision. It was
        // set for an earlier change, and must not allow this one.
        let is_stale = wanted.is_changed
            && applied.is_some_and(|it| it.topology().allow_default_queue_type_change());
        if self.allows_type_change && !is_stale || wanted.is_empty() {
            return Ok(());
        }
        let nodes = self.nodes(Credentials::read(
            &self.file,
            credentials::directory(access),
            true,
        )?)?;
        Ok(block_on(wanted.check(&nodes, self.file.values.replicas))??)
    }

    fn running_versions(&self, access: &SecretMounts) -> Vec<(String, String)> {
        let read = || {
            let nodes = self.nodes(Credentials::read(
                &self.file,
                credentials::directory(access),
                true,
            )?)?;
            block_on(nodes.versions(self.file.values.replicas))
        };
        read().unwrap_or_default()
    }

    fn guarded_settings(&self) -> BTreeMap<String, String> {
        live_settings::guarded(&self.file.values)
    }

    fn live_settings(&self, access: &SecretMounts, _: Option<LoweredLimit>) -> Comparison {
        let read = || {
            let credentials = Credentials::read(&self.file, credentials::directory(access), true)?;
            block_on(self.nodes(credentials)?.live_settings(&self.file.values))
        };
        match read() {
            Ok(Some(settings)) => Comparison {
                settings,
                ..Comparison::default()
            },
            _ => Comparison::failed((0..self.file.values.replicas).map(|it| self.names().pod(it))),
        }
    }

    fn counts(&self, access: &SecretMounts) -> Vec<DataCount> {
        let count = || {
            let credentials = Credentials::read(&self.file, credentials::directory(access), true)?;
            let nodes = self.nodes(credentials)?;
            block_on(counts::counts(&nodes, self.file.values.replicas))
        };
        count().unwrap_or_default()
    }

    fn check_certificate(&self, directory: &Path) -> Result<(), Problem> {
        tls::check(directory, &self.file.values.tls)
    }

    fn warnings(
        &self,
        _: &serde_json::Value,
        access: &SecretMounts,
    ) -> Result<Vec<String>, Failure> {
        let nodes = self.nodes(Credentials::read(
            &self.file,
            credentials::directory(access),
            true,
        )?)?;
        block_on(nodes.warnings())
    }

    fn clean_up(&self, access: &SecretMounts, phase: Phase) -> Result<(), Failure> {
        messages::clean_up(&self.file, access, phase);
        migration::clean_up(&self.file, access, phase)
    }

    fn backup_subject(&self, access: &SecretMounts) -> Result<BackupOrRestoreServers, Problem> {
        backup::subject(&self.file, access)
    }

    fn members(
        &self,
        access: &SecretMounts,
        _: bool,
    ) -> Result<Rc<dyn ReplicaGroupClient>, Failure> {
        let nodes = self.nodes(Credentials::read(
            &self.file,
            credentials::directory(access),
            true,
        )?)?;
        Ok(Rc::new(RabbitmqMembers::new(nodes, &self.file.values)))
    }

    fn connect(
        mut self: Box<Self>,
        context: &RunContext<'_>,
    ) -> Result<Box<dyn ReleaseSession>, Failure> {
        self.file.values.queues.rebalance |= context.scope == OperationScope::Rebalance;
        let file = &self.file;
        let is_before = context.phase == Some(Phase::Before);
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
        // Check the certificate only before an upgrade. The hook itself does not use TLS, so an
        // expired certificate must not block repairs.
        if is_before {
            self.check_tls(context.access, is_early)?;
        }
        let mut desired =
            DesiredRelease::new(file, self.revision, credentials.cookie_digest.clone());
        desired
            .unchanged_settings
            .clone_from(context.unchanged_settings);
        let adapter = RabbitmqAdapter::new(self.nodes(credentials)?);
        context.session((&file.namespace, &file.full_name), adapter, move |phase| {
            let phase = phase.around_an_upgrade();
            PhaseOperations {
                operations: phase
                    .into_iter()
                    .flat_map(|phase| release::operations(&desired, phase))
                    .map(boxed)
                    .collect(),
                repairs: release::repairs(&desired).into_iter().map(boxed).collect(),
                surveys: phase.map_or(PlanningTime::InTurn, release::surveys),
            }
        })
    }
}

fn boxed(operation: RabbitmqOperation) -> Box<dyn Operation<Step = RabbitmqStep>> {
    Box::new(operation)
}
