//! How a starting server finds its master, or becomes the master.

use super::Pod;

const LEADS: &str = "own config set replica-priority 1; own replicaof no one";

#[test]
fn at_equal_epochs_no_sentinel_outvotes_the_others() {
    for (wrong, epoch) in [("w0", 0), ("w1", 0), ("w2", 0), ("w0", 5)] {
        let pod = Pod::new();
        pod.master("s1");
        pod.living("s2");
        for sentinel in ["w0", "w1", "w2"] {
            let master = if sentinel == wrong { "other" } else { "s1" };
            pod.sentinel(sentinel, Some((master, epoch)));
        }
        let done = pod.does(0, 1);
        assert_eq!(done, "own replicaof s1.s1-pods.domain 6379", "{wrong}");
    }
}

#[test]
fn sentinels_of_an_older_epoch_do_not_outvote_a_failover() {
    let pod = Pod::new();
    pod.master("s1");
    pod.living("s2");
    for (sentinel, report) in [("w0", ("s1", 5)), ("w1", ("s2", 5)), ("w2", ("s2", 4))] {
        pod.sentinel(sentinel, Some(report));
    }
    assert_eq!(pod.does(0, 1), "own replicaof s1.s1-pods.domain 6379");
}

#[test]
fn nobody_becomes_a_master_whom_most_sentinels_do_not_take_and_takes_its_word_back() {
    let pod = Pod::new();
    for server in ["s1", "s2"] {
        pod.starting(server, 0);
    }
    // Another server was faster with two of them.
    for sentinel in ["w1", "w2"] {
        pod.has(&format!("{sentinel}/taken"), "");
    }
    let done = pod.does(0, 1);
    assert!(!done.contains("replicaof no one"), "{done}");
    assert!(done.contains("w0 sentinel remove mymaster"), "{done}");
    assert!(!done.contains("w1 sentinel remove"), "{done}");
}

#[test]
fn without_most_sentinels_nothing_is_done() {
    let pod = Pod::new();
    for server in ["s1", "s2"] {
        pod.starting(server, 0);
    }
    for sentinel in ["w1", "w2"] {
        pod.silent(sentinel);
    }
    assert_eq!(pod.does(100, 8), "");
    pod.sentinel("w0", Some(("s1", 3)));
    pod.master("s1");
    assert_eq!(pod.does(100, 8), "");
}

#[test]
fn the_master_that_sentinels_name_is_copied_and_the_newest_choice_counts() {
    let pod = Pod::new();
    pod.starting("s1", 0);
    pod.master("s2");
    for sentinel in ["w0", "w1"] {
        pod.sentinel(sentinel, Some(("s1", 3)));
    }
    // The leader of the last choice is one, and the others have not heard of it yet.
    pod.sentinel("w2", Some(("s2", 4)));
    assert_eq!(pod.does(100, 1), "own replicaof s2.s2-pods.domain 6379");
}

#[test]
fn a_master_that_came_back_waits_while_another_server_may_be_promoted() {
    let pod = Pod::new();
    pod.living("s1");
    pod.starting("s2", 0);
    for sentinel in ["w0", "w1", "w2"] {
        pod.sentinel(sentinel, Some(("s0", 3)));
    }
    assert_eq!(pod.does(100, 3), "");
    // The Sentinels have not promoted the running replica, which has more than any volume.
    for known in [0, 100] {
        assert_eq!(pod.does(known, 6), "s1 replicaof no one");
    }
}

#[test]
fn when_all_have_started_anew_the_one_with_the_newest_data_leads() {
    let pod = Pod::new();
    for sentinel in ["w0", "w1", "w2"] {
        pod.sentinel(sentinel, Some(("s0", 3)));
    }
    for (s1, own, expected) in [
        (1000, 1000, LEADS),
        // A record is made every five seconds.
        (1010, 1000, LEADS),
        // The one that Sentinels name has old data, such as those of a volume that was brought back.
        (1100, 1000, ""),
        (1100, 0, ""),
    ] {
        pod.starting("s1", s1);
        pod.starting("s2", 900);
        assert_eq!(pod.does(own, 1), expected, "{s1} {own}");
    }
}

#[test]
fn a_silent_server_is_passed_over_only_on_evidence() {
    // The last master, the silent server, when each Sentinel last saw the master, and the data of `s0` and `s1`.
    for (master, seen, own, other, polls, expected) in [
        ("s0", [1005, 1000, 0], 1000, 1000, 3, LEADS),
        ("s0", [1005, 0, 0], 1000, 1000, 9, ""),
        ("s0", [1000, 1100, 1000], 1000, 1000, 9, ""),
        ("s0", [1000; 3], 0, 0, 9, ""),
        ("s2", [1000; 3], 1000, 900, 3, ""),
        ("s2", [1000; 3], 1000, 900, 6, LEADS),
        ("s2", [1000; 3], 1000, 0, 9, ""),
        ("s2", [1100; 3], 1000, 900, 9, ""),
        ("s1", [1000; 3], 1000, 900, 9, ""),
    ] {
        let pod = Pod::new();
        pod.starting("s1", other);
        for (sentinel, time) in ["w0", "w1", "w2"].into_iter().zip(seen) {
            pod.sentinel(sentinel, Some((master, 3)));
            if time > 0 {
                let clients = format!("id=5 name=master-seen-{time} age=1\n");
                pod.has(&format!("{sentinel}/client list"), &clients);
            }
        }
        assert_eq!(
            pod.does(own, polls),
            expected,
            "{master} {seen:?} {own} {other}"
        );
    }
}

#[test]
fn a_first_start_waits_for_each_server_that_no_job_has_found_blank() {
    for (bits, leads) in [(0, false), (2, false), (4, false), (6, true)] {
        let pod = Pod::new();
        pod.has("config/server/servers", "s0\ns-1\ns-2\n");
        pod.has(
            "own/config get cluster-announce-port",
            &format!("cluster-announce-port\n{bits}\n"),
        );
        assert_eq!(pod.does(0, 6).contains(LEADS), leads, "{bits}");
    }
}

#[test]
fn consent_names_exactly_the_awaited_pods() {
    for (words, is_accepted) in [
        ("s1 s2 --accept-data-loss", true),
        ("s1 --accept-data-loss", false),
        ("s1 s2", false),
    ] {
        let program = format!(
            ". scripts/absence.sh; ! sh scripts/start-without.sh {words}; ! is_given_up 's1 s2' why
            sh scripts/start-without.sh {words}; is_given_up 's1 s2' why
            if is_given_up s2 why || {{ stop_waiting && is_given_up 's1 s2' why; }}; then exit 1; fi"
        );
        let output = Pod::new().run(&["sh"], "s0", 0, &program);
        assert_eq!(output.status.success(), is_accepted, "{words}: {output:?}");
    }
}

#[test]
fn a_server_takes_part_when_it_is_in_step_or_named_by_most() {
    let pod = Pod::new();
    let opens = "own config set cluster-announce-port 0; own config set min-replicas-to-write 1; own config set replica-priority 100; \
                 own config set replica-serve-stale-data yes";
    pod.master("s1");
    pod.starting("s2", 0);
    for sentinel in ["w0", "w1"] {
        pod.sentinel(sentinel, Some(("s1", 3)));
    }
    pod.server("own", "role:slave\r\nmaster_host:s1.s1-pods.domain\r\nmaster_link_status:up\r\nslave_priority:0\r\n", 0);
    assert_eq!(pod.does(5, 2), opens);
    // In step with one that Sentinels do not name.
    pod.server("own", "role:slave\r\nmaster_host:s2.s2-pods.domain\r\nmaster_link_status:up\r\nslave_priority:0\r\n", 0);
    assert_eq!(pod.does(5, 2), "own replicaof s1.s1-pods.domain 6379");
    pod.server("own", "role:master\r\n", 0);
    assert_eq!(pod.does(5, 2), "");
    for sentinel in ["w0", "w1"] {
        pod.sentinel(sentinel, Some(("s0", 4)));
    }
    assert_eq!(pod.does(5, 2), opens);
    pod.has("data/midships-taken-over", "");
    assert_eq!(pod.does(5, 2), opens.replace("write 1", "write 900001"));
}

#[test]
fn what_a_server_has_known_is_as_old_as_its_data() {
    let pod = Pod::new();
    let known = |keeps: &str| {
        let program = format!(
            "MIDSHIPS_KEEPS={keeps}; . scripts/server.sh; . scripts/aof.sh; . scripts/server-of-set.sh; known_until"
        );
        let output = pod.run(&["sh"], "s0", 0, &program);
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    };
    assert_eq!(known("append-only"), "0");
    pod.has("data/midships-history", "500\n");
    assert_eq!(known("append-only"), "0");
    pod.has("data/appendonly.aof", "x");
    assert_eq!(known("append-only"), "500");
    assert_eq!(known("nothing"), "0");
    // A snapshot that was written before the record does not have what came after it.
    pod.has("data/midships-history", "9999999999\n");
    let written: u64 = known("snapshots").parse().unwrap();
    assert!(written < 9_999_999_999 && written > 1_000_000_000);
    // After a power loss, the record can be empty. The manifest is only as new as the last rewrite.
    pod.has("data/midships-history", "");
    pod.has("data/appendonlydir/appendonly.aof.manifest", "x");
    pod.has("data/appendonlydir/appendonly.aof.2.incr.aof", "x");
    pod.run(
        &["sh"],
        "s0",
        0,
        "cd data/appendonlydir; touch -d @700 *.manifest; touch -d @900 *.aof",
    );
    assert_eq!(known("append-only"), "900");
}
