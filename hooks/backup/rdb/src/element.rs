//! The decoded form of a value, which does not depend on the RDB version.

use std::io;

/// Receives the elements of a value.
pub type Sink<'s> = &'s mut dyn FnMut(Element<'_>) -> io::Result<()>;

/// A Redis data type whose values can be decoded.
///
/// A value decodes into *records*, such as the members of a set. A record consists of *words*,
/// which are the arguments of the command that adds it, in order.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DecodableType {
    /// A string: one record of one word.
    String,
    /// A list: one record of one word per item.
    List,
    /// A set: one record of one word per member.
    Set,
    /// A sorted set: each record is a score and a member.
    SortedSet,
    /// A hash: each record is a field and its value.
    Hash,
    /// A stream: each record is an entry ID, followed by fields and values.
    Stream,
}

impl DecodableType {
    /// The data type of an RDB type byte. `None` for module values, arrays and the zipmaps of Redis
    /// 2.4, which cannot be decoded.
    #[must_use]
    pub fn of(kind: u8) -> Option<Self> {
        Some(match kind {
            0 => Self::String,
            1 | 10 | 14 | 18 => Self::List,
            2 | 11 | 20 => Self::Set,
            3 | 5 | 12 | 17 => Self::SortedSet,
            4 | 13 | 16 | 22..=25 | 30 | 32 => Self::Hash,
            15 | 19 | 21 | 26 | 27 => Self::Stream,
            _ => return None,
        })
    }

    /// The command that adds records to a key.
    #[must_use]
    pub fn command(self) -> &'static str {
        match self {
            Self::String => "SET",
            Self::List => "RPUSH",
            Self::Set => "SADD",
            Self::SortedSet => "ZADD",
            Self::Hash => "HSET",
            Self::Stream => "XADD",
        }
    }
}

/// A part of a decoded value.
#[derive(Clone, Copy, Debug)]
pub enum Element<'a> {
    /// Starts a record, such as one hash field with its value, that has this many command
    /// arguments.
    Record(u64),
    /// One complete argument of the current record.
    Word(&'a [u8]),
    /// Starts a command argument of this length, whose bytes follow in `Chunk` elements.
    Long(u64),
    /// The next bytes of the argument that `Long` started.
    Chunk(&'a [u8]),
    /// The field of the preceding record, and its expiry in Unix milliseconds.
    FieldExpiry(&'a [u8], i64),
    /// The stream's metadata, which follows its last entry.
    Skeleton(&'a StreamSkeleton),
    /// A member, a field name or a stream's metadata is too large to be held in memory. The decoded
    /// value is incomplete.
    Oversized,
}

/// A stream without its entries.
///
/// Commands cannot recreate everything about a consumer group, such as pending entries that were trimmed. Instead, `RESTORE` the
/// skeleton, add the entries, and finish with `XSETID`.
#[derive(Clone, Debug, Default)]
pub struct StreamSkeleton {
    /// The RDB type byte of the serialized stream.
    pub kind: u8,
    /// The stream's metadata, serialized as an RDB value without entries.
    pub value: Vec<u8>,
    /// The arguments of `XSETID` after the key.
    pub counters: Vec<String>,
    /// Whether the conversion drops the IDs by which idempotent producers detect duplicates,
    /// because the target's RDB version cannot store them.
    pub drops_producers: bool,
}
