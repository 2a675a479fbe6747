//! `manifest.json`, which describes a complete backup. Within a format, fields are only added, and readers ignore unknown ones.

use std::collections::BTreeMap;

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use midships_engine::step::Problem;
use serde::{Deserialize, Serialize};

use crate::Result;
use crate::codec::damaged;

/// The format that this program writes, and the newest that it reads.
pub(crate) const FORMAT: u32 = 1;
/// The manifest's name in a backup's directory.
pub(crate) const FILE: &str = "manifest.json";
/// The trigger of any backup that was taken while a restore into the release was unfinished.
pub const DURING_RESTORE: &str = "during-restore";
/// The trigger of the backup that precedes an overwrite. It holds the data that was meant to be replaced, so `latest` skips it.
pub const BEFORE_RESTORE: &str = "before-restore";
const ID_TIME: &str = "%Y%m%dT%H%M%SZ";

/// The description of a complete backup. It is written after all of the backup's objects.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Manifest {
    /// The manifest format.
    pub format: u32,
    /// The name of its directory. IDs sort by time.
    pub id: String,
    /// When it started, in RFC 3339 format.
    pub created_at: String,
    /// Distinguishes releases that had the same name.
    pub installation: String,
    /// `schedule`, `manual`, `upgrade`, [`BEFORE_RESTORE`] or [`DURING_RESTORE`].
    pub trigger: String,
    /// Whether the objects are encrypted with age.
    pub encrypted: bool,
    /// The product, the server version and the files of the backup.
    #[serde(flatten)]
    pub contents: BackupContents,
}

/// The part of a manifest that the product-specific backup code provides.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct BackupContents {
    /// `redis`, `valkey`, `rocketmq` or `rabbitmq`.
    pub product: String,
    /// The server version.
    pub version: String,
    /// Whether all objects show the same instant.
    pub consistent: bool,
    /// The backup's files, such as one RDB file per shard.
    pub objects: Vec<BackupFile>,
}

/// One file of a backup.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BackupFile {
    /// Its name when decoded, such as `shard-0.rdb`.
    pub name: String,
    /// Its name in the store, such as `shard-0.rdb.zst.age`.
    pub file: String,
    /// Its stored size.
    pub size_bytes: u64,
    /// The SHA-256 of the stored bytes.
    pub sha256: String,
    /// The number of keys or definitions, if known.
    pub items: Option<u64>,
    /// Family-specific facts, such as `slots`.
    #[serde(default)]
    pub details: BTreeMap<String, String>,
}

impl Manifest {
    /// Parses and validates a manifest.
    ///
    /// # Errors
    /// When it is damaged or has a newer format. `origin` names it in the message.
    pub fn parse(bytes: &[u8], origin: &str) -> Result<Self> {
        /// Only the format number of a manifest, which is checked before the rest is parsed.
        #[derive(Deserialize)]
        struct FormatHeader {
            format: u32,
        }
        let invalid =
            |error: serde_json::Error| damaged(origin, format!("invalid manifest: {error}"));
        let FormatHeader { format } = serde_json::from_slice(bytes).map_err(invalid)?;
        if format > FORMAT {
            let why =
                format!("manifest format {format} is newer than this program's format {FORMAT}");
            return Err(Problem::new(
                origin,
                why,
                "use the midships version that wrote the backup, or a newer one",
            ));
        }
        let manifest: Self = serde_json::from_slice(bytes).map_err(invalid)?;
        let is_name =
            |name: &str| !name.is_empty() && !name.starts_with('.') && !name.contains(['/', '\\']);
        let is_valid =
            |it: &BackupFile| is_name(&it.name) && is_name(&it.file) && it.sha256.len() == 64;
        let objects = &manifest.contents.objects;
        if objects.is_empty() || !objects.iter().all(is_valid) {
            return Err(damaged(origin, "invalid manifest: bad list of objects"));
        }
        Ok(manifest)
    }

    /// The stored size of all objects.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.contents
            .objects
            .iter()
            .fold(0, |sum, it| sum.saturating_add(it.size_bytes))
    }

    /// The number of keys or definitions, if known.
    #[must_use]
    pub fn items(&self) -> Option<u64> {
        self.contents
            .objects
            .iter()
            .try_fold(0_u64, |sum, it| sum.checked_add(it.items?))
    }
}

/// Describes when a source was taken, and its age at a restore that starts now.
#[must_use]
pub fn taken(time: Option<Timestamp>) -> String {
    let Some(time) = time else {
        return "taken at an unknown time".to_owned();
    };
    let minutes = Timestamp::now().duration_since(time).as_mins().max(0);
    let age = match (minutes / 1_440, minutes / 60 % 24) {
        (0, 0) => format!("{minutes}m"),
        (0, hours) => format!("{hours}h{}m", minutes % 60),
        (days, hours) => format!("{days}d{hours}h"),
    };
    format!("taken at {time:.0} ({age} before the restore)")
}

/// Creates an ID from the time and a random suffix. The suffix starts with the millisecond, which
/// orders backups within one second.
pub(crate) fn new_id(now: Timestamp) -> String {
    format!(
        "{}-{:03x}{:03x}",
        now.strftime(ID_TIME),
        now.subsec_millisecond(),
        fastrand::u16(..0x1000)
    )
}

/// The time in an ID, or `None` if the name is not an ID.
pub(crate) fn time_of(id: &str) -> Option<Timestamp> {
    let (time, suffix) = id.split_once('-')?;
    let time = Offset::UTC
        .to_timestamp(DateTime::strptime(ID_TIME, time).ok()?)
        .ok()?;
    (suffix.len() == 6 && suffix.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(time)
}
