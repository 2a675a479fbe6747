//! Simulated Jobs, which run the real stage lists.

use std::cell::{Cell, RefCell};

use midships_actions::checks::{RESTARTS, doomed_volume, open_plan, upgrade_in_progress};
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::step::{Planning, Problem, Step};
use midships_engine::world::{Interrupted, LeaseRecord};
use midships_operations_members::{Kind, MemberOperation, MemberStep, Request};
use midships_operations_rocketmq::Phase as Hook;
use midships_operations_rocketmq::copies::{CopyOperation, Task};
use serde_json::{Value, json};

use super::copies::{BROKERS, Copies};
use super::release::{Ask, Ending, Other, Release};
use super::servers::Pod;
use super::world::{Members, Process, Stage as World, Stores, Vocabulary, broker_pod};
use crate::engine::succession::{Succession, Trigger};
use crate::engine::tenure::Hold;
use crate::families::registration::Scope;
use crate::families::rocketmq::restore::{Restores, tasks};
use crate::input::arguments::{Action, Phase};
use crate::output::failure::Failure;
use crate::run::actions::fingerprint;
use crate::run::consent::{self, Circumstances, Consent, Origin};
use crate::run::rebuild::dispensable;
use crate::run::stages::{self, Situation, Stage, State};
use crate::run::volume_order::{self, Volume};

/// The section of the families' own operations.
const MAIN: &str = "";
/// The mark that stands for the annotations of the PVCs to replace.
const REPLACED: &str = "replaced";

struct Job<'a> {
    process: Process<'a>,
    name: &'a str,
    ask: &'a Ask,
    phase: Phase,
    claim: &'a str,
    values: Value,
    consent: Consent,
    rebuilt: RefCell<Vec<String>>,
}

fn result(ended: Result<Outcome, Interrupted>) -> Result<(), Failure> {
    match ended {
        Ok(Outcome::Done { .. }) => Ok(()),
        Ok(outcome) => Err(Failure::Ended(outcome, Vec::new())),
        Err(Interrupted { why }) => Err(Failure::Crash(why)),
    }
}

impl Job<'_> {
    fn operation(&self, request: Request) -> MemberOperation {
        let job = fingerprint(self.name, &request);
        MemberOperation::new(request, self.process.release.servers().groups(), &job)
    }

    fn preview(&self, request: &Request) -> Result<Planning<MemberStep>, Failure> {
        let mut world = World::<Members>::new(&self.process);
        runner::plan_once(&mut world, &self.operation(request.clone()))
            .map_err(|interrupted| Failure::Crash(interrupted.why))
    }

    /// Checks and marks every volume, in the upgrade that sets the field.
    fn mark_volumes(&self) -> Result<(), Failure> {
        let release = self.process.release;
        if self.values["replaceVolumes"] == release.values.borrow()["replaceVolumes"] {
            return Ok(());
        }
        let all: Vec<Volume> = release
            .servers()
            .all
            .iter()
            .map(|it| (it.name.clone(), it.claim()))
            .collect();
        for volume in &all {
            if let Some(problem) =
                volume_order::obstacle(self.preview(&volume_order::discard(volume))?)
            {
                return Err(problem.into());
            }
        }
        release
            .marks
            .borrow_mut()
            .insert(REPLACED.to_owned(), json!(all).to_string());
        Ok(())
    }

    /// The marked volumes that still exist.
    fn due(&self) -> Vec<Volume> {
        let release = self.process.release;
        let marked = release
            .marks
            .borrow()
            .get(REPLACED)
            .cloned()
            .unwrap_or_default();
        let mut due: Vec<Volume> = serde_json::from_str(&marked).unwrap_or_default();
        due.retain(|(pod, claim)| release.servers().get(pod).claim() == *claim);
        due
    }

    fn replace_volumes(&self) -> Result<(), Failure> {
        let release = self.process.release;
        let groups = || {
            let servers = release.servers();
            let groups = servers.groups();
            groups
                .iter()
                .map(|group| servers.observe(&group.name))
                .collect::<Vec<_>>()
        };
        while let Some(volume) = volume_order::next(&self.due(), &groups()).cloned() {
            self.act(volume_order::discard(&volume))?;
            self.rebuilt.replace(vec![volume.0]);
            self.perform(Stage::Refill)?;
        }
        Ok(())
    }

    fn run<V: Vocabulary, S>(
        &self,
        operation: &dyn midships_engine::step::Operation<Step = S>,
        is_unranked: bool,
    ) -> Result<(), Failure>
    where
        S: Step<Query = V::Query, Answer = V::Answer, Command = V::Command>,
    {
        let mut world = World::<V>::new(&self.process);
        world.is_unranked = is_unranked;
        result(runner::run(&mut world, operation, &self.process.identity))
    }

    fn act(&self, request: Request) -> Result<(), Failure> {
        self.run::<Members, _>(&self.operation(request).during(self.open_plan(None)), false)
    }

    fn finish(&self, task: Task) -> Result<(), Failure> {
        let mut desired = BROKERS.clone();
        desired.digest.clone_from(&self.process.identity);
        let operation = CopyOperation::new(task, desired);
        (0..2).try_for_each(|_| self.run::<Copies, _>(&operation, false))
    }

    fn open_plan(&self, own: Option<&str>) -> Option<Problem> {
        open_plan(self.process.release.journal.borrow().get(MAIN)?, own)
    }

    fn is_on(&self, field: &consent::Field) -> bool {
        self.values.pointer(&field.pointer()) == Some(&json!(true))
            && !self.consent.withheld.contains_key(&field.pointer())
    }

    /// Deletes what the family's operations would delete with the fields that they see.
    fn operate(&self) -> Result<(), Failure> {
        let (release, is_scheduled) = (self.process.release, matches!(self.ask, Ask::Heal));
        let fields = || consent::fields(release.family.chart).filter(|field| self.is_on(field));
        if !is_scheduled {
            release.journal.borrow_mut().remove(MAIN);
        }
        if fields().any(|field| field.covers_scale_in) {
            release.servers().surplus.clear();
        }
        let is_set = fields().any(|field| field.covers_loss);
        if release.family.restores {
            let mut desired = BROKERS.clone();
            desired.drain.discard_unread = is_set;
            desired.digest.clone_from(&self.process.identity);
            let restores = Restores::new(desired, self.consent.given_up.clone(), Vec::new());
            if self.phase == Phase::After && !is_scheduled {
                restores.finish(|restore| self.run::<Stores, _>(restore, false))?;
            } else {
                self.run::<Stores, _>(&restores.now(Hook::Before), false)?;
            }
            let scope = match self.ask {
                _ if self.phase != Phase::After => return Ok(()),
                Ask::Action(Action::Reconcile) => Scope::Reconcile,
                _ => Scope::Usual,
            };
            // The operations in between wait for the pods.
            release.pass(1000);
            return tasks(scope).iter().try_for_each(|task| self.finish(*task));
        }
        let discards = is_set && self.consent.given_up.is_some();
        let mut servers = release.servers();
        if self.phase == Phase::After && release.family.kind != Kind::Fixed {
            servers.elect();
        }
        let is_lost = servers.get("g0-0").is_blank
            && servers.get("g0-0").is_master
            && self.phase == Phase::After;
        if is_lost && (release.family.size == 1 || discards) {
            servers.get("g0-0").is_blank = false;
            servers
                .all
                .iter_mut()
                .filter(|server| server.group == 0)
                .for_each(|server| server.log.clear());
            servers.check_writes();
        } else if is_lost && !is_scheduled {
            return Err(Problem::new(
                "g0",
                "it has no master with data",
                "get the other pods ready first",
            )
            .into());
        }
        Ok(())
    }

    fn perform(&self, stage: Stage) -> Result<(), Failure> {
        let release = self.process.release;
        match (stage, self.ask) {
            (Stage::RequireNoPlan, ask) => {
                let own = matches!(ask, Ask::Action(Action::Restart)).then_some(RESTARTS);
                self.open_plan(own)
                    .map_or(Ok(()), |problem| Err(problem.into()))
            }
            (Stage::CheckVolumeChange, _) => self.mark_volumes(),
            (Stage::ReplaceVolumes, _) => self.replace_volumes(),
            (Stage::CheckVolumes, _) if self.due().is_empty() => {
                let servers = release.servers();
                let doomed = servers
                    .all
                    .iter()
                    .find(|server| server.responds() && server.is_claim_deleted);
                doomed.map_or(Ok(()), |server| Err(doomed_volume(&server.name).into()))
            }
            (Stage::RecoverControllers, _) => self.finish(Task::RecoverControllers {
                accepts_loss: false,
            }),
            (Stage::Switchover, _) => self.act(Request::Switchover(None)),
            (Stage::StopWrites, _) => self.act(Request::Stop),
            (Stage::Discard, Ask::Rebuild(pod, accepts_loss)) => {
                self.rebuilt.replace(vec![pod.clone()]);
                self.act(Request::DiscardAll {
                    claims: [(pod.clone(), self.claim.to_owned())].into(),
                    accepts_loss: *accepts_loss,
                })
            }
            (Stage::DiscardStranded, _) => {
                let stranded = release.servers().stranded();
                let claims = dispensable(&stranded, |request| self.preview(request), |_| {})?;
                self.rebuilt.replace(claims.keys().cloned().collect());
                if claims.is_empty() {
                    Ok(())
                } else {
                    self.act(Request::DiscardAll {
                        claims,
                        accepts_loss: false,
                    })
                }
            }
            (Stage::Refill, _) => self.rebuilt.take().into_iter().try_for_each(|pod| {
                self.operate()?;
                // The real stage waits for the pod, which a second failure may keep from starting.
                let is_whole = release
                    .servers()
                    .all
                    .iter()
                    .all(|server| server.pod == Pod::Running);
                if is_whole && release.servers().is_serving() {
                    self.act(Request::Refill(pod))
                } else {
                    Ok(())
                }
            }),
            (Stage::Reopen, _) => self.act(Request::Reopen),
            (Stage::Operate, Ask::Action(Action::Rebalance)) => Ok(()),
            (Stage::Operate, _) => self.operate(),
            (Stage::UseConsent, _) => {
                release.marks.borrow_mut().extend(
                    self.consent
                        .mark_after_use()
                        .map(|mark| (consent::MARK.to_owned(), mark.to_owned())),
                );
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn take_turn(&self) -> Result<(), Failure> {
        let (release, trigger) = (self.process.release, self.process.succession.trigger);
        if trigger == Trigger::Schedule {
            self.process
                .hold
                .set(Hold::Optional(release.lease.borrow().epoch));
            let lease = release.lease.borrow().clone();
            let may_run = lease.holder.is_none()
                && self
                    .process
                    .succession
                    .apply_time_left(&self.process.marks(), release.clock.get())
                    .is_none();
            result(Ok(if may_run || !release.is_upgrading.get() {
                Outcome::Done { changed: false }
            } else {
                Outcome::Superseded
            }))
        } else {
            result(runner::acquire(
                &mut World::<Members>::new(&self.process),
                &self.process.identity,
            ))
        }
    }

    /// Takes the lease, reads the values, and performs the stages. `new` are the values of an upgrade.
    fn perform_all(mut self, new: Option<&Value>) -> (Ending, bool) {
        let (release, trigger) = (self.process.release, self.process.succession.trigger);
        if trigger == Trigger::Manual && self.process.has_successor() {
            return (Ending::Failed(upgrade_in_progress("r")), false);
        }
        let acquired = self.take_turn();
        if acquired.is_err() && self.process.is_impatient.get() {
            return (Ending::Waiting, false);
        }
        self.process.is_impatient.set(false);
        let applied = release.values.borrow().clone();
        self.values = new.unwrap_or(&applied).clone();
        let origin = match trigger {
            Trigger::PreUpgrade => Origin::Upgrade(Some(&applied)),
            Trigger::PostUpgrade => Origin::Applied,
            _ => Origin::Other,
        };
        let found = Circumstances {
            mark: &|key| release.marks.borrow().get(key).cloned(),
            now: release.clock.get(),
            down: release.servers().down().map(broker_pod).collect(),
        };
        self.consent = Consent::of(release.family.chart, &self.values, origin, &found);
        let marks = self
            .consent
            .marks
            .iter()
            .map(|(key, mark)| ((*key).to_owned(), mark.clone()));
        release.marks.borrow_mut().extend(marks);
        let action = match self.ask {
            Ask::Action(action) => Some(*action),
            Ask::Rebuild(..) => Some(Action::Rebuild),
            _ => None,
        };
        let situation = Situation {
            phase: self.phase,
            trigger: Some(trigger),
            action,
            release: State::Running,
            stops: matches!(self.ask, Ask::Stop),
        };
        let perform = |stage| {
            release
                .is_upgrading
                .set(release.is_upgrading.get() || matches!(self.ask, Ask::Upgrade(_)));
            release.reach_stage();
            if !trigger.is_hook() {
                assert!(
                    !release.is_upgrading.get(),
                    "{stage:?} runs during an upgrade"
                );
                assert_eq!(
                    self.values,
                    *release.values.borrow(),
                    "{stage:?} runs with old values"
                );
            }
            self.perform(stage)
        };
        let reopen = || {
            if !self.process.is_killed.get() && self.process.hold.get() == Hold::Held {
                drop(self.run::<Members, _>(&self.operation(Request::Reopen), true));
            }
        };
        let ended = acquired.and_then(|()| stages::run(&situation.stages(), perform, reopen));
        let lease = release.lease.borrow().clone();
        if !self.process.is_killed.get() && !Hold::Held.is_broken(&lease, &self.process.identity) {
            self.process.write_lease(
                &LeaseRecord {
                    holder: None,
                    ..lease
                },
                ended.is_ok(),
            );
        }
        let ending = ended.map_or_else(
            |failure| {
                failure
                    .problem()
                    .cloned()
                    .map_or(Ending::Abandoned, Ending::Failed)
            },
            |()| Ending::Done,
        );
        (ending, self.process.is_killed.get())
    }
}

impl Release {
    fn process(&self, trigger: Trigger, is_impatient: bool) -> Process<'_> {
        let mut succession = Succession::new(trigger, "r", self.clock.get());
        succession.reads_values = true;
        Process {
            release: self,
            identity: format!("pod-{}", self.jobs.replace(self.jobs.get() + 1)),
            succession,
            hold: Hold::Queued.into(),
            is_killed: Cell::default(),
            is_impatient: is_impatient.into(),
        }
    }

    /// Runs a Job, with a retry if its pod is killed.
    fn job(&self, ask: &Ask, trigger: Trigger, new: Option<&Value>, is_impatient: bool) -> Ending {
        let claim = if let Ask::Rebuild(pod, _) = ask {
            self.servers().get(pod).claim()
        } else {
            String::new()
        };
        let name = format!("job-{}", self.jobs.get());
        loop {
            let job = Job {
                process: self.process(trigger, is_impatient),
                name: &name,
                ask,
                phase: if trigger == Trigger::PreUpgrade {
                    Phase::Before
                } else {
                    Phase::After
                },
                claim: &claim,
                values: Value::Null,
                consent: Consent::default(),
                rebuilt: RefCell::default(),
            };
            if let (ending, false) = job.perform_all(new) {
                return ending;
            }
        }
    }

    /// Starts the other run if it is due, or lets it try again.
    fn reach_stage(&self) {
        let other = match self.other.replace(Other::None) {
            Other::Due(stage @ 1.., ask) => Other::Due(stage - 1, ask),
            // Helm's Job waits for the lease. The run that holds it sees that Job.
            Other::Due(_, ask @ Ask::Upgrade(_)) | Other::Waiting(ask @ Ask::Upgrade(_)) => {
                self.has_pre_upgrade_job.set(true);
                Other::Waiting(ask)
            }
            Other::Due(_, ask) | Other::Waiting(ask) => {
                let trigger = if matches!(ask, Ask::Heal) {
                    Trigger::Schedule
                } else {
                    Trigger::Manual
                };
                match self.job(&ask, trigger, None, true) {
                    Ending::Waiting | Ending::Failed(_) => Other::Waiting(ask),
                    ending => Other::Ended(ending),
                }
            }
            other => other,
        };
        self.other.replace(other);
    }

    fn upgrade(&self, ask: &Ask) -> Ending {
        let mut new = self.values.borrow().clone();
        match ask {
            Ask::Upgrade(Some((pointer, value))) => {
                *new.pointer_mut(pointer).unwrap() = value.clone();
            }
            _ => new["label"] = json!(self.jobs.get()),
        }
        // The user gives up the lost group by setting the field, and the removed server by any upgrade while it is set.
        for field in consent::fields(self.family.chart)
            .filter(|field| new.pointer(&field.pointer()) == Some(&json!(true)))
        {
            let mut servers = self.servers();
            // A replica that responds can still restore its master.
            let is_restorable = self.family.restores && servers.get("g0-1").responds();
            if field.covers_loss
                && matches!(ask, Ask::Upgrade(Some(_)))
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
        self.servers().is_stopping = matches!(ask, Ask::Stop);
        let mut ending = self.job(ask, Trigger::PreUpgrade, Some(&new), false);
        self.has_pre_upgrade_job.set(false);
        self.servers().is_stopping = false;
        if matches!((&ending, ask), (Ending::Done, Ask::Upgrade(_))) {
            self.reach_stage();
            self.values.replace(new.clone());
            self.reach_stage();
            if !self.skips_post_upgrade.take() {
                ending = self.job(ask, Trigger::PostUpgrade, Some(&new), false);
            }
        }
        self.is_upgrading.set(false);
        ending
    }

    /// Runs what is asked for to its end, and checks what it leaves.
    pub fn run(&self, ask: &Ask) -> Ending {
        let was_doomed = self
            .servers()
            .all
            .iter()
            .any(|server| server.is_claim_deleted);
        if let Ask::Rebuild(pod, true) = ask {
            self.servers().given_up.insert(pod.clone());
            self.servers().check_writes();
        }
        let ending = match ask {
            Ask::Stop | Ask::Upgrade(_) => self.upgrade(ask),
            Ask::Heal => self.job(ask, Trigger::Schedule, None, false),
            _ => self.job(ask, Trigger::Manual, None, false),
        };
        self.pass(1000);
        let mut servers = self.servers();
        servers.given_up.clear();
        // The fence of a stop expires by itself.
        servers.check_settings(self.clock.get() + 121_000, was_doomed);
        let has_deleted = servers.all.iter().any(|server| server.is_claim_deleted) && !was_doomed;
        assert!(
            !has_deleted || servers.has_budget,
            "a PVC is deleted under a pod that cannot be evicted"
        );
        ending
    }

    /// Interrupts an operation that waits for a pod.
    pub fn leave_plan_open(&self) {
        let process = self.process(Trigger::PostUpgrade, true);
        let mut world = World::<Members>::new(&process);
        world.section = MAIN;
        self.servers().stop("g0-0");
        let waiting = MemberOperation::new(
            Request::Refill("g0-0".to_owned()),
            self.servers().groups(),
            "helm",
        );
        assert!(runner::run(&mut world, &waiting, &process.identity).is_err());
        self.servers().get("g0-0").pod = Pod::Running;
        self.lease.borrow_mut().holder = None;
    }
}
