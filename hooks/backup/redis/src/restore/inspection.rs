//! The first pass: reads every file to its end and checks it against the target.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Read, Write};
use std::sync::Mutex;

use midships_backup::Result;
use midships_backup::codec::damaged;
use midships_backup::manifest::Object;
use midships_backup::source::Source;
use midships_client_redis::Slots;
use midships_engine::journal::hash;
use midships_engine::step::Problem;
use midships_engine::task::Control;
use midships_rdb::{Format, Item, Key, MAX_STRING, Payload, Reader, Value};

use super::dry_run::DryRun;
use super::tally::Tally;
use super::target::{Target, library_name};
use crate::backup::{check_count, unreadable, verify};
use crate::threads::{self, STREAMS, locked};

/// Larger values are streamed instead of buffered.
pub(super) const LARGE: u64 = 1 << 20;
/// How many key names of plain files are remembered to find duplicates. Later ones show in the final count.
const REMEMBERED: usize = 900_000;
const MAX_SAMPLES: usize = 16;
const MODULE_VALUE: u8 = 7;
const COMPRESSED_STRING: u8 = 0xc3;

/// What the second pass needs to know about a file.
pub(super) struct File {
    pub object: Object,
    pub slots: Option<Slots>,
    pub keys: u64,
    /// The lengths of large values, by the key's position in the file, from 1.
    pub large: BTreeMap<u64, u64>,
    pub checksum: Option<u64>,
    began: i64,
}

impl File {
    pub fn has_expired(&self, key: &Key) -> bool {
        key.expiry.is_some_and(|expiry| expiry <= self.began)
    }
}

pub(super) struct Inspection {
    pub files: Vec<File>,
    pub functions: Vec<Vec<u8>>,
    pub tally: Tally,
    /// Identifies the content of the files.
    pub digest: String,
}

/// The findings of all files.
struct Shared {
    tally: Tally,
    functions: BTreeSet<Vec<u8>>,
    function_bytes: usize,
    names: HashSet<u64>,
    hasher: RandomState,
}

impl Inspection {
    pub fn of(control: &Control, source: &Source, target: &Target) -> Result<Self> {
        let is_plain = source.manifest.is_none();
        let passes = 1 + u64::from(is_plain);
        control.begin(
            &format!("checking {}", source.name()),
            passes * source.size_bytes(),
        );
        let empty = Tally::new(target.shards.len());
        let shared = Mutex::new(Shared {
            tally: empty.clone(),
            functions: BTreeSet::new(),
            function_bytes: 0,
            names: HashSet::new(),
            hasher: RandomState::new(),
        });
        let files = threads::map(&source.objects, STREAMS, |_, object| {
            let slots = object
                .details
                .get("slots")
                .map(|text| text.parse::<Slots>())
                .transpose();
            let slots = slots.map_err(|error| damaged(&object.file, error))?;
            let mut inspector = Inspector {
                control,
                target,
                shared: &shared,
                file: File {
                    object: object.clone(),
                    slots,
                    keys: 0,
                    large: BTreeMap::new(),
                    checksum: None,
                    began: empty.began,
                },
                tally: empty.clone(),
                database: 0,
                value: Prefix::default(),
                samples: BTreeMap::new(),
                dry_run: None,
            };
            if is_plain {
                // Damaged values can crash a server, so it sees none before the checksum is verified.
                source.read(control, object, |content| verify(object, content))?;
                inspector.dry_run = Some(DryRun::new(control, target, &object.file));
            }
            let format = source.read(control, object, |content| inspector.read(content))?;
            inspector.finish(format)
        })?;
        let shared = locked(&shared);
        let checksums: Vec<_> = files
            .iter()
            .map(|file| file.checksum.unwrap_or(0).to_string())
            .collect();
        Ok(Self {
            files,
            functions: one_version_each(control, &shared.functions),
            tally: shared.tally.clone(),
            digest: hash(&checksums.join(" ")),
        })
    }
}

/// Shards can differ if a library was being deployed during the backup.
fn one_version_each(control: &Control, functions: &BTreeSet<Vec<u8>>) -> Vec<Vec<u8>> {
    let mut by_name = BTreeMap::new();
    for code in functions {
        let name = library_name(code);
        if by_name.insert(name.clone(), code.clone()).is_some() {
            control.log(&format!("WARNING: the shards have different versions of function library {name}; load the right one after the restore"));
        }
    }
    by_name.into_values().collect()
}

/// Keeps the start of a value, which is all of it unless it is large.
#[derive(Default)]
struct Prefix(Vec<u8>);

impl Write for Prefix {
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

struct Inspector<'a> {
    control: &'a Control,
    target: &'a Target<'a>,
    shared: &'a Mutex<Shared>,
    file: File,
    tally: Tally,
    /// The highest database that is known to exist.
    database: u64,
    value: Prefix,
    /// The smallest value of each module type.
    samples: BTreeMap<String, Vec<u8>>,
    /// For plain files, which no server is known to have written.
    dry_run: Option<DryRun<'a>>,
}

impl Inspector<'_> {
    fn refuse(&self, why: String, remedy: &str) -> Problem {
        Problem::new(&self.file.object.file, why, remedy)
    }

    fn missing_module(&self, name: &str) -> Problem {
        self.refuse(
            format!("the target lacks the module for type {name}"),
            "restore into a release that loads this module",
        )
    }

    fn read(&mut self, content: &mut dyn Read) -> Result<Format> {
        let mut reader =
            Reader::new(content).map_err(|error| unreadable(&self.file.object, &error))?;
        let (format, readable) = (reader.format(), self.target.format);
        if !readable.reads(format) {
            let why =
                format!("{format} is newer than, or incompatible with, the target's {readable}");
            return Err(self.refuse(
                why,
                "restore into the same product, in the same or a later version",
            ));
        }
        while let Some(item) = reader
            .next_item()
            .map_err(|error| unreadable(&self.file.object, &error))?
        {
            match item {
                Item::Key(key) => self.key(&mut reader, &key)?,
                Item::Function(code) => self.function(code)?,
                Item::ModuleData(name) if self.target.lacks_module_type(&name) => return Err(self.missing_module(&name)),
                Item::ModuleData(name) => self.control.log(&format!(
                    "WARNING: data of module type {name} outside keys, such as search indexes, is not restored"
                )),
            }
        }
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

    fn key(&mut self, reader: &mut Reader, key: &Key) -> Result<()> {
        let is_plain = self.dry_run.is_some();
        self.file.keys += 1;
        self.value.0.clear();
        let copy =
            (is_plain || key.kind == MODULE_VALUE).then_some(&mut self.value as &mut dyn Write);
        let value = reader
            .value(copy)
            .map_err(|error| unreadable(&self.file.object, &error))?;
        let name = reader.name();
        let Some((master, _)) = self
            .target
            .route(name, self.file.slots.as_ref())
            .filter(|_| !value.is_empty)
        else {
            return Ok(());
        };
        if self.file.has_expired(key) {
            self.tally.expired += 1;
            return Ok(());
        }
        self.require_database(key.database)?;
        self.require_fit(name, &value)?;
        if is_plain {
            self.require_unique(key.database, name)?;
        }
        if let Some(module) = &value.module {
            self.sample(module, value.bytes)?;
        } else if let Some(dry_run) = &mut self.dry_run
            && value.bytes <= LARGE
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

    fn require_fit(&mut self, name: &[u8], value: &Value) -> Result<()> {
        if value.bytes + Payload::OVERHEAD > self.target.max_payload {
            let why = format!(
                "key {} has {} bytes, more than the target accepts in one command",
                shown(name),
                value.bytes
            );
            return Err(self.refuse(
                why,
                "raise proto-max-bulk-len and client-query-buffer-limit in tuning.configuration",
            ));
        }
        if value.bytes.max(value.memory) > LARGE {
            self.file.large.insert(self.file.keys, value.bytes);
        }
        Ok(())
    }

    fn require_unique(&self, database: u64, name: &[u8]) -> Result<()> {
        let mut shared = locked(self.shared);
        let digest = shared.hasher.hash_one((database, name));
        if shared.names.contains(&digest) {
            let why = format!("duplicate key {} in database {database}", shown(name));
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
    fn finish(mut self, format: Format) -> Result<File> {
        check_count(&self.file.object, self.file.keys)?;
        self.dry_run.as_mut().map_or(Ok(()), DryRun::finish)?;
        for (module, value) in &self.samples {
            let mut dry_run = DryRun::new(self.control, self.target, &self.file.object.file);
            dry_run.add(format, MODULE_VALUE, value)?;
            if dry_run.rejection()?.is_some() {
                return Err(self.missing_module(module));
            }
        }
        locked(self.shared).tally.merge(self.tally);
        Ok(self.file)
    }
}

fn shown(name: &[u8]) -> String {
    format!("\"{}\"", name[..name.len().min(80)].escape_ascii())
}
