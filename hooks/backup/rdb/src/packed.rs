//! Decodes the entries that are packed into one RDB string: a listpack, a ziplist, an intset, or a
//! plain string as a single entry.

use crate::element::{Element, Sink};
use crate::error::Result;
use crate::input::{CopyingCursor, MAX_STRING};
use crate::text::{CHUNK, StringReader};

const END: u64 = 0xff;

#[derive(Clone, Copy, Eq, PartialEq)]
pub(crate) enum PackedFormat {
    /// The string is the only entry.
    Plain,
    Listpack,
    Ziplist,
    Intset,
}

enum PackedEntry {
    Integer(i64),
    /// A string entry, whose content of this length follows the header.
    Bytes(u64),
}

pub(crate) struct PackedEntries<'t, 'c, 'a> {
    text: StringReader<'t, 'c, 'a>,
    packing: PackedFormat,
    /// The size of an intset's entries.
    width: u64,
    is_started: bool,
}

impl<'t, 'c, 'a> PackedEntries<'t, 'c, 'a> {
    pub(crate) fn open(
        input: &'t mut CopyingCursor<'c, 'a>,
        packing: PackedFormat,
    ) -> Result<Self> {
        let (mut text, mut width) = (StringReader::open(input)?, 0);
        match packing {
            PackedFormat::Plain => {}
            PackedFormat::Listpack => text.skip(6)?,
            PackedFormat::Ziplist => text.skip(10)?,
            PackedFormat::Intset => {
                width = text.unsigned(4)?;
                if !matches!(width, 2 | 4 | 8) || text.unsigned(4)? * width != text.left {
                    return Err(text.damaged());
                }
            }
        }
        Ok(Self {
            text,
            packing,
            width,
            is_started: false,
        })
    }

    pub(crate) fn has_more(&self) -> bool {
        match self.packing {
            PackedFormat::Plain => !self.is_started,
            PackedFormat::Intset => self.text.left > 0,
            PackedFormat::Listpack | PackedFormat::Ziplist => self.text.left > 1,
        }
    }

    /// Checks that no entry is left.
    pub(crate) fn close(mut self) -> Result<()> {
        if matches!(self.packing, PackedFormat::Listpack | PackedFormat::Ziplist)
            && self.text.unsigned(1)? != END
        {
            return Err(self.text.damaged());
        }
        self.text.close()
    }

    /// Reads an entry's header, lets `body` consume its bytes, and skips its trailer.
    fn entry<T>(
        &mut self,
        body: impl FnOnce(&mut StringReader, PackedEntry) -> Result<T>,
    ) -> Result<T> {
        let (before, text) = (self.text.left, &mut self.text);
        self.is_started = true;
        let entry = match self.packing {
            PackedFormat::Plain => PackedEntry::Bytes(before),
            PackedFormat::Intset => PackedEntry::Integer(text.signed(self.width)?),
            PackedFormat::Listpack => listpack_header(text)?,
            PackedFormat::Ziplist => ziplist_header(text)?,
        };
        let result = body(text, entry)?;
        if self.packing == PackedFormat::Listpack {
            skip_back_length(text, before - text.left)?;
        }
        Ok(result)
    }

    pub(crate) fn integer(&mut self) -> Result<i64> {
        self.entry(|text, entry| match entry {
            PackedEntry::Integer(number) => Ok(number),
            PackedEntry::Bytes(_) => Err(text.damaged()),
        })
    }

    /// Passes the next entry to `sink` as one command argument, in chunks if it is long.
    pub(crate) fn word(&mut self, sink: Sink) -> Result<()> {
        self.entry(|text, entry| match entry {
            PackedEntry::Bytes(length) if length > CHUNK => {
                sink(Element::Long(length))?;
                text.take(length, |bytes| Ok(sink(Element::Chunk(bytes))?))
            }
            entry => Ok(sink(Element::Word(&collect(text, &entry)?))?),
        })
    }

    /// Reads the next entry into memory, for entries that are needed out of order or twice. An
    /// entry above `MAX_STRING` is skipped, and reported to `sink` as oversized.
    pub(crate) fn held(&mut self, sink: Sink) -> Result<Vec<u8>> {
        self.entry(|text, entry| match entry {
            PackedEntry::Bytes(length) if length > MAX_STRING as u64 => {
                sink(Element::Oversized)?;
                text.skip(length).map(|()| Vec::new())
            }
            entry => collect(text, &entry),
        })
    }
}

/// Consumes a string. Returns its length as [`CopyingCursor::skip_string`] does, and its number of
/// entries, or of bytes for a plain string.
pub(crate) fn count(input: &mut CopyingCursor, packing: PackedFormat) -> Result<(u64, u64)> {
    /// The entry count that a listpack or ziplist header has if the real count does not fit in 16
    /// bits.
    const MANY: u64 = 0xffff;
    let mut text = StringReader::open(input)?;
    let length = if text.is_integer() { 0 } else { text.left };
    text.ahead = 10;
    let mut count = match packing {
        PackedFormat::Plain => text.left,
        PackedFormat::Intset => text.unsigned(8)? >> 32,
        PackedFormat::Listpack => text.unsigned(6)? >> 32,
        PackedFormat::Ziplist => text.skip(8).and_then(|()| text.unsigned(2))?,
    };
    if count != MANY || matches!(packing, PackedFormat::Plain | PackedFormat::Intset) {
        return text.abandon().map(|()| (length, count));
    }
    (text.ahead, count) = (CHUNK, 0);
    let mut entries = PackedEntries {
        text,
        packing,
        width: 0,
        is_started: false,
    };
    while entries.has_more() {
        entries.word(&mut |_| Ok(()))?;
        count += 1;
    }
    entries.close().map(|()| (length, count))
}

fn collect(text: &mut StringReader, entry: &PackedEntry) -> Result<Vec<u8>> {
    let mut word = Vec::new();
    match entry {
        PackedEntry::Integer(number) => word = number.to_string().into_bytes(),
        PackedEntry::Bytes(length) => text.take(*length, |bytes| {
            word.extend_from_slice(bytes);
            Ok(())
        })?,
    }
    Ok(word)
}

/// A listpack entry ends with its size, in groups of seven bits. Some servers pad boundary sizes with a leading zero.
fn skip_back_length(text: &mut StringReader, size: u64) -> Result<()> {
    let mut found = 0;
    for _ in 0..5 {
        found = (found << 7) | (text.unsigned(1)? & 0x7f);
        if found == size {
            return Ok(());
        }
    }
    Err(text.damaged())
}

fn listpack_header(text: &mut StringReader) -> Result<PackedEntry> {
    let first = text.unsigned(1)?;
    Ok(match first {
        0..0x80 => PackedEntry::Integer(first.cast_signed()),
        0x80..0xc0 => PackedEntry::Bytes(first & 0x3f),
        // A signed number of 13 bits.
        0xc0..0xe0 => {
            PackedEntry::Integer((((first << 8) | text.unsigned(1)?) << 51).cast_signed() >> 51)
        }
        0xe0..0xf0 => PackedEntry::Bytes(((first & 0x0f) << 8) | text.unsigned(1)?),
        0xf0 => PackedEntry::Bytes(text.unsigned(4)?),
        0xf1..=0xf3 => PackedEntry::Integer(text.signed(first - 0xef)?),
        0xf4 => PackedEntry::Integer(text.signed(8)?),
        _ => return Err(text.damaged()),
    })
}

fn ziplist_header(text: &mut StringReader) -> Result<PackedEntry> {
    // Skip the size of the previous entry: one byte, or `0xfe` and four more bytes.
    if text.unsigned(1)? == 0xfe {
        text.skip(4)?;
    }
    let first = text.unsigned(1)?;
    Ok(match first {
        0..0x40 => PackedEntry::Bytes(first),
        0x40..0x80 => PackedEntry::Bytes(((first & 0x3f) << 8) | text.unsigned(1)?),
        0x80 => PackedEntry::Bytes(text.unsigned(4)?.swap_bytes() >> 32),
        0xc0 => PackedEntry::Integer(text.signed(2)?),
        0xd0 => PackedEntry::Integer(text.signed(4)?),
        0xe0 => PackedEntry::Integer(text.signed(8)?),
        0xf0 => PackedEntry::Integer(text.signed(3)?),
        0xf1..=0xfd => PackedEntry::Integer((first - 0xf1).cast_signed()),
        0xfe => PackedEntry::Integer(text.signed(1)?),
        _ => return Err(text.damaged()),
    })
}
