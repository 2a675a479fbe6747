//! Parses a JSON array of objects incrementally, so that memory use does not depend on its length.

use serde_json::{Deserializer, Value};

use crate::Error;

/// An incremental parser for a JSON array. Between chunks of input, it buffers the entry that is
/// still incomplete.
#[derive(Default)]
pub(crate) struct ArrayReader {
    rest: Vec<u8>,
}

impl ArrayReader {
    pub(crate) fn push(&mut self, chunk: &[u8], mut visit: impl FnMut(Value)) -> Result<(), Error> {
        self.rest.extend_from_slice(chunk);
        let mut offset = 0;
        loop {
            let is_separator = |byte: &&u8| b"[,".contains(byte) || byte.is_ascii_whitespace();
            offset += self.rest[offset..].iter().take_while(is_separator).count();
            if self.rest.get(offset) != Some(&b'{') {
                break;
            }
            let mut entries = Deserializer::from_slice(&self.rest[offset..]).into_iter();
            match entries.next() {
                Some(Ok(entry)) => visit(entry),
                Some(Err(error)) if !error.is_eof() => return Err(error.into()),
                _ => break,
            }
            offset += entries.byte_offset();
        }
        self.rest.drain(..offset);
        Ok(())
    }

    pub(crate) fn finish(self) -> Result<(), Error> {
        (self.rest.trim_ascii() == b"]")
            .then_some(())
            .ok_or_else(|| Error::Invalid {
                why: "the response is not a complete JSON array of objects".to_owned(),
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8], size: usize) -> Result<Value, Error> {
        let (mut reader, mut entries) = (ArrayReader::default(), Vec::new());
        for chunk in bytes.chunks(size) {
            reader.push(chunk, |entry| entries.push(entry))?;
        }
        reader.finish().map(|()| entries.into())
    }

    #[test]
    fn any_chunk_size_gives_all_entries_and_any_truncation_fails() {
        let text = r#"[{"a": "订单}],\"\ud83d\ude00"}, {"b": [-1.5e3, true, null]},{}]"#.as_bytes();
        for size in 1..text.len() {
            assert_eq!(read(text, size), Ok(serde_json::from_slice(text).unwrap()));
            assert!(read(&text[..size], 7).is_err(), "{size}");
        }
    }
}
