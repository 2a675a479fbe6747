//! Finds pods on an outdated template that serve no clients, so that they can be replaced without
//! waiting for any other pod.

use midships_client_kubernetes::{DataVolume, Pod, StatefulSet};
use midships_client_redis::Request;
use midships_engine::step::{Limits, RequestFailure, Verdict};
use midships_operations_workloads::verdict::wait;
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, StepBehavior, repair_limits};
use crate::desired::{DesiredRelease, Server};
use crate::guard;
use crate::query::Observation;
use crate::view::{
    ObservationReader, ServerClusterView, ask_pods, ask_replication, ask_stateful_sets,
};
use crate::vocabulary::{Command, Query};

/// The section of `INFO` that reports whether a server is loading its data.
const PERSISTENCE: &str = "persistence";

/// The pods of a release.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct ReleasePods {
    cluster: String,
    servers: Vec<Server>,
    sentinels: Vec<Server>,
    is_cluster: bool,
    is_scheduled: bool,
}

/// A pod on an outdated template.
struct OutdatedPod<'a> {
    server: &'a Server,
    pod: &'a Pod,
    set: &'a StatefulSet,
}

impl ReleasePods {
    pub(crate) fn of(desired: &DesiredRelease, is_scheduled: bool) -> Self {
        Self {
            cluster: desired.full_name.clone(),
            servers: desired.servers().cloned().collect(),
            sentinels: desired
                .watch()
                .map(|watch| watch.sentinels.clone())
                .unwrap_or_default(),
            is_cluster: desired.is_cluster(),
            is_scheduled,
        }
    }

    fn outdated<'a>(
        &self,
        servers: &'a [Server],
        view: ObservationReader<'a>,
    ) -> Result<Vec<OutdatedPod<'a>>, RequestFailure> {
        let (sets, pods) = (
            view.stateful_sets(&self.cluster)?,
            view.pods(&self.cluster)?,
        );
        let mut outdated = Vec::new();
        for server in servers {
            let name = server.stateful_set();
            let set = sets.iter().find(|set| set.name == name);
            let pod = pods
                .iter()
                .find(|pod| pod.name == server.pod && !pod.terminating);
            let (Some(set), Some(pod)) = (set, pod) else {
                continue;
            };
            let unknown = |why: &str| RequestFailure {
                object: format!("StatefulSet {name}"),
                why: why.to_owned(),
            };
            if set.is_newer_than(pod).map_err(unknown)? {
                outdated.push(OutdatedPod { server, pod, set });
            }
        }
        Ok(outdated)
    }

    /// Whether the server of an unready pod serves no clients. Otherwise it is left to the rolling
    /// restart.
    fn is_dead(
        &self,
        &OutdatedPod { server, pod, set }: &OutdatedPod<'_>,
        view: ObservationReader<'_>,
    ) -> bool {
        let loses_files = set.data == DataVolume::EmptyDir && pod.has_run;
        let is_failing = pod.phase != "Running" || pod.restarts > 0;
        let state = view.section(server, PERSISTENCE);
        if self.is_scheduled {
            return state.is_err() && is_failing && !loses_files;
        }
        match state {
            // The server does not respond. Outside a cluster, leave it to the rolling restart,
            // which replaces unresponsive servers first, unless its pod is failing or no server is
            // ready.
            Err(_) => {
                is_failing
                    || self.is_cluster
                    || self
                        .servers
                        .iter()
                        .all(|one| view.is_unready(&self.cluster, one))
            }
            // Replace a loading server only if its pod is failing: one that is OOM-killed while
            // loading responds for a moment after each start. Keep it if it uses an `emptyDir`,
            // which may hold the last copy of the data.
            Ok(state) if state.truth("loading") == Some(true) => is_failing && !loses_files,
            Ok(_) if self.is_cluster => view
                .nodes(server)
                .is_ok_and(|nodes| ServerClusterView { server, nodes }.is_alone()),
            Ok(_) => {
                !loses_files
                    && view
                        .replication(server)
                        .is_ok_and(|state| state.text("slave_priority") == Some("0"))
            }
        }
    }
}

impl StepBehavior for ReleasePods {
    fn limits(&self) -> Limits {
        repair_limits()
    }

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        let view = ObservationReader::new(seen);
        let mut queries = vec![ask_stateful_sets(&self.cluster), ask_pods(&self.cluster)];
        for OutdatedPod { server, pod, .. } in
            self.outdated(&self.servers, view).unwrap_or_default()
        {
            if pod.ready {
                continue;
            }
            queries.push(Query::redis(
                &server.address,
                Request::Information(PERSISTENCE),
            ));
            if self.is_cluster {
                queries.push(Query::redis(&server.address, Request::Nodes));
            } else {
                queries.extend(ask_replication([server]));
            }
        }
        queries
    }

    /// Evicts the outdated pods that serve no clients. It does not wait for their replacements, so
    /// that no plan stays unfinished if those cannot start either.
    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let mut dead = self.outdated(&self.servers, view)?;
        dead.retain(|one| !one.pod.ready && self.is_dead(one, view));
        let (running, failing): (Vec<_>, Vec<_>) = self
            .outdated(&self.sentinels, view)?
            .into_iter()
            .partition(|one| one.pod.ready);
        dead.extend(failing);
        // If no server is ready, also replace a running outdated pod. For example, a Sentinel with
        // the wrong certificate can keep all servers unready.
        let is_unready = |server: &Server| view.is_unready(&self.cluster, server);
        if dead.is_empty()
            && !self.is_scheduled
            && self.servers.iter().all(is_unready)
            && let Some(next) = running.into_iter().next()
        {
            let pods = view.pods(&self.cluster)?;
            let is_away = |one: &&Server| {
                !pods
                    .iter()
                    .any(|pod| pod.name == one.pod && pod.ready && !pod.terminating)
            };
            if let Some(away) = self.sentinels.iter().find(is_away) {
                return Ok(wait(format!("pod {} is not ready", away.pod)));
            }
            dead.push(next);
        }
        if dead.is_empty() {
            return Ok(Verdict::Done);
        }
        let names: Vec<&str> = dead.iter().map(|one| one.pod.name.as_str()).collect();
        Ok(Verdict::Act {
            why: format!(
                "replacing unhealthy pods on an outdated revision: {}",
                names.join(", ")
            ),
            commands: dead
                .iter()
                .map(|one| Command::Restart(guard::clear_dead(one.pod)))
                .collect(),
        })
    }
}
