//! `announce_addresses`: makes the running servers of a cluster announce the addresses that the
//! values configure.
//!
//! An upgrade can remove node ports and DNS names that clients and other servers still use. The
//! pre-upgrade hook therefore switches the affected servers to their pod addresses, while both
//! addresses work. The post-upgrade hook switches them to the new addresses.
//!
//! Servers change one at a time, replicas first. If the first one is unreachable at its new
//! address, the change is undone without affecting clients. Before Redis 7.0, servers read these
//! settings only at startup, so an upgrade that closes an announced port is refused.

use midships_engine::step::{
    Operation, OperationIdentity, Phase, PlanningOutcome, Problem, RequestFailure,
};

use crate::announcement::AnnouncedAddress;
use crate::desired::{DesiredRelease, Server, Shard};
use crate::query::Observation;
use crate::steps::RedisStep;
use crate::steps::addresses::{self, AnnounceSettings};
use crate::steps::restart::is_outdated;
use crate::survey::{absent, nothing, patient_limits};
use crate::view::{ObservationReader, ask_nodes, ask_pods, ask_stateful_sets, describe_failures};
use crate::vocabulary::Query;

/// Changes the announced addresses of a cluster without restarting its servers.
#[derive(Clone, Debug)]
pub struct AnnounceAddresses {
    desired: DesiredRelease,
    phase: Phase,
}

impl AnnounceAddresses {
    /// Creates the operation for one phase of an upgrade.
    #[must_use]
    pub fn new(desired: DesiredRelease, phase: Phase) -> Self {
        Self { desired, phase }
    }

    /// The shards, limited to the servers that exist and are not being removed.
    fn staying(&self, view: ObservationReader<'_>) -> Vec<Shard> {
        let sets = view.stateful_sets(&self.desired.full_name);
        let standing = sets.map(|sets| self.desired.standing(sets));
        let standing = standing.unwrap_or_default();
        let stands = |server: &Server| {
            let mut all = standing.iter().flat_map(|shard| &shard.servers);
            all.any(|other| other == server)
        };
        let mut staying = self.desired.shards.clone();
        for shard in &mut staying {
            shard.servers.retain(stands);
        }
        staying.retain(|shard| !shard.servers.is_empty());
        staying
    }

    /// Pairs each server with the address that it should announce after the upgrade.
    fn wanted<'a>(
        &'a self,
        shards: &'a [Shard],
    ) -> impl Iterator<Item = (&'a Server, AnnouncedAddress)> {
        shards.iter().flat_map(|shard| {
            let places = shard
                .servers
                .iter()
                .filter_map(|server| Some((server.pod.rsplit_once('-')?.1.parse().ok()?, server)));
            places.map(|(place, server)| {
                let announcement = self.desired.announcement(shard.number, place, server);
                (server, announcement)
            })
        })
    }

    /// Plans the pre-upgrade phase: servers whose address will change announce their pod address.
    fn plan_before(
        &self,
        shards: &[Shard],
        view: ObservationReader<'_>,
    ) -> PlanningOutcome<RedisStep> {
        let mut changes = Vec::new();
        for (server, wanted) in self.wanted(shards) {
            // Skip a server that is down, because it announces no address that would have to
            // change.
            let Ok(announced) = AnnounceSettings::by(server, view) else {
                continue;
            };
            let now = announced.announcement();
            let at_pod = self.desired.announcement_at_pod(server);
            if !announced.is_changeable() {
                let mut ports = now.ports.values();
                let stays = |port: &u32| wanted.ports.values().any(|other| other == port);
                if let Some(port) = ports.find(|port| !stays(port)) {
                    return PlanningOutcome::Refused(closed(server, *port));
                }
            } else if now != wanted && now != at_pod && !now.is_nameless() {
                changes.push((server, now, at_pod));
            }
        }
        planned(
            shards,
            [changes],
            view,
            "no server announces an address that the upgrade removes",
        )
    }

    /// Plans the post-upgrade phase: servers announce the configured address. Outdated pods are
    /// skipped, because they read it when they restart.
    fn plan_after(
        &self,
        view: ObservationReader<'_>,
    ) -> Result<PlanningOutcome<RedisStep>, RequestFailure> {
        let sets = view.stateful_sets(&self.desired.full_name)?;
        let pods = view.pods(&self.desired.full_name)?;
        let (mut names, mut changes) = (Vec::new(), Vec::new());
        // Servers before 7.0 drop every message that has a hostname.
        let accept_names = (self.desired.servers()).all(|server| {
            AnnounceSettings::by(server, view).is_ok_and(AnnounceSettings::is_changeable)
        });
        for shard in &self.desired.shards {
            let name = self.desired.stateful_set(shard.number);
            for (server, wanted) in self.wanted(std::slice::from_ref(shard)) {
                if is_outdated(server, &name, sets, pods)? {
                    continue;
                }
                let mut now = AnnounceSettings::by(server, view)?.announcement();
                if now.is_nameless() && !wanted.name.is_empty() {
                    if !accept_names {
                        continue;
                    }
                    // All servers get their names first, because a redirect to a server without one names the host `?`.
                    let first = AnnouncedAddress {
                        by_name: false,
                        ..wanted.clone()
                    };
                    names.push((server, std::mem::replace(&mut now, first.clone()), first));
                }
                if now != wanted {
                    changes.push((server, now, wanted));
                }
            }
        }
        let nothing = "all servers announce the configured addresses";
        Ok(planned(
            &self.desired.shards,
            [names, changes],
            view,
            nothing,
        ))
    }
}

/// Plans one step for each change of an announced address. In each round, replicas are first.
fn planned<const ROUNDS: usize>(
    shards: &[Shard],
    mut rounds: [Vec<(&Server, AnnouncedAddress, AnnouncedAddress)>; ROUNDS],
    view: ObservationReader<'_>,
    nothing: &str,
) -> PlanningOutcome<RedisStep> {
    if rounds.iter().all(Vec::is_empty) {
        return PlanningOutcome::Nothing {
            why: nothing.to_owned(),
        };
    }
    let is_master = |server: &Server| {
        let nodes = view.nodes(server);
        nodes.is_ok_and(|nodes| nodes.myself.is_master())
    };
    for changes in &mut rounds {
        changes.sort_by_key(|(server, _, _)| is_master(server));
    }
    let steps =
        rounds
            .into_iter()
            .flatten()
            .map(|(server, before, after)| RedisStep::AddressAnnounced {
                shards: shards.to_vec(),
                server: server.clone(),
                before,
                after,
            });
    PlanningOutcome::Steps(steps.collect())
}

impl Operation for AnnounceAddresses {
    type Step = RedisStep;
    fn identity(&self) -> OperationIdentity {
        OperationIdentity::new("announce_addresses", self.phase, &self.desired.digest)
            .within(patient_limits(&self.desired))
    }

    fn observe(&self, seen: &Observation) -> Vec<Query> {
        let mut wanted = vec![
            ask_stateful_sets(&self.desired.full_name),
            ask_pods(&self.desired.full_name),
        ];
        let shards = if self.phase == Phase::Before {
            self.staying(ObservationReader::new(seen))
        } else if self.desired.version.has_hostnames() {
            self.desired.shards.clone()
        } else {
            return Vec::new();
        };
        let servers = shards.iter().flat_map(|shard| &shard.servers);
        wanted.extend(servers.map(addresses::ask));
        wanted.extend(ask_nodes(&shards));
        seen.unasked(wanted)
    }

    fn plan(&self, seen: &Observation) -> PlanningOutcome<RedisStep> {
        let view = ObservationReader::new(seen);
        if self.phase == Phase::Before {
            // Do not wait for a server that is down or has not joined the cluster. It may need the
            // new values to start, and it reads its announced address at startup.
            let mut shards = self.staying(view);
            for shard in &mut shards {
                shard.servers.retain(|server| {
                    !view.is_unready(&self.desired.full_name, server)
                        || view
                            .nodes(server)
                            .is_ok_and(|nodes| !nodes.others.is_empty())
                });
            }
            return self.plan_before(&shards, view);
        }
        if !self.desired.version.has_hostnames() {
            return nothing("this version reads its announced address only at startup");
        }
        self.plan_after(view)
            .unwrap_or_else(|unanswered| absent(&describe_failures(&[unanswered])))
    }
}

fn closed(server: &Server, port: u32) -> Problem {
    Problem {
        object: "outside".to_owned(),
        why: format!(
            "the new values close NodePort {port}, which pod {} announces to clients and other servers; before version \
             7.0, an announced port changes only with a restart",
            server.pod
        ),
        remedy: "restore outside.nodePorts=true with the previous first ports and TLS values, or upgrade to version 7.0 or \
         later first"
            .to_owned(),
    }
}
