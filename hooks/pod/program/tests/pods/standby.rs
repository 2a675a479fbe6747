//! The server of a standby release, and the fence of a takeover.

use crate::fake::Fake;
use crate::pod::{NONE, PASSWORD, Pod, RDB, RUNNING, until};
use crate::{assert_has, each};

const LOCKED: &str = "midships-sync-locked";

#[test]
fn a_standby_never_replaces_unknown_data_and_a_restart_keeps_the_role() {
    let (primary, data) = (
        ("config/server/primary", "east 6379"),
        ("data/dump.rdb", "keys"),
    );
    let recorded = |primary| ("data/midships-standby", primary);
    let demoted = "replicaof west 6379\nreplica-announce-ip \"127.0.0.1\"\n";
    for (files, upstream) in [
        (&[data][..], None),
        (&[primary], Some("east 6379")),
        (&[primary, data], Some("127.0.0.1 1")),
        (&[primary, data, recorded("east 6379\n")], Some("east 6379")),
        (
            &[primary, data, recorded("north 6379\n")],
            Some("127.0.0.1 1"),
        ),
        (
            &[
                data,
                recorded("east 6379\n"),
                ("config/server/takeover", ""),
            ],
            Some("east 6379"),
        ),
        // The hook has changed the role, but the mounted ConfigMap is out of date.
        (&[primary, (RUNNING, "port 6379\n")], None),
        (&[(RUNNING, demoted)], Some("west 6379")),
    ] {
        let mut pod = Pod::of_version("standalone", "7.0.15", RDB);
        for (name, text) in files {
            pod.put(name, text);
        }
        let running = pod.prepare().unwrap();
        assert_eq!(
            running.lines().find_map(|it| it.strip_prefix("replicaof ")),
            upstream,
            "{files:?}"
        );
    }
}

#[test]
fn a_standby_starts_with_credentials_that_no_primary_accepts() {
    for (version, has_password, expected) in [
        ("5.0.6", true, "masterauth "),
        ("8.8.0", true, "masteruser "),
        ("8.8.0", false, "masteruser masterauth "),
    ] {
        let mut pod = Pod::of_version("standalone", version, NONE);
        pod.put("config/server/primary", "east 6379");
        pod.put("config/server/agent", "");
        if has_password {
            pod.put(PASSWORD, "hunter2");
        }
        let running = pod.prepare().unwrap();
        let locked: String = running
            .lines()
            .filter_map(|it| it.strip_suffix(LOCKED))
            .collect();
        assert_eq!(locked, expected);
        assert!(running.ends_with(&format!("{LOCKED}\n")), "{running}");
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_standby_is_ready_once_it_has_synced_and_is_locked_when_it_loses_its_link() {
    let mut primary = Pod::new("standalone", "save \"\"\nrepl-diskless-sync-delay 0");
    primary.start_bare();
    primary.ask("SET a 1");
    let (mut pod, address) = (
        Pod::new("standalone", RDB),
        format!("127.0.0.1 {}\n", primary.port),
    );
    pod.put("config/server/primary", &address);
    pod.put("config/server/agent", "");
    pod.start();
    assert_has(&pod.exec("why-unready").1, "has not synced");
    // As the standby's agent does.
    until(|| {
        pod.ask("CONFIG SET masteruser '' masterauth ''");
        pod.passes("/ready")
    });
    assert_eq!(pod.read("data/midships-standby"), address);
    primary.kill();
    until(|| pod.ask("CONFIG GET masteruser").ends_with(LOCKED));
    assert!(pod.passes("/ready"));

    pod.ask(
        "REPLICAOF NO ONE\nCONFIG SET replica-announce-ip '' replica-priority 100\nCONFIG REWRITE",
    );
    until(|| !pod.has("data/midships-standby"));
}

#[test]
fn only_the_fence_of_a_takeover_is_applied_again_after_a_restart() {
    let cases = [
        ("*name 900001", [900_001, 900_001]),
        ("*name 1", [1, 1]),
        ("*name 0", [1, 1]),
        ("*name 999999", [1, 900_001]),
        ("*name 1000000", [1, 900_001]),
        ("*name 1900000000", [1, 900_001]),
        ("-NOAUTH Authentication required.", [1, 900_001]),
    ];
    each(cases, |(reply, expected)| {
        let found = [false, true].map(|has_marker| {
            let mut pod = Pod::of_version("standalone", "7.0.15", "min-replicas-to-write 1");
            if has_marker {
                pod.put("data/midships-taken-over", "");
            }
            let server = Fake::master();
            server.reply("CONFIG GET min-replicas-to-write", reply);
            server.serve_in(&pod);
            pod.spawn("agent");
            server.await_more("CONFIG GET min-replicas-to-write", 2);
            let running = pod.prepare().unwrap();
            let last = running
                .lines()
                .rev()
                .find_map(|it| it.strip_prefix("min-replicas-to-write "));
            last.unwrap().parse::<u32>().unwrap()
        });
        assert_eq!(found, expected, "{reply}");
    });
}
