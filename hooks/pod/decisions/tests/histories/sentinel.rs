//! A Sentinel release: two to five servers, three Sentinels and a writer. Redis and Sentinel are imitated, and the pods' decisions are real.

use fastrand::Rng;
use midships_pod_decisions::marker;
use midships_pod_decisions::redis::election::{
    Decision, Departure, Member, Named, Role, SentinelReport, Sentinels, Survey, departure,
};
use midships_pod_decisions::redis::history::{Age, History, Standing};
use midships_pod_decisions::redis::witness::{self, MasterProgress, Sighting, Witness};

use crate::disk::MarkerDisk;
use crate::ledger::Ledger;
use crate::note;
use crate::server::{EPOCH, Process, Server, Volume, WRITE_BYTES};

const DOWN_AFTER: u64 = 3;
const PATIENCE: u64 = 8;
const MAX_LAG: u64 = 10;
/// The Sentinels' hello messages advance the offset of an idle master.
const HELLO_BYTES: u64 = 225;

#[derive(Clone, Debug, Default)]
struct Sentinel {
    is_up: bool,
    side: bool,
    named: Option<Named>,
    /// For how many seconds it has missed its master.
    missed: u64,
    witness: Witness,
    seen: MarkerDisk<Sighting>,
}

/// What a server's pod knows beside its server.
#[derive(Clone, Debug, Default)]
struct Pod {
    side: bool,
    /// The history and the start time of a pod whose server has not started yet.
    preparing: Option<(History, u64)>,
    masterless: u64,
    given_up: Vec<usize>,
    /// When it was last a writable master, or in sync with one.
    current: u64,
    snapshot: Option<(Volume, u64)>,
}

struct World {
    random: Rng,
    now: u64,
    servers: Vec<Server>,
    pods: Vec<Pod>,
    sentinels: [Sentinel; 3],
    ledger: Ledger,
    min_replicas: usize,
    /// The chance that a reply is an error, in percent.
    flakiness: u8,
    write_chance: u8,
    /// Whether the servers rewrite their files now and then.
    saves: bool,
    consents: bool,
    /// Whether no volume was lost or restored, and no Sentinel that missed a failover has had the new master overwritten.
    is_pristine: bool,
    last_writable: u64,
    /// For how many seconds all Sentinels have watched a writable master.
    watched: u64,
}

impl World {
    fn is_flaky(&mut self) -> bool {
        self.flakiness > 0 && self.random.u8(..100) < self.flakiness
    }

    fn process(&self, member: usize, side: bool) -> Option<Process> {
        self.servers[member]
            .process
            .filter(|_| self.pods[member].side == side)
    }

    fn master(&self, named: Option<Named>, side: bool) -> Option<usize> {
        named?
            .member
            .filter(|&member| self.process(member, side).is_some_and(|it| it.is_master))
    }

    fn good_replicas(&self, master: usize) -> impl Iterator<Item = usize> {
        let is_good = move |it: Process| {
            it.upstream == Some(master) && it.is_linked && it.contact + MAX_LAG >= self.now
        };
        (0..self.servers.len())
            .filter(move |replica| self.servers[*replica].process.is_some_and(is_good))
    }

    fn accepts_writes(&self, master: usize) -> bool {
        self.good_replicas(master).count() >= self.min_replicas
            && self.servers[master]
                .process
                .is_some_and(|it| it.is_master && it.has_joined)
    }

    fn reports(&mut self, side: bool) -> [Option<SentinelReport>; 3] {
        [0, 1, 2].map(|index| {
            let is_flaky = self.is_flaky();
            let sentinel = Some(&self.sentinels[index])
                .filter(|it| it.is_up && it.side == side && !is_flaky)?;
            let expects_master = sentinel.named.is_some() && sentinel.missed < DOWN_AFTER;
            Some(SentinelReport {
                named: sentinel.named,
                expects_master,
                seen: sentinel.seen.read(),
            })
        })
    }

    fn members(&mut self, me: usize) -> Vec<Member> {
        let member = |world: &mut Self, index: usize| {
            let is_flaky = index != me && world.is_flaky();
            let role = match world
                .process(index, world.pods[me].side)
                .filter(|_| !is_flaky)
            {
                None => Role::Silent,
                Some(it) if it.is_master => Role::Master,
                Some(it) if it.has_joined => Role::Live {
                    is_linked: it.is_linked,
                    offset: it.offset,
                    silence: world.now - it.contact,
                },
                Some(_) => Role::Isolated,
            };
            let age = if role == Role::Silent {
                Age::default()
            } else {
                world.servers[index].age()
            };
            let has_lost_writes = role == Role::Isolated
                && world.servers[index]
                    .process
                    .is_some_and(|it| it.history.unsaved.is_some());
            let process = world.servers[index]
                .process
                .filter(|_| role != Role::Silent);
            let history = process.map(|it| it.history).unwrap_or_default();
            Member {
                role,
                age,
                led: history.led(),
                origin: history.origin(),
                has_lost_writes,
                is_blank: false,
            }
        };
        (0..self.servers.len())
            .map(|index| member(self, index))
            .collect()
    }

    fn write(&mut self) {
        let newest = self
            .sentinels
            .iter()
            .filter_map(|it| it.named)
            .max_by_key(|it| it.epoch);
        for master in 0..self.servers.len() {
            let (accepts, is_cut_off) = (
                self.accepts_writes(master),
                self.pods.iter().any(|it| it.side),
            );
            let Some(process) = self.servers[master]
                .process
                .as_mut()
                .filter(|it| it.is_master)
            else {
                continue;
            };
            (process.offset, process.contact) = (process.offset + HELLO_BYTES, self.now);
            if accepts {
                (self.last_writable, self.pods[master].current) = (self.now, self.now);
            }
            if accepts && self.random.u8(..100) < self.write_chance {
                // Any failover loses the writes of a master that most Sentinels cannot reach.
                let is_in_minority = self
                    .sentinels
                    .iter()
                    .filter(|it| it.side == self.pods[master].side)
                    .count()
                    < 2;
                let is_replaced =
                    is_in_minority || newest.is_some_and(|it| it.member != Some(master));
                process.writes |= self.ledger.write(
                    self.now,
                    is_replaced || (is_cut_off && self.min_replicas == 0),
                );
                process.offset += WRITE_BYTES;
            }
        }
    }

    fn replicate(&mut self, replica: usize, may_lag: bool) {
        let Some(Process {
            upstream: Some(upstream),
            is_linked,
            contact,
            ..
        }) = self.servers[replica].process
        else {
            return;
        };
        match self
            .process(upstream, self.pods[replica].side)
            .filter(|it| it.is_master)
        {
            Some(_) if may_lag && is_linked && contact + 1 >= self.now && self.random.bool() => {}
            Some(master) => {
                self.servers[replica].replicate(&master, self.now);
                self.pods[replica].current = self.now;
            }
            // A partition closes no connection.
            None if self.servers[upstream]
                .process
                .is_some_and(|it| it.is_master)
                && contact + MAX_LAG >= self.now => {}
            None => self.servers[replica]
                .process
                .iter_mut()
                .for_each(|it| it.is_linked = false),
        }
    }

    fn record(&mut self, me: usize, is_forced: bool) {
        let Some(process) = self.servers[me]
            .process
            .filter(|it| it.is_master || it.upstream.is_some())
        else {
            return;
        };
        let (side, lacks_term) = (self.pods[me].side, process.history.lacks_term(process.id));
        let standing = match process.upstream {
            Some(_) if !process.is_linked => Standing::Unlinked,
            Some(master) => Standing::Replica(
                self.servers[master]
                    .lineage()
                    .filter(|_| lacks_term && self.pods[master].side == side),
            ),
            None => {
                let reports = if lacks_term {
                    self.reports(side)
                } else {
                    [None; 3]
                };
                let (epoch, is_confirmed) = (
                    Sentinels(&reports).least_epoch_of(me),
                    Sentinels(&reports).epoch_of(me).is_some(),
                );
                Standing::Master {
                    member: me,
                    accepts_writes: self.accepts_writes(me),
                    epoch,
                    is_confirmed,
                }
            }
        };
        if !self.servers[me].record(standing, self.now, is_forced) {
            self.cut_power(me);
        }
    }

    /// Imitates Sentinel, and runs the watcher of its pod.
    fn watch(&mut self, index: usize) {
        let side = self.sentinels[index].side;
        let peers = || {
            self.sentinels
                .iter()
                .filter(|it| it.is_up && it.side == side)
        };
        let heard = peers().filter_map(|it| it.named).max_by_key(|it| it.epoch);
        let masters: Vec<usize> = (0..self.servers.len())
            .filter(|&it| self.process(it, side).is_some_and(|it| it.is_master))
            .collect();
        let found = (masters.len() == 1).then(|| Named {
            member: Some(masters[0]),
            epoch: 0,
        });
        let own = self.sentinels[index].named;
        let named = if heard.map(|it| it.epoch) > own.map(|it| it.epoch) {
            heard
        } else {
            own.or(found)
        };
        let agreeing = peers()
            .filter(|it| it.named == named && it.missed >= DOWN_AFTER)
            .count();
        let is_lost = self.sentinels[index].missed > DOWN_AFTER;
        let named = named
            .filter(|_| is_lost)
            .and_then(|own| Sentinels(&self.reports(side)).correction_of(own))
            .or(named);
        let master = self.master(named, side);
        let sentinel = &mut self.sentinels[index];
        sentinel.missed = if master.is_some() || named != own {
            0
        } else {
            sentinel.missed + 1
        };
        sentinel.named = named;
        if let Some(master) = master {
            for other in (0..self.servers.len()).filter(|other| *other != master) {
                if self
                    .process(other, side)
                    .is_some_and(|it| it.has_joined || it.is_master)
                    && self.random.bool()
                {
                    self.is_pristine &=
                        !self.sentinels.iter().filter_map(|it| it.named).any(|it| {
                            it.member == Some(other) && Some(it.epoch) > named.map(|it| it.epoch)
                        });
                    self.servers[other].follow(master);
                }
            }
            if (self.now + index as u64).is_multiple_of(5) {
                let position = self.servers[master]
                    .age()
                    .position
                    .filter(|_| self.accepts_writes(master));
                let in_sync = self.good_replicas(master).map(|replica| 1 << replica).sum();
                let witness = &mut self.sentinels[index].witness;
                witness.see(
                    self.now,
                    position.map_or(MasterProgress::Unchanged, |it| {
                        MasterProgress::Writable(it, in_sync)
                    }),
                );
                let seen = Sighting {
                    age: Age {
                        time: EPOCH + self.now,
                        position: witness.position,
                    },
                    holders: witness.holders,
                };
                let sentinel = &mut self.sentinels[index];
                assert!(marker::write(&mut sentinel.seen, witness::FILE, &seen).is_ok());
            }
        } else if let Some(named) = named.filter(|_| agreeing > 1 && sentinel.missed > DOWN_AFTER) {
            // A master that responds as a replica is given more time.
            if named.member.and_then(|it| self.process(it, side)).is_none()
                || self.sentinels[index].missed > 25
            {
                self.fail_over(named, side, true);
            }
        }
    }

    fn fail_over(&mut self, named: Named, side: bool, may_lose: bool) {
        // A handover excludes the replicas that are not in sync.
        let is_candidate = |it: &Process| {
            it.has_joined
                && !it.is_master
                && it.contact + 10 * DOWN_AFTER >= self.now
                && (may_lose || (it.is_linked && it.upstream == named.member))
        };
        let others = (0..self.servers.len()).filter(|member| Some(*member) != named.member);
        let candidates = others.filter_map(|member| {
            Some((
                self.process(member, side).filter(is_candidate)?.offset,
                member,
            ))
        });
        if let Some((_, heir)) = candidates.max() {
            note(format_args!(
                "{}: the Sentinels promote server {heir}",
                self.now
            ));
            if may_lose {
                self.ledger.accept(self.servers[heir].writes());
            }
            self.announce(
                Named {
                    member: Some(heir),
                    epoch: named.epoch + 1,
                },
                side,
            );
            self.servers[heir].promote(&mut self.random);
        }
    }

    fn announce(&mut self, named: Named, side: bool) {
        for index in 0..3 {
            let (is_flaky, sentinel) = (self.is_flaky(), &mut self.sentinels[index]);
            if sentinel.is_up
                && sentinel.side == side
                && !is_flaky
                && sentinel.named.is_none_or(|it| it.epoch < named.epoch)
            {
                (sentinel.named, sentinel.missed) = (Some(named), 0);
            }
        }
    }

    /// One round of a server's pod.
    fn decide(&mut self, me: usize) -> Result<(), String> {
        let (process, side, preparing) = (
            self.servers[me].process,
            self.pods[me].side,
            self.pods[me].preparing,
        );
        // A Sentinel that has missed a failover can make the new master a replica again, so a replica also checks whom it follows.
        let is_named = |master| {
            self.sentinels
                .iter()
                .any(|it| it.is_up && it.named.is_some_and(|it| it.member == master))
        };
        if preparing.is_none()
            && process.is_none_or(|it| {
                it.has_joined && (it.is_master || (it.is_linked && is_named(it.upstream)))
            })
        {
            self.pods[me].masterless = 0;
            return Ok(());
        }
        let (mut members, reports, given_up) = (
            self.members(me),
            self.reports(side),
            self.pods[me].given_up.clone(),
        );
        if let Some((history, _)) = preparing {
            members[me] = Member {
                role: Role::Isolated,
                age: history.age,
                led: history.led(),
                origin: history.origin(),
                has_lost_writes: false,
                is_blank: false,
            };
        }
        let survey = Survey {
            me,
            members: &members,
            sentinels: Sentinels(&reports),
            follows: process.filter(|it| it.is_linked).and_then(|it| it.upstream),
            min_replicas: self.min_replicas,
            is_cache: false,
            masterless: self.pods[me].masterless,
            patience: PATIENCE,
            given_up: &given_up,
        };
        if let Some((history, since)) = preparing {
            if !survey.stands_back() || since + PATIENCE <= self.now {
                self.pods[me].preparing = None;
                self.servers[me].start(&history, self.now, &mut self.random);
            }
            return Ok(());
        }
        self.pods[me].masterless = if survey.is_masterless() {
            survey.masterless + 1
        } else {
            0
        };
        match survey.decide() {
            Decision::Wait => {}
            Decision::Await(absent) => {
                self.check_wait(&survey)?;
                if self.consents && self.random.u8(..10) == 0 {
                    note(format_args!(
                        "{}: the operator of server {me} gives up {absent:?}",
                        self.now
                    ));
                    self.pods[me].given_up = absent;
                }
            }
            Decision::Follow(master) => self.servers[me].follow(master),
            Decision::Promote(named) => {
                let chosen = named.member.ok_or("a stranger is promoted")?;
                note(format_args!(
                    "{}: server {me} promotes {named:?}: {members:?} {reports:?}",
                    self.now
                ));
                if !given_up.is_empty() {
                    self.ledger.accept(self.servers[chosen].writes());
                }
                self.ledger.check(chosen, &self.servers)?;
                self.announce(named, side);
                if Sentinels(&self.reports(side)).epoch_of(chosen) == Some(named.epoch)
                    && !self.is_flaky()
                {
                    self.servers[chosen].promote(&mut self.random);
                    self.pods[me].given_up.clear();
                }
            }
            Decision::Open => {
                self.record(me, true);
                self.pods[me].given_up.clear();
                self.servers[me]
                    .process
                    .iter_mut()
                    .for_each(|it| it.has_joined = true);
            }
        }
        Ok(())
    }

    /// The liveness invariant: consent is not asked for if the last master is here, or all its replicas and one that was in sync.
    fn check_wait(&self, survey: &Survey<'_>) -> Result<(), String> {
        let witnesses = survey
            .sentinels
            .0
            .iter()
            .flatten()
            .filter(|it| it.seen.is_some_and(|it| it.age.position.is_some()))
            .count();
        let Some(named) = survey.sentinels.named().and_then(|it| it.member) else {
            return Ok(());
        };
        if !self.is_pristine || !self.servers[0].has_aof || witnesses < 2 || self.flakiness > 0 {
            return Ok(());
        }
        let is_here = |member: usize| {
            survey.members[member].role != Role::Silent && survey.members[member].age.is_intact()
        };
        let is_current = |member: usize| {
            is_here(member)
                && self.pods[member].current + MAX_LAG >= self.last_writable
                && !self.servers[member].volume.is_underrated
        };
        let has_replicas = self.min_replicas > 0
            && (0..self.pods.len()).all(|member| member == named || is_here(member));
        if is_current(named) || (has_replicas && (0..self.pods.len()).any(is_current)) {
            return Err(format!(
                "liveness: server {} asks for consent although nothing can be lost: {survey:?}",
                survey.me
            ));
        }
        Ok(())
    }

    fn pass(&mut self, seconds: u64) -> Result<(), String> {
        for _ in 0..seconds {
            self.now += 1;
            for member in 0..self.servers.len() {
                self.record(member, false);
                self.decide(member)?;
            }
            (0..3)
                .filter(|index| self.sentinels[*index].is_up)
                .collect::<Vec<_>>()
                .into_iter()
                .for_each(|index| self.watch(index));
            self.write();
            for member in 0..self.servers.len() {
                self.replicate(member, true);
                self.servers[member].append(self.now);
                if self.saves && self.random.u8(..20) == 0 {
                    self.servers[member].rewrite(self.now);
                }
            }
            let is_watched = self.sentinels.iter().all(|it| {
                it.is_up
                    && self
                        .master(it.named, it.side)
                        .is_some_and(|it| self.accepts_writes(it))
            });
            self.watched += u64::from(is_watched);
        }
        Ok(())
    }

    fn start(&mut self, member: usize) {
        if self.servers[member].process.is_none() && self.pods[member].preparing.is_none() {
            note(format_args!("{}: server {member} starts", self.now));
            self.servers[member].volume.history.fuse = None;
            self.pods[member].preparing = Some((self.servers[member].prepare(), self.now));
            (self.pods[member].masterless, self.pods[member].given_up) = (0, Vec::new());
        }
    }

    /// The handover, and the shutdown.
    fn stop(&mut self, me: usize) {
        note(format_args!("{}: server {me} stops", self.now));
        let side = self.pods[me].side;
        match self.servers[me].process {
            Some(Process {
                is_master: true, ..
            }) => {
                (0..self.servers.len()).for_each(|replica| self.replicate(replica, false));
                self.record(me, true);
                let reports = self.reports(side);
                if let Some(epoch) = Sentinels(&reports).epoch_of(me).filter(|_| self.linked(me)) {
                    self.fail_over(
                        Named {
                            member: Some(me),
                            epoch,
                        },
                        side,
                        false,
                    );
                }
            }
            Some(Process {
                upstream: Some(master),
                is_linked: true,
                ..
            }) => {
                let mut paused_at = None;
                for seconds in 0.. {
                    let offset = self.servers[me].process.map_or(0, |it| it.offset);
                    match departure(offset, paused_at, seconds) {
                        Departure::PauseMaster => {
                            paused_at = self.process(master, side).map(|it| it.offset);
                        }
                        Departure::CatchUp => self.replicate(me, false),
                        Departure::Detach => break,
                    }
                }
                self.record(me, true);
            }
            _ => self.record(me, true),
        }
        self.pods[me].preparing = None;
        self.servers[me].stop(self.now);
    }

    fn linked(&self, master: usize) -> bool {
        let mut reachable =
            (0..self.servers.len()).filter_map(|it| self.process(it, self.pods[master].side));
        reachable.any(|it| it.has_joined && it.is_linked && it.upstream == Some(master))
    }

    fn kill(&mut self, member: usize) {
        note(format_args!("{}: server {member} is killed", self.now));
        self.ledger.accident(self.now);
        (self.servers[member].process, self.pods[member].preparing) = (None, None);
    }

    fn cut_power(&mut self, member: usize) {
        self.kill(member);
        note(format_args!("   by a power loss"));
        self.ledger.power_loss(self.now);
        self.servers[member].volume.lose_power(&mut self.random);
    }

    fn set_sentinel(&mut self, index: usize, is_up: bool) {
        let sentinel = &mut self.sentinels[index];
        if sentinel.is_up != is_up {
            note(format_args!("{}: Sentinel {index} up: {is_up}", self.now));
            sentinel.seen.lose_power(&mut self.random);
            (sentinel.is_up, sentinel.missed) = (is_up, DOWN_AFTER);
            sentinel.witness = Witness::new(sentinel.seen.read().unwrap_or_default());
        }
    }

    fn partition(&mut self, is_healed: bool) {
        let random = &mut self.random;
        let sides = self
            .pods
            .iter_mut()
            .map(|it| &mut it.side)
            .chain(self.sentinels.iter_mut().map(|it| &mut it.side));
        sides.for_each(|side| *side = !is_healed && random.u8(..3) == 0);
        note(format_args!(
            "{}: sides {:?} {:?}",
            self.now,
            self.pods.iter().map(|it| it.side).collect::<Vec<_>>(),
            self.sentinels.each_ref().map(|it| it.side)
        ));
        if !is_healed {
            self.ledger.accident(self.now);
        }
    }

    fn event(&mut self, is_gentle: bool) -> Result<(), String> {
        let (count, sentinel) = (self.servers.len(), self.random.usize(..3));
        let member = self.random.usize(..count);
        let mut order: Vec<usize> = (0..count).collect();
        self.random.shuffle(&mut order);
        match self.random.u8(..if is_gentle { 9 } else { 20 }) {
            0 | 1 => self.stop(member),
            2 | 3 => self.start(member),
            4 => {
                self.stop(member);
                self.start(member);
            }
            5 => {
                let gap = [0, 0, 1, 25][self.random.usize(..4)];
                let are_first = self.random.bool();
                (0..3)
                    .filter(|_| are_first)
                    .for_each(|index| self.set_sentinel(index, false));
                for member in order {
                    self.stop(member);
                    self.pass(gap)?;
                }
            }
            6 | 7 => {
                (0..3).for_each(|index| self.set_sentinel(index, true));
                order
                    .into_iter()
                    .skip(self.random.usize(..3))
                    .for_each(|member| self.start(member));
            }
            8 => self.set_sentinel(sentinel, !self.sentinels[sentinel].is_up),
            9 => self.kill(member),
            10 => self.cut_power(member),
            11 => self.servers[member].volume.history.fuse = Some(self.random.u8(..8)),
            12 | 13 => {
                (0..3).for_each(|index| self.set_sentinel(index, false));
                for member in order {
                    self.cut_power(member);
                }
            }
            14 => self.partition(false),
            15 => self.partition(true),
            16 => {
                let mut volume = self.servers[member].volume;
                volume.lose_power(&mut self.random);
                self.pods[member].snapshot = Some((volume, self.watched));
            }
            17 | 18 => {
                // The Sentinels cannot expose a snapshot that is younger than their lag.
                let snapshot = self.pods[member]
                    .snapshot
                    .filter(|(_, then)| then + 2 * witness::LAG <= self.watched);
                self.kill(member);
                note(format_args!(
                    "   and its volume is {}",
                    if snapshot.is_some() {
                        "restored"
                    } else {
                        "lost"
                    }
                ));
                (self.servers[member].volume, self.is_pristine) =
                    (snapshot.map(|it| it.0).unwrap_or_default(), false);
            }
            _ if self
                .sentinels
                .iter()
                .all(|it| it.is_up && it.witness.position.is_some_and(|it| it.offset > 0)) =>
            {
                note(format_args!(
                    "{}: Sentinel {sentinel} loses its volume",
                    self.now
                ));
                (self.sentinels[sentinel], self.is_pristine) = (Sentinel::default(), false);
            }
            _ => {}
        }
        Ok(())
    }

    /// Brings everything back. The release must then serve, without consent.
    fn recover(&mut self) -> Result<(), String> {
        (self.flakiness, self.consents) = (0, false);
        self.partition(true);
        (0..3).for_each(|index| self.set_sentinel(index, true));
        for member in 0..self.servers.len() {
            self.servers[member].volume.history.fuse = None;
            self.start(member);
        }
        for _ in 0..60 {
            self.pass(1)?;
            let master = self
                .master(self.sentinels[0].named, false)
                .filter(|master| self.accepts_writes(*master));
            let has_joined = |it: &Server| {
                it.process.is_some_and(|it| {
                    it.has_joined && (it.is_master || (it.is_linked && it.upstream == master))
                })
            };
            if let Some(master) = master.filter(|_| self.servers.iter().all(has_joined)) {
                return self.ledger.check(master, &self.servers);
            }
        }
        Err(format!(
            "liveness: the complete release does not serve: {:?} {:?}",
            self.members(0),
            self.reports(false)
        ))
    }
}

/// A release that has just begun to serve.
fn install(mut random: Rng, count: usize, has_aof: bool, skews: [u64; 4]) -> Result<World, String> {
    let server = |_| Server {
        has_aof,
        skew: skews[random.usize(..4)],
        ..Server::default()
    };
    let mut world = World {
        servers: (0..count).map(server).collect(),
        pods: vec![Pod::default(); count],
        sentinels: Default::default(),
        ledger: Ledger::default(),
        now: 0,
        min_replicas: [0, 1, 1, 1, 2][random.usize(..5)].min(count - 1),
        flakiness: 0,
        write_chance: [10, 50, 100][random.usize(..3)],
        saves: true,
        consents: false,
        is_pristine: true,
        last_writable: 0,
        watched: 0,
        random,
    };
    note(format_args!(
        "{count} servers, AOF: {has_aof}, minReplicas: {}",
        world.min_replicas
    ));
    world.recover()?;
    world.pass(6)?;
    Ok(world)
}

/// Pods of chart 0.7 lose power, and the master has a much later snapshot than its replicas. These return first, and restart while
/// they wait. Only times order such volumes, so the clocks are close.
pub(crate) fn history_of_old_snapshots(seed: u64) -> Result<(), String> {
    let mut random = Rng::with_seed(seed);
    let count = random.usize(2..=5);
    let mut world = install(random, count, false, [0, 0, 2, 7])?;
    world.saves = false;
    let seconds = world.random.u64(40..80);
    world.pass(seconds)?;
    let master = world
        .master(world.sentinels[0].named, false)
        .ok_or("there is no master")?;
    world.servers[master].rewrite(world.now);
    world.pass(1)?;
    for member in 0..count {
        world.cut_power(member);
        world.servers[member].volume.forget_positions();
    }
    for index in 0..3 {
        world.set_sentinel(index, false);
        let disk = &mut world.sentinels[index].seen;
        let mut old = disk.read().unwrap_or_default();
        (old.age.position, old.holders) = (None, 0);
        assert!(marker::write(disk, witness::FILE, &old).is_ok());
        world.set_sentinel(index, true);
    }
    for _ in 0..world.random.u8(2..10) {
        let member = world.random.usize(..count);
        if member != master {
            world.stop(member);
            world.start(member);
        }
        let seconds = [0, 1, 4, 12, 30][world.random.usize(..5)];
        world.pass(seconds)?;
    }
    world.recover()
}

pub(crate) fn history(seed: u64) -> Result<(), String> {
    let mut random = Rng::with_seed(seed);
    let (count, has_aof, is_gentle) =
        (random.usize(2..=5), random.u8(..4) > 0, random.u8(..3) == 0);
    let mut world = install(random, count, has_aof, [0, 0, 7, 3600])?;
    (world.flakiness, world.consents) = (
        if is_gentle || world.random.u8(..4) > 0 {
            0
        } else {
            10
        },
        world.random.u8(..4) == 0,
    );
    for _ in 0..world.random.u8(2..10) {
        world.event(is_gentle)?;
        let seconds = [0, 0, 1, 4, 12, 30, 45][world.random.usize(..7)];
        world.pass(seconds)?;
    }
    world.recover()
}
