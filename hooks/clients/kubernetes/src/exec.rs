//! Runs a program in a container through `pods/exec`, without a shell.

use std::pin::pin;
use std::time::Duration;

use k8s_openapi::api::core::v1 as core;
use kube::api::{Api, AttachParams};
use tokio::io::{AsyncRead, AsyncReadExt};

use crate::client::Client;
use crate::error::{Error, Result};

/// How many bytes of each output stream are kept.
const OUTPUT_LIMIT: usize = 1 << 20;

/// The result of a program that has exited.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Output {
    /// Why it failed, as the kubelet reports it. `None` if it exited with code 0.
    pub failure: Option<String>,
    /// Its standard output.
    pub stdout: String,
    /// Its standard error.
    pub stderr: String,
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
        let api: Api<core::Pod> = Api::namespaced(self.api.clone(), &self.namespace);
        let object = || format!("pod {pod}");
        let run = async {
            let parameters = AttachParams::default().container(container);
            let process = api.exec(pod, command, &parameters).await;
            let mut process = process.map_err(|error| Error::of_call(object(), &error))?;
            let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
            let status = {
                let streams = (
                    read(process.stdout(), &mut stdout),
                    read(process.stderr(), &mut stderr),
                );
                let mut reading = pin!(async { tokio::join!(streams.0, streams.1) });
                let mut status = pin!(async { process.take_status()?.await });
                // The streams may stay open after the exit status, which follows all output.
                tokio::select! {
                    _ = &mut reading => status.await,
                    status = &mut status => {
                        let _ = tokio::time::timeout(Duration::from_millis(20), reading).await;
                        status
                    }
                }
            };
            let status = status.ok_or_else(|| Error::Unreached {
                object: object(),
                why: "the connection closed before the command exited".to_owned(),
            })?;
            let has_failed = status.status.as_deref() != Some("Success");
            Ok(Output {
                failure: has_failed.then(|| status.message.unwrap_or_default()),
                stdout: String::from_utf8_lossy(&stdout).into_owned(),
                stderr: String::from_utf8_lossy(&stderr).into_owned(),
            })
        };
        let result = tokio::time::timeout(timeout, Box::pin(run)).await;
        result.map_err(|_| Error::Late {
            object: object(),
            seconds: timeout.as_secs(),
        })?
    }
}

async fn read(stream: Option<impl AsyncRead + Unpin>, output: &mut Vec<u8>) {
    let Some(mut stream) = stream else {
        return;
    };
    // A broken stream also lacks the exit status, which the caller reports.
    while let Ok(1..) = stream.read_buf(output).await {
        output.truncate(OUTPUT_LIMIT);
    }
}
