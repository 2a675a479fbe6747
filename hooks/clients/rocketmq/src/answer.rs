//! What servers answer, and how it is read from their frames and, for simulated servers, written into them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Map;
use snafu::{OptionExt, ResultExt, ensure};

use crate::connections::{ClientConnection, ConsumerConnections};
pub use crate::decoding::{
    DONE, DecodeError, ERROR, GOING_AWAY, NO_MESSAGE, NO_PERMISSION, NO_TOPIC, NOT_FOUND,
    NOT_LEADER, NOT_ONLINE, UNSUPPORTED,
};
use crate::decoding::{
    DeclinedSnafu, FieldSnafu, GoingAwaySnafu, HeaderSnafu, MessagesSnafu, NotAnAnswerSnafu,
    PropertiesSnafu, json, with_other,
};
use crate::election::{self, Elections};
use crate::fastjson::{Key, Value};
use crate::frame::Frame;
use crate::message;
pub use crate::message::Message;
use crate::metadata::topic_configuration;
pub use crate::metadata::{SubscriptionGroup, TopicConfiguration};
use crate::node::{Node, WHOLE_BODY};
use crate::offsets::{ConsumeStatistics, ConsumerOffsets, DelayOffsets, TopicStatistics};
use crate::properties;
use crate::replication::ReplicationStatus;
use crate::request::Request;
use crate::timers::TimerMetrics;
use crate::version::ProductVersion;

/// The header field that says where a message is stored.
const STORED_AT: &str = "queueOffset";
/// The header field that says what a group's offset is.
const OFFSET: &str = "offset";
/// What a broker remarks when nobody of a group of producers is connected, beside the code of any error.
const NO_PRODUCERS: &str = "not exist";

/// An answer of a server.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// The version of the server that answered.
    pub version: ProductVersion,
    /// What it answered.
    pub reply: Reply,
}

/// What was answered, one form for each request that asks and one for all that tell.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Reply {
    /// The brokers that a name server lists.
    ClusterInfo(ClusterInfo),
    /// The names of all topics that a name server lists, the system's own among them.
    Topics(BTreeSet<String>),
    /// Where a topic has queues; none when no broker of the name server has the topic.
    Route(Option<TopicRoute>),
    /// A namespace's values by key; empty when there is no such namespace.
    KeyValues(BTreeMap<String, String>),
    /// A broker's configuration by property.
    Configuration(BTreeMap<String, String>),
    /// A broker's runtime information by name.
    Runtime(BTreeMap<String, String>),
    /// A broker's topics.
    TopicConfigurations(TopicConfigurations),
    /// A broker's subscription groups.
    SubscriptionGroups(SubscriptionGroups),
    /// A message is stored at this place of its queue.
    Stored {
        /// The place, from 0.
        offset: u64,
    },
    /// Messages of a queue; none when none arrived in time.
    Messages(Vec<Message>),
    /// The places of a topic's queues at a broker.
    TopicStatistics(TopicStatistics),
    /// How far a group has consumed.
    ConsumeStatistics(ConsumeStatistics),
    /// The offsets of all groups at a broker.
    ConsumerOffsets(ConsumerOffsets),
    /// A group's offset in a queue; none when the broker has none.
    Offset(Option<u64>),
    /// The names of groups.
    Groups(BTreeSet<String>),
    /// The members of a group that are connected; none when nobody is.
    ConsumerConnections(Option<ConsumerConnections>),
    /// The members of a group of producers that are connected, by their ids.
    ProducerConnections(Vec<ClientConnection>),
    /// How far the messages of each delay level are delivered.
    DelayOffsets(DelayOffsets),
    /// Timed messages that are not delivered yet.
    TimerMetrics(TimerMetrics),
    /// How far replicas are.
    ReplicationStatus(ReplicationStatus),
    /// Who is elected and who is in sync; none from a controller that does not lead.
    Elections(Option<Elections>),
    /// What was told is done.
    Accepted,
}

/// The brokers that a name server lists.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterInfo {
    /// The groups by broker name.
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

/// Where a topic has queues.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicRoute {
    /// The groups that have the topic, by broker name.
    pub brokers: BTreeMap<String, BrokerGroup>,
    /// Their queues, by broker name.
    pub queues: BTreeMap<String, QueueRange>,
    /// The configuration of an ordered topic (`broker:queues;…`), when the name server has one and hands it out.
    pub order: Option<String>,
}

/// The queues of a topic at one broker.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct QueueRange {
    /// Number of queues that are read.
    pub read_queues: u32,
    /// Number of queues that are written.
    pub write_queues: u32,
    /// Bits: 4 read, 2 write, 1 inherited.
    pub permission: u32,
    /// The topic's system flag.
    pub system_flag: i64,
}

/// The state of a broker's table, by which brokers and name servers tell newer from older.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DataVersion {
    /// Counts changes.
    pub counter: i64,
    /// When it last changed, in milliseconds since 1970.
    pub timestamp: i64,
    /// The store's state machine; since 5.0.0.
    pub state_version: Option<i64>,
}

/// A broker's topics.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicConfigurations {
    /// The topics by name.
    pub topics: BTreeMap<String, TopicConfiguration>,
    /// The state of the table.
    pub data_version: DataVersion,
    /// All else that the broker said, as it said it, such as the queue mappings of 5.x.
    pub other: Map<String, serde_json::Value>,
}

/// A broker's subscription groups.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct SubscriptionGroups {
    /// The groups by name.
    pub groups: BTreeMap<String, SubscriptionGroup>,
    /// The state of the table.
    pub data_version: DataVersion,
    /// All else that the broker said, as it said it.
    pub other: Map<String, serde_json::Value>,
}

/// Reads the answer to a request.
///
/// Code 17 for a route, code 19 for messages, code 22 for a namespace or an offset, code 206 for the members of a group and
/// code 2007 for elections are answers: there is none.
///
/// # Errors
/// When the server declined or its frame is not what this request is answered with.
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
            // There is no code of its own for this.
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

/// Reads a body in JSON by one of the readers below.
fn in_json<T>(
    body: &[u8],
    read: impl FnOnce(&Node) -> Result<T, DecodeError>,
) -> Result<T, DecodeError> {
    read(&Node::of(&json(body)?))
}

fn reply(request: &Request, frame: &Frame) -> Result<Reply, DecodeError> {
    let body = frame.body.as_slice();
    let texts = |root: &Node| root.field("table").texts();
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

/// A place in a queue that a header field says.
fn offset(frame: &Frame, field: &'static str) -> Result<u64, DecodeError> {
    let offset = frame.fields.get(field).and_then(|text| text.parse().ok());
    offset.context(HeaderSnafu { field })
}

fn cluster_info(root: &Node) -> Result<ClusterInfo, DecodeError> {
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

fn broker_group(node: &Node) -> Result<BrokerGroup, DecodeError> {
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

fn route(root: &Node) -> Result<TopicRoute, DecodeError> {
    let mut route = TopicRoute::default();
    for node in root.field("brokerDatas").items()? {
        route
            .brokers
            .insert(node.field("brokerName").text()?, broker_group(&node)?);
    }
    for node in root.field("queueDatas").items()? {
        // Up to 4.8.0 the field was misspelt.
        let [flag, old] = ["topicSysFlag", "topicSynFlag"].map(|name| node.field(name));
        let range = QueueRange {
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

fn data_version(node: &Node) -> Result<DataVersion, DecodeError> {
    Ok(DataVersion {
        counter: node.field("counter").integer()?,
        timestamp: node.field("timestamp").integer()?,
        state_version: node.field("stateVersion").integer_if_any()?,
    })
}

fn topic_configurations(root: &Node) -> Result<TopicConfigurations, DecodeError> {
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

fn subscription_groups(root: &Node) -> Result<SubscriptionGroups, DecodeError> {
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

/// Writes the answer to a request's frame as a server of the answer's version does: for servers that are simulated.
/// Reading it with [`decode`] gives the same answer back.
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
        .map(|(id, address)| (Key::Integer(*id), Value::Text(address.clone())))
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
    // Misspelt up to 4.8.0; the next release is 4.9.0, whose ordinal is 393.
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

    /// What a controller of 5.5.0 answered of a group whose replica had just come, and of one that has lost its master.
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
        // As a simulated controller writes it, it is read alike.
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
