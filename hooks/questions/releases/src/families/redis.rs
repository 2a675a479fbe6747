//! Registers Redis and Valkey.

use midships_client_redis as redis;
use midships_model::desired::Desired;
use midships_model::redis::authentication::PASSWORD_KEY;
use midships_model::redis::{CHART, PORT, TLS_PORT};
use midships_model::{redis_cluster, redis_restore, redis_sentinel};
use midships_questions_redis as of_redis;
use serde_json::Value;

use crate::access::{Access, Places, TLS_SECRET, text};
use crate::api::{Refusal, Result};
use crate::family::{Family, Report};

/// How many bytes a connection to Redis or Valkey may bring. Whoever may make pods may have one answer in a server's place.
const MOST_BYTES: u64 = 16 << 20;

pub(crate) const FAMILY: Family = Family {
    name: "Redis or Valkey",
    charts: &[CHART, redis_cluster::CHART, redis_sentinel::CHART],
    operation_charts: &[redis_restore::CHART],
    secrets: |desired| {
        vec![
            text(&desired.values, TLS_SECRET).to_owned(),
            password(desired).unwrap_or_default().0,
        ]
    },
    topology: |access| Box::pin(topology(access)),
    listings: &[],
    restart_refusal,
};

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

/// The Secret and key that hold the password.
fn password(desired: &Desired<Value>) -> Option<(String, &str)> {
    let field = |pointer| text(&desired.values, pointer);
    match field("/authentication/source") {
        "Generated" => Some((format!("{}-password", desired.full_name), PASSWORD_KEY)),
        "Secret" => Some((
            field("/authentication/secretName").to_owned(),
            field("/authentication/secretKey"),
        )),
        _ => None,
    }
}

pub(crate) fn connect(access: &Access) -> Result<(RedisPods, of_redis::Scope)> {
    let encryption = access
        .authorities()?
        .map(|authorities| redis::Encryption::trusting(&authorities, None))
        .transpose()
        .map_err(|error| Refusal::conflict(error.to_string()))?;
    let port = if encryption.is_some() { TLS_PORT } else { PORT };
    let scope = of_redis::Scope {
        servers: access.addresses("server", port)?,
        set: None,
    };
    let credentials = match password(&access.desired) {
        Some((name, key)) => Some(redis::Credentials {
            user: None,
            password: access.secret(&name, key)?.into(),
            previous: None,
        }),
        None => None,
    };
    let client = redis::Client {
        credentials,
        encryption,
        most_bytes: Some(MOST_BYTES),
        ..redis::Client::default()
    };
    let pods = RedisPods {
        network: of_redis::Network::new(client, None),
        places: access.places(),
    };
    Ok((pods, scope))
}

async fn topology(access: &Access) -> Result<Report> {
    let (pods, scope) = connect(access)?;
    let topology = of_redis::Topology::ask(&pods, &scope).await;
    let mut report = Report::of(&topology)?;
    report.graph = Some(topology.graph());
    Ok(report)
}

fn restart_refusal(chart: &str, values: &Value) -> Option<&'static str> {
    let is_persistent = text(values, "/persistence/mode") != "None"
        && text(values, "/persistence/storage/mode") != "EmptyDir";
    let replicas = match chart {
        redis_cluster::CHART => values["shards"]["replicasPerShard"].as_u64(),
        redis_sentinel::CHART => values["servers"]["replicas"].as_u64(),
        _ => None,
    };
    (!is_persistent && replicas.unwrap_or(0) == 0).then_some(
        "a restart would delete all keys: there are no replicas, and `persistence.mode` is None or \
         `persistence.storage.mode` is EmptyDir; to accept the data loss, restart the pods individually")
}
