//! `midships index`: the index of a chart repository on a plain web server.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};

use midships_publish::{Index, OverwritePolicy, RepositoryBaseUrl, Timestamp};
use snafu::{OptionExt, ResultExt, ensure};

use super::{
    CommandOutcome, EarlierIndexSnafu, EmptySnafu, Error, IndexSnafu, NotTextSnafu, OutputSnafu,
    ReadSnafu, WriteSnafu, counted, read, write,
};
use crate::arguments;
use crate::printer::Printer;

/// The file name that Helm requests from a chart repository.
const FILE: &str = "index.yaml";

/// Writes `index.yaml` next to the archives, and prints its path to standard output.
///
/// # Errors
/// When the URL is invalid, an archive is not a chart, or an indexed version would change. Nothing is written in that case.
pub(crate) fn run(
    options: &arguments::IndexOptions,
    printer: &mut Printer<'_>,
) -> Result<CommandOutcome, Error> {
    let base = RepositoryBaseUrl::parse(&options.url).context(IndexSnafu)?;
    let directory = &options.directory;
    let created = options.created.timestamp;
    let (mut archives, subdirectories) = archives(directory)?;
    for subdirectory in subdirectories {
        add_subdirectory(&mut archives, &subdirectory, &base, created, printer)?;
    }
    let path = directory.join(FILE);
    let mut earlier = Vec::new();
    if path.exists() {
        earlier.push(parse(&path)?);
    }
    if let Some(path) = &options.merge {
        earlier.push(parse(path)?);
    }
    ensure!(
        !archives.is_empty() || !earlier.is_empty(),
        EmptySnafu { path: directory }
    );
    let existing = OverwritePolicy::replaced_if(options.force);
    let index = Index::build(&archives, &base, &earlier, existing, created).context(IndexSnafu)?;
    // Replace the index atomically, because a web server may be serving it.
    let unfinished = directory.join(".index.yaml.unfinished");
    write(&unfinished, index.to_yaml(created).as_bytes())?;
    fs::rename(&unfinished, &path).context(WriteSnafu { path: &path })?;
    let (charts, versions) = index.size();
    printer.note(format_args!(
        "Indexed {} ({}).",
        counted(charts, "chart"),
        counted(versions, "version")
    ));
    printer.data(path.display()).context(OutputSnafu)?;
    Ok(CommandOutcome::Done)
}

/// Reads an existing `index.yaml`, whose entries are merged into the new index.
fn parse(path: &Path) -> Result<Index, Error> {
    let text = String::from_utf8(read(path)?)
        .ok()
        .context(NotTextSnafu { path })?;
    Index::parse(&text).context(EarlierIndexSnafu { path })
}

/// Chart archives by their path below the indexed directory.
type Archives = BTreeMap<String, Vec<u8>>;

/// The archives of a directory, and its subdirectories that are not hidden.
fn archives(directory: &Path) -> Result<(Archives, BTreeSet<PathBuf>), Error> {
    let (mut archives, mut subdirectories) = (Archives::new(), BTreeSet::new());
    for entry in fs::read_dir(directory).context(ReadSnafu { path: directory })? {
        let entry = entry.context(ReadSnafu { path: directory })?;
        let path = entry.path();
        if path.is_dir() {
            if !entry.file_name().as_encoded_bytes().starts_with(b".") {
                subdirectories.insert(path);
            }
        } else if path.extension().is_some_and(|extension| extension == "tgz") {
            archives.insert(file_name(&path)?.to_owned(), read(&path)?);
        }
    }
    Ok((archives, subdirectories))
}

fn file_name(path: &Path) -> Result<&str, Error> {
    let name = path.file_name().and_then(|name| name.to_str());
    name.context(NotTextSnafu { path })
}

/// Adds the archives one directory down, as `helm repo index` does. Anything else there is skipped with a warning.
fn add_subdirectory(
    all: &mut Archives,
    directory: &Path,
    base: &RepositoryBaseUrl,
    created: Timestamp,
    printer: &mut Printer<'_>,
) -> Result<(), Error> {
    let mut skip = |path: &Path, reason: &dyn Display| {
        printer.note(format_args!(
            "warning: skipped `{}`: {reason}",
            path.display()
        ));
    };
    let (found, deeper) = match archives(directory) {
        Ok(contents) => contents,
        Err(error) => {
            skip(directory, &error);
            return Ok(());
        }
    };
    for (name, bytes) in found {
        let one = Archives::from([(format!("{}/{name}", file_name(directory)?), bytes)]);
        if let Some(first) = all
            .keys()
            .find(|path| path.rsplit('/').next() == Some(&name))
        {
            skip(
                &directory.join(&name),
                &format!("`{first}` has the same name and is indexed instead"),
            );
        } else if let Err(error) = Index::build(
            &one,
            base,
            &[],
            OverwritePolicy::replaced_if(false),
            created,
        ) {
            skip(&directory.join(&name), &error);
        } else {
            all.extend(one);
        }
    }
    for path in deeper {
        if archives(&path).is_ok_and(|(found, _)| !found.is_empty()) {
            skip(
                &path,
                &"only archives at most one directory down are indexed",
            );
        }
    }
    Ok(())
}
