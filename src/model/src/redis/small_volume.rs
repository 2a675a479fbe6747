//! Lowers the default `maxmemory` of a small development server, so that its data fits on its
//! volume.
//!
//! For a larger server, validation refuses a volume that is too small, because that is more likely
//! a mistake.

use super::persistence::{Persistence, PersistenceMode};
use crate::fields::StorageMode;

/// Copies of the data on the volume: the current snapshot and the one being written.
pub const COPIES_OF_SNAPSHOTS: u64 = 2;
/// Copies of the data on the volume with an AOF, which can double in size before it is rewritten.
pub const COPIES_OF_APPEND_ONLY_FILES: u64 = 3;
/// The largest memory limit of a development server, in MiB.
pub const MAX_MEMORY: u64 = 1024;
/// The smallest volume, in MiB, to which `maxmemory` is fitted. Even a small dataset needs space,
/// because Redis does not rewrite an AOF below 64 MB.
pub const MIN_VOLUME: u64 = 256;

/// The most data in MB that the volume of a development server holds. `None` for any other server.
pub(super) fn capacity(persistence: &Persistence, memory_limit: u64) -> Option<u64> {
    let copies = match persistence.mode {
        PersistenceMode::None => return None,
        PersistenceMode::Snapshots => COPIES_OF_SNAPSHOTS,
        _ => COPIES_OF_APPEND_ONLY_FILES,
    };
    let size = persistence.storage.size.mebibytes()?;
    let is_small = memory_limit <= MAX_MEMORY && size >= MIN_VOLUME;
    (is_small && persistence.storage.mode != StorageMode::HostPath).then_some(size / copies)
}
