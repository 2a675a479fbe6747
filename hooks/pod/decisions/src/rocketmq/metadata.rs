//! Messages are replicated as they arrive, but a replica fetches topics, groups and offsets only every 12 seconds, and users never.

use std::collections::{BTreeMap, BTreeSet};

/// Two fetch intervals and the time that a fetch takes, in seconds.
pub const HANDOVER: u64 = 30;

/// The kinds of entries.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Kind {
    /// A topic.
    Topic,
    /// A consumer group.
    Group,
    /// The offsets of a group in a topic.
    Offsets,
    /// A user or an ACL.
    Account,
}

/// A broker's entries, each with a digest of its content.
pub type Entries = BTreeMap<(Kind, String), u64>;

/// A change that a replica has not fetched. Versions store different fields, so only the same one is compared by content.
#[must_use]
pub fn unfetched<'a>(
    master: &'a Entries,
    replica: &'a Entries,
    is_same_version: bool,
) -> Option<&'a (Kind, String)> {
    master
        .keys()
        .chain(replica.keys())
        .find(|name| match (master.get(*name), replica.get(*name)) {
            (Some(own), Some(copy)) => is_same_version && own != copy,
            _ => true,
        })
}

/// Whether an elected master may stop, so many seconds after it has first found a replica behind.
#[must_use]
pub fn may_stop(is_replica_behind: bool, waited: u64) -> bool {
    !is_replica_behind || waited > HANDOVER
}

/// What a broker that has started empty must get before it may be elected.
#[derive(Clone, Debug, Default)]
pub struct Refill(Option<BTreeSet<(Kind, String)>>);

impl Refill {
    /// An entry that is still missing. Those that the master gets after the first look do not count, or a busy group would never be whole.
    pub fn lacks(&mut self, master: &Entries, own: &Entries) -> Option<&(Kind, String)> {
        let wanted = self
            .0
            .get_or_insert_with(|| master.keys().cloned().collect());
        wanted.retain(|name| master.contains_key(name) && !own.contains_key(name));
        wanted.first()
    }
}
