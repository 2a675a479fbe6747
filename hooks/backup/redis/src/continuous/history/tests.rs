use super::*;
use crate::continuous::parser::Parser;
use crate::continuous::parser::tests::encoded;

const SECOND: i64 = 1_000_000;

/// Searches a log of three shards. Each entry has its second, its shard and its command. Returns each event's second and shards.
fn events(search: &SearchCriteria, log: &[(i64, usize, &str)]) -> Vec<(i64, Vec<usize>)> {
    let mut finder = EventFinder {
        search,
        after: 0,
        limit: search.limit,
        events: VecDeque::new(),
        changes: vec![VecDeque::new(); 3],
        flushes: Vec::new(),
    };
    for &(second, shard, text) in log {
        let bytes = encoded(&[text
            .split(' ')
            .map(|word| word.as_bytes().to_vec())
            .collect()]);
        let (mut parser, mut rest) = (Parser::default(), &bytes[..]);
        while parser.advance(&mut rest).unwrap() {
            finder.word(shard, &parser.command);
        }
        finder
            .command(shard, LogPosition::new(second * SECOND, 0), &parser.command)
            .unwrap();
    }
    finder
        .events
        .into_iter()
        .map(|event| (event.point.time / SECOND, event.shards))
        .collect()
}

fn last_deletion(pattern: &str, log: &[(i64, usize, &str)]) -> Option<i64> {
    let keys = [pattern.to_owned()];
    let mut search = SearchCriteria::new(&keys, 1);
    search.ignores = Some(KeyChangeKind::Written);
    events(&search, log).pop().map(|(second, _)| second)
}

#[test]
fn a_slow_flush_is_one_event() {
    let slow = [
        (1, 2, "FLUSHALL"),
        (40, 2, "FLUSHALL"),
        (200, 1, "DEL a"),
        (300, 0, "FLUSHALL"),
        (700, 1, "flushall"),
    ];
    assert_eq!(
        events(&SearchCriteria::new(&[], 9), &slow),
        [(1, vec![0, 1, 2])]
    );
    assert_eq!(last_deletion("*", &slow), Some(1));
    let slots = [
        (1, 0, "CLUSTER FLUSHSLOT 1"),
        (2, 1, "CLUSTER FLUSHSLOT 9000"),
        (50, 0, "CLUSTER FLUSHSLOT 2"),
    ];
    assert_eq!(
        events(&SearchCriteria::new(&[], 9), &slots),
        [(1, vec![0, 1])]
    );
}

#[test]
fn separate_flushes_stay_separate() {
    let log =
        [1, 2, 3, 4, 5, 6].map(|second: u8| (second.into(), usize::from(second % 3), "FLUSHALL"));
    assert_eq!(
        events(&SearchCriteria::new(&[], 9), &log),
        [(1, vec![0, 1, 2]), (4, vec![0, 1, 2])]
    );
    let apart = [
        (1, 0, "FLUSHALL"),
        (100, 0, "FLUSHALL"),
        (900, 1, "FLUSHALL"),
    ];
    assert_eq!(events(&SearchCriteria::new(&[], 9), &apart).len(), 3);
}

#[test]
fn a_key_is_found_at_any_position_and_length() {
    let long = "k".repeat(5_000);
    let many = format!("DEL {}{long}", "other ".repeat(500));
    assert_eq!(
        last_deletion(&long, &[(1, 0, &many), (2, 0, "DEL other")]),
        Some(1)
    );
}

#[test]
fn the_deletions_of_a_restore_are_not_events() {
    let log = [
        (1, 0, "DEL prices"),
        (2, 0, "RENAMENX prices midships:restoring:{1}:a"),
        (3, 0, "UNLINK midships:restoring:{1}:a"),
        (4, 0, "RENAME midships:restoring:{1}:a prices"),
    ];
    assert_eq!(last_deletion("*", &log), Some(1));
}
