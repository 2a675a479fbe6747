//! Packages Helm charts and container images, pushes them to an OCI registry, and signs them.
//!
//! The output is reproducible: the same input gives the same bytes and OCI digest. It does not
//! depend on the clock, on randomness or on hash map order. The only time in it is a [`Timestamp`]
//! from the caller.
//!
//! The main types, in the order of the data flow:
//!
//! - [`Package::new`] builds a chart archive from files in memory, and [`Image::new`] builds an
//!   image from static binaries.
//! - [`Artifact::from`] converts either into an OCI manifest and its blobs.
//! - [`Registry::push`] uploads an artifact, and [`Registry::sign`] adds a cosign signature.
//!
//! Without a registry, [`Image::archive`] exports an image for import on the nodes, and an
//! [`Index`] lists chart archives for a plain web server.
//!
//! Start reading at `package.rs`, then `registry.rs`.

mod archive;
mod artifact;
mod authorities;
mod authorization;
mod connection;
mod credentials;
mod image;
mod index;
mod metadata;
mod multi_arch;
mod package;
mod progress;
mod registry;
mod signature;
mod timestamp;
mod yaml;

pub use crate::artifact::{Artifact, Blob};
pub use crate::authorities::{CaCertificates, Error as AuthoritiesError};
pub use crate::authorization::Error as AuthorizationError;
pub use crate::connection::{ConnectionSettings, NoResponseError, Protocol};
pub use crate::credentials::{
    Credentials, CredentialsSource, Error as CredentialsError, without_line_end,
};
pub use crate::image::{
    Architecture, Binaries, Error as ImageError, Image, POD_PROGRAM, PublishedProgram,
};
pub use crate::index::{Error as IndexError, Index, RepositoryBaseUrl};
pub use crate::metadata::{Dependency, Error as MetadataError, Maintainer, Metadata};
pub use crate::multi_arch::{DuplicateArchitecture, image_artifacts};
pub use crate::package::{Error as PackageError, Package};
pub use crate::progress::{ProgressBars, ProgressLines, PushProgressReporter};
pub use crate::registry::{
    Destination, Error as RegistryError, ImageName, OverwritePolicy, PushOutcome, PushResult,
    Registry, TagState,
};
pub use crate::signature::{Error as SignatureError, SigningKey};
pub use crate::timestamp::{Error as TimestampError, Timestamp};
