//! How HAProxy receives the passwords of the servers.

use std::fmt::Write as _;
use std::fs;

use super::{Pod, shells, write_program};

/// A password with characters that have a meaning for shells and HAProxy.
const SECRET: &str = "p \"\\ %s$x\u{e9}";

/// What a server is told of passwords, as HAProxy is given it.
fn spelt(secrets: &[&str]) -> String {
    let asked = secrets
        .iter()
        .map(|secret| format!("*2\r\n$4\r\nAUTH\r\n${}\r\n{secret}\r\n", secret.len()));
    asked
        .collect::<String>()
        .bytes()
        .fold(String::new(), |mut spelt, byte| {
            write!(spelt, "{byte:02x}").unwrap();
            spelt
        })
}

/// What a pod with HAProxy says in some shells, where one thing is said otherwise in the script.
fn said(pod: &Pod, shells: &[Vec<&str>], before: &str, after: &str) -> Vec<String> {
    let path = pod.root.path().join("scripts/haproxy.sh");
    let script = fs::read_to_string(&path).unwrap();
    let once = script.replace("while sleep 5; do", "for once in 1; do");
    fs::write(&path, once.replace(before, after)).unwrap();
    let mut all: Vec<String> = shells
        .iter()
        .map(|shell| {
            let output = pod.run(shell, "p0", 1, ". scripts/haproxy.sh");
            assert!(output.status.success(), "{shell:?}: {output:?}");
            String::from_utf8(output.stdout).unwrap()
        })
        .collect();
    all.dedup();
    fs::write(&path, script).unwrap();
    all
}

#[test]
fn haproxy_is_given_all_passwords_whatever_characters_they_have() {
    let pod = Pod::new();
    let program = "#!/bin/sh\ncat \"$STATE/run/haproxy/login\" 2>/dev/null || true\n";
    write_program(pod.root.path(), "haproxy", program);
    pod.has("config/haproxy/haproxy.cfg", "global\n");
    pod.has("run/haproxy/.keep", "");
    let login = || said(&pod, &shells(), "", "");
    assert_eq!(login(), [""]);
    pod.has("config/password/password", SECRET);
    assert_eq!(login(), [format!("login {}\n", spelt(&[SECRET]))]);
    pod.has("config/password/previous-password", "old");
    assert_eq!(login(), [format!("login {}\n", spelt(&["old", SECRET]))]);
}

#[test]
fn haproxy_is_told_of_a_new_password() {
    let pod = Pod::new();
    write_program(pod.root.path(), "haproxy", "#!/bin/sh\n");
    // It says yes by an empty line.
    write_program(
        pod.root.path(),
        "nc",
        "#!/bin/sh\necho \"$*\" >&2\ncat >&2\necho\n",
    );
    pod.has(
        "config/haproxy/haproxy.cfg",
        "global\n  stats socket ipv4@127.0.0.1:9999 level admin\n",
    );
    pod.has("run/haproxy/.keep", "");
    pod.has("config/password/password", SECRET);
    // The shell of BusyBox would take its own `nc`.
    let shell = [vec!["sh"]];
    let told = said(&pod, &shell, "watch \"$first\" &", "watch former 2>&1");
    let login = pod.root.path().join("run/haproxy/login");
    let expected = format!(
        "127.0.0.1 9999\nset map {} login {}\nHAProxy reloaded the passwords from the Secret\n",
        login.display(),
        spelt(&[SECRET])
    );
    assert_eq!(told, [expected]);
}
