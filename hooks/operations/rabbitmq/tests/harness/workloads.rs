//! Upgrades of clusters that are large, in use or misconfigured.

use midships_client_rabbitmq::definitions::DefinitionId;
use midships_engine::step::Phase;
use midships_model::rabbitmq::version::Version::{V3_13, V4_2, V4_3};
use serde_json::{from_value, json};

use crate::helm::Release;
use crate::simulator::{CRASHING, LOCKING, Process};

fn classic() -> DefinitionId {
    DefinitionId::Queue("/".to_owned(), "classic".to_owned())
}

#[test]
fn a_reinstall_with_another_version_leaves_the_data_alone() {
    for (written, wrong) in [(V3_13, V4_3), (V4_3, V4_2)] {
        let mut release = Release::running(3, written);
        release.values.version = wrong;
        release.reinstall();
        assert!(release.ready().is_empty());
        assert!(
            release
                .job(Phase::After)
                .unwrap_err()
                .contains(written.name())
        );
        release.values.version = written;
        release.upgrade().unwrap();
        release.assert_healthy();
    }
}

#[test]
fn good_values_end_a_lock_out_during_an_alarm() {
    for replicas in [1, 3] {
        let mut release = Release::running(replicas, V4_3);
        release.edit(|cluster| cluster.alarms.insert(0));
        release.values.server.image.tag.push_str(LOCKING);
        assert!(release.upgrade().unwrap_err().contains("auth_backends"));
        release.values.server.image.tag.clear();
        release.upgrade().unwrap();
        release.assert_healthy();
    }
}

#[test]
fn a_lock_out_that_shows_only_after_a_slow_start_is_repaired() {
    for (replicas, lost) in [(3, None), (3, Some(2)), (5, None)] {
        let mut release = Release::running(3, V4_3);
        release.values.replicas = replicas;
        release.apply();
        release.edit_for(0, |cluster| {
            cluster.pods.clear();
            cluster.disks.retain(|ordinal, _| Some(*ordinal) != lost);
            cluster.is_locked_out = true;
        });
        release.wait(1);
        release.edit_for(0, |cluster| {
            for (_, pod) in cluster.pods.range_mut(..lost.unwrap_or(3)) {
                pod.process = Process::Booting(cluster.second + 15);
            }
        });
        release.job(Phase::After).unwrap();
        release.assert_healthy();
    }
}

#[test]
fn a_lock_out_does_not_hold_back_the_values_that_restore_the_majority() {
    let mut release = Release::running(3, V4_3);
    release.values.server.image.tag.push_str(CRASHING);
    release.upgrade().unwrap_err();
    release.edit(|cluster| cluster.lose_disk(0));
    release.edit(|cluster| cluster.is_locked_out = true);
    release.values.server.image.tag.clear();
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn removed_nodes_do_not_join_through_a_node_that_the_scale_in_replaced() {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| cluster.lose_disk(0));
    release.values.replicas = 1;
    release.job(Phase::Before).unwrap();
    release.wait(30);
    assert_eq!(release.cluster().members, [0].into());
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn a_scale_in_protects_busy_queues_and_retained_messages() {
    let mut release = Release::running(3, V4_3);
    release.values.replicas = 1;
    release.values.plugins.push("rabbitmq_mqtt".to_owned());
    release.edit(|cluster| cluster.retaining.insert(1));
    assert!(
        release
            .refusal()
            .contains("7 MQTT retained messages on mq-server-1")
    );
    release.edit(|cluster| cluster.busy.insert("classic"));
    assert!(release.refusal().contains(r#"in use: queue "classic""#));
    release.values.scale_in.discard_messages = true;
    release.upgrade().unwrap();
    release.assert_healthy();
    assert_eq!(release.cluster().reported, [classic()].into());
}

#[test]
fn self_healing_names_the_queues_of_a_lost_volume() {
    let mut release = Release::running(3, V4_3);
    release.edit(|cluster| cluster.lose_disk(2));
    release.heal();
    assert_eq!(release.cluster().reported, [classic()].into());
}

#[test]
fn older_clients_must_be_permitted_before_4_3() {
    for feature in [
        "queue_master_locator",
        "global_qos",
        "transient_nonexcl_queues",
    ] {
        let mut release = Release::running(1, V4_2);
        release.edit(|cluster| cluster.deprecated.push(feature.to_owned()));
        release.values.version = V4_3;
        let refusal = release.refusal();
        assert!(refusal.contains(feature) && refusal.contains("tuning.permitDeprecatedFeatures"));
        release.values.tuning.permit_deprecated_features = true;
        release.upgrade().unwrap();
    }
}

#[test]
fn a_restart_names_unsynchronized_mirrors() {
    let mut release = Release::running(3, V3_13);
    release.edit(|cluster| cluster.unsynchronized.push("invoices".to_owned()));
    release.values.server.image.tag.push_str("new");
    let message = release.upgrade().unwrap_err();
    assert!(
        message.contains("sync_queue") && message.contains("invoices"),
        "{message}"
    );
}

#[test]
fn a_topology_larger_than_the_journal_is_declared_and_removed() {
    let mut release = Release::running(1, V4_3);
    let before = release.cluster().definitions.len();
    let binding = |index| json!({"source": "amq.topic", "destination": "quorum", "routingKey": format!("{index:0255}")});
    release.values.topology.bindings = from_value((0..1_500).map(binding).collect()).unwrap();
    release.values.server.pod.startup_seconds = 300;
    release.upgrade().unwrap();
    assert_eq!(release.cluster().definitions.len(), before + 1_500);
    release.values.topology.bindings.clear();
    release.upgrade().unwrap();
    assert_eq!(release.cluster().definitions.len(), before);
}
