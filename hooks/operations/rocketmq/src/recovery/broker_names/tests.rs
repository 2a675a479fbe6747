//! Tests of the broker name check.

use crate::desired::Phase;
use crate::recovery::{RecoveryOperation, RecoveryTask};
use crate::simulation::SimulatedCluster;
use crate::simulation::scenario::{desired, version};
use crate::surveying::{nothing, refusal, surveyed};

#[test]
fn only_an_upgrade_that_adds_a_taken_name_is_refused() {
    let mut cluster = SimulatedCluster::standing(&desired(2, 1, 1, true), version("5.4.0"));
    cluster.register_stranger("shop-rocketmq-broker-2");
    let check = |groups| {
        RecoveryOperation::new(
            RecoveryTask::CheckBrokerNames,
            desired(2, groups, 1, true),
            Phase::Before,
        )
    };
    nothing(&surveyed(&check(2), &mut cluster));
    let refused = refusal(&surveyed(&check(3), &mut cluster));
    assert!(refused.contains("`shop-rocketmq-broker-2` is taken"));
}

#[test]
fn an_external_address_is_recognized_by_its_port() {
    let brokers = desired(1, 1, 1, true).brokers;
    assert!(brokers[0].is_at("192.0.2.7:10911"));
    assert!(brokers[0].is_at("2001:db8::7:10911"));
    assert!(!brokers[0].is_at("192.0.2.7:30008"));
    assert!(!brokers[0].is_at(&brokers[1].address));
}
