//! Finds the complete backups in a release's directory.

use std::collections::BTreeMap;
use std::io::Read;

use midships_engine::step::Problem;

use crate::Result;
use crate::codec::damaged;
use crate::latest::RestorePoint;
use crate::manifest::{BEFORE_RESTORE, FILE, Manifest, time_of};
use crate::store::Store;

const MAX_MANIFEST: u64 = 4 << 20;

/// A listing of a release's directory.
#[derive(Debug)]
pub struct BackupCatalog<'a> {
    store: &'a Store,
    sizes: BTreeMap<String, u64>,
}

impl<'a> BackupCatalog<'a> {
    /// Lists the directory.
    ///
    /// # Errors
    /// When the store cannot be read.
    pub fn read(store: &'a Store) -> Result<Self> {
        Ok(Self {
            store,
            sizes: store.files()?,
        })
    }

    /// The directories at any depth that have a manifest, in descending order.
    fn directories(&self) -> impl Iterator<Item = &str> {
        self.sizes
            .keys()
            .rev()
            .filter_map(|path| path.strip_suffix(FILE)?.strip_suffix('/'))
    }

    /// The IDs that have a manifest, newest first.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        self.directories().filter(|id| time_of(id).is_some())
    }

    /// Iterates over the backups, newest first. An unusable backup yields an error.
    pub fn backups(&self) -> impl Iterator<Item = Result<Manifest>> {
        self.ids().map(|id| self.manifest(id))
    }

    /// Finds the backup with this ID, or the newest for `latest`. If that backup is damaged, it
    /// fails instead of falling back to an older one.
    ///
    /// # Errors
    /// When the backup does not exist or is unusable.
    pub fn find(&self, wanted: &str) -> Result<Manifest> {
        let is_undo =
            |it: &Result<Manifest>| it.as_ref().is_ok_and(|it| it.trigger == BEFORE_RESTORE);
        if wanted == "latest"
            && let Some(newest) = self.backups().find(|it| !is_undo(it))
        {
            return newest;
        }
        if let Some(id) = self.ids().find(|id| wanted == "latest" || wanted == *id) {
            return self.manifest(id);
        }
        let others: Vec<_> = self.directories().take(3).collect();
        let why = if others.is_empty() {
            "no backup found".to_owned()
        } else {
            format!(
                "backup {wanted} not found; this location has {}",
                others.join(", ")
            )
        };
        Err(Problem::new(
            self.store,
            why,
            "check the prefix, the release (NAMESPACE/FULLNAME) and the backup ID; a continuous backup is restored with --to",
        ))
    }

    /// Checks that the newest backup is safe to restore as `latest`. A release that lost its data
    /// keeps taking backups, which are nearly empty.
    ///
    /// # Errors
    /// When the newest backup has less than half the items of an older one, may hold a half-restored release, or holds the data
    /// that a restore replaced.
    pub fn check_latest(&self) -> Result<()> {
        self.check_latest_among(std::iter::empty())
    }

    /// Like [`Self::check_latest`], but also compares the newest backup with `others`.
    pub(crate) fn check_latest_among(
        &self,
        others: impl Iterator<Item = RestorePoint>,
    ) -> Result<()> {
        RestorePoint::from(&self.find("latest")?)
            .check_as_latest(self.store, self.states().chain(others))
    }

    /// The readable backups, newest first.
    pub(crate) fn states(&self) -> impl Iterator<Item = RestorePoint> {
        self.backups().flatten().map(|it| RestorePoint::from(&it))
    }

    fn manifest(&self, id: &str) -> Result<Manifest> {
        let directory = self.store.child(id);
        let mut bytes = Vec::new();
        directory
            .open(FILE)?
            .take(MAX_MANIFEST)
            .read_to_end(&mut bytes)
            .map_err(|error| directory.problem(FILE, &error))?;
        let mut manifest = Manifest::parse(&bytes, &directory.to_string())?;
        // The directory name overrides the stored ID, because the backup may have been copied.
        id.clone_into(&mut manifest.id);
        for object in &manifest.contents.objects {
            let why = match self.sizes.get(&format!("{id}/{}", object.file)) {
                Some(size) if *size == object.size_bytes => continue,
                Some(size) => format!(
                    "truncated or replaced: {size} bytes instead of {}",
                    object.size_bytes
                ),
                None => "the object is missing".to_owned(),
            };
            return Err(damaged(directory.child(&object.file), why));
        }
        Ok(manifest)
    }
}
