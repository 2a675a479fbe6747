//! Kubernetes API access for release queries. Every request uses the caller's RBAC permissions.

pub use midships_client_kubernetes::ReleaseRef;
pub(crate) use midships_client_kubernetes::caller::resources;
pub use midships_client_kubernetes::caller::{Api, Result, UserFacingError};
pub use midships_client_kubernetes::fields::labelled;

/// Returns the API path of a resource kind, in one namespace or across all namespaces.
#[must_use]
pub fn path(group: &str, namespace: Option<&str>, kind: &str) -> String {
    match namespace {
        Some(namespace) => format!("{group}/namespaces/{namespace}/{kind}"),
        None => format!("{group}/{kind}"),
    }
}
