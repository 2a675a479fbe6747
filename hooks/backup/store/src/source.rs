//! Reads a backup, or plain files, and verifies what it reads.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::{Arc, OnceLock};

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;
use ring::digest::{Context, SHA256};

use crate::Result;
use crate::catalog::BackupCatalog;
use crate::codec::{DecryptionKeys, damaged};
use crate::copy::{CopyingReader, LocalCopy};
use crate::manifest::{BackupFile, Manifest};
use crate::store::{DirectoryEntry, Store};

/// The objects to restore or verify.
#[derive(Clone)]
pub struct RestoreSource {
    /// The manifest; `None` for plain files.
    pub manifest: Option<Manifest>,
    /// The objects. Those of plain files have no checksum.
    pub objects: Vec<BackupFile>,
    directory: Store,
    identities: DecryptionKeys,
    /// The local copy of each object, by file name. The first successful read sets the entry, to
    /// `None` if there was no space.
    copies: Arc<BTreeMap<String, OnceLock<Option<LocalCopy>>>>,
}

impl RestoreSource {
    /// A backup in a release's directory, by ID or `latest`.
    ///
    /// # Errors
    /// When it does not exist or is incomplete.
    pub fn backup(store: &Store, id: &str, identities: DecryptionKeys) -> Result<Self> {
        let manifest = BackupCatalog::read(store)?.find(id)?;
        Ok(Self {
            directory: store.child(&manifest.id),
            objects: manifest.contents.objects.clone(),
            manifest: Some(manifest),
            identities,
            copies: Arc::default(),
        })
    }

    /// Files that have no manifest.
    ///
    /// # Errors
    /// When one does not exist.
    pub fn files(store: &Store, files: &[String], identities: DecryptionKeys) -> Result<Self> {
        let object = |file: &String| {
            let name = file.rsplit('/').next().unwrap_or(file);
            let name = [".age", ".zst", ".gz"]
                .iter()
                .fold(name, |name, suffix| name.trim_end_matches(suffix));
            Ok(BackupFile {
                name: name.to_owned(),
                file: file.clone(),
                size_bytes: store.size(file)?,
                ..BackupFile::default()
            })
        };
        Ok(Self {
            manifest: None,
            objects: files.iter().map(object).collect::<Result<_>>()?,
            directory: store.clone(),
            identities,
            copies: Arc::default(),
        })
    }

    /// Caches each object in the [spool](Store::spooling) after its first read, if there is space.
    /// The copy is decompressed, unless the object may be encrypted.
    #[must_use]
    pub fn keeping_copies(self) -> Self {
        let copies = self
            .objects
            .iter()
            .map(|it| (it.file.clone(), OnceLock::new()));
        Self {
            copies: Arc::new(copies.collect()),
            ..self
        }
    }

    /// The backup's ID, or the names of the files.
    #[must_use]
    pub fn name(&self) -> String {
        let files = || {
            self.objects
                .iter()
                .map(|it| it.file.as_str())
                .collect::<Vec<_>>()
                .join(", ")
        };
        self.manifest
            .as_ref()
            .map_or_else(files, |it| it.id.clone())
    }

    /// Lists a directory, whose path is relative to the same root as the objects' files.
    ///
    /// # Errors
    /// When it cannot be read.
    pub fn list(&self, directory: &str) -> Result<Vec<DirectoryEntry>> {
        self.directory.child(directory).entries()
    }

    /// The stored size of all objects.
    #[must_use]
    pub fn size_bytes(&self) -> u64 {
        self.objects.iter().map(|it| it.size_bytes).sum()
    }

    /// Whether it is an encrypted backup and there is no private key.
    #[must_use]
    pub fn is_locked(&self) -> bool {
        self.identities.is_empty() && self.manifest.as_ref().is_some_and(|it| it.encrypted)
    }

    /// Checks that a backup is of one of these products.
    ///
    /// # Errors
    /// When it is of another.
    pub fn require_product(&self, products: &[&str]) -> Result<()> {
        match self
            .manifest
            .as_ref()
            .map(|it| it.contents.product.as_str())
        {
            Some(product) if !products.contains(&product) => Err(Problem::new(
                &self.directory,
                format!("this is a {product} backup"),
                format!("choose a backup of {}", products.join(" or ")),
            )),
            _ => Ok(()),
        }
    }

    /// Passes the decoded content to `consume`, then verifies the object. The content is untrusted until this returns.
    ///
    /// # Errors
    /// When the store or `consume` fails, or the object is damaged. Damage takes precedence over the errors that it causes.
    pub fn read<T>(
        &self,
        control: &TaskHandle,
        object: &BackupFile,
        consume: impl FnOnce(&mut dyn Read) -> Result<T>,
    ) -> Result<T> {
        let slot = self.copies.get(&object.file);
        if let Some(Some(copy)) = slot.and_then(OnceLock::get) {
            let mut kept = copy.reader(control, object.size_bytes);
            let result = self
                .identities
                .decoder(&mut kept, &object.file)
                .and_then(|mut content| consume(&mut content));
            // Report a cancellation as such, and not as the decoding error that it causes.
            return control.advance(0).and(result);
        }
        let spool = self
            .directory
            .spool
            .as_ref()
            .filter(|_| slot.is_some_and(|slot| slot.get().is_none()));
        let copy = spool.and_then(LocalCopy::new);
        let may_be_encrypted =
            !self.identities.is_empty() && self.manifest.as_ref().is_none_or(|it| it.encrypted);
        let (mut encrypted, mut decoded) = if may_be_encrypted {
            (copy, None)
        } else {
            (None, copy)
        };
        let result = self.read_stored(control, object, |stored| {
            let mut stored = CopyingReader {
                inner: stored,
                copy: &mut encrypted,
            };
            let inner = self.identities.decoder(&mut stored, &object.file)?;
            let mut content = CopyingReader {
                inner,
                copy: &mut decoded,
            };
            let result = consume(&mut content)?;
            // Read the rest of the content, because decoders notice a truncated file only at its
            // end.
            io::copy(&mut content, &mut io::sink())
                .map_err(|error| damaged(&object.file, error))?;
            Ok(result)
        })?;
        if let Some(slot) = slot {
            slot.get_or_init(|| encrypted.or(decoded));
        }
        Ok(result)
    }

    /// Verifies an object's checksum, which needs no private key.
    ///
    /// # Errors
    /// When the store fails or the object is damaged.
    pub fn verify_checksum(&self, control: &TaskHandle, object: &BackupFile) -> Result<()> {
        self.read_stored(control, object, |_| Ok(()))
    }

    fn read_stored<T>(
        &self,
        control: &TaskHandle,
        object: &BackupFile,
        consume: impl FnOnce(&mut dyn Read) -> Result<T>,
    ) -> Result<T> {
        let mut stored = MeteredReader {
            inner: self.directory.open(&object.file)?,
            digest: (!object.sha256.is_empty()).then(|| Context::new(&SHA256)),
            failure: None,
            control,
        };
        let result = consume(&mut stored);
        if stored.digest.is_some() && stored.failure.is_none() {
            // Ignore the result: the reader keeps any store error in its `failure` field.
            let _ = io::copy(&mut stored, &mut io::sink());
        }
        control.advance(0)?;
        if let Some(error) = stored.failure {
            return Err(self.directory.problem(&object.file, &error));
        }
        if stored
            .digest
            .is_some_and(|it| hex::encode(it.finish().as_ref()) != object.sha256)
        {
            return Err(damaged(
                self.directory.child(&object.file),
                "the SHA-256 checksum does not match the manifest",
            ));
        }
        result
    }
}

/// Hashes the download and reports progress. It records store failures separately, so that they are
/// not reported as damaged content.
struct MeteredReader<'a> {
    inner: Box<dyn Read + 'a>,
    digest: Option<Context>,
    failure: Option<io::Error>,
    control: &'a TaskHandle,
}

impl Read for MeteredReader<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.inner.read(buffer).map_err(|error| {
            self.failure = Some(error);
            io::Error::other("the download failed")
        })?;
        if let Some(digest) = &mut self.digest {
            digest.update(&buffer[..count]);
        }
        self.control
            .advance(count as u64)
            .map_err(|problem| io::Error::other(problem.why))?;
        Ok(count)
    }
}
