//! Damages each data file of a real server, and each pair of files, and restarts it twice.

use std::collections::BTreeMap;
use std::fs::{self, File};

use midships_pod_decisions::redis::history::{self, AofEnd, Position};
use rustix::process::{Pid, Signal, kill_process};

use crate::pod::{AOF, BOTH, Pod, RDB, UNREADY, encoded, until};
use crate::{assert_has, each};

const WRITE: &str = "INCRBY n 100\nRPUSH l a b c";
const DATA: &str = "300 a b c a b c a b c";
const MANIFEST: &str = "data/appendonlydir/appendonly.aof.manifest";

/// What happens between the first and the last writes.
#[derive(Clone, Copy)]
enum History {
    Nothing,
    Rewrite,
    Save,
    /// It leaves two increments.
    FailedRewrite,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Damage {
    Deleted,
    Emptied,
    /// The cut falls within a command.
    Cut,
}

type Files = BTreeMap<String, Vec<u8>>;

fn volume(mode: &str, files: &Files) -> Pod {
    let pod = Pod::new("standalone", mode);
    for (path, bytes) in files {
        pod.put(path, bytes);
        // Without save points, an RDB file was saved by hand before the last writes.
        if mode == AOF && path == "data/dump.rdb" {
            pod.date(path, 0);
        }
    }
    pod
}

fn files_of(pod: &Pod) -> Files {
    let mut files = Files::new();
    for directory in ["data", "data/appendonlydir"] {
        for entry in fs::read_dir(pod.path(directory))
            .into_iter()
            .flatten()
            .flatten()
        {
            let name = format!("{directory}/{}", entry.file_name().display());
            files.extend(fs::read(entry.path()).map(|bytes| (name, bytes)));
        }
    }
    files
}

fn is_data(path: &str) -> bool {
    !path.starts_with("data/midships-")
}

fn last_increment(pod: &Pod) -> String {
    let manifest = pod.read(MANIFEST);
    let name = manifest
        .lines()
        .last()
        .and_then(|line| line.split(' ').nth(1));
    format!("data/appendonlydir/{}", name.unwrap_or_default())
}

fn settle(pod: &Pod) {
    until(|| {
        let info = pod.ask("INFO persistence");
        !info.contains("in_progress:1") && !info.contains("scheduled:1")
    });
}

/// Waits until the agent has recorded the files as they are.
fn await_record(pod: &Pod, mode: &str) {
    until(|| {
        let last = last_increment(pod);
        let size = fs::metadata(pod.path(&last)).map_or(0, |it| it.len());
        let record = format!("{} {size} ", last.trim_start_matches("data/"));
        if mode == RDB {
            pod.has("data/midships-has-rdb")
        } else {
            pod.read("data/midships-has-aof").starts_with(&record)
        }
    });
    settle(pod);
}

/// The files of a server whose last writes came after the last record.
fn filled(mode: &str, history: History) -> Files {
    let mut pod = Pod::new("standalone", mode);
    pod.start();
    pod.ask(WRITE);
    settle(&pod);
    match history {
        History::Nothing => {}
        History::FailedRewrite if mode == RDB => {}
        History::Rewrite => drop(pod.ask("BGREWRITEAOF")),
        History::Save => drop(pod.ask("SAVE")),
        History::FailedRewrite => {
            pod.ask("CONFIG SET rdb-key-save-delay 90000000\nBGREWRITEAOF");
            let log = pod.log();
            let (_, rest) = log.rsplit_once("rewriting started by pid ").unwrap();
            let child = Pid::from_raw(rest.lines().next().unwrap().parse().unwrap());
            kill_process(child.unwrap(), Signal::KILL).unwrap();
            pod.ask("CONFIG SET rdb-key-save-delay 0");
        }
    }
    settle(&pod);
    pod.ask(WRITE);
    await_record(&pod, mode);
    pod.ask(WRITE);
    pod.stop();
    files_of(&pod)
}

fn data_of(pod: &Pod) -> String {
    format!("{} {}", pod.ask("GET n"), pod.ask("LRANGE l 0 -1"))
}

/// The data after a restart, or why the server stays down. The kubelet starts a container again if its server exits.
fn restart(pod: &mut Pod) -> Result<String, String> {
    pod.try_start()
        .or_else(|why| pod.exit_status().map_or(Err(why), |_| pod.try_start()))?;
    let data = data_of(pod);
    pod.stop();
    Ok(data)
}

#[track_caller]
fn assert_whole(pod: &mut Pod) {
    for _ in 0..2 {
        assert_eq!(restart(pod).as_deref(), Ok(DATA));
    }
}

fn check(mode: &str, original: &Files, case: &[(&String, Damage)]) {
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
    let mut pod = volume(mode, &files);
    let why = match restart(&mut pod) {
        Ok(data) => {
            assert_eq!(
                [Ok(data), restart(&mut pod)],
                [DATA; 2].map(|it| Ok(it.to_owned())),
                "{case:?}"
            );
            return;
        }
        Err(why) => why,
    };
    assert!(!case.is_empty(), "{why}");
    assert!(restart(&mut pod).is_err(), "{case:?}");
    let after = files_of(&pod);
    for (path, bytes) in files.iter().filter(|(path, _)| is_data(path)) {
        assert_eq!(after.get(path), Some(bytes), "{case:?} changed {path}");
    }
    if !why.trim_end().ends_with("/scripts/midships-pod salvage") {
        assert!(why.contains(" is corrupt at byte "), "{case:?}: {why}");
        return;
    }
    pod.kill();
    assert!(
        pod.exec("salvage").0 == 0 || pod.exec("salvage rdb").0 == 0,
        "{case:?}"
    );
    assert_has(&pod.exec("salvage").1, "no file is missing");
    if matches!(case, [(path, _)] if *path == MANIFEST) {
        assert_whole(&mut pod);
    }
}

fn cross(mode: &str) {
    let histories = [
        History::Nothing,
        History::Rewrite,
        History::Save,
        History::FailedRewrite,
    ];
    each(histories, |history| {
        let original = filled(mode, history);
        let is_increment = |path: &&String| path.contains(".incr.");
        let last = original.keys().rfind(is_increment);
        let mut damages = Vec::new();
        // The unused AOF of a manual rewrite is no data.
        for path in original
            .keys()
            .filter(|path| is_data(path) && (mode != RDB || *path == "data/dump.rdb"))
        {
            damages.extend([(path, Damage::Deleted), (path, Damage::Cut)]);
            // Only the size of the last increment is recorded, so emptying an earlier one is a cut between two commands.
            damages.extend(
                (!is_increment(&path) || Some(path) == last).then_some((path, Damage::Emptied)),
            );
        }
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
            .filter(|path| path.starts_with("data/appendonly"));
        check(
            mode,
            &original,
            &aof.map(|path| (path, Damage::Deleted)).collect::<Vec<_>>(),
        );
    });
}

#[test]
#[ignore = "needs redis-server"]
fn with_an_aof_the_data_is_exact_or_the_server_stays_down() {
    cross(AOF);
}

#[test]
#[ignore = "needs redis-server"]
fn with_both_files_the_data_is_exact_or_the_server_stays_down() {
    cross(BOTH);
}

#[test]
#[ignore = "needs redis-server"]
fn with_an_rdb_file_the_data_is_exact_or_the_server_stays_down() {
    cross(RDB);
}

#[test]
#[ignore = "needs redis-server"]
fn a_running_server_writes_a_damaged_file_again() {
    each([AOF, RDB], |mode| {
        let original = filled(mode, History::Nothing);
        let paths = original.keys().filter(|path| is_data(path));
        each(
            paths.flat_map(|path| [(path, true), (path, false)]),
            |(path, is_deleted)| {
                let mut pod = volume(mode, &original);
                pod.start();
                await_record(&pod, mode);
                if is_deleted {
                    pod.remove(path);
                } else {
                    File::create(pod.path(path)).unwrap();
                }
                // A file that was cut off under load soon has its former size again.
                pod.ask(&format!("SET later {:0999}", 0));
                pod.await_log(" started by pid ");
                settle(&pod);
                pod.kill();
                assert_whole(&mut pod);
            },
        );
    });
}

#[test]
#[ignore = "needs redis-server"]
fn a_torn_write_is_removed_only_if_the_agent_has_not_seen_it_whole() {
    let original = filled(AOF, History::Nothing);
    for is_seen in [false, true] {
        let mut pod = volume(AOF, &original);
        let last = last_increment(&pod);
        pod.append(&last, &encoded(&[&format!("SET torn {:05000}", 0)]));
        if is_seen {
            pod.start();
            await_record(&pod, AOF);
            pod.stop();
        }
        let file = File::options().write(true).open(pod.path(&last));
        file.unwrap().set_len(4096).unwrap();
        for _ in 0..2 {
            assert_eq!(
                restart(&mut pod).ok().as_deref(),
                (!is_seen).then_some(DATA)
            );
        }
        let kept = if is_seen { last } else { last + ".damaged-1" };
        assert_eq!(pod.read(&kept).len(), 4096);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_torn_write_is_removed_although_another_error_hid_the_load_from_the_agent() {
    let original = filled(AOF, History::Nothing);
    for settings in [
        "replicaof 127.0.0.1 1\nreplica-serve-stale-data no",
        "requirepass unknown",
    ] {
        let mut pod = volume(&format!("{AOF}\n{settings}"), &original);
        // The server takes seconds to reach the zeros, and responds after every thousand commands.
        let end = encoded(&["DEBUG SLEEP 0.0001"]).repeat(6000) + &"\0".repeat(100);
        pod.append(&last_increment(&pod), &end);
        pod.spawn("run");
        assert_eq!(pod.await_exit(), 1);
        pod.declare(AOF);
        pod.start();
        assert_eq!(data_of(&pod), DATA, "{settings}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn only_a_write_or_a_transaction_that_was_never_finished_is_cut_off() {
    let [set, multi, exec] = ["SET key value", "MULTI", "EXEC"].map(|it| encoded(&[it]));
    let large = set.replace("$5\r\nvalue", "$9000") + &"*x\r\n".repeat(99);
    for (end, is_cut) in [
        (set[..20].to_owned(), true),
        ("*".to_owned(), true),
        (large, true),
        ("\0".repeat(4096), true),
        (format!("{multi}{set}{set}"), true),
        (format!("{multi}{set}{}", &set[..10]), true),
        (format!("{}XX{set}", &set[..13]), false),
        (format!("XX{set}"), false),
        (set.replace("$5\r", "$5000\r") + &set, false),
        (format!("{multi}XX{set}{exec}{set}"), false),
        ("\0".repeat(512) + &set, false),
    ] {
        let (mut pod, valid) = (Pod::new("standalone", AOF), set.repeat(20));
        // The zeros make each end look like that of a crash.
        let file = format!("{valid}{end}\0\0\0\0");
        pod.put("data/appendonly.aof", &file);
        pod.put("data/midships-starting", "");
        let refusal = pod
            .prepare()
            .err()
            .map(|it| it.contains("valid writes follow"));
        assert_eq!(refusal, (!is_cut).then_some(true), "{end:?}");
        assert_eq!(
            pod.read("data/appendonly.aof"),
            if is_cut { valid } else { file }
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn only_an_operator_cuts_off_damage_that_writes_follow() {
    let mut pod = volume(AOF, &filled(AOF, History::Nothing));
    let last = last_increment(&pod);
    let command = format!("truncate-aof /{last}");
    assert_has(&pod.exec(&command).1, "nothing was changed");
    pod.append(
        &last,
        &format!("*3\r\n$3\r\nSET\r\nXX{}", encoded(&["SET a 1"; 2])),
    );
    let damaged = pod.read(&last);
    let why = restart(&mut pod).unwrap_err();
    assert_has(&why, "valid writes follow");
    assert_has(&why, &command);
    assert_eq!(pod.exec(&command).0, 0);
    until(|| pod.passes("/ready"));
    assert_eq!(data_of(&pod), DATA);
    assert_eq!(pod.read(&format!("{last}.before")), damaged);
    assert_has(&pod.exec("salvage").1, "the server is running");
}

#[test]
#[ignore = "needs redis-server"]
fn a_truncated_aof_ranks_by_what_remains_and_is_no_new_damage() {
    let (file, write) = ("appendonlydir/a.incr.aof", encoded(&["SET a 1"]));
    let damaged = format!("{write}*3\r\n$3\r\nSET\r\nXX{write}{write}");
    let (size, kept) = (damaged.len() as u64, write.len() as u64);
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap();
    let mut recorded = history::History::parse("1000").unwrap();
    recorded.aof = Some(AofEnd {
        sequence: 1,
        bytes: size,
    });
    recorded.age.position = Some(Position {
        offset: 5000 + size,
        ..Position::default()
    });
    each(["sentinel-server", "cluster"], |role| {
        let mut pod = Pod::new(role, AOF);
        pod.put(MANIFEST, "file a.incr.aof seq 1 type i\n");
        pod.put(&format!("data/{file}"), &damaged);
        pod.put("data/midships-has-aof", format!("{file} {size} {boot}"));
        pod.put("data/midships-history", recorded.text(role == "cluster"));
        pod.put("data/midships-starting", "");
        let offset = |pod: &Pod| pod.history().age.position.unwrap().offset;
        assert_has(&pod.prepare().unwrap_err(), "[aof-corrupt ");
        assert_eq!(offset(&pod), 5000 + size);

        until(|| pod.has(UNREADY));
        let (command, (status, advice)) =
            (format!("truncate-aof /data/{file}"), pod.exec("salvage"));
        assert_eq!(status, 1, "{advice}");
        assert_has(&advice, &command);
        assert_eq!(pod.exec(&command).0, 0);
        assert_eq!((pod.await_exit(), offset(&pod)), (0, 5000 + kept));

        pod.recreate();
        pod.prepare().unwrap();
        assert_eq!(offset(&pod), 5000 + kept);
    });
}

#[test]
#[ignore = "needs redis-server"]
fn no_change_of_the_mode_looks_like_damage() {
    let mut files = filled(AOF, History::Nothing);
    for mode in [RDB, AOF, BOTH, RDB, BOTH, AOF] {
        let mut pod = volume(mode, &files);
        assert_whole(&mut pod);
        files = files_of(&pod);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn an_aof_that_chart_0_5_0_has_repaired_from_an_rdb_file_is_not_replayed() {
    let original = filled(BOTH, History::Nothing);
    for is_upgraded_while_running in [false, true] {
        let mut pod = volume(BOTH, &original);
        pod.remove(MANIFEST);
        pod.remove("data/midships-has-aof");
        pod.put("data/appendonly.aof", &original["data/dump.rdb"]);
        pod.start_bare();
        if is_upgraded_while_running {
            // The scripts of later charts had such a server rewrite its AOF.
            pod.ask("BGREWRITEAOF");
            settle(&pod);
        }
        pod.stop();
        let data = restart(&mut pod);
        let may_wait = data.is_err() && !is_upgraded_while_running;
        assert!(data.as_deref() == Ok(DATA) || may_wait, "{data:?}");
    }
}

#[test]
fn a_server_waits_for_a_manifest_that_is_cut_off_anywhere() {
    let manifest = "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.9.incr.aof seq 9 type i\n\
                    file appendonly.aof.10.incr.aof seq 10 type i startoffset 7\n";
    let mut pod = Pod::of_version("standalone", "7.0.15", AOF);
    for name in [
        "2.base.rdb",
        "9.incr.aof",
        "10.incr.aof",
        "10.incr.aof.damaged-1",
    ] {
        pod.put(&format!("data/appendonlydir/appendonly.aof.{name}"), "*1");
    }
    for length in 0..manifest.len() {
        pod.put(MANIFEST, &manifest[..length]);
        assert_has(&pod.prepare().unwrap_err(), "[metadata-damaged salvage]");
    }
    pod.put(MANIFEST, manifest);
    pod.prepare().unwrap();
}

#[test]
fn a_server_waits_for_a_file_of_its_aof_that_is_missing_or_empty() {
    let (base, increment) = ("appendonlydir/a.base.rdb", "appendonlydir/a.incr.aof");
    for (files, fault) in [
        (&[(base, "REDIS")][..], "a.incr.aof is missing"),
        (&[(increment, "")], "a.base.rdb is missing"),
        (&[(base, ""), (increment, "")], "a.base.rdb is truncated"),
        (
            &[
                (base, "REDIS0011 cut"),
                (increment, ""),
                ("midships-starting", ""),
            ],
            "a.base.rdb is truncated",
        ),
    ] {
        let mut pod = Pod::of_version("standalone", "7.0.15", AOF);
        pod.put(
            MANIFEST,
            "file a.base.rdb seq 1 type b\nfile a.incr.aof seq 1 type i\n",
        );
        for (name, text) in files {
            pod.put(&format!("data/{name}"), text);
        }
        assert_has(&pod.prepare().unwrap_err(), fault);
    }
}
