//! A server of a Redis Cluster. Pods that must be reached have names such as `127.0.2`, which the domain `1` makes an address.

use std::time::UNIX_EPOCH;

use crate::fake::{Fake, Fault};
use crate::pod::{AOF, FACTS, NONE, Pod, RDB, RUNNING, UNREADY, encoded, free_port, until};
use crate::{assert_has, assert_lacks, each};

const OWN: &str = "1111111111111111111111111111111111111111";
const OTHER: &str = "2222222222222222222222222222222222222222";
const STRANGER: &str = "3333333333333333333333333333333333333333";
const END: &str = "vars currentEpoch 12 lastVoteEpoch 10\n";
const NOWHERE: &str = "127.0.0.1:1@1";
const NODES: &str = "data/nodes.conf";
const UNCONFIRMED: &str = "run/redis/unconfirmed";

/// A line of a node list. `pong` is when the node last responded.
fn line(id: &str, address: &str, flags: &str, pong: u128, slots: &str) -> String {
    let master = if flags.contains("slave") { OTHER } else { "-" };
    format!("{id} {address} {flags} {master} 0 {pong} 1 connected {slots}")
        .trim_end()
        .to_owned()
        + "\n"
}

fn myself(role: &str, slots: &str) -> String {
    line(OWN, NOWHERE, &format!("myself,{role}"), 0, slots)
}

fn other(address: &str, pong: u128) -> String {
    line(OTHER, address, "master", pong, "100-16383")
}

fn now() -> u128 {
    UNIX_EPOCH.elapsed().unwrap().as_millis()
}

fn among_peers(mut pod: Pod) -> Pod {
    pod.set("POD_NAME", "127.0.0");
    pod.set("SERVERS", "1");
    pod.put("data/midships-domain", "1\n");
    pod.put("config/server/servers", "127.0.0\n127.0.2\n127.0.3\n");
    pod
}

/// A pod whose server is a fake, with `INFO` fields and a node list.
fn faked(fields: &str, nodes: &str) -> (Pod, Fake) {
    let (pod, server) = (
        among_peers(Pod::of_version("cluster", "8.8.0", NONE)),
        Fake::master(),
    );
    server.inform(&format!("cluster_enabled:1 {fields}"));
    server.reply("CLUSTER INFO", "cluster_state:ok\r\n");
    server.reply("CLUSTER NODES", nodes);
    server.serve_in(&pod);
    (pod, server)
}

fn peer(address: &str, port: u16, nodes: &str) -> Fake {
    let peer = Fake::default();
    peer.reply("CLUSTER NODES", nodes);
    peer.serve_at(address, port);
    peer
}

#[test]
fn what_a_server_announces_follows_from_the_name_of_its_pod() {
    let named = "cluster-preferred-endpoint-type hostname";
    let node_ports = "cluster-announce-bus-port=30800 cluster-announce-port=30000";
    for (settings, ports, expected) in [
        ("", "", "ip 10.0.0.1"),
        (
            named,
            "",
            "ip 10.0.0.1, hostname a-shard-b-shard-12-3.servers",
        ),
        (
            named,
            node_ports,
            "ip 192.0.2.1, bus-port 30863, port 30063",
        ),
    ] {
        let mut pod = Pod::of_version("cluster", "7.0.15", settings);
        pod.set("POD_NAME", "a-shard-b-shard-12-3");
        pod.set("POD_ADDRESS", "10.0.0.1");
        pod.set("NODE_ADDRESS", "192.0.2.1");
        pod.set("NODE_PORTS_OF_SHARD", "5");
        pod.put("config/server/node-ports", ports);
        pod.put("config/server/name", ".servers");
        let running = pod.prepare().unwrap();
        assert_has(&running, "replica-announce-ip 10.0.0.1\n");
        assert_has(&running, "/run/redis/on-192.0.2.1\n");
        let announced: Vec<_> = running
            .lines()
            .filter_map(|it| it.strip_prefix("cluster-announce-"))
            .collect();
        assert_eq!(announced.join(", "), expected);
    }
}

#[test]
fn no_host_name_is_announced_to_peers_that_have_none() {
    let list = |own: &str, theirs: &str| {
        line(OWN, &format!("{NOWHERE}{own}"), "myself,master", 0, "")
            + &other(&format!("{NOWHERE}{theirs}"), 0)
    };
    // The list on the volume, and that of a peer.
    for (stored, told, is_announced) in [
        (String::new(), myself("master", ""), true),
        (String::new(), list("", ""), false),
        (String::new(), list("", ",,tls-port=0"), false),
        (String::new(), list("", ",b.servers"), true),
        (list("", ""), list("", ",b.servers"), false),
        (list(",a.servers", ""), list("", ",b.servers"), false),
    ] {
        let mut pod = among_peers(Pod::of_version(
            "cluster",
            "7.0.15",
            "cluster-preferred-endpoint-type hostname",
        ));
        pod.put(NODES, &stored);
        peer("127.0.2.1", pod.port, &told);
        assert_eq!(
            pod.prepare().unwrap().contains("cluster-announce-hostname"),
            is_announced,
            "{stored}{told}"
        );
    }
}

#[test]
fn a_copied_volume_forgets_the_addresses_of_its_original() {
    let nodes = |address| myself("master", "0-99") + &other(&format!("{address},host"), 0) + END;
    for (recorded, address) in [
        ("r.staging.svc", "10.0.0.2:6379@16379"),
        ("r.shop.svc", NOWHERE),
    ] {
        let mut pod = Pod::of_version("cluster", "7.0.15", NONE);
        pod.set("SERVERS", "r.staging.svc");
        pod.put(NODES, nodes("10.0.0.2:6379@16379"));
        pod.put("data/midships-domain", recorded);
        pod.prepare().unwrap();
        assert_eq!(pod.read(NODES), nodes(address));
        assert_eq!(pod.read("data/midships-domain").trim(), "r.staging.svc");
    }
}

#[test]
fn a_server_waits_for_a_nodes_file_that_is_cut_off_anywhere() {
    let (mut pod, nodes) = (
        Pod::of_version("cluster", "7.0.15", NONE),
        myself("master", "0-99") + END,
    );
    pod.put("data/midships-nodes.conf", &nodes);
    for length in 0..nodes.len() {
        pod.put(NODES, &nodes[..length]);
        assert_has(&pod.prepare().unwrap_err(), "[metadata-damaged salvage]");
    }
    assert_eq!(pod.exec("salvage").0, 0);
    assert_eq!((pod.await_exit(), pod.read(NODES)), (0, nodes));
}

#[test]
#[ignore = "needs redis-server"]
fn a_running_server_writes_its_nodes_file_again_and_has_a_whole_copy() {
    let mut pod = Pod::new("cluster", NONE);
    pod.start();
    assert_has(&pod.exec("why-unready").1, "[awaits-data]");
    pod.ask("CLUSTER ADDSLOTSRANGE 0 16383");
    until(|| pod.passes("/ready") && pod.read("data/midships-nodes.conf").contains("0-16383"));
    pod.put(NODES, "cut");
    until(|| {
        assert_has(&pod.read("data/midships-nodes.conf"), "0-16383");
        pod.read(NODES).contains("0-16383")
    });
}

#[test]
fn only_a_shutdown_that_follows_an_order_changes_the_role_and_the_aof_goes_only_with_a_newer_rdb_file()
 {
    each(["demote", "promote", "join"], |order| {
        // The order is from the second 1000.
        for saved in [None, Some(900), Some(1001), Some(1100)] {
            for answered in [None, Some(997), Some(1001), Some(1060)] {
                let mut pod = Pod::of_version("cluster", "7.0.15", AOF);
                pod.put(NODES, myself("master", "") + END);
                pod.put("config/server/standby.conf", "cluster-enabled no\n");
                pod.put("data/appendonly.aof", encoded(&["SET old 1"]));
                pod.put("data/midships-has-aof", "");
                let saved_order = format!("replica-announce-ip \"midships-order-{order}\"\n");
                for (file, time) in [
                    (RUNNING, Some(1000)),
                    ("data/dump.rdb", saved),
                    ("run/redis/answered", answered),
                ] {
                    if let Some(time) = time {
                        pod.put(file, &saved_order);
                        pod.date(file, time);
                    }
                }
                let is_obeyed = answered < Some(1060);
                let drops_aof =
                    is_obeyed && (order == "join" || (order == "demote" && saved > Some(1000)));
                // A standby converts the AOF that it keeps, which this image cannot.
                let converts = is_obeyed && order == "demote" && !drops_aof;
                assert_eq!(
                    pod.prepare()
                        .err()
                        .map(|it| it.contains("cannot load the AOF")),
                    converts.then_some(true)
                );
                assert_eq!(
                    ["data/midships-standby", NODES, "data/appendonly.aof"].map(|it| pod.has(it)),
                    [is_obeyed && order == "demote", !is_obeyed, !drops_aof],
                    "{order}, saved {saved:?}, answered {answered:?}"
                );
            }
        }
    });
}

#[test]
fn a_master_with_an_old_volume_starts_without_a_silent_replica_only_by_exact_consent() {
    let mut pod = Pod::of_version(
        "cluster",
        "7.0.15",
        &format!("{RDB}\ncluster-node-timeout 1000"),
    );
    assert_eq!(
        pod.exec("start-without shop-1 shop-2 --accept-data-loss").0,
        1
    );
    pod.put("config/server/servers", "shop-0\nshop-1\nshop-2\n");
    pod.put(NODES, myself("master", "0-99") + &other(NOWHERE, 0) + END);
    pod.put("data/dump.rdb", "keys");
    // Consent covers only one start.
    for _ in 0..2 {
        pod.put("data/midships-history", "1000 master\n");
        pod.remove("data/midships-starting");
        pod.spawn("prepare");
        pod.await_log("[peers-awaited shop-1 shop-2]");
        assert_has(&pod.exec("why-unready").1, "waiting for shop-1 shop-2,");
        for consent in ["shop-1 --accept-data-loss", "shop-1 shop-2"] {
            assert_eq!(pod.exec(&format!("start-without {consent}")).0, 1);
        }
        assert_eq!(pod.exit_status(), None);
        assert_eq!(
            pod.exec("start-without shop-1 shop-2 --accept-data-loss").0,
            0
        );
        assert_eq!(pod.await_exit(), 0);
        assert_has(&pod.read(RUNNING), "min-replicas-to-write 999999\n");
    }
}

#[test]
fn only_a_known_server_that_has_moved_and_confirms_its_identity_is_met() {
    // Who is in the pod, who responds at its address, whether the own list has that address, and whether the node has responded.
    let cases = [
        (OTHER, OTHER, false, false, 1),
        (OTHER, OTHER, true, false, 0),
        (OTHER, OTHER, false, true, 0),
        (STRANGER, STRANGER, false, false, 0),
        (OTHER, STRANGER, false, false, 0),
    ];
    each(
        cases,
        |case @ (in_pod, at_address, is_listed, has_responded, meetings)| {
            // With node ports, the announced address is not the pod's.
            let port = free_port();
            let address = format!("127.0.4.1:{port}@30805");
            let known = other(
                if is_listed { &address } else { NOWHERE },
                if has_responded { now() * 2 } else { 0 },
            );
            let silent = line(&"4".repeat(40), NOWHERE, "master", 0, "");
            let (mut pod, server) = faked(
                "role:master",
                &(myself("master", "0-99") + &known + &silent),
            );
            peer(
                "127.0.2.1",
                pod.port,
                &line(in_pod, &address, "myself,master", 0, ""),
            );
            peer("127.0.4.1", port, "").reply("CLUSTER MYID", at_address);
            let asked_each_round = peer("127.0.3.1", pod.port, "-LOADING");
            pod.spawn("agent");
            asked_each_round.await_more("CLUSTER NODES", 3);
            let counts = [
                "CLUSTER MEET",
                &format!("CLUSTER MEET 127.0.4.1 {port} 30805"),
            ]
            .map(|it| server.count(it).min(1));
            assert_eq!(counts, [meetings; 2], "{case:?}");
        },
    );
}

#[test]
fn a_master_admits_clients_only_after_the_server_has_accepted_each_step() {
    let (nodes, opening) = (
        myself("master", "0-99") + &other(NOWHERE, now() * 2),
        "CONFIG SET min-replicas-to-write 0",
    );
    let steps = [
        ("CLUSTER NODES", &*nodes),
        ("CONFIG GET", "*name 999999"),
        (opening, "OK"),
    ];
    each(steps, |(rejected, reply)| {
        let (mut pod, server) = faked("role:master", &nodes);
        server.reply("CONFIG GET", "*name 999999");
        server.reply(rejected, "-ERR max number of clients reached");
        pod.put(UNCONFIRMED, "");
        pod.spawn("agent");
        server.await_more(rejected, 6);
        assert!(
            pod.has(UNCONFIRMED) && pod.exec("why-unready").0 == 1,
            "{rejected}"
        );
        server.reply(rejected, reply);
        until(|| pod.exec("why-unready").0 == 0);
        assert!(server.count(opening) > 0);
    });
}

fn verdict(pod: &mut Pod) -> String {
    pod.spawn("agent");
    until(|| pod.has(UNREADY));
    pod.read(UNREADY)
}

#[test]
fn a_replica_is_unready_only_while_its_master_has_more() {
    // The link, a running sync, for how long the link has been down, and the master's flags and seconds of silence.
    for case @ (link, syncs, down, flags, silence, lacks_data) in [
        ("up", 0, 0, "master", 0, false),
        ("down", 1, 3, "master", 9000, true),
        ("down", 0, 3, "master", 3, false),
        ("down", 0, 300, "master", 0, true),
        ("down", 0, 300, "master", 9000, false),
        ("down", 0, -1, "master", 9000, true),
        ("down", 0, 1_700_000_000, "master", 9000, true),
        ("down", 0, 300, "master,fail", 0, false),
        ("down", 0, -1, "master,fail?", 0, false),
    ] {
        let fields = format!(
            "role:slave master_link_status:{link} master_sync_in_progress:{syncs} master_link_down_since_seconds:{down}"
        );
        let master = line(OTHER, NOWHERE, flags, now() - silence * 1000, "0-99");
        let (mut pod, _) = faked(&fields, &(myself("slave", "") + &master));
        assert_eq!(
            verdict(&mut pod).contains("has not finished syncing"),
            lacks_data,
            "{case:?}"
        );
    }
}

#[test]
fn a_replica_that_reports_itself_as_a_master_after_loading_has_no_term_and_is_not_ready() {
    for (role, slots, is_master) in [("slave", "", false), ("master", "0-99", true)] {
        let (mut pod, _) = faked(
            &format!("role:master master_replid:{STRANGER}"),
            &(myself(role, slots) + &other(NOWHERE, now())),
        );
        let is_ready = verdict(&mut pod).is_empty();
        until(|| pod.has(FACTS));
        let has_term = pod.history().lineage.is_some();
        assert_eq!((is_ready, has_term), (is_master, is_master), "{role}");
    }
}

#[test]
fn a_server_is_not_ready_until_it_has_joined_the_cluster() {
    let other = other(NOWHERE, 1);
    for (nodes, state, awaits) in [
        (myself("master", ""), "fail", true),
        (myself("master", "") + &other, "fail", true),
        (myself("master", "") + &other, "ok", false),
        (myself("master", "0-99"), "fail", true),
        (myself("master", "0-99") + &other, "fail", false),
    ] {
        let (mut pod, server) = faked("role:master", &nodes);
        server.reply("CLUSTER INFO", &format!("cluster_state:{state}\r\n"));
        assert_eq!(
            verdict(&mut pod).starts_with("[awaits-data]"),
            awaits,
            "{state}: {nodes}"
        );
    }
}

#[test]
fn the_time_series_module_is_told_of_each_new_topology_before_8_10() {
    each([("8.8.0", 2), ("8.10.1", 0)], |(version, refreshes)| {
        let (mut pod, server) = faked("role:master", &myself("master", "0-9"));
        pod.install("redis-server", &format!("echo Redis server v={version}"));
        pod.put(RUNNING, "loadmodule /modules/redistimeseries.so\n");
        pod.spawn("agent");
        // Each round asks for that, since this server writes no nodes.conf.
        server.await_more("CLUSTER SAVECONFIG", 3);
        assert_eq!(server.count("timeseries.REFRESHCLUSTER"), refreshes / 2);
        server.reply("CLUSTER NODES", &myself("master", "0-5"));
        server.await_more("CLUSTER SAVECONFIG", 2);
        assert_eq!(server.count("timeseries.REFRESHCLUSTER"), refreshes);
    });
}

#[test]
fn a_master_that_stops_has_the_replica_with_the_most_data_take_over() {
    let replicas = "slave0:ip=127.0.2.1,port=6379,state=online,offset=90,lag=0 slave1:ip=127.0.3.1,port=6379,state=online,offset=100,lag=1 \
                    slave2:ip=127.0.4.1,port=6379,state=wait_bgsave,offset=200,lag=0";
    each([None, Some(Fault::Slow), Some(Fault::Killed)], |fault| {
        let (mut pod, server) = faked(
            &format!("role:master {replicas}"),
            &myself("master", "0-99"),
        );
        let peers =
            ["127.0.2.1", "127.0.3.1", "127.0.4.1"].map(|address| peer(address, pod.port, ""));
        pod.spawn("agent");
        // The first round of the upkeep ends with this, and must not get the fault.
        until(|| server.count("CLUSTER SAVECONFIG") > 0);
        if let Some(fault) = fault {
            server.fail_once("INFO replication", fault);
        }
        pod.terminate();
        until(|| {
            peers.iter().any(|peer| peer.count("CLUSTER FAILOVER") > 0)
                || pod.exit_status().is_some()
        });
        server.inform("role:slave");
        assert_eq!(pod.await_exit(), 0, "{fault:?}");
        assert_eq!(peers.map(|peer| peer.count("CLUSTER FAILOVER")), [0, 1, 0]);
        assert_lacks(&pod.log(), "no replica took over");
    });
}

#[test]
fn a_server_that_no_master_knows_any_more_returns_as_a_new_one() {
    let owner = line(OTHER, NOWHERE, "myself,master", 0, "0-99");
    let mention = line(OWN, NOWHERE, "master", 0, "");
    for (theirs, keys, is_forgotten) in [
        (owner.clone(), ":0", true),
        (owner.clone(), ":1", false),
        (owner + &mention, ":0", false),
        ("-LOADING".to_owned(), ":0", false),
    ] {
        let nodes = myself("master", "") + &other(NOWHERE, now() * 2);
        let (mut pod, server) = faked("role:master", &nodes);
        server.reply("DBSIZE", keys);
        pod.put(NODES, nodes + END);
        peer("127.0.2.1", pod.port, &theirs);
        // A server that leaves too still knows it, which says nothing.
        peer(
            "127.0.3.1",
            pod.port,
            &(line(STRANGER, NOWHERE, "myself,master", 0, "") + &mention),
        );
        verdict(&mut pod);
        pod.stop();
        pod.prepare().unwrap();
        assert_eq!(pod.has(NODES), !is_forgotten, "{theirs} {keys}");
    }
}
