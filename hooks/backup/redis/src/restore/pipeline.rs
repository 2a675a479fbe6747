//! Batches the writes to one master. One batch is in flight while the next is built.

use std::io::{self, Write};

use midships_backup::Result;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::KeyAttributes;

use super::target::{MORE_MEMORY, RestoreTarget, await_free};
use crate::connection::{Connection, put_bulk, put_command, put_header};

/// The write buffer of one file in bytes, which is divided among all masters.
const BUFFERED: usize = 1 << 20;
const MAX_BATCH: usize = 256 << 10;
const MAX_PAIRS: u64 = 128;

pub(super) struct Pipeline<'a> {
    control: &'a TaskHandle,
    connection: Connection,
    batch: Vec<u8>,
    batch_size: usize,
    /// The number of complete commands in `batch`. `in_flight` counts those that were sent and await a reply.
    queued: usize,
    in_flight: usize,
    /// The arguments of the `MSET` that is being built.
    pairs: Vec<u8>,
    pair_count: u64,
    slot: u16,
    database: u64,
    evicted: Option<u64>,
    replaces: bool,
    /// The cause of the last error of [`Write::write`].
    failure: Option<Problem>,
}

impl<'a> Pipeline<'a> {
    pub(crate) fn open(
        control: &'a TaskHandle,
        target: &RestoreTarget,
        master: usize,
    ) -> Result<Self> {
        let mut connection = target.connect(master)?;
        Ok(Self {
            control,
            evicted: connection.info()?.value("evicted_keys"),
            connection,
            batch: Vec::new(),
            batch_size: (BUFFERED / target.shards.len()).min(MAX_BATCH),
            queued: 0,
            in_flight: 0,
            pairs: Vec::new(),
            pair_count: 0,
            slot: 0,
            database: 0,
            replaces: !target.keeps_keys,
            failure: None,
        })
    }

    /// Switches to a database, and waits for the reply. If a pipelined `SELECT` failed, the
    /// commands after it would write to the wrong database.
    pub(crate) fn select(&mut self, database: u64) -> Result<()> {
        if database != self.database {
            self.settle()?;
            self.connection.call(&["SELECT", &database.to_string()])?;
            self.database = database;
        }
        Ok(())
    }

    /// Sets a string without expiry or eviction metadata. Consecutive keys in one slot share an `MSET`, which is much cheaper for
    /// the server than `RESTORE`.
    pub(crate) fn set(&mut self, slot: u16, name: &[u8], value: &[u8]) -> Result<()> {
        if slot != self.slot
            || self.pair_count == MAX_PAIRS
            || self.pairs.len() > self.batch_size / 4
        {
            self.close_pairs()?;
        }
        put_bulk(&mut self.pairs, name);
        put_bulk(&mut self.pairs, value);
        (self.slot, self.pair_count) = (slot, self.pair_count + 1);
        Ok(())
    }

    fn close_pairs(&mut self) -> Result<()> {
        if self.pair_count > 0 {
            put_header(&mut self.batch, b'*', 1 + 2 * self.pair_count);
            put_bulk(&mut self.batch, b"MSET");
            self.batch.append(&mut self.pairs);
            self.pairs.shrink_to(self.batch_size);
            self.pair_count = 0;
            self.queued += 1;
        }
        self.send_if_full()
    }

    /// Queues a `RESTORE` whose payload of `length` bytes is written by `payload`.
    pub(crate) fn restore(
        &mut self,
        name: &[u8],
        key: &KeyAttributes,
        length: u64,
        payload: impl FnOnce(&mut Self) -> Result<()>,
    ) -> Result<()> {
        let usage = key
            .frequency
            .map(|count| ("FREQ", count.into()))
            .or(key.idle.map(|seconds| ("IDLETIME", seconds)));
        let words = 5 + u64::from(self.replaces) + 2 * u64::from(usage.is_some());
        put_header(&mut self.batch, b'*', words);
        put_bulk(&mut self.batch, b"RESTORE");
        put_bulk(&mut self.batch, name);
        put_bulk(
            &mut self.batch,
            itoa::Buffer::new()
                .format(key.expiry.unwrap_or(0))
                .as_bytes(),
        );
        put_header(&mut self.batch, b'$', length);
        payload(self).map_err(|problem| self.cause(problem))?;
        self.batch.extend_from_slice(b"\r\n$6\r\nABSTTL\r\n");
        if self.replaces {
            put_bulk(&mut self.batch, b"REPLACE");
        }
        if let Some((option, number)) = usage {
            put_bulk(&mut self.batch, option.as_bytes());
            put_bulk(
                &mut self.batch,
                itoa::Buffer::new().format::<u64>(number).as_bytes(),
            );
        }
        self.queued += 1;
        self.send_if_full()
    }

    /// Queues any command whose reply is a status, a number or an ID.
    pub(crate) fn command(&mut self, words: &[&[u8]]) -> Result<()> {
        put_command(&mut self.batch, words);
        self.expect_reply();
        self.send_if_full()
    }

    /// Counts a command that was written through [`Write`].
    pub(crate) fn expect_reply(&mut self) {
        self.queued += 1;
    }

    /// Sends a command about one key after all earlier writes, and returns whether the key existed.
    fn on_key(&mut self, command: &str, name: &[u8]) -> Result<bool> {
        self.settle()?;
        let reply = self.connection.try_call(&[command.as_bytes(), name])?;
        Ok(reply.map_err(|error| self.problem(&format!("{command} failed: {error}")))? == [b"1"])
    }

    pub(crate) fn exists(&mut self, name: &[u8]) -> Result<bool> {
        self.on_key("EXISTS", name)
    }

    /// Deletes a key, and waits until its memory is free.
    pub(crate) fn delete(&mut self, name: &[u8]) -> Result<()> {
        if self.on_key("UNLINK", name)? {
            await_free(self.control, &mut self.connection)?;
        }
        Ok(())
    }

    /// Renames a finished value to its real name, unless it has just expired. If an existing key must be kept, the value is
    /// deleted.
    pub(crate) fn rename(&mut self, temporary: &[u8], name: &[u8]) -> Result<()> {
        let command = if self.replaces { "RENAME" } else { "RENAMENX" };
        self.move_key(command, temporary, name)?;
        self.command(&[b"UNLINK", temporary])
    }

    /// Renames a key with `command` after all earlier writes, if it exists.
    pub(crate) fn move_key(&mut self, command: &str, from: &[u8], to: &[u8]) -> Result<()> {
        self.settle()?;
        match self.connection.try_call(&[command.as_bytes(), from, to])? {
            Err(error) if error != "ERR no such key" => {
                Err(self.problem(&format!("{command} failed: {error}")))
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn problem(&self, why: &str) -> Problem {
        self.connection.problem(why)
    }

    /// Wraps a problem for code that can only return I/O errors. [`Pipeline::cause`] recovers it.
    pub(crate) fn fail(&mut self, problem: Problem) -> io::Error {
        io::Error::other(self.failure.insert(problem).why.clone())
    }

    pub(crate) fn cause(&mut self, otherwise: Problem) -> Problem {
        self.failure.take().unwrap_or(otherwise)
    }

    fn send_if_full(&mut self) -> Result<()> {
        if self.batch.len() < self.batch_size {
            Ok(())
        } else {
            self.send()
        }
    }

    fn send(&mut self) -> Result<()> {
        self.control.permit()?;
        self.connection.send(&self.batch)?;
        self.batch.clear();
        self.batch.shrink_to(2 * self.batch_size);
        self.receive()?;
        self.in_flight = std::mem::take(&mut self.queued);
        Ok(())
    }

    fn receive(&mut self) -> Result<()> {
        match self
            .connection
            .first_error(std::mem::take(&mut self.in_flight))?
        {
            Some(error) if error.starts_with("OOM") => Err(self.full("maxmemory was reached")),
            Some(error) => Err(self.connection.problem(format!("a write failed: {error}"))),
            None => Ok(()),
        }
    }

    /// Waits until all writes are acknowledged.
    pub(crate) fn settle(&mut self) -> Result<()> {
        self.close_pairs()?;
        self.send()?;
        self.receive()?;
        // Fail if the server has evicted keys. Under an eviction policy, a full server acknowledges
        // writes and drops other keys.
        if self.connection.info()?.value("evicted_keys") > self.evicted {
            return Err(self.full("keys were evicted"));
        }
        Ok(())
    }

    fn full(&self, symptom: &str) -> Problem {
        Problem {
            remedy: MORE_MEMORY.to_owned(),
            ..self
                .connection
                .problem(format!("not enough memory: {symptom} during the restore"))
        }
    }
}

impl Write for Pipeline<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.batch.extend_from_slice(bytes);
        self.send_if_full().map_err(|problem| self.fail(problem))?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
