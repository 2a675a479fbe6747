//! The lock file, which maps image tags to digests.

use std::collections::BTreeMap;

use serde::Deserialize;
use snafu::{Snafu, ensure};

use crate::image::ImageReference;
use crate::yaml;

const DIGEST_PREFIX: &str = "sha256:";
const DIGEST_LETTERS: usize = 64;

/// An error in a lock file.
#[derive(Debug, Snafu)]
pub enum LockError {
    /// The text is not a YAML document of the form `images: {REFERENCE: DIGEST}`.
    #[snafu(display("{message}"))]
    Form {
        /// The parser's message, with line and column.
        message: String,
    },
    /// A digest is not a valid SHA-256 digest.
    #[snafu(display(
        "`images`: the digest of `{image}` is `{digest}`; allowed: `sha256:` followed by 64 lowercase hex digits"
    ))]
    Digest {
        /// The image reference of the entry.
        image: String,
        /// The rejected digest.
        digest: String,
    },
    /// A key already includes a digest.
    #[snafu(display("`images`: `{image}` already includes a digest; use NAME:TAG as the key"))]
    Pinned {
        /// The rejected key.
        image: String,
    },
    /// Two entries normalize to the same image.
    #[snafu(display("`images`: duplicate entries for `{image}`; remove one of them"))]
    Twice {
        /// The fully qualified image reference.
        image: String,
    },
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawLockFile {
    images: BTreeMap<String, String>,
}

/// A parsed lock file: digests, keyed by fully qualified image reference.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ImageLockFile {
    digests: BTreeMap<String, String>,
}

impl ImageLockFile {
    /// Parses a lock file.
    ///
    /// # Errors
    /// When the text is malformed, lists an image twice, has a digest in a key, or has an invalid
    /// digest.
    pub fn read(text: &str) -> Result<Self, LockError> {
        let file: RawLockFile = yaml::read(text).map_err(|message| LockError::Form { message })?;
        let mut digests = BTreeMap::new();
        for (image, digest) in file.images {
            let letters = digest.strip_prefix(DIGEST_PREFIX).unwrap_or_default();
            let good = letters
                .bytes()
                .all(|letter| matches!(letter, b'0'..=b'9' | b'a'..=b'f'));
            ensure!(
                good && letters.len() == DIGEST_LETTERS,
                DigestSnafu { image, digest }
            );
            let reference = ImageReference::read(&image);
            ensure!(reference.digest.is_none(), PinnedSnafu { image });
            let full = reference.full();
            ensure!(
                digests.insert(full.clone(), digest).is_none(),
                TwiceSnafu { image: full }
            );
        }
        Ok(Self { digests })
    }

    /// The locked digest of an image, if the file lists it.
    pub(crate) fn digest(&self, image: &ImageReference) -> Option<&str> {
        self.digests.get(&image.full()).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_is_found_however_it_is_written() {
        let digest = format!("sha256:{}", "0a".repeat(32));
        let lock = ImageLockFile::read(&format!("images:\n  nginx: {digest}\n")).unwrap();
        let found = lock.digest(&ImageReference::read("docker.io/library/nginx:latest"));
        assert_eq!(found, Some(digest.as_str()));
        assert_eq!(lock.digest(&ImageReference::read("nginx:1")), None);
    }

    #[test]
    fn a_lock_file_with_a_mistake_is_refused() {
        let digest = format!("sha256:{}", "0a".repeat(32));
        let refused = |text: &str| ImageLockFile::read(text).unwrap_err().to_string();
        insta::assert_snapshot!(refused("images:\n  nginx: sha256:1\n"), @"`images`: the digest of `nginx` is `sha256:1`; allowed: `sha256:` followed by 64 lowercase hex digits");
        let pinned = format!("images:\n  nginx@{digest}: {digest}\n");
        assert!(refused(&pinned).ends_with("already includes a digest; use NAME:TAG as the key"));
        let twice =
            format!("images:\n  nginx: {digest}\n  docker.io/library/nginx:latest: {digest}\n");
        let expected =
            "`images`: duplicate entries for `docker.io/library/nginx:latest`; remove one of them";
        assert_eq!(refused(&twice), expected);
        assert!(ImageLockFile::read("digests: {}\n").is_err());
    }
}
