//! Compares committed offsets with their queues. A consumer group whose offset is beyond the end of a queue skips new messages.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The maximum number of padding entries that are appended to a non-empty consume queue. Each
/// points to the queue's last message, so a consumer group that is behind receives that message
/// again.
const MAX_REPEATS: u64 = 100_000;
/// How many groups or topics a report names.
const NAMED: usize = 5;

/// A topic and the ID of one of its queues.
pub type Queue = (String, u32);

/// The committed offset of a consumer group in one queue.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct CommittedOffset {
    /// The name of the consumer group.
    pub group: String,
    /// The topic and queue ID.
    pub queue: Queue,
    /// The offset of the message that the group reads next.
    pub offset: u64,
    /// The range of offsets that the queue holds, read after the group's committed offset.
    pub stored: Range<u64>,
}

impl CommittedOffset {
    /// Creates the position of `group` in a queue that holds the offsets `stored`.
    #[must_use]
    pub fn new(group: &str, queue: Queue, offset: u64, stored: Range<u64>) -> Self {
        Self {
            group: group.to_owned(),
            queue,
            offset,
            stored,
        }
    }

    /// Whether the group would skip the next message.
    #[must_use]
    pub(crate) fn is_beyond_end(&self) -> bool {
        self.offset > self.stored.end
    }
}

/// How a copied store is adjusted so that no group skips a new message.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct OffsetAdjustment {
    /// The offsets of the padding entries to append to each consume queue, so that it reaches the
    /// committed offsets.
    pub padded: BTreeMap<Queue, Range<u64>>,
    /// The lowered offsets of the consumer groups whose queue cannot be padded up to their
    /// committed offset.
    pub lowered: Vec<CommittedOffset>,
}

impl OffsetAdjustment {
    /// Computes the adjustment for a store whose commit log starts at `log_start`. Pass `false` for
    /// `is_editable` if the queues are stored in `RocksDB`.
    #[must_use]
    pub fn of(positions: &[CommittedOffset], log_start: u64, is_editable: bool) -> Self {
        let mut plan = Self::default();
        for position in positions.iter().filter(|it| it.is_beyond_end()) {
            let end = position.stored.end;
            // Padding entries in an empty queue must look like expired messages, so they have to
            // point before the start of the commit log. That is impossible if the log starts at 0.
            let can_pad = if end == 0 {
                log_start > 0
            } else {
                position.offset - end <= MAX_REPEATS
            };
            if is_editable && can_pad {
                let entries = plan
                    .padded
                    .entry(position.queue.clone())
                    .or_insert(end..end);
                entries.end = entries.end.max(position.offset);
            } else {
                plan.lowered.push(position.clone());
            }
        }
        for position in &mut plan.lowered {
            position.offset = plan
                .padded
                .get(&position.queue)
                .unwrap_or(&position.stored)
                .end;
        }
        plan
    }

    /// Whether the adjustment pads any of the master's consume queues, so that its replicas need a
    /// new copy of them.
    #[must_use]
    pub fn outdates_replicas(&self) -> bool {
        !self.padded.is_empty()
    }
}

fn listed(items: impl ExactSizeIterator<Item = String>) -> String {
    let more = items.len().saturating_sub(NAMED);
    let rest = (more > 0).then(|| format!("and {more} more"));
    items.take(NAMED).chain(rest).collect::<Vec<_>>().join(", ")
}

/// Describes the unread messages that a replica lacks because they are older than the start of its
/// commit log.
#[must_use]
pub fn describe_unread(positions: &[CommittedOffset]) -> String {
    let (mut queues, mut groups, mut unknown) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
    for position in positions {
        let unread = position.stored.start.saturating_sub(position.offset);
        if position.stored.end == 0 {
            unknown.insert(position.queue.0.clone());
        } else if unread > 0 {
            let most = queues.entry(&position.queue).or_insert(0);
            *most = unread.max(*most);
            *groups.entry(&position.group).or_insert(0) += unread;
        }
    }
    let mut sentences = Vec::new();
    if !groups.is_empty() {
        let groups = groups
            .iter()
            .map(|(group, count)| format!("{count} of group {group}"));
        sentences.push(format!(
            "At least {} unread messages cannot be restored ({})",
            queues.values().sum::<u64>(),
            listed(groups)
        ));
    }
    if !unknown.is_empty() {
        sentences.push(format!(
            "It has no message of some queues of {}, so any unread messages there are lost and cannot be counted",
            listed(unknown.into_iter())
        ));
    }
    sentences
        .push("Older messages that no consumer group has an offset for are not counted".to_owned());
    sentences.join(". ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(group: &str, topic: &str, offset: u64, stored: Range<u64>) -> CommittedOffset {
        CommittedOffset::new(group, (topic.to_owned(), 0), offset, stored)
    }

    #[test]
    fn no_group_ends_up_beyond_its_queue_and_none_moves_forward() {
        let offsets = [0, 3, 7, 9, 7 + MAX_REPEATS, u64::MAX >> 1];
        let pairs = offsets
            .iter()
            .flat_map(|one| offsets.map(|other| [*one, other]));
        for (pair, end) in pairs.flat_map(|pair| [(pair, 0), (pair, 7)]) {
            for (log_start, is_editable) in [(0, true), (64, true), (64, false)] {
                let before = [at("a", "t", pair[0], 0..end), at("b", "t", pair[1], 0..end)];
                let plan = OffsetAdjustment::of(&before, log_start, is_editable);
                let new_end = plan.padded.values().next().map_or(end, |it| it.end);
                for old in &before {
                    let new = plan.lowered.iter().find(|it| it.group == old.group);
                    assert_eq!(
                        new.unwrap_or(old).offset,
                        old.offset.min(new_end),
                        "{plan:?}"
                    );
                }
                if is_editable && log_start > 0 && (end == 0 || !pair.contains(&offsets[5])) {
                    assert_eq!(new_end, end.max(pair[0]).max(pair[1]));
                }
            }
        }
    }

    #[test]
    fn a_message_that_two_groups_have_not_read_counts_once() {
        let text = describe_unread(&[
            at("a", "t", 1, 26..30),
            at("b", "t", 6, 26..30),
            at("c", "t", 28, 26..30),
            at("a", "idle", 4, 0..0),
        ]);
        assert!(
            text.starts_with(
                "At least 25 unread messages cannot be restored (25 of group a, 20 of group b)"
            ),
            "{text}"
        );
        assert!(text.contains("queues of idle, so"), "{text}");
    }
}
