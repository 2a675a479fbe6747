//! Records which files midships wrote, so that it never deletes or replaces anybody else's.
//!
//! Each chart has its own inventory, so several offerings can share an output directory and be generated concurrently.
//! Inventories are stored under `schemas/`, where Helm does not package them.

use std::collections::BTreeMap;
use std::path::{Component, Path};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// A stand-in chart name for the schema files that belong to no chart. No real chart can have this
/// name.
pub(super) const SHARED: &str = "_shared";

/// The files written for one chart.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct GeneratedFileList {
    /// SHA-256 digests by path, relative to the output directory.
    pub(super) files: BTreeMap<String, String>,
}

impl GeneratedFileList {
    /// The path of the file that lists the generated files of the chart `owner`.
    pub(super) fn path(owner: &str) -> String {
        format!("schemas/.{owner}.generated.json")
    }

    /// Returns the name of the chart whose list of generated files is stored at `path`. This is the
    /// inverse of [`Self::path`].
    pub(super) fn owner(path: &str) -> Option<&str> {
        path.strip_prefix("schemas/.")?
            .strip_suffix(".generated.json")
    }

    /// Parses a list of generated files, dropping paths that cannot belong to the chart `owner`.
    /// Returns `None` if the list is damaged.
    pub(super) fn parse(owner: &str, bytes: &[u8]) -> Option<Self> {
        let mut inventory: Self = serde_json::from_slice(bytes).ok()?;
        inventory.files.retain(|path, _| {
            let mut parts = Path::new(path).components();
            owner_of(path) == Some(owner) && parts.all(|part| matches!(part, Component::Normal(_)))
        });
        Some(inventory)
    }

    /// Serializes the list of generated files for storage on disk.
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        format!("{:#}\n", serde_json::json!(self)).into_bytes()
    }

    /// Whether a file still has the content that midships wrote.
    pub(super) fn matches(&self, path: &str, content: &[u8]) -> bool {
        self.files
            .get(path)
            .is_some_and(|recorded| *recorded == digest(content))
    }
}

/// The chart that `charts/NAME/…` or `schemas/NAME.KIND.json` belongs to, or [`SHARED`] for `schemas/NAME.json`.
pub(super) fn owner_of(path: &str) -> Option<&str> {
    if let Some(rest) = path.strip_prefix("charts/") {
        return rest.split('/').next();
    }
    let (name, rest) = path.strip_prefix("schemas/")?.split_once('.')?;
    Some(if rest == "json" { SHARED } else { name })
}

/// The SHA-256 digest in hexadecimal.
pub(super) fn digest(content: &[u8]) -> String {
    hex::encode(Sha256::digest(content))
}
