//! Reads a commit log on which no broker needs to run.

use std::fs::File;
use std::io::{BufReader, Read};

use crate::Volume;
use crate::markers::CHECKPOINT;

/// The second field of a message, in its two formats.
const MAGIC_CODES: [u32; 2] = [0xdaa3_20a7, 0xdaa3_20ab];
/// A replica can end inside a message, whose body may be 4 MiB of zeros.
const LONGEST_ZEROS: u64 = 8 << 20;

/// The offset at which a file of the commit log or of a queue begins. The files of `RocksDB` have shorter names.
#[must_use]
pub fn first_offset(path: &str) -> Option<u64> {
    let name = path.rsplit('/').next()?;
    name.parse().ok().filter(|_| name.len() == 20)
}

impl Volume {
    /// The commit log files of the store in a directory, with their offsets.
    pub fn log_files(&self, store: &str) -> Vec<(u64, String)> {
        let files = self.children(&format!("{store}/commitlog")).into_iter();
        files
            .filter_map(|file| Some((first_offset(&file)?, file)))
            .collect()
    }

    /// Whether a message begins so many bytes after the start of a store's commit log.
    pub fn has_message_at(&self, store: &str, mut distance: u64) -> bool {
        for (_, file) in self.log_files(store) {
            match distance.checked_sub(self.size(&file)) {
                Some(rest) => distance = rest,
                None => return self.bytes(&file, distance, 8).iter().any(|byte| *byte != 0),
            }
        }
        false
    }

    /// Whether the commit log ends before an offset.
    pub fn ends_before(&self, offset: u64) -> bool {
        let reaches = |(first, file): (u64, String)| {
            // The last bytes of a message can be zeros too.
            let skipped = offset.saturating_sub(8).saturating_sub(first);
            self.bytes(&file, skipped, LONGEST_ZEROS)
                .iter()
                .any(|byte| *byte != 0)
        };
        offset > 0 && !self.log_files("store").into_iter().any(reaches)
    }

    /// Where the last message ends. This reads a whole file.
    pub fn log_end(&self) -> u64 {
        let length = |file: &str| {
            let (mut reader, mut length) = (
                BufReader::with_capacity(1 << 16, File::open(self.path(file)).ok()?),
                0,
            );
            let mut head = [[0; 4]; 2];
            while reader.read_exact(head.as_flattened_mut()).is_ok() {
                let [size, code] = head.map(u32::from_be_bytes);
                if size < 8 || !MAGIC_CODES.contains(&code) {
                    break;
                }
                reader.seek_relative(i64::from(size - 8)).ok()?;
                length += u64::from(size);
            }
            Some(length).filter(|length| *length > 0)
        };
        // The broker creates each file ahead of time.
        let mut files = self.log_files("store").into_iter().rev();
        files
            .find_map(|(first, file)| Some(first + length(&file)?))
            .unwrap_or(0)
    }

    fn number_at(&self, file: &str, offset: u64) -> Option<u64> {
        Some(u64::from_be_bytes(
            self.bytes(file, offset, 8).try_into().ok()?,
        ))
    }

    /// When the first message was stored, in Unix milliseconds.
    pub(crate) fn first_stored(&self) -> Option<u64> {
        let (_, file) = self.log_files("store").into_iter().next()?;
        // The address of an IPv6 producer, which comes before the time, is 12 bytes longer.
        let is_longer = self.bytes(&file, 39, 1).first()? & 16 != 0;
        self.number_at(&file, if is_longer { 68 } else { 56 })
            .filter(|time| *time > 0)
    }

    /// When the last message was stored, in Unix seconds by its master's clock, or 0.
    pub fn last_stored(&self) -> u64 {
        self.number_at(CHECKPOINT, 8).unwrap_or(0) / 1000
    }
}
