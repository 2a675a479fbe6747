//! The recovery property: after any sequence of mistakes and faults, good values restore the cluster and its messages.

use fastrand::Rng;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::version::Version::{V3_13, V4_3};

use crate::helm::Release;
use crate::simulator::{CRASHING, LOCKING, PENDING, Simulator};

/// Whether every queue keeps a copy on each possible survivor, or its quorum, if a node loses its volume.
fn can_lose(cluster: &Simulator, lost: u32) -> bool {
    let has_data = |ordinal: &&u32| {
        **ordinal != lost
            && cluster
                .disks
                .get(ordinal)
                .is_some_and(|disk| disk.data.is_some())
    };
    let is_everywhere = ["quorum", "stream"]
        .iter()
        .all(|name| cluster.queues[*name].replicas.keys().eq(&cluster.members));
    is_everywhere && cluster.members.iter().filter(has_data).count() > 0
}

fn disturb(release: &mut Release, random: &mut Rng) {
    let applied = release.values.clone();
    let ordinal = random.u32(0..applied.replicas);
    let event = random.u32(0..12);
    println!("event {event} on pod {ordinal}");
    match event {
        0 | 1 if can_lose(&release.cluster(), ordinal) => {
            release.edit(|cluster| cluster.lose_disk(ordinal));
        }
        2 => release.edit(|cluster| cluster.pods.clear()),
        3 => release.edit(|cluster| cluster.unreachable.insert(ordinal)),
        4 => drop(release.heal()),
        5 => release.edit(|cluster| cluster.alarms.insert(ordinal)),
        6 => release.edit(|cluster| cluster.is_locked_out = true),
        7 => {
            // The Helm commands that follow have the right version again.
            release.values.version = [V3_13, V4_3][random.usize(0..2)];
            ["good", LOCKING][random.usize(0..2)].clone_into(&mut release.values.server.image.tag);
            release.reinstall();
            release.values.version = applied.version;
        }
        _ => {
            let tag = ["", "good", CRASHING, PENDING, LOCKING][random.usize(0..5)];
            release.values.replicas = 2 * random.u32(0..3) + 1;
            tag.clone_into(&mut release.values.server.image.tag);
            release.kill_after = random.bool().then(|| random.usize(50..450));
            let result = release.upgrade();
            println!(
                "upgrade to {} nodes with {tag:?}: {result:?}",
                release.values.replicas
            );
            release.kill_after = None;
            release.values = Values {
                version: applied.version,
                ..release.cluster().set.unwrap_or(applied)
            };
        }
    }
}

/// Plays one seed, and asserts that no invariant was violated and that good values have restored the cluster.
fn play(seed: u64) -> Release {
    println!("seed {seed}");
    let mut random = Rng::with_seed(seed);
    let mut release = Release::running(3, if random.bool() { V3_13 } else { V4_3 });
    for _ in 0..5 {
        disturb(&mut release, &mut random);
    }
    release.edit(|cluster| cluster.unreachable.clear());
    release.values.server.image.tag.clear();
    // The only acceptable failure asks to confirm a forced recovery.
    if let Err(refusal) = release.upgrade() {
        release.confirm(&refusal);
        release.upgrade().unwrap();
    }
    release.assert_healthy();
    release
}

#[test]
fn good_values_recover_from_any_sequence_of_mistakes() {
    let default = if cfg!(debug_assertions) { 12 } else { 200 };
    let seeds = std::env::var("MIDSHIPS_SEEDS").map_or(default, |count| count.parse().unwrap());
    let failed: Vec<u64> = (0..seeds)
        .filter(|seed| std::panic::catch_unwind(|| play(*seed)).is_err())
        .collect();
    assert!(failed.is_empty(), "failing seeds: {failed:?}");
}

/// Each seed interrupts a scale-in at two members, and then locks the hook out of both.
#[test]
fn a_lock_out_of_two_members_ends_without_an_outage() {
    for seed in [638, 859, 919] {
        assert_eq!(play(seed).cluster().outages, 0, "seed {seed}");
    }
}

/// In each seed, a scale-in forgets an unreachable node and is interrupted, and then that node returns.
#[test]
fn a_forgotten_node_that_returns_gets_no_clients() {
    for seed in [1222, 1878] {
        play(seed);
    }
}

/// Nodes join while they reject the hook, and are then reinstalled with another version.
#[test]
fn a_locked_out_node_keeps_its_data_from_another_version() {
    play(1669);
}
