//! Tests of what must not happen to a cluster whatever an operation is at, on a simulated one: each a look or two.

use midships_client_kubernetes as kubernetes;
use midships_client_redis::migration::{MigrationPeer, SlotMigrationTask};
use midships_client_redis::{FailoverMode, Request, Slots};
use midships_engine::simulation::{BEGINNING, Simulation};
use midships_engine::step::{
    Direction, Memory, Operation, Phase, PlanningOutcome, Responses, Step, Verdict,
};
use midships_model::redis::version::Version;

use crate::configure_servers::ConfigureServers;
use crate::desired::DesiredRelease;
use crate::place_slots::{MigrateSlotsOperation, MigrationPurpose};
use crate::query::{Answer, Observation};
use crate::readiness;
use crate::restart_nodes::RestartNodes;
use crate::simulation::{SimulatedCluster, desired, watched_waiting};
use crate::steps::RedisStep;
use crate::survey::OperationTrigger;
use crate::view::{ObservationReader, ask_nodes};
use crate::vocabulary::{Command, Query};

/// Asks until nothing is left to ask.
fn observed(
    cluster: &mut SimulatedCluster,
    memory: &Memory,
    observe: impl Fn(&Observation) -> Vec<Query>,
) -> Observation {
    let mut seen = Responses::new(BEGINNING, memory.clone());
    loop {
        let queries = observe(&seen);
        if queries.is_empty() {
            return seen;
        }
        for query in queries {
            let answer = cluster.ask(BEGINNING, &query);
            seen.answers.insert(query, answer);
        }
    }
}

/// What an operation plans.
fn planned(
    cluster: &mut SimulatedCluster,
    operation: &impl Operation<Step = RedisStep>,
) -> PlanningOutcome<RedisStep> {
    operation.plan(&observed(cluster, &Memory::new(), |seen| {
        operation.observe(seen)
    }))
}

/// What a step concludes when it looks a second time.
fn judged(cluster: &mut SimulatedCluster, step: &RedisStep) -> Verdict<Command> {
    let mut look = |memory: &Memory| {
        let observe = |seen: &Observation| step.observe(Direction::Doing, seen);
        step.assess(Direction::Doing, &observed(cluster, memory, observe))
    };
    match look(&Memory::new()) {
        Verdict::Wait { memory, .. } => look(&memory),
        verdict => verdict,
    }
}

/// What is commanded when it is the turn of the master of the first shard to be renewed.
fn renewing_a_master(cluster: SimulatedCluster, wanted: &DesiredRelease) -> Verdict<Command> {
    let mut cluster = cluster.with_new_template();
    let operation = RestartNodes::new(wanted.clone(), Phase::After);
    let PlanningOutcome::Steps(steps) = planned(&mut cluster, &operation) else {
        panic!("there is nothing to renew");
    };
    let of_master = |step: &&RedisStep| step.name().ends_with("shard-0-0");
    judged(&mut cluster, steps.iter().find(of_master).unwrap())
}

#[test]
fn the_write_block_of_a_terminating_master_is_not_lifted() {
    fn lifts(operation: &impl Operation<Step = RedisStep>, ready: bool, terminating: bool) -> bool {
        let mut cluster = SimulatedCluster::standing(&watched_waiting(2, 1))
            .with_setting("min-replicas-to-write", "1000000");
        let mut seen = Responses::new(BEGINNING, Memory::new());
        while let Some(query) = operation.observe(&seen).pop() {
            let mut answer = cluster.ask(BEGINNING, &query);
            if let Ok(Answer::Kubernetes(kubernetes::Answer::Pods(pods))) = &mut answer {
                for pod in pods.iter_mut().filter(|it| it.name.ends_with("server-0")) {
                    (pod.ready, pod.terminating) = (ready, terminating);
                }
            }
            seen.answers.insert(query, answer);
        }
        matches!(operation.plan(&seen), PlanningOutcome::Steps(_))
    }
    let configure = ConfigureServers::new(watched_waiting(2, 1), Phase::After);
    let restore = readiness::PLANNER.bind(watched_waiting(2, 1), OperationTrigger::After);
    for terminating in [false, true] {
        assert_eq!(lifts(&configure, true, terminating), !terminating);
        assert_eq!(lifts(&restore, false, terminating), !terminating);
    }
}

#[test]
fn a_master_hands_over_before_it_goes_and_only_to_who_has_its_data() {
    let wanted = desired(2, 1);
    let standing = SimulatedCluster::standing(&wanted);
    let late = standing
        .clone()
        .with_late_copy("shop-redis-cluster-shard-0-1", 60_000);
    let verdict = renewing_a_master(late, &wanted);
    assert!(matches!(verdict, Verdict::Wait { .. }), "{verdict:?}");
    let heir = wanted.shards[0].servers[1].address.clone();
    let verdict = renewing_a_master(standing, &wanted);
    let Verdict::Act { commands, .. } = verdict else {
        panic!("{verdict:?}");
    };
    let agreed = Request::Failover(FailoverMode::Agreed);
    assert_eq!(commands, [Command::redis(&heir, agreed)]);
}

#[test]
fn shards_stay_whose_keys_do_not_fit_into_the_others() {
    let operation =
        MigrateSlotsOperation::new(desired(2, 0), MigrationPurpose::DrainShards, Phase::Before);
    let standing = SimulatedCluster::standing(&desired(3, 0)).with_keys(
        "shop-redis-cluster-shard-2-0",
        12_000.try_into().unwrap(),
        100,
    );
    for (bound, fits) in [("40000", false), ("80000", false), ("120000", true)] {
        let mut cluster = standing.clone().with_setting("maxmemory", bound);
        let planning = planned(&mut cluster, &operation);
        assert_eq!(
            matches!(planning, PlanningOutcome::Steps(_)),
            fits,
            "{planning:?}"
        );
    }
}

#[test]
fn a_version_that_cannot_read_what_servers_have_written_is_refused() {
    for (version, is_refused) in [(Version::Redis6_2, true), (Version::Redis8_0, false)] {
        let wanted = DesiredRelease {
            version,
            ..desired(3, 1)
        };
        let operation = ConfigureServers::new(wanted, Phase::Before);
        let planning = planned(&mut SimulatedCluster::standing(&desired(3, 1)), &operation);
        let found = matches!(planning, PlanningOutcome::Refused(_));
        assert_eq!(found, is_refused, "{version:?} {planning:?}");
    }
}

#[test]
fn shards_without_their_statefulset_do_not_leave() {
    let operation =
        MigrateSlotsOperation::new(desired(3, 0), MigrationPurpose::DrainShards, Phase::Before);
    let standing = SimulatedCluster::standing(&desired(4, 0));
    let planning = planned(&mut standing.clone(), &operation);
    assert!(
        matches!(planning, PlanningOutcome::Steps(_)),
        "{planning:?}"
    );
    let mut without = standing.without_stateful_set("shop-redis-cluster-shard-3");
    let planning = planned(&mut without, &operation);
    assert!(
        matches!(planning, PlanningOutcome::Wait { .. }),
        "{planning:?}"
    );
}

#[test]
fn nobody_forgets_a_server_that_has_slots_as_far_as_it_knows() {
    let all = desired(3, 0);
    let (staying, leaving) = all.shards.split_at(2);
    let mut cluster = SimulatedCluster::standing(&all);
    let step = RedisStep::NodesForgotten {
        staying: staying.to_vec(),
        leaving: leaving.to_vec(),
    };
    let verdict = judged(&mut cluster, &step);
    assert!(matches!(verdict, Verdict::Fail(_)), "{verdict:?}");
    // All its slots move at one moment, in which the others do not hear of it.
    let seen = observed(&mut cluster, &Memory::new(), |seen| {
        seen.unasked(ask_nodes(&all.shards))
    });
    let party = |shard: usize| {
        let server = &all.shards[shard].servers[0];
        let myself = &ObservationReader::new(&seen).nodes(server).unwrap().myself;
        let party = MigrationPeer {
            id: myself.id.clone(),
            address: server.address.clone(),
            host: myself.host.clone(),
            port: myself.port,
        };
        (party, myself.slots.clone())
    };
    let ((from, mut left), (to, _)) = (party(2), party(0));
    while !left.is_empty() {
        let task = SlotMigrationTask {
            from: from.clone(),
            to: to.clone(),
            slots: left.clone(),
            under_way: Slots::default(),
            expected: Slots::default(),
            others: Vec::new(),
        };
        cluster
            .perform(BEGINNING, &Command::Move(vec![task]))
            .unwrap();
        left = left.and(&cluster.slots_of("shop-redis-cluster-shard-2-0"));
    }
    let verdict = judged(&mut cluster, &step);
    assert!(matches!(verdict, Verdict::Wait { .. }), "{verdict:?}");
}
