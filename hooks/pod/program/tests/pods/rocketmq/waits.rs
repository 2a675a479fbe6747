//! The waits of a start for replicas, peers and controllers, and the consent that ends them.

use serde_json::json;

use super::fake::{ELECT, ELECTIONS, REPLICATION, RUNTIME, Server};
use super::{DECLARED, LOCK, UNREADY, broker};
use crate::pod::{Pod, until};
use crate::{assert_has, assert_lacks, each};

const CONSENT: &str = "start-without 127-0 --accept-data-loss";
const MAY_BE_NEWER: &str = "they may have newer data";
const ARE_NEWER: &str = "they have newer data";

#[test]
fn an_empty_master_starts_only_when_all_its_replicas_are_empty() {
    let kinds = ["empty", "starting empty", "silent", "used"];
    each(
        kinds
            .iter()
            .flat_map(|one| kinds.map(|other| [*one, other])),
        |kinds| {
            let mut pod = broker("0");
            for (replica, kind) in pod.peers::<2>("replicas").iter().zip(kinds) {
                match kind {
                    "empty" => replica.end_log_at(0),
                    "starting empty" => replica.tell(&json!({"isEmpty": true})),
                    "used" => replica.end_log_at(75),
                    _ => {}
                }
            }
            if kinds.contains(&"used") {
                pod.assert_start("[awaits-data]");
                assert_has(&pod.exec(CONSENT).1, "is not waiting");
                assert!(!pod.has("data/store"));
                pod.set("BROKER_ID", "1");
            } else if kinds.contains(&"silent") {
                pod.assert_start("this volume is empty, and they may have messages");
                pod.kill();
                pod.remove("data/last-run");
                pod.fill(0);
            }
            pod.assert_start("");
        },
    );
}

#[test]
fn a_master_waits_only_for_a_replica_that_may_have_outlived_its_volume() {
    // The age of the volume, the end of the replica's log, how much later it had a master, and whether it has kept running since.
    let cases = [
        (60, None, None, ""),
        (7200, None, None, MAY_BE_NEWER),
        (7200, Some(0), None, ""),
        (7200, Some(100), Some((3000, true)), ""),
        (7200, Some(300), Some((3000, true)), ARE_NEWER),
        (7200, Some(5000), Some((3000, false)), ARE_NEWER),
        // A power loss has left the last messages only on the replica.
        (7200, Some(300), Some((30, true)), ""),
        (7200, Some(300), Some((5, false)), ""),
        // Version 4 reports no time.
        (7200, Some(300), None, ARE_NEWER),
    ];
    each(cases, |(age, end, link, reason)| {
        let mut pod = broker("0");
        let (ended, [replica]) = (pod.fill(age), pod.peers("replicas"));
        if let Some(end) = end {
            replica.end_log_at(end);
        }
        if let Some((later, is_connected)) = link {
            let (master, written, stored) = if is_connected {
                ("m:1", ended + later, 0)
            } else {
                ("", 0, ended + later)
            };
            replica.set("midshipsLastMessage", &stored.to_string());
            let link = json!({"masterAddr": master, "lastWriteTimestamp": written * 1000});
            replica.reply(REPLICATION, json!({
                "master": false, "masterCommitLogMaxOffset": 0, "inSyncSlaveNums": 0, "haConnectionInfo": [], "haClientRuntimeInfo": link,
            }));
        }
        // A start changes the times of the files, but does not make the volume current.
        for _ in 0..2 {
            pod.assert_start(reason);
        }
        // A store that a Job has restored has no lock.
        pod.remove(LOCK);
        pod.assert_start("");
    });
}

/// A master that waits for its silent replica.
fn outdated() -> (Pod, Server) {
    let mut pod = broker("0");
    let (_, [replica]) = (pod.fill(7200), pod.peers("replicas"));
    pod.assert_start(MAY_BE_NEWER);
    (pod, replica)
}

#[test]
fn consent_names_exactly_the_awaited_pods_and_covers_one_start() {
    let (mut pod, _) = outdated();
    assert_has(&pod.log(), CONSENT);
    for words in [
        "127-0",
        "--accept-data-loss",
        "127-0 other-0 --accept-data-loss",
    ] {
        let (status, output) = pod.exec(&format!("start-without {words}"));
        assert!(status == 1 && output.contains(CONSENT), "{output}");
    }
    assert_eq!(pod.exit_status(), None);
    assert_eq!(pod.exec(CONSENT).0, 0);
    assert_eq!(pod.await_exit(), 0);
    assert_has(&pod.exec(CONSENT).1, "is not waiting");

    pod.assert_start(MAY_BE_NEWER);
    pod.kill();
    assert_eq!(pod.exec(CONSENT).0, 0);
    pod.assert_start(MAY_BE_NEWER);
}

#[test]
fn consent_for_a_silent_replica_does_not_cover_one_that_turns_out_to_be_newer() {
    let (pod, replica) = outdated();
    let (given_up, mut state) = (pod.path("tmp/midships-given-up"), replica.state());
    state.event = Some(Box::new(|| std::fs::write(given_up, "127-0\n").unwrap()));
    state
        .bodies
        .insert(RUNTIME, json!({"table": {"commitLogMaxOffset": "300"}}));
    drop(state);
    until(|| pod.read(UNREADY).contains(ARE_NEWER) || pod.exit_status().is_some());
    assert_eq!(pod.exit_status(), None);
    assert_eq!(pod.exec(CONSENT).0, 0);
    assert_eq!(pod.await_exit(), 0);
}

#[test]
fn an_empty_broker_is_held_only_if_the_controllers_have_forgotten_a_peer() {
    for (peer_state, is_known, reason) in [
        (Some((9, "-1")), false, "[broker-held]"),
        (Some((0, "2")), false, "[broker-held]"),
        (Some((9, "0")), true, ""),
        (Some((0, "-1")), false, ""),
        (None, false, ""),
    ] {
        let mut pod = broker("");
        pod.controller()
            .lead(None, &[(9, "other:1", true)][..usize::from(is_known)]);
        let [peer] = pod.peers("masters");
        if let Some((end, id)) = peer_state {
            peer.end_log_at(end);
            peer.set("brokerId", id);
        }
        pod.assert_start(reason);
    }
}

/// Broker 1 of a group with controllers, its address, and their leader.
fn registered(is_synchronous: bool) -> (Pod, String, Server) {
    let pod = broker("");
    pod.fill(60);
    pod.put("data/store/brokerIdentity", "shop#g#1");
    let (address, controller) = (format!("127.0.0.1:{}", pod.port), pod.controller());
    pod.append(
        DECLARED,
        &format!("allAckInSyncStateSet={is_synchronous}\n"),
    );
    (pod, address, controller)
}

#[test]
fn a_broker_never_starts_while_the_controllers_may_list_it_as_the_master() {
    each([false, true], |is_synchronous| {
        let (mut pod, own, controller) = registered(is_synchronous);
        controller.state().bodies.remove(&ELECTIONS);
        pod.assert_start("waiting for the controllers to elect their leader");
        let in_sync = [(1, &*own, false), (12, "other:1", false)];
        controller.lead(Some(1), &in_sync);
        until(|| controller.count(ELECT) > 1 || pod.exit_status().is_some());
        assert_eq!(pod.exit_status(), None);
        controller.lead(None, &in_sync);
        assert_eq!(pod.await_exit(), 0);
        assert_lacks(&pod.log(), "waiting 10 s");
    });
}

#[test]
fn a_broker_waits_while_a_live_one_has_its_id() {
    for (is_own, is_alive, reason) in [
        (false, true, "another address"),
        (false, false, ""),
        (true, true, ""),
    ] {
        let (mut pod, own, controller) = registered(true);
        controller.lead(
            None,
            &[(1, if is_own { &own } else { "other:1" }, is_alive)],
        );
        pod.assert_start(reason);
    }
}

#[test]
#[ignore = "waits 30 s for a heartbeat to expire"]
fn a_broker_whose_id_stays_taken_starts_without_the_controllers() {
    let (mut pod, _, controller) = registered(true);
    controller.lead(None, &[(1, "other:1", true)]);
    pod.assert_start("another address");
    assert_eq!(pod.await_settings()["controllerAddr"], "127.0.0.1:1");
}

#[test]
fn a_replica_yields_only_to_a_previous_master_that_may_have_more_messages() {
    for (master, is_alive, is_synchronous, yields) in [
        (Some(12), true, false, false),
        (Some(12), false, false, true),
        (None, false, false, true),
        (Some(12), false, true, false),
    ] {
        let (mut pod, own, controller) = registered(is_synchronous);
        controller.lead(master, &[(1, &own, false), (12, "other:1", is_alive)]);
        pod.spawn("prepare");
        let has_yielded = || pod.log().contains("waiting 10 s");
        until(|| has_yielded() || pod.exit_status() == Some(0));
        assert_eq!((has_yielded(), controller.count(ELECT)), (yields, 0));
    }
}

#[test]
fn a_broker_that_may_lack_topics_is_elected_only_with_consent() {
    let (mut pod, own, controller) = registered(true);
    let [peer] = pod.peers("masters");
    controller.lead(None, &[(1, &own, false), (2, &peer.address(), false)]);
    for mark in ["watched", "topics.json.partial"] {
        pod.put(&format!("data/store/config/midships-whole/{mark}"), "");
    }
    pod.assert_start("may lack some");
    assert_eq!(pod.exec(CONSENT).0, 0);
    assert_eq!(pod.await_exit(), 0);
}

/// Brokers 1 and 2 of three are in sync, and none is alive.
#[test]
fn an_in_sync_broker_waits_only_for_the_other_in_sync_brokers() {
    // Whether they register their hosts, and how much later than this broker the second has run, if its pod responds.
    let cases = [
        (true, Some(0), ""),
        (false, Some(0), ""),
        (true, Some(3000), "for 127-0: they have, or may have"),
        (true, None, "for 127-0: they may have"),
        (false, None, "for 127-0 127-0: they may have"),
    ];
    each(cases, |(names_hosts, later, reason)| {
        let (mut pod, own, controller) = registered(true);
        let (ended, [second, _]) = (pod.fill(7200), pod.peers("masters"));
        let hosts = [own, second.address()];
        let [one, two] = if names_hosts {
            [&*hosts[0], &*hosts[1]]
        } else {
            ["balancer:1", "balancer:2"]
        };
        controller.lead(None, &[(1, one, false), (2, two, false)]);
        if let Some(later) = later {
            second.tell(
                &json!({"id": 2, "lastRun": ended + later, "position": {"epoch": 0, "end": 0}}),
            );
        }
        pod.assert_start(reason);
        assert_eq!(pod.json("facts")["lastRun"], ended);
    });
}
