//! RDB versions. Redis and Valkey share those up to 11; Valkey continues at 80.

use std::fmt;

const LAST_SHARED: u16 = 11;
const LAST_REDIS: u16 = 15;
const FIRST_VALKEY: u16 = 80;

/// An RDB version number, as found in a file's header.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct RdbVersion(pub u16);

impl RdbVersion {
    pub(crate) const LATEST_REDIS: Self = Self(LAST_REDIS);

    pub(crate) fn of_header(header: [u8; 9]) -> Option<Self> {
        let digits = header
            .strip_prefix(b"REDIS")
            .or(header.strip_prefix(b"VALKEY"))?;
        let version = str::from_utf8(digits).ok()?.parse().ok()?;
        (version > 0).then_some(Self(version))
    }

    pub(crate) fn is_valkey(self) -> bool {
        self.0 >= FIRST_VALKEY
    }

    /// Whether this crate reads files of this version.
    #[must_use]
    pub fn is_known(self) -> bool {
        self.0 <= LAST_REDIS || self.0 == FIRST_VALKEY
    }

    /// Whether servers of this version support hash field expiry.
    #[must_use]
    pub fn has_field_expiry(self) -> bool {
        self.0 > LAST_SHARED
    }

    /// Whether servers of this version support hash templates, which share field names between
    /// hashes.
    #[must_use]
    pub fn has_templates(self) -> bool {
        self.reads(Self(15))
    }

    /// Whether a server of this version can `RESTORE` a value of this type, unchanged, from a file of version `file`.
    #[must_use]
    pub fn restores(self, file: Self, kind: u8) -> bool {
        self.reads(Self(match kind {
            0..=15 => return true,
            16..=19 => 10,
            20 | 21 => LAST_SHARED,
            _ if file.is_valkey() => FIRST_VALKEY,
            22..=25 => 12,
            26 => 13,
            27 | 28 => 14,
            // Hash templates are referenced by IDs that are valid only within their file.
            _ => return false,
        }))
    }

    /// Whether a server that writes this version reads `other`.
    #[must_use]
    pub fn reads(self, other: Self) -> bool {
        other.0 <= self.0 && (other.0 <= LAST_SHARED || self.is_valkey() == other.is_valkey())
    }
}

impl fmt::Display for RdbVersion {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let writers = match self.0 {
            9 => " (Redis 5.0 to 6.2)",
            10 => " (Redis 7.0)",
            11 => " (Redis 7.2, Valkey 8)",
            12 => " (Redis 7.4 to 8.4)",
            13 => " (Redis 8.6)",
            14 => " (Redis 8.8)",
            15 => " (Redis 8.10)",
            80 => " (Valkey 9)",
            _ => "",
        };
        write!(formatter, "RDB version {}{writers}", self.0)
    }
}
