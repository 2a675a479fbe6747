//! Queues and streams with their depth, consumers and replicas.

use futures::future::select_ok;
use midships_answers::{
    Column, Problem, ProblemKind, QueryResult, or_nothing, table_with_optional, with_problems,
};
use midships_client_rabbitmq::{self as client, Client, Node, QueueType};
use serde::Serialize;

use crate::scope::{Endpoint, TargetNodes, join_short_names, short_name};

/// The virtual host, name and limit that restrict a queue listing.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Filter {
    /// Lists only the queues of this virtual host.
    pub vhost: Option<String>,
    /// Lists only the queues with this name.
    pub queue: Option<String>,
    /// Stop, and report a problem, once this many queues have been read.
    pub limit: Option<usize>,
}

/// The queues of a cluster.
#[derive(Clone, Debug, Default, Eq, PartialEq, Serialize)]
pub struct Queues {
    /// The matching queues, sorted by virtual host and name.
    pub queues: Vec<Queue>,
    /// The page to continue with, if the limit was reached.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next: Option<u32>,
    /// Failed requests, unavailable queues and offline replicas.
    pub problems: Vec<Problem>,
}

/// A queue or stream. Counts lag by a few seconds, and are absent for a queue that is new or down.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Queue {
    /// The name of the queue's virtual host.
    pub vhost: String,
    /// The queue's name, which is unique within its virtual host.
    pub name: String,
    /// The queue type, such as classic, quorum or stream.
    #[serde(rename = "type")]
    pub kind: QueueType,
    /// For example `running`, `minority` or `down`.
    pub state: String,
    /// Ready and unacknowledged messages.
    pub messages: Option<u64>,
    /// Messages that await delivery.
    pub messages_ready: Option<u64>,
    /// Delivered messages that await acknowledgement.
    pub messages_unacknowledged: Option<u64>,
    /// The number of consumers.
    pub consumers: Option<u64>,
    /// The node of its leader, or its only node.
    pub leader: String,
    /// The nodes with a replica. Empty for a classic queue.
    pub members: Vec<String>,
    /// The nodes in `members` that are running.
    pub online: Vec<String>,
    /// Whether it survives a restart.
    pub durable: bool,
}

impl From<client::Queue> for Queue {
    fn from(queue: client::Queue) -> Self {
        Self {
            vhost: queue.vhost,
            name: queue.name,
            kind: queue.kind,
            state: queue.state,
            messages: queue.messages,
            messages_ready: queue.messages_ready,
            messages_unacknowledged: queue.messages_unacknowledged,
            consumers: queue.consumers,
            leader: queue.node,
            members: queue.members,
            online: queue.online,
            durable: queue.durable,
        }
    }
}

impl Queue {
    /// Removes stopped nodes from the queue's online replicas, because RabbitMQ's queue statistics
    /// can still list them.
    fn without_stopped(mut self, nodes: &[Node]) -> Self {
        self.online
            .retain(|name| nodes.iter().any(|node| node.running && node.name == *name));
        self
    }

    fn problem(&self) -> Option<Problem> {
        let offline = join_short_names(
            self.members
                .iter()
                .filter(|member| !self.online.contains(member)),
        );
        let mut kind = None;
        let why = match self.state.as_str() {
            state @ ("down" | "crashed" | "stopped" | "minority") => {
                format!("is unavailable (state `{state}`)")
            }
            _ if offline.is_empty() => return None,
            _ if self.online.len() * 2 <= self.members.len() => {
                format!("has no quorum; offline replicas: {offline}")
            }
            _ => {
                kind = Some(ProblemKind::OfflineReplicas);
                format!("has offline replicas: {offline}")
            }
        };
        Some(
            Problem::new(
                format!(
                    "queue {} in vhost {}",
                    self.name.escape_debug(),
                    self.vhost.escape_debug()
                ),
                why,
            )
            .of_kind(kind),
        )
    }

    fn row(&self) -> [String; 9] {
        let replicas = format!("{}/{}", self.online.len(), self.members.len());
        [
            // Any client can put terminal control characters in a name.
            self.vhost.escape_debug().to_string(),
            self.name.escape_debug().to_string(),
            format!("{:?}", self.kind).to_lowercase(),
            self.state.clone(),
            or_nothing(self.messages_ready),
            or_nothing(self.messages_unacknowledged),
            or_nothing(self.consumers),
            or_nothing((!self.members.is_empty()).then_some(replicas)),
            short_name(&self.leader).to_owned(),
        ]
    }
}

impl Queues {
    /// Reads the queues, page by page, from the first node that responds.
    pub async fn ask(client: &Client, scope: &TargetNodes, filter: &Filter) -> Self {
        Self::ask_from(client, scope, filter, 1).await
    }

    /// Like [`Queues::ask`], but starts at a later page of the management API.
    pub async fn ask_from(
        client: &Client,
        scope: &TargetNodes,
        filter: &Filter,
        page: u32,
    ) -> Self {
        let mut found = Self::default();
        if let Err(problem) = found.read(client, scope, filter, page).await {
            found.problems.push(problem);
        }
        // A queue that is declared between two page requests shifts the list, so another queue can appear on both pages.
        found
            .queues
            .sort_by(|a, b| (&a.vhost, &a.name).cmp(&(&b.vhost, &b.name)));
        found
            .queues
            .dedup_by(|a, b| (&a.vhost, &a.name) == (&b.vhost, &b.name));
        found
            .problems
            .extend(found.queues.iter().filter_map(Queue::problem));
        found
    }

    async fn read(
        &mut self,
        client: &Client,
        scope: &TargetNodes,
        filter: &Filter,
        first: u32,
    ) -> Result<(), Problem> {
        let (endpoint, nodes) = responsive(client, &scope.endpoints).await?;
        if let Some(vhost) = &filter.vhost {
            require_vhost(client, endpoint, vhost).await?;
        }
        let is_wanted = |queue: &client::Queue| {
            filter
                .vhost
                .as_ref()
                .is_none_or(|vhost| *vhost == queue.vhost)
                && filter.queue.as_ref().is_none_or(|name| *name == queue.name)
        };
        for number in first..u32::MAX {
            let page = client
                .queue_page(&endpoint.address, number)
                .await
                .map_err(|error| failed(endpoint, &error))?;
            self.queues.extend(
                page.items
                    .into_iter()
                    .filter(is_wanted)
                    .map(|queue| Queue::from(queue).without_stopped(&nodes)),
            );
            if number >= page.page_count {
                break;
            }
            if filter.limit.is_some_and(|limit| self.queues.len() >= limit) {
                self.next = Some(number + 1);
                let why = "is truncated; run `midships-hook rabbitmq queues` to see all queues";
                return Err(Problem::new("the list", why));
            }
        }
        match &filter.queue {
            Some(name) if self.queues.is_empty() => {
                Err(Problem::new(format!("queue {name}"), "was not found"))
            }
            _ => Ok(()),
        }
    }
}

/// An entry of a management API listing of which only the name is needed, such as a virtual host.
#[derive(serde::Deserialize)]
struct NamedEntry {
    name: String,
}

pub(crate) async fn require_vhost(
    client: &Client,
    endpoint: &Endpoint,
    vhost: &str,
) -> Result<(), Problem> {
    let vhosts: Vec<NamedEntry> = client
        .get(&endpoint.address, &["vhosts"], &[("columns", "name")])
        .await
        .map_err(|error| failed(endpoint, &error))?;
    if !vhosts.iter().any(|known| known.name == vhost) {
        return Err(Problem::new(format!("vhost {vhost}"), "was not found"));
    }
    Ok(())
}

/// Returns the first node that responds, and its list of cluster members. All nodes are queried concurrently, so that a
/// node that is down causes no wait for a timeout.
///
/// # Errors
/// When no node responds.
pub async fn responsive<'a>(
    client: &Client,
    endpoints: &'a [Endpoint],
) -> Result<(&'a Endpoint, Vec<Node>), Problem> {
    if endpoints.is_empty() {
        return Err(Problem::new("cluster", "has no node to query"));
    }
    let requests = endpoints.iter().map(|endpoint| {
        Box::pin(async move {
            let nodes = client.nodes(&endpoint.address).await;
            nodes
                .map(|nodes| (endpoint, nodes))
                .map_err(|error| failed(endpoint, &error))
        })
    });
    Ok(select_ok(requests).await?.0)
}

pub(crate) fn failed(endpoint: &Endpoint, error: &client::Error) -> Problem {
    Problem::new(&endpoint.name, format!("could not be queried: {error}"))
}

impl QueryResult for Queues {
    fn text(&self) -> String {
        let columns = [
            Column::Text("VHOST"),
            Column::Text("QUEUE"),
            Column::Text("TYPE"),
            Column::Text("STATE"),
            Column::Number("READY"),
            Column::Number("UNACKED"),
            Column::Number("CONSUMERS"),
            Column::Number("REPLICAS"),
            Column::Text("LEADER"),
        ];
        let rows: Vec<_> = self.queues.iter().map(Queue::row).collect();
        with_problems(
            table_with_optional(columns, &rows, &["LEADER"]),
            &self.problems,
        )
    }

    fn problems(&self) -> &[Problem] {
        &self.problems
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue(state: &str, members: &str, online: &str) -> Queue {
        Queue::from(client::Queue {
            name: "订单\u{1b}[2J".to_owned(),
            state: state.to_owned(),
            members: members.chars().map(String::from).collect(),
            online: online.chars().map(String::from).collect(),
            ..client::Queue::default()
        })
    }

    #[test]
    fn unavailable_queues_and_offline_replicas_are_problems() {
        for (queue, expected) in [
            (queue("running", "", ""), None),
            (queue("running", "abc", "cab"), None),
            (
                queue("running", "abc", "ab"),
                Some("has offline replicas: c"),
            ),
            (
                queue("running", "ab", "a"),
                Some("has no quorum; offline replicas: b"),
            ),
            (queue("down", "", ""), Some("is unavailable (state `down`)")),
        ] {
            assert_eq!(
                queue.problem().map(|problem| problem.why).as_deref(),
                expected
            );
        }
    }

    #[test]
    fn a_replica_on_a_stopped_node_is_offline() {
        let nodes = [("a", true), ("b", false)].map(|(name, running)| Node {
            name: name.to_owned(),
            running,
            ..Node::default()
        });
        let queue = queue("minority", "ab", "ab").without_stopped(&nodes);
        assert_eq!(queue.online, ["a"]);
    }

    #[test]
    fn control_characters_in_names_are_escaped() {
        assert_eq!(queue("running", "", "").row()[1], r"订单\u{1b}[2J");
    }
}
