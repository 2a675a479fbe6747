//! The requests for reading container logs and log files, and for storing saved logs.

use std::io;
use std::time::Duration;

use futures::AsyncReadExt;
use http::Request;
use k8s_openapi::api::core::v1::{ConfigMap, Pod};
use kube::api::{Api, ListParams, LogParams};
use kube::client::Connection;

use crate::client::Client;
use crate::error::{Error, Result};

/// One log of a container.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ContainerLog {
    /// The name of the pod.
    pub pod: String,
    /// The name of the container.
    pub container: String,
    /// Whether this is the log from before the container's last restart.
    pub is_previous: bool,
    /// Whether it is the log of an init container that has succeeded.
    pub is_finished_init: bool,
}

impl ContainerLog {
    /// The logs that a pod has, according to its status. Init containers come first.
    #[must_use]
    pub fn of(pod: &Pod) -> Vec<Self> {
        let status = pod.status.clone().unwrap_or_default();
        let init = status.init_container_statuses.into_iter().flatten();
        let regular = status.container_statuses.into_iter().flatten();
        let mut logs = Vec::new();
        for (status, is_init) in init
            .map(|status| (status, true))
            .chain(regular.map(|status| (status, false)))
        {
            let state = status.state.unwrap_or_default();
            let has_previous = status
                .last_state
                .is_some_and(|last| last.terminated.is_some());
            // A container that is waiting to restart also has a current log: the kubelet serves its
            // last run as both the current and the previous log.
            let has_current = has_previous || state.running.is_some() || state.terminated.is_some();
            let has_succeeded = state.terminated.is_some_and(|end| end.exit_code == 0);
            for (is_previous, exists) in [(true, has_previous), (false, has_current)] {
                logs.extend(exists.then(|| Self {
                    pod: pod.metadata.name.clone().unwrap_or_default(),
                    container: status.name.clone(),
                    is_previous,
                    is_finished_init: is_init && has_succeeded,
                }));
            }
        }
        logs
    }
}

impl Client {
    /// The pod with this name, if it exists. It uses a list request, because the RBAC Roles of the
    /// hook Jobs allow `list` but not `get` on pods.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn listed_pod(&self, name: &str) -> Result<Option<Pod>> {
        let selector = ListParams::default().fields(&format!("metadata.name={name}"));
        Ok(self
            .pages(format!("pod {name}"), selector, Some)
            .await?
            .pop())
    }

    /// The last lines of a log, with timestamps. The text is truncated after `bytes` bytes.
    ///
    /// # Errors
    /// When the request fails, or takes longer than `timeout`.
    pub async fn log(
        &self,
        log: &ContainerLog,
        lines: u32,
        bytes: u32,
        timeout: Duration,
    ) -> Result<String> {
        let object = format!("log of {}/{}", log.pod, log.container);
        let parameters = LogParams {
            container: Some(log.container.clone()),
            previous: log.is_previous,
            tail_lines: Some(lines.into()),
            limit_bytes: Some(bytes.into()),
            timestamps: true,
            ..LogParams::default()
        };
        let api: Api<Pod> = Api::namespaced(self.api.clone(), &self.namespace);
        // Read the log as bytes, because it may not be valid UTF-8.
        let read = async {
            let stream = api.log_stream(&log.pod, &parameters).await;
            let stream = stream.map_err(|error| Error::of_call(object.clone(), &error))?;
            let mut text = Vec::new();
            let read = Box::pin(stream).read_to_end(&mut text).await;
            read.map_err(|error: io::Error| Error::Unreached {
                object: object.clone(),
                why: error.to_string(),
            })?;
            Ok(String::from_utf8_lossy(&text).into_owned())
        };
        tokio::time::timeout(timeout, read)
            .await
            .map_err(|_| Error::Late {
                object: object.clone(),
                seconds: timeout.as_secs(),
            })?
    }

    /// Opens the WebSocket connection of a request, such as `pods/exec`.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn open_socket(&self, object: &str, request: Request<Vec<u8>>) -> Result<Connection> {
        self.bounded(object.to_owned(), Box::pin(self.api.connect(request)))
            .await
    }

    /// Replaces a ConfigMap, unless it has changed since it was read.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn replace_config_map(&self, map: &ConfigMap) -> Result<()> {
        let name = map.metadata.name.as_deref().unwrap_or_default();
        self.resources().replace(name, map).await.map(drop)
    }
}
