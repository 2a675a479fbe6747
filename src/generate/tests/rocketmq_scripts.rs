//! When a master of the chart `rocketmq` that has started closed is opened, by its own script and the shell of this machine.
#![cfg(test)]

use std::fs;
use std::path::Path;
use std::process::Command;

/// Lines of `/proc/net/tcp`: the ports 10911 and 10912 listen, a replica is connected to the latter, and this pod to another one's.
const LISTENING: &str = "   0: 00000000:2A9F 00000000:0000 0A 00000000:00000000\n   1: 00000000:2AA0 00000000:0000 0A 00000000:00000000\n";
const REPLICA: &str = "   2: 0A01F40A:2AA0 0B02F40A:C350 01 00000000:00000000\n";
const OUTGOING: &str = "   3: 0A01F40A:C350 0B02F40A:2AA0 01 00000000:00000000\n";
/// The mark of a master that has not listened yet, of one whose time to be opened has come, and of one for which that is far.
const JUST_STARTED: Option<&str> = Some("");
const DUE: Option<&str> = Some("1\n");
const FAR: u64 = 99_999_999_999;

/// What has come of one probe.
#[derive(Debug)]
struct Probed {
    passes: bool,
    is_told_to_open: bool,
    mark: Option<String>,
}

/// Probes a pod with these sockets and this mark, whose broker takes commands or does not.
fn probe(sockets: &[&str], mark: Option<&str>, takes_commands: bool) -> Probed {
    probe_version(None, sockets, mark, takes_commands)
}

/// The same for a pod that has recorded its version, which pods of older charts have not.
fn probe_version(
    version: Option<&str>,
    sockets: &[&str],
    mark: Option<&str>,
    takes_commands: bool,
) -> Probed {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    let generated =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts/rocketmq/scripts/opening.sh");
    let shared = fs::read_to_string(generated.with_file_name("asking.sh")).unwrap();
    let has_socket = &shared[shared.find("has_socket() {").unwrap()..];
    let script = ["/scripts/", "/var/rocketmq/", "/proc/net/", "/proc/1/fd/"]
        .iter()
        .fold(
            has_socket.to_owned() + &fs::read_to_string(generated).unwrap(),
            |text, place| text.replace(place, "./"),
        );
    let asking =
        format!("own=127.0.0.1:10911; permit() {{ : >\"permitted-$1\"; {takes_commands}; }}\n");
    fs::write(root.join("asking.sh"), asking).unwrap();
    fs::write(
        root.join("registration.sh"),
        "require_registration() { :; }",
    )
    .unwrap();
    fs::write(root.join("tcp"), sockets.concat()).unwrap();
    if let Some(mark) = mark {
        fs::write(root.join("started-closed"), mark).unwrap();
    }
    if let Some(version) = version {
        fs::write(root.join("broker-version"), format!("{version}\n")).unwrap();
    }
    let mut shell = Command::new("sh");
    let ended = shell.args(["-c", &script]).current_dir(root).output();
    Probed {
        passes: ended.unwrap().status.success(),
        is_told_to_open: root.join("permitted-6").exists(),
        mark: fs::read_to_string(root.join("started-closed")).ok(),
    }
}

#[test]
fn a_master_stays_closed_at_first_also_when_a_replica_has_just_connected() {
    for sockets in [&[][..], &[LISTENING], &[LISTENING, REPLICA]] {
        let probed = probe(sockets, JUST_STARTED, true);
        assert!(!probed.passes && !probed.is_told_to_open, "{probed:?}");
    }
}

#[test]
fn from_version_5_a_master_opens_as_soon_as_a_replica_is_connected() {
    for (version, opens) in [
        ("", false),
        ("4.9.7", false),
        ("5.0.0", true),
        ("5.5.0", true),
    ] {
        for sockets in [
            &[LISTENING][..],
            &[LISTENING, OUTGOING],
            &[LISTENING, REPLICA],
        ] {
            let probed = probe_version(Some(version), sockets, JUST_STARTED, true);
            let expected = opens && sockets.contains(&REPLICA);
            assert_eq!(
                (probed.passes, probed.is_told_to_open),
                (expected, expected),
                "{version} {sockets:?}"
            );
        }
    }
}

#[test]
fn only_a_replica_that_is_connected_brings_the_opening_forward() {
    let moment = |socket| {
        let probed = probe(&[LISTENING, socket], Some(&FAR.to_string()), true);
        probed.mark.unwrap().trim().parse::<u64>().unwrap()
    };
    assert_eq!(moment(OUTGOING), FAR);
    assert!(moment(REPLICA) < FAR);
}

#[test]
fn a_master_is_opened_when_its_time_has_come_with_a_replica_or_without() {
    for sockets in [&[LISTENING][..], &[LISTENING, REPLICA]] {
        let probed = probe(sockets, DUE, true);
        assert!(probed.passes && probed.is_told_to_open, "{probed:?}");
        assert_eq!(probed.mark, None);
    }
}

#[test]
fn a_master_that_does_not_open_has_not_started() {
    let probed = probe(&[LISTENING, REPLICA], DUE, false);
    assert!(!probed.passes && probed.mark.is_some(), "{probed:?}");
}

#[test]
fn a_probe_that_comes_before_the_mark_does_not_pass() {
    assert!(!probe(&[], None, true).passes);
}

#[test]
fn a_master_that_was_opened_once_is_left_as_it_is() {
    let probed = probe(&[LISTENING, REPLICA], None, true);
    assert!(probed.passes && !probed.is_told_to_open, "{probed:?}");
}
