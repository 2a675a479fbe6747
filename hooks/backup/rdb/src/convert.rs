//! Re-serializes a small value in an RDB type that the target server can read.

use std::io;

use crate::decode::Decoder;
use crate::element::{DecodableType, Element};
use crate::error::Result;
use crate::format::RdbVersion;
use crate::input::{BufferedInput, CopyingCursor};
use crate::output::{put_length, put_string};
use crate::packed::{PackedEntries, PackedFormat};
use crate::{stream, templates};

/// Marks a template whose field names follow as separate strings, not as a listpack.
const SEPARATE_FIELDS: u8 = 1;

/// A value that the target's `RESTORE` accepts.
#[derive(Clone, Debug, Default)]
pub struct ConvertedValue {
    /// The RDB type byte after the conversion.
    pub kind: u8,
    /// The converted value in RDB format, without the type byte and the `DUMP` footer.
    pub value: Vec<u8>,
    /// See [`crate::StreamSkeleton::drops_producers`].
    pub drops_producers: bool,
}

#[derive(Default)]
struct DecodedRecord {
    words: Vec<Vec<u8>>,
    expiry: Option<i64>,
}

pub(crate) fn run(decoder: Decoder, value: &[u8], now: i64) -> Result<Option<ConvertedValue>> {
    let mut source = value;
    let mut input = BufferedInput::with_capacity(&mut source, value.len() + 16);
    let input = &mut input.cursor(None);
    match DecodableType::of(decoder.kind) {
        None => Err(input.unsupported("the array type".to_owned())),
        Some(DecodableType::Stream) => {
            for _ in 0..input.length()? {
                input.skip_string()?;
                input.skip_string()?;
            }
            let nodes = split(value, input).0;
            let whole = stream::metadata(input, decoder.kind, decoder.target, Some(nodes))?;
            Ok(Some(ConvertedValue {
                kind: whole.kind,
                value: whole.value,
                drops_producers: whole.drops_producers,
            }))
        }
        _ if matches!(decoder.kind, 30 | 32) && decoder.target.has_templates() => {
            with_own_template(decoder, input, value).map(Some)
        }
        Some(shape) => {
            let mut records = records(decoder, input)?;
            records.retain(|record| record.expiry.is_none_or(|expiry| expiry > now));
            (!records.is_empty())
                .then(|| serialize(input, shape, &records, decoder.target))
                .transpose()
        }
    }
}

/// Splits `value` into the bytes that `input` has consumed and the rest.
fn split<'v>(value: &'v [u8], input: &CopyingCursor) -> (&'v [u8], &'v [u8]) {
    value.split_at(usize::try_from(input.offset()).unwrap_or(value.len()))
}

/// Replaces a hash's template ID with the template's field names. The ID is valid only in its file,
/// and the target builds its own template from the names.
fn with_own_template(
    decoder: Decoder,
    input: &mut CopyingCursor,
    value: &[u8],
) -> Result<ConvertedValue> {
    let (id, values) = if decoder.kind == 30 {
        (
            PackedEntries::open(input, PackedFormat::Listpack)?
                .integer()?
                .cast_unsigned(),
            value,
        )
    } else {
        (input.length()?, split(value, input).1)
    };
    let fields = decoder
        .templates
        .get(id)
        .ok_or_else(|| input.invalid(templates::UNKNOWN))?;
    let mut output = vec![SEPARATE_FIELDS];
    put_length(&mut output, fields.len() as u64);
    for field in fields {
        put_string(&mut output, field);
    }
    output.extend_from_slice(values);
    Ok(ConvertedValue {
        kind: decoder.kind - 1,
        value: output,
        drops_producers: false,
    })
}

fn records(decoder: Decoder, input: &mut CopyingCursor) -> Result<Vec<DecodedRecord>> {
    let mut records: Vec<DecodedRecord> = Vec::new();
    decoder.run(input, &mut |element| {
        match (element, records.last_mut()) {
            (Element::Record(_), _) => records.push(DecodedRecord::default()),
            (Element::Word(word), Some(record)) => record.words.push(word.to_vec()),
            (Element::Long(_), Some(record)) => record.words.push(Vec::new()),
            (Element::Chunk(bytes), Some(record)) => {
                if let Some(word) = record.words.last_mut() {
                    word.extend_from_slice(bytes);
                }
            }
            (Element::FieldExpiry(_, expiry), Some(record)) => record.expiry = Some(expiry),
            _ => return Err(io::Error::other("the value is too large to be converted")),
        }
        Ok(())
    })?;
    Ok(records)
}

/// Serializes records in the unpacked RDB types, which every server reads and then packs according
/// to its own settings.
fn serialize(
    input: &CopyingCursor,
    shape: DecodableType,
    records: &[DecodedRecord],
    target: RdbVersion,
) -> Result<ConvertedValue> {
    let earliest = records.iter().filter_map(|record| record.expiry).min();
    let kind = match shape {
        DecodableType::List => 1,
        DecodableType::Set => 2,
        DecodableType::SortedSet => 5,
        DecodableType::Hash if earliest.is_none() => 4,
        DecodableType::Hash if target.is_valkey() => 22,
        DecodableType::Hash if target.has_field_expiry() => 24,
        DecodableType::Hash => return Err(input.unsupported("hash field expiry".to_owned())),
        DecodableType::String | DecodableType::Stream => {
            return Err(input.invalid("not a collection"));
        }
    };
    let (mut value, earliest) = (Vec::new(), earliest.unwrap_or(0));
    if kind == 24 {
        value.extend(earliest.to_le_bytes());
    }
    put_length(&mut value, records.len() as u64);
    for DecodedRecord { words, expiry } in records {
        if kind == 24 {
            put_length(
                &mut value,
                expiry.map_or(0, |expiry| expiry.abs_diff(earliest) + 1),
            );
        }
        if let (5, [score, member]) = (kind, &words[..]) {
            let score = String::from_utf8_lossy(score).parse::<f64>();
            put_string(&mut value, member);
            value.extend(
                score
                    .map_err(|_| input.invalid("a score is not a number"))?
                    .to_le_bytes(),
            );
            continue;
        }
        for word in words {
            put_string(&mut value, word);
        }
        if kind == 22 {
            value.extend(expiry.unwrap_or(-1).to_le_bytes());
        }
    }
    Ok(ConvertedValue {
        kind,
        value,
        drops_producers: false,
    })
}
