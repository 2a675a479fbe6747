//! Discovers the brokers from the name servers, and reports where their lists differ.

use std::collections::{BTreeMap, BTreeSet};

use midships_answers::{Problem, ProblemKind};
use midships_client_rocketmq::{Answer, ClusterInfo, Reply, Request};
use serde::Serialize;

use crate::QueryScope;
use crate::ask::{AddressedRequest, AdminTransport, QuerySession, mismatched_response};

/// A name server that was queried.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
pub struct NameServer {
    /// Its address, as `host:port`.
    pub address: String,
    /// Its version, such as `5.4.0`. `None` if it did not respond.
    pub version: Option<String>,
}

/// A broker as name servers list it.
#[derive(Clone, Debug, Eq, PartialEq, Ord, PartialOrd)]
pub(crate) struct Broker {
    pub(crate) cluster: String,
    pub(crate) name: String,
    /// The broker ID within its broker group; 0 is the master.
    pub(crate) id: i64,
    pub(crate) address: String,
}

/// The topology: the union of the brokers that the name servers list.
#[derive(Debug, Default)]
pub(crate) struct Topology {
    pub(crate) name_servers: Vec<NameServer>,
    /// The brokers of the selected cluster, or of all clusters if none is selected, sorted.
    pub(crate) brokers: Vec<Broker>,
    /// The names of all clusters and brokers, including those that the query did not select.
    pub(crate) names: BTreeSet<String>,
    pub(crate) problems: BTreeSet<Problem>,
}

impl Topology {
    /// Queries every name server that `scope` lists.
    pub(crate) async fn ask<S: AdminTransport>(
        asking: &QuerySession<'_, S>,
        scope: &QueryScope,
    ) -> Self {
        let questions: Vec<AddressedRequest> = scope
            .name_servers
            .iter()
            .map(|address| AddressedRequest::new(address, Request::ClusterInfo))
            .collect();
        let answers = asking.all(&questions).await;
        let answers = scope.name_servers.iter().zip(answers).collect();
        Self::tabulate(answers, scope.cluster.as_deref())
    }

    fn tabulate(answers: Vec<(&String, Result<Answer, Problem>)>, cluster: Option<&str>) -> Self {
        let mut landscape = Self::default();
        let mut listed: BTreeMap<Broker, BTreeSet<&str>> = BTreeMap::new();
        let mut answered = BTreeSet::new();
        for (address, answer) in answers {
            let version = answer
                .as_ref()
                .ok()
                .map(|answer| answer.version.to_string());
            landscape.name_servers.push(NameServer {
                address: address.clone(),
                version,
            });
            match answer.map(|answer| answer.reply) {
                Ok(Reply::ClusterInfo(info)) => {
                    answered.insert(address.as_str());
                    for broker in brokers(info) {
                        listed.entry(broker).or_default().insert(address);
                    }
                }
                Ok(_) => {
                    landscape.problems.insert(mismatched_response(address));
                }
                Err(problem) => {
                    landscape.problems.insert(problem);
                }
            }
        }
        for broker in listed.keys() {
            let names = [&broker.cluster, &broker.name].map(String::clone);
            landscape.names.extend(names);
        }
        let clusters: BTreeSet<String> =
            listed.keys().map(|broker| broker.cluster.clone()).collect();
        listed.retain(|broker, _| cluster.is_none_or(|cluster| broker.cluster == cluster));
        if let Some(cluster) = cluster
            && listed.is_empty()
            && !answered.is_empty()
        {
            let known: Vec<String> = clusters.into_iter().collect();
            let why = format!(
                "is not a known cluster; available clusters: {}",
                known.join(", ")
            );
            landscape.problems.insert(Problem::new(cluster, why));
        }
        landscape.problems.extend(differences(&listed, &answered));
        landscape.brokers = listed.into_keys().collect();
        landscape
    }

    /// Chooses the broker of each broker group to query for topics, groups and offsets.
    ///
    /// That is the master. If none is registered, it is the replica with the lowest ID, which may lag and is reported as a problem.
    pub(crate) fn sources(&mut self) -> Vec<Broker> {
        let mut sources: BTreeMap<(&str, &str), &Broker> = BTreeMap::new();
        for broker in &self.brokers {
            // The brokers are sorted, so the first of each group has the lowest ID.
            sources
                .entry((&broker.cluster, &broker.name))
                .or_insert(broker);
        }
        let sources: Vec<Broker> = sources.into_values().cloned().collect();
        for source in sources.iter().filter(|source| source.id != 0) {
            let why = format!(
                "has no registered master; showing data from replica {} at {}",
                source.id, source.address
            );
            self.problems.insert(Problem::new(&source.name, why));
        }
        sources
    }
}

fn brokers(info: ClusterInfo) -> Vec<Broker> {
    let mut brokers = Vec::new();
    for (name, group) in info.brokers {
        for (id, address) in group.addresses {
            brokers.push(Broker {
                cluster: group.cluster.clone(),
                name: name.clone(),
                id,
                address,
            });
        }
    }
    brokers
}

/// Reports each broker that one responding name server lists and another does not.
fn differences(
    listed: &BTreeMap<Broker, BTreeSet<&str>>,
    answered: &BTreeSet<&str>,
) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (broker, by) in listed {
        for server in answered.difference(by) {
            let by: Vec<&str> = by.iter().copied().collect();
            let why = format!(
                "does not list broker {} (ID {}) at {}, but {} does",
                broker.name,
                broker.id,
                broker.address,
                by.join(", ")
            );
            problems.push(Problem::new(*server, why).of_kind(ProblemKind::BrokerUnlisted));
        }
    }
    problems
}
