//! The start of a Sentinel, and the watcher that runs beside it.

use std::fs;

use super::{Pod, shells};

#[test]
fn a_sentinel_is_who_it_was_and_knows_whom_the_release_has() {
    let pod = Pod::new();
    pod.has("run/redis/.keep", "");
    pod.has("config/password/password", "a\"b\\c d");
    let read = || fs::read_to_string(pod.root.path().join("data/sentinel.conf")).unwrap();
    let begin = |shell: &[&str]| {
        let output = pod.run(
            shell,
            "w0",
            0,
            "true >scripts/watch.sh; . scripts/sentinel.sh",
        );
        assert!(output.status.success(), "{shell:?}: {output:?}");
        read()
    };
    for shell in shells() {
        _ = fs::remove_file(pod.root.path().join("data/sentinel.conf"));
        let new = begin(&shell);
        assert!(!new.contains("sentinel monitor"), "{new}");
        assert!(new.contains("requirepass \"a\\\"b\\\\c d\"\n"), "{new}");
        let identity = new.lines().find(|line| line.starts_with("sentinel myid "));
        assert_eq!(identity.unwrap().len(), "sentinel myid ".len() + 40);

        pod.has(
            "data/sentinel.conf",
            "sentinel myid 0\nsentinel monitor mymaster s1.s1-pods.domain 6379 9\nsentinel auth-pass mymaster old\n\
             sentinel config-epoch mymaster 4\nsentinel leader-epoch mymaster 5\n\
             sentinel known-replica mymaster s0.s0-pods.domain 6379\nsentinel known-replica mymaster s7.s7-pods.domain 6379\n\
             sentinel known-sentinel mymaster w9.w9-pods.domain 26379 9999\nsentinel current-epoch 5\n",
        );
        let again = begin(&shell);
        assert!(again.contains(identity.unwrap()), "{again}");
        for line in [
            "sentinel monitor mymaster s1.s1-pods.domain 6379 2\n",
            "sentinel down-after-milliseconds mymaster 5000\n",
            "sentinel auth-pass mymaster \"a\\\"b\\\\c d\"\n",
            "sentinel config-epoch mymaster 4\n",
            "sentinel leader-epoch mymaster 5\n",
            "sentinel known-replica mymaster s0.s0-pods.domain 6379\n",
            "sentinel known-sentinel mymaster w1.w1-pods.domain 26379 ",
            "sentinel known-sentinel mymaster w2.w2-pods.domain 26379 ",
            "sentinel current-epoch 5\n",
        ] {
            assert!(again.contains(line), "{line} {again}");
        }
        for gone in ["s7", "w9", "auth-pass mymaster old"] {
            assert!(!again.contains(gone), "{gone} {again}");
        }
    }
}

#[test]
fn a_sentinel_starts_although_a_child_exits_before_its_log_filter_is_ready() {
    let pod = Pod::new();
    let script = fs::read_to_string(pod.root.path().join("scripts/sentinel.sh")).unwrap();
    let late = script.replace(
        "done <\"$spoken\" &",
        "done </dev/null\n{ sleep 0.3; timeout 10 cat \"$spoken\"; } &",
    );
    assert_ne!(late, script);
    pod.has("scripts/sentinel.sh", &late);
    pod.has("scripts/watch.sh", "");
    for shell in shells() {
        let output = pod.run(&shell, "w0", 0, ". scripts/sentinel.sh");
        assert!(output.status.success(), "{shell:?}: {output:?}");
    }
}

/// What a Sentinel tells of the master `s1`.
fn thought(flags: &str) -> String {
    format!(
        "s1.s1-pods.domain\n6379\nrunid\n1\nflags\n{flags}\nrole-reported\nmaster\nconfig-epoch\n3\n"
    )
}

#[test]
fn a_sentinel_connects_anew_when_it_goes_on_missing_a_master_that_answers() {
    let pod = Pod::new();
    let does = |flags: &str, since: &str, looks: usize| {
        pod.has("127/sentinel", &thought(flags));
        pod.has("127/sentinel master mymaster", &thought(since));
        pod.watches(&"reconnect\n".repeat(looks))
    };
    let (down, failover) = ("s_down,master", "s_down,o_down,master,failover_in_progress");
    pod.master("s1");
    assert_eq!(does(down, down, 5), "127 sentinel reset mymaster\n");
    assert_eq!(does(down, down, 4), "");
    assert_eq!(does("master", down, 5), "");
    assert_eq!(does(down, failover, 5), "");
    // It is right, and needs all that it knows for a failover.
    pod.starting("s1", 0);
    pod.master("s2");
    assert_eq!(does(down, down, 5), "");
}

#[test]
fn a_sentinel_forgets_pods_that_are_gone_unless_another_master_is_being_made() {
    let pod = Pod::new();
    let [all_well, failover] = ["master", "master,failover_in_progress"].map(thought);
    for sentinel in ["127", "w1", "w2"] {
        pod.has(&format!("{sentinel}/sentinel"), &all_well);
    }
    let does = |replica: &str, flags: &str, since: &str| {
        let known = format!("name\nx\nip\n{replica}.{replica}-pods.domain\nflags\n{flags}\n");
        pod.has("127/slaves", &known);
        pod.has("127/sentinel master mymaster", since);
        pod.watches("has_turn() { true; }; forget")
    };
    let gone = "s_down,slave,disconnected";
    assert_eq!(does("s7", gone, &all_well), "127 sentinel reset mymaster\n");
    // The release has grown, and the list of its pods has not come yet.
    assert_eq!(does("s7", "slave", &all_well), "");
    assert_eq!(does("s2", gone, &all_well), "");
    assert_eq!(does("s7", gone, &failover), "");
}

#[test]
fn a_sentinel_in_a_busy_loop_reconnects_ever_more_rarely() {
    let pod = Pod::new();
    for sentinel in ["w1", "w2"] {
        pod.sentinel(sentinel, Some(("s1", 3)));
    }
    pod.has("127/sentinel", &thought("master"));
    pod.has("127/sentinel master mymaster", &thought("master"));
    for (process, rounds, resets) in [
        ("sleep 60", 12, 0),
        ("yes", 7, 0),
        ("yes", 12, 1),
        ("yes", 45, 2),
    ] {
        let program = format!(
            "{process} >/dev/null & sentinel_process=$!; trap 'kill $sentinel_process' EXIT
            sleep 0.2; sleep() {{ true; }}; has_turn() {{ true; }}
            for round in $(seq {rounds}); do rest; ! is_spinning || forget; done"
        );
        let expected = "127 sentinel reset mymaster\n".repeat(resets);
        assert_eq!(pod.watches(&program), expected, "{process} {rounds}");
    }
}

/// Whether the watcher of `w0`, which last saw the master `s1`, skips its full round.
fn skips_round(pod: &Pod) -> bool {
    let program = "its_master=s1.s1-pods.domain read= REDISCLI_AUTH=current
        if is_still_well; then echo skipped >\"$STATE/done\"; fi; disconnect";
    let said = pod.watches(program);
    assert!(!said.contains("or "), "shells do not agree");
    !said.is_empty()
}

#[test]
fn a_sentinel_never_skips_a_round_in_which_a_majority_monitors_another_master() {
    for peers in [2_u32, 3, 4] {
        let pod = Pod::new();
        let names: Vec<String> = (0..=peers).map(|number| format!("w{number}")).collect();
        pod.has("config/server/sentinels", &names.join("\n"));
        let counts = format!("num-slaves\n2\nnum-other-sentinels\n{peers}\n");
        pod.has("127/sentinel", &(thought("master") + &counts));
        for dissent in 0..1_u32 << peers {
            for (bit, name) in names[1..].iter().enumerate() {
                let master = if dissent >> bit & 1 == 0 { "s1" } else { "s2" };
                pod.sentinel(name, Some((master, 3)));
            }
            if dissent == 0 || dissent.count_ones() * 2 > peers + 1 {
                assert_eq!(skips_round(&pod), dissent == 0, "{dissent:b} of {peers}");
            }
        }
    }
}

#[test]
fn a_sentinel_makes_a_full_round_when_its_own_report_changes() {
    let pod = Pod::new();
    pod.sentinel("w1", Some(("s1", 3)));
    let healthy =
        thought("master") + "num-slaves\n2\nnum-other-sentinels\n2\nsentinel-pass\ncurrent\n";
    for (from, to) in [
        ("", ""),
        ("s1.s1", "s2.s2"),
        ("\nmaster\n", "\ns_down,master\n"),
        ("num-slaves\n2", "num-slaves\n3"),
        ("sentinels\n2", "sentinels\n3"),
        ("current", "outdated"),
        (&healthy, "NOAUTH Authentication required.\n"),
    ] {
        pod.has("127/sentinel", &healthy.replace(from, to));
        assert_eq!(skips_round(&pod), from.is_empty(), "{to}");
    }
}

#[test]
fn an_idle_watcher_keeps_its_clients_until_something_changes() {
    for change in [
        "echo 'auth \"new\"' >127/login",
        "echo 'auth \"new\"' >w1/login",
        "echo s2.s2-pods.domain >w1/sentinel",
        "kill $clients",
    ] {
        for shell in shells() {
            let pod = Pod::new();
            pod.sentinel("w1", Some(("s1", 3)));
            let counts = "num-slaves\n2\nnum-other-sentinels\n2\n";
            pod.has("127/sentinel", &(thought("master") + counts));
            for place in ["127", "w1"] {
                pod.has(&format!("{place}/login"), r#"auth "a\"b\\c d""#);
            }
            // The change comes after the third round. From then on, the watcher gives up sooner.
            let program = format!(
                r#"sed '/^await_announced$/,$d' scripts/watch.sh >scripts/parts.sh; . scripts/parts.sh
                mkdir "$looked"; its_master=s1.s1-pods.domain read= REDISCLI_AUTH='a"b\c d'
                sleep() {{
                  if [ "$1" = 5 ]; then
                    rm "$master_seen"; echo round
                    [ "$rounds" -ne 3 ] || {change}
                  else
                    command sleep "$1"; [ "$rounds" -le 3 ] || waited=$((waited + 20))
                  fi
                }}
                idle
                for process in $(cat clients); do kill -0 "$process" 2>/dev/null || echo ended; done"#
            );
            let output = pod.run(&shell, "w0", 0, &program);
            assert_eq!(
                String::from_utf8_lossy(&output.stdout),
                "round\nround\nround\nended\nended\n",
                "{change} {shell:?}: {output:?}"
            );
            assert!(!pod.root.path().join("data/midships-master-seen").exists());
        }
    }
}

#[test]
fn a_sentinel_takes_the_previous_password_too_unless_it_was_told_otherwise() {
    let pod = Pod::new();
    pod.has("config/password/password", "new");
    pod.has("config/password/previous-password", "old");
    pod.has(
        "data/sentinel.conf",
        "sentinel monitor mymaster s1.s1-pods.domain 6379 2\n",
    );
    let begin = || {
        let program = "true >scripts/watch.sh; . scripts/sentinel.sh";
        let output = pod.run(&["sh"], "w0", 0, program);
        assert!(output.status.success(), "{output:?}");
        fs::read_to_string(pod.root.path().join("data/sentinel.conf")).unwrap()
    };
    let digests = [
        "#11507a0e2f5e69d5dfa40a62a1bd7b6ee57e6bcd85c67c9b8431b36fff21c437",
        "#cba06b5736faf67e54b07b561eae94395e774c517a7d910a54369e1263ccfbd4",
    ];
    let first = begin();
    for line in [
        "requirepass \"new\"\n".to_owned(),
        format!("user default on {} ~* &* +@all\n", digests.join(" ")),
        "sentinel auth-pass mymaster \"new\"\n".to_owned(),
        "sentinel sentinel-pass \"new\"\n".to_owned(),
    ] {
        assert!(first.contains(&line), "{line} {first}");
    }
    // It was told of the new one alone, and the Secret in the pod is still the one of before.
    let told = format!("user default on {} ~* &* +@all\n", digests[0]);
    pod.has("data/sentinel.conf", &told);
    let again = begin();
    assert!(again.contains(&told), "{again}");
    assert_eq!(again.matches("user default").count(), 1, "{again}");
}
