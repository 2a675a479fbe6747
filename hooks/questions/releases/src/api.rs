//! The Kubernetes API as questions meet it: whoever asks brings the rights.

use http::Request;
pub use midships_client_kubernetes::Place;
pub use midships_client_kubernetes::caller::{Api, Refusal, Result};
pub(crate) use midships_client_kubernetes::caller::{DynApi, resources};
pub use midships_client_kubernetes::fields::labelled;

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
