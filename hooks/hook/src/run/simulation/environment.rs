//! The process, the lease and the operations of a simulated Job.

use std::rc::Rc;
use std::time::Duration;

use midships_actions::checks::upgrade_in_progress;
use midships_client_kubernetes::Error;
use midships_engine::remedy::RemedyContext;
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::step::{Moment, PlanningOutcome};
use midships_operations_guards::GuardOperation;
use midships_operations_members::{MemberOperation, MemberStep, ReplicationGroup};

use super::family::SimulatedFamily;
use super::world::{self, GuardSimulator, SimulatedJobPod, SimulatedWorld, result};
use crate::engine::execution::PhaseExecution;
use crate::engine::members::{ReplicaGroupClient, SwitchoverAndRebuildAdapter};
use crate::engine::succession::{JobRank, JobTrigger};
use crate::engine::tenure::LeaseOwnership;
use crate::families::registration::Release;
use crate::input::arguments::{Phase, RequestedAction};
use crate::input::desired::DesiredFile;
use crate::output::clock::Clock;
use crate::output::failure::Failure;
use crate::run::environment::{DataInspection, Environment};

impl Environment for Rc<SimulatedJobPod> {
    fn now(&self) -> Moment {
        self.release.clock.get()
    }

    fn pause(&self, duration: Duration) {
        self.wait(duration.as_millis().try_into().unwrap(), 60_000);
    }

    fn log(&self, text: &str) {
        self.release.record(text);
    }

    fn job_name(&self) -> String {
        self.job.clone()
    }

    fn identity(&self) -> String {
        format!("{}/{}", self.identity, self.now())
    }

    fn is_offline(&self) -> bool {
        self.release.is_offline.get()
    }

    fn set_deployment(&self, _: RemedyContext) {}

    fn take_turn(&self, _: Phase, _: &RequestedAction) -> Result<Option<JobRank>, Failure> {
        let (release, job) = (&self.release, self.succession.borrow().clone());
        if job.trigger == JobTrigger::Schedule {
            let lease = release.lease.borrow().clone();
            self.hold.set(Some(LeaseOwnership::Optional(lease.epoch)));
            let is_free =
                lease.holder.is_none() && job.apply_time_left(&self.marks(), self.now()).is_none();
            if !is_free && (release.is_upgrading.get() || release.is_operating.get()) {
                return Err(Failure::Ended(Outcome::Superseded, Vec::new()));
            }
        } else if job.trigger == JobTrigger::Manual && self.is_outranked() {
            return Err(upgrade_in_progress("r").into());
        } else if release
            .objects()
            .find("ConfigMap", "r-operations")
            .is_some()
        {
            self.hold.set(Some(LeaseOwnership::Queued));
            let mut world = SimulatedWorld::<world::MemberSimulator>::new(self);
            result(runner::acquire(&mut world, &self.identity))?;
        }
        self.is_impatient.set(false);
        Ok(Some(job))
    }

    fn set_succession(&self, succession: Option<JobRank>) {
        self.succession.replace(succession.unwrap());
    }

    fn has_successor(&self, _: &JobRank) -> Result<bool, Error> {
        Ok(self.is_outranked())
    }

    fn hold(&self) -> Option<LeaseOwnership> {
        if self.is_killed.get() {
            return Some(LeaseOwnership::Ended);
        }
        self.hold.get()
    }

    fn mark(&self, key: &str) -> Option<String> {
        self.release.mark(key)
    }

    fn set_mark(&self, key: &str, value: &str) {
        if self.hold() == Some(LeaseOwnership::Held) {
            self.release.set_mark(key, value);
        }
    }

    fn leave_mark(&self, key: &str, value: &str) {
        if self.hold() != Some(LeaseOwnership::Ended) {
            self.release.set_mark(key, value);
        }
    }

    fn release(&self, file: &DesiredFile) -> Result<Box<dyn Release>, Failure> {
        Ok(Box::new(SimulatedFamily::new(self, file)))
    }

    fn await_network(&self, _: &[String]) {}

    fn execution(&self, phase: Phase) -> PhaseExecution<'_> {
        PhaseExecution::new(Clock::start(), phase, None)
    }

    fn run_guard(
        &self,
        guard: &GuardOperation<'_>,
        _: &str,
        _: &PhaseExecution<'_>,
    ) -> Result<(), Failure> {
        SimulatedWorld::<GuardSimulator>::new(self).run(guard)
    }

    fn run_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        operation: &MemberOperation,
        execution: &PhaseExecution<'_>,
    ) -> Result<(), Failure> {
        self.release.checks_admission.set(members.checks_admission);
        let mut world = SimulatedWorld::<world::MemberSimulator>::new(self);
        world.is_unranked = execution.succession.is_none();
        world.run(operation)
    }

    fn plan_members(
        &self,
        members: SwitchoverAndRebuildAdapter,
        operation: &MemberOperation,
    ) -> Result<PlanningOutcome<MemberStep>, Failure> {
        self.release.checks_admission.set(members.checks_admission);
        runner::plan_once(
            &mut SimulatedWorld::<world::MemberSimulator>::new(self),
            operation,
        )
        .map_err(|stop| Failure::Crash(stop.why))
    }

    fn observe_members(
        &self,
        _: SwitchoverAndRebuildAdapter,
        groups: &[String],
    ) -> Result<Vec<ReplicationGroup>, Failure> {
        let servers = self.release.servers();
        Ok(groups.iter().map(|name| servers.observe(name)).collect())
    }

    /// Does nothing, because every simulated observation already compares the servers' data.
    fn examine(&self, _: &dyn ReplicaGroupClient, _: &[DataInspection<'_>]) -> Result<(), Error> {
        Ok(())
    }

    fn keep_open(&self, _: &DesiredFile) -> Result<(), Failure> {
        Ok(self.release.call("keep_open")?)
    }

    fn abandon_restore(&self, _: &DesiredFile) -> Result<(), Failure> {
        Ok(self.release.call("abandon_restore")?)
    }
}
