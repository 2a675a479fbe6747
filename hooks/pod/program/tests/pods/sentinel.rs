//! A Sentinel's start and its watcher, and a master's handover. The simulator and the start matrix have the elections.
//!
//! Pods that must be reached have names such as `127.0.2`, which the domain `1` makes an address.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;

use crate::access::{ODD, hash};
use crate::fake::{Fake, Fault};
use crate::pod::{AOF, NONE, PASSWORD, PREVIOUS, Pod, converse, free_port, until};
use crate::{assert_has, assert_lacks, each};

const CONFIGURATION: &str = "data/sentinel.conf";
const FAILOVER: &str = "SENTINEL FAILOVER mymaster";
const RESET: &str = "SENTINEL RESET mymaster";

/// Lists the pods of a release, and returns the port of its Sentinels.
fn list(pod: &Pod, servers: &str, sentinels: &str) -> u16 {
    let port = free_port();
    let settings = format!("port {port}\nbind 127.0.0.1\nsentinel resolve-hostnames yes\n");
    for (key, text) in [
        ("servers", &*servers.replace(' ', "\n")),
        ("sentinels", &sentinels.replace(' ', "\n")),
        ("watching", "down-after-milliseconds 5000\n"),
        ("quorum", "2"),
        ("sentinel.conf", &settings),
    ] {
        pod.put(&format!("config/server/{key}"), text);
    }
    port
}

fn by_address(pod: &mut Pod, name: &str) {
    for (variable, value) in [
        ("POD_NAME", name),
        ("DOMAIN", "1"),
        ("ANNOUNCES", "addresses"),
    ] {
        pod.set(variable, value);
    }
}

fn monitor(sentinel: &Fake, master: &str, flags: &str) {
    sentinel.reply(
        "SENTINEL GET-MASTER-ADDR-BY-NAME",
        &format!("*{master} 6379"),
    );
    let fields = format!("*runid 1 flags {flags} role-reported master config-epoch 3");
    sentinel.reply("SENTINEL MASTER", &fields);
}

#[test]
fn a_sentinel_is_who_it_was_and_knows_whom_the_release_has() {
    let mut pod = Pod::of_version("sentinel", "7.0.15", "port 6379");
    pod.set("POD_NAME", "w-0");
    pod.set("DOMAIN", "domain");
    let port = list(&pod, "s-0 s-1 s-2", "w-0 w-1 w-2");
    pod.put(PASSWORD, "hunter2\"b\\c d");
    let new = pod.prepare().unwrap();
    assert_lacks(&new, "sentinel monitor");
    let identity = new
        .lines()
        .find(|line| line.starts_with("sentinel myid "))
        .unwrap();
    assert_eq!(identity.len(), "sentinel myid ".len() + 40);

    let last = "sentinel myid 0\nsentinel monitor mymaster s-1.s-pods.domain 6379 9\nsentinel auth-pass mymaster old\n\
                sentinel config-epoch mymaster 4\nsentinel leader-epoch mymaster 5\n\
                sentinel known-replica mymaster s-0.s-pods.domain 6379\nsentinel known-replica mymaster s-7.s-pods.domain 6379\n\
                sentinel known-sentinel mymaster w-9.w-pods.domain 26379 9999\nsentinel current-epoch 5\n";
    pod.put(CONFIGURATION, last);
    let again = pod.prepare().unwrap().replace("\"5000\"", "5000");
    for line in [
        identity,
        r#"requirepass "hunter2\"b\\c d""#,
        r#"sentinel auth-pass mymaster "hunter2\"b\\c d""#,
        r#"sentinel sentinel-pass "hunter2\"b\\c d""#,
        "sentinel monitor mymaster s-1.s-pods.domain 6379 2\n",
        "sentinel down-after-milliseconds mymaster 5000\n",
        "sentinel config-epoch mymaster 4\n",
        "sentinel leader-epoch mymaster 5\n",
        "sentinel known-replica mymaster s-0.s-pods.domain 6379\n",
        &format!("sentinel known-sentinel mymaster w-1.w-pods.domain {port} "),
        &format!("sentinel known-sentinel mymaster w-2.w-pods.domain {port} "),
        "sentinel current-epoch 5\n",
    ] {
        assert_has(&again, line);
    }
    for gone in ["s-7.", "w-9.", "auth-pass mymaster old"] {
        assert_lacks(&again, gone);
    }
    pod.set("DOMAIN", "copy");
    assert_lacks(&pod.prepare().unwrap(), "sentinel monitor");
}

#[test]
fn a_sentinel_takes_the_previous_password_too_unless_it_was_told_otherwise() {
    let mut pod = Pod::of_version("sentinel", "7.0.15", NONE);
    pod.put(PASSWORD, "hunter2-new");
    pod.put(PREVIOUS, "hunter2-old");
    let [new, old] = ["hunter2-new", "hunter2-old"].map(hash);
    assert_has(
        &pod.prepare().unwrap(),
        &format!("user default on {new} {old} ~* &* +@all\n"),
    );
    // A hook Job has removed the old one, and the pod's Secret is still the same.
    let told = format!("user default on {new} ~* &* +@all\n");
    pod.put(CONFIGURATION, &told);
    let again = pod.prepare().unwrap();
    assert_has(&again, &told);
    assert_lacks(&again, &old);
}

#[test]
#[ignore = "needs redis-server"]
fn a_real_sentinel_starts_from_its_memory_and_has_its_outdated_password_replaced() {
    let mut pod = Pod::new("sentinel", "port 1\n# user app ~* +@all");
    list(&pod, "", "");
    pod.put(PASSWORD, ODD);
    pod.put("config/users/current/app", "hunter2");
    pod.put(CONFIGURATION, "sentinel monitor mymaster 127.0.0.1 1 2\n");
    pod.start();
    assert!(pod.passes("/ready") && pod.passes("/alive") && pod.passes("/facts"));
    let question = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";
    assert_eq!(pod.exec(&format!("cli {question}")).1, "127.0.0.1\n1\n");
    assert_eq!(
        pod.ask(&format!("AUTH app hunter2\n{question}")),
        "127.0.0.1 1"
    );
    assert_has(&pod.ask(&format!("AUTH app hunter2\n{FAILOVER}")), "NOPERM");
    let configure = |words| pod.ask(&format!("AUTH '{ODD}'\nSENTINEL CONFIG {words}"));
    assert_eq!(configure("SET sentinel-pass hunter2-outdated"), "OK");
    until(|| configure("GET sentinel-pass").ends_with(ODD));
    pod.stop();
}

/// The pod of a fake Sentinel, whose master 127.0.2.1 responds. The other Sentinels, if any, name this master.
fn watched(flags: &str, others_name: Option<&str>) -> (Pod, Fake, Fake) {
    let (mut pod, sentinel, master) = (Pod::new("sentinel", NONE), Fake::default(), Fake::master());
    by_address(&mut pod, "127.0.5");
    // A single Sentinel has most turns.
    let port = list(
        &pod,
        "127.0.2 127.0.3",
        others_name.map_or("127.0.5", |_| "127.0.5 127.0.6 127.0.7"),
    );
    if let Some(named) = others_name {
        let others = Fake::default();
        monitor(&others, named, "master");
        others.serve_at("127.0.6.1", port);
        others.serve_at("127.0.7.1", port);
    }
    master.serve_at("127.0.2.1", pod.port);
    monitor(&sentinel, "127.0.2.1", flags);
    sentinel.reply("SENTINEL SLAVES", "*");
    sentinel.reply("SENTINEL SENTINELS", "*");
    sentinel.serve_in(&pod);
    (pod, sentinel, master)
}

#[test]
fn a_sentinel_takes_the_master_of_the_others() {
    each([true, false], |has_another| {
        let (mut pod, sentinel, _) = watched("master", Some("127.0.3.1"));
        pod.spawn("agent");
        if has_another {
            sentinel.await_more("SENTINEL REMOVE mymaster", 1);
        }
        sentinel.reply("SENTINEL MASTER", "-ERR No such master with that name");
        until(|| {
            sentinel.count(&format!(
                "SENTINEL MONITOR mymaster 127.0.3.1 {} 2",
                pod.port
            )) > 0
        });
    });
}

#[test]
fn a_sentinel_is_reset_only_for_a_false_alarm_or_a_removed_pod_and_never_in_a_failover() {
    let (down, gone) = ("s_down,master", "**ip 127.0.9.1 flags s_down,slave");
    // The flags of the master, its own role, the replica that the Sentinel knows, and the purpose of the reset.
    let cases = [
        (down, "master", "*", Some("flagged as down but responds")),
        (down, "slave", "*", None),
        (
            "s_down,o_down,master,failover_in_progress",
            "master",
            "*",
            None,
        ),
        ("master", "master", gone, Some("forget removed pods")),
        ("master,failover_in_progress", "master", gone, None),
        // The release has grown, and the list of its pods has not come yet.
        ("master", "master", "**ip 127.0.9.1 flags slave", None),
        (
            "master",
            "master",
            "**ip 127.0.3.1 flags s_down,slave",
            None,
        ),
    ];
    each(cases, |case @ (flags, role, replica, purpose)| {
        let (mut pod, sentinel, master) = watched(flags, None);
        master.inform(&format!("role:{role}"));
        sentinel.reply("SENTINEL SLAVES", replica);
        pod.spawn("agent");
        // A round asks two or three times.
        until(|| {
            sentinel.count(RESET) > 0
                || (purpose.is_none() && sentinel.count("SENTINEL MASTER") > 14)
        });
        assert_eq!(sentinel.count(RESET) > 0, purpose.is_some(), "{case:?}");
        assert_has(&pod.log(), purpose.unwrap_or_default());
        assert_eq!(
            pod.has("data/midships-master-seen"),
            flags == "master",
            "{case:?}"
        );
    });
}

#[test]
fn a_sentinel_in_a_busy_loop_is_reset() {
    let (mut pod, sentinel, _) = watched("master", None);
    pod.spawn("agent");
    // The agent always finds its own process running.
    sentinel.inform(&format!("process_id:{}", pod.process().as_raw_nonzero()));
    until(|| sentinel.count(RESET) > 0);
    assert_has(&pod.log(), "busy loop");
}

/// Makes a pod the master 127.0.1.1 of fake Sentinels.
fn lead(pod: &mut Pod) -> Fake {
    by_address(pod, "127.0.1");
    let (sentinels, port) = (
        Fake::default(),
        list(pod, "127.0.1 127.0.2", "127.0.5 127.0.6 127.0.7"),
    );
    monitor(&sentinels, "127.0.1.1", "master");
    sentinels.reply("SENTINEL SLAVES", "**info-refresh 300 slave-repl-offset 0");
    for address in ["127.0.5.1", "127.0.6.1", "127.0.7.1"] {
        sentinels.serve_at(address, port);
    }
    sentinels
}

#[test]
#[ignore = "needs redis-server"]
fn only_a_master_that_accepts_writes_records_that_its_data_is_current() {
    let mut pod = Pod::new("sentinel-server", &format!("{AOF}\nbind 127.0.1.1"));
    lead(&mut pod);
    pod.start();
    pod.ask("REPLICAOF NO ONE");
    until(|| pod.passes("/ready"));
    let now = || std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let next_record = || {
        // The first may come from an observation before the change.
        for _ in 0..2 {
            pod.remove("data/midships-history");
            until(|| pod.has("data/midships-history"));
        }
        pod.read("data/midships-history")
            .lines()
            .next()
            .unwrap()
            .parse::<u64>()
            .unwrap()
    };
    for (replicas, is_ready) in [(1_000_000, false), (1, true), (0, true)] {
        pod.ask(&format!("CONFIG SET min-replicas-to-write {replicas}"));
        let changed = now();
        assert_eq!(
            (next_record() > changed, pod.passes("/ready")),
            (replicas == 0, is_ready),
            "{replicas}"
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_master_that_stops_acknowledges_nothing_that_its_successor_lacks() {
    let shared = "protected-mode no\nrepl-diskless-sync-delay 0";
    let mut pod = Pod::new(
        "sentinel-server",
        &format!("{AOF}\nbind 127.0.1.1\n{shared}"),
    );
    let (sentinels, address) = (lead(&mut pod), ("127.0.1.1", pod.port));
    pod.start();
    assert!(!pod.passes("/ready"), "it has not joined");
    pod.ask("REPLICAOF NO ONE");
    until(|| pod.passes("/ready"));
    let mut replica = Pod::new("standalone", "");
    replica.port = pod.port;
    replica.declare(&format!(
        "{NONE}\nbind 127.0.2.1\nreplicaof 127.0.1.1 {}\n{shared}",
        pod.port
    ));
    replica.start_bare();
    until(|| pod.ask("SET last write\nWAIT 1 1000") == "1");

    let mut publisher = TcpStream::connect(address).unwrap();
    assert_eq!(converse(&publisher, "PING").unwrap(), "PONG");
    pod.terminate();
    until(|| sentinels.count(FAILOVER) > 0);
    publisher
        .write_all(b"PUBLISH channel held\r\nSET held 1\r\n")
        .unwrap();
    assert_eq!(replica.ask("GET last"), "write");
    monitor(&sentinels, "127.0.2.1", "master,failover_in_progress");
    let mut replies = String::new();
    drop(publisher.read_to_string(&mut replies));
    assert_eq!(replies, "");
    assert_eq!(
        TcpStream::connect(address).unwrap_err().kind(),
        ErrorKind::ConnectionRefused
    );
    assert_eq!(
        pod.exit_status(),
        None,
        "it waits for the end of the failover"
    );
    monitor(&sentinels, "127.0.2.1", "master");
    assert_eq!((pod.await_exit(), sentinels.count(FAILOVER)), (0, 1));
}

#[test]
fn a_master_whose_replica_lags_or_that_cannot_pause_only_writes_rejects_them_before_the_failover() {
    // Whether the server can pause only writes, the replica's offset, and the one that the Sentinels learn.
    each(
        [(true, 100, 101), (true, 100, 100), (false, 101, 0)],
        |(can_pause, offset, learned)| {
            let (mut pod, server, replica) = (
                Pod::new("sentinel-server", NONE),
                Fake::master(),
                Fake::master(),
            );
            let sentinels = lead(&mut pod);
            server.inform("role:master master_repl_offset:101");
            server.reply("EXEC", "*OK master_repl_offset:101");
            if !can_pause {
                server.reply("CLIENT PAUSE 3600000 WRITE", "-ERR syntax error");
            }
            server.serve_in(&pod);
            replica.inform(&format!(
                "role:slave master_link_status:up slave_repl_offset:{offset} slave_priority:100"
            ));
            replica.serve_at("127.0.2.1", pod.port);
            pod.spawn("agent");
            pod.await_log("joined with role master");
            pod.terminate();
            until(|| server.count("CONFIG SET min-replicas-to-write 1000000") > 0);
            assert!(!can_pause || sentinels.count(FAILOVER) == 0);
            sentinels.reply(
                "SENTINEL SLAVES",
                &format!("**info-refresh 300 slave-repl-offset {learned}"),
            );
            until(|| sentinels.count(FAILOVER) > 0);
            assert_eq!(server.count("MULTI"), usize::from(!can_pause));
            monitor(&sentinels, "127.0.2.1", "master");
            assert_eq!(pod.await_exit(), 0);
            assert_eq!(
                pod.log().contains("no replica has caught up"),
                offset.max(learned) < 101
            );
        },
    );
}

#[test]
fn a_master_that_misses_the_first_request_of_its_stop_still_ends_writes_and_awaits_its_replica() {
    const QUESTION: &str = "INFO replication";
    each([Fault::Slow, Fault::Killed], |fault| {
        let (mut pod, server) = (Pod::new("sentinel-server", NONE), Fake::master());
        let acknowledge = |offset: u64| {
            let replica = format!("ip=127.0.2.1,port=6379,state=online,offset={offset},lag=0");
            server.inform(&format!(
                "role:master master_repl_offset:100 slave0:{replica}"
            ));
        };
        lead(&mut pod);
        acknowledge(90);
        server.serve_in(&pod);
        pod.spawn("agent");
        pod.await_log("joined with role master");
        server.fail_once(QUESTION, fault);
        let before = server.count(QUESTION);
        pod.terminate();
        // Only the wait for the replica asks so often.
        let has_waited = || server.count(QUESTION) > before + 7;
        until(|| has_waited() || pod.exit_status().is_some());
        assert!(has_waited(), "{fault:?}");
        assert_eq!(server.count("CLIENT PAUSE 3600000 WRITE"), 1, "{fault:?}");
        acknowledge(100);
        assert_eq!(pod.await_exit(), 0);
    });
}
