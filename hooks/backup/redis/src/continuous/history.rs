//! Finds when keys were written or deleted, and when databases were flushed. It never returns a value.

use std::collections::VecDeque;

use jiff::Timestamp;
use midships_backup::Result;
use midships_backup::continuous::shown;
use midships_engine::task::TaskHandle;

use super::ContinuousBackup;
use super::commands::{self, CommandVisitor};
pub use super::keys::KeyChangeKind;
use super::keys::{effect, flushes_slot};
use super::parser::Command;
use super::point::LogPosition;
use crate::pattern;
use crate::restore::TEMPORARY_PREFIX;

/// A flush of another shard within this many microseconds of the previous flush belongs to the same event.
///
/// A Cluster client flushes one master after another, and flushing a large one takes minutes.
const NEXT_SHARD: i64 = 600_000_000;
/// Like `NEXT_SHARD`, for a repeated flush of the same shard: a client retries after a timeout, or flushes the next slot.
const SAME_SHARD: i64 = 60_000_000;
const FLUSH_SLOT: &str = "CLUSTER FLUSHSLOT";
/// Keys in events are truncated to this many bytes.
const MAX_KEY: usize = 1 << 10;

/// A command's effect on a key or a database.
#[derive(Clone, Debug)]
pub struct KeyChangeEvent {
    /// The command's position in the log, which gives the event its ID and time.
    pub point: LogPosition,
    /// Whether the command wrote, deleted or flushed data.
    pub effect: KeyChangeKind,
    /// The name of the command, as the server replicated it.
    pub command: String,
    /// The selected database.
    pub database: u64,
    /// The key; empty for a flush.
    pub key: Vec<u8>,
    /// The affected shards, numbered from 0 in slot order.
    pub shards: Vec<usize>,
}

/// The criteria of a history search.
#[derive(Clone, Debug)]
pub struct SearchCriteria<'a> {
    /// Events before this time are excluded.
    pub since: Option<Timestamp>,
    /// Events after this time are excluded.
    pub until: Option<Timestamp>,
    pub(super) ignores: Option<KeyChangeKind>,
    keys: &'a [String],
    limit: usize,
}

impl<'a> SearchCriteria<'a> {
    /// Searches for the last `limit` events, among flushes and changes to keys that match one of the patterns in `keys`.
    #[must_use]
    pub fn new(keys: &'a [String], limit: usize) -> Self {
        Self {
            since: None,
            until: None,
            ignores: None,
            keys,
            limit,
        }
    }
}

impl ContinuousBackup {
    /// Returns the matching events, oldest first. The log is read backwards, from one base backup
    /// to the previous one, until the limit is reached.
    ///
    /// # Errors
    /// When a log is unreadable.
    pub fn history(
        &self,
        control: &TaskHandle,
        search: &SearchCriteria,
    ) -> Result<Vec<KeyChangeEvent>> {
        let since = search.since.map_or(i64::MIN, Timestamp::as_microsecond);
        let mut events = VecDeque::new();
        for (chain, _) in self.timeline.windows().rev() {
            let mut until = search
                .until
                .map_or(i64::MAX, Timestamp::as_microsecond)
                .min(chain.head.until);
            for (index, base) in chain.bases.iter().enumerate().rev() {
                let after = base.ready.max(since);
                if after < until && events.len() < search.limit {
                    control.begin(&format!("searching the log after {}", shown(after)), 0);
                    let mut finder = EventFinder {
                        search,
                        after,
                        limit: search.limit - events.len(),
                        events: VecDeque::new(),
                        changes: vec![VecDeque::new(); base.manifest.contents.objects.len()],
                        flushes: Vec::new(),
                    };
                    commands::read(control, &self.identities, (chain, base), until, &mut finder)?;
                    // The flush may have started before this base backup, so search the same period
                    // again from the previous base.
                    if index > 0 && finder.may_lack_start_of_flush(base.ready) {
                        continue;
                    }
                    finder.events.append(&mut events);
                    events = finder.events;
                }
                until = until.min(base.ready);
            }
        }
        Ok(events.into())
    }
}

struct EventFinder<'a> {
    search: &'a SearchCriteria<'a>,
    after: i64,
    limit: usize,
    events: VecDeque<KeyChangeEvent>,
    /// For each shard, the last matching keys of its unfinished command.
    changes: Vec<VecDeque<(KeyChangeKind, Vec<u8>)>>,
    /// The flush events that have not reached every shard yet, each with the time at which it last
    /// flushed a shard.
    flushes: Vec<(KeyChangeEvent, i64)>,
}

fn push_bounded<T>(list: &mut VecDeque<T>, item: T, limit: usize) {
    list.push_back(item);
    if list.len() > limit {
        list.pop_front();
    }
}

impl EventFinder<'_> {
    fn is_partial(&self, flush: &KeyChangeEvent) -> bool {
        flush.shards.len() < self.changes.len() || flush.command == FLUSH_SLOT
    }

    fn may_lack_start_of_flush(&self, base: i64) -> bool {
        let mut flushes = self
            .events
            .iter()
            .filter(|it| it.effect == KeyChangeKind::Flushed);
        flushes.any(|flush| {
            flush.point.time <= base
                || (self.is_partial(flush) && flush.point.time - base < NEXT_SHARD)
        })
    }

    fn add_flush(&mut self, shard: usize, part: KeyChangeEvent) {
        let time = part.point.time;
        self.flushes
            .retain(|(_, latest)| time.saturating_sub(*latest) < NEXT_SHARD);
        let is_same = |(first, latest): &(KeyChangeEvent, i64)| {
            first.command == part.command
                && (first.database == part.database || part.command != "FLUSHDB")
                && (!first.shards.contains(&shard) || time.saturating_sub(*latest) < SAME_SHARD)
        };
        let started = self.flushes.iter().rposition(is_same);
        let mut flush = started.map_or(part, |index| self.flushes.remove(index).0);
        if let Err(index) = flush.shards.binary_search(&shard) {
            flush.shards.insert(index, shard);
        }
        if self.is_partial(&flush) {
            self.flushes.push((flush.clone(), time));
        }
        let listed =
            started.and_then(|_| self.events.iter().rposition(|it| it.point == flush.point));
        match listed {
            Some(index) => self.events[index] = flush,
            // Deletions during the flush may have pushed the flush out of the bounded list of
            // events. Add it again as the latest event.
            None if time > self.after => push_bounded(&mut self.events, flush, self.limit),
            None => {}
        }
    }
}

impl CommandVisitor for EventFinder<'_> {
    fn word(&mut self, shard: usize, command: &Command) {
        let (Some(effect), key) = (effect(command), command.latest()) else {
            return;
        };
        if key.starts_with(TEMPORARY_PREFIX.as_bytes()) {
            // A restore removes the key that it replaces by renaming it to a temporary name. Do not report that as a deletion.
            self.changes[shard].clear();
        } else if self.search.ignores != Some(effect) && pattern::matches_any(self.search.keys, key)
        {
            let change = (effect, key[..key.len().min(MAX_KEY)].to_vec());
            push_bounded(&mut self.changes[shard], change, self.limit);
        }
    }

    fn command(&mut self, shard: usize, end: LogPosition, command: &Command) -> Result<()> {
        let event = |effect, key| KeyChangeEvent {
            point: end,
            effect,
            command: if flushes_slot(command) {
                FLUSH_SLOT.to_owned()
            } else {
                String::from_utf8_lossy(command.name()).into_owned()
            },
            database: command.database,
            key,
            shards: vec![shard],
        };
        if matches!(command.name(), b"FLUSHALL" | b"FLUSHDB" | b"SWAPDB") || flushes_slot(command) {
            self.add_flush(shard, event(KeyChangeKind::Flushed, Vec::new()));
        }
        for (effect, key) in self.changes[shard].drain(..) {
            if end.time > self.after {
                push_bounded(&mut self.events, event(effect, key), self.limit);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
