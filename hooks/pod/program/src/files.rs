//! The container's files. A relative name is on the data volume.

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use midships_pod_store::replace;

use crate::log;
use crate::outcome::Result;

/// Tests move all paths below one directory.
static ROOT: LazyLock<String> =
    LazyLock::new(|| std::env::var("MIDSHIPS_ROOT").unwrap_or_default());

/// The path of a file, for a configuration or a command line.
pub(crate) fn spelled(name: &str) -> String {
    let volume = if name.starts_with('/') { "" } else { "/data/" };
    format!("{}{volume}{name}", *ROOT)
}

pub(crate) fn path(name: &str) -> PathBuf {
    spelled(name).into()
}

/// Names the file in an error.
pub(crate) fn about<T>(name: &str, outcome: io::Result<T>) -> Result<T> {
    outcome.map_err(|error| format!("{}: {error}", spelled(name)).into())
}

/// The text of a file, which is empty if it cannot be read.
pub(crate) fn read(name: &str) -> String {
    String::from_utf8_lossy(&fs::read(path(name)).unwrap_or_default()).into_owned()
}

pub(crate) fn exists(name: &str) -> bool {
    path(name).exists()
}

/// The size of a file, or 0 if it is missing.
pub(crate) fn size(name: &str) -> u64 {
    fs::metadata(path(name)).map_or(0, |file| file.len())
}

pub(crate) fn since_1970(time: SystemTime) -> Duration {
    time.duration_since(SystemTime::UNIX_EPOCH)
        .unwrap_or_default()
}

/// The time in Unix seconds.
pub(crate) fn now() -> u64 {
    since_1970(SystemTime::now()).as_secs()
}

/// When a file was modified. A missing one is older than any other.
pub(crate) fn modified(name: &str) -> Option<Duration> {
    Some(since_1970(fs::metadata(path(name)).ok()?.modified().ok()?))
}

/// The names in a directory, sorted.
pub(crate) fn list(directory: &str) -> Vec<String> {
    let entries = fs::read_dir(path(directory))
        .into_iter()
        .flatten()
        .flatten();
    let mut names: Vec<_> = entries
        .map(|it| it.file_name().to_string_lossy().into_owned())
        .collect();
    names.sort();
    names
}

/// Replaces a file atomically and durably.
pub(crate) fn write(name: &str, content: &str) -> Result {
    about(name, replace(&path(name), content, 0o666))
}

/// As [`write`], for a file with a password.
pub(crate) fn write_private(name: &str, content: &str) -> Result {
    about(name, replace(&path(name), content, 0o600))
}

/// As [`write`], unless the file already has that content.
pub(crate) fn update(name: &str, content: &str) -> Result {
    if fs::read(path(name)).is_ok_and(|had| had == content.as_bytes()) {
        return Ok(());
    }
    write(name, content)
}

/// Creates an empty marker, unless the file exists.
pub(crate) fn mark(name: &str) -> Result {
    if exists(name) {
        Ok(())
    } else {
        write(name, "")
    }
}

fn sync_directory_of(name: &str) -> Result {
    let directory = name.rsplit_once('/').map_or("", |(directory, _)| directory);
    about(
        directory,
        File::open(path(directory)).and_then(|it| it.sync_all()),
    )
}

/// Removes a file durably, if it exists.
pub(crate) fn remove(name: &str) -> Result {
    match fs::remove_file(path(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        outcome => about(name, outcome).and_then(|()| sync_directory_of(name)),
    }
}

/// Renames a file durably, within its directory.
pub(crate) fn rename(from: &str, to: &str) -> Result {
    about(from, File::open(path(from)).and_then(|it| it.sync_all()))?;
    about(from, fs::rename(path(from), path(to)))?;
    sync_directory_of(to)
}

/// Copies a file of any size, so that the copy is whole or missing.
pub(crate) fn copy(from: &str, to: &str) -> Result {
    let part = format!("{to}.part");
    about(&part, fs::copy(path(from), path(&part)))?;
    rename(&part, to)
}

/// A new name for a file that is kept although the server must ignore it.
pub(crate) fn name_aside(name: &str) -> String {
    let mut time = now();
    while exists(&format!("{name}.before-{time}")) {
        time += 1;
    }
    format!("{name}.before-{time}")
}

/// Renames a file or directory, if it exists, so that the server ignores it.
pub(crate) fn set_aside(name: &str) -> Result {
    if exists(name) {
        let kept = name_aside(name);
        about(name, fs::rename(path(name), path(&kept)))?;
        sync_directory_of(name)?;
        log::say(&format!("kept /data/{name} as /data/{kept}"));
    }
    Ok(())
}
