//! The status port: `/alive` and `/ready` for the kubelet, and `/facts` for peers. No request changes anything.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::environment::{rocketmq_part, variable};
use crate::outcome::Result;
use crate::{files, status};

static SERVER_START: OnceLock<Instant> = OnceLock::new();
static HAS_LISTENED: AtomicBool = AtomicBool::new(false);
/// Callers must not use up the container's memory.
static CALLERS: Semaphore = Semaphore::const_new(512);

/// From now on, the container is alive only if the server responds. A start that waits for peers or for a repair is not killed.
pub(super) fn expect_server() {
    SERVER_START.get_or_init(Instant::now);
}

async fn is_alive() -> bool {
    let Some(start) = SERVER_START.get() else {
        return true;
    };
    if rocketmq_part().is_none() {
        return status::responds(Duration::from_mins(1)).await;
    }
    // A JVM listens only after it has loaded its files.
    let (listens, allowed) = (status::listens().await, variable("STARTUP_SECONDS"));
    let has_listened = HAS_LISTENED.fetch_or(listens, Ordering::Relaxed);
    listens || (!has_listened && start.elapsed().as_secs() < allowed.parse().unwrap_or(u64::MAX))
}

pub(super) async fn listen() -> Result {
    let port = status::port();
    let addresses: [SocketAddr; 2] = [
        (Ipv6Addr::UNSPECIFIED, port).into(),
        (Ipv4Addr::UNSPECIFIED, port).into(),
    ];
    let listener = TcpListener::bind(&addresses[..]).await;
    let listener =
        listener.map_err(|error| format!("cannot listen on the status port {port}: {error}"))?;
    tokio::spawn(async move {
        while let Ok(permit) = CALLERS.acquire().await {
            match listener.accept().await {
                Ok((stream, _)) => drop(tokio::spawn(async move {
                    (respond(stream).await, drop(permit))
                })),
                Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
            }
        }
    });
    Ok(())
}

async fn requested_path(stream: &mut TcpStream) -> io::Result<String> {
    let mut lines = BufReader::with_capacity(512, stream.take(8192)).lines();
    let request = lines.next_line().await?.unwrap_or_default();
    // Closing a connection with unread headers would reset it.
    while lines
        .next_line()
        .await?
        .is_some_and(|header| !header.is_empty())
    {}
    Ok(request.split(' ').nth(1).unwrap_or_default().to_owned())
}

async fn respond(mut stream: TcpStream) -> io::Result<()> {
    let path = timeout(Duration::from_secs(2), requested_path(&mut stream)).await??;
    let body = match path.as_str() {
        "/alive" => is_alive().await.then(String::new),
        "/ready" => status::require_ready().is_ok().then(String::new),
        "/facts" => Some(files::read(&status::FACTS)).filter(|facts| !facts.is_empty()),
        _ => None,
    };
    let (code, body) = body.map_or(("503 Service Unavailable", String::new()), |body| {
        ("200 OK", body)
    });
    let response = format!(
        "HTTP/1.1 {code}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).await
}
