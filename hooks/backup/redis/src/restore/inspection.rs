//! The first pass: reads every file to its end and checks it against the target.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Read, Write};
use std::sync::Mutex;

use jiff::Timestamp;
use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::manifest::{BackupFile, taken};
use midships_backup::source::RestoreSource;
use midships_client_redis::{Slots, slot_of};
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use midships_rdb::{
    DecodableType, DumpPayloadWriter, Item, KeyAttributes, MAX_STRING, RdbVersion, Reader,
    ValueSummary,
};

use super::aof;
use super::dry_run::{DryRun, conversion_format};
use super::large::{self, DROPS_PRODUCERS, LARGE, LargeValue, LargeValues, unconvertible};
use super::tally::{MemoryOverhead, RestoreTotals};
use super::target::{RestoreTarget, library_name};
use crate::backup::{check_count, unreadable};
use crate::pattern::{matches_any, quoted_key_name};
use crate::threads::{self, STREAMS, locked};
use crate::usage::{self, REPLAYED};

/// How many key names of plain files are tracked to detect duplicates. Beyond that, the final key count reveals them.
const REMEMBERED: usize = 900_000;
const MAX_SAMPLES: usize = 16;
const SET_TABLE: u8 = 2;
const HASH_TABLE: u8 = 4;
const MODULE_VALUE: u8 = 7;
const EXPIRING_HASHES: std::ops::RangeInclusive<u8> = 22..=25;
const COMPRESSED_STRING: u8 = 0xc3;

/// The results of the first pass that the second pass needs for one file.
pub(super) struct InspectedFile {
    pub object: BackupFile,
    pub slots: Option<Slots>,
    /// The hash slots that have keys. Only a plain file has this set, because a backup lists its shards.
    pub used_slots: BTreeSet<u16>,
    pub keys: u64,
    pub large: LargeValues,
    /// The master index, database and hash slot of each large value, including expired ones.
    pub large_places: BTreeSet<(usize, u64, u16)>,
    /// The RDB version that small values are converted to.
    pub conversion: RdbVersion,
    created: Option<Timestamp>,
    pub checksum: Option<u64>,
    began: i64,
}

impl InspectedFile {
    pub(crate) fn has_expired(&self, key: &KeyAttributes) -> bool {
        key.expiry.is_some_and(|expiry| expiry <= self.began)
    }

    /// Whether a small value is a hash whose fields have all expired.
    pub(crate) fn has_no_fields_left(
        &self,
        reader: &Reader,
        key: &KeyAttributes,
        value: &ValueSummary,
        bytes: &[u8],
    ) -> bool {
        value
            .field_expiry
            .is_some_and(|expiry| expiry <= self.began)
            && matches!(
                reader.convert(key.kind, bytes, reader.format(), self.began),
                Ok(None)
            )
    }
}

pub(super) struct SourceInspection {
    pub files: Vec<InspectedFile>,
    pub functions: Vec<Vec<u8>>,
    pub tally: RestoreTotals,
    /// Identifies the content of the files.
    pub digest: String,
    /// When the oldest file was saved.
    pub created: Option<Timestamp>,
}

/// What the first pass of a restore has found so far in all RDB files together.
struct CombinedFileFindings {
    tally: RestoreTotals,
    functions: BTreeSet<Vec<u8>>,
    function_bytes: usize,
    names: HashSet<u64>,
    hasher: RandomState,
    /// The patterns that match no key of the finished files.
    unmatched: Vec<String>,
}

impl SourceInspection {
    pub(crate) fn of(
        control: &TaskHandle,
        source: &RestoreSource,
        target: &RestoreTarget,
    ) -> Result<Self> {
        let is_plain = source.manifest.is_none();
        let passes = 1 + u64::from(is_plain);
        // Data rebuilt for point-in-time recovery has the ID and time of the rebuild, not of the
        // data, so reporting them would mislead.
        let is_replayed = source
            .manifest
            .as_ref()
            .is_some_and(|manifest| manifest.trigger == REPLAYED);
        let name = if is_replayed {
            "the replayed data".to_owned()
        } else {
            source.name()
        };
        control.begin(&format!("checking {name}"), passes * source.size_bytes());
        let empty = RestoreTotals::new(target.shards.len());
        let shared = Mutex::new(CombinedFileFindings {
            tally: empty.clone(),
            functions: BTreeSet::new(),
            function_bytes: 0,
            names: HashSet::new(),
            hasher: RandomState::new(),
            unmatched: target.patterns.clone(),
        });
        let conversion = conversion_format(control, target)?;
        let writer = source
            .manifest
            .as_ref()
            .map_or(target.overhead, |manifest| {
                MemoryOverhead::of((&manifest.contents.product, &manifest.contents.version))
            });
        let mut files = threads::map(&source.objects, STREAMS, |_, object| {
            let slots = object
                .details
                .get("slots")
                .map(|text| text.parse::<Slots>())
                .transpose();
            let slots = slots.map_err(|error| damaged(&object.file, error))?;
            let mut inspector = RdbFileInspector {
                control,
                target,
                shared: &shared,
                file: InspectedFile {
                    object: object.clone(),
                    slots,
                    used_slots: BTreeSet::new(),
                    keys: 0,
                    large: BTreeMap::new(),
                    large_places: BTreeSet::new(),
                    conversion,
                    created: None,
                    checksum: None,
                    began: empty.began,
                },
                tally: empty.clone(),
                database: 0,
                value: BoundedBuffer::default(),
                samples: BTreeMap::new(),
                dry_run: None,
                writer,
                estimate: 0,
                warnings: BTreeSet::new(),
                unmatched: target.patterns.clone(),
            };
            if is_plain {
                // Verify the file's checksum before any value is sent to the target for validation,
                // because damaged values can crash a server.
                aof::require_complete(control, source, object)?;
                inspector.dry_run = Some(DryRun::new(control, target, &object.file));
            }
            let format = source.read(control, object, |content| inspector.read(content))?;
            inspector.finish(format)
        })?;
        let keys: u64 = files.iter().map(|file| file.keys).sum();
        let created = files.iter().filter_map(|file| file.created).min();
        control.log(&if is_replayed {
            format!("{name} has {keys} keys")
        } else {
            format!("source {name}: {keys} keys, {}", taken(created))
        });
        let mut shared = locked(&shared);
        if shared.unmatched.len() < target.patterns.len() {
            for pattern in &shared.unmatched {
                control.log(&format!("WARNING: no key in the source matches {pattern}"));
            }
        }
        plan_large_values(control, source, target, &mut files, &mut shared.tally)?;
        let checksums: Vec<_> = files
            .iter()
            .map(|file| file.checksum.unwrap_or(0).to_string())
            .collect();
        Ok(Self {
            files,
            created,
            functions: one_version_each(control, &shared.functions),
            tally: shared.tally.clone(),
            digest: hash(&checksums.join(" ")),
        })
    }

    /// Refuses patterns that select no live key, which usually means a wrong pattern or a wrong recovery time.
    pub(crate) fn require_keys(&self, patterns: &[String]) -> Result<()> {
        let (why, remedy) = match (self.tally.live, self.tally.expired) {
            (0, 0) => (
                format!("no key in the source matches {}", patterns.join(" or ")),
                "check the pattern, or choose an earlier time or backup",
            ),
            (0, expired) => (
                format!("all {expired} matching keys have expired"),
                "expiry times are absolute, so choose a time or backup in which the keys had a longer TTL or none",
            ),
            _ => return Ok(()),
        };
        Err(Problem::new("--keys", why, remedy))
    }
}

fn plan_large_values(
    control: &TaskHandle,
    source: &RestoreSource,
    target: &RestoreTarget,
    files: &mut [InspectedFile],
    tally: &mut RestoreTotals,
) -> Result<()> {
    if files.iter().all(|file| file.large.is_empty()) {
        return Ok(());
    }
    control.begin("checking large values", source.size_bytes());
    threads::map(&mut *files, STREAMS, |_, file| {
        large::check_large_values(control, source, target, &file.object, &mut file.large)
    })?;
    for large in files
        .iter()
        .flat_map(|file| file.large.values())
        .filter(|large| large.shape.is_none())
    {
        let share = &mut tally.shares[large.master];
        share.buffered = share.buffered.max(large.bytes);
    }
    Ok(())
}

/// Keeps one version of each function library, and warns about the others.
///
/// Shards can differ if a library was being deployed during the backup, and a server holds only one library per name.
fn one_version_each(control: &TaskHandle, functions: &BTreeSet<Vec<u8>>) -> Vec<Vec<u8>> {
    let mut by_name = BTreeMap::new();
    for code in functions {
        let name = library_name(code);
        if by_name.insert(name.clone(), code.clone()).is_some() {
            control.log(&format!("WARNING: the shards have different versions of function library {name}; load the right one after the restore"));
        }
    }
    by_name.into_values().collect()
}

/// Buffers a value up to the `LARGE` limit, and discards the rest.
#[derive(Default)]
struct BoundedBuffer(Vec<u8>);

impl Write for BoundedBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() as u64 <= LARGE {
            self.0.extend_from_slice(bytes);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

struct RdbFileInspector<'a> {
    control: &'a TaskHandle,
    target: &'a RestoreTarget<'a>,
    shared: &'a Mutex<CombinedFileFindings>,
    file: InspectedFile,
    tally: RestoreTotals,
    /// The highest database that is known to exist.
    database: u64,
    value: BoundedBuffer,
    /// The smallest value of each module type.
    samples: BTreeMap<String, Vec<u8>>,
    /// Set for plain files, whose values the target must validate because their origin is unknown.
    dry_run: Option<DryRun<'a>>,
    /// The memory overhead of the server that wrote the file. `estimate` sums the memory of all keys on that server.
    writer: MemoryOverhead,
    estimate: u64,
    warnings: BTreeSet<&'static str>,
    unmatched: Vec<String>,
}

impl RdbFileInspector<'_> {
    fn refuse(&self, why: String, remedy: &str) -> Problem {
        Problem::new(&self.file.object.file, why, remedy)
    }

    fn missing_module(&self, name: &str) -> Problem {
        self.refuse(
            format!("the target lacks the module for type {name}"),
            "restore into a release that loads this module",
        )
    }

    fn read(&mut self, content: &mut dyn Read) -> Result<RdbVersion> {
        let mut reader =
            Reader::new(content).map_err(|error| unreadable(&self.file.object, &error))?;
        let format = reader.format();
        // Data of a missing module refuses the restore only if the target reads this RDB version.
        // The modules of Redis 8 write data even when they are unused, which must not block a move
        // to Valkey.
        let is_native = self.target.format.reads(format);
        while let Some(item) = reader
            .next_item()
            .map_err(|error| unreadable(&self.file.object, &error))?
        {
            match item {
                Item::Key(key) => self.key(&mut reader, &key)?,
                Item::Function(code) => self.function(code)?,
                Item::ModuleData(_) if !self.target.patterns.is_empty() => {}
                Item::ModuleData(name) if is_native && self.target.lacks_module_type(&name) => return Err(self.missing_module(&name)),
                Item::ModuleData(name) => self.control.log(&format!(
                    "WARNING: data of module type {name} outside keys, such as search indexes, is not restored"
                )),
            }
        }
        let origin = reader.origin();
        if origin.has_key_metadata {
            self.warnings
                .insert("optional metadata that modules attached to keys is not restored");
        }
        self.file.created = origin
            .created
            .and_then(|seconds| Timestamp::from_second(seconds).ok());
        self.file.checksum = reader.checksum();
        Ok(format)
    }

    fn function(&self, code: Vec<u8>) -> Result<()> {
        let (mut shared, length) = (locked(self.shared), code.len() + 64);
        if shared.functions.insert(code) {
            shared.function_bytes += length;
        }
        if shared.function_bytes > MAX_STRING {
            return Err(self.refuse(
                format!("the functions exceed {MAX_STRING} bytes"),
                "load the file into a server directly",
            ));
        }
        Ok(())
    }

    fn key(&mut self, reader: &mut Reader, key: &KeyAttributes) -> Result<()> {
        let is_plain = self.dry_run.is_some();
        self.file.keys += 1;
        self.value.0.clear();
        let is_native = self.target.format.restores(reader.format(), key.kind);
        let copy = (is_plain
            || !is_native
            || key.kind == MODULE_VALUE
            || EXPIRING_HASHES.contains(&key.kind))
        .then_some(&mut self.value as &mut dyn Write);
        let mut value = reader
            .value(copy)
            .map_err(|error| unreadable(&self.file.object, &error))?;
        let name = reader.name();
        if is_plain {
            self.file.used_slots.insert(slot_of(name).into());
        }
        self.estimate += self.writer.memory(name, key, &value);
        let Some((master, slot)) = self
            .target
            .route(name, self.file.slots.as_ref())
            .filter(|_| !value.is_empty)
        else {
            return Ok(());
        };
        self.unmatched
            .retain(|pattern| !matches_any(std::slice::from_ref(pattern), name));
        let is_large = (value.bytes + DumpPayloadWriter::OVERHEAD).max(value.memory) > LARGE;
        if is_large && self.require_database(key.database).is_ok() {
            self.file.large_places.insert((master, key.database, slot));
        }
        if self.file.has_expired(key)
            || (!is_large
                && self
                    .file
                    .has_no_fields_left(reader, key, &value, &self.value.0))
        {
            self.tally.expired += 1;
            return Ok(());
        }
        self.require_database(key.database)?;
        if is_plain {
            self.require_unique(key.database, name)?;
        }
        if let Some(module) = &value.module {
            self.sample(module, value.bytes)?;
        }
        if is_large {
            // Strings, sets and hashes from a midships backup need no trial decoding if the whole
            // value is within the target's size limit. They consist only of strings, and none is
            // longer than the value.
            let is_checked = !is_plain
                && match key.kind {
                    0 => value.memory <= self.target.max_string,
                    SET_TABLE | HASH_TABLE => value.memory <= self.target.max_payload,
                    _ => false,
                };
            let large = LargeValue {
                bytes: value.bytes,
                master,
                shape: DecodableType::of(key.kind),
                skeleton: None,
                is_checked,
            };
            self.file.large.insert(self.file.keys, large);
        } else if !is_native {
            let length = self.convert(reader, key)?;
            // On a target without hash templates, each hash stores its own field names, so it needs
            // at least its converted length in memory.
            if !self.file.conversion.has_templates() {
                value.memory = value.memory.max(length);
            }
        } else if let Some(dry_run) = &mut self.dry_run
            && key.kind != MODULE_VALUE
            && (key.kind != 0 || self.value.0.starts_with(&[COMPRESSED_STRING]))
        {
            dry_run.add(reader.format(), key.kind, &self.value.0)?;
        }
        self.tally.add(
            master,
            key,
            &value,
            self.target.overhead.memory(name, key, &value),
        );
        Ok(())
    }

    fn require_database(&mut self, database: u64) -> Result<()> {
        if database > self.database {
            if self
                .target
                .connect(0)?
                .try_call(&["SELECT", &database.to_string()])?
                .is_err()
            {
                let why = format!("it has keys in database {database}, which the target lacks");
                return Err(self.refuse(
                    why,
                    "raise tuning.databases of the target; Redis Cluster has only database 0",
                ));
            }
            self.database = database;
        }
        Ok(())
    }

    /// Tries the conversion of a small value, and returns its new length.
    fn convert(&mut self, reader: &Reader, key: &KeyAttributes) -> Result<u64> {
        let converted = reader.convert(
            key.kind,
            &self.value.0,
            self.file.conversion,
            self.file.began,
        );
        let Some(new) = converted.map_err(|error| {
            unconvertible(&self.file.object, reader.name(), self.target, &error)
        })?
        else {
            return Ok(0);
        };
        if new.drops_producers {
            self.warnings.insert(DROPS_PRODUCERS);
        }
        if let Some(dry_run) = &mut self.dry_run {
            dry_run.add(self.target.format, new.kind, &new.value)?;
        }
        Ok(new.value.len() as u64)
    }

    fn require_unique(&self, database: u64, name: &[u8]) -> Result<()> {
        let mut shared = locked(self.shared);
        let digest = shared.hasher.hash_one((database, name));
        if shared.names.contains(&digest) {
            let why = format!(
                "duplicate key {} in database {database}",
                quoted_key_name(name)
            );
            return Err(self.refuse(
                why,
                "list exactly one file per shard, not those of its replicas",
            ));
        }
        if shared.names.len() < REMEMBERED {
            shared.names.insert(digest);
        }
        Ok(())
    }

    fn sample(&mut self, module: &str, bytes: u64) -> Result<()> {
        if self.target.lacks_module_type(module) {
            return Err(self.missing_module(module));
        }
        let is_wanted = self
            .samples
            .get(module)
            .map_or(self.samples.len() < MAX_SAMPLES, |known| {
                known.len() as u64 > bytes
            });
        if is_wanted && bytes <= LARGE {
            self.samples.insert(module.to_owned(), self.value.0.clone());
        }
        Ok(())
    }

    /// The checks that must wait until the file's checksums are verified.
    fn finish(mut self, format: RdbVersion) -> Result<InspectedFile> {
        check_count(&self.file.object, self.file.keys)?;
        self.dry_run.as_mut().map_or(Ok(()), DryRun::finish)?;
        for (module, value) in &self.samples {
            let mut dry_run = DryRun::new(self.control, self.target, &self.file.object.file);
            dry_run.add(format, MODULE_VALUE, value)?;
            if dry_run.rejection()?.is_some() {
                return Err(self.missing_module(module));
            }
        }
        for warning in &self.warnings {
            self.control.log(&format!("WARNING: {warning}"));
        }
        self.tally.calibrate(
            usage::calibrated(&self.file.object, self.estimate),
            self.estimate,
        );
        let mut shared = locked(self.shared);
        shared.unmatched.retain(|it| self.unmatched.contains(it));
        shared.tally.merge(self.tally);
        Ok(self.file)
    }
}
