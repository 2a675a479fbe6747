//! What the chart `redis` decides about the end of an append-only file, by its own script and the shell of this machine.
#![cfg(test)]

use std::path::Path;
use std::process::Command;

const SET: &str = "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n";
const MULTI: &str = "*1\r\n$5\r\nMULTI\r\n";
const EXEC: &str = "*1\r\n$4\r\nEXEC\r\n";

/// Whether the script takes what stands from a byte on for nothing but an end.
fn is_end(file: &[u8], from: usize) -> bool {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/templates/redis/scripts");
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("file.aof");
    std::fs::write(&path, file).unwrap();
    let status = Command::new("sh")
        .arg("-euc")
        .arg(". \"$1/repair.sh\"; is_end \"$2\" \"$3\"")
        .arg("sh")
        .args([&scripts, &path])
        .arg(from.to_string())
        .status()
        .unwrap();
    match status.code() {
        Some(0) => true,
        Some(1) => false,
        other => panic!("the shell ended with {other:?}"),
    }
}

#[test]
fn an_end_is_a_write_or_a_transaction_that_was_never_finished_or_zeros() {
    let large = format!(
        "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$900\r\n{}",
        "*x\r\n".repeat(99)
    );
    let zeros = "\0".repeat(4096);
    for rest in [
        "*3\r\n$3\r\nSET\r\n$3\r\nke".to_owned(),
        "*".to_owned(),
        large,
        zeros.clone(),
        format!("{MULTI}{SET}{SET}"),
        format!("{MULTI}{SET}*3\r\n$3\r\nSE"),
    ] {
        let before = SET.repeat(20);
        let file = format!("{before}{rest}");
        assert!(is_end(file.as_bytes(), before.len()), "{rest:?}");
        let first = rest != zeros;
        assert_eq!(is_end(rest.as_bytes(), 0), first, "{rest:?} alone");
    }
}

/// What the script has a server of a version take, whose Secret has these passwords, where the last one of its pod began with the same
/// Secret if `kept` is what that wrote down.
fn taken(version: &str, previous: Option<&str>, kept: Option<&str>) -> String {
    let root = tempfile::tempdir().unwrap();
    let (at, write) = (
        root.path().display().to_string(),
        |name: &str, text: &str| {
            let path = root.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        },
    );
    let script =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("src/templates/redis/scripts/server.sh");
    let script = ["/config/", "/run/redis"]
        .iter()
        .fold(std::fs::read_to_string(script).unwrap(), |text, place| {
            text.replace(place, &format!("{at}{place}"))
        });
    write("server.sh", &script);
    write("config/password/password", "new");
    if let Some(previous) = previous {
        write("config/password/previous-password", previous);
    }
    write("run/redis/redis.conf", kept.unwrap_or("port 6379\n"));
    let begun = if kept.is_some() {
        "digest_of_secret >\"$used_secret\""
    } else {
        ":"
    };
    // Functions take the place of the programs of the image.
    let asked = format!(
        "redis_server() {{ echo 'Redis server v={version} sha=0'; }}; {begun}; \
         server=redis_server; kept_passwords; take_both new"
    );
    let output = Command::new("bash")
        .arg("-euc")
        .arg(format!(
            "command() {{ echo /bin/true; }}; . \"$1/server.sh\"; {asked}"
        ))
        .arg("bash")
        .arg(root.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_server_takes_the_previous_password_of_its_secret_too() {
    let new = "11507a0e2f5e69d5dfa40a62a1bd7b6ee57e6bcd85c67c9b8431b36fff21c437";
    let old = "cba06b5736faf67e54b07b561eae94395e774c517a7d910a54369e1263ccfbd4";
    let line = |channels: &str| format!("user default on #{new} #{old} ~*{channels} +@all\n");
    assert_eq!(taken("7.0.15", Some("old"), None), line(" &*"));
    assert_eq!(taken("9.1.0", Some("old"), None), line(" &*"));
    assert_eq!(taken("6.0.16", Some("old"), None), line(""));
    assert_eq!(taken("5.0.6", Some("old"), None), "");
    assert_eq!(taken("7.0.15", None, None), "");
}

#[test]
fn a_server_that_starts_again_takes_what_the_last_one_was_told_while_the_secret_is_the_same() {
    let told = "user default on #1 #2 ~* &* +@all\nmasterauth \"new\"\n";
    let kept = taken("7.0.15", None, Some(&format!("port 6379\n{told}")));
    assert_eq!(kept, told);
    assert_eq!(taken("7.0.15", None, None), "");
}

#[test]
fn damage_before_sound_writes_is_no_end() {
    let longer = SET.replace("$5\r\n", "$5000\r\n");
    for rest in [
        format!("*3\r\n$3\r\nSET\r\nXX{SET}{SET}"),
        format!("*3\r\n$3\r\nSET\r\nXX{SET}"),
        format!("XX{SET}"),
        format!("{longer}{SET}"),
        format!("{MULTI}XX{SET}{EXEC}{SET}"),
        format!("{}{SET}{SET}", "\0".repeat(512)),
    ] {
        let before = SET.repeat(20);
        let file = format!("{before}{rest}");
        assert!(!is_end(file.as_bytes(), before.len()), "{rest:?}");
    }
    for snapshot in ["REDIS0010\u{fa}\tredis-ver", "VALKEY080\u{fa}"] {
        assert!(!is_end(snapshot.as_bytes(), 0), "{snapshot:?}");
    }
}

/// Runs a program with the functions of a script, in a directory that stands in for a pod with these files.
fn in_pod(script: &str, files: &[(&str, &str)], program: &str) -> String {
    let root = tempfile::tempdir().unwrap();
    for (name, text) in files {
        std::fs::write(root.path().join(name), text).unwrap();
    }
    let places = ["/config/server/", "/data/", "/usr/local/lib/redis/modules"];
    let script = places
        .iter()
        .fold(script.to_owned(), |text, place| text.replace(place, "./"));
    let text = format!("configuration=running.conf\n{script}\n{program}");
    let output = Command::new("sh")
        .args(["-euc", &text])
        .current_dir(root.path())
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout)
        .unwrap()
        .trim()
        .replace(".//", "")
}

#[test]
fn bundled_modules_are_loaded_on_request_and_only_once() {
    let script = include_str!("../src/templates/redis/scripts/modules.sh");
    let lines = |settings, module| {
        in_pod(
            script,
            &[("redis.conf", settings), (module, "")],
            "module_lines <redis.conf",
        )
    };
    assert_eq!(
        lines("# bundled modules\n", "rejson.so"),
        "loadmodule rejson.so"
    );
    assert_eq!(lines("# bundled modules\n", "README"), "");
    assert_eq!(lines("port 6379\n", "rejson.so"), "");
    assert_eq!(
        lines(
            "# bundled modules\nloadmodule .//rejson.so A 1\n",
            "rejson.so"
        ),
        ""
    );
}

#[test]
fn a_standby_never_replaces_unknown_data_and_a_restart_keeps_the_role() {
    let script = include_str!("../src/templates/redis/scripts/standby.sh");
    let upstream = |files: &[(&str, &str)]| in_pod(script, files, "standby_upstream");
    let (primary, data) = (("primary", "east 6379"), ("dump.rdb", "REDIS"));
    assert_eq!(upstream(&[data]), "");
    assert_eq!(upstream(&[primary]), "east 6379");
    assert_eq!(upstream(&[primary, data]), "127.0.0.1 1");
    assert_eq!(
        upstream(&[primary, data, ("midships-standby", "east 6379\n")]),
        "east 6379"
    );
    assert_eq!(
        upstream(&[primary, data, ("midships-standby", "north 6379\n")]),
        "127.0.0.1 1"
    );
    // The hook has changed the role, but the mounted ConfigMap is out of date.
    assert_eq!(upstream(&[primary, ("running.conf", "port 6379\n")]), "");
    let demoted = "replicaof west 6379\nreplica-announce-ip \"127.0.0.1\"\n";
    assert_eq!(upstream(&[("running.conf", demoted)]), "west 6379");
}

#[test]
fn a_standby_starts_with_credentials_that_no_primary_accepts() {
    let script = include_str!("../src/templates/redis/scripts/standby.sh");
    for (version, file, settings) in [
        ("5.0", "secret", "masterauth"),
        ("8.8", "secret", "masteruser"),
        ("8.8", "none", "masteruser\nmasterauth"),
    ] {
        let program =
            format!("fake() {{ echo v={version}; }}; server=fake password=secret; sync_lock_lines");
        assert_eq!(
            in_pod(script, &[(file, "")], &program).replace(" midships-sync-locked", ""),
            settings
        );
    }
}

#[test]
fn the_probe_locks_a_standby_that_its_agent_left_unlocked() {
    let script = include_str!("../src/templates/redis/scripts/standby.sh");
    for (link, expected) in [
        ("down", "config set masteruser midships-sync-locked"),
        ("up", ""),
    ] {
        let program = format!(
            r#"fake() {{ echo v=8.8; }}; ask() {{ if [ "$1" = info ]; then printf 'master_link_status:{link}\nmaster_repl_offset:7\n'; else echo "$*" >>sent; fi; }}
            server=fake password=secret; probe_standby; cat sent"#
        );
        let files = [
            ("agent", ""),
            ("secret", ""),
            ("sent", ""),
            ("running.conf", ""),
        ];
        assert_eq!(in_pod(script, &files, &program), expected);
    }
}

/// Runs a shell program as the server, with log files of 100 bytes in `logs`. It stands in for the container's first process.
fn with_log_files(directory: &Path, logs: &str, server: &str) -> std::process::Output {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/templates/redis/scripts/logs.sh");
    let program = r#". "$1"; run=. log_directory="$2"; size_of() { wc -c <"$1"; }; run_with_log_files sh -c "$3""#;
    Command::new("sh")
        .args(["-euc", program, "sh"])
        .arg(script)
        .args([logs, server])
        .current_dir(directory)
        .env("MIDSHIPS_LOG_FILE_BYTES", "100")
        .output()
        .unwrap()
}

#[test]
fn log_files_rotate_across_restarts_and_standard_output_gets_every_line() {
    let directory = tempfile::tempdir().unwrap();
    let lines = |range: std::ops::RangeInclusive<u32>| {
        range.fold(String::new(), |text, number| {
            text + &number.to_string() + "\n"
        })
    };
    for (first, last) in [(1000, 1089), (1090, 1104)] {
        let server = format!("seq {first} {last}; exit 3");
        let output = with_log_files(directory.path(), "logs", &server);
        assert_eq!(output.status.code(), Some(3));
        assert_eq!(output.stdout, lines(first..=last).as_bytes());
    }
    let logs = directory.path().join("logs");
    assert_eq!(logs.read_dir().unwrap().count(), 4);
    let read = |suffix| std::fs::read_to_string(logs.join(format!("server.log{suffix}"))).unwrap();
    assert_eq!(
        [".3", ".2", ".1", ""].map(read).concat(),
        lines(1040..=1104)
    );
}

#[test]
fn the_server_gets_sigterm_and_logs_its_shutdown_even_if_the_volume_is_unwritable() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("file"), "").unwrap();
    let server = "trap 'sleep 0.2; echo saved; exit 0' TERM; sleep 0.2; kill $PPID; for i in $(seq 100); do sleep 0.1; done; exit 9";
    let output = with_log_files(directory.path(), "file/logs", server);
    assert!(output.status.success(), "{output:?}");
    assert_eq!(output.stdout, b"saved\n");
}
