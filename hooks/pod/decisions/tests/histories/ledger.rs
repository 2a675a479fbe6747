//! The safety invariant: a new master lacks no acknowledged write that another copy has, beyond what a failover loses.

use crate::server::{Server, Writes};

/// For how many seconds after an accident a master can acknowledge writes that no replica gets (`min-replicas-max-lag`).
const BLIND: u64 = 11;
/// How many seconds of writes before an accident may have reached neither a replica nor the history.
const IN_FLIGHT: u64 = 2;
/// How many seconds of the writes that have arrived a power loss can drop from an AOF.
const UNSYNCED: u64 = 2;

#[derive(Debug, Default)]
pub(crate) struct Ledger {
    /// When each write was acknowledged.
    times: Vec<u64>,
    excused: Writes,
    last_accident: Option<u64>,
}

impl Ledger {
    /// Acknowledges a new write.
    pub(crate) fn write(&mut self, now: u64, is_excused: bool) -> Writes {
        let Some(write) = 1_u128.checked_shl(self.times.len().try_into().unwrap()) else {
            return 0;
        };
        self.times.push(now);
        if is_excused || self.last_accident.is_some_and(|then| now <= then + BLIND) {
            self.excused |= write;
        }
        write
    }

    /// A kill or a partition.
    pub(crate) fn accident(&mut self, now: u64) {
        self.excuse_recent(now, IN_FLIGHT);
    }

    pub(crate) fn power_loss(&mut self, now: u64) {
        self.excuse_recent(now, IN_FLIGHT + UNSYNCED);
    }

    /// A volume is put back to a snapshot, which is like a kill at that time: its history may not have seen the last second.
    pub(crate) fn restore(&mut self, taken: u64) {
        for (index, _) in self
            .times
            .iter()
            .enumerate()
            .filter(|(_, then)| **then == taken)
        {
            self.excused |= 1 << index;
        }
    }

    fn excuse_recent(&mut self, now: u64, seconds: u64) {
        self.last_accident = Some(now);
        for (index, _) in self
            .times
            .iter()
            .enumerate()
            .rev()
            .take_while(|(_, then)| **then + seconds >= now)
        {
            self.excused |= 1 << index;
        }
    }

    /// An operator, or Redis's own failover, has chosen a copy with these writes.
    pub(crate) fn accept(&mut self, kept: Writes) {
        self.excused |= !kept
            & Writes::MAX
                .checked_shr(128 - u32::try_from(self.times.len()).unwrap())
                .unwrap_or(0);
    }

    /// Checks the copy that a pod has chosen.
    pub(crate) fn check(&mut self, chosen: usize, servers: &[Server]) -> Result<(), String> {
        let kept = servers[chosen].writes();
        for (index, server) in servers
            .iter()
            .enumerate()
            .filter(|(_, server)| !server.volume.is_underrated)
        {
            let lost = server.writes() & !kept & !self.excused;
            if lost != 0 {
                let (count, first) = (
                    lost.count_ones(),
                    self.times[lost.trailing_zeros() as usize],
                );
                return Err(format!(
                    "safety: server {chosen} leads without {count} writes of server {index}, from second {first} on"
                ));
            }
        }
        self.accept(kept);
        Ok(())
    }
}
