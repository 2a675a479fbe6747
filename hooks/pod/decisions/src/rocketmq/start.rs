//! Whether a broker may start on its volume.
//!
//! A replica adopts the log and the tables of whichever master it finds, and controllers elect the first in-sync broker that registers. A
//! volume that was restored from a snapshot looks like one that has been unused for a while, so only the group can tell them apart.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};

/// A volume that was in use this many seconds ago does not wait for silent peers.
pub const SHORT_ABSENCE: u64 = 300;
/// By how many seconds a peer must be later. That allows for clock skew, and for what a power loss takes from a volume.
pub const MARGIN: u64 = 120;

/// The end of a commit log. A later epoch outranks a longer log.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct Position {
    /// The last epoch.
    pub epoch: u64,
    /// The offset after the last message.
    pub end: u64,
}

/// A time of which the group has no messages, because it has resumed without asking every broker. In Unix seconds.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct Gap {
    /// When a broker last ran on the volume from which the group has resumed.
    pub from: u64,
    /// When it has resumed.
    pub until: u64,
}

/// What a pod tells its peers about its volume. Pods of different chart versions read each other's facts, so fields can only be added.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Facts {
    /// Whether the broker has started. Only `id`, `last_message` and `gaps` still apply then.
    pub is_running: bool,
    /// Whether the volume has no store.
    pub is_empty: bool,
    /// Whether topics, groups or users may be missing.
    pub is_partial: bool,
    /// The ID that the controllers have granted.
    pub id: Option<i64>,
    /// When a broker last ran on the volume, in Unix seconds.
    pub last_run: u64,
    /// When the last message was stored, by its master's clock.
    pub last_message: u64,
    /// It is read only after a long absence. A broker without it waits for no other.
    pub position: Option<Position>,
    /// The gaps in the group's history.
    pub gaps: Vec<Gap>,
}

impl Facts {
    /// Whether the volume has been unused for long enough to be a restored snapshot.
    #[must_use]
    pub fn was_absent(&self, now: u64) -> bool {
        now.saturating_sub(self.last_run) >= SHORT_ABSENCE
    }

    /// Whether the volume has messages that the group has gone on without.
    #[must_use]
    pub fn fills(&self, gap: Gap) -> bool {
        (gap.from + MARGIN + 1..gap.until).contains(&self.last_message)
    }

    /// The latest time of the volume, by its own clock or its master's.
    fn horizon(&self) -> u64 {
        self.last_run.max(self.last_message)
    }

    fn is_ahead_of(&self, other: &Self) -> bool {
        let order = self.position.map(|own| Some(own).cmp(&other.position));
        let is_later = self.horizon() > other.horizon() + MARGIN;
        // A broker that lacks topics waits for the others, so they must not wait for its last messages.
        (order.is_none_or(Ordering::is_gt) && !self.is_partial)
            || (is_later && order.is_none_or(Ordering::is_ge))
    }
}

/// What a start does next. Peers are named by their index.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Verdict {
    /// Nothing can be lost.
    Start,
    /// The brokers that do not respond have newer data only if the others are restored snapshots. The start must publish this gap and then ask again, so that a peer which arrives now either is seen
    /// or sees the gap.
    StartWith(Gap),
    /// These peers do not respond, and may have newer data.
    Silent(Vec<usize>),
    /// These peers have newer data. The others do not respond.
    Newer(Vec<usize>, Vec<usize>),
    /// This volume has messages that the group's master would make it drop.
    WouldDrop,
}

fn verdict(newer: Vec<usize>, silent: Vec<usize>) -> Verdict {
    match (newer.is_empty(), silent.is_empty()) {
        (false, _) => Verdict::Newer(newer, silent),
        (true, false) => Verdict::Silent(silent),
        (true, true) => Verdict::Start,
    }
}

fn having<T>(peers: &[T], holds: impl Fn(&T) -> bool) -> Vec<usize> {
    (0..peers.len())
        .filter(|peer| holds(&peers[*peer]))
        .collect()
}

/// What a replica with a fixed role reports to its master's start.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Replica {
    /// Whether its commit log goes on after the end of the master's.
    pub has_more: bool,
    /// When it last had a master. Version 4 does not report that.
    pub seen_at: Option<u64>,
}

/// Decides for a master with a fixed role. A replica is `None` if it does not respond.
#[must_use]
pub fn master(own: &Facts, replicas: &[Option<Replica>], now: u64) -> Verdict {
    let needs_proof = own.is_empty || own.was_absent(now);
    // A power loss can leave the last messages on a replica alone. That replica has lost its master when this volume was last in use.
    let has_outlived = |time: u64| own.is_empty || time > own.last_run + MARGIN;
    let is_newer =
        |replica: Replica| replica.has_more && replica.seen_at.map_or(needs_proof, has_outlived);
    verdict(
        having(replicas, |it| it.is_some_and(is_newer)),
        having(replicas, |it| it.is_none() && needs_proof),
    )
}

/// The controllers' record of a group.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Record {
    /// The ID of the master.
    pub master: Option<i64>,
    /// The IDs of the in-sync brokers, and whether each is alive.
    pub in_sync: Vec<(i64, bool)>,
}

impl Record {
    fn has_in_sync(&self, id: Option<i64>) -> bool {
        self.in_sync.iter().any(|(listed, _)| Some(*listed) == id)
    }

    /// Whether the group has several in-sync brokers, and none is alive. The first that starts is elected.
    #[must_use]
    pub fn is_leaderless(&self) -> bool {
        self.in_sync.len() > 1 && self.in_sync.iter().all(|(_, is_alive)| !is_alive)
    }
}

/// Another broker of a group with controllers.
#[derive(Clone, Debug, Default)]
pub struct Peer {
    /// What its pod tells.
    pub facts: Option<Facts>,
    /// Whether its broker responds. The pods of chart 0.7 tell no facts.
    pub responds: bool,
    /// False if the record names the in-sync brokers by their hosts, and this is none of them.
    pub may_be_in_sync: bool,
}

/// Decides for a broker that has registered with the controllers before.
#[must_use]
pub fn candidate(own: &Facts, peers: &[Peer], record: &Record, now: u64) -> Verdict {
    let told = || peers.iter().filter_map(|peer| peer.facts.as_ref());
    let in_sync = || told().filter(|facts| record.has_in_sync(facts.id));
    let is_silent = |peer: &Peer| peer.facts.is_none() && !peer.responds && peer.may_be_in_sync;
    if told()
        .flat_map(|facts| &facts.gaps)
        .any(|gap| own.fills(*gap))
    {
        return Verdict::WouldDrop;
    } else if !record.has_in_sync(own.id) {
        // It cannot be elected, but must learn of a gap before it follows a master.
        let is_informed = record.in_sync.is_empty()
            || in_sync().next().is_some()
            || peers.iter().any(|it| it.responds && it.may_be_in_sync);
        return verdict(
            having(peers, |peer| !is_informed && is_silent(peer)),
            Vec::new(),
        );
    } else if !own.was_absent(now) {
        return Verdict::Start;
    }
    // A master that runs soon drops this broker from the in-sync set. Until then, a failover could elect it.
    let has_master = record
        .in_sync
        .iter()
        .any(|(id, is_alive)| *is_alive && Some(*id) != own.id);
    let is_newer = |peer: &Peer| match &peer.facts {
        Some(facts) if record.has_in_sync(facts.id) => facts.is_running || facts.is_ahead_of(own),
        Some(facts) => facts.last_message > own.horizon() + MARGIN,
        None => has_master && peer.may_be_in_sync,
    };
    let is_all_known = in_sync().count() + 1 >= record.in_sync.len();
    let agreeing = 1 + in_sync()
        .filter(|facts| facts.horizon() + MARGIN >= own.horizon())
        .count();
    let gap = Verdict::StartWith(Gap {
        from: own.horizon(),
        until: now,
    });
    match verdict(
        having(peers, is_newer),
        having(peers, |peer| {
            !is_all_known && is_silent(peer) && !is_newer(peer)
        }),
    ) {
        Verdict::Silent(_) if agreeing * 2 > record.in_sync.len() => gap,
        Verdict::Start if told().count() < peers.len() => gap,
        other => other,
    }
}

/// What a broker does last, before it registers with the controllers again.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Registration {
    /// The controllers still list it as the master. It would resume its epoch, and RocketMQ would move the start of that epoch to the end
    /// of the commit log. Replicas then copy the whole epoch again or, if it is the only one, can never sync.
    RequestElection,
    /// It may lack topics, and would be elected.
    AwaitPeers,
    /// With asynchronous replication, only the previous master has all messages, so it gets a head start.
    Yield,
    /// It starts.
    Register,
}

/// Decides for a broker with an ID. `was_master` is whether this start has requested an election.
#[must_use]
pub fn registration(
    own: &Facts,
    record: &Record,
    was_master: bool,
    is_synchronous: bool,
) -> Registration {
    if record.master == own.id {
        Registration::RequestElection
    } else if was_master || !record.is_leaderless() || !record.has_in_sync(own.id) {
        Registration::Register
    } else if own.is_partial {
        Registration::AwaitPeers
    } else if is_synchronous {
        Registration::Register
    } else {
        Registration::Yield
    }
}
