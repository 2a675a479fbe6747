//! Splits the messages of a topic into runs of consecutive offsets, and decides which runs a deletion has removed.
//!
//! The commit log has no record of a topic deletion. A queue that restarts at offset 0 or is empty
//! looks the same whether its topic was deleted or its directory was lost. Such a queue therefore
//! counts as deleted only if all queues of the topic agree, and the topic table changed at that
//! time.

use std::collections::BTreeMap;
use std::ops::Range;

use midships_client_rocketmq::commit_log::CommitLogRecord;

use super::history::{ObservedQueueEnds, TopicDeletion, TopicTableChange};

/// The commit log offset and the store time of a message.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageLocation {
    pub position: u64,
    pub time: i64,
}

/// Messages of one queue with consecutive offsets.
#[derive(Clone, Debug)]
pub(super) struct ConsecutiveMessages {
    pub first: MessageLocation,
    pub last: MessageLocation,
    pub offsets: Range<u64>,
}

/// The recorded messages of one topic, as runs of consecutive offsets by queue ID.
#[derive(Debug, Default)]
pub(super) struct TopicMessageRuns {
    pub queues: BTreeMap<u32, Vec<ConsecutiveMessages>>,
}

/// Evidence that a queue was emptied after `run`, either by a deletion or by a loss.
struct QueueReset<'a> {
    run: &'a ConsecutiveMessages,
    /// The commit log offset of the message with which the queue restarts at offset 0.
    restart: Option<u64>,
    /// The first reading of queue end offsets that found the queue empty.
    emptied: Option<&'a ObservedQueueEnds>,
}

impl TopicMessageRuns {
    /// Adds a message to its queue's last run, or starts a new run. A gap in a system topic starts
    /// no run, because the broker's own delivery progress refers to the recorded offsets.
    pub(crate) fn note(
        &mut self,
        record: &CommitLogRecord,
        is_system: bool,
        deleted_by: Option<u64>,
    ) {
        let stored = MessageLocation {
            position: record.log_offset,
            time: record.stored,
        };
        let (runs, end) = (
            self.queues.entry(record.queue).or_default(),
            record.offset.saturating_add(record.count()),
        );
        // A replica misses a topic deletion, so after a failover it continues the deleted queue's
        // offsets. Start a new run of messages anyway, to separate the recreated topic's messages
        // from the deleted ones.
        let is_recreated = |run: &ConsecutiveMessages| {
            deleted_by.is_some_and(|it| run.first.position < it && it <= stored.position)
        };
        match runs.last_mut() {
            Some(run) if (is_system || run.offsets.end == record.offset) && !is_recreated(run) => {
                (run.last, run.offsets.end) = (stored, end);
            }
            _ => runs.push(ConsecutiveMessages {
                first: stored,
                last: stored,
                offsets: record.offset..end,
            }),
        }
    }

    pub(crate) fn runs(&self) -> impl Iterator<Item = &ConsecutiveMessages> {
        self.queues.values().flatten()
    }

    fn resets<'a>(&'a self, probes: &'a [ObservedQueueEnds]) -> Vec<QueueReset<'a>> {
        let mut resets = Vec::new();
        for (id, runs) in &self.queues {
            for (index, run) in runs.iter().enumerate() {
                let next = runs.get(index + 1);
                let until = next.map_or(u64::MAX, |it| it.first.position);
                let emptied = probes.iter().find(|probe| {
                    run.last.position < probe.before
                        && probe.before <= until
                        && probe.ends.get(id) == Some(&0)
                });
                match next.map(|it| it.offsets.start) {
                    Some(0) => resets.push(QueueReset {
                        run,
                        restart: Some(until),
                        emptied,
                    }),
                    None if emptied.is_some() => resets.push(QueueReset {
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

    /// Returns the extent of the deletion, assuming that the topic table `change` deleted this
    /// topic, including all runs of messages that began before the commit log offset `from`.
    /// Returns `None` if the evidence contradicts that: an old run continues after the change, or
    /// `next`, the next reading of queue end offsets, found an old queue intact.
    pub(crate) fn deletion_by(
        &self,
        change: &TopicTableChange,
        from: u64,
        next: Option<&ObservedQueueEnds>,
    ) -> Option<TopicDeletion> {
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
        (!has_survivor).then_some(TopicDeletion { before, sequence })
    }

    /// Extends `deletion` with the deletions that no sampled topic table shows, because the topic
    /// was recreated before the next sample.
    ///
    /// A restore omits the messages that `deletion` covers. Restoring them would bring back
    /// messages that a user deleted, and consumers would receive them again. But a lost queue
    /// directory also resets a queue, and those messages must be restored. So each queue reset,
    /// oldest first, counts as a deletion only if one of the topic table's `changes` meets all of
    /// these conditions:
    ///
    /// 1. The change can have happened before the reset was noticed, so it can be the cause.
    /// 2. The recorder did not find the topic intact after the change ([`TopicTableChange::left_topic_intact`]).
    /// 3. No queue of the topic survived the change, because a deletion empties all queues
    ///    ([`Self::deletion_by`]).
    /// 4. The deletion ends before the queue's first new message, which must be kept.
    ///
    /// If no change qualifies, the messages are kept.
    ///
    /// # Example
    ///
    /// A topic with two queues has these messages. The samples at commit log offsets 300 and 600
    /// both list the topic, but the table's version has advanced by 2 in between.
    ///
    /// ```text
    /// commit log offset   100   200   |   400   |   700
    /// queue 0, offset       0         |     0   |
    /// queue 1, offset             0   |         |     0
    ///                                300       600
    /// ```
    ///
    /// Queue 0 restarts at 400, the change between 300 and 600 can explain that, and queue 1
    /// restarts too. The topic was deleted and recreated: `deletion.before` becomes 300, and the
    /// restore omits the messages at 100 and 200.
    ///
    /// If the message at 700 had queue offset 1, queue 1 would have survived the change. Queue 0
    /// was then lost, not deleted, so all four messages are restored.
    pub(crate) fn add_hidden_deletions(
        &self,
        name: &str,
        changes: &[TopicTableChange],
        probes: &[ObservedQueueEnds],
        deletion: &mut TopicDeletion,
    ) {
        let mut resets = self.resets(probes);
        resets.sort_by_key(|it| it.run.first.position);
        for QueueReset {
            run,
            restart,
            emptied,
        } in resets
        {
            // Skip a run of messages that a known topic deletion has already removed. Also keep the
            // messages of a queue that was empty right after a broker restart: it was lost, not
            // deleted.
            if run.first.position < deletion.before || emptied.is_some_and(|it| it.follows_restart)
            {
                continue;
            }
            let noticed = emptied.map(|it| it.before).or(restart).unwrap_or(0);
            // Without table versions, a queue that restarts at offset 0 is the only evidence, so
            // assume a change just before that message.
            let unversioned =
                restart
                    .filter(|_| changes.is_empty())
                    .map(|before| TopicTableChange {
                        sequence: emptied
                            .or(probes.iter().find(|it| it.before > before))
                            .map_or(u64::MAX, |it| it.sequence),
                        before,
                        time: i64::MAX,
                        ..TopicTableChange::default()
                    });
            let from = run.last.position.saturating_add(1);
            let evaluate = |change: &TopicTableChange| {
                // A replica keeps the queues of a deleted topic. So if the queue was seen emptied
                // before a failover, finding it intact on the new master does not disprove the
                // deletion.
                let is_elected = |later: &TopicTableChange| {
                    later.sequence > change.sequence
                        && later.epoch != change.epoch
                        && later.after <= noticed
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
                .filter(|change| {
                    change.after <= noticed
                        && emptied.is_none_or(|probe| change.sequence <= probe.sequence)
                })
                .filter(|it| !it.left_topic_intact(name, run.first.position, restart))
                .chain(&unversioned)
                .filter_map(evaluate)
                .find(|it| restart.is_none_or(|position| it.before <= position));
            deletion.include(found.unwrap_or_default());
        }
    }
}
