//! How HAProxy is started, and how it receives the passwords of the servers.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use crate::access::ODD;
use crate::pod::{PASSWORD, PREVIOUS, Pod, until};
use crate::{assert_has, assert_lacks};

const CONFIGURATION: &str = "config/haproxy/haproxy.cfg";

/// The entry of HAProxy's map for these passwords.
fn login(passwords: &[&str]) -> String {
    let command = |it: &&str| format!("*2\r\n$4\r\nAUTH\r\n${}\r\n{it}\r\n", it.len());
    format!(
        "login {}\n",
        hex::encode(passwords.iter().map(command).collect::<String>())
    )
}

#[test]
fn haproxy_is_given_all_passwords_whatever_characters_they_have() {
    let mut pod = Pod::new("haproxy", "");
    pod.prepare().unwrap();
    assert!(!pod.has("run/haproxy/login"));
    for (file, password, all) in [
        (PASSWORD, ODD, &[ODD][..]),
        (PREVIOUS, "hunter2", &["hunter2", ODD]),
    ] {
        pod.put(file, password);
        pod.prepare().unwrap();
        assert_eq!(pod.read("run/haproxy/login"), login(all));
    }
}

#[test]
fn haproxy_listens_on_both_families_only_with_a_global_ipv6_address() {
    for (scope, expected) in [("10", "  bind :6379\n"), ("00", "  bind :::6379 v4v6\n")] {
        let mut pod = Pod::new("haproxy", "");
        pod.install("haproxy", "exec /bin/cat $3");
        pod.put(CONFIGURATION, "  bind :6379\n");
        pod.put(
            "proc/net/if_inet6",
            format!("{:032} 02 40 {scope} 80 eth0\n", 1),
        );
        pod.spawn("run");
        assert_eq!((pod.await_exit(), &*pod.log()), (0, expected));
    }
}

#[test]
fn haproxy_is_told_of_a_new_password_until_it_accepts_that() {
    let (mut pod, socket) = (
        Pod::new("haproxy", ""),
        TcpListener::bind("127.0.0.1:0").unwrap(),
    );
    pod.install("haproxy", "echo started; exec /bin/sleep 600");
    pod.put(
        CONFIGURATION,
        format!(
            "global\n  stats socket ipv4@{} level admin\n",
            socket.local_addr().unwrap()
        ),
    );
    pod.put(PASSWORD, "hunter2");
    pod.spawn("run");
    pod.await_log("started");
    pod.put(PASSWORD, ODD);
    let expected = format!(
        "set map {} {}",
        pod.path("run/haproxy/login").display(),
        login(&[ODD])
    );
    socket.set_nonblocking(true).unwrap();
    // It accepts with an empty line.
    for response in [&*format!("Unknown command: {expected}"), "\n"] {
        let (mut accepted, mut request) = (None, String::new());
        until(|| {
            accepted = socket.accept().ok();
            accepted.is_some()
        });
        let (mut stream, _) = accepted.unwrap();
        BufReader::new(&stream).read_line(&mut request).unwrap();
        assert_eq!(request, expected);
        stream.write_all(response.as_bytes()).unwrap();
    }
    pod.await_log("HAProxy reloaded the passwords");
    assert_has(&pod.log(), "has not reloaded");
    assert_lacks(&pod.log(), &hex::encode("hunter2"));
}
