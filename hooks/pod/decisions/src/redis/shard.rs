//! Whether a master of a Redis Cluster may start. Its replicas copy whatever it loads, so one with newer data must take over first.

use super::history::{Age, Position};
use super::witness::TIME_SLACK;

/// The bytes by which the offsets of equal copies can differ: one ping of the master, which is shorter than any write.
const PING_BYTES: u64 = 14;

/// Without positions, by how many seconds a replica must be later than its master. That allows for clock skew.
const MARGIN: u64 = 60;

/// A volume that was unused for this many seconds may be a restored snapshot, so it waits for silent replicas.
const LONG_ABSENCE: u64 = 300;

/// How many seconds masters that have all restarted wait for each other. Once they run, they tell each other of any failover.
const COMPANY: u64 = 30;

/// Another server of the shard.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Peer {
    /// It does not respond.
    Silent,
    /// It is not a replica of this master.
    Unrelated,
    /// A replica of this master.
    Replica {
        /// How new its data is.
        age: Age,
        /// Its offset, unless it has restarted since it lost its master.
        live_offset: Option<u64>,
    },
}

/// What the other servers of the cluster say about this master.
#[derive(Clone, Copy, Debug, Default, Eq, Ord, PartialEq, PartialOrd)]
pub enum Verdict {
    /// None has responded.
    #[default]
    Unknown,
    /// None has responded, but a pod runs whose server has not started either.
    Starting,
    /// It still has its slots.
    Listed,
    /// A failover has replaced it.
    Replaced,
}

/// All that the pod of a returning master knows in one round.
#[derive(Clone, Copy, Debug)]
pub struct ShardSurvey<'a> {
    /// How new this volume is.
    pub own: Age,
    /// Whether the volume has an AOF, and so nearly all that the server had.
    pub has_aof: bool,
    /// Whether the servers persist nothing.
    pub is_cache: bool,
    /// The other servers of the shard.
    pub peers: &'a [Peer],
    /// The strongest verdict so far.
    pub verdict: Verdict,
    /// For how many seconds the volume was unused.
    pub unused: u64,
    /// For how many seconds this start has waited.
    pub waited: u64,
    /// `cluster-node-timeout`, in seconds.
    pub node_timeout: u64,
    /// Whether an operator has given up the silent peers.
    pub is_given_up: bool,
}

/// What the pod of a returning master does next.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ShardStart {
    /// Start the server.
    Start,
    /// Ask again.
    Wait,
    /// Ask again, and show the command that gives up the silent peers.
    Await,
    /// Have this peer take over, and ask again.
    Yield(usize),
}

/// Whether a copy has writes that another lacks. `margin` is the difference of times that counts, if a position is missing.
#[must_use]
pub fn is_newer(copy: Age, other: Age, margin: u64) -> bool {
    match (copy.position, other.position) {
        _ if !copy.is_intact() || !other.is_intact() => copy.is_intact(),
        (Some(copy), Some(other)) => {
            copy > Position {
                offset: other.offset + PING_BYTES,
                ..other
            }
        }
        _ => copy.time > other.time + margin,
    }
}

impl ShardSurvey<'_> {
    /// The best replica that has newer data than this volume.
    fn heir(&self) -> Option<usize> {
        let newer = self.peers.iter().enumerate().filter_map(|(index, peer)| {
            let Peer::Replica { age, live_offset } = *peer else {
                return None;
            };
            let margin = if self.has_aof || live_offset.is_none() {
                MARGIN
            } else {
                2
            };
            is_newer(age, self.own, margin).then_some((index, age, live_offset))
        });
        let best = newer.reduce(|best, other| {
            let is_better = match (other.1.position, best.1.position) {
                (Some(other), Some(best)) => other > best,
                // Running replicas notice the same loss at slightly different times, so their offsets decide.
                _ if other.1.time.abs_diff(best.1.time) <= TIME_SLACK => {
                    (other.2, other.1.time) > (best.2, best.1.time)
                }
                _ => other.1.time > best.1.time,
            };
            if is_better { other } else { best }
        });
        best.map(|(index, ..)| index)
    }

    /// The next step of this pod.
    #[must_use]
    pub fn decide(&self) -> ShardStart {
        let heir = self.heir();
        if self.verdict == Verdict::Replaced {
            return ShardStart::Start;
        }
        if self.peers.contains(&Peer::Silent) {
            // By then, a replica that runs but does not respond to this pod has failed over by itself.
            if !self.has_aof && heir.is_none() && self.waited < self.node_timeout * 2 + 5 {
                return ShardStart::Wait;
            }
            let is_confirmed = self.verdict == Verdict::Listed
                || (self.verdict == Verdict::Starting && self.waited >= COMPANY);
            if !(self.is_cache || self.is_given_up || (self.unused < LONG_ABSENCE && is_confirmed))
            {
                return ShardStart::Await;
            }
        }
        heir.map_or(ShardStart::Start, ShardStart::Yield)
    }
}
