//! The environment of a real Job.

mod guards;
mod kubernetes;
mod successor;
mod turn;

use std::cell::OnceCell;
use std::time::Duration;

use midships_client_kubernetes::{Error, JournalAndLeaseStore};
use midships_engine::journal::ACTION_JOURNAL;
use midships_engine::remedy::RemedyContext;
use midships_engine::runner;
use midships_engine::step::{Moment, PlanningOutcome};
use midships_engine::world::RunnerIo;
use midships_model::desired::DesiredRelease;
use midships_operations_guards::GuardOperation;
use midships_operations_members::{MemberOperation, MemberStep, ReplicationGroup};
use serde_json::Value;

use self::guards::GuardKubernetesClient;
pub(crate) use self::kubernetes::JobRuntime;
use super::environment::{DataInspection, Environment};
use crate::engine::execution::PhaseExecution;
use crate::engine::log_saver::LogSaver;
use crate::engine::members::{ReplicaGroupClient, SwitchoverAndRebuildAdapter};
use crate::engine::succession::JobRank;
use crate::engine::tenure::{LeaseKeeper, LeaseOwnership};
use crate::engine::world::RealWorld;
use crate::families::registration::Release;
use crate::input::arguments::{Phase, RequestedAction, SecretMounts};
use crate::input::desired::{DesiredFile, is_offline};
use crate::kubernetes::admission;
use crate::kubernetes::connection::identity;
use crate::kubernetes::lookup::GUARD_JOURNAL;
use crate::output::clock::Clock;
use crate::output::context::job_name;
use crate::output::failure::Failure;
use crate::output::log;
use crate::{backup, families};

impl JobRuntime {
    /// Creates the runtime without contacting the API server.
    pub(crate) fn new(
        clock: Clock,
        desired: &DesiredRelease<Value>,
        access: &SecretMounts,
    ) -> Self {
        Self {
            clock,
            namespace: desired.namespace.clone(),
            full_name: desired.full_name.clone(),
            access: access.clone(),
            tenure: OnceCell::new(),
        }
    }

    /// Ends the run's hold on the lease. Call it also after a failure.
    pub(crate) fn release_lease(&self, has_succeeded: bool) {
        if let Some(tenure) = self.tenure.get() {
            tenure.end(has_succeeded);
        }
    }

    fn members_world(
        &self,
        members: SwitchoverAndRebuildAdapter,
    ) -> Result<RealWorld<SwitchoverAndRebuildAdapter>, Failure> {
        let store =
            |client| JournalAndLeaseStore::new(client, &self.full_name).section(ACTION_JOURNAL);
        RealWorld::connect(self.clock, &self.namespace, store, members)
    }
}

impl Environment for JobRuntime {
    fn now(&self) -> Moment {
        self.clock.now()
    }

    fn pause(&self, duration: Duration) {
        std::thread::sleep(duration);
    }

    fn log(&self, text: &str) {
        log::note(text);
    }

    fn job_name(&self) -> String {
        job_name().unwrap_or_default()
    }

    fn identity(&self) -> String {
        identity(self.clock)
    }

    fn is_offline(&self) -> bool {
        is_offline()
    }

    fn set_deployment(&self, deployment: RemedyContext) {
        deployment.make_current();
    }

    fn take_turn(
        &self,
        phase: Phase,
        requested: &RequestedAction,
    ) -> Result<Option<JobRank>, Failure> {
        let (namespace, full_name) = (self.namespace.as_str(), self.full_name.as_str());
        let Some(tenure) = LeaseKeeper::open(self.clock, namespace, full_name)? else {
            return Ok(self
                .request(async |client| JobRank::discover(client, full_name, self.now()).await)?);
        };
        let tenure = self.tenure.get_or_init(|| tenure);
        turn::take(
            tenure,
            (namespace, full_name),
            requested,
            &self.execution(phase),
        )?;
        Ok(tenure.succession())
    }

    fn set_succession(&self, succession: Option<JobRank>) {
        if let Some(tenure) = self.tenure.get() {
            tenure.set_succession(succession);
        }
    }

    fn has_successor(&self, succession: &JobRank) -> Result<bool, Error> {
        self.request(async |client| Ok(succession.has_successor(client).await))
    }

    fn hold(&self) -> Option<LeaseOwnership> {
        self.tenure.get().map(LeaseKeeper::hold)
    }

    fn mark(&self, key: &str) -> Option<String> {
        self.tenure.get()?.mark(key)
    }

    fn set_mark(&self, key: &str, value: &str) {
        if let Some(tenure) = self.tenure.get() {
            tenure.set_mark(key, value);
        }
    }

    fn leave_mark(&self, key: &str, value: &str) {
        if let Some(tenure) = self.tenure.get() {
            tenure.leave_mark(key, value);
        }
    }

    fn release(&self, file: &DesiredFile) -> Result<Box<dyn Release>, Failure> {
        Ok(families::release(file)?)
    }

    fn await_network(&self, addresses: &[String]) {
        admission::wait(addresses);
    }

    fn execution(&self, phase: Phase) -> PhaseExecution<'_> {
        PhaseExecution::new(self.clock, phase, self.tenure.get())
    }

    fn run_guard(
        &self,
        guard: &GuardOperation<'_>,
        store: &str,
        execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure> {
        let store = |client| JournalAndLeaseStore::new(client, store).section(GUARD_JOURNAL);
        let world = RealWorld::connect(self.clock, &self.namespace, store, GuardKubernetesClient)?;
        execution.supervise(world, |world, identity| runner::run(world, guard, identity))
    }

    fn run_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        operation: &MemberOperation,
        execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure> {
        let (mut world, credentials) = (self.members_world(members)?, &self.access.credentials);
        world.log_saver = Some(LogSaver::new(&self.full_name, credentials.as_deref()));
        execution.supervise(world, |world, identity| {
            runner::run(world, operation, identity)
        })
    }

    fn plan_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        operation: &MemberOperation,
    ) -> Result<PlanningOutcome<MemberStep>, Failure> {
        let mut world = self.members_world(members)?;
        world.glance();
        runner::plan_once(&mut world, operation).map_err(|stop| Failure::Crash(stop.why))
    }

    fn observe_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        groups: &[String],
    ) -> Result<Vec<ReplicationGroup>, Failure> {
        let observed = self.members_world(members)?.ask(groups);
        let observed = observed.map_err(|stop| Failure::Crash(stop.why))?;
        Ok(observed.into_iter().flatten().collect())
    }

    fn examine(
        &self,
        servers: &dyn ReplicaGroupClient,
        all: &[DataInspection<'_>],
    ) -> Result<(), Error> {
        self.request(async |client| {
            for examination in all {
                let query = match *examination {
                    DataInspection::Log(pod) => servers.compare(client, pod),
                    DataInspection::SoleData(pod) => servers.inspect(client, pod),
                    DataInspection::State { pod, is_leaving } => {
                        servers.compare_state(client, pod, is_leaving)
                    }
                };
                query.await;
            }
            Ok(())
        })
    }

    fn keep_open(&self, file: &DesiredFile) -> Result<(), Failure> {
        backup::upgrade::keep_open(file)
    }

    fn abandon_restore(&self, file: &DesiredFile) -> Result<(), Failure> {
        backup::upgrade::abandon_restore(file, &self.access)
    }
}
