//! How a terminating master hands over its role.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, panic, thread};

use super::{Pod, shells};

const IN_SYNC: &str =
    "role:slave\r\nmaster_link_status:up\r\nslave_repl_offset:100\r\nslave_priority:100\r\n";
const FAILOVER: &str = "w0 sentinel failover mymaster\n";
const PAUSE: &str = "own client pause 3600000 write\n";
const HOLD: &str = "own config set min-replicas-max-lag 0\n";
const DEMOTE: &str = "own config set port 0\nown config set tls-port 0\n\
                      own config set replica-read-only yes\nown config set replica-priority 0\n\
                      own replicaof 127.0.0.1 1\nown client kill type normal\n\
                      own client kill type pubsub\nown client kill type slave\n";

/// The master `s0`, whose Sentinels would promote `s2`.
fn terminating_master() -> Pod {
    let pod = Pod::new();
    for sentinel in ["w0", "w1", "w2"] {
        pod.sentinel(sentinel, Some(("s0", 3)));
    }
    pod.server("own", "role:master\r\nmaster_repl_offset:100\r\n", 0);
    for server in ["s1", "s2"] {
        pod.server(server, IN_SYNC, 0);
    }
    pod.has(
        "promoted",
        "s2.s2-pods.domain\n6379\nname\nmymaster\nconfig-epoch\n4\n",
    );
    pod
}

/// The commands that the preStop hook sends to change something.
fn pre_stop(pod: &Pod, shell: &[&str]) -> String {
    let output = pod.run(shell, "s0", 0, ". scripts/leave.sh");
    assert!(output.status.success(), "{shell:?}: {output:?}");
    fs::read_to_string(pod.root.path().join("done")).unwrap_or_default()
}

#[test]
fn a_master_that_stops_holds_writers_up_before_a_sentinel_promotes_another_one() {
    for shell in shells() {
        let pings = "own config set repl-ping-replica-period 3600\n";
        let expected = format!("{pings}{PAUSE}{FAILOVER}{HOLD}{DEMOTE}w0 has ended the failover\n");
        let done = pre_stop(&terminating_master(), &shell);
        assert_eq!(done, expected, "{shell:?}");
        let replica = terminating_master();
        replica.server("own", IN_SYNC, 0);
        assert_eq!(pre_stop(&replica, &shell), "", "{shell:?}");
    }
}

#[test]
fn a_master_fails_over_even_if_its_replicas_never_catch_up() {
    let pod = terminating_master();
    pod.server("own", "role:master\r\nmaster_repl_offset:101\r\n", 0);
    let rejecting = "min-replicas-to-write\n1000000\n";
    pod.has("own/config get min-replicas-to-write", rejecting);
    let done = pre_stop(&pod, &shells()[0]);
    let expected = format!("{PAUSE}{FAILOVER}{DEMOTE}w0 has ended the failover\n");
    assert!(done.ends_with(&expected), "{done}");
}

#[test]
fn a_master_rejects_writes_until_the_leader_knows_a_replica_with_all_of_them() {
    for (offset, waits) in [(101, false), (100, true)] {
        let pod = terminating_master();
        pod.server("own", "role:master\r\nmaster_repl_offset:101\r\n", 0);
        let replicas = format!("info-refresh\n300\nslave-repl-offset\n{offset}\n");
        pod.has("w0/slaves", &replicas);
        let done = pre_stop(&pod, &shells()[0]);
        assert_eq!(
            done.contains("min-replicas-to-write 1000000"),
            waits,
            "{offset}"
        );
    }
}

#[test]
fn a_master_without_a_write_pause_pauses_all_clients_and_stops_after_the_promotion() {
    for shell in shells() {
        let pod = terminating_master();
        pod.has("own/unsupported", "ERR syntax error\n");
        let done = pre_stop(&pod, &shell);
        let expected = format!("own client pause 3600000\n{FAILOVER}");
        assert!(done.ends_with(&expected), "{shell:?}: {done}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn no_client_reaches_a_master_that_waits_for_the_end_of_its_failover() {
    let pod = terminating_master();
    let socket = pod.root.path().join("run/redis/redis.sock");
    let free = TcpListener::bind("127.0.0.1:0").unwrap().local_addr();
    let address = free.unwrap();
    let mut server = Command::new("redis-server")
        .args(["--bind", "127.0.0.1", "--port", &address.port().to_string()])
        .args(["--save", "", "--unixsocket", socket.to_str().unwrap()])
        .current_dir(pod.root.path())
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    while !socket.exists() {
        assert_eq!(server.try_wait().unwrap(), None);
        thread::sleep(Duration::from_millis(20));
    }
    let observed = panic::catch_unwind(|| {
        let mut publisher = TcpStream::connect(address).unwrap();
        let timeout = Some(Duration::from_secs(10));
        publisher.set_read_timeout(timeout).unwrap();
        publisher
            .write_all(b"client pause 60000 write\r\npublish channel held\r\n")
            .unwrap();
        let done = pre_stop(&pod, &shells()[0]);
        assert!(done.ends_with("w0 has ended the failover\n"), "{done}");
        let mut replies = String::new();
        publisher.read_to_string(&mut replies).unwrap();
        assert_eq!(replies, "+OK\r\n", "only the pause is acknowledged");
        let error = TcpStream::connect(address).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::ConnectionRefused);
    });
    server.kill().unwrap();
    server.wait().unwrap();
    assert!(observed.is_ok());
}
