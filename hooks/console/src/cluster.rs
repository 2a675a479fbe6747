//! Kubernetes API requests. Each carries the caller's token, so the caller's RBAC permissions apply.

use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::time::Duration;

use axum::http::{Request, Response, StatusCode, Uri, header};
use futures::future::BoxFuture;
use http_body_util::{BodyExt, Limited};
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use k8s_openapi::api::authorization::v1::{
    ResourceAttributes, SelfSubjectAccessReview, SelfSubjectRulesReview,
};
use kube::client::{Body, Connection};
use kube::config::Config;
use midships_client_kubernetes::Transport;
use midships_client_kubernetes::caller::resources;
use midships_client_kubernetes::{Client, ResourceApi};
use midships_questions_releases::{Api, UserFacingError};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use snafu::{ResultExt, Snafu};

use crate::caller::CallerToken;
use crate::problem::{ProblemDetails, Result};

/// How long a call may take, connecting included.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of characters that are quoted from an error message of the API server.
const LONGEST_MESSAGE: usize = 500;

/// Why no client for the API server can be created.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The address is not a valid URI.
    #[snafu(display(
        "invalid Kubernetes API address `{address}`: {source}; run the console in a pod, or set --api-server"
    ))]
    Address {
        /// The configured address.
        address: String,
        /// The parse error.
        source: axum::http::uri::InvalidUri,
    },
    /// The CA certificates cannot be read.
    #[snafu(display(
        "cannot read the Kubernetes API CA certificate from `{}`: {source}; set --api-server-ca to a PEM file", path.display()
    ))]
    Authorities {
        /// The path of the CA file.
        path: PathBuf,
        /// The I/O or parse error.
        source: rustls::pki_types::pem::Error,
    },
    /// `kube` rejects the configuration, usually because of the CA certificates.
    #[snafu(display("cannot create a client for the Kubernetes API at {address}: {source}"))]
    Client {
        /// The API server's address.
        address: String,
        /// The error from `kube`.
        source: kube::Error,
    },
}

/// A Kubernetes API client that has no credentials of its own.
#[derive(Clone)]
pub struct KubernetesConnection {
    client: kube::Client,
    /// The cluster's name, if the console shows several Kubernetes clusters.
    name: Option<String>,
    is_remote: bool,
}

impl Debug for KubernetesConnection {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Cluster")
    }
}

impl KubernetesConnection {
    /// Creates a client for the API server at `address`, which trusts the CA certificates in the PEM file `authorities`.
    ///
    /// # Errors
    /// When the address or the CA certificates are invalid.
    pub fn new(address: &str, authorities: &Path) -> Result<Self, Error> {
        let uri: Uri = address.parse().context(AddressSnafu { address })?;
        // Read the file here, because `kube` would add the system's CA certificates, and a scratch image has none.
        let read = CertificateDer::pem_file_iter(authorities)
            .and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let read = read.context(AuthoritiesSnafu { path: authorities })?;
        let read = read.iter().map(|certificate| certificate.to_vec());
        Self::trusting(uri, read.collect())
    }

    /// Like [`Self::new`], with CA certificates in DER format.
    pub(crate) fn trusting(uri: Uri, authorities: Vec<Vec<u8>>) -> Result<Self, Error> {
        let address = uri.to_string();
        // Start from an empty configuration, so that neither the environment nor a mounted ServiceAccount token is used.
        let mut configuration = Config::new(uri);
        configuration.root_cert = Some(authorities);
        configuration.connect_timeout = Some(TIMEOUT);
        configuration.read_timeout = None;
        configuration.write_timeout = None;
        configuration.default_retry = false;
        let client = kube::Client::try_from(configuration).context(ClientSnafu { address })?;
        Ok(Self {
            client,
            name: None,
            is_remote: false,
        })
    }

    /// Names this cluster as one of several that the console shows. The pods of a remote cluster
    /// are reached only through its API server.
    pub(crate) fn named(self, name: &str, is_remote: bool) -> Self {
        Self {
            name: Some(name.to_owned()),
            is_remote,
            ..self
        }
    }

    /// Binds the client to a caller's token.
    #[must_use]
    pub(crate) fn asked_by<'a>(&'a self, caller: &'a CallerToken) -> CallerApi<'a> {
        CallerApi {
            cluster: self,
            caller,
        }
    }

    /// Sends a request with the caller's token, and returns the response with a streaming body. `object` names the target in
    /// errors.
    ///
    /// # Errors
    /// When the request fails or times out, or the response has an error status.
    pub(crate) async fn send(
        &self,
        caller: &CallerToken,
        object: &str,
        request: Request<Vec<u8>>,
    ) -> Result<Response<Body>> {
        let (mut parts, body) = request.into_parts();
        parts
            .headers
            .insert(header::AUTHORIZATION, caller.authorization());
        let request = Request::from_parts(parts, Body::from(body));
        let answer = tokio::time::timeout(TIMEOUT, self.client.send(request)).await;
        let answer = answer
            .map_err(|_| timeout_problem(object))?
            .map_err(|error| unreachable_problem(object, &error))?;
        if answer.status().is_success() {
            return Ok(answer);
        }
        let status = answer.status();
        let told = tokio::time::timeout(TIMEOUT, answer.into_body().collect()).await;
        let told = told.ok().and_then(std::result::Result::ok);
        let told = told
            .map(http_body_util::Collected::to_bytes)
            .unwrap_or_default();
        Err(refused(object, status, &told))
    }

    /// Opens a WebSocket connection for a caller.
    pub(crate) async fn connect(
        &self,
        caller: &CallerToken,
        object: &str,
        mut request: Request<Vec<u8>>,
    ) -> Result<Connection> {
        request
            .headers_mut()
            .insert(header::AUTHORIZATION, caller.authorization());
        let connected = tokio::time::timeout(TIMEOUT, self.client.connect(request)).await;
        connected
            .map_err(|_| timeout_problem(object))?
            .map_err(|error| match error {
                kube::Error::Api(status) => refused(
                    object,
                    StatusCode::from_u16(status.code).unwrap_or(StatusCode::BAD_GATEWAY),
                    &serde_json::to_vec(&status).unwrap_or_default(),
                ),
                error => unreachable_problem(object, &error),
            })
    }

    /// Sends a request with the caller's token, and deserializes the returned object or list.
    ///
    /// # Errors
    /// When the request fails or times out, or the response has an error status or cannot be parsed.
    pub(crate) async fn ask<T: DeserializeOwned>(
        &self,
        caller: &CallerToken,
        object: &str,
        request: Request<Vec<u8>>,
    ) -> Result<T> {
        let answer = self.send(caller, object, request).await?;
        let body = tokio::time::timeout(TIMEOUT, answer.into_body().collect()).await;
        let body = body
            .map_err(|_| timeout_problem(object))?
            .map_err(|error| unreachable_problem(object, &error))?;
        serde_json::from_slice(&body.to_bytes())
            .map_err(|error| unreachable_problem(object, &error))
    }

    /// Returns the caller's user name from a `SelfSubjectReview`. This authenticates requests that make no other API call.
    ///
    /// # Errors
    /// When the token is rejected or anonymous, or the API server does not respond.
    pub(crate) async fn identify(&self, caller: &CallerToken) -> Result<String> {
        let api = self.asked_by(caller);
        let reviews = resources(&api, None).about("SelfSubjectReview");
        let review = reviews.create(&SelfSubjectReview::default()).await?;
        let user = review.status.and_then(|status| status.user_info);
        // An anonymous caller has no identity to which RBAC permissions could apply.
        user.and_then(|user| user.username)
            .filter(|name| name != "system:anonymous")
            .ok_or_else(|| {
                ProblemDetails::new(
                    StatusCode::UNAUTHORIZED,
                    "anonymous access is not allowed; sign in with a user or \
                                                                   ServiceAccount token",
                )
            })
    }

    /// Returns the caller's RBAC permissions in a namespace, as a string that is equal for callers with equal permissions.
    ///
    /// # Errors
    /// When the token is rejected, or the API server does not respond.
    pub(crate) async fn rights(&self, caller: &CallerToken, namespace: &str) -> Result<String> {
        let api = self.asked_by(caller);
        let mut review = SelfSubjectRulesReview::default();
        review.spec.namespace = Some(namespace.to_owned());
        let reviews = resources(&api, None).about("SelfSubjectRulesReview");
        Ok(permissions_key(reviews.create(&review).await?, caller))
    }

    /// Whether the caller may make a request.
    ///
    /// # Errors
    /// When the token is rejected, or the API server does not respond.
    pub(crate) async fn allows(
        &self,
        caller: &CallerToken,
        request: ResourceAttributes,
    ) -> Result<bool> {
        let api = self.asked_by(caller);
        let mut review = SelfSubjectAccessReview::default();
        review.spec.resource_attributes = Some(request);
        let reviews = resources(&api, None).about("SelfSubjectAccessReview");
        Ok(reviews
            .create(&review)
            .await?
            .status
            .is_some_and(|it| it.allowed))
    }

    /// Creates an object with the caller's token.
    ///
    /// # Errors
    /// When the object already exists, the caller lacks permission, or the API server does not respond.
    pub(crate) async fn create<T: Serialize + DeserializeOwned>(
        &self,
        caller: &CallerToken,
        path: &str,
        object: &str,
        content: &T,
    ) -> Result<T> {
        let api = self.asked_by(caller);
        Ok(ResourceApi::at(&api, path, "")
            .about(object)
            .create(content)
            .await?)
    }

    /// Deletes an object with the caller's token, if its UID still matches. Its dependents are deleted in the background.
    ///
    /// # Errors
    /// When the caller lacks permission, the UID differs, or the API server does not respond. An already deleted object is not an
    /// error.
    pub(crate) async fn delete(
        &self,
        caller: &CallerToken,
        path: &str,
        name: &str,
        uid: &str,
    ) -> Result<()> {
        let api = self.asked_by(caller);
        let objects = ResourceApi::<(), _>::at(&api, path, "").about(name);
        Ok(objects.delete_by_uid(name, Some(uid)).await?)
    }

    /// Applies a merge patch with the caller's token. Include `metadata.uid` in `change`, so that a recreated object is not
    /// patched.
    ///
    /// # Errors
    /// When the caller lacks permission, the UID differs, or the API server does not respond.
    pub(crate) async fn patch(
        &self,
        caller: &CallerToken,
        path: &str,
        name: &str,
        change: &serde_json::Value,
    ) -> Result<()> {
        let api = self.asked_by(caller);
        let objects = ResourceApi::<(), _>::at(&api, path, "").about(name);
        Ok(objects.merge(name, change.clone()).await?)
    }
}

/// Builds a string that is equal for callers with equal RBAC permissions, from the sorted rules of a `SelfSubjectRulesReview`.
/// If the rule list is incomplete, the token's digest is appended, so that the string matches no other caller.
fn permissions_key(review: SelfSubjectRulesReview, caller: &CallerToken) -> String {
    let status = review.status.unwrap_or_default();
    let rules = status.resource_rules.iter();
    let mut rules: Vec<String> = rules.map(|rule| format!("{rule:?}")).collect();
    rules.sort_unstable();
    if status.incomplete {
        let own = ring::digest::digest(&ring::digest::SHA256, caller.authorization().as_bytes());
        rules.push(format!("{own:?}"));
    }
    rules.concat()
}

/// A Kubernetes API client that sends one caller's token. It implements the [`Api`] trait, through
/// which release queries read the cluster.
#[derive(Debug)]
pub(crate) struct CallerApi<'a> {
    cluster: &'a KubernetesConnection,
    caller: &'a CallerToken,
}

impl Transport<UserFacingError> for CallerApi<'_> {
    fn send<'a>(
        &'a self,
        object: &'a str,
        request: Request<Vec<u8>>,
    ) -> BoxFuture<'a, Result<Vec<u8>, UserFacingError>> {
        Box::pin(async move {
            let answer = self
                .cluster
                .ask::<Box<RawValue>>(self.caller, object, request)
                .await;
            let body = answer.map_err(|ProblemDetails { status, detail, .. }| UserFacingError {
                status,
                detail,
            })?;
            Ok(Box::<str>::from(body).into_boxed_bytes().into())
        })
    }
}

impl Api for CallerApi<'_> {
    fn client(&self, namespace: &str) -> Option<Client> {
        let (shared, authorization) = (self.cluster.client.clone(), self.caller.authorization());
        let signed = tower::service_fn(move |mut request: Request<Body>| {
            request
                .headers_mut()
                .insert(header::AUTHORIZATION, authorization.clone());
            let shared = shared.clone();
            async move { shared.send(request).await }
        });
        Some(Client::over(
            kube::Client::new(signed, namespace),
            namespace,
        ))
    }

    fn is_remote(&self) -> bool {
        self.cluster.is_remote
    }

    fn context(&self) -> Option<&str> {
        self.cluster.name.as_deref()
    }
}

/// Reads a whole response body as text, replacing invalid UTF-8.
///
/// # Errors
/// When reading fails or times out.
pub(crate) async fn text(answer: Response<Body>) -> Result<String> {
    let text = bytes(answer, usize::MAX).await?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}

/// Reads a whole response body of at most `most` bytes.
///
/// # Errors
/// When reading fails or times out, or the body is too long.
pub(crate) async fn bytes(answer: Response<Body>, most: usize) -> Result<Vec<u8>> {
    let object = "container log";
    let body = Limited::new(answer.into_body(), most).collect();
    let body = tokio::time::timeout(TIMEOUT, body).await;
    let body = body.map_err(|_| timeout_problem(object))?;
    let body = body.map_err(|error| unreachable_problem(object, &*error))?;
    Ok(body.to_bytes().to_vec())
}

fn timeout_problem(object: &str) -> ProblemDetails {
    let seconds = TIMEOUT.as_secs();
    let detail =
        format!("{object}: the Kubernetes API did not respond within {seconds} s; try again");
    ProblemDetails::new(StatusCode::GATEWAY_TIMEOUT, detail)
}

fn unreachable_problem(object: &str, error: &(dyn std::error::Error + 'static)) -> ProblemDetails {
    // Use the innermost error. The errors that wrap it only name layers of the HTTP library.
    let mut cause = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    let detail = format!("{object}: Kubernetes API request failed: {cause}");
    ProblemDetails::new(StatusCode::BAD_GATEWAY, detail)
}

/// Converts an error response of the API server. Statuses that the caller cannot act on become 502 Bad Gateway.
fn refused(object: &str, status: StatusCode, told: &[u8]) -> ProblemDetails {
    let told: Option<kube::core::Status> = serde_json::from_slice(told).ok();
    let message = told.map_or_else(String::new, |told| told.message);
    let message: String = message.chars().take(LONGEST_MESSAGE).collect();
    match status {
        StatusCode::UNAUTHORIZED => ProblemDetails::new(
            status,
            "the Kubernetes API rejected the token, which may have expired; sign in with a new token",
        ),
        StatusCode::FORBIDDEN
        | StatusCode::NOT_FOUND
        | StatusCode::CONFLICT
        | StatusCode::TOO_MANY_REQUESTS => {
            ProblemDetails::new(status, format!("{object}: {message}"))
        }
        StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY => {
            ProblemDetails::new(StatusCode::BAD_REQUEST, format!("{object}: {message}"))
        }
        _ => ProblemDetails::new(
            StatusCode::BAD_GATEWAY,
            format!("{object}: the Kubernetes API returned {status}: {message}"),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_api_server_refuses_is_told_with_its_status() {
        let told = br#"{"kind":"Status","status":"Failure","message":"pods is forbidden","reason":"Forbidden","code":403}"#;
        for (status, expected) in [
            (StatusCode::FORBIDDEN, (403, "pods: pods is forbidden")),
            (
                StatusCode::UNPROCESSABLE_ENTITY,
                (400, "pods: pods is forbidden"),
            ),
            (
                StatusCode::INTERNAL_SERVER_ERROR,
                (
                    502,
                    "pods: the Kubernetes API returned 500 Internal Server Error: pods is forbidden",
                ),
            ),
        ] {
            let problem = refused("pods", status, told);
            assert_eq!((problem.status, problem.detail.as_str()), expected);
        }
        assert_eq!(refused("pods", StatusCode::UNAUTHORIZED, b"x").status, 401);
    }
}
