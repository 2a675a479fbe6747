//! Simulated StatefulSets, pods, PVCs and evictions.

use std::collections::BTreeMap;

use midships_client_kubernetes as kubernetes;
use midships_client_kubernetes::growth::OrphanPermit;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;

use super::{
    BrokerState, NAME_SERVER_RENEWAL, SECOND, STOPPING, SimulatedBroker, SimulatedCluster,
};
use crate::creation::ENCRYPTION_VARIABLE;
use crate::view::READ_ONLY;

impl SimulatedCluster {
    pub(super) fn stop(&mut self, pod: &str, until: Moment) {
        if let Some(broker) = self
            .brokers
            .iter_mut()
            .find(|broker| broker.identity.pod == pod)
        {
            broker.state = BrokerState::Stopping { until };
            let key = broker.key();
            for server in self.name_servers.values_mut() {
                server.live.remove(&key);
            }
        }
        self.elect_missing();
    }

    pub(super) fn grow(&mut self, name: &str, mebibytes: u64) -> Result<(), CommandFault> {
        let now = self.now;
        match self.claims.get_mut(name) {
            Some((asked, _, since)) if *asked <= mebibytes => {
                (*asked, *since) = (mebibytes, now);
                Ok(())
            }
            _ => Err(CommandFault::Declined(RequestFailure {
                object: format!("volume claim {name}"),
                why: "cannot become smaller".to_owned(),
            })),
        }
    }

    pub(super) fn make_room(&mut self, room: &OrphanPermit) {
        let name = room.stateful_set();
        let claim = self.claims.get(&format!("data-{name}-0"));
        if claim.is_some_and(|(asked, there, _)| there < asked) {
            self.breach = Some(format!(
                "StatefulSet {name} was deleted before its volume had grown"
            ));
        }
        if self
            .brokers
            .iter()
            .any(|broker| broker.identity.stateful_set() == name && broker.state != BrokerState::Up)
        {
            self.breach = Some(format!(
                "StatefulSet {name} was deleted while its pod was away"
            ));
        }
        self.removed.insert(name.to_owned());
    }

    pub(super) fn evict(&mut self, pod: &str, uid: &str) -> Result<(), CommandFault> {
        let declined = |why: &str| {
            Err(CommandFault::Declined(RequestFailure {
                object: format!("pod {pod}"),
                why: why.to_owned(),
            }))
        };
        let now = self.now;
        if self.declines_evictions {
            return declined("a disruption budget does not allow it");
        }
        let server = self
            .name_servers
            .iter()
            .find(|(_, server)| server.pod.as_deref() == Some(pod));
        if let Some((address, server)) = server {
            if server.uid() != Some(uid.to_owned()) || server.serves_from > now {
                return declined("is another pod by now");
            }
            let address = address.clone();
            self.renew_name_server(&address);
            return Ok(());
        }
        let Some(broker) = self
            .brokers
            .iter()
            .find(|broker| broker.identity.pod == pod)
        else {
            return declined("does not exist");
        };
        if broker.uid() != uid || !matches!(broker.state, BrokerState::Up | BrokerState::Broken) {
            return declined("is another pod by now");
        }
        if broker.state == BrokerState::Up {
            self.breach = self.breach.take().or(self.rashness(broker));
        }
        self.stop(pod, now + STOPPING);
        self.check();
        Ok(())
    }

    /// The invariant that stopping this broker now would violate, if any.
    pub(super) fn rashness(&self, broker: &SimulatedBroker) -> Option<String> {
        let refresh = self.desired.route_refresh_seconds * SECOND;
        let identity = &broker.identity;
        let group = |other: &&SimulatedBroker| other.identity.name == identity.name;
        let master = self
            .brokers
            .iter()
            .filter(group)
            .find(|other| other.identity.is_master())?;
        let drained =
            master.permission == READ_ONLY && self.now >= master.permission_since + refresh;
        let mut others = self.brokers.iter().filter(|other| {
            other.identity.is_master() && other.identity.pod != master.identity.pod
        });
        // A drain is required only if the master's topics also exist on another master.
        let drainable =
            others.any(|other| master.metadata.is_within(&master.identity, &other.metadata));
        if self.desired.is_elected() {
            let others = self.brokers.iter().filter(group);
            let could = others
                .filter(|other| other.state == BrokerState::Up)
                .count()
                > 1;
            return (identity.is_master() && could).then(|| {
                format!(
                    "master {} was restarted while others could take over",
                    identity.pod
                )
            });
        }
        if identity.is_master() && drainable && !drained {
            return Some(format!(
                "master {} was restarted while clients wrote to it",
                identity.pod
            ));
        }
        let mut others = self
            .brokers
            .iter()
            .filter(group)
            .filter(|other| other.identity.pod != identity.pod);
        let is_needed =
            !others.any(|other| !other.identity.is_master() && other.state == BrokerState::Up);
        if !identity.is_master() && self.desired.synchronous && is_needed && drainable && !drained {
            return Some(format!(
                "replica {} was restarted while clients waited for it",
                identity.pod
            ));
        }
        let behind = self
            .brokers
            .iter()
            .filter(group)
            .find(|other| !other.identity.is_master() && other.stored < master.stored);
        match behind {
            Some(behind) if identity.is_master() && drained => Some(format!(
                "master {} was restarted while {} lacked messages of it",
                identity.pod, behind.identity.pod
            )),
            _ => None,
        }
    }

    pub(super) fn renew_name_server(&mut self, address: &str) {
        let now = self.now;
        let elsewhere = |key: &(String, i64)| {
            self.name_servers.iter().any(|(other, server)| {
                other != address && server.serves_from <= now && server.live.contains_key(key)
            })
        };
        let known = self.name_servers.get(address);
        let lost = known
            .into_iter()
            .flat_map(|server| server.live.keys())
            .find(|key| !elsewhere(key));
        if let Some((name, id)) = lost
            && self.name_servers.len() > 1
        {
            self.breach = Some(format!(
                "nobody lists broker {name} {id} but {address}, which was restarted"
            ));
        }
        let template = self.desired.name_server_template.clone();
        let (ephemeral, encrypted) = (self.ephemeral_storage, self.desired.encrypted);
        if let Some(server) = self.name_servers.get_mut(address) {
            server.live.clear();
            server.deleted.clear();
            server.generation += 1;
            server.template = template;
            server.encrypted = encrypted;
            server.serves_from = now + NAME_SERVER_RENEWAL;
            if ephemeral {
                server.order.clear();
            }
        }
    }

    pub(super) fn ask_kubernetes(&self, query: &kubernetes::Query) -> kubernetes::Answer {
        match query {
            kubernetes::Query::Pods { .. } => {
                let servers = self.name_servers.values().filter_map(|server| {
                    server.pod.as_ref().map(|pod| kubernetes::Pod {
                        name: pod.clone(),
                        uid: server.uid().unwrap_or_default(),
                        labels: labels("name-server"),
                        revision: server.template.clone(),
                        ready: self.now >= server.serves_from,
                        phase: "Running".to_owned(),
                        ..kubernetes::Pod::default()
                    })
                });
                let brokers = self.brokers.iter().map(|broker| kubernetes::Pod {
                    name: broker.identity.pod.clone(),
                    uid: broker.uid(),
                    labels: labels("broker"),
                    ready: broker.state == BrokerState::Up,
                    terminating: matches!(broker.state, BrokerState::Stopping { .. }),
                    phase: "Running".to_owned(),
                    revision: broker.template.clone(),
                    has_run: broker.state != BrokerState::Broken,
                    environment: encryption(broker.encrypted),
                    ..kubernetes::Pod::default()
                });
                kubernetes::Answer::Pods(servers.chain(brokers).collect())
            }
            kubernetes::Query::StatefulSets { .. } => {
                let own = self
                    .name_servers
                    .values()
                    .filter(|server| server.pod.is_some())
                    .count();
                let servers = (own > 0).then(|| kubernetes::StatefulSet {
                    name: format!("{}-name-server", self.desired.full_name),
                    labels: labels("name-server"),
                    replicas: i64::try_from(own).unwrap_or(i64::MAX),
                    data: self.data(),
                    revision: self.desired.name_server_template.clone(),
                    template: self.desired.name_server_template.clone(),
                    image: format!("rocketmq:{}", self.desired.name_server_tag),
                    ..kubernetes::StatefulSet::default()
                });
                let standing = self
                    .brokers
                    .iter()
                    .filter(|broker| !self.removed.contains(broker.identity.stateful_set()));
                let brokers = standing.map(|broker| kubernetes::StatefulSet {
                    name: broker.identity.stateful_set().to_owned(),
                    uid: format!("{} of {}", broker.identity.stateful_set(), self.applied),
                    labels: labels("broker"),
                    replicas: 1,
                    data: self.broker_data(),
                    revision: self.desired.broker_template.clone(),
                    template: self.desired.broker_template.clone(),
                    image: format!("rocketmq:{}", self.desired.broker_tag),
                    environment: broker.environment(),
                    ..kubernetes::StatefulSet::default()
                });
                let controllers = self.desired.is_elected().then(|| kubernetes::StatefulSet {
                    name: self.desired.controller_set(),
                    labels: labels("controller"),
                    replicas: i64::try_from(self.desired.controllers.len()).unwrap_or(i64::MAX),
                    ..kubernetes::StatefulSet::default()
                });
                let sets = servers.into_iter().chain(controllers).chain(brokers);
                kubernetes::Answer::StatefulSets(sets.collect())
            }
            kubernetes::Query::Claims { .. } => {
                let bytes = |mebibytes: u64| Some(mebibytes << 20);
                let claims =
                    self.claims
                        .iter()
                        .map(|(name, (asked, there, since))| kubernetes::Pvc {
                            name: name.clone(),
                            uid: name.clone(),
                            version: since.to_string(),
                            requested: bytes(*asked),
                            capacity: bytes(*there),
                            growth: (there < asked).then(|| "Resizing".to_owned()),
                        });
                kubernetes::Answer::Claims(claims.collect())
            }
            kubernetes::Query::ConfigMap { name } => {
                let revision = self.desired.revision.unwrap_or_default();
                let data = BTreeMap::from([
                    ("name-servers".to_owned(), self.applied.clone()),
                    ("revision".to_owned(), revision.to_string()),
                ]);
                kubernetes::Answer::ConfigMap(Some(kubernetes::ConfigMap {
                    name: name.clone(),
                    version: "1".to_owned(),
                    data,
                }))
            }
        }
    }

    fn broker_data(&self) -> kubernetes::DataVolume {
        if self.claims.is_empty() {
            return self.data();
        }
        let size = self.desired.fixed.broker_data.mebibytes.unwrap_or_default();
        kubernetes::DataVolume::Claim {
            size: format!("{size}Mi"),
            class: None,
            access_modes: vec!["ReadWriteOnce".to_owned()],
        }
    }

    fn data(&self) -> kubernetes::DataVolume {
        if self.ephemeral_storage {
            kubernetes::DataVolume::EmptyDir
        } else {
            kubernetes::DataVolume::None
        }
    }
}

fn labels(component: &str) -> BTreeMap<String, String> {
    BTreeMap::from([("midships/component".to_owned(), component.to_owned())])
}

/// The environment variable of servers that have a certificate.
fn encryption(encrypted: bool) -> BTreeMap<String, String> {
    let variable = (ENCRYPTION_VARIABLE.to_owned(), "permissive".to_owned());
    encrypted.then_some(variable).into_iter().collect()
}
