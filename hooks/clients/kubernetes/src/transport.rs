//! Builds the HTTP client for the Kubernetes API, from a configuration whose credentials are
//! already resolved.

use std::cell::Cell;
use std::net::SocketAddr;
use std::sync::{Arc, Once};
use std::time::Duration;

use kube::client::RustlsTlsError;
use kube::config::Config;
use rustls::crypto::{CryptoProvider, KeyProvider, ring};
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::{Signer, SigningKey};
use rustls::{CertificateError, SignatureAlgorithm, SignatureScheme};

use crate::error::{Error, Result};

/// Creates a client that never retries. It does not connect yet.
pub(crate) fn open(mut configuration: Config, connect_timeout: Duration) -> Result<kube::Client> {
    configuration.connect_timeout = Some(connect_timeout);
    configuration.read_timeout = None;
    configuration.write_timeout = None;
    // Disable kube's retries. The engine that runs operations checks the cluster's state before
    // each retry, and allows each write only a limited time. An eviction that kube retried on 429
    // could take effect after that time.
    configuration.default_retry = false;
    use_module_address(&mut configuration);
    PrivateKeyLoader::install();
    let client = match kube::Client::try_from(configuration.clone()) {
        // If rustls cannot parse the client certificate, retry without comparing it with the
        // private key, which is the only reason that rustls parses it. This happens with X.509 v1
        // certificates, which MicroK8s issues. The API server still verifies the certificate and
        // the key.
        Err(kube::Error::RustlsTls(RustlsTlsError::InvalidPrivateKey(
            rustls::Error::InvalidCertificate(CertificateError::Other(_)),
        ))) => {
            SKIPS_COMPARISON.set(true);
            let client = kube::Client::try_from(configuration);
            SKIPS_COMPARISON.set(false);
            client
        }
        client => client,
    };
    client.map_err(|error| Error::Unusable {
        why: error.to_string(),
    })
}

/// Replaces the API server's hostname with its IP address, if only a name service (NSS) module of
/// the system can resolve it. The certificate is still verified for the hostname.
fn use_module_address(configuration: &mut Config) -> Option<()> {
    let url = &configuration.cluster_url;
    let host = url.host().filter(|_| configuration.proxy_url.is_none())?;
    let address = midships_resolver::address_from_modules(host)?;
    let scheme = url.scheme_str()?;
    let default_port = if scheme == "http" { 80 } else { 443 };
    let socket = SocketAddr::new(address, url.port_u16().unwrap_or(default_port));
    let direct = format!("{scheme}://{socket}{}", url.path()).parse().ok()?;
    configuration
        .tls_server_name
        .get_or_insert_with(|| host.to_owned());
    configuration.cluster_url = direct;
    Some(())
}

thread_local! {
    static SKIPS_COMPARISON: Cell<bool> = const { Cell::new(false) };
}

/// A custom private key loader for rustls. It is installed in the process's default crypto
/// provider, which is the only part of the TLS setup that kube lets a caller replace.
#[derive(Debug)]
struct PrivateKeyLoader;

impl PrivateKeyLoader {
    fn install() {
        static ONCE: Once = Once::new();
        ONCE.call_once(|| {
            let provider = CryptoProvider {
                key_provider: &Self,
                ..ring::default_provider()
            };
            // This fails if the process already has a crypto provider. The only consequence is that
            // X.509 v1 client certificates are rejected.
            let _present = provider.install_default();
        });
    }
}

impl KeyProvider for PrivateKeyLoader {
    fn load_private_key(
        &self,
        der: PrivateKeyDer<'static>,
    ) -> std::result::Result<Arc<dyn SigningKey>, rustls::Error> {
        let key = ring::sign::any_supported_type(&der)?;
        Ok(if SKIPS_COMPARISON.get() {
            Arc::new(OpaqueSigningKey(key))
        } else {
            key
        })
    }
}

/// A signing key that does not reveal its public key. With it, rustls skips comparing the key with
/// the client certificate, which it cannot parse if that is X.509 v1.
#[derive(Debug)]
struct OpaqueSigningKey(Arc<dyn SigningKey>);

impl SigningKey for OpaqueSigningKey {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        self.0.choose_scheme(offered)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        self.0.algorithm()
    }
}
