//! The differences that clients would notice between a replica and its master. Every decision to
//! discard a broker, promote it or copy files to it is based on them.

use std::collections::{BTreeMap, BTreeSet};

/// A kind of difference, classified by how it can be resolved.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum ReplicaMismatchKind {
    /// The replica lacks something that it will fetch from the master within a minute.
    Lagging,
    /// The replica needs the master's files.
    Stale,
    /// The replica still has a queue of a deleted topic.
    Leftover,
    /// The replica has something that the master has lost, so the master's files must not replace its own.
    Surplus,
    /// The replica is too far behind to be compared.
    Unproven,
    /// The master has data that RocketMQ cannot keep on a replica.
    Unreplicated,
}

/// The differences between one replica and its master.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct ReplicaComparison {
    /// The differences, keyed by whether they are latent (clients would notice them only later) and
    /// by kind. Each value is the description of the first such difference, and their count.
    found: BTreeMap<(bool, ReplicaMismatchKind), (String, usize)>,
    /// The directories of the [`ReplicaMismatchKind::Leftover`] queues, as `TOPIC/ID`.
    pub leftovers: BTreeSet<String>,
    /// The users that only the replica has, or for which only it has an ACL.
    pub extra_users: BTreeSet<String>,
    /// Why the volumes could not be listed, so that only the brokers' responses were compared.
    pub unlisted: Option<String>,
    /// Whether the volumes could not be listed because `pods/exec` is forbidden.
    pub is_listing_denied: bool,
    /// Whether the master retains timer messages.
    pub has_timers: bool,
    /// Whether the replica has just started, and has not fetched the master's metadata yet.
    pub is_fetching: bool,
}

impl ReplicaComparison {
    /// Adds a difference. `text` describes it, and is worded to follow the replica's name in a
    /// message.
    pub fn add(&mut self, kind: ReplicaMismatchKind, text: String) {
        self.add_latent(false, kind, text);
    }

    /// Adds a difference that may be latent: clients would notice it only later, such as after a
    /// deleted topic is created again.
    pub fn add_latent(&mut self, is_latent: bool, kind: ReplicaMismatchKind, text: String) {
        self.found.entry((is_latent, kind)).or_insert((text, 0)).1 += 1;
    }

    fn summarize(&self, kinds: &[ReplicaMismatchKind], with_latent: bool) -> Option<String> {
        let mut found = self
            .found
            .iter()
            .filter(|((is_latent, kind), _)| kinds.contains(kind) && (with_latent || !is_latent));
        let (_, (text, count)) = found.next()?;
        Some(
            match count - 1 + found.map(|(_, (_, count))| count).sum::<usize>() {
                0 => text.clone(),
                more => format!("{text} (and {more} more)"),
            },
        )
    }

    /// Describes the differences of one kind, if there are any.
    #[must_use]
    pub fn describe(&self, kind: ReplicaMismatchKind) -> Option<String> {
        self.summarize(&[kind], true)
    }

    /// Describes the differences that copying the master's files to the replica would repair.
    #[must_use]
    pub fn repairable(&self, with_latent: bool) -> Option<String> {
        self.summarize(
            &[ReplicaMismatchKind::Stale, ReplicaMismatchKind::Leftover],
            with_latent,
        )
    }

    /// Describes why the replica cannot take the place of its master, even after it has fetched the
    /// master's metadata.
    #[must_use]
    pub fn obstacle(&self) -> Option<String> {
        // Tolerate volumes that cannot be listed because a policy denies `pods/exec`. A switchover
        // must remain possible there, and it discards no data.
        if let Some(why) = self.unlisted.as_ref().filter(|_| !self.is_listing_denied) {
            return Some(format!("cannot be compared with its master: {why}"));
        }
        self.repairable(true)
            .or_else(|| self.describe(ReplicaMismatchKind::Unproven))
    }
}
