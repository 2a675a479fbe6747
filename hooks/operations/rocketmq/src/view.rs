//! Reads the typed responses of an observation, and exports the functions that build its queries.
//! A query that was not sent counts as unanswered.

mod queries;

use std::collections::{BTreeMap, BTreeSet};

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_client_kubernetes::{self as kubernetes, pinning};
pub use midships_client_rocketmq::settings::{
    ALONE, ID_SETTING, OPEN, PERMISSION_SETTING, READ_ONLY, REFUSE_UNTIL_SETTING,
    UNTIL_REPLICA_RETURNS,
};
pub(crate) use midships_client_rocketmq::settings::{ROLE_SETTING, SYNCHRONOUS};
use midships_client_rocketmq::{
    self as rocketmq, ClusterInfo, ConsumeStatistics, ConsumerConnections, ConsumerOffsets,
    MasterElectionState, ProductVersion, Reply, Request, SubscriptionGroup, TimerMetrics,
    TopicConfiguration, TopicConfigurations, TopicRoute, TopicStatistics,
};
use midships_engine::step::{Moment, RequestFailure, Responses};

pub(crate) use self::queries::{
    ask_claims, ask_config_map, ask_inventory, ask_name_server, ask_pods, ask_stateful_sets,
};
use self::queries::{ask_election, log_end_request};
pub use self::queries::{ask_elections, settings_query};
use crate::accounts::AccountTable;
use crate::desired::Broker;
use crate::query::{Answer, Query};

/// The broker's setting that holds its name server list.
pub const NAME_SERVER_SETTING: &str = "namesrvAddr";

/// The broker setting that makes sends wait for all in-sync replicas, in controller mode.
pub const ALL_IN_SYNC_SETTING: &str = "allAckInSyncStateSet";

/// The broker setting for the interval between reloads of its name server list, in milliseconds.
pub(crate) const RELOAD_PERIOD_SETTING: &str = "updateNameServerAddrPeriod";

/// A running broker's settings and version.
#[derive(Clone, Copy, Debug)]
pub struct BrokerSettings<'a> {
    /// The RocketMQ version in the broker's response.
    pub version: ProductVersion,
    /// Every configuration property that the broker reported, by key.
    pub properties: &'a BTreeMap<String, String>,
}

impl BrokerSettings<'_> {
    /// Whether the broker keeps users that can be listed and created, as from 5.3.
    pub(crate) fn stores_users(&self) -> bool {
        self.properties
            .get("authenticationMetadataProvider")
            .is_some_and(|it| !it.is_empty())
    }

    /// Whether the broker rejects clients without a valid key.
    pub(crate) fn authenticates(&self) -> bool {
        ["authenticationEnabled", "aclEnable"]
            .iter()
            .any(|key| self.properties.get(*key).is_some_and(|it| it == "true"))
    }

    /// The name server list that the broker is set to use.
    #[must_use]
    pub fn name_servers(&self) -> &str {
        self.properties
            .get(NAME_SERVER_SETTING)
            .map_or("", String::as_str)
    }

    /// Its permission, or the default if it reports none.
    #[must_use]
    pub fn permission(&self) -> &str {
        self.properties
            .get(PERMISSION_SETTING)
            .map_or(OPEN, String::as_str)
    }

    /// Its `brokerId`: 0 for a master, and -1 before its first election.
    #[must_use]
    pub fn id(&self) -> Option<i64> {
        self.properties.get(ID_SETTING)?.parse().ok()
    }

    /// Checks that a broker which was the master during planning has not lost that role.
    ///
    /// # Errors
    /// When the broker reports an ID other than 0.
    pub(crate) fn check_master(&self, broker: &Broker) -> Result<(), RequestFailure> {
        match self.id() {
            None | Some(0) => Ok(()),
            Some(_) => Err(RequestFailure {
                object: format!("broker {}", broker.pod),
                why: "it is no longer the master of its group; the operation resumes when it is re-elected (delete the \
                 current master's pod to trigger a failover)"
                    .to_owned(),
            }),
        }
    }

    /// Whether no person or Job has made the broker read-only. A master without a replica becomes writable by itself.
    #[must_use]
    pub fn is_open(&self) -> bool {
        [OPEN, ALONE].contains(&self.permission())
    }

    /// Whether its pod has stopped its sends, because no replica confirms them.
    pub(crate) fn awaits_replica(&self) -> bool {
        self.properties.get(REFUSE_UNTIL_SETTING) == Some(&UNTIL_REPLICA_RETURNS.to_string())
    }

    /// Whether producers can use the broker now.
    pub(crate) fn takes_sends(&self) -> bool {
        self.permission() == OPEN
    }

    /// Whether the broker is a synchronous master, which acknowledges a message only once a replica
    /// has it. This applies only without controllers.
    #[must_use]
    pub fn waits_for_replicas(&self) -> bool {
        let role = self.properties.get(ROLE_SETTING);
        role.map(String::as_str) == Some(SYNCHRONOUS)
    }

    /// The time until which a person or a Job has it reject sends.
    #[must_use]
    pub fn refuses_until(&self) -> Moment {
        let moment = self.properties.get(REFUSE_UNTIL_SETTING);
        moment
            .and_then(|moment| moment.parse().ok())
            .filter(|moment| *moment != UNTIL_REPLICA_RETURNS)
            .unwrap_or_default()
    }

    /// The interval at which the broker reloads its name server list, in seconds. It is fixed at
    /// 120 s in versions without the setting.
    #[must_use]
    pub(crate) fn reload_seconds(&self) -> u64 {
        self.properties
            .get(RELOAD_PERIOD_SETTING)
            .and_then(|text| text.parse::<u64>().ok())
            .unwrap_or(120_000)
            .div_ceil(1_000)
    }
}

/// Selects the payload of one variant of `Reply`.
macro_rules! payload {
    ($variant:ident) => {
        |reply| match reply {
            Reply::$variant(payload) => Some(payload),
            _ => None,
        }
    };
}

/// Typed access to the responses of an observation.
#[derive(Clone, Copy, Debug)]
pub struct ObservationReader<'a> {
    seen: &'a Responses<Query, Answer>,
}

impl<'a> ObservationReader<'a> {
    /// Wraps the responses of an observation.
    #[must_use]
    pub fn new(seen: &'a Responses<Query, Answer>) -> Self {
        Self { seen }
    }

    /// The queries in `wanted` that have not been sent yet.
    #[must_use]
    pub(crate) fn unasked(self, wanted: Vec<Query>) -> Vec<Query> {
        self.seen.unasked(wanted)
    }

    /// Whether a query has been sent in this observation.
    #[must_use]
    pub(crate) fn is_asked(self, query: &Query) -> bool {
        self.seen.answer(query).is_some()
    }

    fn answer(self, query: &Query) -> Result<&'a Answer, RequestFailure> {
        match self.seen.answer(query) {
            Some(Ok(answer)) => Ok(answer),
            Some(Err(unanswered)) => Err(unanswered.clone()),
            None => Err(RequestFailure {
                object: query.object(),
                why: "was not queried".to_owned(),
            }),
        }
    }

    fn kubernetes(self, query: &Query) -> Result<&'a kubernetes::Answer, RequestFailure> {
        match self.answer(query)? {
            Answer::Kubernetes(answer) => Ok(answer),
            _ => Err(another_kind(query)),
        }
    }

    /// The users of a broker.
    pub(crate) fn accounts(self, broker: &str) -> Result<&'a AccountTable, RequestFailure> {
        let query = Query::Accounts(broker.to_owned());
        match self.answer(&query)? {
            Answer::Accounts(table) => Ok(table),
            _ => Err(another_kind(&query)),
        }
    }

    fn rocketmq(
        self,
        address: &str,
        request: Request,
    ) -> Result<(ProductVersion, &'a Reply), RequestFailure> {
        let query = Query::rocketmq(address, request);
        match self.answer(&query)? {
            Answer::Rocketmq(answer) => Ok((answer.version, &answer.reply)),
            _ => Err(another_kind(&query)),
        }
    }

    /// A server's reply to a request, if it has the expected type.
    fn reply<T>(
        self,
        address: &str,
        request: Request,
        of_kind: impl FnOnce(&'a Reply) -> Option<T>,
    ) -> Result<T, RequestFailure> {
        let (_, reply) = self.rocketmq(address, request.clone())?;
        of_kind(reply).ok_or_else(|| another_kind(&Query::rocketmq(address, request)))
    }

    /// The response to a [`Query::QueueEnd`].
    pub(crate) fn queue_end(self, query: &Query) -> Result<u64, RequestFailure> {
        match self.answer(query)? {
            Answer::QueueEnd(end) => Ok(*end),
            _ => Err(another_kind(query)),
        }
    }

    /// The pods of a cluster.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn pods(self, cluster: &str) -> Result<&'a [kubernetes::Pod], RequestFailure> {
        let query = ask_pods(cluster);
        match self.kubernetes(&query)? {
            kubernetes::Answer::Pods(pods) => Ok(pods),
            _ => Err(another_kind(&query)),
        }
    }

    /// The StatefulSets of a cluster.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn stateful_sets(
        self,
        cluster: &str,
    ) -> Result<&'a [kubernetes::StatefulSet], RequestFailure> {
        let query = ask_stateful_sets(cluster);
        match self.kubernetes(&query)? {
            kubernetes::Answer::StatefulSets(sets) => Ok(sets),
            _ => Err(another_kind(&query)),
        }
    }

    /// The StatefulSets of a cluster and its pods.
    ///
    /// # Errors
    /// When either query has no response.
    pub(crate) fn sets_and_pods(
        self,
        cluster: &str,
    ) -> Result<(&'a [kubernetes::StatefulSet], &'a [kubernetes::Pod]), RequestFailure> {
        Ok((self.stateful_sets(cluster)?, self.pods(cluster)?))
    }

    /// The PVCs of a cluster.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn claims(self, cluster: &str) -> Result<&'a [kubernetes::Pvc], RequestFailure> {
        let query = ask_claims(cluster);
        match self.kubernetes(&query)? {
            kubernetes::Answer::Claims(claims) => Ok(claims),
            _ => Err(another_kind(&query)),
        }
    }

    /// The inventory of a cluster.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn inventory(self, cluster: &str) -> Result<&'a ReleaseInventory, RequestFailure> {
        let query = ask_inventory(cluster);
        match self.answer(&query)? {
            Answer::Inventory(inventory) => Ok(inventory),
            _ => Err(another_kind(&query)),
        }
    }

    /// Whether a broker does not respond and its pod is missing or not ready.
    pub(crate) fn is_down(self, broker: &Broker) -> bool {
        let pods = self.pods(broker.release());
        self.settings(&broker.address).is_err()
            && pods.is_ok_and(|pods| !pods.iter().any(|pod| pod.name == broker.pod && pod.ready))
    }

    /// The named ConfigMap, or `None` if it does not exist.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn config_map(
        self,
        name: &str,
    ) -> Result<Option<&'a kubernetes::ConfigMap>, RequestFailure> {
        let query = ask_config_map(name);
        match self.kubernetes(&query)? {
            kubernetes::Answer::ConfigMap(map) => Ok(map.as_ref()),
            _ => Err(another_kind(&query)),
        }
    }

    /// The brokers that a name server knows.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn cluster_info(self, name_server: &str) -> Result<&'a ClusterInfo, RequestFailure> {
        self.reply(name_server, Request::ClusterInfo, payload!(ClusterInfo))
    }

    /// The version of a name server.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn name_server_version(
        self,
        name_server: &str,
    ) -> Result<ProductVersion, RequestFailure> {
        Ok(self.rocketmq(name_server, Request::ClusterInfo)?.0)
    }

    /// The configuration of a name server.
    pub(crate) fn name_server_settings(
        self,
        name_server: &str,
    ) -> Result<&'a BTreeMap<String, String>, RequestFailure> {
        self.reply(
            name_server,
            Request::NameServerConfiguration,
            payload!(Configuration),
        )
    }

    /// The topics that a name server knows.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn topics(self, name_server: &str) -> Result<&'a BTreeSet<String>, RequestFailure> {
        self.reply(name_server, Request::TopicList, payload!(Topics))
    }

    /// A topic's route on a name server, or `None` if it does not know the topic.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub fn topic_route(
        self,
        name_server: &str,
        topic: &str,
    ) -> Result<Option<&'a TopicRoute>, RequestFailure> {
        let request = Request::TopicRoute {
            topic: topic.to_owned(),
        };
        self.reply(name_server, request, payload!(Route))
            .map(Option::as_ref)
    }

    /// The key-value configuration that a name server holds in a namespace.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn key_values(
        self,
        name_server: &str,
        namespace: &str,
    ) -> Result<&'a BTreeMap<String, String>, RequestFailure> {
        let request = Request::KeyValues {
            namespace: namespace.to_owned(),
        };
        self.reply(name_server, request, payload!(KeyValues))
    }

    /// A broker's settings.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub fn settings(self, broker: &str) -> Result<BrokerSettings<'a>, RequestFailure> {
        match self.rocketmq(broker, Request::BrokerConfiguration)? {
            (version, Reply::Configuration(properties)) => Ok(BrokerSettings {
                version,
                properties,
            }),
            _ => Err(another_kind(&Query::rocketmq(
                broker,
                Request::BrokerConfiguration,
            ))),
        }
    }

    /// The IDs that these brokers report, by address. Omits brokers that do not respond or have no
    /// ID yet.
    #[must_use]
    pub(crate) fn ids<'b>(
        self,
        brokers: impl Iterator<Item = &'b Broker>,
    ) -> BTreeMap<String, i64> {
        let known = brokers.filter_map(|broker| {
            let id = self.settings(&broker.address).ok()?.id()?;
            (id >= 0).then(|| (broker.address.clone(), id))
        });
        known.collect()
    }

    /// The leading controller's address, and its record of a group if it has one.
    ///
    /// # Errors
    /// When no controller responds as the leader.
    pub fn leader<'b>(
        self,
        controllers: &'b [String],
        group: &str,
    ) -> Result<(&'b str, Option<&'a MasterElectionState>), RequestFailure> {
        let mut silent = String::new();
        for controller in controllers {
            match self.answer(&ask_election(controller, group)) {
                Ok(Answer::Rocketmq(rocketmq::Answer {
                    reply: Reply::Elections(Some(elections)),
                    ..
                })) => return Ok((controller, elections.get(group))),
                Ok(_) => {}
                Err(unanswered) => {
                    silent = format!("{silent}; {}: {}", unanswered.object, unanswered.why);
                }
            }
        }
        Err(RequestFailure {
            object: "controllers".to_owned(),
            why: format!("no leader is elected{silent}"),
        })
    }

    /// The leading controller's address and its record of a group, which must exist.
    ///
    /// # Errors
    /// When there is no leader, or the leader does not know the group.
    pub(crate) fn election<'b>(
        self,
        controllers: &'b [String],
        group: &str,
    ) -> Result<(&'b str, &'a MasterElectionState), RequestFailure> {
        let (leader, election) = self.leader(controllers, group)?;
        let election = election.ok_or_else(|| RequestFailure {
            object: format!("controller {leader}"),
            why: format!("group {group} is not registered with it"),
        })?;
        Ok((leader, election))
    }

    /// The end offset of a broker's commit log, in bytes. It grows with each stored message.
    /// [`ask_log_end`] returns the queries for it.
    ///
    /// # Errors
    /// When there is no response, or it lacks the offset.
    pub(crate) fn log_end(self, broker: &str) -> Result<i64, RequestFailure> {
        let asked = log_end_request(self.settings(broker)?.version);
        let end = if asked == Request::ReplicationStatus {
            self.reply(broker, asked, payload!(ReplicationStatus))?
                .log_end()
        } else {
            let end = self.runtime(broker)?.get("commitLogMaxOffset");
            end.and_then(|text| text.parse().ok())
        };
        end.ok_or_else(|| RequestFailure {
            object: broker.to_owned(),
            why: "it did not report its commit log offset".to_owned(),
        })
    }

    /// Whether a broker's version description matches the version ordinal in its responses.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn is_named(self, broker: &str) -> Result<bool, RequestFailure> {
        match self.rocketmq(broker, Request::RuntimeInformation)? {
            (version, Reply::Runtime(table)) => Ok(table
                .get("brokerVersionDesc")
                .is_some_and(|description| version.is_named(description))),
            _ => Err(another_kind(&Query::rocketmq(
                broker,
                Request::RuntimeInformation,
            ))),
        }
    }

    /// The topics of a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub fn topic_configurations(
        self,
        broker: &str,
    ) -> Result<&'a BTreeMap<String, TopicConfiguration>, RequestFailure> {
        Ok(&self.topic_table(broker)?.topics)
    }

    /// A broker's whole topic table, including the mappings of static topics.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn topic_table(
        self,
        broker: &str,
    ) -> Result<&'a TopicConfigurations, RequestFailure> {
        self.reply(
            broker,
            Request::TopicConfigurations,
            payload!(TopicConfigurations),
        )
    }

    /// The subscription groups of a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub fn subscription_groups(
        self,
        broker: &str,
    ) -> Result<&'a BTreeMap<String, SubscriptionGroup>, RequestFailure> {
        self.reply(
            broker,
            Request::SubscriptionGroups,
            payload!(SubscriptionGroups),
        )
        .map(|table| &table.groups)
    }

    /// The offsets of all groups at a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn consumer_offsets(
        self,
        broker: &str,
    ) -> Result<&'a ConsumerOffsets, RequestFailure> {
        self.reply(broker, Request::ConsumerOffsets, payload!(ConsumerOffsets))
    }

    /// The minimum and maximum offsets of a topic's queues on a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub fn topic_statistics(
        self,
        broker: &str,
        topic: &str,
    ) -> Result<&'a TopicStatistics, RequestFailure> {
        let request = Request::TopicStatistics {
            topic: topic.to_owned(),
        };
        self.reply(broker, request, payload!(TopicStatistics))
    }

    /// The groups that have subscribed to a topic or have an offset of it at a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn topic_groups(
        self,
        broker: &str,
        topic: &str,
    ) -> Result<&'a BTreeSet<String>, RequestFailure> {
        let request = Request::TopicGroups {
            topic: topic.to_owned(),
        };
        self.reply(broker, request, payload!(Groups))
    }

    /// How far a group has consumed at a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn consume_statistics(
        self,
        broker: &str,
        request: Request,
    ) -> Result<&'a ConsumeStatistics, RequestFailure> {
        self.reply(broker, request, payload!(ConsumeStatistics))
    }

    /// A group's consumers that are connected to a broker, or `None` if there are none.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn consumer_connections(
        self,
        broker: &str,
        group: &str,
    ) -> Result<Option<&'a ConsumerConnections>, RequestFailure> {
        let request = Request::ConsumerConnections {
            group: group.to_owned(),
        };
        self.reply(broker, request, payload!(ConsumerConnections))
            .map(Option::as_ref)
    }

    /// Timed messages that a broker has not delivered yet.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub(crate) fn timer_metrics(self, broker: &str) -> Result<&'a TimerMetrics, RequestFailure> {
        self.reply(broker, Request::TimerMetrics, payload!(TimerMetrics))
    }

    /// The runtime information of a broker.
    ///
    /// # Errors
    /// When the query failed or was not sent.
    pub fn runtime(self, broker: &str) -> Result<&'a BTreeMap<String, String>, RequestFailure> {
        self.reply(broker, Request::RuntimeInformation, payload!(Runtime))
    }

    /// Describes a pod for messages: its name, its node and any problem.
    #[must_use]
    pub(crate) fn describe_pod(self, cluster: &str, name: &str) -> String {
        let Ok(pods) = self.pods(cluster) else {
            return format!("pod {name}");
        };
        match pods.iter().find(|pod| pod.name == name) {
            None => format!("pod {name} (does not exist)"),
            Some(pod) => match pinning::absent_from(pod) {
                Some(node) => format!(
                    "{}, whose HostPath data is on node {node} (if that node is gone for good, add it to `storage.lostNodes`)",
                    pod.described()
                ),
                None => pod.described(),
            },
        }
    }
}

fn another_kind(query: &Query) -> RequestFailure {
    RequestFailure {
        object: query.object(),
        why: "returned an unexpected response type".to_owned(),
    }
}

/// The queries for the end of a broker's commit log: first its settings and, once those have shown
/// its version, the request that suits that version.
#[must_use]
pub(crate) fn ask_log_end(broker: &Broker, view: ObservationReader<'_>) -> Vec<Query> {
    let mut wanted = vec![settings_query(broker)];
    if let Ok(settings) = view.settings(&broker.address) {
        let request = log_end_request(settings.version);
        wanted.push(Query::rocketmq(&broker.address, request));
    }
    wanted
}

/// Parses a name server list into a set of addresses.
#[must_use]
pub(crate) fn list_of(list: &str) -> BTreeSet<&str> {
    list.split(';')
        .map(str::trim)
        .filter(|server| !server.is_empty())
        .collect()
}
