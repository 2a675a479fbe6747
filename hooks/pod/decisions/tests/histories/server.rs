//! A Redis server with its volume, and the part of its pod that keeps the history.

use fastrand::Rng;
use midships_pod_decisions::marker;
use midships_pod_decisions::redis::history::{
    self, Age, AofEnd, DataAtStart, History, Lineage, Observation, SnapshotHeader, Standing, Stored,
};

use crate::disk::MarkerDisk;

/// A set of writes, one per bit.
pub(crate) type Writes = u128;
pub(crate) const WRITE_BYTES: u64 = 50;
/// The start of every history, in Unix seconds.
pub(crate) const EPOCH: u64 = 1_800_000_000;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct DataFile {
    pub writes: Writes,
    sequence: u64,
    written: u64,
    header: Option<SnapshotHeader>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Volume {
    pub file: Option<DataFile>,
    /// The file as of the last two syncs, the older first.
    synced: [Option<DataFile>; 2],
    pub history: MarkerDisk<History>,
    /// The RDB file of the last full sync, and when it arrived.
    received: Option<(SnapshotHeader, u64)>,
    /// Whether the history has not seen the last full sync yet, which takes up to a second. Such a copy counts as its older self.
    pub is_underrated: bool,
}

impl Volume {
    pub(crate) fn writes(&self) -> Writes {
        self.file.map_or(0, |file| file.writes)
    }

    pub(crate) fn lose_power(&mut self, random: &mut Rng) {
        self.file = self.synced[random.usize(..2)];
        self.settle();
        self.history.lose_power(random);
    }

    /// Leaves only the first line of the history, as chart 0.7 wrote it.
    pub(crate) fn forget_positions(&mut self) {
        let text = self.history.read().unwrap_or_default().text(false);
        if let Some(old) = text.lines().next().and_then(History::parse) {
            assert!(marker::write(&mut self.history, history::FILE, &old).is_ok());
        }
    }

    pub(crate) fn settle(&mut self) {
        self.synced = [self.file; 2];
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Process {
    pub writes: Writes,
    pub id: u64,
    pub offset: u64,
    /// The ID and the offset from before its promotion, from which replicas can continue.
    previous: (u64, u64),
    pub is_master: bool,
    pub upstream: Option<usize>,
    pub is_linked: bool,
    /// Whether it has served or replicated since its start.
    pub has_joined: bool,
    /// When it last heard from its master.
    pub contact: u64,
    pub history: History,
    /// When the history was last updated, with the writes and the number of the data file then.
    recorded: (u64, (Writes, u64)),
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Server {
    pub volume: Volume,
    pub process: Option<Process>,
    pub has_aof: bool,
    /// What its clock adds to the true time.
    pub skew: u64,
}

impl Server {
    pub(crate) fn clock(&self, now: u64) -> u64 {
        EPOCH + now + self.skew
    }

    pub(crate) fn writes(&self) -> Writes {
        self.process
            .map_or(self.volume.writes(), |process| process.writes)
    }

    fn aof_end(file: DataFile) -> AofEnd {
        AofEnd {
            sequence: file.sequence,
            bytes: u64::from(file.writes.count_ones()) * WRITE_BYTES,
        }
    }

    /// What the pod does before its server runs.
    pub(crate) fn prepare(&mut self) -> History {
        let data = match self.volume.file {
            None => DataAtStart::None,
            Some(file) if self.has_aof => DataAtStart::Aof {
                written: file.written,
                end: Self::aof_end(file),
                snapshot: self.volume.received,
            },
            Some(file) => DataAtStart::Snapshot {
                written: file.written,
                header: file.header,
            },
        };
        let disk = &mut self.volume.history;
        History::begin(disk.read(), data, |it| {
            marker::write(disk, history::FILE, it)
        })
        .0
    }

    /// Starts the server as a replica without a master. It keeps the replication ID of a snapshot, but not of an AOF.
    pub(crate) fn start(&mut self, history: &History, now: u64, random: &mut Rng) {
        let header = self.volume.file.and_then(|file| file.header);
        let SnapshotHeader { id, offset } = header.unwrap_or(SnapshotHeader {
            id: random.u64(..),
            offset: 0,
        });
        self.process = Some(Process {
            writes: self.volume.writes(),
            id,
            offset,
            history: *history,
            ..Process::default()
        });
        if self.has_aof && self.volume.file.is_none() {
            self.rewrite(now);
        }
    }

    /// Writes a new AOF or snapshot.
    pub(crate) fn rewrite(&mut self, now: u64) {
        let Some(Process {
            writes, id, offset, ..
        }) = self.process
        else {
            return;
        };
        let sequence = self.volume.file.map_or(0, |file| file.sequence) + 1;
        let header = Some(SnapshotHeader { id, offset }).filter(|_| !self.has_aof);
        self.volume.file = Some(DataFile {
            writes,
            sequence,
            written: self.clock(now),
            header,
        });
        self.volume.settle();
    }

    /// Appends what the server has received, and syncs once a second.
    pub(crate) fn append(&mut self, now: u64) {
        let written = self.clock(now);
        self.volume.synced = [self.volume.synced[1], self.volume.file];
        if let (true, Some(process), Some(file)) =
            (self.has_aof, self.process, &mut self.volume.file)
            && file.writes != process.writes
        {
            (file.writes, file.written) = (process.writes, written);
        }
    }

    pub(crate) fn stop(&mut self, now: u64) {
        self.append(now);
        if !self.has_aof {
            self.rewrite(now);
        }
        self.volume.settle();
        self.process = None;
    }

    pub(crate) fn promote(&mut self, random: &mut Rng) {
        if let Some(process) = self.process.as_mut().filter(|process| !process.is_master) {
            process.previous = (process.id, process.offset);
            (
                process.is_master,
                process.id,
                process.upstream,
                process.is_linked,
            ) = (true, random.u64(..), None, false);
        }
    }

    pub(crate) fn follow(&mut self, master: usize) {
        if let Some(process) = self
            .process
            .as_mut()
            .filter(|process| process.upstream != Some(master))
        {
            (process.is_master, process.upstream, process.is_linked) = (false, Some(master), false);
        }
    }

    /// Receives all that a master has.
    pub(crate) fn replicate(&mut self, master: &Process, now: u64) {
        let Some(process) = &mut self.process else {
            return;
        };
        let is_full = ![(master.id, master.offset), master.previous]
            .iter()
            .any(|(id, end)| process.id == *id && process.offset <= *end);
        // A snapshot under an ID that the history does not know yet is the same case.
        self.volume.is_underrated |= is_full || (!self.has_aof && process.id != master.id);
        (process.writes, process.id, process.offset) = (master.writes, master.id, master.offset);
        (process.is_linked, process.contact) = (true, now);
        if is_full {
            let Process { id, offset, .. } = *master;
            self.volume.received = Some((SnapshotHeader { id, offset }, self.clock(now)));
            self.rewrite(now);
        }
    }

    pub(crate) fn lineage(&self) -> Option<Lineage> {
        self.process?.history.lineage
    }

    /// The age that other pods see.
    pub(crate) fn age(&self) -> Age {
        let Some(process) = self.process else {
            return Age::default();
        };
        let time = if process.has_joined {
            self.clock(process.contact)
        } else {
            process.history.age.time
        };
        process.history.live_age(process.id, process.offset, time)
    }

    /// Updates the history as the pod does. Returns false if the power failed meanwhile.
    pub(crate) fn record(&mut self, standing: Standing, now: u64, is_forced: bool) -> bool {
        let (time, file) = (self.clock(now), self.volume.file);
        let Some(process) = &mut self.process else {
            return true;
        };
        let data = (process.writes, file.map_or(0, |file| file.sequence));
        let is_due =
            is_forced || process.recorded.0 + history::PERIOD <= now || process.recorded.1 != data;
        if !is_due && !process.history.lacks_term(process.id) {
            return true;
        }
        let stored = match file {
            Some(file) if self.has_aof => Stored::Everything(Some(Self::aof_end(DataFile {
                writes: process.writes,
                ..file
            }))),
            Some(file) if file.writes == process.writes => Stored::Everything(None),
            _ => Stored::Snapshot(file.and_then(|file| file.header)),
        };
        process.history = process.history.after(&Observation {
            time,
            id: process.id,
            offset: process.offset,
            standing,
            stored,
        });
        process.recorded = (now, data);
        let is_written =
            marker::write(&mut self.volume.history, history::FILE, &process.history).is_ok();
        self.volume.is_underrated &=
            !is_written || process.history.position_of(process.id, 0).is_none();
        is_written
    }
}
