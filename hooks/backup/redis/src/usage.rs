//! The memory that a shard used when it was backed up, as the manifest records it.

use midships_backup::manifest::BackupFile;
use midships_client_redis::InfoFields;

/// The manifest's `trigger` for data that was rebuilt for point-in-time recovery. Such a backup
/// exists only in scratch space.
pub(crate) const REPLAYED: &str = "replay";
const DATA: &str = "dataMemory";
const LIMIT: &str = "maxMemory";

#[derive(Clone, Copy, Debug)]
pub(crate) struct MemoryUsage {
    /// The bytes of keys, values and their hash tables.
    pub data: u64,
    /// The server's `maxmemory`; 0 is unlimited.
    pub limit: u64,
}

impl MemoryUsage {
    pub(crate) fn of(info: &InfoFields) -> Self {
        let number = |name| info.value::<u64>(name).unwrap_or(0);
        let other = [
            "used_memory_startup",
            "used_memory_scripts",
            "mem_replication_backlog",
            "mem_clients_slaves",
            "mem_clients_normal",
            "mem_cluster_links",
            "mem_aof_buffer",
        ];
        Self {
            data: number("used_memory").saturating_sub(other.map(number).iter().sum()),
            limit: number("maxmemory"),
        }
    }

    pub(crate) fn details(self) -> [(&'static str, Option<String>); 2] {
        [(DATA, self.data), (LIMIT, self.limit)].map(|(key, bytes)| (key, Some(bytes.to_string())))
    }

    /// Reads the memory usage of a backup's file from its manifest. Returns `None` for RDB files
    /// without a manifest, and for older backups that lack these details.
    pub(crate) fn recorded(object: &BackupFile) -> Option<Self> {
        Some(Self {
            data: detail(object, DATA)?,
            limit: detail(object, LIMIT)?,
        })
    }

    /// Whether the recorded usage proves that `data` fits under `limit`. The 5% tolerance allows for a different slot distribution.
    pub(crate) fn covers(self, data: u64, limit: u64) -> bool {
        (1..=limit).contains(&self.limit) && data <= self.data + self.data / 20
    }
}

/// Copies the base backup's `maxmemory` to the manifest of data that was rebuilt from it. If the
/// data far exceeds it, the limit must have been raised after the base, so a higher one is derived
/// from the data's size.
pub(crate) fn inherit_limit(replayed: &mut BackupFile, base: &BackupFile) {
    if let (Some(usage), Some(limit @ 1..)) = (MemoryUsage::recorded(replayed), detail(base, LIMIT))
    {
        let limit = limit.max(usage.data - usage.data / 10);
        replayed.details.insert(LIMIT.to_owned(), limit.to_string());
    }
}

/// A number from the manifest. The bound keeps sums from overflowing.
pub(crate) fn detail(object: &BackupFile, key: &str) -> Option<u64> {
    object
        .details
        .get(key)?
        .parse()
        .ok()
        .filter(|number| *number < 1 << 50)
}

/// The best known size of a file's data in the server that wrote it.
pub(crate) fn calibrated(object: &BackupFile, estimate: u64) -> u64 {
    // Older backups record only `usedMemory`. It includes buffers, so use it only as an upper bound
    // for the estimate.
    let bounded = || detail(object, "usedMemory").map_or(estimate, |total| total.min(estimate));
    MemoryUsage::recorded(object).map_or_else(bounded, |usage| usage.data)
}
