//! Cluster status from every node's own point of view. One node's view cannot reveal a split cluster.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::{join_all, try_join};
use midships_answers::{
    Column, NOTHING, Problem, ProblemKind, QueryResult, or_nothing, table_with_optional,
    with_problems,
};
use midships_client_rabbitmq::{Client, Node, Overview};
use serde::Serialize;

use crate::scope::{Endpoint, TargetNodes, join_short_names, short_name};

/// The members of a cluster and their health.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    /// The cluster name, if any node responded.
    pub cluster_name: Option<String>,
    /// Every member that any node lists, sorted by name.
    pub nodes: Vec<ClusterMember>,
    /// Empty if all nodes respond, agree on the members and report no partition or alarm.
    pub problems: Vec<Problem>,
}

/// A cluster member.
#[derive(Clone, Debug, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterMember {
    /// The node name.
    pub name: String,
    /// `running`, `maintenance`, `down`, or `unreachable` if only its peers report it as running.
    pub state: &'static str,
    /// Its RabbitMQ version.
    pub version: Option<String>,
    /// Active alarms: `memory` and `disk`.
    pub alarms: Vec<&'static str>,
    /// Memory in use.
    pub used_memory_bytes: Option<u64>,
    /// The memory watermark.
    pub memory_limit_bytes: Option<u64>,
    /// Free disk space.
    pub free_disk_bytes: Option<u64>,
    /// Time since it started.
    pub uptime_seconds: Option<u64>,
    /// The members that this node lists. Empty if it did not respond.
    pub members: Vec<String>,
    /// The cluster members that this node reports as running.
    pub running_members: Vec<String>,
    /// The members from which it is partitioned.
    pub partitions: Vec<String>,
}

/// One node's view of itself and of the cluster's members.
struct NodeResponse {
    overview: Overview,
    nodes: Vec<Node>,
}

/// The responses and failures of the nodes that have been queried so far.
#[derive(Default)]
struct NodeResponses {
    /// Each node's response, by the name of that node.
    views: BTreeMap<String, NodeResponse>,
    problems: Vec<Problem>,
}

impl NodeResponses {
    async fn ask(&mut self, client: &Client, endpoints: &[Endpoint]) {
        let requests = endpoints.iter().map(|Endpoint { address, .. }| {
            try_join(client.overview(address), client.nodes(address))
        });
        for (endpoint, response) in endpoints.iter().zip(join_all(requests).await) {
            let why = match response {
                Ok((overview, nodes)) if nodes.iter().any(|node| node.name == overview.node) => {
                    self.views
                        .insert(overview.node.clone(), NodeResponse { overview, nodes });
                    continue;
                }
                Ok(_) => "does not list itself as a cluster member".to_owned(),
                Err(error) if error.status() == Some(401) => {
                    let why = format!(
                        "rejected the login ({error}); use a user with the `monitoring` tag"
                    );
                    self.problems.push(
                        Problem::new(&endpoint.name, why).of_kind(ProblemKind::LoginRejected),
                    );
                    continue;
                }
                Err(error) => format!("could not be queried: {error}"),
            };
            self.problems.push(Problem::new(&endpoint.name, why));
        }
    }

    fn reports(&self) -> impl Iterator<Item = &Node> {
        self.views.values().flat_map(|view| &view.nodes)
    }

    fn names(&self) -> BTreeSet<&String> {
        self.reports().map(|node| &node.name).collect()
    }

    /// The endpoints of the cluster members that have not been queried yet. Each is assumed to use
    /// the same management port as the first endpoint.
    fn discovered(&self, asked: &[Endpoint]) -> Vec<Endpoint> {
        let missing = self
            .names()
            .into_iter()
            .filter(|name| !self.views.contains_key(*name));
        missing
            .filter_map(|name| {
                let (_, port) = asked.first()?.address.rsplit_once(':')?;
                let (_, host) = name.split_once('@')?;
                Some(Endpoint {
                    name: short_name(name).to_owned(),
                    address: format!("{host}:{port}"),
                })
            })
            .filter(|found| asked.iter().all(|known| known.address != found.address))
            .collect()
    }

    fn member(&self, name: &str) -> Option<ClusterMember> {
        let view = self.views.get(name);
        let own = view.map_or(&[][..], |view| &view.nodes);
        let from_peers = self
            .reports()
            .filter(|node| node.name == name)
            .max_by_key(|node| node.running);
        let node = own.iter().find(|node| node.name == name).or(from_peers)?;
        let names = |include: fn(&Node) -> bool| {
            let mut names: Vec<_> = own
                .iter()
                .filter(|node| include(node))
                .map(|node| node.name.clone())
                .collect();
            names.sort();
            names
        };
        let alarms = [(node.mem_alarm, "memory"), (node.disk_free_alarm, "disk")];
        Some(ClusterMember {
            name: name.to_owned(),
            state: match view {
                _ if !node.running => "down",
                // Check for maintenance mode before `unreachable`, because that mode can also
                // suspend the node's management listener.
                _ if node.being_drained => "maintenance",
                None => "unreachable",
                Some(_) => "running",
            },
            version: view.map(|view| view.overview.rabbitmq_version.clone()),
            alarms: alarms
                .into_iter()
                .filter_map(|(is_set, alarm)| is_set.then_some(alarm))
                .collect(),
            used_memory_bytes: node.mem_used,
            memory_limit_bytes: node.mem_limit,
            free_disk_bytes: node.disk_free,
            uptime_seconds: node.uptime.map(|milliseconds| milliseconds / 1000),
            members: names(|_| true),
            running_members: names(|node| node.running),
            partitions: node.partitions.clone(),
        })
    }

    fn into_status(self, expected_members: Option<usize>) -> Status {
        let nodes: Vec<_> = self
            .names()
            .into_iter()
            .filter_map(|name| self.member(name))
            .collect();
        let mut problems = self.problems;
        let lists: BTreeSet<_> = nodes
            .iter()
            .map(|node| &node.members)
            .filter(|members| !members.is_empty())
            .collect();
        if lists.len() > 1 {
            let lists: Vec<_> = lists.into_iter().map(join_short_names).collect();
            let why = format!(
                "is split: nodes list different members: [{}]",
                lists.join("] and [")
            );
            problems.push(Problem::new("cluster", why).of_kind(ProblemKind::Split));
        }
        if let Some(expected) = expected_members
            && !nodes.is_empty()
            && nodes.len() != expected
        {
            let why = format!("has {} members, but `replicas` is {expected}", nodes.len());
            problems.push(Problem::new("cluster", why));
        }
        for node in &nodes {
            problems.extend(node.faults(&nodes));
        }
        Status {
            cluster_name: self
                .views
                .into_values()
                .next()
                .map(|view| view.overview.cluster_name),
            nodes,
            problems,
        }
    }
}

impl ClusterMember {
    fn faults(&self, all: &[Self]) -> Vec<Problem> {
        let state = match self.state {
            "down" => Some("is down"),
            "maintenance" => Some("is in maintenance mode and accepts no clients"),
            "unreachable" => {
                Some("is running according to its peers, but was not reached directly")
            }
            _ => None,
        };
        let mut faults = Vec::from_iter(state.map(str::to_owned));
        faults.extend(
            self.alarms
                .iter()
                .map(|alarm| format!("has a {alarm} alarm, which blocks publishers")),
        );
        // With the Khepri metadata store, RabbitMQ reports no partitions. A partition then shows as a running member
        // that this node sees as down.
        let cut_off: BTreeSet<_> = all
            .iter()
            .filter(|peer| peer.state != "down")
            .map(|peer| &peer.name)
            .filter(|peer| self.members.contains(peer) && !self.running_members.contains(peer))
            .chain(&self.partitions)
            .collect();
        let problem = |why| Problem::new(short_name(&self.name), why);
        let partition = (!cut_off.is_empty()).then(|| {
            problem(format!("is partitioned from {}", join_short_names(cut_off)))
                .of_kind(ProblemKind::Partitioned)
        });
        faults.into_iter().map(problem).chain(partition).collect()
    }

    fn row(&self) -> [String; 9] {
        let mebibytes = |bytes: Option<u64>| or_nothing(bytes.map(|bytes| bytes >> 20));
        let seen = format!("{}/{}", self.running_members.len(), self.members.len());
        [
            short_name(&self.name).to_owned(),
            self.state.to_owned(),
            or_nothing(self.version.as_ref()),
            or_nothing((!self.members.is_empty()).then_some(seen)),
            if self.alarms.is_empty() {
                NOTHING.to_owned()
            } else {
                self.alarms.join(",")
            },
            mebibytes(self.used_memory_bytes),
            mebibytes(self.memory_limit_bytes),
            mebibytes(self.free_disk_bytes),
            or_nothing(self.uptime_seconds),
        ]
    }
}

impl Status {
    /// Queries all nodes concurrently and compares their responses.
    pub async fn ask(client: &Client, scope: &TargetNodes) -> Self {
        let mut poll = NodeResponses::default();
        poll.ask(client, &scope.endpoints).await;
        if scope.discover {
            let others = poll.discovered(&scope.endpoints);
            poll.ask(client, &others).await;
        }
        poll.into_status(scope.expected_members)
    }
}

impl QueryResult for Status {
    fn text(&self) -> String {
        let columns = [
            Column::Text("NODE"),
            Column::Text("STATE"),
            Column::Text("VERSION"),
            Column::Number("MEMBERS UP"),
            Column::Text("ALARMS"),
            Column::Number("MEMORY MiB"),
            Column::Number("LIMIT MiB"),
            Column::Number("DISK FREE MiB"),
            Column::Number("UPTIME s"),
        ];
        let rows: Vec<_> = self.nodes.iter().map(ClusterMember::row).collect();
        with_problems(
            table_with_optional(columns, &rows, &["VERSION", "UPTIME s"]),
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

    /// Each view is a responding node and its members. An uppercase member is seen as down.
    fn poll(views: &[(char, &str)]) -> NodeResponses {
        let name = |letter: char| format!("r@{}", letter.to_ascii_lowercase());
        let mut poll = NodeResponses::default();
        for (node, members) in views {
            let nodes = members.chars().map(|member| Node {
                name: name(member),
                running: member.is_lowercase(),
                ..Node::default()
            });
            poll.views.insert(
                name(*node),
                NodeResponse {
                    overview: Overview::default(),
                    nodes: nodes.collect(),
                },
            );
        }
        poll
    }

    fn problems(poll: NodeResponses) -> Vec<String> {
        poll.into_status(Some(3))
            .problems
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    #[test]
    fn member_order_does_not_matter() {
        assert!(problems(poll(&[('a', "abc"), ('b', "cba"), ('c', "bca")])).is_empty());
    }

    #[test]
    fn a_split_is_found_although_each_side_looks_healthy() {
        assert_eq!(
            problems(poll(&[('a', "a"), ('b', "bc"), ('c', "bc")])),
            ["cluster is split: nodes list different members: [r@a] and [r@b, r@c]"]
        );
    }

    #[test]
    fn a_stopped_node_is_not_a_partition() {
        assert_eq!(
            problems(poll(&[('a', "abC"), ('b', "abC")])),
            ["r@c is down"]
        );
        assert_eq!(
            problems(poll(&[('a', "abC"), ('b', "abc"), ('c', "Abc")])),
            ["r@a is partitioned from r@c", "r@c is partitioned from r@a"]
        );
    }

    #[test]
    fn alarms_maintenance_and_missing_members_are_problems() {
        let mut poll = poll(&[('a', "ab")]);
        let node = &mut poll.views.get_mut("r@a").unwrap().nodes[0];
        (node.disk_free_alarm, node.being_drained) = (true, true);
        assert_eq!(
            problems(poll),
            [
                "cluster has 2 members, but `replicas` is 3",
                "r@a is in maintenance mode and accepts no clients",
                "r@a has a disk alarm, which blocks publishers",
                "r@b is running according to its peers, but was not reached directly",
            ]
        );
    }

    #[test]
    fn only_members_that_were_not_contacted_are_discovered() {
        let asked = TargetNodes::from_addresses(&["service:1234".to_owned(), "b:1234".to_owned()]);
        let found = poll(&[('a', "abc")]).discovered(&asked.endpoints);
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].address, "c:1234");
    }
}
