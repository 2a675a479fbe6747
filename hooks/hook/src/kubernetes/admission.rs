//! Waits until the network policies admit a new Job pod.
//!
//! Network plugins learn a pod's address asynchronously. Until they have, every server appears to be down, which fails a backup and
//! skips the pre-upgrade checks that need a response.

use std::time::Duration;

use tokio::net::{TcpStream, lookup_host};
use tokio::time::{sleep, timeout};

use super::connection::{IDENTITY, runtime};

/// The longest wait, and so the delay that a server which is really down adds to a Job.
const LIMIT: Duration = Duration::from_secs(8);
const RETRY: Duration = Duration::from_millis(200);

/// How long to wait for admission, or `None` outside a Job.
pub(crate) fn limit() -> Option<Duration> {
    std::env::var_os(IDENTITY).map(|_| LIMIT)
}

/// In a Job, waits briefly until each server that has a DNS record accepts a connection. Call it outside any async runtime.
pub(crate) fn wait(addresses: &[String]) {
    if let Some(limit) = limit()
        && let Ok(runtime) = runtime()
    {
        runtime.block_on(async {
            futures::future::join_all(
                addresses
                    .iter()
                    .map(|address| timeout(limit, accepted(address))),
            )
            .await;
        });
        runtime.shutdown_background();
    }
}

async fn accepted(address: &str) {
    if let Some(address) = lookup_host(address)
        .await
        .ok()
        .and_then(|mut found| found.next())
    {
        while TcpStream::connect(address).await.is_err() {
            sleep(RETRY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_refused_connection_is_retried() {
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let address = socket.local_addr().unwrap().to_string();
        let mut waiting = std::pin::pin!(accepted(&address));
        assert!(timeout(RETRY, &mut waiting).await.is_err());
        let _listener = socket.listen(1).unwrap();
        assert!(timeout(LIMIT, waiting).await.is_ok());
    }
}
