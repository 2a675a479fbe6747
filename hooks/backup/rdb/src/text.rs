//! Reads one RDB string of any length in chunks, and decompresses it incrementally.

use crate::error::{Error, Result};
use crate::input::{CopyingCursor, StringEncoding};
use crate::lzf;

/// The approximate size of a chunk.
pub(crate) const CHUNK: u64 = 64 << 10;
/// How far back an LZF match can start.
const WINDOW: usize = 8 << 10;

pub(crate) struct StringReader<'t, 'c, 'a> {
    input: &'t mut CopyingCursor<'c, 'a>,
    /// The number of decompressed bytes of the string that have not been consumed.
    pub left: u64,
    /// The number of the string's bytes in the file that have not been read.
    stored: u64,
    is_compressed: bool,
    buffer: Vec<u8>,
    position: usize,
    /// The number of bytes to decode ahead. It must exceed [`WINDOW`], except when only the first
    /// bytes are read.
    pub ahead: u64,
}

impl<'t, 'c, 'a> StringReader<'t, 'c, 'a> {
    pub(crate) fn open(input: &'t mut CopyingCursor<'c, 'a>) -> Result<Self> {
        let (buffer, stored, length) = match input.encoding()? {
            StringEncoding::Integer(number) => (number.to_string().into_bytes(), 0, None),
            StringEncoding::Plain(length) => (Vec::new(), length, None),
            StringEncoding::Compressed { stored, length } => (Vec::new(), stored, Some(length)),
        };
        Ok(Self {
            input,
            left: length.unwrap_or(stored + buffer.len() as u64),
            stored,
            is_compressed: length.is_some(),
            buffer,
            position: 0,
            ahead: CHUNK,
        })
    }

    pub(crate) fn damaged(&self) -> Error {
        self.input.invalid("damaged string or packed collection")
    }

    fn consume_stored(&mut self, count: u64) -> Result<()> {
        self.stored = self
            .stored
            .checked_sub(count)
            .ok_or_else(|| self.damaged())?;
        Ok(())
    }

    fn stored_byte(&mut self) -> Result<usize> {
        self.consume_stored(1)?;
        self.input.byte().map(usize::from)
    }

    fn literal(&mut self, count: u64) -> Result<()> {
        self.consume_stored(count)?;
        self.input.append(count, &mut self.buffer)
    }

    /// Decodes at least one more byte.
    fn refill(&mut self) -> Result<()> {
        self.buffer.drain(..self.position.saturating_sub(WINDOW));
        self.position = self.buffer.len();
        if !self.is_compressed || self.stored == 0 {
            return self.literal(self.stored.clamp(1, self.ahead));
        }
        while self.stored > 0 && (self.buffer.len() as u64) < self.ahead {
            let control = self.stored_byte()?;
            let (mut run, low) = (control >> 5, control & 0x1f);
            if run == 0 {
                self.literal(low as u64 + 1)?;
                continue;
            }
            if run == 7 {
                run += self.stored_byte()?;
            }
            let distance = (low << 8) + self.stored_byte()? + 1;
            lzf::repeat(&mut self.buffer, distance, run + 2).ok_or_else(|| self.damaged())?;
        }
        Ok(())
    }

    /// Passes the next `count` bytes to `chunk`, in pieces.
    pub(crate) fn take(
        &mut self,
        mut count: u64,
        mut chunk: impl FnMut(&[u8]) -> Result<()>,
    ) -> Result<()> {
        self.left = self.left.checked_sub(count).ok_or_else(|| self.damaged())?;
        while count > 0 {
            if self.position == self.buffer.len() {
                self.refill()?;
            }
            let ready = &self.buffer[self.position..];
            let step = ready
                .len()
                .min(usize::try_from(count).unwrap_or(usize::MAX));
            chunk(&ready[..step])?;
            self.position += step;
            count -= step as u64;
        }
        Ok(())
    }

    pub(crate) fn skip(&mut self, count: u64) -> Result<()> {
        self.take(count, |_| Ok(()))
    }

    /// A little-endian number of up to eight bytes.
    pub(crate) fn unsigned(&mut self, width: u64) -> Result<u64> {
        let (mut number, mut shift) = (0, 0);
        self.take(width, |bytes| {
            for byte in bytes {
                number |= u64::from(*byte) << shift;
                shift += 8;
            }
            Ok(())
        })?;
        Ok(number)
    }

    pub(crate) fn signed(&mut self, width: u64) -> Result<i64> {
        let unused = 64 - 8 * width;
        Ok((self.unsigned(width)? << unused).cast_signed() >> unused)
    }

    /// Whether the file stores the string as a number. Call it before consuming any bytes.
    pub(crate) fn is_integer(&self) -> bool {
        !self.buffer.is_empty()
    }

    /// Skips the rest without decompressing it.
    pub(crate) fn abandon(self) -> Result<()> {
        self.input.skip(self.stored)
    }

    /// Checks that the whole string was consumed.
    pub(crate) fn close(&self) -> Result<()> {
        if self.left > 0 || self.stored > 0 || self.position < self.buffer.len() {
            return Err(self.damaged());
        }
        Ok(())
    }
}
