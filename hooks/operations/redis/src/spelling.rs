//! Normalizes setting values, because `CONFIG GET` may format a value differently from the
//! configuration file.

use std::collections::{BTreeMap, BTreeSet};

use midships_model::redis::directives::amount;
use midships_model::redis::settings::ONLINE;

/// The output buffer limits, with one group of values per client class.
const BUFFERS: &str = "client-output-buffer-limit";
/// The keyspace notification classes, with one letter per class.
const EVENTS: &str = "notify-keyspace-events";
/// The `notify-keyspace-events` letter that stands for all event classes. `ALL_CLASSES` lists the
/// classes that it includes in every Redis version.
const ALL: char = 'A';
const ALL_CLASSES: &str = "g$lshzxe";
/// The keyspace event classes that the letter `A` includes only in some Redis versions.
const LATER_CLASSES: &str = "td";
/// The number of words per client class in `client-output-buffer-limit`: the class name and three
/// limits.
const WORDS_OF_A_KIND: usize = 4;

/// Whether the `found` value of a setting is equivalent to the `wanted` one.
#[must_use]
pub fn is_same(name: &str, wanted: &str, found: &str) -> bool {
    match name {
        BUFFERS => buffers(wanted) == buffers(found),
        EVENTS => events(wanted) == events(found),
        _ => words(wanted) == words(found),
    }
}

/// The value to send with `CONFIG SET`. Buffer limits list every client class, because an omitted
/// class would keep its current limits.
#[must_use]
pub(crate) fn told(name: &str, wanted: &str) -> String {
    if name != BUFFERS {
        return wanted.to_owned();
    }
    let kinds = buffers(wanted);
    let kinds = kinds
        .iter()
        .map(|(kind, limits)| format!("{kind} {}", limits.join(" ")));
    kinds.collect::<Vec<_>>().join(" ")
}

/// Parses a size in Redis's notation, such as `100mb`, into bytes.
#[must_use]
pub fn bytes(text: &str) -> Option<i128> {
    amount(text)
}

/// Splits a value into lowercase words, with sizes converted to bytes.
fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(word).collect()
}

fn word(text: &str) -> String {
    let small = text.to_ascii_lowercase();
    amount(&small).map_or(small, |amount| amount.to_string())
}

/// The limits of each client class, with defaults for the classes that `text` omits.
fn buffers(text: &str) -> BTreeMap<String, Vec<String>> {
    let otherwise = ONLINE.iter().find(|(key, _)| *key == BUFFERS);
    let otherwise = words(otherwise.map_or("", |(_, text)| text));
    let set = words(text);
    let kinds = otherwise
        .chunks(WORDS_OF_A_KIND)
        .chain(set.chunks(WORDS_OF_A_KIND));
    let limits = kinds.filter_map(|kind| {
        let (name, limits) = kind.split_first()?;
        // Normalize the client class `replica` to `slave`, which every Redis version accepts.
        let name = if name == "replica" { "slave" } else { name };
        Some((name.to_owned(), limits.to_vec()))
    });
    limits.collect()
}

/// Parses a `notify-keyspace-events` value into event classes. A complete set is reduced to the
/// letter `A`, because Redis versions differ in which classes `A` includes.
fn events(text: &str) -> BTreeSet<char> {
    let mut letters: BTreeSet<char> = text.chars().collect();
    let has_all = ALL_CLASSES.chars().all(|class| letters.contains(&class));
    if has_all || letters.contains(&ALL) {
        letters.retain(|letter| !ALL_CLASSES.contains(*letter) && !LATER_CLASSES.contains(*letter));
        letters.insert(ALL);
    }
    letters
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What was written, and what a server of some version tells of it.
    #[test]
    fn what_was_written_is_known_again() {
        for (name, wanted, found) in [
            ("maxmemory", "614mb", "643825664"),
            ("auto-aof-rewrite-min-size", "64mb", "67108864"),
            ("hll-sparse-max-bytes", "3k", "3000"),
            ("list-max-ziplist-size", "-2", "-2"),
            ("loglevel", "NOTICE", "notice"),
            ("save", "3600 1  300 100", "3600 1 300 100"),
            ("save", "", ""),
            ("notify-keyspace-events", "KEA", "AKE"),
            ("notify-keyspace-events", "Ex", "xE"),
            ("notify-keyspace-events", "g$lshzxetE", "AE"),
            (
                "client-output-buffer-limit",
                "replica 256mb 64mb 60",
                "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60",
            ),
        ] {
            assert!(is_same(name, wanted, found), "{name}: {wanted}, {found}");
        }
    }

    #[test]
    fn what_is_another_value_is_told_apart() {
        for (name, wanted, found) in [
            ("maxmemory", "614mb", "614"),
            ("hz", "10", "100"),
            ("save", "3600 1", ""),
            ("notify-keyspace-events", "E", "xE"),
            ("notify-keyspace-events", "KEA", "g$lKE"),
            (
                "client-output-buffer-limit",
                "pubsub 64mb 8mb 60",
                "normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60",
            ),
        ] {
            assert!(!is_same(name, wanted, found), "{name}: {wanted}, {found}");
        }
    }

    #[test]
    fn a_server_is_told_all_parts_of_a_setting() {
        assert_eq!(
            told("client-output-buffer-limit", "pubsub 64mb 8mb 60"),
            "normal 0 0 0 pubsub 67108864 8388608 60 slave 268435456 67108864 60"
        );
        assert_eq!(told("maxmemory", "614mb"), "614mb");
    }
}
