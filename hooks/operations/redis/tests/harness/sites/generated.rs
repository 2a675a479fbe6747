//! Random role changes, rollbacks, wrong sources and failures at two sites, none of them forced.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex};

use fastrand::Rng;
use midships_engine::harness::seed;
use midships_engine::report::Outcome;
use midships_engine::runner;
use midships_engine::simulation::{
    Fault, InteractionKind, SharedState, SimulatedWorld, Simulation, locked,
};
use midships_engine::step::Phase;
use midships_engine::world::{LeaseRecord, StoredJournal};
use midships_model::redis::replication::Role::{self, Primary, Standby};
use midships_operations_redis::cluster_standby;

use super::pair::Pair;
use super::{Values, primary, standby, values};

type Shared = Arc<Mutex<SharedState<Pair>>>;

struct Sites {
    pair: Pair,
    /// The journal and the lease of each site.
    stored: [(StoredJournal, LeaseRecord); 2],
    jobs: u32,
}

/// Ends a Job at one of its commands, after the first of that command's requests.
type Kill = Option<usize>;

impl Sites {
    fn new() -> Self {
        let pair = Pair::new(primary(), standby());
        let empty = SharedState::new(pair.clone());
        let stored = [(); 2].map(|()| (empty.journal.clone(), empty.lease.clone()));
        let mut sites = Self {
            pair,
            stored,
            jobs: 0,
        };
        sites.apply(1, &values(Standby, false), true);
        sites.pass(15_000);
        sites
    }

    fn pass(&mut self, milliseconds: u64) {
        self.pair.advance(self.pair.sites[0].now + milliseconds);
        assert_eq!(self.pair.invariant(), Ok(()));
    }

    fn run(
        ground: &Shared,
        values: &Values,
        phase: Phase,
        identity: &str,
        fault: Option<usize>,
    ) -> (bool, Vec<usize>) {
        let mut world = SimulatedWorld::new(ground, identity);
        if let Some(at) = fault {
            world = world.with_fault(at, Fault::CrashAfter).stopping_after(1);
        }
        let operations = values.operations(phase);
        let operations: Vec<_> = operations.iter().map(AsRef::as_ref).collect();
        let outcome = runner::run_all(&mut world, &operations, super::surveys(phase), identity);
        println!(
            "  {phase:?}: {}",
            outcome
                .as_ref()
                .map_or("killed".to_owned(), ToString::to_string)
        );
        let commands =
            (0..world.trace.len()).filter(|at| world.trace[*at].touch == InteractionKind::Perform);
        (
            matches!(outcome, Ok(Outcome::Done { .. })),
            commands.collect(),
        )
    }

    fn job(&mut self, site: usize, values: &Values, phase: Phase, kill: Kill) -> bool {
        let identity = format!("job-{}", self.jobs);
        self.jobs += 1;
        self.pair.active = site;
        let fresh = || {
            let mut ground = SharedState::new(self.pair.clone());
            ground.clock = self.pair.sites[0].now;
            (ground.journal, ground.lease) = self.stored[site].clone();
            Arc::new(Mutex::new(ground))
        };
        let fault = kill.and_then(|command| {
            let (_, commands) = Self::run(&fresh(), values, phase, &identity, None);
            commands.iter().copied().cycle().nth(command)
        });
        let ground = fresh();
        let (is_done, _) = Self::run(&ground, values, phase, &identity, fault);
        let ground = locked(&ground);
        assert_eq!(ground.violation, None);
        self.stored[site] = (ground.journal.clone(), ground.lease.clone());
        self.pair = ground.simulation.clone();
        is_done
    }

    fn apply(&mut self, site: usize, values: &Values, has_right_source: bool) {
        self.pair.has_right_source[site] = has_right_source;
        let site = &mut self.pair.sites[site];
        site.has_feeder = values.replication.role == Standby;
        site.configuration = cluster_standby::configuration(&values.desired, &values.replication);
    }

    fn upgrade(
        &mut self,
        site: usize,
        values: &Values,
        has_right_source: bool,
        kill: Kill,
    ) -> bool {
        println!(
            "site {site}: {:?}, right source {has_right_source}, kill {kill:?}",
            values.replication.role
        );
        self.job(site, values, Phase::Before, kill) && {
            self.apply(site, values, has_right_source);
            self.job(site, values, Phase::After, None)
        }
    }

    fn draw(&mut self, random: &mut Rng) {
        let (site, server) = (random.usize(..2), random.usize(..4));
        // Most requests ask for a change.
        let is_standby = self.pair.sites[site].has_feeder;
        let mut values = wanted(
            if is_standby == (random.u8(..5) > 0) {
                Primary
            } else {
                Standby
            },
            self.jobs,
        );
        match random.u8(..12) {
            0 => {
                println!("site {site}: server {server} restarts");
                self.pair.sites[site].restart(server);
            }
            1 => {
                println!("site {site}: the volume of server {server} is full");
                self.pair.sites[site].servers[server].is_full = true;
            }
            2 => {
                println!("site {site}: its recorder stops or continues");
                self.pair.sites[site].is_recorder_stuck ^= true;
            }
            3 => {
                println!("site {site}: {:?} without hooks", values.replication.role);
                self.apply(site, &values, random.bool());
            }
            choice => {
                if choice == 4 {
                    values.desired.revision = Some(2);
                }
                let kill = (random.u8(..3) == 0).then(|| random.usize(..40));
                self.upgrade(site, &values, random.u8(..4) > 0, kill);
            }
        }
        self.pass([0, 3_000, 20_000][random.usize(..3)]);
    }

    /// Repairs the surroundings, and requires that unforced upgrades lead to one primary, which then survives a restart.
    fn recover(&mut self) {
        for site in &mut self.pair.sites {
            site.is_recorder_stuck = false;
            site.servers.iter_mut().for_each(|it| it.is_full = false);
        }
        for round in 0..3 {
            for site in 0..2 {
                self.pass(15_000);
                if self.upgrade(site, &wanted(Primary, self.jobs), true, None) {
                    (0..4).for_each(|server| self.pair.sites[site].restart(server));
                    self.pass(if self.pair.sites[site].backs_off {
                        305_000
                    } else {
                        5_000
                    });
                    assert_eq!(self.pair.sites[site].writable().len(), 2, "round {round}");
                    return;
                }
                self.upgrade(site, &wanted(Standby, self.jobs), true, None);
            }
        }
        panic!("no site can be promoted");
    }
}

fn wanted(role: Role, revision: u32) -> Values {
    let mut values = values(role, false);
    values.desired.digest = format!("{role:?} {revision}");
    values
}

#[test]
fn without_force_at_most_one_site_accepts_writes_and_none_is_lost() {
    let cases = if cfg!(debug_assertions) { 24 } else { 600 };
    let only = std::env::var("MIDSHIPS_CASE")
        .ok()
        .and_then(|case| case.parse().ok());
    for case in (0..cases).filter(|case| only.is_none_or(|only: u32| only == *case)) {
        println!(
            "replay with MIDSHIPS_SAMPLE='{}' MIDSHIPS_CASE={case}",
            seed()
        );
        let mut hasher = DefaultHasher::new();
        (seed(), case).hash(&mut hasher);
        let (mut random, mut sites) = (Rng::with_seed(hasher.finish()), Sites::new());
        // Most faults need a switchover that has begun, which few random sequences would reach.
        let kill = random.bool().then(|| random.usize(..40));
        sites.upgrade(0, &wanted(Standby, sites.jobs), random.bool(), kill);
        if random.bool() {
            sites.pass(15_000);
            sites.upgrade(1, &wanted(Primary, sites.jobs), true, None);
        }
        (0..random.u8(..8)).for_each(|_| sites.draw(&mut random));
        sites.recover();
    }
}

#[test]
fn a_mistyped_source_is_reported_and_never_proves_that_the_other_site_is_a_standby() {
    let mut sites = Sites::new();
    assert!(!sites.upgrade(0, &wanted(Standby, 1), false, None));
    assert!(sites.upgrade(1, &wanted(Primary, 2), true, None));
    assert!(!sites.upgrade(0, &wanted(Primary, 3), true, None));
    assert!(sites.upgrade(0, &wanted(Standby, 4), true, None));
    assert!(!sites.upgrade(0, &wanted(Primary, 5), true, None));
}

#[test]
fn a_demotion_can_be_canceled_after_any_request_even_on_full_volumes() {
    for command in 0..24 {
        let mut sites = Sites::new();
        sites.upgrade(0, &wanted(Standby, 1), true, Some(command));
        let servers = sites.pair.sites[0].servers.iter_mut();
        let nodes = servers
            .filter(|it| !it.is_standby)
            .map(|it| it.is_full = true)
            .count();
        if nodes == 0 {
            assert!(
                sites.upgrade(0, &wanted(Standby, 2), true, None),
                "{command}"
            );
        }
        assert!(
            sites.upgrade(0, &wanted(Primary, 3), true, None),
            "{command}"
        );
        sites.recover();
    }
}

#[test]
fn switchovers_outlast_the_back_off_of_their_own_restarts() {
    let mut sites = Sites::new();
    for site in &mut sites.pair.sites {
        site.backs_off = true;
        site.servers.iter_mut().for_each(|it| it.run = 6);
    }
    for round in 0..2 {
        assert!(sites.upgrade(round, &wanted(Standby, sites.jobs), true, None));
        assert!(sites.upgrade(1 - round, &wanted(Primary, sites.jobs), true, None));
        sites.pass(15_000);
    }
}
