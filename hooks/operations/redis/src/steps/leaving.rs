//! The scale-in of a Sentinel release: moves the master role to a remaining server, and lowers
//! `min-replicas-to-write` to fit the remaining replicas.
//!
//! Sentinels choose the next master themselves, so the removed servers get the least preferred
//! priority. A master among them is then evicted. Its own script switches over without losing
//! writes, which a plain `SENTINEL FAILOVER` does not guarantee.

use std::collections::BTreeMap;

use midships_client_redis::{InfoFields, Request};
use midships_engine::step::{Limits, RequestFailure, Verdict};
use midships_operations_workloads::verdict::{act, remembering, wait};
use serde::{Deserialize, Serialize};

use super::condition::{Assessment, HANDING_OVER_SECONDS, StepBehavior, limits};
use crate::departure;
use crate::desired::{Server, Watch};
use crate::guard::{self, EvictionPermit};
use crate::query::Observation;
use crate::view::{
    ObservationReader, ask_configuration, ask_pods, ask_replication, ask_sentinels,
    describe_failures,
};
use crate::vocabulary::{Command, Query};

/// The `replica-priority` of removed servers. Sentinels prefer lower numbers, and never promote a
/// replica with 0.
const LAST_CHOICE: u32 = 200;
pub(crate) const PRIORITY: &str = "replica-priority";
/// The setting for the number of replicas that a master needs to accept writes.
pub(crate) const LEAST: &str = "min-replicas-to-write";
/// The highest `min-replicas-to-write` that the chart configures. A higher value deliberately
/// blocks the writes of a master that is not ready for them.
const MOST_REPLICAS: u32 = midships_model::redis_sentinel::servers::MOST_REPLICAS;
/// The key under which the step remembers, between polls, that one of the servers being removed was
/// the master.
const LEAVES: &str = "leaves";

/// The scale-in of a Sentinel release, as the plan stores it.
#[derive(Clone, Debug, Eq, PartialEq, Serialize, Deserialize)]
pub struct SentinelScaleIn {
    /// The release's full name.
    pub cluster: String,
    /// The remaining servers.
    pub staying: Vec<Server>,
    /// The servers being removed.
    pub leaving: Vec<Server>,
    /// The Sentinels that monitor the servers.
    pub watch: Watch,
    /// The desired `min-replicas-to-write`.
    pub least: u32,
}

impl SentinelScaleIn {
    fn servers(&self) -> impl Iterator<Item = &Server> {
        self.staying.iter().chain(&self.leaving)
    }

    /// Leaves out the remaining servers and the Sentinels that are down, because they may need the
    /// new values to start.
    pub(crate) fn without_down(mut self, view: ObservationReader<'_>) -> Self {
        let is_up = |server: &Server| {
            view.replication(server).is_ok() || !view.is_unready(&self.cluster, server)
        };
        if self.staying.iter().any(is_up) {
            self.staying.retain(is_up);
        }
        let is_ready = |sentinel: &Server| !view.is_unready(&self.cluster, sentinel);
        if self.watch.sentinels.iter().any(is_ready) {
            self.watch.sentinels.retain(is_ready);
        }
        self
    }

    /// Whether some server responds as the master.
    pub(crate) fn has_master(&self, view: ObservationReader<'_>) -> bool {
        self.servers().any(|server| {
            view.replication(server)
                .is_ok_and(|state| state.text("role") == Some("master"))
        })
    }

    /// Whether there is no master and the removed servers are empty, as after a failed install.
    pub(crate) fn has_nothing_to_hand_over(&self, view: ObservationReader<'_>) -> bool {
        let is_empty = |server| match view.keyspace(server) {
            Ok(databases) => databases.is_empty(),
            Err(_) => departure::never_served(&self.cluster, server, view),
        };
        !self.has_master(view) && self.leaving.iter().all(is_empty)
    }

    /// The commands that change a numeric setting. `wanted` maps the current value to the new one,
    /// if any. Removed servers that do not respond are skipped.
    fn setting_commands<'a>(
        &self,
        servers: impl IntoIterator<Item = &'a Server>,
        name: &str,
        wanted: impl Fn(u32) -> Option<u32>,
        view: ObservationReader<'_>,
    ) -> Result<Vec<Command>, RequestFailure> {
        let mut commands = Vec::new();
        for server in servers {
            let found = match view.configuration(server, &names()) {
                Ok(found) => found,
                Err(_) if self.leaving.contains(server) => continue,
                Err(unanswered) => return Err(unanswered),
            };
            if let Some(value) = wanted(number(found, name)) {
                let request = Request::Configure {
                    name: name.to_owned(),
                    value: value.to_string(),
                };
                commands.push(Command::redis(&server.address, request));
            }
        }
        Ok(commands)
    }

    /// The new `min-replicas-to-write`, if the current one is too high. A master that must not
    /// accept writes yet keeps its value.
    fn lowered_min_replicas(&self, found: u32) -> Option<u32> {
        (found > self.least && found <= MOST_REPLICAS).then_some(self.least)
    }

    /// Allows the eviction of a removed master once the Sentinels would promote a remaining server.
    fn clear(
        &self,
        master: &Server,
        view: ObservationReader<'_>,
    ) -> Result<EvictionPermit, String> {
        let pods = view
            .pods(&self.cluster)
            .map_err(|one| describe_failures(&[one]))?;
        for sentinel in &self.watch.sentinels {
            let known = view.replicas(sentinel, &self.watch.master_name);
            let known = known.map_err(|one| describe_failures(&[one]))?;
            let first = known.iter().filter(|one| is_first_choice(one)).count();
            if first > self.staying.len() {
                return Err(format!(
                    "Sentinel {} has not seen the new replica priorities yet",
                    sentinel.pod
                ));
            }
        }
        guard::clear_leaving(master, pods, &self.staying, &self.watch, view)
    }
}

impl StepBehavior for SentinelScaleIn {
    fn limits(&self) -> Limits {
        limits(HANDING_OVER_SECONDS)
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        let mut wanted = vec![ask_pods(&self.cluster)];
        wanted.extend(ask_replication(self.servers()));
        wanted.extend(
            self.servers()
                .map(|server| ask_configuration(server, &names())),
        );
        wanted.extend(ask_sentinels(&self.watch));
        wanted
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let commands = self.setting_commands(
            &self.staying,
            LEAST,
            |found| self.lowered_min_replicas(found),
            view,
        )?;
        if !commands.is_empty() {
            let why = "lowering min-replicas-to-write to servers.minReplicas";
            return Ok(act(commands, why));
        }
        // Look for the master among all remaining servers, but only among those removed servers
        // that respond, because a removed server may already be down.
        let mut answering = self.staying.clone();
        let answers = |server: &&Server| view.replication(server).is_ok();
        answering.extend(self.leaving.iter().filter(answers).cloned());
        let master = match guard::sole_master(&answering, view) {
            Ok(master) if self.staying.contains(master) => return Ok(Verdict::Done),
            Ok(master) => master,
            Err(why) => return Ok(wait(why)),
        };
        let commands = self.setting_commands(&self.leaving, PRIORITY, as_last_choice, view)?;
        if !commands.is_empty() {
            let why = "setting replica-priority so that Sentinels prefer the remaining servers";
            return Ok(act(commands, why));
        }
        Ok(match self.clear(master, view) {
            // Evict the master only after a second poll confirms its role, because the first poll
            // may predate the last failover.
            Ok(_) if !seen.memory.contains_key(LEAVES) => remembering(leaves(master), LEAVES, 1),
            Ok(clearance) => act([Command::Restart(clearance)], leaves(master)),
            Err(why) => wait(why),
        })
    }
}

fn names() -> [String; 2] {
    [PRIORITY, LEAST].map(ToOwned::to_owned)
}

/// The new priority of a removed server. Priority 0 is kept, because it marks a server that lacks
/// data and must never be promoted.
fn as_last_choice(found: u32) -> Option<u32> {
    (![0, LAST_CHOICE].contains(&found)).then_some(LAST_CHOICE)
}

/// A numeric setting, or 0 if the server does not report it.
fn number(settings: &BTreeMap<String, String>, name: &str) -> u32 {
    let value = settings.get(name).and_then(|value| value.parse().ok());
    value.unwrap_or_default()
}

/// Whether Sentinel would promote this replica in preference to the servers being removed, judging
/// by its fields in `SENTINEL REPLICAS`.
fn is_first_choice(replica: &InfoFields) -> bool {
    let priority = replica.value("slave-priority").unwrap_or(0u32);
    let is_down = replica
        .text("flags")
        .is_some_and(|flags| flags.contains("s_down"));
    (1..LAST_CHOICE).contains(&priority) && !is_down
}

fn leaves(master: &Server) -> String {
    format!(
        "pod {} is the master and needs a switchover before it is removed",
        master.pod
    )
}
