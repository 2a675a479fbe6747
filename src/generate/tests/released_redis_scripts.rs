//! The current start scripts load the Redis volumes that the released ones wrote, with a real server on a Unix socket.
//!
//! Each fixture is a volume of Redis 7.0. Except for the Cluster standby, it is from the namespace `team`, with `FLUSHALL` disabled. In
//! the modes `AppendOnly` and `Both`, the hash is only in the AOF's last increment. Never regenerate the fixtures.
#![cfg(test)]

mod redis_probes;
mod sample;
mod shells;

use std::fs::{self, File};
use std::net::TcpListener;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::thread::sleep;
use std::time::{Duration, Instant};

const RELEASES: [&str; 2] = ["756c42c", "1799b987"];
/// The releases that record a takeover, a Cluster server's history, and when a Sentinel last saw the master.
const SINCE_0_7: &[&str] = RELEASES.split_at(1).1;
const CHARTS: [&str; 3] = ["redis", "redis-sentinel", "redis-cluster"];
const KEYS: [&str; 3] = ["{orders}:hash", "{orders}:list", "{orders}:string"];
const DOMAIN: &str = "team.svc.cluster.local";

/// A `persistence.mode`, as the charts pass it to the scripts and the server.
struct Mode {
    name: &'static str,
    keeps: &'static str,
    settings: &'static str,
}

const APPEND_ONLY: Mode = Mode {
    name: "append-only",
    keeps: "append-only",
    settings: "appendonly yes\nsave \"\"",
};
const BOTH: Mode = Mode {
    name: "both",
    keeps: "append-only",
    settings: "appendonly yes\nsave 3600 1",
};
const SNAPSHOTS: Mode = Mode {
    name: "snapshots",
    keeps: "snapshots",
    settings: "appendonly no\nsave 3600 1",
};
const NONE: Mode = Mode {
    name: "none",
    keeps: "nothing",
    settings: "appendonly no\nsave \"\"",
};

fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .join(path)
}

/// A pod's directories, with an unpacked fixture and a chart's current scripts.
struct Pod {
    root: tempfile::TempDir,
    fixture: String,
    keeps: &'static str,
    server: Option<Child>,
}

/// A pod on the volume of each release in one state.
fn pods(chart: &str, state: &str, mode: &Mode) -> impl Iterator<Item = Pod> {
    pods_of(&RELEASES, chart, state, mode)
}

fn pods_of(releases: &[&str], chart: &str, state: &str, mode: &Mode) -> impl Iterator<Item = Pod> {
    releases.iter().map(move |release| {
        let pod = Pod {
            root: tempfile::tempdir().unwrap(),
            fixture: format!("{release}/redis-volumes/{chart}-{state}.tar.gz"),
            keeps: mode.keeps,
            server: None,
        };
        for directory in ["data", "run/redis", "scripts", "config/server"] {
            fs::create_dir_all(pod.path(directory)).unwrap();
        }
        let unpacked = Command::new("tar")
            .arg("-xzf")
            .arg(in_repository("hooks/hook/tests/released").join(&pod.fixture))
            .current_dir(pod.path("data"))
            .status();
        assert!(unpacked.unwrap().success(), "{}", pod.fixture);
        pod.install(chart, mode);
        pod
    })
}

impl Pod {
    fn path(&self, path: &str) -> PathBuf {
        self.root.path().join(path)
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path(path)).unwrap_or_default()
    }

    /// Appends to a file, with the container's absolute paths moved below the root.
    fn append(&self, path: &str, text: &str) {
        let root = self.root.path().display();
        let places = [
            "/data",
            "/run/redis",
            "/config/",
            "/dev/termination-log",
            "/etc/resolv.conf",
        ];
        let moved = |part: &str| {
            places.iter().fold(part.to_owned(), |part, place| {
                part.replace(place, &format!("{root}{place}"))
            })
        };
        // Splitting first keeps `/scripts/data.sh` from matching `/data`.
        let parts: Vec<_> = text.split("/scripts/").map(moved).collect();
        let text = self.read(path) + &parts.join(&format!("{root}/scripts/"));
        fs::write(self.path(path), text).unwrap();
    }

    /// Writes the scripts and the configuration. The pod has no peers, and no script that looks for them.
    fn install(&self, chart: &str, mode: &Mode) {
        for entry in fs::read_dir(in_repository(&format!("charts/{chart}/scripts"))).unwrap() {
            let entry = entry.unwrap();
            let name = format!("scripts/{}", entry.file_name().display());
            self.append(&name, &fs::read_to_string(entry.path()).unwrap());
        }
        for name in ["join.sh", "meet.sh", "watch.sh"] {
            fs::write(self.path("scripts").join(name), "").unwrap();
        }
        for name in ["servers", "sentinels"] {
            fs::write(self.path("config/server").join(name), "").unwrap();
        }
        let own = if chart == "redis-cluster" {
            let bus = TcpListener::bind("127.0.0.1:0").unwrap().local_addr();
            let bus = bus.unwrap().port();
            format!("databases 1\ncluster-enabled yes\ncluster-port {bus}")
        } else {
            "databases 16".to_owned()
        };
        let shared = "port 0\nbind 127.0.0.1\nunixsocket /run/redis/redis.sock\ndir /data\n\
            aof-load-truncated no\nrename-command FLUSHALL \"\"";
        self.append(
            "config/server/redis.conf",
            &format!("{shared}\n{own}\n{}\n", mode.settings),
        );
    }

    /// Prepares to run a script with the container's environment.
    fn command(&self, shell: &[&str], script: &str) -> Command {
        let mut command = Command::new(shell[0]);
        command
            .args(&shell[1..])
            .arg(self.path("scripts").join(script))
            .envs([
                ("MIDSHIPS_KEEPS", self.keeps),
                ("MIDSHIPS_POD_NAME", "shop-0"),
                ("MIDSHIPS_POD_ADDRESS", "127.0.0.1"),
                ("MIDSHIPS_NODE_ADDRESS", "127.0.0.1"),
                ("MIDSHIPS_DOMAIN", DOMAIN),
                ("MIDSHIPS_MASTER_NAME", "mymaster"),
                ("MIDSHIPS_ANNOUNCES", "names"),
                ("MIDSHIPS_PATIENCE_SECONDS", "0"),
            ])
            .env(
                "MIDSHIPS_SERVERS",
                format!("shop-redis-cluster-servers.{DOMAIN}"),
            );
        command
    }

    /// Runs a script in its own process group, with its output in `log`.
    fn spawn(&mut self, script: &str) -> &mut Child {
        let log = File::create(self.path("log")).unwrap();
        let child = self
            .command(&["sh"], script)
            .stdout(log.try_clone().unwrap())
            .stderr(log)
            .process_group(0)
            .spawn();
        self.server.insert(child.unwrap())
    }

    fn report(&self) -> String {
        format!("{}:\n{}", self.fixture, self.read("log"))
    }

    fn wait_until(&self, condition: impl Fn() -> bool) {
        let deadline = Instant::now() + Duration::from_mins(1);
        while !condition() {
            assert!(Instant::now() < deadline, "{}", self.report());
            sleep(Duration::from_millis(50));
        }
    }

    fn start(&mut self) {
        self.spawn("start.sh");
        // A Sentinel server serves no reads until `join.sh`, which does not run here, allows them.
        self.wait_until(|| {
            self.query("config set replica-serve-stale-data yes") == "OK"
                && self.query("ping") == "PONG"
        });
    }

    /// Runs a Sentinel's start script, with a new address for each pod. It starts no Sentinel, which would resolve the names.
    fn configure_sentinel(&mut self) {
        self.append("config/server/quorum", "2");
        for name in ["sentinel.conf", "watching"] {
            self.append(&format!("config/server/{name}"), "");
        }
        self.append("scripts/server.sh", "server=true\n");
        self.append("scripts/sentinels.sh", "announced() { echo \"new-$1\"; }\n");
        let status = self.spawn("sentinel.sh").wait().unwrap();
        assert!(status.success(), "{}", self.report());
    }

    fn query(&self, command: &str) -> String {
        let output = Command::new("redis-cli")
            .arg("-s")
            .arg(self.path("run/redis/redis.sock"))
            .args(command.split(' '))
            .output();
        let response = String::from_utf8(output.unwrap().stdout).unwrap();
        response.trim().to_owned()
    }

    fn assert_has_every_key(&self) {
        let response = self.query("keys *");
        let mut keys: Vec<_> = response.lines().collect();
        keys.sort_unstable();
        assert_eq!(keys, KEYS, "{}", self.report());
    }

    /// Deletes a file or a directory of the volume, and expects the start script to report that instead of starting.
    fn assert_loss_is_reported(&mut self, lost: &str, report: &str) {
        let path = self.path("data").join(lost);
        fs::remove_file(&path)
            .or_else(|_| fs::remove_dir_all(&path))
            .unwrap();
        self.spawn("start.sh");
        self.wait_until(|| self.read("log").contains(report));
        assert_eq!(self.query("ping"), "", "{}", self.report());
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        if let Some(server) = &mut self.server {
            let group = format!("kill -9 -{}", server.id());
            let _ = Command::new("sh").args(["-c", &group]).output();
            let _ = server.wait();
        }
    }
}

/// A conversion would mean that the records of the databases or of the disabled commands were not understood.
#[test]
#[ignore = "needs redis-server"]
fn every_key_is_loaded_without_a_conversion() {
    for chart in CHARTS {
        for mode in [APPEND_ONLY, BOTH, SNAPSHOTS] {
            for mut pod in pods(chart, mode.name, &mode) {
                pod.start();
                pod.assert_has_every_key();
                assert!(!pod.read("log").contains("converting"), "{}", pod.report());
            }
        }
    }
}

/// These volumes have the files of a manual `SAVE` and `BGREWRITEAOF`.
#[test]
#[ignore = "needs redis-server"]
fn a_server_without_persistence_starts_empty() {
    for chart in CHARTS {
        for mut pod in pods(chart, NONE.name, &NONE) {
            pod.start();
            assert_eq!(pod.query("dbsize"), "0", "{}", pod.report());
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn an_interrupted_start_loses_no_key() {
    for mut pod in pods("redis", "starting", &APPEND_ONLY) {
        pod.start();
        pod.assert_has_every_key();
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_deleted_file_is_not_mistaken_for_a_new_volume() {
    for (chart, mode, lost, report) in [
        ("redis", APPEND_ONLY, "appendonlydir", "had an AOF"),
        ("redis", BOTH, "appendonlydir", "had an AOF"),
        ("redis", SNAPSHOTS, "dump.rdb", "is truncated or missing"),
        ("redis-cluster", BOTH, "nodes.conf", "is damaged or missing"),
    ] {
        for mut pod in pods(chart, mode.name, &mode) {
            pod.assert_loss_is_reported(lost, report);
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn only_a_volume_that_has_never_served_awaits_the_restore() {
    for (state, is_closed) in [("awaiting-restore", true), ("append-only", false)] {
        for mut pod in pods("redis", state, &APPEND_ONLY) {
            pod.append("config/server/await-restore", "true");
            pod.start();
            let response = pod.query("get {orders}:string");
            assert_eq!(response.starts_with("NOPERM"), is_closed, "{response}");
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
        for mut pod in pods("redis", "standby", &APPEND_ONLY) {
            pod.append("config/server/primary", primary);
            // The server gets a closed port instead, so that it resolves no name.
            pod.append(
                "scripts/standby.sh",
                "standby_lines() { printf '# upstream %s\\nreplicaof 127.0.0.1 1\\n' \"$1\"; }\n",
            );
            pod.start();
            pod.assert_has_every_key();
            let configuration = pod.read("run/redis/redis.conf");
            assert!(
                configuration.contains(&format!("# upstream {upstream}\n")),
                "{configuration}"
            );
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_server_reports_the_recorded_age_of_its_data() {
    for mut pod in pods("redis-sentinel", APPEND_ONLY.name, &APPEND_ONLY) {
        let recorded: u64 = pod.read("data/midships-history").trim().parse().unwrap();
        pod.start();
        let reported = pod.query("config get pidfile");
        assert!(
            reported.ends_with(&format!("/history-{recorded}")),
            "{reported}"
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_follows_its_master_to_a_new_address() {
    for mut pod in pods("redis-sentinel", "sentinel", &NONE) {
        pod.configure_sentinel();
        let configuration = pod.read("data/sentinel.conf");
        assert!(
            configuration.contains("sentinel monitor mymaster new-shop-redis-sentinel-server-"),
            "{configuration}"
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_cluster_server_keeps_its_identity_slots_and_peers() {
    for mut pod in pods("redis-cluster", APPEND_ONLY.name, &APPEND_ONLY) {
        let stored = pod.read("data/midships-nodes.conf");
        pod.start();
        let nodes = pod.query("cluster nodes");
        let own = |list: &str| {
            let line = list.lines().find(|line| line.contains("myself")).unwrap();
            let words: Vec<_> = line.split(' ').collect();
            [words[0], words[8]].map(str::to_owned)
        };
        assert_eq!(own(&nodes), own(&stored));
        // A volume from another domain would have lost these addresses. Their bus port is a closed one.
        for peer in ["127.0.0.3:6379@1", "127.0.0.4:6379@1"] {
            assert!(nodes.contains(peer), "{nodes}");
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_forgotten_cluster_server_starts_as_a_new_node() {
    for mut pod in pods("redis-cluster", "forgotten", &APPEND_ONLY) {
        let stored = pod.read("data/nodes.conf");
        pod.start();
        assert!(!stored.contains(&pod.query("cluster myid")));
        assert_eq!(pod.query("dbsize"), "0");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_cluster_standby_stays_a_standby_and_keeps_its_data() {
    for mut pod in pods("redis-cluster", "standby", &APPEND_ONLY) {
        // The server gets a closed port instead of the feeder's name.
        pod.append(
            "scripts/site.sh",
            "standby_lines() { printf 'cluster-enabled no\\nappendonly no\\nreplicaof 127.0.0.1 1\\n'; }\n",
        );
        pod.start();
        assert!(pod.query("role").starts_with("slave"), "{}", pod.report());
        assert_ne!(pod.query("dbsize"), "0", "{}", pod.report());
    }
}

#[test]
#[ignore = "needs redis-server"]
fn only_the_source_of_a_takeover_starts_without_writes() {
    for (state, response) in [("taken-over", "NOREPLICAS"), ("append-only", "OK")] {
        for mut pod in pods_of(SINCE_0_7, "redis", state, &APPEND_ONLY) {
            pod.start();
            pod.assert_has_every_key();
            let found = pod.query("set later 1");
            assert!(found.starts_with(response), "{state}: {found}");
        }
    }
}

/// `sentinel-restarted` has started while all servers were down, so its `midships-places` is newer than its record.
#[test]
#[ignore = "needs redis-server"]
fn a_sentinel_remembers_when_it_saw_the_master_unless_an_older_chart_has_started_it() {
    for state in ["sentinel", "sentinel-restarted"] {
        for has_older_start in [false, true] {
            for mut pod in pods_of(SINCE_0_7, "redis-sentinel", state, &NONE) {
                let [record, places] =
                    ["data/midships-master-seen", "data/midships-places"].map(|it| pod.path(it));
                let seen = || fs::metadata(&record).and_then(|it| it.modified()).ok();
                let recorded = seen().unwrap();
                if has_older_start {
                    let later = recorded + Duration::from_hours(1);
                    File::open(places).unwrap().set_modified(later).unwrap();
                }
                pod.configure_sentinel();
                let expected = (!has_older_start).then_some(recorded);
                assert_eq!(seen(), expected, "{}", pod.report());
            }
        }
    }
}

/// No server starts, because the replica would connect to its master's port.
#[test]
fn a_cluster_server_knows_its_last_role_and_the_age_of_its_data() {
    for (state, role) in [("append-only", "master"), ("replica", "replica")] {
        for mut pod in pods_of(SINCE_0_7, "redis-cluster", state, &APPEND_ONLY) {
            let history = pod.read("data/midships-history");
            let (time, _) = history.split_once(' ').unwrap();
            pod.append(
                "scripts/history.sh",
                "run=/run/redis; . /scripts/cluster.sh; . /scripts/return.sh\n\
                read_history; echo \"$last_role $data_time\"; history_lines",
            );
            let status = pod.spawn("history.sh").wait().unwrap();
            assert!(status.success(), "{}", pod.report());
            let mut expected = vec![format!("{role} {time}")];
            expected.extend((role == "replica").then(|| format!("replica-priority {time}")));
            assert_eq!(pod.read("log").lines().collect::<Vec<_>>(), expected);
        }
    }
}
