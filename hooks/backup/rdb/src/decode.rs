//! Decodes a value into elements, with bounded memory.

use crate::element::{DecodableType, Element, Sink};
use crate::error::Result;
use crate::format::RdbVersion;
use crate::input::CopyingCursor;
use crate::packed::{PackedEntries, PackedFormat};
use crate::stream;
use crate::templates::{self, HashTemplates};

/// The context for decoding one value: its RDB type, the file's and the target's versions, and the
/// file's hash templates.
#[derive(Clone, Copy)]
pub(crate) struct Decoder<'a> {
    pub format: RdbVersion,
    pub target: RdbVersion,
    pub templates: &'a HashTemplates,
    pub kind: u8,
}

impl Decoder<'_> {
    pub(crate) fn run(self, input: &mut CopyingCursor, sink: Sink) -> Result<()> {
        let earliest_expiry = match self.kind {
            24 | 25 => i64::from_le_bytes(input.array()?),
            _ => 1,
        };
        match self.kind {
            0 => self.packed(input, PackedFormat::Plain, sink),
            10 | 12 | 13 => self.packed(input, PackedFormat::Ziplist, sink),
            11 => self.packed(input, PackedFormat::Intset, sink),
            16 | 17 | 20 | 23 | 25 => self.packed(input, PackedFormat::Listpack, sink),
            15 | 19 | 21 | 26 | 27 => stream::decode(input, self.kind, self.target, sink),
            30 => self.packed_template(input, sink),
            32 => self
                .templates
                .referenced(input)?
                .iter()
                .try_for_each(|field| {
                    start_pair(field, sink)?;
                    word(input, sink)
                }),
            1..=5 | 14 | 18 | 22 | 24 => {
                (0..input.length()?).try_for_each(|_| self.item(input, earliest_expiry, sink))
            }
            kind => Err(input.unsupported(format!("values of type {kind} cannot be decoded"))),
        }
    }

    /// Decodes one item of a collection that starts with its item count.
    fn item(self, input: &mut CopyingCursor, earliest_expiry: i64, sink: Sink) -> Result<()> {
        match self.kind {
            1 | 2 => {
                sink(Element::Record(1))?;
                word(input, sink)
            }
            14 => self.packed(input, PackedFormat::Ziplist, sink),
            18 => match input.length()? {
                1 => self.packed(input, PackedFormat::Plain, sink),
                2 => self.packed(input, PackedFormat::Listpack, sink),
                _ => Err(input.invalid("unknown list node")),
            },
            3 | 5 => {
                let member = read_word(input, sink)?;
                start_pair(&score(input, self.kind)?, sink)?;
                Ok(sink(Element::Word(&member))?)
            }
            4 => {
                sink(Element::Record(2))?;
                word(input, sink)?;
                word(input, sink)
            }
            _ => {
                let is_valkey = self.format.is_valkey();
                let offset = if is_valkey { 0 } else { input.length()? };
                let field = read_word(input, sink)?;
                start_pair(&field, sink)?;
                word(input, sink)?;
                let expiry = match offset {
                    _ if is_valkey => i64::from_le_bytes(input.array()?),
                    0 => 0,
                    _ => earliest_expiry.saturating_add_unsigned(offset - 1),
                };
                field_expiry(&field, expiry, sink)
            }
        }
    }

    fn packed(self, input: &mut CopyingCursor, packing: PackedFormat, sink: Sink) -> Result<()> {
        let mut entries = PackedEntries::open(input, packing)?;
        while entries.has_more() {
            match DecodableType::of(self.kind) {
                Some(DecodableType::SortedSet) => {
                    let member = entries.held(sink)?;
                    start_pair(&entries.held(sink)?, sink)?;
                    sink(Element::Word(&member))?;
                }
                Some(DecodableType::Hash) => {
                    let field = entries.held(sink)?;
                    start_pair(&field, sink)?;
                    entries.word(sink)?;
                    if matches!(self.kind, 23 | 25) {
                        field_expiry(&field, entries.integer()?, sink)?;
                    }
                }
                _ => {
                    sink(Element::Record(1))?;
                    entries.word(sink)?;
                }
            }
        }
        entries.close()
    }

    fn packed_template(self, input: &mut CopyingCursor, sink: Sink) -> Result<()> {
        let unknown = input.invalid(templates::UNKNOWN);
        let mut entries = PackedEntries::open(input, PackedFormat::Listpack)?;
        for field in self
            .templates
            .get(entries.integer()?.cast_unsigned())
            .ok_or(unknown)?
        {
            start_pair(field, sink)?;
            entries.word(sink)?;
        }
        entries.close()
    }
}

fn start_pair(first: &[u8], sink: Sink) -> Result<()> {
    sink(Element::Record(2))?;
    Ok(sink(Element::Word(first))?)
}

/// Passes a hash field's expiry to `sink`, if it has one. For a field without an expiry, Redis
/// writes 0 and Valkey writes -1.
fn field_expiry(field: &[u8], expiry: i64, sink: Sink) -> Result<()> {
    if expiry > 0 {
        sink(Element::FieldExpiry(field, expiry))?;
    }
    Ok(())
}

fn word(input: &mut CopyingCursor, sink: Sink) -> Result<()> {
    if let Some(word) = input.buffered_string() {
        return Ok(sink(Element::Word(word))?);
    }
    let mut entries = PackedEntries::open(input, PackedFormat::Plain)?;
    entries.word(sink)?;
    entries.close()
}

fn read_word(input: &mut CopyingCursor, sink: Sink) -> Result<Vec<u8>> {
    if let Some(word) = input.buffered_string() {
        return Ok(word.to_vec());
    }
    let mut entries = PackedEntries::open(input, PackedFormat::Plain)?;
    let word = entries.held(sink)?;
    entries.close().map(|()| word)
}

/// A score as the shortest text that parses to the same number.
fn score(input: &mut CopyingCursor, kind: u8) -> Result<Vec<u8>> {
    let number = if kind == 5 {
        f64::from_le_bytes(input.array()?)
    } else {
        match input.byte()? {
            253 => f64::NAN,
            254 => f64::INFINITY,
            255 => f64::NEG_INFINITY,
            length => {
                let mut text = Vec::new();
                input.append(length.into(), &mut text)?;
                String::from_utf8_lossy(&text).parse().unwrap_or(f64::NAN)
            }
        }
    };
    if number.is_nan() {
        return Err(input.invalid("a score is not a number"));
    }
    Ok(format!("{number:e}").into_bytes())
}
