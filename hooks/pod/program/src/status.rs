//! What the pod tells the kubelet and its peers. The agent writes two files, and the supervisor serves them.

use std::io;
use std::sync::LazyLock;
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UnixStream};
use tokio::sync::Mutex;

use crate::environment::{Role, runtime_file, variable};
use crate::outcome::Result;
use crate::{files, log};

/// Why the pod is not ready. It is empty if the pod is ready.
pub(crate) static UNREADY: LazyLock<String> = LazyLock::new(|| runtime_file("unready"));
/// What peers need to know beside what the server tells them, as JSON.
pub(crate) static FACTS: LazyLock<String> = LazyLock::new(|| runtime_file("facts"));
/// The server's Unix socket.
pub(crate) const SOCKET: &str = "/run/redis/redis.sock";

pub(crate) const NOT_STARTED: &str = "the server has not started yet";

const PATIENCE: Duration = Duration::from_secs(2);

pub(crate) fn port() -> u16 {
    variable("STATUS_PORT").parse().unwrap_or(9122)
}

/// The port of the server pods. Sentinel pods have the next one.
pub(crate) fn server_port() -> u16 {
    port().saturating_sub(matches!(Role::of_container(), Ok(Role::Sentinel)).into())
}

pub(crate) fn set_unready(reason: Option<&str>) {
    // The directory is in memory. If it is full, the last verdict stays.
    drop(files::update(&UNREADY, reason.unwrap_or_default()));
}

/// Fails with the reason why the pod is not ready.
pub(crate) fn require_ready() -> Result {
    match std::fs::read_to_string(files::path(&UNREADY)) {
        Ok(reason) if reason.is_empty() => Ok(()),
        reason => Err(reason.unwrap_or_else(|_| NOT_STARTED.to_owned()).into()),
    }
}

/// Whether the server responds in any way, such as with `LOADING`, `BUSY`, `NOAUTH` or too many clients.
pub(crate) async fn responds(patience: Duration) -> bool {
    /// Callers of the status port must not use up the server's connections.
    static TURN: Mutex<()> = Mutex::const_new(());
    let ping = async {
        let _turn = TURN.lock().await;
        let mut server = UnixStream::connect(files::path(SOCKET)).await?;
        // A server at its client limit has responded and closed the connection by now.
        drop(server.write_all(b"PING\r\n").await);
        server.read_u8().await
    };
    matches!(tokio::time::timeout(patience, ping).await, Ok(Ok(_)))
}

/// The port of a RocketMQ server.
pub(crate) fn rocketmq_port() -> u16 {
    variable("SERVER_PORT").parse().unwrap_or_default()
}

/// Whether the RocketMQ server accepts a connection.
pub(crate) async fn listens() -> bool {
    let connection = TcpStream::connect(("127.0.0.1", rocketmq_port()));
    matches!(
        tokio::time::timeout(PATIENCE * 2, connection).await,
        Ok(Ok(_))
    )
}

/// Puts a message into the pod's status, if the container ends.
pub(crate) fn explain_end(message: &str) {
    drop(std::fs::write(
        files::path("/dev/termination-log"),
        format!("{message}\n"),
    ));
}

/// Waits for as long as there is a fault. Unlike an exit, this leaves a container in which the fault can be repaired.
pub(crate) async fn await_no_fault(mut find: impl AsyncFnMut() -> Option<String>) {
    let mut reported = None;
    while let Some(fault) = find().await {
        if reported.as_ref() != Some(&fault) {
            log::say(&fault);
            explain_end(&fault);
            set_unready(Some(&fault));
            reported = Some(fault);
        }
        tokio::time::sleep(Duration::from_secs(2)).await;
    }
    if reported.is_some() {
        log::say("[files-valid] the data is valid now");
        explain_end("");
        set_unready(Some(NOT_STARTED));
    }
}

/// A peer's response to the request for its facts.
#[derive(Clone, Debug)]
pub(crate) enum Told<T> {
    Facts(T),
    /// Nothing listens. If its server runs, the pod is of chart 0.7 or older.
    Refused,
    Nothing,
}

impl<T> Told<T> {
    pub(crate) fn facts(&self) -> Option<&T> {
        match self {
            Self::Facts(facts) => Some(facts),
            _ => None,
        }
    }
}

/// Asks a server's pod.
pub(crate) async fn ask<T: DeserializeOwned>(host: &str) -> Told<T> {
    ask_at(host, server_port()).await
}

pub(crate) async fn ask_sentinel<T: DeserializeOwned>(host: &str) -> Told<T> {
    ask_at(host, server_port().saturating_add(1)).await
}

pub(crate) async fn ask_at<T: DeserializeOwned>(host: &str, port: u16) -> Told<T> {
    let exchange = async {
        let mut stream = TcpStream::connect((host, port)).await?;
        let request =
            format!("GET /facts HTTP/1.1\r\nHost: {host}:{port}\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;
        let mut response = String::new();
        stream.take(1 << 16).read_to_string(&mut response).await?;
        io::Result::Ok(response)
    };
    match tokio::time::timeout(PATIENCE, exchange).await {
        Ok(Ok(response)) => response
            .strip_prefix("HTTP/1.1 200 ")
            .and_then(|rest| serde_json::from_str(rest.split_once("\r\n\r\n")?.1).ok())
            .map_or(Told::Nothing, Told::Facts),
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => Told::Refused,
        _ => Told::Nothing,
    }
}
