//! Chooses how each large value is written, after decoding it once without writing.

use std::collections::BTreeMap;
use std::io;

use midships_backup::Result;
use midships_backup::manifest::BackupFile;
use midships_backup::source::RestoreSource;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::{
    DecodableType, DumpPayloadWriter, Element, Error, Item, Reader, StreamSkeleton,
};

use super::dry_run::DryRun;
use super::target::RestoreTarget;
use crate::backup::unreadable;
use crate::pattern::quoted_key_name;

/// The size in bytes above which a value is streamed instead of buffered in memory.
pub(super) const LARGE: u64 = 1 << 20;
/// The memory budget for the stream skeletons (streams without their entries) of all files.
const SKELETON_BYTES: usize = 32 << 20;
pub(super) const DROPS_PRODUCERS: &str =
    "the target has no idempotent stream producers, so their duplicate detection is not restored";

/// A value above the `LARGE` limit, and how the second pass writes it.
pub(super) struct LargeValue {
    /// The length of the serialized value, in bytes.
    pub bytes: u64,
    pub master: usize,
    /// The data type of a value that is written in pieces; `None` if it goes into one `RESTORE`.
    pub shape: Option<DecodableType>,
    pub skeleton: Option<StreamSkeleton>,
    /// Whether the value is known to be writable without a trial decoding.
    pub is_checked: bool,
}

/// The large values of a file, by the key's position in it, from 1.
pub(super) type LargeValues = BTreeMap<u64, LargeValue>;

/// The error that refuses the restore because of a value that cannot be decoded or converted for
/// the target.
pub(super) fn unconvertible(
    object: &BackupFile,
    name: &[u8],
    target: &RestoreTarget,
    error: &Error,
) -> Problem {
    let Error::Unsupported { what, .. } = error else {
        return unreadable(object, error);
    };
    Problem::new(
        &object.file,
        format!(
            "key {} uses {what}, which the target's {} lacks",
            quoted_key_name(name),
            target.format
        ),
        "restore into the same product, in the same or a later version",
    )
}

/// Reads a verified file again, and decodes its unchecked large values without writing them.
pub(super) fn check_large_values(
    control: &TaskHandle,
    source: &RestoreSource,
    target: &RestoreTarget,
    object: &BackupFile,
    values: &mut LargeValues,
) -> Result<()> {
    let mut unchecked = values.values().filter(|large| !large.is_checked).count();
    if unchecked == 0 {
        return control.advance(object.size_bytes);
    }
    let mut rehearsal = LargeValueChecker {
        target,
        object,
        room: SKELETON_BYTES / source.objects.len(),
    };
    source.read(control, object, |content| {
        let failed = |error| unreadable(object, &error);
        let (mut reader, mut number) = (Reader::new(content).map_err(failed)?, 0);
        while unchecked > 0
            && let Some(item) = reader.next_item().map_err(failed)?
        {
            let Item::Key(key) = item else { continue };
            number += 1;
            if let Some(large) = values.get_mut(&number).filter(|large| !large.is_checked) {
                rehearsal.check(&mut reader, key.kind, large)?;
                unchecked -= 1;
            }
        }
        Ok(())
    })?;
    let skeletons = || values.values().filter_map(|large| large.skeleton.as_ref());
    if skeletons().any(|skeleton| skeleton.drops_producers) {
        control.log(&format!("WARNING: {DROPS_PRODUCERS}"));
    }
    let mut dry_run = DryRun::new(control, target, &object.file);
    skeletons()
        .try_for_each(|skeleton| dry_run.add(target.format, skeleton.kind, &skeleton.value))?;
    dry_run.finish()
}

struct LargeValueChecker<'a> {
    target: &'a RestoreTarget<'a>,
    object: &'a BackupFile,
    /// The remaining memory budget for stream metadata, in bytes.
    room: usize,
}

impl LargeValueChecker<'_> {
    fn check(&mut self, reader: &mut Reader, kind: u8, large: &mut LargeValue) -> Result<()> {
        let Self { target, object, .. } = *self;
        let (mut longest, mut lacking) = (0, None);
        if large.shape.is_some() {
            let decoded = reader.decode(target.format, &mut |element| {
                match element {
                    Element::Long(length) => longest = longest.max(length),
                    Element::Word(word) => longest = longest.max(word.len() as u64),
                    Element::FieldExpiry(..) if !target.format.has_field_expiry() => {
                        lacking = Some("hash field expiry");
                    }
                    Element::Skeleton(skeleton) if skeleton.value.len() <= self.room => {
                        self.room -= skeleton.value.len();
                        large.skeleton = Some(skeleton.clone());
                    }
                    Element::Skeleton(_) | Element::Oversized => large.shape = None,
                    _ => {}
                }
                io::Result::Ok(())
            });
            decoded.map_err(|error| unconvertible(object, reader.name(), target, &error))?;
        }
        if large.shape.is_none() {
            longest = large.bytes + DumpPayloadWriter::OVERHEAD;
            if !target.format.restores(reader.format(), kind) {
                lacking = Some("a type or encoding that cannot be split");
            }
        }
        if let Some(what) = lacking {
            let error = Error::Unsupported {
                offset: 0,
                what: what.to_owned(),
            };
            return Err(unconvertible(object, reader.name(), target, &error));
        }
        let limit = if large.shape == Some(DecodableType::String) {
            target.max_string
        } else {
            target.max_payload
        };
        if longest > limit {
            return Err(Problem::new(
                &object.file,
                format!(
                    "key {} has a value of {longest} bytes, more than the target accepts in one command",
                    quoted_key_name(reader.name())
                ),
                "raise proto-max-bulk-len and client-query-buffer-limit in tuning.configuration",
            ));
        }
        Ok(())
    }
}
