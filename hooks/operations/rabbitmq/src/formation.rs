//! Decides whether a pod's server may start, and whether it founds, joins or resumes a cluster.
//!
//! No conclusion is drawn from a pod that does not respond. Founding a cluster needs a response
//! from every pod. Joining needs one from a majority of the members, or from all of them if the
//! decision rests on their stored records.

use std::collections::BTreeMap;

use midships_engine::journal::hash;

use crate::NodeNames;
use crate::agent::{AgentReport, MembershipState, NodeMode, ServerView, VolumeRecord};

/// The inputs of an agent's decision.
#[derive(Clone, Copy, Debug)]
pub struct FormationInputs<'a> {
    /// The names of the release.
    pub names: &'a NodeNames,
    /// The ordinal of this pod.
    pub ordinal: u32,
    /// The desired number of nodes.
    pub replicas: u32,
    /// This pod's state.
    pub own: &'a AgentReport,
    /// The other agents that responded, by ordinal.
    pub peers: &'a BTreeMap<u32, AgentReport>,
}

/// The agent's next action.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum FormationDecision {
    /// Keep the server stopped, for this reason.
    Hold(String),
    /// Run the server without clients, for this reason.
    Run(&'static str),
    /// Run the server and let clients in once it listens.
    Serve,
    /// Store this membership state in the record on the data volume.
    Become(MembershipState),
    /// Once the server has stopped, move any data aside, adopt the mounted cookie, store this record and start.
    Initialize(VolumeRecord),
    /// Once the server has stopped, adopt the new Erlang cookie if a hook has requested that, and
    /// clear [`VolumeRecord::restart`].
    Restart,
}

impl FormationInputs<'_> {
    /// Decides the next action from this pod's record and its peers' reports.
    #[must_use]
    pub fn decide(&self) -> FormationDecision {
        match self.own.record.role {
            _ if self.own.record.restart => FormationDecision::Restart,
            MembershipState::Blank | MembershipState::Removed => self.without_data(),
            MembershipState::Founding => self.founding(),
            MembershipState::Joining => self.joining(),
            MembershipState::Member => self.member(),
        }
    }

    fn node(&self) -> String {
        self.names.node(self.ordinal)
    }

    fn established(&self) -> impl Iterator<Item = (&AgentReport, &ServerView)> {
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

    /// An unresponsive pod that may have data of the same cluster as this pod's volume. The last
    /// known members are considered too, even if `replicas` is lower now.
    fn silent_holder(&self) -> Option<u32> {
        let known = self.own.record.members.iter();
        let mut known = known.filter_map(|node| self.names.ordinal(node));
        self.silent_peer().or_else(|| {
            known.find(|other| *other != self.ordinal && !self.peers.contains_key(other))
        })
    }

    /// Returns the report of a peer whose cluster does not include this node, if a majority of that
    /// cluster's members confirm this.
    fn cluster_without_this_node(&self) -> Option<&AgentReport> {
        let (peer, _) = self.established().find(|(_, server)| {
            let confirming = self
                .established()
                .filter(|(other, _)| server.lists(&other.record.node));
            2 * confirming.count() > server.members.len()
        })?;
        (!self.is_listed()).then_some(peer)
    }

    /// Decides whether this node was removed from its cluster, when a member's server rejects its
    /// agent's login. Returns that locked-out member if the cluster has two members and the stored
    /// records of both omit this node.
    ///
    /// A locked-out agent cannot read its server's member list, so its record may be out of date.
    /// Trusting the record is safe for a volume that has been in the cluster, because a join is
    /// verified only once a member's record lists the node. It is not safe for an empty volume.
    ///
    /// If this node then rejoins, the locked-out members cannot record that, and a scale-in relies
    /// on their records. Rejoining this way is therefore limited to a third node, without which
    /// neither of two members can restart.
    fn former_cluster(&self) -> Option<&AgentReport> {
        let own = &self.own.record;
        let holders = || self.peers.values().filter(|peer| peer.has_data());
        // A peer confirms this node's removal if its record lists exactly the two other pods that
        // have data.
        let confirms = |peer: &AgentReport| {
            let record = &peer.record;
            let is_holder = |node: &String| holders().any(|other| other.record.node == *node);
            (peer.is_locked_out || peer.server.is_some())
                && (record.role, record.mode, record.restart)
                    == (MembershipState::Member, NodeMode::Normal, false)
                && record.cluster == own.cluster
                && record.join_limit.is_none_or(|limit| self.ordinal < limit)
                && record.members.len() == 2
                && record.members.iter().all(is_holder)
        };
        let is_third = self.ordinal < 3 && holders().count() == 2;
        let is_removed = is_third
            && !own.cluster.is_empty()
            && self.silent_peer().is_none()
            && holders().all(confirms);
        holders().find(|peer| is_removed && peer.is_locked_out)
    }

    /// Whether this node was removed from its cluster, according to a member that no longer lists
    /// it. That member is trusted if it sees a majority, or if no other node contradicts it.
    ///
    /// The second case keeps clients away from a removed node while the real members restart.
    fn is_disowned(&self) -> bool {
        let own = &self.own.record;
        self.peers.values().any(|peer| {
            let has_majority = peer.established().is_some_and(ServerView::has_majority);
            peer.record.cluster == own.cluster
                && own.members.contains(&peer.record.node)
                && peer.omits(&own.node)
                && (has_majority || !self.is_listed())
        })
    }

    fn without_data(&self) -> FormationDecision {
        let hold = |why: &str| FormationDecision::Hold(why.to_owned());
        // New data gets a new volume identifier, so that a hook's instruction or a user's
        // confirmation for the former data does not apply to it.
        let volume = || hash(&self.own.record.volume);
        let initialize = |role, cluster: &str, members| {
            let mut records = self.peers.values().map(|peer| &peer.record);
            FormationDecision::Initialize(VolumeRecord {
                volume: volume(),
                role,
                node: self.node(),
                cluster: cluster.to_owned(),
                members,
                defaults_to_quorum: records
                    .any(|it| it.cluster == cluster && it.defaults_to_quorum),
                ..VolumeRecord::default()
            })
        };
        if self.is_listed() {
            return hold(
                "[awaits-data] this node has lost its data but is still a cluster member; \
                 run `midships upgrade` or enable selfHealing to replace it",
            );
        }
        if self.is_barred() {
            return hold("a scale-in has removed this node");
        }
        let running = self.established().map(|(peer, _)| peer.record.node.clone());
        let cluster = match self.cluster_without_this_node() {
            Some(peer) => Some((peer, running.collect())),
            None => self
                .former_cluster()
                .map(|peer| (peer, peer.record.members.clone())),
        };
        if let Some((peer, members)) = cluster {
            if peer.cookie != self.own.secret_cookie {
                return hold(
                    "the cookie in the Secret differs from the cluster's; \
                     restore it, or run `midships upgrade` with cookie.allowRotation=true",
                );
            }
            return initialize(MembershipState::Joining, &peer.record.cluster, members);
        }
        if self.peers.values().any(AgentReport::has_data) {
            return hold("waiting for a majority of the cluster to run");
        }
        match self.silent_holder() {
            Some(other) => FormationDecision::Hold(format!(
                "waiting for pod {}, which may hold an existing cluster",
                self.names.pod(other)
            )),
            None if self.ordinal == 0 => {
                initialize(MembershipState::Founding, &volume(), Vec::new())
            }
            None => hold("waiting for the first pod to create the cluster"),
        }
    }

    fn founding(&self) -> FormationDecision {
        match &self.own.server {
            Some(server) if 2 * server.members.len() > self.replicas as usize => {
                FormationDecision::Become(MembershipState::Member)
            }
            _ => FormationDecision::Run("creating the cluster; waiting for a majority to join"),
        }
    }

    fn joining(&self) -> FormationDecision {
        let is_origin = |peer: &AgentReport| {
            matches!(
                peer.record.role,
                MembershipState::Founding | MembershipState::Member
            )
        };
        let is_origin_lost = self.silent_holder().is_none() && !self.peers.values().any(is_origin);
        let has_run = self.own.may_have_joined();
        let has_failed = match &self.own.server {
            // The join has failed, because the node has formed a cluster of its own. Peer discovery
            // does that if the node's only peer restarted after the node did.
            Some(server) if server.members.len() == 1 => true,
            Some(_) if self.is_listed() || is_origin_lost => {
                return FormationDecision::Become(MembershipState::Member);
            }
            Some(_) => self.is_barred(),
            // The members that this node joined have lost their data, so its volume may hold the only copy.
            None if is_origin_lost && has_run => {
                return FormationDecision::Run(
                    "the members that this node joined have lost their data; waiting for its server to respond. \
                     To give up this node's data too, delete its PVC and pod",
                );
            }
            None => {
                // Treat a server that has run before and does not respond as an interrupted join.
                // If it had joined and was then removed from the cluster, it never finishes its
                // next start.
                let is_restarting = has_run && !self.own.is_locked_out;
                let is_interrupted = !self.own.is_started || is_restarting || self.is_barred();
                is_origin_lost || (is_interrupted && self.cluster_without_this_node().is_some())
            }
        };
        if has_failed {
            FormationDecision::Become(MembershipState::Removed)
        } else {
            FormationDecision::Run("joining the cluster")
        }
    }

    fn member(&self) -> FormationDecision {
        let record = &self.own.record;
        if record.node != self.node() {
            return FormationDecision::Hold(format!(
                "the volume belongs to node {}, which cannot be renamed; \
                 restore the release name, namespace and clusterDomain, or delete the PVC and the pod",
                record.node
            ));
        }
        // Also check whether this node's own server is in a cluster with a majority, because the
        // peers' reports may predate this node's join.
        let is_clustered = self
            .own
            .server
            .as_ref()
            .is_some_and(|server| server.members.len() > 1 && server.has_majority());
        if let Some(peer) = self.cluster_without_this_node() {
            if peer.record.cluster == record.cluster {
                // If this node was unreachable when it was removed from the cluster, its server
                // still has the old member list. Stop the server first, and then decide from newer
                // reports.
                return if is_clustered {
                    FormationDecision::Hold("the other nodes no longer list this node".to_owned())
                } else {
                    FormationDecision::Become(MembershipState::Removed)
                };
            }
            if !is_clustered && 2 * self.established().count() > self.replicas as usize {
                return FormationDecision::Hold(
                    "the volume holds the data of another cluster, which joining would erase; \
                     delete the PVC and the pod to join with an empty volume"
                        .to_owned(),
                );
            }
        }
        // Both remaining members confirm the removal, so this data cannot rejoin. It is moved
        // aside, not deleted.
        if self.own.server.is_none() && self.former_cluster().is_some() {
            return FormationDecision::Become(MembershipState::Removed);
        }
        match record.mode {
            NodeMode::Normal if self.is_disowned() => FormationDecision::Run(
                "another member does not list this node; if that lasts, delete the pods that the others do not list",
            ),
            NodeMode::Normal => FormationDecision::Serve,
            NodeMode::Leaving => FormationDecision::Run("a scale-in is removing this node"),
            NodeMode::Recovering => FormationDecision::Run("a forced recovery is in progress"),
        }
    }
}
