//! Tests that, after any mistake, Helm commands alone restore service, and that no data with a
//! surviving copy is lost.
//!
//! `MIDSHIPS_SEEDS=FIRST..END` plays other seeds of the property test, and `MIDSHIPS_EVERY_CASE` plays more.

use std::sync::{Arc, Mutex, MutexGuard};

use midships_client_redis::SLOTS;
use midships_engine::report::Outcome;
use midships_engine::runner::{self, PlanningTime};
use midships_engine::simulation::{Fault, SharedState, SharedStateHandle, SimulatedWorld, locked};
use midships_engine::step::{Operation, Phase};

use super::platform::{SimulatedKubernetes, Topology, UNSCHEDULABLE, Values};
use super::*;
use crate::steps::RedisStep;
use crate::{departure, release};

const MODES: [Topology; 3] = [Topology::Standalone, Topology::Sentinel, Topology::Cluster];
/// The number of interactions with the simulated cluster, such as queries and commands, after which
/// Helm gives up on a Job that waits.
const TIMEOUT: usize = 150;
const PATIENT: usize = usize::MAX - 1;

/// A simulated Helm client that installs, upgrades and rolls back one release, and runs its hook
/// Jobs.
struct SimulatedHelm {
    ground: SharedStateHandle<SimulatedKubernetes>,
    deployed: Values,
    log: Vec<String>,
}

impl Drop for SimulatedHelm {
    #[allow(clippy::print_stderr, reason = "the log explains a failed test")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.log.join("\n"));
        }
    }
}

impl SimulatedHelm {
    fn on(platform: SimulatedKubernetes) -> Self {
        Self {
            deployed: platform.applied,
            ground: Arc::new(Mutex::new(SharedState::new(platform))),
            log: Vec::new(),
        }
    }

    fn running(values: Values) -> Self {
        Self::on(SimulatedKubernetes::running(values))
    }

    fn failed_install(values: Values) -> Self {
        let mut helm = Self::on(SimulatedKubernetes::empty(values));
        helm.ground().simulation.apply(values, 0);
        helm.hook(&values.desired(), Phase::After, TIMEOUT)
            .unwrap_err();
        helm
    }

    fn ground(&self) -> MutexGuard<'_, SharedState<SimulatedKubernetes>> {
        locked(&self.ground)
    }

    /// Runs a Job, which is killed after `timeout` interactions. Returns whether it changed something.
    fn job(
        &mut self,
        operations: &[Box<dyn Operation<Step = RedisStep>>],
        surveys: PlanningTime,
        timeout: usize,
    ) -> Result<bool, String> {
        let name = format!("job-{}", self.log.len());
        self.log.push(name.clone());
        let mut world =
            SimulatedWorld::new(&self.ground, &name).with_fault(timeout, Fault::CrashBefore);
        let operations: Vec<_> = operations.iter().map(AsRef::as_ref).collect();
        let outcome = runner::run_all(&mut world, &operations, surveys, &name);
        self.log
            .extend(world.reports.iter().map(ToString::to_string));
        assert_eq!(self.ground().violation, None);
        // Release the lease, as a Job does when it yields to another, so that the next Job does not
        // spend its time waiting for the lease.
        self.ground().lease.holder = None;
        match outcome {
            Ok(Outcome::Done { changed }) => Ok(changed),
            other => Err(format!("{other:?}")),
        }
    }

    fn hook(
        &mut self,
        desired: &DesiredRelease,
        phase: Phase,
        timeout: usize,
    ) -> Result<bool, String> {
        self.ground().simulation.cluster.desired.shown = desired.shown;
        let result = self.job(
            &release::operations(desired, phase),
            release::surveys(phase),
            timeout,
        );
        self.ground().simulation.cluster.desired.shown = ProvidedPasswords::Alone;
        result
    }

    fn deploy(&mut self, values: Values, is_rollback: bool, timeout: usize) -> Result<(), String> {
        self.log
            .push(format!("== deploy {values:?}, rollback: {is_rollback}"));
        let desired = DesiredRelease {
            revision: is_rollback.then_some(0),
            ..values.desired()
        };
        self.hook(&desired, Phase::Before, timeout)?;
        let known = if is_rollback {
            self.ground().simulation.applied
        } else {
            self.deployed
        };
        self.ground().simulation.apply(values, known.shards);
        self.hook(&desired, Phase::After, timeout)?;
        self.deployed = values;
        Ok(())
    }

    fn fail(&mut self, values: Values) -> String {
        self.deploy(values, false, TIMEOUT).unwrap_err()
    }

    fn refuse(&mut self, values: Values, reason: &str) {
        let said = self.fail(values);
        assert!(said.contains("Refused") && said.contains(reason), "{said}");
        assert_eq!(self.ground().performed, 0);
        assert_eq!(self.ground().simulation.applied, self.deployed);
    }

    fn recover(&mut self, values: Values, is_rollback: bool) {
        self.deploy(values, is_rollback, PATIENT).unwrap();
        self.assert_healthy();
    }

    fn heal(&mut self) -> Result<bool, String> {
        let desired = self.ground().simulation.applied.desired();
        self.job(&release::repairs(&desired), PlanningTime::InTurn, TIMEOUT)
    }

    fn lose(&self, pod: &str) {
        self.ground()
            .simulation
            .lose_volume(&format!("shop-redis-cluster-shard-{pod}"));
        self.ground().pass(5 * SECOND);
    }

    fn assert_healthy(&mut self) {
        self.ground().pass(5 * SECOND);
        let platform = self.ground().simulation.clone();
        let (cluster, desired) = (&platform.cluster, self.deployed.desired());
        assert_eq!(cluster.servers.len(), desired.servers().count());
        assert_eq!(cluster.masters().len(), desired.shards.len());
        assert_eq!(cluster.open(), 0);
        for pod in platform.pods() {
            assert!(
                pod.ready && pod.revision == Some(self.deployed.template.to_string()),
                "{pod:?}"
            );
        }
        for one in cluster.servers.values().filter(|_| desired.is_cluster()) {
            assert_eq!(
                (one.knows() + 1, one.covered().len()),
                (cluster.servers.len(), SLOTS),
                "{}",
                one.server.pod
            );
        }
        for ((slot, key), version) in &cluster.written {
            let master = &cluster.servers[&cluster.serving(cluster.now, *slot, *key).unwrap()];
            for one in cluster
                .servers
                .values()
                .filter(|one| one.server.stateful_set() == master.server.stateful_set())
            {
                assert_eq!(
                    cluster.keys_of(&one.server.pod, *slot).get(key),
                    Some(version),
                    "slot {slot} on {}",
                    one.server.pod
                );
            }
        }
        assert_eq!(
            self.heal(),
            Ok(false),
            "self-healing leaves a healthy release alone"
        );
    }
}

fn masters_only(shards: u32) -> Values {
    Values {
        shards,
        replicas: 0,
        ..Values::of(Topology::Cluster)
    }
}

#[test]
fn fewer_databases_than_are_in_use_are_refused() {
    let good = Values::of(Topology::Standalone);
    let mut helm = SimulatedHelm::running(good);
    helm.refuse(
        Values {
            databases: 9,
            ..good
        },
        "tuning.databases to at least 10",
    );
    helm.recover(
        Values {
            databases: 10,
            ..good
        },
        false,
    );
}

#[test]
fn memory_below_the_data_is_refused() {
    for good in MODES.map(Values::of) {
        let mut helm = SimulatedHelm::running(good);
        helm.refuse(
            Values {
                limit: 8,
                capacity: 500,
                ..good
            },
            "OOM-killed",
        );
        helm.refuse(
            Values {
                capacity: 5,
                ..good
            },
            "reject every write",
        );
    }
}

#[test]
fn turning_the_password_off_is_refused_where_servers_connect_to_each_other() {
    for good in [Topology::Sentinel, Topology::Cluster].map(Values::of) {
        SimulatedHelm::running(good).refuse(
            Values {
                shown: ProvidedPasswords::Nothing,
                ..good
            },
            "authentication.source",
        );
    }
}

#[test]
fn a_password_that_the_apply_has_replaced_is_refused_with_the_way_back() {
    for good in MODES.map(Values::of) {
        let mut helm = SimulatedHelm::running(good);
        // Make the simulated servers reject every request with `NOAUTH`.
        helm.ground().simulation.cluster.desired.shown = ProvidedPasswords::Nothing;
        let operations = release::operations(&good.desired(), Phase::After);
        let error = helm
            .job(&operations, PlanningTime::InTurn, TIMEOUT)
            .unwrap_err();
        assert!(error.contains("`previous-`"), "{error}");
    }
}

#[test]
fn new_and_restarted_servers_get_users_and_new_shards_get_functions() {
    for good in [Values::of(Topology::Sentinel), masters_only(2)] {
        let mut helm = SimulatedHelm::running(good);
        helm.recover(
            Values {
                shards: 3,
                replicas: good.replicas + 1,
                template: 1,
                ..good
            },
            false,
        );
        let platform = helm.ground().simulation.clone();
        assert!(
            platform
                .with_user
                .iter()
                .eq(platform.cluster.servers.keys())
        );
        assert_eq!(
            platform
                .with_library
                .iter()
                .any(|address| address.contains("shard-2-0")),
            good.mode == Topology::Cluster
        );
    }
}

#[test]
fn pending_pods_are_replaced_even_if_their_volumes_grew() {
    for good in MODES.map(Values::of) {
        let mut helm = SimulatedHelm::running(good);
        helm.fail(Values {
            template: UNSCHEDULABLE,
            volume: 2_048,
            ..good
        });
        assert!(helm.ground().simulation.pods().iter().any(|pod| !pod.ready));
        helm.recover(good, true);
    }
}

#[test]
fn members_that_never_started_are_removed() {
    for (good, is_rollback) in [
        (masters_only(2), false),
        (masters_only(2), true),
        (Values::of(Topology::Sentinel), true),
    ] {
        let mut helm = SimulatedHelm::running(good);
        helm.ground().simulation.is_out_of_storage = true;
        helm.fail(Values {
            shards: 3,
            replicas: 2,
            sentinels: 5,
            ..good
        });
        helm.recover(good, is_rollback);
    }
}

#[test]
fn an_install_succeeds_whatever_state_its_job_finds_the_pods_in() {
    let mut has_met_two_joining_replicas = false;
    for (mode, seeds) in [
        (Topology::Standalone, 1),
        (Topology::Sentinel, 6),
        (Topology::Cluster, 1),
    ] {
        for (seed, second) in (0..seeds).flat_map(|seed| (0..13).map(move |second| (seed, second)))
        {
            let values = Values {
                replicas: 2,
                ..Values::of(mode)
            };
            let mut platform = SimulatedKubernetes::empty(values);
            platform.delays = Some(fastrand::Rng::with_seed(seed));
            platform.apply(values, 0);
            let mut helm = SimulatedHelm::on(platform);
            helm.ground().pass(second * SECOND);
            helm.hook(&values.desired(), Phase::After, PATIENT).unwrap();
            assert!(helm.ground().simulation.pods().iter().all(|pod| pod.ready));
            has_met_two_joining_replicas |= helm
                .log
                .iter()
                .any(|line| line.matches("servers_configured").count() > 1);
            helm.assert_healthy();
        }
    }
    assert!(has_met_two_joining_replicas);
}

#[test]
fn a_failed_install_is_fixed_by_an_upgrade() {
    for good in MODES.map(Values::of) {
        SimulatedHelm::failed_install(Values {
            class: "typo",
            volume: 9_999,
            ..good
        })
        .recover(good, false);
        SimulatedHelm::failed_install(Values {
            template: UNSCHEDULABLE,
            shards: 3,
            replicas: 2,
            ..good
        })
        .recover(good, false);
    }
}

#[test]
fn a_scale_in_that_fits_only_on_average_is_refused() {
    let good = Values {
        capacity: 50,
        ..masters_only(3)
    };
    let mut helm = SimulatedHelm::running(good);
    helm.ground().simulation.skew(15_495, 40);
    helm.refuse(Values { shards: 2, ..good }, "slot, 15495");
}

#[test]
fn more_memory_fixes_a_scale_in_that_filled_its_target() {
    let good = Values {
        capacity: 50,
        ..masters_only(3)
    };
    // Interrupt the scale-in after its memory check, once the first slots have moved. Clients then
    // fill a slot that has yet to move.
    let interrupted = (10..TIMEOUT).find_map(|timeout| {
        let mut helm = SimulatedHelm::running(good);
        helm.deploy(Values { shards: 2, ..good }, false, timeout)
            .unwrap_err();
        let has_moved = helm.ground().performed > 0;
        has_moved.then_some(helm)
    });
    let mut helm = interrupted.unwrap();
    helm.ground().simulation.skew(16_380, 60);
    helm.deploy(Values { shards: 2, ..good }, false, PATIENT)
        .unwrap_err();
    assert!(helm.ground().simulation.cluster.open() > 0);
    helm.recover(
        Values {
            capacity: 500,
            ..good
        },
        false,
    );
}

#[test]
fn a_drained_shard_that_helm_never_removed_gets_slots_again() {
    let mut helm = SimulatedHelm::running(masters_only(3));
    helm.hook(&masters_only(2).desired(), Phase::Before, PATIENT)
        .unwrap();
    helm.recover(masters_only(3), true);
}

#[test]
fn lost_volumes_rejoin_by_an_upgrade_or_on_the_schedule() {
    let good = Values::of(Topology::Cluster);
    let mut helm = SimulatedHelm::running(good);
    helm.lose("1-1");
    helm.recover(good, false);
    helm.lose("0-0");
    helm.lose("1-0");
    assert_eq!(helm.heal(), Ok(true));
    helm.assert_healthy();
    assert_eq!(helm.ground().simulation.with_user.len(), 4);
}

#[test]
fn slots_without_a_copy_are_discarded_only_on_request() {
    let good = masters_only(3);
    let mut helm = SimulatedHelm::running(good);
    helm.lose("1-0");
    helm.refuse(good, "empty pods: shop-redis-cluster-shard-1-0");
    helm.recover(
        Values {
            discards: true,
            ..good
        },
        false,
    );
}

#[test]
fn a_shard_with_data_is_not_removed_while_it_is_down() {
    let mut helm = SimulatedHelm::running(masters_only(3));
    helm.ground()
        .simulation
        .stop("shop-redis-cluster-shard-2-0");
    let said = helm.deploy(masters_only(2), false, PATIENT).unwrap_err();
    assert!(said.contains(&departure::remedy()), "{said}");
    assert_eq!(helm.ground().simulation.applied.shards, 3);
}

#[test]
fn a_volume_of_another_cluster_is_not_merged_in() {
    let mut platform = SimulatedKubernetes::running(masters_only(3));
    platform
        .cluster
        .change("shop-redis-cluster-shard-1-0", |one| {
            one.known = [(named(998), one.as_known())].into();
            (one.id, one.slots, one.epoch) = (named(999), Slots::all(), 0);
            one.known.values_mut().for_each(|known| known.epoch = 0);
        });
    SimulatedHelm::on(platform).refuse(masters_only(3), "from another cluster");
}

/// Runs one case of the property test: applies random events to a release, then upgrades it with
/// working values.
fn play(mode: Topology, seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let least = u32::from(mode == Topology::Sentinel);
    let first = Values {
        shards: random.u32(2..4),
        replicas: least + random.u32(0..2),
        capacity: 60,
        ..Values::of(mode)
    };
    let mut helm = if random.u8(..8) == 0 {
        SimulatedHelm::failed_install(Values {
            template: UNSCHEDULABLE,
            ..first
        })
    } else {
        SimulatedHelm::running(first)
    };
    helm.log.push(format!("== seed {seed}: {first:?}"));
    let mut discards = false;
    for _ in 0..random.u8(2..6) {
        let pods: Vec<String> = helm
            .ground()
            .simulation
            .cluster
            .servers
            .values()
            .map(|one| one.server.pod.clone())
            .collect();
        let (pod, event) = (random.choice(pods).unwrap(), random.u8(..10));
        helm.log.push(format!("== event {event}, pod {pod}"));
        match event {
            0 | 1 => discards |= helm.ground().simulation.lose_volume(&pod),
            2 => helm.ground().simulation.stop(&pod),
            3 => helm.ground().simulation.skew(random.u16(..SLOTS), 45),
            4 => drop(helm.heal()),
            _ => {
                let mut values = helm.deployed;
                for _ in 0..2 {
                    match random.u8(..10) {
                        0..3 => values.shards = random.u32(2..5),
                        3 | 4 => values.replicas = least + random.u32(0..2),
                        5 => values.sentinels = 5,
                        6 => values.template = random.u32(..3),
                        7 | 8 => values.template = UNSCHEDULABLE + random.u32(..2),
                        _ => values.capacity = random.usize(5..100),
                    }
                }
                helm.ground().simulation.is_out_of_storage = random.u8(..4) == 0;
                drop(helm.deploy(values, false, random.usize(30..2 * TIMEOUT)));
            }
        }
        helm.ground().pass(4 * SECOND);
    }
    let good = Values {
        template: helm.deployed.template % UNSCHEDULABLE,
        capacity: 1_000,
        discards,
        ..helm.deployed
    };
    helm.ground().simulation.provide_for(good);
    if let Err(said) = helm.deploy(good, random.bool(), PATIENT) {
        // The only acceptable error is the refusal to remove servers that have data. It must name a
        // remedy, and the test checks that the remedy works.
        assert!(
            said.contains(&departure::remedy()) || said.contains("keep the previous shards.count"),
            "{said}"
        );
        let platform = helm.ground().simulation.clone();
        let current = Values {
            shards: platform.cluster.shards.last().unwrap().number + 1,
            replicas: platform.applied.replicas,
            ..good
        };
        helm.ground().simulation.provide_for(current);
        helm.deploy(current, false, PATIENT).unwrap();
    }
    helm.assert_healthy();
}

fn play_seeds(mode: Topology, count: u64) {
    let count = std::env::var_os("MIDSHIPS_EVERY_CASE").map_or(count, |_| 150);
    let seeds = std::env::var("MIDSHIPS_SEEDS").map_or(0..count, |range| {
        let (first, end) = range.split_once("..").unwrap();
        first.parse().unwrap()..end.parse().unwrap()
    });
    let failed: Vec<u64> = seeds
        .filter(|seed| std::panic::catch_unwind(|| play(mode, *seed)).is_err())
        .collect();
    assert!(failed.is_empty(), "failed seeds: {failed:?}");
}

#[test]
fn a_standalone_server_recovers_from_random_mistakes() {
    play_seeds(Topology::Standalone, 20);
}

#[test]
fn a_sentinel_set_recovers_from_random_mistakes() {
    play_seeds(Topology::Sentinel, 20);
}

#[test]
fn a_cluster_recovers_from_random_mistakes() {
    play_seeds(Topology::Cluster, 16);
}
