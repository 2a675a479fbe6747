//! Holds upload parts on local disk while the store is slow, so that the server's fork does not wait for it.
//!
//! Parts are already compressed and encrypted. Files have no name, so a killed process leaves nothing behind.

use std::collections::VecDeque;
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The percentage of the disk that the spool leaves free. By default, the kubelet evicts pods when
/// less than 10% or 15% of a node's disk is free.
const RESERVED_PERCENT: u64 = 20;

/// The disk space that all uploads and local copies share.
#[derive(Debug)]
pub(crate) struct Spool {
    directory: PathBuf,
    room: AtomicU64,
}

impl Spool {
    pub(crate) fn new(directory: PathBuf, limit: u64) -> Self {
        Self {
            directory,
            room: limit.into(),
        }
    }

    /// A new file without a name.
    pub(crate) fn file(&self) -> Option<File> {
        tempfile::tempfile_in(&self.directory).ok()
    }

    pub(crate) fn release(&self, bytes: u64) {
        self.room.fetch_add(bytes, Ordering::Relaxed);
    }

    pub(crate) fn reserve(&self, bytes: u64) -> bool {
        let disk = rustix::fs::statvfs(&self.directory);
        disk.is_ok_and(|disk| disk.f_bavail > disk.f_blocks / 100 * RESERVED_PERCENT)
            && self
                .room
                .fetch_update(Ordering::Relaxed, Ordering::Relaxed, |room| {
                    room.checked_sub(bytes)
                })
                .is_ok()
    }
}

/// The spooled parts of one upload, oldest first.
pub(crate) struct SpooledParts {
    spool: Option<Arc<Spool>>,
    file: Option<File>,
    /// The offset and length of each part.
    parts: VecDeque<(u64, usize)>,
    /// The file offsets of parts that were sent, for reuse. All parts of an upload have the same
    /// length.
    free: Vec<u64>,
    reserved: u64,
}

impl SpooledParts {
    pub(crate) fn new(spool: Option<Arc<Spool>>) -> Self {
        Self {
            spool,
            file: None,
            parts: VecDeque::new(),
            free: Vec::new(),
            reserved: 0,
        }
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.parts.iter().map(|(_, length)| *length as u64).sum()
    }

    /// Returns `false` if the part cannot be spooled, in which case the writer has to wait for the store.
    pub(crate) fn push(&mut self, part: &[u8]) -> bool {
        let Some(spool) = &self.spool else {
            return false;
        };
        if self.file.is_none() {
            self.file = spool.file();
        }
        if self.free.is_empty() && spool.reserve(part.len() as u64) {
            self.free.push(self.reserved);
            self.reserved += part.len() as u64;
        }
        let is_written = |offset: &mut u64| {
            self.file
                .as_ref()
                .is_some_and(|file| file.write_all_at(part, *offset).is_ok())
        };
        let offset = self.free.pop_if(is_written);
        self.parts.extend(offset.map(|offset| (offset, part.len())));
        offset.is_some()
    }

    pub(crate) fn pop(&mut self) -> io::Result<Option<Vec<u8>>> {
        let Some((file, (offset, length))) = self.file.as_ref().zip(self.parts.pop_front()) else {
            return Ok(None);
        };
        let mut part = vec![0; length];
        file.read_exact_at(&mut part, offset)?;
        self.free.push(offset);
        Ok(Some(part))
    }
}

impl Drop for SpooledParts {
    fn drop(&mut self) {
        if let Some(spool) = &self.spool {
            spool.release(self.reserved);
        }
    }
}
