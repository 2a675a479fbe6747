//! Detects data that earlier recovery windows had and the newest has lost. A restore of `latest`
//! then refuses, and retention keeps the earlier window.
//!
//! Each broker group and each shard is also compared separately, because the loss of one hardly
//! shows in the total.

use super::{BaseBackup, LogChain};
use crate::latest::has_collapsed;

/// Smaller shards are not compared, because they can lose half of their keys in normal use.
const MIN_SHARD_KEYS: u64 = 10;

/// The part of a release whose size is compared between recovery windows.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum DataLossScope<'a> {
    Whole,
    /// A RocketMQ broker group, by number.
    Group(usize),
    /// A shard of a Redis Cluster, by its slots. After slots have moved, its keys cannot be compared.
    Shard(&'a str),
}

/// A release, shard or broker group that ends with less than half of the bytes or keys that it had
/// at the end of an earlier recovery window.
#[derive(Clone, Copy, Debug)]
pub(super) struct DataLoss<'a> {
    pub part: DataLossScope<'a>,
    pub earlier: &'a LogChain,
    pub had: u64,
    pub left: u64,
}

/// The key counts of a Redis Cluster shard at the end of a recovery window.
pub(super) struct ShardSize<'a> {
    pub slots: &'a str,
    pub keys: u64,
    /// The portion of `keys` that was counted in this shard, as opposed to estimated.
    counted: u64,
    /// The shard's highest counted number of keys, or 0 if that is below `MIN_SHARD_KEYS`.
    pub peak: u64,
}

impl LogChain {
    /// The key count of each Redis Cluster shard at the end of this recording. Recordings from
    /// version 0.5.0 or earlier have only the total, so the change since the last base backup is
    /// distributed over the shards.
    pub(super) fn shards(&self) -> Vec<ShardSize<'_>> {
        let (head, count) = (&self.head, self.head.cursors.len() as u64);
        let base = self.bases.iter().rfind(|base| base.ready <= head.through);
        let shard = |index: usize| {
            let in_base = |base: &BaseBackup| base.manifest.contents.objects.get(index)?.items;
            let recorded = head.shards.get(index);
            let (keys, counted) = if let Some(recorded) = recorded {
                (recorded.keys, recorded.keys)
            } else {
                let (own, all) = (in_base(base?)?, base?.manifest.items()?);
                let keys = match head.keys.checked_sub(all) {
                    Some(growth) => own + growth / count,
                    None => own.saturating_mul(head.keys) / all,
                };
                (keys, keys.min(own))
            };
            let peaks = self.bases.iter().filter_map(in_base);
            let peak = peaks.chain(recorded.and_then(|it| Some(it.peak?.1))).max();
            Some(ShardSize {
                slots: head.cursors[index].slots.as_deref()?,
                keys,
                counted,
                peak: peak.filter(|peak| *peak >= MIN_SHARD_KEYS).unwrap_or(0),
            })
        };
        (0..head.cursors.len()).filter_map(shard).collect()
    }

    /// The end offset of a broker group's commit log. It only grows, unless the brokers have lost
    /// their volumes.
    fn log_end(&self, group: usize) -> Option<u64> {
        Some(self.head.cursors.get(group)?.offset)
    }

    fn ends_without(&self, group: usize) -> bool {
        self.head.logs.get(group).is_some_and(|log| log.is_removed)
    }

    /// Whether the RocketMQ broker group was added or removed during this recording. The item count
    /// in a base backup's manifest is the number of broker groups at that time.
    fn has_scaled(&self, group: usize) -> bool {
        let lacks_it =
            |base: &BaseBackup| base.manifest.items().is_some_and(|it| it <= group as u64);
        self.ends_without(group)
            || (group < self.head.logs.len() && self.bases.iter().any(lacks_it))
    }
}

/// Compares the last of `windows`, which are ordered oldest first, with each earlier one. Losses
/// relative to the most recent window come first.
pub(super) fn losses<'a>(windows: &[&'a LogChain]) -> Vec<DataLoss<'a>> {
    let Some((newest, others)) = windows.split_last() else {
        return Vec::new();
    };
    let mut losses = Vec::new();
    for (index, earlier) in others.iter().enumerate().rev() {
        let later = &windows[index + 1..];
        let (mut whole, mut parts) = (earlier.head.keys, Vec::new());
        for group in 0..earlier.head.logs.len() {
            let had = earlier.log_end(group).unwrap_or(0);
            if earlier.ends_without(group) || later.iter().any(|it| it.has_scaled(group)) {
                // Leave a broker group that was scaled in out of the total. Its messages were
                // drained, not lost.
                whole = whole.saturating_sub(had);
                // Still check whether the group had lost messages before it was removed.
                let removal = later.iter().find(|it| it.has_scaled(group));
                let removal =
                    removal.filter(|it| it.ends_without(group) && !earlier.ends_without(group));
                parts.extend(
                    removal.and_then(|it| {
                        Some((DataLossScope::Group(group), had, it.log_end(group)?))
                    }),
                );
            } else if let Some(left) = newest.log_end(group) {
                parts.push((DataLossScope::Group(group), had, left));
            }
        }
        parts.insert(0, (DataLossScope::Whole, whole, newest.head.keys));
        let (now, fall) = (newest.shards(), whole.saturating_sub(newest.head.keys));
        for then in earlier.shards() {
            // A shard's estimated key count is too high if hash tags leave the shard empty. So
            // report a loss from an estimate only if the total key count has dropped as well.
            let is_estimate_confirmed = fall >= then.keys / 2;
            let had = if is_estimate_confirmed {
                then.keys
            } else {
                then.counted
            };
            let same = now.iter().find(|it| it.slots == then.slots);
            let same = same.filter(|_| had >= MIN_SHARD_KEYS);
            parts.extend(same.map(|now| (DataLossScope::Shard(then.slots), had, now.keys)));
        }
        parts.retain(|(_, had, left)| has_collapsed(*left, *had));
        losses.extend(parts.into_iter().map(|(part, had, left)| DataLoss {
            part,
            earlier,
            had,
            left,
        }));
    }
    losses
}

/// For each shard, broker group or whole release that has lost data in the last of `windows`, the
/// newest recovery window that still had the data. If that window had itself lost data, the
/// earlier, larger window is returned as well.
pub(super) fn last_good<'a>(windows: &[&'a LogChain]) -> Vec<&'a LogChain> {
    let mut kept: Vec<DataLoss> = Vec::new();
    for loss in losses(windows) {
        let covers =
            |newer: &DataLoss| newer.part == loss.part && !has_collapsed(newer.had, loss.had);
        if !kept.iter().any(covers) {
            kept.push(loss);
        }
    }
    kept.into_iter().map(|loss| loss.earlier).collect()
}
