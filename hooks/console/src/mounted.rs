//! Files that the server is given as a `ConfigMap`, which Kubernetes mounts as a directory.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use snafu::{ResultExt, Snafu};

/// Why files cannot be read.
#[derive(Debug, Snafu)]
#[snafu(display("cannot read `{}`: {source}", path.display()))]
pub struct Error {
    /// The directory or a file in it.
    path: PathBuf,
    /// Why.
    source: std::io::Error,
}

/// The texts of a directory whose names end in `.yaml`, by what stands before that.
///
/// # Errors
/// When one cannot be read.
pub fn texts(directory: &Path) -> Result<BTreeMap<String, String>, Error> {
    let mut texts = BTreeMap::new();
    for entry in std::fs::read_dir(directory).context(Snafu { path: directory })? {
        let path = entry.context(Snafu { path: directory })?.path();
        let name = path.file_name().and_then(|name| name.to_str());
        let name = name.and_then(|name| name.strip_suffix(".yaml"));
        // Beside the files of a mounted ConfigMap stand directories with names that begin with dots.
        if let Some(name) = name.filter(|name| !name.starts_with('.')) {
            let text = std::fs::read_to_string(&path).context(Snafu { path: &path })?;
            texts.insert(name.to_owned(), text);
        }
    }
    Ok(texts)
}
