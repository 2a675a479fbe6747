//! Caches an object on local disk during its first, verified read, so that later reads need neither
//! the store nor a checksum.

use std::fs::File;
use std::io::{self, Read, Write};
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use midships_engine::task::TaskHandle;

use crate::spool::Spool;

/// Spool space is reserved in steps of this size, because each reservation checks the disk's free
/// space.
const RESERVATION: u64 = 4 << 20;

/// A file in the spool. Dropping it frees its space.
#[derive(Debug)]
pub(crate) struct LocalCopy {
    spool: Arc<Spool>,
    file: File,
    length: u64,
    reserved: u64,
}

impl LocalCopy {
    pub(crate) fn new(spool: &Arc<Spool>) -> Option<Self> {
        Some(Self {
            file: spool.file()?,
            spool: spool.clone(),
            length: 0,
            reserved: 0,
        })
    }

    /// Appends bytes. Returns `false` if the spool or the disk is full.
    fn append(&mut self, bytes: &[u8]) -> bool {
        self.length += bytes.len() as u64;
        while self.reserved < self.length {
            if !self.spool.reserve(RESERVATION) {
                return false;
            }
            self.reserved += RESERVATION;
        }
        self.file.write_all(bytes).is_ok()
    }

    /// Reads from the start, and reports progress in proportion to the object's `stored` size.
    pub(crate) fn reader<'a>(&'a self, control: &'a TaskHandle, stored: u64) -> impl Read + 'a {
        LocalCopyReader {
            copy: self,
            control,
            stored,
            offset: 0,
        }
    }
}

impl Drop for LocalCopy {
    fn drop(&mut self) {
        self.spool.release(self.reserved);
    }
}

struct LocalCopyReader<'a> {
    copy: &'a LocalCopy,
    control: &'a TaskHandle,
    stored: u64,
    offset: u64,
}

impl LocalCopyReader<'_> {
    fn progress(&self) -> u64 {
        let scaled =
            u128::from(self.offset) * u128::from(self.stored) / u128::from(self.copy.length.max(1));
        scaled.try_into().unwrap_or(self.stored)
    }
}

impl Read for LocalCopyReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let (count, before) = (
            self.copy.file.read_at(buffer, self.offset)?,
            self.progress(),
        );
        self.offset += count as u64;
        self.control
            .advance(self.progress() - before)
            .map_err(|problem| io::Error::other(problem.why))?;
        Ok(count)
    }
}

/// Writes everything that is read to a local copy. If space runs out, it drops the copy and
/// continues reading, because the copy is only a cache.
pub(crate) struct CopyingReader<'a, R> {
    pub inner: R,
    pub copy: &'a mut Option<LocalCopy>,
}

impl<R: Read> Read for CopyingReader<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer)?;
        self.copy.take_if(|copy| !copy.append(&buffer[..count]));
        Ok(count)
    }
}
