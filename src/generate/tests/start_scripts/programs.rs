//! What a pod says about the programs that its image lacks.

use super::*;

/// Runs a start script up to its first step, in an image that has every program except one. Returns the output and the termination message.
fn start_without(script: &str, absent: &str) -> (Output, String) {
    let charts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts");
    let (chart, name) = script.split_once('/').unwrap();
    let read = |name| fs::read_to_string(charts.join(chart).join("scripts").join(name)).unwrap();
    let start = read(name);
    let call = start.lines().find(|line| line.contains("/programs.sh "));
    let call = call.unwrap().replace(" /", " ./");
    let programs = read("programs.sh").replace("/dev/termination-log", "message");
    let programs = format!("command() {{ [ \"$2\" != {absent} ]; }}\n{programs}");
    let pod = Pod::new(&[
        ("scripts/programs.sh", &programs),
        ("etc/rabbitmq/programs.sh", &programs),
    ]);
    (pod.shell(&call), pod.read("message"))
}

#[test]
fn a_required_program_stops_the_start_and_any_other_is_named_with_its_step() {
    for (script, required, optional, step) in [
        ("rocketmq/broker.sh", "sed", "bash", "send requests"),
        ("rocketmq/controller.sh", "head", "find", "the data volume"),
        ("rocketmq/name-server.sh", "sed", "du", "size of the logs"),
        ("rocketmq/proxy.sh", "sed", "grep", "wait for a master"),
        ("rabbitmq/start.sh", "docker-entrypoint.sh", "grep", "IPv6"),
    ] {
        let (complete, _) = start_without(script, "ps");
        assert!(complete.status.success() && complete.stderr.is_empty());

        let (refused, message) = start_without(script, required);
        assert!(!refused.status.success(), "{script}");
        assert!(message.contains(&format!(": {required}.")), "{message}");

        let (warned, message) = start_without(script, optional);
        let log = String::from_utf8_lossy(&warned.stderr);
        assert!(warned.status.success() && message.is_empty(), "{script}");
        let warning = format!("WARNING: {optional} is missing");
        assert!(log.contains(&warning) && log.contains(step), "{log}");
    }
}
