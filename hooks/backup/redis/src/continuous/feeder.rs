//! Acts as the master of one real replica: responds to its `PSYNC`, and sends it a base and a replication stream.
//!
//! A replica never expires keys by its own clock, and its offset shows exactly how much of the stream it has applied. The feeder
//! adds no bytes to the stream, so the replica's offsets can equal the recorded ones.

use std::fmt::Display;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use ring::digest::{SHA256, digest};

use super::parser::Parser;
use crate::connection::random_word;

/// How long a replica may take for one command, or stay silent.
const PATIENCE: Duration = Duration::from_mins(10);
/// The `object` of every error on the replica's connection. Callers use it to distinguish these errors from storage errors.
pub(super) const REPLICA: &str = "the replica";

fn lost(why: impl Display) -> Problem {
    Problem::new(REPLICA, why, "read its log, then retry")
}

/// The master's end of a replication link.
pub struct ReplicaFeeder<'a, S> {
    control: &'a TaskHandle,
    link: BufReader<S>,
    parser: Parser,
    /// The replication ID and the offset that the replica has.
    position: Option<(String, u64)>,
    sent: u64,
    applied: Option<u64>,
    progressed: Instant,
    /// The replica's `replica-announce-ip`.
    announced: String,
}

impl<'a, S: Read + Write> ReplicaFeeder<'a, S> {
    /// Handles a replica's handshake, up to its `PSYNC`. Continue with [`ReplicaFeeder::send_base`]
    /// or [`ReplicaFeeder::resume`].
    ///
    /// `link` needs short read and write timeouts. They decide how soon a cancellation is noticed.
    ///
    /// # Errors
    /// When the link fails, or the replica's `masterauth` is not `password`.
    pub fn accept(control: &'a TaskHandle, link: S, password: &str) -> Result<Self> {
        Self::accept_any(control, link, &[password])
    }

    /// Like [`ReplicaFeeder::accept`], but accepts any of `passwords`. An empty list disables authentication.
    pub(super) fn accept_any(control: &'a TaskHandle, link: S, passwords: &[&str]) -> Result<Self> {
        let mut feeder = Self {
            control,
            link: BufReader::new(link),
            parser: Parser::default(),
            position: None,
            sent: 0,
            applied: None,
            progressed: Instant::now(),
            announced: String::new(),
        };
        let mut is_authenticated = passwords.is_empty();
        loop {
            feeder.receive()?;
            let command = &feeder.parser.command;
            // Compare digests instead of passwords, so that the timing does not reveal how much of
            // the password was right.
            is_authenticated |= command.name() == b"AUTH"
                && passwords.iter().any(|password| {
                    digest(&SHA256, command.latest()).as_ref()
                        == digest(&SHA256, password.as_bytes()).as_ref()
                });
            if command.word(1) == b"IP-ADDRESS" {
                feeder.announced = String::from_utf8_lossy(command.latest()).into_owned();
            }
            match command.name() {
                b"PING" => feeder.write(b"+PONG\r\n")?,
                _ if !is_authenticated => return Err(lost("its password is missing or wrong")),
                b"PSYNC" => {
                    let id = String::from_utf8_lossy(command.word(1)).to_lowercase();
                    let offset = command.number(2).and_then(|next| next.checked_sub(1));
                    feeder.position = offset.map(|offset| (id, offset));
                    return Ok(feeder);
                }
                _ => feeder.write(b"+OK\r\n")?,
            }
        }
    }

    /// The name that the replica has announced.
    pub(super) fn announced(&self) -> &str {
        &self.announced
    }

    /// Whether the replica's `PSYNC` named the replication ID `id`.
    pub(super) fn follows(&self, id: &str) -> bool {
        self.position.as_ref().is_some_and(|(own, _)| own == id)
    }

    /// Sends a keepalive newline, so that the replica does not time out while it waits for the response to its `PSYNC`.
    pub(super) fn keep_waiting(&mut self) -> Result<()> {
        self.write(b"\n")
    }

    /// Continues the stream `id` if the replica has followed it before, and returns the offset
    /// after which the caller must send. Returns `None` if the replica needs a full snapshot,
    /// because it has other data or an offset outside `available`.
    ///
    /// # Errors
    /// When the link fails.
    pub fn resume(
        &mut self,
        id: &str,
        available: impl std::ops::RangeBounds<u64>,
    ) -> Result<Option<u64>> {
        let position = self
            .position
            .take_if(|(own, offset)| own == id && available.contains(offset));
        let Some((_, offset)) = position else {
            return Ok(None);
        };
        self.write(format!("+CONTINUE {id}\r\n").as_bytes())?;
        self.sent = offset;
        Ok(Some(offset))
    }

    /// Replaces the replica's data with an RDB snapshot of the stream `id` at `offset`. Returns when the replica has loaded it.
    ///
    /// # Errors
    /// When the file is unreadable, or the replica rejects it.
    pub fn send_base(&mut self, id: &str, offset: u64, file: &mut dyn Read) -> Result<()> {
        let marker = self.stage_base(id, offset, file)?;
        self.commit_base(&marker)
    }

    /// Sends an RDB file but withholds its end marker, which is returned for `commit_base`.
    ///
    /// A replica that writes the file to disk before loading it keeps its old data until the marker arrives.
    pub(super) fn stage_base(
        &mut self,
        id: &str,
        offset: u64,
        file: &mut dyn Read,
    ) -> Result<String> {
        // The length of a decompressed file is not known in advance, so a marker of 40 characters ends it.
        let marker = format!("{:0>40}", random_word().map_err(lost)?);
        self.write(format!("+FULLRESYNC {id} {offset}\r\n$EOF:{marker}\r\n").as_bytes())?;
        let mut buffer = vec![0; 64 << 10];
        while let count @ 1.. = file
            .read(&mut buffer)
            .map_err(|error| damaged("the base", error))?
        {
            self.write(&buffer[..count])?;
        }
        self.sent = offset;
        Ok(marker)
    }

    /// Sends the end marker of a staged file, and waits until the replica has loaded the file.
    pub(super) fn commit_base(&mut self, marker: &str) -> Result<()> {
        self.write(marker.as_bytes())?;
        // Wait before sending more, because the replica would mistake commands that directly follow
        // the end marker for part of the file.
        self.await_applied(self.sent)
    }

    /// Sends the next bytes of the stream.
    ///
    /// # Errors
    /// When the link fails.
    pub fn send(&mut self, bytes: &[u8]) -> Result<()> {
        self.sent += bytes.len() as u64;
        self.write(bytes)
    }

    /// The offset of the last byte that was sent.
    #[must_use]
    pub fn offset(&self) -> u64 {
        self.sent
    }

    /// Waits until the replica has applied the stream up to the end of a command. It reports its offset every second, and after
    /// a `REPLCONF GETACK` in the stream.
    ///
    /// # Errors
    /// When the link fails, or the replica makes no progress.
    pub fn await_applied(&mut self, offset: u64) -> Result<()> {
        self.progressed = Instant::now();
        while self.applied < Some(offset) {
            self.receive_report()?;
        }
        Ok(())
    }

    /// Waits up to the link's read timeout for the replica's `REPLCONF ACK`, which shows that it is alive.
    pub(super) fn idle(&mut self) -> Result<()> {
        let filled = self.link.fill_buf().map(drop);
        if self.attempt(filled)?.is_some() {
            self.progressed = Instant::now();
            self.receive_report()?;
        }
        Ok(())
    }

    fn receive_report(&mut self) -> Result<()> {
        self.receive()?;
        let command = &self.parser.command;
        if command.word(1) == b"ACK" && command.number(2) > self.applied {
            (self.applied, self.progressed) = (command.number(2), Instant::now());
        }
        Ok(())
    }

    /// Checks the result of one read or write on the replica's connection. Returns `None` after a
    /// timeout that may be retried, and fails if there has been no progress for `PATIENCE`.
    fn attempt<T>(&self, result: io::Result<T>) -> Result<Option<T>> {
        self.control.advance(0)?;
        if self.progressed.elapsed() > PATIENCE {
            return Err(lost(format!(
                "no progress for {} seconds",
                PATIENCE.as_secs()
            )));
        }
        match result {
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted
                ) =>
            {
                Ok(None)
            }
            result => result.map(Some).map_err(lost),
        }
    }

    fn write(&mut self, mut bytes: &[u8]) -> Result<()> {
        self.progressed = Instant::now();
        while !bytes.is_empty() {
            let written = self.link.get_mut().write(bytes);
            if let Some(count @ 1..) = self.attempt(written)? {
                (bytes, self.progressed) = (&bytes[count..], Instant::now());
            }
        }
        loop {
            let flushed = self.link.get_mut().flush();
            if self.attempt(flushed)?.is_some() {
                return Ok(());
            }
        }
    }

    /// Reads the replica's next command into the parser.
    fn receive(&mut self) -> Result<()> {
        loop {
            let filled = self.link.fill_buf().map(<[u8]>::len);
            let length = match self.attempt(filled)? {
                None => continue,
                Some(0) => return Err(lost("it closed the connection")),
                Some(length) => length,
            };
            let mut rest = self.link.buffer();
            // A replica sends newlines as keepalives while it loads a base.
            if self.parser.is_between_commands() && rest.starts_with(b"\n") {
                self.link.consume(1);
                self.progressed = Instant::now();
                continue;
            }
            let has_word = self
                .parser
                .advance(&mut rest)
                .map_err(|_| lost("it does not use the Redis protocol"))?;
            let consumed = length - rest.len();
            self.link.consume(consumed);
            if has_word && self.parser.command.is_complete() {
                return Ok(());
            }
        }
    }
}
