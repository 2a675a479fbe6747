//! Checks the TLS Secret before any node restarts with it.

use std::path::Path;

use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY, PRIVATE_KEY};
use midships_model::rabbitmq::security::Tls;
use rustls::crypto::ring::default_provider;
use rustls::sign::CertifiedKey;

use crate::input::certificates::{
    ServerCertificate, certificates, check_client_usage, private_key, unusable,
};

/// Checks the certificate and its private key, and the CA if there is one or the settings need one.
pub(crate) fn check(directory: &Path, tls: &Tls) -> Result<(), Problem> {
    let chain = certificates(directory, CERTIFICATE_KEY)?;
    let has_ca = directory
        .join(AUTHORITIES_KEY)
        .metadata()
        .is_ok_and(|file| file.len() > 0);
    if has_ca || tls.verify_clients || tls.inter_node {
        ServerCertificate::read(directory)?;
    }
    if tls.inter_node {
        check_client_usage(directory, "tls.interNode")?;
    }
    CertifiedKey::from_der(chain, private_key(directory)?, &default_provider())
        .map(drop)
        .map_err(|error| unusable(PRIVATE_KEY, error))
}
