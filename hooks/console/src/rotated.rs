//! Logs that nodes have rotated away. The API server hands out only the file that a container writes to, so that older ones are read from
//! the node, by callers who may do that.

use axum::Json;
use axum::body::Body as Sent;
use axum::extract::State;
use axum::http::{Request, Response, header};
use axum::response::IntoResponse;
use kube::client::Body;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use crate::caller::Caller;
use crate::cluster::{self, Cluster};
use crate::pods::Whose;
use crate::problem::{Problem, Result};
use crate::request::{At, Label};
use crate::state::Shared;

/// How the names of compressed files end.
const COMPRESSED: &str = ".gz";

/// The name of a file that was rotated: how often its container had been started, and when that was.
/// Source: `rotateLog` and `compressLog` in `pkg/kubelet/logs/container_log_manager.go`.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String")]
pub struct Rotated(String);

impl Rotated {
    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether the node has compressed it.
    fn is_compressed(&self) -> bool {
        self.0.strip_suffix(COMPRESSED).is_some()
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

impl TryFrom<String> for Rotated {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if Self::is_good(&text) {
            Ok(Self(text))
        } else {
            Err("invalid rotated log name; expected a name such as 0.log.20260131-235959.gz")
        }
    }
}

impl JsonSchema for Rotated {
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

/// A container whose files are on a node.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Source {
    /// The node.
    pub node: String,
    /// The pod's namespace.
    pub namespace: String,
    /// The pod.
    pub pod: String,
    /// What tells it from others of its name.
    pub uid: String,
    /// The container.
    pub container: String,
}

impl Source {
    /// Asks the node, through the API server, for what is below the directory of the container's logs.
    async fn ask(&self, cluster: &Cluster, caller: &Caller, file: &str) -> Result<Response<Body>> {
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
        let request = request.body(Vec::new()).map_err(Problem::bug)?;
        let object = format!("rotated logs of pod {pod}");
        cluster.send(caller, &object, request).await
    }

    /// Its rotated files, the oldest first.
    ///
    /// # Errors
    /// When the caller may not read files of nodes, or the node does not answer.
    pub async fn files(&self, cluster: &Cluster, caller: &Caller) -> Result<Vec<Rotated>> {
        let listed = match self.ask(cluster, caller, "").await {
            Ok(answer) => cluster::text(answer).await?,
            // It has not written anything yet.
            Err(problem) if problem.status == 404 => return Ok(Vec::new()),
            Err(problem) => return Err(problem),
        };
        // The node answers with a page of links, whose names stand in quotes.
        let names = listed.split('"').map(str::to_owned);
        let mut files: Vec<_> = names.filter_map(|name| name.try_into().ok()).collect();
        files.sort_unstable();
        Ok(files)
    }

    /// One of them, as the node has it.
    ///
    /// # Errors
    /// When it is gone, the caller may not read files of nodes, or the node does not answer.
    pub async fn read(
        &self,
        cluster: &Cluster,
        caller: &Caller,
        file: &Rotated,
    ) -> Result<Response<Body>> {
        self.ask(cluster, caller, file.as_str()).await
    }
}

/// Selects a container.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct Of {
    #[serde(flatten)]
    whose: Whose,
    /// Container name.
    container: Label,
}

impl Of {
    async fn source(self, cluster: &Cluster, caller: &Caller) -> Result<Source> {
        let found = self.whose.find(cluster, caller).await?;
        let Whose { namespace, pod } = self.whose;
        let node = found.spec.and_then(|spec| spec.node_name);
        let (Some(node), Some(uid)) = (node, found.metadata.uid) else {
            return Err(Problem::absent(format!(
                "pod {pod} is not scheduled to a node yet"
            )));
        };
        Ok(Source {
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
pub struct RotatedLogs {
    /// File names, oldest first.
    pub files: Vec<Rotated>,
}

/// Lists the logs of a container that its node has rotated away and still has.
///
/// # Errors
/// When there is no such pod, or the caller may not read files of nodes.
pub async fn list(
    State(shared): State<Shared>,
    caller: Caller,
    At(of): At<Of>,
) -> Result<Json<RotatedLogs>> {
    let source = of.source(shared.cluster(), &caller).await?;
    let files = source.files(shared.cluster(), &caller).await?;
    Ok(Json(RotatedLogs { files }))
}

/// Selects a rotated log file.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct Which {
    #[serde(flatten)]
    of: Of,
    /// File name.
    log: Rotated,
}

/// Hands on a rotated log as its node has it, most often compressed.
///
/// # Errors
/// When it is gone, or the caller may not read files of nodes.
pub async fn log(
    State(shared): State<Shared>,
    caller: Caller,
    At(which): At<Which>,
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
    fn only_names_that_nodes_give_are_names() {
        for good in ["0.log.20261223-130251", "12.log.20261223-130251.gz"] {
            assert!(Rotated::is_good(good), "{good}");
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
            assert!(!Rotated::is_good(wrong), "{wrong}");
        }
    }
}
