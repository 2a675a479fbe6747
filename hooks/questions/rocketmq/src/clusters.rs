//! Lists the brokers of each cluster with their role, throughput and replication state.

use std::collections::BTreeMap;

use midships_answers::{
    Column, NOTHING, Problem, moment, or_nothing, table, table_with_optional, with_problems,
};
use midships_client_rocketmq::settings::ALONE;
use midships_client_rocketmq::{Answer, ProductVersion, Reply, Request};
use serde::Serialize;

use crate::ask::{AddressedRequest, AdminTransport, QuerySession, mismatched_response};
use crate::landscape::{Broker, NameServer, Topology};
use crate::{QueryResult, QueryScope};

/// The result of the cluster query: name servers, and the state of their brokers.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Clusters {
    /// The name servers that were queried.
    pub name_servers: Vec<NameServer>,
    /// The brokers, sorted by cluster, name and id.
    pub brokers: Vec<BrokerState>,
    /// Failed requests and inconsistencies, including name servers that list different brokers.
    pub problems: Vec<Problem>,
}

/// The state of one broker. A field is null if the broker did not report it, or its version lacks it.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BrokerState {
    /// Its cluster's name.
    pub cluster: String,
    /// The broker name, which a master and its replicas share.
    pub broker: String,
    /// The broker ID; 0 is the master.
    pub id: i64,
    /// The address under which it is registered, as `host:port`.
    pub address: String,
    /// Its `brokerRole`: `ASYNC_MASTER`, `SYNC_MASTER` or `SLAVE`.
    pub role: Option<String>,
    /// Its version, such as `5.4.0`.
    pub version: Option<String>,
    /// Its `brokerPermission`: `r` for readable, `w` for writable.
    pub permission: Option<String>,
    /// Messages stored per second, over the last 10 seconds.
    pub in_per_second: Option<f64>,
    /// Messages delivered per second, over the last 10 seconds.
    pub out_per_second: Option<f64>,
    /// Messages stored since midnight.
    pub in_today: Option<i64>,
    /// Messages delivered since midnight.
    pub out_today: Option<i64>,
    /// The used fraction of the commit log's disk, from 0 to 1.
    pub disk_used: Option<f64>,
    /// When it was started, in UTC.
    pub started: Option<String>,
    /// For a replica, how many bytes its commit log lags behind its master's. Both are queried at about the same time.
    pub behind_bytes: Option<i64>,
    /// For a master of version 5.0.0 or later, the number of in-sync replicas.
    pub replicas_in_sync: Option<i64>,
    /// Whether its pod has made it read-only, because no replica confirms its sends.
    #[serde(skip)]
    pub awaits_replica: bool,
}

/// The responses of one broker.
#[derive(Debug, Default)]
struct BrokerResponses {
    version: Option<ProductVersion>,
    runtime: BTreeMap<String, String>,
    configuration: BTreeMap<String, String>,
    replicas_in_sync: Option<i64>,
}

impl Clusters {
    /// Gets the brokers from the name servers, and then queries the state of each broker.
    pub async fn ask<S: AdminTransport>(servers: &S, scope: &QueryScope) -> Self {
        let asking = QuerySession::new(servers);
        let mut landscape = Topology::ask(&asking, scope).await;
        let each = [Request::RuntimeInformation, Request::BrokerConfiguration];
        let questions: Vec<AddressedRequest> = landscape
            .brokers
            .iter()
            .flat_map(|broker| {
                each.clone()
                    .map(|request| AddressedRequest::new(&broker.address, request))
            })
            .collect();
        let mut answers = asking.all(&questions).await.into_iter();
        let mut said = Vec::new();
        for broker in &landscape.brokers {
            let mut one = BrokerResponses::default();
            for answer in answers.by_ref().take(each.len()) {
                if let Err(problem) = one.add_response(&broker.address, answer) {
                    landscape.problems.insert(problem);
                }
            }
            said.push(one);
        }
        // Older brokers never respond to this request, so send it only to masters whose reported version supports it.
        let status = Request::ReplicationStatus;
        let masters: Vec<usize> = (0..said.len())
            .filter(|index| landscape.brokers[*index].id == 0)
            .filter(|index| {
                said[*index]
                    .version
                    .is_some_and(|version| status.is_known_by(version))
            })
            .collect();
        let questions: Vec<AddressedRequest> = masters
            .iter()
            .map(|index| AddressedRequest::new(&landscape.brokers[*index].address, status.clone()))
            .collect();
        for (index, answer) in masters.into_iter().zip(asking.all(&questions).await) {
            let address = &landscape.brokers[index].address;
            if let Err(problem) = said[index].add_response(address, answer) {
                landscape.problems.insert(problem);
            }
        }
        Self::tabulate(landscape, &said)
    }

    fn tabulate(landscape: Topology, said: &[BrokerResponses]) -> Self {
        let mut ends: BTreeMap<(&str, &str), i64> = BTreeMap::new();
        for (broker, said) in landscape.brokers.iter().zip(said) {
            if broker.id == 0
                && let Some(end) = said.count("commitLogMaxOffset")
            {
                ends.insert((&broker.cluster, &broker.name), end);
            }
        }
        let brokers = landscape
            .brokers
            .iter()
            .zip(said)
            .map(|(broker, said)| {
                let end = ends.get(&(broker.cluster.as_str(), broker.name.as_str()));
                state(broker, said, end.copied())
            })
            .collect();
        Self {
            name_servers: landscape.name_servers,
            brokers,
            problems: landscape.problems.into_iter().collect(),
        }
    }
}

impl BrokerResponses {
    fn add_response(
        &mut self,
        address: &str,
        answer: Result<Answer, Problem>,
    ) -> Result<(), Problem> {
        let Answer { version, reply } = answer?;
        self.version = Some(version);
        match reply {
            Reply::Runtime(runtime) => self.runtime = runtime,
            Reply::Configuration(configuration) => self.configuration = configuration,
            Reply::ReplicationStatus(status) => {
                self.replicas_in_sync = Some(status.replicas_in_sync);
            }
            _ => return Err(mismatched_response(address)),
        }
        Ok(())
    }

    fn count(&self, name: &str) -> Option<i64> {
        self.runtime.get(name)?.parse().ok()
    }

    /// The rate over the last 10 seconds, which is the first of three reported rates. `None` in the first seconds after a start.
    fn rate(&self, name: &str) -> Option<f64> {
        let first = self.runtime.get(name)?.split_whitespace().next()?;
        first.parse().ok()
    }

    /// How much a counter has grown since midnight.
    fn today(&self, counter: &str) -> Option<i64> {
        let now = self.count(&format!("{counter}TodayNow"))?;
        Some(now - self.count(&format!("{counter}TodayMorning"))?)
    }
}

fn state(broker: &Broker, said: &BrokerResponses, end: Option<i64>) -> BrokerState {
    let permission = said.configuration.get("brokerPermission");
    let awaits_replica = permission.is_some_and(|bits| bits == ALONE);
    let permission = permission.and_then(|bits| bits.parse().ok());
    let disk_used = said.runtime.get("commitLogDiskRatio");
    let behind = end.zip(said.count("commitLogMaxOffset"));
    BrokerState {
        cluster: broker.cluster.clone(),
        broker: broker.name.clone(),
        id: broker.id,
        address: broker.address.clone(),
        role: said.configuration.get("brokerRole").cloned(),
        version: said.version.map(|version| version.to_string()),
        permission: permission.map(permission_text),
        in_per_second: said.rate("putTps"),
        // RocketMQ misspells this key up to version 4.9.
        out_per_second: said
            .rate("getTransferredTps")
            .or_else(|| said.rate("getTransferedTps")),
        in_today: said.today("msgPutTotal"),
        out_today: said.today("msgGetTotal"),
        disk_used: disk_used
            .and_then(|ratio| ratio.parse().ok())
            .filter(|ratio: &f64| *ratio >= 0.0),
        started: said.count("bootTimestamp").and_then(moment),
        // Clamp to 0, because the replica may have been queried later than its master.
        behind_bytes: behind
            .filter(|_| broker.id != 0)
            .map(|(end, own)| (end - own).max(0)),
        replicas_in_sync: said.replicas_in_sync,
        awaits_replica,
    }
}

/// A permission's bits as letters.
pub(crate) fn permission_text(bits: u32) -> String {
    let letters: String = [(4, 'r'), (2, 'w')]
        .into_iter()
        .filter_map(|(bit, letter)| (bits & bit != 0).then_some(letter))
        .collect();
    if letters.is_empty() {
        NOTHING.to_owned()
    } else {
        letters
    }
}

impl QueryResult for Clusters {
    fn text(&self) -> String {
        let columns = [
            Column::Text("CLUSTER"),
            Column::Text("BROKER"),
            Column::Number("ID"),
            Column::Text("ADDRESS"),
            Column::Text("ROLE"),
            Column::Text("VERSION"),
            Column::Text("PERM"),
            Column::Number("IN/S"),
            Column::Number("OUT/S"),
            Column::Number("IN TODAY"),
            Column::Number("OUT TODAY"),
            Column::Number("DISK"),
            Column::Number("LAG"),
            Column::Number("IN SYNC"),
        ];
        let rate = |rate: Option<f64>| or_nothing(rate.map(|rate| format!("{rate:.1}")));
        let row = |broker: &BrokerState| {
            [
                broker.cluster.clone(),
                broker.broker.clone(),
                broker.id.to_string(),
                broker.address.clone(),
                or_nothing(broker.role.as_ref()),
                or_nothing(broker.version.as_ref()),
                or_nothing(broker.permission.as_ref()),
                rate(broker.in_per_second),
                rate(broker.out_per_second),
                or_nothing(broker.in_today),
                or_nothing(broker.out_today),
                or_nothing(
                    broker
                        .disk_used
                        .map(|ratio| format!("{:.0} %", 100.0 * ratio)),
                ),
                or_nothing(broker.behind_bytes.map(|bytes| format!("{bytes} B"))),
                or_nothing(broker.replicas_in_sync),
            ]
        };
        let rows: Vec<_> = self.brokers.iter().map(row).collect();
        let servers = self.name_servers.iter().map(|server| {
            let version = or_nothing(server.version.as_ref());
            [server.address.clone(), version]
        });
        let servers: Vec<_> = servers.collect();
        let columns_of_servers = [Column::Text("NAME SERVER"), Column::Text("VERSION")];
        let text = format!(
            "{}\n{}",
            table_with_optional(
                columns,
                &rows,
                &[
                    "IN SYNC",
                    "IN/S",
                    "OUT/S",
                    "VERSION",
                    "CLUSTER",
                    "IN TODAY",
                    "OUT TODAY"
                ]
            ),
            table(columns_of_servers, &servers)
        );
        with_problems(text, &self.problems)
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}
