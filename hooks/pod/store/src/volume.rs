//! The files below one directory, by relative name.

use std::cell::Cell;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use midships_pod_decisions::marker;

struct Directory<'a> {
    path: &'a Path,
    mode: u32,
}

impl marker::Disk for Directory<'_> {
    type Content = str;

    fn write(&mut self, name: &str, content: &str) -> io::Result<()> {
        OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(self.mode)
            .open(self.path.join(name))?
            .write_all(content.as_bytes())
    }

    fn sync(&mut self, name: &str) -> io::Result<()> {
        File::open(self.path.join(name))?.sync_all()
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }
}

/// Replaces a file atomically and durably.
pub fn replace(file: &Path, content: &str, mode: u32) -> io::Result<()> {
    let (path, name) = (file.parent().zip(file.file_name())).ok_or(io::ErrorKind::InvalidInput)?;
    marker::write(
        &mut Directory { path, mode },
        &name.to_string_lossy(),
        content,
    )
}

/// The used and the available KiB of a file system.
pub fn space(path: &Path) -> io::Result<(u64, u64)> {
    let found = rustix::fs::statvfs(path)?;
    let kibibytes = |blocks: u64| blocks.saturating_mul(found.f_frsize) / 1024;
    Ok((
        kibibytes(found.f_blocks.saturating_sub(found.f_bfree)),
        kibibytes(found.f_bavail),
    ))
}

/// A broker's volume.
#[derive(Debug)]
pub struct Volume {
    root: PathBuf,
    changes_left: Cell<u64>,
}

impl Volume {
    /// The volume that is mounted at `root`.
    pub fn new(root: impl Into<PathBuf>) -> Self {
        Self::interrupted_after(root, u64::MAX)
    }

    /// A volume on which only so many changes succeed, as if the process were killed then.
    pub fn interrupted_after(root: impl Into<PathBuf>, changes: u64) -> Self {
        Self {
            root: root.into(),
            changes_left: Cell::new(changes),
        }
    }

    /// The path of a file.
    pub fn path(&self, name: &str) -> PathBuf {
        self.root.join(name)
    }

    /// Changes a file, and names it in an error.
    pub fn change<T>(&self, name: &str, act: impl FnOnce(&Path) -> io::Result<T>) -> io::Result<T> {
        let left = self.changes_left.get().checked_sub(1);
        self.changes_left
            .set(left.ok_or(io::ErrorKind::Interrupted)?);
        let path = self.path(name);
        act(&path)
            .map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", path.display())))
    }

    /// Whether a file or directory exists.
    pub fn has(&self, name: &str) -> bool {
        self.path(name).exists()
    }

    /// The text of a file, which is empty if it cannot be read.
    pub fn read(&self, name: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.path(name)).unwrap_or_default()).into_owned()
    }

    /// Up to `length` bytes of a file.
    pub fn bytes(&self, name: &str, offset: u64, length: u64) -> Vec<u8> {
        let mut bytes = Vec::new();
        drop(File::open(self.path(name)).and_then(|mut file| {
            file.seek(SeekFrom::Start(offset))?;
            file.take(length).read_to_end(&mut bytes)
        }));
        bytes
    }

    /// The length of a file, or 0 for anything else.
    pub fn size(&self, name: &str) -> u64 {
        let found = fs::metadata(self.path(name)).ok();
        found.filter(fs::Metadata::is_file).map_or(0, |it| it.len())
    }

    /// When a file was modified. A missing one is older than any other.
    pub fn modified(&self, name: &str) -> Option<Duration> {
        let time = fs::metadata(self.path(name)).ok()?.modified().ok()?;
        Some(time.duration_since(UNIX_EPOCH).unwrap_or_default())
    }

    /// Whether a file was modified after another.
    pub fn is_newer(&self, name: &str, other: &str) -> bool {
        self.modified(name) > self.modified(other)
    }

    /// The names in a directory, sorted, without hidden ones.
    pub fn names(&self, directory: &str) -> Vec<String> {
        let entries = fs::read_dir(self.path(directory))
            .into_iter()
            .flatten()
            .flatten();
        let names = entries.map(|it| it.file_name().to_string_lossy().into_owned());
        let mut names: Vec<_> = names.filter(|name| !name.starts_with('.')).collect();
        names.sort();
        names
    }

    /// As [`Self::names`], each with the directory before it.
    pub fn children(&self, directory: &str) -> Vec<String> {
        let names = self.names(directory).into_iter();
        names.map(|name| format!("{directory}/{name}")).collect()
    }

    /// Replaces a file atomically and durably.
    pub fn write(&self, name: &str, content: &str) -> io::Result<()> {
        self.change(name, |path| replace(path, content, 0o666))
    }

    /// Overwrites some bytes of a file, if it exists. The file keeps its time, from which a start measures the downtime.
    pub fn patch(&self, name: &str, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let Some(time) = self.modified(name) else {
            return Ok(());
        };
        self.change(name, |path| {
            let file = OpenOptions::new().write(true).open(path)?;
            file.write_all_at(bytes, offset)?;
            // Only the owner may set a time.
            drop(file.set_modified(UNIX_EPOCH + time));
            file.sync_all()
        })
    }

    /// Sets the length of a file.
    pub fn resize(&self, name: &str, length: u64) -> io::Result<()> {
        self.change(name, |path| {
            OpenOptions::new().write(true).open(path)?.set_len(length)
        })
    }

    /// Sets when a file or directory was modified.
    pub fn date(&self, name: &str, time: Duration) -> io::Result<()> {
        self.change(name, |path| {
            File::open(path)?.set_modified(UNIX_EPOCH + time)
        })
    }

    /// Sets the time of a file or directory to the present, by the clock of the file system. That needs no ownership.
    pub fn touch(&self, name: &str) -> io::Result<()> {
        let now = rustix::fs::Timespec {
            tv_sec: 0,
            tv_nsec: rustix::fs::UTIME_NOW,
        };
        let times = rustix::fs::Timestamps {
            last_access: now,
            last_modification: now,
        };
        self.change(name, |path| {
            Ok(rustix::fs::futimens(File::open(path)?, &times)?)
        })
    }

    /// Creates a directory and its parents.
    pub fn make_directory(&self, name: &str) -> io::Result<()> {
        self.change(name, |path| fs::create_dir_all(path))
    }

    /// Removes a file or a whole directory, if it exists.
    pub fn remove(&self, name: &str) -> io::Result<()> {
        match fs::symlink_metadata(self.path(name)) {
            Ok(found) if found.is_dir() => self.change(name, |path| fs::remove_dir_all(path)),
            Ok(_) => self.change(name, |path| fs::remove_file(path)),
            Err(_) => Ok(()),
        }
    }

    /// Renames a file or directory. It replaces no directory that has files.
    pub fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.change(from, |path| fs::rename(path, self.path(to)))
    }

    /// Makes all changes durable.
    pub fn sync(&self) -> io::Result<()> {
        #[cfg(target_os = "linux")]
        return self.change("", |path| Ok(rustix::fs::syncfs(File::open(path)?)?));
        #[cfg(not(target_os = "linux"))]
        {
            rustix::fs::sync();
            Ok(())
        }
    }
}
