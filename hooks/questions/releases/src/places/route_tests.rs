//! The choice of a route when port-forwarding fails. The pod and the API server's Service are listeners on loopback.

use std::convert::Infallible;
use std::sync::Arc;

use futures::future::BoxFuture;
use http::{Request, Response};
use k8s_openapi::ByteString;
use kube::client::Body;
use midships_client_kubernetes::Client;
use midships_client_kubernetes::Transport;
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::ServerConfig;
use rustls::crypto::ring::default_provider;
use serde_json::{Value, from_value, json};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::PodRoutes;
use crate::api::{Api, Result};

type Authority = CertifiedIssuer<'static, KeyPair>;

fn authority() -> Authority {
    let mut parameters = CertificateParams::default();
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap()
}

/// Starts a TLS server with a new certificate, and returns its port and that certificate.
async fn serve(authority: &Authority) -> (u16, String) {
    let key = KeyPair::generate().unwrap();
    let parameters = CertificateParams::new(["server".to_owned()]).unwrap();
    let certificate = parameters.signed_by(&key, authority).unwrap();
    let configuration = ServerConfig::builder_with_provider(Arc::new(default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(
            vec![certificate.der().clone()],
            key.serialize_der().try_into().unwrap(),
        );
    let acceptor = TlsAcceptor::from(Arc::new(configuration.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let _ = acceptor.accept(stream).await;
        }
    });
    (port, certificate.pem())
}

#[derive(Clone, Copy, PartialEq)]
enum Caller {
    Pod,
    Kubeconfig,
    Fleet,
}

struct Cluster {
    caller: Caller,
    trusts_pod_ips: bool,
    /// The HTTP status of a port-forward request.
    status: u16,
    authority: Authority,
    /// Where the IP of the `kubernetes` Service leads.
    service_port: u16,
    /// Where the pod IP leads.
    pod_port: u16,
    /// The certificate in the release's TLS Secret, if it has one.
    certificate: Option<String>,
}

impl Cluster {
    /// A cluster whose Service IP and pod IP both lead to another cluster.
    async fn shadowed() -> Self {
        let (port, _) = serve(&authority()).await;
        Self {
            caller: Caller::Kubeconfig,
            trusts_pod_ips: false,
            status: 403,
            authority: authority(),
            service_port: port,
            pod_port: port,
            certificate: None,
        }
    }

    /// Whether queries go to the pod IP, after the pods of a component were probed.
    async fn is_direct(&self, component: &str) -> Result<bool> {
        let pods: Vec<_> = from_value(json!([{
            "metadata": {"name": "r-0", "namespace": "shop", "labels": {"midships/component": "server"}},
            "status": {"podIP": "127.0.0.1"},
        }]))
        .unwrap();
        let secret = self.certificate.as_ref().map_or("", |_| "r-tls");
        let desired = from_value(json!({
            "format": 1, "chart": "redis", "chartVersion": "0.3.0", "release": "r", "namespace": "shop", "fullName": "r",
            "templates": {}, "values": {"tls": {"secretName": secret}},
        }))
        .unwrap();
        let mut places = PodRoutes::of(&pods, &[]);
        places
            .choose_route(self, &desired, &pods, (component, self.pod_port))
            .await?;
        let address = places.find(&format!("r-0:{}", self.pod_port)).unwrap();
        Ok(address == format!("127.0.0.1:{}", self.pod_port))
    }
}

impl Transport<crate::api::UserFacingError> for Cluster {
    fn send<'a>(
        &'a self,
        _: &'a str,
        request: http::Request<Vec<u8>>,
    ) -> BoxFuture<'a, Result<Vec<u8>>> {
        Box::pin(async move {
            let bytes = |text: String| json!(ByteString(text.into_bytes()));
            let object: Value = match request.uri().path() {
                "/api/v1/namespaces/shop/configmaps/kube-root-ca.crt" => {
                    json!({"data": {"ca.crt": self.authority.pem()}})
                }
                "/api/v1/namespaces/default/services/kubernetes" => {
                    json!({"spec": {"clusterIP": "127.0.0.1", "ports": [{"port": self.service_port}]}})
                }
                "/api/v1/namespaces/shop/secrets/r-tls" => json!({"data": {
                    "ca.crt": bytes(self.authority.pem()), "tls.crt": bytes(self.certificate.clone().unwrap()),
                }}),
                other => panic!("unexpected request: {other}"),
            };
            Ok(object.to_string().into_bytes())
        })
    }
}

impl Api for Cluster {
    fn client(&self, namespace: &str) -> Option<Client> {
        let status = self.status;
        let service = tower::service_fn(move |_: Request<Body>| async move {
            let response = Response::builder().status(status).body(Body::empty());
            Ok::<_, Infallible>(response.unwrap())
        });
        let client = kube::Client::new(service, namespace);
        Some(Client::over(client, namespace))
    }

    fn is_in_cluster(&self) -> bool {
        self.caller == Caller::Pod
    }

    fn is_remote(&self) -> bool {
        self.caller == Caller::Fleet
    }

    fn trusts_pod_ips(&self) -> bool {
        self.trusts_pod_ips
    }
}

#[tokio::test]
async fn an_unverified_pod_ip_needs_the_flag() {
    for (status, cause) in [(403, "pods/portforward"), (502, "port-forwarding failed")] {
        let mut cluster = Cluster::shadowed().await;
        cluster.status = status;
        let detail = cluster.is_direct("server").await.unwrap_err().detail;
        assert!(
            detail.contains(cause) && detail.contains("--trust-pod-ips"),
            "{detail}"
        );
        cluster.trusts_pod_ips = true;
        assert_eq!(cluster.is_direct("server").await, Ok(true));
    }
}

#[tokio::test]
async fn a_pod_and_a_host_on_the_cluster_network_need_no_flag() {
    let mut cluster = Cluster::shadowed().await;
    cluster.caller = Caller::Pod;
    assert_eq!(cluster.is_direct("server").await, Ok(true));
    cluster.caller = Caller::Kubeconfig;
    (cluster.service_port, _) = serve(&cluster.authority).await;
    assert_eq!(cluster.is_direct("server").await, Ok(true));
}

#[tokio::test]
async fn only_the_certificate_of_the_release_verifies_a_pod() {
    let mut cluster = Cluster::shadowed().await;
    let (own_port, certificate) = serve(&cluster.authority).await;
    cluster.certificate = Some(certificate);
    (cluster.pod_port, _) = serve(&cluster.authority).await;
    assert!(cluster.is_direct("server").await.is_err());
    cluster.pod_port = own_port;
    assert_eq!(cluster.is_direct("server").await, Ok(true));
}

#[tokio::test]
async fn a_fleet_ignores_the_flag() {
    let mut cluster = Cluster::shadowed().await;
    (cluster.caller, cluster.trusts_pod_ips) = (Caller::Fleet, true);
    let detail = cluster.is_direct("server").await.unwrap_err().detail;
    assert!(detail.contains("cannot be reached directly"), "{detail}");
}

#[tokio::test]
async fn without_a_pod_to_probe_other_pods_are_port_forwarded() {
    let cluster = Cluster::shadowed().await;
    assert_eq!(cluster.is_direct("name-server").await, Ok(false));
}
