//! The program loads the volumes that the scripts of the released charts wrote.
//!
//! Each fixture is a volume of Redis 7.0. Except for the Cluster standby, it is from the namespace `team`, with `FLUSHALL` disabled. In
//! the modes `AppendOnly` and `Both`, the hash is only in the AOF's last increment. Never regenerate the fixtures.

use std::path::Path;
use std::process::Command;

use crate::pod::{AOF, BOTH, NONE, Pod, RDB, until};
use crate::{assert_has, assert_lacks};

const RELEASES: &[&str] = &["756c42c", "1799b987"];
/// The releases that record a takeover, a Cluster server's history, and when a Sentinel last saw the master.
const SINCE_0_7: &[&str] = RELEASES.split_at(1).1;
const SERVERS: [&str; 3] = ["standalone", "sentinel-server", "cluster"];

/// A pod without peers on the volume of each release in one state.
fn pods(releases: &[&str], role: &'static str, state: &str, mode: &str) -> Vec<Pod> {
    let chart = match role {
        "standalone" => "redis",
        "cluster" => "redis-cluster",
        _ => "redis-sentinel",
    };
    let unpack = |release: &&str| {
        let pod = Pod::new(role, &format!("rename-command FLUSHALL \"\"\n{mode}"));
        let fixture =
            format!("../../hook/tests/released/{release}/redis-volumes/{chart}-{state}.tar.gz");
        let mut tar = Command::new("tar");
        tar.arg("-xzf")
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join(&fixture));
        assert!(
            tar.current_dir(pod.path("data"))
                .status()
                .unwrap()
                .success(),
            "{fixture}"
        );
        pod
    };
    releases.iter().map(unpack).collect()
}

/// A server that has found no Sentinels serves no reads by itself.
const SERVE: &str = "CONFIG SET replica-serve-stale-data yes";

#[track_caller]
fn assert_has_every_key(pod: &Pod) {
    let response = pod.ask(&format!("{SERVE}\nKEYS *"));
    let mut keys: Vec<_> = response.split(' ').collect();
    keys.sort_unstable();
    assert_eq!(keys, ["{orders}:hash", "{orders}:list", "{orders}:string"]);
}

/// A conversion would mean that the records of the databases or of the disabled commands were not understood.
#[test]
#[ignore = "needs redis-server"]
fn every_key_is_loaded_without_a_conversion() {
    for role in SERVERS {
        for (state, mode) in [("append-only", AOF), ("both", BOTH), ("snapshots", RDB)] {
            for mut pod in pods(RELEASES, role, state, mode) {
                pod.start();
                assert_has_every_key(&pod);
                assert_lacks(&pod.log(), "converting");
            }
        }
    }
}

/// These volumes have the files of a manual `SAVE` and `BGREWRITEAOF`.
#[test]
#[ignore = "needs redis-server"]
fn a_server_without_persistence_starts_empty() {
    for role in SERVERS {
        for mut pod in pods(RELEASES, role, "none", NONE) {
            pod.start();
            assert_eq!(pod.ask(&format!("{SERVE}\nDBSIZE")), "0");
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn an_interrupted_start_loses_no_key() {
    for mut pod in pods(RELEASES, "standalone", "starting", AOF) {
        pod.start();
        assert_has_every_key(&pod);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_deleted_file_is_not_mistaken_for_a_new_volume() {
    for (role, state, mode, lost, report) in [
        (
            "standalone",
            "append-only",
            AOF,
            "appendonlydir",
            "had an AOF",
        ),
        ("standalone", "both", BOTH, "appendonlydir", "had an AOF"),
        (
            "standalone",
            "snapshots",
            RDB,
            "dump.rdb",
            "is truncated or missing",
        ),
        (
            "cluster",
            "both",
            BOTH,
            "nodes.conf",
            "is damaged or missing",
        ),
    ] {
        for mut pod in pods(RELEASES, role, state, mode) {
            pod.remove(&format!("data/{lost}"));
            assert_has(&pod.try_start().unwrap_err(), report);
            assert_eq!(pod.ask("PING"), "");
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn only_a_volume_that_has_never_served_awaits_the_restore() {
    for (state, is_closed) in [("awaiting-restore", true), ("append-only", false)] {
        for mut pod in pods(RELEASES, "standalone", state, AOF) {
            pod.put("config/server/await-restore", "true");
            pod.start();
            assert_eq!(
                pod.ask("GET {orders}:string").starts_with("NOPERM"),
                is_closed,
                "{state}"
            );
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_standby_syncs_only_from_the_primary_that_its_volume_names() {
    for (primary, upstream) in [
        ("shop-redis.east 6379", "shop-redis.east 6379"),
        ("other.east 6379", "127.0.0.1 1"),
    ] {
        for mut pod in pods(RELEASES, "standalone", "standby", AOF) {
            pod.put("config/server/primary", primary);
            pod.start();
            assert_has_every_key(&pod);
            assert_has(&pod.ask("ROLE"), &format!("slave {upstream} "));
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_server_reports_the_recorded_age_of_its_data() {
    for mut pod in pods(RELEASES, "sentinel-server", "append-only", AOF) {
        let recorded: u64 = pod.read("data/midships-history").trim().parse().unwrap();
        pod.start();
        assert_has(
            &pod.ask("CONFIG GET pidfile"),
            &format!("/history-{recorded}"),
        );
        assert_has(
            &pod.read("run/redis/facts"),
            &format!("\"time\":{recorded},"),
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_follows_its_master_to_a_new_address() {
    for mut pod in pods(RELEASES, "sentinel", "sentinel", NONE) {
        // As if the pods had announced the addresses of their Services.
        for file in ["data/sentinel.conf", "data/midships-places"] {
            pod.put(
                file,
                pod.read(file)
                    .replace("-server-pods.team.svc.cluster.local", "-old"),
            );
        }
        pod.put("config/server/servers", "shop-redis-sentinel-server-0\n");
        pod.put("config/server/quorum", "2");
        let master =
            "shop-redis-sentinel-server-0.shop-redis-sentinel-server-pods.team.svc.cluster.local";
        assert_has(
            &pod.prepare().unwrap(),
            &format!("sentinel monitor mymaster {master} "),
        );
    }
}

/// `sentinel-restarted` has started while all servers were down, so its `midships-places` is newer than its record.
#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_remembers_when_it_saw_the_master_unless_an_older_chart_has_started_it() {
    for state in ["sentinel", "sentinel-restarted"] {
        for has_older_start in [false, true] {
            for mut pod in pods(SINCE_0_7, "sentinel", state, NONE) {
                let record = pod.path("data/midships-master-seen");
                let seen = record.metadata().unwrap().modified().unwrap();
                let seen = seen
                    .duration_since(std::time::UNIX_EPOCH)
                    .unwrap()
                    .as_secs();
                if has_older_start {
                    pod.date("data/midships-places", seen + 3600);
                }
                pod.prepare().unwrap();
                let is_told = pod
                    .read("run/redis/facts")
                    .contains(&format!("\"time\":{seen},"));
                assert_eq!([record.exists(), is_told], [!has_older_start; 2], "{state}");
            }
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_cluster_server_keeps_its_identity_slots_and_peers() {
    let own = |list: &str| {
        let line = list.lines().find(|line| line.contains("myself")).unwrap();
        let words: Vec<_> = line.split(' ').collect();
        [words[0], words[8]].map(str::to_owned)
    };
    for mut pod in pods(RELEASES, "cluster", "append-only", AOF) {
        let stored = pod.read("data/midships-nodes.conf");
        pod.start();
        let nodes = pod.ask("CLUSTER NODES");
        assert_eq!(own(&nodes), own(&stored));
        // A volume from another domain would have lost these addresses. Their bus port is a closed one.
        for peer in ["127.0.0.3:6379@1", "127.0.0.4:6379@1"] {
            assert_has(&nodes, peer);
        }
        until(|| pod.passes("/ready"));
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_forgotten_cluster_server_starts_as_a_new_node() {
    for mut pod in pods(RELEASES, "cluster", "forgotten", AOF) {
        let stored = pod.read("data/nodes.conf");
        pod.start();
        assert_lacks(&stored, &pod.ask("CLUSTER MYID"));
        assert_eq!(pod.ask("DBSIZE"), "0");
        assert!(!pod.has("data/midships-forgotten"));
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_cluster_standby_stays_a_standby_and_keeps_its_data() {
    for mut pod in pods(RELEASES, "cluster", "standby", AOF) {
        let lines = "cluster-enabled no\nreplicaof 127.0.0.1 1\nappendonly no\nsave 300 1\n";
        pod.put("config/server/standby.conf", lines);
        pod.start();
        assert_has(&pod.ask("ROLE"), "slave");
        assert!(pod.ask("DBSIZE").parse::<u64>().unwrap() > 0);
        assert!(pod.passes("/ready"));
    }
}

/// No server starts, because the replica would connect to its master's port.
#[test]
#[ignore = "needs redis-server"]
fn a_cluster_server_knows_its_last_role_and_the_age_of_its_data() {
    for (state, role) in [("append-only", "master"), ("replica", "replica")] {
        for mut pod in pods(SINCE_0_7, "cluster", state, AOF) {
            let history = pod.read("data/midships-history");
            let (time, _) = history.split_once(' ').unwrap();
            let is_told = pod
                .prepare()
                .unwrap()
                .contains(&format!("replica-priority {time}\n"));
            assert_eq!(is_told, role == "replica");
            assert!(
                pod.read("data/midships-history")
                    .starts_with(&format!("{time} {role}\n"))
            );
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn only_the_source_of_a_takeover_starts_without_writes() {
    for (state, response) in [("taken-over", "NOREPLICAS"), ("append-only", "OK")] {
        for mut pod in pods(SINCE_0_7, "standalone", state, AOF) {
            pod.start();
            assert_has_every_key(&pod);
            assert_has(&pod.ask("SET later 1"), response);
        }
    }
}
