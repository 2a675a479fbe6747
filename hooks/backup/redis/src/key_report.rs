//! Finds the largest keys of a backup, and sums its memory by type and prefix, in one pass and with bounded memory.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::io::Read;

use midships_answers::printable;
use midships_backup::Result;
use midships_backup::source::RestoreSource;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::{DecodableType, Item, Reader};
use serde::Serialize;

use crate::PRODUCTS;
use crate::backup::{check_count, unreadable};
pub use crate::prefixes::KeyTotals;
use crate::prefixes::PrefixTotals;
use crate::restore::MemoryOverhead;

/// A key name can be megabytes long, so it is truncated to this many bytes.
const LONGEST_NAME: usize = 512;
const LONGEST_PREFIX: usize = 128;
const TYPES: [&str; 8] = [
    "string", "list", "set", "zset", "hash", "stream", "array", "module",
];

/// The memory usage of a backup's keys. Names are escaped for printing, and lists are sorted largest first.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KeyMemoryReport {
    /// The backup's ID, or the names of the files.
    pub id: String,
    /// The totals of all keys.
    #[serde(flatten)]
    pub total: KeyTotals,
    /// The totals per type.
    pub types: Vec<KeyGroupTotals>,
    /// The totals per prefix and type.
    pub prefixes: Vec<KeyGroupTotals>,
    /// The keys with the most memory.
    pub largest: Vec<LargeKey>,
}

/// The totals of all keys of one type, or of one type and prefix.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct KeyGroupTotals {
    /// The prefix with its last separator; empty for names without a separator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,
    /// The type, as `TYPE` names it, or `module`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The number of keys and their memory.
    #[serde(flatten)]
    pub sum: KeyTotals,
    /// An upper bound for the memory that `sum` omits because there were too many prefixes to track. 0 means that `sum` is exact.
    pub uncounted_bytes: u64,
}

/// One of the largest keys of a backup.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct LargeKey {
    /// Its estimated memory in a server. Keys are ordered by this first field.
    pub memory_bytes: u64,
    /// The key's name, escaped for printing.
    pub key: String,
    /// Whether `key` is truncated.
    pub is_key_cut: bool,
    /// Its type, as in [`KeyGroupTotals`].
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// The bytes of a string, or the elements of a collection.
    pub length: Option<u64>,
    /// The size of its value in the RDB file.
    pub serialized_bytes: u64,
    /// The number of the key's database.
    pub database: u64,
    /// Whether it has a TTL.
    pub expires: bool,
    /// The name of the shard's RDB file that contains the key.
    pub file: String,
}

impl KeyMemoryReport {
    /// Reads every key, and lists at most `limit` keys and prefixes. A prefix ends at the `depth`th of any of the `separators` in a
    /// name, or at the last one if there are fewer.
    ///
    /// # Errors
    /// When the source is not a Redis or Valkey backup, cannot be decrypted, or is damaged.
    pub fn read(
        control: &TaskHandle,
        source: &RestoreSource,
        limit: usize,
        separators: &[u8],
        depth: usize,
    ) -> Result<Self> {
        source.require_product(&PRODUCTS)?;
        control.begin(&format!("reading {}", source.name()), source.size_bytes());
        let mut tally = KeyStatistics {
            limit,
            separators,
            depth,
            ..KeyStatistics::default()
        };
        let contents = source.manifest.as_ref().map(|it| &it.contents);
        let writer = contents.map(|it| MemoryOverhead::of((&it.product, &it.version)));
        for object in &source.objects {
            let before = tally.total.keys;
            let has_more = source.read(control, object, |content| {
                tally
                    .read(content, &object.name, writer)
                    .map_err(|error| unreadable(object, &error))
            })?;
            if has_more {
                let remedy = "use a plain RDB file; the commands of an AOF cannot be analyzed";
                return Err(Problem::new(
                    &object.file,
                    "more data follows the RDB content",
                    remedy,
                ));
            }
            check_count(object, tally.total.keys - before)?;
        }
        let types = tally.types.into_iter().map(|(kind, sum)| KeyGroupTotals {
            prefix: None,
            kind,
            sum,
            uncounted_bytes: 0,
        });
        let mut types: Vec<_> = types.collect();
        types.sort_by_key(|group| Reverse(group.sum.memory_bytes));
        let prefixes = tally
            .prefixes
            .heaviest(limit)
            .map(|(name, (sum, uncounted_bytes))| KeyGroupTotals {
                prefix: Some(escaped(&name[1..])),
                kind: TYPES[usize::from(name[0])],
                sum,
                uncounted_bytes,
            });
        Ok(Self {
            id: source.name(),
            total: tally.total,
            types,
            prefixes: prefixes.collect(),
            largest: tally
                .largest
                .into_sorted_vec()
                .into_iter()
                .map(|key| key.0)
                .collect(),
        })
    }
}

#[derive(Default)]
struct KeyStatistics<'a> {
    limit: usize,
    separators: &'a [u8],
    depth: usize,
    total: KeyTotals,
    types: BTreeMap<&'static str, KeyTotals>,
    /// The totals per type and prefix. Each name in this table is an index into [`TYPES`], followed
    /// by the key prefix.
    prefixes: PrefixTotals,
    largest: BinaryHeap<Reverse<LargeKey>>,
}

impl KeyStatistics<'_> {
    /// Adds the keys of a file, and returns whether other data follows them.
    fn read(
        &mut self,
        content: &mut dyn Read,
        file: &str,
        writer: Option<MemoryOverhead>,
    ) -> std::result::Result<bool, midships_rdb::Error> {
        let (mut reader, mut group) = (Reader::new(content)?, Vec::new());
        // For an RDB file without a manifest, infer the server version from the RDB version, to
        // estimate the memory overhead per key. Only servers with the newer memory layout write RDB
        // version 13 or later.
        let version = if reader.format().0 >= 13 {
            "8.6"
        } else {
            "7.0"
        };
        let overhead = writer.unwrap_or_else(|| MemoryOverhead::of(("redis", version)));
        while let Some(item) = reader.next_item()? {
            let Item::Key(key) = item else { continue };
            let (value, length) = reader.counted_value()?;
            let (name, index) = (reader.name(), type_index(key.kind));
            let (memory_bytes, kind) = (
                overhead.memory(name, &key, &value),
                TYPES[usize::from(index)],
            );
            self.total.add(memory_bytes);
            self.types.entry(kind).or_default().add(memory_bytes);
            let ends = name
                .iter()
                .zip(1..=LONGEST_PREFIX)
                .filter(|(byte, _)| self.separators.contains(byte));
            let end = ends.take(self.depth).last().map_or(0, |(_, end)| end);
            group.clear();
            group.push(index);
            group.extend_from_slice(&name[..end]);
            self.prefixes.add(&group, memory_bytes);
            if self.largest.len() < self.limit
                || self
                    .largest
                    .peek()
                    .is_some_and(|least| least.0.memory_bytes < memory_bytes)
            {
                self.largest.push(Reverse(LargeKey {
                    memory_bytes,
                    key: escaped(&name[..name.len().min(LONGEST_NAME)]),
                    is_key_cut: name.len() > LONGEST_NAME,
                    kind,
                    length,
                    serialized_bytes: value.bytes,
                    database: key.database,
                    expires: key.expiry.is_some(),
                    file: printable(file),
                }));
                if self.largest.len() > self.limit {
                    self.largest.pop();
                }
            }
        }
        reader.has_trailing_data()
    }
}

fn type_index(kind: u8) -> u8 {
    match (DecodableType::of(kind), kind) {
        (Some(DecodableType::String), _) => 0,
        (Some(DecodableType::List), _) => 1,
        (Some(DecodableType::Set), _) => 2,
        (Some(DecodableType::SortedSet), _) => 3,
        (Some(DecodableType::Hash), _) | (None, 9) => 4,
        (Some(DecodableType::Stream), _) => 5,
        (None, 28) => 6,
        _ => 7,
    }
}

/// Escapes a name for printing. Backslashes are doubled, so that the result is unambiguous and can be used to query the key's
/// value.
fn escaped(name: &[u8]) -> String {
    let parts: Vec<_> = name.split(|byte| *byte == b'\\').map(printable).collect();
    parts.join(r"\\")
}
