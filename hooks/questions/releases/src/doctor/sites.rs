//! Links between releases at different sites: Redis standbys, shared RocketMQ name servers, and RabbitMQ federation and shovels.
//!
//! [`survey`] reads one cluster. [`connect`] joins the surveys without I/O, so that no request needs the tokens of two clusters.

mod addresses;
mod graph;
pub(super) mod links;
mod pairs;
pub(super) mod rabbitmq;
mod read;
mod recordings;
pub(super) mod redis;
pub(super) mod rocketmq;
mod site;
mod switchover;
#[cfg(test)]
mod tests;

pub use self::graph::{Group, Lag, Link, Node};
pub use self::read::{ClusterSites, survey};
pub use self::site::{LinkKind, Role, Site};
pub use self::switchover::{Step, Switchover};

/// Groups the sites that are linked, and adds findings and switchover plans to each group.
#[must_use]
pub fn connect(sites: &[Site]) -> Vec<Group> {
    let groups = graph::groups(sites).into_iter();
    let judged = groups.map(|(members, mut group)| {
        pairs::add_findings(&members, &mut group);
        group
    });
    judged.collect()
}
