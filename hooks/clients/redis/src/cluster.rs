//! The `CLUSTER` commands that requests and slot migrations share.

use redis::{Pipeline, Value};

use crate::connection::{CallError, Connection, add};
use crate::nodes::Nodes;
use crate::replies::bytes;
use crate::slots::{Slot, Slots};

/// Which nodes a server knows, and what it knows of them.
pub(crate) async fn nodes(server: &mut Connection) -> Result<Nodes, CallError> {
    let text = server.text(&["CLUSTER", "NODES"]).await?;
    text.parse()
        .map_err(|_| server.malformed("a CLUSTER NODES response"))
}

/// `CLUSTER SETSLOT` for each of some slots.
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

/// The names of keys that a server has of each of some slots, up to a number for each.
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

/// How many keys a server has of each of some slots.
///
/// # Errors
/// When it does not answer, or not with numbers.
pub async fn counts(server: &mut Connection, slots: &Slots) -> Result<Vec<(Slot, u64)>, CallError> {
    let mut commands = Pipeline::new();
    for slot in slots.iter() {
        commands
            .cmd("CLUSTER")
            .arg("COUNTKEYSINSLOT")
            .arg(u16::from(slot));
    }
    let answers = server.send_all(&commands).await?;
    let mut counts = Vec::new();
    for (slot, value) in slots.iter().zip(answers) {
        let keys = match value {
            Value::Int(keys) => u64::try_from(keys).ok(),
            _ => None,
        };
        counts.push((
            slot,
            keys.ok_or_else(|| server.malformed("a number of keys"))?,
        ));
    }
    Ok(counts)
}
