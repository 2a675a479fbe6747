//! Writes one backup: its objects first, and its manifest last.

use std::io::{self, Write};

use jiff::Timestamp;
use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::Result;
use crate::codec::{EncoderStage, Encoding, damaged};
use crate::manifest::{self, BackupContents, BackupFile, Manifest};
use crate::store::Store;
use crate::upload::Upload;

/// Where and how a release's backups are written.
#[derive(Clone)]
pub struct BackupDestination {
    /// The release's directory.
    pub store: Store,
    /// How the backup's objects are compressed and encrypted.
    pub encoding: Encoding,
    /// See [`Manifest::installation`].
    pub installation: String,
    /// See [`Manifest::trigger`].
    pub trigger: &'static str,
}

impl BackupDestination {
    /// Creates a backup of the objects that `produce` writes. Each call uses a directory of its own.
    ///
    /// # Errors
    /// When `produce` or the store fails.
    pub fn create(
        &self,
        control: &TaskHandle,
        produce: &dyn Fn(&BackupWriter) -> Result<BackupContents>,
    ) -> Result<Manifest> {
        let now = Timestamp::now();
        let id = manifest::new_id(now);
        let directory = self.store.child(&id);
        let draft = BackupWriter {
            control,
            directory: &directory,
            encoding: &self.encoding,
        };
        let contents = produce(&draft)
            .and_then(|contents| control.permit().map(|()| contents))
            .inspect_err(|_| {
                // Without a manifest, the objects are unusable. If deleting them fails too,
                // retention removes them later.
                let _ = directory.delete_all();
            })?;
        let manifest = Manifest {
            format: manifest::FORMAT,
            id,
            created_at: format!("{now:.0}"),
            installation: self.installation.clone(),
            trigger: self.trigger.to_owned(),
            encrypted: self.encoding.is_encrypted(),
            contents,
        };
        let bytes =
            serde_json::to_vec_pretty(&manifest).map_err(|error| damaged(&directory, error))?;
        Manifest::parse(&bytes, &directory.to_string())?;
        directory.put(manifest::FILE, bytes)?;
        Ok(manifest)
    }
}

/// A backup in progress. Several threads may write objects at once.
pub struct BackupWriter<'a> {
    control: &'a TaskHandle,
    directory: &'a Store,
    encoding: &'a Encoding,
}

impl BackupWriter<'_> {
    /// Starts an object. `expected_bytes` is an upper estimate, which sets the size of the upload parts.
    ///
    /// # Errors
    /// When the encoder cannot start.
    pub fn object(&self, name: &str, expected_bytes: u64) -> Result<ObjectWriter<'_>> {
        let file = self.encoding.file_name(name);
        let stage = self
            .encoding
            .encoder(Upload::new(self.directory, &file, expected_bytes));
        let stage = stage.map_err(|error| self.directory.problem(&file, &error))?;
        Ok(ObjectWriter {
            control: self.control,
            directory: self.directory,
            name: name.to_owned(),
            file,
            stage,
        })
    }
}

/// An object in progress. Dropping it aborts the upload.
pub struct ObjectWriter<'a> {
    control: &'a TaskHandle,
    directory: &'a Store,
    name: String,
    file: String,
    stage: Box<dyn EncoderStage>,
}

impl ObjectWriter<'_> {
    /// Appends content.
    ///
    /// # Errors
    /// When the store fails.
    pub fn append(&mut self, bytes: &[u8]) -> Result<()> {
        self.stage
            .write_all(bytes)
            .map_err(|error| self.directory.problem(&self.file, &error))
    }

    /// Completes the upload and confirms the stored size.
    ///
    /// # Errors
    /// When the store fails.
    pub fn finish(self) -> Result<BackupFile> {
        let Self {
            control,
            directory,
            name,
            file,
            stage,
        } = self;
        let failed = |error: io::Error| -> Problem { directory.problem(&file, &error) };
        let (size_bytes, sha256) = stage
            .close()
            .and_then(|upload| upload.complete(control))
            .map_err(failed)?;
        if directory.size(&file)? != size_bytes {
            return Err(failed(io::Error::other(
                "the stored size differs from the upload",
            )));
        }
        Ok(BackupFile {
            name,
            file,
            size_bytes,
            sha256,
            ..BackupFile::default()
        })
    }
}
