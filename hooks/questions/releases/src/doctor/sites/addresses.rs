//! The addresses at which a release accepts connections, and the remote addresses in its values.

use k8s_openapi::api::core::v1::Service;
use kube::ResourceExt;

use super::site::{LinkKind, ListenAddress, RemoteAddress, ServiceExposure};

const EXTERNAL_DNS: &str = "external-dns.alpha.kubernetes.io/hostname";

/// The addresses of some Services, best first. `for_standbys` is the Service and port name that Redis standbys should use.
pub(super) fn of_services(
    services: &[Service],
    nodes: &[String],
    for_standbys: &[(String, &str)],
) -> Vec<ListenAddress> {
    let mut found = Vec::new();
    for service in services {
        let Some(spec) = &service.spec else { continue };
        let (name, namespace) = (service.name_any(), service.namespace().unwrap_or_default());
        let balancer = service
            .status
            .as_ref()
            .and_then(|status| status.load_balancer.as_ref());
        let ingress = balancer.iter().flat_map(|it| it.ingress.iter().flatten());
        let mut hosts: Vec<_> = ingress
            .flat_map(|it| [it.hostname.as_deref(), it.ip.as_deref()])
            .flatten()
            .collect();
        hosts.extend(spec.external_ips.iter().flatten().map(String::as_str));
        hosts.extend(
            service
                .annotations()
                .get(EXTERNAL_DNS)
                .iter()
                .flat_map(|names| names.split(',').map(str::trim)),
        );
        for port in spec.ports.iter().flatten() {
            let is_for_standbys = for_standbys
                .iter()
                .any(|(service, wanted)| *service == name && port.name.as_deref() == Some(wanted));
            let mut add = |reach, host: &str, port: i32| {
                found.extend(u16::try_from(port).ok().map(|port| ListenAddress {
                    reach,
                    host: host.trim_end_matches('.').to_owned(),
                    port,
                    is_for_standbys,
                }));
            };
            for host in &hosts {
                add(ServiceExposure::LoadBalancer, host, port.port);
            }
            for (node, number) in nodes
                .iter()
                .filter_map(|node| Some((node, port.node_port?)))
            {
                add(ServiceExposure::NodePort, node, number);
            }
            add(
                ServiceExposure::Cluster,
                &format!("{name}.{namespace}"),
                port.port,
            );
        }
    }
    found.sort_by_key(|address| address.reach);
    found
}

/// Parses `HOST[:PORT]`.
pub(super) fn peer(kind: LinkKind, address: &str, default_port: u16) -> RemoteAddress {
    let split = address
        .rsplit_once(':')
        .and_then(|(host, port)| Some((host, port.parse().ok()?)));
    let (host, port) = split.unwrap_or((address, default_port));
    RemoteAddress {
        kind,
        host: host.trim_matches(['[', ']']).replace(char::is_control, " "),
        port,
        is_up: None,
    }
}

/// Extracts the host and port from an AMQP URI. Returns `None` for a malformed URI, so that no part
/// of its password can be shown.
pub(super) fn amqp_peer(kind: LinkKind, uri: &str) -> Option<RemoteAddress> {
    let (scheme, rest) = uri.trim().split_once("://")?;
    let (authority, rest) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let server = authority
        .rsplit('@')
        .next()
        .filter(|it| !it.is_empty() && !rest.contains('@'))?;
    let found = peer(kind, server, if scheme == "amqps" { 5671 } else { 5672 });
    let is_address = found.host.parse::<std::net::IpAddr>().is_ok();
    (is_address
        || found
            .host
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-._".contains(it)))
    .then_some(found)
}
