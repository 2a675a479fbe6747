//! The `CLUSTER` commands that requests and slot migrations share.

use redis::{Pipeline, Value};

use crate::connection::{CallError, Connection, add};
use crate::nodes::ClusterNodes;
use crate::replies::bytes;
use crate::slots::{Slot, Slots};

/// The maximum number of slots whose keys are counted in one pipeline. It limits memory use: a
/// pipeline for all slots takes 7 MB, and all masters are queried concurrently.
const COUNTS_AT_ONCE: usize = 512;

/// Queries and parses `CLUSTER NODES`.
pub(crate) async fn nodes(server: &mut Connection) -> Result<ClusterNodes, CallError> {
    let text = server.text(&["CLUSTER", "NODES"]).await?;
    text.parse()
        .map_err(|_| server.malformed("a CLUSTER NODES response"))
}

/// Builds a pipeline with one `CLUSTER SETSLOT` per slot.
pub(crate) fn set(slots: &Slots, words: &[&str]) -> Pipeline {
    let mut commands = Pipeline::new();
    for slot in slots.iter() {
        let number = slot.to_string();
        let mut command = vec!["CLUSTER", "SETSLOT", &number];
        command.extend(words);
        add(&mut commands, &command);
    }
    commands
}

/// Lists the key names in each slot, up to the limit given for that slot.
pub(crate) async fn names(
    server: &Connection,
    most: Vec<(Slot, u64)>,
) -> Result<Vec<Vec<Vec<u8>>>, CallError> {
    let mut commands = Pipeline::new();
    for (slot, number) in most {
        let command = commands.cmd("CLUSTER").arg("GETKEYSINSLOT");
        command.arg(u16::from(slot)).arg(number);
    }
    let mut names = Vec::new();
    for value in server.send_all(&commands).await? {
        let keys = match value {
            Value::Array(values) => values.into_iter().map(bytes).collect(),
            _ => None,
        };
        names.push(keys.ok_or_else(|| server.malformed("a list of keys"))?);
    }
    Ok(names)
}

/// Counts the keys that a server has in each of `slots`.
///
/// # Errors
/// When the server does not respond, or does not return numbers.
pub(crate) async fn counts(
    server: &mut Connection,
    slots: &Slots,
) -> Result<Vec<(Slot, u64)>, CallError> {
    let mut counts: Vec<(Slot, u64)> = slots.iter().map(|slot| (slot, 0)).collect();
    for batch in counts.chunks_mut(COUNTS_AT_ONCE) {
        let mut commands = Pipeline::new();
        for (slot, _) in &*batch {
            commands
                .cmd("CLUSTER")
                .arg("COUNTKEYSINSLOT")
                .arg(u16::from(*slot));
        }
        for ((_, keys), value) in batch.iter_mut().zip(server.send_all(&commands).await?) {
            *keys = match value {
                Value::Int(keys) if keys >= 0 => keys.unsigned_abs(),
                _ => return Err(server.malformed("a number of keys")),
            };
        }
    }
    Ok(counts)
}
