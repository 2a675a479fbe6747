//! Relays a terminal session between the browser and the Kubernetes exec stream.

use std::time::Duration;

use axum::extract::ws::{Message, WebSocket};
use futures::{SinkExt, StreamExt};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Status;
use kube::client::Connection;
use serde::{Deserialize, Serialize};
use serde_json::json;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use crate::problem::ProblemDetails;

// The channel numbers of the Kubernetes remote command protocol. Each message starts with one of
// these bytes.
const STDIN: u8 = 0;
const STDOUT: u8 = 1;
const STATUS: u8 = 3;
const RESIZE: u8 = 4;

const CONTROL_C: u8 = 3;
const CONTROL_D: u8 = 4;
/// The keepalive interval of an idle connection. Proxies commonly close a connection after 60
/// seconds without traffic.
const KEEPALIVE: Duration = Duration::from_secs(20);
/// Time limit for closing both connections.
const CLOSING: Duration = Duration::from_secs(5);

/// The terminal's size after a resize. It is the only text message that the browser sends.
#[derive(Deserialize)]
struct TerminalSize {
    columns: u16,
    rows: u16,
}

/// Why the session has ended. It is the only text message that the browser receives.
#[derive(Debug, PartialEq, Serialize)]
#[serde(tag = "reason", content = "detail", rename_all = "camelCase")]
enum ExitMessage {
    Exited,
    Idle,
    Disconnected,
    Revoked(String),
    Failed(String),
}

impl ExitMessage {
    fn of_status(status: &[u8]) -> Self {
        let status: Status = serde_json::from_slice(status).unwrap_or_default();
        if status.status.as_deref() == Some("Success")
            || status.reason.as_deref() == Some("NonZeroExitCode")
        {
            return Self::Exited;
        }
        let cause = status.message.unwrap_or_default();
        Self::Failed(format!(
            "cannot run `sh`; if the image has no shell, use `kubectl debug`: {cause}"
        ))
    }
}

/// Relays until the shell exits, a side disconnects, input stops for `idle_timeout` or the permission is revoked.
pub(super) async fn run(
    browser: WebSocket,
    exec: Connection,
    idle_timeout: Duration,
    revoked: impl Future<Output = ProblemDetails>,
) {
    let (mut to_browser, mut from_browser) = browser.split();
    let (mut to_pod, mut from_pod) = exec.into_stream().split();
    let typed = Notify::new();
    // Input and output are relayed concurrently, so that Ctrl-C reaches the pod while output is
    // backed up.
    let input = async {
        loop {
            let frame = match timeout(KEEPALIVE, from_browser.next()).await {
                Ok(Some(Ok(Message::Binary(keys)))) => {
                    typed.notify_one();
                    [&[STDIN], &keys[..]].concat()
                }
                Ok(Some(Ok(Message::Text(text)))) => match resize(&text) {
                    Ok(frame) => frame,
                    Err(error) => {
                        return ExitMessage::Failed(format!("invalid terminal size: {error}"));
                    }
                },
                // Empty input keeps the connection to the API server alive.
                Ok(Some(Ok(Message::Ping(_) | Message::Pong(_)))) | Err(_) => vec![STDIN],
                Ok(_) => return ExitMessage::Disconnected,
            };
            if to_pod.send(frame.into()).await.is_err() {
                // The pod accepts no more input. Wait, so that the `output` future can still
                // deliver the remaining output and the exit status.
                return std::future::pending().await;
            }
        }
    };
    let output = async {
        loop {
            let message = match timeout(KEEPALIVE, from_pod.next()).await {
                Ok(Some(Ok(message))) if message.is_binary() => match &message.into_data()[..] {
                    [STDOUT, text @ ..] => Message::binary(text.to_vec()),
                    [STATUS, status @ ..] if !status.is_empty() => {
                        return ExitMessage::of_status(status);
                    }
                    _ => continue,
                },
                Ok(Some(Ok(_))) | Err(_) => Message::Ping(Vec::new().into()),
                Ok(_) => return ExitMessage::Disconnected,
            };
            if to_browser.send(message).await.is_err() {
                return ExitMessage::Disconnected;
            }
        }
    };
    let idle = async { while timeout(idle_timeout, typed.notified()).await.is_ok() {} };
    let end = tokio::select! {
        end = input => end,
        end = output => end,
        () = idle => ExitMessage::Idle,
        problem = revoked => ExitMessage::Revoked(problem.detail),
    };
    let close_browser = async {
        to_browser
            .send(Message::text(json!(end).to_string()))
            .await?;
        to_browser.close().await
    };
    // End the shell with Ctrl-D, because container runtimes leave it running when its stream closes. Send Ctrl-C first,
    // which also discards a half-typed command.
    let close_shell = async {
        for key in [CONTROL_C, CONTROL_D, CONTROL_D] {
            to_pod.send(vec![STDIN, key].into()).await?;
            sleep(CLOSING / 10).await;
        }
        to_pod.close().await
    };
    // Ignore errors, because the browser or the pod may have disconnected already.
    let _ = timeout(CLOSING, futures::future::join(close_browser, close_shell)).await;
}

fn resize(text: &str) -> serde_json::Result<Vec<u8>> {
    let TerminalSize { columns, rows } = serde_json::from_str(text)?;
    let mut frame = vec![RESIZE];
    serde_json::to_writer(&mut frame, &json!({"Width": columns, "Height": rows}))?;
    Ok(frame)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_nonzero_exit_code_is_not_a_failure_to_start() {
        let exited = br#"{"status":"Failure","reason":"NonZeroExitCode"}"#;
        assert_eq!(ExitMessage::of_status(exited), ExitMessage::Exited);
        let missing = ExitMessage::of_status(br#"{"status":"Failure","message":"not found"}"#);
        assert!(matches!(missing, ExitMessage::Failed(detail) if detail.ends_with("not found")));
    }
}
