//! Writes a large value with ordinary commands, so that the server never holds it twice.
//!
//! The value is built under a temporary name, and renamed when it is complete. Clients never see a partial value, and a resumed
//! restore can distinguish its own leftovers from a client's key.

use std::io::{self, Write};
use std::sync::LazyLock;

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_client_redis::{SLOTS, slot_of};
use midships_rdb::{DecodableType, Element, KeyAttributes, Reader, StreamSkeleton};

use super::dry_run::frame;
use super::inspection::InspectedFile;
use super::pipeline::Pipeline;
use super::target::RestoreTarget;
use crate::backup::unreadable;
use crate::connection::{put_bulk, put_header};

/// The names of the keys that a restore creates for itself start with this.
pub(crate) const TEMPORARY_PREFIX: &str = "midships:restoring:";
const MAX_BYTES: usize = 64 << 10;
const MAX_WORDS: u64 = 1_024;

/// For each cluster slot, a number that hashes to that slot, for use as a hash tag. The numbers
/// below 110,000 cover all slots.
static TAGS: LazyLock<Vec<u32>> = LazyLock::new(|| {
    let mut tags = vec![0; SLOTS.into()];
    for tag in 0..110_000_u32 {
        tags[usize::from(u16::from(slot_of(tag.to_string().as_bytes())))] = tag;
    }
    tags
});

/// The temporary key name for a file and slot, which is the same in every run. One name suffices, because a file's values are
/// written one at a time.
pub(super) fn temporary_name(checksum: u64, slot: u16) -> Vec<u8> {
    format!(
        "{TEMPORARY_PREFIX}{{{}}}:{checksum:x}",
        TAGS[usize::from(slot)],
    )
    .into_bytes()
}

pub(super) struct LargeValueWriter<'p, 'a> {
    pipeline: &'p mut Pipeline<'a>,
    file: &'p InspectedFile,
    shape: DecodableType,
    temporary: Vec<u8>,
    /// The encoded arguments of the next command. `count` also includes the arguments of the
    /// current element that have yet to be decoded.
    words: Vec<u8>,
    count: u64,
    /// Whether the command's header has been sent, so that the rest of the record must follow at once.
    is_open: bool,
    /// The length of the current long argument, and how much of it was written.
    length: u64,
    offset: u64,
    records: u64,
    expiring: u64,
}

impl<'p, 'a> LargeValueWriter<'p, 'a> {
    pub(crate) fn new(
        pipeline: &'p mut Pipeline<'a>,
        file: &'p InspectedFile,
        shape: DecodableType,
        slot: u16,
    ) -> Self {
        Self {
            pipeline,
            file,
            shape,
            temporary: temporary_name(file.checksum.unwrap_or(0), slot),
            words: Vec::new(),
            count: 0,
            is_open: false,
            length: 0,
            offset: 0,
            records: 0,
            expiring: 0,
        }
    }

    /// Writes the reader's current value.
    pub(crate) fn write(
        mut self,
        target: &RestoreTarget,
        reader: &mut Reader,
        key: &KeyAttributes,
        skeleton: Option<&StreamSkeleton>,
    ) -> Result<()> {
        let object = &self.file.object;
        self.pipeline.delete(&self.temporary)?;
        if self.pipeline.exists(reader.name())? {
            if target.keeps_keys {
                return Ok(());
            }
            // The overwrite policy allows replacing this key. Rename it before deleting it, so that a search of the recorded log
            // does not report a client's deletion.
            self.pipeline
                .move_key("RENAMENX", reader.name(), &self.temporary)?;
            self.pipeline.delete(&self.temporary)?;
        }
        if let Some(StreamSkeleton { kind, value, .. }) = skeleton {
            let payload =
                frame(target.format, *kind, value).map_err(|error| damaged(&object.file, error))?;
            self.command("RESTORE", &[b"0", &payload])?;
        }
        let decoded = reader.decode(target.format, &mut |element| self.element(element));
        let sent = decoded.and_then(|()| Ok(self.end_command()?));
        sent.map_err(|error| self.pipeline.cause(unreadable(object, &error)))?;
        if let Some(StreamSkeleton { counters, .. }) = skeleton {
            self.command(
                "XSETID",
                &counters.iter().map(String::as_bytes).collect::<Vec<_>>(),
            )?;
        }
        if target.is_tight {
            self.finish_rehashing()?;
        }
        // Check that the temporary key exists before it is renamed. The check also waits until the
        // server has acknowledged all earlier writes of the value.
        if !self.pipeline.exists(&self.temporary)? && self.expiring < self.records {
            return Err(self
                .pipeline
                .problem("a client deleted a key that was being restored"));
        }
        if let Some(expiry) = key.expiry {
            self.command("PEXPIREAT", &[expiry.to_string().as_bytes()])?;
        }
        self.pipeline.rename(&self.temporary, reader.name())
    }

    fn command(&mut self, name: &str, arguments: &[&[u8]]) -> Result<()> {
        self.pipeline
            .command(&[&[name.as_bytes(), &self.temporary], arguments].concat())
    }

    /// Like `command`, for the decoder's callback, which can only return I/O errors.
    fn nested_command(&mut self, name: &str, arguments: &[&[u8]]) -> io::Result<()> {
        self.command(name, arguments)
            .map_err(|problem| self.pipeline.fail(problem))
    }

    /// Sends lookups to complete the server's incremental rehashing, which frees the old buckets of a hash table that has grown.
    fn finish_rehashing(&mut self) -> Result<()> {
        let lookup = match self.shape {
            DecodableType::Set => "SISMEMBER",
            DecodableType::SortedSet => "ZSCORE",
            DecodableType::Hash => "HEXISTS",
            _ => return Ok(()),
        };
        let buckets = self.records.next_power_of_two() - self.records;
        (0..buckets).try_for_each(|_| self.command(lookup, &[b""]))
    }

    fn element(&mut self, element: Element) -> io::Result<()> {
        let is_string = self.shape == DecodableType::String;
        match element {
            Element::Record(words) => {
                if self.is_open || self.words.len() > MAX_BYTES || self.count >= MAX_WORDS {
                    self.end_command()?;
                }
                self.count += words;
                self.records += 1;
                // `XADD` adds only one entry, so each stream entry needs its own command.
                if self.shape == DecodableType::Stream {
                    self.send_words()?;
                }
            }
            Element::Word(word) => {
                put_bulk(&mut self.words, word);
                if self.is_open {
                    self.send_words()?;
                }
            }
            // Write the string's last byte first, so that the server allocates its exact size once.
            Element::Long(length) if is_string => {
                self.count = 0;
                self.nested_command("SETRANGE", &[(length - 1).to_string().as_bytes(), b"\0"])?;
            }
            Element::Chunk(bytes) if is_string => {
                self.nested_command("SETRANGE", &[self.offset.to_string().as_bytes(), bytes])?;
                self.offset += bytes.len() as u64;
            }
            Element::Long(length) => {
                (self.length, self.offset) = (length, 0);
                put_header(&mut self.words, b'$', length);
                self.send_words()?;
            }
            Element::Chunk(bytes) => {
                self.pipeline.write_all(bytes)?;
                self.offset += bytes.len() as u64;
                if self.offset == self.length {
                    self.pipeline.write_all(b"\r\n")?;
                }
            }
            Element::FieldExpiry(field, expiry) => {
                self.end_command()?;
                self.expiring += 1;
                self.nested_command(
                    "HPEXPIREAT",
                    &[expiry.to_string().as_bytes(), b"FIELDS", b"1", field],
                )?;
            }
            Element::Skeleton(_) => {}
            Element::Oversized => {
                return Err(io::Error::other("the value cannot be written in pieces"));
            }
        }
        Ok(())
    }

    /// Sends the buffered words, preceded by the command's header if that has not been sent yet.
    fn send_words(&mut self) -> io::Result<()> {
        if !std::mem::replace(&mut self.is_open, true) {
            let mut header = Vec::new();
            put_header(&mut header, b'*', self.count.saturating_add(2));
            put_bulk(&mut header, self.shape.command().as_bytes());
            put_bulk(&mut header, &self.temporary);
            self.pipeline.write_all(&header)?;
        }
        self.pipeline.write_all(&self.words)?;
        self.words.clear();
        Ok(())
    }

    fn end_command(&mut self) -> io::Result<()> {
        if self.count > 0 {
            self.send_words()?;
            self.pipeline.expect_reply();
            (self.count, self.is_open) = (0, false);
        }
        Ok(())
    }
}
