//! Splits a replication stream into commands and words (the command name and its arguments), with bounded memory.

#[cfg(test)]
pub(super) mod tests;

/// How many words (the name and the arguments) of a command are kept, each cut to
/// `HEAD_WORD_BYTES`. The first words suffice, because a command's options precede its values.
pub(super) const HEAD_WORDS: usize = 32;
const HEAD_WORD_BYTES: usize = 64;
/// The latest word is truncated to this many bytes. A longer key would not fit into a command-line argument.
pub(super) const MAX_WORD: usize = 128 << 10;
const MAX_HEADER: usize = 32;

/// The command that is being parsed or has just ended, and the state of the stream.
#[derive(Default)]
pub(super) struct Command {
    /// The first words of the Redis command, which identify it, concatenated and in uppercase.
    head: Vec<u8>,
    /// For each word in `head`, where it ends in `head` and where it ends in the encoded command.
    ends: Vec<(usize, u64)>,
    /// The length of the array header.
    header_length: u64,
    latest: Vec<u8>,
    previous: Vec<u8>,
    /// The number of words in the whole command. `parsed` counts those parsed so far.
    pub words: u64,
    pub parsed: u64,
    /// The number of bytes parsed so far.
    pub length: u64,
    pub database: u64,
}

impl Command {
    /// The word at `index`, truncated and in uppercase. Empty if it is not among the first `HEAD_WORDS` words.
    pub(crate) fn word(&self, index: usize) -> &[u8] {
        let start = index.checked_sub(1).and_then(|it| self.ends.get(it));
        self.ends
            .get(index)
            .map_or(&[], |(end, _)| &self.head[start.map_or(0, |it| it.0)..*end])
    }

    pub(crate) fn name(&self) -> &[u8] {
        self.word(0)
    }

    /// Parses the word at `index` as a number.
    pub(crate) fn number(&self, index: usize) -> Option<u64> {
        number(self.word(index))
    }

    /// The byte offset of the word at `index` in the encoded command. Known only up to index `HEAD_WORDS`.
    pub(crate) fn start_of(&self, index: usize) -> Option<u64> {
        match index.checked_sub(1) {
            None => Some(self.header_length),
            Some(before) => self.ends.get(before).map(|(_, end)| *end),
        }
    }

    /// The most recently parsed word, in its original case.
    pub(crate) fn latest(&self) -> &[u8] {
        &self.latest
    }

    /// The word before the latest one.
    pub(crate) fn previous(&self) -> &[u8] {
        &self.previous
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.parsed == self.words
    }

    fn end_word(&mut self) {
        self.parsed += 1;
        if self.ends.len() < HEAD_WORDS {
            let start = self.head.len();
            self.head
                .extend_from_slice(&self.latest[..self.latest.len().min(HEAD_WORD_BYTES)]);
            self.head[start..].make_ascii_uppercase();
            self.ends.push((self.head.len(), self.length));
        }
        if self.is_complete() && self.name() == b"SELECT" {
            self.database = self.number(1).unwrap_or(0);
        }
    }
}

fn number(digits: &[u8]) -> Option<u64> {
    std::str::from_utf8(digits).ok()?.parse().ok()
}

/// The input is not a valid stream of RESP commands.
#[derive(Debug, Eq, PartialEq)]
pub(super) struct InvalidStream;

#[derive(Default)]
pub(super) struct Parser {
    pub command: Command,
    header: Vec<u8>,
    /// The number of unread bytes in the current word, including its CRLF.
    bytes_left: usize,
    /// How many more bytes of the current word are kept before it is truncated.
    room: usize,
}

impl Parser {
    /// A parser for a stream that has selected this database.
    pub(crate) fn in_database(database: u64) -> Self {
        let mut parser = Self::default();
        parser.command.database = database;
        parser
    }

    /// Whether the next byte starts a command.
    pub(crate) fn is_between_commands(&self) -> bool {
        self.command.is_complete() && self.header.is_empty()
    }

    /// Consumes input up to the end of a word, and returns whether one ended.
    pub(crate) fn advance(&mut self, input: &mut &[u8]) -> Result<bool, InvalidStream> {
        while let Some((&byte, rest)) = input.split_first() {
            if self.bytes_left == 0 {
                *input = rest;
                self.header_byte(byte).ok_or(InvalidStream)?;
                continue;
            }
            let (taken, rest) = input.split_at(self.bytes_left.min(input.len()));
            let kept = taken.len().min(self.room);
            self.command.latest.extend_from_slice(&taken[..kept]);
            self.command.length += taken.len() as u64;
            (*input, self.room) = (rest, self.room - kept);
            self.bytes_left -= taken.len();
            if self.bytes_left == 0 {
                self.command.end_word();
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn header_byte(&mut self, byte: u8) -> Option<()> {
        if byte != b'\n' {
            self.header.push(byte);
            return (self.header.len() < MAX_HEADER).then_some(());
        }
        let (command, length) = (&mut self.command, self.header.len() as u64 + 1);
        match (&self.header[..], command.is_complete()) {
            ([b'*', digits @ .., b'\r'], true) => {
                command.words = number(digits).filter(|words| *words > 0)?;
                (command.parsed, command.length, command.header_length) = (0, length, length);
                command.head.clear();
                command.ends.clear();
            }
            ([b'$', digits @ .., b'\r'], false) => {
                let size = usize::try_from(number(digits)?).ok()?;
                (self.bytes_left, self.room) = (size.checked_add(2)?, size.min(MAX_WORD));
                std::mem::swap(&mut command.latest, &mut command.previous);
                command.latest.clear();
                command.length += length;
            }
            _ => return None,
        }
        self.header.clear();
        Some(())
    }
}
