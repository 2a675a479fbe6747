//! A simulated RocketMQ on a simulated Kubernetes: name servers, brokers, pods and clients that write.
//!
//! It answers in frames as each version writes them, and the real client decodes those frames. The
//! quirks that matter here: brokers before 4.9.4 accept a new name server list and never act on it;
//! newer ones look at it at fixed intervals; a name server forgets a broker at once when its process
//! ends, and after 120 s when it merely stops reporting.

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
    self as rocketmq, ElectedBroker, Frame, ProductVersion, Reply, Request, SubscriptionGroup,
    TopicConfiguration, decode, encode,
};
use midships_engine::step::{Moment, Unanswered};

use self::metadata::Metadata;
use self::queues::Queues;
use crate::desired::{Broker, Desired};
use crate::view::{OPEN, READ_ONLY};
use crate::vocabulary::Answer;

const SECOND: Moment = 1_000;
/// The step of simulated time: things happen at most this late.
const TICK: Moment = 500;
/// A name server forgets a broker that has not reported for this long.
const EXPIRY: Moment = 120 * SECOND;
/// How often a simulated broker reports, as the chart sets it.
const REPORT_PERIOD: Moment = 10 * SECOND;
/// After this time nothing is under way any more.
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

/// What a name server knows of one broker.
#[derive(Clone, Debug)]
struct Registration {
    address: String,
    cluster: String,
    expires: Moment,
    topics: BTreeSet<String>,
}

/// A simulated name server.
#[derive(Clone, Debug)]
struct NameServer {
    /// Its pod, if it is one of the release's own.
    pod: Option<String>,
    /// How many times its pod has been made.
    generation: u32,
    /// The template that its pod was made of.
    template: Option<String>,
    /// Whether it has a certificate; it takes what is not encrypted, too.
    encrypted: bool,
    serves_from: Moment,
    order: BTreeMap<String, String>,
    configuration: BTreeMap<String, String>,
    live: BTreeMap<(String, i64), Registration>,
    /// Topics that it still lists, although no broker has them any more.
    deleted: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum State {
    Up,
    /// Its pod can never come up as it was made.
    Broken,
    Stopping {
        until: Moment,
    },
    Starting {
        until: Moment,
    },
    /// It is new and was never there.
    Coming {
        until: Moment,
    },
}

/// A simulated broker and its pod.
#[derive(Clone, Debug)]
struct SimulatedBroker {
    identity: Broker,
    state: State,
    generation: u32,
    /// What code 25 sets and code 26 tells.
    configured: String,
    /// What it really reports to.
    used: Vec<String>,
    permission: String,
    permission_since: Moment,
    next_look: Moment,
    next_report: Moment,
    stored: i64,
    metadata: Metadata,
    queues: Queues,
    /// Whether Helm has made it since the cluster stands.
    added: bool,
    /// The template that its pod was made of.
    template: Option<String>,
    /// Whether it speaks TLS to other servers, and reaches none that has no certificate.
    encrypted: bool,
    version: ProductVersion,
    /// Whether it acknowledges only what all have that may be elected.
    waits_for_all: bool,
    /// Until when it refuses sends.
    refuses_until: Moment,
    /// Until when it takes itself for the master although another one has been elected.
    unaware_until: Moment,
    /// What it has of the settings that it takes while it runs.
    settings: BTreeMap<String, String>,
}

/// The simulated world of one release.
#[derive(Clone, Debug)]
pub struct Cluster {
    /// The claims of brokers by name, where their storage has any: mebibytes asked for, there, and since when asked.
    claims: BTreeMap<String, (u64, u64, Moment)>,
    /// Brokers that are gone and that controllers remember, by group.
    remembered: BTreeMap<String, Vec<ElectedBroker>>,
    /// StatefulSets that were deleted with their pods left running.
    removed: BTreeSet<String>,
    /// What brokers had that Helm has deleted, by the claims that were kept.
    kept: BTreeMap<String, (Metadata, Queues, i64)>,
    now: Moment,
    desired: Desired,
    /// The version that brokers have after their next start.
    version: ProductVersion,
    /// The period of looks at the name server list.
    look_period: Moment,
    /// What Helm applied: the list that brokers read when they start.
    applied: String,
    ephemeral_storage: bool,
    declines_evictions: bool,
    /// How brokers describe their version, where that is not as their answers say.
    description: Option<String>,
    name_servers: BTreeMap<String, NameServer>,
    brokers: Vec<SimulatedBroker>,
    /// What the group from which new ones are filled knew when Helm made them.
    source: Option<Metadata>,
    /// What somebody makes at that group as soon as a new one has its first offset.
    latecomers: Option<(TopicConfiguration, SubscriptionGroup)>,
    breach: Option<String>,
}

impl Cluster {
    /// What must hold at every moment, whatever the engine and its world go through.
    fn check(&mut self) {
        if self.breach.is_some() {
            return;
        }
        let away = |broker: &&SimulatedBroker| {
            matches!(
                broker.state,
                State::Stopping { .. } | State::Starting { .. }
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
            writable += usize::from(master.state == State::Up && master.permission == OPEN);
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
            .filter(|broker| broker.state == State::Up)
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
            .all(|broker| broker.state == State::Up && self.is_listed(broker))
    }

    fn is_listed(&self, broker: &SimulatedBroker) -> bool {
        let key = broker.key();
        list_of(&broker.configured).iter().all(|address| {
            self.name_servers
                .get(address)
                .is_none_or(|server| server.live.contains_key(&key))
        })
    }

    /// Each broker's settings and pod, whether the name servers that it uses list it, and the order
    /// configuration of those that are in use, as they are now.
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
                // While it is written there is always something left.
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

/// An answer to a request, through the wire's bytes. Servers of old versions stay silent on what they do not know; nothing
/// here asks that.
fn over_the_wire(
    address: &str,
    request: &Request,
    version: ProductVersion,
    reply: Option<Reply>,
) -> Result<Answer, Unanswered> {
    let silent = |why: &str| Unanswered {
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
