//! The OCI registry client: destinations, pushing and signing (OCI distribution specification 1.1).

mod destination;
mod error;
mod tag;

use std::sync::Arc;

use futures_util::stream;
use http::HeaderValue;
use oci_client::errors::{OciDistributionError, OciErrorCode};
use oci_client::manifest::OCI_IMAGE_MEDIA_TYPE;
use oci_client::secrets::RegistryAuth;
use oci_client::token_cache::RegistryTokenType;
use oci_client::{Client, Reference, RegistryOperation};
use snafu::ResultExt;
use tokio::time::Instant;

pub use self::destination::{Destination, ImageName};
pub use self::error::Error;
use self::error::{ClientSnafu, LostSnafu, SignaturesSnafu};
pub use self::tag::{OverwritePolicy, PushOutcome, PushResult, TagState};
use crate::artifact::digest;
use crate::authorization::{Authorizer, RequestAuth};
use crate::connection::NoResponseError;
use crate::credentials::CredentialsSource;
use crate::signature::{SigningKey, signatures_tag};
use crate::{Artifact, Blob, ConnectionSettings, PushProgressReporter};

/// The chunk size of an upload stream. Progress is reported once per chunk.
const PIECE_BYTES: usize = 64 * 1024;

/// A client that pushes artifacts to one [`Destination`].
pub struct Registry {
    connection: ConnectionSettings,
    authorizer: Authorizer,
    destination: Destination,
}

impl Registry {
    /// Creates the client without contacting the registry.
    ///
    /// # Errors
    /// When the system's trusted certificates cannot be loaded.
    pub fn new(
        destination: Destination,
        connection: ConnectionSettings,
        login: CredentialsSource,
    ) -> Result<Self, Error> {
        let registry = destination.registry();
        // Docker Hub's API has a different hostname than its image references.
        let reference = Reference::with_tag(registry.to_owned(), String::new(), String::new());
        let authorizer = Authorizer::new(&connection, reference.resolve_registry(), login)
            .map_err(OciDistributionError::from)
            .context(ClientSnafu { registry })?;
        Ok(Self {
            connection,
            authorizer,
            destination,
        })
    }

    /// Where artifacts are pushed.
    #[must_use]
    pub fn destination(&self) -> &Destination {
        &self.destination
    }

    /// Looks up the artifact's tag, and compares it with the artifact.
    ///
    /// # Errors
    /// When the registry does not respond, or denies read access.
    pub async fn standing(&self, artifact: &Artifact) -> Result<TagState, Error> {
        self.session(artifact).await?.standing().await
    }

    /// Pushes an artifact, unless its tag already points to the same manifest.
    ///
    /// Blobs that the registry already has are skipped. The manifest is uploaded last, so an
    /// interrupted push creates no tag.
    ///
    /// Checking and writing the tag are separate requests, because the protocol has no conditional
    /// write. The tag is read back afterwards to detect a concurrent push.
    ///
    /// # Errors
    /// When the tag has different content and `existing` is `Keep`, the registry does not respond
    /// or rejects a request, or another client pushed the same tag concurrently.
    pub async fn push(
        &self,
        artifact: &Artifact,
        existing: OverwritePolicy,
        progress: &Arc<dyn PushProgressReporter>,
    ) -> Result<PushResult, Error> {
        let mut session = self.session(artifact).await?;
        let outcome = match (session.standing().await?, existing) {
            // A registry policy blocks reading the tag, so `Same` only means that this manifest was
            // pushed at some time. The tag may have been overwritten since, so push again.
            (TagState::Same, OverwritePolicy::Replace)
                if session.look_up(&session.reference).await?.is_none() =>
            {
                PushOutcome::Replaced
            }
            (TagState::Same, _) => PushOutcome::Unchanged,
            (TagState::Absent, _) => PushOutcome::Created,
            (TagState::Different { .. }, OverwritePolicy::Replace) => PushOutcome::Replaced,
            (TagState::Different { digest }, OverwritePolicy::Keep) => {
                return Err(Error::taken(&self.destination, artifact, digest));
            }
        };
        if outcome != PushOutcome::Unchanged {
            session.push(progress).await?;
        }
        Ok(PushResult {
            reference: self.destination.reference(artifact),
            digest: artifact.manifest().digest().to_owned(),
            outcome,
        })
    }

    /// Checks that the tag points to the pushed artifact. A registry that requires signatures
    /// reveals the tag only after [`Self::sign`].
    ///
    /// # Errors
    /// When the tag is missing or points to another manifest, or the registry does not respond.
    pub async fn verify(&self, artifact: &Artifact) -> Result<(), Error> {
        self.session(artifact).await?.verify().await
    }

    /// Signs a pushed artifact. Other signatures are kept, and an identical one is not added again.
    ///
    /// # Errors
    /// When the registry does not respond or rejects a request, the signature tag holds other
    /// content, or another client signed the same artifact concurrently.
    pub async fn sign(
        &self,
        artifact: &Artifact,
        key: &SigningKey,
        progress: &Arc<dyn PushProgressReporter>,
    ) -> Result<PushResult, Error> {
        let tag = signatures_tag(artifact);
        let reference = self.destination.tagged(artifact, &tag);
        let present = self.session(artifact).await?.manifest(&tag).await?;
        let repository = format!(
            "{}/{}",
            self.destination.registry(),
            self.destination.repository(artifact)
        );
        let signatures = key
            .sign(artifact, &repository, present.as_deref())
            .context(SignaturesSnafu {
                reference: &reference,
            })?;
        match (signatures, present) {
            // Replacing the signature tag is safe: the new manifest keeps the existing signatures.
            (Some(signatures), _) => {
                self.push(&signatures, OverwritePolicy::Replace, progress)
                    .await
            }
            (None, present) => Ok(PushResult {
                reference,
                digest: digest(&present.unwrap_or_default()),
                outcome: PushOutcome::Unchanged,
            }),
        }
    }

    /// Authenticates for the artifact's repository, and creates a client with the result.
    async fn session<'a>(&'a self, artifact: &'a Artifact) -> Result<RepositorySession<'a>, Error> {
        let registry = self.destination.registry();
        let repository = self.destination.repository(artifact);
        let client = Client::try_from(self.connection.registry_client())
            .context(ClientSnafu { registry })?;
        let reference = Reference::with_tag(
            registry.to_owned(),
            repository.clone(),
            artifact.tag().to_owned(),
        );
        let mut renew = None;
        let authentication = match self.authorizer.authenticate(&repository).await? {
            RequestAuth::Bearer { token, renew: when } => {
                renew = Some(when);
                RegistryAuth::Bearer(token)
            }
            RequestAuth::Basic { user, password } => {
                // Put the password directly into the OCI client's token cache. If it were passed as
                // `RegistryAuth::Basic`, the client would request the authentication challenge
                // again, and send the password to an unvalidated URL.
                for operation in [RegistryOperation::Pull, RegistryOperation::Push] {
                    let proof = RegistryTokenType::Basic(user.clone(), password.clone());
                    client.tokens.insert(&reference, operation, proof).await;
                }
                RegistryAuth::Anonymous
            }
            RequestAuth::None => RegistryAuth::Anonymous,
        };
        client
            .store_auth_if_needed(reference.resolve_registry(), &authentication)
            .await;
        Ok(RepositorySession {
            registry: self,
            artifact,
            client,
            authentication,
            reference,
            renew,
        })
    }
}

/// A client that may pull from and push to the repository of one artifact.
struct RepositorySession<'a> {
    registry: &'a Registry,
    artifact: &'a Artifact,
    client: Client,
    authentication: RegistryAuth,
    reference: Reference,
    renew: Option<Instant>,
}

impl RepositorySession<'_> {
    /// Renews the token when that is due, so that it does not expire during a slow upload.
    async fn refresh(&mut self) -> Result<(), Error> {
        if self.renew.is_some_and(|when| Instant::now() >= when) {
            *self = self.registry.session(self.artifact).await?;
        }
        Ok(())
    }

    /// Compares the tag with the artifact, even if a registry policy blocks reading the tag.
    async fn standing(&self) -> Result<TagState, Error> {
        if let Some(standing) = self.look_up(&self.reference).await? {
            return Ok(standing);
        }
        // A registry policy blocks reading the tag, so look up the artifact's manifest by digest.
        // If the manifest exists and is blocked too, it was pushed with this tag, because a
        // manifest contains the version that its tag is derived from.
        let digest = self.artifact.manifest().digest().to_owned();
        let ours = self.reference.clone_with_digest(digest);
        Ok(match self.look_up(&ours).await? {
            None => TagState::Same,
            Some(_) => TagState::Different {
                digest: "(hidden by the registry's policy)".to_owned(),
            },
        })
    }

    /// Returns `None` if the manifest exists but a policy blocks it, as Harbor does for unsigned or unscanned artifacts.
    async fn look_up(&self, reference: &Reference) -> Result<Option<TagState>, Error> {
        let asked = self
            .client
            .fetch_manifest_digest(reference, &self.authentication);
        match asked.await {
            Ok(digest) if digest == self.artifact.manifest().digest() => Ok(Some(TagState::Same)),
            Ok(digest) => Ok(Some(TagState::Different { digest })),
            Err(error) if is_blocked(&error) => Ok(None),
            Err(error) if is_absent(&error) => Ok(Some(TagState::Absent)),
            Err(error) => Err(self.failure("look up the tag", error)),
        }
    }

    /// Fetches the manifest of another tag in the repository, if the tag exists.
    async fn manifest(&self, tag: &str) -> Result<Option<Vec<u8>>, Error> {
        let reference = Reference::with_tag(
            self.reference.registry().to_owned(),
            self.reference.repository().to_owned(),
            tag.to_owned(),
        );
        let pulled = self.client.pull_manifest_raw(
            &reference,
            &self.authentication,
            &[OCI_IMAGE_MEDIA_TYPE],
        );
        match pulled.await {
            Ok((bytes, _)) => Ok(Some(bytes.to_vec())),
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) => Err(self.failure("fetch the signatures", error)),
        }
    }

    /// Uploads the artifact, then verifies its tag.
    async fn push(&mut self, progress: &Arc<dyn PushProgressReporter>) -> Result<(), Error> {
        let artifact = self.artifact;
        let reference = self.registry.destination.reference(artifact);
        let blobs = artifact.blobs();
        let total: usize = blobs.iter().map(|blob| blob.bytes().len()).sum();
        progress.begin(&reference, total as u64);
        let result = self.send(&blobs, progress).await;
        progress.end();
        result?;
        self.verify().await
    }

    /// Checks that the tag points to this artifact.
    async fn verify(&mut self) -> Result<(), Error> {
        let artifact = self.artifact;
        let reference = self.registry.destination.reference(artifact);
        self.refresh().await?;
        let present = match self.standing().await? {
            TagState::Same => return Ok(()),
            TagState::Absent => "nothing".to_owned(),
            TagState::Different { digest } => digest,
        };
        let wanted = artifact.manifest().digest();
        LostSnafu {
            reference,
            present,
            wanted,
        }
        .fail()
    }

    async fn send(
        &mut self,
        blobs: &[&Blob],
        progress: &Arc<dyn PushProgressReporter>,
    ) -> Result<(), Error> {
        for blob in blobs {
            self.refresh().await?;
            let size = blob.bytes().len() as u64;
            let present = self
                .client
                .blob_exists(&self.reference, blob.digest())
                .await
                .map_err(|error| self.failure("look up a blob", error))?;
            if present {
                progress.advance(size);
                continue;
            }
            let pieces: Vec<Vec<u8>> = blob
                .bytes()
                .chunks(PIECE_BYTES)
                .map(<[u8]>::to_vec)
                .collect();
            let watcher = Arc::clone(progress);
            let pieces = stream::iter(pieces.into_iter().map(move |piece| {
                watcher.advance(piece.len() as u64);
                Ok(piece.into())
            }));
            self.client
                .push_blob_stream(&self.reference, pieces, blob.digest(), Some(size))
                .await
                .map_err(|error| self.failure("push a blob", error))?;
        }
        self.refresh().await?;
        self.client
            .push_manifest_raw(
                &self.reference,
                self.artifact.manifest().bytes().to_vec(),
                HeaderValue::from_static(self.artifact.manifest().media_type()),
            )
            .await
            .map_err(|error| self.failure("push the manifest", error))?;
        Ok(())
    }

    /// Classifies a failed request as a connection error, an access denial or another failure.
    fn failure(&self, action: &'static str, source: OciDistributionError) -> Error {
        let destination = &self.registry.destination;
        let reference = destination.reference(self.artifact);
        let refused_status = |error: &reqwest::Error| {
            error
                .status()
                .is_some_and(|status| matches!(status.as_u16(), 401 | 403))
        };
        match source {
            OciDistributionError::RequestError(error) if error.status().is_none() => {
                NoResponseError::new(
                    format!("registry {}", destination.registry()),
                    self.registry.connection.protocol(),
                    error.without_url(),
                )
                .into()
            }
            OciDistributionError::UnauthorizedError { .. }
            | OciDistributionError::AuthenticationFailure(_)
            | OciDistributionError::ServerError {
                code: 401 | 403, ..
            } => self.unauthorized(reference, source),
            OciDistributionError::RequestError(ref error) if refused_status(error) => {
                self.unauthorized(reference, source)
            }
            _ => Error::Refused {
                reference,
                action,
                source: Box::new(source),
            },
        }
    }

    fn unauthorized(&self, reference: String, source: OciDistributionError) -> Error {
        Error::Unauthorized {
            reference,
            who: self.registry.authorizer.who(),
            advice: self.registry.authorizer.advice(),
            source: Box::new(source),
        }
    }
}

/// Whether the error means that the tag or the repository does not exist.
fn is_absent(error: &OciDistributionError) -> bool {
    match error {
        OciDistributionError::ImageManifestNotFoundError(_)
        | OciDistributionError::ServerError { code: 404, .. } => true,
        OciDistributionError::RegistryError { envelope, .. } => {
            envelope.errors.iter().any(|error| {
                matches!(
                    error.code,
                    OciErrorCode::ManifestUnknown
                        | OciErrorCode::NameUnknown
                        | OciErrorCode::NotFound
                )
            })
        }
        _ => false,
    }
}

/// Whether a project policy denied the read. Harbor returns 412 with its own error code.
fn is_blocked(error: &OciDistributionError) -> bool {
    match error {
        OciDistributionError::ServerError { code, .. } => *code == 412,
        OciDistributionError::RegistryError { envelope, .. } => envelope.errors.iter().any(|error| {
            matches!(&error.code, OciErrorCode::Other(code) if code == "PROJECTPOLICYVIOLATION")
        }),
        _ => false,
    }
}
