//! Test cases that each make one mistake, such as a bad value, and check that the release recovers
//! from it.

use midships_client_rocketmq::TopicConfiguration;
use midships_engine::step::PlanningOutcome;

use super::helm::{SimulatedHelm, master, values};
use super::platform::ResourceShortage;
use crate::Phase;
use crate::remove_brokers::RemoveBrokers;
use crate::simulation::SimulatedCluster;
use crate::simulation::scenario::{with_name_server_template, with_size, with_template};
use crate::surveying::{assessed, surveyed};

fn assert_fails(result: Result<(), String>, text: &str) {
    let why = result.unwrap_err();
    assert!(why.contains(text), "{why}");
}

/// Tries every combination of late pods. A broker that starts before a name server is running, but
/// is not registered with that name server yet.
#[test]
fn an_install_succeeds_whichever_of_its_pods_start_late() {
    for late in 0..1 << 6 {
        let mut helm = SimulatedHelm::new(ResourceShortage::Nodes);
        helm.meanwhile(|platform| {
            platform.delays = (0..6).map(|pod| (late >> pod & 1) * 9_000).collect();
        });
        assert_eq!(helm.upgrade(&values(2, 2, 1)), Ok(()), "{late:06b}");
        helm.assert_healthy();
    }
}

#[test]
fn bad_value_way_out() {
    let good = values(1, 1, 0);
    let mut helm = SimulatedHelm::serving(ResourceShortage::Nodes, &good);
    helm.deadline = 300;
    assert!(
        helm.upgrade(&with_template(good.clone(), "crashing", "5.4.0"))
            .is_err()
    );
    helm.upgrade(&good).unwrap();
    helm.assert_healthy();
}

#[test]
fn rollback_undoes_a_crashing_version_with_larger_volumes_and_more_name_servers() {
    let mut helm = SimulatedHelm::serving(ResourceShortage::Nodes, &values(1, 1, 0));
    helm.deadline = 400;
    let bad = with_name_server_template(with_template(values(2, 1, 0), "crashing", "5.5.0"), "n2");
    assert!(helm.upgrade(&with_size(bad, 20_480, 2)).is_err());
    helm.rollback().unwrap();
    helm.assert_healthy();
}

#[test]
fn members_that_never_started_are_removed() {
    for shortage in [
        ResourceShortage::Quota,
        ResourceShortage::Nodes,
        ResourceShortage::Storage,
    ] {
        let mut helm = SimulatedHelm::serving(shortage, &values(2, 2, 1));
        for rolls_back in [true, false] {
            assert_fails(helm.upgrade(&values(3, 3, 2)), "name-server-2");
            if rolls_back {
                helm.rollback()
            } else {
                helm.upgrade(&values(2, 2, 1))
            }
            .unwrap();
            helm.assert_healthy();
        }
    }
}

#[test]
fn a_broker_that_helm_forgot_is_drained_and_deleted() {
    let mut helm = SimulatedHelm::serving(ResourceShortage::Nodes, &values(2, 1, 0));
    assert!(helm.upgrade(&values(3, 2, 1)).is_err());
    helm.upgrade(&values(2, 1, 0)).unwrap();
    helm.assert_healthy();
}

#[test]
fn a_wrong_storage_class_is_corrected_only_while_no_data_exists() {
    let mut helm = SimulatedHelm::new(ResourceShortage::Nodes);
    let mut good = values(1, 1, 1);
    good.allow_restart = false;
    let mut bad = with_template(good.clone(), "pending", "5.4.0");
    bad.fixed.broker_data.class = Some("missing".to_owned());
    assert!(helm.upgrade(&bad).is_err());
    helm.upgrade(&good).unwrap();
    helm.assert_healthy();
    assert_fails(helm.upgrade(&bad), "brokers.storage.className");
}

#[test]
fn wrong_name_server_addresses_are_corrected() {
    let mut helm = SimulatedHelm::new(ResourceShortage::Nodes);
    let mut bad = values(0, 1, 0);
    bad.name_servers = vec!["typo:9876".to_owned()];
    assert_fails(helm.upgrade(&bad), "typo:9876");
    helm.upgrade(&values(1, 1, 0)).unwrap();
    helm.assert_healthy();
}

#[test]
fn unread_messages_block_scale_in_unless_they_are_discarded() {
    for (fault, text) in [
        ("no group", "50 unread messages"),
        ("stopped group", "billing"),
        ("down", "may hold unread messages"),
    ] {
        let mut helm = SimulatedHelm::serving(ResourceShortage::Nodes, &values(1, 2, 0));
        helm.meanwhile(|platform| match fault {
            "no group" => platform.store_unread(&master(1)),
            "stopped group" => platform.edit(|cluster| cluster.with_stopped("billing")),
            _ => platform.unreachable.extend([master(1)]),
        });
        let mut smaller = values(1, 1, 0);
        assert_fails(helm.upgrade(&smaller), text);
        smaller.drain.discard_unread = true;
        helm.upgrade(&smaller).unwrap();
        helm.assert_healthy();
    }
}

#[test]
fn a_drain_verifies_its_preconditions_again() {
    let mut cluster = SimulatedHelm::serving(ResourceShortage::Nodes, &values(1, 2, 0))
        .platform()
        .cluster;
    let PlanningOutcome::Steps(steps) = surveyed(
        &RemoveBrokers::new(values(1, 1, 0), Phase::Before),
        &mut cluster,
    ) else {
        panic!("no plan");
    };
    let closed = cluster.with_closed(&master(1));
    let verdict = |mut cluster: SimulatedCluster| {
        format!("{:?}", assessed(steps.last().unwrap(), &mut cluster))
    };
    assert!(verdict(closed.clone()).starts_with("Wait"));
    let letters = closed
        .clone()
        .with_topic(&master(1), TopicConfiguration::plain("%DLQ%billing", 1));
    for (cluster, text) in [
        (closed.without_broker(&master(0)), "orders"),
        (
            letters.with_messages(&master(1), "%DLQ%billing", 1),
            "%DLQ%",
        ),
    ] {
        let verdict = verdict(cluster);
        assert!(
            verdict.starts_with("Fail") && verdict.contains(text),
            "{verdict}"
        );
    }
}

#[test]
fn the_only_copy_on_a_replica_is_reported_and_kept() {
    let mut helm = SimulatedHelm::serving(ResourceShortage::Nodes, &values(1, 2, 1));
    helm.meanwhile(|platform| platform.lose_volume(&master(1)));
    assert_eq!(helm.heal(), Ok(false));
    assert_fails(helm.upgrade(&values(1, 2, 1)), "lost its volume");
    assert_fails(helm.upgrade(&values(1, 2, 0)), "broker-1-replica-1");
    assert_fails(helm.upgrade(&values(1, 1, 1)), "broker-1-replica-1");
}

#[test]
fn self_healing_restores_topics_keys_and_write_permission() {
    let good = values(2, 2, 0);
    let helm = SimulatedHelm::serving(ResourceShortage::Nodes, &good);
    helm.meanwhile(|platform| {
        platform.lose_volume(&master(0));
        platform.edit(|cluster| {
            cluster.with_closed(&master(1)).with_order_configuration(
                &good.name_servers[1],
                "ledger",
                "a:1",
            )
        });
    });
    assert_eq!(helm.heal(), Ok(true));
    let cluster = helm.platform().cluster;
    assert!(
        cluster
            .brokers
            .iter()
            .all(|broker| broker.metadata.topics.contains_key("orders"))
    );
    assert!(
        cluster
            .name_servers
            .values()
            .all(|server| server.order.contains_key("ledger"))
    );
    helm.assert_healthy();
}

#[test]
fn self_healing_leaves_a_group_that_is_empty_on_purpose() {
    let helm = SimulatedHelm::serving(ResourceShortage::Nodes, &values(1, 2, 0));
    helm.meanwhile(|platform| platform.edit(|cluster| cluster.with_nothing(&master(1))));
    helm.assert_healthy();
}
