//! Simulated groups of servers. Each write is a number, and a server's data is the list of writes
//! on its volume.

use std::collections::BTreeSet;

use midships_client_kubernetes::Pvc;
use midships_client_kubernetes::nodes::StrandedPod;
use midships_engine::simulation::BEGINNING;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;
use midships_operations_members::{
    Command, GroupKind, LogComparison, ReplicationGroup, ReplicationRole, ServerInstruction,
};
use midships_operations_rocketmq::copies::vocabulary::BrokerVolumeState;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum PodState {
    Running,
    Crashing,
    /// The pod's node has stopped reporting its status.
    Unreachable,
    /// The pod is Pending, because its node is gone.
    Stranded,
    Evicted,
}

#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they change independently")]
pub(crate) struct SimulatedServer {
    pub name: String,
    pub group: usize,
    pub pod: PodState,
    pub is_master: bool,
    pub log: Vec<u32>,
    /// The index of the first write in `log` that the server really holds.
    pub log_start: usize,
    /// The content of the server's volume, as the operations on RocketMQ's stores observe it.
    pub volume: BrokerVolumeState,
    /// Whether the server is registered with the RocketMQ controllers.
    pub is_registered: bool,
    /// Whether the volume is new, and no server has started on it.
    pub is_blank: bool,
    pub is_claim_deleted: bool,
    /// The block on a master's writes: its expiry time, and whether it stays in effect even after
    /// that time.
    fence: Option<(Moment, bool)>,
    is_preferred: bool,
    is_excluded: bool,
    /// The time of the server's last restart, if it has restarted.
    restarted: Option<Moment>,
    stopped: Moment,
    pods: u32,
    /// How many times the server has lost its volume.
    pub volumes: u32,
}

#[derive(Debug)]
pub(crate) struct SimulatedServers {
    pub kind: GroupKind,
    pub all: Vec<SimulatedServer>,
    /// The writes that must stay on some volume.
    pub acknowledged: BTreeSet<u32>,
    /// The pods whose writes the user has given up.
    pub given_up: BTreeSet<String>,
    /// The writes on a server that a scale-in has removed from the values.
    pub surplus: Vec<u32>,
    pub is_busy: bool,
    pub has_budget: bool,
    pub is_stopping: bool,
    announced: String,
    next_write: u32,
    now: Moment,
}

pub(crate) fn declined(why: &str) -> RequestFailure {
    RequestFailure {
        object: "the simulation".to_owned(),
        why: why.to_owned(),
    }
}

impl SimulatedServer {
    pub(crate) fn responds(&self) -> bool {
        self.pod == PodState::Running && !self.is_blank && self.volume.held.is_none()
    }

    pub(crate) fn claim(&self) -> String {
        format!("data-{}.{}", self.name, self.volumes)
    }

    pub(crate) fn pod_uid(&self) -> String {
        format!("{}.{}", self.name, self.pods)
    }

    fn accepts_writes(&self, now: Moment) -> bool {
        self.is_master
            && self.responds()
            && self
                .fence
                .is_none_or(|(until, lasts)| until < now && !lasts)
    }

    pub(crate) fn lose_volume(&mut self) {
        (self.log, self.is_blank, self.is_claim_deleted) = (Vec::new(), true, false);
        (self.log_start, self.volume) = (0, BrokerVolumeState::default());
        self.volume.is_new = true;
        self.volumes += 1;
    }
}

impl SimulatedServers {
    /// Creates `groups` groups of `size` servers, named `g0-0`, `g0-1` and so on. The first server
    /// of each group is its master.
    pub(crate) fn new(kind: GroupKind, groups: usize, size: usize) -> Self {
        let server = |(group, index)| SimulatedServer {
            name: format!("g{group}-{index}"),
            group,
            pod: PodState::Running,
            is_master: index == 0 && kind != GroupKind::Peers,
            log: Vec::new(),
            log_start: 0,
            volume: BrokerVolumeState::default(),
            is_registered: true,
            is_blank: false,
            is_claim_deleted: false,
            fence: None,
            is_preferred: false,
            is_excluded: false,
            restarted: None,
            stopped: BEGINNING,
            pods: 0,
            volumes: 0,
        };
        let mut servers = Self {
            kind,
            all: (0..groups)
                .flat_map(|group| (0..size).map(move |index| (group, index)))
                .map(server)
                .collect(),
            acknowledged: BTreeSet::new(),
            given_up: BTreeSet::new(),
            surplus: Vec::new(),
            is_busy: true,
            has_budget: true,
            is_stopping: false,
            announced: "g0-0".to_owned(),
            next_write: 0,
            now: BEGINNING,
        };
        (0..3).for_each(|_| servers.tick(0));
        servers.is_busy = false;
        servers.tick(0);
        servers
    }

    pub(crate) fn get(&mut self, pod: &str) -> &mut SimulatedServer {
        self.all
            .iter_mut()
            .find(|server| server.name == pod)
            .unwrap()
    }

    pub(crate) fn write(&mut self) -> u32 {
        self.next_write += 1;
        self.acknowledged.insert(self.next_write);
        self.next_write
    }

    /// Returns the responding master of a group. A standby has none, so its most advanced server
    /// represents the continuous backup, which may hold nothing newer.
    pub(crate) fn master(&self, group: usize) -> Option<&SimulatedServer> {
        let mut responding = self
            .all
            .iter()
            .filter(|server| server.group == group && server.responds());
        if self.kind == GroupKind::Peers {
            return responding.max_by_key(|server| server.log.len());
        }
        responding.find(|server| server.is_master)
    }

    fn follows(&self, server: &SimulatedServer) -> bool {
        self.master(server.group)
            .is_some_and(|master| master.log.starts_with(&server.log))
    }

    /// Advances the simulation by one step, in which each replica copies the writes that its master
    /// had after the previous step.
    pub(crate) fn tick(&mut self, now: Moment) {
        self.now = self.now.max(now);
        for index in 0..self.all.len() {
            let (follows, kind) = (self.follows(&self.all[index]), self.kind);
            let source = self
                .master(self.all[index].group)
                .map(|master| master.log.clone());
            let server = &mut self.all[index];
            match (server.pod, source) {
                (PodState::Evicted, _) => {
                    if server.is_claim_deleted {
                        server.lose_volume();
                    }
                    (
                        server.pod,
                        server.fence,
                        server.is_excluded,
                        server.is_preferred,
                    ) = (PodState::Running, None, false, false);
                    server.pods += 1;
                    server.restarted = Some(now);
                }
                _ if server.volume.held.is_some() => {}
                (PodState::Running, Some(log)) if !server.is_master && follows => {
                    // An empty RocketMQ replica starts at the newest commit log file.
                    if kind == GroupKind::Fixed && server.log.is_empty() {
                        server.log_start = log.len().saturating_sub(1);
                    }
                    (server.log, server.is_blank) = (log, false);
                }
                // A RocketMQ replica continues to replicate from its own offset, even if its
                // earlier writes differ from the master's.
                (PodState::Running, Some(log)) if !server.is_master && kind == GroupKind::Fixed => {
                    server
                        .log
                        .extend(log.get(server.log.len()..).unwrap_or_default());
                }
                (PodState::Running, None) if !server.is_master && kind == GroupKind::Fixed => {
                    server.is_blank = false;
                }
                _ => {}
            }
        }
        for index in 0..self.all.len() {
            let server = &self.all[index];
            let longest = self
                .all
                .iter()
                .filter(|other| other.group == server.group)
                .max_by_key(|other| other.log.len());
            let is_fed = self.kind == GroupKind::Peers
                && server.responds()
                && longest.is_some_and(|it| it.name == server.name);
            if self.is_busy && (is_fed || server.accepts_writes(now)) {
                let (log, write) = (self.all[index].log.clone(), self.write());
                // Select the servers that get the write at once. A quorum stores every write before
                // it is acknowledged, and on a standby `backup feed` sends it to every server that
                // is up to date.
                let holds = |(other, server): &(usize, &mut SimulatedServer)| {
                    *other == index
                        || ((self.kind == GroupKind::Voters || (is_fed && server.log == log))
                            && server.responds())
                };
                self.all
                    .iter_mut()
                    .enumerate()
                    .filter(holds)
                    .for_each(|(_, server)| server.log.push(write));
            }
        }
        if self.kind == GroupKind::Voters {
            self.elect();
        }
    }

    /// Promotes the most advanced server in each group whose master has lost its volume, and in
    /// each quorum group whose leader is down.
    pub(crate) fn elect(&mut self) {
        let is_gone = |server: &&SimulatedServer| {
            server.is_master
                && (server.is_blank || (self.kind == GroupKind::Voters && !server.responds()))
        };
        for group in self
            .all
            .iter()
            .filter(is_gone)
            .map(|server| server.group)
            .collect::<Vec<_>>()
        {
            let candidates = self.all.iter().filter(|server| {
                // A quorum group may elect a server whose PVC is being deleted, because a Raft
                // election knows nothing about PVCs.
                let is_eligible = self.kind == GroupKind::Voters || !server.is_claim_deleted;
                server.group == group && server.responds() && is_eligible
            });
            if let Some(name) = candidates
                .max_by_key(|server| server.log.len())
                .map(|server| server.name.clone())
            {
                self.promote(&name);
                self.announced = name;
            }
        }
    }

    fn promote(&mut self, pod: &str) {
        let group = self.get(pod).group;
        for server in self.all.iter_mut().filter(|server| server.group == group) {
            server.is_master = server.name == pod;
        }
    }

    pub(crate) fn groups(&self) -> Vec<ReplicationGroup> {
        let numbers: BTreeSet<_> = self.all.iter().map(|server| server.group).collect();
        let pods = |number| {
            self.all
                .iter()
                .filter(move |server| server.group == number)
                .map(|server| server.name.clone())
        };
        numbers
            .into_iter()
            .map(|number| ReplicationGroup::new(format!("g{number}"), self.kind, pods(number)))
            .collect()
    }

    fn may_evict(&self, server: &SimulatedServer) -> bool {
        !server.responds()
            || (self.has_budget
                && self
                    .all
                    .iter()
                    .filter(|other| other.group == server.group)
                    .all(SimulatedServer::responds))
    }

    /// Returns a group as the adapters observe it. A server that does not respond reveals nothing about its data.
    pub(crate) fn observe(&self, name: &str) -> ReplicationGroup {
        let mut group = self
            .groups()
            .into_iter()
            .find(|group| group.name == name)
            .unwrap();
        for member in &mut group.members {
            let server = self
                .all
                .iter()
                .find(|server| server.name == member.pod)
                .unwrap();
            member.uid = (server.pod != PodState::Evicted).then(|| server.pod_uid());
            member.claim = Some(Pvc {
                name: server.name.clone(),
                uid: server.claim(),
                ..Pvc::default()
            });
            (member.is_ready, member.is_claim_deleted) =
                (server.responds(), server.is_claim_deleted);
            (member.ready_since, member.has_kept_writes) = match server.restarted {
                _ if !server.responds() => (None, false),
                None => (Some(0), true),
                restarted => (restarted, false),
            };
            // A stranded pod has no `down_since`. Fencing a node replaces its pods, and the new
            // pods do not show when the old ones went down.
            member.down_since = matches!(server.pod, PodState::Crashing | PodState::Unreachable)
                .then_some(server.stopped);
            member.is_unschedulable = server.pod == PodState::Stranded;
            member.unreachable_node =
                (server.pod == PodState::Unreachable).then(|| "node".to_owned());
            member.eviction_refusal =
                (!self.may_evict(server)).then(|| "the budget allows no eviction".to_owned());
            if self.kind == GroupKind::Voters {
                let is_shared = |write: &&u32| {
                    self.all
                        .iter()
                        .any(|other| other.name != server.name && other.log.contains(write))
                };
                member.sole_copies = server
                    .log
                    .iter()
                    .filter(|write| !is_shared(write))
                    .map(u32::to_string)
                    .collect();
            } else if server.responds() {
                let master = self.master(server.group);
                let has_copy = |other: &SimulatedServer| {
                    other.group == server.group
                        && other.name != server.name
                        && other.responds()
                        && other.log.starts_with(&server.log)
                };
                let is_in_sync = match self.kind {
                    GroupKind::Peers => self.all.iter().any(has_copy),
                    _ if !server.is_registered => false,
                    kind => self.follows(server) || (kind == GroupKind::Fixed && master.is_some()),
                };
                member.role = if server.is_master {
                    ReplicationRole::Master
                } else {
                    ReplicationRole::Replica { is_in_sync }
                };
                member.log_start = server.log_start as u64;
                member.offset = Some(server.log.len() as u64);
                let differs = master.is_some_and(|master| {
                    master
                        .log
                        .iter()
                        .zip(&server.log)
                        .any(|(one, other)| one != other)
                });
                member.lineage = if differs {
                    LogComparison::Diverged
                } else {
                    LogComparison::Shared
                };
                member.fenced_until = server.fence.map(|(until, _)| until);
                (member.is_preferred, member.is_favorite, member.is_excluded) = (
                    server.is_preferred,
                    server.is_preferred,
                    server.is_excluded || self.kind == GroupKind::Elected,
                );
            }
        }
        group.announced = Some(self.announced.clone());
        group
    }

    pub(crate) fn perform(&mut self, command: &Command) -> Result<(), CommandFault> {
        let refuse = |why| Err(CommandFault::Declined(declined(why)));
        let (kind, lasts) = (self.kind, !self.is_stopping);
        match command {
            Command::Server(pod, _) if !self.get(pod).responds() => {
                return refuse("connection refused");
            }
            Command::Server(pod, ServerInstruction::Fence(until)) if self.get(pod).is_master => {
                self.get(pod).fence = Some((*until, lasts));
            }
            Command::Server(pod, ServerInstruction::Fence(_)) => self.get(pod).is_excluded = true,
            Command::Server(pod, ServerInstruction::Prefer) => self.get(pod).is_preferred = true,
            Command::Server(pod, ServerInstruction::Release) => {
                (self.get(pod).fence, self.get(pod).is_preferred) = (None, false);
            }
            Command::Server(pod, ServerInstruction::Announce) => self.announced.clone_from(pod),
            Command::Server(pod, ServerInstruction::Promote) => {
                let target = self.get(pod).clone();
                assert!(
                    !target.is_claim_deleted,
                    "{pod} is promoted although its PVC is being deleted"
                );
                let Some(master) = self.master(target.group).cloned() else {
                    return refuse("no master");
                };
                self.promote(pod);
                // Simulate the data after a switchover. A former RocketMQ master drops the writes
                // that the new master lacks, while Redis pauses writes until the replica has them
                // all.
                if kind == GroupKind::Elected {
                    self.get(&master.name).log = target.log;
                } else {
                    self.get(pod).log = master.log;
                }
            }
            Command::DeleteClaim(claim) => {
                let server = self.get(&claim.name);
                server.is_claim_deleted |= server.claim() == claim.uid;
            }
            Command::Evict(pod, uid) => {
                let server = self.get(pod).clone();
                assert_ne!(
                    server.pod,
                    PodState::Unreachable,
                    "{pod} is evicted from a node that is not fenced"
                );
                if server.pod_uid() != *uid || !self.may_evict(&server) {
                    return refuse("the budget allows no eviction");
                }
                self.get(pod).pod = PodState::Evicted;
            }
        }
        Ok(())
    }

    /// Fails if an acknowledged write is on no volume, unless it was only on a pod whose data the user has given up.
    pub(crate) fn check_writes(&mut self) {
        let holders = |is_counted: &dyn Fn(&SimulatedServer) -> bool| -> BTreeSet<u32> {
            self.all
                .iter()
                .filter(|server| is_counted(server))
                .flat_map(|server| server.log.iter().skip(server.log_start).copied())
                .collect()
        };
        let (kept, given_up) = (
            holders(&|it| !self.given_up.contains(&it.name)),
            holders(&|it| self.given_up.contains(&it.name)),
        );
        self.acknowledged
            .retain(|write| kept.contains(write) || !given_up.contains(write));
        let lost: Vec<_> = self
            .acknowledged
            .iter()
            .filter(|write| !kept.contains(write) && !self.surplus.contains(write))
            .collect();
        assert!(lost.is_empty(), "the writes {lost:?} are lost: {self:#?}");
    }

    /// Fails if a master still rejects writes at the time `later`, or a failover could choose a pod
    /// whose PVC this run has deleted.
    pub(crate) fn check_settings(&self, later: Moment, was_doomed: bool) {
        for server in self
            .all
            .iter()
            .filter(|server| server.responds() && self.master(server.group).is_some())
        {
            if server.is_claim_deleted {
                let is_candidate = !server.is_master
                    && !server.is_excluded
                    && !matches!(
                        self.kind,
                        GroupKind::Fixed | GroupKind::Voters | GroupKind::Peers
                    );
                assert!(was_doomed || !is_candidate, "{server:?} can be promoted");
            } else {
                assert!(
                    !server.is_preferred && (!server.is_master || server.accepts_writes(later)),
                    "{server:?} stays fenced"
                );
            }
        }
    }

    /// The pods that do not respond.
    pub(crate) fn down(&self) -> impl Iterator<Item = &SimulatedServer> {
        self.all.iter().filter(|server| !server.responds())
    }

    pub(crate) fn is_serving(&self) -> bool {
        self.master(0).is_some()
    }

    pub(crate) fn restart(&mut self, pod: &str) {
        self.get(pod).restarted = Some(self.now);
    }

    pub(crate) fn stop(&mut self, pod: &str) {
        let (now, server) = (self.now, self.get(pod));
        if server.pod == PodState::Running {
            server.stopped = now;
            (server.pod, server.fence, server.is_preferred) = (PodState::Crashing, None, false);
        }
    }

    pub(crate) fn is_stranded(&self, pod: &str) -> bool {
        self.all
            .iter()
            .any(|server| server.name == pod && server.pod == PodState::Stranded)
    }

    pub(crate) fn stranded(&self) -> Vec<StrandedPod> {
        let lost = self.all.iter().filter(|it| it.pod == PodState::Stranded);
        lost.map(|it| StrandedPod::new(&it.name, &it.claim(), "node", true))
            .collect()
    }

    pub(crate) fn fence_nodes(&mut self) {
        for server in self
            .all
            .iter_mut()
            .filter(|server| server.pod == PodState::Unreachable)
        {
            server.pod = PodState::Stranded;
        }
    }

    pub(crate) fn back_up_and_delete(&mut self, pod: &str) {
        self.get(pod).is_claim_deleted = false;
    }

    /// Simulates a user's repairs: starts the crashing pods, and relaxes a disruption budget that
    /// allows no eviction. Returns the pods for which `doctor` would advise `rebuild`.
    pub(crate) fn recover(&mut self) -> Vec<String> {
        let mut has_helped = !std::mem::replace(&mut self.has_budget, true);
        for server in self
            .all
            .iter_mut()
            .filter(|server| server.pod == PodState::Crashing)
        {
            (server.pod, server.restarted, has_helped) = (PodState::Running, Some(self.now), true);
        }
        // Make the Sentinels announce the actual master. They fail over from a server that has
        // reported the replica role for longer than `down-after-milliseconds`.
        if let Some(master) = self.master(0) {
            self.announced = master.name.clone();
        }
        let differs = |server: &SimulatedServer| {
            server.responds() && self.master(server.group).is_some() && !self.follows(server)
        };
        let is_broken = |server: &&SimulatedServer| {
            matches!(server.pod, PodState::Stranded | PodState::Unreachable)
                || server.is_claim_deleted
                || differs(server)
        };
        self.all
            .iter()
            .filter(|_| !has_helped)
            .filter(is_broken)
            .map(|server| server.name.clone())
            .collect()
    }
}
