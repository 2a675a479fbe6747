//! Records which files midships wrote, so that it never deletes or replaces anybody else's.
//!
//! Each chart has its own inventory, so several offerings can share an output directory and be generated concurrently.
//! Inventories are stored under `schemas/`, where Helm does not package them.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Component, Path};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

/// The owner of the schemas that belong to no chart. It is not a valid chart name.
pub(super) const SHARED: &str = "_shared";
/// The output of the first release, which wrote no inventories, in `sha256sum` format. Never regenerate this file.
const FIRST_RELEASE: &str = include_str!("first-release.sha256");

/// The files written for one chart.
#[derive(Debug, Default, Deserialize, Serialize)]
pub(super) struct Inventory {
    /// SHA-256 digests by path, relative to the output directory.
    pub(super) files: BTreeMap<String, String>,
}

impl Inventory {
    /// The path of an owner's inventory.
    pub(super) fn path(owner: &str) -> String {
        format!("schemas/.{owner}.generated.json")
    }

    /// The inverse of [`Self::path`].
    pub(super) fn owner(path: &str) -> Option<&str> {
        path.strip_prefix("schemas/.")?
            .strip_suffix(".generated.json")
    }

    /// Parses an inventory, dropping paths that cannot belong to its owner. Returns `None` if it is damaged.
    pub(super) fn parse(owner: &str, bytes: &[u8]) -> Option<Self> {
        let mut inventory: Self = serde_json::from_slice(bytes).ok()?;
        inventory.files.retain(|path, _| {
            let mut parts = Path::new(path).components();
            owner_of(path) == Some(owner) && parts.all(|part| matches!(part, Component::Normal(_)))
        });
        Some(inventory)
    }

    /// The inventory that the first release would have written for a built-in chart.
    pub(super) fn first_release(owner: &str) -> Self {
        let files = first_release_files().filter(|(_, path)| owner_of(path) == Some(owner));
        Self {
            files: files
                .map(|(digest, path)| (path.to_owned(), digest.to_owned()))
                .collect(),
        }
    }

    /// The inventory as a file.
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

fn first_release_files() -> impl Iterator<Item = (&'static str, &'static str)> {
    FIRST_RELEASE
        .lines()
        .filter_map(|line| line.split_once("  "))
}

/// Whether a template of an offering without an inventory was generated. Its digest depends on the offering, so it is
/// recognized by the named templates that it defines or includes.
pub(super) fn is_offering_template(owner: &str, template: &str, content: &[u8]) -> bool {
    let text = String::from_utf8_lossy(content);
    let suffix = format!("/templates/{template}");
    let known = template == "_offering.tpl"
        || first_release_files().any(|(_, path)| path.ends_with(&suffix));
    known
        && (text.starts_with(&format!("{{{{- include \"{owner}.complete\" . -}}}}\n"))
            || (template.starts_with('_') && text.contains(&format!("define \"{owner}."))))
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
    Sha256::digest(content)
        .iter()
        .fold(String::new(), |mut text, byte| {
            let _infallible = write!(text, "{byte:02x}");
            text
        })
}
