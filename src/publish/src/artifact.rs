//! OCI artifacts: a config blob, layers, and the manifest that references them by digest.

use std::collections::BTreeMap;

use oci_client::manifest::OCI_IMAGE_MEDIA_TYPE;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// Bytes with their media type and digest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Blob {
    media_type: &'static str,
    bytes: Vec<u8>,
    digest: String,
}

impl Blob {
    /// Wraps the bytes and computes their SHA-256 digest.
    pub(crate) fn new(media_type: &'static str, bytes: Vec<u8>) -> Self {
        let digest = digest(&bytes);
        Self {
            media_type,
            bytes,
            digest,
        }
    }

    /// The media type, such as `application/vnd.oci.image.config.v1+json`.
    #[must_use]
    pub fn media_type(&self) -> &'static str {
        self.media_type
    }

    /// The content, exactly as it is uploaded.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// The digest of the content: `sha256:` and 64 hexadecimal digits.
    #[must_use]
    pub fn digest(&self) -> &str {
        &self.digest
    }

    /// The descriptor that references this blob (OCI image specification, "Content Descriptors").
    pub(crate) fn descriptor(&self) -> Value {
        json!({ "mediaType": self.media_type, "digest": self.digest, "size": self.bytes.len() })
    }
}

/// Computes the OCI digest of the bytes: `sha256:` and the hash in hexadecimal.
pub(crate) fn digest(bytes: &[u8]) -> String {
    format!("sha256:{}", hex::encode(Sha256::digest(bytes)))
}

/// The content of one registry tag: a packaged chart, an image, an image index, or signatures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Artifact {
    name: String,
    tag: String,
    config: Blob,
    layers: Vec<Blob>,
    manifest: Blob,
}

impl Artifact {
    /// Builds the manifest from the config and layers (OCI image specification 1.1, "Image
    /// Manifest").
    pub(crate) fn new(
        name: String,
        tag: String,
        config: Blob,
        layers: Vec<Blob>,
        annotations: &BTreeMap<String, String>,
    ) -> Self {
        let descriptors: Vec<Value> = layers.iter().map(Blob::descriptor).collect();
        Self::with_layers(name, tag, config, layers, &descriptors, annotations)
    }

    /// Like `new`, with explicit layer descriptors. They can carry annotations, or reference blobs
    /// that are already in the registry and are therefore missing from `layers`.
    pub(crate) fn with_layers(
        name: String,
        tag: String,
        config: Blob,
        layers: Vec<Blob>,
        descriptors: &[Value],
        annotations: &BTreeMap<String, String>,
    ) -> Self {
        let manifest = json!({
            "schemaVersion": 2,
            "mediaType": OCI_IMAGE_MEDIA_TYPE,
            "config": config.descriptor(),
            "layers": descriptors,
            "annotations": annotations,
        });
        let manifest = Blob::new(OCI_IMAGE_MEDIA_TYPE, manifest.to_string().into_bytes());
        Self {
            name,
            tag,
            config,
            layers,
            manifest,
        }
    }

    /// Creates the artifact for an OCI image index. It has no layers, and its config blob is empty.
    pub(crate) fn index(name: &str, tag: &str, manifest: Blob) -> Self {
        Self {
            name: name.to_owned(),
            tag: tag.to_owned(),
            config: Blob::new("", Vec::new()),
            layers: Vec::new(),
            manifest,
        }
    }

    /// The same content under another tag.
    pub(crate) fn with_tag(self, tag: String) -> Self {
        Self { tag, ..self }
    }

    /// The blobs to upload before the manifest.
    pub(crate) fn blobs(&self) -> Vec<&Blob> {
        let config = Some(&self.config).filter(|config| !config.bytes.is_empty());
        self.layers.iter().chain(config).collect()
    }

    /// The last segment of the repository name.
    #[must_use]
    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// The tag, derived from the version. For signatures, it is derived from the signed digest.
    #[must_use]
    pub fn tag(&self) -> &str {
        &self.tag
    }

    /// The config blob. It is empty for an image index.
    #[must_use]
    pub fn config(&self) -> &Blob {
        &self.config
    }

    /// The layers to upload. The manifest may also reference layers that the registry already has.
    #[must_use]
    pub fn layers(&self) -> &[Blob] {
        &self.layers
    }

    /// The manifest. Its digest identifies the whole artifact.
    #[must_use]
    pub fn manifest(&self) -> &Blob {
        &self.manifest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_digest_is_that_of_sha256() {
        // The SHA-256 digest of empty input, FIPS 180-4.
        assert_eq!(
            digest(b""),
            "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
        );
    }
}
