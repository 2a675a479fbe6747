//! The copy of a broker's topic table.

use std::io;

use midships_pod_store::Volume;
use midships_pod_store::markers::{ABORT, CHECKPOINT, LOCK, VERSION};
use serde_json::Value;

use super::TOPICS;
use super::disk::{Disk, interrupt};
use crate::rocketmq::store::tables::{all, has_partial, mark_partial, mark_watched, restore};

const PREVIOUS: &str = "store/config/topics.json.bak";

/// A table as the broker writes it, with a topic for each letter.
fn table(names: &str) -> String {
    let entry = |name| format!("\n\t\t\"{name}\":{{\n\t\t\t\"topicName\":\"{name}\"\n\t\t}}");
    let entries: Vec<_> = names.chars().map(entry).collect();
    format!(
        "{{\n\t\"topicConfigTable\":{{{}\n\t}}\n}}",
        entries.join(",")
    )
}

fn topics(volume: &Volume) -> String {
    let found: Value = serde_json::from_str(&volume.read(TOPICS)).unwrap();
    let names = found["topicConfigTable"].as_object().unwrap().keys();
    let mut names: Vec<_> = names.map(String::as_str).collect();
    names.sort_unstable();
    names.concat()
}

fn start(volume: &Volume) -> io::Result<()> {
    mark_partial(volume, true)?;
    restore(volume, true)
}

/// A replica that has started with the topics a, b and c, and then rewritten its table.
fn rewritten(previous: &str, text: Option<&str>) -> Disk {
    let disk = Disk::with(&[(VERSION, "5.4.0\n"), (LOCK, ""), (TOPICS, &table("abc"))]);
    start(&disk).unwrap();
    disk.put(PREVIOUS, table(previous));
    match text {
        Some(text) => disk.put(TOPICS, text),
        None => disk.remove(TOPICS).unwrap(),
    }
    disk
}

#[test]
fn a_start_completes_a_table_from_any_moment_of_a_fetch() {
    for [previous, next] in [["abc", "bc"], ["bc", "c"], ["c", ""], ["", "cd"]] {
        let whole = table(next);
        for text in [
            None,
            Some(""),
            Some(&whole[..whole.len() - 1]),
            Some(&whole),
        ] {
            let (disk, is_written) = (
                interrupt(|| rewritten(previous, text), start),
                text == Some(&whole),
            );
            if previous == "abc" && !is_written {
                // The broker falls back to the previous version, which is complete.
                disk.rename(PREVIOUS, TOPICS).unwrap();
            }
            let expected = if next == "cd" && is_written {
                "abcd"
            } else {
                "abc"
            };
            assert_eq!(topics(&disk), expected, "{previous} {text:?}");
            assert!(!has_partial(&disk));
        }
    }
}

#[test]
fn a_table_is_copied_only_after_a_fetch_or_from_a_settled_master() {
    for (previous, age, is_master, is_copied) in [
        ("", 0, false, true),
        ("ab", 60, true, true),
        ("ab", 60, false, false),
        ("ab", 0, true, false),
    ] {
        let disk = rewritten(previous, Some(&table("a")));
        disk.age(TOPICS, age);
        assert_eq!(all(&disk)[0].keep(is_master).unwrap(), is_copied);
        start(&disk).unwrap();
        assert_eq!(topics(&disk), if is_copied { "a" } else { "abc" });
    }
}

#[test]
fn a_table_that_is_being_replaced_leaves_its_copy_alone() {
    for text in [None, Some(&table("ab")[..60]), Some(&table(""))] {
        let disk = rewritten("", text);
        assert!(!all(&disk)[0].keep(true).unwrap());
        start(&disk).unwrap();
        assert_eq!(topics(&disk), "abc");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_full_volume_starts_with_the_copy() {
    for left in ["bc", ""] {
        let disk = rewritten("", Some(&table(left)));
        for file in [TOPICS, "store/config/midships-whole/topics.json"] {
            std::os::unix::fs::symlink("/dev/full", disk.path(&format!("{file}.part"))).unwrap();
        }
        start(&disk).unwrap();
        assert_eq!(topics(&disk), "abc");
    }
}

#[test]
fn a_table_without_a_copy_is_marked_if_a_fetch_was_interrupted() {
    // The age of the table, and whether the broker was stopped as a master, if it was not killed two hours ago.
    for (age, stop, is_partial) in [
        (60, Some(false), true),
        (60, Some(true), false),
        (7201, None, true),
        (9000, None, false),
    ] {
        let make = || {
            let disk = Disk::with(&[
                (VERSION, "5.4.0\n"),
                (PREVIOUS, &table("ab")),
                (TOPICS, &table("b")),
                (CHECKPOINT, ""),
            ]);
            for (file, age) in [(CHECKPOINT, 7200), (PREVIOUS, age), (TOPICS, age)] {
                disk.age(file, age);
            }
            if let Some(is_master) = stop {
                mark_watched(&disk).unwrap();
                all(&disk)[0].keep_or_mark(is_master).unwrap();
            } else {
                disk.put(ABORT, "");
            }
            disk
        };
        let disk = interrupt(make, start);
        assert_eq!(
            (&*topics(&disk), has_partial(&disk)),
            ("b", is_partial),
            "{age} {stop:?}"
        );
    }
}
