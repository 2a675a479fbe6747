//! Decodes the entries of a stream, and rewrites its metadata in the revision that a target reads.

use crate::element::{Element, Sink, StreamSkeleton};
use crate::error::Result;
use crate::format::RdbVersion;
use crate::input::{CopyingCursor, MAX_STRING};
use crate::output::{put_length, put_string};
use crate::packed::{PackedEntries, PackedFormat};

// The RDB type bytes of the stream format's revisions, each named after the feature that it added.
const ORIGINAL: u8 = 15;
const COUNTERS: u8 = 19;
const ACTIVE_TIME: u8 = 21;
const PRODUCERS: u8 = 26;
const RELEASED: u8 = 27;

const DELETED: i64 = 1;
const SAME_FIELDS: i64 = 2;
const ID: u64 = 16;
const TIME: u64 = 8;
/// The value of a group's read counter that makes the server compute it.
const UNKNOWN_COUNT: u64 = u64::MAX;

pub(crate) fn decode(
    input: &mut CopyingCursor,
    kind: u8,
    target: RdbVersion,
    sink: Sink,
) -> Result<()> {
    for _ in 0..input.length()? {
        node(input, sink)?;
    }
    let skeleton = metadata(input, kind, target, None)?;
    Ok(sink(if skeleton.value.len() > MAX_STRING {
        Element::Oversized
    } else {
        Element::Skeleton(&skeleton)
    })?)
}

/// Decodes one stream node, a listpack of entries. IDs are relative to the node's ID, and most
/// entries share the field names of the first.
fn node(input: &mut CopyingCursor, sink: Sink) -> Result<()> {
    let mut id = Vec::new();
    input.string(&mut id)?;
    let ([time, sequence], []) = id.as_chunks::<8>() else {
        return Err(input.invalid("damaged stream ID"));
    };
    let mut entries = PackedEntries::open(input, PackedFormat::Listpack)?;
    let (_live, _deleted) = (entries.integer()?, entries.integer()?);
    let (shared_count, mut shared, mut bytes) = (entries.integer()?, Vec::new(), 0);
    for _ in 0..shared_count {
        let field = entries.held(sink)?;
        bytes += field.len() + size_of::<Vec<u8>>();
        if bytes > MAX_STRING {
            sink(Element::Oversized)?;
        } else {
            shared.push(field);
        }
    }
    let _terminator = entries.integer()?;
    while entries.has_more() {
        let flags = entries.integer()?;
        let sink: Sink = if flags & DELETED == 0 {
            &mut *sink
        } else {
            &mut |_| Ok(())
        };
        let time = u64::from_be_bytes(*time).wrapping_add_signed(entries.integer()?);
        let sequence = u64::from_be_bytes(*sequence).wrapping_add_signed(entries.integer()?);
        let has_own_fields = flags & SAME_FIELDS == 0;
        let pairs = if has_own_fields {
            entries.integer()?
        } else {
            shared_count
        };
        sink(Element::Record(1 + 2 * pairs.max(0).cast_unsigned()))?;
        sink(Element::Word(format!("{time}-{sequence}").as_bytes()))?;
        let mut fields = shared.iter();
        for _ in 0..pairs {
            if has_own_fields {
                entries.word(sink)?;
            } else {
                sink(
                    fields
                        .next()
                        .map_or(Element::Oversized, |field| Element::Word(field)),
                )?;
            }
            entries.word(sink)?;
        }
        let _entry_size = entries.integer()?;
    }
    entries.close()
}

/// Converts a stream's metadata, which follows its nodes of entries in the file, to the RDB version
/// `target`. If `nodes` has the serialized nodes, the result is the whole stream. Otherwise it is a
/// stream without entries.
pub(crate) fn metadata(
    input: &mut CopyingCursor,
    from: u8,
    target: RdbVersion,
    nodes: Option<&[u8]>,
) -> Result<StreamSkeleton> {
    // Use a stream format revision that stores the consumer groups' read counters, if the target
    // supports one. Otherwise the server would compute them from a stream that has no entries yet.
    let to = [RELEASED, PRODUCERS, ACTIVE_TIME, COUNTERS]
        .into_iter()
        .find(|kind| {
            *kind <= from.max(COUNTERS) && target.restores(RdbVersion::LATEST_REDIS, *kind)
        })
        .unwrap_or(ORIGINAL);
    let width = |kind| if kind >= COUNTERS { 8 } else { 3 };
    let mut header = [0; 8];
    for number in &mut header[..width(from)] {
        *number = input.length()?;
    }
    let [
        length,
        last_time,
        last_sequence,
        _,
        _,
        deleted_time,
        deleted_sequence,
        added,
    ] = header;
    let added = added.max(length);
    let mut counters = vec![format!("{last_time}-{last_sequence}")];
    if to >= COUNTERS {
        counters.extend(["ENTRIESADDED".to_owned(), added.to_string()]);
        counters.extend([
            "MAXDELETEDID".to_owned(),
            format!("{deleted_time}-{deleted_sequence}"),
        ]);
    }
    if nodes.is_none() {
        header = [0, 0, 0, 0, 0, 0, 0, added];
    }
    let mut copier = MetadataCopier {
        input,
        output: nodes.unwrap_or(&[0]).to_vec(),
        from,
        to,
    };
    for number in &header[..width(to)] {
        put_length(&mut copier.output, *number);
    }
    copier.list(MetadataCopier::group)?;
    let producers = copier.copy_if_supported(PRODUCERS, MetadataCopier::producers)?;
    Ok(StreamSkeleton {
        kind: to,
        value: copier.output,
        counters,
        drops_producers: to < PRODUCERS && producers > 0,
    })
}

/// Copies stream metadata from one revision to another. Its output stops growing once it exceeds
/// `MAX_STRING`.
struct MetadataCopier<'t, 'c, 'a> {
    input: &'t mut CopyingCursor<'c, 'a>,
    output: Vec<u8>,
    from: u8,
    to: u8,
}

impl MetadataCopier<'_, '_, '_> {
    fn lengths(&mut self, count: u8) -> Result<()> {
        for _ in 0..count {
            put_length(&mut self.output, self.input.length()?);
        }
        Ok(())
    }

    fn raw(&mut self, count: u64) -> Result<()> {
        self.input.append(count, &mut self.output)
    }

    fn string(&mut self) -> Result<()> {
        let mut bytes = Vec::new();
        self.input.string(&mut bytes)?;
        put_string(&mut self.output, &bytes);
        Ok(())
    }

    /// Copies a count and that many items, and returns the count.
    fn list(&mut self, item: fn(&mut Self) -> Result<()>) -> Result<u64> {
        let count = self.input.length()?;
        put_length(&mut self.output, count);
        for _ in 0..count {
            item(self)?;
            self.output.truncate(MAX_STRING + 1);
        }
        Ok(count)
    }

    /// Copies a part that was added in `revision`. Drops it if the target revision is older and
    /// cannot store it.
    fn copy_if_supported<T: Default>(
        &mut self,
        revision: u8,
        part: fn(&mut Self) -> Result<T>,
    ) -> Result<T> {
        if self.from < revision {
            return Ok(T::default());
        }
        let start = self.output.len();
        let result = part(self)?;
        if self.to < revision {
            self.output.truncate(start);
        }
        Ok(result)
    }

    fn ids(&mut self) -> Result<u64> {
        self.list(|id| id.raw(ID))
    }

    fn group(&mut self) -> Result<()> {
        self.string()?;
        self.lengths(2)?;
        self.copy_if_supported(COUNTERS, |read| read.lengths(1))?;
        if self.from < self.to {
            put_length(&mut self.output, UNKNOWN_COUNT);
        }
        self.list(|pending| {
            pending.raw(ID + TIME)?;
            pending.lengths(1)
        })?;
        self.list(|consumer| {
            consumer.string()?;
            consumer.raw(TIME)?;
            consumer.copy_if_supported(ACTIVE_TIME, |time| time.raw(TIME))?;
            consumer.ids().map(drop)
        })?;
        if self.copy_if_supported(RELEASED, Self::ids)? > 0 && self.to < RELEASED {
            return Err(self
                .input
                .unsupported("stream entries released by XNACK".to_owned()));
        }
        Ok(())
    }

    fn producers(&mut self) -> Result<u64> {
        self.lengths(2)?;
        let count = self.list(|producer| {
            producer.string()?;
            producer
                .list(|id| {
                    id.string()?;
                    id.lengths(2)
                })
                .map(drop)
        })?;
        self.lengths(2).map(|()| count)
    }
}
