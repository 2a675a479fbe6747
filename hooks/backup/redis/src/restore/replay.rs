//! The second pass over one file, which writes its keys.

use std::io::{self, Write};
use std::time::{Duration, Instant};

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::manifest::BackupFile;
use midships_backup::source::RestoreSource;
use midships_engine::task::TaskHandle;
use midships_rdb::{
    DumpPayloadWriter, Error, Item, KeyAttributes, RdbVersion, Reader, ValueSummary,
};

use super::dry_run::frame;
use super::inspection::InspectedFile;
use super::large::{LARGE, LargeValue};
use super::pieces::{LargeValueWriter, temporary_name};
use super::pipeline::Pipeline;
use super::tally::now;
use super::target::RestoreTarget;
use crate::backup::unreadable;

const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(2);
const CHANGED: &str = "the file changed during the restore";

/// Writes all keys after the first `skipped`. `checkpoint` receives the number of keys that the target has acknowledged.
pub(super) fn file(
    control: &TaskHandle,
    source: &RestoreSource,
    target: &RestoreTarget,
    file: &InspectedFile,
    skipped: u64,
    checkpoint: &dyn Fn(u64) -> Result<()>,
) -> Result<()> {
    if skipped == file.keys {
        return control.advance(file.object.size_bytes);
    }
    let pipelines = (0..target.shards.len()).map(|master| Pipeline::open(control, target, master));
    let mut replay = RdbFileRestorer {
        target,
        file,
        pipelines: pipelines.collect::<Result<_>>()?,
        value: Vec::new(),
    };
    // Skip the SHA-256 check, which the first pass has done. The RDB file's cheaper CRC shows that
    // these are the same bytes.
    let object = BackupFile {
        sha256: String::new(),
        ..file.object.clone()
    };
    source.read(control, &object, |content| {
        let mut reader = Reader::new(content).map_err(|error| unreadable(&object, &error))?;
        let (mut number, mut saved) = (0, Instant::now());
        while let Some(item) = reader
            .next_item()
            .map_err(|error| unreadable(&object, &error))?
        {
            let Item::Key(key) = item else { continue };
            number += 1;
            if number <= skipped {
                continue;
            }
            let large = file.large.get(&number);
            replay.key(&mut reader, &key, large)?;
            if (number % 256 == 0 || large.is_some()) && saved.elapsed() > CHECKPOINT_INTERVAL {
                replay.settle()?;
                checkpoint(number)?;
                saved = Instant::now();
            }
        }
        if reader.checksum() != file.checksum {
            return Err(damaged(&object.file, CHANGED));
        }
        replay.settle()
    })?;
    checkpoint(file.keys)
}

/// Deletes the partial values of an interrupted run. Their keys may have expired since, so the next run might never replace them.
pub(super) fn discard_pieces(
    control: &TaskHandle,
    target: &RestoreTarget,
    file: &InspectedFile,
    checksum: u64,
) -> Result<()> {
    let mut places = file.large_places.iter().peekable();
    while let Some(&&(master, ..)) = places.peek() {
        let mut pipeline = Pipeline::open(control, target, master)?;
        while let Some(&(_, database, slot)) = places.next_if(|place| place.0 == master) {
            pipeline.select(database)?;
            pipeline.delete(&temporary_name(checksum, slot))?;
        }
    }
    Ok(())
}

/// Writes the keys of one RDB file to the target's masters.
struct RdbFileRestorer<'a> {
    target: &'a RestoreTarget<'a>,
    file: &'a InspectedFile,
    pipelines: Vec<Pipeline<'a>>,
    value: Vec<u8>,
}

impl RdbFileRestorer<'_> {
    fn settle(&mut self) -> Result<()> {
        self.pipelines.iter_mut().try_for_each(Pipeline::settle)
    }

    fn key(
        &mut self,
        reader: &mut Reader,
        key: &KeyAttributes,
        large: Option<&LargeValue>,
    ) -> Result<()> {
        let file = self.file;
        let route = self.target.route(reader.name(), file.slots.as_ref());
        let Some((master, slot)) = route.filter(|_| !file.has_expired(key)) else {
            return Ok(());
        };
        let failed = |error: Error| unreadable(&file.object, &error);
        let pipeline = &mut self.pipelines[master];
        pipeline.select(key.database)?;
        let footer = self.target.footer(reader.format());
        if let Some(LargeValue {
            shape: Some(shape),
            skeleton,
            ..
        }) = large
        {
            return LargeValueWriter::new(pipeline, file, *shape, slot).write(
                self.target,
                reader,
                key,
                skeleton.as_ref(),
            );
        }
        if let Some(&LargeValue { bytes: length, .. }) = large {
            let name = reader.name().to_vec();
            return pipeline.restore(&name, key, length + DumpPayloadWriter::OVERHEAD, |output| {
                let mut output = LengthLimitedWriter {
                    output,
                    room: length + DumpPayloadWriter::OVERHEAD,
                };
                payload(reader, key, footer, &mut output).map_err(failed)?;
                if output.room == 0 {
                    Ok(())
                } else {
                    Err(damaged(&file.object.file, CHANGED))
                }
            });
        }
        let is_bare = (key.expiry, key.idle, key.frequency) == (None, None, None);
        if key.kind == 0 && is_bare && !self.target.keeps_keys {
            reader.string_value(&mut self.value).map_err(failed)?;
            return pipeline.set(slot, reader.name(), &self.value);
        }
        self.value.clear();
        let mut output = LengthLimitedWriter {
            output: &mut self.value,
            room: LARGE + DumpPayloadWriter::OVERHEAD,
        };
        if self.target.format.restores(reader.format(), key.kind) {
            let value = payload(reader, key, footer, &mut output).map_err(failed)?;
            // Skip the payload's first byte, which is the RDB type. The footer need not be cut off,
            // because decoding stops at the end of the value.
            if value.is_empty || file.has_no_fields_left(reader, key, &value, &self.value[1..]) {
                return Ok(());
            }
        } else {
            reader.value(Some(&mut output)).map_err(failed)?;
            let Some(new) = reader
                .convert(key.kind, &self.value, file.conversion, now())
                .map_err(failed)?
            else {
                return Ok(());
            };
            self.value = frame(self.target.format, new.kind, &new.value)
                .map_err(|error| failed(error.into()))?;
        }
        pipeline.restore(reader.name(), key, self.value.len() as u64, |output| {
            output
                .write_all(&self.value)
                .map_err(|error| failed(error.into()))
        })
    }
}

fn payload(
    reader: &mut Reader,
    key: &KeyAttributes,
    footer: RdbVersion,
    output: &mut dyn Write,
) -> std::result::Result<ValueSummary, Error> {
    let mut payload = DumpPayloadWriter::new(output, key.kind)?;
    let value = reader.value(Some(&mut payload))?;
    payload.finish(footer)?;
    Ok(value)
}

/// Enforces the length that the first pass measured. The server would run any excess bytes as commands.
struct LengthLimitedWriter<'a> {
    output: &'a mut dyn Write,
    room: u64,
}

impl Write for LengthLimitedWriter<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.room = self
            .room
            .checked_sub(bytes.len() as u64)
            .ok_or_else(|| io::Error::other(CHANGED))?;
        self.output.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.output.flush()
    }
}
