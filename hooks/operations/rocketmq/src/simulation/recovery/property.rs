//! After any sequence of mistakes and faults, good values restore service, and no surviving copy of unread messages is deleted.
//!
//! `MIDSHIPS_SEEDS=FIRST..END` selects other seeds. A failure prints its seed and its history.

use midships_model::rocketmq::RetainedPvcPolicy;
use sha2::{Digest, Sha256};

use super::helm::{SimulatedHelm, master, values};
use super::platform::ResourceShortage;
use crate::DesiredRelease;
use crate::simulation::BrokerState;
use crate::simulation::scenario::{with_name_server_template, with_setting, with_template};

struct SeededRandom {
    seed: u64,
    throws: u64,
}

impl SeededRandom {
    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        self.throws += 1;
        let byte = Sha256::digest(format!("{} {}", self.seed, self.throws))[0];
        choices[usize::from(byte) % choices.len()].clone()
    }

    fn values(&mut self) -> DesiredRelease {
        let sizes = values(
            self.pick(&[1, 2, 2, 2, 3]),
            self.pick(&[1, 2, 2, 3]),
            self.pick(&[0, 0, 1, 1, 2]),
        );
        let brokers = self.pick(&[
            "b1",
            "b1",
            "b1",
            "b2",
            "pending",
            "crashing",
            "crashing-masters",
        ]);
        let name_servers = self.pick(&["n1", "n1", "n1", "n1", "n2", "pending", "crashing"]);
        let desired =
            with_name_server_template(with_template(sizes, brokers, "5.4.0"), name_servers);
        let mut desired = with_setting(desired, "fileReservedTime", self.pick(&["72", "48"]));
        desired.fixed.broker_data.class =
            self.pick(&[None, None, None, None, None, Some("missing".to_owned())]);
        desired
    }
}

fn make_mistake(helm: &mut SimulatedHelm, dice: &mut SeededRandom) {
    let brokers = helm.platform().cluster.brokers.into_iter();
    let running: Vec<_> = brokers
        .filter(|broker| broker.state == BrokerState::Up)
        .map(|broker| broker.identity.pod)
        .collect();
    let fault = dice.pick(&[
        "",
        "",
        "",
        "",
        "lost volume",
        "unreachable node",
        "unread messages",
    ]);
    if fault.is_empty() || running.is_empty() {
        let values = dice.values();
        helm.deadline = dice.pick(&[40, 120, 400]);
        println!(
            "upgrade to {}, class {:?}",
            values.digest, values.fixed.broker_data.class
        );
        println!("  {:?}", helm.upgrade(&values));
        helm.meanwhile(|_| ());
        return;
    }
    let pod = dice.pick(&running);
    println!("{fault}: {pod}");
    helm.meanwhile(|platform| match fault {
        "lost volume" => platform.lose_volume(&pod),
        "unreachable node" => platform.unreachable.extend([pod]),
        _ if pod.contains("-master-") => platform.store_unread(&pod),
        _ => {}
    });
}

/// Working values that keep every broker that has served.
fn good_values(helm: &SimulatedHelm, name_servers: u32) -> DesiredRelease {
    let served = helm.platform().served;
    let has = |part: &str| u32::from(served.iter().any(|pod| pod.contains(part)));
    let mut good = values(name_servers, 1 + has("-broker-1-"), has("-replica-"));
    good.kept_volumes = RetainedPvcPolicy::Reuse;
    good
}

fn play(seed: u64) {
    let mut dice = SeededRandom { seed, throws: 0 };
    let shortage = dice.pick(&[
        ResourceShortage::Quota,
        ResourceShortage::Nodes,
        ResourceShortage::Storage,
    ]);
    let first = values(2, dice.pick(&[1, 2]), dice.pick(&[0, 1]));
    let is_installed = dice.pick(&[true, true, true, false]);
    println!(
        "seed {seed}: {shortage:?}, installed {:?}",
        is_installed.then_some(&first.digest)
    );
    let mut helm = if is_installed {
        SimulatedHelm::serving(shortage, &first)
    } else {
        SimulatedHelm::new(shortage)
    };
    for _ in 0..dice.pick(&[2, 3, 4]) {
        make_mistake(&mut helm, &mut dice);
    }
    helm.deadline = 20_000;
    let mut good = good_values(&helm, dice.pick(&[1, 2]));
    if !helm.platform().unreachable.is_empty() {
        // Do not assert that this upgrade succeeds: it reports the pod whose node is still down.
        // Every other broker must recover without that pod.
        println!(
            "good values while a node is down: {:?}",
            helm.upgrade(&good)
        );
        let platform = helm.platform();
        for broker in platform
            .cluster
            .brokers
            .iter()
            .filter(|broker| good.brokers.contains(&broker.identity))
        {
            assert!(
                broker.state == BrokerState::Up
                    || platform.unreachable.contains(&broker.identity.pod),
                "{:?}",
                broker.identity
            );
        }
        helm.meanwhile(|platform| platform.unreachable.clear());
    }
    let can_roll_back = helm
        .deployed
        .as_ref()
        .is_some_and(|deployed| deployed.brokers == good.brokers);
    let mut result = if can_roll_back && dice.pick(&[true, false]) {
        helm.rollback()
    } else {
        helm.upgrade(&good)
    };
    if result
        .as_ref()
        .is_err_and(|why| why.contains("lost its volume"))
    {
        // Accept the one documented case without automatic recovery: a master lost its volume, and
        // a person must decide about the messages that only its replica still has.
        let brokers = helm.platform().cluster.brokers;
        let stored = |pod: &str| {
            brokers
                .iter()
                .find(|broker| broker.identity.pod == pod)
                .map(|broker| broker.stored)
        };
        assert!(
            (0..2).map(master).any(|pod| stored(&pod) == Some(0)
                && stored(&pod.replace("master", "replica-1")) > Some(0))
        );
        good.drain.discard_unread = true;
        result = helm.upgrade(&good);
    }
    assert_eq!(result, Ok(()), "seed {seed}: {}", good.digest);
    helm.assert_healthy();
}

#[test]
fn good_values_recover_from_any_sequence_of_mistakes() {
    let default = if std::env::var_os("MIDSHIPS_EVERY_CASE").is_some() {
        "0..130"
    } else {
        "0..48"
    };
    let seeds = std::env::var("MIDSHIPS_SEEDS").unwrap_or_else(|_| default.to_owned());
    let (first, end) = seeds
        .split_once("..")
        .expect("MIDSHIPS_SEEDS is FIRST..END");
    let seeds = first.parse().unwrap()..end.parse().unwrap();
    let failed: Vec<u64> = seeds
        .filter(|seed| std::panic::catch_unwind(|| play(*seed)).is_err())
        .collect();
    assert!(failed.is_empty(), "failed seeds: {failed:?}");
}
