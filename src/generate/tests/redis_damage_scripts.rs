//! Damages each data file of a real server, and each pair of files, and restarts it twice through the chart's scripts.
//!
//! `MIDSHIPS_REDIS_SERVER` selects the server. Its client and its checkers must be beside it.
#![cfg(test)]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::{env, fs};

use tempfile::TempDir;

/// `MIDSHIPS_KEEPS` and the settings of each `persistence.mode`.
type Mode = (&'static str, &'static str);
const AOF: Mode = ("append-only", "appendonly yes\nsave \"\"");
const BOTH: Mode = ("append-only", "appendonly yes\nsave 3600 1");
const RDB: Mode = ("snapshots", "appendonly no\nsave 3600 1");

/// What happens between the first and the last writes.
const HISTORIES: [&str; 4] = [
    ":",
    "ask bgrewriteaof; settle",
    "ask save",
    // A failed rewrite leaves two increments.
    "[ $MIDSHIPS_KEEPS = snapshots ] || { ask config set rdb-key-save-delay 9000000; ask bgrewriteaof
     kill -9 $(sed -n 's/.*rewriting started by pid //p' ../log | tail -n 1); settle; ask config set rdb-key-save-delay 0; } || :",
];
const DATA: &str = "300 a b c a b c a b c";

/// A pod's life in shell functions. A script that would wait for an operator exits with 7 instead.
const POD: &str = r#"
for name in server volume aof repair data; do . ../scripts/$name.sh; done
sleep() { [ "$1" != 2 ] || exit 7; command sleep 0.01; }
settle() { while ask info persistence | grep -q -E 'in_progress:1|scheduled:1'; do sleep 0; done; }
probe() { sh ../scripts/probe.sh alive; settle; }
write() { ask incrby n 100; ask rpush l a b c; }
show() { echo $(ask get n) $(ask lrange l 0 -1); }
start() {
  prepare_data >&2
  "$server" ../config/server/redis.conf >>../log 2>&1 &
  second=$!
  trap 'kill -9 $second 2>/dev/null || :' EXIT
  await_second has_begun
  probe >&2
}
halt() { ask shutdown $1; wait $second; }
"#;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    Deleted,
    Emptied,
    /// The cut falls within a command.
    Cut,
}

struct Volume {
    root: TempDir,
    mode: Mode,
}

type Files = BTreeMap<PathBuf, Vec<u8>>;

impl Volume {
    fn new(mode: Mode, files: &Files) -> Self {
        let root = tempfile::tempdir().unwrap();
        let at = root.path().display().to_string();
        for directory in ["data", "scripts", "run/redis", "config/server"] {
            fs::create_dir_all(root.path().join(directory)).unwrap();
        }
        for script in fs::read_dir("../../charts/redis/scripts")
            .unwrap()
            .map(Result::unwrap)
        {
            let text = fs::read_to_string(script.path())
                .unwrap()
                .replace("/dev/termination-log", "/dev/null");
            let text = ["/data", "/scripts/", "/config/", "/run/redis"]
                .iter()
                .fold(text, |text, place| {
                    text.replace(place, &format!("{at}{place}"))
                });
            fs::write(root.path().join("scripts").join(script.file_name()), text).unwrap();
        }
        let settings = format!(
            "port 0\nunixsocket {at}/run/redis/redis.sock\ndatabases 16\naof-load-truncated no\nhz 100\n{}\n",
            mode.1
        );
        fs::write(root.path().join("config/server/redis.conf"), settings).unwrap();
        for (path, bytes) in files {
            let path = root.path().join("data").join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(&path, bytes).unwrap();
            // Without save points, an RDB file was saved by hand before the last writes.
            if mode == AOF && path.ends_with("dump.rdb") {
                fs::File::open(path)
                    .unwrap()
                    .set_modified(std::time::UNIX_EPOCH)
                    .unwrap();
            }
        }
        Self { root, mode }
    }

    fn run(&self, program: &str) -> Output {
        let programs = env::var("MIDSHIPS_REDIS_SERVER").unwrap_or_default();
        let programs = programs.strip_suffix("server").unwrap_or("redis-");
        Command::new("sh")
            .args([
                "-ec",
                &format!("{POD}server=$0server client=$0cli check=$0check-aof\n{program}"),
                programs,
            ])
            .current_dir(self.root.path().join("data"))
            .env("MIDSHIPS_KEEPS", self.mode.0)
            .output()
            .unwrap()
    }

    fn succeed(&self, program: &str) {
        let output = self.run(program);
        assert!(output.status.success(), "{program}: {output:?}");
    }

    fn files(&self) -> Files {
        let data = self.root.path().join("data");
        let entries = ["", "appendonlydir"]
            .into_iter()
            .flat_map(|it| fs::read_dir(data.join(it)))
            .flatten();
        let paths = entries.map(|entry| entry.unwrap().path());
        paths
            .filter_map(|path| {
                Some((
                    path.strip_prefix(&data).ok()?.to_owned(),
                    fs::read(&path).ok()?,
                ))
            })
            .collect()
    }

    /// The data after a restart, or why the server stays down. The kubelet starts a container again if its server exits.
    fn restart(&self) -> Result<String, String> {
        let mut output = self.run("start; show; halt");
        if output.status.code() == Some(1) {
            output = self.run("start; show; halt");
        }
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
        if output.status.success() {
            Ok(text(&output.stdout))
        } else {
            Err(text(&output.stderr))
        }
    }
}

fn is_data(path: &Path) -> bool {
    !path.to_string_lossy().starts_with("midships-")
}

/// The files of a server that was stopped with `SHUTDOWN SAVE` or `NOSAVE`.
fn filled(mode: Mode, history: &str, shutdown: &str) -> Files {
    let volume = Volume::new(mode, &Files::new());
    volume.succeed(&format!(
        "start; write; probe; {history}; write; probe; write; halt {shutdown}"
    ));
    volume.files()
}

fn check(mode: Mode, original: &Files, case: &[(&PathBuf, Damage)]) {
    let mut files = original.clone();
    for (path, damage) in case {
        match damage {
            Damage::Deleted => drop(files.remove(*path)),
            Damage::Emptied => files.get_mut(*path).unwrap().clear(),
            Damage::Cut => files
                .get_mut(*path)
                .unwrap()
                .truncate(original[*path].len() - 3),
        }
    }
    let volume = Volume::new(mode, &files);
    for round in 1..=2 {
        match volume.restart() {
            Ok(data) => assert_eq!(data, DATA, "{mode:?} {case:?}, restart {round}"),
            Err(why) => {
                assert!(!case.is_empty() && round == 1, "{mode:?} {case:?}: {why}");
                assert!(volume.restart().is_err(), "{mode:?} {case:?}");
                let after = volume.files();
                for (path, bytes) in files.iter().filter(|(path, _)| is_data(path)) {
                    assert_eq!(
                        after.get(path),
                        Some(bytes),
                        "{mode:?} {case:?} changed {path:?}"
                    );
                }
                if why.ends_with("salvage.sh") {
                    volume.succeed("sh ../scripts/salvage.sh || sh ../scripts/salvage.sh rdb; [ -z \"$(data_fault)\" ]");
                    if matches!(case, [(path, _)] if path.extension().unwrap() == "manifest") {
                        assert_eq!(
                            [(); 2].map(|()| volume.restart().unwrap()),
                            [DATA; 2],
                            "{mode:?} {case:?}"
                        );
                    }
                } else {
                    assert!(
                        why.contains(" is corrupt at byte "),
                        "{mode:?} {case:?}: {why}"
                    );
                }
                return;
            }
        }
    }
}

fn cross(mode: Mode, shutdown: &str) {
    for history in HISTORIES {
        let original = filled(mode, history, shutdown);
        let mut damages = Vec::new();
        for path in original.keys().filter(|path| is_data(path)) {
            damages.extend(
                [Damage::Deleted, Damage::Emptied, Damage::Cut].map(|damage| (path, damage)),
            );
        }
        // The unused AOF of a manual rewrite is no data.
        damages.retain(|(path, _)| mode != RDB || path.ends_with("dump.rdb"));
        // Only the size of the last increment is recorded, so emptying an earlier one is a cut between two commands.
        let is_increment = |path: &&PathBuf| path.to_string_lossy().ends_with(".incr.aof");
        let last = original.keys().rfind(is_increment);
        damages.retain(|(path, damage)| {
            *damage != Damage::Emptied || !is_increment(path) || Some(*path) == last
        });
        check(mode, &original, &[]);
        for (index, first) in damages.iter().enumerate() {
            check(mode, &original, &[*first]);
            for second in damages[..index].iter().filter(|second| second.0 != first.0) {
                check(mode, &original, &[*first, *second]);
            }
        }
        // Everything but a stale RDB file is gone.
        let aof = original
            .keys()
            .filter(|path| path.to_string_lossy().starts_with("appendonly"));
        check(
            mode,
            &original,
            &aof.map(|path| (path, Damage::Deleted)).collect::<Vec<_>>(),
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn with_an_aof_the_data_is_exact_or_the_server_stays_down() {
    cross(AOF, "nosave");
}

#[test]
#[ignore = "needs redis-server"]
fn with_both_files_the_data_is_exact_or_the_server_stays_down() {
    cross(BOTH, "save");
}

#[test]
#[ignore = "needs redis-server"]
fn with_an_rdb_file_the_data_is_exact_or_the_server_stays_down() {
    cross(RDB, "save");
}

#[test]
#[ignore = "needs redis-server"]
fn a_running_server_writes_a_damaged_file_again() {
    for (mode, shutdown) in [(AOF, "nosave"), (RDB, "save")] {
        let original = filled(mode, ":", shutdown);
        for path in original.keys().filter(|path| is_data(path)) {
            for damage in ["rm", ": >"] {
                let volume = Volume::new(mode, &original);
                volume.succeed(&format!(
                    "start; {damage} {}; ask set later $(printf %0999d 0); probe; halt nosave",
                    path.display()
                ));
                assert_eq!(
                    [(); 2].map(|()| volume.restart().unwrap()),
                    [DATA; 2],
                    "{damage} {path:?}"
                );
            }
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_torn_write_is_removed_only_if_no_probe_has_seen_it_whole() {
    for probe in [":", "probe"] {
        let volume = Volume::new(AOF, &filled(AOF, ":", ""));
        volume.succeed(&format!(
            "start; ask set torn $(printf %05000d 0); {probe}; halt; read_manifest || :; truncate -s 4096 $aof_last"
        ));
        for _ in 0..2 {
            assert_eq!(
                volume.restart().ok().as_deref(),
                (probe == ":").then_some(DATA)
            );
        }
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_torn_write_is_removed_although_another_error_hid_the_load_from_the_probes() {
    for settings in [
        "appendonly yes\nreplicaof 127.0.0.1 1\nreplica-serve-stale-data no",
        "appendonly yes\nrequirepass unknown",
    ] {
        let volume = Volume::new((AOF.0, settings), &filled(AOF, ":", ""));
        // The server takes seconds to reach the zeros, and responds after every thousand commands.
        volume.succeed(
        r#"read_manifest || :
            printf '*3\r\n$5\r\ndebug\r\n$5\r\nsleep\r\n$6\r\n0.0001\r\n%.0s' $(seq 6000) >>$aof_last
            head -c 100 /dev/zero >>$aof_last
            prepare_data
            "$server" ../config/server/redis.conf >>../log &
            while kill -0 $!; do sh ../scripts/probe.sh started || :; done"#,
    );
        let restarted = Volume::new(AOF, &volume.files()).restart();
        assert_eq!(restarted.as_deref(), Ok(DATA), "{settings}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn no_change_of_the_mode_looks_like_damage() {
    let mut files = filled(AOF, ":", "");
    for mode in [RDB, AOF, BOTH, RDB, BOTH, AOF] {
        let volume = Volume::new(mode, &files);
        assert_eq!(
            [(); 2].map(|()| volume.restart().unwrap()),
            [DATA; 2],
            "{mode:?}"
        );
        files = volume.files();
    }
}

#[test]
#[ignore = "needs redis-server"]
fn an_aof_that_chart_0_5_0_has_repaired_from_an_rdb_file_is_not_replayed() {
    for probe in [":", "probe"] {
        let volume = Volume::new(BOTH, &filled(BOTH, ":", "save"));
        volume.succeed(&format!(
            "prepare_data() {{ rm -f $manifest $had_aof; cp dump.rdb $single; }}; [ {probe} = probe ] || probe() {{ :; }}; start; halt"
        ));
        let data = volume.restart();
        assert!(
            data.as_deref() == Ok(DATA) || (data.is_err() && probe == ":"),
            "{data:?}"
        );
    }
}
