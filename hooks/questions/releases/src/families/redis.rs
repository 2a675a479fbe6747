//! The registry entry of the Redis and Valkey family, and the connection to its servers.

use std::time::Duration;

use midships_client_redis as redis;
use midships_model::desired::DesiredRelease;
use midships_model::redis::authentication::{PASSWORD_KEY, PREVIOUS_PASSWORD_KEY, PasswordSource};
use midships_model::redis::cluster_standby::{FEEDER_PORT, FEEDER_SERVICE};
use midships_model::redis::replication::Role;
use midships_model::redis::version::Version;
use midships_model::redis::{CHART, PORT, TLS_PORT};
use midships_model::view::ReleaseValues;
use midships_model::{redis_cluster, redis_restore, redis_sentinel};
use midships_questions_redis as of_redis;
use serde_json::Value;

use crate::access::ReleaseConnectionInfo;
use crate::api::{Result, UserFacingError};
use crate::family::{Family, QueryReport, WorkloadSizes};
use crate::places::PodRoutes;

/// The maximum number of bytes to read from one Redis or Valkey connection. Any user who may create
/// pods could have a pod respond in place of a server.
const MOST_BYTES: u64 = 16 << 20;

/// The timeouts for Redis connections. The connect timeout includes setting up a port-forward.
const TIMEOUTS: redis::Timeouts = redis::Timeouts {
    connect: Duration::from_secs(5),
    answer: Duration::from_secs(4),
};

/// The Redis and Valkey family.
pub const FAMILY: Family = Family {
    name: "Redis or Valkey",
    charts: &[CHART, redis_cluster::CHART, redis_sentinel::CHART],
    operation_charts: &[redis_restore::CHART],
    secrets: |desired| {
        vec![
            desired.view().tls_secret().to_owned(),
            password(desired).unwrap_or_default().0,
        ]
    },
    entrance: |values| ("server", port(values)),
    neighbor: |_| None,
    workloads,
    version: |values| values.version().to_owned(),
    end_of_support: |values| {
        let version: Version = values.known_version()?;
        Some(version.end_of_life_warning()?.found)
    },
    lacks_failover: |chart, values| {
        (chart == midships_model::redis::CHART || values.shards().replicas_per_shard() == Some(0))
            .then_some("a master has no replica that could take over")
    },
    has_standbys: true,
    topology: |access| Box::pin(topology(access)),
    listings: &[],
    restart_refusal: midships_model::charts::restart_refusal,
};

fn workloads(chart: &str, values: ReleaseValues<'_>) -> WorkloadSizes {
    match chart {
        redis_sentinel::CHART => vec![
            ("server", 1, values.servers().replicas().unwrap_or(0) + 1),
            ("sentinel", 1, values.sentinels().count().unwrap_or(0)),
        ],
        redis_cluster::CHART => {
            let servers = values.shards().replicas_per_shard().unwrap_or(0) + 1;
            vec![("server", values.shards().count().unwrap_or(0), servers)]
        }
        _ => vec![("server", 1, 1)],
    }
}

/// A Redis and Valkey client that connects only to the pods of one release.
#[derive(Debug)]
pub struct RedisPodClient {
    network: of_redis::NetworkClient,
    client: redis::Client,
    places: PodRoutes,
}

impl RedisPodClient {
    /// Runs a call on a dedicated connection, because the call may leave a blocked command behind.
    pub(crate) async fn on_connection<T>(
        &self,
        address: &str,
        call: impl AsyncFnOnce(&redis::Connection) -> std::result::Result<T, redis::CallError>,
    ) -> std::result::Result<T, redis::CallError> {
        self.at(address, async |place| {
            call(&self.client.connect(place).await?).await
        })
        .await
    }

    /// A connection to the pod behind an address.
    ///
    /// # Errors
    /// When the server is not reached, or rejects the credentials.
    pub async fn connection(
        &self,
        address: &str,
    ) -> std::result::Result<redis::Connection, redis::CallError> {
        self.at(address, async |place| self.network.connection(place).await)
            .await
    }

    /// Runs `call` against the pod that `address` refers to. Errors name `address` instead of the
    /// pod IP or port-forward that was used.
    async fn at<T>(
        &self,
        address: &str,
        call: impl AsyncFnOnce(&str) -> std::result::Result<T, redis::CallError>,
    ) -> std::result::Result<T, redis::CallError> {
        use redis::CallError as E;
        let unreachable = |source| E::Unreachable {
            address: address.to_owned(),
            source,
        };
        let place = self.places.find(address).map_err(unreachable)?;
        call(&place).await.map_err(|mut error| {
            let (E::Unreachable { address: named, .. }
            | E::Untrusted { address: named, .. }
            | E::NotLetIn { address: named, .. }
            | E::NoAnswer { address: named, .. }
            | E::Refused { address: named, .. }
            | E::Malformed { address: named, .. }) = &mut error;
            address.clone_into(named);
            self.places.failure(address).map_or(error, unreachable)
        })
    }
}

impl of_redis::QueryTransport for RedisPodClient {
    async fn ask(
        &self,
        address: &str,
        queries: &[of_redis::Query],
    ) -> std::result::Result<Vec<redis::connection::Answer>, redis::CallError> {
        self.at(address, async |place| {
            self.network.ask(place, queries).await
        })
        .await
    }
}

impl of_redis::WritableServers for RedisPodClient {
    async fn change(
        &self,
        address: &str,
        change: &of_redis::KeyChange,
    ) -> std::result::Result<redis::connection::Answer, redis::CallError> {
        self.at(address, async |place| {
            self.network.change(place, change).await
        })
        .await
    }
}

/// Returns the client port of the servers, which depends on whether TLS is enabled.
fn port(values: ReleaseValues<'_>) -> u16 {
    if values.has_tls() { TLS_PORT } else { PORT }
}

/// The Secret and key that hold the password.
fn password(desired: &DesiredRelease<Value>) -> Option<(String, &str)> {
    let authentication = desired.view().authentication();
    match authentication.source().known()? {
        PasswordSource::Generated => {
            Some((format!("{}-password", desired.full_name), PASSWORD_KEY))
        }
        PasswordSource::Secret => Some((
            authentication.secret_name().to_owned(),
            authentication.secret_key().unwrap_or_default(),
        )),
        PasswordSource::None => None,
    }
}

/// Creates a client for the release's servers, with the console's timeouts and response size limit.
pub(crate) fn connect(
    access: &ReleaseConnectionInfo,
) -> Result<(RedisPodClient, of_redis::TargetServers)> {
    connect_to(access, 0)
}

/// Like `connect`, but selects a database.
///
/// # Errors
/// As [`connect_with`].
pub fn connect_to(
    access: &ReleaseConnectionInfo,
    database: u16,
) -> Result<(RedisPodClient, of_redis::TargetServers)> {
    let client = redis::Client {
        database,
        most_bytes: Some(MOST_BYTES),
        timeouts: TIMEOUTS,
        ..redis::Client::default()
    };
    connect_with(access, client)
}

/// Like `connect`, but uses the timeouts, response size limit and database of `client`. The
/// password and CA still come from the release.
///
/// # Errors
/// When the release has no server pod, or its Secrets are unusable.
pub fn connect_with(
    access: &ReleaseConnectionInfo,
    mut client: redis::Client,
) -> Result<(RedisPodClient, of_redis::TargetServers)> {
    let encryption = access
        .authorities()?
        .map(|authorities| redis::TlsClientConfig::trusting(&authorities, None))
        .transpose()
        .map_err(|error| UserFacingError::conflict(error.to_string()))?;
    let scope = of_redis::TargetServers {
        servers: access.addresses("server", port(access.desired.view()))?,
        set: None,
    };
    let credentials = match password(&access.desired) {
        Some((name, key)) => Some(redis::Credentials {
            user: None,
            password: access.secret(&name, key)?.into(),
            previous: access
                .secret(&name, PREVIOUS_PASSWORD_KEY)
                .ok()
                .map(Into::into),
        }),
        None => None,
    };
    (client.credentials, client.encryption) = (credentials, encryption);
    let pods = RedisPodClient {
        network: of_redis::NetworkClient::new(client.clone(), None),
        client,
        places: access.places(),
    };
    Ok((pods, scope))
}

/// Returns `POD:PORT` for each Sentinel. A standby's Sentinels monitor nothing, so none is
/// returned.
pub(crate) fn sentinels(access: &ReleaseConnectionInfo) -> Vec<String> {
    let values = access.desired.view();
    let port = if values.has_tls() {
        redis_sentinel::SENTINEL_TLS_PORT
    } else {
        redis_sentinel::SENTINEL_PORT
    };
    let addresses = access.addresses("sentinel", port).ok();
    addresses
        .filter(|_| !values.replication().role().is(Role::Standby))
        .unwrap_or_default()
}

/// Queries the topology of the servers and the Sentinels. The Sentinels are added explicitly,
/// because no server lists them.
pub(crate) async fn with_sentinels(
    access: &ReleaseConnectionInfo,
    pods: &RedisPodClient,
    mut scope: of_redis::TargetServers,
) -> of_redis::Topology {
    // A standby announces this unreachable address, which Sentinels then list as a replica.
    const STANDBY: &str = "127.0.0.1:1";
    scope.servers.extend(sentinels(access));
    let mut topology = of_redis::Topology::ask(pods, &scope).await;
    topology.servers.retain(|server| server.address != STANDBY);
    topology
        .problems
        .retain(|problem| problem.object != STANDBY);
    // The servers of a Redis Cluster standby replicate from a helper process, the feeder. Do not
    // report it as a server, or report the missing master, which is by design.
    let feeder = format!(
        "{}-{FEEDER_SERVICE}:{FEEDER_PORT}",
        access.desired.full_name
    );
    topology.servers.retain(|server| server.address != feeder);
    if topology
        .servers
        .iter()
        .any(|server| server.master.as_ref() == Some(&feeder))
    {
        let servers = &topology.servers;
        topology.problems.retain(|problem| {
            servers
                .iter()
                .any(|server| server.address == problem.object)
        });
    }
    topology
}

async fn topology(access: &ReleaseConnectionInfo) -> Result<QueryReport> {
    let (pods, scope) = connect(access)?;
    let topology = with_sentinels(access, &pods, scope).await;
    let mut report = QueryReport::of(&topology)?;
    report.graph = Some(topology.graph());
    Ok(report)
}
