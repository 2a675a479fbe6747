//! What a pod says about the programs that its image lacks.

use super::*;

/// Runs the start script's first step in an image that has every program except one. Returns the output and the termination message.
fn start_without(absent: &str) -> (Output, String) {
    let scripts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts/rabbitmq/scripts");
    let read = |name| fs::read_to_string(scripts.join(name)).unwrap();
    let start = read("start.sh");
    let call = start.lines().find(|line| line.contains("/programs.sh "));
    let call = call.unwrap().replace(" /", " ./");
    let programs = read("programs.sh").replace("/dev/termination-log", "message");
    let programs = format!("command() {{ [ \"$2\" != {absent} ]; }}\n{programs}");
    let pod = Pod::new(&[("etc/rabbitmq/programs.sh", &programs)]);
    (pod.shell(&call), pod.read("message"))
}

#[test]
fn a_required_program_stops_the_start_and_any_other_is_named_with_its_step() {
    let (complete, _) = start_without("ps");
    assert!(complete.status.success() && complete.stderr.is_empty());

    let (refused, message) = start_without("docker-entrypoint.sh");
    assert!(!refused.status.success());
    assert!(message.contains(": docker-entrypoint.sh."), "{message}");

    let (warned, message) = start_without("grep");
    let log = String::from_utf8_lossy(&warned.stderr);
    assert!(warned.status.success() && message.is_empty());
    assert!(
        log.contains("WARNING: grep is missing") && log.contains("IPv6"),
        "{log}"
    );
}
