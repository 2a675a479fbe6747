//! Whole upgrades, with their refusals.

use midships_client_rabbitmq::QueueType;
use midships_client_rabbitmq::definitions::{DefinitionId, no_delivery_limit};
use midships_engine::repair::HealingOutcome;
use midships_engine::step::Phase;
use midships_model::fields::ByteQuantity;
use midships_model::rabbitmq::topology::Topology;
use midships_model::rabbitmq::version::Version::{V3_13, V4_2, V4_3};
use serde_json::{from_value, json};

use crate::helm::Release;

#[test]
fn scaling_in_both_directions_reuses_retained_volumes() {
    let mut release = Release::running(3, V4_3);
    release.edit(|cluster| cluster.add_queue("single", QueueType::Quorum, &[2], 7));
    for replicas in [1, 5, 3] {
        release.values.replicas = replicas;
        release.upgrade().unwrap();
        release.assert_healthy();
    }
    assert_eq!(release.cluster().queues["single"].messages, 7);
    let writes = release.writes();
    release.upgrade().unwrap();
    assert_eq!(
        (release.heal(), release.writes()),
        (HealingOutcome::Healthy, writes)
    );
}

#[test]
fn removed_nodes_stay_out_until_a_rollback_admits_them() {
    let mut release = Release::running(3, V4_3);
    release.values.replicas = 1;
    release.job(Phase::Before).unwrap();
    release.edit(|cluster| cluster.pods.clear());
    assert_eq!(release.ready(), [0]);
    release.values.replicas = 3;
    release.job(Phase::Before).unwrap();
    release.wait(10);
    assert_eq!(release.ready(), [0, 1, 2]);
}

#[test]
fn a_scale_in_names_the_queues_that_it_would_lose() {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| cluster.add_queue("invoices", QueueType::Classic, &[4], 7));
    release.values.replicas = 3;
    assert!(
        release
            .refusal()
            .contains(r#""invoices" in vhost "/" (7 messages"#)
    );
    release.edit(|cluster| cluster.unreachable.insert(4));
    assert!(release.refusal().contains("unknown number"));
    release.values.scale_in.discard_messages = true;
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn version_upgrades_follow_the_supported_path() {
    let mut release = Release::running(3, V3_13);
    release.values.version = V4_3;
    assert!(release.refusal().contains("\"4.2\" first"));
    release.values.version = V4_2;
    let policy = DefinitionId::Policy("/".to_owned(), "ha".to_owned());
    release.edit(|cluster| {
        cluster
            .definitions
            .insert(policy.clone(), json!({"definition": {"ha-mode": "all"}}))
    });
    assert!(release.refusal().contains("classic_queue_mirroring"));
    release.edit(|cluster| cluster.definitions.remove(&policy));
    release.values.feature_flags.enable_stable = false;
    assert!(release.refusal().contains("featureFlags.enableStable"));
    release.values.feature_flags.enable_stable = true;
    release.upgrade().unwrap();
    assert_eq!(release.cluster().disabled_flags, ["khepri_db"].into());
    release.values.version = V3_13;
    assert!(release.refusal().contains("downgrade"));
    release.values.version = V4_3;
    assert!(release.refusal().contains("featureFlags.khepri"));
    release.values.feature_flags.khepri = true;
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn immutable_fields_are_refused() {
    let mut release = Release::running(1, V4_3);
    release.values.persistence.storage.size = ByteQuantity("1Gi".to_owned());
    assert!(release.refusal().contains("persistence.storage.size"));
    release
        .values
        .persistence
        .storage
        .class_name
        .push_str("fast");
    assert!(release.refusal().contains("persistence.storage.className"));
    release.values.cluster_domain.push_str(".example");
    assert!(release.refusal().contains("clusterDomain"));
}

#[test]
fn self_healing_replaces_lost_nodes_and_removes_dead_members() {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| [0, 4].map(|ordinal| cluster.lose_disk(ordinal)));
    release.heal();
    release.assert_healthy();
    // As with `helm upgrade --no-hooks`.
    release.values.replicas = 3;
    release.apply();
    release.wait(10);
    release.heal();
    release.assert_healthy();
}

#[test]
fn a_majority_removed_without_hooks_returns_with_the_value() {
    let mut release = Release::running(3, V4_3);
    release.values.replicas = 1;
    release.apply();
    release.wait(60);
    assert!(release.refusal().contains("set `replicas` back to 3"));
    release.values.replicas = 3;
    release.upgrade().unwrap();
    release.assert_healthy();
}

#[test]
fn a_confirmation_forces_one_recovery_only() {
    for (version, replicas, lost) in [(V3_13, 3, 2), (V4_3, 5, 3)] {
        let mut release = Release::running(replicas, version);
        for _ in 0..2 {
            release.edit(|cluster| (0..lost).for_each(|ordinal| cluster.lose_disk(ordinal)));
            let refusal = release.refusal();
            release.confirm(&refusal);
            assert!(matches!(release.heal(), HealingOutcome::Skipped(_)));
            release.upgrade().unwrap();
            release.assert_healthy();
        }
    }
}

#[test]
fn a_queue_that_lost_its_quorum_needs_confirmation() {
    let mut release = Release::running(5, V4_3);
    release.edit(|cluster| {
        cluster.add_queue("narrow", QueueType::Quorum, &[0, 1, 2], 7);
        [0, 1].map(|ordinal| cluster.lose_disk(ordinal))
    });
    let refusal = release.refusal();
    assert!(refusal.contains("narrow"), "{refusal}");
    release.confirm(&refusal);
    release.upgrade().unwrap();
    assert_eq!(release.cluster().queues["narrow"].messages, 7);
}

#[test]
fn cookie_rotation_needs_confirmation() {
    let mut release = Release::running(3, V4_3);
    release.edit(|cluster| cluster.secret_cookie.push_str("new"));
    assert!(release.refusal().contains("cookie.allowRotation"));
    release.values.cookie.allow_rotation = true;
    assert_eq!(release.heal(), HealingOutcome::Healthy);
    release.upgrade().unwrap();
    release.assert_healthy();
    assert!(
        release
            .cluster()
            .disks
            .values()
            .all(|disk| disk.cookie == "new")
    );
}

#[test]
fn removing_the_topology_keeps_messages_and_undeclared_objects() {
    let mut release = Release::running(1, V4_3);
    release.values.topology.queues =
        from_value(json!([{"name": "quorum", "type": "classic"}])).unwrap();
    assert!(release.refusal().contains("topology.queues"));
    release.values.topology.queues = from_value(json!([{"name": "quorum"}])).unwrap();
    release.values.topology.users =
        from_value(json!([{"name": "app", "secretName": "app"}])).unwrap();
    release.upgrade().unwrap();
    let user = DefinitionId::User("app".to_owned());
    assert!(release.cluster().definitions.contains_key(&user));
    release.values.topology = Topology::default();
    release.upgrade().unwrap();
    assert!(!release.cluster().definitions.contains_key(&user));
    release.assert_healthy();
}

#[test]
fn the_administrator_keeps_access_to_a_removed_virtual_host() {
    let mut release = Release::running(1, V4_3);
    release.values.topology.vhosts = from_value(json!([{"name": "shop"}])).unwrap();
    release.upgrade().unwrap();
    release.values.topology.vhosts.clear();
    release.upgrade().unwrap();
    let access = DefinitionId::Permission("shop".to_owned(), "admin".to_owned());
    assert!(release.cluster().definitions.contains_key(&access));
}

#[test]
fn virtual_hosts_lose_their_delivery_limit_only_in_a_cluster_that_was_created_without_one() {
    let policy = |vhost: &str| DefinitionId::DeliveryPolicy(vhost.to_owned());
    for is_new in [false, true] {
        let mut release = Release::running(1, V4_3);
        release.edit(|cluster| {
            cluster
                .definitions
                .insert(DefinitionId::Vhost("by-hand".to_owned()), json!({}));
            cluster
                .definitions
                .extend(is_new.then(|| (policy("/"), no_delivery_limit())));
        });
        release.values.topology.vhosts = from_value(json!([{"name": "shop"}])).unwrap();
        release.upgrade().unwrap();
        release.values.topology.vhosts.clear();
        release.upgrade().unwrap();
        for vhost in ["/", "shop", "by-hand"] {
            assert_eq!(
                release.cluster().definitions.contains_key(&policy(vhost)),
                is_new,
                "{vhost}"
            );
        }
    }
}

#[test]
fn an_install_succeeds_whatever_state_its_job_finds_the_nodes_in() {
    for (late, seconds) in (0..8_u32).flat_map(|late| (0..10).map(move |seconds| (late, seconds))) {
        let mut release = Release::new(3, V4_3);
        release.edit_for(seconds, |_| ());
        // These pods start over while the others boot or join.
        release.edit_for(0, |cluster| {
            cluster.pods.retain(|ordinal, _| late >> ordinal & 1 == 0);
        });
        assert_eq!(
            release.job(midships_engine::step::Phase::After),
            Ok(()),
            "{late:03b} {seconds}"
        );
        assert_eq!(release.ready(), [0, 1, 2]);
    }
}
