//! Turns one shard's recorded stream into a file of the commands that the temporary server is fed.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use midships_client_redis::slot_of;
use tempfile::SpooledTempFile;

use super::rewrite::{self, CommandPart};
use crate::connection::put_command;
use crate::continuous::keys;
use crate::continuous::parser::{Command, MAX_WORD};

/// The size of a batch, and of the pieces of a large command. A larger command is also buffered on disk instead of in memory.
const BATCH: usize = 256 << 10;
const BUFFER: usize = 32 << 10;
const FLUSH_SLOTS: &str = include_str!("flush_slots.lua");

/// A run of complete commands, after which the server is checked for errors.
#[derive(Clone, Copy, Debug)]
pub(super) struct CommandBatch {
    /// The batch's start offset in the file.
    pub start: u64,
    /// The database that is selected at that offset.
    pub database: u64,
}

/// The commands to feed, without `MULTI` and `EXEC`, so that each error belongs to one command.
pub(super) struct ReplayScript {
    pub file: File,
    pub length: u64,
    pub batches: Vec<CommandBatch>,
}

pub(super) struct ScriptWriter {
    directory: PathBuf,
    version: String,
    file: BufWriter<File>,
    buffer: Vec<u8>,
    length: u64,
    batches: Vec<CommandBatch>,
    /// The recorded bytes of the current command. `cuts` has the word and byte counts at which it is split.
    current: SpooledTempFile,
    cuts: Vec<(u64, u64)>,
    /// The hash slots with a postponed `CLUSTER FLUSHSLOT`. Replaying a flush scans all keys, so it
    /// waits until a command uses one of these slots again.
    flushed: BTreeSet<u16>,
    uses_flushed_slot: bool,
    /// The values of `length` and `flushed` at the `MULTI` of the open transaction, so that an
    /// unfinished transaction can be dropped.
    transaction: Option<(u64, BTreeSet<u16>)>,
}

impl ScriptWriter {
    /// Starts the script of a stream that comes from a server of this version, and has selected this database.
    pub(crate) fn new(directory: &Path, version: &str, database: u64) -> io::Result<Self> {
        let mut writer = Self {
            directory: directory.to_owned(),
            version: version.to_owned(),
            file: BufWriter::with_capacity(BUFFER, tempfile::tempfile_in(directory)?),
            buffer: vec![0; BUFFER],
            length: 0,
            batches: vec![CommandBatch { start: 0, database }],
            current: SpooledTempFile::new_in(BATCH, directory),
            cuts: Vec::new(),
            flushed: BTreeSet::new(),
            uses_flushed_slot: false,
            transaction: None,
        };
        writer.put(&["SELECT".to_owned(), database.to_string()])?;
        Ok(writer)
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.current.write_all(bytes)
    }

    pub(crate) fn word(&mut self, command: &Command) {
        if !self.flushed.is_empty() && keys::effect(command).is_some() {
            let key = command.latest();
            self.uses_flushed_slot |=
                key.len() == MAX_WORD || self.flushed.contains(&slot_of(key).into());
        }
        let uncut = command.length - self.cuts.last().map_or(0, |(_, length)| *length);
        if uncut > BATCH as u64
            && !command.is_complete()
            && let Some((repeated, per_item)) = rewrite::items(command)
            && let Some(words @ 1..) = command.parsed.checked_sub(repeated as u64)
            && words % per_item == 0
        {
            self.cuts.push((command.parsed, command.length));
        }
    }

    /// Appends the current command, which the methods `bytes` and `word` have buffered, to the
    /// script. `time` is its arrival in Unix microseconds.
    pub(crate) fn command(&mut self, command: &Command, time: i64) -> io::Result<()> {
        if std::mem::take(&mut self.uses_flushed_slot) {
            self.flush_slots()?;
        }
        match command.name() {
            b"MULTI" => self.transaction = Some((self.length, self.flushed.clone())),
            b"EXEC" => self.transaction = None,
            _ if keys::flushes_slot(command) => {
                self.flushed
                    .extend(command.number(2).and_then(|slot| u16::try_from(slot).ok()));
            }
            _ => match rewrite::rewrite(command, time, &self.version)
                .or_else(|| rewrite::split(command, &self.cuts))
            {
                Some(commands) => commands
                    .iter()
                    .try_for_each(|parts| self.copy(parts, command.database))?,
                None => self.copy(
                    &[CommandPart::Recorded(0..command.length)],
                    command.database,
                )?,
            },
        }
        self.cuts.clear();
        if self.current.is_rolled() {
            self.current = SpooledTempFile::new_in(BATCH, &self.directory);
        }
        self.current.set_len(0)?;
        self.current.rewind()
    }

    /// Completes the script. An unfinished command or transaction is dropped, because applying part of it would break its
    /// atomicity.
    pub(crate) fn finish(mut self) -> io::Result<ReplayScript> {
        if let Some((length, flushed)) = self.transaction.take() {
            self.file.seek(SeekFrom::Start(length))?;
            self.batches.retain(|batch| batch.start <= length);
            (self.length, self.flushed) = (length, flushed);
        }
        self.flush_slots()?;
        Ok(ReplayScript {
            file: self.file.into_inner()?,
            length: self.length,
            batches: self.batches,
        })
    }

    fn flush_slots(&mut self) -> io::Result<()> {
        if self.flushed.is_empty() {
            return Ok(());
        }
        let slots = std::mem::take(&mut self.flushed)
            .into_iter()
            .map(|slot| slot.to_string());
        let script = ["EVAL", FLUSH_SLOTS, "0"].map(str::to_owned);
        self.put(&script.into_iter().chain(slots).collect::<Vec<_>>())
    }

    fn put(&mut self, words: &[String]) -> io::Result<()> {
        let mut bytes = Vec::new();
        put_command(&mut bytes, words);
        self.write(&bytes)
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.length += bytes.len() as u64;
        self.file.write_all(bytes)
    }

    /// Writes one command, after which `database` is selected.
    fn copy(&mut self, parts: &[CommandPart], database: u64) -> io::Result<()> {
        for part in parts {
            match part {
                CommandPart::New(bytes) => self.write(bytes)?,
                CommandPart::Recorded(range) => {
                    self.current.seek(SeekFrom::Start(range.start))?;
                    let mut recorded = (&mut self.current).take(range.end - range.start);
                    // Copy through `self.buffer`, because `io::copy` would clear or flush a whole
                    // buffer even for a small command.
                    while let count @ 1.. = recorded.read(&mut self.buffer)? {
                        self.file.write_all(&self.buffer[..count])?;
                        self.length += count as u64;
                    }
                }
            }
        }
        if self
            .batches
            .last()
            .is_some_and(|batch| self.length - batch.start > BATCH as u64)
        {
            self.batches.push(CommandBatch {
                start: self.length,
                database,
            });
        }
        Ok(())
    }
}
