//! Simulated Sentinel replies, failover and replication.

use std::collections::BTreeMap;

use midships_client_redis::{
    self as redis, InfoFields, NodeId, PasswordHolder, Request, Role, Slot, Slots,
};
use midships_engine::step::RequestFailure;

use super::{COPYING, Keys, SimulatedCluster, SimulatedSentinel};

impl SimulatedCluster {
    /// A Sentinel's response to a query.
    pub(super) fn answer_of_sentinel(
        &self,
        address: &str,
        request: &Request,
    ) -> Result<redis::Answer, RequestFailure> {
        let silent = |why: &str| RequestFailure {
            object: address.to_owned(),
            why: why.to_owned(),
        };
        let up = |one: &&SimulatedSentinel| one.up_from <= self.now;
        if !self.sentinels.get(address).as_ref().is_some_and(up) {
            return Err(silent("connection refused"));
        }
        match request {
            Request::Passwords(PasswordHolder::Sentinel(_)) => {
                let one = self
                    .sentinels
                    .get(address)
                    .ok_or_else(|| silent("no such name"))?;
                Ok(one.passwords.told(self.desired.shown))
            }
            Request::Quorum(_) if self.sentinels.values().filter(up).count() > 1 => {
                Ok(redis::Answer::Done)
            }
            Request::Quorum(_) => Err(silent("NOQUORUM")),
            Request::Replicas(_) => {
                let replicas = self.servers.values().filter(|one| one.role != Role::Master);
                let known = replicas.map(|one| {
                    let priority = if one.is_heir(self.now) {
                        one.priority()
                    } else {
                        0
                    };
                    InfoFields::of(&format!(
                        "flags:slave\r\nmaster-link-status:ok\r\nslave-priority:{priority}\r\n"
                    ))
                });
                Ok(redis::Answer::Replicas(known.collect()))
            }
            _ => Err(silent("the simulation does not know what it is asked")),
        }
    }

    /// Switches over to a replica without losing writes, as when the master pauses its clients
    /// first.
    pub(super) fn fail_over(&mut self, address: &str) -> Result<(), String> {
        let now = self.now;
        let Some(mut heir) = self.servers.get(address).cloned() else {
            return Err("no such server".to_owned());
        };
        let Role::Replica { of: Some(master) } = heir.role.clone() else {
            return Err("ERR You should send CLUSTER FAILOVER to a replica".to_owned());
        };
        let highest = self.servers.values().map(|one| one.epoch).max();
        let all = self.servers.values_mut();
        let old = all
            .filter(|one| one.up_from <= now)
            .find(|one| one.id == master);
        let Some(old) = old else {
            return Err(
                "ERR Master is down or failed, please use CLUSTER FAILOVER FORCE".to_owned(),
            );
        };
        let role = Role::Replica {
            of: Some(heir.id.clone()),
        };
        heir.role = Role::Master;
        heir.epoch = highest.unwrap_or(0) + 1;
        heir.slots = std::mem::take(&mut old.slots);
        heir.keys = old.keys.clone();
        heir.migrations.clear();
        old.migrations.clear();
        old.role = role.clone();
        for one in self.servers.values_mut() {
            if one.role
                == (Role::Replica {
                    of: Some(master.clone()),
                })
            {
                one.role = role.clone();
            }
            if one.role == role {
                one.linked_from = now + COPYING;
            }
        }
        self.servers.insert(address.to_owned(), heir);
        // Remove the old master's slots from every server's view, because the new master claims
        // them with a higher epoch.
        for one in self.servers.values_mut() {
            if let Some(known) = one.known.get_mut(&master) {
                known.slots = Slots::default();
            }
        }
        Ok(())
    }

    /// Replicates each master's keys to its connected replicas.
    pub(super) fn copy(&mut self) {
        let now = self.now;
        let masters: BTreeMap<NodeId, BTreeMap<Slot, Keys>> = self
            .servers
            .values()
            .filter(|one| one.role == Role::Master && one.up_from <= now)
            .map(|one| (one.id.clone(), one.keys.clone()))
            .collect();
        for one in self.servers.values_mut() {
            if let Role::Replica { of: Some(id) } = &one.role
                && one.linked_from <= now
                && let Some(keys) = masters.get(id)
            {
                one.keys.clone_from(keys);
            }
        }
    }
}

impl SimulatedSentinel {
    /// The UID of its pod.
    pub(super) fn uid(&self) -> String {
        format!("{}-{}", self.server.pod, self.pods)
    }
}
