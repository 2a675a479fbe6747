//! Builds the initial state of a test.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::{ProductVersion, TopicConfiguration};
use midships_engine::simulation::{BEGINNING, Simulation};
use midships_engine::step::Moment;

use super::metadata::Metadata;
use super::queues::Queues;
use super::{
    BrokerRegistration, BrokerState, NameServer, SECOND, STARTING, SimulatedBroker,
    SimulatedCluster, TICK, list_of,
};
use crate::desired::{Broker, DesiredRelease};
use crate::view::{OPEN, READ_ONLY};

impl SimulatedCluster {
    /// A release that has been running with its name server list for a long time.
    #[must_use]
    pub fn standing(desired: &DesiredRelease, version: ProductVersion) -> Self {
        let now = BEGINNING - 2 * TICK;
        let list = desired.list();
        let mut cluster = Self {
            claims: BTreeMap::new(),
            remembered: BTreeMap::new(),
            removed: BTreeSet::new(),
            kept: BTreeMap::new(),
            now,
            desired: desired.clone(),
            version,
            look_period: 3 * SECOND,
            applied: list.clone(),
            ephemeral_storage: false,
            declines_evictions: false,
            description: None,
            name_servers: BTreeMap::new(),
            brokers: Vec::new(),
            source: None,
            latecomers: None,
            accounts: <_>::default(),
            breach: None,
        };
        cluster.add_name_servers(desired, now);
        for identity in &desired.brokers {
            let mut broker = cluster.made(identity, desired, version);
            broker.state = BrokerState::Up;
            broker.added = false;
            for topic in ["orders", "payments"] {
                let topic = TopicConfiguration::plain(topic, 8);
                broker.metadata.put_topic(topic);
            }
            if desired.is_elected() {
                broker.identity.id = Some(broker.granted());
            }
            cluster.brokers.push(broker);
        }
        cluster.elect_missing();
        cluster.advance(now + 2 * TICK);
        cluster
    }

    /// A broker that Helm has just created.
    pub(super) fn made(
        &self,
        identity: &Broker,
        desired: &DesiredRelease,
        version: ProductVersion,
    ) -> SimulatedBroker {
        let now = self.now;
        SimulatedBroker {
            identity: identity.clone(),
            state: BrokerState::Coming {
                until: now + STARTING,
            },
            generation: 1,
            configured: self.applied.clone(),
            used: list_of(&self.applied),
            permission: OPEN.to_owned(),
            permission_since: 0,
            next_look: now + TICK,
            next_report: now,
            stored: 0,
            metadata: Metadata::of_new(identity, version),
            queues: Queues::default(),
            added: true,
            template: desired.broker_template.clone(),
            encrypted: desired.encrypted,
            version,
            waits_for_all: desired.synchronous,
            refuses_until: 0,
            unaware_until: 0,
            settings: desired.broker_settings.clone(),
        }
    }

    pub(super) fn at(&mut self, pod: &str) -> Option<&mut SimulatedBroker> {
        self.brokers
            .iter_mut()
            .find(|broker| broker.identity.pod == pod)
    }

    /// Sets an entry of the order configuration at one name server.
    #[must_use]
    pub fn with_order_configuration(mut self, server: &str, key: &str, value: &str) -> Self {
        if let Some(server) = self.name_servers.get_mut(server) {
            server.order.insert(key.to_owned(), value.to_owned());
        }
        self
    }

    /// Makes a name server list a topic whose deletion it missed.
    #[must_use]
    pub fn with_deleted_topic(mut self, server: &str, topic: &str) -> Self {
        if let Some(server) = self.name_servers.get_mut(server) {
            server.deleted.insert(topic.to_owned());
        }
        self
    }

    /// Gives brokers `emptyDir` volumes, which are lost with their pods.
    #[must_use]
    pub fn with_ephemeral_storage(mut self) -> Self {
        self.ephemeral_storage = true;
        self
    }

    /// Gives every broker a PVC of the desired size.
    #[must_use]
    pub fn with_claims(mut self) -> Self {
        let mebibytes = self.desired.fixed.broker_data.mebibytes.unwrap_or_default();
        self.claims = self
            .brokers
            .iter()
            .map(|broker| {
                let name = format!("data-{}", broker.identity.pod);
                (name, (mebibytes, mebibytes, 0))
            })
            .collect();
        self
    }

    /// Gives one master a topic that no other has.
    #[must_use]
    pub fn with_topic_at(self, pod: &str, topic: &str) -> Self {
        self.with_topic(pod, TopicConfiguration::plain(topic, 8))
    }

    /// Removes a running broker from every name server, until it registers again.
    #[must_use]
    pub fn unlisted(mut self, pod: &str) -> Self {
        let found = self
            .brokers
            .iter()
            .find(|broker| broker.identity.pod == pod);
        if let Some(broker) = found {
            let key = broker.key();
            for server in self.name_servers.values_mut() {
                server.live.remove(&key);
            }
        }
        self
    }

    /// Puts a broker's pod on a template that never starts, such as one with a missing image.
    #[must_use]
    pub fn with_broken(mut self, pod: &str, template: &str) -> Self {
        self.stop(pod, Moment::MAX);
        for broker in &mut self.brokers {
            if broker.identity.pod == pod {
                broker.state = BrokerState::Broken;
                broker.template = Some(template.to_owned());
            }
        }
        self
    }

    /// Makes a replica lag behind its master by this many messages.
    #[must_use]
    pub fn with_lag(mut self, pod: &str, messages: i64) -> Self {
        for broker in &mut self.brokers {
            if broker.identity.pod == pod {
                broker.stored -= messages;
            }
        }
        self
    }

    /// Declines every eviction, as an unrelated PodDisruptionBudget might.
    #[must_use]
    pub fn without_evictions(mut self) -> Self {
        self.declines_evictions = true;
        self
    }

    /// Makes brokers report a version description that contradicts their version ordinal.
    #[must_use]
    pub fn with_description(mut self, description: &str) -> Self {
        self.description = Some(description.to_owned());
        self
    }

    /// Makes a broker read-only, as an administrator might.
    #[must_use]
    pub fn with_closed(mut self, pod: &str) -> Self {
        for broker in &mut self.brokers {
            if broker.identity.pod == pod {
                READ_ONLY.clone_into(&mut broker.permission);
            }
        }
        self
    }

    /// Makes brokers reload their list only every 120 s, as versions without the setting do.
    #[must_use]
    pub fn with_slow_look(mut self) -> Self {
        self.look_period = 120 * SECOND;
        self
    }

    /// Stops a broker for good, as if its node were powered off.
    #[must_use]
    pub fn without_broker(mut self, pod: &str) -> Self {
        self.stop(pod, Moment::MAX);
        self
    }

    /// Registers a broker of another release at every name server.
    pub fn register_stranger(&mut self, name: &str) {
        for server in self.name_servers.values_mut() {
            let registration = BrokerRegistration {
                address: format!("{name}:10911"),
                cluster: "other".to_owned(),
                expires: Moment::MAX,
                topics: BTreeSet::new(),
            };
            server.live.insert((name.to_owned(), 0), registration);
        }
    }

    /// The simulated clock.
    #[must_use]
    pub fn now(&self) -> Moment {
        self.now
    }

    /// Applies new values as Helm does between the two phases: adds and removes servers, and
    /// updates the configuration that brokers read at their next start.
    #[must_use]
    pub fn applied(mut self, desired: &DesiredRelease) -> Self {
        self.applied = desired.list();
        if let Some(version) = crate::version::of_tag(&desired.broker_tag)
            && desired.broker_tag != self.desired.broker_tag
        {
            self.version = version;
        }
        self.desired = desired.clone();
        self.removed.clear();
        self.name_servers.retain(|address, server| {
            server
                .pod
                .as_ref()
                .is_none_or(|pod| desired.own_name_servers.contains(pod))
                || desired.name_servers.contains(address)
        });
        self.add_name_servers(desired, self.now + 5 * SECOND);
        self.remove_brokers(desired);
        self.add_brokers(desired);
        self
    }

    fn add_name_servers(&mut self, desired: &DesiredRelease, serves_from: Moment) {
        let template = &desired.name_server_template;
        for address in &desired.name_servers {
            let host = address.split('.').next().unwrap_or(address).to_owned();
            let pod = desired.own_name_servers.contains(&host).then_some(host);
            self.name_servers
                .entry(address.clone())
                .or_insert_with(|| NameServer {
                    configuration: [("orderMessageEnable".to_owned(), "false".to_owned())].into(),
                    pod,
                    generation: 1,
                    template: template.clone(),
                    encrypted: desired.encrypted,
                    serves_from,
                    order: BTreeMap::new(),
                    live: BTreeMap::new(),
                    deleted: BTreeSet::new(),
                });
        }
    }
}
