//! A RocketMQ group of one to three brokers with controllers and synchronous replication.
//!
//! Safety: an acknowledged message never leaves its last volume without consent, and an elected master has every user and, after a clean
//! stop, every topic. Only a restored snapshot may cost the messages of the two minutes after it.
//! Liveness: the group serves once its in-sync brokers, or most of them, are back with their volumes.

use std::collections::BTreeSet;

use fastrand::Rng;
use midships_pod_decisions::rocketmq::metadata::{Entries, Kind, Refill, may_stop, unfetched};
use midships_pod_decisions::rocketmq::start::{
    self, Facts, Gap, MARGIN, Peer, Position, Record, Registration, SHORT_ABSENCE, Verdict,
};

use crate::note;

const TICK: u64 = 3;
const FETCH: u64 = 12;

#[derive(Clone, Debug, Default)]
struct Volume {
    id: Option<i64>,
    epoch: u64,
    /// When each message was stored. That identifies it.
    log: Vec<u64>,
    tables: Entries,
    users: Entries,
    last_run: u64,
    gaps: Vec<Gap>,
    is_incomplete: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Pod {
    #[default]
    Down,
    Comparing,
    Registering,
    Booting(u64),
    Running,
    Leaving(u64),
}

#[derive(Default)]
struct Broker {
    volume: Volume,
    snapshot: Option<Volume>,
    is_restored: bool,
    pod: Pod,
    facts: Facts,
    proposed: Option<Gap>,
    verdict: Option<Verdict>,
    has_consent: bool,
    refill: Refill,
    fetched: u64,
    /// The IDs that were registered under its address.
    ids: Vec<i64>,
}

impl Broker {
    fn runs(&self) -> bool {
        matches!(self.pod, Pod::Running | Pod::Leaving(_))
    }
}

struct World {
    random: Rng,
    now: u64,
    brokers: Vec<Broker>,
    /// Whether the brokers register the names of their Services.
    names_hosts: bool,
    master: Option<i64>,
    in_sync: BTreeSet<i64>,
    epoch: u64,
    next_id: i64,
    /// The messages that must stay.
    acknowledged: BTreeSet<u64>,
    users: Entries,
    /// The tables of a master that has stopped cleanly, and the replicas that it waited for.
    handed_over: Option<(Entries, Vec<usize>)>,
    has_had_consent: bool,
}

type Outcome = Result<(), String>;

impl World {
    fn leader(&self) -> Option<usize> {
        self.brokers
            .iter()
            .position(|it| it.runs() && it.volume.id.is_some() && it.volume.id == self.master)
    }

    fn is_in_sync(&self, broker: usize) -> bool {
        self.brokers[broker]
            .volume
            .id
            .is_some_and(|id| self.in_sync.contains(&id))
    }

    fn record(&self) -> Record {
        let is_alive = |id| {
            self.brokers
                .iter()
                .any(|it| it.runs() && it.volume.id == Some(id))
        };
        Record {
            master: self.master,
            in_sync: self.in_sync.iter().map(|id| (*id, is_alive(*id))).collect(),
        }
    }

    fn create(&mut self, me: usize) {
        let broker = &mut self.brokers[me];
        if broker.pod == Pod::Down {
            note(format_args!("{}: {me} starts", self.now));
            let volume = &mut broker.volume;
            volume.is_incomplete |= volume.id.is_none();
            let (id, last_run, last_message) = (
                volume.id,
                volume.last_run,
                volume.log.last().copied().unwrap_or(0),
            );
            broker.facts = Facts {
                is_empty: id.is_none(),
                id,
                last_run,
                last_message,
                gaps: volume.gaps.clone(),
                ..Facts::default()
            };
            (
                broker.pod,
                broker.proposed,
                broker.verdict,
                broker.has_consent,
            ) = (Pod::Comparing, None, None, false);
            broker.refill = Refill::default();
        }
    }

    /// A pod publishes its facts when it first compares.
    fn peers(&self, me: usize) -> Vec<Peer> {
        let others = self
            .brokers
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != me);
        let peer = |(_, it): (usize, &Broker)| Peer {
            facts: (it.pod != Pod::Down && it.verdict.is_some()).then(|| it.facts.clone()),
            responds: false,
            may_be_in_sync: !self.names_hosts || it.ids.iter().any(|id| self.in_sync.contains(id)),
        };
        others.map(peer).collect()
    }

    fn compare(&mut self, me: usize) {
        let (peers, record, now) = (self.peers(me), self.record(), self.now);
        let broker = &mut self.brokers[me];
        if broker.facts.was_absent(now) {
            broker.facts.position = Some(Position {
                epoch: broker.volume.epoch,
                end: broker.volume.log.len() as u64,
            });
        }
        let verdict = broker.volume.id.map_or(Verdict::Start, |_| {
            start::candidate(&broker.facts, &peers, &record, now)
        });
        let published = broker.proposed.take();
        if let Verdict::StartWith(gap) = verdict {
            broker.proposed = published.or(Some(gap));
        }
        broker.facts.gaps = broker
            .volume
            .gaps
            .iter()
            .copied()
            .chain(broker.proposed)
            .collect();
        if verdict == Verdict::Start
            || broker.has_consent
            || published.and(broker.proposed).is_some()
        {
            let told = peers
                .into_iter()
                .filter_map(|peer| peer.facts)
                .flat_map(|facts| facts.gaps);
            broker.facts.gaps = broker
                .facts
                .gaps
                .iter()
                .copied()
                .chain(told)
                .collect::<BTreeSet<_>>()
                .into_iter()
                .collect();
            broker.volume.gaps.clone_from(&broker.facts.gaps);
            broker.pod = Pod::Registering;
        }
        if broker.verdict.as_ref() != Some(&verdict) {
            note(format_args!(
                "{now}: {me} decides {verdict:?} with {:?} and {record:?}",
                broker.facts
            ));
        }
        broker.verdict = Some(verdict);
    }

    fn advance(&mut self, me: usize) {
        match self.brokers[me].pod {
            Pod::Comparing => self.compare(me),
            Pod::Registering => {
                let facts = &self.brokers[me].facts;
                if facts.id.is_some()
                    && start::registration(facts, &self.record(), false, true)
                        == Registration::RequestElection
                {
                    self.master = None;
                } else {
                    self.brokers[me].pod = Pod::Booting(self.now + self.random.u64(0..15));
                }
            }
            Pod::Booting(until) if self.now >= until => {
                let broker = &mut self.brokers[me];
                if broker.volume.id.is_none() {
                    self.next_id += 1;
                    broker.volume.id = Some(self.next_id);
                    broker.ids.push(self.next_id);
                }
                (broker.pod, broker.facts.is_running, broker.fetched) =
                    (Pod::Running, true, self.now + TICK - FETCH);
            }
            Pod::Leaving(since) => {
                let own = &self.brokers[me].volume.tables;
                let replicas: Vec<_> = (0..self.brokers.len())
                    .filter(|it| *it != me && self.brokers[*it].runs())
                    .collect();
                let is_behind = replicas
                    .iter()
                    .any(|it| unfetched(own, &self.brokers[*it].volume.tables, true).is_some());
                let is_leader = self.leader() == Some(me);
                if !is_leader || may_stop(is_behind, self.now - since) {
                    // The wait ends for a replica that has only just started.
                    let waited_for = replicas
                        .into_iter()
                        .filter(|it| self.is_in_sync(*it) && self.now - since < 2 * FETCH)
                        .collect();
                    self.handed_over = is_leader
                        .then(|| (own.clone(), waited_for))
                        .or(self.handed_over.take());
                    self.brokers[me].pod = Pod::Down;
                }
            }
            _ => {}
        }
    }

    fn elect(&mut self) -> Outcome {
        let may_lead = |it: &usize| {
            self.brokers[*it].runs() && (self.in_sync.is_empty() || self.is_in_sync(*it))
        };
        let candidates: Vec<_> = (0..self.brokers.len()).filter(may_lead).collect();
        let Some(chosen) = self.random.choice(candidates) else {
            return Ok(());
        };
        note(format_args!("{}: {chosen} is elected", self.now));
        self.epoch += 1;
        let volume = &mut self.brokers[chosen].volume;
        (
            volume.epoch,
            volume.is_incomplete,
            self.master,
            self.in_sync,
        ) = (
            self.epoch,
            false,
            volume.id,
            volume.id.into_iter().collect(),
        );
        let (broker, handed_over) = (&self.brokers[chosen], self.handed_over.take());
        if broker.is_restored {
            self.users.clone_from(&broker.volume.users);
            let excused = broker.volume.last_run.min(broker.facts.last_run) + MARGIN;
            self.acknowledged
                .retain(|time| *time > excused || broker.volume.log.contains(time));
            return Ok(());
        }
        if let Some(user) = self
            .users
            .keys()
            .find(|it| !broker.volume.users.contains_key(*it))
        {
            return Err(format!("the new master lacks {user:?}"));
        }
        if let Some((tables, _)) = handed_over.filter(|(_, replicas)| replicas.contains(&chosen))
            && let Some(topic) = tables
                .keys()
                .find(|it| !broker.volume.tables.contains_key(*it))
        {
            return Err(format!("the new master lacks {topic:?} after a clean stop"));
        }
        Ok(())
    }

    fn replicate(&mut self, leader: usize, me: usize) -> Outcome {
        let source = self.brokers[leader].volume.clone();
        let is_elsewhere = |time: &u64| {
            self.brokers
                .iter()
                .enumerate()
                .any(|(other, it)| other != me && it.volume.log.contains(time))
        };
        let dropped = self.brokers[me]
            .volume
            .log
            .iter()
            .find(|time| self.acknowledged.contains(time) && !is_elsewhere(time));
        if let Some(time) = dropped {
            return Err(format!("{me} drops the last copy of the message of {time}"));
        }
        let broker = &mut self.brokers[me];
        (broker.volume.log, broker.volume.epoch) = (source.log, source.epoch);
        if self.now >= broker.fetched + FETCH {
            (broker.volume.tables, broker.fetched) = (source.tables.clone(), self.now);
        }
        // The agent looks only now and then, but it succeeds at least every 30 seconds.
        let succeeds = self.now % 30 < TICK;
        if broker.volume.is_incomplete && (self.random.bool() || succeeds) {
            let all = |volume: (&Entries, &Entries)| {
                volume
                    .0
                    .clone()
                    .into_iter()
                    .chain(volume.1.clone())
                    .collect::<Entries>()
            };
            // A copy of the users can fail.
            if self.random.bool() || succeeds {
                broker.volume.users.extend(source.users.clone());
            }
            let own = all((&broker.volume.tables, &broker.volume.users));
            broker.volume.is_incomplete = broker
                .refill
                .lacks(&all((&source.tables, &source.users)), &own)
                .is_some();
        }
        if !broker.volume.is_incomplete {
            self.in_sync.extend(broker.volume.id);
        }
        Ok(())
    }

    fn tick(&mut self) -> Outcome {
        self.now += TICK;
        let mut order: Vec<_> = (0..self.brokers.len()).collect();
        self.random.shuffle(&mut order);
        for me in &order {
            self.advance(*me);
        }
        if self.leader().is_none() {
            self.elect()?;
        }
        if let Some(leader) = self.leader() {
            for me in order {
                if me != leader && self.brokers[me].runs() {
                    self.replicate(leader, me)?;
                }
            }
            let running: BTreeSet<_> = self
                .brokers
                .iter()
                .filter(|it| it.runs())
                .filter_map(|it| it.volume.id)
                .collect();
            if self.random.bool() {
                self.in_sync.retain(|id| running.contains(id));
            }
            if self.in_sync.is_subset(&running)
                && self.brokers[leader].pod == Pod::Running
                && self.random.u8(..3) == 0
            {
                self.send(leader);
            }
        }
        for broker in self.brokers.iter_mut().filter(|it| it.runs()) {
            (broker.volume.last_run, broker.facts.last_message) =
                (self.now, broker.volume.log.last().copied().unwrap_or(0));
        }
        Ok(())
    }

    fn send(&mut self, leader: usize) {
        for me in 0..self.brokers.len() {
            if self.is_in_sync(me) {
                self.brokers[me].volume.log.push(self.now);
            }
        }
        self.acknowledged.insert(self.now);
        if self.random.u8(..4) == 0 {
            self.brokers[leader]
                .volume
                .tables
                .insert((Kind::Topic, self.now.to_string()), 0);
        }
    }

    /// Lets time pass. While the group serves, only its last message matters.
    fn skip(&mut self, seconds: u64) -> Outcome {
        for _ in 0..8 {
            self.tick()?;
        }
        self.now += seconds;
        self.tick()
    }

    fn change_volume(&mut self, me: usize) {
        // Without any in-sync volume, only `recover-controllers` helps.
        let has_other = (0..self.brokers.len())
            .any(|other| other != me && self.is_in_sync(other) && !self.brokers[other].is_restored);
        let broker = &mut self.brokers[me];
        let snapshot = broker
            .snapshot
            .take()
            .filter(|it| it.id == broker.volume.id && it.last_run + SHORT_ABSENCE <= self.now);
        match snapshot {
            _ if broker.pod != Pod::Down => {}
            Some(snapshot) => {
                note(format_args!(
                    "{}: {me} is restored to {}",
                    self.now, snapshot.last_run
                ));
                (broker.volume, broker.is_restored) = (snapshot, true);
            }
            None if has_other => {
                note(format_args!("{}: {me} loses its volume", self.now));
                (broker.volume, broker.is_restored) = (Volume::default(), false);
            }
            None => {}
        }
        let brokers = &self.brokers;
        self.acknowledged
            .retain(|time| brokers.iter().any(|it| it.volume.log.contains(time)));
    }

    fn accident(&mut self) -> Outcome {
        let me = self.random.usize(..self.brokers.len());
        match self.random.u8(..14) {
            0..=3 => self.create(me),
            4 => {
                note(format_args!("{}: {me} is killed", self.now));
                self.brokers[me].pod = Pod::Down;
            }
            5 if self.brokers[me].pod == Pod::Running => {
                note(format_args!("{}: {me} is stopped", self.now));
                self.brokers[me].pod = Pod::Leaving(self.now);
            }
            6 => {
                note(format_args!("{}: the power fails", self.now));
                self.brokers.iter_mut().for_each(|it| it.pod = Pod::Down);
                self.now += self.random.u64(..2 * SHORT_ABSENCE);
            }
            7 | 8 if self.brokers[me].runs() => {
                self.brokers[me].snapshot = Some(self.brokers[me].volume.clone());
            }
            9 | 10 => self.change_volume(me),
            // A Job creates a user on every broker.
            11 if self.brokers.iter().all(|it| it.pod == Pod::Running) => {
                let user = (Kind::Account, self.now.to_string());
                self.users.insert(user.clone(), 0);
                self.brokers
                    .iter_mut()
                    .for_each(|it| it.volume.users.extend([(user.clone(), 0)]));
            }
            12 => self.skip(SHORT_ABSENCE)?,
            13 if self.random.u8(..4) == 0 && self.asks_consent(me) => {
                note(format_args!("{}: {me} gets consent", self.now));
                (self.brokers[me].has_consent, self.has_had_consent) = (true, true);
                self.acknowledged.clear();
            }
            _ => {}
        }
        (0..self.random.u8(..6)).try_for_each(|_| self.tick())
    }

    fn asks_consent(&self, me: usize) -> bool {
        let broker = &self.brokers[me];
        broker.pod == Pod::Comparing
            && matches!(
                broker.verdict,
                Some(Verdict::Silent(_) | Verdict::Newer(..) | Verdict::WouldDrop)
            )
    }

    /// All brokers return, except perhaps one.
    fn recover(&mut self) -> Outcome {
        let absent = self.random.usize(..=self.brokers.len());
        for me in 0..self.brokers.len() {
            if me == absent || matches!(self.brokers[me].pod, Pod::Leaving(_)) {
                self.brokers[me].pod = Pod::Down;
            }
            if me != absent {
                self.create(me);
            }
        }
        (0..30).try_for_each(|_| self.tick())?;
        let present: Vec<_> = (0..self.brokers.len())
            .filter(|it| *it != absent && self.is_in_sync(*it))
            .collect();
        let is_absent_needed = self.brokers.get(absent).is_some_and(|it| {
            it.ids.iter().any(|id| self.in_sync.contains(id)) || !self.names_hosts
        });
        let holds_all = present.len() == self.in_sync.len()
            || present.len() * 2 > self.in_sync.len()
            || !is_absent_needed;
        // Time that was skipped while a broker started can set volumes apart.
        let times = || present.iter().map(|it| self.brokers[*it].volume.last_run);
        let agree = times().max() <= times().min().map(|time| time + MARGIN);
        if self.leader().is_none()
            && !present.is_empty()
            && holds_all
            && agree
            && self.brokers.iter().all(|it| !it.is_restored)
        {
            return Err(format!("the group does not serve without {absent}"));
        }
        (0..self.brokers.len()).for_each(|me| self.create(me));
        (0..40).try_for_each(|_| self.tick())?;
        let is_stuck =
            (0..self.brokers.len()).any(|me| !self.is_in_sync(me) || !self.brokers[me].runs());
        if is_stuck && self.brokers.iter().all(|it| !it.is_restored) && !self.has_had_consent {
            return Err("a broker has not joined".to_owned());
        }
        Ok(())
    }
}

pub(crate) fn history(seed: u64) -> Outcome {
    let mut random = Rng::with_seed(seed);
    let mut world = World {
        now: 10_000,
        brokers: (0..random.usize(1..=3))
            .map(|_| Broker::default())
            .collect(),
        names_hosts: random.u8(..4) > 0,
        random,
        master: None,
        in_sync: BTreeSet::new(),
        epoch: 0,
        next_id: 0,
        acknowledged: BTreeSet::new(),
        users: Entries::new(),
        handed_over: None,
        has_had_consent: false,
    };
    (0..world.brokers.len()).for_each(|me| world.create(me));
    (0..14).try_for_each(|_| world.tick())?;
    (0..world.random.u8(1..25)).try_for_each(|_| world.accident())?;
    world.recover()
}
