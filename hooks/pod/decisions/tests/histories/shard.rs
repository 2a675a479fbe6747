//! One shard of a Redis Cluster, with two to five servers and a writer. The other shards are one witness, which knows the master.

use fastrand::Rng;
use midships_pod_decisions::redis::history::{History, Standing};
use midships_pod_decisions::redis::shard::{Peer, ShardStart, ShardSurvey, Verdict};

use crate::ledger::Ledger;
use crate::note;
use crate::server::{Server, Volume, WRITE_BYTES};

const NODE_TIMEOUT: u64 = 5;

struct World {
    random: Rng,
    now: u64,
    servers: Vec<Server>,
    /// The history and the start time of each pod whose server has not started yet.
    preparing: Vec<Option<(History, u64)>>,
    snapshots: Vec<Option<(Volume, u64)>>,
    master: usize,
    epoch: u64,
    /// When the master last ran.
    alive: u64,
    ledger: Ledger,
}

impl World {
    fn promote(&mut self, heir: usize) {
        (self.master, self.epoch, self.alive) = (heir, self.epoch + 1, self.now);
        self.servers[heir].promote(&mut self.random);
        self.servers[heir]
            .process
            .iter_mut()
            .for_each(|it| it.has_joined = true);
    }

    fn prepare(&mut self, me: usize) -> Result<(), String> {
        let Some((mut history, since)) = self.preparing[me] else {
            return Ok(());
        };
        let others: Vec<usize> = (0..self.servers.len())
            .filter(|other| *other != me)
            .collect();
        let peer = |&other: &usize| match self.servers[other].process {
            None => Peer::Silent,
            Some(it) => Peer::Replica {
                age: self.servers[other].age(),
                live_offset: it.has_joined.then_some(it.offset),
            },
        };
        let peers: Vec<Peer> = others.iter().map(peer).collect();
        let survey = ShardSurvey {
            own: history.age,
            has_aof: self.servers[me].has_aof,
            is_cache: false,
            peers: &peers,
            verdict: if me == self.master {
                Verdict::Listed
            } else {
                Verdict::Replaced
            },
            unused: self.servers[me]
                .clock(since)
                .saturating_sub(history.age.time),
            waited: self.now - since,
            node_timeout: NODE_TIMEOUT,
            is_given_up: false,
        };
        let decision = survey.decide();
        let chosen = match decision {
            ShardStart::Wait | ShardStart::Await => return Ok(()),
            ShardStart::Yield(heir) => others[heir],
            ShardStart::Start => me,
        };
        if me == self.master {
            note(format_args!("{}: {decision:?}: {survey:?}", self.now));
            // After a short absence, a master starts without silent replicas. It never passes over one that responds.
            let is_seen = |(index, server): (usize, &Server)| {
                if index == me || server.process.is_some() {
                    *server
                } else {
                    Server::default()
                }
            };
            self.ledger.check(
                chosen,
                &self
                    .servers
                    .iter()
                    .enumerate()
                    .map(is_seen)
                    .collect::<Vec<_>>(),
            )?;
            history.follow_terms(
                others
                    .iter()
                    .filter_map(|other| self.servers[*other].process)
                    .map(|it| it.history),
            );
        }
        if chosen == me {
            self.preparing[me] = None;
            self.servers[me].start(&history, self.now, &mut self.random);
        }
        if me == self.master {
            self.epoch -= u64::from(chosen == me);
            self.promote(chosen);
        }
        Ok(())
    }

    fn pass(&mut self, seconds: u64) -> Result<(), String> {
        for _ in 0..seconds {
            self.now += 1;
            for me in 0..self.servers.len() {
                self.prepare(me)?;
            }
            let live = (0..self.servers.len()).filter_map(|it| {
                Some((
                    self.servers[it].process.filter(|it| it.has_joined)?.offset,
                    it,
                ))
            });
            if let Some((_, heir)) = live.max().filter(|_| {
                self.servers[self.master].process.is_none() && self.alive + NODE_TIMEOUT < self.now
            }) {
                note(format_args!(
                    "{}: the cluster promotes server {heir}",
                    self.now
                ));
                self.ledger.accept(self.servers[heir].writes());
                self.promote(heir);
            }
            self.record(false);
            if let Some(master) = &mut self.servers[self.master].process {
                (self.alive, master.contact) = (self.now, self.now);
                master.offset += 14 * u64::from(self.now.is_multiple_of(10));
                if self.random.u8(..3) == 0 {
                    master.writes |= self.ledger.write(self.now, false);
                    master.offset += WRITE_BYTES;
                }
            }
            self.replicate();
        }
        Ok(())
    }

    fn replicate(&mut self) {
        let master = self.servers[self.master].process;
        for (index, server) in self.servers.iter_mut().enumerate() {
            match master {
                _ if index == self.master => {}
                Some(master) => {
                    server.follow(self.master);
                    server.replicate(&master, self.now);
                    server
                        .process
                        .iter_mut()
                        .for_each(|it| it.has_joined = true);
                }
                None => server
                    .process
                    .iter_mut()
                    .for_each(|it| it.is_linked = false),
            }
            server.append(self.now);
            if self.random.u8(..20) == 0 {
                server.rewrite(self.now);
            }
        }
    }

    fn record(&mut self, is_forced: bool) {
        let master = Standing::Master {
            member: self.master,
            accepts_writes: true,
            epoch: self.epoch,
            is_confirmed: true,
        };
        self.servers[self.master].record(master, self.now, is_forced);
        let lineage = self.servers[self.master].lineage();
        for server in self
            .servers
            .iter_mut()
            .filter(|it| it.process.is_some_and(|it| it.is_linked))
        {
            server.record(Standing::Replica(lineage), self.now, is_forced);
        }
    }

    fn start(&mut self, me: usize) {
        if self.servers[me].process.is_none() && self.preparing[me].is_none() {
            note(format_args!("{}: server {me} starts", self.now));
            self.preparing[me] = Some((self.servers[me].prepare(), self.now));
        }
    }

    fn end(&mut self, me: usize, how: u8) {
        note(format_args!(
            "{}: server {me} {}",
            self.now,
            ["stops", "is killed", "loses power"][usize::from(how)]
        ));
        if how == 0 {
            self.record(true);
            self.servers[me].stop(self.now);
        } else {
            self.ledger.accident(self.now);
        }
        (self.servers[me].process, self.preparing[me]) = (None, None);
        if how == 2 {
            self.ledger.power_loss(self.now);
            self.servers[me].volume.lose_power(&mut self.random);
        }
    }

    fn recover(&mut self) -> Result<(), String> {
        (0..self.servers.len()).for_each(|me| self.start(me));
        self.pass(4)?;
        let is_serving = self
            .servers
            .iter()
            .all(|it| it.process.is_some_and(|it| it.is_master || it.is_linked));
        is_serving
            .then_some(())
            .ok_or_else(|| "liveness: the complete shard does not serve".to_owned())
    }
}

pub(crate) fn history(seed: u64) -> Result<(), String> {
    let mut random = Rng::with_seed(seed);
    let (count, has_aof) = (random.usize(2..=5), random.u8(..4) > 0);
    let servers = (0..count)
        .map(|_| Server {
            has_aof,
            skew: [0, 7, 3600][random.usize(..3)],
            ..Server::default()
        })
        .collect();
    let (preparing, snapshots) = (vec![None; count], vec![None; count]);
    let mut world = World {
        random,
        now: 0,
        servers,
        preparing,
        snapshots,
        master: 0,
        epoch: 1,
        alive: 0,
        ledger: Ledger::default(),
    };
    world.recover()?;
    for _ in 0..world.random.u8(2..10) {
        let (me, how) = (
            if world.random.bool() {
                world.master
            } else {
                world.random.usize(..count)
            },
            world.random.u8(..3),
        );
        match world.random.u8(..7) {
            0 | 1 => world.end(me, how),
            2 => world.start(me),
            3 => (0..count).for_each(|me| world.end(me, how)),
            4 => world.recover()?,
            5 => {
                let mut volume = world.servers[me].volume;
                volume.lose_power(&mut world.random);
                world.snapshots[me] = Some((volume, world.now));
            }
            _ => {
                if let Some((volume, then)) = world.snapshots[me] {
                    world.end(me, 1);
                    note(format_args!("   and gets its snapshot of second {then}"));
                    world.servers[me].volume = volume;
                    world.ledger.restore(then);
                    world.start(me);
                }
            }
        }
        let seconds = [0, 1, 4, 12, 20][world.random.usize(..5)];
        world.pass(seconds)?;
    }
    world.recover()
}
