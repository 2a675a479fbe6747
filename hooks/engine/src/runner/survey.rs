//! Planning: observes the cluster until an operation can decide what to do.

use super::context::{ask, defect, pause};
use crate::lease::{Lease, StopReason};
use crate::report::ProgressMessage;
use crate::step::{Limits, Memory, Moment, Operation, PlanningOutcome, Responses, Step};
use crate::takeover;
use crate::world::RunnerIo;

/// The planning state of one operation. It keeps the lease renewed, if there is one.
pub(super) struct PlanningState<'a, S> {
    lease: Option<&'a mut Lease>,
    operation: &'a dyn Operation<Step = S>,
    /// The time since which every observation has found that the operation has nothing to do.
    pub(super) nothing_since: Option<Moment>,
}

/// Starts planning. `nothing_since` carries over the result of earlier observations.
pub(super) fn survey<'a, S>(
    operation: &'a dyn Operation<Step = S>,
    lease: Option<&'a mut Lease>,
    nothing_since: Option<Moment>,
) -> PlanningState<'a, S> {
    PlanningState {
        lease,
        operation,
        nothing_since,
    }
}

impl<S: Step> PlanningState<'_, S> {
    fn keep<W: RunnerIo>(&mut self, world: &mut W) -> Result<(), StopReason> {
        match &mut self.lease {
            Some(lease) => lease.keep(world),
            None => Ok(()),
        }
    }

    fn pause<W: RunnerIo>(&mut self, world: &mut W, milliseconds: u64) -> Result<(), StopReason> {
        pause(world, milliseconds, |world| self.keep(world))
    }

    /// Polls until the operation reaches a decision. Never returns `PlanningOutcome::Wait`.
    pub(super) fn poll_until_decided<W>(
        &mut self,
        world: &mut W,
    ) -> Result<PlanningOutcome<S>, StopReason>
    where
        W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        let Limits {
            seconds,
            poll_milliseconds,
            ..
        } = self.operation.identity().limits;
        let (began, poll_milliseconds) = (world.now(), world.idle_poll(poll_milliseconds));
        world.report(&ProgressMessage::SurveyStarted {
            operation: self.operation.name().to_owned(),
            phase: self.operation.identity().phase.to_owned(),
        });
        loop {
            let planning = self.observe_once(world)?;
            let mut pause = poll_milliseconds;
            match planning {
                PlanningOutcome::Wait { why, otherwise } => {
                    let waited = world.now().saturating_sub(began) / 1_000;
                    if waited >= seconds {
                        return Ok(PlanningOutcome::Refused(otherwise));
                    }
                    if self.lease.is_some() && takeover::should_yield(world, began) {
                        return Err(StopReason::Yielded);
                    }
                    world.report(&ProgressMessage::SurveyWaiting {
                        why,
                        seconds: waited,
                        limit: seconds,
                    });
                }
                settled => {
                    // A single observation may be stale, so accept "nothing to do" only after two
                    // observations that are one poll interval apart.
                    let since = self
                        .nothing_since
                        .map(|since| world.now().saturating_sub(since));
                    match since.and_then(|passed| poll_milliseconds.checked_sub(passed)) {
                        None | Some(0) => return Ok(settled),
                        Some(left) => pause = left,
                    }
                }
            }
            self.pause(world, pause)?;
        }
    }

    /// Observes once, and updates `nothing_since`.
    pub(super) fn observe_once<W>(
        &mut self,
        world: &mut W,
    ) -> Result<PlanningOutcome<S>, StopReason>
    where
        W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        let planning = self.look(world)?;
        self.nothing_since = match planning {
            PlanningOutcome::Nothing { .. } | PlanningOutcome::Absent { .. } => {
                self.nothing_since.or(Some(world.now()))
            }
            _ => None,
        };
        Ok(planning)
    }

    fn look<W>(&mut self, world: &mut W) -> Result<PlanningOutcome<S>, StopReason>
    where
        W: RunnerIo<Query = S::Query, Answer = S::Answer, Command = S::Command>,
    {
        let rounds = self.operation.identity().limits.rounds;
        let mut seen = Responses::new(world.now(), Memory::new());
        for _ in 0..rounds {
            let queries = seen.unasked(self.operation.observe(&seen));
            if queries.is_empty() {
                return Ok(self.operation.plan(&seen));
            }
            self.keep(world)?;
            ask(world, queries, &mut seen)?;
        }
        if seen.unasked(self.operation.observe(&seen)).is_empty() {
            return Ok(self.operation.plan(&seen));
        }
        Ok(PlanningOutcome::Refused(defect(
            self.operation.name(),
            format!(
                "the state of the servers was still incomplete after reading it {rounds} times, so no plan was made"
            ),
        )))
    }
}
