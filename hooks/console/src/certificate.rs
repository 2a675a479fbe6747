//! The server's TLS certificate, which is reloaded automatically after a renewal.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rustls::ServerConfig;
use rustls::crypto::ring::default_provider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use snafu::{ResultExt, Snafu};

/// How long a certificate is served before its files are read again.
const KEPT: Duration = Duration::from_mins(1);

/// Why a certificate cannot be used.
#[derive(Debug, Snafu)]
pub enum Error {
    /// A file is unreadable or not in PEM format.
    #[snafu(display(
        "--tls: cannot read `{}`: {source}; mount a kubernetes.io/tls Secret with the keys tls.crt and tls.key", path.display()
    ))]
    Unread {
        /// The path of the certificate or key file.
        path: PathBuf,
        /// The I/O or parse error.
        source: rustls::pki_types::pem::Error,
    },
    /// The certificate does not match the private key, or their type is unsupported.
    #[snafu(display("--tls: invalid certificate or private key: {source}"))]
    Unfit {
        /// The error from `rustls`.
        source: rustls::Error,
    },
}

/// The certificate that is currently served, and when its files were last read.
#[derive(Debug)]
struct LoadedCertificate {
    key: Arc<CertifiedKey>,
    read: Instant,
}

#[derive(Debug)]
struct CertificateReloader {
    directory: PathBuf,
    shown: Mutex<LoadedCertificate>,
}

impl ResolvesServerCert for CertificateReloader {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        // Even after a panic in another thread, the mutex holds the last valid certificate.
        let mut shown = self.shown.lock().unwrap_or_else(PoisonError::into_inner);
        if shown.read.elapsed() > KEPT {
            shown.read = Instant::now();
            // The files may be half written during a renewal. Keep the old certificate, and retry in a minute.
            if let Ok(key) = read(&self.directory) {
                shown.key = Arc::new(key);
            }
        }
        Some(shown.key.clone())
    }
}

fn read(directory: &Path) -> Result<CertifiedKey, Error> {
    let path = directory.join("tls.crt");
    let chain = CertificateDer::pem_file_iter(&path).and_then(Iterator::collect);
    let chain: Vec<CertificateDer<'static>> = chain.context(UnreadSnafu { path })?;
    let path = directory.join("tls.key");
    let key = PrivateKeyDer::from_pem_file(&path).context(UnreadSnafu { path })?;
    CertifiedKey::from_der(chain, key, &default_provider()).context(UnfitSnafu)
}

/// Builds the TLS configuration from `tls.crt` and `tls.key` in a directory.
///
/// # Errors
/// When the certificate or the key is missing or invalid.
pub fn configuration(directory: &Path) -> Result<Arc<ServerConfig>, Error> {
    let shown = LoadedCertificate {
        key: Arc::new(read(directory)?),
        read: Instant::now(),
    };
    let certificate = CertificateReloader {
        directory: directory.to_owned(),
        shown: Mutex::new(shown),
    };
    let builder = ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .context(UnfitSnafu)?;
    let mut configuration = builder
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(certificate));
    configuration.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(Arc::new(configuration))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificate_and_key_have_to_fit() {
        let made = || rcgen::generate_simple_self_signed(["console".to_owned()]).unwrap();
        let (one, other) = (made(), made());
        let directory = tempfile::tempdir().unwrap();
        let write = |name: &str, text: String| {
            std::fs::write(directory.path().join(name), text).unwrap();
        };
        let told = || configuration(directory.path()).unwrap_err().to_string();
        assert!(told().contains("tls.crt"), "{}", told());
        write("tls.crt", one.cert.pem());
        assert!(told().contains("tls.key"), "{}", told());
        write("tls.key", other.signing_key.serialize_pem());
        assert!(
            told().contains("invalid certificate or private key"),
            "{}",
            told()
        );
        write("tls.key", one.signing_key.serialize_pem());
        configuration(directory.path()).unwrap();
    }
}
