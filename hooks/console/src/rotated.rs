//! Reads rotated container logs from nodes.
//!
//! The pod log API returns only the file that a container currently writes to. Older files are read through `nodes/proxy`, which
//! needs its own RBAC permission.

use axum::Json;
use axum::body::Body as Sent;
use axum::extract::State;
use axum::http::{Request, Response, header};
use axum::response::IntoResponse;
use kube::client::Body;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use crate::caller::CallerToken;
use crate::cluster::{self, KubernetesConnection};
use crate::pods::PodSelector;
use crate::problem::{ProblemDetails, Result};
use crate::request::{Label, PathParameters};
use crate::state::SharedState;

/// The suffix of the files that the kubelet has compressed.
const COMPRESSED: &str = ".gz";

/// The name of a rotated log file, which consists of the container's restart count and the time of the rotation.
///
/// Source: `rotateLog` and `compressLog` in `pkg/kubelet/logs/container_log_manager.go`.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String")]
pub(crate) struct RotatedLogName(String);

impl RotatedLogName {
    /// The name as text.
    #[must_use]
    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the kubelet has compressed this log file.
    fn is_compressed(&self) -> bool {
        self.0.strip_suffix(COMPRESSED).is_some()
    }

    /// The container's restart count, which starts the name.
    fn restart_count(&self) -> Option<u32> {
        self.0.split_once('.')?.0.parse().ok()
    }

    fn is_good(text: &str) -> bool {
        let text = text.strip_suffix(COMPRESSED).unwrap_or(text);
        let is_number = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
        let Some((starts, time)) = text.split_once(".log.") else {
            return false;
        };
        let time = time.split_once('-');
        (1..10).contains(&starts.len())
            && is_number(starts)
            && time.is_some_and(|(day, clock)| {
                day.len() == 8 && clock.len() == 6 && is_number(day) && is_number(clock)
            })
    }
}

impl TryFrom<String> for RotatedLogName {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if Self::is_good(&text) {
            Ok(Self(text))
        } else {
            Err("invalid rotated log name; expected a name such as 0.log.20260131-235959.gz")
        }
    }
}

impl JsonSchema for RotatedLogName {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Rotated".into()
    }

    fn inline_schema() -> bool {
        true
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "pattern": r"^[0-9]{1,9}\.log\.[0-9]{8}-[0-9]{6}(\.gz)?$"})
    }
}

/// Identifies the directory of a container's log files on its node.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) struct LogDirectory {
    /// The name of the node that runs the pod.
    pub node: String,
    /// The pod's namespace.
    pub namespace: String,
    /// The pod's name.
    pub pod: String,
    /// The pod's UID, which distinguishes it from earlier pods of the same name.
    pub uid: String,
    /// The container's name.
    pub container: String,
}

impl LogDirectory {
    /// Requests a file in the container's log directory through the node proxy. An empty `file` lists the directory.
    async fn ask(
        &self,
        cluster: &KubernetesConnection,
        caller: &CallerToken,
        file: &str,
    ) -> Result<Response<Body>> {
        let Self {
            node,
            namespace,
            pod,
            uid,
            container,
        } = self;
        let directory = format!("pods/{namespace}_{pod}_{uid}/{container}");
        let request = Request::get(format!(
            "/api/v1/nodes/{node}/proxy/logs/{directory}/{file}"
        ));
        let request = request.body(Vec::new()).map_err(ProblemDetails::bug)?;
        let object = format!("rotated logs of pod {pod}");
        cluster.send(caller, &object, request).await
    }

    /// Lists the container's rotated log files, oldest first.
    ///
    /// # Errors
    /// When the caller lacks permission for `nodes/proxy`, or the node does not respond.
    pub(crate) async fn files(
        &self,
        cluster: &KubernetesConnection,
        caller: &CallerToken,
    ) -> Result<Vec<RotatedLogName>> {
        let listed = match self.ask(cluster, caller, "").await {
            Ok(answer) => cluster::text(answer).await?,
            // The container has not written a log yet.
            Err(problem) if problem.status == 404 => return Ok(Vec::new()),
            Err(problem) => return Err(problem),
        };
        Ok(parse_listing(&listed))
    }

    /// Streams a rotated log file as it is stored on the node.
    ///
    /// # Errors
    /// When the file no longer exists, the caller lacks permission for `nodes/proxy`, or the node does not respond.
    pub(crate) async fn read(
        &self,
        cluster: &KubernetesConnection,
        caller: &CallerToken,
        file: &RotatedLogName,
    ) -> Result<Response<Body>> {
        self.ask(cluster, caller, file.as_str()).await
    }
}

/// Extracts the rotated files from the kubelet's listing of a log directory, oldest first.
fn parse_listing(listing: &str) -> Vec<RotatedLogName> {
    // The kubelet returns an HTML list of links, with the file names in quotes.
    let names = listing.split('"').map(str::to_owned);
    let mut files: Vec<RotatedLogName> = names.filter_map(|name| name.try_into().ok()).collect();
    // Compare restart counts as numbers: as text, 10 would precede 9. Timestamps have a fixed width.
    files.sort_by_cached_key(|file| (file.restart_count(), file.clone()));
    files
}

/// Selects a container.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Of")]
pub(crate) struct ContainerSelector {
    #[serde(flatten)]
    whose: PodSelector,
    /// Container name.
    container: Label,
}

impl ContainerSelector {
    async fn source(
        self,
        cluster: &KubernetesConnection,
        caller: &CallerToken,
    ) -> Result<LogDirectory> {
        let found = self.whose.find(cluster, caller).await?;
        let PodSelector { namespace, pod } = self.whose;
        let node = found.spec.and_then(|spec| spec.node_name);
        let (Some(node), Some(uid)) = (node, found.metadata.uid) else {
            return Err(ProblemDetails::absent(format!(
                "pod {pod} is not scheduled to a node yet"
            )));
        };
        Ok(LogDirectory {
            node,
            namespace: namespace.to_string(),
            pod: pod.to_string(),
            uid,
            container: self.container.to_string(),
        })
    }
}

/// The rotated logs of a container.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub(crate) struct RotatedLogs {
    /// File names, oldest first.
    pub files: Vec<RotatedLogName>,
}

/// Lists the rotated log files of a container that are still on its node.
///
/// # Errors
/// When the pod does not exist, or the caller lacks permission for `nodes/proxy`.
pub(crate) async fn list(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(of): PathParameters<ContainerSelector>,
) -> Result<Json<RotatedLogs>> {
    let source = of.source(shared.cluster(), &caller).await?;
    let files = source.files(shared.cluster(), &caller).await?;
    Ok(Json(RotatedLogs { files }))
}

/// Selects a rotated log file.
#[derive(Debug, Deserialize, JsonSchema)]
#[schemars(rename = "Which")]
pub(crate) struct RotatedLogSelector {
    #[serde(flatten)]
    of: ContainerSelector,
    /// File name.
    log: RotatedLogName,
}

/// Streams a rotated log file as it is stored on the node, usually compressed.
///
/// # Errors
/// When the file no longer exists, or the caller lacks permission for `nodes/proxy`.
pub(crate) async fn log(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<RotatedLogSelector>,
) -> Result<axum::response::Response> {
    let source = which.of.source(shared.cluster(), &caller).await?;
    let answer = source.read(shared.cluster(), &caller, &which.log).await?;
    let kind = [(header::CONTENT_TYPE, "text/plain; charset=utf-8")];
    let body = Sent::new(answer.into_body());
    Ok(if which.log.is_compressed() {
        (kind, [(header::CONTENT_ENCODING, "gzip")], body).into_response()
    } else {
        (kind, body).into_response()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_sorted_by_restart_count_and_then_by_time() {
        let listing = r#"<pre>
<a href="10.log">10.log</a>
<a href="10.log.20261223-150000">10.log.20261223-150000</a>
<a href="10.log.20261223-140000.gz">10.log.20261223-140000.gz</a>
<a href="9.log.20261223-130000.gz">9.log.20261223-130000.gz</a>
</pre>"#;
        let files = parse_listing(listing);
        let names: Vec<&str> = files.iter().map(RotatedLogName::as_str).collect();
        assert_eq!(
            names,
            [
                "9.log.20261223-130000.gz",
                "10.log.20261223-140000.gz",
                "10.log.20261223-150000",
            ]
        );
    }

    #[test]
    fn only_names_that_nodes_give_are_names() {
        for good in ["0.log.20261223-130251", "12.log.20261223-130251.gz"] {
            assert!(RotatedLogName::is_good(good), "{good}");
        }
        for wrong in [
            "",
            "0.log",
            "0.log.gz",
            "0.log.20261223-130251.tmp",
            "0.log.20261223-130251.gz.gz",
            ".log.20261223-130251",
            "0.log.2026122-3130251",
            "../0.log.20261223-130251",
            "0.log.20261223-13025%2f",
            "0.log.20261223-130251\n",
        ] {
            assert!(!RotatedLogName::is_good(wrong), "{wrong}");
        }
    }
}
