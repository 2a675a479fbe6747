//! Simulated server commands and cluster gossip.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_redis::{
    self as redis, ClusterBusLinkState, ClusterNodes, FailoverMode, Health, InfoFields,
    MigrationDirection, Node, NodeId, PasswordHolder, Request, Role, SlotMigration,
    SlotMigrationState, Slots,
};
use midships_engine::step::{Moment, RequestFailure};

use super::{
    BYTES_OF_A_KEY, COPYING, FORGETTING, HEARD, KnownNode, MEETING, PORT, PasswordState, SETTLING,
    SimulatedCluster, SimulatedServer,
};
use crate::desired::ProvidedPasswords;
use crate::steps::addresses::{ADDRESS, NAME};
use crate::steps::leaving::PRIORITY;

impl SimulatedCluster {
    pub(super) fn up(&self, address: &str) -> Result<&SimulatedServer, RequestFailure> {
        let silent = |why: &str| RequestFailure {
            object: address.to_owned(),
            why: why.to_owned(),
        };
        let one = self
            .servers
            .get(address)
            .ok_or_else(|| silent("no such name"))?;
        if one.up_from > self.now {
            return Err(silent("connection refused"));
        }
        Ok(one)
    }

    /// Runs one round of gossip between the servers that are up.
    pub(super) fn gossip(&mut self) {
        let now = self.now;
        // Each server's own state, its known nodes, and the nodes whose handshake completes now.
        let told: BTreeMap<NodeId, (KnownNode, BTreeSet<NodeId>, BTreeSet<NodeId>)> = self
            .servers
            .values()
            .filter(|one| one.up_from <= now)
            .map(|one| {
                let of = |is: &dyn Fn(Option<Moment>) -> bool| {
                    let known = one.known.iter();
                    known
                        .filter(|(_, known)| is(known.meeting))
                        .map(|(id, _)| id.clone())
                        .collect()
                };
                let met = of(&|meeting| meeting.is_none());
                let meets = of(&|meeting| meeting.is_some_and(|until| until <= now));
                (one.id.clone(), (one.as_known(), met, meets))
            })
            .collect();
        for one in self.servers.values_mut().filter(|one| one.up_from <= now) {
            let mut heard = BTreeSet::new();
            for (id, known) in &mut one.known {
                if known.meeting.is_some_and(|until| until > now) {
                    continue;
                }
                if let Some((news, of, _)) = told.get(id) {
                    *known = news.clone();
                    heard.extend(of.iter().cloned());
                }
            }
            one.forgotten.retain(|_, until| *until > now);
            for (id, (news, _, meets)) in &told {
                // A handshake introduces both sides. Otherwise, gossip from unknown nodes is
                // ignored.
                let is_met = meets.contains(&one.id);
                let is_heard = heard.contains(id) && !one.forgotten.contains_key(id);
                if *id != one.id && (is_heard || is_met) {
                    one.known.entry(id.clone()).or_insert_with(|| news.clone());
                }
            }
            let claims = one
                .known
                .values()
                .filter(|known| known.meeting.is_none() && known.epoch > one.epoch);
            let lost = claims.fold(Slots::default(), |all, known| all.or(&known.slots));
            one.slots = one.slots.without(&lost);
            let covered = one.covered() == Slots::all();
            one.covered_from = if covered {
                one.covered_from.or(Some(now))
            } else {
                None
            };
        }
    }

    /// Applies a password request, and checks that all servers and Sentinels accept every password
    /// that one of them or HAProxy uses.
    fn apply_passwords(&mut self, address: &str, request: &Request) {
        let shown = self.desired.shown;
        let server = self.servers.get_mut(address).map(|one| &mut one.passwords);
        let sentinel = self.sentinels.get_mut(address);
        let Some(passwords) = server.or(sentinel.map(|one| &mut one.passwords)) else {
            return;
        };
        match request {
            Request::TakePasswords { only, .. } => passwords.take(shown, *only),
            _ => passwords.shows = true,
        }
        let mut showing: BTreeSet<bool> = self.passwords().map(|one| one.shows).collect();
        // HAProxy uses the previous password until it has read the Secret.
        if self.desired.has_haproxy && self.now < self.read_from {
            showing.insert(false);
        }
        let takes = |one: PasswordState, is_new| if is_new { one.takes } else { one.takes_before };
        let is_taken = |is_new: &bool| self.passwords().all(|one| takes(one, *is_new));
        let is_shut_out = !showing.iter().all(is_taken);
        if is_shut_out {
            self.breach
                .get_or_insert("somebody shows a password that a server does not take".to_owned());
        }
    }

    pub(super) fn told(&mut self, address: &str, request: &Request) -> Result<(), String> {
        let now = self.now;
        if matches!(
            request,
            Request::TakePasswords { .. } | Request::ShowPassword(_)
        ) {
            self.apply_passwords(address, request);
            return Ok(());
        }
        let ids: BTreeMap<String, NodeId> = self
            .servers
            .values()
            .map(|one| (one.as_known().place.0, one.id.clone()))
            .collect();
        let Some(one) = self.servers.get_mut(address) else {
            return Err("no such server".to_owned());
        };
        match request {
            Request::Failover(FailoverMode::Agreed) => return self.fail_over(address),
            Request::SetEpoch(epoch) => {
                if !one.known.is_empty() {
                    return Err("ERR The user can assign a config epoch only when the node does not know any other node.".to_owned());
                }
                if one.epoch != 0 {
                    return Err("ERR Node config epoch is already non-zero".to_owned());
                }
                one.epoch = *epoch;
            }
            Request::AddSlots(slots) => {
                if let Some(busy) = slots.and(&one.covered()).iter().next() {
                    return Err(format!("ERR Slot {busy} is already busy"));
                }
                one.slots = one.slots.or(slots);
            }
            Request::Meet { host, .. } => {
                if let Some(id) = ids.get(host).filter(|id| **id != one.id) {
                    let meeting = KnownNode {
                        place: (host.clone(), String::new()),
                        role: Role::Unknown,
                        slots: Slots::default(),
                        epoch: 0,
                        meeting: Some(now + MEETING),
                    };
                    one.known.entry(id.clone()).or_insert(meeting);
                }
            }
            Request::Replicate(id) => {
                if one
                    .known
                    .get(id)
                    .is_none_or(|known| known.meeting.is_some())
                {
                    return Err(format!("ERR Unknown node {id}"));
                }
                if one.role == Role::Master && (!one.slots.is_empty() || one.count() > 0) {
                    return Err(
                        "ERR To set a master the node must be empty and without assigned slots."
                            .to_owned(),
                    );
                }
                let role = Role::Replica {
                    of: Some(id.clone()),
                };
                if one.role != role {
                    one.role = role;
                    one.linked_from = now + COPYING;
                }
            }
            Request::Forget(id) => {
                if one.role
                    == (Role::Replica {
                        of: Some(id.clone()),
                    })
                {
                    return Err("ERR Can't forget my master!".to_owned());
                }
                if one.known.remove(id).is_none() {
                    return Err(format!("ERR Unknown node {id}"));
                }
                one.forgotten.insert(id.clone(), now + FORGETTING);
            }
            Request::Configure { name, value } => return one.configure(name, value),
            Request::MigrateSlots { slots, to } => {
                let name = format!("{:040x}", self.migrated);
                one.give(now, name, slots, to)?;
                self.migrated += 1;
            }
            Request::ConfigureTogether(settings) => {
                for (name, value) in settings {
                    one.configure(name, value)?;
                }
                self.check_announcements();
            }
            Request::Open { .. } | Request::Recognize { .. } | Request::Settle(_) => {
                return one.set_slot_state(request);
            }
            other => return Err(format!("ERR the simulation does not know {other:?}")),
        }
        Ok(())
    }
}

impl SimulatedServer {
    /// Whether the Sentinels know this server as a replica that is in sync.
    pub(super) fn is_heir(&self, now: Moment) -> bool {
        self.role != Role::Master && self.up_from <= now && self.linked_from + HEARD <= now
    }

    /// Its `replica-priority`. Sentinels promote the lowest first.
    pub(super) fn priority(&self) -> u32 {
        let priority = self.settings.get(PRIORITY);
        priority
            .and_then(|text| text.parse().ok())
            .unwrap_or_default()
    }

    /// The UID of its pod.
    pub(super) fn uid(&self) -> String {
        format!("{}-{}", self.number, self.pods)
    }

    /// Starts an atomic slot migration to another server.
    fn give(
        &mut self,
        now: Moment,
        name: String,
        slots: &Slots,
        to: &NodeId,
    ) -> Result<(), String> {
        let is_known = self.known.contains_key(to);
        let Some(given) = &mut self.given else {
            return Err("ERR unknown subcommand 'MIGRATESLOTS'. Try CLUSTER HELP.".to_owned());
        };
        if !self.migrations.is_empty() {
            return Err("ERR Slots are being manually migrated".to_owned());
        }
        if !is_known {
            return Err(format!("ERR Unknown node name: {to}"));
        }
        if !slots.without(&self.slots).is_empty() {
            return Err("ERR Slots are not served by this node.".to_owned());
        }
        let under_way = given.iter().map(|(migration, _)| migration);
        let mut under_way = under_way.filter(|one| one.stage == SlotMigrationState::UnderWay);
        if under_way.any(|one| !one.slots.and(slots).is_empty()) {
            // These slots are already migrating. A real server returns an error here, which the
            // hook's Redis client treats as a harmless repetition of the command.
            return Ok(());
        }
        let migration = SlotMigration {
            name,
            slots: slots.clone(),
            from: Some(self.id.clone()),
            to: Some(to.clone()),
            stage: SlotMigrationState::UnderWay,
            message: String::new(),
            seconds: 0,
        };
        given.insert(0, (migration, now));
        Ok(())
    }

    /// Applies `CONFIG SET`, which fails for an unknown setting.
    fn configure(&mut self, name: &str, value: &str) -> Result<(), String> {
        let setting = self.settings.get_mut(name).ok_or_else(|| {
            format!("ERR Unknown option or number of arguments for CONFIG SET - '{name}'")
        })?;
        value.clone_into(setting);
        Ok(())
    }

    /// Applies a request that changes the migration state of slots.
    fn set_slot_state(&mut self, request: &Request) -> Result<(), String> {
        match request {
            Request::Open { slots, to } => {
                if let Some(slot) = slots.without(&self.slots).iter().next() {
                    return Err(format!("ERR I'm not the owner of hash slot {slot}"));
                }
                let to = MigrationDirection::To(to.clone());
                self.migrations
                    .extend(slots.iter().map(|slot| (slot, to.clone())));
            }
            Request::Recognize { slots, .. } => self.recognized = self.recognized.or(slots),
            Request::Settle(slots) => self.migrations.retain(|slot, _| !slots.contains(*slot)),
            _ => {}
        }
        Ok(())
    }

    /// The number of keys on this server.
    pub(super) fn count(&self) -> usize {
        self.keys.values().map(BTreeMap::len).sum()
    }

    /// The number of other nodes that this server knows.
    pub(super) fn knows(&self) -> usize {
        let known = self.known.values();
        known.filter(|known| known.meeting.is_none()).count()
    }

    /// The number of its open slots and running atomic migrations.
    pub(super) fn migration_count(&self) -> usize {
        let given = self.given.iter().flatten();
        let given = given.filter(|(migration, _)| migration.stage == SlotMigrationState::UnderWay);
        self.migrations.len() + given.count()
    }

    pub(super) fn as_known(&self) -> KnownNode {
        let announced = |name: &str| self.settings.get(name).cloned();
        let address = announced(ADDRESS).unwrap_or_else(|| self.host.clone());
        KnownNode {
            place: (address, announced(NAME).unwrap_or_default()),
            role: self.role.clone(),
            slots: self.slots.clone(),
            epoch: self.epoch,
            meeting: None,
        }
    }

    /// The slots whose owner it knows.
    pub(super) fn covered(&self) -> Slots {
        let claims = self.known.values().map(|known| &known.slots);
        claims.fold(self.slots.clone(), |all, slots| all.or(slots))
    }

    /// The slots that this server is importing from a node other than `id`, except those whose new
    /// owner it was told about after a failover.
    pub(super) fn expected_of_others(&self, id: &NodeId) -> Slots {
        let expected = self.migrations.iter().filter_map(|(slot, migration)| {
            let is_of_another = matches!(migration, MigrationDirection::From(from) if from != id);
            is_of_another.then_some(*slot)
        });
        expected.collect::<Slots>().without(&self.recognized)
    }

    fn nodes(&self) -> ClusterNodes {
        let node = |id: &NodeId, known: &KnownNode| Node {
            id: id.clone(),
            host: known.place.0.clone(),
            port: PORT,
            bus_port: PORT + 10_000,
            host_name: known.place.1.clone(),
            role: known.role.clone(),
            health: Health::Well,
            is_meeting: known.meeting.is_some(),
            last_pong: 0,
            epoch: known.epoch,
            link: ClusterBusLinkState::Connected,
            // A server ignores gossip about the new owner of a slot that it imports from another
            // node.
            slots: known.slots.without(&self.expected_of_others(id)),
            migrations: BTreeMap::new(),
        };
        let myself = Node {
            migrations: self.migrations.clone(),
            ..node(&self.id, &self.as_known())
        };
        ClusterNodes {
            myself,
            others: self
                .known
                .iter()
                .map(|(id, known)| (id.clone(), node(id, known)))
                .collect(),
        }
    }

    pub(super) fn answer(
        &self,
        now: Moment,
        shown: ProvidedPasswords,
        request: &Request,
    ) -> Option<redis::Answer> {
        Some(match request {
            Request::Passwords(PasswordHolder::Server) => self.passwords.told(shown),
            Request::Nodes => redis::Answer::Nodes(self.nodes()),
            Request::Users => redis::Answer::Users(BTreeSet::new()),
            Request::Libraries => redis::Answer::Libraries(BTreeMap::new()),
            Request::SlotSizes(slots) => {
                let filled = self.keys.iter().filter(|(slot, _)| slots.contains(**slot));
                redis::Answer::SlotSizes(
                    filled
                        .map(|(slot, keys)| (*slot, (keys.len() * BYTES_OF_A_KEY) as u64))
                        .collect(),
                )
            }
            Request::KeyCounts(slots) => {
                let keys = self.keys.iter().filter(|(slot, _)| slots.contains(**slot));
                let counts =
                    keys.map(|(slot, keys)| (*slot, u64::try_from(keys.len()).unwrap_or(u64::MAX)));
                redis::Answer::KeyCounts(counts.filter(|(_, keys)| *keys > 0).collect())
            }
            Request::Keys => redis::Answer::Keys(u64::try_from(self.count()).unwrap_or(u64::MAX)),
            Request::Cluster => {
                let is_well = self.covered_from.is_some_and(|from| from + SETTLING <= now);
                let state = if is_well { "ok" } else { "fail" };
                let text = format!(
                    "cluster_state:{state}\r\ncluster_slots_assigned:{}\r\n",
                    self.covered().len()
                );
                redis::Answer::Information(InfoFields::of(&text))
            }
            Request::Configuration(names) => {
                let known = |name: &String| Some((name.clone(), self.settings.get(name)?.clone()));
                redis::Answer::Configuration(names.iter().filter_map(known).collect())
            }
            Request::Modules | Request::SearchIndexes => redis::Answer::Names(BTreeSet::new()),
            Request::Information("server") => {
                redis::Answer::Information(InfoFields::of("redis_version:7.0.15\r\n"))
            }
            Request::Information("memory") => {
                let used = self.count() * BYTES_OF_A_KEY;
                let bound = self
                    .settings
                    .get("maxmemory")
                    .and_then(|text| text.parse().ok());
                let text = format!(
                    "used_memory:{used}\r\nused_memory_dataset:{used}\r\nmaxmemory:{}\r\nmaxmemory_policy:{}\r\n",
                    bound.unwrap_or(0_u64),
                    self.settings
                        .get("maxmemory-policy")
                        .map_or("noeviction", String::as_str),
                );
                redis::Answer::Information(InfoFields::of(&text))
            }
            Request::Information(_) => {
                let text = match self.role {
                    Role::Replica { .. } => {
                        let state = if self.linked_from <= now {
                            "up"
                        } else {
                            "down"
                        };
                        format!(
                            "role:slave\r\nmaster_link_status:{state}\r\nslave_repl_offset:100\r\n"
                        )
                    }
                    _ => "role:master\r\nmaster_repl_offset:100\r\n".to_owned(),
                };
                redis::Answer::Information(InfoFields::of(&text))
            }
            _ => return None,
        })
    }
}
