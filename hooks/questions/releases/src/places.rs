//! Maps the addresses that servers advertise to the release's pods, and chooses the route to them.
//!
//! Only pods that the API server reports are ever contacted, whatever a server advertises.

mod identity;
#[cfg(test)]
mod route_tests;

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::future::select_ok;
use k8s_openapi::api::core::v1::{Pod, Service};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use kube::ResourceExt;
use midships_client_kubernetes::Client;
use midships_client_kubernetes::forward::PortForward;
use midships_model::desired::DesiredRelease;
use serde_json::Value;
use tokio::net::TcpStream;

use crate::api::{Api, Result, UserFacingError};
use crate::details::{component_of, has_condition};

/// How long a direct connection may take before port-forwarding is tried.
const DIRECT: Duration = Duration::from_millis(700);
/// How many pods are tried at once, so that one dead node does not decide the route.
const PROBED: usize = 3;

/// A pod name and a port.
type PodPort = (String, u16);

/// The pods that queries may contact, and the route to each: direct or by port-forwarding.
#[derive(Clone, Debug, Default)]
pub(crate) struct PodRoutes {
    /// The namespace and the IP of each pod.
    pods: BTreeMap<String, (String, IpAddr)>,
    /// The pod behind each load balancer address. A node port has no host, because every node serves it.
    exposed: BTreeMap<(Option<String>, u16), PodPort>,
    /// The Kubernetes client for port-forwarding, or `None` if connections go directly to pod IPs.
    tunnel: Option<Client>,
    forwards: Arc<Mutex<BTreeMap<PodPort, PortForward>>>,
}

impl PodRoutes {
    /// Builds the routes to the pods that have an IP. The external address of a Service is included
    /// if the Service selects exactly one pod.
    pub(crate) fn of(pods: &[Pod], services: &[Service]) -> Self {
        let located = pods.iter().filter_map(|pod| {
            let address = pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?;
            midships_answers::terminal::name_pod(&pod.name_any(), address);
            Some((
                pod.name_any(),
                (pod.namespace().unwrap_or_default(), address),
            ))
        });
        Self {
            pods: located.collect(),
            exposed: services
                .iter()
                .filter_map(|service| exposed(service, pods))
                .flatten()
                .collect(),
            ..Self::default()
        }
    }

    /// Chooses between direct connections and port-forwarding by trying the pods of a component.
    ///
    /// Outside the cluster, a pod IP may belong to an unrelated host, which must not receive the password. Port-forwarding therefore
    /// comes first there, and pod IPs are used only if they are verified or the user trusts them.
    pub(crate) async fn choose_route(
        &mut self,
        api: &dyn Api,
        desired: &DesiredRelease<Value>,
        pods: &[Pod],
        (component, port): (&str, u16),
    ) -> Result<()> {
        let mut candidates: Vec<_> = pods
            .iter()
            .filter(|pod| component_of(&pod.metadata).as_deref() == Some(component))
            .collect();
        candidates.sort_by_key(|pod| !has_condition(pod, "Ready"));
        let located = candidates
            .iter()
            .filter_map(|pod| self.pods.get_key_value(&pod.name_any()));
        let located: Vec<_> = located.take(PROBED).collect();
        let is_local = api.is_in_cluster() && !api.is_remote();
        let Some((_, (namespace, _))) = located.first() else {
            // No pod of this component is available to test the route, so pod IPs stay unverified.
            // Outside the cluster, do not connect directly to the pods of other components either.
            if api.is_remote() {
                self.pods.clear();
            } else if !is_local {
                self.tunnel = api.client(&desired.namespace);
            }
            return Ok(());
        };
        let Some(client) = api.client(namespace) else {
            return Ok(());
        };
        let addresses: Vec<_> = located
            .iter()
            .map(|(_, (_, ip))| SocketAddr::new(*ip, port))
            .collect();
        if is_local && accepts_connections(&addresses).await {
            return Ok(());
        }
        let attempts = located
            .iter()
            .map(|(pod, _)| Box::pin(client.check_forward(pod, port)));
        if let Some(refusal) = select_ok(attempts).await.err().map(UserFacingError::from) {
            if is_local {
                return Ok(());
            }
            let is_denied = refusal.status == 403;
            let cause = if is_denied {
                format!(
                    "port-forwarding needs the RBAC verbs get and create on pods/portforward in namespace {namespace}: {refusal}"
                )
            } else {
                format!("port-forwarding failed: {refusal}")
            };
            if !api.is_remote() && accepts_connections(&addresses).await {
                if api.trusts_pod_ips()
                    || Box::pin(identity::is_verified(api, desired, &addresses)).await
                {
                    return Ok(());
                }
                let detail = format!(
                    "{cause}. A host responds on the pod IPs, but it may belong to another cluster, so no credentials were sent; \
                     if this machine's route to the pod IPs leads to this cluster, pass --trust-pod-ips"
                );
                return Err(UserFacingError { detail, ..refusal });
            }
            if is_denied {
                let detail = format!("the pods cannot be reached directly, and {cause}");
                return Err(UserFacingError { detail, ..refusal });
            }
        }
        self.tunnel = Some(client);
        Ok(())
    }

    /// Returns the pod and port behind `host:port`. The host can be a pod IP, an external address,
    /// or a DNS name that starts with the name of a pod, of its own Service or of a single-pod StatefulSet.
    fn target(&self, address: &str) -> Option<PodPort> {
        let (host, port) = address.rsplit_once(':')?;
        let (host, port) = (host.trim_matches(['[', ']']), port.parse().ok()?);
        let exposed =
            |host: Option<&str>| self.exposed.get(&(host.map(str::to_owned), port)).cloned();
        let first = host.split('.').next()?;
        let served = first.strip_suffix("-outside").unwrap_or(first);
        let named = [served.to_owned(), format!("{first}-0")]
            .into_iter()
            .find(|name| self.pods.contains_key(name));
        let by_ip = || {
            self.pods
                .iter()
                .find(|(_, (_, ip))| host.parse() == Ok(*ip))
                .map(|(name, _)| name.clone())
        };
        exposed(Some(host))
            .or_else(|| exposed(None))
            .or_else(|| Some((named.or_else(by_ip)?, port)))
    }

    /// The name of the pod behind `host:port`.
    pub(crate) fn pod_of(&self, address: &str) -> Option<String> {
        self.target(address).map(|(pod, _)| pod)
    }

    /// The address to connect to for `host:port`.
    pub(crate) fn find(&self, address: &str) -> io::Result<String> {
        let found = self
            .target(address)
            .and_then(|target| Some((self.pods.get(&target.0)?, target)));
        let ((namespace, ip), (pod, port)) = found.ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::PermissionDenied,
                "the address does not belong to a pod of this release",
            )
        })?;
        let Some(client) = &self.tunnel else {
            return Ok(SocketAddr::new(*ip, port).to_string());
        };
        let mut forwards = self.forwards.lock().unwrap_or_else(PoisonError::into_inner);
        let forward = match forwards.entry((pod.clone(), port)) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                entry.insert(client.in_namespace(namespace).forward(&pod, port)?)
            }
        };
        Ok(forward.address().to_string())
    }

    /// Why port-forwarding to `host:port` has just failed, if it has.
    pub(crate) fn failure(&self, address: &str) -> Option<io::Error> {
        let forwards = self.forwards.lock().unwrap_or_else(PoisonError::into_inner);
        forwards
            .get(&self.target(address)?)?
            .failure()
            .map(io::Error::other)
    }
}

/// Whether anything listens at one of the addresses, of which there must be at least one. No data is sent.
async fn accepts_connections(addresses: &[SocketAddr]) -> bool {
    let attempts = addresses
        .iter()
        .map(|address| Box::pin(TcpStream::connect(*address)));
    matches!(
        tokio::time::timeout(DIRECT, select_ok(attempts)).await,
        Ok(Ok(_))
    )
}

/// The external addresses of a Service, if it selects exactly one pod.
fn exposed(service: &Service, pods: &[Pod]) -> Option<BTreeMap<(Option<String>, u16), PodPort>> {
    let spec = service.spec.as_ref()?;
    let selector = spec.selector.as_ref()?;
    let mut selected = pods.iter().filter(|pod| {
        selector
            .iter()
            .all(|(key, value)| pod.labels().get(key) == Some(value))
    });
    let pod = selected.next().filter(|_| selected.next().is_none())?;
    let ingress = service
        .status
        .iter()
        .filter_map(|status| status.load_balancer.as_ref()?.ingress.as_ref())
        .flatten();
    let hosts: Vec<_> = ingress
        .flat_map(|it| [&it.ip, &it.hostname])
        .flatten()
        .collect();
    let containers = || pod.spec.iter().flat_map(|spec| &spec.containers);
    let mut found = BTreeMap::new();
    for port in spec.ports.iter().flatten() {
        let number = match &port.target_port {
            Some(IntOrString::String(name)) => {
                let mut ports = containers().flat_map(|container| container.ports.iter().flatten());
                ports
                    .find(|own| own.name.as_ref() == Some(name))
                    .map_or(port.port, |own| own.container_port)
            }
            Some(IntOrString::Int(number)) => *number,
            None => port.port,
        };
        let balanced = hosts.iter().map(|host| (Some((*host).clone()), port.port));
        for (host, outer) in balanced.chain(port.node_port.map(|outer| (None, outer))) {
            found.insert(
                (host, outer.try_into().ok()?),
                (pod.name_any(), number.try_into().ok()?),
            );
        }
    }
    Some(found)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pods() -> Vec<Pod> {
        let pod = |name: &str, ip: &str| {
            json!({
                "metadata": {"name": name, "labels": {"pod": name, "all": "yes"}},
                "spec": {"containers": [{"name": "server", "ports": [{"name": "redis", "containerPort": 6379}]}]},
                "status": {"podIP": ip}
            })
        };
        serde_json::from_value(json!([
            pod("shop-server-0", "10.0.0.7"),
            pod("shop-broker-1-master-0", "fd00::7")
        ]))
        .unwrap()
    }

    #[test]
    fn addresses_lead_to_pods_of_the_release_only() {
        let places = PodRoutes::of(&pods(), &[]);
        for (address, expected) in [
            ("10.0.0.7:6379", "10.0.0.7:6379"),
            ("shop-server-0:6379", "10.0.0.7:6379"),
            ("shop-server-0-outside.shop.svc:6379", "10.0.0.7:6379"),
            (
                "shop-server-0.shop-servers.shop.svc.cluster.local:6379",
                "10.0.0.7:6379",
            ),
            (
                "shop-broker-1-master.shop.svc.cluster.local:10911",
                "[fd00::7]:10911",
            ),
            ("[fd00::7]:10911", "[fd00::7]:10911"),
        ] {
            assert_eq!(places.find(address).unwrap(), expected, "{address}");
        }
        for wrong in [
            "10.0.0.8:6379",
            "169.254.169.254:80",
            "localhost:6379",
            "other-server-0.a:1",
            "shop-server-0",
            "shop-server-0:x",
            "",
        ] {
            assert!(places.find(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn external_addresses_lead_to_the_one_pod_that_their_service_selects() {
        let service = |selector, node_port, ip| {
            json!({
                "spec": {"selector": selector, "ports": [{"port": 7000, "targetPort": "redis", "nodePort": node_port}]},
                "status": {"loadBalancer": {"ingress": [{"ip": ip}]}}
            })
        };
        let services = json!([
            service(json!({"pod": "shop-server-0"}), 30001, "192.0.2.1"),
            service(json!({"all": "yes"}), 30002, "192.0.2.2")
        ]);
        let places = PodRoutes::of(
            &pods(),
            &serde_json::from_value::<Vec<Service>>(services).unwrap(),
        );
        for address in ["192.0.2.1:7000", "node.example.org:30001"] {
            assert_eq!(places.find(address).unwrap(), "10.0.0.7:6379");
        }
        for address in ["192.0.2.2:7000", "node.example.org:30002", "192.0.2.1:6379"] {
            assert!(places.find(address).is_err(), "{address}");
        }
    }
}
