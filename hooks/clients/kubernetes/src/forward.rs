//! Reaches a pod's port through the API server, as `kubectl port-forward` does.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};

use k8s_openapi::api::core::v1::Pod;
use kube::api::{Api, Portforwarder};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{AbortHandle, JoinSet};

use crate::client::Client;
use crate::error::Result;

/// A loopback port whose connections lead to a pod. Dropping it closes the port and the connections.
#[derive(Debug)]
pub struct PortForward {
    address: SocketAddr,
    failure: Arc<Mutex<Option<String>>>,
    task: AbortHandle,
}

impl PortForward {
    /// The address to connect to.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Why the last forwarded connection did not reach the pod. The code that opened the connection
    /// sees only that it was closed.
    #[must_use]
    pub fn failure(&self) -> Option<String> {
        self.failure
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }
}

impl Drop for PortForward {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Client {
    /// Checks that the API server and the kubelet accept a port-forward to a pod.
    ///
    /// # Errors
    /// When the request is refused or fails.
    pub async fn check_forward(&self, pod: &str, port: u16) -> Result<()> {
        self.open_forward(pod, port).await?.abort();
        Ok(())
    }

    /// Starts forwarding. Call it inside an async runtime.
    ///
    /// # Errors
    /// When no loopback port can be opened.
    pub fn forward(&self, pod: &str, port: u16) -> io::Result<PortForward> {
        let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        listener.set_nonblocking(true)?;
        let (address, listener) = (listener.local_addr()?, TcpListener::from_std(listener)?);
        let failure = Arc::new(Mutex::new(None));
        let (client, pod, last) = (self.clone(), pod.to_owned(), Arc::clone(&failure));
        let task = tokio::spawn(async move {
            let mut relays = JoinSet::new();
            while let Ok((mut local, _)) = listener.accept().await {
                while relays.try_join_next().is_some() {}
                let (client, pod, last) = (client.clone(), pod.clone(), Arc::clone(&last));
                relays.spawn(async move {
                    // Store the failure before `local` is dropped, so that it is available by the
                    // time the client sees its connection close.
                    let failure = client.relay(&pod, port, &mut local).await;
                    *last.lock().unwrap_or_else(PoisonError::into_inner) = failure;
                });
            }
        });
        Ok(PortForward {
            address,
            failure,
            task: task.abort_handle(),
        })
    }

    async fn open_forward(&self, pod: &str, port: u16) -> Result<Portforwarder> {
        let api: Api<Pod> = Api::namespaced(self.api.clone(), &self.namespace);
        self.bounded(
            format!("port-forward to pod {pod}"),
            Box::pin(api.portforward(pod, &[port])),
        )
        .await
    }

    /// Copies both ways until one side closes, and returns the error that Kubernetes has reported, if any.
    async fn relay(&self, pod: &str, port: u16, local: &mut TcpStream) -> Option<String> {
        let mut forwarder = match self.open_forward(pod, port).await {
            Ok(forwarder) => forwarder,
            Err(error) => return Some(error.to_string()),
        };
        let (mut remote, error) = (forwarder.take_stream(port)?, forwarder.take_error(port)?);
        let _ = local.set_nodelay(true);
        let failure = tokio::select! {
            biased;
            Some(why) = error => Some(why),
            _ = tokio::io::copy_bidirectional(local, &mut remote) => None,
        };
        forwarder.abort();
        // Replace the container runtime's message for a refused connection, which buries the cause
        // under a prefix for each of the runtime's layers.
        failure.map(|why| {
            if why.contains("connection refused") {
                format!("nothing listens on port {port}")
            } else {
                why
            }
        })
    }
}
