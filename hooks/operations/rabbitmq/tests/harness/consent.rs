//! What `recovery.confirmation` covers.

use std::sync::{Arc, Mutex};

use midships_client_rabbitmq::QueueType;
use midships_engine::repair::HealingOutcome;
use midships_engine::runner::plan_once;
use midships_engine::simulation::{SharedState, SimulatedWorld, Simulation};
use midships_engine::step::{
    Direction, Memory, Operation, Phase, PlanningOutcome, Responses, Step, Verdict,
};
use midships_model::rabbitmq::version::Version::V4_3;
use midships_operations_rabbitmq::agent::NodeMode;
use midships_operations_rabbitmq::release;

use crate::helm::Release;
use crate::simulator::Process;

/// Five nodes, of which 3 and 4 survive, with the confirmation to continue from 3.
fn confirmed() -> Release {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| [0, 1, 2].map(|ordinal| cluster.lose_disk(ordinal)));
    let refusal = release.refusal();
    assert!(
        refusal.contains("Of mq-server-3, mq-server-4, all but"),
        "{refusal}"
    );
    release.confirm(&refusal);
    release
}

/// Asserts that the next upgrade is refused, and asks for another confirmation.
fn assert_asks_again(release: &mut Release) -> String {
    let (refusal, old) = (
        release.refusal(),
        release.values.recovery.confirmation.clone(),
    );
    release.confirm(&refusal);
    assert!(!refusal.contains(&old), "{refusal}");
    refusal
}

#[test]
fn data_that_is_wiped_twice_needs_two_confirmations() {
    let mut release = Release::running(3, V4_3);
    release.values.recovery.confirmation.push_str("unused");
    for _ in 0..2 {
        release.edit(|cluster| [0, 1].map(|ordinal| cluster.wipe_data(ordinal)));
        assert_asks_again(&mut release);
        release.upgrade().unwrap();
        release.assert_healthy();
    }
}

#[test]
fn a_confirmation_does_not_cover_another_volume_in_the_same_pod() {
    for ordinal in [3, 4] {
        let mut release = confirmed();
        release.edit(|cluster| {
            cluster
                .disks
                .get_mut(&ordinal)
                .unwrap()
                .record
                .volume
                .push('x');
        });
        assert_asks_again(&mut release);
    }
}

#[test]
fn a_planned_recovery_stops_at_a_volume_that_was_not_confirmed() {
    let release = confirmed();
    let operations = release::operations(&release.desired(), Phase::Before);
    let operation = operations.iter().find(|one| one.name() == "force_recovery");
    let mut cluster = release.cluster();
    let ground = Arc::new(Mutex::new(SharedState::new(cluster.clone())));
    let planning = plan_once(&mut SimulatedWorld::new(&ground, "job"), operation.unwrap());
    let Ok(PlanningOutcome::Steps(steps)) = planning else {
        panic!("there is no plan");
    };
    cluster.disks.get_mut(&4).unwrap().record.volume.push('x');
    let mut seen = Responses::new(0, Memory::new());
    while let Some(query) = steps[0].observe(Direction::Doing, &seen).pop() {
        let answer = cluster.ask(0, &query);
        seen.answers.insert(query, answer);
    }
    let verdict = steps[0].assess(Direction::Doing, &seen);
    assert!(matches!(verdict, Verdict::Fail(_)), "{verdict:?}");
}

#[test]
fn an_unfinished_recovery_does_not_discard_restored_volumes() {
    let mut release = Release::running(3, V4_3);
    let snapshots = release.cluster().disks;
    release.edit(|cluster| [0, 1].map(|ordinal| cluster.lose_disk(ordinal)));
    let refusal = release.refusal();
    release.confirm(&refusal);
    release.edit(|cluster| {
        cluster.disks = snapshots;
        cluster.disks.get_mut(&2).unwrap().record.mode = NodeMode::Recovering;
        cluster.pods.clear();
    });
    assert!(matches!(release.heal(), HealingOutcome::Skipped(_)));
    assert!(assert_asks_again(&mut release).contains("unfinished"));
    assert_eq!(release.ready(), [0, 1]);
}

#[test]
fn a_silent_member_prevents_a_forced_recovery() {
    let mut release = confirmed();
    release.edit(|cluster| cluster.unreachable.insert(4));
    let refusal = release.upgrade().unwrap_err();
    assert!(!refusal.contains("recovery.confirmation="), "{refusal}");
    assert_eq!(release.cluster().disks[&3].record.mode, NodeMode::Normal);
    assert_eq!(release.cluster().members.len(), 5);
    release.edit(|cluster| cluster.unreachable.clear());
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn a_removed_node_is_not_offered_as_the_survivor() {
    let mut release = Release::running(5, V4_3);
    let stale = release.cluster().disks[&4].clone();
    release.values.replicas = 1;
    release.upgrade().unwrap();
    release.values.replicas = 5;
    release.apply();
    release.edit(|cluster| {
        cluster.disks.retain(|ordinal, _| *ordinal == 0);
        cluster.disks.insert(4, stale);
        cluster.pods.get_mut(&0).unwrap().process = Process::Booting(cluster.second + 20);
    });
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn a_confirmation_covers_only_the_queues_that_the_refusal_named() {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| {
        cluster.add_queue("narrow", QueueType::Quorum, &[0, 1, 2], 7);
        [0, 1].map(|ordinal| cluster.lose_disk(ordinal))
    });
    let refusal = release.refusal();
    release.confirm(&refusal);
    release.edit(|cluster| {
        cluster
            .queues
            .get_mut("quorum")
            .unwrap()
            .replicas
            .remove(&4)
    });
    assert!(assert_asks_again(&mut release).contains(r#"queue "quorum""#));
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn a_queue_is_not_forced_while_one_of_its_survivors_is_down() {
    let mut release = Release::running(7, V4_3);
    release.edit(|cluster| {
        cluster.add_queue("narrow", QueueType::Quorum, &[0, 1, 2, 3], 7);
        cluster.unreachable.insert(3);
        [0, 1].map(|ordinal| cluster.lose_disk(ordinal))
    });
    let refusal = release.refusal();
    release.confirm(&refusal);
    assert!(release.upgrade().unwrap_err().contains("start its nodes"));
    assert_eq!(release.cluster().queues["narrow"].replicas.len(), 4);
}

#[test]
fn a_node_that_needs_no_confirmation_is_replaced_first() {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| {
        cluster.add_queue("pair", QueueType::Quorum, &[0, 2], 7);
        [0, 1].map(|ordinal| cluster.lose_disk(ordinal))
    });
    let refusal = release.job(Phase::Before).unwrap_err();
    release.wait(12);
    assert_eq!(release.ready(), [1, 2, 3, 4]);
    assert_eq!(release.cluster().queues["pair"].replicas.len(), 2);
    release.confirm(&refusal);
    release.upgrade().unwrap();
    release.assert_healthy();
}
