//! Starts simulated Jobs as Helm, a user or the schedule would.

use std::cell::Cell;
use std::rc::Rc;

use midships_engine::runner;
use midships_engine::world::LeaseRecord;
use midships_operations_members::{MemberOperation, MemberRequest};
use serde_json::json;

use super::objects::HelmRevision;
use super::release::{ConcurrentRun, JobOutcome, JobRequest, SimulatedRelease};
use super::servers::PodState;
use super::world::{MAIN, MemberSimulator, SimulatedJobPod, SimulatedWorld};
use crate::engine::succession::{JobRank, JobTrigger};
use crate::engine::tenure::LeaseOwnership;
use crate::input::arguments::{Action, Phase, RequestedAction, SecretMounts};
use crate::output::failure::Failure;
use crate::run::job::JobRun;
use crate::run::{consent, stages};

/// Does what `midships-hook run` does. Before each stage, another run may start.
fn run_pod(
    process: &Rc<SimulatedJobPod>,
    ask: &JobRequest,
    mounted: &HelmRevision,
    requested: &RequestedAction,
) -> Result<(), Failure> {
    let (release, trigger) = (&process.release, process.succession.borrow().trigger);
    let phase = if trigger == JobTrigger::PreUpgrade {
        Phase::Before
    } else {
        Phase::After
    };
    let access = SecretMounts {
        credentials: release.credentials.get().map(|it| it.path().to_owned()),
        tls: None,
    };
    let run = JobRun::start(process, mounted.file(), phase, &access, requested)?;
    let mut list = run.situation().stages();
    release.stages.replace(list.clone());
    list.retain(|stage| Some(*stage) != release.omitted.get());
    let list = list.into_iter().inspect(|stage| {
        release
            .is_upgrading
            .set(release.is_upgrading.get() || matches!(ask, JobRequest::Upgrade(_)));
        release.reach_stage();
        if let Some(read) = run.when(|_| !trigger.is_hook()) {
            assert!(
                !release.is_upgrading.get(),
                "{stage:?} runs during an upgrade"
            );
            assert_eq!(
                read.rollout.desired.values,
                release.applied.borrow().values,
                "{stage:?} runs with old values"
            );
        }
    });
    stages::perform_all(&run, list)
}

impl SimulatedRelease {
    fn process(
        self: &Rc<Self>,
        job: &str,
        trigger: JobTrigger,
        is_impatient: bool,
    ) -> Rc<SimulatedJobPod> {
        let mut succession = JobRank::new(trigger, "r", self.clock.get());
        succession.reads_values = true;
        Rc::new(SimulatedJobPod {
            release: self.clone(),
            job: job.to_owned(),
            identity: format!("pod-{}", self.jobs.replace(self.jobs.get() + 1)),
            succession: succession.into(),
            hold: Cell::default(),
            is_killed: Cell::default(),
            pauses: Cell::default(),
            is_impatient: is_impatient.into(),
        })
    }

    fn requested(&self, ask: &JobRequest) -> RequestedAction {
        let (action, pod, accept_data_loss) = match ask {
            JobRequest::Action(action) => (Some(*action), None, false),
            JobRequest::Rebuild(pod, accepts_loss) => {
                (Some(Action::Rebuild), Some(pod), *accepts_loss)
            }
            _ => (None, None, false),
        };
        RequestedAction {
            action,
            pod: Vec::from_iter(pod.cloned()),
            claim: Vec::from_iter(pod.map(|pod| self.servers().get(pod).claim())),
            accept_data_loss,
            failed_upgrade: None,
            request: None,
        }
    }

    /// Runs a Job, with a retry if its pod is killed.
    pub(crate) fn job(
        self: &Rc<Self>,
        ask: &JobRequest,
        trigger: JobTrigger,
        mounted: &HelmRevision,
        is_impatient: bool,
    ) -> JobOutcome {
        let (name, requested) = (format!("job-{}", self.jobs.get()), self.requested(ask));
        loop {
            let process = self.process(&name, trigger, is_impatient);
            let ended = run_pod(&process, ask, mounted, &requested);
            if process.is_killed.get() {
                continue;
            }
            let lease = self.lease.borrow().clone();
            if !LeaseOwnership::Held.is_broken(&lease, &process.identity) {
                process.write_lease(
                    &LeaseRecord {
                        holder: None,
                        ..lease
                    },
                    ended.is_ok(),
                );
            }
            return match ended {
                Ok(()) => JobOutcome::Done,
                Err(_) if process.is_impatient.get() => JobOutcome::Waiting,
                Err(failure) => failure
                    .problem()
                    .cloned()
                    .map_or(JobOutcome::Abandoned, JobOutcome::Failed),
            };
        }
    }

    /// Called before each stage. Starts the concurrent run that the test has scheduled if it is
    /// due, or retries it if it is waiting.
    pub(crate) fn reach_stage(self: &Rc<Self>) {
        let other = match self.other.replace(ConcurrentRun::None) {
            ConcurrentRun::Due(stage @ 1.., ask) => ConcurrentRun::Due(stage - 1, ask),
            // A pre-upgrade Job waits for the lease. Record that it exists, so that the run which
            // holds the lease can see it.
            ConcurrentRun::Due(_, ask) | ConcurrentRun::Waiting(ask)
                if matches!(ask, JobRequest::Upgrade(_) | JobRequest::Stop) =>
            {
                self.has_pre_upgrade_job.set(true);
                ConcurrentRun::Waiting(ask)
            }
            ConcurrentRun::Due(_, ask) | ConcurrentRun::Waiting(ask) => {
                let trigger = if matches!(ask, JobRequest::Heal) {
                    JobTrigger::Schedule
                } else {
                    JobTrigger::Manual
                };
                match self.job(&ask, trigger, &self.mounted, true) {
                    JobOutcome::Waiting | JobOutcome::Failed(_) => ConcurrentRun::Waiting(ask),
                    ending => ConcurrentRun::Ended(ending),
                }
            }
            other => other,
        };
        self.other.replace(other);
    }

    fn upgrade(self: &Rc<Self>, ask: &JobRequest) -> JobOutcome {
        let mut new = self.applied.borrow().clone();
        match ask {
            JobRequest::Upgrade(Some((pointer, value))) => {
                *new.values.pointer_mut(pointer).unwrap() = value.clone();
            }
            JobRequest::Stop => new.values["stopped"] = json!(true),
            _ => new.values["label"] = json!(self.jobs.get()),
        }
        // Record the data loss that the user accepts. Setting a `discard…` field gives up a lost
        // group's data, and any upgrade while it is set gives up the data of a removed server.
        for field in consent::fields(self.family.chart)
            .filter(|field| new.values.pointer(&field.pointer()) == Some(&json!(true)))
        {
            let mut servers = self.servers();
            // A replica that responds can still restore its master.
            let is_restorable = self.family.restores && servers.get("g0-1").responds();
            if field.covers_loss
                && matches!(ask, JobRequest::Upgrade(Some(_)))
                && servers.get("g0-0").is_blank
                && !is_restorable
            {
                servers.given_up.insert("g0-1".to_owned());
            }
            for write in servers
                .surplus
                .clone()
                .iter()
                .filter(|_| field.covers_scale_in)
            {
                servers.acknowledged.remove(write);
            }
            servers.check_writes();
        }
        self.has_pre_upgrade_job.set(true);
        let mut ending = self.job(ask, JobTrigger::PreUpgrade, &new, false);
        self.has_pre_upgrade_job.set(false);
        if matches!((&ending, ask), (JobOutcome::Done, JobRequest::Upgrade(_))) {
            self.reach_stage();
            self.apply(&new);
            self.reach_stage();
            if !self.skips_post_upgrade.take() {
                ending = self.job(ask, JobTrigger::PostUpgrade, &new, false);
            }
        }
        self.is_upgrading.set(false);
        ending
    }

    /// Runs a request to its end, and then checks the state in which it leaves the servers.
    pub(crate) fn run(self: &Rc<Self>, ask: &JobRequest) -> JobOutcome {
        let was_doomed = self
            .servers()
            .all
            .iter()
            .any(|server| server.is_claim_deleted);
        if let JobRequest::Rebuild(pod, true) = ask {
            self.servers().given_up.insert(pod.clone());
            self.servers().check_writes();
        }
        let ending = match ask {
            JobRequest::Stop | JobRequest::Upgrade(_) => self.upgrade(ask),
            JobRequest::Heal => self.job(ask, JobTrigger::Schedule, &self.mounted, false),
            _ => self.job(ask, JobTrigger::Manual, &self.mounted, false),
        };
        self.pass(1000);
        let mut servers = self.servers();
        servers.given_up.clear();
        // Check the state two minutes from now, when the write block (fence) that a stop sets on a
        // master has expired.
        servers.check_settings(self.clock.get() + 121_000, was_doomed);
        let has_deleted = servers.all.iter().any(|server| server.is_claim_deleted) && !was_doomed;
        assert!(
            !has_deleted || servers.has_budget,
            "a PVC is deleted under a pod that cannot be evicted"
        );
        ending
    }

    /// Leaves an unfinished plan in the journal, by interrupting an operation that waits for a pod.
    pub(crate) fn leave_plan_open(self: &Rc<Self>) {
        let process = self.process("helm", JobTrigger::PostUpgrade, true);
        let mut world = SimulatedWorld::<MemberSimulator>::new(&process);
        world.section = MAIN;
        self.servers().stop("g0-0");
        let waiting = MemberOperation::new(
            MemberRequest::Refill("g0-0".to_owned()),
            self.servers().groups(),
            "helm",
        );
        assert!(runner::run(&mut world, &waiting, &process.identity).is_err());
        self.servers().get("g0-0").pod = PodState::Running;
        self.lease.borrow_mut().holder = None;
    }
}
