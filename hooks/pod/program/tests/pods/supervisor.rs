//! The first process: signals, exit statuses, probes and log files.

use std::io::Write;
use std::net::TcpStream;
use std::time::Duration;

use rustix::process::{Signal, kill_process};

use crate::pod::{AOF, NONE, Pod, RDB, converse, encoded, until};
use crate::{assert_has, assert_lacks};

/// A pod whose server is a shell script.
fn with_server(role: &'static str, script: &str) -> Pod {
    let pod = Pod::new(role, NONE);
    let version = "[ $1 != --version ] || { echo Redis server v=7.0.15; exit; }";
    pod.install("redis-server", &format!("{version}\n{script}"));
    pod
}

#[test]
#[ignore = "needs redis-server"]
fn a_killed_agent_is_restarted_and_affects_neither_the_server_nor_its_readiness() {
    let mut pod = Pod::new("standalone", NONE);
    pod.start();
    pod.ask("SET only in-memory");
    for signal in [Signal::KILL, Signal::TERM] {
        let agent = pod.child("agent").unwrap();
        kill_process(agent, signal).unwrap();
        until(|| {
            assert!(pod.passes("/ready") && pod.passes("/alive"));
            pod.child("agent").is_some_and(|next| next != agent)
        });
    }
    pod.ask("CONFIG SET min-replicas-to-write 900000");
    until(|| pod.has("data/midships-taken-over"));
    assert_eq!(pod.ask("GET only"), "in-memory");
    pod.stop();
}

#[test]
fn the_exit_status_is_that_of_the_server() {
    for (script, status) in [("exit 0", 0), ("exit 3", 3), ("kill -9 $$", 137)] {
        let mut pod = with_server("standalone", script);
        pod.spawn("run");
        assert_eq!(pod.await_exit(), status);
    }
}

#[test]
#[ignore = "needs redis-server"]
fn sigterm_lets_the_server_save() {
    let mut pod = Pod::new("standalone", RDB);
    pod.start();
    pod.ask("SET last write");
    pod.stop();
    pod.start();
    assert_eq!(pod.ask("GET last"), "write");
}

#[test]
fn a_start_that_waits_is_alive_but_not_ready_and_ends_at_sigterm() {
    let mut pod = Pod::of_version("standalone", "7.0.15", AOF);
    pod.put("data/midships-has-aof", "");
    pod.try_start().unwrap_err();
    assert!(pod.passes("/alive") && !pod.passes("/ready"));
    until(|| pod.exec("why-unready").1.contains("[data-damaged salvage]"));
    assert_eq!(pod.exec("why-unready").0, 1);
    pod.terminate();
    assert_eq!(pod.await_exit(), 143);
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_that_loads_is_alive_but_not_ready() {
    let mut pod = Pod::new("standalone", AOF);
    // It responds after every thousand commands.
    pod.put(
        "data/appendonly.aof",
        encoded(&["DEBUG SLEEP 0.001"]).repeat(200_000),
    );
    pod.spawn("run");
    until(|| pod.exec("why-unready").1.starts_with("LOADING"));
    assert!(pod.passes("/alive") && !pod.passes("/ready"));
    assert_has(&pod.ask("PING"), "LOADING");
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_that_rejects_commands_is_alive() {
    let mut pod = Pod::new("standalone", "save \"\"\nlua-time-limit 10");
    pod.start();
    let mut client = TcpStream::connect(("127.0.0.1", pod.port)).unwrap();
    assert_eq!(converse(&client, "CONFIG SET maxclients 1").unwrap(), "OK");
    let refused = TcpStream::connect(("127.0.0.1", pod.port)).unwrap();
    let refusal = crate::pod::receive(&mut std::io::BufReader::new(refused));
    assert_has(&refusal.unwrap()[0], "max number of clients");
    assert!(pod.passes("/alive") && pod.passes("/ready"));

    converse(&client, "CONFIG SET maxclients 100").unwrap();
    client.write_all(b"EVAL 'while true do end' 0\r\n").unwrap();
    until(|| pod.ask("PING").starts_with("BUSY"));
    assert!(pod.passes("/alive"));
}

#[test]
#[ignore = "needs redis-server"]
fn a_frozen_server_is_neither_alive_nor_ready_and_recovers_even_at_its_client_limit() {
    let mut pod = Pod::new("standalone", NONE);
    pod.start();
    let client = TcpStream::connect(("127.0.0.1", pod.port)).unwrap();
    assert_eq!(converse(&client, "CONFIG SET maxclients 1").unwrap(), "OK");
    assert_eq!(pod.exec("why-unready"), (0, String::new()));
    let server = pod.child("redis-server").unwrap();
    kill_process(server, Signal::STOP).unwrap();
    until(|| !pod.passes("/ready"));
    assert_has(&pod.exec("why-unready").1, "does not respond");
    assert!(!pod.passes_within("/alive", Duration::from_secs(3)));
    kill_process(server, Signal::CONT).unwrap();
    until(|| pod.passes("/alive") && pod.passes("/ready"));
    // The agent notices this only if it has kept its connection.
    converse(&client, "CONFIG SET min-replicas-to-write 900000").unwrap();
    until(|| pod.has("data/midships-taken-over"));
}

#[test]
fn log_files_rotate_across_restarts_and_standard_output_gets_every_line() {
    let lines = |first: u32, last| {
        (first..=last)
            .map(|it| it.to_string() + "\n")
            .collect::<String>()
    };
    let mut pod = with_server(
        "standalone",
        "while read -r line; do echo $line; done <../lines; exit 3",
    );
    pod.set("LOG_FILE_BYTES", "100");
    for (first, last) in [(1000, 1089), (1090, 1104)] {
        pod.put("lines", lines(first, last));
        pod.spawn("run");
        assert_eq!(pod.await_exit(), 3);
        assert_has(&pod.log(), &lines(first, last));
    }
    assert_eq!(pod.path("data/logs").read_dir().unwrap().count(), 4);
    let kept = [".3", ".2", ".1", ""].map(|it| pod.read(&format!("data/logs/server.log{it}")));
    assert_eq!(kept.concat(), lines(1040, 1104));
}

#[test]
#[ignore = "needs redis-server"]
fn the_shutdown_is_logged_even_if_the_log_files_cannot_be_written() {
    let mut pod = Pod::new("standalone", NONE);
    pod.set("LOG_FILE_BYTES", "100");
    pod.put("data/logs", "not a directory");
    pod.start();
    pod.stop();
    assert_has(&pod.log(), "bye bye");
}

#[test]
fn the_password_that_an_old_sentinel_logs_is_cut_off() {
    let mut pod = with_server("sentinel", "echo +set master mymaster auth-pass hunter2");
    pod.set("LOG_FILE_BYTES", "1000");
    pod.spawn("run");
    assert_eq!(pod.await_exit(), 0);
    assert_has(&pod.log(), "+set master mymaster\n");
    assert_lacks(&pod.log(), "hunter2");
    assert_eq!(pod.read("data/logs/server.log"), "+set master mymaster\n");
}
