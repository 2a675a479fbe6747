//! Accepts connections and serves HTTP on them, with graceful shutdown.

use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::ConnectInfo;
use axum::{Extension, Router};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use rustls::ServerConfig;
use socket2::{SockRef, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio_rustls::TlsAcceptor;
use tower::Layer;

/// Time limit for the TLS handshake and for request headers.
const HEAD: Duration = Duration::from_secs(10);
/// A connection is closed when its peer acknowledges nothing for this long.
const STALLED: Duration = Duration::from_secs(30);
/// How long running requests may continue after the stop signal.
const GRACE_PERIOD: Duration = Duration::from_secs(15);
const BACKLOG: u32 = 1024;

/// Listens on an address. `[::]` accepts both IP families, or only IPv4 on a host without IPv6.
pub(crate) async fn bind(address: SocketAddr) -> io::Result<TcpListener> {
    if address.ip() != Ipv6Addr::UNSPECIFIED {
        return TcpListener::bind(address).await;
    }
    match dual_stack(address) {
        Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await
        }
        bound => bound,
    }
}

fn dual_stack(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v6()?;
    // Accept IPv4 connections too. Without this, the sysctl `net.ipv6.bindv6only` would decide.
    SockRef::from(&socket).set_only_v6(false)?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Serves at most `max_connections` connections at a time until `stop` completes.
pub(crate) async fn accept(
    listener: TcpListener,
    tls: Option<Arc<ServerConfig>>,
    application: Router,
    max_connections: usize,
    stop: impl Future<Output = ()>,
) {
    let connections = Arc::new(Semaphore::new(max_connections));
    // hyper-util's GracefulShutdown does not accept HTTP/1 connections that can upgrade to WebSocket.
    let shutdown = watch::Sender::new(());
    let mut stop = pin!(stop);
    loop {
        let next = async {
            let permit = connections.clone().acquire_owned().await;
            (permit, listener.accept().await)
        };
        let next = tokio::select! {
            next = next => next,
            () = &mut stop => break,
        };
        let (Ok(permit), Ok((stream, peer))) = next else {
            // Accepting failed because the client has disconnected or file descriptors have run
            // out. Pause briefly and try again.
            tokio::time::sleep(Duration::from_millis(10)).await;
            continue;
        };
        // This fails only for a connection that is already closed.
        let _ = guard_stall(&stream);
        let (application, shutdown) = (application.clone(), shutdown.subscribe());
        let tls = tls.clone().map(TlsAcceptor::from);
        tokio::spawn(async move {
            if let Some(tls) = tls {
                if let Ok(Ok(stream)) = tokio::time::timeout(HEAD, tls.accept(stream)).await {
                    serve(stream, peer, application, shutdown).await;
                }
            } else {
                serve(stream, peer, application, shutdown).await;
            }
            drop(permit);
        });
    }
    drop(listener);
    shutdown.send_replace(());
    // Limit the wait for open connections, because event streams never end by themselves.
    let _ = tokio::time::timeout(GRACE_PERIOD, shutdown.closed()).await;
}

async fn serve(
    stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
    peer: SocketAddr,
    application: Router,
    mut shutdown: watch::Receiver<()>,
) {
    let service = TowerToHyperService::new(Extension(ConnectInfo(peer)).layer(application));
    let mut server = hyper::server::conn::http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(HEAD);
    let mut connection = pin!(
        server
            .serve_connection(TokioIo::new(stream), service)
            .with_upgrades()
    );
    // Ignore connection errors, because each affects only one client.
    tokio::select! {
        _ = connection.as_mut() => return,
        _ = shutdown.changed() => connection.as_mut().graceful_shutdown(),
    }
    let _ = connection.await;
}

/// Makes the kernel close a connection whose peer has vanished or stopped reading.
fn guard_stall(stream: &TcpStream) -> io::Result<()> {
    let socket = SockRef::from(stream);
    let keepalive = TcpKeepalive::new().with_time(STALLED);
    // macOS lacks this option.
    #[cfg(target_os = "linux")]
    socket.set_tcp_user_timeout(Some(STALLED))?;
    socket.set_tcp_keepalive(&keepalive.with_interval(STALLED / 3))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_unspecified_ipv6_address_accepts_every_available_family() {
        let listener = bind((Ipv6Addr::UNSPECIFIED, 0).into()).await.unwrap();
        let port = listener.local_addr().unwrap().port();
        TcpStream::connect((Ipv4Addr::LOCALHOST, port))
            .await
            .unwrap();
        if TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).await.is_ok() {
            TcpStream::connect((Ipv6Addr::LOCALHOST, port))
                .await
                .unwrap();
        }
        let second = bind((Ipv6Addr::UNSPECIFIED, port).into()).await;
        assert_eq!(second.unwrap_err().kind(), io::ErrorKind::AddrInUse);
    }
}
