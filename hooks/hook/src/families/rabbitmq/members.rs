//! Describes the RabbitMQ nodes for a rebuild: as one quorum group, with the queues that depend on
//! each node.

use std::cell::RefCell;
use std::collections::BTreeMap;

use futures::future::{LocalBoxFuture, select_ok};
use midships_client_kubernetes as kubernetes;
use midships_client_rabbitmq::{Client, Queue};
use midships_engine::step::RequestFailure;
use midships_engine::world::CommandFault;
use midships_model::rabbitmq::{MANAGEMENT_PORT, Values};
use midships_operations_members::{GroupKind, ReplicationGroup, ServerInstruction};
use midships_operations_rabbitmq::NodeNames;
use midships_operations_rabbitmq::redundancy::is_unplaced;

use super::nodes::NodeClient;
use super::sole_data::{SingleCopyData, describe};
use crate::engine::members::{ReplicaGroupClient, declined};

/// The nodes of a RabbitMQ release.
pub(crate) struct RabbitmqMembers {
    nodes: NodeClient,
    replicas: u32,
    plugins: Vec<String>,
    /// The last inspection of each pod, unless it has failed.
    inspected: RefCell<BTreeMap<String, SingleCopyData>>,
}

/// Whether a queue would lose its only copy or its quorum with a node's volume.
fn depends_on(queue: &Queue, node: &String) -> bool {
    if is_unplaced(queue) {
        return true;
    }
    if !queue.is_replicated() {
        return queue.node == *node && queue.durable && !queue.exclusive;
    }
    let others = queue.online.iter().filter(|member| *member != node).count();
    queue.members.contains(node) && others * 2 <= queue.members.len()
}

/// Reads which nodes run, and which queues depend on each. `address` gives the management API of an ordinal.
async fn read(
    client: &Client,
    names: &NodeNames,
    group: &mut ReplicationGroup,
    address: impl Fn(u32) -> String,
) -> Result<(), RequestFailure> {
    let requests = (0..)
        .take(group.members.len())
        .map(&address)
        .map(|address| {
            Box::pin(async move {
                futures::try_join!(client.nodes(&address), client.queue_placement(&address))
            })
        });
    let unanswered = |error| RequestFailure {
        object: "the nodes".to_owned(),
        why: format!("{error}"),
    };
    let ((nodes, mut queues), _) = select_ok(requests).await.map_err(unanswered)?;
    let is_running = |name: &String| nodes.iter().any(|node| node.name == *name && node.running);
    for queue in &mut queues {
        queue.online.retain(is_running);
    }
    for (member, ordinal) in group.members.iter_mut().zip(0..) {
        let node = names.node(ordinal);
        member.is_ready &= is_running(&node);
        let dependent = queues.iter().filter(|queue| depends_on(queue, &node));
        member.sole_copies = dependent.map(describe).collect();
        // Also ask the node which quorums depend on it. A queue replica that is online may still be
        // catching up, which only the node itself reports.
        if member.is_ready && member.sole_copies.is_empty() {
            let critical = client.quorum_critical(&address(ordinal)).await;
            member.sole_copies = critical.map_err(|error| RequestFailure {
                object: member.pod.clone(),
                why: format!("its quorum check failed: {error}; if that persists, delete the pod"),
            })?;
        }
    }
    Ok(())
}

impl RabbitmqMembers {
    pub(crate) fn new(nodes: NodeClient, values: &Values) -> Self {
        Self {
            nodes,
            replicas: values.replicas,
            plugins: values.plugins.clone(),
            inspected: RefCell::default(),
        }
    }
}

impl ReplicaGroupClient for RabbitmqMembers {
    fn groups(&self) -> Vec<ReplicationGroup> {
        vec![ReplicationGroup::new(
            "the nodes",
            GroupKind::Voters,
            (0..self.replicas).map(|ordinal| self.nodes.names.pod(ordinal)),
        )]
    }

    fn observe<'a>(
        &'a self,
        group: &'a mut ReplicationGroup,
    ) -> LocalBoxFuture<'a, Result<(), RequestFailure>> {
        Box::pin(async move {
            let NodeClient { reader, names, .. } = &self.nodes;
            read(reader, names, group, |ordinal| {
                names.address(ordinal, MANAGEMENT_PORT)
            })
            .await?;
            for member in &mut group.members {
                let found = self.inspected.borrow().get(&member.pod).cloned();
                match found.filter(|found| {
                    !member.is_ready || member.is_claim_deleted || found.is_recent()
                }) {
                    Some(found) => {
                        member.sole_copies.extend(found.queues);
                        member.unreplicated = found.unreplicated;
                    }
                    None => member.sole_copies.push(
                        "any stream, because the last check has failed or is outdated; retry"
                            .to_owned(),
                    ),
                }
            }
            Ok(())
        })
    }

    fn inspect<'a>(
        &'a self,
        client: &'a kubernetes::Client,
        pod: &'a str,
    ) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let names = &self.nodes.names;
            let Some(ordinal) = (0..self.replicas).find(|ordinal| names.pod(*ordinal) == pod)
            else {
                return;
            };
            self.inspected.borrow_mut().remove(pod);
            let read =
                async |ordinal, read| Box::pin(self.nodes.read(client, ordinal, &read)).await;
            let found = SingleCopyData::of(
                &read,
                (ordinal, &names.node(ordinal)),
                self.replicas,
                &self.plugins,
            )
            .await;
            self.inspected
                .borrow_mut()
                .extend(found.map(|found| (pod.to_owned(), found)));
        })
    }

    fn order<'a>(
        &'a self,
        pod: &'a str,
        _: ServerInstruction,
    ) -> LocalBoxFuture<'a, Result<(), CommandFault>> {
        Box::pin(async move { Err(declined(pod, "RabbitMQ nodes have no master")) })
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use axum::routing::get;
    use axum::{Json, Router};
    use http::StatusCode;
    use serde_json::{Value, json};

    use super::*;

    /// Observes a ready node whose queues all seem to have spare replicas, and whose own quorum check gives this response.
    async fn observed(status: StatusCode, check: Value) -> Result<Vec<String>, RequestFailure> {
        let (names, _) = NodeNames::parse("rabbit@shop-0.shop").unwrap();
        let nodes = json!([{"name": names.node(0), "running": true}]);
        let routes = Router::new()
            .route("/api/nodes", get(Json(nodes)))
            .route("/api/queues", get(Json(json!([]))))
            .route(
                "/api/health/checks/node-is-quorum-critical",
                get((status, Json(check))),
            );
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        tokio::spawn(async { axum::serve(listener, routes).await });
        let client = Client::new("admin", "secret".into(), Duration::from_secs(30)).unwrap();
        let mut group = ReplicationGroup::new("", GroupKind::Voters, [names.pod(0)]);
        group.members[0].is_ready = true;
        read(&client, &names, &mut group, |_| address.to_string()).await?;
        Ok(group.members.remove(0).sole_copies)
    }

    #[tokio::test]
    async fn only_a_passed_quorum_check_makes_a_node_dispensable() {
        assert!(
            observed(StatusCode::OK, json!({}))
                .await
                .unwrap()
                .is_empty()
        );
        let critical = json!({"queues": [{"readable_name": "orders"}]});
        assert_eq!(
            observed(StatusCode::SERVICE_UNAVAILABLE, critical)
                .await
                .unwrap(),
            ["orders"]
        );
        for status in [
            StatusCode::INTERNAL_SERVER_ERROR,
            StatusCode::SERVICE_UNAVAILABLE,
        ] {
            assert_eq!(
                observed(status, json!({})).await.unwrap_err().object,
                "shop-0"
            );
        }
    }

    #[test]
    fn a_node_is_needed_by_its_classic_queues_and_by_queues_without_a_spare_replica() {
        for (queue, expected) in [
            (json!({"type": "classic"}), true),
            (json!({"type": "quorum", "members": ""}), true),
            (
                json!({"type": "classic", "node": "a", "durable": true}),
                true,
            ),
            (
                json!({"type": "classic", "node": "b", "durable": true}),
                false,
            ),
            (
                json!({"type": "classic", "node": "a", "durable": true, "exclusive": true}),
                false,
            ),
            (
                json!({"type": "quorum", "members": ["a"], "online": ["a"]}),
                true,
            ),
            (
                json!({"type": "quorum", "members": ["a", "b", "c"], "online": ["a", "b"]}),
                true,
            ),
            (
                json!({"type": "stream", "members": ["a", "b", "c"], "online": ["b", "c"]}),
                false,
            ),
        ] {
            assert_eq!(
                depends_on(
                    &serde_json::from_value(queue.clone()).unwrap(),
                    &"a".to_owned()
                ),
                expected,
                "{queue}"
            );
        }
    }
}
