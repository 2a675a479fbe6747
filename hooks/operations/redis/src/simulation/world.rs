//! Connects the simulated cluster to the crash harness: queries, commands, time and invariants.

use std::collections::BTreeMap;

use midships_client_kubernetes::inventory::ReleaseInventory;
use midships_client_kubernetes::{self as kubernetes, ConfigMap};
use midships_client_redis::{self as redis, Request, Role, SLOTS};
use midships_engine::journal::hash;
use midships_engine::simulation::Simulation;
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;

use super::{GROWING, REST, SimulatedCluster, TICK};
use crate::vocabulary::{Answer, Command, Query};

impl Simulation for SimulatedCluster {
    type Query = Query;
    type Answer = Answer;
    type Command = Command;

    fn ask(&mut self, now: Moment, query: &Query) -> Result<Answer, RequestFailure> {
        self.advance(now);
        let (address, request) = match query {
            Query::Redis { address, request } => (address, request),
            Query::Inventory(_) => return Ok(Answer::Inventory(ReleaseInventory::default())),
            Query::Kubernetes(kubernetes::Query::StatefulSets { .. }) => {
                let sets = self.stateful_sets();
                return Ok(Answer::Kubernetes(kubernetes::Answer::StatefulSets(sets)));
            }
            Query::Zones(_) => return Ok(Answer::Zones(BTreeMap::new())),
            Query::Kubernetes(kubernetes::Query::Pods { .. }) => {
                return Ok(Answer::Kubernetes(kubernetes::Answer::Pods(self.pods())));
            }
            Query::Kubernetes(kubernetes::Query::Claims { .. }) => {
                return Ok(Answer::Kubernetes(kubernetes::Answer::Claims(
                    self.claims(),
                )));
            }
            Query::Kubernetes(kubernetes::Query::ConfigMap { name }) => {
                let revision = ("revision".to_owned(), self.revision.to_string());
                let map = ConfigMap {
                    name: name.clone(),
                    version: "1".to_owned(),
                    data: BTreeMap::from([revision]),
                };
                return Ok(Answer::Kubernetes(kubernetes::Answer::ConfigMap(Some(map))));
            }
        };
        if self.sentinels.contains_key(address) {
            return self.answer_of_sentinel(address, request).map(Answer::Redis);
        }
        if matches!(request, Request::SlotMigrations) {
            let migrations = self.slot_migrations(self.up(address)?);
            return Ok(Answer::Redis(redis::Answer::SlotMigrations(migrations)));
        }
        let answer = self.up(address)?.answer(now, self.desired.shown, request);
        answer.map(Answer::Redis).ok_or_else(|| RequestFailure {
            object: address.clone(),
            why: format!("the simulation does not know {request:?}"),
        })
    }

    fn perform(&mut self, now: Moment, command: &Command) -> Result<(), CommandFault> {
        self.advance(now);
        let (address, request) = match command {
            Command::Redis { address, request } => (address, request),
            // The sites have a simulator of their own.
            Command::Order { .. } | Command::Record { .. } => return Ok(()),
            Command::Restart(clearance) => {
                self.evict(clearance);
                return Ok(());
            }
            Command::GrowClaim(growth) => {
                return self.grow(growth).map_err(|why| {
                    CommandFault::Declined(RequestFailure {
                        object: growth.name.clone(),
                        why,
                    })
                });
            }
            Command::MakeRoom(room) => {
                self.make_room(room);
                return Ok(());
            }
            Command::Change(_) => {
                self.breach.get_or_insert(format!("unexpected {command:?}"));
                return Ok(());
            }
            Command::Move(tasks) => return tasks.iter().try_for_each(|task| self.go(task)),
        };
        match self.sentinels.get(address) {
            Some(one) if one.up_from <= now => {}
            _ => {
                self.up(address).map_err(CommandFault::Declined)?;
            }
        }
        self.told(address, request).map_err(|why| {
            CommandFault::Declined(RequestFailure {
                object: address.clone(),
                why,
            })
        })
    }

    fn advance(&mut self, to: Moment) {
        // Skip most of a long idle period.
        if to > self.now + REST {
            self.now = to - REST;
        }
        while self.now + TICK <= to {
            self.now += TICK;
            let now = self.now;
            for (asked, there, since) in self.claims.values_mut() {
                if now >= *since + GROWING {
                    *there = *asked;
                }
            }
            self.migrate();
            self.gossip();
            self.write();
            if now >= self.away_until && self.away_until > 0 {
                if !self.hidden.is_empty() {
                    let keys = self.hidden.len();
                    self.breach.get_or_insert(format!(
                        "clients did not find {keys} keys until a master was back"
                    ));
                }
                self.away_until = 0;
            }
            self.copy();
        }
    }

    fn fingerprint(&self) -> String {
        let lines = self.servers.values().map(|one| {
            let role = match &one.role {
                Role::Replica { of: Some(id) } => format!("replica of {id}"),
                role => format!("{role:?} {}", one.slots),
            };
            let keys = if one.role == Role::Master {
                one.count()
            } else {
                0
            };
            let (known, open, template) = (one.knows(), one.migration_count(), one.template);
            let settings = hash(&format!("{:?} {:?}", one.settings, one.passwords));
            format!(
                "{}: {role}, {keys} keys, {open} open, knows {known}, of template {template}, settings {settings}\n",
                one.server.pod
            )
        });
        let claims = self.claims.iter();
        let claims = claims.map(|(name, (asked, there, _))| format!("{name}: {asked}, {there}\n"));
        let sentinels = self.sentinels.values();
        let sentinels = sentinels.map(|one| {
            format!(
                "{}: of template {}, passwords {:?}\n",
                one.server.pod, one.template, one.passwords
            )
        });
        lines
            .chain(claims)
            .chain(sentinels)
            .chain([format!("gone: {:?}\n", self.removed)])
            .collect()
    }

    /// A cheap summary of the state that changes over time. It is called far more often than
    /// `fingerprint`.
    fn appearance(&self) -> String {
        let servers = self.servers.values();
        let servers = servers.map(|one| {
            let (slots, keys) = (one.slots.len(), one.count());
            let (known, open) = (one.knows(), one.migration_count());
            let (is_master, template) = (one.role == Role::Master, one.template);
            format!("{is_master} {slots} {keys} {known} {open} {template}\n")
        });
        servers.collect()
    }

    fn invariant(&self) -> Result<(), String> {
        let slots: u32 = self
            .servers
            .values()
            .map(|one| u32::from(one.slots.len()))
            .sum();
        if slots > u32::from(SLOTS) {
            return Err(format!("{slots} slots are somebody's"));
        }
        self.breach.clone().map_or(Ok(()), Err)
    }
}
