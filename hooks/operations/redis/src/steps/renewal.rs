//! Restarts a Sentinel, or a server outside a cluster, while all others are ready.
//!
//! These steps do not switch over. Before a master's pod stops, its own program has a Sentinel
//! promote another server, whatever caused the eviction.

use midships_engine::step::{Limits, Verdict};
use midships_operations_workloads::verdict::wait;

use super::condition::{Assessment, StepBehavior};
use super::definitions;
use super::restart::{Renewal, RestartStage, evicting, stage, wait_for_confirmation};
use crate::desired::{Server, Watch};
use crate::guard::{self, EvictionPermit};
use crate::query::Observation;
use crate::view::{ObservationReader, ask_replication, ask_sentinels};
use crate::vocabulary::{Command, Query};

/// Restarts one server that is not in a cluster.
pub(crate) struct RestartServerStep<'a> {
    pub servers: &'a [Server],
    pub watch: Option<&'a Watch>,
    pub renewal: &'a Renewal,
}

impl StepBehavior for RestartServerStep<'_> {
    fn limits(&self) -> Limits {
        self.renewal.limits()
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        let servers = ask_replication(self.servers).chain(definitions::ask_users(self.servers));
        let sentinels = self.watch.into_iter().flat_map(ask_sentinels);
        self.renewal.queries(servers.chain(sentinels))
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let view = ObservationReader::new(seen);
        let server = &self.renewal.server;
        Ok(match stage(self.renewal, seen)? {
            RestartStage::Waiting(verdict) => verdict,
            RestartStage::Outdated { pod, pods } => {
                let answers = view.replication(server).is_ok();
                let clearance = guard::clear_silent(pod, answers).map_or_else(
                    || guard::clear_of_set(server, pod, pods, self.servers, self.watch, view),
                    Ok,
                );
                evicted(clearance, &server.pod)
            }
            RestartStage::Newest => renewed(self.servers, server, view),
        })
    }
}

/// Restarts one Sentinel.
pub(crate) struct RestartSentinelStep<'a> {
    pub watch: &'a Watch,
    pub replicas: usize,
    pub renewal: &'a Renewal,
}

impl StepBehavior for RestartSentinelStep<'_> {
    fn limits(&self) -> Limits {
        self.renewal.limits()
    }

    fn queries(&self, _: &Observation) -> Vec<Query> {
        self.renewal.queries(ask_sentinels(self.watch))
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let (watch, view) = (self.watch, ObservationReader::new(seen));
        let sentinel = &self.renewal.server;
        Ok(match stage(self.renewal, seen)? {
            RestartStage::Waiting(verdict) => verdict,
            RestartStage::Outdated { pod, pods } => {
                let answers = view.replicas(sentinel, &watch.master_name).is_ok();
                let clearance = guard::clear_silent(pod, answers).map_or_else(
                    || guard::clear_sentinel(sentinel, pod, pods, watch, view),
                    Ok,
                );
                evicted(clearance, &sentinel.pod)
            }
            RestartStage::Newest => done(guard::may_replace(sentinel, watch, self.replicas, view)),
        })
    }
}

fn evicted(clearance: Result<EvictionPermit, String>, pod: &str) -> Verdict<Command> {
    match clearance {
        Ok(clearance) => evicting(clearance, pod),
        Err(why) => wait_for_confirmation(why),
    }
}

fn done(condition: Result<(), String>) -> Verdict<Command> {
    match condition {
        Ok(()) => Verdict::Done,
        Err(why) => wait(why),
    }
}

/// Waits until a restarted server is in sync, and then restores its ACL users.
fn renewed(servers: &[Server], server: &Server, view: ObservationReader<'_>) -> Verdict<Command> {
    if servers.len() == 1 {
        return Verdict::Done;
    }
    let synced = guard::sole_master(servers, view).and_then(|master| {
        if master == server {
            return Ok(());
        }
        guard::in_step(server, master, view)
    });
    match synced {
        Ok(()) => definitions::restore_in_set(server, servers, view),
        Err(why) => wait(why),
    }
}
