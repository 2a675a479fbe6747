//! A simulated RocketMQ cluster on a simulated Kubernetes, with name servers, brokers, pods and
//! producers.
//!
//! It encodes responses as each RocketMQ version does, and the real client decodes them. It models
//! these quirks:
//!
//! - Brokers before 4.9.4 accept a new name server list but never use it. Newer ones reload it at
//!   fixed intervals.
//! - A name server drops a broker immediately when its process ends, and after 120 s when it only
//!   stops registering.

pub mod accounts;
mod elections;
mod groups;
mod inventory;
mod metadata;
mod queues;
#[cfg(test)]
mod recovery;
pub mod scenario;
mod servers;
mod setup;
pub mod topics;
mod workloads;
mod world;

use std::collections::{BTreeMap, BTreeSet};

use midships_client_rocketmq::answer::answered;
use midships_client_rocketmq::{
    self as rocketmq, Frame, ProductVersion, RegisteredBroker, Reply, Request, SubscriptionGroup,
    TopicConfiguration, decode, encode,
};
use midships_engine::step::{Moment, RequestFailure};

use self::metadata::Metadata;
use self::queues::Queues;
use crate::desired::{Broker, DesiredRelease};
use crate::view::{OPEN, READ_ONLY};
use crate::vocabulary::Answer;

const SECOND: Moment = 1_000;
/// The resolution of simulated time. An event happens at most this late.
const TICK: Moment = 500;
/// A name server drops a broker that has not registered for this long.
const EXPIRY: Moment = 120 * SECOND;
/// The interval at which a broker registers, as the chart sets it.
const REPORT_PERIOD: Moment = 10 * SECOND;
/// The time within which all background activity has finished.
const REST: Moment = 300 * SECOND;
/// How long a simulated broker takes to stop.
const STOPPING: Moment = 8 * SECOND;
/// How long a simulated volume takes to grow.
const GROWTH: Moment = 5 * SECOND;
/// How many messages a replica fetches in a tick.
const FETCHED: i64 = 20;
/// How long a name server takes to stop and to start.
const NAME_SERVER_RENEWAL: Moment = 8 * SECOND;
/// How long a simulated broker takes to start.
const STARTING: Moment = 20 * SECOND;

/// A broker's registration on a name server.
#[derive(Clone, Debug)]
struct BrokerRegistration {
    address: String,
    cluster: String,
    expires: Moment,
    topics: BTreeSet<String>,
}

/// One name server with its pod and the brokers that are registered with it.
#[derive(Clone, Debug)]
struct NameServer {
    /// Its pod, if it is one of the release's own.
    pod: Option<String>,
    /// How many times its pod has been created.
    generation: u32,
    /// The template that its pod was created from.
    template: Option<String>,
    /// Whether it has a certificate. It accepts plaintext either way.
    encrypted: bool,
    serves_from: Moment,
    order: BTreeMap<String, String>,
    configuration: BTreeMap<String, String>,
    live: BTreeMap<(String, i64), BrokerRegistration>,
    /// Topics that it still lists, although no broker has them any more.
    deleted: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum BrokerState {
    Up,
    /// Its pod can never start with its current template.
    Broken,
    Stopping {
        until: Moment,
    },
    Starting {
        until: Moment,
    },
    /// It was just added and is starting for the first time.
    Coming {
        until: Moment,
    },
}

/// A simulated broker and its pod.
#[derive(Clone, Debug)]
struct SimulatedBroker {
    identity: Broker,
    state: BrokerState,
    generation: u32,
    /// The configured name server list, which request code 25 sets and code 26 returns.
    configured: String,
    /// The name servers that it actually registers with.
    used: Vec<String>,
    permission: String,
    permission_since: Moment,
    next_look: Moment,
    next_report: Moment,
    stored: i64,
    metadata: Metadata,
    queues: Queues,
    /// Whether an upgrade added it after the install.
    added: bool,
    /// The template that its pod was created from.
    template: Option<String>,
    /// Whether it uses TLS to other servers, and so cannot reach those without a certificate.
    encrypted: bool,
    version: ProductVersion,
    /// Whether it acknowledges a message only after every electable replica has it.
    waits_for_all: bool,
    /// The time until which it rejects sends.
    refuses_until: Moment,
    /// The time until which it still acts as master after another broker was elected.
    unaware_until: Moment,
    /// Its values of the settings that can change at runtime.
    settings: BTreeMap<String, String>,
}

/// The simulated world of one release.
#[derive(Clone, Debug)]
pub struct SimulatedCluster {
    /// The brokers' PVCs by name: requested mebibytes, actual mebibytes, and the time of the
    /// request.
    claims: BTreeMap<String, (u64, u64, Moment)>,
    /// The deleted brokers that are still registered with the controllers, by group.
    remembered: BTreeMap<String, Vec<RegisteredBroker>>,
    /// StatefulSets that were deleted with their pods left running.
    removed: BTreeSet<String>,
    /// The data of the brokers that Helm has deleted, by the name of the retained PVC.
    kept: BTreeMap<String, (Metadata, Queues, i64)>,
    now: Moment,
    desired: DesiredRelease,
    /// The version that brokers have after their next start.
    version: ProductVersion,
    /// The interval at which brokers reload their name server list.
    look_period: Moment,
    /// The name server list that Helm applied. Brokers read it when they start.
    applied: String,
    ephemeral_storage: bool,
    declines_evictions: bool,
    /// Overrides the brokers' version description, so that it contradicts their version ordinal.
    description: Option<String>,
    name_servers: BTreeMap<String, NameServer>,
    brokers: Vec<SimulatedBroker>,
    /// The source group's metadata at the time that Helm added new groups.
    source: Option<Metadata>,
    /// A topic and a subscription group that a simulated user creates during a scale-out, on the
    /// broker group being copied from, once a new broker group has its first offset.
    latecomers: Option<(TopicConfiguration, SubscriptionGroup)>,
    /// The users of the brokers.
    pub accounts: accounts::SimulatedAccounts,
    breach: Option<String>,
}

impl SimulatedCluster {
    /// Records the first violation of the cluster's invariants.
    fn check(&mut self) {
        if self.breach.is_some() {
            return;
        }
        let away = |broker: &&SimulatedBroker| {
            matches!(
                broker.state,
                BrokerState::Stopping { .. } | BrokerState::Starting { .. }
            )
        };
        if self.brokers.iter().filter(away).count() > 1 {
            self.breach = Some("more than one broker is away".to_owned());
        }
        let masters = self
            .brokers
            .iter()
            .filter(|broker| broker.identity.is_master());
        let (mut total, mut writable) = (0, 0);
        for master in masters {
            total += 1;
            writable += usize::from(master.state == BrokerState::Up && master.permission == OPEN);
        }
        if total > 1 && writable == 0 {
            self.breach = Some("no master takes messages".to_owned());
        }
        let added = self
            .brokers
            .iter()
            .filter(|broker| broker.added && broker.identity.is_master());
        let rashness = added
            .zip(self.source.iter().cycle())
            .find_map(|(broker, source)| broker.metadata.rashness(&broker.identity, source));
        self.breach = self.breach.take().or(rashness);
        for broker in self
            .brokers
            .iter()
            .filter(|broker| broker.state == BrokerState::Up)
        {
            let serving = |address: &String| {
                self.name_servers
                    .get(address)
                    .is_some_and(|server| server.serves(broker, self.now))
            };
            if !broker.used.iter().any(serving) {
                self.breach = Some(format!(
                    "broker {} has no name server left",
                    broker.identity.pod
                ));
            }
        }
    }

    /// Whether every broker is up, and listed by the name servers that it is set to use.
    fn is_at_rest(&self) -> bool {
        self.brokers
            .iter()
            .all(|broker| broker.state == BrokerState::Up && self.is_listed(broker))
    }

    fn is_listed(&self, broker: &SimulatedBroker) -> bool {
        let key = broker.key();
        list_of(&broker.configured).iter().all(|address| {
            self.name_servers
                .get(address)
                .is_none_or(|server| server.live.contains_key(&key))
        })
    }

    /// Describes the current state: each broker's settings, pod and registration, and the order
    /// configuration of the name servers in use.
    #[must_use]
    pub fn state(&self) -> String {
        let mut lines = Vec::new();
        for broker in &self.brokers {
            let SimulatedBroker {
                identity,
                configured,
                permission,
                generation,
                ..
            } = broker;
            let listed = self.is_listed(broker);
            let template = broker.template.as_deref().unwrap_or_default();
            let settings: Vec<&str> = broker.settings.values().map(String::as_str).collect();
            lines.push(format!(
                "{} list {configured} permission {permission} pod {generation} of {template} version {} settings {} listed {listed}",
                identity.pod,
                broker.version,
                settings.join(",")
            ));
            if identity.is_master() {
                lines.push(broker.metadata.state(identity));
                // Report unread messages only on a read-only broker, because a writable one always
                // has a backlog.
                if broker.permission == READ_ONLY && broker.queues.is_left(&broker.metadata) {
                    lines.push(format!("{} has messages left", identity.pod));
                }
            }
        }
        for (name, (asked, there, _)) in &self.claims {
            lines.push(format!("{name} {asked} {there} MiB"));
        }
        for (group, brokers) in &self.remembered {
            lines.push(format!("controllers remember {} of {group}", brokers.len()));
        }
        lines.extend(self.removed.iter().map(|name| format!("{name} makes room")));
        for (address, server) in &self.name_servers {
            if self
                .brokers
                .iter()
                .any(|broker| list_of(&broker.configured).contains(address))
            {
                lines.push(format!(
                    "{address} order {:?} renewed {} of {}",
                    server.order,
                    server.generation,
                    server.template.as_deref().unwrap_or_default()
                ));
            }
        }
        lines.join("\n")
    }
}

/// Encodes a reply to wire format and decodes it again. Old servers do not respond to unknown
/// requests, but no test sends them one.
fn over_the_wire(
    address: &str,
    request: &Request,
    version: ProductVersion,
    reply: Option<Reply>,
) -> Result<Answer, RequestFailure> {
    let silent = |why: &str| RequestFailure {
        object: address.to_owned(),
        why: why.to_owned(),
    };
    let reply = reply.ok_or_else(|| silent("does not know the request"))?;
    let answer = rocketmq::Answer { version, reply };
    let bytes = answered(&encode(request, 7), &answer)
        .to_bytes()
        .map_err(|error| silent(&error.to_string()))?;
    let read = Frame::from_bytes(&bytes).map_err(|error| silent(&error.to_string()))?;
    decode(request, &read)
        .map(Answer::Rocketmq)
        .map_err(|error| silent(&error.to_string()))
}

fn list_of(list: &str) -> Vec<String> {
    list.split(';')
        .filter(|server| !server.is_empty())
        .map(str::to_owned)
        .collect()
}
