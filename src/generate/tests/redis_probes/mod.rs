//! The probes of Sentinel and Cluster servers, under the liveness periods of old and new pods.

use std::fs;
use std::process::Stdio;
use std::time::UNIX_EPOCH;

use super::shells::shells;
use super::{APPEND_ONLY, Pod, pods};

const CHARTS: [&str; 2] = ["redis-sentinel", "redis-cluster"];

/// A running master that accepts writes.
fn master(chart: &str) -> Pod {
    let mut pod = pods(chart, APPEND_ONLY.name, &APPEND_ONLY).next().unwrap();
    pod.start();
    pod.query("replicaof no one");
    pod.query("config set min-replicas-to-write 0");
    for marker in ["started-at", "unconfirmed"] {
        _ = fs::remove_file(pod.path("run/redis").join(marker));
    }
    pod
}

/// Runs a probe, and returns why it failed.
fn probe(pod: &Pod, shell: &[&str], is_rare: bool, question: &str) -> Option<String> {
    let mut command = pod.command(shell, "probe.sh");
    command.envs(is_rare.then_some(("MIDSHIPS_RARE_PROBES", "true")));
    let output = command.arg(question).output().unwrap();
    (!output.status.success()).then(|| String::from_utf8_lossy(&output.stderr).into_owned())
}

#[test]
#[ignore = "needs redis-server"]
fn the_data_files_are_checked_every_ten_seconds_under_both_periods() {
    for chart in CHARTS {
        let pod = master(chart);
        for shell in shells() {
            for (is_rare, expected) in [
                (false, [true, false, false, true, false, false]),
                (true, [true, true, false, false, true, false]),
            ] {
                let questions = ["started", "ready", "ready", "alive", "ready", "ready"];
                let checked = questions.map(|question| {
                    _ = fs::remove_file(pod.path("data/midships-has-aof"));
                    assert_eq!(probe(&pod, &shell, is_rare, question), None);
                    pod.path("data/midships-has-aof").exists()
                });
                assert_eq!(checked, expected, "{chart} {shell:?} {is_rare}");
            }
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn one_client_decides_readiness_and_records_the_time() {
    let now = || UNIX_EPOCH.elapsed().unwrap().as_secs();
    for chart in CHARTS {
        let pod = master(chart);
        pod.append(
            "scripts/server.sh",
            "real=$client client=counted; counted() { echo >>/data/clients; \"$real\" \"$@\"; }\n",
        );
        if chart == "redis-cluster" {
            // The peers are gone, so only a cluster of one can be healthy.
            pod.query("flushdb");
            pod.query("cluster reset");
            let refusal = probe(&pod, &["sh"], false, "ready").unwrap();
            assert!(refusal.contains("has not joined"), "{refusal}");
            pod.query("cluster addslotsrange 0 16383");
            pod.wait_until(|| pod.query("cluster info").contains("cluster_state:ok"));
        }
        for shell in shells() {
            fs::write(pod.path("data/clients"), "").unwrap();
            fs::remove_file(pod.path("data/midships-history")).unwrap();
            let before = now();
            assert_eq!(probe(&pod, &shell, false, "ready"), None);
            assert_eq!(pod.read("data/clients"), "\n", "{chart} {shell:?}");
            let history = pod.read("data/midships-history");
            let time = history.split_whitespace().next().unwrap().parse().unwrap();
            assert!((before..=now()).contains(&time), "{history}");
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_master_that_rejects_writes_records_no_history() {
    let pod = master("redis-sentinel");
    fs::remove_file(pod.path("data/midships-history")).unwrap();
    for shell in shells() {
        for (replicas, is_ready, is_fenced) in [
            (1_000_000, false, false),
            (900_001, true, true),
            (1, true, false),
        ] {
            pod.query(&format!("config set min-replicas-to-write {replicas}"));
            assert_eq!(probe(&pod, &shell, true, "ready").is_none(), is_ready);
            assert_eq!(pod.path("data/midships-taken-over").exists(), is_fenced);
            assert!(!pod.path("data/midships-history").exists(), "{replicas}");
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn the_probes_follow_a_changed_password_and_fail_without_a_server() {
    for chart in CHARTS {
        let mut pod = master(chart);
        fs::create_dir(pod.path("config/password")).unwrap();
        pod.append("config/password/password", "new");
        pod.query("config set requirepass new");
        for shell in shells() {
            for at_start in ["new", "old"] {
                fs::write(pod.path("run/redis/password"), at_start).unwrap();
                _ = fs::remove_file(pod.path("data/midships-history"));
                assert_eq!(probe(&pod, &shell, true, "ready"), None);
                assert!(pod.path("data/midships-history").exists(), "{at_start}");
            }
        }
        let server = pod.server.as_mut().unwrap();
        server.kill().unwrap();
        server.wait().unwrap();
        for shell in shells() {
            for (is_rare, question) in [(true, "ready"), (true, "alive"), (false, "alive")] {
                assert!(probe(&pod, &shell, is_rare, question).is_some(), "{chart}");
            }
        }
    }
}

/// containerd kills a probe at its timeout, but reports the failure only once its output is closed.
#[test]
#[ignore = "needs redis-server"]
fn a_probe_that_is_killed_while_the_server_hangs_closes_its_output() {
    for chart in CHARTS {
        let pod = master(chart);
        let hang = "client=hung; hung() { : >/data/asked; sleep 20; : >/data/answered; }\n";
        pod.append("scripts/server.sh", hang);
        for shell in shells() {
            for (question, password) in [("ready", ""), ("alive", ""), ("alive", "secret")] {
                fs::write(pod.path("run/redis/password"), password).unwrap();
                _ = fs::remove_file(pod.path("data/asked"));
                let mut command = pod.command(&shell, "probe.sh");
                command.stdout(Stdio::piped()).stderr(Stdio::piped());
                let mut probe = command.arg(question).spawn().unwrap();
                pod.wait_until(|| pod.path("data/asked").exists());
                probe.kill().unwrap();
                probe.wait_with_output().unwrap();
                let has_waited = pod.path("data/answered").exists();
                assert!(!has_waited, "{chart} {shell:?} {question} {password}");
            }
        }
    }
}
