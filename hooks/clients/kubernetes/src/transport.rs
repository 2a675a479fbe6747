//! Builds the HTTP client for a configuration whose credentials are final.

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
    // Only the engine may retry, because it observes first. An eviction that kube retried on 429
    // could outlive the permit that it was sent under.
    configuration.default_retry = false;
    use_module_address(&mut configuration);
    PrivateKeyLoader::install();
    let client = match kube::Client::try_from(configuration.clone()) {
        // rustls parses a client certificate only to compare it with the key, and cannot parse X.509 v1, which MicroK8s issues.
        // The API server still verifies both.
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

/// Connects by address if only a name service module knows the API server. The certificate is still verified for the name.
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

/// Loads private keys for the process's default provider, which is the only part of its TLS setup that kube lets a caller replace.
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
            // With an earlier provider, only version 1 certificates are refused.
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

/// A key that does not reveal its public half, so rustls has nothing to compare.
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
