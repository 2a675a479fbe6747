//! The controller's view of broker groups: each group's elected master and in-sync set. Since
//! 5.0.0.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::decoding::{DecodeError, with_other};
use crate::fastjson::Value;
use crate::node::JsonNode;

/// The response field that lists the broker groups.
const GROUPS: &str = "replicasInfoTable";
/// The field with a group's in-sync set, which includes the master.
const IN_SYNC: &str = "inSyncReplicas";
/// The field with a group's other brokers.
const NOT_IN_SYNC: &str = "notInSyncReplicas";

/// The election state of broker groups, by broker name (`BrokerReplicasInfo` in RocketMQ). Groups
/// that the controller does not know are absent.
pub type Elections = BTreeMap<String, MasterElectionState>;

/// The election state of one broker group.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MasterElectionState {
    /// The master's ID, or `None` while the group has no master.
    pub master: Option<i64>,
    /// The in-sync set: the master, and the replicas that have every message that it acknowledged.
    pub in_sync: Vec<RegisteredBroker>,
    /// The other brokers of the group.
    pub not_in_sync: Vec<RegisteredBroker>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

/// A broker that is registered with the controller.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RegisteredBroker {
    /// The ID that the controller assigned, starting at 1. A broker keeps this ID when it becomes
    /// the master, although other RocketMQ components refer to the master as ID 0.
    pub id: i64,
    /// Its address, as `host:port`.
    pub address: String,
    /// Whether the controller has received a recent heartbeat from it.
    pub alive: bool,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

pub(crate) fn read(root: &JsonNode) -> Result<Elections, DecodeError> {
    root.field(GROUPS)
        .entries()?
        .into_iter()
        .map(|(name, node)| Ok((name, MasterElectionState::read(&node)?)))
        .collect()
}

pub(crate) fn to_value(elections: &Elections) -> Value {
    let groups = elections
        .iter()
        .map(|(name, election)| (name.as_str(), election.to_value()));
    Value::object([(GROUPS, Value::object(groups))])
}

impl MasterElectionState {
    /// All brokers of the group that the controller knows.
    pub fn brokers(&self) -> impl Iterator<Item = &RegisteredBroker> {
        self.in_sync.iter().chain(&self.not_in_sync)
    }

    fn read(node: &JsonNode) -> Result<Self, DecodeError> {
        let brokers = |field: &str| {
            let items = node.field(field).items()?;
            let brokers: Result<Vec<_>, DecodeError> =
                items.iter().map(RegisteredBroker::read).collect();
            brokers
        };
        Ok(Self {
            master: node.field("masterBrokerId").integer_if_any()?,
            in_sync: brokers(IN_SYNC)?,
            not_in_sync: brokers(NOT_IN_SYNC)?,
            other: node.without(&["masterBrokerId", IN_SYNC, NOT_IN_SYNC])?,
        })
    }

    fn to_value(&self) -> Value {
        let brokers = |brokers: &[RegisteredBroker]| {
            Value::Array(brokers.iter().map(RegisteredBroker::to_value).collect())
        };
        let mut known = vec![
            (IN_SYNC, brokers(&self.in_sync)),
            (NOT_IN_SYNC, brokers(&self.not_in_sync)),
        ];
        if let Some(master) = self.master {
            known.push(("masterBrokerId", Value::Integer(master)));
        }
        with_other(known, &self.other)
    }
}

impl RegisteredBroker {
    fn read(node: &JsonNode) -> Result<Self, DecodeError> {
        Ok(Self {
            id: node.field("brokerId").integer()?,
            address: node.field("brokerAddress").text()?,
            alive: node.field("alive").boolean()?,
            other: node.without(&["brokerId", "brokerAddress", "alive"])?,
        })
    }

    fn to_value(&self) -> Value {
        let known = vec![
            ("brokerId", Value::Integer(self.id)),
            ("brokerAddress", Value::Text(self.address.clone())),
            ("alive", Value::Boolean(self.alive)),
        ];
        with_other(known, &self.other)
    }
}
