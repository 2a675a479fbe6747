//! Matches the addresses that releases connect to with the releases behind them.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use super::site::{LinkKind, RemoteAddress, Role, Site};
use super::switchover::Switchover;
use crate::doctor::finding::Finding;

/// A release, or an address that belongs to none of the queried releases.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "SiteNode")]
pub struct Node {
    /// `CLUSTER/NAMESPACE/RELEASE`, or the address.
    pub label: String,
    /// Cluster name. This and the next fields are empty for an address.
    pub cluster: String,
    /// Release namespace.
    pub namespace: String,
    /// Name prefix of the release's objects.
    pub full_name: String,
    /// Chart name.
    pub chart: String,
    /// Role in a Redis pair.
    pub role: Role,
}

/// What has not reached the follower yet.
#[derive(Clone, Copy, Debug, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Lag {
    /// Bytes of the replication stream that the primary's slowest standby has not acknowledged.
    Bytes(u64),
    /// Messages that wait at the upstream.
    Messages(u64),
}

/// A connection from one site to another.
#[derive(Clone, Debug, JsonSchema, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "SiteLink")]
pub struct Link {
    /// What it does.
    pub kind: LinkKind,
    /// Index of the node that connects, such as a standby.
    pub from: usize,
    /// Index of the node that it connects to, such as a primary.
    pub to: usize,
    /// Whether it works; null if no server could tell.
    pub is_up: Option<bool>,
    /// The lag; null if it is unknown, or if the link carries no data.
    pub lag: Option<Lag>,
    /// For a Redis Cluster standby, the age of its data in seconds, including its delay.
    #[serde(skip_serializing_if = "Option::is_none")]
    lag_seconds: Option<u64>,
}

/// Sites that belong together.
#[derive(Clone, Debug, Default, JsonSchema, PartialEq, Serialize)]
#[schemars(rename = "SiteGroup")]
pub struct Group {
    /// The releases, followed by the unknown addresses.
    pub nodes: Vec<Node>,
    /// The links between them.
    pub links: Vec<Link>,
    /// What is wrong, worst first.
    pub findings: Vec<Finding>,
    /// One plan for each Redis standby.
    pub switchovers: Vec<Switchover>,
}

impl fmt::Display for Group {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = |node: &Node| match node.role {
            Role::None => node.label.clone(),
            role => format!("{} ({role:?})", node.label),
        };
        let names: Vec<_> = self.nodes.iter().map(name).collect();
        writeln!(formatter, "sites: {}", names.join(", "))?;
        for link in &self.links {
            let state = link
                .is_up
                .map_or("state unknown", |is_up| if is_up { "up" } else { "down" });
            let lag = match link.lag {
                Some(Lag::Bytes(count)) => format!(", lag {count} bytes"),
                Some(Lag::Messages(count)) => format!(", lag {count} messages"),
                None => link
                    .lag_seconds
                    .map(|count| format!(", lag {count} s"))
                    .unwrap_or_default(),
            };
            let (from, to) = (&self.nodes[link.from].label, &self.nodes[link.to].label);
            writeln!(formatter, "  {from} -> {to}: {:?}, {state}{lag}", link.kind)?;
        }
        for finding in &self.findings {
            write!(formatter, "\n{finding}")?;
        }
        self.switchovers
            .iter()
            .try_for_each(|plan| write!(formatter, "\n{plan}"))
    }
}

/// Returns the index of the site that the address `peer` leads to. A DNS name may not identify a
/// site, so Redis sites are also matched by replication ID, which a standby shares with its
/// primary.
fn target(sites: &[&Site], from: &Site, peer: &RemoteAddress) -> Option<usize> {
    let others = || {
        sites
            .iter()
            .enumerate()
            .filter(|(_, site)| !std::ptr::eq(**site, from))
    };
    // Private addresses can repeat between data centers, so a shared replication ID takes
    // precedence.
    let by_both =
        others().find(|(_, site)| site.listens_at(peer, from) && site.shares_history(from));
    let by_history = || {
        let related = others().filter(|(_, site)| site.shares_history(from));
        let current = |site: &Site| {
            site.replication
                .as_ref()
                .and_then(|it| it.histories.first().cloned())
        };
        let is_primary = |site: &Site| site.role != Role::Standby;
        // Skip standbys that connect to the same address as `from`. They share its replication ID,
        // but only because both replicate from the same unknown primary.
        let candidates = related.filter(|(_, site)| {
            is_primary(site) || site.upstream().map(RemoteAddress::address) != Some(peer.address())
        });
        candidates.max_by_key(|(_, site)| (is_primary(site), current(site) == current(from)))
    };
    let by_address = || others().find(|(_, site)| site.listens_at(peer, from));
    let found = by_both.or_else(|| {
        if peer.is_up == Some(true) {
            by_history().or_else(by_address)
        } else {
            by_address().or_else(by_history)
        }
    });
    found.map(|(index, _)| index)
}

/// Whether there is evidence that two Redis releases are, or were, a pair.
pub(super) fn are_paired(one: &Site, other: &Site) -> bool {
    let followed = |one: &Site, other: &Site| {
        one.former_primary
            .as_ref()
            .is_some_and(|peer| other.listens_at(peer, one))
    };
    one.shares_history(other)
        || (one.role == Role::Primary
            && other.role == Role::Primary
            && (followed(one, other) || followed(other, one)))
}

/// Groups the sites that are linked to each other. Returns each group with its sites, in the order
/// of `Group::nodes`.
pub(super) fn groups(sites: &[Site]) -> Vec<(Vec<&Site>, Group)> {
    let all: Vec<_> = sites.iter().collect();
    let mut group_of: Vec<_> = (0..all.len()).collect();
    let mut is_followed = vec![false; all.len()];
    let mut join = |one: usize, other: usize| {
        let (old, new) = (group_of[one], group_of[other]);
        group_of
            .iter_mut()
            .filter(|group| **group == old)
            .for_each(|group| *group = new);
    };
    for (index, site) in all.iter().enumerate() {
        for found in site
            .peers
            .iter()
            .filter_map(|peer| target(&all, site, peer))
        {
            is_followed[found] = true;
            join(index, found);
        }
    }
    for (index, site) in all.iter().enumerate() {
        for (earlier, other) in all[..index].iter().enumerate() {
            // Also group two primaries with the same namespace and name. A former primary that
            // restarts after a failover has a new replication ID, so the name is often the only
            // sign that they were a pair.
            let is_namesake = (site.role, other.role) == (Role::Primary, Role::Primary)
                && (&site.namespace, &site.full_name) == (&other.namespace, &other.full_name)
                && !is_followed[index]
                && !is_followed[earlier];
            if is_namesake || are_paired(site, other) {
                join(index, earlier);
            }
        }
    }
    let members = |group| {
        (0..all.len())
            .filter(|index| group_of[*index] == group)
            .map(|index| all[index])
            .collect::<Vec<_>>()
    };
    let groups = (0..all.len()).map(members);
    let linked = groups
        .filter(|members| members.len() > 1 || members.iter().any(|site| !site.peers.is_empty()));
    linked
        .map(|members| (members.clone(), build_group(&members)))
        .collect()
}

fn build_group(members: &[&Site]) -> Group {
    let mut group = Group::default();
    group.nodes.extend(members.iter().map(|site| Node {
        label: site.label(),
        cluster: site.cluster.clone(),
        namespace: site.namespace.clone(),
        full_name: site.full_name.clone(),
        chart: site.chart.clone(),
        role: site.role,
    }));
    for (from, site) in members.iter().enumerate() {
        for peer in &site.peers {
            let to = target(members, site, peer).unwrap_or_else(|| {
                let label = peer.address();
                group
                    .nodes
                    .iter()
                    .position(|node| node.label == label)
                    .unwrap_or_else(|| {
                        group.nodes.push(Node {
                            label,
                            ..Node::default()
                        });
                        group.nodes.len() - 1
                    })
            });
            let (is_up, lag) = members
                .get(to)
                .map_or((peer.is_up, None), |other| state(site, peer, other));
            group.links.push(Link {
                kind: peer.kind,
                from,
                to,
                is_up,
                lag,
                lag_seconds: site.recordings.as_ref().and_then(|it| it.lag_seconds),
            });
        }
    }
    group
}

/// Whether a link works, and its lag, from what both ends report.
fn state(site: &Site, peer: &RemoteAddress, other: &Site) -> (Option<bool>, Option<Lag>) {
    let own = || {
        other
            .followers
            .iter()
            .flatten()
            .filter(|follower| follower.identity == site.identity)
    };
    let is_connected = own()
        .map(|follower| follower.is_connected)
        .reduce(|all, one| all && one);
    match peer.kind {
        LinkKind::Replication => {
            let bytes = other.replication.as_ref().and_then(|it| it.unacknowledged);
            (
                peer.is_up,
                bytes.filter(|_| peer.is_up == Some(true)).map(Lag::Bytes),
            )
        }
        LinkKind::NameServer => (
            other.followers.as_ref().map(|_| is_connected == Some(true)),
            None,
        ),
        LinkKind::Federation => {
            let waiting = own()
                .filter_map(|follower| follower.waiting_messages)
                .reduce(u64::saturating_add);
            (peer.is_up.or(is_connected), waiting.map(Lag::Messages))
        }
        LinkKind::Shovel => (peer.is_up, None),
    }
}
