//! Determines which data the cluster would lose with one node's volume. Scale-in and rebuild share
//! these rules.

use midships_client_rabbitmq::Queue;

use crate::vocabulary::StreamReplica;

/// The text that replaces a count which the node cannot report.
pub const UNKNOWN_COUNT: &str = "an unknown number of";

/// Whether a queue does not report where it is stored, as when it is down. Its only copy may then be on any node.
#[must_use]
pub fn is_unplaced(queue: &Queue) -> bool {
    if queue.is_replicated() {
        queue.members.is_empty()
    } else {
        queue.node.is_empty() && !queue.exclusive
    }
}

/// Whether the `current` replicas are a majority of those that remain without `node`.
pub(crate) fn keeps_quorum<'a>(
    queue: &Queue,
    node: &str,
    current: impl IntoIterator<Item = &'a String>,
) -> bool {
    let remaining = current
        .into_iter()
        .filter(|other| *other != node && queue.members.contains(other));
    2 * remaining.count() >= queue.members.len()
}

/// The last offset of a stream's leader. Replicas always trail a busy leader, so compare them with
/// an offset that the leader had earlier.
#[must_use]
pub fn leader_offset(replicas: &[StreamReplica]) -> Option<i64> {
    Some(
        replicas
            .iter()
            .find(|replica| replica.role == "writer")?
            .offset,
    )
}

/// Whether enough replicas of a stream have reached `offset` that the replica on `node` can be
/// removed safely.
#[must_use]
pub fn can_spare(stream: &Queue, node: &str, replicas: &[StreamReplica], offset: i64) -> bool {
    let current = replicas.iter().filter(|replica| replica.offset >= offset);
    keeps_quorum(stream, node, current.map(|replica| &replica.node))
}

/// Whether nodes with these plugins store MQTT retained messages.
#[must_use]
pub fn retains_messages(plugins: &[String]) -> bool {
    plugins.iter().any(|plugin| plugin.contains("_mqtt"))
}

/// Describes the messages that plugins store only on the node that received them. `retained` is
/// that node's number of MQTT retained messages, or `None` if it has none.
#[must_use]
pub fn unreplicated(plugins: &[String], retained: Option<&str>) -> Option<String> {
    let delays = plugins
        .iter()
        .any(|plugin| plugin == "rabbitmq_delayed_message_exchange");
    let kinds = [
        retained.map(|count| format!("{count} MQTT retained messages")),
        delays.then(|| format!("{UNKNOWN_COUNT} delayed messages")),
    ];
    kinds
        .into_iter()
        .flatten()
        .reduce(|first, second| format!("{first} and {second}"))
}
