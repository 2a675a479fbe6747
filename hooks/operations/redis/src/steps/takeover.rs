//! Stops writes to a master that midships does not manage, and promotes its standby.

use midships_engine::step::{Limits, Memory, Verdict};
use midships_operations_workloads::verdict::{act, remembering, wait, wait_with};

use super::condition::{Assessment, PendingReason, StepBehavior, limits};
use crate::query::Observation;
use crate::standby::{self, TakeoverMigration};
use crate::vocabulary::{Command, Query};
use crate::waits::SINCE;

/// How long the external master must have received no write, in milliseconds, if the user stops the
/// clients instead of letting the hook block writes.
const QUIET: i64 = 5_000;
const CHANGES: &str = "changes";
/// How long to wait, in milliseconds, after blocking or unblocking writes on a source that is
/// itself a midships release. Its probes persist that state, and run every 5 seconds.
const RECORDING: u64 = 7_000;

/// The limits of the steps that replace an external master. Clients cannot write during these
/// steps, so they poll often and give up early.
fn urgent_limits() -> Limits {
    Limits {
        poll_milliseconds: 250,
        attempts: 100,
        ..limits(30)
    }
}

/// If the source is a midships release, waits until its pods have persisted that writes are blocked
/// or unblocked, so that a restart keeps that state.
fn await_record(takeover: &TakeoverMigration, seen: &Observation) -> Verdict<Command> {
    let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
    let since = seen.memory.get(SINCE).copied().unwrap_or(now);
    if takeover.records_fence(seen) && now.abs_diff(since) < RECORDING {
        let why = "waiting for the source's pods to record whether they accept writes";
        return remembering(why, SINCE, since);
    }
    Verdict::Done
}

/// The step that blocks writes on the external master, and waits until the standby has all of its
/// data.
pub(crate) struct BlockSourceWritesStep<'a>(pub &'a TakeoverMigration);

impl StepBehavior for BlockSourceWritesStep<'_> {
    fn limits(&self) -> Limits {
        urgent_limits()
    }

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        self.0.queries(seen)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        let TakeoverMigration { master, fenced, .. } = self.0;
        match self.0.set_fence(true, seen) {
            (_, Some(why)) => return Err(PendingReason(why)),
            (commands, _) if !commands.is_empty() => {
                return Ok(act(
                    commands,
                    format!(
                        "stopping writes to {} with min-replicas-to-write",
                        fenced.join(", ")
                    ),
                ));
            }
            _ => {}
        }
        if fenced.is_empty() {
            let changes = self
                .0
                .changes(seen)
                .ok_or_else(|| PendingReason(format!("{master} does not report its writes")))?;
            let now = i64::try_from(seen.now).unwrap_or(i64::MAX);
            let since = seen
                .memory
                .get(SINCE)
                .filter(|_| seen.memory.get(CHANGES) == Some(&changes))
                .map_or(now, |it| *it);
            if now - since < QUIET {
                let memory =
                    Memory::from([(SINCE.to_owned(), since), (CHANGES.to_owned(), changes)]);
                return Ok(wait_with(
                    format!(
                        "{master} must have no writes for {} s; stop its clients",
                        QUIET / 1_000
                    ),
                    memory,
                ));
            }
        }
        Ok(self.0.verify(seen).map_or_else(
            |why| wait_with(why, seen.memory.clone()),
            |_| await_record(self.0, seen),
        ))
    }

    fn undoable(&self) -> bool {
        true
    }

    fn undo(&self, seen: &Observation) -> Assessment {
        Ok(match self.0.set_fence(false, seen) {
            (commands, Some(why)) if commands.is_empty() => wait(why),
            (commands, None) if commands.is_empty() => await_record(self.0, seen),
            (commands, _) => act(
                commands.into_iter().rev(),
                "letting the source accept writes again",
            ),
        })
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        self.0.set_fence(false, seen).0
    }
}

/// The step that promotes one server of the standby to master.
pub(crate) struct PromoteStandbyStep<'a>(pub &'a TakeoverMigration);

impl StepBehavior for PromoteStandbyStep<'_> {
    fn limits(&self) -> Limits {
        urgent_limits()
    }

    fn queries(&self, seen: &Observation) -> Vec<Query> {
        self.0.queries(seen)
    }

    fn assess(&self, seen: &Observation) -> Assessment {
        if self.0.is_promoted(seen) {
            return Ok(Verdict::Done);
        }
        // Block the source's writes again if needed, because an earlier run may have unblocked them
        // when it gave up.
        if let (commands, None) = self.0.set_fence(true, seen)
            && !commands.is_empty()
            && self.0.is_unpromoted(seen)
        {
            return Ok(act(commands, "stopping writes to the source again"));
        }
        let keys = self.0.verify(seen).map_err(PendingReason)?;
        // The data has just been verified against the external master, so force the promotion. That
        // skips the usual checks, which expect a midships release as the former primary.
        let mut site = self.0.site.clone();
        site.replication.force_promotion = true;
        Ok(match standby::assess(&site, seen) {
            Verdict::Act { commands, why } => act(
                commands,
                format!("the offset and the key count ({keys}) match the source; {why}"),
            ),
            verdict => verdict,
        })
    }

    fn relief(&self, seen: &Observation) -> Vec<Command> {
        if self.0.is_unpromoted(seen) {
            self.0.set_fence(false, seen).0
        } else {
            Vec::new()
        }
    }
}
