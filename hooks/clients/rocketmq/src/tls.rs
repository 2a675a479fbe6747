//! TLS for connections to RocketMQ servers. They accept TLS and plaintext on the same port, and
//! distinguish them by the first byte (`NettyRemotingServer.TlsModeHandler`).

use std::fmt;
use std::io;

pub(crate) use midships_client_tls::presents_any;
pub use midships_client_tls::{TlsError, TrustedCas};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

/// A plaintext or TLS stream to a server.
pub(crate) trait Connection: AsyncRead + AsyncWrite + Send + Unpin + fmt::Debug {}

impl<C: AsyncRead + AsyncWrite + Send + Unpin + fmt::Debug> Connection for C {}

/// The client's TLS settings.
#[derive(Clone, Debug)]
pub struct TlsSettings {
    by: midships_client_tls::TlsClientConfig,
    /// Whether to refuse a server without a trusted certificate, instead of falling back to
    /// plaintext.
    is_required: bool,
}

impl TlsSettings {
    /// Uses TLS with servers whose certificate was issued by one of these CAs. Unless
    /// `is_required`, other servers are contacted in plaintext.
    ///
    /// # Errors
    /// When no cipher suite is available for any TLS version.
    pub fn trusting(authorities: &TrustedCas, is_required: bool) -> Result<Self, TlsError> {
        let by = midships_client_tls::TlsClientConfig::trusting(authorities, None)?;
        Ok(Self { by, is_required })
    }

    pub(crate) fn is_required(&self) -> bool {
        self.is_required
    }

    pub(crate) async fn over(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        self.by.over(stream).await
    }
}
