//! Simulated client writes and slot migration.

use midships_client_redis::migration::SlotMigrationTask;
use midships_client_redis::{
    MigrationDirection, NodeId, Role, Slot, SlotMigration, SlotMigrationState,
};
use midships_engine::step::{Moment, RequestFailure};
use midships_engine::world::CommandFault;

use super::{AWAY, FILLED, MIGRATING, MOVED, SECOND, SimulatedCluster, SimulatedServer};
use crate::flushing;

impl SimulatedCluster {
    /// The server that a client reaches for a key after following redirects.
    pub(super) fn serving(&self, now: Moment, slot: Slot, key: u32) -> Option<String> {
        let up = || {
            self.servers
                .values()
                .filter(move |one| one.up_from <= now && one.role == Role::Master)
        };
        let owners = up().filter(|one| one.slots.contains(slot));
        let owner = owners.max_by_key(|one| one.epoch)?;
        let is_here = owner
            .keys
            .get(&slot)
            .is_some_and(|keys| keys.contains_key(&key));
        match owner.migrations.get(&slot) {
            Some(MigrationDirection::To(id)) if !is_here => up()
                .find(|one| one.id == *id)
                .filter(|one| !one.expected_of_others(&owner.id).contains(slot))
                .map(|one| one.server.address.clone()),
            _ => Some(owner.server.address.clone()),
        }
    }

    /// Clients write every key again. They recreate some of the keys that they cannot find.
    pub(super) fn write(&mut self) {
        for (slot, key) in self.written.keys().copied().collect::<Vec<_>>() {
            let Some(address) = self.serving(self.now, slot, key) else {
                continue;
            };
            let version = self.written.get(&(slot, key)).copied().unwrap_or_default();
            let found = self
                .servers
                .get_mut(&address)
                .and_then(|one| one.keys.get_mut(&slot)?.get_mut(&key));
            match found {
                Some(found) if *found == version => {
                    *found += 1;
                    self.written.insert((slot, key), version + 1);
                    self.hidden.remove(&(slot, key));
                }
                None if self.hidden.contains(&(slot, key)) => {
                    let is_wanted = (usize::from(u16::from(slot)) / FILLED) % 2 == 1;
                    if is_wanted && let Some(one) = self.servers.get_mut(&address) {
                        one.keys.entry(slot).or_default().insert(key, version + 1);
                        self.written.insert((slot, key), version + 1);
                        self.hidden.remove(&(slot, key));
                    }
                }
                found => {
                    let found = found.copied();
                    self.breach.get_or_insert(format!("{address} has {found:?} of key {key} in slot {slot}, acknowledged is {version}"));
                }
            }
        }
    }

    /// Migrates one batch of a task, which may be interrupted midway.
    pub(super) fn go(&mut self, task: &SlotMigrationTask) -> Result<(), CommandFault> {
        let declined = |address: &str, why: &str| {
            CommandFault::Declined(RequestFailure {
                object: address.to_owned(),
                why: why.to_owned(),
            })
        };
        let (from, to) = (&task.from.address, &task.to.address);
        for address in [from, to] {
            self.up(address).map_err(CommandFault::Declined)?;
        }
        let (Some(mut source), Some(mut target)) = (
            self.servers.get(from).cloned(),
            self.servers.get(to).cloned(),
        ) else {
            return Err(declined(from, "no such name"));
        };
        if source.id != task.from.id || target.id != task.to.id {
            return Err(declined(from, "ERR I don't know about node"));
        }
        self.goes += 1;
        self.note_flushes([&source, &target]);
        let is_cut = self.goes.is_multiple_of(self.well.saturating_add(1));
        for slot in task
            .slots
            .iter()
            .take(if is_cut { MOVED / 2 } else { MOVED })
        {
            if !source.slots.contains(slot) {
                return Err(declined(from, "ERR I'm not the owner of hash slot"));
            }
            if target.expected_of_others(&source.id).contains(slot) {
                return Err(declined(to, "CLUSTERDOWN Hash slot not served"));
            }
            self.kept += differing(&source, &target, slot);
            if target.recognized.contains(slot) {
                target.recognized.remove(slot);
            }
            source
                .migrations
                .insert(slot, MigrationDirection::To(target.id.clone()));
            target
                .migrations
                .insert(slot, MigrationDirection::From(source.id.clone()));
            let mut keys = source.keys.remove(&slot).unwrap_or_default();
            if is_cut && let Some((first, version)) = keys.pop_first() {
                // One key has moved, the others have not, and the slot stays open.
                target.keys.entry(slot).or_default().insert(first, version);
                source.keys.insert(slot, keys);
                continue;
            }
            if !keys.is_empty() {
                target.keys.entry(slot).or_default().extend(keys);
            }
            if is_cut && u16::from(slot).is_multiple_of(2) {
                continue;
            }
            self.raise(&mut target);
            for one in [&mut source, &mut target] {
                one.migrations.remove(&slot);
            }
            source.slots.remove(slot);
            target.slots.insert(slot);
        }
        self.settle(source, target);
        if is_cut && self.is_mortal {
            self.lose(from);
        }
        if is_cut {
            return Err(CommandFault::Unanswered(RequestFailure {
                object: from.clone(),
                why: "the connection was closed".to_owned(),
            }));
        }
        Ok(())
    }

    fn note_flushes(&mut self, masters: [&SimulatedServer; 2]) {
        let words = masters.map(|one| one.settings.get(flushing::SETTING));
        self.flushes.extend(words.into_iter().flatten().cloned());
    }

    /// The `appendfsync` values that masters had while keys moved between them.
    #[must_use]
    pub fn flushes(&self) -> Vec<&str> {
        self.flushes.iter().map(String::as_str).collect()
    }

    /// Fails a master that has a replica. The replica takes over, and the master later returns as
    /// its replica.
    pub(super) fn lose(&mut self, address: &str) {
        let Some(master) = self.servers.get(address).map(|one| one.id.clone()) else {
            return;
        };
        let copies = Role::Replica { of: Some(master) };
        let heir = self.servers.values().find(|one| one.role == copies);
        let Some(heir) = heir.map(|one| one.server.address.clone()) else {
            return;
        };
        if let Err(why) = self.fail_over(&heir) {
            self.breach.get_or_insert(why);
        }
        self.away_until = self.now + AWAY;
        if let Some(one) = self.servers.get_mut(address) {
            one.up_from = self.away_until;
        }
        self.hide();
    }

    /// Gives the target master of a slot migration a higher configuration epoch than every other
    /// server.
    fn raise(&self, target: &mut SimulatedServer) {
        let epochs = self.servers.values().map(|one| one.epoch);
        let highest = epochs.max().unwrap_or(0);
        if target.epoch < highest || target.epoch == 0 {
            target.epoch = highest + 1;
        }
    }

    /// Stores the state of both masters after a migration.
    fn settle(&mut self, mut source: SimulatedServer, target: SimulatedServer) {
        if source.slots.is_empty() {
            // As in Redis, a master that loses its last slot replicates from the new owner, and so
            // do its replicas.
            let of = |id: &NodeId| Role::Replica {
                of: Some(id.clone()),
            };
            let (old, new) = (of(&source.id), of(&target.id));
            for one in self.servers.values_mut().filter(|one| one.role == old) {
                one.role = new.clone();
            }
            source.role = new;
        }
        for one in [source, target] {
            self.servers.insert(one.server.address.clone(), one);
        }
    }

    /// Completes or fails the atomic migrations that have run long enough.
    pub(super) fn migrate(&mut self) {
        let now = self.now;
        let due = self.servers.values().flat_map(|one| {
            let given = one.given.iter().flatten();
            let due = given.filter(|(migration, since)| {
                migration.stage == SlotMigrationState::UnderWay && *since + MIGRATING <= now
            });
            due.map(|(migration, _)| (one.server.address.clone(), migration.clone()))
        });
        for (address, migration) in due.collect::<Vec<_>>() {
            let masters = self.servers.values();
            let mut masters = masters.filter(|one| one.up_from <= now && one.role == Role::Master);
            let target = masters.find(|one| Some(&one.id) == migration.to.as_ref());
            let (Some(mut source), Some(mut target)) =
                (self.servers.get(&address).cloned(), target.cloned())
            else {
                self.end(&address, &migration, "Connection lost to target");
                continue;
            };
            if source.up_from > now || !migration.slots.without(&source.slots).is_empty() {
                self.end(&address, &migration, "Slots are no longer owned by myself");
                continue;
            }
            if self.failing > 0 {
                self.failing -= 1;
                self.end(
                    &address,
                    &migration,
                    "Ran out of memory (OOM) during slot import",
                );
                continue;
            }
            self.note_flushes([&source, &target]);
            self.raise(&mut target);
            for slot in migration.slots.iter() {
                source.slots.remove(slot);
                target.slots.insert(slot);
                if let Some(keys) = source.keys.remove(&slot) {
                    target.keys.insert(slot, keys);
                }
            }
            self.settle(source, target);
            self.end(&address, &migration, "");
        }
    }

    /// Ends an atomic migration. An empty `message` means success.
    fn end(&mut self, address: &str, migration: &SlotMigration, message: &str) {
        let given = self
            .servers
            .get_mut(address)
            .and_then(|one| one.given.as_mut());
        for (one, _) in given.into_iter().flatten() {
            if one.name == migration.name {
                message.clone_into(&mut one.message);
                one.stage = if message.is_empty() {
                    SlotMigrationState::Success
                } else {
                    SlotMigrationState::Failed
                };
            }
        }
    }

    /// The atomic migrations that a server reports.
    pub(super) fn slot_migrations(&self, one: &SimulatedServer) -> Option<Vec<SlotMigration>> {
        one.given.as_ref()?;
        let is_own = |migration: &SlotMigration| {
            let mut ends = [&migration.from, &migration.to].into_iter().flatten();
            ends.any(|end| *end == one.id)
        };
        let all = self
            .servers
            .values()
            .flat_map(|any| any.given.iter().flatten());
        let own = all.filter(|(migration, _)| is_own(migration));
        let told = own.map(|(migration, since)| SlotMigration {
            seconds: self.now.saturating_sub(since + MIGRATING) / SECOND,
            ..migration.clone()
        });
        Some(told.collect())
    }
}

/// The number of keys in `slot` of which two servers have different copies.
fn differing(one: &SimulatedServer, other: &SimulatedServer, slot: Slot) -> usize {
    let (Some(ours), Some(theirs)) = (one.keys.get(&slot), other.keys.get(&slot)) else {
        return 0;
    };
    let both = ours.iter();
    both.filter(|(key, version)| theirs.get(key).is_some_and(|their| their != *version))
        .count()
}
