//! Builds the initial state of a test, and reads back its results.

use std::collections::{BTreeMap, BTreeSet};

use midships_client_redis::{MigrationDirection, NodeId, Request, Role, Slot, Slots};
use midships_engine::simulation::BEGINNING;
use midships_engine::step::Moment;

use super::{
    FILLED, KEYS, Keys, KnownNode, PasswordState, READING, SimulatedCluster, SimulatedServer, TICK,
};
use crate::desired::DesiredRelease;
use crate::live_settings::enforced_settings;

impl SimulatedCluster {
    /// Creates a release whose pods have just started with empty volumes.
    #[must_use]
    pub fn fresh(desired: &DesiredRelease) -> Self {
        let mut cluster = Self {
            now: BEGINNING - 2 * TICK,
            desired: desired.clone(),
            sentinels: BTreeMap::new(),
            shards: Vec::new(),
            servers: BTreeMap::new(),
            written: BTreeMap::new(),
            hidden: BTreeSet::new(),
            template: 0,
            read_from: 0,
            settings: enforced_settings(desired),
            claims: BTreeMap::new(),
            volume: desired.volume_mebibytes.unwrap_or(0),
            volume_of_sentinels: desired.sentinel_mebibytes.unwrap_or(0),
            removed: BTreeSet::new(),
            revision: 1,
            goes: 0,
            well: u32::MAX,
            failing: 0,
            migrated: 0,
            is_mortal: false,
            away_until: 0,
            kept: 0,
            flushes: BTreeSet::new(),
            breach: None,
        };
        cluster.add(desired);
        cluster
    }

    /// Creates a healthy cluster that already has keys.
    #[must_use]
    pub fn standing(desired: &DesiredRelease) -> Self {
        let mut cluster = Self::fresh(desired);
        let ranges = crate::layout::fresh(desired.shards.len());
        let mut masters = BTreeMap::new();
        for (shard, slots) in desired.shards.iter().zip(ranges) {
            for (place, server) in shard.servers.iter().enumerate() {
                let Some(one) = cluster.servers.get_mut(&server.address) else {
                    continue;
                };
                one.epoch = u64::from(shard.number) + 1;
                let filled = slots
                    .iter()
                    .filter(|slot| usize::from(u16::from(*slot)).is_multiple_of(FILLED));
                let keys: Keys = (0..KEYS).map(|key| (key, 0)).collect();
                one.keys = filled.map(|slot| (slot, keys.clone())).collect();
                one.linked_from = 0;
                one.covered_from = Some(0);
                if place == 0 {
                    one.slots = slots.clone();
                    masters.insert(shard.number, one.id.clone());
                } else {
                    one.role = Role::Replica {
                        of: masters.get(&shard.number).cloned(),
                    };
                }
            }
        }
        let masters = cluster
            .servers
            .values()
            .filter(|one| one.role == Role::Master);
        cluster.written = masters
            .flat_map(|one| &one.keys)
            .flat_map(|(slot, keys)| keys.iter().map(|(key, version)| ((*slot, *key), *version)))
            .collect();
        let all: Vec<(NodeId, KnownNode)> = cluster
            .servers
            .values()
            .map(|one| (one.id.clone(), one.as_known()))
            .collect();
        for one in cluster.servers.values_mut() {
            let others = all.iter().filter(|(id, _)| *id != one.id);
            one.known = others.cloned().collect();
        }
        cluster
    }

    /// Adds the pods that Helm would create for `desired`.
    #[must_use]
    pub fn applied(mut self, desired: &DesiredRelease) -> Self {
        self.add(desired);
        self
    }

    /// Delays the start of a server by `milliseconds`.
    #[must_use]
    pub fn with_late(mut self, pod: &str, milliseconds: Moment) -> Self {
        self.change(pod, |one| one.up_from = BEGINNING + milliseconds);
        self
    }

    /// Gives a server `keys` keys in `slot`.
    #[must_use]
    pub fn with_keys(mut self, pod: &str, slot: Slot, keys: u32) -> Self {
        let keys = (0..keys).map(|key| (key, 0)).collect();
        self.change(pod, |one| {
            one.keys.insert(slot, keys);
        });
        self
    }

    /// Leaves slots and keys only on the shards of `first`, as after a scale-out.
    #[must_use]
    pub fn with_owners(mut self, first: &DesiredRelease) -> Self {
        let standing = Self::standing(first);
        for (address, one) in &mut self.servers {
            let owner = standing.servers.get(address);
            one.slots = owner.map(|owner| owner.slots.clone()).unwrap_or_default();
            one.keys = owner.map(|owner| owner.keys.clone()).unwrap_or_default();
            one.epoch = owner.map_or(0, |owner| owner.epoch);
        }
        self.written = standing.written;
        let known: BTreeMap<NodeId, KnownNode> = self
            .servers
            .values()
            .map(|one| (one.id.clone(), one.as_known()))
            .collect();
        for one in self.servers.values_mut() {
            for (id, other) in &mut one.known {
                if let Some(known) = known.get(id) {
                    *other = known.clone();
                }
            }
        }
        self
    }

    /// Deletes a StatefulSet, orphaning its pods.
    #[must_use]
    pub fn without_stateful_set(mut self, name: &str) -> Self {
        self.removed.insert(name.to_owned());
        self
    }

    /// Changes the pod template, which makes all pods outdated.
    #[must_use]
    pub fn with_new_template(mut self) -> Self {
        self.template += 1;
        self
    }

    /// Fails over to the server of `pod`.
    #[must_use]
    pub fn with_successor(mut self, pod: &str) -> Self {
        let found = self.servers.values().find(|one| one.server.pod == pod);
        let now = std::mem::replace(&mut self.now, BEGINNING);
        if let Some(address) = found.map(|one| one.server.address.clone())
            && let Err(why) = self.fail_over(&address)
        {
            self.breach.get_or_insert(why);
        }
        self.now = now;
        self.hide();
        self
    }

    /// Delays the sync of a replica by `milliseconds`.
    #[must_use]
    pub fn with_late_copy(mut self, pod: &str, milliseconds: Moment) -> Self {
        self.change(pod, |one| one.linked_from = BEGINNING + milliseconds);
        self
    }

    /// Sets a setting on all running servers, so that it differs from their configuration.
    #[must_use]
    pub fn with_setting(mut self, name: &str, value: &str) -> Self {
        for one in self.servers.values_mut() {
            one.settings.insert(name.to_owned(), value.to_owned());
        }
        self
    }

    /// Makes a setting unknown to one server.
    #[must_use]
    pub fn without_setting_on(mut self, pod: &str, name: &str) -> Self {
        self.change(pod, |one| drop(one.settings.remove(name)));
        self
    }

    /// Makes a setting unknown to all servers.
    #[must_use]
    pub fn without_setting(mut self, name: &str) -> Self {
        for one in self.servers.values_mut() {
            one.settings.remove(name);
        }
        self
    }

    /// Makes all servers and Sentinels accept and use only the previous password.
    #[must_use]
    pub fn with_former_password(mut self) -> Self {
        for one in self.servers.values_mut() {
            one.passwords = PasswordState::FORMER;
        }
        for one in self.sentinels.values_mut() {
            one.passwords = PasswordState::FORMER;
        }
        self.read_from = BEGINNING + READING;
        self
    }

    /// Makes one server also accept the previous password.
    #[must_use]
    pub fn with_password_left(mut self, pod: &str) -> Self {
        self.change(pod, |one| one.passwords.takes_before = true);
        self
    }

    /// How many servers and Sentinels accept the previous password.
    #[must_use]
    pub fn taking_former_password(&self) -> usize {
        self.passwords().filter(|one| one.takes_before).count()
    }

    /// The password state of each server and Sentinel.
    pub(super) fn passwords(&self) -> impl Iterator<Item = PasswordState> {
        let servers = self.servers.values().map(|one| one.passwords);
        servers.chain(self.sentinels.values().map(|one| one.passwords))
    }

    /// The capacity of a pod's PVC, in MiB.
    #[must_use]
    pub fn claim_of(&self, pod: &str) -> Option<u64> {
        let claim = self.claims.get(&format!("data-{pod}"))?;
        Some(claim.1)
    }

    /// The pods of masters.
    #[must_use]
    pub fn masters(&self) -> Vec<&str> {
        let masters = self.servers.values().filter(|one| one.role == Role::Master);
        masters.map(|one| one.server.pod.as_str()).collect()
    }

    /// The current value of a setting on the server of `pod`.
    #[must_use]
    pub fn setting_of(&self, pod: &str, name: &str) -> Option<&str> {
        let found = self.servers.values().find(|one| one.server.pod == pod)?;
        found.settings.get(name).map(String::as_str)
    }

    /// Interrupts one migration batch after every `well` successful ones.
    #[must_use]
    pub fn with_cuts(mut self, well: u32) -> Self {
        self.well = well;
        self
    }

    /// Enables atomic slot migration. The first `failing` migrations fail.
    #[must_use]
    pub fn with_slot_migrations(mut self, failing: u32) -> Self {
        for one in self.servers.values_mut() {
            one.given = Some(Vec::new());
        }
        self.failing = failing;
        self
    }

    /// Disables atomic slot migration on one server.
    #[must_use]
    pub fn with_former_version(mut self, pod: &str) -> Self {
        self.change(pod, |one| one.given = None);
        self
    }

    /// Starts an atomic migration of `slots` between two pods.
    #[must_use]
    pub fn with_migrating(mut self, from: &str, to: &str, slots: &Slots) -> Self {
        let found = |pod: &str| self.servers.values().find(|one| one.server.pod == pod);
        if let (Some(source), Some(target)) = (found(from), found(to)) {
            let (address, to) = (source.server.address.clone(), target.id.clone());
            let slots = slots.clone();
            if let Err(why) = self.told(&address, &Request::MigrateSlots { slots, to }) {
                self.breach.get_or_insert(why);
            }
        }
        self
    }

    /// How many atomic migrations were started.
    #[must_use]
    pub fn migrated(&self) -> u32 {
        self.migrated
    }

    /// Leaves `slots` open between two pods, with one key of each already migrated.
    #[must_use]
    pub fn with_open(mut self, from: &str, to: &str, slots: &Slots) -> Self {
        let id_of = |pod: &str| {
            let found = self.servers.values().find(|one| one.server.pod == pod);
            found.map(|one| one.id.clone())
        };
        let (Some(source), Some(target)) = (id_of(from), id_of(to)) else {
            return self;
        };
        let mut arrived = BTreeMap::new();
        self.change(from, |one| {
            for slot in slots.iter() {
                one.migrations
                    .insert(slot, MigrationDirection::To(target.clone()));
                if let Some((key, version)) = one.keys.get_mut(&slot).and_then(BTreeMap::pop_first)
                {
                    arrived.insert(slot, Keys::from([(key, version)]));
                }
            }
        });
        self.change(to, |one| {
            for slot in slots.iter() {
                one.migrations
                    .insert(slot, MigrationDirection::From(source.clone()));
            }
            for (slot, keys) in arrived {
                one.keys.entry(slot).or_default().extend(keys);
            }
        });
        self
    }

    /// Clears a server's migration state, so that clients are not redirected for keys that have
    /// moved.
    #[must_use]
    pub fn with_oblivious(mut self, pod: &str) -> Self {
        self.change(pod, |one| one.migrations.clear());
        self.hide();
        self
    }

    /// Makes a source master fail whenever its batch is interrupted. A replica takes over, and the
    /// master returns later.
    #[must_use]
    pub fn with_losses(mut self) -> Self {
        self.is_mortal = true;
        self
    }

    /// Records the keys that clients cannot reach, because the owner of their slot neither has them
    /// nor redirects.
    pub(super) fn hide(&mut self) {
        let lost = self.written.keys().copied().filter(|(slot, key)| {
            let found = self.serving(BEGINNING, *slot, *key);
            let found =
                found.and_then(|address| self.servers.get(&address)?.keys.get(slot)?.get(key));
            found.is_none()
        });
        self.hidden = lost.collect();
    }

    /// Gives a server conflicting copies of the unreachable keys. Clients stop writing those keys.
    #[must_use]
    pub fn with_other_copies(mut self, pod: &str) -> Self {
        let hidden = std::mem::take(&mut self.hidden);
        self.written.retain(|key, _| !hidden.contains(key));
        self.change(pod, |one| {
            for (slot, key) in hidden {
                one.keys.entry(slot).or_default().insert(key, u64::MAX);
            }
        });
        self
    }

    /// Makes the server of `pod` replicate from that of the pod `of`.
    #[must_use]
    pub fn with_copying(mut self, pod: &str, of: &str) -> Self {
        let found = self.servers.values().find(|one| one.server.pod == of);
        let role = Role::Replica {
            of: found.map(|one| one.id.clone()),
        };
        self.change(pod, |one| one.role = role);
        self
    }

    /// The release that Helm has applied.
    #[must_use]
    pub fn desired(&self) -> &DesiredRelease {
        &self.desired
    }

    /// The number of open slots, summed over all servers.
    #[must_use]
    pub fn open(&self) -> usize {
        let servers = self.servers.values();
        servers.map(|one| one.migrations.len()).sum()
    }

    /// How many conflicting copies of keys were preserved under other names.
    #[must_use]
    pub fn kept(&self) -> usize {
        self.kept
    }

    /// How many keys clients cannot reach.
    #[must_use]
    pub fn hidden(&self) -> usize {
        self.hidden.len()
    }

    /// A server's keys in `slot`, with how often each was written.
    #[must_use]
    pub fn keys_of(&self, pod: &str, slot: Slot) -> BTreeMap<u32, u64> {
        let found = self.servers.values().find(|one| one.server.pod == pod);
        let keys = found.and_then(|one| one.keys.get(&slot));
        keys.cloned().unwrap_or_default()
    }

    /// The slots that a server has.
    #[must_use]
    pub fn slots_of(&self, pod: &str) -> Slots {
        let found = self.servers.values().find(|one| one.server.pod == pod);
        found.map(|one| one.slots.clone()).unwrap_or_default()
    }

    /// Removes `slots` from a server, which leaves them unassigned.
    #[must_use]
    pub fn without_slots(mut self, pod: &str, slots: &Slots) -> Self {
        self.change(pod, |one| one.slots = one.slots.without(slots));
        self
    }

    /// Makes a server know a node of another cluster.
    #[must_use]
    pub fn with_stranger(mut self, pod: &str, id: &NodeId) -> Self {
        self.change(pod, |one| {
            let known = one.as_known();
            one.known.insert(id.clone(), known);
        });
        self
    }

    pub(super) fn change(&mut self, pod: &str, change: impl FnOnce(&mut SimulatedServer)) {
        if let Some(one) = self.servers.values_mut().find(|one| one.server.pod == pod) {
            change(one);
        }
    }
}
