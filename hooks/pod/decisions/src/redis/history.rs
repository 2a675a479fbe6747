//! The record of how new a volume's data is.
//!
//! A replication offset orders copies only within one replication ID, and a server forgets both when it restarts. Each master therefore
//! numbers its ID with a [`Term`] that is higher than any before it, replicas copy that number, and all record it with their offset.

use std::io;

use serde::{Deserialize, Serialize};

/// The marker file.
pub const FILE: &str = "midships-history";

/// The longest time between two records, in seconds. A change of the data, or a rewrite of its files, is recorded at once.
pub const PERIOD: u64 = 5;

/// The time of a volume that was salvaged, to which any other copy is preferred.
pub const SALVAGED: u64 = 1;

/// The place of one replication ID among those of a group.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct Term {
    /// The configuration epoch in which the Sentinels, or the cluster, chose the master.
    pub epoch: u64,
    /// Orders the IDs within that epoch.
    pub run: u64,
}

/// How far a copy reaches.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct Position {
    /// The term of the replication ID.
    pub term: Term,
    /// The replication offset.
    pub offset: u64,
}

/// How new a copy is.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Age {
    /// Until when it had the newest data, in Unix seconds: 0 without data, or [`SALVAGED`]. It counts only where a position is missing.
    pub time: u64,
    /// Missing on a volume of chart 0.7 or older, and on a replica of such a master.
    pub position: Option<Position>,
}

impl Age {
    /// Whether the copy has data that was not salvaged.
    #[must_use]
    pub const fn is_intact(&self) -> bool {
        self.time > SALVAGED
    }
}

/// A replication ID with its term.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Lineage {
    /// The first 64 bits of the ID.
    pub id: u64,
    /// Its place.
    pub term: Term,
    /// Whether the epoch is the master's own. Until then, the term is a lower bound.
    pub is_confirmed: bool,
    /// The ordinal of the master.
    pub leader: usize,
}

/// What lets the members correct each other's positions, after one has stopped before it learned a term.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Origin {
    /// As [`History::lineage`].
    pub lineage: Option<Lineage>,
    /// As [`History::unplaced`].
    pub unplaced: Option<SnapshotHeader>,
}

/// The end of an AOF.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct AofEnd {
    /// A number that changes whenever a rewrite adds or replaces a file.
    pub sequence: u64,
    /// The size of all files.
    pub bytes: u64,
}

/// The position at one size of an AOF.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Mark {
    bytes: u64,
    position: Position,
}

/// The replication state in the header of an RDB file.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct SnapshotHeader {
    /// As [`Lineage::id`].
    pub id: u64,
    /// The offset at which the save began.
    pub offset: u64,
}

/// What a running server's volume holds.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stored {
    /// All that the server has, with the end of its AOF if that is known.
    Everything(Option<AofEnd>),
    /// Its last snapshot.
    Snapshot(Option<SnapshotHeader>),
    /// The data from before a full sync, until the AOF is rewritten.
    Older,
}

/// What a running server is to its group.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Standing {
    /// A master.
    Master {
        /// Its ordinal.
        member: usize,
        /// Whether it has the replicas that a write needs.
        accepts_writes: bool,
        /// The highest epoch in which anyone is known to have chosen it.
        epoch: u64,
        /// Whether that is certainly its newest.
        is_confirmed: bool,
    },
    /// A replica in sync, with the lineage that its master's pod reports.
    Replica(Option<Lineage>),
    /// A replica in sync with a master of chart 0.7 or older, which has no terms.
    ReplicaOfOlderChart,
    /// A replica whose link is down. It may have received writes since the last record.
    Unlinked,
}

/// One observation of a running server.
#[derive(Clone, Copy, Debug)]
pub struct Observation {
    /// The server's clock, in Unix seconds.
    pub time: u64,
    /// As [`Lineage::id`].
    pub id: u64,
    /// The replication offset.
    pub offset: u64,
    /// Its role.
    pub standing: Standing,
    /// Its volume.
    pub stored: Stored,
}

/// The data files of a server that is about to start.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum DataAtStart {
    /// The server will start empty.
    None,
    /// An AOF.
    Aof {
        /// When it was last written, in Unix seconds.
        written: u64,
        /// Its end.
        end: AofEnd,
        /// The header of the RDB file beside it, and when that was written. A full sync leaves the master's there.
        snapshot: Option<(SnapshotHeader, u64)>,
    },
    /// Only an RDB file.
    Snapshot {
        /// When it was written.
        written: u64,
        /// Its header.
        header: Option<SnapshotHeader>,
    },
}

/// The content of [`FILE`].
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct History {
    /// How new the data on the volume is.
    pub age: Age,
    /// The lineage that the server last had. With snapshots, it can be later than that of `age`.
    pub lineage: Option<Lineage>,
    /// The end of the AOF at the recorded position.
    pub aof: Option<AofEnd>,
    /// The positions at the previous sizes of that AOF, newest first. They reach back further than a power loss cuts.
    pub marks: [Option<Mark>; 4],
    /// The replication ID and offset of the data, if the term of that ID is unknown. The position in `age` is then a guess.
    pub unplaced: Option<SnapshotHeader>,
    /// The position that the server had in memory, if that is beyond its last snapshot.
    pub unsaved: Option<Position>,
    /// Whether the server was a master. `None` if nothing was recorded.
    pub was_master: Option<bool>,
}

impl History {
    /// Reads the file. Its first line is the time and, in a cluster, the role. The charts up to 0.7 write and read only that line.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines();
        let mut words = lines.next()?.split(' ');
        let time = words.next()?.parse().ok()?;
        let mut history: Self = lines
            .next()
            .and_then(|line| serde_json::from_str(line).ok())
            .unwrap_or_default();
        history.age.time = time;
        history.was_master = words
            .next()
            .map(|role| role == "master")
            .or(history.was_master);
        Some(history)
    }

    /// The text of the file.
    #[must_use]
    pub fn text(&self, is_cluster: bool) -> String {
        let role = match self.was_master.filter(|_| is_cluster) {
            Some(true) => " master",
            Some(false) => " replica",
            None => "",
        };
        format!("{}{role}\n{}\n", self.age.time, serde_json::json!(self))
    }

    /// Whether the term of this replication ID still has to be asked for.
    #[must_use]
    pub fn lacks_term(&self, id: u64) -> bool {
        !self
            .lineage
            .is_some_and(|lineage| lineage.id == id && lineage.is_confirmed)
    }

    /// The position of an offset, if its ID is the recorded one.
    #[must_use]
    pub fn position_of(&self, id: u64, offset: u64) -> Option<Position> {
        let lineage = self.lineage.filter(|lineage| lineage.id == id)?;
        Some(Position {
            term: lineage.term,
            offset,
        })
    }

    /// The term in which the server last ran, if it was the master then.
    #[must_use]
    pub fn led(&self) -> Option<Term> {
        Some(self.lineage.filter(|_| self.was_master == Some(true))?.term)
    }

    /// What the other members need beside the age.
    #[must_use]
    pub const fn origin(&self) -> Origin {
        Origin {
            lineage: self.lineage,
            unplaced: self.unplaced,
        }
    }

    /// The highest term that this volume has been part of.
    #[must_use]
    pub fn last_term(&self) -> Term {
        let terms = [
            self.lineage.map(|it| it.term),
            self.age.position.map(|it| it.term),
        ];
        terms.into_iter().flatten().max().unwrap_or_default()
    }

    /// Makes the next term of a cluster's master follow those of its replicas, which can be later than a restored volume's.
    pub fn follow_terms(&mut self, replicas: impl Iterator<Item = Self>) {
        if let Some(term) = replicas
            .map(|it| it.last_term())
            .max()
            .filter(|term| *term > self.last_term())
        {
            self.lineage = Some(Lineage {
                id: 0,
                term,
                is_confirmed: false,
                leader: 0,
            });
        }
    }

    /// The age of a running server's memory, given its replication ID and offset.
    #[must_use]
    pub fn live_age(&self, id: u64, offset: u64, time: u64) -> Age {
        Age {
            time,
            position: self.position_of(id, offset).max(self.age.position),
        }
    }

    /// The record after an observation.
    #[must_use]
    pub fn after(mut self, seen: &Observation) -> Self {
        if let Stored::Snapshot(header) = seen.stored {
            // The snapshot may be from before the ID changed.
            self.include(header);
        }
        let mut has_newest = true;
        match seen.standing {
            Standing::Master {
                member,
                accepts_writes,
                epoch,
                is_confirmed,
            } => {
                self.lineage = Some(Lineage {
                    id: seen.id,
                    term: self.term_of_master(seen, epoch),
                    is_confirmed: is_confirmed || !self.lacks_term(seen.id),
                    leader: member,
                });
                // A master that is cut off must not look newer than its successor.
                has_newest = accepts_writes;
            }
            Standing::Replica(lineage) => {
                self.lineage = lineage.filter(|it| it.id == seen.id).or(self.lineage);
            }
            Standing::ReplicaOfOlderChart => (self.lineage, self.age.position) = (None, None),
            Standing::Unlinked => {
                // A server that has restarted from a snapshot still lacks what it had in memory.
                let position = self.position_of(seen.id, seen.offset);
                if position.is_some() && position >= self.age.position.max(self.unsaved) {
                    self.store(seen);
                }
                return self;
            }
        }
        self.was_master = Some(matches!(seen.standing, Standing::Master { .. }));
        self.store(seen);
        if has_newest && seen.stored != Stored::Older {
            self.age.time = seen.time;
        } else if self.age.position.is_some() {
            self.age.time = self.age.time.max(SALVAGED + 1);
        }
        self
    }

    fn store(&mut self, seen: &Observation) {
        let (id, offset) = (seen.id, seen.offset);
        let position = self.position_of(id, offset);
        match seen.stored {
            Stored::Everything(end) if position.is_some() => {
                self.move_end(end);
                (self.age.position, self.unsaved) = (position, None);
            }
            Stored::Everything(_) => {}
            Stored::Snapshot(header) => {
                self.unsaved = position.or(self.unsaved);
                self.include(header);
            }
            Stored::Older => return,
        }
        self.unplaced = position.is_none().then_some(SnapshotHeader { id, offset });
    }

    /// Keeps the recorded position as a mark, if the AOF has grown beyond it.
    fn move_end(&mut self, end: Option<AofEnd>) {
        match (self.aof, end, self.age.position) {
            (Some(then), Some(end), Some(position)) if then.sequence == end.sequence => {
                if then.bytes < end.bytes {
                    self.marks.rotate_right(1);
                    self.marks[0] = Some(Mark {
                        bytes: then.bytes,
                        position,
                    });
                }
                self.marks = self
                    .marks
                    .map(|mark| mark.filter(|it| it.bytes < end.bytes));
            }
            _ => self.marks = Default::default(),
        }
        self.aof = end;
    }

    /// The position at a size of the recorded AOF. The replication stream has the same writes, but also pings and changes of the term,
    /// so an AOF that a power loss has cut is measured from before the cut.
    fn position_at(&self, bytes: u64) -> Option<Position> {
        let last = Mark {
            bytes: self.aof?.bytes,
            position: self.age.position?,
        };
        let marks = self.marks.into_iter().flatten();
        let mark = marks.fold(
            last,
            |later, mark| if later.bytes > bytes { mark } else { later },
        );
        Some(Position {
            offset: (mark.position.offset + bytes).saturating_sub(mark.bytes),
            ..mark.position
        })
    }

    fn term_of_master(&self, seen: &Observation, epoch: u64) -> Term {
        let (id, last) = (seen.id, self.last_term());
        let term = match self.lineage {
            Some(known) if known.id == id && known.is_confirmed => return known.term,
            Some(known) if known.id == id => known.term,
            // A restored volume has forgotten some runs, and must not repeat their numbers.
            _ => Term {
                run: seen.time.max(last.run + 1),
                ..last
            },
        };
        // Sentinels that have lost their volumes count from 0 again, which must not lower the term.
        // Each epoch has one master, so runs are never compared across clocks.
        if epoch > term.epoch {
            Term {
                epoch,
                run: seen.time,
            }
        } else {
            term
        }
    }

    fn include(&mut self, header: Option<SnapshotHeader>) {
        let saved = header.and_then(|header| self.position_of(header.id, header.offset));
        self.age.position = self.age.position.max(saved);
        self.move_end(None);
        self.unsaved = self
            .unsaved
            .filter(|unsaved| Some(*unsaved) > self.age.position);
    }

    /// Takes note of a file that was saved or received after the last record.
    fn find(&mut self, header: SnapshotHeader) {
        self.unplaced = self.position_of(header.id, 0).is_none().then_some(header);
        self.include(Some(header));
    }

    /// Computes [`Self::at_start`] and has it written, before the server touches its files: a server that only waits still saves its old
    /// data, which would look new at the next start. The history holds even if the write fails.
    pub fn begin(
        recorded: Option<Self>,
        data: DataAtStart,
        write: impl FnOnce(&Self) -> io::Result<()>,
    ) -> (Self, io::Result<()>) {
        let history = Self::at_start(recorded, data);
        (history, write(&history))
    }

    /// What the files of a stopped server hold. A start must use [`Self::begin`].
    #[must_use]
    pub fn at_start(recorded: Option<Self>, data: DataAtStart) -> Self {
        let mut history = recorded.unwrap_or_default();
        let time = recorded.map(|it| it.age.time);
        match data {
            DataAtStart::None => return Self::default(),
            DataAtStart::Aof {
                written,
                end,
                snapshot,
            } => {
                history.age.time = time.unwrap_or(written);
                let mut position = history.age.position;
                if history
                    .aof
                    .is_some_and(|then| then.sequence == end.sequence)
                {
                    position = history.position_at(end.bytes);
                } else if let Some((header, _)) =
                    snapshot.filter(|(_, received)| *received >= history.age.time)
                {
                    // A full sync has replaced the data, possibly with that of an outdated master.
                    history.find(header);
                    position = history.age.position;
                }
                history.move_end(Some(end));
                history.age.position = position;
            }
            DataAtStart::Snapshot { written, header } => {
                history.age.time = time.map_or(written, |time| time.min(written));
                history.unplaced = None;
                if let Some(header) = header {
                    // A snapshot right after a promotion has an ID that is not recorded yet, but continues the offsets.
                    let reached = history.unsaved.filter(|it| it.offset <= header.offset);
                    history.age.position = reached.or(history.age.position).map(|it| Position {
                        offset: it.offset.max(header.offset),
                        ..it
                    });
                    history.find(header);
                }
                // A replica that was killed may have received writes after its last record, which its master has saved.
                if history.was_master == Some(false) && time.is_some_and(|time| written < time) {
                    let next = history.age.position.map(|it| Position {
                        offset: it.offset + 1,
                        ..it
                    });
                    history.unsaved = history.unsaved.or(next);
                }
            }
        }
        history
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_line_is_what_older_charts_write_and_read() {
        let position = Some(Position {
            term: Term { epoch: 3, run: 1 },
            offset: 99,
        });
        let history = History {
            age: Age {
                time: 1_700_000_000,
                position,
            },
            was_master: Some(false),
            ..History::default()
        };
        for (is_cluster, first) in [(false, "1700000000"), (true, "1700000000 replica")] {
            let text = history.text(is_cluster);
            assert_eq!(text.lines().next(), Some(first));
            assert_eq!(History::parse(&text), Some(history));
            let old = History::parse(&format!("{first}\n")).unwrap();
            assert_eq!(
                old.age,
                Age {
                    position: None,
                    ..history.age
                }
            );
            assert_eq!(old.was_master, is_cluster.then_some(false));
        }
    }

    #[test]
    fn a_replica_lacks_writes_across_restarts_if_it_was_killed_after_its_snapshot() {
        let (id, offset) = (7, 100);
        let header = Some(SnapshotHeader { id, offset });
        let observe = |history: History, time, standing| {
            history.after(&Observation {
                time,
                id,
                offset,
                standing,
                stored: Stored::Everything(None),
            })
        };
        let restart = |history, written| {
            History::at_start(Some(history), DataAtStart::Snapshot { written, header })
        };
        let lineage = Lineage {
            id,
            term: Term::default(),
            is_confirmed: true,
            leader: 0,
        };
        let recorded = observe(History::default(), 1000, Standing::Replica(Some(lineage)));
        // A clean stop saves after the last record.
        for (written, has_lost_writes) in [(999, true), (1000, false), (1001, false)] {
            let first = restart(recorded, written);
            // The server waits for a master, and saves the same data when it stops.
            let second = restart(observe(first, 2000, Standing::Unlinked), 2001);
            assert_eq!(
                [first, second].map(|it| it.unsaved.is_some()),
                [has_lost_writes; 2],
                "{written}"
            );
        }
    }

    #[test]
    fn an_empty_or_damaged_record_is_unknown() {
        for text in ["", "\n", "\0\0\0", "-1\n", "soon\n"] {
            assert_eq!(History::parse(text), None, "{text:?}");
        }
        assert_eq!(
            History::parse("7\n{\"age\":{\"ti").unwrap().age,
            Age {
                time: 7,
                position: None
            }
        );
    }
}
