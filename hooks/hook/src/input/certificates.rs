//! Reads and validates a mounted TLS Secret.

use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;

use midships_client_redis::TrustedCas;
use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY, PRIVATE_KEY};
use rustls::RootCertStore;
use rustls::crypto::ring::default_provider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use rustls::server::WebPkiClientVerifier;

/// The field that names the Secret, in every chart that has one.
pub(crate) const FIELD: &str = "tls.secretName";

/// Reads the CA certificates from a mounted TLS Secret.
pub(crate) fn authorities(directory: &Path) -> Result<TrustedCas, Problem> {
    let certificates = certificates(directory, AUTHORITIES_KEY)?;
    TrustedCas::new(certificates).map_err(|error| unusable(AUTHORITIES_KEY, error))
}

/// The certificate chain that the servers present, read from their mounted TLS Secret.
#[derive(Debug)]
pub(crate) struct ServerCertificate {
    chain: Vec<CertificateDer<'static>>,
}

impl ServerCertificate {
    /// Reads the certificate, and verifies that a CA in `ca.crt` has issued it.
    ///
    /// # Errors
    ///
    /// Fails if a key of the Secret is missing or invalid, or the certificate is not trusted.
    pub(crate) fn read(directory: &Path) -> Result<Self, Problem> {
        let chain = certificates(directory, CERTIFICATE_KEY)?;
        authorities(directory)?
            .trust(&chain, UnixTime::now())
            .map_err(|error| unusable(CERTIFICATE_KEY, error))?;
        Ok(Self { chain })
    }

    /// Whether this is the servers' own certificate.
    pub(crate) fn is(&self, certificate: &CertificateDer<'_>) -> bool {
        self.chain.first().is_some_and(|own| own == certificate)
    }
}

/// Checks that servers which verify each other can use the certificate as a client certificate.
/// `field` is the values field that requires this.
pub(crate) fn check_client_usage(directory: &Path, field: &str) -> Result<(), Problem> {
    let chain = certificates(directory, CERTIFICATE_KEY)?;
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(directory, AUTHORITIES_KEY)?);
    let verifier =
        WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::new(default_provider()))
            .build()
            .map_err(|error| unusable(AUTHORITIES_KEY, error))?;
    let outcome = verifier.verify_client_cert(&chain[0], &chain[1..], UnixTime::now());
    outcome.map(drop).map_err(|error| {
        Problem::new(
            field,
            format!("nodes cannot use `tls.crt` as a client certificate: {error}"),
            "issue it with the usages `server auth` and `client auth`",
        )
    })
}

pub(crate) fn private_key(directory: &Path) -> Result<PrivateKeyDer<'static>, Problem> {
    let text = content(directory, PRIVATE_KEY)?;
    PrivateKeyDer::from_pem_slice(&text)
        .map_err(|_| unusable(PRIVATE_KEY, "no PEM private key found"))
}

pub(crate) fn certificates(
    directory: &Path,
    key: &str,
) -> Result<Vec<CertificateDer<'static>>, Problem> {
    let text = content(directory, key)?;
    let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&text).collect();
    match certificates {
        Ok(certificates) if !certificates.is_empty() => Ok(certificates),
        _ => Err(unusable(key, "no PEM certificate found")),
    }
}

fn content(directory: &Path, key: &str) -> Result<Vec<u8>, Problem> {
    let path = directory.join(key);
    let why = match std::fs::read(&path) {
        Ok(content) if !content.is_empty() => return Ok(content),
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(unusable(key, format!("{}: {error}", path.display())));
        }
        _ => "the Secret does not exist, or has no value for key",
    };
    Err(Problem {
        object: FIELD.to_owned(),
        why: format!("{why} `{key}` ({})", directory.display()),
        remedy: remedy(key),
    })
}

/// The default advice for an invalid key of the TLS Secret.
fn remedy(key: &str) -> String {
    format!(
        "set {FIELD} to a Secret in the release's namespace whose key `{key}` contains {}",
        match key {
            AUTHORITIES_KEY => "the trusted CA certificates",
            CERTIFICATE_KEY => "an unexpired server certificate issued by a CA in `ca.crt`",
            _ => "the certificate's RSA or EC private key in PKCS#8 format",
        }
    )
}

/// The cause and the fix of the errors that the TLS library reports only by name.
const CAUSES: [(&str, &str, &str); 9] = [
    (
        "UnsupportedCertVersion",
        "it is an X.509 version 1 certificate",
        "issue an X.509 version 3 certificate; OpenSSL does so when it gets an extension, such as subjectAltName",
    ),
    (
        "CaUsedAsEndEntity",
        "it is a CA certificate (basicConstraints CA:TRUE)",
        "issue a server certificate with CA:FALSE, and put the CA certificate in `ca.crt`",
    ),
    (
        "EndEntityUsedAsCa",
        "its issuer is not a CA",
        "issue it with a CA certificate that has basicConstraints CA:TRUE",
    ),
    (
        "UnknownIssuer",
        "no CA in `ca.crt` has issued it",
        "put its root CA in `ca.crt`, and append intermediate certificates to `tls.crt`",
    ),
    (
        "BadSignature",
        "its signature does not match the CA of that name in `ca.crt`",
        "put the CA that issued it in `ca.crt`",
    ),
    (
        "UnsupportedSignatureAlgorithm",
        "its signature algorithm is not supported",
        "sign it with SHA-256 or better, and with an RSA key of 2,048 bits or more, a P-256 or P-384 key, or an Ed25519 key",
    ),
    (
        "extended key usage",
        "its extended key usage does not allow this use",
        "issue it with the extended key usages serverAuth and clientAuth",
    ),
    (
        "not valid yet",
        "it is not valid yet",
        "check the clocks of the issuer and the nodes, or wait until its notBefore time",
    ),
    (
        "KeyMismatch",
        "the private key does not belong to the certificate",
        "store the matching pair in `tls.crt` and `tls.key`",
    ),
];

/// Builds the problem for an invalid key of the TLS Secret, with a plain cause if the error is
/// known.
pub(crate) fn unusable(key: &str, why: impl std::fmt::Display) -> Problem {
    let error = why.to_string();
    let known = CAUSES.iter().find(|(name, ..)| error.contains(name));
    let why = known.map_or_else(
        || error.clone(),
        |(_, cause, _)| format!("{cause} ({error})"),
    );
    Problem {
        object: FIELD.to_owned(),
        why: format!("key `{key}` of the Secret is invalid: {why}"),
        remedy: known.map_or_else(|| remedy(key), |(.., fix)| (*fix).to_owned()),
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use rcgen::{
        BasicConstraints, CertificateParams, CertifiedIssuer, ExtendedKeyUsagePurpose, IsCa,
        KeyPair, PKCS_ECDSA_P256_SHA256, SignatureAlgorithm,
    };

    use super::*;

    /// Keys of a Secret: an authority, and the certificate and private key that it has issued.
    pub(crate) fn secret() -> [(&'static str, String); 3] {
        secret_of(&PKCS_ECDSA_P256_SHA256)
    }

    /// Like `secret`, with a private key of the given algorithm.
    pub(crate) fn secret_of(algorithm: &'static SignatureAlgorithm) -> [(&'static str, String); 3] {
        issue(algorithm, Vec::new())
    }

    fn issue(
        algorithm: &'static SignatureAlgorithm,
        usages: Vec<ExtendedKeyUsagePurpose>,
    ) -> [(&'static str, String); 3] {
        let mut of_authority = CertificateParams::new(Vec::new()).unwrap();
        of_authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = || KeyPair::generate_for(algorithm).unwrap();
        let authority = CertifiedIssuer::self_signed(of_authority, key()).unwrap();
        let own = key();
        let mut of_server = CertificateParams::new(vec!["servers".to_owned()]).unwrap();
        of_server.extended_key_usages = usages;
        let certificate = of_server.signed_by(&own, &authority).unwrap();
        [
            (AUTHORITIES_KEY, authority.pem()),
            (CERTIFICATE_KEY, certificate.pem()),
            (PRIVATE_KEY, own.serialize_pem()),
        ]
    }

    pub(crate) fn directory(keys: &[(&str, String)]) -> tempfile::TempDir {
        let directory = tempfile::tempdir().unwrap();
        for (key, content) in keys {
            std::fs::write(directory.path().join(key), content).unwrap();
        }
        directory
    }

    #[test]
    fn a_certificate_that_lists_usages_needs_client_auth_between_servers() {
        use ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
        for (usages, is_usable) in [
            (vec![], true),
            (vec![ServerAuth, ClientAuth], true),
            (vec![ServerAuth], false),
        ] {
            let secret = directory(&issue(&PKCS_ECDSA_P256_SHA256, usages));
            assert!(ServerCertificate::read(secret.path()).is_ok());
            assert_eq!(check_client_usage(secret.path(), FIELD).is_ok(), is_usable);
        }
    }

    #[test]
    fn a_refusal_names_the_cause_and_its_fix() {
        let [ca, own, _] = secret();
        let [other_ca, ..] = secret();
        for (authority, certificate, fix) in [
            (&ca.1, include_str!("version-1.crt"), "version 3"),
            (&ca.1, &ca.1, "CA:FALSE"),
            (&other_ca.1, &own.1, "the CA that issued it"),
            (&include_str!("version-1.crt").to_owned(), &own.1, "root CA"),
        ] {
            let secret = directory(&[
                (AUTHORITIES_KEY, authority.clone()),
                (CERTIFICATE_KEY, certificate.to_owned()),
            ]);
            let problem = ServerCertificate::read(secret.path()).unwrap_err();
            assert!(problem.remedy.contains(fix), "{fix}: {problem:?}");
        }
    }
}
