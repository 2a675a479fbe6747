//! Reproducible chart archives: the same files always give the same `.tgz`.

use std::collections::BTreeMap;

use serde_json::json;
use snafu::{OptionExt, ResultExt, Snafu, ensure};

use crate::archive::{self, Entry, EntryContent};
use crate::metadata::{self, Metadata};
use crate::{Artifact, Blob, Timestamp};

/// An error while packaging a chart.
#[derive(Debug, Snafu)]
pub enum Error {
    /// There is no Chart.yaml.
    #[snafu(display("Chart.yaml: missing from the chart's root directory"))]
    NoMetadata,
    /// Chart.yaml is not UTF-8.
    #[snafu(display("Chart.yaml: not UTF-8: {source}"))]
    NotText {
        /// The position of the invalid bytes.
        source: std::str::Utf8Error,
    },
    /// Chart.yaml is invalid.
    #[snafu(transparent)]
    Metadata {
        /// The parse or validation error.
        source: metadata::Error,
    },
    /// A file path is malformed, or would escape the chart directory.
    #[snafu(display(
        "{path}: invalid chart file path; use a relative, slash-separated path without empty, `.` or `..` segments"
    ))]
    Path {
        /// The rejected path.
        path: String,
    },
    /// A file exceeds Helm's size limit.
    #[snafu(display(
        "{path}: {bytes} bytes exceeds Helm's limit of {MAXIMUM_FILE_BYTES} per file; split the file"
    ))]
    FileTooLarge {
        /// Path of the file in the chart.
        path: String,
        /// Size of the file.
        bytes: usize,
    },
    /// An entry cannot be written to the archive.
    #[snafu(display("{name}: unable to write the archive: {source}"))]
    Archive {
        /// Name of the chart.
        name: String,
        /// The tar writer's error, which names the path.
        source: std::io::Error,
    },
}

/// The largest file that Helm 3.22 and 4.3 read from an archive (`MaxDecompressedFileSize`).
const MAXIMUM_FILE_BYTES: usize = 5 * 1024 * 1024;

/// A packaged chart: its `.tgz` archive and its metadata.
#[derive(Clone, Debug)]
pub struct Package {
    metadata: Metadata,
    created: Timestamp,
    archive: Blob,
}

impl Package {
    /// Packages a chart from its files, keyed by their paths relative to the chart directory.
    ///
    /// The layout matches `helm package`: one top-level directory named after the chart, files with
    /// mode 0644, and no directory entries. Entries are sorted, and all have `modified` as their
    /// modification time.
    ///
    /// # Errors
    /// When Chart.yaml is missing or invalid, a path escapes the chart directory, or a file exceeds
    /// Helm's size limit.
    pub fn new(files: &BTreeMap<String, Vec<u8>>, modified: Timestamp) -> Result<Self, Error> {
        let text = files.get("Chart.yaml").context(NoMetadataSnafu)?;
        let metadata = Metadata::parse(std::str::from_utf8(text).context(NotTextSnafu)?)?;
        let mut paths = Vec::with_capacity(files.len());
        for (path, bytes) in files {
            let inside = path
                .split('/')
                .all(|part| !matches!(part, "" | "." | "..") && !part.contains(['\\', '\0']));
            ensure!(inside, PathSnafu { path });
            ensure!(
                bytes.len() <= MAXIMUM_FILE_BYTES,
                FileTooLargeSnafu {
                    path,
                    bytes: bytes.len()
                }
            );
            paths.push(format!("{}/{path}", metadata.name));
        }
        let entries: Vec<Entry<'_>> = paths
            .iter()
            .zip(files.values())
            .map(|(path, bytes)| Entry {
                path,
                content: EntryContent::File(bytes),
            })
            .collect();
        let bytes = archive::tar(&entries, modified)
            .and_then(|bytes| archive::gzip(&bytes))
            .context(ArchiveSnafu {
                name: &metadata.name,
            })?;
        let archive = Blob::new("application/vnd.cncf.helm.chart.content.v1.tar+gzip", bytes);
        Ok(Self {
            metadata,
            created: modified,
            archive,
        })
    }

    /// The parsed Chart.yaml.
    #[must_use]
    pub(crate) fn metadata(&self) -> &Metadata {
        &self.metadata
    }

    /// The file name that Helm would give the archive: `NAME-VERSION.tgz`.
    #[must_use]
    pub fn file_name(&self) -> String {
        format!("{}-{}.tgz", self.metadata.name, self.metadata.version)
    }

    /// The gzipped tar archive, with its digest.
    #[must_use]
    pub fn archive(&self) -> &Blob {
        &self.archive
    }

    /// The modification time of all archive entries.
    #[must_use]
    pub(crate) fn created(&self) -> Timestamp {
        self.created
    }
}

impl From<&Package> for Artifact {
    /// Uses Helm's OCI media types (Helm 3.22 and 4.3, `pkg/registry/constants.go`).
    fn from(package: &Package) -> Self {
        let metadata = package.metadata();
        let config = json!(metadata).to_string().into_bytes();
        Self::new(
            metadata.name.clone(),
            metadata.tag(),
            Blob::new("application/vnd.cncf.helm.config.v1+json", config),
            vec![package.archive().clone()],
            &metadata.annotations(package.created()),
        )
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    fn files() -> BTreeMap<String, Vec<u8>> {
        [
            ("values.yaml", "count: 1\n"),
            (
                "Chart.yaml",
                "apiVersion: v2\nname: example\nversion: 1.2.3\n",
            ),
            ("templates/a.yaml", "kind: ConfigMap\n"),
            (".helmignore", "*.snap\n"),
        ]
        .into_iter()
        .map(|(path, text)| (path.to_owned(), text.as_bytes().to_vec()))
        .collect()
    }

    #[test]
    fn the_same_files_give_the_same_bytes_and_another_instant_does_not() {
        let first = Package::new(&files(), Timestamp::DEFAULT).unwrap();
        let second = Package::new(&files(), Timestamp::DEFAULT).unwrap();
        assert_eq!(first.archive(), second.archive());
        assert_eq!(first.file_name(), "example-1.2.3.tgz");
        let later = Package::new(&files(), Timestamp::parse("1800000000").unwrap()).unwrap();
        assert_ne!(first.archive(), later.archive());
    }

    #[test]
    fn the_archive_has_every_file_below_the_name_of_the_chart() {
        let package = Package::new(&files(), Timestamp::DEFAULT).unwrap();
        let mut read = tar::Archive::new(flate2::read::GzDecoder::new(package.archive().bytes()));
        let mut seen = Vec::new();
        for entry in read.entries().unwrap() {
            let mut entry = entry.unwrap();
            assert_eq!(entry.header().mode().unwrap(), 0o644);
            let path = entry.path().unwrap().to_string_lossy().into_owned();
            let mut text = String::new();
            entry.read_to_string(&mut text).unwrap();
            seen.push((path, text));
        }
        let expected: Vec<(String, String)> = files()
            .into_iter()
            .map(|(path, bytes)| (format!("example/{path}"), String::from_utf8(bytes).unwrap()))
            .collect();
        assert_eq!(seen, expected);
    }

    #[test]
    fn refuses_what_helm_would_refuse_and_names_the_file() {
        for path in ["/etc/passwd", "../up", "templates//a", "a/./b", "a\\b"] {
            let mut files = files();
            files.insert(path.to_owned(), Vec::new());
            let message = Package::new(&files, Timestamp::DEFAULT)
                .unwrap_err()
                .to_string();
            assert!(message.starts_with(path), "{message}");
        }
        let mut large = files();
        large.insert("large".to_owned(), vec![0; MAXIMUM_FILE_BYTES + 1]);
        let message = Package::new(&large, Timestamp::DEFAULT)
            .unwrap_err()
            .to_string();
        assert!(message.starts_with("large: 5242881 bytes"), "{message}");
        let mut none = files();
        none.remove("Chart.yaml");
        let message = Package::new(&none, Timestamp::DEFAULT)
            .unwrap_err()
            .to_string();
        assert!(message.starts_with("Chart.yaml: missing"), "{message}");
    }

    #[test]
    fn a_chart_has_the_media_types_of_helm() {
        let files = [(
            "Chart.yaml".to_owned(),
            b"apiVersion: v2\nname: example\nversion: 1.2.3+4\n".to_vec(),
        )];
        let package = Package::new(&files.into(), Timestamp::DEFAULT).unwrap();
        let artifact = Artifact::from(&package);
        assert_eq!((artifact.name(), artifact.tag()), ("example", "1.2.3_4"));
        assert_eq!(
            artifact.config().bytes(),
            br#"{"name":"example","version":"1.2.3+4","apiVersion":"v2"}"#
        );
        let manifest: serde_json::Value =
            serde_json::from_slice(artifact.manifest().bytes()).unwrap();
        assert_eq!(
            manifest["config"]["mediaType"],
            "application/vnd.cncf.helm.config.v1+json"
        );
        assert_eq!(
            manifest["layers"][0]["mediaType"],
            "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
        );
        assert_eq!(manifest["layers"][0]["digest"], package.archive().digest());
        assert_eq!(artifact, Artifact::from(&package));
    }
}
