//! A simulated release: its servers, its applied values, its lease and its journal.

use std::cell::{Cell, OnceCell, RefCell, RefMut};
use std::collections::BTreeMap;
use std::rc::Rc;

use midships_engine::simulation::BEGINNING;
use midships_engine::step::{Moment, Problem};
use midships_engine::world::{LeaseRecord, StoredJournal};
use midships_operations_members::GroupKind;
use serde_json::{Value, json};

use super::objects::{HelmRevision, SimulatedObjects};
use super::servers::{PodState, SimulatedServers};
use crate::input::arguments::Action;
use crate::run::consent;
use crate::run::triggers::Stage;

/// The health of a simulated release at the start of a case.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum InitialState {
    Healthy,
    ReplicaDown,
    MasterDown,
    ReplicaAhead,
    ReplicaDiverged,
    ReplicaEmpty,
    MasterEmpty,
    EvictionRefused,
    VolumeTerminating,
    AllVolumesTerminating,
    NodeUnreachable,
    ReplicaStranded,
    ReplicaAheadAndStranded,
    MasterStranded,
    MastersEmpty,
    PlanOpen,
    ScaleInSkipped,
    ReplicaPartial,
    ControllersLost,
}

pub(crate) const STATES: [InitialState; 19] = [
    InitialState::Healthy,
    InitialState::ReplicaDown,
    InitialState::MasterDown,
    InitialState::ReplicaAhead,
    InitialState::ReplicaDiverged,
    InitialState::ReplicaEmpty,
    InitialState::MasterEmpty,
    InitialState::EvictionRefused,
    InitialState::VolumeTerminating,
    InitialState::AllVolumesTerminating,
    InitialState::NodeUnreachable,
    InitialState::ReplicaStranded,
    InitialState::ReplicaAheadAndStranded,
    InitialState::MasterStranded,
    InitialState::MastersEmpty,
    InitialState::PlanOpen,
    InitialState::ScaleInSkipped,
    InitialState::ReplicaPartial,
    InitialState::ControllersLost,
];

/// A request from a user or the schedule, which starts a Job.
#[derive(Clone, Debug)]
pub(crate) enum JobRequest {
    Action(Action),
    /// The rebuild of a pod, and whether the loss of its data is accepted.
    Rebuild(String, bool),
    Heal,
    /// An upgrade that sets `stopped`, of which only the pre-upgrade Job runs.
    Stop,
    /// An upgrade that sets the field at a JSON pointer to a value. `None` changes an unrelated
    /// field.
    Upgrade(Option<(String, Value)>),
}

#[derive(Debug)]
pub(crate) enum JobOutcome {
    Done,
    Failed(Problem),
    /// The Job was deleted, or has given up the lease to another Job.
    Abandoned,
    /// The Job cannot start yet.
    Waiting,
}

pub(crate) struct FamilyLayout {
    pub name: &'static str,
    pub chart: &'static str,
    pub kind: GroupKind,
    pub groups: usize,
    pub size: usize,
    /// Whether the operation `restore_masters` refills this family's empty masters from their
    /// replicas.
    pub restores: bool,
}

const fn family(
    name: &'static str,
    chart: &'static str,
    kind: GroupKind,
    groups: usize,
    size: usize,
) -> FamilyLayout {
    FamilyLayout {
        name,
        chart,
        kind,
        groups,
        size,
        restores: matches!(kind, GroupKind::Fixed) && size > 1,
    }
}

pub(crate) const FAMILIES: [FamilyLayout; 7] = [
    family("Redis", "redis", GroupKind::Fixed, 1, 1),
    family("Sentinel", "redis-sentinel", GroupKind::Monitored, 1, 3),
    family(
        "Redis Cluster",
        "redis-cluster",
        GroupKind::Coordinated,
        2,
        2,
    ),
    family(
        "Redis Cluster standby",
        "redis-cluster",
        GroupKind::Peers,
        2,
        2,
    ),
    family("RocketMQ", "rocketmq", GroupKind::Fixed, 2, 2),
    family(
        "RocketMQ with controllers",
        "rocketmq",
        GroupKind::Elected,
        2,
        2,
    ),
    family("RabbitMQ", "rabbitmq", GroupKind::Voters, 1, 3),
];

/// An event that interrupts a Job after it has made a given number of simulated calls.
#[derive(Clone, Debug)]
pub(crate) enum JobInterruption {
    /// The Job's process ends at once, and the Job retries.
    Kill,
    /// The Job is deleted, and may clean up.
    Terminate,
    /// A second server fails.
    Fail(String),
    /// Another run starts.
    Start(JobRequest),
}

/// The state of a second run, which a test starts when the first run reaches a given stage.
pub(crate) enum ConcurrentRun {
    None,
    Due(usize, JobRequest),
    Waiting(JobRequest),
    Ended(JobOutcome),
}

pub(crate) struct SimulatedRelease {
    pub family: &'static FamilyLayout,
    servers: RefCell<SimulatedServers>,
    objects: RefCell<SimulatedObjects>,
    pub applied: RefCell<HelmRevision>,
    /// The first revision, which the kubelet still shows to the Jobs of actions.
    pub mounted: HelmRevision,
    pub credentials: OnceCell<tempfile::TempDir>,
    /// The simulated time from which the Secret with the servers' credentials exists.
    pub secret_created: Cell<Moment>,
    pub is_offline: Cell<bool>,
    /// Whether an outer run, which the current run has interrupted, is inside an operation. A real
    /// run would keep renewing its lease there.
    pub is_operating: Cell<bool>,
    /// The simulated time at which the most recently registered broker becomes ready.
    pub broker_ready: Cell<Moment>,
    /// A refusal that the engine receives once a step has fenced a master (blocked its writes).
    pub veto: RefCell<Option<Problem>>,
    /// Whether the current switchover or rebuild checks with dry runs that replacement pods and
    /// PVCs would be admitted.
    pub checks_admission: Cell<bool>,
    /// The name of the simulated family's method that the test has set to fail.
    objection: Cell<&'static str>,
    /// The Jobs' logs, writes, operations and calls to the family.
    pub trace: RefCell<Vec<String>>,
    /// The list of stages of the last Job. `omitted` is a stage that the test makes all Jobs skip.
    pub stages: RefCell<Vec<Stage>>,
    pub omitted: Cell<Option<Stage>>,
    pub clock: Cell<Moment>,
    pub lease: RefCell<LeaseRecord>,
    pub marks: RefCell<BTreeMap<String, String>>,
    /// The journal's sections.
    pub journal: RefCell<BTreeMap<&'static str, StoredJournal>>,
    pub accident: RefCell<Option<(usize, JobInterruption)>>,
    pub other: RefCell<ConcurrentRun>,
    /// Whether the pre-upgrade Job exists and is unfinished.
    pub has_pre_upgrade_job: Cell<bool>,
    /// Whether an upgrade is between its first and its last stage.
    pub is_upgrading: Cell<bool>,
    pub skips_post_upgrade: Cell<bool>,
    pub jobs: Cell<u32>,
    ways_out: Cell<u32>,
}

impl SimulatedRelease {
    /// Creates an installed release in `state`. Returns `None` if that state cannot occur in the
    /// family. `leftover` is the JSON pointer of a `discard…` field that an earlier upgrade has
    /// left on.
    pub(crate) fn new(
        family: &'static FamilyLayout,
        state: InitialState,
        leftover: Option<&str>,
        is_busy: bool,
    ) -> Option<Rc<Self>> {
        let mut values = midships_model::charts::description(family.chart)
            .unwrap()
            .defaults()
            .clone();
        for (key, value) in [
            ("className", json!("old")),
            ("size", json!("1Gi")),
            ("replaceVolumes", json!(true)),
        ] {
            values["persistence"]["storage"][key] = value;
        }
        values["persistence"]["storage"]["mode"] = json!("StorageClass");
        values["selfHealing"]["rebuildAfterNodeLoss"] = json!(true);
        for field in consent::fields(family.chart) {
            let (group, name) = field.path.split_once('.').unwrap();
            values[group][name] = json!(false);
        }
        let first = HelmRevision {
            chart: family.chart,
            values,
            rendering: json!({}),
        };
        let release = Rc::new(Self {
            family,
            servers: SimulatedServers::new(family.kind, family.groups, family.size).into(),
            objects: RefCell::default(),
            applied: first.clone().into(),
            mounted: first,
            credentials: OnceCell::new(),
            secret_created: Cell::default(),
            is_offline: Cell::default(),
            is_operating: Cell::default(),
            broker_ready: Cell::default(),
            veto: RefCell::default(),
            checks_admission: Cell::default(),
            objection: Cell::default(),
            trace: RefCell::default(),
            stages: RefCell::default(),
            omitted: Cell::default(),
            clock: BEGINNING.into(),
            lease: LeaseRecord {
                version: "0".to_owned(),
                holder: None,
                epoch: 1,
                duration: 0,
                renewal: String::new(),
            }
            .into(),
            marks: RefCell::default(),
            journal: RefCell::default(),
            accident: RefCell::default(),
            other: ConcurrentRun::None.into(),
            has_pre_upgrade_job: Cell::default(),
            is_upgrading: Cell::default(),
            skips_post_upgrade: Cell::default(),
            jobs: Cell::default(),
            ways_out: Cell::default(),
        });
        release.apply(&release.mounted);
        release.objects().runs_servers = true;
        if let Some(pointer) = leftover {
            assert!(matches!(
                release.run(&JobRequest::Upgrade(Some((
                    pointer.to_owned(),
                    json!(true)
                )))),
                JobOutcome::Done
            ));
        }
        release.enter(state)?;
        release.servers().is_busy = is_busy;
        Some(release)
    }

    pub(crate) fn enter(self: &Rc<Self>, state: InitialState) -> Option<()> {
        if state == InitialState::PlanOpen {
            self.leave_plan_open();
        }
        let (mut servers, kind) = (self.servers(), self.family.kind);
        let replica = (self.family.size > 1).then_some("g0-1");
        match state {
            InitialState::Healthy | InitialState::PlanOpen => {}
            InitialState::ReplicaDown => servers.stop(replica?),
            InitialState::ReplicaStranded => servers.get(replica?).pod = PodState::Stranded,
            InitialState::NodeUnreachable => {
                servers.get(replica.unwrap_or("g0-0")).pod = PodState::Unreachable;
            }
            InitialState::MasterDown | InitialState::MasterStranded => {
                // Give the master an acknowledged write that no replica has, except with a quorum
                // or on a standby. A standby acknowledges no write, and what only one of its
                // servers has is still in the continuous backup.
                let is_asynchronous = !matches!(kind, GroupKind::Voters | GroupKind::Peers);
                let unreplicated = Vec::from_iter(is_asynchronous.then(|| servers.write()));
                servers.get("g0-0").log.extend(unreplicated);
                servers.get("g0-0").pod = if state == InitialState::MasterDown {
                    PodState::Crashing
                } else {
                    PodState::Stranded
                };
            }
            // These states cannot occur with controllers, which reset a replica that is ahead or
            // has diverged.
            InitialState::ReplicaAhead | InitialState::ReplicaDiverged
                if kind == GroupKind::Elected =>
            {
                return None;
            }
            // A standby's servers cannot diverge, because they all apply the same continuous
            // backup.
            InitialState::ReplicaDiverged if kind == GroupKind::Peers => return None,
            // These states apply only to a family that restores masters from replicas. In the
            // others, a replica is reset when its node returns, so it loses only writes that any
            // failover would lose.
            InitialState::ReplicaAheadAndStranded
            | InitialState::MastersEmpty
            | InitialState::ReplicaPartial
                if !self.family.restores =>
            {
                return None;
            }
            InitialState::ReplicaAhead
            | InitialState::ReplicaDiverged
            | InitialState::ReplicaAheadAndStranded => {
                // The master has lost its last write in a restart.
                servers.restart("g0-0");
                for pod in
                    [replica?, "g0-0"]
                        .into_iter()
                        .take(if state == InitialState::ReplicaDiverged {
                            2
                        } else {
                            1
                        })
                {
                    let write = servers.write();
                    servers.get(pod).log.push(write);
                }
                if state == InitialState::ReplicaAheadAndStranded {
                    servers.get(replica?).pod = PodState::Stranded;
                }
            }
            InitialState::MastersEmpty => {
                servers.get("g0-0").lose_volume();
                servers.get("g1-0").lose_volume();
                servers.stop("g0-1");
            }
            InitialState::ReplicaPartial => servers.get(replica?).log_start = 2,
            InitialState::ControllersLost if kind != GroupKind::Elected => return None,
            InitialState::ControllersLost => servers
                .all
                .iter_mut()
                .for_each(|it| it.is_registered = false),
            InitialState::ReplicaEmpty => servers.get(replica?).lose_volume(),
            InitialState::MasterEmpty => servers.get(replica.and(Some("g0-0"))?).lose_volume(),
            InitialState::EvictionRefused => servers.has_budget = false,
            InitialState::VolumeTerminating => {
                servers.get(replica.unwrap_or("g0-0")).is_claim_deleted = true;
            }
            InitialState::AllVolumesTerminating => servers
                .all
                .iter_mut()
                .for_each(|server| server.is_claim_deleted = true),
            InitialState::ScaleInSkipped => {
                consent::fields(self.family.chart).find(|field| field.covers_scale_in)?;
                servers.surplus = vec![servers.write()];
            }
        }
        Some(())
    }

    pub(crate) fn servers(&self) -> RefMut<'_, SimulatedServers> {
        self.servers.borrow_mut()
    }

    /// The objects, as they are now.
    pub(crate) fn objects(&self) -> RefMut<'_, SimulatedObjects> {
        let mut objects = self.objects.borrow_mut();
        objects.follow(&self.servers.borrow());
        objects
    }

    pub(crate) fn denies_anything(&self) -> bool {
        !self.objects.borrow().denied.is_empty()
    }

    pub(crate) fn is_fenced(&self) -> bool {
        let members = self.servers().observe("g0").members;
        members.iter().any(|member| member.fenced_until.is_some())
    }

    pub(crate) fn apply(&self, revision: &HelmRevision) {
        self.objects()
            .apply(revision, self.family.groups, self.family.size);
        self.applied.replace(revision.clone());
    }

    pub(crate) fn journal(&self, section: &str) -> StoredJournal {
        self.journal
            .borrow()
            .get(section)
            .cloned()
            .unwrap_or_default()
    }

    pub(crate) fn mark(&self, key: &str) -> Option<String> {
        self.marks
            .borrow()
            .get(key)
            .filter(|it| !it.is_empty())
            .cloned()
    }

    pub(crate) fn set_mark(&self, key: &str, value: &str) {
        self.marks
            .borrow_mut()
            .insert(key.to_owned(), value.to_owned());
    }

    pub(crate) fn record(&self, text: impl Into<String>) {
        self.trace.borrow_mut().push(text.into());
    }

    pub(crate) fn has_recorded(&self, text: &str) -> bool {
        self.trace.borrow().iter().any(|line| line.contains(text))
    }

    /// Makes the simulated family's method with this name fail.
    pub(crate) fn object_to(&self, method: &'static str) {
        self.objection.set(method);
    }

    /// Records a call to a method of the simulated family. Fails if [`Self::object_to`] has named
    /// that method.
    pub(crate) fn call(&self, method: &str) -> Result<(), Problem> {
        self.record(method);
        if self.objection.get() == method {
            return Err(Problem::new(method, "it objects", "change the values"));
        }
        Ok(())
    }

    /// Lets time pass. The servers act once per second.
    pub(crate) fn pass(&self, milliseconds: u64) {
        let (before, mut servers) = (self.clock.get(), self.servers());
        self.clock.set(before + milliseconds);
        if before / 1000 < self.clock.get() / 1000 {
            servers.tick(self.clock.get());
            // Stop generating writes after 80 of them, so that long waits stay cheap to simulate.
            servers.is_busy &= servers.acknowledged.len() < 80;
            servers.check_writes();
        }
    }

    /// Whether the test may follow the advice of one more refusal. The limit ends the test if
    /// refusals point to each other in a cycle.
    pub(crate) fn go_deeper(&self) -> bool {
        self.ways_out.replace(self.ways_out.get() + 1) < 20
    }

    pub(crate) fn kill_after(&self, requests: usize) {
        self.accident
            .replace(Some((requests, JobInterruption::Kill)));
    }

    pub(crate) fn terminate_after(&self, requests: usize) {
        self.accident
            .replace(Some((requests, JobInterruption::Terminate)));
    }

    pub(crate) fn fail_after(&self, requests: usize, server: usize) {
        self.accident.replace(Some((
            requests,
            JobInterruption::Fail(format!("g0-{server}")),
        )));
    }

    /// Starts `ask` before the stage with this number. Helm's apply counts as a stage.
    pub(crate) fn start_at(&self, stage: usize, ask: JobRequest) {
        self.other.replace(ConcurrentRun::Due(stage, ask));
    }

    /// Lets the concurrent second run finish, and returns its outcome. Returns `None` if it never
    /// started.
    pub(crate) fn finish_other(self: &Rc<Self>) -> Option<JobOutcome> {
        match self.other.replace(ConcurrentRun::None) {
            ConcurrentRun::None | ConcurrentRun::Due(..) => None,
            ConcurrentRun::Waiting(ask) => Some(self.run(&ask)),
            ConcurrentRun::Ended(ending) => Some(ending),
        }
    }

    pub(crate) fn skip_next_post_upgrade(&self) {
        self.skips_post_upgrade.set(true);
    }
}
