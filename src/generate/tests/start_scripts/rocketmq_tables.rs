//! The copy of a broker's topic table, in the states that the start matrix cannot time.

use super::*;

/// `table NAME...` prints a table as the broker writes it, and `names` the topics that it would load.
const PRELUDE: &str = r#"
table() {
  printf '{\n\t"topicConfigTable":{\n'
  for name; do printf '\t\t"%s":{\n\t\t\t"topicName":"%s"\n\t\t},\n' "$name" "$name"; done
  printf '\t}\n}'
}
names() { sed -n 's/.*"topicName":"\(.*\)"/\1/p' "$topics" | sort -u | tr -d '\n'; }
start() { mark_partial_tables; pause_retention; restore_tables 5.4.0; } >/dev/null
ask() { echo "brokerId=$role"; }
sleep() { touch -d '5 seconds ago' "$topics"; }
own=self role=1 topics="$config/topics.json"
mkdir -p "$config" var/rocketmq
echo 5.4.0 >"$version_record"
touch -d '1 week ago' data/store/lock
"#;

/// Runs commands on a volume, then starts the broker. Returns its topics, and whether they are marked as incomplete.
fn after(commands: &str) -> String {
    let scripts = ["store.sh", "tables.sh"].map(|name| {
        let charts = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../charts");
        fs::read_to_string(charts.join("rocketmq/scripts").join(name)).unwrap()
    });
    let scripts = scripts.concat().replace("/data/", "data/");
    let scripts = scripts.replace("/var/rocketmq", "var/rocketmq");
    let end = "start; names; ! has_partial_table || printf ' partial'";
    printed(&Pod::new(&[]).shell(&format!("{scripts}{PRELUDE}{commands}\n{end}")))
}

#[test]
fn host_path_storage_does_not_change_what_a_table_has() {
    let commands = "MIDSHIPS_DATA_NODES=p=n MIDSHIPS_POD_NAME=p MIDSHIPS_NODE=n; require_data_node brokers
        table a b c d e >$topics; start; table a b c >$topics.bak; table a b >$topics; keep_table topics.json || true";
    assert_eq!(after(commands), "abcde");
}

#[test]
fn a_start_completes_a_table_from_any_moment_of_a_fetch() {
    for interruption in [
        "table b c >$topics",
        "table >$topics",
        "table b c >$topics.bak; rm $topics",
        "table c >$topics.bak; table b c | head -c 40 >$topics",
    ] {
        let commands = format!("table a b c >$topics; start; {interruption}");
        assert_eq!(after(&commands), "abc", "{interruption}");
    }
    assert_eq!(
        after("table a b c >$topics; start; table c d >$topics"),
        "abcd"
    );
}

#[test]
fn the_watcher_outlasts_a_table_that_is_being_replaced() {
    let commands = "table a b >$topics; start; role=0; is_fetched() { mv $topics $topics.bak; false; }; keep_table topics.json || mv $topics.bak $topics";
    assert_eq!(after(commands), "ab");
}

#[test]
fn a_full_volume_starts_with_the_copy() {
    for interruption in ["table b c >$topics", "table >$topics"] {
        let commands = format!(
            "table a b c >$topics; start; {interruption}; ln -s /dev/full $copies/topics.json.new"
        );
        assert_eq!(after(&commands), "abc", "{interruption}");
    }
}

#[test]
fn a_deleted_topic_stays_deleted() {
    for deletion in [
        "table >$topics.bak; table a >$topics; keep_table topics.json",
        "role=0; mv $topics $topics.bak; table a >$topics; keep_tables",
        // An older chart has run the broker since the copy was made.
        "table a >$topics; touch -d tomorrow data/store/lock",
    ] {
        let commands = format!("table a b >$topics; start; {deletion}");
        assert_eq!(after(&commands), "a", "{deletion}");
    }
}

#[test]
fn a_table_without_a_copy_is_marked_if_a_fetch_was_interrupted() {
    let shrunk = "table a b >$topics.bak; table b >$topics";
    let killed = |table_age, broker_age| {
        format!(
            "{shrunk}; touch -d '{table_age} ago' $config/*; touch -d '{broker_age} ago' data/store/checkpoint data/store/abort"
        )
    };
    for (end, expected) in [
        (format!("{shrunk}; keep_tables"), "b partial"),
        (format!("{shrunk}; role=0; sleep; keep_tables"), "b"),
        (killed("7201 seconds", "7200 seconds"), "b partial"),
        // A master has deleted the topic long before its end.
        (killed("3 hours", "2 hours"), "b"),
    ] {
        assert_eq!(after(&end), expected, "{end}");
    }
}
