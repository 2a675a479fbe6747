//! Describes the nodes as one group of voters, each with the queues that depend on it.

use futures::future::{LocalBoxFuture, select_ok};
use midships_client_rabbitmq::{Client, Queue};
use midships_engine::step::Unanswered;
use midships_engine::world::CommandFault;
use midships_model::rabbitmq::MANAGEMENT_PORT;
use midships_operations_members::{Group, Kind, Order};
use midships_operations_rabbitmq::Names;

use crate::engine::members::{Servers, declined};

/// The nodes of a RabbitMQ release.
pub struct RabbitmqMembers {
    pub names: Names,
    pub replicas: u32,
    pub client: Client,
}

/// Whether a queue would lose its only copy or its quorum with a node's volume.
fn depends_on(queue: &Queue, node: &String) -> bool {
    if !queue.is_replicated() {
        return queue.node == *node && queue.durable && !queue.exclusive;
    }
    let others = queue.online.iter().filter(|member| *member != node).count();
    queue.members.contains(node) && others * 2 <= queue.members.len()
}

impl Servers for RabbitmqMembers {
    fn groups(&self) -> Vec<Group> {
        vec![Group::new(
            "the nodes",
            Kind::Voters,
            (0..self.replicas).map(|ordinal| self.names.pod(ordinal)),
        )]
    }

    fn observe<'a>(&'a self, group: &'a mut Group) -> LocalBoxFuture<'a, Result<(), Unanswered>> {
        Box::pin(async move {
            let requests = (0..self.replicas).map(|ordinal| {
                let address = self.names.address(ordinal, MANAGEMENT_PORT);
                Box::pin(async move {
                    futures::try_join!(
                        self.client.nodes(&address),
                        self.client.queue_placement(&address)
                    )
                })
            });
            let unanswered = |error| Unanswered {
                object: "the nodes".to_owned(),
                why: format!("{error}"),
            };
            let ((nodes, mut queues), _) = select_ok(requests).await.map_err(unanswered)?;
            let is_running =
                |name: &String| nodes.iter().any(|node| node.name == *name && node.running);
            for queue in &mut queues {
                queue.online.retain(is_running);
            }
            for (member, node) in group
                .members
                .iter_mut()
                .zip((0..).map(|ordinal| self.names.node(ordinal)))
            {
                member.is_ready &= is_running(&node);
                let dependent = queues.iter().filter(|queue| depends_on(queue, &node));
                member.sole_copies = dependent
                    .map(|queue| format!("{:?} in vhost {:?}", queue.name, queue.vhost))
                    .collect();
            }
            // A replica that is online may still be catching up, which only the node itself reports.
            for (member, ordinal) in group.members.iter_mut().zip(0..) {
                if member.is_ready && member.sole_copies.is_empty() {
                    let address = self.names.address(ordinal, MANAGEMENT_PORT);
                    let critical = self.client.quorum_critical(&address).await;
                    member.sole_copies = critical.unwrap_or_default();
                }
            }
            Ok(())
        })
    }

    fn order<'a>(&'a self, pod: &'a str, _: Order) -> LocalBoxFuture<'a, Result<(), CommandFault>> {
        Box::pin(async move { Err(declined(pod, "RabbitMQ nodes have no master")) })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_node_is_needed_by_its_classic_queues_and_by_queues_without_a_spare_replica() {
        for (queue, expected) in [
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
