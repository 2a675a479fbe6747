//! Applies the server's post-render policies to manifests that a caller posts.

use std::path::Path;

use axum::body::Bytes;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use midships_post_render::{Policy, PolicyError, PostRenderer};
use schemars::JsonSchema;
use serde::Deserialize;
use snafu::{ResultExt, Snafu};

use crate::mounted;
use crate::problem::{ProblemDetails, Result};
use crate::request::{AuthenticatedCaller, Label, ObjectName, PathParameters, QueryParameters};
pub use crate::state::Policies;
use crate::state::SharedState;

/// Why policies cannot be used.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The directory or a file in it cannot be read.
    #[snafu(display("--policies: {source}"))]
    Read {
        /// The I/O error, with its path.
        source: mounted::Error,
    },
    /// A policy is invalid.
    #[snafu(display("--policies: {name}.yaml: {source}"))]
    Wrong {
        /// The policy's name, which is the file name without `.yaml`.
        name: String,
        /// The parse or validation error.
        source: PolicyError,
    },
}

/// Reads the policies of a directory: `NAME.yaml` is the policy NAME.
///
/// # Errors
/// When any policy is unreadable or invalid. A server with only some of its policies would accept manifests that other replicas
/// reject.
pub fn read(directory: &Path) -> Result<Policies, Error> {
    let texts = mounted::texts(directory).context(ReadSnafu)?;
    let policies = texts.into_iter().map(|(name, text)| {
        let policy = Policy::read(&text).context(WrongSnafu { name: &name })?;
        Ok((name, policy))
    });
    policies.collect()
}

/// Selects a post-render policy.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Which")]
pub(crate) struct PolicyPath {
    /// Policy name.
    policy: ObjectName,
}

/// Post-render options.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Place")]
pub(crate) struct PostRenderOptions {
    /// Default namespace for objects that do not set one.
    namespace: Option<Label>,
}

/// Applies a policy to a stream of YAML documents.
///
/// # Errors
/// When the policy is unknown, the body is not YAML, an object violates a rule, or the token is rejected.
pub(crate) async fn render(
    State(shared): State<SharedState>,
    _: AuthenticatedCaller,
    PathParameters(PolicyPath { policy }): PathParameters<PolicyPath>,
    QueryParameters(PostRenderOptions { namespace }): QueryParameters<PostRenderOptions>,
    manifests: Bytes,
) -> Result<Response> {
    let found = shared.policies().get(policy.as_str()).cloned();
    let found = found.ok_or_else(|| {
        let known: Vec<&str> = shared.policies().keys().map(String::as_str).collect();
        ProblemDetails::absent(format!(
            "policy {policy} not found; available policies: {}",
            known.join(", ")
        ))
    })?;
    let namespace = namespace.map(|name| name.as_str().to_owned());
    let work = move || PostRenderer::new(found, None, namespace).render(manifests.to_vec());
    let rendered = tokio::task::spawn_blocking(work)
        .await
        .map_err(ProblemDetails::bug)?;
    let rendered = rendered.map_err(|refusal| {
        ProblemDetails::new(StatusCode::UNPROCESSABLE_ENTITY, refusal.to_string())
    })?;
    Ok(([(header::CONTENT_TYPE, "application/yaml")], rendered).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policies_are_read_as_kubernetes_mounts_them() {
        let directory = tempfile::tempdir().unwrap();
        let write =
            |name: &str, text: &str| std::fs::write(directory.path().join(name), text).unwrap();
        write("strict.yaml", "labels: [{set: {team: shop}}]\n");
        write("notes.txt", "none");
        std::fs::create_dir(directory.path().join("..data")).unwrap();
        let policies = read(directory.path()).unwrap();
        assert_eq!(policies.keys().collect::<Vec<_>>(), ["strict"]);
        write("wrong.yaml", "lables: {}\n");
        assert!(
            read(directory.path())
                .unwrap_err()
                .to_string()
                .contains("wrong.yaml")
        );
    }
}
