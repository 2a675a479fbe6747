//! The index of a chart repository on a plain web server: `index.yaml` as Helm 3 and Helm 4 read it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};

use flate2::read::GzDecoder;
use semver::Version;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use snafu::{OptionExt, ResultExt, Snafu, ensure};
use url::Url;

use crate::artifact::digest;
use crate::{Metadata, MetadataError, OverwritePolicy, Timestamp, yaml};

/// An error while parsing or building a chart repository index.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The base URL is invalid.
    #[snafu(display(
        "invalid --url `{text}`: {problem}; expected http://HOST[:PORT][/PATH] or https://…, such as \
         `https://charts.example.org/stable`"
    ))]
    Base {
        /// The rejected URL, or a placeholder if it contains credentials.
        text: String,
        /// The reason why the URL was rejected.
        problem: &'static str,
    },
    /// An archive cannot be read.
    #[snafu(display("`{file}`: not a valid chart archive (gzipped tar): {source}"))]
    Archive {
        /// File name of the archive.
        file: String,
        /// The error from the gzip or tar reader.
        source: io::Error,
    },
    /// An archive has no `CHART/Chart.yaml`.
    #[snafu(display(
        "`{file}`: the archive has no CHART/Chart.yaml; create it with `midships package` or `helm package`"
    ))]
    NoChart {
        /// File name of the archive.
        file: String,
    },
    /// A Chart.yaml is too large, or is not UTF-8.
    #[snafu(display(
        "`{file}`: Chart.yaml must be UTF-8 and at most {MAXIMUM_METADATA_BYTES} bytes"
    ))]
    Text {
        /// File name of the archive.
        file: String,
    },
    /// A Chart.yaml is invalid.
    #[snafu(display("`{file}`: {source}"))]
    Metadata {
        /// File name of the archive.
        file: String,
        /// The parse or validation error.
        source: MetadataError,
    },
    /// Two archives contain the same version of a chart.
    #[snafu(display("`{first}` and `{second}` both contain {name} {version}; remove one of them"))]
    Twice {
        /// Name of the chart.
        name: String,
        /// The duplicate version.
        version: String,
        /// File name of the first archive.
        first: String,
        /// File name of the second archive.
        second: String,
    },
    /// The text cannot be parsed as an index.
    #[snafu(display("not a valid chart repository index: {}", yaml::describe(source)))]
    Syntax {
        /// The YAML error, with its position.
        #[snafu(source(from(yaml::Error, Box::new)))]
        source: Box<yaml::Error>,
    },
    /// The index has an unsupported `apiVersion`.
    #[snafu(display("apiVersion: `{version}` is not supported; expected `v1`"))]
    Format {
        /// The `apiVersion` that was found.
        version: String,
    },
    /// An entry of an existing index has no version, or a duplicate one.
    #[snafu(display("entries.{name}: {problem}; regenerate the index with `helm repo index`"))]
    Entry {
        /// Name of the chart.
        name: String,
        /// The reason why the entry was rejected.
        problem: String,
    },
    /// The digests of published versions would change.
    #[snafu(display(
        "{}; published versions are immutable: bump the version, or pass --force to replace it", changes.join("; ")
    ))]
    Changed {
        /// One message for each affected version.
        changes: Vec<String>,
    },
}

/// The size limit of a Chart.yaml. It equals Helm's limit for a file in a chart.
const MAXIMUM_METADATA_BYTES: u64 = 5 * 1024 * 1024;

/// The maximum number of bytes that are decompressed from a chart archive. It equals Helm's limit
/// for a chart.
const MAXIMUM_ARCHIVE_BYTES: u64 = 100 * 1024 * 1024;

/// The base URL under which a web server serves the chart archives.
#[derive(Clone, Debug)]
pub struct RepositoryBaseUrl(Url);

impl RepositoryBaseUrl {
    /// Parses `http://HOST[:PORT][/PATH]` or `https://…`.
    ///
    /// # Errors
    /// When the URL has another scheme, lacks a host, or has credentials, a query or a fragment.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let problem = |problem| BaseSnafu { text, problem };
        let url = Url::parse(text).ok().context(BaseSnafu {
            // Quote the unparsable URL in the error. It could contain anything, but the user typed
            // it and needs to see it.
            text,
            problem: "it is not a valid URL",
        })?;
        if !url.username().is_empty() || url.password().is_some() {
            // Redact the URL, because it may contain a password.
            let text = "(redacted)";
            let problem = "the index is public, so the URL must not contain credentials";
            return BaseSnafu { text, problem }.fail();
        }
        ensure!(
            matches!(url.scheme(), "http" | "https"),
            problem("its scheme is neither http nor https")
        );
        ensure!(url.has_host(), problem("it has no host"));
        ensure!(
            url.query().is_none() && url.fragment().is_none(),
            problem("it has a query string or fragment")
        );
        Ok(Self(url))
    }

    /// The URL of a file, which may be in a subdirectory.
    fn file(&self, name: &str) -> String {
        let mut url = self.0.clone();
        // This cannot fail: a URL with a host always has path segments.
        if let Ok(mut segments) = url.path_segments_mut() {
            segments.pop_if_empty().extend(name.split('/'));
        }
        url.to_string()
    }
}

/// One version of a chart.
#[derive(Clone, Debug)]
struct ChartVersionEntry {
    version: String,
    /// The archive's SHA-256 in hexadecimal. Empty if the entry has no digest.
    digest: String,
    fields: Map<String, Value>,
}

/// The index of a chart repository.
#[derive(Clone, Debug, Default)]
pub struct Index {
    charts: BTreeMap<String, Vec<ChartVersionEntry>>,
}

/// The fields that are read from an `index.yaml`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct IndexFile {
    #[serde(default)]
    api_version: String,
    #[serde(default)]
    entries: Option<BTreeMap<String, Vec<Map<String, Value>>>>,
}

impl Index {
    /// Parses an `index.yaml`. Entries keep all their fields, including unknown ones.
    ///
    /// # Errors
    /// When the text is not a `v1` index, or an entry's version is missing or a duplicate.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let document: IndexFile = yaml::from_str(text).context(SyntaxSnafu)?;
        ensure!(
            document.api_version == "v1",
            FormatSnafu {
                version: document.api_version
            }
        );
        let mut index = Self::default();
        for (name, entries) in document.entries.unwrap_or_default() {
            for fields in entries {
                let text = |key: &str| fields.get(key).and_then(Value::as_str).map(str::to_owned);
                let version = text("version").context(EntrySnafu {
                    name: &name,
                    problem: "an entry has no `version` string",
                })?;
                let digest = text("digest").unwrap_or_default();
                let entry = ChartVersionEntry {
                    digest: digest.trim_start_matches("sha256:").to_owned(),
                    version,
                    fields,
                };
                if index.find(&name, &entry.version).is_some() {
                    let problem = format!("duplicate version {}", entry.version);
                    return EntrySnafu { name, problem }.fail();
                }
                index.charts.entry(name.clone()).or_default().push(entry);
            }
        }
        Ok(index)
    }

    /// Builds an index of `archives`, keyed by file name, and merges in the `earlier` indexes.
    ///
    /// Versions that only earlier indexes list are kept. If those indexes disagree, the first one
    /// wins. An unchanged version keeps its `created` time.
    ///
    /// # Errors
    /// When an archive is not a chart, two archives contain the same version, or a version's digest
    /// changes and `existing` is `Keep`.
    pub fn build(
        archives: &BTreeMap<String, Vec<u8>>,
        base: &RepositoryBaseUrl,
        earlier: &[Self],
        existing: OverwritePolicy,
        created: Timestamp,
    ) -> Result<Self, Error> {
        let mut index = Self::default();
        let mut files: BTreeMap<(String, String), &String> = BTreeMap::new();
        for (file, bytes) in archives {
            let metadata = metadata(file, bytes)?;
            let (name, version) = (metadata.name.clone(), metadata.version.clone());
            if let Some(first) = files.insert((name.clone(), version.clone()), file) {
                return TwiceSnafu {
                    name,
                    version,
                    first,
                    second: file,
                }
                .fail();
            }
            let digest = digest(bytes).trim_start_matches("sha256:").to_owned();
            let mut fields = match json!(metadata) {
                Value::Object(fields) => fields,
                _ => Map::new(),
            };
            fields.insert("created".to_owned(), json!(created.rfc3339()));
            fields.insert("digest".to_owned(), json!(digest));
            fields.insert("urls".to_owned(), json!([base.file(file)]));
            let entry = ChartVersionEntry {
                version,
                digest,
                fields,
            };
            index.charts.entry(name).or_default().push(entry);
        }
        let mut changes = Vec::new();
        // The chart versions whose `created` time was already copied from an earlier index.
        let mut dated = BTreeSet::new();
        for (name, old) in earlier.iter().flat_map(Self::entries) {
            match index.find(name, &old.version) {
                None => {
                    if old.fields.contains_key("created") {
                        dated.insert((name, &old.version));
                    }
                    let entries = index.charts.entry(name.clone()).or_default();
                    entries.push(old.clone());
                }
                Some(new) if new.digest == old.digest => {
                    if let Some(created) = old.fields.get("created")
                        && dated.insert((name, &old.version))
                    {
                        new.fields.insert("created".to_owned(), created.clone());
                    }
                }
                Some(new) if !old.digest.is_empty() => changes.push(format!(
                    "{name} {}: already indexed with digest {}, but the new digest is {}",
                    old.version, old.digest, new.digest
                )),
                Some(_) => {}
            }
        }
        ensure!(
            changes.is_empty() || existing == OverwritePolicy::Replace,
            ChangedSnafu { changes }
        );
        for entries in index.charts.values_mut() {
            // Newest first. Versions that are not semantic versions sort last.
            entries.sort_by_cached_key(|entry| {
                Reverse((Version::parse(&entry.version).ok(), entry.version.clone()))
            });
        }
        Ok(index)
    }

    /// Returns the number of charts and the total number of versions.
    #[must_use]
    pub fn size(&self) -> (usize, usize) {
        (self.charts.len(), self.charts.values().map(Vec::len).sum())
    }

    /// Serializes the index, with charts sorted by name and versions newest first.
    #[must_use]
    pub fn to_yaml(&self, generated: Timestamp) -> String {
        let entries: Map<String, Value> = self
            .charts
            .iter()
            .map(|(name, entries)| {
                let entries = entries.iter().map(|entry| json!(entry.fields)).collect();
                (name.clone(), Value::Array(entries))
            })
            .collect();
        yaml::to_string(&json!({
            "apiVersion": "v1",
            "entries": entries,
            "generated": generated.rfc3339(),
        }))
    }

    fn entries(&self) -> impl Iterator<Item = (&String, &ChartVersionEntry)> {
        let charts = self.charts.iter();
        charts.flat_map(|(name, entries)| entries.iter().map(move |entry| (name, entry)))
    }

    fn find(&mut self, name: &str, version: &str) -> Option<&mut ChartVersionEntry> {
        let entries = self.charts.get_mut(name)?;
        entries.iter_mut().find(|entry| entry.version == version)
    }
}

/// Reads the Chart.yaml in an archive's top-level directory, ignoring those of subcharts.
fn metadata(file: &str, bytes: &[u8]) -> Result<Metadata, Error> {
    let unpacked = GzDecoder::new(bytes).take(MAXIMUM_ARCHIVE_BYTES);
    let mut archive = tar::Archive::new(unpacked);
    for entry in archive.entries().context(ArchiveSnafu { file })? {
        let entry = entry.context(ArchiveSnafu { file })?;
        let path = entry.path_bytes();
        let parts: Vec<&[u8]> = path
            .split(|byte| *byte == b'/')
            .filter(|part| !matches!(part, [] | [b'.']))
            .collect();
        if !matches!(parts[..], [_, b"Chart.yaml"]) {
            continue;
        }
        let mut text = String::new();
        let read = entry
            .take(MAXIMUM_METADATA_BYTES + 1)
            .read_to_string(&mut text);
        let fits = read.is_ok_and(|length| length as u64 <= MAXIMUM_METADATA_BYTES);
        ensure!(fits, TextSnafu { file });
        return Metadata::parse(&text).context(MetadataSnafu { file });
    }
    NoChartSnafu { file }.fail()
}
