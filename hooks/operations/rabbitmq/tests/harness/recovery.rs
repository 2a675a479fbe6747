//! The recovery property: after any sequence of mistakes and faults, good values restore the cluster and its messages.

use fastrand::Rng;
use midships_model::rabbitmq::Values;
use midships_model::rabbitmq::version::Version::{V3_13, V4_3};

use crate::helm::Release;
use crate::seeds::{play_each, play_sample};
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
    let mut random = Rng::with_seed(seed);
    let mut release = Release::running(3, if random.bool() { V3_13 } else { V4_3 });
    for _ in 0..5 {
        disturb(&mut release, &mut random);
        println!("{}", release.cluster().describe());
    }
    release.edit(|cluster| cluster.unreachable.clear());
    release.values.server.image.tag.clear();
    // The only acceptable failure asks to confirm a forced recovery.
    if let Err(refusal) = release.upgrade() {
        println!("{}", release.cluster().describe());
        release.confirm(&refusal);
        release.upgrade().unwrap();
    }
    release.assert_healthy();
    release
}

#[test]
fn good_values_recover_from_any_sequence_of_mistakes() {
    play_sample(if cfg!(debug_assertions) { 12 } else { 200 }, play);
}

/// Interrupts an upgrade between each two requests of its commands, restarts a server, and repeats the upgrade.
fn interrupt_and_restart(prepare: impl Fn() -> Release) {
    for cut in 1.. {
        for restarted in 0..3 {
            println!("cut {cut}, then a restart of pod {restarted}");
            let mut release = prepare();
            release.edit_for(0, |cluster| cluster.cut = Some(cut));
            if release.upgrade().is_ok() {
                assert!(cut > 3, "too few commands have several requests");
                return;
            }
            release.edit(|cluster| {
                assert_eq!(cluster.cut.take(), Some(0));
                cluster.pods.remove(&restarted)
            });
            release.upgrade().unwrap();
            release.assert_healthy();
        }
    }
}

#[test]
fn a_scale_in_survives_a_partial_command_and_a_restart() {
    interrupt_and_restart(|| {
        let mut release = Release::running(3, V4_3);
        release.values.replicas = 1;
        release
    });
}

#[test]
fn a_forced_recovery_survives_a_partial_command_and_a_restart() {
    interrupt_and_restart(|| {
        let mut release = Release::running(3, V4_3);
        release.edit(|cluster| [0, 2].map(|ordinal| cluster.lose_disk(ordinal)));
        let refusal = release.refusal();
        release.confirm(&refusal);
        release
    });
}

/// Two nodes join while they reject the hook and get replicas, and then the only verified member loses its volume.
#[test]
fn unverified_members_keep_the_cluster() {
    play_each([5168], play);
}

/// Two members reject the hook, and the third pod is blank.
#[test]
fn a_lock_out_that_keeps_a_blank_pod_from_joining_is_repaired() {
    play_each([2029, 4830, 5108, 7738, 7779], play);
}

/// All nodes reject the hook, and the queues have no replica on one of them.
#[test]
fn a_lock_out_is_repaired_through_the_node_that_no_queue_needs() {
    play_each([3292, 6368], play);
}

/// A scale-in forgets a node whose join was never verified, and is then canceled.
#[test]
fn a_forgotten_unverified_node_joins_again() {
    play_each([2357, 3690, 4717], play);
}

/// The only pod that knows the members is unreachable, a lock-out hides a join, or the StatefulSet and its pods are gone.
#[test]
fn a_scale_in_does_not_drop_members_that_it_cannot_see() {
    play_each([1787, 4643, 5045, 7142], play);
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
    play_each([1222, 1878, 3143], play);
}

/// Nodes join while they reject the hook, and are then reinstalled with another version.
#[test]
fn a_locked_out_node_keeps_its_data_from_another_version() {
    play(1669);
}
