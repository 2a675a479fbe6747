//! Queues, their replicas and their message counts.

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::client::send_if_present;
use crate::{Client, Error};

const COLUMNS: &str = "vhost,name,type,state,node,members,online,durable,exclusive,\
                       messages,messages_ready,messages_unacknowledged,consumers";

/// How a queue stores its messages.
#[derive(Clone, Copy, Debug, Default, Eq, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum QueueType {
    /// A classic queue, stored on one node.
    #[default]
    Classic,
    /// A quorum queue, replicated with Raft.
    Quorum,
    /// A stream, stored as a replicated log.
    Stream,
    /// A type that a plugin provides.
    Other,
}

/// A queue or stream. Counts are absent if they were not requested or the queue is down.
#[derive(Clone, Debug, Default, Eq, PartialEq, Deserialize)]
#[serde(from = "Value")]
pub struct Queue {
    /// The virtual host that contains the queue.
    pub vhost: String,
    /// The queue's name, which is unique within its virtual host.
    pub name: String,
    /// Whether it is a classic queue, a quorum queue or a stream.
    pub kind: QueueType,
    /// The queue's state, such as `running`, `minority` or `down`.
    pub state: String,
    /// The node that hosts the queue's leader, or the only node of a non-replicated queue.
    pub node: String,
    /// The nodes with a replica. Empty for a classic queue.
    pub members: Vec<String>,
    /// The members that are running.
    pub online: Vec<String>,
    /// Whether the queue survives a restart.
    pub durable: bool,
    /// Whether the queue is deleted when the connection that declared it closes.
    pub exclusive: bool,
    /// Ready and unacknowledged messages.
    pub messages: Option<u64>,
    /// Messages that await delivery.
    pub messages_ready: Option<u64>,
    /// Delivered messages that await acknowledgement.
    pub messages_unacknowledged: Option<u64>,
    /// The number of consumers.
    pub consumers: Option<u64>,
}

impl Queue {
    /// Whether a queue in this state is available.
    #[must_use]
    pub fn is_up_in(state: &str) -> bool {
        matches!(state, "running" | "idle" | "flow" | "live")
    }

    /// Whether it is a quorum queue or a stream.
    #[must_use]
    pub fn is_replicated(&self) -> bool {
        matches!(self.kind, QueueType::Quorum | QueueType::Stream)
    }
}

// This conversion replaces a derived `Deserialize`, which would reject the server's responses: they
// repeat keys, and use null or "" for missing values.
impl From<Value> for Queue {
    fn from(queue: Value) -> Self {
        let text = |key: &str| queue[key].as_str().unwrap_or_default().to_owned();
        let nodes = |key: &str| Vec::deserialize(&queue[key]).unwrap_or_default();
        Self {
            vhost: text("vhost"),
            name: text("name"),
            kind: QueueType::deserialize(&queue["type"]).unwrap_or(QueueType::Other),
            state: text("state"),
            node: text("node"),
            members: nodes("members"),
            online: nodes("online"),
            durable: queue["durable"] == true,
            exclusive: queue["exclusive"] == true,
            messages: queue["messages"].as_u64(),
            messages_ready: queue["messages_ready"].as_u64(),
            messages_unacknowledged: queue["messages_unacknowledged"].as_u64(),
            consumers: queue["consumers"].as_u64(),
        }
    }
}

/// Up to 500 queues, sorted by virtual host and name.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct QueuePage {
    /// The queues on this page.
    pub items: Vec<Queue>,
    /// The total number of pages.
    pub page_count: u32,
}

impl Client {
    /// Reads one page of queues, counted from 1, with statistics that can be a few seconds old.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn queue_page(&self, address: &str, page: u32) -> Result<QueuePage, Error> {
        let page = page.to_string();
        let query = [("columns", COLUMNS), ("page", &page), ("page_size", "500")];
        self.get(address, &["queues"], &query).await
    }

    /// Lists all queues with their current placement and without counts. One request is used, because paging can skip a queue.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn queue_placement(&self, address: &str) -> Result<Vec<Queue>, Error> {
        self.get(
            address,
            &["queues"],
            &[("columns", COLUMNS), ("disable_stats", "true")],
        )
        .await
    }

    /// Lists the non-replicated queues with message counts that come from the queues themselves, not from statistics.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn classic_queue_depths(&self, address: &str) -> Result<Vec<Queue>, Error> {
        let query = [
            ("columns", "vhost,name,type,node,messages"),
            ("disable_stats", "true"),
            ("enable_queue_totals", "true"),
        ];
        let mut queues: Vec<Queue> = self.get(address, &["queues"], &query).await?;
        queues.retain(|queue| !queue.is_replicated());
        Ok(queues)
    }

    /// Names the nodes whose replica of a quorum queue is running and has caught up enough to vote.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn voters(
        &self,
        address: &str,
        vhost: &str,
        queue: &str,
    ) -> Result<Vec<String>, Error> {
        let replicas: Vec<Value> = self
            .get(address, &["queues", "quorum", vhost, queue, "status"], &[])
            .await?;
        let voters = replicas.iter().filter(|replica| {
            replica["Membership"] == "voter"
                && matches!(replica["Raft State"].as_str(), Some("leader" | "follower"))
        });
        Ok(voters
            .filter_map(|replica| replica["Node Name"].as_str().map(str::to_owned))
            .collect())
    }

    /// Adds a replica to a quorum queue. It becomes a voter when it has caught up.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn add_replica(
        &self,
        address: &str,
        vhost: &str,
        queue: &str,
        node: &str,
    ) -> Result<(), Error> {
        let path = ["queues", "quorum", vhost, queue, "replicas", "add"];
        send_if_present(
            self.request(Method::POST, address, &path)?
                .json(&json!({"node": node})),
        )
        .await
    }

    /// Removes a replica from a quorum queue.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn remove_replica(
        &self,
        address: &str,
        vhost: &str,
        queue: &str,
        node: &str,
    ) -> Result<(), Error> {
        let path = ["queues", "quorum", vhost, queue, "replicas", "delete"];
        send_if_present(
            self.request(Method::DELETE, address, &path)?
                .json(&json!({"node": node})),
        )
        .await
    }

    /// Deletes a classic queue if it has no ready messages and no consumers, which may hold unacknowledged ones.
    ///
    /// # Errors
    /// When the request fails or the queue is in use.
    pub async fn delete_empty_queue(
        &self,
        address: &str,
        vhost: &str,
        queue: &str,
    ) -> Result<(), Error> {
        let request = self.request(Method::DELETE, address, &["queues", vhost, queue])?;
        send_if_present(request.query(&[("if-empty", "true"), ("if-unused", "true")])).await
    }

    /// Starts spreading queue leaders over the nodes.
    ///
    /// # Errors
    /// When the request fails.
    pub async fn rebalance(&self, address: &str) -> Result<(), Error> {
        self.post(address, &["rebalance", "queues"], &json!({}))
            .await
            .map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_keys_and_nulls_are_accepted() {
        let response = r#"{"exclusive":null,"members":["a","b"],"messages":"","name":"q",
            "online":["a","b"],"online":["b"],"type":"quorum","vhost":"/"}"#;
        let queue: Queue = serde_json::from_str(response).unwrap();
        assert_eq!(
            (queue.kind, queue.messages, queue.exclusive),
            (QueueType::Quorum, None, false)
        );
        assert_eq!(queue.online, ["b"]);
    }
}
