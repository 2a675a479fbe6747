//! One of two replicating sites: its desired role, and the queries and commands that promotion and
//! demotion share.

use std::collections::BTreeMap;

use midships_client_redis::Request;
use midships_client_redis::role::{ANNOUNCED_IP, MIN_REPLICAS, RoleChange};
use midships_model::redis::TLS_PORT;
use midships_model::redis::replication::{Replication, Role};
use midships_model::redis::version::Version;
use serde::{Deserialize, Serialize};

use super::agent;
use super::status::{FENCE, NOWHERE, ReplicationStatus, address};
use crate::desired::{DesiredRelease, Server, Watch};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_config_map, ask_pods, ask_stateful_sets};
use crate::vocabulary::{Command, Query};

/// The `INFO` section that counts the masters that a Sentinel monitors.
const SENTINEL: &str = "sentinel";

/// A release with its desired replication role.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ReplicationSite {
    pub(crate) replication: Replication,
    pub(super) cluster: String,
    pub(super) servers: Vec<Server>,
    pub(super) version: Version,
    pub(super) image_tag: String,
    pub(super) databases: Option<u32>,
    pub(super) memory_mebibytes: Option<u64>,
    watch: Option<Watch>,
    port: u16,
    min_replicas: String,
}

/// A local server that responded.
pub(super) type Member<'a> = (&'a Server, ReplicationStatus<'a>);

impl ReplicationSite {
    pub(crate) fn of(desired: &DesiredRelease) -> Self {
        let required = &desired.requirements;
        Self {
            replication: required.replication.clone(),
            cluster: desired.full_name.clone(),
            servers: desired.servers().cloned().collect(),
            version: desired.version,
            image_tag: required.image_tag.clone(),
            databases: required.databases,
            memory_mebibytes: required.memory_mebibytes,
            watch: desired.watch().cloned(),
            port: desired.port,
            min_replicas: desired
                .settings
                .get(MIN_REPLICAS)
                .map_or("0", String::as_str)
                .to_owned(),
        }
    }

    pub(crate) fn is_standby(&self) -> bool {
        self.replication.role == Role::Standby
    }

    /// Whether the release should be a standby, or some server still is a standby replica or has
    /// its writes blocked. Otherwise no promotion or demotion is needed.
    pub(crate) fn is_involved(&self, seen: &Observation) -> bool {
        self.is_standby()
            || self
                .members(seen)
                .iter()
                .any(|(_, one)| one.is_standby() || one.is_fenced())
    }

    pub(crate) fn has_master(&self, seen: &Observation) -> bool {
        self.members(seen).iter().any(|(_, one)| one.is_master())
    }

    pub(crate) fn has_response(&self, seen: &Observation) -> bool {
        !self.members(seen).is_empty()
    }

    pub(crate) fn local_queries(&self) -> Vec<Query> {
        self.servers
            .iter()
            .map(|server| ReplicationStatus::query(&server.address))
            .collect()
    }

    pub(crate) fn queries(&self, seen: &Observation) -> Vec<Query> {
        let mut queries = seen.unasked(self.local_queries());
        // Query the local servers first and the other site afterwards. A replica at the other site
        // then has time to reach the replication offset that was read here.
        if !queries.is_empty() {
            return queries;
        }
        queries.extend([ask_pods(&self.cluster), ask_stateful_sets(&self.cluster)]);
        queries.extend(
            self.sentinels()
                .map(|one| Query::redis(&one.address, Request::Information(SENTINEL))),
        );
        if self.is_standby() {
            queries.extend([
                ReplicationStatus::query(&self.primary()),
                ask_config_map(&agent::config_map(&self.cluster)),
            ]);
        } else if !self.replication.force_promotion && !self.has_master(seen) {
            for upstream in self
                .members(seen)
                .iter()
                .filter_map(|(_, one)| one.upstream())
            {
                queries.push(ReplicationStatus::query(&upstream));
                let next = ReplicationStatus::at(&upstream, seen)
                    .ok()
                    .and_then(ReplicationStatus::upstream);
                queries.extend(next.as_deref().map(ReplicationStatus::query));
            }
        }
        queries
    }

    /// Reads the ConfigMap of the agent that decides whether the standby's servers may sync from
    /// the primary.
    pub(crate) fn agent(&self, view: ObservationReader<'_>) -> agent::StandbyAgentState {
        let stored = view
            .config_map(&agent::config_map(&self.cluster))
            .ok()
            .flatten();
        stored
            .map(|map| agent::StandbyAgentState::read(&map.data))
            .unwrap_or_default()
    }

    /// Finds a standby server that has data but is disconnected from the primary, and so could not
    /// get the data back after losing it.
    pub(crate) fn stranded<'a>(&'a self, seen: &'a Observation) -> Option<&'a Server> {
        let mut members = self.members(seen).into_iter();
        members
            .find(|(_, one)| one.is_standby() && !one.is_linked() && one.keys() > 0)
            .map(|(server, _)| server)
    }

    /// The commands that re-enable writes on the servers where a switchover has blocked them.
    pub(crate) fn unfence(&self, seen: &Observation) -> Vec<Command> {
        let fenced = self
            .members(seen)
            .into_iter()
            .filter(|(_, one)| one.is_fenced());
        fenced
            .map(|(server, _)| set_min_replicas(server, &self.min_replicas))
            .collect()
    }

    pub(super) fn primary(&self) -> String {
        address(
            &self.replication.primary_host,
            self.replication.primary_port,
        )
    }

    pub(super) fn members<'a>(&'a self, seen: &'a Observation) -> Vec<Member<'a>> {
        let servers = self.servers.iter();
        servers
            .filter_map(|server| Some((server, ReplicationStatus::at(&server.address, seen).ok()?)))
            .collect()
    }

    /// Describes the first server whose state is unknown: it is loading, or it does not respond and
    /// `is_excused` rejects it.
    pub(crate) fn unknown(
        &self,
        seen: &Observation,
        is_excused: impl Fn(&Server) -> bool,
    ) -> Option<String> {
        self.servers.iter().find_map(
            |server| match ReplicationStatus::at(&server.address, seen) {
                Ok(status) if status.is_loading() => {
                    Some(format!("pod {} is loading its data", server.pod))
                }
                Err(why) if !is_excused(server) => Some(format!("pod {}: {why}", server.pod)),
                _ => None,
            },
        )
    }

    /// Whether the rolling restart is going to replace a server's pod.
    pub(crate) fn is_outdated(&self, server: &Server, view: ObservationReader<'_>) -> bool {
        let sets = view.stateful_sets(&self.cluster).unwrap_or_default();
        let pods = view.pods(&self.cluster).unwrap_or_default();
        let set = sets.iter().find(|set| set.name == server.stateful_set());
        let pod = pods.iter().find(|pod| pod.name == server.pod);
        set.zip(pod)
            .is_some_and(|(set, pod)| set.is_newer_than(pod) == Ok(true))
    }

    pub(super) fn sentinels(&self) -> impl Iterator<Item = &Server> {
        self.watch.iter().flat_map(|watch| &watch.sentinels)
    }

    pub(super) fn stop_monitoring(&self, view: ObservationReader<'_>) -> Vec<Command> {
        let Some(watch) = &self.watch else {
            return Vec::new();
        };
        let monitoring = self
            .sentinels()
            .filter(|one| is_monitoring(one, view) == Some(true));
        monitoring
            .map(|one| {
                Command::redis(
                    &one.address,
                    Request::StopMonitoring(watch.master_name.clone()),
                )
            })
            .collect()
    }

    /// Makes a server replicate from the other site, with the settings that the pod program starts it with.
    pub(super) fn demote(&self, server: &Server) -> Command {
        let master = (
            self.replication.primary_host.clone(),
            self.replication.primary_port,
        );
        self.change(server, Some(master), NOWHERE, 0)
    }

    /// Makes a server the local master, or a replica of it.
    pub(super) fn promote(&self, server: &Server, master: &Server) -> Command {
        let announced = if self.watch.is_some() {
            host(server)
        } else {
            ""
        };
        let master = (server != master).then(|| (host(master).to_owned(), self.port));
        self.change(server, master, (announced, 0), 100)
    }

    fn change(
        &self,
        server: &Server,
        master: Option<(String, u16)>,
        announced: (&str, u16),
        priority: u32,
    ) -> Command {
        let mut settings = BTreeMap::from([
            (ANNOUNCED_IP, announced.0.to_owned()),
            ("replica-announce-port", announced.1.to_string()),
            ("replica-priority", priority.to_string()),
            (MIN_REPLICAS, self.min_replicas.clone()),
        ]);
        if self.port == TLS_PORT {
            settings.insert("tls-replication", "yes".to_owned());
        }
        Command::redis(
            &server.address,
            Request::ChangeRole(RoleChange { master, settings }),
        )
    }
}

/// Whether a Sentinel monitors a master, if it responded.
pub(super) fn is_monitoring(sentinel: &Server, view: ObservationReader<'_>) -> Option<bool> {
    Some(
        view.section(sentinel, SENTINEL)
            .ok()?
            .text("sentinel_masters")?
            != "0",
    )
}

pub(super) fn fence(server: &Server) -> Command {
    set_min_replicas(server, FENCE)
}

fn set_min_replicas(server: &Server, value: &str) -> Command {
    Command::redis(
        &server.address,
        Request::Configure {
            name: MIN_REPLICAS.to_owned(),
            value: value.to_owned(),
        },
    )
}

fn host(server: &Server) -> &str {
    server.address.rsplit_once(':').map_or("", |(host, _)| host)
}
