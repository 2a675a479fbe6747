//! Sends and receives parts of a store as a tar archive. Its last member is the lock file, which shows that it is complete.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::time::Duration;

use tar::{Archive, Builder, Header};

use super::input::Pod;
use crate::Volume;
use crate::commit_log::first_offset;
use crate::markers::{TABLE_COPIES, TABLES, count_entries, now, rewrites_tables};

const BUFFER: usize = 256 << 10;

fn append(
    archive: &mut Builder<impl Write>,
    volume: &Volume,
    name: &str,
    mut file: File,
) -> io::Result<()> {
    let (found, path) = (file.metadata()?, format!("store/{name}"));
    // Most of a store is holes in files of a fixed size.
    if found.is_file()
        && (first_offset(name).is_some()
            || name.starts_with("index/")
            || name.starts_with("timerwheel"))
    {
        return archive.append_file(name, &mut file);
    }
    let mut header = Header::new_gnu();
    header.set_metadata(&found);
    // The broker may rewrite any other file meanwhile, but the archive must have the length that it announces.
    let length = header.size()?;
    archive.append_data(&mut header, name, file.chain(io::repeat(0)).take(length))?;
    for child in volume.names(&path) {
        match File::open(volume.path(&path).join(&child)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            file => append(archive, volume, &format!("{name}/{child}"), file?)?,
        }
    }
    Ok(())
}

/// Writes the archive, whose end is missing unless `verify` succeeds.
fn pack_if(
    volume: &Volume,
    parts: &[&str],
    out: &mut dyn Write,
    verify: impl FnOnce() -> io::Result<()>,
) -> io::Result<()> {
    let mut archive = Builder::new(BufWriter::with_capacity(BUFFER, out));
    let mut add = |part: &str| {
        let file = File::open(volume.path("store").join(part));
        let appended = file.and_then(|file| append(&mut archive, volume, part, file));
        appended.map_err(|error| io::Error::new(error.kind(), format!("store/{part}: {error}")))
    };
    parts.iter().copied().try_for_each(&mut add)?;
    verify()?;
    add("lock")?;
    archive.into_inner()?.flush()
}

pub(super) fn pack(volume: &Volume, parts: &[&str], out: &mut dyn Write) -> io::Result<()> {
    pack_if(volume, parts, out, || Ok(()))
}

/// What changes in the store's databases when they flush or compact. An append to a write-ahead log leaves a copy usable.
fn database_state(volume: &Volume) -> Vec<(String, u64, String)> {
    let directories = [volume.children("store"), volume.children("store/config")].concat();
    let describe = |file: String| {
        let size = if file.contains("/MANIFEST-") {
            volume.size(&file)
        } else {
            0
        };
        let content = if file.ends_with("/CURRENT") {
            volume.read(&file)
        } else {
            String::new()
        };
        (file, size, content)
    };
    let databases = directories.iter().filter(|it| volume.is_database(it));
    databases
        .flat_map(|it| volume.children(it))
        .map(describe)
        .collect()
}

fn pack_databases(volume: &Volume, parts: &[String], out: &mut dyn Write) -> io::Result<()> {
    let (before, parts) = (database_state(volume), parts.iter().map(String::as_str));
    pack_if(volume, &parts.collect::<Vec<_>>(), out, || {
        let is_unchanged = database_state(volume) == before;
        is_unchanged
            .then_some(())
            .ok_or_else(|| io::Error::other("a RocksDB database changed while it was being copied"))
    })
}

/// Sends everything that is not a part.
pub(super) fn pack_metadata(volume: &Volume, pod: Pod<'_>, out: &mut dyn Write) -> io::Result<()> {
    // A replica that a chart before 0.7 has started keeps no complete copy of its tables.
    for table in TABLES {
        let previous = format!("store/config/{table}.bak");
        if pod.named_id.is_some_and(|id| id != 0)
            && rewrites_tables(volume.version())
            && volume.modified(&previous) > now().checked_sub(Duration::from_mins(1))
            && !volume.has(&format!("{TABLE_COPIES}/{table}"))
            && count_entries(&volume.read(&previous)) > 0
        {
            return Err(io::Error::other(format!(
                "the replica is still rewriting config/{table}"
            )));
        }
    }
    let mut entries = volume.names("store");
    entries.retain(|entry| match entry.as_str() {
        "commitlog" | "index" | "lock" => false,
        "consumequeue" => volume.is_database("store/consumequeue"),
        _ => true,
    });
    pack_databases(volume, &entries, out)
}

/// Sends the queues that are not parts, after the metadata and the timer's files if those are wanted.
pub(super) fn pack_rest(volume: &Volume, has_state: bool, out: &mut dyn Write) -> io::Result<()> {
    let (entries, mut parts) = (volume.names("store"), Vec::new());
    // In this order, the timer's recovery finds everything after its checkpoint and its wheel in its log.
    let is_state: [fn(&str) -> bool; 3] = [
        |it| it == "config",
        |it| it.starts_with("timerwheel"),
        |it| it == "timerlog",
    ];
    for is_wanted in is_state.into_iter().filter(|_| has_state) {
        parts.extend(entries.iter().filter(|it| is_wanted(it)).cloned());
    }
    parts.extend(entries.into_iter().filter(|entry| {
        let directory = format!("store/{entry}");
        entry.contains("consumequeue")
            && volume.path(&directory).is_dir()
            && (entry != "consumequeue" || volume.is_database(&directory))
    }));
    if parts.is_empty() {
        pack(volume, &[], out)
    } else {
        pack_databases(volume, &parts, out)
    }
}

pub(super) fn unpack(volume: &Volume, directory: &str, input: &mut dyn Read) -> io::Result<()> {
    let (mut archive, mut times) = (
        Archive::new(BufReader::with_capacity(BUFFER, input)),
        Vec::new(),
    );
    for entry in archive.entries()? {
        let mut entry = entry?;
        let is_inside = volume.change(directory, |path| {
            // The library's own message names only the file.
            entry
                .unpack_in(path)
                .map_err(|error| io::Error::other(format!("{error}: {}", error.kind())))
        })?;
        if is_inside && entry.header().entry_type().is_dir() {
            times.push((
                format!("{directory}/{}", entry.path()?.display()),
                entry.header().mtime()?,
            ));
        }
    }
    // `doctor` and the start take a directory that is newer than its content for one that has lost some.
    times
        .iter()
        .try_for_each(|(name, time)| volume.date(name, Duration::from_secs(*time)))
}
