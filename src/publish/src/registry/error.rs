//! The errors of parsing a destination and of registry requests.

use oci_client::errors::OciDistributionError;
use snafu::Snafu;

use crate::authorization;
use crate::connection::{NoResponseError, causes};
use crate::signature::PresentError;

/// An error while parsing a destination, or while pushing to it.
#[derive(Debug, Snafu)]
#[snafu(visibility(pub(super)))]
pub enum Error {
    /// The destination is not a valid `oci://HOST[:PORT][/PATH]`.
    #[snafu(display(
        "invalid destination `{text}`: {problem}; expected oci://HOST[:PORT][/PATH], such as \
         `oci://registry.example.org/midships`"
    ))]
    Destination {
        /// The rejected destination.
        text: String,
        /// The reason why it was rejected.
        problem: &'static str,
    },
    /// The registry is not a valid `HOST[:PORT]`.
    #[snafu(display(
        "invalid registry `{text}`; expected HOST[:PORT], such as `registry.example.org:5000`"
    ))]
    RegistryName {
        /// The rejected text.
        text: String,
    },
    /// Container runtimes would parse the registry's host as the first segment of a repository.
    #[snafu(display(
        "nodes would resolve `{registry}` as a path on their default registry; use `localhost` or a lowercase hostname with a dot or port in the destination or --pull-registry"
    ))]
    NotForNodes {
        /// Host and port of the registry.
        registry: String,
    },
    /// The HTTP client cannot be created.
    #[snafu(display(
        "registry {registry}: unable to create the HTTP client: {}",
        causes(source)
    ))]
    Client {
        /// Host and port of the registry.
        registry: String,
        /// The client library's error.
        #[snafu(source(from(OciDistributionError, Box::new)))]
        source: Box<OciDistributionError>,
    },
    /// The registry did not respond.
    #[snafu(transparent)]
    NoAnswer {
        /// The connection error.
        source: NoResponseError,
    },
    /// Authentication to the registry failed.
    #[snafu(transparent)]
    Authorization {
        /// The error from the challenge or the token request.
        source: authorization::Error,
    },
    /// The registry denied a request with status 401 or 403.
    #[snafu(display(
        "{reference}: push access denied for {who}: {}; {advice}",
        causes(source)
    ))]
    Unauthorized {
        /// `HOST/PATH/NAME:TAG` of the artifact.
        reference: String,
        /// Description of the client, such as its username.
        who: String,
        /// A hint on how to get access.
        advice: &'static str,
        /// The registry's error response.
        #[snafu(source(from(OciDistributionError, Box::new)))]
        source: Box<OciDistributionError>,
    },
    /// A request failed for a reason other than authorization.
    #[snafu(display("{reference}: unable to {action}: {}", causes(source)))]
    Refused {
        /// `HOST/PATH/NAME:TAG` of the artifact.
        reference: String,
        /// The action that failed, such as `push a blob`.
        action: &'static str,
        /// The registry's error response.
        #[snafu(source(from(OciDistributionError, Box::new)))]
        source: Box<OciDistributionError>,
    },
    /// The signature tag exists, but does not point to a signature manifest.
    #[snafu(display("{reference}: {source}"))]
    Signatures {
        /// `HOST/PATH/NAME:TAG` of the signatures.
        reference: String,
        /// The error from parsing the existing manifest.
        source: PresentError,
    },
    /// The tag already exists with different content.
    #[snafu(display(
        "{reference}: the tag already exists with digest {present}, but the new digest is {wanted}; published versions are immutable: bump the version, or pass --force to replace it"
    ))]
    Taken {
        /// `HOST/PATH/NAME:TAG` of the artifact.
        reference: String,
        /// Digest of the manifest in the registry.
        present: String,
        /// Digest of the manifest to push.
        wanted: String,
    },
    /// After the push, the tag does not point to the pushed manifest.
    #[snafu(display(
        "{reference}: pushed {wanted}, but the registry now reports {present}; check for a concurrent push to the same tag"
    ))]
    Lost {
        /// `HOST/PATH/NAME:TAG` of the artifact.
        reference: String,
        /// Digest of the manifest in the registry, or `nothing` if the tag is missing.
        present: String,
        /// Digest of the pushed manifest.
        wanted: String,
    },
}
