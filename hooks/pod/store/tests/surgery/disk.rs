//! A volume in a temporary directory. The unit tests of `midships-pod` use it too.

use std::collections::BTreeMap;
use std::time::Duration;
use std::{fs, io};

use midships_pod_store::Volume;
use midships_pod_store::markers::now;

pub(crate) struct Disk {
    root: tempfile::TempDir,
    volume: Volume,
}

impl std::ops::Deref for Disk {
    type Target = Volume;

    fn deref(&self) -> &Volume {
        &self.volume
    }
}

impl Disk {
    /// A name that ends with a slash is a directory. Everything was modified at the same moment, half a minute ago.
    pub(crate) fn with(files: &[(&str, &str)]) -> Self {
        // On a real disk, each sync would wait for the writes of all other processes.
        let root = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir());
        let root = root.unwrap();
        let volume = Volume::new(root.path());
        let disk = Self { root, volume };
        for (name, text) in files {
            disk.put(name, text);
        }
        let time = now().saturating_sub(Duration::from_secs(30));
        for name in disk.files().keys() {
            disk.date(name, time).unwrap();
        }
        disk
    }

    pub(crate) fn put(&self, name: &str, content: impl AsRef<[u8]>) {
        let (directory, file) = name.rsplit_once('/').unwrap_or(("", name));
        self.make_directory(directory).unwrap();
        if !file.is_empty() {
            fs::write(self.path(name), content).unwrap();
        }
    }

    /// Dates a file so many seconds back.
    pub(crate) fn age(&self, name: &str, seconds: u64) {
        let time = now().saturating_sub(Duration::from_secs(seconds));
        self.date(name, time).unwrap();
    }

    /// The text of all files and directories, including hidden ones.
    pub(crate) fn files(&self) -> BTreeMap<String, String> {
        let (mut found, mut directories) = (BTreeMap::new(), vec![String::new()]);
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(self.path(&directory)).unwrap().flatten() {
                let mut name = format!("{directory}{}", entry.file_name().display());
                if entry.file_type().unwrap().is_dir() {
                    name.push('/');
                    directories.push(name.clone());
                }
                found.insert(name.clone(), self.read(&name));
            }
        }
        found
    }
}

/// Kills `act` after each of its changes, and checks that a repetition gives the files of an undisturbed run, whose volume it returns.
/// No file whose text begins with `message` may be missing at any moment.
#[track_caller]
pub(crate) fn interrupt(make: impl Fn() -> Disk, act: impl Fn(&Volume) -> io::Result<()>) -> Disk {
    let whole = make();
    let before = whole.files();
    act(&whole).unwrap();
    let expected = whole.files();
    for changes in 0.. {
        let disk = make();
        let dying = Volume::interrupted_after(disk.root.path(), changes);
        let has_finished = act(&dying).is_ok() && dying.change("", |_| Ok(())).is_ok();
        let left = disk.files();
        for (name, text) in before.iter().filter(|(_, it)| it.starts_with("message")) {
            let is_kept = left.values().any(|it| it.starts_with(text));
            assert!(is_kept, "{changes} changes have lost {name} of {before:?}");
        }
        act(&disk).unwrap();
        assert_eq!(disk.files(), expected, "{changes} changes of {before:?}");
        if has_finished {
            break;
        }
    }
    whole
}
