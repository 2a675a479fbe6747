//! HTTP client settings (TLS or plain HTTP, trusted CAs, timeouts) and connection errors.

use std::error::Error as StdError;
use std::fmt;
use std::io;
use std::time::Duration;

use oci_client::client::{Certificate, CertificateEncoding, ClientConfig, ClientProtocol};
use rustls::CertificateError;
use snafu::Snafu;

use crate::CaCertificates;

/// A request failed without an HTTP response.
#[derive(Debug, Snafu)]
pub enum NoResponseError {
    /// The server is unreachable, or expects the other protocol.
    #[snafu(display(
        "{server}: no response over {protocol}: {}; check the address, and whether the server expects {} (see --plain-http)",
        causes(source), protocol.other()
    ))]
    Unreachable {
        /// The server, as `registry HOST:PORT` or `token server HOST:PORT`.
        server: String,
        /// The protocol of the request.
        protocol: Protocol,
        /// The HTTP client's error.
        source: reqwest::Error,
    },
    /// The server's certificate is signed by an untrusted CA.
    #[snafu(display(
        "{server}: certificate signed by an unknown authority; for a private CA, pass its certificate with --ca-file FILE"
    ))]
    Untrusted {
        /// The server, as `registry HOST:PORT` or `token server HOST:PORT`.
        server: String,
        /// The HTTP client's error.
        source: reqwest::Error,
    },
    /// The server's certificate is invalid for another reason, such as expiry or a wrong hostname.
    #[snafu(display(
        "{server}: invalid TLS certificate: {}; renew it, or use a hostname that it covers",
        causes(source)
    ))]
    Certificate {
        /// The server, as `registry HOST:PORT` or `token server HOST:PORT`.
        server: String,
        /// The HTTP client's error.
        source: reqwest::Error,
    },
}

impl NoResponseError {
    /// Classifies a failed request by its cause.
    pub(crate) fn new(server: String, protocol: Protocol, source: reqwest::Error) -> Self {
        match certificate_error(&source) {
            Some(CertificateError::UnknownIssuer) => Self::Untrusted { server, source },
            Some(_) => Self::Certificate { server, source },
            None => Self::Unreachable {
                server,
                protocol,
                source,
            },
        }
    }
}

/// Finds a certificate verification error in the chain of sources.
fn certificate_error(error: &reqwest::Error) -> Option<&CertificateError> {
    let mut next: Option<&(dyn StdError + 'static)> = error.source();
    while let Some(cause) = next {
        // `io::Error::source` skips the wrapped error, so unwrap it with `get_ref`.
        let inner = cause
            .downcast_ref::<io::Error>()
            .and_then(io::Error::get_ref);
        let found = match inner {
            Some(inner) => inner.downcast_ref::<rustls::Error>(),
            None => cause.downcast_ref::<rustls::Error>(),
        };
        if let Some(rustls::Error::InvalidCertificate(error)) = found {
            return Some(error);
        }
        next = match inner {
            Some(inner) => Some(inner),
            None => cause.source(),
        };
    }
    None
}

/// Formats an error and its sources, outermost first, without repeating a message.
pub(crate) fn causes(error: &dyn StdError) -> String {
    let mut text = error.to_string();
    let mut next = error.source();
    while let Some(cause) = next {
        let cause_text = cause.to_string();
        if !text.contains(&cause_text) {
            text.push_str(": ");
            text.push_str(&cause_text);
        }
        next = cause.source();
    }
    text
}

/// The transport protocol for a registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protocol {
    /// HTTP over TLS. The registry's certificate is verified against the trusted CAs.
    Https,
    /// HTTP without TLS, for a local registry or a test cluster.
    PlainHttp,
}

impl Protocol {
    fn other(self) -> Self {
        match self {
            Self::Https => Self::PlainHttp,
            Self::PlainHttp => Self::Https,
        }
    }

    /// The URL scheme.
    pub(crate) fn scheme(self) -> &'static str {
        match self {
            Self::Https => "https",
            Self::PlainHttp => "http",
        }
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Https => "HTTPS",
            Self::PlainHttp => "plain HTTP",
        })
    }
}

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a server may send nothing while a response is pending.
const READ_TIMEOUT: Duration = Duration::from_mins(1);

const USER_AGENT: &str = concat!("midships/", env!("CARGO_PKG_VERSION"));

/// Connection settings for a registry and its token server.
#[derive(Clone, Debug)]
pub struct ConnectionSettings {
    protocol: Protocol,
    authorities: CaCertificates,
}

impl ConnectionSettings {
    /// Creates settings that trust `authorities` in addition to the system trust store.
    #[must_use]
    pub fn new(protocol: Protocol, authorities: CaCertificates) -> Self {
        // This fails only if the process already has a crypto provider, which works just as well.
        let _present = rustls::crypto::ring::default_provider().install_default();
        Self {
            protocol,
            authorities,
        }
    }

    /// Whether requests use HTTPS or plain HTTP.
    #[must_use]
    pub(crate) fn protocol(&self) -> Protocol {
        self.protocol
    }

    /// The HTTP client builder for requests that bypass the OCI client library.
    pub(crate) fn client(&self) -> Result<reqwest::ClientBuilder, reqwest::Error> {
        let certificates = self
            .authorities
            .certificates()
            .map(reqwest::Certificate::from_der)
            .collect::<Result<Vec<_>, _>>()?;
        Ok(reqwest::Client::builder()
            .tls_certs_merge(certificates)
            .connect_timeout(CONNECT_TIMEOUT)
            .read_timeout(READ_TIMEOUT)
            .user_agent(USER_AGENT))
    }

    /// The equivalent settings for the OCI client library.
    pub(crate) fn registry_client(&self) -> ClientConfig {
        ClientConfig {
            protocol: match self.protocol {
                Protocol::Https => ClientProtocol::Https,
                Protocol::PlainHttp => ClientProtocol::Http,
            },
            // Upload each blob in one request, which every registry supports.
            use_monolithic_push: true,
            extra_root_certificates: self
                .authorities
                .certificates()
                .map(|certificate| Certificate {
                    encoding: CertificateEncoding::Der,
                    data: certificate.to_vec(),
                })
                .collect(),
            connect_timeout: Some(CONNECT_TIMEOUT),
            read_timeout: Some(READ_TIMEOUT),
            user_agent: USER_AGENT,
            ..ClientConfig::default()
        }
    }
}
