//! Verifies that pod IPs lead to the selected cluster, and not to another one with the same pod range.
//!
//! Each check is a TLS handshake without a client certificate, so an unrelated host receives no credential.

use std::net::SocketAddr;
use std::time::Duration;

use futures::future::join_all;
use k8s_openapi::api::core::v1::{ConfigMap, Secret, Service};
use midships_client_tls::{TlsClientConfig, TrustedCas};
use midships_model::desired::DesiredRelease;
use midships_model::fields::certificates::AUTHORITIES_KEY;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::Value;
use tokio::net::{TcpStream, ToSocketAddrs};

use crate::api::{Api, resources};

/// The limit for a name lookup, a connection and a handshake together.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Whether `addresses`, which are pod IPs of the release, can be verified to lead to its cluster.
pub(super) async fn is_verified(
    api: &dyn Api,
    desired: &DesiredRelease<Value>,
    addresses: &[SocketAddr],
) -> bool {
    presents_release_certificate(api, desired, addresses).await == Some(true)
        || is_on_cluster_network(api, desired).await == Some(true)
}

/// Whether a server at `addresses` presents the release's TLS certificate. The certificate itself
/// is compared, because one CA often issues the certificates of several clusters.
async fn presents_release_certificate(
    api: &dyn Api,
    desired: &DesiredRelease<Value>,
    addresses: &[SocketAddr],
) -> Option<bool> {
    let name = desired.view().tls().secret_name();
    let name = name.filter(|name| !name.is_empty())?;
    let secret: Secret = resources(api, Some(&desired.namespace))
        .get(name)
        .await
        .ok()?;
    let data = secret.data?;
    let expected = CertificateDer::from_pem_slice(&data.get("tls.crt")?.0).ok()?;
    let encryption = trusting(&data.get(AUTHORITIES_KEY)?.0)?;
    let handshakes = addresses
        .iter()
        .map(|address| handshake(&encryption, address));
    Some(join_all(handshakes).await.contains(&Some(expected)))
}

/// Whether this host is on the cluster's network, which is the only place where Service IPs are
/// routed. Tests that the IP of the `kubernetes` Service leads to this cluster's API server.
async fn is_on_cluster_network(api: &dyn Api, desired: &DesiredRelease<Value>) -> Option<bool> {
    // Use the cluster's own root CA, because the kubeconfig's CA may be that of a proxy in front of
    // several clusters.
    let root: ConfigMap = resources(api, Some(&desired.namespace))
        .get("kube-root-ca.crt")
        .await
        .ok()?;
    let encryption = trusting(root.data?.get(AUTHORITIES_KEY)?.as_bytes())?;
    let service: Option<Service> = resources(api, Some("default")).get("kubernetes").await.ok();
    let (host, port) = if let Some(service) = service {
        let spec = service.spec?;
        (spec.cluster_ip?, spec.ports?.first()?.port.try_into().ok()?)
    } else {
        // Fall back to the Service's DNS name, because most users may not read Services outside
        // their own namespace.
        let domain = desired.view().cluster_domain();
        let domain = domain.unwrap_or("cluster.local");
        (format!("kubernetes.default.svc.{domain}"), 443)
    };
    Some(handshake(&encryption, (host, port)).await.is_some())
}

fn trusting(pem: &[u8]) -> Option<TlsClientConfig> {
    let certificates = CertificateDer::pem_slice_iter(pem).flatten().collect();
    TlsClientConfig::trusting(&TrustedCas::new(certificates).ok()?, None).ok()
}

/// The certificate of a server that completes a handshake.
async fn handshake(
    encryption: &TlsClientConfig,
    address: impl ToSocketAddrs,
) -> Option<CertificateDer<'static>> {
    let connecting = async { encryption.over(TcpStream::connect(address).await?).await };
    let stream = tokio::time::timeout(TIMEOUT, connecting).await.ok()?.ok()?;
    stream.get_ref().1.peer_certificates()?.first().cloned()
}
