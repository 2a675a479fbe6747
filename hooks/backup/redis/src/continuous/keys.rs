//! Identifies the keys that a replicated command changes. Scripts and blocking commands are replicated as their effects.

use super::parser::Command;

/// The kind of change that a command made.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum KeyChangeKind {
    /// It created or changed a key. That includes removing its last element.
    Written,
    /// It deleted, renamed or moved a key. An expiry or an eviction looks the same.
    Deleted,
    /// It emptied or swapped databases, or emptied a slot.
    Flushed,
}

/// The command's effect on the key in the argument that was just parsed. `None` if that argument is
/// not a changed key.
pub(super) fn effect(command: &Command) -> Option<KeyChangeKind> {
    let index = command.parsed.checked_sub(1).filter(|index| *index > 0)?;
    let is_written = match command.name() {
        b"DEL" | b"UNLINK" => return Some(KeyChangeKind::Deleted),
        b"RENAME" | b"RENAMENX" | b"MOVE" if index == 1 => return Some(KeyChangeKind::Deleted),
        b"SELECT" | b"PING" | b"REPLCONF" | b"PUBLISH" | b"SPUBLISH" | b"FUNCTION" | b"SCRIPT"
        | b"CLUSTER" | b"TRIMSLOTS" | b"FLUSHALL" | b"FLUSHDB" | b"SWAPDB" | b"MOVE" => false,
        b"MSET" | b"MSETNX" => index % 2 == 1,
        b"JSON.MSET" | b"TS.MADD" => index % 3 == 1,
        b"MSETEX" => index % 2 == 0 && Some(index / 2) <= command.number(1),
        b"EVAL" => index == 3 && command.number(2) > Some(0),
        b"SMOVE" | b"LMOVE" | b"RPOPLPUSH" => index <= 2,
        b"RENAME" | b"RENAMENX" | b"COPY" | b"BITOP" | b"XGROUP" | b"PFDEBUG" => index == 2,
        b"SORT" | b"GEORADIUS" | b"GEORADIUSBYMEMBER" => {
            let follows = |option: &[u8]| command.previous().eq_ignore_ascii_case(option);
            index > 2 && (follows(b"STORE") || follows(b"STOREDIST"))
        }
        _ => index == 1,
    };
    is_written.then_some(KeyChangeKind::Written)
}

/// Whether a complete command is Valkey's `CLUSTER FLUSHSLOT`.
pub(super) fn flushes_slot(command: &Command) -> bool {
    command.name() == b"CLUSTER" && command.word(1) == b"FLUSHSLOT"
}
