//! The servers of a release, ready to be asked what they say of themselves.
//!
//! They are reached at the addresses that the API server tells of the release's pods, and nowhere else: whatever name one server tells of
//! another, it leads to one of these pods or to nobody. Passwords and authorities are read with the rights of whoever asks.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};

use k8s_openapi::api::core::v1::{Pod, Secret};
use midships_client_redis as redis;
use midships_client_rocketmq as rocketmq;
use midships_model::fields::certificates::AUTHORITIES_KEY;
use midships_model::redis::authentication::PASSWORD_KEY;
use midships_model::redis::{PORT, TLS_PORT};
use midships_model::rocketmq::NAME_SERVER_PORT;
use midships_model::rocketmq::access_control::{ACCESS_KEY, SECRET_KEY};
use midships_questions_redis as of_redis;
use midships_questions_rocketmq as of_rocketmq;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::Value;

use crate::api::{Api, Place, Refusal, Result, get, path};
use crate::details::{component_of, desired, pods_of};

/// How many bytes a connection to Redis or Valkey may bring. Whoever may make pods may have one answer in a server's place.
const MOST_BYTES: u64 = 16 << 20;

/// The pods of a release that are there, by their names.
#[derive(Clone, Debug)]
struct Places(BTreeMap<String, IpAddr>);

impl Places {
    fn of(pods: &[Pod]) -> Self {
        let places = pods.iter().filter_map(|pod| {
            let address = pod.status.as_ref()?.pod_ip.as_ref()?.parse().ok()?;
            Some((pod.metadata.name.clone()?, address))
        });
        Self(places.collect())
    }

    /// Where `host:port` leads: a host is the address of a pod, or a name that begins with that of a pod or of its `StatefulSet` of one.
    fn find(&self, address: &str) -> io::Result<String> {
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

/// Servers of Redis and Valkey that are pods of the release.
#[derive(Debug)]
pub struct RedisPods {
    network: of_redis::Network,
    places: Places,
}

impl of_redis::Servers for RedisPods {
    async fn ask(
        &self,
        address: &str,
        queries: &[of_redis::Query],
    ) -> std::result::Result<Vec<redis::connection::Answer>, redis::CallError> {
        let place = self
            .places
            .find(address)
            .map_err(|source| redis::CallError::Unreachable {
                address: address.to_owned(),
                source,
            })?;
        of_redis::Servers::ask(&self.network, &place, queries).await
    }
}

/// Servers of `RocketMQ` that are pods of the release.
#[derive(Debug)]
pub struct RocketmqPods {
    client: rocketmq::Client,
    places: Places,
}

impl of_rocketmq::Servers for RocketmqPods {
    async fn call(
        &self,
        address: &str,
        request: &rocketmq::Request,
    ) -> std::result::Result<rocketmq::Answer, rocketmq::CallError> {
        let place =
            self.places
                .find(address)
                .map_err(|source| rocketmq::CallError::Unreachable {
                    address: address.to_owned(),
                    request: "a query".to_owned(),
                    source,
                })?;
        self.client.call(&place, request).await
    }
}

/// The servers of a release, and those of them that are asked for all others.
#[derive(Debug)]
pub enum Servers {
    /// Of Redis or Valkey.
    Redis(RedisPods, of_redis::Scope),
    /// Of `RocketMQ`.
    Rocketmq(RocketmqPods, of_rocketmq::Scope),
}

/// Finds the servers of a release.
///
/// # Errors
/// When whoever asks may not see the release or its password, or it has no servers that can be asked.
pub async fn of_release(api: &impl Api, place: &Place) -> Result<Servers> {
    let (desired, pods) = futures::join!(desired(api, place), pods_of(api, place));
    let (desired, pods) = (desired?, pods?);
    let values = &desired.values;
    let text = |pointer: &str| {
        values
            .pointer(pointer)
            .and_then(Value::as_str)
            .unwrap_or_default()
    };
    let secrets = Secrets { api, place };
    let tls = text("/tls/secretName");
    let authorities = match tls {
        "" => None,
        name => Some(secrets.authorities(name).await?),
    };
    let first = |component: &str, port: u16| -> Result<Vec<String>> {
        let pods = pods
            .iter()
            .filter(|pod| component_of(&pod.metadata).as_deref() == Some(component));
        let names = pods.filter_map(|pod| pod.metadata.name.as_ref());
        let found: Vec<String> = names.map(|name| format!("{name}:{port}")).collect();
        if found.is_empty() {
            return Err(Refusal::conflict(
                "this release has no Redis server or RocketMQ name server pod to query; if it uses the name servers of another \
                 release, query that release",
            ));
        }
        Ok(found)
    };
    let places = Places::of(&pods);
    match desired.chart.as_str() {
        midships_model::rocketmq::CHART => {
            let client = secrets.rocketmq(text("/accessControl/secretName"), authorities);
            let scope = of_rocketmq::Scope {
                name_servers: first("name-server", NAME_SERVER_PORT)?,
                ..of_rocketmq::Scope::default()
            };
            let client = client.await?;
            Ok(Servers::Rocketmq(RocketmqPods { client, places }, scope))
        }
        midships_model::redis::CHART
        | midships_model::redis_cluster::CHART
        | midships_model::redis_sentinel::CHART => {
            let generated = format!("{}-password", place.full_name);
            let password = match text("/authentication/source") {
                "Generated" => Some((generated.as_str(), PASSWORD_KEY)),
                "Secret" => {
                    let name = text("/authentication/secretName");
                    Some((name, text("/authentication/secretKey")))
                }
                _ => None,
            };
            let scope = of_redis::Scope {
                servers: first("server", if tls.is_empty() { PORT } else { TLS_PORT })?,
                set: None,
            };
            let client = secrets.redis(password, authorities).await?;
            let network = of_redis::Network::new(client, None);
            Ok(Servers::Redis(RedisPods { network, places }, scope))
        }
        other => Err(Refusal::absent(format!(
            "chart {other} has no servers to query"
        ))),
    }
}

/// Secrets of a release's namespace, as far as whoever asks may read them.
struct Secrets<'a, A> {
    api: &'a A,
    place: &'a Place,
}

impl<A: Api> Secrets<'_, A> {
    /// A client of `RocketMQ` that signs with the keys of a Secret, if one is named.
    async fn rocketmq(
        &self,
        name: &str,
        authorities: Option<rocketmq::Authorities>,
    ) -> Result<rocketmq::Client> {
        let credentials = if name.is_empty() {
            None
        } else {
            let secret = self.read(name).await?;
            let access_key = key(&secret, name, ACCESS_KEY)?;
            let secret_key = key(&secret, name, SECRET_KEY)?;
            Some(rocketmq::Credentials::new(access_key, secret_key.into()))
        };
        let encryption =
            authorities.map(|authorities| rocketmq::Encryption::trusting(&authorities, true));
        let encryption = encryption
            .transpose()
            .map_err(|error| Refusal::conflict(error.to_string()))?;
        let client = rocketmq::Client::reusing_connections(rocketmq::Timeouts::default());
        Ok(client.signing_with(credentials).encrypting_with(encryption))
    }

    /// A client of Redis and Valkey with the password under a key of a Secret, if one is named.
    async fn redis(
        &self,
        password: Option<(&str, &str)>,
        authorities: Option<rocketmq::Authorities>,
    ) -> Result<redis::Client> {
        let credentials = match password {
            Some((name, part)) => Some(redis::Credentials {
                user: None,
                password: key(&self.read(name).await?, name, part)?.into(),
                previous: None,
            }),
            None => None,
        };
        let encryption =
            authorities.map(|authorities| redis::Encryption::trusting(&authorities, None));
        Ok(redis::Client {
            credentials,
            encryption: encryption
                .transpose()
                .map_err(|error| Refusal::conflict(error.to_string()))?,
            most_bytes: Some(MOST_BYTES),
            ..redis::Client::default()
        })
    }

    async fn read(&self, name: &str) -> Result<Secret> {
        let request = get(
            &path("/api/v1", Some(&self.place.namespace), "secrets"),
            name,
        )?;
        self.api.ask(&format!("Secret {name}"), request).await
    }

    async fn authorities(&self, name: &str) -> Result<rocketmq::Authorities> {
        let text = key(&self.read(name).await?, name, AUTHORITIES_KEY)?;
        let certificates: std::result::Result<Vec<_>, _> =
            CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        let unusable = |why: &dyn std::fmt::Display| {
            let detail = format!(
                "Secret {name}: key `{AUTHORITIES_KEY}` has no valid CA certificate: {why}"
            );
            Refusal::conflict(detail)
        };
        let certificates = certificates.map_err(|error| unusable(&error))?;
        rocketmq::Authorities::new(certificates).map_err(|error| unusable(&error))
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
