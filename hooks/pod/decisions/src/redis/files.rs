//! Whether the AOF or the RDB file is complete.
//!
//! Only a running server can repair these files, from memory. Nothing on the volume proves which files a lost manifest listed, or that an
//! RDB file has the writes of a lost AOF.

use std::collections::BTreeMap;
use std::time::Duration;

use super::history::AofEnd;

/// The directory of the AOF, from Redis 7.0.
pub const DIRECTORY: &str = "appendonlydir";
/// The list of its files.
pub const MANIFEST: &str = "appendonlydir/appendonly.aof.manifest";
/// The AOF before Redis 7.0.
pub const SINGLE: &str = "appendonly.aof";
/// Where Redis 7.0 moves that file.
const MOVED_SINGLE: &str = "appendonlydir/appendonly.aof";
const FIRST_BASE: &str = "appendonlydir/appendonly.aof.1.base.rdb";
/// The RDB file.
pub const SNAPSHOT: &str = "dump.rdb";
/// Exists from a start until the server has loaded its data.
pub const STARTING: &str = "midships-starting";
/// Tells a deleted AOF from a new volume. It holds the last AOF file, its size and the node's boot ID.
pub const HAD_AOF: &str = "midships-has-aof";
/// Tells a deleted RDB file from a new volume.
pub const HAD_RDB: &str = "midships-has-rdb";

/// One file or directory.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileFacts {
    /// Its size in bytes.
    pub size: u64,
    /// When it was modified, since 1970.
    pub modified: Duration,
    /// Whether an RDB file lacks the byte 255 before its checksum.
    pub lacks_end: bool,
}

/// The files of a data volume.
#[derive(Clone, Debug, Default)]
pub struct DataFiles {
    /// The entries of the volume and of [`DIRECTORY`], by their relative paths.
    pub files: BTreeMap<String, FileFacts>,
    /// The content of [`MANIFEST`].
    pub manifest: String,
    /// The content of [`HAD_AOF`].
    pub last_size: String,
    /// The boot ID of the node.
    pub boot_id: String,
}

/// What a manifest lists.
#[derive(Clone, Debug, Default)]
pub struct Manifest {
    /// The base file.
    pub base: Option<String>,
    /// The increments, oldest first.
    pub increments: Vec<String>,
    sequence: u64,
    /// Whether it exists and was not cut off.
    pub is_whole: bool,
}

impl Manifest {
    /// The file that the server appends to.
    #[must_use]
    pub fn last(&self) -> &str {
        self.increments.last().map_or(SINGLE, String::as_str)
    }

    /// All files of the AOF.
    #[must_use]
    pub fn files(&self) -> Vec<&str> {
        let listed: Vec<&str> = self
            .base
            .iter()
            .chain(&self.increments)
            .map(String::as_str)
            .collect();
        if listed.is_empty() {
            vec![SINGLE]
        } else {
            listed
        }
    }
}

/// The number in a name such as `appendonly.aof.3.incr.aof`, and what follows it.
fn numbered(path: &str) -> Option<(u64, &str)> {
    let (number, kind) = path
        .strip_prefix("appendonlydir/appendonly.aof.")?
        .split_once('.')?;
    Some((number.parse().ok()?, kind))
}

/// The files from which a salvaged server starts.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Salvage {
    /// The RDB file.
    Snapshot,
    /// What remains of the AOF.
    Aof {
        /// The text of the new manifest.
        manifest: String,
        /// The empty increment with which it ends.
        new_increment: String,
        /// The base files that it does not use.
        unused: Vec<String>,
    },
    /// None.
    Empty,
}

impl DataFiles {
    /// Whether a file exists.
    #[must_use]
    pub fn has(&self, path: &str) -> bool {
        self.files.contains_key(path)
    }

    /// The size of a file, or 0 if it is missing.
    #[must_use]
    pub fn size(&self, path: &str) -> u64 {
        self.files.get(path).map_or(0, |file| file.size)
    }

    /// When a file was modified. A missing one is older than any other.
    #[must_use]
    pub fn modified(&self, path: &str) -> Option<Duration> {
        self.files.get(path).map(|file| file.modified)
    }

    /// Whether the volume has an AOF, in either layout.
    #[must_use]
    pub fn has_aof(&self) -> bool {
        self.size(MANIFEST) > 0 || self.size(SINGLE) > 0
    }

    /// Whether the volume has any data file.
    #[must_use]
    pub fn has_data(&self) -> bool {
        self.size(SNAPSHOT) > 0 || self.size(SINGLE) > 0 || self.has(DIRECTORY)
    }

    /// The base files in the directory, whether or not the manifest lists them.
    fn bases(&self) -> Vec<&str> {
        let is_base = |path: &&str| {
            *path == MOVED_SINGLE || matches!(numbered(path), Some((_, "base.rdb" | "base.aof")))
        };
        self.files
            .keys()
            .map(String::as_str)
            .filter(is_base)
            .collect()
    }

    /// The increments that have writes, oldest first.
    #[must_use]
    pub fn increments(&self) -> Vec<(u64, &str)> {
        let found = self
            .files
            .iter()
            .filter_map(|(path, file)| match numbered(path) {
                Some((number, "incr.aof")) if file.size > 0 => Some((number, path.as_str())),
                _ => None,
            });
        let mut increments: Vec<_> = found.collect();
        increments.sort_unstable();
        increments
    }

    /// Reads the manifest.
    #[must_use]
    pub fn manifest(&self) -> Manifest {
        let mut listed = Manifest::default();
        for line in self
            .manifest
            .split_inclusive('\n')
            .filter(|line| line.ends_with('\n'))
        {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["file", name, _, _, _, "b", ..] => {
                    listed.base = Some(format!("{DIRECTORY}/{name}"));
                }
                ["file", name, _, sequence, _, "i", ..] => {
                    listed.increments.push(format!("{DIRECTORY}/{name}"));
                    listed.sequence = sequence.parse().unwrap_or(0);
                }
                _ => {}
            }
        }
        // A manifest that was cut at the end of a line omits a later increment.
        let is_omitted = |(number, path): &(u64, &str)| {
            *number > listed.sequence && self.modified(path) >= self.modified(listed.last())
        };
        listed.is_whole = listed.sequence > 0
            && self.manifest.ends_with('\n')
            && (listed.base.is_some() || self.bases().is_empty())
            && !self.increments().iter().any(is_omitted);
        listed
    }

    /// The end of the AOF, and when it was last written.
    #[must_use]
    pub fn aof_end(&self) -> (AofEnd, Duration) {
        let manifest = self.manifest();
        let files = manifest.files();
        let written = files
            .iter()
            .chain([&MANIFEST])
            .filter(|path| self.size(path) > 0)
            .filter_map(|path| self.modified(path));
        let base = manifest.base.as_deref().and_then(numbered);
        let end = AofEnd {
            // A rewrite begins with a new increment, and ends with a new base.
            sequence: manifest.sequence + base.map_or(0, |(number, _)| number),
            bytes: files.iter().map(|path| self.size(path)).sum(),
        };
        (end, written.max().unwrap_or_default())
    }

    /// Whether a base or RDB file is cut off. Its end counts only if `is_suspect`, because otherwise the server is the judge.
    #[must_use]
    pub fn is_truncated(&self, path: &str, is_suspect: bool) -> bool {
        // Older charts let a server make an empty AOF its base.
        if path == MOVED_SINGLE && self.size(HAD_AOF) == 0 {
            return false;
        }
        self.files
            .get(path)
            .is_none_or(|file| file.size == 0 || (is_suspect && file.lacks_end))
    }

    /// The least size that a file must have. After a power loss, it can lack writes that were seen in the page cache.
    #[must_use]
    pub fn recorded_size(&self, path: &str) -> u64 {
        let mut words = self.last_size.split_whitespace();
        let size = words
            .next()
            .filter(|file| *file == path)
            .and_then(|_| words.next()?.parse().ok())
            .unwrap_or(0);
        if words.next() == Some(&self.boot_id) {
            size
        } else {
            size.min(1)
        }
    }

    /// Whether the last start was interrupted while the server created the directory. The server resumes that itself.
    fn is_being_created(&self, manifest: &Manifest) -> bool {
        let is_moving = manifest.base.as_deref() == Some(MOVED_SINGLE)
            && self.size(SINGLE) + self.size(MOVED_SINGLE) > 0;
        let is_new = !self.has(HAD_AOF) && !self.has(SNAPSHOT) && self.bases() == [FIRST_BASE];
        self.has(STARTING)
            && self.size(HAD_AOF) == 0
            && self.increments().is_empty()
            && if self.has(MANIFEST) {
                is_moving
            } else {
                is_new
            }
    }

    /// The first reason why a start would not load exactly the data that the server last had.
    #[must_use]
    pub fn damage(&self) -> Option<String> {
        let (manifest, is_suspect) = (self.manifest(), self.has(STARTING));
        if manifest.is_whole {
            let (base, last) = (manifest.base.as_deref(), manifest.last());
            if base == Some(MOVED_SINGLE)
                && self.has(FIRST_BASE)
                && !self.is_truncated(MOVED_SINGLE, is_suspect)
            {
                // Chart 0.5.0 could replace the base of an AOF with a newer RDB file, and keep the increment.
                Some(format!(
                    "/data/{MANIFEST} is damaged: its base already has writes of its increment"
                ))
            } else if let Some(missing) = manifest.files().iter().find(|path| !self.has(path)) {
                Some(format!("/data/{missing} is missing from the AOF"))
            } else if let Some(base) = base.filter(|base| self.is_truncated(base, is_suspect)) {
                Some(format!("/data/{base} is truncated"))
            } else {
                (self.size(last) < self.recorded_size(last))
                    .then(|| format!("/data/{last} is shorter than it was at the last probe"))
            }
        } else if self.has(MANIFEST) || !self.bases().is_empty() || !self.increments().is_empty() {
            (!self.is_being_created(&manifest)).then(|| match self.bases()[..] {
                [] => format!("/data/{DIRECTORY} has lost its manifest and its base file"),
                _ => format!("/data/{MANIFEST} is damaged or missing"),
            })
        } else if self.size(SINGLE) > 0 {
            None
        } else if self.has(HAD_AOF) {
            Some("/data had an AOF, which is now missing or empty".to_owned())
        } else {
            ((self.has(HAD_RDB) || self.has(SNAPSHOT)) && self.is_truncated(SNAPSHOT, is_suspect))
                .then(|| format!("/data/{SNAPSHOT} is truncated or missing"))
        }
    }

    /// What `BGREWRITEAOF` has left on a server without an AOF. The server never appended to it, so it must not replace the RDB file.
    #[must_use]
    pub fn stray_aof(&self, keeps_snapshots: bool) -> Vec<&'static str> {
        let manifest = self.manifest();
        let uses_snapshot = (self.has(HAD_RDB) || keeps_snapshots)
            && !self.has(HAD_AOF)
            && !self.is_truncated(SNAPSHOT, true);
        let stray = [
            manifest.base.is_some().then_some(DIRECTORY),
            (self.has(SINGLE) && self.modified(SNAPSHOT) > self.modified(SINGLE)).then_some(SINGLE),
        ];
        stray
            .into_iter()
            .flatten()
            .filter(|_| uses_snapshot && !manifest.is_whole && self.increments().is_empty())
            .collect()
    }

    /// What a damaged volume can still start from. `prefers_aof` overrides the choice between the two kinds of file.
    ///
    /// # Errors
    /// When the chosen kind is unusable, or only the operator can choose.
    pub fn salvage(&self, prefers_aof: Option<bool>) -> Result<Salvage, &'static str> {
        let usable = self
            .bases()
            .into_iter()
            .filter(|path| !self.is_truncated(path, true));
        // A copy of the RDB file beside the first base has the writes of the increment already.
        let base = usable.reduce(|base, other| {
            let is_better = self.modified(other) > self.modified(base)
                || (base, other) == (MOVED_SINGLE, FIRST_BASE);
            if is_better { other } else { base }
        });
        let (increments, has_snapshot) = (self.increments(), !self.is_truncated(SNAPSHOT, true));
        let has_aof = base.is_some() || !increments.is_empty();
        // The time of an RDB file is the end of its save, so it never proves that the file has more than a whole AOF.
        let is_snapshot_newer = increments.is_empty()
            && base.is_none_or(|base| self.modified(SNAPSHOT) > self.modified(base));
        match prefers_aof {
            Some(false) if !has_snapshot => {
                return Err("/data/dump.rdb is not usable, so nothing was changed");
            }
            Some(true) if !has_aof => return Err("no AOF file is usable, so nothing was changed"),
            None if base.is_none() && has_aof && has_snapshot => {
                return Err(
                    "nothing was changed. Add the argument rdb for the data of the last save, or aof for only the writes since the last rewrite",
                );
            }
            Some(false) => return Ok(Salvage::Snapshot),
            None if has_snapshot && is_snapshot_newer => return Ok(Salvage::Snapshot),
            None if !has_aof => return Ok(Salvage::Empty),
            _ => {}
        }
        let line = |path: &str, number: u64, kind: char| {
            format!(
                "file {} seq {number} type {kind}\n",
                &path[DIRECTORY.len() + 1..]
            )
        };
        let first = base.and_then(numbered).map_or(1, |(number, _)| number);
        let mut manifest: String = base.iter().map(|base| line(base, first, 'b')).collect();
        // An older increment is left over from a rewrite, so the base has its writes.
        let kept = increments.iter().filter(|(number, _)| *number >= first);
        manifest.extend(kept.clone().map(|(number, path)| line(path, *number, 'i')));
        let next = kept
            .clone()
            .next_back()
            .map_or(first, |(number, _)| number + 1);
        let new_increment = format!("{MOVED_SINGLE}.{next}.incr.aof");
        manifest.push_str(&line(&new_increment, next, 'i'));
        let unused = self
            .bases()
            .into_iter()
            .filter(|path| Some(*path) != base)
            .map(str::to_owned)
            .collect();
        Ok(Salvage::Aof {
            manifest,
            new_increment,
            unused,
        })
    }
}
