//! The addresses and credentials of a release's servers.
//!
//! Servers are reached only at the pod IPs that the API server reports, whatever addresses they advertise. Secrets are read
//! with the caller's permissions.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};

use k8s_openapi::api::core::v1::{Pod, Secret};
use midships_client_rocketmq::Authorities;
use midships_model::desired::Desired;
use midships_model::fields::certificates::AUTHORITIES_KEY;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::Value;

use crate::api::{Api, Place, Refusal, Result, get, path};
use crate::details::component_of;

/// The values field that names the Secret with the CA certificate.
pub(crate) const TLS_SECRET: &str = "/tls/secretName";

/// A release with its pods and Secrets.
pub struct Access {
    pub(crate) desired: Desired<Value>,
    pods: Vec<Pod>,
    secrets: BTreeMap<String, Secret>,
}

impl Access {
    pub(crate) async fn read(
        api: &impl Api,
        place: &Place,
        desired: Desired<Value>,
        pods: Vec<Pod>,
        mut secret_names: Vec<String>,
    ) -> Result<Self> {
        let mut secrets = BTreeMap::new();
        secret_names.retain(|name| !name.is_empty());
        for name in secret_names {
            let request = get(&path("/api/v1", Some(&place.namespace), "secrets"), &name)?;
            let secret = api.ask(&format!("Secret {name}"), request).await?;
            secrets.insert(name, secret);
        }
        Ok(Self {
            desired,
            pods,
            secrets,
        })
    }

    pub(crate) fn places(&self) -> Places {
        Places::of(&self.pods)
    }

    /// `POD:PORT` for each pod of a component.
    pub(crate) fn addresses(&self, component: &str, port: u16) -> Result<Vec<String>> {
        let addresses: Vec<_> = self
            .pods
            .iter()
            .filter(|pod| component_of(&pod.metadata).as_deref() == Some(component))
            .filter_map(|pod| Some(format!("{}:{port}", pod.metadata.name.as_ref()?)))
            .collect();
        if addresses.is_empty() {
            return Err(Refusal::conflict(format!(
                "this release has no {component} pod to query"
            )));
        }
        Ok(addresses)
    }

    /// One value of a Secret that the family has named.
    pub(crate) fn secret(&self, name: &str, entry: &str) -> Result<String> {
        key(
            self.secrets.get(name).unwrap_or(&Secret::default()),
            name,
            entry,
        )
    }

    /// The CA certificates, if the release uses TLS.
    pub(crate) fn authorities(&self) -> Result<Option<Authorities>> {
        let name = text(&self.desired.values, TLS_SECRET);
        if name.is_empty() {
            return Ok(None);
        }
        let text = self.secret(name, AUTHORITIES_KEY)?;
        let certificates: std::result::Result<Vec<_>, _> =
            CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        let unusable = |why: &dyn std::fmt::Display| {
            let detail = format!(
                "Secret {name}: key `{AUTHORITIES_KEY}` has no valid CA certificate: {why}"
            );
            Refusal::conflict(detail)
        };
        let certificates = certificates.map_err(|error| unusable(&error))?;
        Authorities::new(certificates)
            .map(Some)
            .map_err(|error| unusable(&error))
    }
}

/// The string at a JSON pointer, or an empty one.
pub(crate) fn text<'a>(values: &'a Value, pointer: &str) -> &'a str {
    values
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// The pods of a release that are there, by their names.
#[derive(Clone, Debug)]
pub(crate) struct Places(BTreeMap<String, IpAddr>);

impl Places {
    fn of(pods: &[Pod]) -> Self {
        let places = pods.iter().filter_map(|pod| {
            let address = pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?;
            Some((pod.metadata.name.clone()?, address))
        });
        Self(places.collect())
    }

    /// Where `host:port` leads: a host is the address of a pod, or a name that begins with that of a pod or of its `StatefulSet` of one.
    pub(crate) fn find(&self, address: &str) -> io::Result<String> {
        let found = address.rsplit_once(':').and_then(|(host, port)| {
            let host = host.trim_matches(['[', ']']);
            let first = host.split('.').next().unwrap_or_default();
            let named = [first.to_owned(), format!("{first}-0")];
            let own = host
                .parse()
                .ok()
                .filter(|host| self.0.values().any(|own| own == host));
            let own = own.or_else(|| named.iter().find_map(|name| self.0.get(name).copied()))?;
            Some(SocketAddr::new(own, port.parse().ok()?).to_string())
        });
        found.ok_or_else(|| {
            io::Error::new(
                io::ErrorKind::PermissionDenied,
                "the address does not belong to a pod of this release",
            )
        })
    }
}

/// The text under a key of a Secret.
fn key(secret: &Secret, name: &str, key: &str) -> Result<String> {
    let content = secret.data.as_ref().and_then(|data| data.get(key));
    let text = content.and_then(|content| String::from_utf8(content.0.clone()).ok());
    let text = text
        .map(|text| text.trim_end_matches('\n').to_owned())
        .filter(|text| !text.is_empty());
    text.ok_or_else(|| {
        Refusal::conflict(format!(
            "Secret {name}: key `{key}` is missing, empty or not UTF-8"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_lead_to_pods_of_the_release_or_to_nobody() {
        let places = Places(
            [
                ("shop-server-0".to_owned(), "10.0.0.7".parse().unwrap()),
                (
                    "shop-broker-1-master-0".to_owned(),
                    "fd00::7".parse().unwrap(),
                ),
            ]
            .into(),
        );
        for (address, expected) in [
            ("10.0.0.7:6379", "10.0.0.7:6379"),
            ("shop-server-0:6379", "10.0.0.7:6379"),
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
    fn a_secret_without_the_key_is_named_and_not_shown() {
        let secret: Secret =
            serde_json::from_value(serde_json::json!({"data": {"password": "czNjcmV0Cg=="}}))
                .unwrap();
        assert_eq!(key(&secret, "a", "password").unwrap(), "s3cret");
        let refusal = key(&secret, "a", "other").unwrap_err();
        assert!(refusal.detail.contains("`other`") && !refusal.detail.contains("s3cret"));
    }
}
