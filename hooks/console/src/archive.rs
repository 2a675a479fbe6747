//! Downloads the logs of all containers of a release as one archive, for offline troubleshooting.

use std::collections::VecDeque;
use std::io::Write;

use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use flate2::Compression;
use flate2::write::GzEncoder;
use futures::stream;
use jiff::Timestamp;
use kube::api::LogParams;
use midships_questions_releases::api::path;
use midships_questions_releases::{Details, details};
use tar::{Builder, Header};

use crate::caller::CallerToken;
use crate::cluster;
use crate::problem::{ProblemDetails, Result};
use crate::releases::ReleasePath;
use crate::request::PathParameters;
use crate::rotated::{LogDirectory, RotatedLogName};
use crate::state::{SharedState, StreamPermit};

/// The number of lines that are taken from the end of each log.
const LINES: i64 = 50_000;
/// The size limit of each log file, in bytes.
const LONGEST_LOG: u32 = 16 << 20;
/// The name of the archive entry with the release's details.
const RELEASE: &str = "release.json";

/// Identifies a container log to include in the archive.
#[derive(Clone, Debug, Eq, PartialEq)]
struct LogSelector {
    pod: String,
    container: String,
    /// Whether this is the log of the previous container instance, from before the last restart.
    is_previous: bool,
}

impl LogSelector {
    fn name(&self) -> String {
        let end = if self.is_previous { ".previous" } else { "" };
        format!("{}/{}{end}.log", self.pod, self.container)
    }
}

/// A pending entry of the archive.
#[derive(Debug)]
enum PendingArchiveEntry {
    /// The release's details, as JSON.
    About(Vec<u8>),
    Log(LogSelector),
    /// A container whose rotated log files have yet to be listed on its node.
    Older(LogDirectory),
    Rotated(LogDirectory, RotatedLogName),
}

/// Returns the log directories of the release's containers, in which their nodes may keep rotated
/// log files.
fn sources(details: &Details, namespace: &str) -> Vec<LogDirectory> {
    let pods = details.pods.iter().flatten();
    let sources = pods.flat_map(|pod| {
        pod.containers.iter().filter_map(|container| {
            Some(LogDirectory {
                node: pod.node.clone()?,
                namespace: namespace.to_owned(),
                pod: pod.name.clone(),
                uid: pod.uid.clone(),
                container: container.clone(),
            })
        })
    });
    sources.collect()
}

/// Lists the current log of every container, and also the previous log if its pod has restarted.
fn logs(details: &Details) -> Vec<LogSelector> {
    let pods = details.pods.iter().flatten();
    let logs = pods.flat_map(|pod| {
        let times = if pod.restarts > 0 {
            vec![false, true]
        } else {
            vec![false]
        };
        pod.containers.iter().flat_map(move |container| {
            times.clone().into_iter().map(|is_previous| LogSelector {
                pod: pod.name.clone(),
                container: container.clone(),
                is_previous,
            })
        })
    });
    logs.collect()
}

/// An archive that is streamed while it is built, so that it is never held in memory as a whole.
struct LogArchiveStream {
    shared: SharedState,
    caller: CallerToken,
    which: ReleasePath,
    builder: Builder<GzEncoder<Vec<u8>>>,
    left: VecDeque<PendingArchiveEntry>,
    _place: StreamPermit,
}

impl LogArchiveStream {
    fn add(&mut self, name: &str, content: &[u8]) -> std::io::Result<()> {
        let mut header = Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_mtime(u64::try_from(Timestamp::now().as_second()).unwrap_or(0));
        self.builder.append_data(&mut header, name, content)
    }

    /// Takes the compressed bytes that have not been sent yet.
    fn take_output(&mut self) -> std::io::Result<Bytes> {
        let encoder = self.builder.get_mut();
        encoder.flush()?;
        Ok(Bytes::from(std::mem::take(encoder.get_mut())))
    }

    async fn read(&self, log: &LogSelector) -> Result<String> {
        let parameters = LogParams {
            container: Some(log.container.clone()),
            previous: log.is_previous,
            limit_bytes: Some(LONGEST_LOG.into()),
            tail_lines: Some(LINES),
            timestamps: true,
            ..LogParams::default()
        };
        let pods = path("/api/v1", Some(self.which.namespace.as_str()), "pods");
        let request = kube::core::Request::new(pods).logs(&log.pod, &parameters);
        let request = request.map_err(ProblemDetails::bug)?;
        let answer = self
            .shared
            .cluster()
            .send(&self.caller, "container log", request);
        cluster::text(answer.await?).await
    }

    async fn read_rotated(&self, source: &LogDirectory, file: &RotatedLogName) -> Result<Vec<u8>> {
        let cluster = self.shared.cluster();
        let answer = source.read(cluster, &self.caller, file).await?;
        cluster::bytes(answer, LONGEST_LOG as usize).await
    }

    /// Processes the next entry. Returns the bytes to send, and the archive unless it is complete.
    async fn next(mut self) -> std::io::Result<(Bytes, Option<Self>)> {
        // If a log cannot be read, the archive contains the reason instead.
        let told = |problem: ProblemDetails| format!("{}\n", problem.detail).into_bytes();
        match self.left.pop_front() {
            Some(PendingArchiveEntry::About(about)) => self.add(RELEASE, &about)?,
            Some(PendingArchiveEntry::Log(log)) => {
                let text = self.read(&log).await;
                self.add(&log.name(), &text.map_or_else(told, String::into_bytes))?;
            }
            Some(PendingArchiveEntry::Older(source)) => {
                let files = source.files(self.shared.cluster(), &self.caller).await;
                match files {
                    Ok(files) => {
                        let parts = files.into_iter().rev();
                        parts.for_each(|file| {
                            self.left
                                .push_front(PendingArchiveEntry::Rotated(source.clone(), file));
                        });
                    }
                    Err(problem) => {
                        // A caller who is denied `nodes/proxy` on one node would be denied on the others, so skip them.
                        if problem.status == 403 {
                            self.left.clear();
                        }
                        let name = format!("{}/{}.rotated.txt", source.pod, source.container);
                        self.add(&name, &told(problem))?;
                    }
                }
            }
            Some(PendingArchiveEntry::Rotated(source, file)) => {
                let content = self.read_rotated(&source, &file).await;
                let name = format!("{}/{}.{}", source.pod, source.container, file.as_str());
                self.add(&name, &content.unwrap_or_else(told))?;
            }
            None => {
                let rest = self.builder.into_inner()?.finish()?;
                return Ok((Bytes::from(rest), None));
            }
        }
        let part = self.take_output()?;
        Ok((part, Some(self)))
    }
}

/// Streams a release's details and the logs of all its containers as a `.tar.gz` archive.
///
/// # Errors
/// When the release does not exist, or the caller may not read it.
pub(crate) async fn archive(
    State(shared): State<SharedState>,
    caller: CallerToken,
    PathParameters(which): PathParameters<ReleasePath>,
) -> Result<Response> {
    let place = shared.watcher()?;
    let found = {
        let api = shared.cluster().asked_by(&caller);
        details(&api, &which.place()).await?
    };
    let name = format!("attachment; filename=\"{}.tar.gz\"", which.release);
    let about = serde_json::to_vec_pretty(&found).map_err(ProblemDetails::bug)?;
    let current = logs(&found).into_iter().map(PendingArchiveEntry::Log);
    let older = sources(&found, which.namespace.as_str()).into_iter();
    let parts = std::iter::once(PendingArchiveEntry::About(about)).chain(current);
    let archive = LogArchiveStream {
        builder: Builder::new(GzEncoder::new(Vec::new(), Compression::default())),
        left: parts.chain(older.map(PendingArchiveEntry::Older)).collect(),
        shared,
        caller,
        which,
        _place: place,
    };
    let parts = stream::try_unfold(Some(archive), async |archive| match archive {
        Some(archive) => archive.next().await.map(Some),
        None => Ok(None),
    });
    let headers = [
        (header::CONTENT_TYPE, "application/gzip".to_owned()),
        (header::CONTENT_DISPOSITION, name),
    ];
    Ok((headers, Body::from_stream(parts)).into_response())
}
