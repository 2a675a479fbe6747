//! Access to the Kubernetes API with the RBAC permissions of a user of the CLI or the console.

use kube::Resource;
use snafu::Snafu;

use crate::client::Client;
use crate::error::Error;
use crate::resources::{ResourceApi, Transport, TransportError};

/// The Kubernetes API, with the caller's RBAC permissions.
pub trait Api: Transport<UserFacingError> {
    /// A client with the caller's RBAC permissions, for port-forwarding and for commands in pods.
    /// Without one, servers can only be reached directly.
    fn client(&self, _namespace: &str) -> Option<Client> {
        None
    }

    /// Whether this process runs inside the Kubernetes cluster. If so, a pod IP is certain to reach
    /// that pod, and not an unrelated host.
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

    /// The name of the Kubernetes cluster, if the caller works with several. Commands that are
    /// printed for the user pass it as the kubeconfig context.
    fn context(&self) -> Option<&str> {
        None
    }
}

/// The objects of a kind in a namespace, or in the whole cluster.
pub fn resources<'a, K: Resource<DynamicType = ()>>(
    api: &'a dyn Api,
    namespace: Option<&str>,
) -> ResourceApi<'a, K, UserFacingError> {
    ResourceApi::of(api, namespace)
}

/// A failed request, in a form that the CLI and the console can show to the user.
#[derive(Clone, Debug, Eq, PartialEq, Snafu)]
#[snafu(display("{detail}"))]
pub struct UserFacingError {
    /// The HTTP status code that classifies the failure.
    pub status: u16,
    /// The message for the user: the cause, the allowed alternatives and the next step.
    pub detail: String,
}

/// The result of a request made on behalf of a user.
pub type Result<T, E = UserFacingError> = std::result::Result<T, E>;

impl UserFacingError {
    /// Creates a 404 error: the object does not exist.
    pub fn absent(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            status: 404,
            detail,
        }
    }

    /// Creates a 409 error: the current state does not allow the request.
    pub fn conflict(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            status: 409,
            detail,
        }
    }

    /// Creates a 502 error: the API server's response is unusable.
    pub fn unusable(detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self {
            status: 502,
            detail,
        }
    }
}

impl From<Error> for UserFacingError {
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

impl TransportError for UserFacingError {
    fn is_not_found(&self) -> bool {
        self.status == 404
    }
}
