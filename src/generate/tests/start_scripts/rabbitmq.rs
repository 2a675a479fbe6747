//! The script that runs a RabbitMQ node for as long as its agent allows it.

use std::fs;
use std::path::Path;

use super::{Pod, printed};

const SCRIPT: &str = "charts/rabbitmq/scripts/start.sh";

/// The image's entrypoint and `sleep` log their calls. The server reports SIGTERM, and crashes once the file `crash` exists.
const IMAGE: &str = r#"
mkdir bin
printf '%s\n' '#!/bin/sh' 'echo sleep >>log' 'exec /bin/sleep "$@"' >bin/sleep
printf '%s\n' '#!/bin/sh' 'trap "echo stopped >>log; exit" TERM' 'echo started >>log' \
  'until [ -e crash ]; do /bin/sleep 0.05; done; exit 7' >bin/docker-entrypoint.sh
chmod +x bin/*
echo 'exit 9' >bash-env
BASH_ENV=bash-env PATH="$PWD/bin:$PATH" timeout -s KILL 60 sh -c 'echo $$ >pid; exec sh start.sh' >/dev/null 2>&1 &
container=$!
logged() { timeout 60 sh -c "until [ \"\$(grep -c $1 log)\" -ge $2 ]; do sleep 0.05; done"; }
logged started 1
"#;

/// Runs commands while the server runs, and returns the container's exit code and the log.
fn supervise(commands: &str) -> (String, String) {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let script = fs::read_to_string(source.join(SCRIPT)).unwrap();
    let script = script.replace("/run/", "./run/").replace("/etc/", "./etc/");
    let volume = "check_volume() { :; }; record_usage() { :; }; await_sound_files() { :; }";
    let pod = Pod::new(&[
        ("start.sh", &script),
        ("log", ""),
        ("run/midships/start", ""),
        ("run/midships/conf.d/.keep", ""),
        ("etc/rabbitmq/rabbitmq.conf", ""),
        ("etc/rabbitmq/programs.sh", ""),
        ("etc/rabbitmq/volume.sh", volume),
        (
            "etc/rabbitmq/memory.sh",
            "lowered_memory_limit() { false; }",
        ),
    ]);
    let ended = pod.shell(&format!(
        "{IMAGE}{commands}\nwait $container && echo 0 || echo $?"
    ));
    (printed(&ended).trim().to_owned(), pod.read("log"))
}

#[test]
fn a_running_server_is_watched_without_new_processes_and_passes_on_its_exit_code() {
    let (code, log) = supervise("sleep 2.5; touch crash");
    assert_eq!((&*code, &*log), ("7", "started\n"));
}

#[test]
fn stray_signals_do_not_end_the_container() {
    let (code, log) = supervise(
        "for signal in HUP USR1 USR2 ALRM PIPE; do kill -s $signal $(cat pid); done; sleep 1.5; kill $(cat pid)",
    );
    let events = log.replace("sleep\n", "");
    assert_eq!((&*code, &*events), ("0", "started\nstopped\n"));
}

#[test]
fn the_server_stops_and_starts_with_the_agents_file_and_ends_with_the_container() {
    let (code, log) = supervise(
        "rm run/midships/start; logged stopped 1; touch run/midships/start; logged started 2; kill $(cat pid)",
    );
    let events = log.replace("sleep\n", "");
    assert_eq!((&*code, &*events), ("0", &*"started\nstopped\n".repeat(2)));
}

#[test]
fn a_rabbitmq_node_waits_for_the_registry_of_its_metadata_store() {
    let store = "var/lib/rabbitmq/mnesia/rabbit@a/coordination/rabbit@a";
    let (member, registry) = (
        format!("{store}/RABBIT1/config"),
        format!("{store}/names.dets"),
    );
    for (files, is_damaged) in [
        (vec![], false),
        (vec![(&*member, "x"), (&*registry, "x")], false),
        (vec![(&*member, "x"), (&*registry, "")], true),
        (vec![(&*member, "x")], true),
    ] {
        let fault = Pod::new(&files).run(SCRIPT, "metadata_fault", "metadata_fault");
        assert_eq!(
            printed(&fault).contains("names.dets is missing"),
            is_damaged
        );
    }
}
