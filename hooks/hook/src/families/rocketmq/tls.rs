//! The TLS settings of RocketMQ clients, and the checks that the Secret and the servers fit them.

use std::io::ErrorKind;
use std::path::Path;

use futures::future::join_all;
use midships_client_rocketmq::{CallError, Client, Request, TlsSettings};
use midships_engine::step::Problem;
use midships_model::fields::certificates::{AUTHORITIES_KEY, CERTIFICATE_KEY, PRIVATE_KEY};
use midships_operations_rocketmq::Broker;
use midships_operations_rocketmq::transfer_topic::wish::TransferRequest;
use rustls::SignatureAlgorithm;
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::PrivateKeyDer;
use rustls::sign::CertifiedKey;

use super::credentials::masters_of;
use super::wanted::DesiredRelease;
use crate::input::certificates::{
    FIELD, ServerCertificate, authorities, certificates, private_key, unusable,
};

/// The values field that makes the servers reject plaintext.
const ENFORCED: &str = "tls.enforced";

/// Builds TLS settings that trust the CAs in a directory. Returns `None` if no directory is given.
///
/// # Errors
///
/// Fails if `ca.crt` is missing or has no certificates.
pub(crate) fn encryption(
    directory: Option<&Path>,
    is_required: bool,
) -> Result<Option<TlsSettings>, Problem> {
    let Some(directory) = directory else {
        return Ok(None);
    };
    let authorities = authorities(directory)?;
    let encryption = TlsSettings::trusting(&authorities, is_required);
    encryption
        .map(Some)
        .map_err(|error| unusable(AUTHORITIES_KEY, error))
}

/// Checks that RocketMQ servers can use the certificate and the private key in a directory.
///
/// # Errors
///
/// Fails with a problem that names the invalid key of the Secret.
pub(crate) fn check_secret(directory: &Path) -> Result<(), Problem> {
    ServerCertificate::read(directory)?;
    let key = private_key(directory)?;
    if !matches!(key, PrivateKeyDer::Pkcs8(_)) {
        return Err(unusable(
            PRIVATE_KEY,
            "RocketMQ requires a PKCS#8 private key (`BEGIN PRIVATE KEY`)",
        ));
    }
    let key = any_supported_type(&key).map_err(|error| unusable(PRIVATE_KEY, error))?;
    // Java 8 and the Netty in older RocketMQ versions support no other key types.
    if !matches!(
        key.algorithm(),
        SignatureAlgorithm::RSA | SignatureAlgorithm::ECDSA
    ) {
        return Err(unusable(
            PRIVATE_KEY,
            format!(
                "RocketMQ supports RSA and EC keys, not {:?}",
                key.algorithm()
            ),
        ));
    }
    CertifiedKey::new(certificates(directory, CERTIFICATE_KEY)?, key)
        .keys_match()
        .map_err(|_| {
            unusable(
                PRIVATE_KEY,
                "the private key does not match the certificate in `tls.crt`",
            )
        })
}

/// Whether the connections to the servers use TLS.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum TlsMode {
    /// Plaintext, because the values name no TLS Secret.
    Plain,
    /// TLS, with a fallback to plaintext for servers that do not support it.
    Permissive,
    /// TLS only.
    Enforcing,
}

/// Returns a problem if the TLS settings prevent, or would prevent, connections to a server.
/// Servers that do not respond are ignored.
pub(crate) async fn refusal(
    client: &Client,
    wanted: &DesiredRelease,
    is_before: bool,
) -> Option<Problem> {
    let mode = match (wanted.speaks_tls(), wanted.requires_tls()) {
        (false, _) => TlsMode::Plain,
        (true, false) => TlsMode::Permissive,
        (true, true) => TlsMode::Enforcing,
    };
    let servers = match wanted {
        // Skip the check after Helm has applied the manifests, because the servers may not have
        // restarted with the new settings yet.
        DesiredRelease::Rocketmq { .. } if !is_before => return None,
        DesiredRelease::Rocketmq { file } => {
            let desired = file.desired();
            let groups = desired.brokers.iter().map(|broker| broker.name.clone());
            let elections = Request::Elections {
                groups: groups.collect(),
            };
            [
                each(&Request::ClusterInfo, desired.name_servers),
                each(&elections, desired.controllers),
                each(&Request::BrokerConfiguration, addresses(desired.brokers)),
            ]
            .concat()
        }
        DesiredRelease::TopicTransfer(file) => {
            let wish = TransferRequest::of(file, false);
            let masters = masters_of(client, &wish).await;
            [
                each(&Request::ClusterInfo, wish.name_servers),
                each(&Request::BrokerConfiguration, addresses(masters)),
            ]
            .concat()
        }
    };
    let asked = servers
        .iter()
        .map(|(address, request)| asked(client, mode, address, request));
    let why = join_all(asked).await.into_iter().flatten().next()?;
    Some(match wanted {
        DesiredRelease::Rocketmq { .. } => Problem {
            object: if mode == TlsMode::Enforcing {
                ENFORCED
            } else {
                FIELD
            }
            .to_owned(),
            why,
            remedy: match mode {
                TlsMode::Plain => format!(
                    "set {FIELD} to the servers' TLS Secret; to disable TLS, first upgrade with only {ENFORCED}=false"
                ),
                TlsMode::Permissive | TlsMode::Enforcing => format!(
                    "to enable TLS, first upgrade with only {FIELD}, switch clients to TLS, then set {ENFORCED} to true; to change \
                     the CA, keep both CAs in `{AUTHORITIES_KEY}` until all servers present new certificates"
                ),
            },
        },
        DesiredRelease::TopicTransfer(_) => Problem {
            object: FIELD.to_owned(),
            why,
            remedy: format!(
                "set {FIELD} to a Secret whose `{AUTHORITIES_KEY}` contains the CAs of all source and target servers, or leave it empty if they do not use TLS"
            ),
        },
    })
}

fn addresses(brokers: Vec<Broker>) -> impl Iterator<Item = String> {
    brokers.into_iter().map(|broker| broker.address)
}

fn each(request: &Request, servers: impl IntoIterator<Item = String>) -> Vec<(String, Request)> {
    let servers = servers.into_iter();
    servers.map(|address| (address, request.clone())).collect()
}

/// Returns why a server is unreachable in this TLS mode, if another mode would work.
async fn asked(client: &Client, mode: TlsMode, address: &str, request: &Request) -> Option<String> {
    if mode == TlsMode::Enforcing {
        return match client.certificate(address).await {
            Err(CallError::Untrusted { source, .. }) => Some(format!(
                "server {address} presents no certificate issued by a CA in the Secret's `{AUTHORITIES_KEY}`: {source}"
            )),
            _ => None,
        };
    }
    // A server that rejects plaintext closes the connection without a response.
    let answer = client.call(address, request).await;
    let is_closed = matches!(&answer, Err(CallError::NoAnswer { source, .. }) if source.kind() != ErrorKind::TimedOut);
    if !is_closed || !client.speaks_tls(address).await.unwrap_or_default() {
        return None;
    }
    let why = match mode {
        TlsMode::Plain => "but no TLS Secret is set",
        TlsMode::Permissive | TlsMode::Enforcing => {
            "but its certificate was not issued by a CA in the Secret"
        }
    };
    Some(format!("server {address} requires TLS, {why}"))
}

#[cfg(test)]
mod tests {
    use rcgen::PKCS_ED25519;

    use super::*;
    use crate::input::certificates::tests::{directory, secret, secret_of};

    #[test]
    fn a_secret_of_an_authority_its_certificate_and_key_is_taken() {
        let secret = directory(&secret());
        check_secret(secret.path()).unwrap();
        assert!(encryption(Some(secret.path()), true).unwrap().is_some());
        assert!(encryption(None, true).unwrap().is_none());
    }

    #[test]
    fn a_secret_that_servers_cannot_use_is_refused_with_its_key() {
        let ([ca, own, key], [other_ca, other, other_key]) = (secret(), secret());
        let sec1 = (PRIVATE_KEY, key.1.replace("PRIVATE KEY", "EC PRIVATE KEY"));
        let words = (CERTIFICATE_KEY, "no certificate".to_owned());
        for (keys, told) in [
            (vec![ca.clone(), own.clone()], "`tls.key`"),
            (vec![own.clone(), key.clone()], "`ca.crt`"),
            (vec![ca.clone(), words, key.clone()], "`tls.crt`"),
            (vec![other_ca, own.clone(), key.clone()], "`tls.crt`"),
            (vec![ca.clone(), own.clone(), other_key], "does not match"),
            (vec![ca.clone(), own, sec1], "PKCS#8"),
            (vec![ca, other, key], "`tls.crt`"),
            (secret_of(&PKCS_ED25519).to_vec(), "ED25519"),
        ] {
            let secret = directory(&keys);
            let problem = check_secret(secret.path()).unwrap_err();
            assert_eq!(problem.object, FIELD);
            assert!(problem.why.contains(told), "{told}: {problem:?}");
            assert!(!format!("{problem:?}").contains("BEGIN EC"), "{problem:?}");
        }
    }
}
