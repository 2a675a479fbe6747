//! Checks the TLS Secret before any node restarts with it.

use std::path::Path;
use std::sync::Arc;

use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY, PRIVATE_KEY};
use midships_model::rabbitmq::security::Tls;
use rustls::RootCertStore;
use rustls::crypto::ring::default_provider;
use rustls::pki_types::UnixTime;
use rustls::server::WebPkiClientVerifier;
use rustls::sign::CertifiedKey;

use crate::input::certificates::{Presented, certificates, private_key, unusable};

/// Checks the certificate and its private key, and the CA if there is one or the settings need one.
pub fn check(directory: &Path, tls: &Tls) -> Result<(), Problem> {
    let chain = certificates(directory, CERTIFICATE_KEY)?;
    let has_ca = directory
        .join(AUTHORITIES_KEY)
        .metadata()
        .is_ok_and(|file| file.len() > 0);
    if has_ca || tls.verify_clients || tls.inter_node {
        Presented::read(directory)?;
    }
    let provider = Arc::new(default_provider());
    if tls.inter_node
        && let Some((own, intermediates)) = chain.split_first()
    {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates(directory, AUTHORITIES_KEY)?);
        let verifier =
            WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&provider))
                .build();
        let verifier = verifier.map_err(|error| unusable(AUTHORITIES_KEY, error))?;
        verifier
            .verify_client_cert(own, intermediates, UnixTime::now())
            .map_err(|error| {
                Problem::new(
                    "tls.interNode",
                    format!("nodes cannot use `tls.crt` as a client certificate: {error}"),
                    "issue it with the usages `server auth` and `client auth`",
                )
            })?;
    }
    CertifiedKey::from_der(chain, private_key(directory)?, &provider)
        .map(drop)
        .map_err(|error| unusable(PRIVATE_KEY, error))
}
