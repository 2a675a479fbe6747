//! Compares keys that exist on both the source and the target of a slot migration, and preserves
//! the target's copy under another name if they differ.

use redis::{Pipeline, Value};

use crate::connection::{Answer, CallError, Connection};
use crate::replies::bytes;
use crate::slots::slot_of;

/// The number of keys compared per pipeline. It is small because their whole values are read.
const KEYS_AT_ONCE: usize = 10;
/// The tolerance for comparing TTLs, in milliseconds. The two servers are queried one after the
/// other.
const SAME_TIME: i64 = 1_000;
/// The response to `PTTL` for a key that does not exist.
const NO_KEY: i64 = -2;
/// The separator in the name under which a conflicting key is preserved during a slot migration:
/// `KEY:former-copy:CHECKSUM`.
const FORMER: &str = ":former-copy:";

/// One server's copy of a key.
#[derive(Debug, PartialEq)]
pub(crate) struct KeyCopy {
    /// The value, as serialized by `DUMP`.
    dump: Vec<u8>,
    /// The TTL in milliseconds, or -1 if the key does not expire.
    time: i64,
}

/// Returns the keys among `names` that differ between the two servers, each with the target's copy.
/// Their slots must be importing on the target.
pub(crate) async fn differing(
    from: &mut Connection,
    to: &mut Connection,
    names: Vec<Vec<u8>>,
) -> Result<Vec<(Vec<u8>, KeyCopy)>, CallError> {
    let on_both = existing_keys(to, existing_keys(from, names, false).await?, true).await?;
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

/// Drops the keys that the server reports as absent. Uses one pipeline and reads no values.
async fn existing_keys(
    server: &mut Connection,
    names: Vec<Vec<u8>>,
    is_importing: bool,
) -> Result<Vec<Vec<u8>>, CallError> {
    let times = run_for_each_key(server, &["PTTL"], &names, is_importing).await?;
    let left = names.into_iter().zip(times).filter(|(_, time)| match time {
        Ok(time) => *time != Value::Int(NO_KEY),
        Err(refusal) => refusal.code != "ASK",
    });
    Ok(left.map(|(name, _)| name).collect())
}

/// Writes each copy to the server with `RESTORE`, under a new name in the same slot. Returns the
/// keys for which no such name can be formed. The slots must be importing on the server.
pub(crate) async fn preserve(
    server: &mut Connection,
    copies: Vec<(Vec<u8>, KeyCopy)>,
) -> Result<Vec<Vec<u8>>, CallError> {
    let mut commands = Pipeline::new();
    let mut left = Vec::new();
    for (name, copy) in copies {
        let Some(other) = preserved_name(&name, &copy.dump) else {
            left.push(name);
            continue;
        };
        commands.cmd("ASKING");
        // For `RESTORE`, 0 means no expiry.
        let time = if copy.time < 0 { 0 } else { copy.time.max(1) };
        let command = commands.cmd("RESTORE").arg(other).arg(time);
        // Use `REPLACE`, because an earlier attempt may already have restored this copy under the
        // same name.
        command.arg(copy.dump).arg("REPLACE");
    }
    server.send_all(&commands).await?;
    Ok(left)
}

/// A name in the same slot for a preserved copy. It includes the 8-byte checksum that ends a `DUMP`
/// payload, so different copies get different names. Returns `None` for a key that contains a
/// closing brace but no hash tag. Source: `createDumpPayload` in `cluster.c`.
fn preserved_name(name: &[u8], dump: &[u8]) -> Option<Vec<u8>> {
    let checksum = u64::from_le_bytes(*dump.last_chunk()?);
    let end = format!("{FORMER}{checksum:016x}");
    let as_it_is = [name, end.as_bytes()].concat();
    let in_braces = [b"{", name, b"}", end.as_bytes()].concat();
    let mut names = [as_it_is, in_braces].into_iter();
    names.find(|other| slot_of(other) == slot_of(name))
}

/// Appends a command for one key, after `ASKING` if the server is importing the key's slot.
fn add_key_command(commands: &mut Pipeline, words: &[&str], name: &[u8], is_importing: bool) {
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

/// Runs the same command for each key, and returns one response per key.
async fn run_for_each_key(
    server: &mut Connection,
    words: &[&str],
    names: &[Vec<u8>],
    is_importing: bool,
) -> Result<Vec<Answer>, CallError> {
    let mut commands = Pipeline::new();
    for name in names {
        add_key_command(&mut commands, words, name, is_importing);
    }
    let answers = server.send(&commands).await?.into_iter();
    Ok(if is_importing {
        answers.skip(1).step_by(2).collect()
    } else {
        answers.collect()
    })
}

/// Reads the value and TTL of each key. A missing key yields `None`.
async fn copies(
    server: &mut Connection,
    names: &[Vec<u8>],
    is_importing: bool,
) -> Result<Vec<Option<KeyCopy>>, CallError> {
    let times = run_for_each_key(server, &["PTTL"], names, is_importing).await?;
    let dumps = run_for_each_key(server, &["DUMP"], names, is_importing).await?;
    let mut copies = Vec::new();
    for (time, dump) in times.into_iter().zip(dumps) {
        copies.push(match (time, dump) {
            (Ok(Value::Int(time)), Ok(Value::BulkString(dump))) => Some(KeyCopy { dump, time }),
            (_, Ok(Value::Nil)) => None,
            // For a missing key in a migrating slot, the source redirects instead of returning nil.
            (_, Err(refusal)) if refusal.code == "ASK" => None,
            (Err(refusal), _) | (_, Err(refusal)) => return Err(server.refused(refusal)),
            _ => return Err(server.malformed("a key and its TTL")),
        });
    }
    Ok(copies)
}

/// Whether two copies have the same value and TTL. `DUMP` serializes hashes and sets in an order
/// that differs between servers, so those are compared by their elements.
async fn is_same(
    from: &mut Connection,
    to: &mut Connection,
    name: &[u8],
    ours: &KeyCopy,
    theirs: &KeyCopy,
) -> Result<bool, CallError> {
    let is_mortal = |copy: &KeyCopy| copy.time >= 0;
    if is_mortal(ours) != is_mortal(theirs) || (ours.time - theirs.time).abs() > SAME_TIME {
        return Ok(false);
    }
    if ours.dump == theirs.dump {
        return Ok(true);
    }
    let names = [name.to_vec()];
    let kind = async |server: &mut Connection, is_importing| {
        let answer = run_for_each_key(server, &["TYPE"], &names, is_importing)
            .await?
            .pop();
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
    let ours = run_for_each_key(from, &words, &names, false).await?.pop();
    let theirs = run_for_each_key(to, &words, &names, true).await?.pop();
    let (Some(ours), Some(theirs)) = (elements(ours, width), elements(theirs, width)) else {
        return Err(to.malformed("the value of a key"));
    };
    Ok(ours == theirs)
}

/// The elements of a hash or a set, sorted for comparison.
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
            let other = preserved_name(name.as_bytes(), dump);
            assert_eq!(other.as_deref(), expected.map(str::as_bytes), "{name}");
        }
        assert_eq!(preserved_name(b"cart", b"short"), None);
    }
}
