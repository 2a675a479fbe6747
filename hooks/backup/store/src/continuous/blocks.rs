//! Reads a stored file in blocks, so that a second read can be compared with the first before any byte is used.
//!
//! The comparison uses a CRC, because SHA-256 takes longer than the rest of a restore on a CPU without SHA instructions. Both detect only
//! accidents: a segment's SHA-256 has no key, so whoever can write the store can also compute it.

use std::io::{self, Cursor, Read};

use crc_fast::{CrcAlgorithm, checksum};

/// The checksums of a terabyte take 8 MB.
const BLOCK: usize = 1 << 20;

/// A reader that returns a block only after `accept` has accepted its checksum. The last block is shorter than the others, and may be
/// empty, so the checksums also determine the file's length.
pub(super) struct BlockReader<'a, R> {
    stored: R,
    accept: &'a mut dyn FnMut(u64) -> bool,
    block: Cursor<Vec<u8>>,
    is_last: bool,
    has_failed: bool,
}

impl<'a, R: Read> BlockReader<'a, R> {
    /// Reads the first block at once, because a decoder would report a failed download of it as a damaged file.
    pub(crate) fn open(stored: R, accept: &'a mut dyn FnMut(u64) -> bool) -> io::Result<Self> {
        let mut reader = Self {
            stored,
            accept,
            block: Cursor::new(Vec::with_capacity(BLOCK)),
            is_last: false,
            has_failed: false,
        };
        reader.next_block().map(|()| reader)
    }

    fn next_block(&mut self) -> io::Result<()> {
        let mut block = std::mem::take(&mut self.block).into_inner();
        block.clear();
        let was_intact = !std::mem::replace(&mut self.has_failed, true);
        let mut stored = self.stored.by_ref().take(BLOCK as u64);
        self.is_last = stored.read_to_end(&mut block)? < BLOCK;
        if !was_intact || !(self.accept)(checksum(CrcAlgorithm::Crc64Nvme, &block)) {
            return Err(io::Error::other("it has changed since it was verified"));
        }
        (self.block, self.has_failed) = (Cursor::new(block), false);
        Ok(())
    }
}

impl<R: Read> Read for BlockReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_used_up = self.block.position() == self.block.get_ref().len() as u64;
        if self.has_failed || (is_used_up && !self.is_last) {
            self.next_block()?;
        }
        self.block.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_second_read_returns_no_byte_that_differs_from_the_first() {
        for length in [0, 9, BLOCK, BLOCK + 9] {
            let (mut first, mut checksums, mut read) = (vec![0; length], Vec::new(), Vec::new());
            fastrand::Rng::with_seed(1).fill(&mut first);
            let mut record = |checksum| {
                checksums.push(checksum);
                true
            };
            let mut reader = BlockReader::open(&first[..], &mut record).unwrap();
            reader.read_to_end(&mut read).unwrap();
            assert!(read == first);

            let mut seconds = vec![first.clone(), [&first[..], &[0]].concat()];
            for position in [0, 8, BLOCK, BLOCK + 8]
                .into_iter()
                .filter(|it| *it < length)
            {
                let mut flipped = first.clone();
                flipped[position] ^= 1;
                seconds.extend([flipped, first[..position].to_vec()]);
            }
            for second in seconds {
                let (mut expected, mut read) = (checksums.iter().copied(), Vec::new());
                let mut compare = |checksum| expected.next() == Some(checksum);
                let Ok(mut reader) = BlockReader::open(&second[..], &mut compare) else {
                    assert!(second != first);
                    continue;
                };
                // A failure must last, in case a decoder reads on.
                for _ in 0..3 {
                    assert_eq!(reader.read_to_end(&mut read).is_ok(), second == first);
                }
                assert!(first.starts_with(&read));
            }
        }
    }
}
