use fastrand::Rng;

use super::*;
use crate::continuous::parser::Parser;
use crate::continuous::parser::tests::{Words, commands, encoded, parsed, seeds};

const TIME: i64 = 1_700_000_000_123_456;

/// The commands of the script, without its first `SELECT`. Checks that each batch starts with a command.
fn script_of(commands: &[Words]) -> Vec<Words> {
    let (mut writer, mut parser) = (
        ScriptWriter::new(&std::env::temp_dir(), "7.0.15", 0).unwrap(),
        Parser::default(),
    );
    for words in commands {
        let bytes = encoded(std::slice::from_ref(words));
        let mut rest = &bytes[..];
        while parser.advance(&mut rest).unwrap() {
            writer.word(&parser.command);
        }
        writer.bytes(&bytes).unwrap();
        writer.command(&parser.command, TIME).unwrap();
    }
    let (mut script, mut bytes) = (writer.finish().unwrap(), Vec::new());
    script.file.rewind().unwrap();
    script
        .file
        .take(script.length)
        .read_to_end(&mut bytes)
        .unwrap();
    let ends = script
        .batches
        .iter()
        .map(|batch| batch.start)
        .chain([script.length]);
    for end in ends {
        let (mut parser, mut start) = (Parser::default(), &bytes[..usize::try_from(end).unwrap()]);
        while parser.advance(&mut start).unwrap() {}
        assert!(parser.is_between_commands());
    }
    parsed(&bytes, &mut Rng::with_seed(0)).unwrap().split_off(1)
}

fn rewritten(text: &str) -> String {
    let words = |command: &str| {
        command
            .split(' ')
            .map(|word| word.as_bytes().to_vec())
            .collect()
    };
    let script = script_of(&text.split("; ").map(words).collect::<Vec<_>>());
    let lines = script
        .iter()
        .map(|words| String::from_utf8(words.join(&b' ')).unwrap());
    lines
        .collect::<Vec<_>>()
        .join("; ")
        .replace(FLUSH_SLOTS, "flush")
}

#[test]
fn any_commands_give_a_script_of_whole_commands() {
    let lengths = seeds().map(|mut random| script_of(&commands(&mut random)).len());
    assert!(lengths.sum::<usize>() > seeds().count());
}

#[test]
fn a_sample_without_a_timestamp_gets_the_time_of_its_arrival() {
    for (recorded, replayed) in [
        ("ts.incrby k 1", "ts.incrby k 1 TIMESTAMP 1700000000123"),
        (
            "TS.DECRBY k 1 RETENTION 5 timestamp * LABELS a b",
            "TS.DECRBY k 1 RETENTION 5 TIMESTAMP 1700000000123 LABELS a b",
        ),
        (
            "TS.INCRBY timestamp 1 LABELS timestamp 5",
            "TS.INCRBY timestamp 1 TIMESTAMP 1700000000123 LABELS timestamp 5",
        ),
        ("TS.INCRBY k 1 TIMESTAMP 5", "TS.INCRBY k 1 TIMESTAMP 5"),
    ] {
        assert_eq!(rewritten(recorded), replayed);
    }
}

#[test]
fn a_field_is_kept_from_expiring_before_it_is_persisted() {
    assert_eq!(
        rewritten("hpersist h fields 2 a b"),
        "HPEXPIREAT h 32472144000000 fields 2 a b; hpersist h fields 2 a b"
    );
}

#[test]
fn a_rejected_duplicate_is_not_added() {
    assert_eq!(
        rewritten("xadd s idmpauto p maxlen ~ 5 * n 1; xadd s 1-1 idmp *"),
        "xadd s 1-1 idmp *"
    );
}

#[test]
fn an_unfinished_transaction_is_left_out() {
    assert_eq!(
        rewritten("MULTI; INCR a; EXEC; MULTI; INCR b; CLUSTER FLUSHSLOT 1"),
        "INCR a"
    );
}

#[test]
fn a_slot_is_flushed_before_its_next_use() {
    // The key b is in slot 3300.
    assert_eq!(
        rewritten(
            "CLUSTER FLUSHSLOT 3300; INCR a; CLUSTER FLUSHSLOT 7; INCR b; CLUSTER FLUSHSLOT 9"
        ),
        "INCR a; EVAL flush 0 7 3300; INCR b; EVAL flush 0 9"
    );
    assert_eq!(
        rewritten("CLUSTER FLUSHSLOT 3300; MULTI; INCR b"),
        "EVAL flush 0 3300"
    );
}

#[test]
fn a_large_command_is_split_between_its_items() {
    let start = ["ZADD", "key", "gt", "CH"].map(|word| word.as_bytes().to_vec());
    let items: Words = (0..6_000)
        .map(|number| format!("{number:0200}").into_bytes())
        .collect();
    let pieces = script_of(&[[&start[..], &items].concat()]);
    assert!(pieces.len() > 3);
    assert!(
        pieces
            .iter()
            .all(|piece| piece.starts_with(&start) && piece.len() % 2 == 0)
    );
    assert!(
        pieces
            .iter()
            .flat_map(|piece| &piece[start.len()..])
            .eq(&items)
    );
}
