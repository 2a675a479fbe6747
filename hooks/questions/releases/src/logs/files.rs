//! The log files in a server's pod, read through `pods/exec`.

use std::io::Write;
use std::time::Duration;

use flate2::write::MultiGzDecoder;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt, stream};
use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use kube::api::AttachParams;
use midships_client_kubernetes::fields::main_container;
use midships_client_kubernetes::pod_program::inspection;
use schemars::JsonSchema;
use serde::Serialize;

use super::redactor::{MaskingState, Redactor};
use crate::api::{Api, Result, UserFacingError, path};
use crate::details::running_containers;

/// The directory with the log files, by the name of a pod's main container.
const DIRECTORIES: [(&str, &str); 6] = [
    ("server", "/data/logs"),
    ("rabbitmq", "/var/lib/rabbitmq/logs"),
    ("broker", ROCKETMQ),
    ("name-server", ROCKETMQ),
    ("controller", ROCKETMQ),
    ("proxy", ROCKETMQ),
];
const ROCKETMQ: &str = "/var/rocketmq/logs/rocketmqlogs";
/// The shell script that lists the log files, including the subdirectory into which RocketMQ
/// rotates them. It tolerates that `ls` fails for a pattern that matches nothing.
const LIST: &str =
    r#"cd "$1" 2>/dev/null || exit 0; LC_ALL=C ls -lnd -- *.log* */*.log* 2>/dev/null; exit 0"#;
/// How long the pod may send no data before the read fails.
const STALL: Duration = Duration::from_secs(30);
/// The maximum length of a log line. The rest is dropped, to bound memory use.
const MAX_LINE_BYTES: usize = 64 << 10;

// The first byte of each message in the Kubernetes remote command protocol.
const STDOUT: u8 = 1;
const STDERR: u8 = 2;
const STATUS: u8 = 3;

/// A log file in a pod.
#[derive(Clone, Debug, Eq, JsonSchema, PartialEq, Serialize)]
pub struct LogFile {
    /// The container that writes it.
    pub container: String,
    /// Path within the log directory.
    pub name: String,
    /// Size in bytes, as stored.
    pub bytes: u64,
}

/// The log directory of a pod.
#[derive(Debug)]
pub struct Directory<'a> {
    pod: &'a Pod,
    container: &'static str,
    path: &'static str,
}

impl<'a> Directory<'a> {
    /// Returns the log directory of a pod, or `None` if this kind of pod writes no log files.
    #[must_use]
    pub fn of(pod: &'a Pod) -> Option<Self> {
        let main = &main_container(pod.spec.as_ref()?)?.name;
        let &(container, path) = DIRECTORIES.iter().find(|(name, _)| name == main)?;
        Some(Self {
            pod,
            container,
            path,
        })
    }

    /// Lists the log files that are not empty.
    ///
    /// # Errors
    /// When the container is not running, or the caller may not run commands in it.
    pub async fn list(&self, api: &dyn Api) -> Result<Vec<LogFile>> {
        let command = inspection(self.pod, &["logs"], &["sh", "-c", LIST, "sh", self.path]);
        let output = self.run(api, &command).await?;
        let output = output.try_concat().await?;
        let output = String::from_utf8_lossy(&output);
        let files = output.lines().filter_map(|line| {
            let columns: Vec<_> = line.split_whitespace().collect();
            let [mode, _, _, _, bytes, _, _, _, name] = columns[..] else {
                return None;
            };
            let bytes = bytes.parse().ok().filter(|bytes| *bytes > 0)?;
            let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-/".contains(&byte);
            (mode.starts_with('-') && name.bytes().all(is_plain)).then(|| LogFile {
                container: self.container.to_owned(),
                name: name.to_owned(),
                bytes,
            })
        });
        Ok(files.collect())
    }

    /// Streams a log file, decompressed and redacted. `lines` limits the output to the last lines,
    /// unless the file is compressed.
    ///
    /// # Errors
    /// As [`Self::list`], and when `name` is not among the listed files. The stream ends with an
    /// error if the file is incomplete.
    pub async fn read(
        &self,
        api: &dyn Api,
        name: &str,
        lines: Option<u32>,
        redactor: Redactor,
    ) -> Result<BoxStream<'static, Result<String>>> {
        // Accepting only listed names also prevents reading any other file of the pod.
        let files = self.list(api).await?;
        if !files.iter().any(|file| file.name == name) {
            let names: Vec<_> = files.iter().map(|file| file.name.as_str()).collect();
            let fix = if names.is_empty() {
                "it has none; for Redis and RabbitMQ, set logFiles.enabled".to_owned()
            } else {
                format!("use one of: {}", names.join(", "))
            };
            return Err(UserFacingError::absent(format!(
                "pod {} has no log file {name:?}; {fix}",
                self.pod_name()
            )));
        }
        let is_compressed = name.strip_suffix(".gz").is_some();
        let file = format!("{}/{name}", self.path);
        let command = match lines.filter(|_| !is_compressed) {
            Some(lines) => {
                let lines = lines.to_string();
                inspection(
                    self.pod,
                    &["file", &file, &lines],
                    &["tail", "-n", &lines, &file],
                )
            }
            None => inspection(self.pod, &["file", &file], &["cat", &file]),
        };
        let output = self.run(api, &command).await?;
        let mut decoder = LogDecoder {
            redactor,
            gzip: is_compressed.then(|| MultiGzDecoder::new(Vec::new())),
            // Log rotation and `tail` can both cut a multi-line log record, whose remaining lines
            // may hold user data. Mask all lines until the first complete record starts.
            position: MaskingState::InData,
            line: Vec::new(),
        };
        let pieces = output.map_ok(Some).chain(stream::iter([Ok(None)]));
        Ok(pieces
            .map(move |piece| decoder.take(piece?.as_deref()))
            .boxed())
    }

    fn pod_name(&self) -> &str {
        self.pod.metadata.name.as_deref().unwrap_or_default()
    }

    /// Streams the standard output of a command.
    async fn run(
        &self,
        api: &dyn Api,
        command: &[String],
    ) -> Result<BoxStream<'static, Result<Vec<u8>>>> {
        let (pod, container) = (self.pod_name(), self.container);
        let object = format!("log files of pod {pod}");
        if !running_containers(self.pod).contains(&container.to_owned()) {
            return Err(UserFacingError::conflict(format!(
                "{object}: container {container} is not running; read its previous log instead"
            )));
        }
        let namespace = self.pod.metadata.namespace.as_deref().unwrap_or_default();
        let client = api.client(namespace).ok_or_else(|| {
            UserFacingError::unusable(format!("{object}: this client cannot run commands in pods"))
        })?;
        let parameters = AttachParams::default().container(container);
        let request = kube::core::Request::new(path("/api/v1", Some(namespace), "pods"))
            .exec(pod, command, &parameters)
            .map_err(|error| UserFacingError::unusable(format!("{object}: {error}")))?;
        let connection = client
            .open_socket(&object, request)
            .await
            .map_err(|error| {
                let mut refusal = UserFacingError::from(error);
                if refusal.status == 403 {
                    refusal.detail +=
                        "; log files need `create` and `get` permission on `pods/exec`";
                }
                refusal
            })?;
        let state = (connection.into_stream(), object);
        let output = stream::try_unfold(state, |(mut socket, object)| async move {
            let mut errors = String::new();
            let why = loop {
                let Ok(Some(Ok(message))) = tokio::time::timeout(STALL, socket.next()).await else {
                    break "the connection closed or stalled before the end".to_owned();
                };
                if !message.is_binary() {
                    continue;
                }
                match &message.into_data()[..] {
                    [STDOUT, bytes @ ..] => return Ok(Some((bytes.to_vec(), (socket, object)))),
                    [STDERR, bytes @ ..] => errors = String::from_utf8_lossy(bytes).into_owned(),
                    [STATUS, status @ ..] if !status.is_empty() => {
                        let status: Status = serde_json::from_slice(status).unwrap_or_default();
                        if status.status.as_deref() == Some("Success") {
                            return Ok(None);
                        }
                        break format!("{} {errors}", status.message.unwrap_or_default());
                    }
                    _ => {}
                }
            };
            Err(UserFacingError::unusable(format!(
                "{object}: {}",
                why.trim()
            )))
        });
        Ok(output.boxed())
    }
}

/// Turns the pieces of a file into whole, redacted lines.
struct LogDecoder {
    redactor: Redactor,
    gzip: Option<MultiGzDecoder<Vec<u8>>>,
    position: MaskingState,
    /// The line whose end has not arrived yet.
    line: Vec<u8>,
}

impl LogDecoder {
    /// Decodes the next chunk of the file, and returns the lines that it completes, redacted. Pass
    /// `None` at the end of the file.
    fn take(&mut self, piece: Option<&[u8]>) -> Result<String> {
        let mut bytes = match (&mut self.gzip, piece) {
            (Some(gzip), piece) => {
                match piece {
                    Some(piece) => gzip.write_all(piece),
                    None => gzip.try_finish(),
                }
                .map_err(|error| {
                    UserFacingError::unusable(format!("the file is damaged: {error}"))
                })?;
                std::mem::take(gzip.get_mut())
            }
            (None, piece) => piece.unwrap_or_default().to_vec(),
        };
        let is_open = bytes
            .last()
            .map_or(!self.line.is_empty(), |last| *last != b'\n');
        if piece.is_none() && is_open {
            bytes.push(b'\n');
        }
        let mut text = String::new();
        for part in bytes.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend(part.strip_suffix(b"\n").unwrap_or(part));
            self.line.truncate(MAX_LINE_BYTES);
            if part.ends_with(b"\n") {
                let line = String::from_utf8_lossy(&self.line);
                text += &self.redactor.line(&line, &mut self.position);
                text.push('\n');
                self.line.clear();
            }
        }
        Ok(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_masked_wherever_the_pieces_are_cut() {
        let file =
            "cut record\n2026-01-31 12:00:00 INFO \u{65e5} hunter2\n2026-01-31 12:00:01 hunter2";
        let expected =
            "[masked]\n2026-01-31 12:00:00 INFO \u{65e5} [masked]\n2026-01-31 12:00:01 [masked]\n";
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(file.as_bytes()).unwrap();
        let mut redactor = Redactor::default();
        redactor.add_secret(b"hunter2");
        for (bytes, is_compressed) in [(file.into(), false), (encoder.finish().unwrap(), true)] {
            for length in 1..=bytes.len() {
                let mut decoder = LogDecoder {
                    redactor: redactor.clone(),
                    gzip: is_compressed.then(|| MultiGzDecoder::new(Vec::new())),
                    position: MaskingState::InData,
                    line: Vec::new(),
                };
                let pieces = bytes.chunks(length).map(Some).chain([None]);
                let text: String = pieces.map(|piece| decoder.take(piece).unwrap()).collect();
                assert_eq!(text, expected);
            }
        }
    }
}
