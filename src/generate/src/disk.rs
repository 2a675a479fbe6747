//! Compares the generated files with an output directory, or writes them there.

mod inventory;
mod tree;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

use snafu::{OptionExt, ResultExt, Snafu, ensure};

use crate::chart::{self, outputs_for, outputs_of};
use crate::portal::PortalForm;
use crate::registry;
use inventory::{GeneratedFileList, SHARED, digest, owner_of};
use tree::OutputDirectory;

/// Why the files of a checkout could not be compared or written.
#[derive(Debug, Snafu)]
pub enum DiskError {
    /// The files could not be generated.
    #[snafu(display("failed to generate: {source}"))]
    Generate {
        /// The underlying error.
        source: chart::Error,
    },
    /// No built-in chart has the requested name.
    #[snafu(display("unknown chart `{name}`; available charts: {}", registry::names()))]
    UnknownChart {
        /// The requested chart name.
        name: String,
    },
    /// A file could not be read, written or removed.
    #[snafu(display("failed to access `{}`: {source}", path.display()))]
    Access {
        /// The path of the file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The output would overwrite files that midships did not write.
    #[snafu(display(
        "refusing to overwrite files that this command did not generate:\n  {}\nNothing was changed. Move them, choose another directory with --out, or pass --force to overwrite them.",
        paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join("\n  ")
    ))]
    Foreign {
        /// The paths of the files that would be overwritten.
        paths: Vec<PathBuf>,
    },
}

impl From<tree::FileError> for DiskError {
    fn from((path, source): tree::FileError) -> Self {
        Self::Access { path, source }
    }
}

/// A file on disk that differs from the generated output.
#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum FileDifference {
    /// The generated file does not exist on disk.
    Missing(String),
    /// The file on disk has different content.
    Changed(String),
    /// The file exists on disk but is not generated.
    Stray(String),
}

impl fmt::Display for FileDifference {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(path) => write!(formatter, "{path} is missing"),
            Self::Changed(path) => write!(formatter, "{path} differs from the model"),
            Self::Stray(path) => write!(formatter, "{path} is not generated from the model"),
        }
    }
}

/// Writes `charts/NAME` and `schemas/NAME.*` below a root, and removes stale generated files. Returns what differed.
///
/// # Errors
/// When the files cannot be read or written, or a file that midships did not write is in the way.
pub fn write_files(
    root: &Path,
    chart: &str,
    wanted: &BTreeMap<String, Vec<u8>>,
) -> Result<Vec<FileDifference>, DiskError> {
    let plan = OutputPlan::for_files(root, chart, wanted.clone())?;
    plan.apply()?;
    Ok(plan.differences())
}

/// The changes that bring an output directory up to date. All paths are relative to that directory.
#[derive(Debug)]
pub struct OutputPlan {
    /// Files that do not exist yet.
    pub created: Vec<String>,
    /// Files whose content changes.
    pub updated: Vec<String>,
    /// The updated files that were edited since midships wrote them.
    pub edited: Vec<String>,
    /// Unedited generated files that are no longer generated.
    pub removed: Vec<String>,
    /// Files that midships did not generate, but that Helm renders as part of a generated chart.
    /// They count as drift but are never removed.
    pub kept: Vec<String>,
    /// The updated files that midships did not write.
    conflicts: Vec<String>,
    tree: OutputDirectory,
    wanted: BTreeMap<String, Vec<u8>>,
    owners: BTreeSet<String>,
}

impl OutputPlan {
    /// Plans the output of one built-in chart, or of all, optionally with a portal's form.
    ///
    /// # Errors
    /// When the files cannot be generated or read, or the chart is unknown.
    pub fn for_portal(
        root: &Path,
        chart: Option<&str>,
        portal: Option<PortalForm>,
    ) -> Result<Self, DiskError> {
        if let Some(name) = chart {
            let entry = registry::named(name).context(UnknownChartSnafu { name })?;
            return Self::for_files(
                root,
                name,
                outputs_of(entry, portal).context(GenerateSnafu)?,
            );
        }
        let tree = OutputDirectory(root.to_owned());
        // Collect the built-in charts that earlier runs wrote here, so that the files of a chart
        // that no longer exists are removed too.
        let schemas = tree.entries("schemas")?;
        let owners = schemas
            .iter()
            .filter_map(|path| GeneratedFileList::owner(path));
        let mut built_in = BTreeSet::new();
        for owner in owners {
            if recorded(&tree, owner)?
                .is_some_and(|inventory| !inventory.files.contains_key(&offering_marker(owner)))
            {
                built_in.insert(owner.to_owned());
            }
        }
        Self::new(tree, built_in, outputs_for(portal).context(GenerateSnafu)?)
    }

    /// Plans the output of the given files of one chart, such as an offering.
    ///
    /// # Errors
    /// When existing files cannot be read.
    pub fn for_files(
        root: &Path,
        chart: &str,
        wanted: BTreeMap<String, Vec<u8>>,
    ) -> Result<Self, DiskError> {
        Self::new(
            OutputDirectory(root.to_owned()),
            [chart.to_owned()].into(),
            wanted,
        )
    }

    fn new(
        tree: OutputDirectory,
        mut owners: BTreeSet<String>,
        wanted: BTreeMap<String, Vec<u8>>,
    ) -> Result<Self, DiskError> {
        owners.extend(
            wanted
                .keys()
                .map(|path| owner_of(path).unwrap_or(SHARED).to_owned()),
        );
        let mut plan = Self {
            created: Vec::new(),
            updated: Vec::new(),
            edited: Vec::new(),
            removed: Vec::new(),
            kept: Vec::new(),
            conflicts: Vec::new(),
            tree,
            wanted,
            owners: owners.clone(),
        };
        for owner in &owners {
            plan.compare(owner)?;
        }
        Ok(plan)
    }

    /// The paths of all generated files, changed or not.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.wanted.keys().map(String::as_str)
    }

    /// The drift between the directory and the generated output, sorted.
    #[must_use]
    pub fn differences(&self) -> Vec<FileDifference> {
        let missing = self.created.iter().cloned().map(FileDifference::Missing);
        let changed = self.updated.iter().cloned().map(FileDifference::Changed);
        let stray = self
            .removed
            .iter()
            .chain(&self.kept)
            .cloned()
            .map(FileDifference::Stray);
        let mut differences: Vec<_> = missing.chain(changed).chain(stray).collect();
        differences.sort();
        differences
    }

    /// Lets [`Self::apply`] overwrite files that midships did not write. It still deletes none of them.
    pub fn allow_overwrite(&mut self) {
        self.conflicts.clear();
    }

    /// Writes and removes files as planned, and updates the inventories.
    ///
    /// # Errors
    /// Before any change, when a file that midships did not write is in the way; or when a file cannot be written.
    pub fn apply(&self) -> Result<(), DiskError> {
        let paths: Vec<PathBuf> = self
            .conflicts
            .iter()
            .map(|path| self.tree.0.join(path))
            .collect();
        ensure!(paths.is_empty(), ForeignSnafu { paths });
        for path in self.created.iter().chain(&self.updated) {
            if let Some(content) = self.wanted.get(path) {
                self.tree.write(path, content)?;
            }
        }
        for path in &self.removed {
            self.tree.remove(path)?;
        }
        for owner in &self.owners {
            let files =
                owned(&self.wanted, owner).map(|(path, content)| (path.clone(), digest(content)));
            let inventory = GeneratedFileList {
                files: files.collect(),
            };
            let (path, content) = (GeneratedFileList::path(owner), inventory.to_bytes());
            match (inventory.files.is_empty(), self.tree.read(&path)?) {
                (true, Some(_)) => self.tree.remove(&path)?,
                (false, old) if old.as_ref() != Some(&content) => {
                    self.tree.write(&path, &content)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn compare(&mut self, owner: &str) -> Result<(), DiskError> {
        let inventory = self.previous_output(owner)?;
        for (path, content) in owned(&self.wanted, owner) {
            let is_symlink = self.tree.is_symlink(path);
            match self.tree.read(path)? {
                Some(found) if found == *content => {}
                None if !is_symlink => self.created.push(path.clone()),
                found => {
                    self.updated.push(path.clone());
                    if is_symlink || !inventory.files.contains_key(path) {
                        self.conflicts.push(path.clone());
                    } else if !found.is_some_and(|found| inventory.matches(path, &found)) {
                        self.edited.push(path.clone());
                    }
                }
            }
        }
        for path in inventory.files.keys() {
            if !self.wanted.contains_key(path) && self.is_intact(&inventory, path)? {
                self.removed.push(path.clone());
            }
        }
        for directory in ["templates", "crds", "charts"] {
            let mut files = self.tree.files(&format!("charts/{owner}/{directory}"))?;
            files.retain(|path| !self.wanted.contains_key(path) && !self.removed.contains(path));
            self.kept.extend(files);
        }
        Ok(())
    }

    fn is_intact(&self, inventory: &GeneratedFileList, path: &str) -> Result<bool, DiskError> {
        Ok(!self.tree.is_symlink(path)
            && self
                .tree
                .read(path)?
                .is_some_and(|found| inventory.matches(path, &found)))
    }

    /// The files that an earlier run wrote for `owner`, which is a chart name or [`SHARED`].
    fn previous_output(&self, owner: &str) -> Result<GeneratedFileList, DiskError> {
        let marker = offering_marker(owner);
        let mut inventory = recorded(&self.tree, owner)?.unwrap_or_default();
        // Claim no existing files if an offering would replace a built-in chart of the same
        // name, or the reverse. Overwriting them then counts as a conflict.
        if inventory.files.contains_key(&marker) != self.wanted.contains_key(&marker) {
            return Ok(GeneratedFileList::default());
        }
        if owner == SHARED {
            return Ok(inventory);
        }
        let mut intact = BTreeSet::new();
        for path in inventory.files.keys() {
            if self.is_intact(&inventory, path)? {
                intact.insert(path.clone());
            }
        }
        // If no generated template is intact, this is an unrelated chart rather than an edited copy
        // of the generated one.
        if !intact.iter().any(|path| path.contains("/templates/")) {
            inventory.files.retain(|path, _| intact.contains(path));
        }
        Ok(inventory)
    }
}

fn recorded(tree: &OutputDirectory, owner: &str) -> Result<Option<GeneratedFileList>, DiskError> {
    Ok(tree
        .read(&GeneratedFileList::path(owner))?
        .and_then(|bytes| GeneratedFileList::parse(owner, &bytes)))
}

/// The path of the template that marks a chart as generated from an offering file, a platform team's preset of one of our charts.
fn offering_marker(chart: &str) -> String {
    format!("charts/{chart}/templates/_offering.tpl")
}

fn owned<'a>(
    files: &'a BTreeMap<String, Vec<u8>>,
    owner: &'a str,
) -> impl Iterator<Item = (&'a String, &'a Vec<u8>)> {
    files
        .iter()
        .filter(move |(path, _)| owner_of(path).unwrap_or(SHARED) == owner)
}

#[cfg(test)]
mod tests;
