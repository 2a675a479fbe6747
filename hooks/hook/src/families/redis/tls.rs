//! The TLS settings of Redis clients.

use std::path::Path;

use midships_client_redis::{ClientCertificate, TlsError};
use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY, PRIVATE_KEY};

use crate::input::certificates::{authorities, certificates, private_key, unusable};

/// Builds the TLS settings from a directory: its CAs, and its certificate as the client certificate
/// if there is a private key. Returns `None` if no directory is given.
///
/// # Errors
///
/// Fails if a file is missing or invalid.
pub(crate) fn encryption(
    directory: Option<&Path>,
) -> Result<Option<midships_client_redis::TlsClientConfig>, Problem> {
    let Some(directory) = directory else {
        return Ok(None);
    };
    let authorities = authorities(directory)?;
    // Jobs mount the certificate without its private key, so they present no client certificate.
    let identity = if directory.join(PRIVATE_KEY).exists() {
        Some(ClientCertificate {
            chain: certificates(directory, CERTIFICATE_KEY)?,
            key: private_key(directory)?,
        })
    } else {
        None
    };
    let encryption = midships_client_redis::TlsClientConfig::trusting(&authorities, identity);
    encryption.map(Some).map_err(|error| match error {
        TlsError::Identity {
            source: rustls::Error::InvalidCertificate(_),
        } => unusable(CERTIFICATE_KEY, error),
        TlsError::Identity { .. } => unusable(PRIVATE_KEY, error),
        _ => unusable(AUTHORITIES_KEY, error),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::certificates::tests::{directory, secret};

    #[test]
    fn who_asks_redis_may_have_a_certificate() {
        let [ca, own, key] = secret();
        let [.., other_key] = secret();
        let taken = |keys: &[(&str, String)]| encryption(Some(directory(keys).path()));
        assert!(taken(std::slice::from_ref(&ca)).unwrap().is_some());
        assert!(
            taken(&[ca.clone(), own.clone(), key.clone()])
                .unwrap()
                .is_some()
        );
        // As Jobs have it.
        assert!(taken(&[ca.clone(), own.clone()]).unwrap().is_some());
        assert!(encryption(None).unwrap().is_none());
        for (keys, told) in [
            (vec![own.clone(), key.clone()], "`ca.crt`"),
            (vec![ca.clone(), key], "`tls.crt`"),
            (vec![ca, own, other_key], "`tls.key`"),
        ] {
            let problem = taken(&keys).unwrap_err();
            assert!(problem.why.contains(told), "{told}: {problem:?}");
        }
    }
}
