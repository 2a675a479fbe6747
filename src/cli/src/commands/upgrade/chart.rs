//! Puts the chart of an upgrade on disk, so that the preview and the upgrade use the same bytes.

use std::fs;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;
use snafu::ResultExt;

use crate::arguments::UpgradeOptions;
use crate::commands::helm::revision::Revision;
use crate::commands::helm::tools::{output, problem, registry_flags, text};
use crate::commands::{Error, ReadSnafu, WriteSnafu, read, write};

/// Writes the chart that Helm has stored with a revision into a directory.
pub(crate) fn write_stored(revision: &Revision, directory: &Path) -> Result<(), Error> {
    let chart = &revision.record["chart"];
    let damaged = |name: &str| {
        problem(format!(
            "file {name} of the stored chart is damaged; use `helm upgrade`"
        ))
    };
    let decode = |name: &str, data: &Value| {
        (BASE64_STANDARD.decode(data.as_str().unwrap_or_default())).map_err(|_| damaged(name))
    };
    let files = ["templates", "files"]
        .iter()
        .filter_map(|key| chart[key].as_array());
    for file in files.flatten() {
        let name = text(file, "/name");
        if !Path::new(name)
            .components()
            .all(|part| matches!(part, Component::Normal(_)))
        {
            return Err(damaged(name));
        }
        // Helm has applied this file already, and would apply it again to a directory.
        if name != ".helmignore" {
            write(&directory.join(name), &decode(name, &file["data"])?)?;
        }
    }
    if chart["schema"].is_string() {
        let name = "values.schema.json";
        write(&directory.join(name), &decode(name, &chart["schema"])?)?;
    }
    write_json(&directory.join("Chart.yaml"), &chart["metadata"])?;
    write_json(&directory.join("values.yaml"), &chart["values"])
}

/// Writes a file for Helm. Helm 4.0 to 4.2 read a file as empty if it ends without a newline after a multiple of 4,096 bytes
/// (helm/helm#32506).
pub(crate) fn write_json(path: &Path, value: &Value) -> Result<(), Error> {
    write(path, format!("{value}\n").as_bytes())
}

/// The chart that `--chart` or `--registry` selects, given the name of the release's chart.
pub(crate) fn reference(options: &UpgradeOptions, name: &str) -> Option<String> {
    let in_registry = |address: &String| format!("{}/{name}", address.trim_end_matches('/'));
    (options.chart.clone()).or_else(|| options.registry.as_ref().map(in_registry))
}

/// Downloads or copies a chart into a directory, and returns the path of its archive.
pub(crate) fn fetch(
    reference: &str,
    options: &UpgradeOptions,
    directory: &Path,
) -> Result<PathBuf, Error> {
    let path = directory;
    fs::create_dir(path).context(WriteSnafu { path })?;
    if Path::new(reference).is_file() {
        write(&path.join("chart.tgz"), &read(reference.as_ref())?)?;
    } else if Path::new(reference).is_dir() {
        output(
            Command::new("helm")
                .args(["package", reference, "--destination"])
                .arg(path),
        )?;
    } else {
        let flags = registry_flags(
            options.version.as_deref(),
            options.plain_http,
            options.ca_file.as_deref(),
        );
        output(
            Command::new("helm")
                .args(["pull", reference, "--destination"])
                .arg(path)
                .args(flags),
        )
        .map_err(|error| {
            problem(midships_generate::Masker::default().message(&error.to_string()))
        })?;
    }
    let archive = fs::read_dir(path)
        .context(ReadSnafu { path })?
        .flatten()
        .next();
    (archive.map(|entry| entry.path())).ok_or_else(|| {
        problem(format!(
            "Helm has downloaded nothing from {reference}; check --chart"
        ))
    })
}
