//! Image references: parsing, normalization, pattern matching and mirror rewriting.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::pattern::matches;

/// The registry of a reference without a host.
const DEFAULT_REGISTRY: &str = "docker.io";
/// Aliases of the default registry.
const DEFAULT_REGISTRY_NAMES: [&str; 2] = ["index.docker.io", "registry-1.docker.io"];
/// The default registry's namespace for single-segment names, such as `nginx`.
const DEFAULT_DIRECTORY: &str = "library";
/// The tag of a reference that has neither a tag nor a digest.
const DEFAULT_TAG: &str = "latest";

/// A registry mirror.
#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Mirror {
    /// Registry and optional path to replace: `docker.io`, `quay.io/prometheus`.
    pub from: String,
    /// Replacement prefix: `registry.example.org/hub`.
    pub to: String,
}

/// An image reference, split into name, tag and digest.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct ImageReference {
    /// Registry and repository: `docker.io/library/nginx`.
    pub(crate) name: String,
    /// The tag, if the reference has an explicit one.
    pub(crate) tag: Option<String>,
    /// The digest, if the reference is pinned.
    pub(crate) digest: Option<String>,
}

impl ImageReference {
    /// Parses a reference and normalizes its name. This never fails: invalid text becomes a name
    /// that no registry has.
    pub(crate) fn read(text: &str) -> Self {
        let (name, tag, digest) = split(text);
        Self {
            name: full_name(name),
            tag,
            digest,
        }
    }

    /// Parses a reference without normalizing its name.
    pub(crate) fn as_written(text: &str) -> Self {
        let (name, tag, digest) = split(text);
        Self {
            name: name.to_owned(),
            tag,
            digest,
        }
    }

    /// The fully qualified reference for patterns and lock files: `docker.io/library/nginx:latest`.
    pub(crate) fn full(&self) -> String {
        let default = self.digest.is_none().then_some(DEFAULT_TAG);
        self.written(self.tag.as_deref().or(default))
    }

    /// Formats the reference without adding the default tag.
    pub(crate) fn short(&self) -> String {
        self.written(self.tag.as_deref())
    }

    /// Whether a pattern matches this image. The pattern is compared with the full reference, first as written and then
    /// normalized like an image name. A normalized pattern without a tag or digest matches every tag and digest.
    pub(crate) fn matches(&self, pattern: &str) -> bool {
        if matches(pattern, &self.full()) {
            return true;
        }
        if pattern.starts_with('*') {
            return matches(pattern, &self.name);
        }
        let pattern = Self::read(pattern);
        let has_version = match (&pattern.digest, &self.digest) {
            (Some(wanted), Some(digest)) => matches(wanted, digest),
            (Some(_), None) => false,
            // The container runtime ignores the tag of an image that has a digest, so a pattern's
            // tag matches only if it is `*` or absent.
            (None, Some(_)) => pattern.tag.as_deref().is_none_or(|tag| tag == "*"),
            (None, None) => self.has_tag_of(&pattern),
        };
        has_version && self.has_name_of(&pattern)
    }

    /// Whether an image that is pinned by digest also has a name and tag that match the pattern.
    pub(crate) fn names_tag_of(&self, pattern: &str) -> bool {
        let resolved = Self::read(pattern);
        !pattern.starts_with('*')
            && self.tag.is_some()
            && resolved.digest.is_none()
            && self.has_name_of(&resolved)
            && self.has_tag_of(&resolved)
    }

    /// Compares names in lowercase: hostnames are case-insensitive, and repositories are lowercase.
    fn has_name_of(&self, pattern: &Self) -> bool {
        let [pattern, name] = [pattern, self].map(|image| full_name(&image.name.to_lowercase()));
        matches(&pattern, &name)
    }

    fn has_tag_of(&self, pattern: &Self) -> bool {
        let tag = self.tag.as_deref().unwrap_or(DEFAULT_TAG);
        pattern
            .tag
            .as_deref()
            .is_none_or(|wanted| matches(wanted, tag))
    }

    fn written(&self, tag: Option<&str>) -> String {
        let mut text = self.name.clone();
        if let Some(tag) = tag {
            text.push(':');
            text.push_str(tag);
        }
        if let Some(digest) = &self.digest {
            text.push('@');
            text.push_str(digest);
        }
        text
    }

    /// Rewrites the reference to the mirror with the longest matching prefix. Returns `None` if no
    /// mirror matches, or the image is already on a mirror.
    pub(crate) fn mirrored(&self, mirrors: &[Mirror]) -> Option<Self> {
        if mirrors
            .iter()
            .any(|mirror| rest(&self.name, &mirror.to).is_some())
        {
            return None;
        }
        let (mirror, rest) = mirrors
            .iter()
            .filter_map(|mirror| Some((mirror, rest(&self.name, &mirror.from)?)))
            .min_by_key(|(_, rest)| rest.len())?;
        Some(Self {
            name: format!("{}{rest}", mirror.to.trim_end_matches('/')),
            ..self.clone()
        })
    }
}

/// Strips `prefix` from `name`, if it ends at a path segment boundary.
pub(crate) fn rest<'a>(name: &'a str, prefix: &str) -> Option<&'a str> {
    let prefix = prefix.trim_end_matches('/');
    let rest = name.strip_prefix(prefix)?;
    (rest.is_empty() || rest.starts_with('/')).then_some(rest)
}

/// Whether the first segment is a registry host: it has a dot or a port, or is `localhost`.
pub(crate) fn has_registry(prefix: &str) -> bool {
    let host = prefix.split('/').next().unwrap_or_default();
    host.contains(['.', ':']) || host == "localhost"
}

/// Splits a reference into name, tag and digest.
fn split(text: &str) -> (&str, Option<String>, Option<String>) {
    let (rest, digest) = match text.split_once('@') {
        Some((rest, digest)) => (rest, Some(digest.to_owned())),
        None => (text, None),
    };
    // A colon before the last slash introduces a port, not a tag.
    match rest.rsplit_once(':') {
        Some((name, tag)) if !tag.contains('/') => (name, Some(tag.to_owned()), digest),
        _ => (rest, None, digest),
    }
}

fn full_name(name: &str) -> String {
    let (registry, repository) = match name.split_once('/') {
        Some((host, repository)) if has_registry(host) => (host, repository),
        _ => (DEFAULT_REGISTRY, name),
    };
    let default = registry == DEFAULT_REGISTRY || DEFAULT_REGISTRY_NAMES.contains(&registry);
    if !default {
        format!("{registry}/{repository}")
    } else if repository.contains('/') {
        format!("{DEFAULT_REGISTRY}/{repository}")
    } else {
        format!("{DEFAULT_REGISTRY}/{DEFAULT_DIRECTORY}/{repository}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_are_read_in_full() {
        for (text, full) in [
            ("nginx", "docker.io/library/nginx:latest"),
            ("bitnami/redis:7", "docker.io/bitnami/redis:7"),
            ("index.docker.io/nginx:1", "docker.io/library/nginx:1"),
            ("localhost/x", "localhost/x:latest"),
            ("registry:5000/a/b", "registry:5000/a/b:latest"),
            ("quay.io/a@sha256:1", "quay.io/a@sha256:1"),
            ("quay.io/a:2@sha256:1", "quay.io/a:2@sha256:1"),
        ] {
            assert_eq!(ImageReference::read(text).full(), full);
        }
    }

    #[test]
    fn every_spelling_of_a_pattern_matches_every_spelling_of_its_image() {
        let hosts = [
            "",
            "library/",
            "docker.io/",
            "DOCKER.io/library/",
            "index.docker.io/library/",
        ];
        let spellings = |rest: &'static str| hosts.map(|host| format!("{host}{rest}"));
        for (pattern, image, expected) in [
            ("nginx", "nginx:1", true),
            ("nginx:latest", "nginx", true),
            ("nginx:1.*", "nginx:1.27", true),
            ("ngin*", "nginx:1", true),
            ("nginx:*", "nginx:1@sha256:1", true),
            ("nginx@sha256:1", "nginx:1@sha256:1", true),
            ("nginx@sha256:1", "nginx:1", false),
            ("nginx:1", "nginx:1@sha256:1", false),
            ("nginx:1", "nginx:2", false),
            ("nginx", "nginx-other", false),
        ] {
            for image in spellings(image) {
                for pattern in spellings(pattern) {
                    assert_eq!(
                        ImageReference::read(&image).matches(&pattern),
                        expected,
                        "{pattern} {image}"
                    );
                }
            }
        }
        assert!(ImageReference::read("vendor/app:7").matches("*/app"));
        assert!(!ImageReference::read("quay.io/vendor/app").matches("vendor/*"));
        assert!(ImageReference::read("nginx:1@sha256:1").names_tag_of("nginx:1"));
        assert!(!ImageReference::read("nginx@sha256:1").names_tag_of("nginx:latest"));
    }

    #[test]
    fn the_longest_prefix_wins_and_what_is_mirrored_stays() {
        let mirror = |from: &str, to: &str| Mirror {
            from: from.to_owned(),
            to: to.to_owned(),
        };
        let mirrors = [
            mirror("docker.io", "mirror.test/hub/"),
            mirror("docker.io/library", "mirror.test/official"),
            mirror("mirror.test", "mirror.test/own"),
        ];
        for (text, short) in [
            ("nginx:1", Some("mirror.test/official/nginx:1")),
            ("a/b", Some("mirror.test/hub/a/b")),
            ("quay.io/a", None),
            ("mirror.test/hub/a", None),
            ("mirror.test/a", Some("mirror.test/own/a")),
            ("docker.io.test/a", None),
        ] {
            let mirrored = ImageReference::read(text).mirrored(&mirrors);
            assert_eq!(mirrored.map(|image| image.short()).as_deref(), short);
        }
    }
}
