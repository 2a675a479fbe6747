//! Typed responses. Decodes them from frames, and encodes them for simulated servers.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Map;
use snafu::{OptionExt, ResultExt, ensure};

use crate::connections::{ClientConnection, ConsumerConnections};
pub use crate::decoding::{DONE, DecodeError, ERROR, NO_PERMISSION, NO_TOPIC};
use crate::decoding::{
    DeclinedSnafu, FieldSnafu, GoingAwaySnafu, HeaderSnafu, MessagesSnafu, NotAnAnswerSnafu,
    PropertiesSnafu, json, with_other,
};
pub(crate) use crate::decoding::{GOING_AWAY, NO_MESSAGE, NOT_FOUND, NOT_LEADER, NOT_ONLINE};
use crate::election::{self, Elections};
use crate::fastjson::{ObjectKey, Value};
use crate::frame::Frame;
use crate::message;
pub use crate::message::Message;
use crate::metadata::topic_configuration;
pub use crate::metadata::{SubscriptionGroup, TopicConfiguration};
use crate::node::{JsonNode, WHOLE_BODY};
use crate::offsets::{ConsumeStatistics, ConsumerOffsets, DelayOffsets, TopicStatistics};
use crate::properties;
use crate::replication::ReplicationStatus;
use crate::request::Request;
use crate::timers::TimerMetrics;
use crate::version::ProductVersion;

/// The header field with the queue offset of a stored message.
const STORED_AT: &str = "queueOffset";
/// The header field with a consumer group's offset.
const OFFSET: &str = "offset";
/// Part of a broker's remark when a producer group has no connected clients. The response code is
/// the generic `ERROR`.
const NO_PRODUCERS: &str = "not exist";

/// A decoded response, with the version of the server that sent it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// The server's version, from the frame header.
    pub version: ProductVersion,
    /// The content of the response.
    pub reply: Reply,
}

/// The content of a response. Each query has its own variant, and configuration changes share
/// `Accepted`.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Reply {
    /// The brokers that a name server lists.
    ClusterInfo(ClusterInfo),
    /// The names of all topics that a name server lists, including system topics.
    Topics(BTreeSet<String>),
    /// A topic's route, or `None` if no registered broker has the topic.
    Route(Option<TopicRoute>),
    /// A namespace's values by key; empty when there is no such namespace.
    KeyValues(BTreeMap<String, String>),
    /// The configuration of a broker or a name server, by property.
    Configuration(BTreeMap<String, String>),
    /// A broker's runtime information by name.
    Runtime(BTreeMap<String, String>),
    /// A broker's topics.
    TopicConfigurations(TopicConfigurations),
    /// A broker's subscription groups.
    SubscriptionGroups(SubscriptionGroups),
    /// The broker stored the message.
    Stored {
        /// The message's queue offset, starting at 0.
        offset: u64,
    },
    /// Messages from a queue. Empty if none arrived before the timeout.
    Messages(Vec<Message>),
    /// The offset range of each queue of a topic on a broker.
    TopicStatistics(TopicStatistics),
    /// A consumer group's progress on a broker.
    ConsumeStatistics(ConsumeStatistics),
    /// The offsets of all consumer groups on a broker.
    ConsumerOffsets(ConsumerOffsets),
    /// A group's offset in a queue, or `None` if the broker has none.
    Offset(Option<u64>),
    /// The names of a topic's consumer groups.
    Groups(BTreeSet<String>),
    /// The connected members of a consumer group, or `None` if there are none.
    ConsumerConnections(Option<ConsumerConnections>),
    /// The connected members of a producer group, sorted by client ID.
    ProducerConnections(Vec<ClientConnection>),
    /// The delivery offset of each delay level.
    DelayOffsets(DelayOffsets),
    /// The number of pending timer messages per topic.
    TimerMetrics(TimerMetrics),
    /// A broker's replication progress.
    ReplicationStatus(ReplicationStatus),
    /// The master and in-sync set of each broker group, or `None` if the controller is not the
    /// leader.
    Elections(Option<Elections>),
    /// The server accepted the change.
    Accepted,
}

/// The brokers that a name server lists.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterInfo {
    /// The broker groups by broker name.
    pub brokers: BTreeMap<String, BrokerGroup>,
    /// The broker names of each cluster.
    pub clusters: BTreeMap<String, BTreeSet<String>>,
}

/// The brokers that share a broker name: a master and its replicas.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BrokerGroup {
    /// The cluster's name.
    pub cluster: String,
    /// Each broker's address (`host:port`) by broker id; 0 is the master.
    pub addresses: BTreeMap<i64, String>,
}

/// The broker groups and queues that serve a topic.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicRoute {
    /// The groups that have the topic, by broker name.
    pub brokers: BTreeMap<String, BrokerGroup>,
    /// The topic's queues on each broker group, by broker name.
    pub queues: BTreeMap<String, TopicQueueSettings>,
    /// The configuration of an ordered topic (`broker:queues;…`), if the name server has one and is
    /// configured to return it.
    pub order: Option<String>,
}

/// The queues of a topic on one broker.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicQueueSettings {
    /// The number of read queues.
    pub read_queues: u32,
    /// The number of write queues.
    pub write_queues: u32,
    /// The permission bits: 4 read, 2 write, 1 inherit.
    pub permission: u32,
    /// The topic's system flag.
    pub system_flag: i64,
}

/// The version of a broker's metadata table, which brokers and name servers compare to detect
/// changes.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DataVersion {
    /// Incremented on each change.
    pub counter: i64,
    /// The time of the last change, in Unix milliseconds.
    pub timestamp: i64,
    /// The version of the store's state machine. Since 5.0.0.
    pub state_version: Option<i64>,
}

/// A broker's topics.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicConfigurations {
    /// The topics by name.
    pub topics: BTreeMap<String, TopicConfiguration>,
    /// The version of the topic table.
    pub data_version: DataVersion,
    /// All other fields of the response, unchanged, such as the queue mappings of 5.x.
    pub other: Map<String, serde_json::Value>,
}

/// A broker's subscription groups.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SubscriptionGroups {
    /// The groups by name.
    pub groups: BTreeMap<String, SubscriptionGroup>,
    /// The version of the group table.
    pub data_version: DataVersion,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

/// Decodes the response to a request.
///
/// Some response codes mean that the result is empty, and are not errors: 17 for a route, 19 for
/// messages, 22 for a namespace or an offset, 206 for a group's members, and 2007 for elections.
///
/// # Errors
/// When the server rejected the request, or the frame is not a valid response to it.
pub fn decode(request: &Request, frame: &Frame) -> Result<Answer, DecodeError> {
    ensure!(frame.is_answer(), NotAnAnswerSnafu);
    let version = ProductVersion(frame.version);
    let reply = match (frame.code, request) {
        (DONE, _) => reply(request, frame)?,
        (GOING_AWAY, _) => return GoingAwaySnafu { version }.fail(),
        (NO_TOPIC, Request::TopicRoute { .. }) => Reply::Route(None),
        (NO_MESSAGE, Request::PullMessage { .. }) => Reply::Messages(Vec::new()),
        (NOT_FOUND, Request::KeyValues { .. }) => Reply::KeyValues(BTreeMap::new()),
        (NOT_FOUND, Request::ConsumerOffset { .. }) => Reply::Offset(None),
        (NOT_ONLINE, Request::ConsumerConnections { .. }) => Reply::ConsumerConnections(None),
        (NOT_LEADER, Request::Elections { .. }) => Reply::Elections(None),
        (code, _) => {
            let remark = frame.remark.clone().unwrap_or_default();
            // Brokers have no specific response code for a producer group without clients, so
            // recognize that case by the error text.
            let producers = matches!(request, Request::ProducerConnections { .. });
            if code == ERROR && producers && remark.contains(NO_PRODUCERS) {
                return Ok(Answer {
                    version,
                    reply: Reply::ProducerConnections(Vec::new()),
                });
            }
            return DeclinedSnafu {
                version,
                code,
                remark,
            }
            .fail();
        }
    };
    Ok(Answer { version, reply })
}

/// Parses a JSON body and converts it with `read`.
fn in_json<T>(
    body: &[u8],
    read: impl FnOnce(&JsonNode) -> Result<T, DecodeError>,
) -> Result<T, DecodeError> {
    read(&JsonNode::of(&json(body)?))
}

fn reply(request: &Request, frame: &Frame) -> Result<Reply, DecodeError> {
    let body = frame.body.as_slice();
    let texts = |root: &JsonNode| root.field("table").texts();
    Ok(match request {
        Request::ClusterInfo => Reply::ClusterInfo(in_json(body, cluster_info)?),
        Request::TopicList => Reply::Topics(in_json(body, |root| {
            root.field("topicList").set_of_texts()
        })?),
        Request::TopicRoute { .. } => Reply::Route(Some(in_json(body, route)?)),
        Request::KeyValues { .. } => Reply::KeyValues(in_json(body, texts)?),
        Request::RuntimeInformation => Reply::Runtime(in_json(body, texts)?),
        Request::BrokerConfiguration | Request::NameServerConfiguration => {
            let configuration = properties::from_plain(body).context(PropertiesSnafu)?;
            let expected = "at least one property";
            ensure!(
                !configuration.is_empty(),
                FieldSnafu {
                    field: WHOLE_BODY,
                    expected
                }
            );
            Reply::Configuration(configuration)
        }
        Request::TopicConfigurations => {
            Reply::TopicConfigurations(in_json(body, topic_configurations)?)
        }
        Request::SubscriptionGroups => {
            Reply::SubscriptionGroups(in_json(body, subscription_groups)?)
        }
        Request::TopicStatistics { .. } => {
            Reply::TopicStatistics(in_json(body, TopicStatistics::read)?)
        }
        Request::ConsumeStatistics { .. } => {
            Reply::ConsumeStatistics(in_json(body, ConsumeStatistics::read)?)
        }
        Request::ConsumerOffsets => Reply::ConsumerOffsets(in_json(body, ConsumerOffsets::read)?),
        Request::ConsumerOffset { .. } => Reply::Offset(Some(offset(frame, OFFSET)?)),
        Request::TopicGroups { .. } => Reply::Groups(in_json(body, |root| {
            root.field("groupList").set_of_texts()
        })?),
        Request::ConsumerConnections { .. } => {
            Reply::ConsumerConnections(Some(in_json(body, ConsumerConnections::read)?))
        }
        Request::ProducerConnections { .. } => {
            Reply::ProducerConnections(in_json(body, ClientConnection::read_all)?)
        }
        Request::DelayOffsets => Reply::DelayOffsets(in_json(body, DelayOffsets::read)?),
        Request::TimerMetrics => Reply::TimerMetrics(in_json(body, TimerMetrics::read)?),
        Request::ReplicationStatus => {
            Reply::ReplicationStatus(in_json(body, ReplicationStatus::read)?)
        }
        Request::Elections { .. } => Reply::Elections(Some(in_json(body, election::read)?)),
        Request::PutKeyValue { .. }
        | Request::DeleteKeyValue { .. }
        | Request::UpdateNameServerConfiguration { .. }
        | Request::UpdateBrokerConfiguration { .. }
        | Request::PutConsumerOffset { .. }
        | Request::PutSubscriptionGroup { .. }
        | Request::DeleteSubscriptionGroup { .. }
        | Request::PutTopic { .. }
        | Request::PutTopics { .. }
        | Request::DeleteTopic { .. }
        | Request::ForgetTopic { .. }
        | Request::ElectMaster { .. }
        | Request::ForgetBrokers { .. } => Reply::Accepted,
        Request::SendMessage { .. } => Reply::Stored {
            offset: offset(frame, STORED_AT)?,
        },
        Request::PullMessage { .. } => Reply::Messages(message::read(body).context(MessagesSnafu)?),
    })
}

/// Parses a queue offset from a header field.
fn offset(frame: &Frame, field: &'static str) -> Result<u64, DecodeError> {
    let offset = frame.fields.get(field).and_then(|text| text.parse().ok());
    offset.context(HeaderSnafu { field })
}

fn cluster_info(root: &JsonNode) -> Result<ClusterInfo, DecodeError> {
    let brokers = root
        .field("brokerAddrTable")
        .entries()?
        .into_iter()
        .map(|(name, node)| Ok((name, broker_group(&node)?)))
        .collect::<Result<_, _>>()?;
    let clusters = root
        .field("clusterAddrTable")
        .entries()?
        .into_iter()
        .map(|(name, node)| Ok((name, node.set_of_texts()?)))
        .collect::<Result<_, _>>()?;
    Ok(ClusterInfo { brokers, clusters })
}

fn broker_group(node: &JsonNode) -> Result<BrokerGroup, DecodeError> {
    let addresses = node
        .field("brokerAddrs")
        .numbered("an integer key (the broker ID)")?
        .into_iter()
        .map(|(id, address)| Ok((id, address.text()?)))
        .collect::<Result<_, _>>()?;
    Ok(BrokerGroup {
        cluster: node.field("cluster").text()?,
        addresses,
    })
}

fn route(root: &JsonNode) -> Result<TopicRoute, DecodeError> {
    let mut route = TopicRoute::default();
    for node in root.field("brokerDatas").items()? {
        route
            .brokers
            .insert(node.field("brokerName").text()?, broker_group(&node)?);
    }
    for node in root.field("queueDatas").items()? {
        // Accept both spellings of the field. RocketMQ misspelled it up to version 4.8.0.
        let [flag, old] = ["topicSysFlag", "topicSynFlag"].map(|name| node.field(name));
        let range = TopicQueueSettings {
            read_queues: node.field("readQueueNums").count()?,
            write_queues: node.field("writeQueueNums").count()?,
            permission: node.field("perm").count()?,
            system_flag: if flag.is_absent() {
                old.integer()?
            } else {
                flag.integer()?
            },
        };
        route.queues.insert(node.field("brokerName").text()?, range);
    }
    route.order = root.field("orderTopicConf").text_if_any()?;
    Ok(route)
}

fn data_version(node: &JsonNode) -> Result<DataVersion, DecodeError> {
    Ok(DataVersion {
        counter: node.field("counter").integer()?,
        timestamp: node.field("timestamp").integer()?,
        state_version: node.field("stateVersion").integer_if_any()?,
    })
}

fn topic_configurations(root: &JsonNode) -> Result<TopicConfigurations, DecodeError> {
    let topics = root
        .field("topicConfigTable")
        .entries()?
        .into_iter()
        .map(|(name, node)| Ok((name, topic_configuration(&node)?)))
        .collect::<Result<_, _>>()?;
    Ok(TopicConfigurations {
        topics,
        data_version: data_version(&root.field("dataVersion"))?,
        other: root.without(&["topicConfigTable", "dataVersion"])?,
    })
}

fn subscription_groups(root: &JsonNode) -> Result<SubscriptionGroups, DecodeError> {
    let groups = root
        .field("subscriptionGroupTable")
        .entries()?
        .into_iter()
        .map(|(name, node)| Ok((name, SubscriptionGroup::read(&node)?)))
        .collect::<Result<_, _>>()?;
    Ok(SubscriptionGroups {
        groups,
        data_version: data_version(&root.field("dataVersion"))?,
        other: root.without(&["subscriptionGroupTable", "dataVersion"])?,
    })
}

/// Encodes `answer` as a server of its version would respond to `request`. Simulated servers use it
/// as the inverse of [`decode`].
#[must_use]
pub fn answered(request: &Frame, answer: &Answer) -> Frame {
    let version = answer.version;
    let mut frame = Frame::answer(request, version.0);
    let json = |value: &Value| value.to_fastjson().into_bytes();
    match &answer.reply {
        Reply::ClusterInfo(info) => frame.body = json(&cluster_info_value(info)),
        Reply::Topics(topics) => frame.body = json(&names_value("topicList", topics)),
        Reply::Route(Some(route)) => {
            let value = route_value(route, version);
            // Since 4.9.4 a client can ask for standard JSON.
            let standard = version >= ProductVersion(401)
                && request
                    .fields
                    .get("acceptStandardJsonOnly")
                    .is_some_and(|flag| flag == "true");
            frame.body = if standard {
                value.to_standard().into_bytes()
            } else {
                json(&value)
            };
        }
        Reply::Route(None) => {
            frame.code = NO_TOPIC;
            frame.remark = Some("No topic route info in name server for the topic".to_owned());
        }
        Reply::KeyValues(table) if table.is_empty() => {
            frame.code = NOT_FOUND;
            frame.remark = Some("No config item".to_owned());
        }
        Reply::KeyValues(table) | Reply::Runtime(table) => {
            frame.body = json(&Value::object([("table", texts_value(table))]));
        }
        Reply::Configuration(configuration) => {
            frame.body = properties::to_plain(configuration).into_bytes();
        }
        Reply::TopicConfigurations(table) => frame.body = json(&topic_configurations_value(table)),
        Reply::SubscriptionGroups(table) => frame.body = json(&subscription_groups_value(table)),
        Reply::Stored { offset } => {
            frame
                .fields
                .insert(STORED_AT.to_owned(), offset.to_string());
        }
        Reply::Messages(messages) if messages.is_empty() => {
            frame.code = NO_MESSAGE;
            frame.remark = Some("PULL_NOT_FOUND".to_owned());
        }
        Reply::Messages(messages) => frame.body = message::write(messages),
        Reply::Accepted => {}
        Reply::Offset(Some(offset)) => {
            frame.fields.insert(OFFSET.to_owned(), offset.to_string());
        }
        Reply::Offset(None) => {
            frame.code = NOT_FOUND;
            frame.remark = Some("Not found, maybe this group consumer boot first".to_owned());
        }
        Reply::ConsumerConnections(None) => {
            frame.code = NOT_ONLINE;
            frame.remark = Some("the consumer group not online".to_owned());
        }
        Reply::ProducerConnections(clients) if clients.is_empty() => {
            frame.code = ERROR;
            frame.remark = Some("the producer group not exist".to_owned());
        }
        Reply::TopicStatistics(statistics) => frame.body = json(&statistics.to_value()),
        Reply::ConsumeStatistics(statistics) => frame.body = json(&statistics.to_value()),
        Reply::ConsumerOffsets(offsets) => frame.body = json(&offsets.to_value()),
        Reply::Groups(groups) => frame.body = json(&names_value("groupList", groups)),
        Reply::ConsumerConnections(Some(connections)) => frame.body = json(&connections.to_value()),
        Reply::ProducerConnections(clients) => {
            frame.body = json(&ClientConnection::to_value_of_all(clients));
        }
        Reply::DelayOffsets(offsets) => frame.body = json(&offsets.to_value()),
        Reply::TimerMetrics(metrics) => frame.body = json(&metrics.to_value()),
        Reply::ReplicationStatus(status) => frame.body = json(&status.to_value()),
        Reply::Elections(Some(elections)) => frame.body = json(&election::to_value(elections)),
        Reply::Elections(None) => {
            frame.code = NOT_LEADER;
            frame.remark = Some("The controller is not in leader state".to_owned());
        }
    }
    frame
}

fn names_value(field: &str, names: &BTreeSet<String>) -> Value {
    let names = names.iter().cloned().map(Value::Text).collect();
    Value::object([(field, Value::Array(names))])
}

fn topic_configurations_value(table: &TopicConfigurations) -> Value {
    let topics = table
        .topics
        .iter()
        .map(|(name, topic)| (name.as_str(), topic.to_value()));
    let known = vec![
        ("dataVersion", data_version_value(table.data_version)),
        ("topicConfigTable", Value::object(topics)),
    ];
    with_other(known, &table.other)
}

fn subscription_groups_value(table: &SubscriptionGroups) -> Value {
    let groups = table
        .groups
        .iter()
        .map(|(name, group)| (name.as_str(), group.to_value()));
    let known = vec![
        ("dataVersion", data_version_value(table.data_version)),
        ("subscriptionGroupTable", Value::object(groups)),
    ];
    with_other(known, &table.other)
}

fn texts_value(table: &BTreeMap<String, String>) -> Value {
    Value::object(
        table
            .iter()
            .map(|(name, value)| (name.as_str(), Value::Text(value.clone()))),
    )
}

fn group_value(name: &str, group: &BrokerGroup) -> Value {
    let addresses = group
        .addresses
        .iter()
        .map(|(id, address)| (ObjectKey::Integer(*id), Value::Text(address.clone())))
        .collect();
    Value::object([
        ("brokerAddrs", Value::Object(addresses)),
        ("brokerName", Value::Text(name.to_owned())),
        ("cluster", Value::Text(group.cluster.clone())),
    ])
}

fn cluster_info_value(info: &ClusterInfo) -> Value {
    let brokers = info
        .brokers
        .iter()
        .map(|(name, group)| (name.as_str(), group_value(name, group)));
    let clusters = info.clusters.iter().map(|(name, brokers)| {
        (
            name.as_str(),
            Value::Array(brokers.iter().cloned().map(Value::Text).collect()),
        )
    });
    Value::object([
        ("brokerAddrTable", Value::object(brokers)),
        ("clusterAddrTable", Value::object(clusters)),
    ])
}

fn route_value(route: &TopicRoute, version: ProductVersion) -> Value {
    // The field name was misspelled up to 4.8.0. The next release, 4.9.0, has ordinal 393.
    let flag = if version < ProductVersion(393) {
        "topicSynFlag"
    } else {
        "topicSysFlag"
    };
    let queues = route.queues.iter().map(|(broker, range)| {
        Value::object([
            ("brokerName", Value::Text(broker.clone())),
            ("perm", Value::Integer(range.permission.into())),
            ("readQueueNums", Value::Integer(range.read_queues.into())),
            (flag, Value::Integer(range.system_flag)),
            ("writeQueueNums", Value::Integer(range.write_queues.into())),
        ])
    });
    let brokers = route
        .brokers
        .iter()
        .map(|(name, group)| group_value(name, group));
    let mut entries = vec![
        ("brokerDatas", Value::Array(brokers.collect())),
        ("filterServerTable", Value::Object(Vec::new())),
        ("queueDatas", Value::Array(queues.collect())),
    ];
    if let Some(order) = &route.order {
        entries.push(("orderTopicConf", Value::Text(order.clone())));
    }
    Value::object(entries)
}

fn data_version_value(version: DataVersion) -> Value {
    let mut entries = vec![
        ("counter", Value::Integer(version.counter)),
        ("timestamp", Value::Integer(version.timestamp)),
    ];
    if let Some(state) = version.state_version {
        entries.push(("stateVersion", Value::Integer(state)));
    }
    Value::object(entries)
}

#[cfg(test)]
mod election_tests {
    use super::{Answer, DecodeError, Reply, answered, decode};
    use crate::frame::Frame;
    use crate::request::{Request, encode};
    use crate::version::ProductVersion;

    /// A 5.5.0 controller's response for a group whose replica has just joined, and for one that
    /// has lost its master.
    const BODY: &str = concat!(
        r#"{"replicasInfoTable":{"shop_orders-0":{"inSyncReplicas":[{"alive":true,"brokerAddress":"orders-0-1:10911","#,
        r#""brokerId":2,"brokerName":"shop_orders-0"}],"masterAddress":"orders-0-1:10911","masterBrokerId":2,"#,
        r#""masterEpoch":1,"notInSyncReplicas":[{"alive":true,"brokerAddress":"orders-0-0:10911","brokerId":1,"#,
        r#""brokerName":"shop_orders-0"}],"syncStateSetEpoch":1},"shop_orders-1":{"inSyncReplicas":[{"alive":false,"#,
        r#""brokerAddress":"orders-1-0:10911","brokerId":1,"brokerName":"shop_orders-1"}],"masterEpoch":1,"#,
        r#""notInSyncReplicas":[],"syncStateSetEpoch":4}}}"#
    );

    fn asked() -> Frame {
        let groups = ["shop_orders-0".to_owned(), "shop_orders-1".to_owned()].into();
        encode(&Request::Elections { groups }, 3)
    }

    fn read(frame: &Frame) -> Result<Answer, DecodeError> {
        let groups = ["shop_orders-0".to_owned()].into();
        decode(&Request::Elections { groups }, frame)
    }

    #[test]
    fn a_controllers_answer_tells_masters_and_who_is_in_sync() {
        let mut frame = Frame::answer(&asked(), 0);
        frame.body = BODY.into();
        let answer = read(&frame).unwrap();
        let Reply::Elections(Some(elections)) = &answer.reply else {
            panic!("{answer:?}")
        };
        let first = &elections["shop_orders-0"];
        assert_eq!(first.master, Some(2));
        assert_eq!((first.in_sync.len(), first.not_in_sync.len()), (1, 1));
        assert_eq!(first.not_in_sync[0].address, "orders-0-0:10911");
        let second = &elections["shop_orders-1"];
        assert_eq!((second.master, second.in_sync[0].alive), (None, false));
        // The simulated controller's encoding decodes to the same value.
        assert_eq!(read(&answered(&asked(), &answer)).unwrap(), answer);
    }

    #[test]
    fn one_that_does_not_lead_knows_nothing() {
        let answer = Answer {
            version: ProductVersion(0),
            reply: Reply::Elections(None),
        };
        assert_eq!(read(&answered(&asked(), &answer)).unwrap(), answer);
    }

    #[test]
    fn names_of_groups_are_sent_as_a_list() {
        assert_eq!(asked().body, br#"["shop_orders-0","shop_orders-1"]"#);
    }
}
