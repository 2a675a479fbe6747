//! Multi-architecture images: one image per architecture, and the OCI image index that lists them.

use oci_client::manifest::OCI_IMAGE_INDEX_MEDIA_TYPE;
use serde_json::{Value, json};
use snafu::Snafu;

use crate::{Artifact, Blob, Image};

/// Two binaries of one program have the same architecture.
#[derive(Debug, Snafu)]
#[snafu(display(
    "--{repository}-image: more than one binary is for {architecture}; pass one binary per architecture"
))]
pub struct DuplicateArchitecture {
    repository: String,
    architecture: &'static str,
}

/// The artifacts to push for the images of one program, in order. The last one has the version tag.
///
/// A single image is pushed unchanged. Several are tagged `VERSION-ARCHITECTURE`, which keeps registries from collecting them as
/// untagged, and are followed by their index.
///
/// # Errors
/// When two images have the same architecture.
pub fn image_artifacts(mut images: Vec<Image>) -> Result<Vec<Artifact>, DuplicateArchitecture> {
    // Sort the images, so that the digest of their index does not depend on the order of the
    // command-line flags.
    images.sort_by_key(|image| image.architecture().name());
    let [first, _, ..] = images.as_slice() else {
        return Ok(images.iter().map(Artifact::from).collect());
    };
    let (repository, tag) = (first.artifact().name(), first.artifact().tag());
    let mut artifacts: Vec<Artifact> = Vec::new();
    let mut manifests: Vec<Value> = Vec::new();
    for image in &images {
        let architecture = image.architecture().name();
        let tag = format!("{tag}-{architecture}");
        snafu::ensure!(
            artifacts.iter().all(|other| other.tag() != tag),
            DuplicateArchitectureSnafu {
                repository,
                architecture
            }
        );
        artifacts.push(Artifact::from(image).with_tag(tag));
        manifests.push(image.descriptor());
    }
    let index = json!({
        "schemaVersion": 2,
        "mediaType": OCI_IMAGE_INDEX_MEDIA_TYPE,
        "manifests": manifests,
    });
    let index = Blob::new(OCI_IMAGE_INDEX_MEDIA_TYPE, index.to_string().into_bytes());
    artifacts.push(Artifact::index(repository, tag, index));
    Ok(artifacts)
}
