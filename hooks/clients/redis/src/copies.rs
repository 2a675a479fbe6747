//! Keys of which two servers have a copy: whether both are the same, and how one is kept beside the other.

use redis::{Pipeline, Value};

use crate::connection::{Answer, CallError, Connection};
use crate::replies::bytes;
use crate::slots::slot_of;

/// The keys that are compared at a time. Their whole contents are read.
const KEYS_AT_ONCE: usize = 10;
/// By how much the times to live of the same copy may differ, in milliseconds: they are asked for one after the other.
const SAME_TIME: i64 = 1_000;
/// The time to live of a key that there is not.
const NO_KEY: i64 = -2;
/// What stands in the name of a copy that is kept, after the name of its key and before its checksum.
const FORMER: &str = ":former-copy:";

/// One server's copy of a key.
#[derive(Debug, PartialEq)]
pub(crate) struct Copy {
    /// The content, as a server writes it down.
    dump: Vec<u8>,
    /// The time to live in milliseconds, -1 without one.
    time: i64,
}

/// Those of some keys of which both servers have copies that are not the same, with the target's copies. The target must take their slots
/// for being on their way to it.
pub(crate) async fn differing(
    from: &mut Connection,
    to: &mut Connection,
    names: Vec<Vec<u8>>,
) -> Result<Vec<(Vec<u8>, Copy)>, CallError> {
    let on_both = held(to, held(from, names, false).await?, true).await?;
    let mut differing = Vec::new();
    for some in on_both.chunks(KEYS_AT_ONCE) {
        let ours = copies(from, some, false).await?;
        let theirs = copies(to, some, true).await?;
        for (name, both) in some.iter().zip(ours.into_iter().zip(theirs)) {
            if let (Some(ours), Some(theirs)) = both
                && !is_same(from, to, name, &ours, &theirs).await?
            {
                differing.push((name.clone(), theirs));
            }
        }
    }
    Ok(differing)
}

/// Those of some keys that a server does not deny having, found in one go and without contents.
async fn held(
    server: &mut Connection,
    names: Vec<Vec<u8>>,
    is_importing: bool,
) -> Result<Vec<Vec<u8>>, CallError> {
    let times = asked(server, &["PTTL"], &names, is_importing).await?;
    let left = names.into_iter().zip(times).filter(|(_, time)| match time {
        Ok(time) => *time != Value::Int(NO_KEY),
        Err(refusal) => refusal.code != "ASK",
    });
    Ok(left.map(|(name, _)| name).collect())
}

/// Keeps copies of keys on the server that has them, under other names in the same slots; returns the keys for which there is none. The
/// slots must be on their way to the server.
pub(crate) async fn keep(
    server: &mut Connection,
    copies: Vec<(Vec<u8>, Copy)>,
) -> Result<Vec<Vec<u8>>, CallError> {
    let mut commands = Pipeline::new();
    let mut left = Vec::new();
    for (name, copy) in copies {
        let Some(other) = other_name(&name, &copy.dump) else {
            left.push(name);
            continue;
        };
        commands.cmd("ASKING");
        // Here 0 is no time to live.
        let time = if copy.time < 0 { 0 } else { copy.time.max(1) };
        let command = commands.cmd("RESTORE").arg(other).arg(time);
        // The same copy may have been kept before.
        command.arg(copy.dump).arg("REPLACE");
    }
    server.send_all(&commands).await?;
    Ok(left)
}

/// Another name in the slot of a key, which tells the copy from others: what a server writes down of a key ends with a checksum of eight
/// bytes. None for a key with a closing brace that does not set its slot. Source: `createDumpPayload` in `cluster.c`.
fn other_name(name: &[u8], dump: &[u8]) -> Option<Vec<u8>> {
    let checksum = u64::from_le_bytes(*dump.last_chunk()?);
    let end = format!("{FORMER}{checksum:016x}");
    let as_it_is = [name, end.as_bytes()].concat();
    let in_braces = [b"{", name, b"}", end.as_bytes()].concat();
    let mut names = [as_it_is, in_braces].into_iter();
    names.find(|other| slot_of(other) == slot_of(name))
}

/// Adds a question for a key, where the server is one that keys are on their way to.
fn ask(commands: &mut Pipeline, words: &[&str], name: &[u8], is_importing: bool) {
    if is_importing {
        commands.cmd("ASKING");
    }
    let mut rest = words.iter();
    if let Some(command) = rest.next() {
        let command = commands.cmd(command);
        command.arg(name);
        rest.for_each(|word| {
            command.arg(word);
        });
    }
}

/// Asks the same of several keys; an answer to each.
async fn asked(
    server: &mut Connection,
    words: &[&str],
    names: &[Vec<u8>],
    is_importing: bool,
) -> Result<Vec<Answer>, CallError> {
    let mut commands = Pipeline::new();
    for name in names {
        ask(&mut commands, words, name, is_importing);
    }
    let answers = server.send(&commands).await?.into_iter();
    Ok(if is_importing {
        answers.skip(1).step_by(2).collect()
    } else {
        answers.collect()
    })
}

/// What a server has of some keys.
async fn copies(
    server: &mut Connection,
    names: &[Vec<u8>],
    is_importing: bool,
) -> Result<Vec<Option<Copy>>, CallError> {
    let times = asked(server, &["PTTL"], names, is_importing).await?;
    let dumps = asked(server, &["DUMP"], names, is_importing).await?;
    let mut copies = Vec::new();
    for (time, dump) in times.into_iter().zip(dumps) {
        copies.push(match (time, dump) {
            (Ok(Value::Int(time)), Ok(Value::BulkString(dump))) => Some(Copy { dump, time }),
            (_, Ok(Value::Nil)) => None,
            // A source that sends its slot away sends the question away as well when it does not have the key.
            (_, Err(refusal)) if refusal.code == "ASK" => None,
            (Err(refusal), _) | (_, Err(refusal)) => return Err(server.refused(refusal)),
            _ => return Err(server.malformed("a key and its TTL")),
        });
    }
    Ok(copies)
}

/// Whether two copies are the same. What a server writes down of hashes and sets is in an order of its own, so those are read.
async fn is_same(
    from: &mut Connection,
    to: &mut Connection,
    name: &[u8],
    ours: &Copy,
    theirs: &Copy,
) -> Result<bool, CallError> {
    let is_mortal = |copy: &Copy| copy.time >= 0;
    if is_mortal(ours) != is_mortal(theirs) || (ours.time - theirs.time).abs() > SAME_TIME {
        return Ok(false);
    }
    if ours.dump == theirs.dump {
        return Ok(true);
    }
    let names = [name.to_vec()];
    let kind = async |server: &mut Connection, is_importing| {
        let answer = asked(server, &["TYPE"], &names, is_importing).await?.pop();
        Ok::<_, CallError>(match answer {
            Some(Ok(Value::SimpleString(kind))) => kind,
            _ => String::new(),
        })
    };
    let (first, second) = (kind(from, false).await?, kind(to, true).await?);
    let (words, width) = match first.as_str() {
        _ if first != second => return Ok(false),
        "set" => (["SMEMBERS"], 1),
        "hash" => (["HGETALL"], 2),
        _ => return Ok(false),
    };
    let ours = asked(from, &words, &names, false).await?.pop();
    let theirs = asked(to, &words, &names, true).await?.pop();
    let (Some(ours), Some(theirs)) = (elements(ours, width), elements(theirs, width)) else {
        return Err(to.malformed("the value of a key"));
    };
    Ok(ours == theirs)
}

/// What a hash or a set contains, in an order that is the same everywhere.
fn elements(answer: Option<Answer>, width: usize) -> Option<Vec<Vec<Vec<u8>>>> {
    let Some(Ok(Value::Array(values))) = answer else {
        return None;
    };
    let values: Vec<Vec<u8>> = values.into_iter().map(bytes).collect::<Option<_>>()?;
    let mut elements: Vec<Vec<Vec<u8>>> = values.chunks(width).map(<[_]>::to_vec).collect();
    elements.sort_unstable();
    Some(elements)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kept_copy_has_a_name_in_the_slot_of_its_key() {
        let dump = b"\x00\x04kept\x0b\x00\x01\x02\x03\x04\x05\x06\x07\x08";
        for (name, expected) in [
            ("cart", Some("{cart}:former-copy:0807060504030201")),
            ("{cart}:42", Some("{cart}:42:former-copy:0807060504030201")),
            ("a{b", Some("{a{b}:former-copy:0807060504030201")),
            ("a}b", None),
        ] {
            let other = other_name(name.as_bytes(), dump);
            assert_eq!(other.as_deref(), expected.map(str::as_bytes), "{name}");
        }
        assert_eq!(other_name(b"cart", b"short"), None);
    }
}
