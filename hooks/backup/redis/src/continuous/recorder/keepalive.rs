//! Recognizes the keepalive traffic in the replication stream of an idle master.

use crate::continuous::parser::{Command, Parser};

/// Longer chunks are not parsed, so the check costs nothing on a busy stream.
const MAX_BYTES: usize = 2 << 10;

/// Whether a chunk of the stream consists only of complete commands that change no data.
pub(super) fn is_keepalive(mut bytes: &[u8]) -> bool {
    let mut parser = Parser::default();
    while (1..=MAX_BYTES).contains(&bytes.len()) {
        let is_valid = parser.advance(&mut bytes) == Ok(true);
        if !is_valid || (parser.command.is_complete() && !changes_nothing(&parser.command)) {
            return false;
        }
    }
    bytes.is_empty() && parser.is_between_commands()
}

/// Whether a command is keepalive traffic. Application Pub/Sub messages count as writes, because
/// their volume could overflow the replication backlog between two of the less frequent idle
/// uploads.
fn changes_nothing(command: &Command) -> bool {
    matches!(
        (command.name(), command.word(1)),
        (b"PING" | b"REPLCONF" | b"SELECT", _) | (b"PUBLISH", b"__SENTINEL__:HELLO")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_piece_that_overlaps_a_write_is_a_keepalive() {
        let idle = "*1\r\n$4\r\nping\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n\
            *3\r\n$7\r\nPUBLISH\r\n$18\r\n__sentinel__:hello\r\n$1\r\nx\r\n";
        let write = "*2\r\n$3\r\nDEL\r\n$4\r\nping\r\n";
        assert!(is_keepalive(idle.as_bytes()));
        let stream = [idle, write, idle].concat();
        for start in 0..idle.len() + write.len() {
            for end in start.max(idle.len()) + 1..=stream.len() {
                assert!(
                    !is_keepalive(&stream.as_bytes()[start..end]),
                    "{start}..{end}"
                );
            }
        }
    }
}
