//! Reads the queues of a cluster, with their limits and message counts.

use std::collections::BTreeMap;
use std::fmt;

use midships_backup::Result;
use midships_model::rabbitmq::migration::Migration;
use serde_json::Value;

use super::cluster::{CURRENT, ManagementApi};
use crate::rabbitmq::text;

#[derive(Clone, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub(super) struct QueueKey {
    pub vhost: String,
    pub name: String,
}

impl QueueKey {
    pub(crate) fn of(fields: &Value) -> Self {
        Self {
            vhost: text(fields, "vhost").to_owned(),
            name: text(fields, "name").to_owned(),
        }
    }
}

impl fmt::Display for QueueKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "queue {:?} in vhost {:?}", self.name, self.vhost)
    }
}

pub(super) type Queues = BTreeMap<QueueKey, Queue>;

#[derive(Debug, Default)]
pub(super) struct Queue {
    pub kind: String,
    /// Set if a client or a plugin owns the queue and recreates it when needed. The text gives the
    /// reason.
    pub temporary: Option<&'static str>,
    pub arguments: Value,
    /// The queue's policy and operator policy, merged. Null until the server reports them.
    pub policy: Value,
    pub policy_name: String,
    /// The number of ready and unacknowledged messages, or `None` if the queue is down. A quorum
    /// queue updates this every five seconds.
    pub messages: Option<u64>,
    /// The average size of a message body, from statistics.
    pub message_size: Option<u64>,
    pub has_consumers: bool,
    /// How many messages consumers have acknowledged, if the server keeps message statistics for the queue.
    pub acknowledged: Option<u64>,
}

/// Returns why a queue cannot be migrated, if a client or a plugin owns it and recreates it when
/// needed.
pub(super) fn temporary(fields: &Value) -> Option<&'static str> {
    if fields["exclusive"] == true {
        Some("it is exclusive to its connection")
    } else if fields["auto_delete"] == true {
        Some("it is auto-delete, so a shovel would delete it")
    } else if text(fields, "name").starts_with("amq.") {
        Some("its name is server-generated")
    } else if fields["arguments"]["x-internal-purpose"].is_string() {
        Some("it belongs to a federation link")
    } else {
        None
    }
}

impl Queue {
    /// Returns a numeric queue setting. If both the queue argument and the policy set it, the lower
    /// value applies.
    pub(crate) fn limit(&self, name: &str) -> Option<u64> {
        [&self.arguments[format!("x-{name}")], &self.policy[name]]
            .into_iter()
            .filter_map(Value::as_u64)
            .min()
    }

    /// Returns a text setting of the queue. The queue argument overrides the policy.
    pub(crate) fn setting(&self, name: &str) -> Option<&str> {
        self.arguments[format!("x-{name}")]
            .as_str()
            .or(self.policy[name].as_str())
    }

    /// Whether the queue drops a message after a few redeliveries. Stopping a shovel causes a
    /// redelivery.
    pub(crate) fn has_low_delivery_limit(&self) -> bool {
        self.limit("delivery-limit").is_some_and(|limit| limit < 10)
    }

    /// Whether the queue's overflow behavior is `reject-publish`, which neither drops nor
    /// dead-letters messages.
    pub(crate) fn rejects_overflow(&self) -> bool {
        // Queue types differ in whether the argument or the policy takes precedence, so check both.
        let settings = [&self.arguments["x-overflow"], &self.policy["overflow"]];
        let mut given = settings.into_iter().filter_map(Value::as_str).peekable();
        given.peek().is_some() && given.all(|overflow| overflow == "reject-publish")
    }

    pub(crate) fn bytes(&self) -> Option<u64> {
        match self.messages? {
            0 => Some(0),
            count => Some(count.saturating_mul(self.message_size?)),
        }
    }
}

/// Looks up each queue's policy by name, because a cluster with statistics disabled reports only
/// the name. Operator policies stay unknown.
pub(super) async fn resolve_policies(cluster: &ManagementApi, queues: &mut Queues) -> Result<()> {
    let policies = cluster.list(&["policies"]).await?;
    for (key, queue) in queues
        .iter_mut()
        .filter(|(_, queue)| queue.policy.is_null())
    {
        if let Some(policy) = policies
            .iter()
            .find(|one| one["vhost"] == key.vhost && one["name"] == queue.policy_name)
        {
            queue.policy = policy["definition"].clone();
        }
    }
    Ok(())
}

/// Reads the queues in the migrated virtual hosts. This takes two requests, because the list with
/// live message counts silently omits queues that respond slowly.
pub(super) async fn read(cluster: &ManagementApi, settings: &Migration) -> Result<Queues> {
    let mut queues = Queues::new();
    let columns = "vhost,name,type,exclusive,auto_delete,arguments,effective_policy_definition,messages,message_bytes,consumers,message_stats";
    let mut add = |mut fields: Value| {
        let messages = fields["messages"].as_u64();
        let bytes = fields["message_bytes"].as_u64().filter(|bytes| *bytes > 0);
        let queue = Queue {
            kind: fields["type"].as_str().unwrap_or("classic").to_owned(),
            temporary: temporary(&fields),
            arguments: fields["arguments"].take(),
            policy: fields["effective_policy_definition"].take(),
            policy_name: String::new(),
            // Take a stream's message count from the statistics, because the live counts that are
            // read below do not include it.
            messages: messages.filter(|_| fields["type"] == "stream"),
            message_size: bytes
                .zip(messages)
                .map(|(bytes, count)| bytes.div_ceil(count.max(1))),
            has_consumers: fields["consumers"].as_u64() > Some(0),
            acknowledged: fields["message_stats"]
                .as_object()
                .filter(|counters| !counters.is_empty())
                .map(|counters| counters.get("ack").and_then(Value::as_u64).unwrap_or(0)),
        };
        if settings.includes(text(&fields, "vhost")) {
            queues.insert(QueueKey::of(&fields), queue);
        }
    };
    cluster
        .scan("queues", &[("columns", columns)], &mut add)
        .await?;
    let mut count = |fields: Value| {
        // Ignore the count of a queue that is down, because a quorum queue without a leader reports
        // 0 messages.
        let is_up = midships_client_rabbitmq::Queue::is_up_in(text(&fields, "state"));
        if is_up && let Some(queue) = queues.get_mut(&QueueKey::of(&fields)) {
            queue.messages = queue.messages.max(fields["messages"].as_u64());
            text(&fields, "policy").clone_into(&mut queue.policy_name);
        }
    };
    let query = [
        CURRENT,
        ("enable_queue_totals", "true"),
        ("columns", "vhost,name,state,messages,policy"),
    ];
    cluster.scan("queues", &query, &mut count).await?;
    Ok(queues)
}
