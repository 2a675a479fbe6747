//! The single JSON document of a metadata backup.

use midships_backup::Result;
use midships_backup::metadata::Document;
use midships_engine::step::Problem;
use serde_json::Value;

/// The only document.
pub(crate) fn single(documents: &[Document]) -> Result<&Document> {
    let [document] = documents else {
        return Err(invalid(format!(
            "expected one JSON file, found {}",
            documents.len()
        )));
    };
    Ok(document)
}

/// Parses the only document.
pub(crate) fn parse(documents: &[Document]) -> Result<Value> {
    let document = single(documents)?;
    serde_json::from_slice(&document.content)
        .map_err(|error| invalid(format!("{} is not JSON: {error}", document.name)))
}

/// The refusal of a document that is not this product's metadata.
pub(crate) fn invalid(why: impl std::fmt::Display) -> Problem {
    Problem::new(
        "restore",
        why,
        "set restore.release, restore.backup or restore.files to a backup of this product",
    )
}
