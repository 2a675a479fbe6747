//! The Kubernetes API as questions meet it: whoever asks brings the rights.

use http::Request;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use midships_client_kubernetes::{Client, Error};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use snafu::Snafu;

/// The Kubernetes API, with the rights of somebody.
pub trait Api: Sync {
    /// Asks for an object or a list, which the answer to a refusal names.
    fn ask<T: DeserializeOwned + Send>(
        &self,
        object: &str,
        request: Request<Vec<u8>>,
    ) -> impl Future<Output = Result<T>> + Send;

    /// A client with the same rights, for port-forwarding and for commands in pods. Without one, servers are reached only directly.
    fn client(&self, _namespace: &str) -> Option<Client> {
        None
    }

    /// Whether this process runs in the cluster, so that pod IPs cannot belong to unrelated hosts.
    fn is_in_cluster(&self) -> bool {
        true
    }

    /// Whether pod IPs must never be contacted. Clusters often use the same pod ranges, so the IP may be that of another cluster's pod.
    fn is_remote(&self) -> bool {
        false
    }

    /// Whether the user has confirmed that pod IPs lead to this cluster. [`Api::is_remote`] takes precedence.
    fn trusts_pod_ips(&self) -> bool {
        false
    }

    /// The cluster's name, if it is one of several. Printed commands use it as the kubeconfig context.
    fn context(&self) -> Option<&str> {
        None
    }
}

/// Why there is no answer.
#[derive(Clone, Debug, Eq, PartialEq, Snafu)]
#[snafu(display("{detail}"))]
pub struct Refusal {
    /// The status code of HTTP that says what kind of refusal it is.
    pub status: u16,
    /// What was found, what is allowed and what to do next.
    pub detail: String,
}

/// An answer, or why there is none.
pub type Result<T, E = Refusal> = std::result::Result<T, E>;

impl Refusal {
    /// What was asked for is not there.
    pub fn absent(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            status: 404,
            detail,
        }
    }

    /// What is there does not allow it.
    pub fn conflict(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            status: 409,
            detail,
        }
    }

    /// The API server has answered what cannot be used.
    pub fn unusable(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            status: 502,
            detail,
        }
    }
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Self {
        Self {
            status: match error {
                Error::Refused { code, .. } => code,
                _ => 502,
            },
            detail: error.to_string(),
        }
    }
}

/// Where a release is.
#[derive(Clone, Debug, Eq, Hash, PartialEq)]
pub struct Place {
    /// Its namespace.
    pub namespace: String,
    /// The name from which the names of its objects are made.
    pub full_name: String,
}

/// A list of the API server's, whatever of each object was asked for.
#[derive(Deserialize)]
pub(crate) struct Objects<T> {
    pub(crate) items: Option<Vec<T>>,
}

/// The path of a kind of objects, in a namespace or in all.
#[must_use]
pub fn path(group: &str, namespace: Option<&str>, kind: &str) -> String {
    match namespace {
        Some(namespace) => format!("{group}/namespaces/{namespace}/{kind}"),
        None => format!("{group}/{kind}"),
    }
}

/// The request for a list of objects with labels.
///
/// # Errors
/// When the library cannot write it: a bug.
pub fn list(path: &str, labels: &str) -> Result<Request<Vec<u8>>> {
    let parameters = kube::api::ListParams::default().labels(labels);
    let request = kube::core::Request::new(path).list(&parameters);
    request.map_err(|error| unwritten(&error))
}

/// The request for one object.
///
/// # Errors
/// As [`list`].
pub fn get(path: &str, name: &str) -> Result<Request<Vec<u8>>> {
    let request = kube::core::Request::new(path).get(name, &kube::api::GetParams::default());
    request.map_err(|error| unwritten(&error))
}

/// A request that the library cannot write, because of a name in it.
fn unwritten(error: &kube::core::request::Error) -> Refusal {
    let detail = error.to_string();
    Refusal {
        status: 400,
        detail,
    }
}

/// A label of an object.
#[must_use]
pub fn labelled<'a>(metadata: &'a ObjectMeta, label: &str) -> Option<&'a str> {
    metadata.labels.as_ref()?.get(label).map(String::as_str)
}
