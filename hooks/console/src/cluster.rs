//! Calls to the Kubernetes API, each with the token of whoever asked this server: what the caller may not do is not done.

use std::fmt::Debug;
use std::path::{Path, PathBuf};
use std::time::Duration;

use axum::http::{Request, Response, StatusCode, Uri, header};
use http_body_util::{BodyExt, Limited};
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use k8s_openapi::api::authorization::v1::SelfSubjectRulesReview;
use kube::client::{Body, Connection};
use kube::config::Config;
use midships_client_kubernetes::caller::resources;
use midships_client_kubernetes::{Client, Resources};
use midships_questions_releases::{Api, Refusal};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde::Serialize;
use serde::de::DeserializeOwned;
use snafu::{ResultExt, Snafu};

use crate::caller::Caller;
use crate::problem::{Problem, Result};

/// How long a call may take, connecting included.
const TIMEOUT: Duration = Duration::from_secs(10);

/// How much of an answer's explanation is repeated.
const LONGEST_MESSAGE: usize = 500;

/// Why the API server cannot be called at all.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The address is none.
    #[snafu(display(
        "invalid Kubernetes API address `{address}`: {source}; run the console in a pod, or set --api-server"
    ))]
    Address {
        /// What was given.
        address: String,
        /// What is wrong with it.
        source: axum::http::uri::InvalidUri,
    },
    /// There are no authorities to believe.
    #[snafu(display(
        "cannot read the Kubernetes API CA certificate from `{}`: {source}; set --api-server-ca to a PEM file", path.display()
    ))]
    Authorities {
        /// The file.
        path: PathBuf,
        /// Why.
        source: rustls::pki_types::pem::Error,
    },
    /// The library refuses the configuration, most often because of the certificate authorities.
    #[snafu(display("cannot create a client for the Kubernetes API at {address}: {source}"))]
    Client {
        /// The address.
        address: String,
        /// Why.
        source: kube::Error,
    },
}

/// The Kubernetes API, without any credentials of this server's own.
#[derive(Clone)]
pub struct Cluster {
    client: kube::Client,
    /// Its name in a fleet.
    name: Option<String>,
    is_remote: bool,
}

impl Debug for Cluster {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Cluster")
    }
}

impl Cluster {
    /// The API at an address, whose certificate the authorities in a file have signed.
    ///
    /// # Errors
    /// When the address or the authorities cannot be used.
    pub fn new(address: &str, authorities: &Path) -> Result<Self, Error> {
        let uri: Uri = address.parse().context(AddressSnafu { address })?;
        // Read here: the library would add the authorities of the system, of which an image made from scratch has none.
        let read = CertificateDer::pem_file_iter(authorities)
            .and_then(Iterator::collect::<Result<Vec<_>, _>>);
        let read = read.context(AuthoritiesSnafu { path: authorities })?;
        let read = read.iter().map(|certificate| certificate.to_vec());
        Self::trusting(uri, read.collect())
    }

    /// Like [`Self::new`], with CA certificates in DER format.
    pub(crate) fn trusting(uri: Uri, authorities: Vec<Vec<u8>>) -> Result<Self, Error> {
        let address = uri.to_string();
        // Nothing of the environment, and no token that is mounted.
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

    /// The same cluster as a member of a fleet. The pods of a remote one are reached only through its API server.
    pub(crate) fn named(self, name: &str, is_remote: bool) -> Self {
        Self {
            name: Some(name.to_owned()),
            is_remote,
            ..self
        }
    }

    /// The API with the token of a caller.
    #[must_use]
    pub fn asked_by<'a>(&'a self, caller: &'a Caller) -> Asking<'a> {
        Asking {
            cluster: self,
            caller,
        }
    }

    /// Sends a request for a caller and returns what comes while it comes; an answer that says no is a problem.
    ///
    /// # Errors
    /// When there is no answer in time, or it is no.
    pub async fn send(
        &self,
        caller: &Caller,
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
            .map_err(|_| late(object))?
            .map_err(|error| unreached(object, &error))?;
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
        caller: &Caller,
        object: &str,
        mut request: Request<Vec<u8>>,
    ) -> Result<Connection> {
        request
            .headers_mut()
            .insert(header::AUTHORIZATION, caller.authorization());
        let connected = tokio::time::timeout(TIMEOUT, self.client.connect(request)).await;
        connected
            .map_err(|_| late(object))?
            .map_err(|error| match error {
                kube::Error::Api(status) => refused(
                    object,
                    StatusCode::from_u16(status.code).unwrap_or(StatusCode::BAD_GATEWAY),
                    &serde_json::to_vec(&status).unwrap_or_default(),
                ),
                error => unreached(object, &error),
            })
    }

    /// Asks for an object or a list.
    ///
    /// # Errors
    /// When there is no answer in time, it is no, or it cannot be read.
    pub async fn ask<T: DeserializeOwned>(
        &self,
        caller: &Caller,
        object: &str,
        request: Request<Vec<u8>>,
    ) -> Result<T> {
        let answer = self.send(caller, object, request).await?;
        let body = tokio::time::timeout(TIMEOUT, answer.into_body().collect()).await;
        let body = body
            .map_err(|_| late(object))?
            .map_err(|error| unreached(object, &error))?;
        serde_json::from_slice(&body.to_bytes()).map_err(|error| unreached(object, &error))
    }

    /// Asks the API server who a caller is, where nothing else is asked of it.
    ///
    /// # Errors
    /// When the token is not accepted, or there is no answer.
    pub async fn identify(&self, caller: &Caller) -> Result<String> {
        let api = self.asked_by(caller);
        let reviews = resources(&api, None).about("SelfSubjectReview");
        let review = reviews.create(&SelfSubjectReview::default()).await?;
        let user = review.status.and_then(|status| status.user_info);
        // Without an account there is nobody whose rights could count.
        user.and_then(|user| user.username)
            .filter(|name| name != "system:anonymous")
            .ok_or_else(|| {
                Problem::new(
                    StatusCode::UNAUTHORIZED,
                    "anonymous access is not allowed; sign in with a user or \
                                                                   ServiceAccount token",
                )
            })
    }

    /// What a caller may do in a namespace, as a text that is the same for all who may do the same.
    ///
    /// # Errors
    /// When the token is not accepted, or there is no answer.
    pub async fn rights(&self, caller: &Caller, namespace: &str) -> Result<String> {
        let api = self.asked_by(caller);
        let mut review = SelfSubjectRulesReview::default();
        review.spec.namespace = Some(namespace.to_owned());
        let reviews = resources(&api, None).about("SelfSubjectRulesReview");
        Ok(told(reviews.create(&review).await?, caller))
    }

    /// Makes an object for a caller.
    ///
    /// # Errors
    /// When there is one of its name, the caller may not make it, or there is no answer.
    pub async fn create<T: Serialize + DeserializeOwned>(
        &self,
        caller: &Caller,
        path: &str,
        object: &str,
        content: &T,
    ) -> Result<T> {
        let api = self.asked_by(caller);
        Ok(Resources::at(&api, path, "")
            .about(object)
            .create(content)
            .await?)
    }

    /// Deletes an object for a caller, if it still is the same one. What it made goes after it.
    ///
    /// # Errors
    /// When the caller may not delete it, another one has its name, or there is no answer. One that is gone is no error.
    pub async fn delete(&self, caller: &Caller, path: &str, name: &str, uid: &str) -> Result<()> {
        let api = self.asked_by(caller);
        let objects = Resources::<(), _>::at(&api, path, "").about(name);
        Ok(objects.delete_by_uid(name, Some(uid)).await?)
    }

    /// Changes fields of an object for a caller; the change names the object's `uid`, so that it meets no other one.
    ///
    /// # Errors
    /// When the caller may not change it, another one has its name, or there is no answer.
    pub async fn patch(
        &self,
        caller: &Caller,
        path: &str,
        name: &str,
        change: &serde_json::Value,
    ) -> Result<()> {
        let api = self.asked_by(caller);
        let objects = Resources::<(), _>::at(&api, path, "").about(name);
        Ok(objects.merge(name, change.clone()).await?)
    }
}

/// The rights that a review tells, in one order. Where it does not know all of them they are told as this caller's alone.
fn told(review: SelfSubjectRulesReview, caller: &Caller) -> String {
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

/// The Kubernetes API as questions about releases meet it: with the token of a caller.
#[derive(Debug)]
pub struct Asking<'a> {
    cluster: &'a Cluster,
    caller: &'a Caller,
}

impl Api for Asking<'_> {
    async fn ask<T: DeserializeOwned + Send>(
        &self,
        object: &str,
        request: Request<Vec<u8>>,
    ) -> Result<T, Refusal> {
        let answer = self.cluster.ask(self.caller, object, request).await;
        answer.map_err(|Problem { status, detail, .. }| Refusal { status, detail })
    }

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

/// All text of an answer.
///
/// # Errors
/// When it does not come in time.
pub async fn text(answer: Response<Body>) -> Result<String> {
    let text = bytes(answer, usize::MAX).await?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}

/// All of an answer that has so many bytes at most.
///
/// # Errors
/// When it does not come in time, or has more.
pub async fn bytes(answer: Response<Body>, most: usize) -> Result<Vec<u8>> {
    let object = "container log";
    let body = Limited::new(answer.into_body(), most).collect();
    let body = tokio::time::timeout(TIMEOUT, body).await;
    let body = body.map_err(|_| late(object))?;
    let body = body.map_err(|error| unreached(object, &*error))?;
    Ok(body.to_bytes().to_vec())
}

fn late(object: &str) -> Problem {
    let seconds = TIMEOUT.as_secs();
    let detail =
        format!("{object}: the Kubernetes API did not respond within {seconds} s; try again");
    Problem::new(StatusCode::GATEWAY_TIMEOUT, detail)
}

fn unreached(object: &str, error: &(dyn std::error::Error + 'static)) -> Problem {
    // The outer causes only name layers of the library.
    let mut cause = error;
    while let Some(inner) = cause.source() {
        cause = inner;
    }
    let detail = format!("{object}: Kubernetes API request failed: {cause}");
    Problem::new(StatusCode::BAD_GATEWAY, detail)
}

/// What the API server said, as far as it is the caller's concern.
fn refused(object: &str, status: StatusCode, told: &[u8]) -> Problem {
    let told: Option<kube::core::Status> = serde_json::from_slice(told).ok();
    let message = told.map_or_else(String::new, |told| told.message);
    let message: String = message.chars().take(LONGEST_MESSAGE).collect();
    match status {
        StatusCode::UNAUTHORIZED => Problem::new(
            status,
            "the Kubernetes API rejected the token, which may have expired; sign in with a new token",
        ),
        StatusCode::FORBIDDEN
        | StatusCode::NOT_FOUND
        | StatusCode::CONFLICT
        | StatusCode::TOO_MANY_REQUESTS => Problem::new(status, format!("{object}: {message}")),
        StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY => {
            Problem::new(StatusCode::BAD_REQUEST, format!("{object}: {message}"))
        }
        _ => Problem::new(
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
