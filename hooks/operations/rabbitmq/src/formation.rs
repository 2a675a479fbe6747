//! Decides whether a pod's server may start, and whether it founds, joins or resumes a cluster.
//!
//! Silence is never evidence: founding needs a response from every pod, and joining needs one from a majority of the members.

use std::collections::BTreeMap;

use crate::Names;
use crate::agent::{Mode, Record, Report, Role, Server};

/// What an agent knows when it decides.
#[derive(Clone, Copy, Debug)]
pub struct Situation<'a> {
    /// The names of the release.
    pub names: &'a Names,
    /// The ordinal of this pod.
    pub ordinal: u32,
    /// The desired number of nodes.
    pub replicas: u32,
    /// This pod's state.
    pub own: &'a Report,
    /// The other agents that responded, by ordinal.
    pub peers: &'a BTreeMap<u32, Report>,
}

/// What an agent does next.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Decision {
    /// Keep the server stopped, for this reason.
    Hold(String),
    /// Run the server without clients, for this reason.
    Run(&'static str),
    /// Run the server and let clients in once it listens.
    Serve,
    /// Store this role.
    Become(Role),
    /// Once the server has stopped, move any data aside, adopt the mounted cookie, store this record and start.
    Initialize(Record),
    /// Once the server has stopped, adopt any ordered cookie and clear [`Record::restart`].
    Restart,
}

impl Situation<'_> {
    /// Makes the decision.
    #[must_use]
    pub fn decide(&self) -> Decision {
        match self.own.record.role {
            _ if self.own.record.restart => Decision::Restart,
            Role::Blank | Role::Removed => self.without_data(),
            Role::Founding => self.founding(),
            Role::Joining => self.joining(),
            Role::Member => self.member(),
        }
    }

    fn node(&self) -> String {
        self.names.node(self.ordinal)
    }

    fn established(&self) -> impl Iterator<Item = (&Report, &Server)> {
        self.peers
            .values()
            .filter_map(|peer| Some((peer, peer.established()?)))
    }

    fn is_listed(&self) -> bool {
        let node = self.node();
        self.established().any(|(_, server)| server.lists(&node))
    }

    fn is_barred(&self) -> bool {
        self.established().any(|(peer, _)| {
            peer.record
                .join_limit
                .is_some_and(|limit| self.ordinal >= limit)
        })
    }

    fn silent_peer(&self) -> Option<u32> {
        (0..self.replicas).find(|other| *other != self.ordinal && !self.peers.contains_key(other))
    }

    /// A member of a cluster in which a majority confirms that this node is not a member.
    fn cluster_without_this_node(&self) -> Option<&Report> {
        let (peer, _) = self.established().find(|(_, server)| {
            let confirming = self
                .established()
                .filter(|(other, _)| server.lists(&other.record.node));
            2 * confirming.count() > server.members.len()
        })?;
        (!self.is_listed()).then_some(peer)
    }

    fn without_data(&self) -> Decision {
        let hold = |why: &str| Decision::Hold(why.to_owned());
        let initialize = |role, cluster: &str, members| {
            Decision::Initialize(Record {
                volume: self.own.record.volume.clone(),
                role,
                node: self.node(),
                cluster: cluster.to_owned(),
                members,
                ..Record::default()
            })
        };
        if self.is_listed() {
            return hold(
                "this node has lost its data but is still a cluster member; \
                 run `helm upgrade` or enable selfHealing to replace it",
            );
        }
        if self.is_barred() {
            return hold("a scale-in has removed this node");
        }
        if let Some(peer) = self.cluster_without_this_node() {
            if peer.cookie != self.own.secret_cookie {
                return hold(
                    "the cookie in the Secret differs from the cluster's; \
                     restore it, or run `helm upgrade` with cookie.allowRotation=true",
                );
            }
            let members = self
                .established()
                .map(|(peer, _)| peer.record.node.clone())
                .collect();
            return initialize(Role::Joining, &peer.record.cluster, members);
        }
        if self.peers.values().any(Report::has_data) {
            return hold("waiting for a majority of the cluster to run");
        }
        match self.silent_peer() {
            Some(other) => Decision::Hold(format!(
                "waiting for pod {}, which may hold an existing cluster",
                self.names.pod(other)
            )),
            None if self.ordinal == 0 => {
                initialize(Role::Founding, &self.own.record.volume, Vec::new())
            }
            None => hold("waiting for the first pod to create the cluster"),
        }
    }

    fn founding(&self) -> Decision {
        match &self.own.server {
            Some(server) if 2 * server.members.len() > self.replicas as usize => {
                Decision::Become(Role::Member)
            }
            _ => Decision::Run("creating the cluster; waiting for a majority to join"),
        }
    }

    fn joining(&self) -> Decision {
        let has_failed = match &self.own.server {
            // Peer discovery selects the node itself if its only peer restarted after it.
            Some(server) if server.members.len() == 1 => true,
            Some(_) if self.is_listed() => return Decision::Become(Role::Member),
            Some(_) => self.is_barred(),
            None => {
                let is_origin =
                    |peer: &Report| matches!(peer.record.role, Role::Founding | Role::Member);
                let is_cluster_gone =
                    self.silent_peer().is_none() && !self.peers.values().any(is_origin);
                let is_interrupted = !self.own.is_started || self.is_barred();
                is_cluster_gone || (is_interrupted && self.cluster_without_this_node().is_some())
            }
        };
        if has_failed {
            Decision::Become(Role::Removed)
        } else {
            Decision::Run("joining the cluster")
        }
    }

    fn member(&self) -> Decision {
        let record = &self.own.record;
        if record.node != self.node() {
            return Decision::Hold(format!(
                "the volume belongs to node {}, which cannot be renamed; \
                 restore the release name, namespace and clusterDomain, or delete the PVC and the pod",
                record.node
            ));
        }
        // The peers' reports may predate this node's join.
        let is_clustered = self
            .own
            .server
            .as_ref()
            .is_some_and(|server| server.members.len() > 1 && server.has_majority());
        if !is_clustered && let Some(peer) = self.cluster_without_this_node() {
            if peer.record.cluster == record.cluster {
                return Decision::Become(Role::Removed);
            }
            if 2 * self.established().count() > self.replicas as usize {
                return Decision::Hold(
                    "the volume holds the data of another cluster, which joining would erase; \
                     delete the PVC and the pod to join with an empty volume"
                        .to_owned(),
                );
            }
        }
        match record.mode {
            Mode::Normal => Decision::Serve,
            Mode::Leaving => Decision::Run("a scale-in is removing this node"),
            Mode::Recovering => Decision::Run("a forced recovery is in progress"),
        }
    }
}
