//! Buffered input with a running checksum, and the format's lengths and strings.

use std::io::{Read, Write};

use crate::error::{Error, Result};
use crate::lzf;
use crate::payload::{Checksum, new_checksum};

/// The longest string that is held in memory.
pub const MAX_STRING: usize = 8 << 20;
const BUFFER: usize = 128 << 10;

pub(crate) struct BufferedInput<'a> {
    source: &'a mut dyn Read,
    buffer: Box<[u8]>,
    position: usize,
    end: usize,
    /// The number of bytes that precede the buffer in the source. `checksum` covers those bytes.
    passed: u64,
    checksum: Checksum,
    compressed: Vec<u8>,
}

impl<'a> BufferedInput<'a> {
    pub(crate) fn new(source: &'a mut dyn Read) -> Self {
        Self::with_capacity(source, BUFFER)
    }

    pub(crate) fn with_capacity(source: &'a mut dyn Read, capacity: usize) -> Self {
        Self {
            source,
            buffer: vec![0; capacity].into(),
            position: 0,
            end: 0,
            passed: 0,
            checksum: new_checksum(),
            compressed: Vec::new(),
        }
    }

    pub(crate) fn offset(&self) -> u64 {
        self.passed + self.position as u64
    }

    /// The checksum of all consumed bytes.
    pub(crate) fn checksum(&self) -> u64 {
        let mut checksum = self.checksum;
        checksum.update(&self.buffer[..self.position]);
        checksum.finalize()
    }

    /// Drops the consumed bytes and reads more. Returns `false` at the end of the source.
    fn refill(&mut self) -> Result<bool> {
        self.checksum.update(&self.buffer[..self.position]);
        self.buffer.copy_within(self.position..self.end, 0);
        self.passed += self.position as u64;
        self.end -= self.position;
        self.position = 0;
        let count = self.source.read(&mut self.buffer[self.end..])?;
        self.end += count;
        Ok(count > 0)
    }

    /// Consumes everything except the last `count` bytes.
    pub(crate) fn skip_to_last(&mut self, count: usize) -> Result<()> {
        loop {
            self.position = self.position.max(self.end.saturating_sub(count));
            if !self.refill()? {
                return Ok(());
            }
        }
    }

    /// The next bytes, without consuming them: at least `count`, unless the source ends.
    pub(crate) fn peek(&mut self, count: usize) -> Result<&[u8]> {
        while self.end - self.position < count && self.refill()? {}
        Ok(&self.buffer[self.position..self.end])
    }

    /// A cursor that also writes the bytes that it consumes to `copy`.
    pub(crate) fn cursor<'c>(
        &'c mut self,
        copy: Option<&'c mut dyn Write>,
    ) -> CopyingCursor<'c, 'a> {
        CopyingCursor {
            copied: self.position,
            input: self,
            copy,
        }
    }
}

pub(crate) enum StringEncoding {
    Plain(u64),
    Integer(i32),
    Compressed { stored: u64, length: u64 },
}

pub(crate) struct CopyingCursor<'c, 'a> {
    input: &'c mut BufferedInput<'a>,
    copy: Option<&'c mut dyn Write>,
    /// The position in the buffer up to which bytes were copied.
    copied: usize,
}

impl CopyingCursor<'_, '_> {
    pub(crate) fn offset(&self) -> u64 {
        self.input.offset()
    }

    pub(crate) fn invalid(&self, what: &'static str) -> Error {
        Error::Invalid {
            offset: self.input.offset(),
            what,
        }
    }

    pub(crate) fn unsupported(&self, what: String) -> Error {
        Error::Unsupported {
            offset: self.input.offset(),
            what,
        }
    }

    /// Copies the bytes consumed since the last call.
    pub(crate) fn flush(&mut self) -> Result<()> {
        if let Some(copy) = &mut self.copy {
            copy.write_all(&self.input.buffer[self.copied..self.input.position])?;
        }
        self.copied = self.input.position;
        Ok(())
    }

    #[cold]
    fn refill(&mut self) -> Result<()> {
        self.flush()?;
        self.copied = 0;
        if self.input.refill()? {
            return Ok(());
        }
        Err(Error::Truncated {
            offset: self.input.passed + self.input.end as u64,
        })
    }

    #[inline]
    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        loop {
            let input = &mut *self.input;
            if let Some(bytes) = input.buffer[input.position..input.end].first_chunk() {
                input.position += N;
                return Ok(*bytes);
            }
            self.refill()?;
        }
    }

    #[inline]
    pub(crate) fn byte(&mut self) -> Result<u8> {
        self.array().map(u8::from_le_bytes)
    }

    #[inline]
    fn consume(&mut self, mut count: u64, mut take: impl FnMut(&[u8])) -> Result<()> {
        loop {
            let input = &mut *self.input;
            let step = usize::try_from(count)
                .unwrap_or(usize::MAX)
                .min(input.end - input.position);
            take(&input.buffer[input.position..input.position + step]);
            input.position += step;
            count -= step as u64;
            if count == 0 {
                return Ok(());
            }
            self.refill()?;
        }
    }

    pub(crate) fn skip(&mut self, count: u64) -> Result<()> {
        self.consume(count, |_| ())
    }

    pub(crate) fn length(&mut self) -> Result<u64> {
        let first = self.byte()?;
        self.length_from(first)
    }

    pub(crate) fn skip_lengths(&mut self, count: u8) -> Result<()> {
        (0..count).try_for_each(|_| self.length().map(drop))
    }

    fn length_from(&mut self, first: u8) -> Result<u64> {
        Ok(match first {
            0..0x40 => first.into(),
            0x40..0x80 => u16::from_be_bytes([first & 0x3f, self.byte()?]).into(),
            0x80 => u32::from_be_bytes(self.array()?).into(),
            0x81 => u64::from_be_bytes(self.array()?),
            _ => return Err(self.invalid("unknown length encoding")),
        })
    }

    pub(crate) fn encoding(&mut self) -> Result<StringEncoding> {
        Ok(match self.byte()? {
            0xc0 => StringEncoding::Integer(i8::from_le_bytes(self.array()?).into()),
            0xc1 => StringEncoding::Integer(i16::from_le_bytes(self.array()?).into()),
            0xc2 => StringEncoding::Integer(i32::from_le_bytes(self.array()?)),
            0xc3 => {
                let (stored, length) = (self.length()?, self.length()?);
                // Reject an impossible uncompressed length: three bytes of LZF expand to at most
                // 264.
                if length / 88 > stored {
                    return Err(self.invalid("impossible compression ratio"));
                }
                StringEncoding::Compressed { stored, length }
            }
            first => StringEncoding::Plain(self.length_from(first)?),
        })
    }

    /// Skips a string and returns its uncompressed length, or 0 for an integer.
    pub(crate) fn skip_string(&mut self) -> Result<u64> {
        match self.encoding()? {
            StringEncoding::Integer(_) => Ok(0),
            StringEncoding::Plain(length) => self.skip(length).map(|()| length),
            StringEncoding::Compressed { stored, length } => self.skip(stored).map(|()| length),
        }
    }

    /// Consumes the next string without a copy, if it is uncompressed, shorter than 16 KiB and wholly in the buffer.
    pub(crate) fn buffered_string(&mut self) -> Option<&[u8]> {
        let input = &mut *self.input;
        let buffered = &input.buffer[input.position..input.end];
        let (header, length) = match *buffered {
            [length @ 0..0x40, ..] => (1, u16::from(length)),
            [high @ 0x40..0x80, low, ..] => (2, u16::from_be_bytes([high & 0x3f, low])),
            _ => return None,
        };
        let string = buffered.get(header..header + usize::from(length))?;
        input.position += header + string.len();
        Some(string)
    }

    /// Replaces `output` with the next string.
    pub(crate) fn string(&mut self, output: &mut Vec<u8>) -> Result<()> {
        output.clear();
        match self.encoding()? {
            StringEncoding::Integer(number) => Ok(write!(output, "{number}")?),
            StringEncoding::Plain(length) => self.append(length, output),
            StringEncoding::Compressed { stored, length } => {
                let length = self.bounded(length)?;
                let mut compressed = std::mem::take(&mut self.input.compressed);
                compressed.clear();
                self.append(stored, &mut compressed)?;
                lzf::decompress(&compressed, length, output)
                    .ok_or_else(|| self.invalid("damaged LZF string"))?;
                self.input.compressed = compressed;
                Ok(())
            }
        }
    }

    pub(crate) fn append(&mut self, length: u64, output: &mut Vec<u8>) -> Result<()> {
        self.bounded(length)?;
        self.consume(length, |bytes| output.extend_from_slice(bytes))
    }

    fn bounded(&self, length: u64) -> Result<usize> {
        match usize::try_from(length) {
            Ok(length) if length <= MAX_STRING => Ok(length),
            _ => Err(self.unsupported(format!(
                "a key name or function of {length} bytes; the limit is {MAX_STRING}"
            ))),
        }
    }
}
