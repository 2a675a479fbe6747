//! Stops the sends of a synchronous master with a fixed role while no replica confirms them.
//!
//! RocketMQ would hold each send for three seconds, and then return a status that many applications take for success. The stop has two
//! parts. The permission routes producers to other groups, and the refusal rejects those whose routes are stale. Each has a value that only
//! this stop uses, so a stop that a person or a Job has set stays.

use std::collections::VecDeque;

/// For how many milliseconds a replica may be behind. Sends time out soon after.
const LAG: u64 = 2_500;
/// After how many milliseconds a pause ends, although the replica has not restarted.
const LONGEST_PAUSE: u64 = 300_000;

/// Who has set one part of a write stop.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Lock {
    /// Nobody.
    Open,
    /// The master's pod, because no replica confirms.
    Alone,
    /// A person, a Job or a drain.
    Other,
}

/// The settings of a master that its pod changes.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Settings {
    /// `brokerPermission`.
    pub permission: Lock,
    /// `startAcceptSendRequestTimeStamp`.
    pub refusal: Lock,
    /// Whether the permission was taken for the restart of the only replica.
    pub is_paused: bool,
    /// Whether sends wait for a replica.
    pub waits: bool,
}

/// The progress of replication.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The end of the master's commit log.
    pub end: u64,
    /// Up to where enough replicas have confirmed it, or `None` if too few are connected.
    pub confirmed: Option<u64>,
}

/// What the pod remembers between two looks. It can begin anew at any time.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    has_replica: Option<bool>,
    /// The ends of the log that no replica has reached, and when each was seen.
    unconfirmed: VecDeque<(u64, u64)>,
    /// When the pause was first seen, and whether the replica has left since.
    pause: Option<(u64, bool)>,
}

impl Watch {
    /// Whether a replica was keeping up at the last look.
    #[must_use]
    pub fn has_replica(&self) -> bool {
        self.has_replica == Some(true)
    }

    fn see(&mut self, now: u64, progress: Progress, is_stopped: bool) -> bool {
        let was_followed = self.has_replica.unwrap_or(!is_stopped);
        self.unconfirmed.push_back((progress.end, now));
        let looks = self.unconfirmed.len();
        self.unconfirmed
            .retain(|(end, _)| progress.confirmed < Some(*end));
        let has_replica = if was_followed {
            let oldest = self.unconfirmed.front();
            progress.confirmed.is_some() && oldest.is_none_or(|(_, since)| now < since + LAG)
        } else {
            self.unconfirmed.len() < looks
        };
        if !has_replica {
            self.unconfirmed = [(progress.end, now)].into();
        }
        *self.has_replica.insert(has_replica)
    }

    /// The settings that the master must have. `now` is in milliseconds. With `accepts_single_copy`, it takes sends until a replica has
    /// caught up, which ends that consent.
    pub fn decide(
        &mut self,
        now: u64,
        found: Settings,
        progress: Progress,
        accepts_single_copy: bool,
    ) -> Settings {
        let is_stopped =
            accepts_single_copy || [found.permission, found.refusal].contains(&Lock::Alone);
        let has_replica = self.see(now, progress, is_stopped);
        let waits = if accepts_single_copy {
            has_replica
        } else {
            found.waits
        };
        let wanted = if waits && !has_replica {
            Lock::Alone
        } else {
            Lock::Open
        };

        let mut is_paused = found.is_paused && found.permission == Lock::Other;
        let (since, had_left) = self.pause.unwrap_or((now, false));
        let ends_pause = is_paused
            && ((had_left && has_replica) || now >= since + LONGEST_PAUSE || accepts_single_copy);
        is_paused &= !ends_pause;
        self.pause = is_paused.then_some((since, had_left || !has_replica));

        let unless_foreign = |lock| if lock == Lock::Other { lock } else { wanted };
        let permission = if ends_pause {
            wanted
        } else {
            unless_foreign(found.permission)
        };
        Settings {
            permission,
            refusal: unless_foreign(found.refusal),
            is_paused,
            waits,
        }
    }
}
