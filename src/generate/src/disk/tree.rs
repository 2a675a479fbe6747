//! File access below an output directory.

use std::path::{Path, PathBuf};
use std::{fs, io};

/// A failed file operation and its path.
pub(super) type FileError = (PathBuf, io::Error);

/// An output directory. All paths are relative to it.
#[derive(Debug)]
pub(super) struct OutputDirectory(pub(super) PathBuf);

impl OutputDirectory {
    /// The content of a file, or `None` if it does not exist.
    pub(super) fn read(&self, path: &str) -> Result<Option<Vec<u8>>, FileError> {
        let file = self.0.join(path);
        match fs::read(&file) {
            Ok(content) => Ok(Some(content)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err((file, error)),
        }
    }

    pub(super) fn is_symlink(&self, path: &str) -> bool {
        self.0.join(path).is_symlink()
    }

    /// Writes a file. A symbolic link is replaced rather than followed.
    pub(super) fn write(&self, path: &str, content: &[u8]) -> Result<(), FileError> {
        let file = self.0.join(path);
        let write = || {
            if file.is_symlink() {
                fs::remove_file(&file)?;
            }
            if let Some(directory) = file.parent() {
                fs::create_dir_all(directory)?;
            }
            fs::write(&file, content)
        };
        write().map_err(|error| (file.clone(), error))
    }

    /// Removes a file and the directories that this leaves empty.
    pub(super) fn remove(&self, path: &str) -> Result<(), FileError> {
        let file = self.0.join(path);
        fs::remove_file(&file).map_err(|error| (file, error))?;
        for directory in Path::new(path).ancestors().skip(1) {
            if directory.as_os_str().is_empty() || fs::remove_dir(self.0.join(directory)).is_err() {
                break;
            }
        }
        Ok(())
    }

    /// The entries of a directory, sorted; none if it does not exist.
    pub(super) fn entries(&self, directory: &str) -> Result<Vec<String>, FileError> {
        let path = self.0.join(directory);
        let named = |entry: io::Result<fs::DirEntry>| {
            Ok(format!(
                "{directory}/{}",
                entry?.file_name().to_string_lossy()
            ))
        };
        let mut entries: Vec<String> =
            match fs::read_dir(&path).and_then(|entries| entries.map(named).collect()) {
                Ok(entries) => entries,
                Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
                Err(error) => return Err((path, error)),
            };
        entries.sort();
        Ok(entries)
    }

    /// All files below a directory, without following symbolic links.
    pub(super) fn files(&self, directory: &str) -> Result<Vec<String>, FileError> {
        let mut files = Vec::new();
        for entry in self.entries(directory)? {
            if self.0.join(&entry).is_dir() && !self.is_symlink(&entry) {
                files.extend(self.files(&entry)?);
            } else {
                files.push(entry);
            }
        }
        Ok(files)
    }
}
