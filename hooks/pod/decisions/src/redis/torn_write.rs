//! Whether the invalid end of an AOF may be cut off. Redis's checker would cut off all that follows the damage, however much that is.

/// The size of a disk block. A crash leaves a file that ends at a block boundary, or in zeros.
const BLOCK: u64 = 512;

/// What follows the last valid write of a file.
#[derive(Clone, Debug, Default)]
pub struct InvalidEnd {
    /// Its first bytes.
    start: Vec<u8>,
    /// The end of its current line.
    line: Vec<u8>,
    commands: usize,
    has_exec: bool,
    trailing_zeros: u64,
    size: u64,
}

/// Why an end must not be cut off.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Objection {
    /// The damage is in the middle of the file.
    WritesFollow,
    /// A crash does not explain it.
    MayBeAcknowledged,
}

impl InvalidEnd {
    /// Takes the next bytes.
    pub fn extend(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            self.size += 1;
            self.trailing_zeros = if byte == 0 {
                self.trailing_zeros + 1
            } else {
                0
            };
            if self.start.len() < 15 {
                self.start.push(byte);
            }
            if matches!(byte, b'\r' | b'\n') {
                self.end_line();
            } else {
                self.line.drain(..self.line.len().saturating_sub(24));
                self.line.push(byte);
            }
        }
    }

    fn end_line(&mut self) {
        // Damage may have swallowed the end of the line before, so a command can begin in the middle of one.
        let digits = self
            .line
            .iter()
            .rev()
            .take_while(|byte| byte.is_ascii_digit())
            .count();
        let (head, number) = self.line.split_at(self.line.len() - digits);
        self.commands +=
            usize::from(head.ends_with(b"*") && number.first().is_some_and(|digit| *digit != b'0'));
        self.has_exec |= self.line == b"EXEC";
        self.line.clear();
    }

    /// Judges the end, which begins at byte `valid`. `recorded` is the least size that the file must have.
    #[must_use]
    pub fn objection(mut self, valid: u64, recorded: u64) -> Option<Objection> {
        self.end_line();
        let begins_command = self.start.starts_with(b"*");
        let is_one_write = self.commands <= usize::from(begins_command)
            || (self.start == b"*1\r\n$5\r\nMULTI\r\n" && !self.has_exec);
        // A file that is damaged from the start, and does not begin with a write, begins with a snapshot.
        if !is_one_write || (valid == 0 && !begins_command) {
            return Some(Objection::WritesFollow);
        }
        let is_torn = (valid + self.size).is_multiple_of(BLOCK) || self.trailing_zeros >= 4;
        (valid < recorded || !is_torn).then_some(Objection::MayBeAcknowledged)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WRITE: &[u8] = b"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n";

    fn judge(end: &[u8], valid: u64, recorded: u64) -> Option<Objection> {
        let mut invalid = InvalidEnd::default();
        end.chunks(7).for_each(|chunk| invalid.extend(chunk));
        invalid.objection(valid, recorded)
    }

    #[test]
    fn any_part_of_one_write_is_cut_only_where_a_crash_explains_it() {
        for length in 1..WRITE.len() {
            let (part, aligned) = (&WRITE[..length], 4096 - length as u64);
            assert_eq!(judge(part, aligned, aligned), None, "{length}");
            assert_eq!(judge(&[part, &[0; 9]].concat(), 100, 1), None, "{length}");
            assert_eq!(
                judge(part, aligned + 1, 0),
                Some(Objection::MayBeAcknowledged),
                "{length}"
            );
            assert_eq!(
                judge(part, aligned, aligned + 1),
                Some(Objection::MayBeAcknowledged),
                "{length}"
            );
        }
    }

    #[test]
    fn a_write_after_the_damage_is_never_cut() {
        for damage in [&b"garbage"[..], &[0; 600], &WRITE[..9], b"\xff\r\n"] {
            let end = [damage, WRITE, &[0; 8]].concat();
            assert_eq!(
                judge(&end, 100, 0),
                Some(Objection::WritesFollow),
                "{damage:?}"
            );
        }
        assert_eq!(
            judge(b"REDIS0011\0\0\0\0", 0, 0),
            Some(Objection::WritesFollow)
        );
    }

    #[test]
    fn a_transaction_is_cut_only_without_its_end() {
        let open = [b"*1\r\n$5\r\nMULTI\r\n", WRITE, WRITE].concat();
        assert_eq!(judge(&[&open[..], &[0; 8]].concat(), 100, 0), None);
        assert_eq!(
            judge(
                &[&open[..], b"*1\r\n$4\r\nEXEC\r\n", &[0; 8]].concat(),
                100,
                0
            ),
            Some(Objection::WritesFollow)
        );
    }
}
