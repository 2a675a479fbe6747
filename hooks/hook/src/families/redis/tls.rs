//! The TLS settings of Redis clients.

use std::path::Path;

use midships_client_redis::{Identity, TlsError};
use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY, PRIVATE_KEY};

use crate::input::certificates::{authorities, certificates, private_key, unusable};

/// How to speak to servers of Redis and Valkey that present certificates of the authorities in a directory, and with which
/// certificate, if there is a private key; nothing where no directory is named.
///
/// # Errors
/// When a file is missing or cannot be used.
pub fn encryption(
    directory: Option<&Path>,
) -> Result<Option<midships_client_redis::Encryption>, Problem> {
    let Some(directory) = directory else {
        return Ok(None);
    };
    let authorities = authorities(directory)?;
    // Jobs have the certificate without its key: they show none.
    let identity = if directory.join(PRIVATE_KEY).exists() {
        Some(Identity {
            chain: certificates(directory, CERTIFICATE_KEY)?,
            key: private_key(directory)?,
        })
    } else {
        None
    };
    let encryption = midships_client_redis::Encryption::trusting(&authorities, identity);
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
