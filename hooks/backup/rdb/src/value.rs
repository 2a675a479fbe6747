//! The layout of each value type, and an estimate of its size in a server's memory.

use crate::error::Result;
use crate::format::RdbVersion;
use crate::input::CopyingCursor;
use crate::packed::{self, PackedFormat};
use crate::templates::HashTemplates;

const TIME: u64 = 8;
const STREAM_ID: u64 = 16;

/// The size and properties of a value, determined while it is skipped or copied.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ValueSummary {
    /// The length of the serialized value, in bytes.
    pub bytes: u64,
    /// Its estimated memory, without the overhead of the key and of hash table entries.
    pub memory: u64,
    /// The number of its hash table entries, whose overhead depends on the server.
    pub entries: u64,
    /// Whether it is a collection without elements, which servers skip when loading.
    pub is_empty: bool,
    /// For a hash with expiring fields, a lower bound on the time at which the whole hash expires,
    /// in Unix milliseconds.
    pub field_expiry: Option<i64>,
    /// The name of its module type, if it is a module value.
    pub module: Option<String>,
}

/// The memory of a string of this length: its header, rounded up to a jemalloc size class.
#[must_use]
pub fn allocation(length: u64) -> u64 {
    let size = length.min(1 << 48) + if length < 32 { 2 } else { 4 };
    size.next_multiple_of((size.next_power_of_two() / 8).max(8))
}

enum ValueLayout {
    /// One string: a plain one, a ziplist, a listpack, an intset or a zipmap.
    Blob,
    Collection(ElementLayout),
    /// A stream, with the revision of its format, starting at 1.
    Stream(u8),
    Module,
    Array,
    /// The ID of a hash template, and one string per field.
    Templated,
}

#[derive(Clone, Copy)]
enum ElementLayout {
    Node,
    TaggedNode,
    Member,
    TextScored,
    Scored,
    Field,
    ExpiryThenField,
    FieldThenExpiry,
}

fn layout(format: RdbVersion, kind: u8) -> Option<ValueLayout> {
    Some(match (kind, format.is_valkey()) {
        (0 | 9..=13 | 16 | 17 | 20, _) | (23 | 25, false) => ValueLayout::Blob,
        (1 | 14, _) => ValueLayout::Collection(ElementLayout::Node),
        (2, _) => ValueLayout::Collection(ElementLayout::Member),
        (3, _) => ValueLayout::Collection(ElementLayout::TextScored),
        (4, _) => ValueLayout::Collection(ElementLayout::Field),
        (5, _) => ValueLayout::Collection(ElementLayout::Scored),
        (7, _) => ValueLayout::Module,
        (15, _) => ValueLayout::Stream(1),
        (18, _) => ValueLayout::Collection(ElementLayout::TaggedNode),
        (19, _) => ValueLayout::Stream(2),
        (21, _) => ValueLayout::Stream(3),
        (22, true) => ValueLayout::Collection(ElementLayout::FieldThenExpiry),
        (22 | 24, false) => ValueLayout::Collection(ElementLayout::ExpiryThenField),
        (26, false) => ValueLayout::Stream(4),
        (27, false) => ValueLayout::Stream(5),
        (28, false) => ValueLayout::Array,
        (30, _) if format.has_templates() => ValueLayout::Blob,
        (32, _) if format.has_templates() => ValueLayout::Templated,
        _ => return None,
    })
}

pub(crate) fn is_known(format: RdbVersion, kind: u8) -> bool {
    layout(format, kind).is_some()
}

/// Consumes a value of the RDB type `kind`, and returns its size and properties. Every loop
/// consumes input, so a corrupt count cannot loop beyond the end of the file.
///
/// To also count the value's elements or bytes, pass `Some(0)` as `length`. It is set to the count,
/// or to `None` if the type has no length.
pub(crate) fn walk(
    input: &mut CopyingCursor,
    format: RdbVersion,
    templates: &HashTemplates,
    kind: u8,
    length: &mut Option<u64>,
) -> Result<ValueSummary> {
    let field_expiry = match kind {
        24 | 25 => Some(i64::from_le_bytes(input.array()?)),
        22 | 23 => Some(0),
        _ => None,
    };
    let mut value = ValueSummary {
        field_expiry,
        ..ValueSummary::default()
    };
    value.memory = match layout(format, kind).ok_or_else(|| input.invalid("unknown value type"))? {
        ValueLayout::Blob => counted_string(input, kind, length)?,
        ValueLayout::Collection(shape) => {
            let count = input.length()?;
            value.is_empty = count == 0;
            value.entries = count;
            (0..count).try_fold(64, |sum, _| {
                element(input, kind, shape, &mut value, length).map(|size| sum + size)
            })?
        }
        ValueLayout::Stream(revision) => stream(input, revision, length)?,
        ValueLayout::Array => array(input, length)?,
        ValueLayout::Templated => {
            let fields = templates.referenced(input)?;
            add(length, fields.len() as u64);
            fields
                .iter()
                .try_fold(16, |sum, _| string(input).map(|size| sum + size + 8))?
        }
        ValueLayout::Module => {
            *length = None;
            let (name, memory) = module(input)?;
            value.module = Some(name);
            memory
        }
    };
    Ok(value)
}

fn string(input: &mut CopyingCursor) -> Result<u64> {
    input.skip_string().map(allocation)
}

fn add(length: &mut Option<u64>, count: u64) {
    *length = length.map(|sum| sum.saturating_add(count));
}

/// Consumes a string that is a value of this type, or a node of one, and adds its elements to `length`.
fn counted_string(input: &mut CopyingCursor, kind: u8, length: &mut Option<u64>) -> Result<u64> {
    let (packing, width) = match kind {
        _ if length.is_none() => return string(input),
        0 => (PackedFormat::Plain, 1),
        10 | 14 => (PackedFormat::Ziplist, 1),
        11 => (PackedFormat::Intset, 1),
        12 | 13 => (PackedFormat::Ziplist, 2),
        18 | 20 | 30 => (PackedFormat::Listpack, 1),
        16 | 17 => (PackedFormat::Listpack, 2),
        23 | 25 => (PackedFormat::Listpack, 3),
        _ => {
            *length = None;
            return string(input);
        }
    };
    let (bytes, entries) = packed::count(input, packing)?;
    // Do not count the first entry of a templated hash (RDB type 30), which is its template ID.
    add(length, entries.saturating_sub((kind == 30).into()) / width);
    Ok(allocation(bytes))
}

/// Consumes a count and that many items, and sums their memory.
fn list(
    input: &mut CopyingCursor,
    mut item: impl FnMut(&mut CopyingCursor) -> Result<u64>,
) -> Result<u64> {
    (0..input.length()?).try_fold(0, |sum, _| Ok(sum + item(input)?))
}

fn element(
    input: &mut CopyingCursor,
    kind: u8,
    shape: ElementLayout,
    value: &mut ValueSummary,
    length: &mut Option<u64>,
) -> Result<u64> {
    const SKIP_LIST_NODE: u64 = 48;
    const PACKED_NODE: u64 = 2;
    let is_packed = match shape {
        ElementLayout::TaggedNode => input.length()? == PACKED_NODE,
        ElementLayout::ExpiryThenField => input.length().map(|_| false)?,
        _ => kind == 14,
    };
    if is_packed {
        return counted_string(input, kind, length);
    }
    add(length, 1);
    let first = string(input)?;
    let rest = match shape {
        ElementLayout::Node | ElementLayout::TaggedNode | ElementLayout::Member => 0,
        ElementLayout::TextScored => {
            // In a sorted set's score, the three highest length bytes stand for NaN and the
            // infinities.
            let length = input.byte()?;
            input.skip(if length < 253 { length.into() } else { 0 })?;
            SKIP_LIST_NODE
        }
        ElementLayout::Scored => input.skip(8).map(|()| SKIP_LIST_NODE)?,
        ElementLayout::Field | ElementLayout::ExpiryThenField => string(input)?,
        ElementLayout::FieldThenExpiry => {
            let (memory, expiry) = (string(input)?, i64::from_le_bytes(input.array()?));
            value.field_expiry = value.field_expiry.max(Some(expiry));
            memory + TIME
        }
    };
    Ok(first + rest)
}

fn stream(input: &mut CopyingCursor, revision: u8, length: &mut Option<u64>) -> Result<u64> {
    let mut memory = list(input, |input| Ok(string(input)? + string(input)?))?;
    add(length, input.length()?);
    // Skip the stream's last ID. Later revisions also have the first ID, the highest deleted ID
    // and the number of entries ever added.
    input.skip_lengths(if revision >= 2 { 7 } else { 2 })?;
    memory += list(input, |input| consumer_group(input, revision))?;
    if revision >= 4 {
        // Skip the stream's state for idempotent producers: two settings, each producer's known
        // IDs, and two counters.
        input.skip_lengths(2)?;
        memory += list(input, |input| {
            input.skip_string()?;
            list(input, |input| {
                Ok(string(input)? + input.skip_lengths(2).map(|()| 64)?)
            })
        })?;
        input.skip_lengths(2)?;
    }
    Ok(memory + 128)
}

fn consumer_group(input: &mut CopyingCursor, revision: u8) -> Result<u64> {
    let ids = |input: &mut CopyingCursor| list(input, |input| input.skip(STREAM_ID).map(|()| 32));
    input.skip_string()?;
    // Skip the group's last delivered ID. Later revisions also have the number of entries read.
    input.skip_lengths(if revision >= 2 { 3 } else { 2 })?;
    let pending = list(input, |input| {
        input.skip(STREAM_ID + TIME)?;
        input.length().map(|_deliveries| 64)
    })?;
    let consumers = list(input, |input| {
        input.skip_string()?;
        input.skip(if revision >= 3 { 2 * TIME } else { TIME })?;
        Ok(ids(input)? + 96)
    })?;
    if revision >= 5 {
        // Skip the IDs of the pending entries that consumers released with `XNACK`.
        ids(input)?;
    }
    Ok(pending + consumers + 128)
}

fn array(input: &mut CopyingCursor, length: &mut Option<u64>) -> Result<u64> {
    let count = input.length()?;
    add(length, count);
    let has_insert_index = input.length()? != 0;
    input.skip_lengths(has_insert_index.into())?;
    (0..count).try_fold(128, |sum, _| {
        let (_index, tag) = (input.length()?, input.length()?);
        let memory = match tag {
            0 => string(input)?,
            // Numbers and short strings need no memory of their own, because the server stores them
            // in the array element's pointer.
            1 | 2 => input.skip(8).map(|()| 0)?,
            3 => input.skip_string().map(|_| 0)?,
            _ => return Err(input.unsupported(format!("array element type {tag}"))),
        };
        Ok(sum + memory + 8)
    })
}

/// Consumes module data, and returns the name of its type and its memory.
pub(crate) fn module(input: &mut CopyingCursor) -> Result<(String, u64)> {
    const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    let id = input.length()?;
    let letter = |index: u32| char::from(ALPHABET[((id >> (58 - 6 * index)) & 63) as usize]);
    Ok(((0..9).map(letter).collect(), module_fields(input)?))
}

/// Consumes the metadata that modules attached to the next key. Only classes that servers may ignore are supported.
pub(crate) fn key_metadata(input: &mut CopyingCursor) -> Result<()> {
    const MAY_BE_IGNORED: u32 = 1;
    for _ in 0..input.length()? {
        if u32::from_le_bytes(input.array()?) & MAY_BE_IGNORED == 0 {
            return Err(input.unsupported("key metadata that a module requires".to_owned()));
        }
        module_fields(input)?;
    }
    Ok(())
}

fn module_fields(input: &mut CopyingCursor) -> Result<u64> {
    let mut memory = 0;
    loop {
        memory += match input.length()? {
            0 => return Ok(memory),
            1 | 2 => input.length().map(|_| 8)?,
            3 => input.skip(4).map(|()| 4)?,
            4 => input.skip(8).map(|()| 8)?,
            5 => string(input)?,
            _ => return Err(input.invalid("unknown opcode in module data")),
        };
    }
}
