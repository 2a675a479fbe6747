//! Simulated replies of name servers and brokers.

use std::collections::BTreeMap;

use midships_client_rocketmq::{BrokerGroup, ClusterInfo, ReplicationStatus, Reply, Request};
use midships_engine::step::{Moment, RequestFailure};
use midships_model::rocketmq::ORDER_CONFIGURATION;

use super::{
    BrokerRegistration, BrokerState, EXPIRY, NameServer, SECOND, SimulatedBroker, SimulatedCluster,
    over_the_wire,
};
use crate::creation::{CLUSTER_VARIABLE, HOST_VARIABLE};
use crate::view::{
    ALL_IN_SYNC_SETTING, ID_SETTING, NAME_SERVER_SETTING, PERMISSION_SETTING, REFUSE_UNTIL_SETTING,
    RELOAD_PERIOD_SETTING, ROLE_SETTING, SYNCHRONOUS,
};
use crate::vocabulary::Answer;

impl SimulatedCluster {
    /// Sends one request to a server. The reply passes through the wire format.
    pub(super) fn exchange(
        &mut self,
        address: &str,
        request: &Request,
    ) -> Result<Answer, RequestFailure> {
        let silent = |why: &str| RequestFailure {
            object: address.to_owned(),
            why: why.to_owned(),
        };
        let mut version = self.version;
        let reply =
            if let Some(server) = self.name_servers.get_mut(address) {
                if server.serves_from > self.now {
                    return Err(silent("connection refused"));
                }
                server.serve(request)
            } else if let Some(broker) = self.brokers.iter_mut().find(|broker| {
                broker.identity.address == address && broker.state == BrokerState::Up
            }) {
                let now = self.now;
                version = broker.version;
                let mut reply = broker.serve(request, now, self.look_period);
                if let Some(Reply::Runtime(table)) = &mut reply {
                    let description = self
                        .description
                        .clone()
                        .unwrap_or_else(|| format!("V{}", version.to_string().replace('.', "_")));
                    table.insert("brokerVersionDesc".to_owned(), description);
                }
                // A change of the permission is reported to the name servers at once.
                if request.changes() {
                    broker.report(now, &mut self.name_servers);
                }
                let is_first = broker.added && matches!(request, Request::PutConsumerOffset { .. });
                if is_first {
                    self.come_late();
                }
                reply
            } else if self
                .desired
                .controllers
                .iter()
                .any(|other| other == address)
            {
                self.serve_elections(address, request)
            } else {
                return Err(silent("connection refused"));
            };
        over_the_wire(address, request, version, reply)
    }
}

impl NameServer {
    pub(super) fn uid(&self) -> Option<String> {
        let pod = self.pod.as_ref()?;
        Some(format!("{pod}/{}", self.generation))
    }

    /// Whether a broker can reach this name server.
    pub(super) fn serves(&self, broker: &SimulatedBroker, now: Moment) -> bool {
        self.serves_from <= now && (self.encrypted || !broker.encrypted)
    }

    pub(super) fn serve(&mut self, request: &Request) -> Option<Reply> {
        match request {
            Request::ClusterInfo => {
                let mut info = ClusterInfo::default();
                for ((name, id), registration) in &self.live {
                    let group = info
                        .brokers
                        .entry(name.clone())
                        .or_insert_with(|| BrokerGroup {
                            cluster: registration.cluster.clone(),
                            addresses: BTreeMap::new(),
                        });
                    group.addresses.insert(*id, registration.address.clone());
                    let cluster = info
                        .clusters
                        .entry(registration.cluster.clone())
                        .or_default();
                    cluster.insert(name.clone());
                }
                Some(Reply::ClusterInfo(info))
            }
            Request::TopicList => Some(Reply::Topics(
                self.live
                    .values()
                    .flat_map(|registration| registration.topics.clone())
                    .chain(self.deleted.clone())
                    .collect(),
            )),
            Request::KeyValues { namespace } if namespace == ORDER_CONFIGURATION => {
                Some(Reply::KeyValues(self.order.clone()))
            }
            Request::KeyValues { namespace } if namespace == crate::steps::transfer::CLAIMS => {
                Some(Reply::KeyValues(BTreeMap::new()))
            }
            Request::NameServerConfiguration => {
                Some(Reply::Configuration(self.configuration.clone()))
            }
            Request::UpdateNameServerConfiguration { properties } => {
                self.configuration.extend(properties.clone());
                Some(Reply::Accepted)
            }
            Request::PutKeyValue { key, value, .. } => {
                self.order.insert(key.clone(), value.clone());
                Some(Reply::Accepted)
            }
            Request::DeleteKeyValue { key, .. } => {
                self.order.remove(key);
                Some(Reply::Accepted)
            }
            _ => None,
        }
    }
}

impl SimulatedBroker {
    pub(super) fn uid(&self) -> String {
        format!("{}/{}", self.identity.pod, self.generation)
    }

    /// Its key in a name server's registrations: broker name and ID.
    pub(super) fn key(&self) -> (String, i64) {
        (self.identity.name.clone(), self.identity.id.unwrap_or(-1))
    }

    /// The environment variables that the chart sets for it.
    pub(super) fn environment(&self) -> BTreeMap<String, String> {
        let host = self.identity.address.split(':').next().unwrap_or_default();
        [
            (HOST_VARIABLE, host),
            (CLUSTER_VARIABLE, &self.identity.cluster),
        ]
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .into()
    }

    pub(super) fn report(&self, now: Moment, name_servers: &mut BTreeMap<String, NameServer>) {
        for address in &self.used {
            if let Some(server) = name_servers.get_mut(address)
                && server.serves(self, now)
            {
                server.live.insert(
                    self.key(),
                    BrokerRegistration {
                        address: self.identity.address.clone(),
                        cluster: self.identity.cluster.clone(),
                        expires: now + EXPIRY,
                        topics: self.metadata.topics.keys().cloned().collect(),
                    },
                );
            }
        }
    }

    pub(super) fn serve(
        &mut self,
        request: &Request,
        now: Moment,
        look_period: Moment,
    ) -> Option<Reply> {
        match request {
            Request::BrokerConfiguration => {
                let mut properties = BTreeMap::from([
                    (NAME_SERVER_SETTING.to_owned(), self.configured.clone()),
                    (PERMISSION_SETTING.to_owned(), self.permission.clone()),
                ]);
                properties.extend(self.settings.clone());
                let id = self.identity.id.filter(|_| now >= self.unaware_until);
                let id = id.unwrap_or(if now < self.unaware_until { 0 } else { -1 });
                properties.insert(ID_SETTING.to_owned(), id.to_string());
                properties.insert(
                    ALL_IN_SYNC_SETTING.to_owned(),
                    self.waits_for_all.to_string(),
                );
                if self.identity.is_master() && self.waits_for_all {
                    properties.insert(ROLE_SETTING.to_owned(), SYNCHRONOUS.to_owned());
                }
                properties.insert(
                    REFUSE_UNTIL_SETTING.to_owned(),
                    self.refuses_until.to_string(),
                );
                if self.version.reloads_name_servers() == Some(true) && look_period != 120 * SECOND
                {
                    properties.insert(RELOAD_PERIOD_SETTING.to_owned(), look_period.to_string());
                }
                Some(Reply::Configuration(properties))
            }
            Request::UpdateBrokerConfiguration { properties } => {
                if let Some(list) = properties.get(NAME_SERVER_SETTING) {
                    self.configured.clone_from(list);
                }
                if let Some(permission) = properties.get(PERMISSION_SETTING)
                    && *permission != self.permission
                {
                    self.permission.clone_from(permission);
                    self.permission_since = now;
                }
                if let Some(waits) = properties.get(ALL_IN_SYNC_SETTING) {
                    self.waits_for_all = waits == "true";
                }
                if let Some(until) = properties.get(REFUSE_UNTIL_SETTING) {
                    self.refuses_until = until.parse().ok()?;
                }
                for (key, value) in &mut self.settings {
                    if let Some(set) = properties.get(key) {
                        value.clone_from(set);
                    }
                }
                Some(Reply::Accepted)
            }
            Request::RuntimeInformation => {
                let end = (self.stored * 100).to_string();
                let told = [("commitLogMaxOffset".to_owned(), end)];
                Some(Reply::Runtime(self.queues.runtime(told)))
            }
            Request::ReplicationStatus => {
                let (end, mut status) = (self.stored * 100, ReplicationStatus::default());
                if self.identity.is_master() {
                    status.master = true;
                    status.maximum_offset = end;
                } else {
                    let own = serde_json::json!({ "maxOffset": end });
                    status.other.insert("haClientRuntimeInfo".to_owned(), own);
                }
                Some(Reply::ReplicationStatus(status))
            }
            _ => self
                .queues
                .serve(request, &self.identity, &self.metadata, self.version)
                .or_else(|| self.metadata.serve(request, self.version)),
        }
    }
}
