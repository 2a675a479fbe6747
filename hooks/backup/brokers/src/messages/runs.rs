//! Splits the messages of a topic into runs of consecutive offsets, and decides which runs a deletion has removed.
//!
//! The commit log has no record of a deletion. A queue that starts again or is empty looks the same after a lost directory, so that counts
//! only if all queues of the topic agree, and the topic table has changed at that time.

use std::collections::BTreeMap;
use std::ops::Range;

use midships_client_rocketmq::commit_log::Record;

use super::history::{Change, Deletion, Probe};

/// Where and when a message was stored.
#[derive(Clone, Copy, Debug)]
pub(super) struct Stored {
    pub position: u64,
    pub time: i64,
}

/// Messages of one queue with consecutive offsets.
#[derive(Clone, Debug)]
pub(super) struct Run {
    pub first: Stored,
    pub last: Stored,
    pub offsets: Range<u64>,
}

/// What the log has of one topic.
#[derive(Debug, Default)]
pub(super) struct Topic {
    pub queues: BTreeMap<u32, Vec<Run>>,
}

/// A queue that was emptied after a run.
struct Reset<'a> {
    run: &'a Run,
    /// The position of the message with which it starts again.
    restart: Option<u64>,
    /// The first probe that has found it empty.
    emptied: Option<&'a Probe>,
}

impl Topic {
    /// Adds a message. The offsets of a system topic are taken as they are, because a broker's own progress refers to them.
    pub fn note(&mut self, record: &Record, is_system: bool, deleted_by: Option<u64>) {
        let stored = Stored {
            position: record.log_offset,
            time: record.stored,
        };
        let (runs, end) = (
            self.queues.entry(record.queue).or_default(),
            record.offset.saturating_add(record.count()),
        );
        // A replica misses the deletion, so after a failover it continues the deleted queue.
        let is_recreated = |run: &Run| {
            deleted_by.is_some_and(|it| run.first.position < it && it <= stored.position)
        };
        match runs.last_mut() {
            Some(run) if (is_system || run.offsets.end == record.offset) && !is_recreated(run) => {
                (run.last, run.offsets.end) = (stored, end);
            }
            _ => runs.push(Run {
                first: stored,
                last: stored,
                offsets: record.offset..end,
            }),
        }
    }

    pub fn runs(&self) -> impl Iterator<Item = &Run> {
        self.queues.values().flatten()
    }

    fn resets<'a>(&'a self, probes: &'a [Probe]) -> Vec<Reset<'a>> {
        let mut resets = Vec::new();
        for (id, runs) in &self.queues {
            for (index, run) in runs.iter().enumerate() {
                let next = runs.get(index + 1);
                let until = next.map_or(u64::MAX, |it| it.first.position);
                let emptied = probes.iter().find(|it| {
                    run.last.position < it.before
                        && it.before <= until
                        && it.ends.get(id) == Some(&0)
                });
                match next.map(|it| it.offsets.start) {
                    Some(0) => resets.push(Reset {
                        run,
                        restart: Some(until),
                        emptied,
                    }),
                    None if emptied.is_some() => resets.push(Reset {
                        run,
                        restart: None,
                        emptied,
                    }),
                    _ => {}
                }
            }
        }
        resets
    }

    /// The deletion that `change` has made, if it has removed the runs that began before `from`. Returns `None` if a message continues a
    /// queue after it, or the `next` probe has found one intact.
    pub fn deletion_by(
        &self,
        change: &Change,
        from: u64,
        next: Option<&Probe>,
    ) -> Option<Deletion> {
        let mut runs: Vec<_> = self.runs().collect();
        runs.sort_by_key(|run| run.first.position);
        let mut before = change.after.max(from);
        for run in runs {
            let is_old =
                run.first.position < before || (change.is_exact && run.first.time < change.time);
            if is_old && (run.last.time > change.time || run.last.position >= change.before) {
                return None;
            } else if is_old {
                before = before.max(run.last.position.saturating_add(1));
            }
        }
        let has_survivor = next.is_some_and(|probe| {
            self.queues.iter().any(|(id, runs)| {
                let probed = runs.iter().rfind(|run| run.first.position < probe.before);
                let old = probed.filter(|run| run.first.position < before);
                old.zip(probe.ends.get(id))
                    .is_some_and(|(run, end)| *end >= run.offsets.end)
            })
        });
        let sequence = change.sequence;
        (!has_survivor).then_some(Deletion { before, sequence })
    }

    /// Adds the deletions that no topic table shows, because the topic was created again before the next sample.
    pub fn add_hidden_deletions(
        &self,
        name: &str,
        changes: &[Change],
        probes: &[Probe],
        deletion: &mut Deletion,
    ) {
        let mut resets = self.resets(probes);
        resets.sort_by_key(|it| it.run.first.position);
        for Reset {
            run,
            restart,
            emptied,
        } in resets
        {
            // A queue that is empty as soon as its broker has started was lost.
            if run.first.position < deletion.before || emptied.is_some_and(|it| it.follows_restart)
            {
                continue;
            }
            let noticed = emptied.map(|it| it.before).or(restart).unwrap_or(0);
            // If the tables have no versions, a queue that starts again is the only evidence.
            let unversioned = restart.filter(|_| changes.is_empty()).map(|before| Change {
                sequence: emptied
                    .or(probes.iter().find(|it| it.before > before))
                    .map_or(u64::MAX, |it| it.sequence),
                before,
                time: i64::MAX,
                ..Change::default()
            });
            let from = run.last.position.saturating_add(1);
            let judge = |change: &Change| {
                // A replica keeps deleted queues. So a later master's probe proves nothing, if the reset showed before its election.
                let is_elected = |it: &Change| {
                    it.sequence > change.sequence && it.epoch != change.epoch && it.after <= noticed
                };
                let has_shown_earlier = emptied.map_or_else(
                    || !changes.iter().any(is_elected),
                    |it| it.epoch == change.epoch,
                );
                let next = probes
                    .iter()
                    .find(|it| it.sequence >= change.sequence && it.before >= from);
                self.deletion_by(
                    change,
                    from,
                    next.filter(|it| it.epoch == change.epoch || !has_shown_earlier),
                )
            };
            let found = changes
                .iter()
                .filter(|it| {
                    it.after <= noticed && emptied.is_none_or(|probe| it.sequence <= probe.sequence)
                })
                .filter(|it| !it.has_spared(name, run.first.position, restart))
                .chain(&unversioned)
                .filter_map(judge)
                .find(|it| restart.is_none_or(|position| it.before <= position));
            deletion.include(found.unwrap_or_default());
        }
    }
}
