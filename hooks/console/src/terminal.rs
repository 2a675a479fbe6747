//! A shell in one of a release's pods, opened with the caller's own token.

mod origin;
mod relay;

use std::time::Duration;

use axum::Json;
use axum::extract::{FromRequestParts, Request, State, WebSocketUpgrade};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use k8s_openapi::api::core::v1::Pod;
use kube::api::AttachParams;
use midships_client_kubernetes::fields::main_container;
use midships_questions_releases::ReleaseRef;
use midships_questions_releases::api::{labelled, path};
use midships_questions_releases::details::{CLUSTER, desired, running_containers};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::caller::CallerToken;
use crate::cluster::KubernetesConnection;
use crate::live::ADMISSION;
use crate::problem::{ProblemDetails, Result};
use crate::request::{Label, ObjectName, PathParameters, QueryParameters};
use crate::state::SharedState;

/// The WebSocket subprotocol.
const PROTOCOL: &str = "terminal.midships.v1";
/// The command that starts the terminal's shell: `bash` if the container has it, or else `sh`. The
/// console runs no other command.
const SHELL: [&str; 3] = [
    "sh",
    "-c",
    "export TERM=xterm; command -v bash >/dev/null && exec bash; exec sh",
];
/// The size limit of a WebSocket message from the browser. The page splits longer input.
const MAX_MESSAGE_BYTES: usize = 64 << 10;

/// Selects a pod of a release.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Target")]
pub(crate) struct TerminalPodPath {
    /// Release namespace.
    namespace: Label,
    /// The release's `fullName`, from the release list.
    release: Label,
    /// Pod name.
    pod: ObjectName,
}

/// Terminal options.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Options")]
pub(crate) struct TerminalOptions {
    /// Container name. Defaults to the pod's first container.
    container: Option<Label>,
}

/// Confirms that the caller may open a terminal.
#[derive(Debug, JsonSchema, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TerminalAccess {
    /// The container in which the shell runs.
    container: String,
    /// The session is closed after this many seconds without input.
    idle_timeout_seconds: u32,
}

/// Opens a terminal. A request without `Upgrade` only runs the checks, because browsers hide why a WebSocket handshake failed.
pub(crate) async fn open(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(target): PathParameters<TerminalPodPath>,
    QueryParameters(options): QueryParameters<TerminalOptions>,
    request: Request,
) -> Result<Response> {
    let (mut parts, _) = request.into_parts();
    let (cluster, settings) = (shared.cluster(), &shared.configuration().terminal);
    let is_upgrade = parts.headers.contains_key(header::UPGRADE);
    if is_upgrade {
        origin::check(&parts.headers, &settings.allowed_origins)?;
    }
    let place = ReleaseRef {
        namespace: target.namespace.to_string(),
        full_name: target.release.to_string(),
    };
    desired(&cluster.asked_by(&caller), &place).await?;
    if !settings.enabled {
        return Err(ProblemDetails::absent(
            "the terminal is disabled; set `console.terminal.enabled` to true in the console's values",
        ));
    }
    authorize(cluster, &caller, &target).await?;
    let pods = path("/api/v1", Some(&place.namespace), "pods");
    let object = format!("pod {}", target.pod);
    let api = cluster.asked_by(&caller);
    let pod = place
        .resources(&api)
        .about(&object)
        .get(target.pod.as_str())
        .await?;
    let container = running_container(&pod, &target, &options)?;
    let idle_timeout_seconds = settings.idle_timeout_seconds.get();
    if !is_upgrade {
        return Ok(Json(TerminalAccess {
            container,
            idle_timeout_seconds,
        })
        .into_response());
    }
    let upgrade = WebSocketUpgrade::from_request_parts(&mut parts, &())
        .await
        .map_err(|rejection| ProblemDetails::malformed(rejection.body_text()))?;
    let permit = shared.watcher()?;
    let parameters = AttachParams::interactive_tty().container(container);
    let request = kube::core::Request::new(pods)
        .exec(target.pod.as_str(), SHELL, &parameters)
        .map_err(ProblemDetails::bug)?;
    let exec = cluster.connect(&caller, &object, request).await?;
    let revoked = revoked(cluster.clone(), caller, target);
    let idle_timeout = Duration::from_secs(idle_timeout_seconds.into());
    Ok(upgrade
        .protocols([PROTOCOL])
        .max_frame_size(MAX_MESSAGE_BYTES)
        .max_message_size(MAX_MESSAGE_BYTES)
        .on_upgrade(move |socket| async move {
            Box::pin(relay::run(socket, exec, idle_timeout, revoked)).await;
            drop(permit);
        }))
}

/// Requires the caller to have both `get` and `create` on `pods/exec`. Before Kubernetes 1.35 the
/// API server authorizes exec over WebSocket as `get` alone, which read-only roles with wildcard
/// resources have.
async fn authorize(
    cluster: &KubernetesConnection,
    caller: &CallerToken,
    target: &TerminalPodPath,
) -> Result<()> {
    let TerminalPodPath { namespace, pod, .. } = target;
    for verb in ["create", "get"] {
        let request = ResourceAttributes {
            namespace: Some(namespace.to_string()),
            name: Some(pod.to_string()),
            resource: Some("pods".to_owned()),
            subresource: Some("exec".to_owned()),
            verb: Some(verb.to_owned()),
            ..ResourceAttributes::default()
        };
        if !cluster.allows(caller, request).await? {
            let detail = format!(
                "you do not have `{verb}` permission on `pods/exec` for pod {pod} in namespace {namespace}; \
                 a terminal needs `create` and `get`, which the `edit` role includes"
            );
            return Err(ProblemDetails::new(StatusCode::FORBIDDEN, detail));
        }
    }
    Ok(())
}

/// Completes when the token expires or loses the permission. The API server checks only when a session starts.
async fn revoked(
    cluster: KubernetesConnection,
    caller: CallerToken,
    target: TerminalPodPath,
) -> ProblemDetails {
    loop {
        tokio::time::sleep(ADMISSION).await;
        if let Err(problem) = authorize(&cluster, &caller, &target).await
            && matches!(problem.status, 401 | 403)
        {
            return problem;
        }
    }
}

/// The requested container, if the pod belongs to the release and the container is running.
fn running_container(
    pod: &Pod,
    target: &TerminalPodPath,
    options: &TerminalOptions,
) -> Result<String> {
    let (name, release) = (&target.pod, &target.release);
    if labelled(&pod.metadata, CLUSTER) != Some(release.as_str()) {
        let detail = format!("pod {name} does not belong to release {release}");
        return Err(ProblemDetails::new(StatusCode::FORBIDDEN, detail));
    }
    let first = pod.spec.as_ref().and_then(main_container);
    let container = options
        .container
        .as_ref()
        .map(Label::as_str)
        .or(first.map(|first| first.name.as_str()))
        .unwrap_or_default();
    if !running_containers(pod)
        .iter()
        .any(|running| running == container)
    {
        let detail = format!(
            "pod {name} has no running container named {container}; select another container, or check the pod's logs and Events"
        );
        return Err(ProblemDetails::new(StatusCode::CONFLICT, detail));
    }
    Ok(container.to_owned())
}
