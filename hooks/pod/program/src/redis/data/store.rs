//! Reads, marks and removes the server's data files.

use std::fs::File;
use std::io::Read;
use std::os::unix::fs::FileExt;

use midships_pod_decisions::redis::files::{
    DIRECTORY, DataFiles, FileFacts, HAD_AOF, HAD_RDB, MANIFEST, SINGLE, SNAPSHOT, STARTING,
};
use midships_pod_decisions::redis::history::{DataAtStart, SnapshotHeader};

use crate::files;
use crate::outcome::Result;
use crate::redis::settings::Keeps;

/// The manifest of an AOF that is being removed.
pub(super) const REPLACED: &str = "appendonlydir/appendonly.aof.manifest.replaced";

fn facts(name: &str) -> Option<FileFacts> {
    let found = std::fs::metadata(files::path(name)).ok()?;
    let lacks_end = || {
        let (file, mut end) = (File::open(files::path(name)).ok()?, [0]);
        Some(
            found.len() < 9
                || (file.read_exact_at(&mut end, found.len() - 9).is_ok() && end != [255]),
        )
    };
    Some(FileFacts {
        size: found.len(),
        modified: files::since_1970(found.modified().ok()?),
        lacks_end: name
            .strip_suffix(".rdb")
            .and_then(|_| lacks_end())
            .unwrap_or(false),
    })
}

/// Looks at the volume.
pub(in crate::redis) fn scan() -> DataFiles {
    let of_aof = files::list(DIRECTORY)
        .into_iter()
        .map(|name| format!("{DIRECTORY}/{name}"));
    let names = [DIRECTORY, SINGLE, SNAPSHOT, STARTING, HAD_AOF, HAD_RDB]
        .into_iter()
        .map(str::to_owned)
        .chain(of_aof);
    DataFiles {
        files: names
            .filter_map(|name| facts(&name).map(|facts| (name, facts)))
            .collect(),
        manifest: files::read(MANIFEST),
        last_size: files::read(HAD_AOF),
        boot_id: std::fs::read_to_string("/proc/sys/kernel/random/boot_id")
            .unwrap_or_default()
            .trim()
            .to_owned(),
    }
}

/// Whether the server would start with data.
pub(in crate::redis) fn has_data(keeps: Keeps) -> bool {
    keeps != Keeps::Nothing
        && [SNAPSHOT, MANIFEST, SINGLE]
            .into_iter()
            .any(|file| files::size(file) > 0)
}

pub(super) fn start_of(name: &str, bytes: u64) -> Vec<u8> {
    let mut start = Vec::new();
    drop(File::open(files::path(name)).and_then(|file| file.take(bytes).read_to_end(&mut start)));
    start
}

/// The replication state of the RDB file.
pub(in crate::redis) fn snapshot_header() -> Option<SnapshotHeader> {
    let start = start_of(SNAPSHOT, 1024);
    let mut source = start.as_slice();
    let mut reader = midships_rdb::Reader::new(&mut source).ok()?;
    // The fields come before the first key, which may be cut off here.
    drop(reader.next_item());
    let fields = reader.origin();
    Some(SnapshotHeader {
        id: fields.replication_id?,
        offset: fields.replication_offset?,
    })
}

/// What the server will load. It must be called before the preparation, whose conversions would make old data look new.
pub(in crate::redis) fn at_start(keeps: Keeps) -> DataAtStart {
    let found = scan();
    let saved = found.modified(SNAPSHOT).map(|time| time.as_secs());
    if !has_data(keeps) {
        DataAtStart::None
    } else if found.has_aof() {
        let (end, written) = found.aof_end();
        DataAtStart::Aof {
            written: written.as_secs(),
            end,
            snapshot: snapshot_header().zip(saved),
        }
    } else {
        DataAtStart::Snapshot {
            written: saved.unwrap_or(0),
            header: snapshot_header(),
        }
    }
}

/// Removes the AOF, and leaves the copies of damaged files. The renamed manifest lets the next start finish an interrupted removal.
pub(in crate::redis) fn remove_aof() -> Result {
    files::remove(HAD_AOF)?;
    if files::exists(MANIFEST) {
        files::rename(MANIFEST, REPLACED)?;
    }
    for name in files::list(DIRECTORY) {
        if matches!(name.rsplit('.').next(), Some("aof" | "rdb")) {
            files::remove(&format!("{DIRECTORY}/{name}"))?;
        }
    }
    [REPLACED, SINGLE].into_iter().try_for_each(files::remove)
}

pub(in crate::redis) fn remove_all() -> Result {
    remove_aof()?;
    [HAD_RDB, SNAPSHOT].into_iter().try_for_each(files::remove)
}

/// Records which kind of file has the data.
pub(super) fn mark_files(found: &DataFiles) -> Result {
    if found.has_aof() {
        files::mark(HAD_AOF).and_then(|()| files::remove(HAD_RDB))
    } else if found.size(SNAPSHOT) > 0 {
        files::mark(HAD_RDB)
    } else {
        Ok(())
    }
}
