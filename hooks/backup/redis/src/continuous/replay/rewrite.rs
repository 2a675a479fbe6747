//! Replaces the commands that a replica would apply differently now than the master did then.

use std::ops::Range;

use crate::connection::{put_bulk, put_header};
use crate::continuous::parser::{Command, HEAD_WORDS};

/// A deadline in the year 2999, in Unix milliseconds.
const FAR_FUTURE: &[u8] = b"32472144000000";
/// Adds a stream entry unless it exists.
const ADD_IF_MISSING: &[u8] = b"redis.pcall('XADD', KEYS[1], unpack(ARGV))";
/// Lets a consumer read one entry, if that is the next for its group. The arguments are the group, the consumer and the ID.
const READ_IF_NEXT: &[u8] = b"for _, g in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do \
    local e = g[2] == ARGV[1] and redis.pcall('XRANGE', KEYS[1], '(' .. g[8], '+', 'COUNT', 1)[1] \
    if e and e[1] == ARGV[3] then redis.call('XREADGROUP', 'GROUP', g[2], ARGV[2], 'COUNT', 1, 'NOACK', 'STREAMS', KEYS[1], '>') end end";
/// Lua passes at most 8,000 arguments.
const MAX_SCRIPT_WORDS: u64 = 7_000;

#[derive(Debug, Eq, PartialEq)]
pub(super) enum CommandPart {
    New(Vec<u8>),
    /// A byte range that is copied from the recorded command.
    Recorded(Range<u64>),
}

/// The commands that are sent in place of one recorded command, each as a list of parts.
pub(super) type ReplacementCommands = Vec<Vec<CommandPart>>;

fn new(words: &[&[u8]]) -> CommandPart {
    let mut bytes = Vec::new();
    for word in words {
        put_bulk(&mut bytes, word);
    }
    CommandPart::New(bytes)
}

fn header(words: u64) -> CommandPart {
    let mut bytes = Vec::new();
    put_header(&mut bytes, b'*', words);
    CommandPart::New(bytes)
}

/// The recorded bytes of a range of words. `None` if the range extends beyond the words that the parser keeps.
fn words(command: &Command, range: Range<usize>) -> Option<CommandPart> {
    Some(CommandPart::Recorded(
        command.start_of(range.start)?..command.start_of(range.end)?,
    ))
}

/// The recorded bytes from the word at index `first` to the end of the command.
fn rest(command: &Command, first: usize) -> Option<CommandPart> {
    Some(CommandPart::Recorded(
        command.start_of(first)?..command.length,
    ))
}

fn unchanged(command: &Command) -> Vec<CommandPart> {
    vec![CommandPart::Recorded(0..command.length)]
}

/// Returns the replacement for a command, or `None` to send it unchanged.
///
/// `time` is the command's arrival in Unix microseconds, and `version` is the version of the recorded server.
pub(super) fn rewrite(command: &Command, time: i64, version: &str) -> Option<ReplacementCommands> {
    match command.name() {
        // Drop the commands that the replay does not need. Cluster commands would fail, because the
        // temporary server has no cluster support, and a restore skips the keys of trimmed slots
        // anyway.
        b"PING" | b"REPLCONF" | b"PUBLISH" | b"SPUBLISH" | b"CLUSTER" | b"TRIMSLOTS" => {
            Some(Vec::new())
        }
        b"HPERSIST" => persist_fields(command),
        b"XADD" => add_entry(command),
        b"XCLAIM" if version.starts_with("7.0.") || version.starts_with("7.2.") => {
            count_read(command)
        }
        b"TS.INCRBY" | b"TS.DECRBY" => add_sample(command, time),
        _ => None,
    }
}

/// Postpones the fields' expiry before `HPERSIST`.
///
/// Even on a replica, Redis ignores `HPERSIST` for a field whose expiry time has passed, but still lets `HPEXPIREAT` change that
/// time.
fn persist_fields(command: &Command) -> Option<ReplacementCommands> {
    let postpone = vec![
        header(command.words.checked_add(1)?),
        new(&[b"HPEXPIREAT"]),
        words(command, 1..2)?,
        new(&[FAR_FUTURE]),
        rest(command, 2)?,
    ];
    Some(vec![postpone, unchanged(command)])
}

/// Rewrites the `XADD` of an idempotent producer, because a replica would repeat the duplicate detection by its own clock.
fn add_entry(command: &Command) -> Option<ReplacementCommands> {
    let (mut index, mut producer) = (2, None);
    loop {
        let length = match command.word(index) {
            b"NOMKSTREAM" | b"KEEPREF" | b"DELREF" | b"ACKED" => 1,
            b"MAXLEN" | b"MINID" if matches!(command.word(index + 1), b"=" | b"~") => 3,
            b"MAXLEN" | b"MINID" | b"LIMIT" | b"IDMPAUTO" => 2,
            b"IDMP" => 3,
            _ => break,
        };
        if command.word(index).starts_with(b"IDMP") {
            producer = Some(index..index + length);
        }
        index += length;
    }
    let producer = producer?;
    // Drop the command if its entry ID is still `*`. The master assigned no ID, so it had rejected
    // the entry as a duplicate.
    if command.word(index) == b"*" {
        return Some(Vec::new());
    }
    let plain = command.words.checked_sub(producer.len() as u64)?;
    let arguments = [
        words(command, 1..producer.start)?,
        rest(command, producer.end)?,
    ];
    if plain > MAX_SCRIPT_WORDS {
        return Some(vec![
            [header(plain), new(&[b"XADD"])]
                .into_iter()
                .chain(arguments)
                .collect(),
        ]);
    }
    // The recorded command restores the state of the duplicate detection. But it adds no entry if the replica still remembers an ID
    // that had expired on the master, so the script adds the entry in that case.
    let script = [header(plain + 2), new(&[b"EVAL", ADD_IF_MISSING, b"1"])];
    Some(vec![
        unchanged(command),
        script.into_iter().chain(arguments).collect(),
    ])
}

/// Advances the consumer group's read counter, from which its lag is calculated. Versions 7.0 and 7.2 replicate a first delivery
/// without that counter.
fn count_read(command: &Command) -> Option<ReplacementCommands> {
    // Match only the form in which a first delivery is replicated:
    // `XCLAIM key group consumer 0 id TIME time RETRYCOUNT 1 FORCE JUSTID LASTID id`.
    if command.words != 14 || command.word(9) != b"1" || command.word(5) != command.word(13) {
        return None;
    }
    let read = vec![
        header(7),
        new(&[b"EVAL", READ_IF_NEXT, b"1"]),
        words(command, 1..4)?,
        words(command, 5..6)?,
    ];
    Some(vec![read, unchanged(command)])
}

/// Adds the recorded arrival time to a `TS.INCRBY` or `TS.DECRBY` that has no explicit timestamp.
/// Before Redis 8.10, these commands are replicated without the timestamp that the master chose.
fn add_sample(command: &Command, time: i64) -> Option<ReplacementCommands> {
    let mut options =
        (3..HEAD_WORDS).take_while(|index| !matches!(command.word(*index), b"" | b"LABELS"));
    let replaced = match options.find(|index| command.word(*index) == b"TIMESTAMP") {
        Some(index) if command.word(index + 1) == b"*" => index..index + 2,
        Some(_) => return None,
        None => 3..3,
    };
    Some(vec![vec![
        header(command.words.checked_add(2)? - replaced.len() as u64),
        words(command, 0..replaced.start)?,
        new(&[b"TIMESTAMP", (time / 1_000).to_string().as_bytes()]),
        rest(command, replaced.end)?,
    ]])
}

/// Describes how a command such as `HSET` can be split into smaller commands. Returns the number of
/// leading words that each of them repeats, and the number of words per item.
pub(super) fn items(command: &Command) -> Option<(usize, u64)> {
    Some(match command.name() {
        b"DEL" | b"UNLINK" => (1, 1),
        b"MSET" => (1, 2),
        b"LPUSH" | b"RPUSH" | b"LPUSHX" | b"RPUSHX" | b"SADD" | b"SREM" | b"HDEL" | b"ZREM"
        | b"PFADD" => (2, 1),
        b"HSET" | b"HMSET" => (2, 2),
        b"ZADD" => {
            let is_option = |index: &usize| {
                matches!(
                    command.word(*index),
                    b"NX" | b"XX" | b"GT" | b"LT" | b"CH" | b"INCR"
                )
            };
            (2 + (2..HEAD_WORDS).take_while(is_option).count(), 2)
        }
        _ => return None,
    })
}

/// Splits a large command at `cuts`, given as word and byte counts. A replica needs about four times a command's size to apply it.
pub(super) fn split(command: &Command, cuts: &[(u64, u64)]) -> Option<ReplacementCommands> {
    let (repeated, _) = items(command).filter(|_| !cuts.is_empty())?;
    let mut from = (repeated as u64, command.start_of(repeated)?);
    let ends = cuts
        .iter()
        .copied()
        .chain([(command.words, command.length)]);
    ends.map(|to| {
        let (first, start) = std::mem::replace(&mut from, to);
        Some(vec![
            header(repeated as u64 + to.0 - first),
            words(command, 0..repeated)?,
            CommandPart::Recorded(start..to.1),
        ])
    })
    .collect()
}
