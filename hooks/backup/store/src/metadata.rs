//! Backups that consist of a few documents, such as the topics or definitions of a message broker.

use std::io::Read;

use midships_engine::step::Problem;
use midships_engine::task::TaskHandle;

use crate::Result;
use crate::codec::damaged;
use crate::draft::BackupWriter;
use crate::manifest::{BackupContents, BackupFile};
use crate::source::RestoreSource;

/// Documents are held in memory, so their total size is limited.
const MAX_BYTES: u64 = 64 << 20;

/// One file of a metadata backup.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MetadataFile {
    /// Its file name, such as `topics.json`.
    pub name: String,
    /// The document's bytes, before compression and encryption.
    pub content: Vec<u8>,
    /// The number of definitions in it.
    pub items: u64,
}

/// The metadata of a running release.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MetadataExport {
    /// The product, such as `rocketmq`.
    pub product: String,
    /// The server version.
    pub version: String,
    /// The exported documents, of which there must be at least one.
    pub documents: Vec<MetadataFile>,
}

/// A product whose backups hold metadata only.
pub trait MetadataBackupProvider: Send + Sync {
    /// Reads the metadata from the servers.
    ///
    /// # Errors
    /// When it cannot be read completely.
    fn export(&self) -> Result<MetadataExport>;

    /// Applies verified documents, and returns a one-line summary. It must validate before its first write, and be idempotent.
    ///
    /// # Errors
    /// When the documents are invalid or a server refuses them.
    fn import(&self, documents: &[MetadataFile]) -> Result<String>;
}

/// Writes an export to a backup.
///
/// # Errors
/// When the store fails, or the export is too large to be restored.
pub fn write(draft: &BackupWriter, export: MetadataExport) -> Result<BackupContents> {
    let mut room = MAX_BYTES;
    let mut objects = Vec::new();
    for document in &export.documents {
        room = reserve(room, document)?;
        let mut writer = draft.object(&document.name, 0)?;
        writer.append(&document.content)?;
        objects.push(BackupFile {
            items: Some(document.items),
            ..writer.finish()?
        });
    }
    Ok(BackupContents {
        product: export.product,
        version: export.version,
        consistent: objects.len() == 1,
        objects,
    })
}

/// Reads and verifies all documents.
///
/// # Errors
/// When one cannot be read, or they are too large.
pub fn read(control: &TaskHandle, source: &RestoreSource) -> Result<Vec<MetadataFile>> {
    let mut room = MAX_BYTES;
    let document = |object: &BackupFile| {
        source.read(control, object, |reader| {
            let mut content = Vec::new();
            reader
                .take(room + 1)
                .read_to_end(&mut content)
                .map_err(|error| damaged(&object.file, error))?;
            let document = MetadataFile {
                name: object.name.clone(),
                content,
                items: object.items.unwrap_or(0),
            };
            room = reserve(room, &document)?;
            Ok(document)
        })
    };
    source.objects.iter().map(document).collect()
}

fn reserve(room: u64, document: &MetadataFile) -> Result<u64> {
    room.checked_sub(document.content.len() as u64)
        .ok_or_else(|| {
            let why = format!("the metadata exceeds {} MiB", MAX_BYTES >> 20);
            Problem::new(
                &document.name,
                why,
                "use the broker's own export and import tools",
            )
        })
}
