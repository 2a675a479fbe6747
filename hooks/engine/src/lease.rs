//! The cluster's lease, which lets only one runner act at a time. Each acquisition starts an epoch.
//!
//! A lease alone is not enough for fencing, because a paused holder does not notice that it has
//! expired. Three rules close that gap:
//!
//! 1. The holder counts the lease's duration from *before* the write that renewed it, and each
//!    command must take effect within that time.
//! 2. A contender counts from *after* it saw the last renewal, on its own clock, and also waits for
//!    the command timeout.
//! 3. Both use conditional writes, which fail after a concurrent update.

use crate::remedy::Remedy::{Reapply, SkipHooks};
use crate::report::ProgressMessage;
use crate::step::{Moment, Problem};
use crate::takeover::LeaseHolderWatcher;
use crate::world::{CommandPermit, Interrupted, LeasePriority, LeaseRecord, RunnerIo, StoreFault};

/// How long the lease is valid after a renewal.
pub(crate) const DURATION_MILLISECONDS: u64 = 15_000;

/// The timeout of a single command. Every `RunnerIo` must enforce it.
pub(crate) const COMMAND_TIMEOUT_MILLISECONDS: u64 = 4_000;

/// How long to retry reading the lease while the API server does not respond.
const SILENCE_MILLISECONDS: u64 = 120_000;

/// How long to wait for a holder that keeps renewing the lease. Such a holder is working and will
/// finish. The Job's own deadline usually ends the wait earlier.
pub(crate) const PATIENCE_MILLISECONDS: u64 = 7_200_000;

/// The poll interval while waiting for the lease.
const LOOK_MILLISECONDS: u64 = 1_000;

/// The delay before checking a write whose response was lost.
const RECHECK_MILLISECONDS: u64 = 250;

/// The suffix that a newer run appends to the holder's name to revoke the lease.
const REVOKED: &str = " (revoked)";

/// Why a runner stops before its operation has reached an outcome.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(crate) enum StopReason {
    /// The runner was killed, or lost the lease without learning of a new holder.
    Interrupted(Interrupted),
    /// Another runner has taken over.
    Superseded,
    /// The runner gives up the lease, or stops waiting for it, because a newer run wants it.
    Yielded,
}

impl From<Interrupted> for StopReason {
    fn from(interrupted: Interrupted) -> Self {
        Self::Interrupted(interrupted)
    }
}

/// The result of an attempt to acquire the lease.
pub(crate) enum LeaseAcquisition {
    /// This runner holds the lease.
    Held(Lease),
    /// The Lease object does not exist.
    Missing(Problem),
    /// Another runner held the lease until the wait timed out.
    Refused(Problem),
}

/// The lease while this runner holds it. It issues the time-limited permits that commands need.
#[derive(Clone, Debug)]
pub(crate) struct Lease {
    record: LeaseRecord,
    identity: String,
    /// The start of the current validity period: just before the last renewal was sent.
    since: Moment,
    /// Whether the lease was taken from another holder, which may not know that it has lost it.
    inherited: bool,
}

/// Identifies one renewal of the lease: its holder, its epoch and the opaque value that changes
/// with each renewal.
type RenewalId = (Option<String>, u64, String);

/// Takes the lease, waiting while another runner holds it.
pub(crate) fn take<W: RunnerIo>(
    world: &mut W,
    identity: &str,
) -> Result<LeaseAcquisition, StopReason> {
    let began = world.now();
    let mut last: Option<(RenewalId, Moment)> = None;
    // If a write to acquire the lease got no response, this holds the epoch that it tried to start
    // and the time at which it was first sent.
    let mut unanswered: Option<(u64, Moment)> = None;
    let mut last_read = began;
    let mut watch = LeaseHolderWatcher::default();
    loop {
        let record = match world.read_lease() {
            Ok(record) => record,
            Err(StoreFault::Unanswered { why }) => {
                if world.now().saturating_sub(last_read) > SILENCE_MILLISECONDS {
                    return Err(stopped(&format!("cannot read the lease: {why}")));
                }
                world.pause(LOOK_MILLISECONDS)?;
                continue;
            }
            Err(StoreFault::Missing { object }) => {
                return Ok(LeaseAcquisition::Missing(missing("lease", object)));
            }
            Err(fault) => return Err(stopped(&described("reading the lease", &fault))),
        };
        let now = world.now();
        last_read = now;
        if let Some((epoch, since)) = unanswered
            && record.epoch == epoch
            && record.holder.as_deref() == Some(identity)
        {
            return Ok(LeaseAcquisition::Held(Lease {
                record,
                identity: identity.to_owned(),
                since,
                inherited: last.is_some(),
            }));
        }
        let priority = world.priority(&record);
        if priority == LeasePriority::Yield {
            return Err(StopReason::Yielded);
        }
        let is_kept = world.keeps_lease() && record.holder.as_deref() == Some(identity);
        let holder = record.holder.clone().filter(|holder| !holder.is_empty());
        if let Some(holder) = holder.filter(|_| !is_kept) {
            let mark: RenewalId = (record.holder.clone(), record.epoch, record.renewal.clone());
            let seen = match &last {
                Some((known, seen)) if *known == mark => *seen,
                _ => now,
            };
            last = Some((mark, seen));
            let silence = record.duration.max(DURATION_MILLISECONDS) + COMMAND_TIMEOUT_MILLISECONDS;
            if now.saturating_sub(seen) <= silence {
                let waited = now.saturating_sub(began);
                if waited > PATIENCE_MILLISECONDS {
                    return Ok(LeaseAcquisition::Refused(busy(&holder, waited)));
                }
                if priority == LeasePriority::Preempt
                    && watch.is_idle(world)
                    && let Some(mark) = revoke(world, &holder, record)
                {
                    last = Some((mark, seen));
                }
                world.report(&ProgressMessage::LeaseHeld {
                    holder,
                    seconds: waited / 1_000,
                });
                world.pause(LOOK_MILLISECONDS)?;
                continue;
            }
        }
        let epoch = record.epoch + 1;
        let wanted = LeaseRecord {
            holder: Some(identity.to_owned()),
            epoch,
            duration: DURATION_MILLISECONDS,
            ..record
        };
        let since = world.now();
        match world.write_lease(&wanted) {
            Ok(record) => {
                return Ok(LeaseAcquisition::Held(Lease {
                    record,
                    identity: identity.to_owned(),
                    since,
                    inherited: last.is_some(),
                }));
            }
            // Another runner acquired the lease first. Keep waiting, as for any other holder.
            Err(StoreFault::Conflict) => {}
            Err(StoreFault::Unanswered { .. }) => {
                if unanswered.is_none_or(|(sent, _)| sent != epoch) {
                    unanswered = Some((epoch, since));
                }
                world.pause(RECHECK_MILLISECONDS)?;
            }
            Err(fault) => return Err(stopped(&described("taking the lease", &fault))),
        }
        if world.now().saturating_sub(began) > PATIENCE_MILLISECONDS + SILENCE_MILLISECONDS {
            return Err(stopped(
                "the lease could not be taken: no write was confirmed",
            ));
        }
    }
}

/// Renames the lease's holder, so that its next renewal fails and it ends as superseded.
///
/// The caller does not get the lease by this. It must still wait for the lease to expire, which
/// also ends the holder's permission to run commands. Returns the lease's new renewal value if the
/// write was confirmed.
fn revoke<W: RunnerIo>(world: &mut W, holder: &str, record: LeaseRecord) -> Option<RenewalId> {
    if holder.ends_with(REVOKED) {
        return None;
    }
    let revoked = LeaseRecord {
        holder: Some(format!("{holder}{REVOKED}")),
        ..record
    };
    let written = world.write_lease(&revoked).ok()?;
    Some((written.holder, written.epoch, written.renewal))
}

impl Lease {
    /// The lease's epoch: the number of times that it has been acquired, including this time.
    pub(crate) fn epoch(&self) -> u64 {
        self.record.epoch
    }

    /// Whether a write by the lease's previous holder may still be in flight.
    pub(crate) fn is_inherited(&self) -> bool {
        self.inherited
    }

    /// Renews the lease if less than two thirds of its time remain.
    pub(crate) fn keep<W: RunnerIo>(&mut self, world: &mut W) -> Result<(), StopReason> {
        let now = world.now();
        let age = now.saturating_sub(self.since);
        // Skip the renewal if the last one is recent. If the clock went backwards, the time since
        // the last renewal is unknown, so renew.
        if now >= self.since && age * 3 <= self.record.duration {
            return Ok(());
        }
        loop {
            let since = world.now();
            match world.write_lease(&self.record) {
                Ok(record) => return self.renewed(record, since),
                Err(StoreFault::Unanswered { why }) => {
                    let record = self.reread(world, now, &why)?;
                    if record.version != self.record.version {
                        return self.renewed(record, since);
                    }
                }
                Err(fault) => return Err(self.lost(world, "renewing the lease", &fault)),
            }
        }
    }

    fn renewed(&mut self, record: LeaseRecord, since: Moment) -> Result<(), StopReason> {
        if !self.is_mine(&record) {
            return Err(StopReason::Superseded);
        }
        self.record = record;
        self.since = since;
        Ok(())
    }

    /// Reads the lease back after a renewal whose response was lost.
    fn reread<W: RunnerIo>(
        &self,
        world: &mut W,
        began: Moment,
        why: &str,
    ) -> Result<LeaseRecord, StopReason> {
        loop {
            if world.now().saturating_sub(began) > self.record.duration {
                return Err(stopped(&format!("the lease could not be renewed: {why}")));
            }
            world.pause(RECHECK_MILLISECONDS)?;
            match world.read_lease() {
                Ok(record) if self.is_mine(&record) => return Ok(record),
                Ok(_) => return Err(StopReason::Superseded),
                Err(StoreFault::Unanswered { .. }) => {}
                Err(fault) => return Err(stopped(&described("reading the lease", &fault))),
            }
        }
    }

    fn is_mine(&self, record: &LeaseRecord) -> bool {
        record.epoch == self.record.epoch && record.holder.as_ref() == Some(&self.identity)
    }

    /// Issues a permit for one command. It expires one command timeout before the lease does.
    pub(crate) fn permit<W: RunnerIo>(
        &mut self,
        world: &mut W,
    ) -> Result<CommandPermit, StopReason> {
        self.keep(world)?;
        let valid = self.record.duration.min(DURATION_MILLISECONDS);
        let until = self.since + valid.saturating_sub(COMMAND_TIMEOUT_MILLISECONDS);
        Ok(CommandPermit::new(self.record.epoch, until))
    }

    /// Converts a failed journal or lease request into the reason to stop.
    pub(crate) fn lost<W: RunnerIo>(
        &self,
        world: &mut W,
        what: &str,
        fault: &StoreFault,
    ) -> StopReason {
        if let StoreFault::Interrupted(interrupted) = fault {
            return StopReason::Interrupted(interrupted.clone());
        }
        self.expired(
            world,
            Interrupted {
                why: described(what, fault),
            },
        )
    }

    /// Returns `Superseded` if another runner is known to hold the lease, and `Interrupted`
    /// otherwise.
    pub(crate) fn expired<W: RunnerIo>(
        &self,
        world: &mut W,
        interrupted: Interrupted,
    ) -> StopReason {
        match world.read_lease() {
            Ok(record) if !self.is_mine(&record) => StopReason::Superseded,
            _ => StopReason::Interrupted(interrupted),
        }
    }

    /// Releases the lease so that the next run need not wait, unless this run has further stages.
    pub(crate) fn release<W: RunnerIo>(self, world: &mut W) {
        if world.keeps_lease() {
            return;
        }
        let record = LeaseRecord {
            holder: None,
            ..self.record
        };
        // Ignore errors. The run's outcome is already decided, and failing to release the lease
        // only delays the next run.
        let _ = world.write_lease(&record);
    }
}

/// The problem to report when an object that the chart creates is missing.
pub(crate) fn missing(what: &str, object: String) -> Problem {
    Problem {
        why: format!("the {what} does not exist; the chart creates it"),
        remedy: format!("to recreate {object}, {Reapply}; if that is refused too, {SkipHooks}"),
        object,
    }
}

pub(crate) fn stopped(why: &str) -> StopReason {
    StopReason::Interrupted(Interrupted {
        why: why.to_owned(),
    })
}

pub(crate) fn described(what: &str, fault: &StoreFault) -> String {
    match fault {
        StoreFault::Conflict => format!("{what}: conflict with a concurrent update"),
        StoreFault::Forbidden { why } => format!("{what}: forbidden: {why}"),
        StoreFault::Missing { object } => format!("{what}: {object} does not exist"),
        StoreFault::Unanswered { why } => format!("{what}: no response: {why}"),
        StoreFault::Interrupted(interrupted) => interrupted.why.clone(),
    }
}

fn busy(holder: &str, waited: u64) -> Problem {
    Problem {
        object: "lease".to_owned(),
        why: format!(
            "still held by {holder} after {} s (timeout {} s)",
            waited / 1_000,
            PATIENCE_MILLISECONDS / 1_000
        ),
        remedy: format!("wait for {holder} to finish, or delete its Job, then retry"),
    }
}
