//! Counts the queues that must outlast a stop.

use midships_model::rabbitmq::MANAGEMENT_PORT;
use serde_json::Value;

use super::nodes::NodeClient;
use crate::families::counts::DataCount;

/// Whether a queue disappears only when it is explicitly deleted. If any policy sets `expires`,
/// every queue with a policy is assumed to expire.
fn is_lasting(queue: &Value, has_expiry_policy: bool) -> bool {
    queue["durable"] == true
        && queue["exclusive"] != true
        && queue["auto_delete"] != true
        && queue["arguments"]["x-expires"].is_null()
        && !(has_expiry_policy
            && (queue["policy"].is_string() || queue["operator_policy"].is_string()))
}

async fn count_at(nodes: &NodeClient, ordinal: u32) -> Option<DataCount> {
    let (client, address) = (&nodes.reader, nodes.names.address(ordinal, MANAGEMENT_PORT));
    let list = async |path, columns| {
        let query = [("columns", columns)];
        client
            .get::<Vec<Value>>(&address, &[path], &query)
            .await
            .ok()
    };
    let policies = [
        list("policies", "definition").await?,
        list("operator-policies", "definition").await?,
    ];
    let expires = (policies.iter().flatten()).any(|it| !it["definition"]["expires"].is_null());
    let mut count = DataCount::exact("durable queues".to_owned(), 0);
    let columns = "durable,exclusive,auto_delete,arguments,policy,operator_policy";
    let query = [("columns", columns), ("disable_stats", "true")];
    let add = |queue| count.value += u64::from(is_lasting(&queue, expires));
    (client.for_each(&address, &["queues"], &query, add).await).ok()?;
    // Read the deletion counters last, so that they cover every deletion that affected the count.
    for node in list("nodes", "queue_deleted,uptime").await? {
        count.removals += node["queue_deleted"].as_u64().unwrap_or(0);
        let seconds = node["uptime"].as_u64().unwrap_or(0) / 1000;
        count.uptime_seconds = count.uptime_seconds.max(seconds);
    }
    count.most_removed = count.removals;
    Some(count)
}

/// Counts the durable queues on the first node that responds.
pub(crate) async fn counts(nodes: &NodeClient, replicas: u32) -> Vec<DataCount> {
    for ordinal in 0..replicas {
        if let Some(count) = count_at(nodes, ordinal).await {
            return vec![count];
        }
    }
    Vec::new()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_queue_that_goes_by_itself_does_not_count() {
        for (queue, has_expiry_policy, expected) in [
            (json!({"durable": true}), true, true),
            (json!({"durable": true, "policy": "a"}), false, true),
            (json!({"durable": true, "policy": "a"}), true, false),
            (json!({"durable": false}), false, false),
            (json!({"durable": true, "exclusive": true}), false, false),
            (json!({"durable": true, "auto_delete": true}), false, false),
            (
                json!({"durable": true, "arguments": {"x-expires": 1}}),
                false,
                false,
            ),
        ] {
            assert_eq!(is_lasting(&queue, has_expiry_policy), expected, "{queue}");
        }
    }
}
