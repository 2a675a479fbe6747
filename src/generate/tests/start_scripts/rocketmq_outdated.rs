//! The check of a master's volume against its replica, with the times and versions that the start matrix does not have.

use super::*;

/// A master whose log ends at 100, and whose replica responds with `$end`, `$link` and `$setting`. The first wait ends the script.
const PRELUDE: &str = r#"
MIDSHIPS_BROKER_ID=0 MIDSHIPS_HOST=r-master.ns MIDSHIPS_POD_NAME=r-master-0 link='' setting=''
mkdir -p data/store/commitlog data/store/config
printf '%0100d' 1 >data/store/commitlog/00000000000000000000
truncate -s 4096 data/store/commitlog/00000000000000000000
echo lock >data/store/lock
ended() { ended=$(($(date +%s) - $1)); touch -d "@$ended" data/store/lock data/store/checkpoint; }
connected() { link="\"haClientRuntimeInfo\":{\"lastWriteTimestamp\":$((ended + $1))000,\"masterAddr\":\"m:1\"}"; }
restarted() { link='"haClientRuntimeInfo":{}' setting="midshipsLastMessage=$((ended + $1))"; }
log_end() { echo "$end"; }
ask() { if [ "$2" = 907 ]; then echo "$link"; else echo "$setting"; fi; }
is_given_up() { echo "$2" | cut -d ' ' -f 2; exit; }
stop_waiting() { :; }
"#;

/// Returns `starts`, or whether the replica `may` have, or does `have`, newer data.
fn outcome(commands: &str) -> String {
    let scripts = ["store.sh", "outdated.sh"].map(|name| {
        let charts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts");
        fs::read_to_string(charts.join("rocketmq/scripts").join(name)).unwrap()
    });
    let scripts = scripts.concat().replace("/data/", "data/");
    let scripts = scripts.replace("/config/brokers/", "");
    let pod = Pod::new(&[("replicas", "r-replica-1.ns:1\n")]);
    let end = "note_last_run; await_newer_peers; echo starts";
    printed(&pod.shell(&format!("{scripts}{PRELUDE}{commands}\n{end}")))
}

#[test]
fn a_master_waits_only_for_a_replica_that_may_have_outlived_its_volume() {
    for (commands, expected) in [
        ("ended 60; end=", "starts"),
        ("ended 3600; end=", "may"),
        ("ended 3600; end=0", "starts"),
        ("ended 3600; end=100; connected 3000", "starts"),
        ("ended 3600; end=300; connected 3000", "have"),
        ("ended 3600; end=5000; restarted 3000", "have"),
        // A power loss has left the last messages only on the replica.
        ("ended 3600; end=300; connected 30", "starts"),
        ("ended 3600; end=300; restarted 5", "starts"),
        // Version 4 reports no time.
        ("ended 3600; end=300", "have"),
        // The hook has restored the store.
        ("ended 3600; end=; rm data/store/lock", "starts"),
    ] {
        assert_eq!(outcome(commands).trim(), expected, "{commands}");
    }
}

#[test]
fn a_repeated_start_does_not_make_a_volume_current() {
    let commands = "ended 7200; end=300; connected 3000; note_last_run; pause_retention >&2";
    assert_eq!(outcome(commands).trim(), "have");
}

#[test]
fn an_in_sync_broker_waits_only_for_the_other_in_sync_brokers() {
    // Brokers 1 and 2 of three are in sync. `$noted` has the other brokers that have returned.
    let group = r#"
MIDSHIPS_BROKER_ID='' MIDSHIPS_BROKER=g MIDSHIPS_GROUP_HOSTS=b- MIDSHIPS_HOST=b-1.ns end=''
printf 'b-%s.ns\n' 1 2 3 >masters; echo names >name-servers; echo 'c#g#1' >data/store/brokerIdentity
ended 3600
member() { printf '{"alive":false,"brokerAddress":"%s:1","brokerId":%s}' "$(printf "$address" "$1")" "$1"; }
await_leader() { elections="{\"inSyncReplicas\":[$(member 1),$(member 2)],\"notInSyncReplicas\":[$(member 3)]}"; }
can_ask_controllers() { :; }
is_leaderless() { :; }
ask() { for peer in $noted; do echo "{\"$peer\":\"$ended/$(date +%s)\",}"; done; }
is_given_up() { echo "$1"; exit; }"#;
    for (commands, expected) in [
        ("address=b-%s.ns noted=b-2.ns", "starts"),
        ("address=b-%s.ns noted=", "b-2-0"),
        ("address=192.0.2.%s noted=b-2.ns", "starts"),
        ("address=192.0.2.%s noted=", "b-2-0 b-3-0"),
    ] {
        assert_eq!(
            outcome(&format!("{group}\n{commands}")).trim(),
            expected,
            "{commands}"
        );
    }
}
