//! The registry entry of the RocketMQ family, and the connection to its servers.

use futures::future::LocalBoxFuture;
use midships_client_rocketmq as rocketmq;
use midships_model::desired::DesiredRelease;
use midships_model::rocketmq::access_control::{ACCESS_KEY, SECRET_KEY};
use midships_model::rocketmq::names::full_name;
use midships_model::rocketmq::{CHART, NAME_SERVER_PORT, NameServerSource};
use midships_model::rocketmq_topic_transfer;
use midships_model::view::ReleaseValues;
use midships_questions_rocketmq as of_rocketmq;
use midships_questions_rocketmq::masters::BrokerTransport;
use rustls::pki_types::CertificateDer;
use serde_json::Value;

use crate::access::ReleaseConnectionInfo;
use crate::api::{ReleaseRef, Result, UserFacingError};
use crate::family::{Family, QueryReport, WorkloadSizes};
use crate::places::PodRoutes;

/// The RocketMQ family.
pub const FAMILY: Family = Family {
    name: "RocketMQ",
    charts: &[CHART],
    operation_charts: &[rocketmq_topic_transfer::CHART],
    secrets: |desired| {
        let values = desired.view();
        [values.tls_secret(), values.access_control().secret_name()]
            .map(str::to_owned)
            .into()
    },
    entrance: |_| ("name-server", NAME_SERVER_PORT),
    neighbor: name_server_release,
    workloads,
    version: |values| {
        let tag = values.brokers().image().tag();
        format!("RocketMQ {}", tag.split('@').next().unwrap_or(tag))
    },
    end_of_support,
    lacks_failover: |_, values| {
        (values.brokers().enabled() == Some(true) && !values.controllers().enabled())
            .then_some("without controllers, a group accepts no messages while its master is down")
    },
    has_standbys: false,
    topology: |access| Box::pin(topology(access)),
    listings: &[],
    restart_refusal: midships_model::charts::restart_refusal,
};

fn workloads(_: &str, values: ReleaseValues<'_>) -> WorkloadSizes {
    let name_servers = u64::from(values.name_servers().source().is(NameServerSource::Own));
    let controllers = u64::from(values.controllers().enabled());
    let groups = u64::from(values.brokers().enabled() != Some(false))
        * values.brokers().groups().unwrap_or(0);
    let brokers = groups * (values.brokers().replicas_per_group().unwrap_or(0) + 1);
    vec![
        (
            "name-server",
            name_servers,
            values.name_servers().count().unwrap_or(0),
        ),
        (
            "controller",
            controllers,
            values.controllers().count().unwrap_or(0),
        ),
        ("broker", brokers, 1),
    ]
}

fn end_of_support(values: ReleaseValues<'_>) -> Option<String> {
    let tag = values.brokers().image().tag();
    let numbers: Vec<u32> = tag
        .split(['.', '-'])
        .map_while(|part| part.parse().ok())
        .collect();
    let is_affected = numbers.len() >= 3
        && (numbers < vec![4, 9, 7] || (vec![5]..vec![5, 1, 2]).contains(&numbers));
    is_affected.then(|| format!("RocketMQ {tag} lacks the security fixes of 4.9.7 and 5.1.2"))
}

/// A RocketMQ client that connects only to the pods of one release and to its name servers.
#[derive(Debug)]
pub struct RocketmqPodClient {
    client: rocketmq::Client,
    places: PodRoutes,
    groups: usize,
}

impl RocketmqPodClient {
    /// The certificate that a server presents, if it can be reached and is trusted.
    pub(crate) async fn certificate(&self, address: &str) -> Option<CertificateDer<'static>> {
        self.client
            .certificate(&self.places.find(address).ok()?)
            .await
            .ok()
    }

    /// Returns the client, and the address to connect to (a pod IP or a port-forward) for an
    /// address that a server advertises.
    pub(crate) fn route(&self, address: &str) -> Result<(&rocketmq::Client, String)> {
        let place = self
            .places
            .find(address)
            .map_err(|error| UserFacingError::unusable(error.to_string()))?;
        Ok((&self.client, place))
    }

    /// Runs a call against the pod behind an advertised address, directly or through a
    /// port-forward.
    async fn routed<T>(
        &self,
        address: &str,
        call: impl AsyncFnOnce(&str) -> CallResult<T>,
    ) -> CallResult<T> {
        use rocketmq::CallError as E;
        let unreachable = |source| E::Unreachable {
            address: address.to_owned(),
            request: "a query".to_owned(),
            source,
        };
        let place = self.places.find(address).map_err(unreachable)?;
        call(&place).await.map_err(|mut error| {
            // Report the advertised address in errors, instead of the pod IP or port-forward
            // address that was used.
            let (E::BadAddress { address: named }
            | E::Unreachable { address: named, .. }
            | E::Untrusted { address: named, .. }
            | E::NoAnswer { address: named, .. }
            | E::Declined { address: named, .. }
            | E::Retryable { address: named, .. }
            | E::Malformed { address: named, .. }
            | E::Unsendable { address: named, .. }) = &mut error;
            address.clone_into(named);
            self.places.failure(address).map_or(error, unreachable)
        })
    }
}

type CallResult<T> = std::result::Result<T, rocketmq::CallError>;

impl of_rocketmq::AdminTransport for RocketmqPodClient {
    async fn call(
        &self,
        address: &str,
        request: &rocketmq::Request,
    ) -> CallResult<rocketmq::Answer> {
        self.routed(address, async |place| {
            self.client.call(place, request).await
        })
        .await
    }
}

impl BrokerTransport for RocketmqPodClient {
    fn groups(&self) -> usize {
        self.groups
    }

    fn request<'a>(
        &'a self,
        address: &'a str,
        request: &'a rocketmq::Request,
    ) -> LocalBoxFuture<'a, CallResult<rocketmq::Answer>> {
        Box::pin(of_rocketmq::AdminTransport::call(self, address, request))
    }

    fn request_messages<'a>(
        &'a self,
        address: &'a str,
        request: &'a rocketmq::MessageRequest,
    ) -> LocalBoxFuture<'a, CallResult<rocketmq::MessageReply>> {
        Box::pin(self.routed(address, async |place| {
            self.client.call_for_messages(place, request).await
        }))
    }
}

/// Returns the other release whose name servers this release's brokers use, if there is one.
fn name_server_release(desired: &DesiredRelease<Value>) -> Option<ReleaseRef> {
    let name_servers = desired.view().name_servers();
    name_servers
        .source()
        .is(NameServerSource::Release)
        .then(|| ReleaseRef {
            namespace: match name_servers.release().namespace() {
                "" => desired.namespace.clone(),
                namespace => namespace.to_owned(),
            },
            full_name: full_name(name_servers.release().name()),
        })
}

/// The `brokerClusterName` of a release.
pub(crate) fn cluster_name(desired: &DesiredRelease<Value>) -> &str {
    match desired.view().brokers().cluster_name() {
        "" => &desired.full_name,
        name => name,
    }
}

/// Creates a client for the release's servers, and returns it with the addresses of the release's
/// name servers.
///
/// # Errors
/// When its name servers are not pods of a midships release, or its Secrets are unusable.
pub fn connect(
    access: &ReleaseConnectionInfo,
) -> Result<(RocketmqPodClient, of_rocketmq::QueryScope)> {
    let name_servers = access
        .addresses("name-server", NAME_SERVER_PORT)
        .map_err(|refusal| {
            UserFacingError::conflict(format!(
                "{refusal}; if it lists name servers by address, run `midships-hook rocketmq` with --name-servers"
            ))
        })?;
    let credentials = match access.desired.view().access_control().secret_name() {
        "" => None,
        name => Some(rocketmq::Credentials::new(
            access.secret(name, ACCESS_KEY)?,
            access.secret(name, SECRET_KEY)?.into(),
        )),
    };
    let encryption = access
        .authorities()?
        .map(|authorities| rocketmq::TlsSettings::trusting(&authorities, true))
        .transpose()
        .map_err(|error| UserFacingError::conflict(error.to_string()))?;
    let client = rocketmq::Client::reusing_connections(rocketmq::Timeouts::default())
        .signing_with(credentials)
        .encrypting_with(encryption);
    let places = access.places();
    let scope = of_rocketmq::QueryScope {
        name_servers,
        // If the name servers belong to another release, filter by cluster name, because they also
        // list other releases' brokers.
        cluster: name_server_release(&access.desired)
            .map(|_| cluster_name(&access.desired).to_owned()),
        ..of_rocketmq::QueryScope::default()
    };
    let brokers = access.desired.view().brokers();
    let groups = brokers
        .groups()
        .filter(|_| brokers.enabled() != Some(false));
    let groups = groups.and_then(|count| count.try_into().ok()).unwrap_or(1);
    Ok((
        RocketmqPodClient {
            client,
            places,
            groups,
        },
        scope,
    ))
}

async fn topology(access: &ReleaseConnectionInfo) -> Result<QueryReport> {
    let (pods, scope) = connect(access)?;
    QueryReport::of(&of_rocketmq::Clusters::ask(&pods, &scope).await)
}
