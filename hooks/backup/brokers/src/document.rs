//! The single JSON document of a metadata backup.

use midships_backup::Result;
use midships_backup::metadata::MetadataFile;
use midships_engine::step::Problem;
use serde_json::Value;

/// Returns the backup's document. Fails unless the backup has exactly one.
pub(crate) fn single(documents: &[MetadataFile]) -> Result<&MetadataFile> {
    let [document] = documents else {
        return Err(invalid(format!(
            "expected one JSON file, found {}",
            documents.len()
        )));
    };
    Ok(document)
}

/// Parses the backup's single document as JSON.
pub(crate) fn parse(documents: &[MetadataFile]) -> Result<Value> {
    let document = single(documents)?;
    serde_json::from_slice(&document.content)
        .map_err(|error| invalid(format!("{} is not JSON: {error}", document.name)))
}

/// Builds the error for a document that is not a metadata backup of this product.
pub(crate) fn invalid(why: impl std::fmt::Display) -> Problem {
    Problem::new(
        "restore",
        why,
        "set restore.release, restore.backup or restore.files to a backup of this product",
    )
}
