//! Runs a program in a container through `pods/exec`, without a shell.

use std::pin::pin;
use std::time::Duration;

use k8s_openapi::api::core::v1 as core;
use kube::api::{Api, AttachParams, AttachedProcess};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

use crate::client::Client;
use crate::error::{Error, Result};

/// How many bytes of each output stream are kept.
const OUTPUT_LIMIT: usize = 8 << 20;
/// The buffer size for streaming one pod's output into another pod.
const PIPE_BUFFER: usize = 256 << 10;
/// When one pod's output is streamed into another pod, the sending command writes this marker to
/// its standard error once its output is complete.
const OUTPUT_ENDED: &str = "midships-output-ended";
/// How long a stream from one pod to another may be idle, and how long the receiving program may
/// take to exit.
const PIPE_STALL: Duration = Duration::from_mins(5);

/// The result of a program that has exited.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Output {
    /// Why the program failed, as the kubelet reports it. `None` if it exited with code 0.
    pub failure: Option<String>,
    /// The program's standard output.
    pub stdout: String,
    /// The program's standard error.
    pub stderr: String,
}

impl Output {
    /// Why the program failed: the first line of its standard error, or else the kubelet's message.
    #[must_use]
    pub fn complaint(&self) -> Option<String> {
        let failure = self.failure.as_deref()?;
        Some(self.stderr.lines().next().unwrap_or(failure).to_owned())
    }
}

impl Client {
    /// Runs a program and waits for it to exit. Arguments appear in the API server's audit log, so they must not be secret.
    ///
    /// # Errors
    /// When the request is refused, the connection breaks or the timeout passes. The program may then still be running.
    pub async fn exec(
        &self,
        pod: &str,
        container: &str,
        command: &[String],
        timeout: Duration,
    ) -> Result<Output> {
        let run = async {
            finish(
                pod,
                self.start(pod, command, &AttachParams::default().container(container))
                    .await?,
            )
            .await
        };
        tokio::time::timeout(timeout, Box::pin(run))
            .await
            .map_err(|_| timeout_error(pod, timeout))?
    }

    /// Like [`Self::exec`], with `input` on the program's standard input. The input stream stays
    /// open, so the program must know its length.
    ///
    /// # Errors
    /// As [`Self::exec`].
    pub async fn exec_with_input(
        &self,
        pod: &str,
        container: &str,
        command: &[String],
        input: &[u8],
    ) -> Result<Output> {
        let parameters = AttachParams::default()
            .container(container)
            .stdin(true)
            .max_stdin_buf_size(PIPE_BUFFER);
        let run = async {
            let mut process = self.start(pod, command, &parameters).await?;
            let mut stdin = process.stdin();
            let (output, written) = tokio::join!(
                finish(pod, process),
                forward(pod, Some(input), stdin.as_mut())
            );
            written.and(output)
        };
        timeout(PIPE_STALL, Box::pin(run))
            .await
            .map_err(|_| timeout_error(pod, PIPE_STALL))?
    }

    /// Streams the output of a program in one pod into a program in another, and returns how the sender and the receiver ended.
    /// The receiver may end without a status if it reads until the end of its input, which before Kubernetes 1.30 closes the connection.
    ///
    /// # Errors
    /// When a request is refused, or a connection breaks or stalls.
    pub async fn pipe(
        &self,
        from: (&str, &[String]),
        to: (&str, &[String]),
        container: &str,
    ) -> Result<(Output, Option<Output>)> {
        let parameters = || {
            AttachParams::default()
                .container(container)
                .max_stdout_buf_size(PIPE_BUFFER)
                .max_stdin_buf_size(PIPE_BUFFER)
        };
        let (attached, lingering) = (parameters().stdin(true), with_delayed_exit(from.1));
        let mut receiver = timeout(PIPE_STALL, Box::pin(self.start(to.0, to.1, &attached)))
            .await
            .map_err(|_| timeout_error(to.0, PIPE_STALL))??;
        let mut sender = timeout(
            PIPE_STALL,
            Box::pin(self.start(from.0, &lingering, &attached)),
        )
        .await
        .map_err(|_| timeout_error(from.0, PIPE_STALL))??;
        let (mut input, output) = (receiver.stdin(), sender.stdout());
        let (errors, mut exit) = (sender.stderr(), sender.stdin());
        let mut outcome = Box::pin(finish(to.0, receiver));
        let (early, sent) = {
            let mut sent = Box::pin(async {
                let (sent, (), stderr) = tokio::try_join!(
                    finish(from.0, sender),
                    forward(from.0, output, input.as_mut()),
                    async { Ok(release(errors, exit.as_mut()).await) }
                )?;
                Ok::<_, Error>(Output { stderr, ..sent })
            });
            tokio::select! {
                sent = &mut sent => (None, sent?),
                ended = &mut outcome => match ended? {
                    failed @ Output { failure: Some(_), .. } => return Err(Error::Unreached { object: format!("pod {}", to.0), why: failed.complaint().unwrap_or_default() }),
                    ended => (Some(ended), timeout(PIPE_STALL, &mut sent).await.map_err(|_| timeout_error(from.0, PIPE_STALL))??),
                },
            }
        };
        if early.is_some() {
            return Ok((sent, early));
        }
        if let Ok(ended) = timeout(Duration::from_secs(10), &mut outcome).await {
            return Ok((sent, Some(ended?)));
        }
        if let Some(input) = &mut input {
            let _ = input.shutdown().await;
        }
        Ok((
            sent,
            timeout(PIPE_STALL, outcome)
                .await
                .map_err(|_| timeout_error(to.0, PIPE_STALL))?
                .ok(),
        ))
    }

    async fn start(
        &self,
        pod: &str,
        command: &[String],
        parameters: &AttachParams,
    ) -> Result<AttachedProcess> {
        let api: Api<core::Pod> = Api::namespaced(self.api.clone(), &self.namespace);
        api.exec(pod, command, parameters)
            .await
            .map_err(|error| Error::of_call(format!("pod {pod}"), &error))
    }
}

/// Makes a command wait for [`release`] before it exits. If it exits while a slow reader still has its output in transit, Kubernetes
/// drops that output and reports success.
fn with_delayed_exit(command: &[String]) -> Vec<String> {
    let script =
        format!(r#""$@" </dev/null; code=$?; echo {OUTPUT_ENDED} >&2; read -r _; exit "$code""#);
    let shell = ["sh", "-c", &script, "sh"].map(str::to_owned);
    [&shell, command].concat()
}

/// Lets a command from [`with_delayed_exit`] exit once the end of its output has arrived, and returns its standard error.
async fn release(
    errors: Option<impl AsyncRead + Unpin>,
    input: Option<impl AsyncWrite + Unpin>,
) -> String {
    let (mut text, mark) = (Vec::new(), format!("{OUTPUT_ENDED}\n"));
    if let (Some(mut errors), Some(mut input)) = (errors, input) {
        while !text.ends_with(mark.as_bytes())
            && matches!(errors.read_buf(&mut text).await, Ok(1..))
        {
            text.drain(..text.len().saturating_sub(OUTPUT_LIMIT));
        }
        let _ = input.write_all(b"\n").await;
    }
    String::from_utf8_lossy(&text).replace(&mark, "")
}

fn timeout_error(pod: &str, limit: Duration) -> Error {
    Error::Late {
        object: format!("pod {pod}"),
        seconds: limit.as_secs(),
    }
}

/// Waits for a process in a pod to exit. Collects its exit status, and the output streams that the
/// caller is not reading itself.
async fn finish(pod: &str, mut process: AttachedProcess) -> Result<Output> {
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    let status = {
        let streams = (
            read(process.stdout(), &mut stdout),
            read(process.stderr(), &mut stderr),
        );
        let mut reading = pin!(async { tokio::join!(streams.0, streams.1) });
        let mut status = pin!(async { process.take_status()?.await });
        // Do not wait for the streams to close: they may stay open after the exit status, which
        // arrives after all output.
        tokio::select! {
            _ = &mut reading => status.await,
            status = &mut status => {
                let _ = timeout(Duration::from_millis(20), reading).await;
                status
            }
        }
    };
    let status = status.ok_or_else(|| Error::Unreached {
        object: format!("pod {pod}"),
        why: "the connection closed before the command exited".to_owned(),
    })?;
    let has_failed = status.status.as_deref() != Some("Success");
    Ok(Output {
        failure: has_failed.then(|| status.message.unwrap_or_default()),
        stdout: String::from_utf8_lossy(&stdout).into_owned(),
        stderr: String::from_utf8_lossy(&stderr).into_owned(),
    })
}

/// Copies `from` to `to` until the input ends. Write errors are ignored, because a receiving
/// program that has stopped reading reports the reason in its exit status.
async fn forward(
    pod: &str,
    from: Option<impl AsyncRead + Unpin>,
    to: Option<impl AsyncWrite + Unpin>,
) -> Result<()> {
    let (Some(mut from), Some(mut to)) = (from, to) else {
        return Ok(());
    };
    let mut buffer = Vec::with_capacity(PIPE_BUFFER);
    loop {
        buffer.clear();
        let chunk = async {
            let length = from.read_buf(&mut buffer).await.unwrap_or_default();
            let _ = to.write_all(&buffer).await;
            length
        };
        if timeout(PIPE_STALL, chunk)
            .await
            .map_err(|_| timeout_error(pod, PIPE_STALL))?
            == 0
        {
            return Ok(());
        }
    }
}

async fn read(stream: Option<impl AsyncRead + Unpin>, output: &mut Vec<u8>) {
    let Some(mut stream) = stream else {
        return;
    };
    // Ignore read errors. A broken connection also delivers no exit status, and the caller reports
    // that.
    while let Ok(1..) = stream.read_buf(output).await {
        output.truncate(OUTPUT_LIMIT);
    }
}

#[cfg(test)]
mod tests {
    use std::process::Stdio;

    use super::*;

    #[tokio::test]
    async fn a_sender_exits_only_after_its_release_with_its_own_code_and_errors() {
        let command =
            with_delayed_exit(&["sh", "-c", "echo broken >&2; exit 3"].map(str::to_owned));
        let mut shell = std::process::Command::new(&command[0]);
        let mut child = shell
            .args(&command[1..])
            .stdin(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut errors = vec![0; "broken\n\n".len() + OUTPUT_ENDED.len()];
        std::io::Read::read_exact(child.stderr.as_mut().unwrap(), &mut errors).unwrap();
        assert!(child.try_wait().unwrap().is_none());
        let mut input = Vec::new();
        assert_eq!(
            release(Some(&errors[..]), Some(&mut input)).await,
            "broken\n"
        );
        std::io::Write::write_all(child.stdin.as_mut().unwrap(), &input).unwrap();
        assert_eq!(child.wait().unwrap().code(), Some(3));
    }
}
