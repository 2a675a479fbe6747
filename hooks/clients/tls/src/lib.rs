//! Client-side TLS for the Redis and RocketMQ clients. It verifies a server's certificate against
//! trusted CAs, but does not check the hostname.
//!
//! Start with [`TlsClientConfig::trusting`]. It combines the CAs in [`TrustedCas`] with an optional
//! client certificate, [`ClientCertificate`], and [`TlsClientConfig::over`] then runs the handshake on a TCP
//! stream. [`Validity`] reads when a certificate expires and when it is due for renewal.

mod validity;

use std::fmt;
use std::io;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, VerifierBuilderError, WebPkiServerVerifier};
use rustls::crypto::{
    CryptoProvider, WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature,
};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme,
};
use snafu::{ResultExt, Snafu};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

pub use crate::validity::Validity;

/// Why TLS cannot be configured, or a certificate is rejected.
#[derive(Debug, Snafu)]
pub enum TlsError {
    /// A CA certificate cannot be parsed.
    #[snafu(display("invalid CA certificate: {source}"))]
    Authority {
        /// The parse error.
        source: rustls::Error,
    },
    /// No CA certificate was provided.
    #[snafu(display("no CA certificate found: {source}"))]
    NoAuthority {
        /// The error from building the verifier.
        source: VerifierBuilderError,
    },
    /// No cipher suite is available for any TLS version.
    #[snafu(display("cannot initialize TLS: {source}"))]
    Suites {
        /// The error from rustls.
        source: rustls::Error,
    },
    /// The client certificate or its private key is invalid, or they do not match.
    #[snafu(display("invalid client certificate or private key: {source}"))]
    Identity {
        /// The error from loading them.
        source: rustls::Error,
    },
    /// A certificate is not trusted.
    #[snafu(display("{source}"))]
    Untrusted {
        /// The reason why verification failed.
        source: rustls::Error,
    },
}

/// The CAs that are trusted to issue server certificates.
#[derive(Clone, Debug)]
pub struct TrustedCas(Arc<CaOnlyVerifier>);

impl TrustedCas {
    /// Trusts exactly these CA certificates.
    ///
    /// # Errors
    /// When the list is empty, or a certificate cannot be parsed.
    pub fn new(certificates: Vec<CertificateDer<'static>>) -> Result<Self, TlsError> {
        let mut roots = RootCertStore::empty();
        for certificate in certificates {
            roots.add(certificate).context(AuthoritySnafu)?;
        }
        let verifier = WebPkiServerVerifier::builder_with_provider(roots.into(), provider());
        let by = verifier.build().context(NoAuthoritySnafu)?;
        Ok(Self(CaOnlyVerifier::new(Some(by))))
    }

    /// Verifies a server's certificate chain, leaf first, at the time `moment`.
    ///
    /// # Errors
    /// When the chain is not trusted. The error gives the reason.
    pub fn trust(&self, chain: &[CertificateDer<'_>], moment: UnixTime) -> Result<(), TlsError> {
        let none = rustls::Error::NoCertificatesPresented;
        let (own, above) = chain.split_first().ok_or(none).context(UntrustedSnafu)?;
        let trusted =
            self.0
                .verify_server_cert(own, above, &placeholder_server_name(), &[], moment);
        trusted.map(drop).context(UntrustedSnafu)
    }
}

/// A client certificate with its private key, for servers that require mutual TLS.
#[derive(Debug)]
pub struct ClientCertificate {
    /// The client certificate, followed by any intermediate certificates.
    pub chain: Vec<CertificateDer<'static>>,
    /// Its private key.
    pub key: PrivateKeyDer<'static>,
}

/// A TLS client configuration: the trusted CAs and an optional client certificate.
#[derive(Clone)]
pub struct TlsClientConfig(TlsConnector);

impl fmt::Debug for TlsClientConfig {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Encryption").finish_non_exhaustive()
    }
}

impl TlsClientConfig {
    /// Trusts servers whose certificate was issued by one of these CAs, and presents `identity` to
    /// those that request a client certificate.
    ///
    /// # Errors
    /// When no cipher suite is available for any TLS version, or the client certificate or key is
    /// invalid.
    pub fn trusting(
        authorities: &TrustedCas,
        identity: Option<ClientCertificate>,
    ) -> Result<Self, TlsError> {
        Self::with(Arc::clone(&authorities.0), identity)
    }

    fn with(
        verifier: Arc<CaOnlyVerifier>,
        identity: Option<ClientCertificate>,
    ) -> Result<Self, TlsError> {
        let building = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .context(SuitesSnafu)?
            .dangerous()
            .with_custom_certificate_verifier(verifier);
        let mut configuration = match identity {
            Some(ClientCertificate { chain, key }) => building
                .with_client_auth_cert(chain, key)
                .context(IdentitySnafu)?,
            None => building.with_no_client_auth(),
        };
        // Sessions are cached by server name, and every server has the same placeholder name here.
        // With resumption, one server would be offered another server's session.
        configuration.resumption = Resumption::disabled();
        Ok(Self(TlsConnector::from(Arc::new(configuration))))
    }

    /// Runs the TLS handshake on a connected stream.
    ///
    /// # Errors
    /// When the server does not use TLS, or its certificate is not trusted.
    pub async fn over(&self, stream: TcpStream) -> io::Result<TlsStream<TcpStream>> {
        self.0.connect(placeholder_server_name(), stream).await
    }
}

/// Whether the server presents a certificate in a TLS handshake, trusted or not.
///
/// # Errors
/// When TLS cannot be initialized in this process.
pub async fn presents_any(stream: TcpStream) -> io::Result<bool> {
    let asking =
        TlsClientConfig::with(CaOnlyVerifier::new(None), None).map_err(io::Error::other)?;
    let refused = asking.over(stream).await;
    Ok(refused.err().is_some_and(|error| {
        let inner = error.get_ref();
        let inner = inner.and_then(|inner| inner.downcast_ref::<rustls::Error>());
        matches!(inner, Some(rustls::Error::InvalidCertificate(_)))
    }))
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

/// A placeholder server name. Hostnames are not verified, because a server is reached through
/// Service names, node names and IP addresses. The products' own tools do not verify them either.
fn placeholder_server_name() -> ServerName<'static> {
    ServerName::IpAddress(std::net::IpAddr::from([0, 0, 0, 0]).into())
}

/// Accepts any server certificate that a trusted CA issued, whatever names it contains. Without CAs
/// it rejects all, which ends the handshake as soon as a certificate arrives.
#[derive(Debug)]
struct CaOnlyVerifier {
    by: Option<Arc<WebPkiServerVerifier>>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl CaOnlyVerifier {
    fn new(by: Option<Arc<WebPkiServerVerifier>>) -> Arc<Self> {
        let algorithms = provider().signature_verification_algorithms;
        Arc::new(Self { by, algorithms })
    }
}

impl ServerCertVerifier for CaOnlyVerifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        above: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let Some(by) = &self.by else {
            return Err(CertificateError::UnknownIssuer.into());
        };
        // rustls checks the name last, so a name error means that all other checks passed.
        match by.verify_server_cert(own, above, name, ocsp, now) {
            Err(rustls::Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(ServerCertVerified::assertion()),
            judged => judged,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, own, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, own, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
