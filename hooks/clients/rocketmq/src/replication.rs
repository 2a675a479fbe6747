//! The replication progress of a broker and its replicas. Since 5.0.0.

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::decoding::{DecodeError, with_other};
use crate::fastjson::Value;
use crate::node::JsonNode;

/// The response field that lists the replicas.
const REPLICAS: &str = "haConnectionInfo";

/// A broker's replication progress (`HARuntimeInfo` in RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ReplicationStatus {
    /// Whether the broker is a master.
    pub master: bool,
    /// The end offset of the master's commit log, in bytes. A replica reports 0.
    pub maximum_offset: i64,
    /// How many replicas are in sync with the master.
    pub replicas_in_sync: i64,
    /// The replicas that are connected to the master.
    pub replicas: Vec<ReplicaConnection>,
    /// All other fields of the response, unchanged. A replica reports its own state in
    /// `haClientRuntimeInfo`.
    pub other: Map<String, serde_json::Value>,
}

/// A replica that is connected to its master.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ReplicaConnection {
    /// The replica's end of the connection, as `host:port`.
    pub address: String,
    /// The commit log offset that the replica has acknowledged.
    pub acknowledged_offset: i64,
    /// The replication lag in bytes.
    pub behind: i64,
    /// Whether the master counts it as in sync.
    pub in_sync: bool,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

impl ReplicationStatus {
    /// The end offset of the broker's own commit log, whether it is a master or a replica. Source:
    /// `getRuntimeInfo` in `DefaultHAService.java`.
    #[must_use]
    pub fn log_end(&self) -> Option<i64> {
        if self.master {
            return Some(self.maximum_offset);
        }
        let own = self.other.get("haClientRuntimeInfo")?;
        own.get("maxOffset")?.as_i64()
    }

    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        let known = [
            "master",
            "masterCommitLogMaxOffset",
            "inSyncSlaveNums",
            REPLICAS,
        ];
        Ok(Self {
            master: root.field("master").boolean()?,
            maximum_offset: root.field("masterCommitLogMaxOffset").integer()?,
            replicas_in_sync: root.field("inSyncSlaveNums").integer()?,
            replicas: root
                .field(REPLICAS)
                .items()?
                .iter()
                .map(ReplicaConnection::read)
                .collect::<Result<_, _>>()?,
            other: root.without(&known)?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        let replicas = self.replicas.iter().map(ReplicaConnection::to_value);
        let known = vec![
            ("master", Value::Boolean(self.master)),
            (
                "masterCommitLogMaxOffset",
                Value::Integer(self.maximum_offset),
            ),
            ("inSyncSlaveNums", Value::Integer(self.replicas_in_sync)),
            (REPLICAS, Value::Array(replicas.collect())),
        ];
        with_other(known, &self.other)
    }
}

impl ReplicaConnection {
    fn read(node: &JsonNode) -> Result<Self, DecodeError> {
        Ok(Self {
            address: node.field("addr").text()?,
            acknowledged_offset: node.field("slaveAckOffset").integer()?,
            behind: node.field("diff").integer()?,
            in_sync: node.field("inSync").boolean()?,
            other: node.without(&["addr", "slaveAckOffset", "diff", "inSync"])?,
        })
    }

    fn to_value(&self) -> Value {
        let known = vec![
            ("addr", Value::Text(self.address.clone())),
            ("slaveAckOffset", Value::Integer(self.acknowledged_offset)),
            ("diff", Value::Integer(self.behind)),
            ("inSync", Value::Boolean(self.in_sync)),
        ];
        with_other(known, &self.other)
    }
}
