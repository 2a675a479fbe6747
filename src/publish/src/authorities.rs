//! Additional CA certificates for verifying a registry, on top of the system trust store.

use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::{self, PemObject};
use snafu::{ResultExt, Snafu, ensure};

/// An error in a CA certificate file.
#[derive(Debug, Snafu)]
pub enum Error {
    /// The file is not valid PEM.
    #[snafu(display("invalid PEM: {source}; {WANTED}"))]
    Pem {
        /// The PEM parser's error.
        source: pem::Error,
    },
    /// The file has no certificate.
    #[snafu(display("no certificate found; {WANTED}"))]
    Empty,
    /// A `CERTIFICATE` block cannot be used as a CA certificate.
    #[snafu(display("certificate {number} is not a valid CA certificate: {source}; {WANTED}"))]
    Certificate {
        /// Position of the certificate in the file, starting at 1.
        number: usize,
        /// The reason why rustls rejected it.
        source: rustls::Error,
    },
}

/// The hint that ends every error message.
const WANTED: &str = "expected certificates between `-----BEGIN CERTIFICATE-----` and `-----END CERTIFICATE-----`, \
                      such as Harbor's `ca.crt`";

/// Additional trusted CA certificates. Empty by default.
#[derive(Clone, Debug, Default)]
pub struct CaCertificates(Vec<CertificateDer<'static>>);

impl CaCertificates {
    /// Parses one or more PEM certificates.
    ///
    /// # Errors
    /// When the PEM is invalid, has no certificate, or has one that cannot be used as a CA.
    pub fn parse(text: &[u8]) -> Result<Self, Error> {
        let mut certificates = Vec::new();
        for certificate in CertificateDer::pem_slice_iter(text) {
            let certificate = certificate.context(PemSnafu)?;
            let number = certificates.len() + 1;
            RootCertStore::empty()
                .add(certificate.clone())
                .context(CertificateSnafu { number })?;
            certificates.push(certificate);
        }
        ensure!(!certificates.is_empty(), EmptySnafu);
        Ok(Self(certificates))
    }

    /// The certificates in DER.
    pub(crate) fn certificates(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(AsRef::as_ref)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refuses_what_is_no_certificate_and_says_what_one_looks_like() {
        for (text, expected) in [
            ("", "no certificate found; expected"),
            (
                "-----BEGIN PRIVATE KEY-----\nMAA=\n-----END PRIVATE KEY-----\n",
                "no certificate found; expected",
            ),
            (
                "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n",
                "certificate 1 is not a valid CA certificate",
            ),
            ("-----BEGIN CERTIFICATE-----\nMAA=\n", "invalid PEM"),
        ] {
            let message = CaCertificates::parse(text.as_bytes())
                .unwrap_err()
                .to_string();
            assert!(message.starts_with(expected), "{message}");
            assert!(message.contains("-----BEGIN CERTIFICATE-----"), "{message}");
        }
    }
}
