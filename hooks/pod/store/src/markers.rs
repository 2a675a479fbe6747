//! The files on a broker's volume that both its start and the Jobs read. `docs/design/marker-files.md` describes them.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::Volume;

/// A broker writes to this file at each start.
pub const LOCK: &str = "store/lock";
/// Exists while a broker runs, and makes the next one recover from a crash.
pub const ABORT: &str = "store/abort";
/// The times up to which the broker has flushed its files.
pub const CHECKPOINT: &str = "store/checkpoint";
/// The epochs of the commit log, with controllers.
pub const EPOCHS: &str = "store/epochFileCheckpoint";
/// One epoch without a checksum. The whole log belongs to epoch 0, which precedes those of the controllers.
pub const FIRST_EPOCH: &str = "1\n0\n0-0\n";
/// The version of the broker that has run on the store.
pub const VERSION: &str = "store/midships-version";
/// The last complete topic and group tables.
pub const TABLE_COPIES: &str = "store/config/midships-whole";
/// The tables that a replica fetches, in `store/config`.
pub const TABLES: [&str; 2] = ["topics.json", "subscriptionGroup.json"];
/// Written over the first byte of a checkpoint's number, this puts it beyond any real one.
pub const FAR: &[u8] = &[0x7f];
/// The offset of the checkpoint's third time. Crash recovery deletes each file of the key index that is newer, and that time advances only
/// when a file is full. It then indexes only the newest commit log files, so a search by key would miss all older messages.
pub const INDEX_TIME: u64 = 16;

/// The time since 1970.
#[must_use]
pub fn now() -> Duration {
    SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default()
}

/// The three numbers at the start of a version.
#[must_use]
pub fn parse_version(text: &str) -> Option<[u32; 3]> {
    let mut numbers = text.trim().split(|it: char| !it.is_ascii_digit());
    let mut next = || numbers.next()?.parse().ok();
    Some([next()?, next()?, next()?])
}

/// Whether a replica of this version deletes its entries one by one at each fetch, stores the table after each, and then adds them all
/// again (apache/rocketmq#9984).
#[must_use]
pub fn rewrites_tables(version: Option<[u32; 3]>) -> bool {
    version.is_some_and(|version| ([5, 3, 2]..[5, 5, 0]).contains(&version))
}

/// The number of entries in the text of a table.
#[must_use]
pub fn count_entries(table: &str) -> usize {
    table.matches("\"topicName\":").count() + table.matches("\"groupName\":").count()
}

impl Volume {
    /// Whether the volume has no store.
    pub fn is_empty(&self) -> bool {
        self.names("store").is_empty()
    }

    /// Whether the broker must wait until a Job registers it again. A hold is stale if a broker has locked the store since.
    pub fn is_held(&self) -> bool {
        self.has("held") && !self.is_newer(LOCK, "held")
    }

    /// Whether a directory is a `RocksDB` database. Its files fit together only as of one moment.
    pub fn is_database(&self, directory: &str) -> bool {
        self.has(&format!("{directory}/CURRENT"))
    }

    /// The recorded version.
    pub fn version(&self) -> Option<[u32; 3]> {
        parse_version(&self.read(VERSION))
    }

    /// The ID that the controllers have granted. The file has `CLUSTER#GROUP#ID`.
    pub fn controller_id(&self) -> Option<i64> {
        self.read("store/brokerIdentity")
            .split('#')
            .nth(2)?
            .trim()
            .parse()
            .ok()
    }

    /// The last epoch of the commit log.
    pub fn epoch(&self) -> Option<u64> {
        self.read(EPOCHS)
            .lines()
            .last()?
            .split_once('-')?
            .0
            .parse()
            .ok()
    }

    /// Since when a master's commit log has only grown, in Unix seconds. The word `first` follows if the store was empty then.
    pub fn intact_since(&self) -> Option<String> {
        if self.size("intact-since") > 0 && self.is_newer("intact-since", LOCK) {
            return Some(self.read("intact-since").trim_end().to_owned());
        }
        Some(self.modified(LOCK)?.as_secs().to_string())
    }
}
