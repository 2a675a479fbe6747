//! Formation by the agents alone, without any Job.

use midships_client_rabbitmq::Node;
use midships_model::rabbitmq::version::Version::V4_3;
use midships_operations_rabbitmq::agent::{MembershipState, ServerView};
use midships_operations_rabbitmq::formation::{FormationDecision, FormationInputs};

use crate::helm::Release;
use crate::seeds::play_sample;
use crate::simulator::names;

#[test]
fn pods_that_start_and_die_in_any_order_form_one_cluster() {
    play_sample(24, |seed| {
        let mut random = fastrand::Rng::with_seed(seed);
        let replicas = 2 * random.u32(0..4) + 1;
        let release = Release::new(replicas, V4_3);
        for _ in 0..12 {
            release.edit_for(1, |cluster| {
                cluster.unreachable = [random.u32(0..2 * replicas)].into();
                cluster.pods.remove(&random.u32(0..2 * replicas));
            });
        }
        release.edit_for(20, |cluster| cluster.unreachable.clear());
        assert!(release.ready().into_iter().eq(0..replicas), "seed {seed}");
    });
}

#[test]
fn a_node_that_joins_takes_the_defaults_of_its_cluster() {
    for is_quorum in [false, true] {
        let mut release = Release::running(3, V4_3);
        release.edit(|cluster| {
            for disk in cluster.disks.values_mut() {
                disk.record.defaults_to_quorum = is_quorum;
            }
            cluster.lose_disk(0);
        });
        release.values.replicas = 5;
        release.upgrade().unwrap();
        let disks = release.cluster().disks;
        assert!(
            disks
                .values()
                .all(|disk| disk.record.defaults_to_quorum == is_quorum)
        );
    }
}

#[test]
fn a_blank_first_pod_never_starts_alone() {
    let release = Release::running(3, V4_3);
    release.edit(|cluster| {
        cluster.lose_disk(0);
        cluster.unreachable = [1, 2].into();
    });
    assert!(release.ready().is_empty());
    release.edit(|cluster| cluster.unreachable.clear());
    assert_eq!(release.ready(), [1, 2]);
}

#[test]
fn a_joining_first_pod_waits_for_members_above_replicas() {
    let mut release = Release::running(3, V4_3);
    release.values.replicas = 1;
    release.apply();
    release.edit(|cluster| {
        cluster.pods.clear();
        cluster.members.remove(&0);
        let disk = cluster.disks.get_mut(&0).unwrap();
        (disk.data, disk.record.role) = (None, MembershipState::Joining);
        disk.record.version.clear();
    });
    assert_eq!(
        release.cluster().disks[&0].record.role,
        MembershipState::Joining
    );
}

#[test]
fn all_pods_restart_with_the_old_cookie_after_its_secret_changed() {
    let release = Release::running(3, V4_3);
    release.edit(|cluster| {
        cluster.secret_cookie.push('x');
        cluster.pods.clear();
    });
    release.assert_healthy();
}

#[test]
fn a_volume_from_another_cluster_is_neither_erased_nor_served() {
    let mut release = Release::running(3, V4_3);
    release.edit(|cluster| {
        let mut disk = cluster.disks[&0].clone();
        (disk.record.node, disk.record.cluster) = (names().node(3), "other".to_owned());
        cluster.disks.insert(3, disk);
    });
    release.values.replicas = 5;
    release.apply();
    release.wait(20);
    assert_eq!(release.ready(), [0, 1, 2, 4]);
    assert_eq!(release.cluster().disks[&3].record.cluster, "other");
}

#[test]
fn a_joining_node_that_comes_up_alone_starts_over() {
    let mut cluster = Release::running(3, V4_3).cluster();
    let mut own = cluster.report(1);
    own.record.role = MembershipState::Joining;
    own.server = Some(ServerView {
        members: vec![Node {
            name: names().node(1),
            running: true,
            ..Node::default()
        }],
        ..ServerView::default()
    });
    let peers = [(0, cluster.report(0))].into();
    let situation = FormationInputs {
        names: &names(),
        ordinal: 1,
        replicas: 3,
        own: &own,
        peers: &peers,
    };
    assert_eq!(
        situation.decide(),
        FormationDecision::Become(MembershipState::Removed)
    );
}

#[test]
fn a_former_member_but_no_blank_pod_joins_two_locked_out_members() {
    for is_blank in [false, true] {
        let release = Release::running(3, V4_3);
        release.edit(|cluster| {
            cluster.queues.clear();
            cluster.members.remove(&2);
            cluster.pods.remove(&2);
            cluster.unreachable.insert(2);
        });
        release.edit(|cluster| {
            cluster.is_locked_out = true;
            cluster.unreachable.clear();
            if is_blank {
                cluster.lose_disk(2);
            }
        });
        assert_eq!(release.cluster().members.contains(&2), !is_blank);
    }
}
