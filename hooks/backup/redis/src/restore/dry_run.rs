//! Lets the target validate values without storing them: `RESTORE` parses its payload before it notices an expiry in the past.

use std::io::{self, Write};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::{DumpPayloadWriter, RdbVersion};

use super::tally::now;
use super::target::RestoreTarget;
use crate::connection::{Connection, put_command};

const BATCH: usize = 128 << 10;
const FUNCTION: u8 = 0xf5;
const LENGTH_64: u8 = 0x81;
const END_OF_FILE: u8 = 0xff;

/// Compiles function libraries without storing them. `FUNCTION RESTORE` compiles each entry, and discards all of them when it
/// reaches one that is not a function.
pub(super) fn functions(target: &RestoreTarget, libraries: &[Vec<u8>]) -> Result<()> {
    const OBJECT: &str = "function libraries";
    if libraries.is_empty() {
        return Ok(());
    }
    let entry =
        |code: &Vec<u8>| [&[LENGTH_64][..], &(code.len() as u64).to_be_bytes(), code].concat();
    let mut entries = libraries
        .iter()
        .map(entry)
        .collect::<Vec<_>>()
        .join(&FUNCTION);
    entries.push(END_OF_FILE);
    let payload =
        frame(target.format, FUNCTION, &entries).map_err(|error| damaged(OBJECT, error))?;
    let mut connection = target.connect(0)?;
    match connection.try_call(&[&b"FUNCTION"[..], b"RESTORE", &payload])? {
        // Ignore an out-of-memory error: a full server cannot compile functions, but the restore
        // may be about to empty it.
        Err(error) if error != "ERR given type is not a function" && !error.starts_with("OOM") => {
            Err(Problem::new(
                OBJECT,
                format!("the target rejects a library: {error}"),
                "restore into the version that wrote the backup, or correct the library and back up again",
            ))
        }
        _ => Ok(()),
    }
}

/// The RDB version to convert values to. Hash templates are kept only if the target accepts a sample; otherwise they become hashes.
pub(super) fn conversion_format(
    control: &TaskHandle,
    target: &RestoreTarget,
) -> Result<RdbVersion> {
    const WITHOUT_TEMPLATES: RdbVersion = RdbVersion(14);
    if !target.format.has_templates() {
        return Ok(target.format);
    }
    let mut dry_run = DryRun::new(control, target, "hash templates");
    // Two sample hashes with a template, each with the field `a` and the value 1. The first stores
    // the value in a listpack, and the second as a string.
    dry_run.add(
        target.format,
        29,
        b"\x01\x01\x01a\x0b\x0b\0\0\0\x02\0\0\x01\x01\x01\xff",
    )?;
    dry_run.add(target.format, 31, b"\x01\x01\x01a\xc0\x01")?;
    Ok(dry_run
        .rejection()?
        .map_or(target.format, |_| WITHOUT_TEMPLATES))
}

pub(super) fn frame(format: RdbVersion, kind: u8, value: &[u8]) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut payload = DumpPayloadWriter::new(&mut bytes, kind)?;
    payload.write_all(value)?;
    payload.finish(format)?;
    Ok(bytes)
}

pub(super) struct DryRun<'a> {
    control: &'a TaskHandle,
    target: &'a RestoreTarget<'a>,
    file: &'a str,
    /// A key name that maps to the first master. `RESTORE` is sent without `REPLACE`, so an existing key of this name is safe.
    name: String,
    connection: Option<Connection>,
    batch: Vec<u8>,
    queued: usize,
}

impl<'a> DryRun<'a> {
    pub(crate) fn new(control: &'a TaskHandle, target: &'a RestoreTarget, file: &'a str) -> Self {
        let mut names = (now()..i64::MAX).map(|number| format!("midships:dry-run:{number}"));
        let name = names.find(|name| matches!(target.place(name.as_bytes(), None), Some((0, _))));
        Self {
            control,
            target,
            file,
            name: name.unwrap_or_default(),
            connection: None,
            batch: Vec::new(),
            queued: 0,
        }
    }

    /// Queues a serialized value.
    pub(crate) fn add(&mut self, format: RdbVersion, kind: u8, value: &[u8]) -> Result<()> {
        let bytes = frame(self.target.footer(format), kind, value)
            .map_err(|error| damaged(self.file, error))?;
        put_command(
            &mut self.batch,
            &[
                &b"RESTORE"[..],
                self.name.as_bytes(),
                b"1",
                &bytes,
                b"ABSTTL",
            ],
        );
        self.queued += 1;
        if self.batch.len() < BATCH {
            Ok(())
        } else {
            self.finish()
        }
    }

    /// Checks the queued values.
    pub(crate) fn finish(&mut self) -> Result<()> {
        self.rejection()?.map_or(Ok(()), |error| {
            let why = format!("the target rejects a value: {error}");
            Err(Problem::new(
                self.file,
                why,
                "check the file with redis-check-rdb, and the target's version and modules",
            ))
        })
    }

    /// Sends the queued values, and returns the server's error if one is invalid.
    pub(crate) fn rejection(&mut self) -> Result<Option<String>> {
        if self.queued == 0 {
            return Ok(None);
        }
        // Reconnect unless the connection responds to `PING`, because the server's idle timeout may
        // have closed it.
        let alive = self
            .connection
            .take()
            .and_then(|mut it| it.call(&["PING"]).is_ok().then_some(it));
        let connection = self
            .connection
            .insert(alive.map_or_else(|| self.target.connect(0), Ok)?);
        // Access the test key so that it is deleted. Redis 5.0 keeps an expired key until its next
        // access.
        put_command(&mut self.batch, &["EXISTS", &self.name]);
        self.control.permit()?;
        connection.send(&std::mem::take(&mut self.batch))?;
        match connection.first_error(std::mem::take(&mut self.queued) + 1)? {
            // Ignore an out-of-memory error: a full server cannot check values, but the restore may
            // be about to empty it.
            Some(error) if error.starts_with("OOM") => Ok(None),
            Some(error) if !error.starts_with("ERR") => Err(connection.problem(error)),
            rejection => Ok(rejection),
        }
    }
}
