//! Kubernetes API access for release queries. Every request uses the caller's RBAC permissions.

use http::Request;
pub use midships_client_kubernetes::ReleaseRef;
pub use midships_client_kubernetes::caller::{Api, Result, UserFacingError};
pub(crate) use midships_client_kubernetes::caller::{DynApi, resources};
pub use midships_client_kubernetes::fields::labelled;

/// Returns the API path of a resource kind, in one namespace or across all namespaces.
#[must_use]
pub fn path(group: &str, namespace: Option<&str>, kind: &str) -> String {
    match namespace {
        Some(namespace) => format!("{group}/namespaces/{namespace}/{kind}"),
        None => format!("{group}/{kind}"),
    }
}

/// Builds the request that lists the objects matching a label selector.
///
/// # Errors
/// If `kube` cannot build the request, which is a bug.
pub fn list(path: &str, labels: &str) -> Result<Request<Vec<u8>>> {
    let parameters = kube::api::ListParams::default().labels(labels);
    let request = kube::core::Request::new(path).list(&parameters);
    request.map_err(|error| invalid_request(&error))
}

/// Builds the request that gets one object by name.
///
/// # Errors
/// As [`list`].
pub fn get(path: &str, name: &str) -> Result<Request<Vec<u8>>> {
    let request = kube::core::Request::new(path).get(name, &kube::api::GetParams::default());
    request.map_err(|error| invalid_request(&error))
}

/// Reports a request that `kube` cannot build, because of an invalid name, as status 400.
fn invalid_request(error: &kube::core::request::Error) -> UserFacingError {
    let detail = error.to_string();
    UserFacingError {
        status: 400,
        detail,
    }
}
