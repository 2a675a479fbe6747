//! Reads YAML files from a directory into which Kubernetes has mounted a `ConfigMap`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use snafu::{ResultExt, Snafu};

/// Why files cannot be read.
#[derive(Debug, Snafu)]
#[snafu(display("cannot read `{}`: {source}", path.display()))]
pub struct Error {
    /// The directory or a file in it.
    path: PathBuf,
    /// The I/O error.
    source: std::io::Error,
}

/// Reads the `NAME.yaml` files of a directory, and returns their contents by `NAME`.
///
/// # Errors
/// When the directory or one of the files cannot be read.
pub(crate) fn texts(directory: &Path) -> Result<BTreeMap<String, String>, Error> {
    let mut texts = BTreeMap::new();
    for entry in std::fs::read_dir(directory).context(Snafu { path: directory })? {
        let path = entry.context(Snafu { path: directory })?.path();
        let name = path.file_name().and_then(|name| name.to_str());
        let name = name.and_then(|name| name.strip_suffix(".yaml"));
        // A ConfigMap volume also contains the kubelet's own directories, whose names start with a dot.
        if let Some(name) = name.filter(|name| !name.starts_with('.')) {
            let text = std::fs::read_to_string(&path).context(Snafu { path: &path })?;
            texts.insert(name.to_owned(), text);
        }
    }
    Ok(texts)
}
