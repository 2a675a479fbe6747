//! Parses `oci://` destinations, and builds the references of the artifacts in them.

use snafu::{OptionExt, ensure};

use super::error::{DestinationSnafu, Error, NotForNodesSnafu, RegistryNameSnafu};
use crate::{Artifact, Image};

/// A registry and a path prefix. Each artifact is pushed to the repository `PATH/NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Destination {
    registry: String,
    path: String,
}

impl Destination {
    /// Parses `oci://HOST[:PORT][/PATH]`.
    ///
    /// # Errors
    /// When the scheme is missing, the host is not a DNS name or IP address, or a path segment is
    /// not valid in a repository name.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let rest = text.strip_prefix("oci://").context(DestinationSnafu {
            text,
            problem: "it does not begin with oci://",
        })?;
        let (registry, path) = rest.split_once('/').unwrap_or((rest, ""));
        ensure!(
            is_registry(registry),
            DestinationSnafu {
                text,
                problem: "its host is not a DNS name or IP address"
            }
        );
        let path = path.trim_end_matches('/');
        ensure!(
            path.is_empty() || path.split('/').all(is_path_part),
            DestinationSnafu {
                text,
                problem: "path segments must be lowercase letters and digits separated by `-`, `_` or `.`, without a tag or digest"
            }
        );
        Ok(Self {
            registry: registry.to_owned(),
            path: path.to_owned(),
        })
    }

    /// Replaces the registry's address with the one that nodes pull from, and keeps the path.
    ///
    /// # Errors
    /// When `registry` is not `HOST[:PORT]`.
    pub fn seen_as(&self, registry: &str) -> Result<Self, Error> {
        ensure!(is_registry(registry), RegistryNameSnafu { text: registry });
        Ok(Self {
            registry: registry.to_owned(),
            path: self.path.clone(),
        })
    }

    /// The name under which nodes pull the image from this destination.
    ///
    /// # Errors
    /// When container runtimes would not recognize the host as a registry. It must be lowercase,
    /// and have a dot or a port, or be `localhost` (`distribution/reference`, "familiar names").
    pub fn image_name(&self, image: &Image) -> Result<ImageName, Error> {
        self.pull_name(image.artifact())
    }

    /// Like [`Self::image_name`], for an image or an image index.
    ///
    /// # Errors
    /// As [`Self::image_name`].
    pub fn pull_name(&self, artifact: &Artifact) -> Result<ImageName, Error> {
        let registry = &self.registry;
        ensure!(
            (registry.contains(['.', ':']) || registry == "localhost")
                && !registry.bytes().any(|byte| byte.is_ascii_uppercase()),
            NotForNodesSnafu { registry }
        );
        Ok(ImageName {
            repository: format!("{registry}/{}", self.repository(artifact)),
            tag: format!("{}@{}", artifact.tag(), artifact.manifest().digest()),
        })
    }

    /// The registry's `HOST[:PORT]`.
    #[must_use]
    pub(crate) fn registry(&self) -> &str {
        &self.registry
    }

    /// The repository of an artifact, without the registry.
    #[must_use]
    pub fn repository(&self, artifact: &Artifact) -> String {
        match self.path.as_str() {
            "" => artifact.name().to_owned(),
            path => format!("{path}/{}", artifact.name()),
        }
    }

    /// `HOST/PATH/NAME:TAG` of an artifact.
    #[must_use]
    pub fn reference(&self, artifact: &Artifact) -> String {
        self.tagged(artifact, artifact.tag())
    }

    /// `HOST/PATH/NAME:TAG` for another tag in the artifact's repository.
    pub(super) fn tagged(&self, artifact: &Artifact, tag: &str) -> String {
        format!("{}/{}:{tag}", self.registry, self.repository(artifact))
    }
}

/// An image reference, split into `repository` and `tag` as in chart values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImageName {
    /// Registry and repository.
    pub repository: String,
    /// `TAG@sha256:…`. Runtimes pull by the digest; the tag is only for readability.
    pub tag: String,
}

impl Error {
    /// Creates the error for a tag that already points to another manifest, with digest `present`.
    #[must_use]
    pub fn taken(destination: &Destination, artifact: &Artifact, present: String) -> Self {
        Self::Taken {
            reference: destination.reference(artifact),
            present,
            wanted: artifact.manifest().digest().to_owned(),
        }
    }
}

/// Whether `text` is a valid `HOST[:PORT]`.
fn is_registry(text: &str) -> bool {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) => (host, Some(port)),
        None => (text, None),
    };
    let labels = host.split('.').all(|label| {
        !label.is_empty()
            && !label.starts_with('-')
            && !label.ends_with('-')
            && label
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    });
    labels && port.is_none_or(|port| port.parse::<u16>().is_ok_and(|number| number > 0))
}

/// Whether `text` is a valid segment of a repository name.
fn is_path_part(text: &str) -> bool {
    let is_word = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    text.bytes()
        .all(|byte| is_word(byte) || b"-_.".contains(&byte))
        && text.bytes().next().is_some_and(is_word)
        && text.bytes().next_back().is_some_and(is_word)
        && !text.contains("..")
        && !text.contains("___")
        && !text.contains("._")
        && !text.contains("_.")
}
