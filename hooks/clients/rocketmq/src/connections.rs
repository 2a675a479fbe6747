//! The clients that are connected to a broker as members of a group.

use serde::{Deserialize, Serialize};
use serde_json::Map;

use crate::decoding::{DecodeError, with_other};
use crate::fastjson::Value;
use crate::node::JsonNode;
use crate::version::ProductVersion;

/// The response field that lists the clients.
const CLIENTS: &str = "connectionSet";
/// The response field that lists their subscriptions.
const SUBSCRIPTIONS: &str = "subscriptionTable";

/// A client that is connected to a broker.
#[derive(Clone, Debug, Default, Eq, PartialEq, Ord, PartialOrd, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClientConnection {
    /// The client ID, such as `10.0.0.7@1234#5678`.
    pub id: String,
    /// The client's address, as `host:port`.
    pub address: String,
    /// The language of its library, such as `JAVA`.
    pub language: String,
    /// The version of its library.
    pub version: ProductVersion,
}

/// The members of a consumer group that are connected to a broker (`ConsumerConnection` in
/// RocketMQ).
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConsumerConnections {
    /// The clients, sorted by ID.
    pub clients: Vec<ClientConnection>,
    /// How the clients get messages: `CONSUME_PASSIVELY` (push), `CONSUME_ACTIVELY` (pull) or,
    /// since 5.0.0, `CONSUME_POP`.
    pub consume_type: Option<String>,
    /// `CLUSTERING` delivers each message to one member, and `BROADCASTING` to all members.
    pub message_model: Option<String>,
    /// The subscriptions by topic, as the broker reported them.
    pub subscriptions: Map<String, serde_json::Value>,
    /// All other fields of the response, unchanged.
    pub other: Map<String, serde_json::Value>,
}

impl ClientConnection {
    /// Decodes the clients in a response body, sorted by ID.
    pub(crate) fn read_all(root: &JsonNode) -> Result<Vec<Self>, DecodeError> {
        let client = |node: &JsonNode| {
            let version = node.field("version").integer()?;
            Ok(Self {
                id: node.field("clientId").text()?,
                address: node.field("clientAddr").text()?,
                language: node.field("language").text()?,
                version: ProductVersion(i32::try_from(version).unwrap_or_default()),
            })
        };
        let mut clients = root
            .field(CLIENTS)
            .items()?
            .iter()
            .map(client)
            .collect::<Result<Vec<_>, _>>()?;
        clients.sort();
        Ok(clients)
    }

    /// Encodes a response body that lists only clients.
    pub(crate) fn to_value_of_all(clients: &[Self]) -> Value {
        Value::object([(CLIENTS, Self::array(clients))])
    }

    fn array(clients: &[Self]) -> Value {
        let client = |client: &Self| {
            Value::object([
                ("clientAddr", Value::Text(client.address.clone())),
                ("clientId", Value::Text(client.id.clone())),
                ("language", Value::Text(client.language.clone())),
                ("version", Value::Integer(client.version.0.into())),
            ])
        };
        Value::Array(clients.iter().map(client).collect())
    }
}

impl ConsumerConnections {
    pub(crate) fn read(root: &JsonNode) -> Result<Self, DecodeError> {
        Ok(Self {
            clients: ClientConnection::read_all(root)?,
            consume_type: root.field("consumeType").text_if_any()?,
            message_model: root.field("messageModel").text_if_any()?,
            subscriptions: root.field(SUBSCRIPTIONS).without(&[])?,
            other: root.without(&[CLIENTS, "consumeType", "messageModel", SUBSCRIPTIONS])?,
        })
    }

    pub(crate) fn to_value(&self) -> Value {
        let subscriptions = with_other(Vec::new(), &self.subscriptions);
        let mut known = vec![
            (CLIENTS, ClientConnection::array(&self.clients)),
            (SUBSCRIPTIONS, subscriptions),
        ];
        let texts = [
            ("consumeType", &self.consume_type),
            ("messageModel", &self.message_model),
        ];
        for (name, text) in texts {
            known.extend(text.as_ref().map(|text| (name, Value::Text(text.clone()))));
        }
        with_other(known, &self.other)
    }
}
